"""`hba` and `rotate-password`, a switchover to a standby that is not synchronous, and commands without the cluster's name."""
import json
import signal
from contextlib import closing, contextmanager

import psycopg2
import pytest
import requests
import yaml
from herd import reloading, system
from herd.cluster import Herd
from herd.node import PASSWORDS
from herd.reloading import change, see

LINES = ["local all all trust", "host replication replication all scram-sha-256", "host all all all scram-sha-256"]
NEW = "n3w: 'it' \\ \"is\" #1"


def go_by_its_file(node):
    """Or the next start or reload would bring the old passwords back."""
    node.settings = lambda: yaml.safe_load(node.file.read_text())


def reload(node, section, **values):
    reloading.reload(node, section, **values)
    go_by_its_file(node)


@contextmanager
def running(build):
    dynamic = {"ttl": 12, "loop_wait": 1, "retry_timeout": 4, "synchronous_mode": True, "postgresql": {"pg_hba": LINES}}
    with Herd(build, fsync="off", dynamic=dynamic, bare=True) as herd:
        for node in herd.nodes:
            change(node, "postgresql", pg_hba=None)
            change(node, "postgresql.parameters", log_statement="ddl")
            node.dsn = lambda node=node: f"host={node.directory} port={node.postgres_port} user=postgres"
        herd.start(180)
        for node in herd.nodes:
            go_by_its_file(node)
        yield herd


@pytest.fixture(scope="module")
def herd(build):
    with running(build) as herd:
        yield herd


def passwords(node):
    return {user["username"]: (user["password"], user.get("next_password")) for user in node.settings()["postgresql"]["authentication"].values()}


def assert_rotated(herd, before):
    after = passwords(herd.nodes[0])
    for node in herd.nodes:
        assert passwords(node) == after
        for user, (password, pending) in after.items():
            assert pending is None and password != before[user][0]
            psycopg2.connect(host=node.host, port=node.postgres_port, user=user, password=password, dbname="postgres").close()


def post(node, path, **body):
    return requests.post(f"http://{node.host}:{node.rest_port}{path}", json=body, timeout=30)


def asynchronous(herd):
    return next(node for node in herd.replicas() if node is not herd.candidate())


def hba_of(node):
    return [line for line in (node.data / "pg_hba.conf").read_text().splitlines() if not line.startswith("#")]


def test_the_name_of_the_cluster_may_be_left_out(herd):
    standby = herd.replicas()[0].name
    for words, count in (["reload"], 3), (["restart", standby], 1), (["restart", herd.scope, standby], 1), (["reinit", standby], 1), (["flush", "restart"], 0):
        assert len(json.loads(herd.says(*words, "--dry-run", "--json", "--force"))["would_send"]) == count, words
    assert "no cluster" in herd.says("restart", "nobody", "--force", code=1)
    for words in [standby], [herd.scope, standby]:
        assert "member remove" in herd.says("remove", *words, "--force", code=1)
    assert "erases the whole cluster" in herd.says("remove", "--force", code=2)
    assert system.run([herd.programs / "matriarch", "--help"]).stdout.splitlines()[2] == "Commands:"


def test_a_lock_out_is_named_and_refused(herd):
    assert "would lock out replication" in herd.says("hba", "remove", "2", "--force", code=1)
    assert "would lock out the agent" in herd.says("hba", "add", "--first", "host all postgres 127.0.0.1/32 reject", "--force", code=1)
    assert "would lock out rewind" in herd.says("hba", "add", "--before=3", "host all rewind all reject", "--force", code=1)
    assert "has no effect" in herd.says("hba", "add", "host all rewind all reject", "--dry-run")
    said = herd.says("edit-config", "--dry-run", "-s", "postgresql.pg_hba_primary=[host all all all md5, hots]")
    assert "would lock out replication" in said and "prevent PostgreSQL from starting" in said
    assert [found["lines"] for found in json.loads(herd.says("hba", "list", "--json"))["lists"]] == [LINES]


def test_a_connected_application_is_not_shut_out_unasked(herd):
    leader, own_users, of_group = herd.leader(), "host all postgres,rewind all scram-sha-256", "host all +staff all scram-sha-256"
    leader.query("CREATE ROLE staff; CREATE ROLE clerks IN ROLE staff; CREATE USER clerk PASSWORD 'secret' IN ROLE clerks")
    herd.says("hba", "add", own_users, "--force")
    with closing(psycopg2.connect(host=leader.host, port=leader.postgres_port, user="clerk", password="secret", dbname="postgres")):
        assert "would lock out a connected client (user clerk" in herd.says("hba", "remove", LINES[2], "--force", code=1)
        assert "user clerk" in herd.says("hba", "add", "--first", "host all +staff all reject", "--dry-run")
        assert "user clerk" in herd.says("hba", "remove", LINES[2], "--allow-lock-out", "--dry-run")
        herd.says("hba", "add", of_group, "--force")
        assert "lock out" not in herd.says("hba", "remove", LINES[2], "--dry-run")
    for line in (own_users, of_group):
        herd.says("hba", "remove", line, "--force")
    see(leader, lambda: all(hba_of(node) == LINES for node in herd.nodes))


def test_a_line_is_refused_if_postgresql_would_refuse_it(herd):
    lines = ["host a b 10.0.0.1 md5", "host a b 10.0.0.0/33 md5", "host a b 10.0.0.0 255.0.0.0 md5", "host a b ::1 255.0.0.0 md5", "host a b all",
             "local a b all md5", "host a b all peer", "host a b all cert", "host a b all scram", "HOST a b all md5", 'host "a b", c +d ::1/128 md5 # e',
             "host a b all md5 map=x", "local a b ident map=x", "host a b all md5 clientcert=verify-ca", "host a b all ldap", "host a b 10.0.0.256/32 md5",
             "host a b 10.0.0.0/8,10.1.0.0/16 md5", "host a ,b all md5", "host a b .example md5", "host\ta  b samenet trust", "host a b all md5 trust"]
    node = herd.replicas()[0]
    file = node.data / "pg_hba.conf"
    before = file.read_text()
    file.write_text("\n".join(lines))
    refused = {lines[number - 1] for number, in node.query("select line_number from pg_hba_file_rules where error is not null or type is null")}
    file.write_text(before)
    assert {line for line in lines if herd.ctl("hba", "add", line, "--dry-run").returncode != 0} == refused


def test_what_only_postgresql_can_judge_is_taken_back(herd):
    own, line = herd.nodes[1], "host shop @nobody 10.0.0.0/24 md5"
    assert "was rolled back" in herd.says("edit-config", "--force", "-s", f"postgresql.pg_hba={json.dumps([line, *LINES])}", code=1)
    see(own, lambda: all(hba_of(node) == LINES for node in herd.nodes))
    reload(own, "postgresql", pg_hba=LINES)
    assert "was removed again" in herd.says("hba", "add", line, "--force", code=1)
    see(own, lambda: all(hba_of(node) == LINES for node in herd.nodes))
    reload(own, "postgresql", pg_hba=None)


def test_lines_that_differ_only_in_a_secret_are_told_apart(herd):
    own, line = herd.nodes[1], "host shop all 10.0.0.0/24 ldap ldapserver=127.0.0.1 ldapbasedn=a ldapbinddn=b ldapbindpasswd={}".format
    reload(own, "postgresql", pg_hba=LINES)
    for secret in ("spring", "summer", "autumn"):
        herd.says("hba", "add", line(secret), "--force")
    assert "several matching lines" in herd.says("hba", "remove", line("***"), "--force", code=1)
    herd.says("hba", "remove", "5", "--force")
    herd.says("hba", "remove", line("autumn"), "--force")
    see(own, lambda: all(hba_of(node) == [*LINES, line("spring")] for node in herd.nodes))
    herd.says("hba", "remove", line("spring"), "--force")
    reload(own, "postgresql", pg_hba=None)


def test_lines_are_changed_wherever_they_live(herd):
    _, own, unmanaged = herd.nodes
    reload(own, "postgresql", pg_hba=LINES)
    reload(unmanaged, "postgresql", pg_hba=[])
    before, line = own.file.read_text(), "host shop shop 10.0.0.0/24 md5"
    assert herd.says("hba", "list").count("overrides the shared lines") == 2
    own.file.chmod(0o400)
    assert "is read-only" in herd.says("hba", "add", line, "--force", code=1)
    own.file.chmod(0o600)
    assert len(json.loads(herd.says("hba", "add", *line.split(), "--first", "--force", "--json"))["lists"]) == 3
    see(own, lambda: all(hba_of(node) == [line, *LINES] for node in herd.nodes))
    assert "Not changed" in herd.says("hba", "add", line)
    herd.says("hba", "remove", "1", input="y\n")
    see(own, lambda: all(hba_of(node) == LINES for node in herd.nodes))
    assert own.file.read_text() == before


def test_a_rotation_breaks_no_stream_and_shows_no_password(herd):
    leader = herd.wait_healthy()
    streams, before = leader.query("select pid from pg_stat_replication where state = 'streaming' order by 1"), passwords(leader)
    leader.file.with_suffix(".link").hardlink_to(leader.file)  # so it is written in place, as in a directory of root's
    said = herd.says("rotate-password", "--dry-run")
    assert passwords(leader) == before
    said += herd.says("rotate-password", "--force", "--json")
    assert_rotated(herd, before)
    secrets = [password for password, _ in passwords(leader).values()]
    said += herd.says("rotate-password", "replication", "--password-file=-", "--force", input=NEW + "\r\n")
    assert passwords(leader)["replication"] == (NEW, None)
    assert leader.query("select pid from pg_stat_replication where state = 'streaming' order by 1") == streams
    said += herd.says("events", "--json") + herd.says("events", "--audit") + herd.says("show-config") + "".join(node.log.read_text() for node in herd.nodes)
    assert not [secret for secret in (*secrets, "n3w:", "SCRAM-SHA-256$") if secret in said]
    assert leader.file.stat().st_nlink == 2 and all(node.file.stat().st_mode & 0o777 == 0o600 for node in herd.nodes)


def test_no_step_is_taken_out_of_turn(herd):
    leader = herd.leader()
    before = passwords(leader)
    assert post(leader, "/matriarch/passwords", step="offer", users={"rewind": {"password": "left over"}}).status_code == 200
    mark = post(leader, "/matriarch/logins", about="passwords").json()["rewind"]["next"]
    for step, asked in ("offer", {"password": "of another command"}), ("store", {"next": "another"}), ("adopt", {"next": mark}):
        assert post(leader, "/matriarch/passwords", step=step, users={"rewind": asked}).status_code == 409
    herd.says("rotate-password", "--force")
    assert_rotated(herd, before)


def test_the_steps_are_printed_where_a_file_is_not_ours(herd):
    node = herd.nodes[2]
    text, before = node.file.read_text(), passwords(node)
    node.file.write_text("# Ansible managed\n" + text)
    said = herd.says("rotate-password", "--force", code=1)
    node.file.write_text(text)
    assert "is marked as managed by another program" in said and "1. On every node, add next_password" in said
    assert all(passwords(node) == before for node in herd.nodes)


def test_a_switchover_makes_its_candidate_synchronous(herd):
    leader, candidate = herd.wait_healthy(), asynchronous(herd)
    assert post(leader, "/switchover", leader=leader.name, candidate=candidate.name).status_code == 412
    reload(candidate, "tags", nosync=True)
    see(leader, lambda: "nosync" in leader.get("/cluster")[1])
    assert "it is tagged nosync" in herd.says("switchover", "--candidate", candidate.name, "--force", code=1)
    reload(candidate, "tags", nosync=None)
    see(leader, lambda: "nosync" not in leader.get("/cluster")[1])
    herd.says("switchover", "--candidate", candidate.name, "--force")
    assert herd.wait_healthy() is candidate
    see(candidate, lambda: [member["role"] for member in candidate.members()].count("sync_standby") == 1)


def test_failover_rewind_and_copy_work_in_the_middle_of_a_rotation(build):
    with running(build) as herd:
        old, late = herd.leader(), asynchronous(herd)
        before = passwords(old)
        late.query("select pg_wal_replay_pause()")
        assert f"{late.name}: it has not replayed" in herd.says("rotate-password", "--force", "--timeout=3", code=4)
        assert passwords(old)["postgres"][0] == PASSWORDS["superuser"]
        late.query("select pg_wal_replay_resume()")
        system.send([pid for pid, in old.query("select pid from pg_stat_replication")], signal.SIGSTOP)
        old.query("set synchronous_commit = local; create table never_sent ()")
        old.kill_everything()
        new = herd.wait_leader(60, other_than=old, without=old)
        see(new, lambda: new.query("select count(*) from pg_stat_replication where state = 'streaming'") == [(1,)])
        see(new, lambda: new.query("select pg_is_in_recovery()") == [(False,)])
        new.query("create table after_the_failover ()")
        assert f"{old.name}: " in herd.says("rotate-password", "--force", code=1, node=new)
        old.start()
        herd.wait_healthy(120)
        assert "pg_rewind" in old.log.read_text()
        herd.says("reinit", old.name, "--force", "--wait")
        herd.wait_healthy(120)
        assert "completed an earlier, unfinished rotation" in herd.says("rotate-password", "--force")
        assert_rotated(herd, before)
