"""The dashboard in a real browser. Its pictures are kept below build/dashboard, to be looked at."""
import json
import time
import urllib.request
from pathlib import Path

import pytest
from herd import system
from herd.cluster import Herd

pytestmark = [pytest.mark.long, pytest.mark.browser]

PROJECT = Path(__file__).resolve().parents[2]
PICTURES, AXE = PROJECT / "build/dashboard", PROJECT / "build/axe/node_modules/axe-core/axe.min.js"
MARKUP = "<img src=x onerror=document.title='taken'>"


@pytest.fixture(scope="module")
def browser():
    from herd.browser import Browser  # selenium is there in this part alone
    with Browser(PICTURES) as browser:
        yield browser


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, scope="orders", dynamic={"synchronous_mode": True}) as herd:
        for node in herd.nodes:
            node.extra["tags"] = {"note": MARKUP}
        herd.start(90)
        yield herd


def load(browser, node):
    """Milliseconds until all files of the page are there, and their bytes."""
    browser.driver.execute_cdp_cmd("Network.clearBrowserCache", {})
    browser.open(node)
    return browser.run("""const all = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")];
        const files = all.filter((entry) => entry.name.includes("/dashboard") && !entry.name.endsWith(".svg"));
        return [Math.max(...files.map((entry) => entry.responseEnd)), files.reduce((sum, entry) => sum + entry.transferSize, 0)]""")


def test_shows_a_healthy_cluster_quickly_and_to_everybody(herd, browser):
    node = herd.replicas()[0]
    loads = sorted(load(browser, node) for _ in range(9))
    loaded, size = loads[4]
    print(f"loaded after {loaded:.0f} ms ({loads[0][0]:.0f} to {loads[-1][0]:.0f}), {size} bytes")
    assert 0 < size < 100_000
    assert f"{herd.leader().name} is the primary" in browser.text("#verdict")
    browser.wait_for(lambda: browser.text("#topology").count("0 B behind") == 2, "both standbys are shown")
    browser.picture("healthy")
    browser.click(next(line for line in browser.run("return [...document.querySelectorAll('.member')].map((one) => one.innerText)") if line.startswith(node.name)))
    assert MARKUP in browser.text("#details"), "the tag is text"
    browser.picture("member")
    assert browser.run("return document.title") == "OK: orders"
    assert browser.faults_of_access(AXE) == []
    browser.emulate(390, 844, "dark")
    assert browser.run("return document.documentElement.scrollWidth <= innerWidth"), "nothing is cut off on a phone"
    browser.picture("phone-in-the-dark")
    assert browser.faults_of_access(AXE) == []
    browser.emulate(1200, 1000)
    assert browser.complaints() == []


def test_what_happens_is_shown_at_once(herd, browser):
    """Not at the next look, which is 3 s later: of five events half of them would come too late."""
    node, longest = herd.nodes[0], 0
    browser.open(node)
    for number in range(1, 6):
        time.sleep(0.7 * number)  # at another moment between two looks
        began = time.monotonic()
        urllib.request.urlopen(urllib.request.Request(f"http://{node.host}:{node.rest_port}/reload", method="POST"), timeout=5).close()
        browser.wait_for(lambda: browser.text("#events").count("POST /reload") == number, "the event")
        longest = max(longest, time.monotonic() - began)
    assert longest < 1.5, longest


def test_a_switchover_by_keyboard(herd, browser):
    browser.open(herd.nodes[0])
    before = herd.leader()
    browser.reach("Switch over")
    browser.press("\n")
    browser.reach("Show what it would do")
    browser.press("\n")
    browser.wait_for(lambda: "POST /switchover" in browser.text("#dialog"), "what it would do")
    browser.picture("before-a-switchover")
    assert herd.leader() is before
    assert browser.run("return document.activeElement.innerText") == "Switch over"
    browser.press("\n")
    after = herd.wait_leader(30, other_than=before)
    browser.wait_for(lambda: f"{after.name} is the primary" in browser.text("#verdict"), "the new primary")
    browser.wait_for(lambda: "promotion" in browser.text("#events"), "the phases of the promotion")
    browser.reach("Close")
    browser.press("\n")
    herd.wait_healthy(60)


def test_what_is_wrong_comes_first_and_the_page_outlives_its_node(herd, browser):
    victim = herd.leader()
    browser.open(victim)
    victim.kill_everything()
    after = herd.wait_leader(30, other_than=victim)
    browser.wait_for(lambda: f":{victim.rest_port}/" not in browser.driver.current_url, "the page of another member", 60)
    browser.wait_for(lambda: f"{after.name} is the primary" in browser.text("#verdict"), "the new primary")
    assert victim.name in browser.text("#trouble")
    browser.picture("after-a-failover")
    other = next(node for node in herd.nodes if node not in (victim, after))
    browser.open(other)
    after.kill_everything()
    browser.wait_for(lambda: "majority" in browser.text("#trouble").lower(), "why nobody leads", 60)
    browser.picture("nobody-leads")
    for node in (victim, after):
        node.start()
    herd.wait_healthy(90)


def test_a_failover_while_it_lasts(build, browser):
    """The promotion is held up by its script."""
    with Herd(build, scope="orders", dynamic={"synchronous_mode": True}) as herd:
        gate = herd.work / "go-on"
        for node in herd.nodes:
            node.extra["postgresql"] = {"pre_promote": f"sh -c 'until test -e {gate}; do sleep 0.1; done'"}
        herd.start(90)
        successor = herd.candidate()
        browser.open(successor)
        herd.leader().kill_everything()
        browser.wait_for(lambda: successor.name in browser.text("#verdict"), "who takes over")
        browser.picture("in-a-failover")
        assert "is the primary" not in browser.text("#verdict")
        assert "failover orders" not in browser.text("#trouble"), "it would break this one off"
        gate.touch()
        browser.wait_for(lambda: f"{successor.name} is the primary" in browser.text("#verdict"), "the new primary")


def test_changes_need_the_login(build, browser):
    with Herd(build, size=1, scope="guarded") as herd:
        herd.nodes[0].extra["restapi"] = {"authentication": {"username": "operator", "password": "sesam: ü"}}
        herd.start(90)
        browser.open(herd.nodes[0])
        browser.click("Pause")
        browser.click("Show what it would do")
        browser.wait_for(lambda: "Please log in" in browser.text("#dialog"), "the login is asked for")
        browser.press("operator", "\t", "sesam: ü")
        browser.click("Show what it would do")
        browser.wait_for(lambda: "PATCH /config" in browser.text("#dialog"), "what it would do")
        browser.run("document.querySelector('#dialog [type=submit]').click()")
        browser.wait_for(lambda: "Done." in browser.text("#dialog"), "the answer")
        system.wait_until(lambda: json.loads(herd.nodes[0].get("/config")[1]).get("pause"), 10, "the cluster is paused")
        browser.wait_for(lambda: "pause: (none) -> true" in browser.run("return document.getElementById('config-changes').textContent"), "the change")
