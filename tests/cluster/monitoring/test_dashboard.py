"""The dashboard in a real browser. Its pictures are kept below build/dashboard, to be looked at."""
import contextlib
import json
import re
import signal
import time
import urllib.request

import pytest
from herd import system
from herd.cluster import Herd
from herd.day_two import DayTwo
from herd.importing import Source, Target
from herd.system import PROJECT

pytestmark = [pytest.mark.long, pytest.mark.browser]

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


def health(browser):
    return dict(browser.run("return [...document.querySelectorAll('.member')].map((one) => [one.firstChild.textContent, one.dataset.health])"))


def plotted(browser, plot):
    return set(browser.text(f"#plot-{plot} .legend").splitlines())


def most_commits(browser):
    found = re.search(r"to ([\d.]+)/s", browser.text("#plot-commits"))
    return float(found[1]) if found else 0


def commit(node, times):
    with contextlib.closing(node.connect()) as connection:
        connection.cursor().execute(f"DO $$ BEGIN FOR i IN 1..{times} LOOP PERFORM txid_current(); COMMIT; END LOOP; CREATE TABLE sent (); DROP TABLE sent; END $$")


def look_at(browser, name):
    """On a desk, and on a phone in the dark."""
    for picture, device in ((f"{name}-on-a-phone", (390, 844, "dark")), (name, (1200, 1000))):
        browser.emulate(*device)
        browser.picture(picture)
        assert browser.run("return document.documentElement.scrollWidth") <= device[0], "nothing is cut off"
        assert browser.faults_of_access(AXE) == []
    assert browser.complaints() == []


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


def test_what_fills_up_is_shown_for_each_member(herd, browser):
    leader = herd.leader()
    browser.open(leader)

    def gauge(name):
        return int(re.findall(rf"{name}\s(\d+|under)", browser.text(f"#member-{leader.name}").replace(",", ""))[0].replace("under", "0"))
    connections, age = gauge("Connections"), gauge("Transaction id age")
    with contextlib.ExitStack() as sessions:
        for _ in range(10):
            sessions.enter_context(contextlib.closing(leader.connect())).cursor().execute("BEGIN; SELECT txid_current()")
        browser.wait_for(lambda: gauge("Connections") >= connections + 8 and gauge("Oldest transaction") >= 3, "the sessions")
    browser.wait_for(lambda: gauge("Transaction id age") >= age + 10 and gauge("Oldest transaction") == 0, "their end")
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


def test_a_page_whose_host_is_silent_stops_saying_ok(build, browser):
    with Herd(build, size=1, scope="silent") as herd:
        herd.start(90)
        browser.open(herd.nodes[0])
        browser.wait_for(lambda: browser.text("#verdict").startswith("OK") and "/s" in browser.text("#plots"), "all is well")
        agent = herd.nodes[0].agent()
        system.send(agent, signal.SIGSTOP)
        try:
            browser.wait_for(lambda: "OK" not in browser.text("#verdict") + browser.run("return document.title"), "the promise of five seconds", 5)
            look_at(browser, "own-host-lost")
        finally:
            system.send(agent, signal.SIGCONT)
        browser.wait_for(lambda: browser.text("#verdict").startswith("OK"), "it is back", 90)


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
    browser.wait_for(lambda: "became primary" in browser.text("#events"), "the promotion")
    assert " ms" not in browser.text("#events") and "POST" not in browser.text("#events")
    browser.wait_for(lambda: browser.run("document.querySelector('#events details').open = true; return events.innerText").count("promotion"), "its phases")
    widths = browser.run("return [...document.querySelector('.phases').children].map((one) => one.getBoundingClientRect().width)")
    lengths = [int(length) for length in re.findall(r"(\d+) ms", browser.text("#events .legend"))]
    assert widths[0] / sum(widths) == pytest.approx(lengths[0] / sum(lengths), abs=0.005), "the bar is to scale"
    assert browser.text("#events .badge") in ("info", "warning", "error")
    browser.wait_for(lambda: plotted(browser, "margin") == {before.name, after.name}, "the leases of both primaries")
    browser.reach("Close")
    browser.press("\n")
    herd.wait_healthy(60)


def test_what_is_wrong_comes_first_and_the_page_outlives_its_node(herd, browser):
    victim = herd.leader()
    commit(victim, 20_000)
    browser.open(victim)
    victim.kill_everything()
    after = herd.wait_leader(30, other_than=victim)
    browser.wait_for(lambda: f":{victim.rest_port}/" not in browser.driver.current_url, "the page of another member", 60)
    browser.wait_for(lambda: f"{after.name} is the primary" in browser.text("#verdict"), "the new primary")
    assert victim.name in browser.text("#trouble")
    browser.wait_for(lambda: "last seen" in browser.text(f"#member-{victim.name}"), "the lost member keeps its row")
    assert health(browser)[victim.name] == "down"
    browser.wait_for(lambda: f"{after.name} at" in browser.text("#marks").split(",")[-1], "the failover is marked")
    browser.wait_for(lambda: most_commits(browser) > 600, "the standbys have counted the lost primary's commits")
    look_at(browser, "after-a-failover")
    other = next(node for node in herd.nodes if node not in (victim, after))
    browser.open(other)
    after.kill_everything()
    browser.wait_for(lambda: "the embedded store does not answer" in browser.text("#trouble"), "why nobody leads", 60)
    assert "ok" not in health(browser).values()
    assert "Unknown" in browser.text("#unknown")
    look_at(browser, "nobody-leads")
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
        assert "ok" not in health(browser).values()
        gate.touch()
        browser.wait_for(lambda: f"{successor.name} is the primary" in browser.text("#verdict"), "the new primary")


def test_a_consumer_is_shown_with_its_lag(build, browser):
    dynamic = {"postgresql": {"parameters": {"wal_level": "logical"}}, "slots": {"orders": {"type": "logical", "database": "postgres", "plugin": "pgoutput"}}}
    with Herd(build, size=1, scope="captured", dynamic=dynamic) as herd:
        herd.start(90)
        browser.open(herd.nodes[0])
        browser.wait_for(lambda: "orders" in browser.text("#consumers"), "the consumer")
        herd.nodes[0].query("SELECT pg_logical_emit_message(true, '', repeat('x', 3000000))")
        browser.wait_for(lambda: "MB behind" in browser.text("#consumers"), "its lag")
        assert "consumers may keep changes" in browser.text("#promises")
        browser.picture("with-a-consumer")


def test_a_router_that_tells_nothing_is_shown_as_such(build, browser):
    routers = {"gate-haproxy": {"program": "haproxy", "host": "127.0.0.1", "port": 9, "edition": 2}}
    with Herd(build, size=1, scope="routed", dynamic={"matriarch": {"routers": routers}}) as herd:
        herd.start(90)
        browser.open(herd.nodes[0])
        browser.wait_for(lambda: "127.0.0.1:9 (gate-haproxy) has not told where it leads" in browser.text("#ways-in"), "the router")
        browser.wait_for(lambda: "cannot reach HAProxy" in browser.text("#promises"), "the promise")


def test_a_restore_is_shown_with_its_steps_by_a_member_that_is_held(build, browser):
    with DayTwo(build, size=1, postgresql={"parameters": {"archive_mode": "on"}}) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        cluster.write("SELECT pg_create_restore_point('then')")
        cluster.do("restore", "--to-name", "then", "--force")
        browser.open(cluster.nodes[0])
        browser.wait_for(lambda: browser.text("#operation [aria-current]") == "pause at the target", "the present step")
        assert "stop all servers (done)" in browser.text("#operation") and "restore --finish" in browser.text("#next") and "held" in browser.text("#topology")
        browser.picture("in-a-restore")
        assert browser.faults_of_access(AXE) == []
        cluster.do("restore", "--finish")
        browser.wait_for(lambda: browser.run("return document.querySelector('#operation').hidden"), "it has ended")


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
        browser.wait_for(lambda: "pause=(none) -> true" in browser.run("return document.getElementById('config-changes').textContent"), "the change")


def test_an_import_shows_the_open_side_and_what_can_be_done(build, browser):
    with Target(build, 3) as target:
        source = Source(target)
        target.start()
        target.do("import", "start", *target.naming(source), "--force")
        browser.open(target.leader())
        browser.wait_for(lambda: "the source is open" in browser.text("#operation").lower(), "the open side")
        assert "import cut" in browser.text("#next") and "import back" in browser.text("#next")
        target.do("import", "cut", "--force")
        browser.wait_for(lambda: "import finish" in browser.text("#next") and "this cluster is open" in browser.text("#operation").lower(), "the cut")
        look_at(browser, "import")
