"""Who blocks whom, on the dashboard in a real browser."""
import contextlib
import threading

import pytest
from herd import system
from herd.cluster import Herd
from herd.dashboard import MARKUP, look_at

pytestmark = [pytest.mark.long, pytest.mark.browser]


def log_in(browser, password):
    browser.click("Log in to see the queries")
    browser.press("admin", "\t", password, "\n")


def test_a_lock_queue_is_a_tree_with_queries_for_an_admin_alone(build, browser):
    with Herd(build, size=1, scope="shop") as herd, contextlib.ExitStack() as sessions:
        [node] = herd.nodes
        node.extra["restapi"] = {"authentication": {"username": "admin", "password": "sesame"}}
        herd.start(90)
        node.query("CREATE TABLE orders (note text)")
        browser.open(node)
        assert browser.run("return blockers.hidden && !performance.getEntriesByType('resource').some((one) => one.name.endsWith('/top'))")

        idle, altering, reading = [sessions.enter_context(contextlib.closing(node.connect())) for _ in range(3)]
        pids = [session.get_backend_pid() for session in (idle, altering, reading)]
        idle.cursor().execute("BEGIN")
        idle.cursor().execute(f"SELECT $${MARKUP}$$ FROM orders")
        waiters = []
        for session, statement in ((altering, "ALTER TABLE orders ADD paid boolean"), (reading, "SELECT * FROM orders")):
            waiters.append(threading.Thread(target=session.cursor().execute, args=[statement], daemon=True))
            waiters[-1].start()
            system.wait_until(lambda: node.query("SELECT count(*) FROM pg_locks WHERE NOT granted") == [(len(waiters),)], 30, "it waits")
        sessions.callback(node.query, f"SELECT pg_terminate_backend({pids[0]})")  # a session that waits cannot be closed

        browser.wait_for(lambda: "2 sessions have waited" in browser.text("#blockers"), "the queue", 60)
        rows = browser.run("return [...document.querySelectorAll('.queue li')].map((one) => [one.innerText, one.getBoundingClientRect().left])")
        assert [text.split()[:3] for text, _ in rows] == [[role, "session", str(pid)] for role, pid in zip(("blocks", "waits", "waits"), pids)]
        assert rows[0][1] < rows[1][1] < rows[2][1] and "idle in transaction" in rows[0][0]
        log_in(browser, "wrong")
        browser.wait_for(lambda: "Wrong user or password" in browser.text("#dialog"), "the refusal")
        assert "ALTER TABLE" not in browser.run("return document.body.textContent")
        browser.click("Close")

        log_in(browser, "sesame")
        browser.wait_for(lambda: "ALTER TABLE orders" in browser.text("#blockers"), "the queries")
        assert MARKUP in browser.text("#blockers") and not browser.run("return document.querySelector('#blockers img')")
        browser.wait_for(lambda: f"session {pids[0]}" in browser.text("#trouble"), "the finding", 60)
        look_at(browser, "a-lock-queue")
        node.query(browser.copied_by("#blockers .copyable button"))
        system.wait_until(lambda: not any(waiter.is_alive() for waiter in waiters), 30, "the copied step has freed the others")
        browser.wait_for(lambda: browser.run("return blockers.hidden"), "the queue is gone", 60)
