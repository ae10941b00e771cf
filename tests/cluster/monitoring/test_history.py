"""Events and versions of the configuration outlive their agents, and name causes and authors."""
import json
import os
import signal
import tarfile

import pytest
from herd import by_hand, system
from herd.cluster import Herd
from herd.stores import every_store

LOGIN = ("nodes", "Sesame-of-the-API")


def as_user(name):
    return os.environ | {"MATRIARCH_ACTOR": name}


def wait_for_event(herd, words):
    system.wait_until(lambda: words in herd.do("events"), 30, lambda: f"{words} in\n{herd.ctl('events').stdout}")


def wait_for_authors(herd, *authors):
    def last():
        versions = json.loads(herd.do("config", "history", "--json"))["versions"][-len(authors):]
        return tuple(version["by"] for version in versions) == authors and versions
    return system.wait_until(last, 30, lambda: f"{authors} in\n{herd.ctl('config', 'history').stdout}")


def parameters(herd):
    return json.loads(herd.do("show-config", "--json"))["postgresql"]["parameters"]


def send(node, method, path, body=None, auth=LOGIN):
    return by_hand.send(node, method, path, auth, json=body)


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, scope="history", dynamic={"synchronous_mode": True, "ttl": 6, "matriarch": {"failover": {"backoff_after": 0}}}) as herd:
        for node in herd.nodes:
            node.extra = {"restapi": {"authentication": dict(zip(("username", "password"), LOGIN))}}
        herd.start(120)
        yield herd


def test_a_switchover_names_who_asked(herd):
    old = herd.wait_healthy()
    herd.do("switchover", "--force", env=as_user("anna"))
    wait_for_event(herd, f"in place of {old.name}: switchover by anna")
    assert "switchover by anna" in herd.ctl("status", "--events", "20").stdout


@pytest.mark.parametrize("fault, cause", [("stop", "{} stepped down because its service was stopped"), ("kill_everything", "the host of {} became unreachable")])
def test_the_others_know_why_the_primary_is_gone(herd, fault, cause):
    old = herd.wait_healthy()
    getattr(old, fault)()
    try:
        wait_for_event(herd, f"in place of {old.name}: {cause.format(old.name)}")
    finally:
        old.start()
    herd.wait_healthy()


def test_a_crash_of_postgres_is_told_as_one(herd):
    old = herd.wait_healthy()
    os.kill(old.postmaster(), signal.SIGKILL)
    wait_for_event(herd, f"{old.name} stepped down because PostgreSQL crashed")


def test_an_admin_edits_and_rolls_back_through_a_member_and_no_secret_shows(herd):
    node = herd.wait_healthy()

    def remotely(*words, password=LOGIN[1]):
        environment = as_user("bob") | {"PATRONI_CTL_USERNAME": LOGIN[0], "PATRONI_CTL_PASSWORD": password}
        return system.run([herd.programs / "matriarch", "-d", f"http://{node.host}:{node.rest_port}", *words], env=environment)

    system.stdout_of(remotely("edit-config", "--force", "-p", "archive_command=true Sesame-1"))
    assert send(node, "PATCH", "/config", {"postgresql": {"parameters": {"archive_command": "true Sesame-2"}}}).ok
    assert wait_for_authors(herd, "bob", "nodes@127.0.0.1")[-1]["changes"] == {"postgresql.parameters.archive_command": "*** -> ***"}
    assert send(node, "PUT", "/config?replaces=00000000", {"ttl": 9}).status_code == 409
    assert send(node, "POST", "/matriarch/history/unmasked", auth=None).status_code == 401
    assert remotely("config", "rollback", "--force", password="wrong").returncode == 1
    shown = [system.stdout_of(remotely("config", *words)) for words in (["history"], ["diff"], ["explain"], ["rollback", "--force"])]
    assert "Sesame" not in "".join(shown) + node.get("/matriarch/history/config")[1] + node.get("/matriarch/events")[1]
    assert parameters(herd)["archive_command"] == "true Sesame-1"
    assert "Changing shared_buffers requires a restart" in system.stdout_of(remotely("edit-config", "--dry-run", "-p", "shared_buffers=77MB"))


def test_a_pause_at_the_dashboard_has_an_owner_and_outlasts_a_rollback(herd):
    node = herd.wait_healthy()
    herd.configure(**{"postgresql.parameters.temp_buffers": "9MB"})
    assert send(node, "POST", "/matriarch/commands", {"command": "pause"}).ok
    wait_for_authors(herd, "nodes@127.0.0.1")
    herd.do("config", "rollback", "--force")
    assert "temp_buffers" not in parameters(herd) and "by: nodes@127.0.0.1" in herd.do("show-config")
    herd.do("resume", "--wait")


def test_events_and_a_report_while_everything_is_down(herd):
    node = herd.wait_healthy()
    with pytest.raises(Exception, match="does not exist"):
        node.query("ALTER ROLE nobody PASSWORD 'Sesame-in-SQL'")
    for one in herd.nodes:
        one.kill_everything()
    file, quick = node.directory / "report.tar.gz", os.environ | {"MATRIARCHCTL_DCS_TIMEOUT": "0.5"}
    herd.do("report", "-o", str(file), node=node, env=quick)
    assert "File exists" in herd.ctl("report", "-o", str(file), node=node).stderr
    with tarfile.open(file) as archive:
        texts = {entry.name.split("/", 1)[1]: archive.extractfile(entry).read().decode() for entry in archive if entry.isfile()}
    assert "became the leader" in texts["events.txt"] and "the store" in texts["missing.txt"]
    assert json.loads(texts["config-dynamic.json"])["ttl"] == 6 and "ERROR:  role [left out]" in texts["logs/postgres-stderr.log"]
    assert [name for name, text in texts.items() if "Sesame" in text] == []
    herd.start(120)


@pytest.mark.long
@pytest.mark.stores
@pytest.mark.parametrize("kind", every_store("history"))
def test_history_and_rollback_on_every_store(build, kind):
    with kind(build) as herd:
        herd.start(120)
        for user, value in (("anna", "7MB"), ("bob", "9MB")):
            herd.do("edit-config", "--force", "-p", f"work_mem={value}", env=as_user(user))
            wait_for_authors(herd, user)
        old = herd.wait_healthy()
        old.stop()
        wait_for_event(herd, f"{old.name} stepped down because its service was stopped")
        old.start()
        herd.wait_healthy(90)
        first, _ = wait_for_authors(herd, "anna", "bob")
        herd.do("config", "rollback", str(first["version"]), "--force", env=as_user("carl"))
        wait_for_authors(herd, "anna", "bob", "carl")
        assert parameters(herd)["work_mem"] == "7MB"


def test_without_a_store_status_knows_lost_members_and_no_removed_ones(build):
    with Herd(build, size=4) as herd:
        herd.start()
        primary, (survivor, lost, removed) = herd.leader(), herd.replicas()
        removed.kill_everything()
        system.wait_until(lambda: herd.ctl("member", "remove", removed.name, "--force", node=primary).returncode == 0, 40, "it is removed")
        system.wait_until(lambda: removed.name not in survivor.get("/matriarch/history/members")[1], 10, "it is forgotten")
        primary.kill_everything()
        lost.kill_everything()
        for source in (["-c", survivor.file], ["-d", f"http://{survivor.host}:{survivor.rest_port}"]):
            def status():
                return json.loads(system.run([herd.programs / "matriarch", *source, "status", "--json"], timeout=60).stdout)
            system.wait_until(lambda: not status()["store"]["ok"], 30, "the store is missed")
            report = status()
            assert report["verdict"] == "down"
            assert {member["name"] for member in report["members"]} == {primary.name, survivor.name, lost.name}
