"""What the dashboard shows of a cluster that works, in a real browser."""
import contextlib
import json
import re
import time
import urllib.request

import pytest
from herd import system
from herd.cluster import Herd
from herd.dashboard import AXE, MARKUP, commit, health, is_on_first_screen_of_phone, look_at, most_commits, plotted
from herd.day_two import DayTwo
from herd.importing import Source, Target

pytestmark = [pytest.mark.long, pytest.mark.browser]


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, scope="orders", dynamic={"synchronous_mode": True}) as herd:
        for node in herd.nodes:
            node.extra["tags"] = {"note": MARKUP, "site": f"hall-{node.name}"}
        herd.start(90)
        yield herd


def load(browser, node):
    """Milliseconds until all files of the first look are there, and their bytes. The plots' library comes later."""
    browser.driver.execute_cdp_cmd("Network.clearBrowserCache", {})
    browser.open(node)
    return browser.run("""const all = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")];
        const files = all.filter((entry) => entry.name.includes("/dashboard") && !/[.](svg|min.js)$/.test(entry.name));
        return [Math.max(...files.map((entry) => entry.responseEnd)), files.reduce((sum, entry) => sum + entry.transferSize, 0)]""")


def test_shows_a_healthy_cluster_quickly_and_to_everybody(herd, browser):
    node = herd.replicas()[0]
    loads = sorted(load(browser, node) for _ in range(9))
    loaded, size = loads[4]
    print(f"loaded after {loaded:.0f} ms ({loads[0][0]:.0f} to {loads[-1][0]:.0f}), {size} bytes")
    assert 0 < size < 100_000
    assert f"{herd.leader().name} is the primary" in browser.text("#verdict")
    browser.wait_for(lambda: browser.text("#topology").count("0 B behind") == 2, "both standbys are shown")
    browser.wait_for(lambda: set(health(browser).values()) == {"ok"}, "all members are green")
    version = re.escape(node.status()["matriarch"]["version"].split("+")[0])
    assert re.search(rf"{node.host}:\d+\sPostgreSQL \d+\.\d+\sMatriarch {version}\ssite hall-{node.name}", browser.text(f"#member-{node.name}"))
    look_at(browser, "healthy")
    browser.click(next(line for line in browser.run("return [...document.querySelectorAll('.member')].map((one) => one.innerText)") if line.startswith(node.name)))
    assert MARKUP in browser.text("#details"), "the tag is text"
    assert browser.run("return document.title") == "OK: orders"
    look_at(browser, "member")


def test_a_phone_shows_at_once_whether_commits_are_safe(herd, browser):
    browser.open(herd.nodes[0])
    browser.wait_for(lambda: "either can fail without data loss" in browser.text("#vital-commits"), "the promise")
    assert is_on_first_screen_of_phone(browser, "#vital-commits")
    herd.configure(synchronous_mode="false")
    try:
        browser.wait_for(lambda: browser.text("#verdict").startswith("OK") and "commits can be lost" in browser.text("#verdict"), "the caveat")
        assert "ok" not in browser.run("return [...verdict.classList]"), "it is not green"
        assert "a failover loses" in browser.text("#vital-commits") and is_on_first_screen_of_phone(browser, "#vital-commits")
        look_at(browser, "asynchronous")
    finally:
        herd.configure(synchronous_mode="true")
        herd.wait_healthy()


def test_a_click_outlasts_a_refresh_and_opens_the_details_at_the_card(herd, browser):
    leader = herd.leader()
    browser.open(leader)
    card = f"#member-{leader.name}"

    def change_the_card():
        before = browser.text(card)
        commit(leader, 100)
        browser.wait_for(lambda: browser.text(card) != before, "an older transaction id")
    browser.click_slowly(card, change_the_card)
    browser.wait_for(lambda: "WAL received" in browser.text("#details"), "the details", 10)
    assert abs(browser.run("return details.getBoundingClientRect().top - document.querySelector(arguments[0]).getBoundingClientRect().bottom", card)) < 20
    assert browser.driver.current_url.endswith(f"#{leader.name}")


def test_any_fragment_may_follow_the_address(herd, browser):
    browser.open(herd.nodes[0], "/dashboard#100%")
    assert "is the primary" in browser.text("#verdict") and len(health(browser)) == 3
    browser.open(herd.nodes[0], "/dashboard#n2")
    assert "WAL received" in browser.text("#branch-n2 > #details")


def test_events_tell_of_pause_maintenance_and_restart(herd, browser):
    standby = next(node for node in herd.replicas() if node is not herd.candidate())
    browser.open(herd.nodes[0])
    for words, told in ((("pause", "--reason", MARKUP), f"paused by .*{re.escape(MARKUP)}"), (("resume",), "the cluster was resumed"),
                        (("maintenance", standby.name, "on", "--reason", "new disk"), f"{standby.name} was put into maintenance by .*: new disk"),
                        (("maintenance", standby.name, "off"), f"{standby.name} left maintenance"),
                        (("restart", standby.name, "--force"), rf"{standby.name}\srestarted PostgreSQL")):
        herd.do(*words)
        browser.wait_for(lambda: re.search(told, browser.text("#events")), f"an event for {words[0]}")
    herd.wait_healthy()


def test_what_fills_up_is_shown_for_each_member(herd, browser):
    leader = herd.leader()
    browser.open(leader)

    def gauge(name):
        return int(re.findall(rf"{name}\s(\d+|under)", browser.text(f"#member-{leader.name}").replace(",", ""))[0].replace("under", "0"))
    connections, age = gauge("Connections"), gauge("Transaction ID age")
    with contextlib.ExitStack() as sessions:
        for _ in range(10):
            sessions.enter_context(contextlib.closing(leader.connect())).cursor().execute("BEGIN; SELECT txid_current()")
        browser.wait_for(lambda: gauge("Connections") >= connections + 8 and gauge("Oldest transaction") >= 3, "the sessions")
    browser.wait_for(lambda: gauge("Transaction ID age") >= age + 10 and gauge("Oldest transaction") == 0, "their end")
    assert re.search(r"\d+ of \d+\sDisk\s\d+ % used", browser.text(f"#member-{leader.name}"))
    assert "takes no backups" in browser.text("#backup-lines") and "archived" in browser.text("#backup-lines")


def test_a_plot_has_the_rate_of_the_writers_under_the_pointer_also_after_a_restart(build, browser):
    with Herd(build, size=1, scope="steady") as herd:
        herd.start(90)
        [node] = herd.nodes
        with contextlib.closing(node.connect()) as connection:
            for _ in range(40 * 25):
                connection.cursor().execute("SELECT txid_current()")
                time.sleep(1 / 40)
        node.stop()
        herd.start(90)
        browser.open(node)
        browser.wait_for(lambda: most_commits(browser) > 0, "the commits from before")
        assert 8 < most_commits(browser) <= 42
        assert len(set(re.findall(r"\d\d:\d\d", browser.text("#plot-commits .plot")))) >= 2, "ticks of time"
        browser.point_at("#plot-commits .plot", 0.93)
        assert re.match(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC: write transactions [\d.]+/s", browser.text("#plot-commits .pointed"))


def test_the_configuration_is_folded_away(herd, browser):
    browser.open(herd.nodes[0])
    browser.wait_for(lambda: "synchronous_mode" in browser.run("return document.body.textContent"), "the configuration is read")
    assert '"synchronous_mode"' not in browser.text()
    browser.reach("Dynamic configuration")
    browser.press("\n")
    assert '"synchronous_mode": true' in browser.text()


@pytest.mark.parametrize("is_secure", [True, False])
def test_the_connection_string_is_copied(herd, browser, is_secure):
    browser.open(herd.nodes[0])
    assert browser.copied_by("#copy-dsn", is_secure) == herd.ctl("dsn", "--all", "--for", "app").stdout.strip()


def test_a_standbys_page_has_what_happened_before_it_was_opened(herd, browser):
    browser.driver.get("about:blank")
    leader, standbys = herd.leader(), herd.replicas()
    standbys[0].query("SELECT pg_wal_replay_pause()")
    leader.query("CREATE TABLE plotted AS SELECT generate_series(1, 100000) AS n; SELECT 1")
    commit(leader, 1000)
    system.wait_until(lambda: json.loads(standbys[0].get("/dashboard/own-series")[1])["samples"][-1][1] > 2 ** 20, 30, "the lag is noted")
    browser.open(standbys[1])
    browser.wait_for(lambda: "MB" in browser.text("#plot-lag figcaption") and most_commits(browser) > 30, "lag and commits")
    assert plotted(browser, "lag") == {node.name for node in standbys}
    assert plotted(browser, "margin") == {leader.name}
    assert health(browser)[standbys[0].name] == "warn"
    assert "paused" in browser.text(f"#member-{standbys[0].name}")
    look_at(browser, "a-standby-in-trouble")
    assert "SELECT pg_wal_replay_resume()" in browser.text("#next li:first-child")
    standbys[0].query(browser.copied_by("#copy-step-0"))
    browser.wait_for(lambda: health(browser)[standbys[0].name] == "ok", "the copied step has helped")
    herd.wait_healthy(60)


def test_what_happens_is_shown_at_once(herd, browser):
    """Not at the next look: after the one that is due, the page here never looks by itself again."""
    node = herd.nodes[0]
    browser.open(node)
    browser.run("const start = setTimeout; window.setTimeout = (call, ms) => ms < 1000 ? start(call, ms) : 0")
    for number in range(1, 6):
        urllib.request.urlopen(urllib.request.Request(f"http://{node.host}:{node.rest_port}/reload", method="POST"), timeout=5).close()
        browser.wait_for(lambda: browser.run("return requests.textContent").count("POST /reload") == number, "the event")


def test_a_consumer_is_shown_with_its_lag(build, browser):
    dynamic = {"postgresql": {"parameters": {"wal_level": "logical"}}, "slots": {"orders": {"type": "logical", "database": "postgres", "plugin": "pgoutput"}}}
    with Herd(build, size=1, scope="captured", dynamic=dynamic) as herd:
        herd.start(90)
        browser.open(herd.nodes[0])
        browser.wait_for(lambda: "orders" in browser.text("#consumers"), "the consumer")
        herd.nodes[0].query("SELECT pg_logical_emit_message(true, '', repeat('x', 3000000))")
        browser.wait_for(lambda: "MB behind" in browser.text("#consumers"), "its lag")
        assert "consumers may hold changes" in browser.text("#promises")
        browser.picture("with-a-consumer")


def test_a_router_that_tells_nothing_is_shown_as_such(build, browser):
    routers = {"gate-haproxy": {"program": "haproxy", "host": "127.0.0.1", "port": 9, "edition": 2}}
    with Herd(build, size=1, scope="routed", dynamic={"matriarch": {"routers": routers}}) as herd:
        herd.start(90)
        browser.open(herd.nodes[0])
        browser.wait_for(lambda: "127.0.0.1:9 (gate-haproxy) has not reported its target" in browser.text("#ways-in"), "the router")
        browser.wait_for(lambda: "cannot reach HAProxy" in browser.text("#promises"), "the promise")


def test_a_restore_is_shown_with_its_steps_by_a_member_that_is_held(build, browser):
    with DayTwo(build, size=1, postgresql={"parameters": {"archive_mode": "on"}}) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        cluster.write("SELECT pg_create_restore_point('then')")
        cluster.do("restore", "--to-name", "then", "--force")
        browser.open(cluster.nodes[0])
        browser.wait_for(lambda: browser.text("#operation [aria-current]") == "pause at the recovery target", "the present step")
        assert "stop all servers (done)" in browser.text("#operation") and "restore --finish" in browser.text("#next") and "held" in browser.text("#topology")
        browser.picture("in-a-restore")
        assert browser.faults_of_access(AXE) == []
        cluster.do("restore", "--finish")
        browser.wait_for(lambda: browser.run("return document.querySelector('#operation').hidden"), "it has ended")


def test_an_import_shows_the_open_side_and_what_can_be_done(build, browser):
    with Target(build, 3) as target:
        source = Source(target)
        target.start()
        target.do("import", "start", *target.naming(source), "--force")
        browser.open(target.leader())
        browser.wait_for(lambda: "the source is writable" in browser.text("#operation").lower(), "the open side")
        assert "import cut" in browser.text("#next") and "import back" in browser.text("#next")
        target.do("import", "cut", "--force")
        browser.wait_for(lambda: "import finish" in browser.text("#next") and "this cluster is writable" in browser.text("#operation").lower(), "the cut")
        look_at(browser, "import")
