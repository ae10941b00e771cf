"""The dashboard's buttons, in a real browser."""
import json
import re

import pytest
from herd import system
from herd.cluster import Herd
from herd.dashboard import AXE, buttons_in, plotted

pytestmark = [pytest.mark.long, pytest.mark.browser]


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, scope="orders", dynamic={"synchronous_mode": True}) as herd:
        herd.start(90)
        yield herd


def preview(browser):
    browser.click("Preview")
    browser.wait_for(lambda: "The command would send" in browser.text("#dialog"), "what it would do")


def confirm(browser):
    browser.run("document.querySelector('#dialog [type=submit]').click()")


def tag(herd, node, **tags):
    node.extra["tags"] = tags
    node.write_settings()
    herd.do("reload", node.name, "--force", node=node)
    system.wait_until(lambda: node.status().get("tags", {}) == tags, 30, "the new tags")


def test_a_switchover_by_keyboard(herd, browser):
    browser.open(herd.nodes[0])
    before = herd.leader()
    browser.reach("Switch over")
    browser.press("\n")
    browser.reach("Preview")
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
    total = float(re.search(r"Took ([\d.]+) s in total", browser.text("#events"))[1])
    browser.wait_for(lambda: browser.run("document.querySelector('#events details').open = true; return events.innerText").count("promotion"), "its phases")
    widths = browser.run("return [...document.querySelector('.phases').children].map((one) => one.getBoundingClientRect().width)")
    lengths = [int(length) for length in re.findall(r"(\d+) ms", browser.text("#events .legend"))]
    assert widths[0] / sum(widths) == pytest.approx(lengths[0] / sum(lengths), abs=0.005), "the bar is to scale"
    assert total == pytest.approx(sum(lengths) / 1000, abs=0.051) and "stepping down" in browser.text("#events .legend")
    assert browser.text("#events .badge") in ("info", "warning", "error")
    browser.wait_for(lambda: plotted(browser, "margin") == {before.name, after.name}, "the leases of both primaries")
    browser.reach("Close")
    browser.press("\n")
    herd.wait_healthy(60)


def test_changes_need_the_login(build, browser):
    with Herd(build, size=1, scope="guarded") as herd:
        herd.nodes[0].extra["restapi"] = {"authentication": {"username": "operator", "password": "sesam: ü"}}
        herd.start(90)
        browser.open(herd.nodes[0])
        browser.click("Pause")
        browser.click("Preview")
        browser.wait_for(lambda: "Please log in" in browser.text("#dialog"), "the login is asked for")
        browser.press("operator", "\t", "sesame")
        browser.click("Preview")
        browser.wait_for(lambda: "Wrong user or password" in browser.text("#dialog"), "the login is refused")
        browser.press("sesam: ü")
        browser.click("Preview")
        browser.wait_for(lambda: "PATCH /config" in browser.text("#dialog"), "what it would do")
        browser.run("document.querySelector('#dialog [type=submit]').click()")
        browser.wait_for(lambda: "Done." in browser.text("#dialog"), "the answer")
        system.wait_until(lambda: json.loads(herd.nodes[0].get("/config")[1]).get("pause"), 10, "the cluster is paused")
        browser.wait_for(lambda: "pause=(none) -> true" in browser.run("return document.getElementById('config-changes').textContent"), "the change")


def test_a_switchover_whose_answer_is_lost_is_not_called_undone(herd, browser):
    before = herd.wait_healthy()
    browser.open(before)
    browser.click("Switch over")
    preview(browser)
    browser.run("""const send = fetch;
        window.fetch = (path, options) => send(path, options).then((answer) => options.method === "POST" ? Promise.reject(new TypeError("Failed to fetch")) : answer);
        window.said = [];
        new MutationObserver(() => said.push(dialog.innerText)).observe(dialog, {subtree: true, childList: true})""")
    confirm(browser)
    herd.wait_leader(30, other_than=before)
    browser.wait_for(lambda: "Done. The response was lost, but the cluster shows the change." in browser.text("#dialog"), "what became of it")
    said = browser.run("return said.join()")
    assert "The command may have run" in said and "Not done" not in said
    assert browser.text("#dialog .actions") == "Close", "it cannot be sent twice"
    herd.wait_healthy()


def test_a_refusal_gives_the_members_reason(herd, browser):
    leader = herd.wait_healthy()
    browser.open(leader)
    browser.click("Switch over")
    preview(browser)
    try:
        for standby in herd.replicas():
            tag(herd, standby, nosync=True)
        system.wait_until(lambda: not herd.sync_is_complete(leader), 30, "no standby is synchronous")
        confirm(browser)
        browser.wait_for(lambda: "Not done" in browser.text("#dialog"), "the refusal")
        assert f"Not done: {leader.name}: switchover is not possible: can not find sync_standby" in browser.text("#dialog")
    finally:
        for standby in herd.replicas():
            tag(herd, standby)


def test_a_member_is_offered_only_what_it_can_do(herd, browser):
    herd.wait_healthy()
    standby = herd.replicas()[0]
    browser.open(herd.leader(), f"/dashboard#{standby.name}")
    assert "End maintenance" not in buttons_in(browser, "#details")
    browser.click("Begin maintenance")
    preview(browser)
    confirm(browser)
    browser.wait_for(lambda: "Done." in browser.text("#dialog"), "the answer")
    browser.click("Close")
    browser.wait_for(lambda: "Begin maintenance" not in buttons_in(browser, "#details"), "the other button")
    browser.click("End maintenance")
    preview(browser)
    confirm(browser)
    browser.wait_for(lambda: "Begin maintenance" in buttons_in(browser, "#details"), "its end")


def test_the_button_that_confirms_a_danger_can_be_read(herd, browser):
    leader = herd.wait_healthy()
    browser.open(leader, f"/dashboard#{leader.name}")
    browser.click("Restart PostgreSQL")
    preview(browser)
    for scheme in ("dark", "light"):
        browser.emulate(1280, 900, scheme)
        browser.picture(f"before-a-restart-{scheme}")
        assert browser.faults_of_access(AXE) == []


def test_a_failover_never_preselects_the_asynchronous_standby(herd, browser):
    """It ends the cluster. The asynchronous standby is the first by name."""
    leader = herd.wait_healthy()
    asynchronous, synchronous = herd.replicas()
    tag(herd, asynchronous, nosync=True)
    system.wait_until(lambda: herd.is_healthy() and herd.candidate() is synchronous, 30, "the other is synchronous")
    herd.do("pause", "--wait")
    leader.kill_everything()
    browser.open(synchronous)

    def preselected():
        browser.click("Fail over")
        value, text = browser.run("const list = document.querySelector('#dialog select'); return [list.value, list.textContent]")
        browser.picture("before-a-failover")
        browser.click("Close")
        assert value != asynchronous.name and f"{asynchronous.name}: asynchronous, may lack acknowledged commits" in text
        return value
    assert preselected() == synchronous.name
    assert "Switch over" not in buttons_in(browser, "header")
    tag(herd, synchronous, nofailover=True)
    browser.wait_for(lambda: preselected() == "", "the operator has to choose")
