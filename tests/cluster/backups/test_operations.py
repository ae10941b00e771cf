"""An agent drives a long operation, and the command only follows (docs/reference/long-running-operations.md)."""
import re
import shutil
import signal

import pytest
import requests
from herd import system
from herd.day_two import DayTwo, fetched


@pytest.fixture(scope="module")
def cluster(build):
    with DayTwo(build, postgresql={"parameters": {"archive_mode": "on"}}) as herd:
        herd.start()
        herd.do("backup", "setup", "--repo", herd.repository, "--force")
        yield herd


def mark(cluster, name):
    """Returns how many rows there were then. There are more now."""
    rows = cluster.add_row()
    cluster.write(f"SELECT pg_create_restore_point('{name}')")
    cluster.add_row()
    return rows


def post(node, route="", login=("admin", "secret"), **body):
    return requests.post(node.url(f"/matriarch/operation{route}"), json=body, auth=login, timeout=30)


def follow(node, **body):
    """Until it does not run. An agent restarts when it is held or released."""
    def look():
        try:
            answer = post(node, "/follow", **body).json()
        except requests.ConnectionError:
            return None
        return answer["state"] != "running" and answer
    return system.wait_until(look, 120, "it does not run any more")


@pytest.mark.smoke
def test_a_restore_goes_on_without_its_command_and_waits_for_the_decision(cluster):
    rows, words = mark(cluster, "first"), ("restore", "--to-name", "first", "--force")
    command = cluster.until_step(1, *words)
    command.send_signal(signal.SIGINT)
    assert command.wait() == 1
    assert "down until you decide" in cluster.do("operation", "follow")
    system.wait_until(lambda: [member["state"] for member in cluster.report()["members"]] == ["held"] * 3, 5, "all say that they are held")
    said = cluster.ctl("status").stdout
    assert said.splitlines()[1].split()[:7] == ["progress", "restore", "is", "in", "progress", "(step", "5/13):"]
    assert "lost" not in said and "is down or unreachable" not in said and "member remove" not in said
    assert all(node.get("/liveness")[0] == 200 for node in cluster.nodes)
    assert "will end the pause automatically" in cluster.refuses("resume") and cluster.ctl("drain", "--dry-run").returncode == 4
    assert "lines" not in cluster.nodes[0].get("/matriarch/cluster")[1]
    assert post(cluster.nodes[1], "/finish").status_code == 202
    system.wait_until(lambda: "restore succeeded" in cluster.ctl("operation").stdout, 90, "it ends by itself")
    cluster.all_have(rows)
    later = cluster.add_row()
    assert follow(cluster.nodes[0])["state"] == "ended", "a monitor looks"
    assert "while no command was following" in cluster.do(*words, "--dry-run")
    assert "while no command was following" in cluster.do(*words), "who repeats the command restores no second time"
    cluster.all_have(later)


def test_the_api_submits_follows_and_takes_back(cluster):
    rows, node = mark(cluster, "second") + 1, cluster.nodes[2]
    assert post(node, login=None, kind="restore", to_name="second").status_code == 401
    assert [post(node, **body).status_code for body in ({"kind": "restore"}, {"kind": "restore", "to_name": "x", "finsh": True}, {"kind": 1})] == [400] * 3
    assert post(node, kind="restore", to_name="none such").status_code == 202
    assert "no restore point named" in follow(node)["failure"]
    assert post(node, kind="restore", to_name="second").status_code == 202
    assert post(cluster.nodes[0], kind="rolling-restart").status_code == 409
    waiting = follow(node)
    assert (waiting["state"], waiting["steps"][waiting["step"] - 1], waiting["has_way_back"]) == ("waits", "pause at the recovery target", True)
    assert [post(node, route, dry_run=True).status_code for route in ("/finish", "/rollback")] == [400] * 2
    assert "was started without --timeline" in cluster.refuses("restore", "--to-name", "second", "--timeline", "99", "--finish")
    assert post(node, "/rollback").status_code == 202
    ended = follow(node, from_line=waiting["next_line"])
    assert (ended["state"], ended["failure"], ended["lines"][-1]) == ("ended", None, "The restore was rolled back.")
    cluster.all_have(rows)


def test_a_failure_that_nobody_has_seen_is_shown(cluster):
    assert post(cluster.nodes[0], kind="upgrade-major", to="29").status_code == 202
    system.wait_until(lambda: "upgrade-major failed" in cluster.ctl("status").stdout, 30, "status tells")
    assert "install postgresql-29" in cluster.refuses("operation", "follow")
    assert "upgrade-major failed" not in cluster.ctl("status").stdout


def test_a_dry_run_is_not_taken_for_the_operation(cluster):
    mark(cluster, "dry")
    assert '"to" must be a string' in post(cluster.nodes[0], kind="upgrade-major", to=17).text
    assert post(cluster.nodes[0], kind="restore", to_name="dry", dry_run=True).status_code == 202
    system.wait_until(lambda: "a dry run of restore found no obstacles" in cluster.do("operation"), 60, "it has ended")
    assert "Aborted" in cluster.refuses("restore", "--to-name", "dry"), "it asks"


def test_a_rolling_restart_can_be_stopped_and_resumed(cluster):
    cluster.wait_healthy()
    servers = [node.postmaster() for node in cluster.nodes]
    assert post(cluster.nodes[0], kind="rolling-restart").status_code == 202
    system.wait_until(lambda: "restarting" in cluster.do("operation"), 10, "it has begun")
    assert "stopped on request" in cluster.do("operation", "stop")
    primary = cluster.wait_healthy()
    assert primary.postmaster() in servers
    assert "every member was restarted" in cluster.do("operation", "resume")
    assert not {node.postmaster() for node in cluster.nodes} & set(servers)


@pytest.mark.long
def test_a_standby_that_is_lost_while_held_keeps_nobody_else_waiting(cluster):
    rows, primary = mark(cluster, "third"), cluster.wait_healthy()
    lost, other = cluster.replicas()
    cluster.do("restore", "--to-name", "third", "--force")
    lost.kill_everything()
    done = cluster.ctl("restore", "--finish", node=primary, timeout=120)
    assert done.returncode == 1 and f"--without {lost.name}" in done.stderr, done.stdout + done.stderr
    assert other.is_streaming() and other.query("SELECT count(*) FROM rows") == [(rows,)]
    assert f"start {lost.name}" in cluster.report(node=primary)["next"][0]
    lost.start()
    assert "The cluster has been restored" in cluster.ctl("operation", "follow", node=primary, timeout=120).stdout
    cluster.all_have(rows)


@pytest.mark.long
def test_a_standby_that_returns_empty_is_named(cluster):
    rows = mark(cluster, "fourth")
    emptied = cluster.replicas()[0]
    cluster.do("restore", "--to-name", "fourth", "--force")
    emptied.kill_everything()
    for directory in emptied.data, emptied.data.with_suffix(".operation"):
        shutil.rmtree(directory)
    emptied.start()
    assert f"add: --without {emptied.name}" in cluster.refuses("restore", "--finish")
    assert any(f"--without {emptied.name}" in step for step in cluster.report()["next"])
    cluster.do("restore", "--finish", "--without", emptied.name)
    cluster.all_have(rows)


@pytest.mark.long
def test_a_rolling_restart_tells_what_it_cannot_apply(cluster):
    cluster.wait_healthy()
    cluster.do("edit-config", "-p", "max_connections=40", "--force")
    system.wait_until(lambda: cluster.leader().status().get("pending_restart"), 10, "it is pending")
    done = cluster.ctl("rolling-restart", "--force")
    assert done.returncode == 1, done.stdout
    for words in re.findall(r"^  matriarch -c \S+ (restart .*)", done.stdout, re.M):
        cluster.wait_healthy()
        cluster.do(*words.split(), "--force")
    cluster.wait_healthy()
    assert [node.query("SHOW max_connections") for node in cluster.nodes] == [[("40",)]] * 3


@pytest.mark.long
def test_a_drained_host_holds_a_rolling_restart_up_until_it_is_removed(cluster):
    cluster.wait_healthy()
    drained = next(node for node in cluster.replicas() if node is not cluster.nodes[0])
    assert cluster.ctl("drain", node=drained).returncode == 0
    assert post(cluster.nodes[0], kind="rolling-restart", dry_run=True).status_code == 202
    system.wait_until(lambda: f"{drained.name} is drained" in cluster.do("operation"), 10, "it waits")
    drained.kill_everything()
    system.wait_until(lambda: cluster.ctl("member", "remove", drained.name, "--force").returncode == 0, 40, "it is removed")
    assert drained.name not in cluster.do("show-config")


@pytest.mark.long
@pytest.mark.parametrize("step", [2, 3])
def test_a_stopped_restore_keeps_what_another_primary_has_confirmed_since(build, step):
    with DayTwo(build, postgresql={"parameters": {"archive_mode": "on"}}) as cluster:
        cluster.start()
        cluster.do("backup", "setup", "--repo", cluster.repository, "--force")
        mark(cluster, "then")
        old, [other, _] = cluster.wait_healthy(), cluster.replicas()
        command = cluster.until_step(step, "restore", "--to-name", "then", "--force", "--attached")
        command.kill()
        command.communicate()
        cluster.do("operation", "stop")
        for node in cluster.nodes:
            node.kill_everything()
            (node.data.with_suffix(".operation") / "held").unlink(missing_ok=True)  # as if the hold had not come yet
            if node is not old:
                node.start()
        system.wait_until(lambda: cluster.ctl("resume", node=other).returncode == 0, 30, "the pause ends")
        system.wait_until(lambda: cluster.ctl("failover", "--candidate", other.name, "--force", node=other) and other.status().get("role") == "primary",
                          60, "another leads")
        rows = cluster.add_row()
        cluster.ctl("pause", "--wait", node=other)
        old.start()
        assert "All changes were rolled back" in cluster.ctl("restore", "--finish", node=other, timeout=180).stderr
        cluster.all_have(rows)


@pytest.mark.long
def test_a_stopped_upgrade_takes_no_other_options_and_outlasts_a_declined_rollback(build):
    with DayTwo(build) as cluster:
        cluster.start()
        kept, other = (node.name for node in cluster.replicas())
        words = "upgrade-major", "--to", 17, "--bin-dir", fetched(17), "--force"
        command = cluster.until_step(14, *words, "--keep-back", kept, "--attached")
        command.kill()
        command.communicate()
        cluster.do("operation", "stop")
        assert f"was started with --keep-back {kept}" in cluster.refuses(*words, "--keep-back", other)
        assert "Aborted" in cluster.refuses("upgrade-major", "--rollback")
        assert cluster.report()["operation"]["state"] == "stopped"
        cluster.do("upgrade-major", "--rollback", "--force", "--accept-loss")
        cluster.all_have(1000, 15)


@pytest.mark.long
def test_the_command_drives_where_members_do_not_let_each_other_in(build):
    with DayTwo(build, size=2) as cluster:
        cluster.start()
        for node in cluster.nodes:
            node.file.write_text(node.file.read_text() + "ctl: {authentication: {username: nobody, password: nothing}}\n")
            system.send(node.agent(), signal.SIGHUP)
        node = cluster.nodes[0]
        node.prefix += ["env", "PATRONI_CTL_USERNAME=admin", "PATRONI_CTL_PASSWORD=secret"]
        said = cluster.do("rolling-restart", "--force")
        assert "only a command can coordinate this operation" in said and "every member was restarted" in said
