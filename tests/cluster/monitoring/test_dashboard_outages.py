"""The dashboard while hosts or the store are away, in a real browser."""
import signal

import pytest
from herd import system
from herd.cluster import Herd
from herd.dashboard import buttons_in, commit, health, is_on_first_screen_of_phone, look_at, most_commits

pytestmark = [pytest.mark.long, pytest.mark.browser]


@pytest.fixture(scope="module")
def cluster(build):
    with Herd(build, scope="orders", dynamic={"synchronous_mode": True}) as herd:
        herd.start(90)
        yield herd


@pytest.fixture
def herd(cluster):
    """Whole again after each test."""
    yield cluster
    for node in cluster.nodes:
        if not node.status():
            node.destroy()
            node.start()
    cluster.wait_healthy(90)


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
    browser.wait_for(lambda: "the embedded store has no quorum" in browser.text("#trouble"), "why nobody leads", 60)
    assert "ok" not in health(browser).values()
    assert "the store is unreachable" in browser.run("return document.getElementById('more-trouble').textContent"), "what is unknown"
    look_at(browser, "nobody-leads")


def test_with_two_of_three_hosts_down_it_says_to_start_one(herd, browser):
    string = herd.do("dsn", "--all", "--for", "app").strip()
    *down, survivor = herd.nodes
    for node in down:
        node.kill_everything()
    system.wait_until(lambda: survivor.get("/primary")[0] == 503, 30, "no primary is left")
    browser.open(survivor, f"/dashboard#{survivor.name}")
    browser.wait_for(lambda: "n1 and n2 are unreachable" in browser.text("#first-cause") and "Down" in browser.text("#verdict"), "the cause", 60)
    assert "not possible" in browser.text("#vital-writes")
    for number, node in enumerate(down, 1):
        assert f"on {node.name}:\nsystemctl start matriarch@orders" in browser.text(f"#next li:nth-child({number})")
    assert browser.run("return next.children.length") == 3
    assert buttons_in(browser, "header") + buttons_in(browser, "#details") == [], "without the store each would fail"
    assert browser.copied_by("#copy-dsn") == string
    colour = "return [...document.querySelectorAll('#plots .legend span')].find((one) => one.textContent === 'n3')?.className"
    assert browser.wait_for(lambda: browser.run(colour), "the survivor's line") == "colour-2", "as when all three are there"
    browser.open(survivor)
    assert is_on_first_screen_of_phone(browser, "#next li")
    look_at(browser, "two-hosts-down")
    down[0].start()
    browser.wait_for(lambda: "is the primary" in browser.text("#verdict"), "one host is enough", 90)


def test_advice_for_a_member_names_that_members_file(herd, browser):
    """In another namespace it runs, but is lost to the others."""
    leader, standby = herd.leader(), herd.replicas()[0]
    standby.stop()
    standby.extra = {"namespace": "/elsewhere/", "tags": {"nofailover": True}}
    standby.start()
    try:
        browser.open(leader)
        browser.wait_for(lambda: "is running but not connected to this store" in browser.text("#trouble"), "the finding", 60)
        browser.wait_for(lambda: f"on {standby.name}:\nmatriarch -c {standby.file} status" in browser.text("#next"), "the step")
    finally:
        standby.stop()
        standby.extra = {}


def test_a_page_that_was_opened_without_the_store_moves_on(herd, browser):
    *others, own = herd.nodes
    stores = [node.store() for node in others]
    for store in stores:
        system.send(store, signal.SIGSTOP)
    try:
        system.wait_until(lambda: own.get("/cluster")[0] == 503, 60, "the store is away")
        browser.open(own)
        own.kill_everything()
        browser.wait_for(lambda: f":{own.rest_port}/" not in browser.driver.current_url, "the page of another member")
    finally:
        for store in stores:
            system.send(store, signal.SIGCONT)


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
