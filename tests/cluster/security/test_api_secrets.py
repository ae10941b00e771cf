"""A caller without a login sees no secret, and what it has seen can be sent back (docs/reference/access.md)."""
import json
import os
import re

import pytest
from herd import system
from herd.by_hand import send
from herd.cluster import Herd
from herd.node import PASSWORDS
from herd.system import PROJECT

SECRET = "Sesame"
LOGIN = ("node", f"{SECRET}-of-the-api")
LDAP = f"host ldap all 10.9.0.0/16 ldap ldapserver=a ldapbasedn=b ldapbinddn=c ldapbindpasswd={SECRET}-of-ldap"
HBA = ["local all all trust", LDAP, "host all,replication all all scram-sha-256"]
# The commands fail, so that whatever tells of a failure has a reason to quote them.
PARAMETERS = {"archive_mode": "on", "archive_command": f"false {SECRET}-by-position %p", "app.jwt_secret": f"{SECRET}-of-the-app",
              "app.pepper": f"{SECRET}-under-any-name"}
SHARED = {"parameters": PARAMETERS, "recovery_conf": {"restore_command": f"PGPASSWORD={SECRET}-by-name false %f"}, "pg_hba": HBA}


@pytest.fixture(scope="module")
def herd(build):
    with Herd(build, size=2, scope="secrets", fsync="off", dynamic={"postgresql": SHARED}) as herd:
        digest = system.run([build / "matriarch", "hash-password"], input="theirs\n", check=True).stdout.strip()
        for node in herd.nodes:
            tree = node.settings()
            del tree["postgresql"]["pg_hba"]
            tree["embedded"]["two_voters_without_witness"] = True
            tree["postgresql"]["callbacks"] = {"on_start": f"false {SECRET}-of-a-callback"}
            tree["restapi"]["authentication"] = dict(zip(("username", "password"), LOGIN))
            tree["tags"] = {"monitor": f"https://me:{SECRET}-of-a-tag@monitor/"}
            tree["matriarch"] = {"users": {role: {"role": role, "password": digest} for role in ("operator", "admin")},
                                 "health": {"command": f"false {SECRET}-of-health"}}
            node.settings = lambda tree=tree: tree
        herd.start(90)
        yield herd


def stored(herd):
    return json.loads(herd.ctl("show-config", "--json").stdout)


def by_api(herd, *words, login=None):
    """The command line of somebody who has no node's file."""
    names = dict(zip(("PATRONI_CTL_USERNAME", "PATRONI_CTL_PASSWORD"), login or ()))
    return system.run([herd.programs / "matriarch", "-d", herd.leader().url(""), *words], env={"PATH": os.environ["PATH"]} | names)


def paths_that_answer_get(herd):
    """A unit test holds this table of the manual to the routes of the code."""
    rows = re.findall(r"^\| `GET` \| ([^|]+) \|", (PROJECT / "docs/reference/compatibility.md").read_text(), re.M)
    paths = [path for row in rows for path in re.findall(r"`(/[^`]*)`", row)]
    assert {"/config", "/matriarch/cluster", "/matriarch/report", "/metrics"} <= set(paths)
    paths += re.findall(r'"(/dashboard/[^"]+)"', (PROJECT / "src/rest/dashboard_plots.hpp").read_text())
    asked = [f"{path}={node.name}" for path in ("/matriarch/what-if?down", "/matriarch/history/bell?from") for node in herd.nodes]
    return [*paths, *asked, "/", "/primary", "/replica", "/matriarch/decisions?n=1000"]


def test_no_route_shows_a_secret(herd):
    leader = herd.leader()
    changed = {"archive_command": f"false {SECRET}-of-later %p", "app.jwt_secret": f"{SECRET}-of-later", "app.key": f"{SECRET}-of-a-key"}
    assert send(leader, "PATCH", "/config", LOGIN, json={"postgresql": {"parameters": changed}}).status_code == 200
    assert send(leader, "POST", "/reload", ("node", f"{SECRET}-mistyped")).status_code == 401
    leader.query("SELECT pg_create_restore_point('archive it'), pg_switch_wal()")
    system.wait_until(lambda: "archive_command" in json.dumps(send(leader, "GET", "/matriarch/report").json()["steps"]), 90,
                      lambda: "the archive is seen to fail: " + herd.ctl("status").stdout)
    secrets = [SECRET, leader.settings()["embedded"]["secret"], "$scrypt$", *PASSWORDS.values()]
    shown = {(node.name, path, secret) for node in herd.nodes for path in paths_that_answer_get(herd)
             for body in [send(node, "GET", path).text] for secret in secrets if secret in body}
    assert not shown
    with send(leader, "GET", "/matriarch/events?follow", stream=True) as stream:
        events = next(stream.iter_content(None)).decode()
    assert "config" in events and SECRET not in events


@pytest.mark.parametrize("path", ["/config", "/matriarch/cluster"])
def test_only_an_admin_gets_the_real_values(herd, path):
    for login, sees in ((LOGIN, True), (("admin", "theirs"), True), (("operator", "theirs"), False), (("admin", "guess"), False), (None, False)):
        answer = send(herd.leader(), "GET", path, login)
        assert answer.status_code == 200 and (SECRET in answer.text) == sees, login
    assert SECRET not in send(herd.leader(), "PATCH", "/config", ("operator", "theirs"), json={"pause": None}).text


def test_an_operators_commands_do_not_pass_the_nodes_answers_on(herd):
    for command in ("pause", "resume"):
        answer = send(herd.leader(), "POST", "/matriarch/commands", ("operator", "theirs"), json={"command": command})
        assert answer.json()["ok"] and SECRET not in answer.text


def test_a_document_with_masks_keeps_the_real_values(herd, tmp_path):
    leader = herd.leader()
    for number, method in enumerate(("PUT", "PATCH", "edit-config"), 1):
        system.wait_until(lambda: send(leader, "GET", "/config", LOGIN).json() == stored(herd), 10, "the leader has seen the last change")
        wanted, shown = stored(herd), send(leader, "GET", "/config").json()
        assert shown["postgresql"]["parameters"]["archive_command"] == "***"
        for document in (wanted, shown):
            document["postgresql"]["pg_hba"].insert(0, f"host all all 10.8.0.{number}/32 reject")
        if method == "edit-config":
            assert herd.ctl("edit-config", "--force", "--replace", "-", input=json.dumps(shown)).returncode == 0
        else:
            assert send(leader, method, "/config", LOGIN, json=shown).status_code == 200
        assert stored(herd) == wanted, method


def test_a_mask_that_stands_for_nothing_is_never_stored(herd):
    before, edited = stored(herd), {"postgresql": {"pg_hba": [*HBA, re.sub(f"{SECRET}.*", "***", LDAP).replace("10.9", "10.7")]}}
    refusal = send(herd.leader(), "PATCH", "/config", LOGIN, json=edited)
    assert refusal.status_code == 400 and "postgresql.pg_hba contains the mask" in refusal.text
    done = herd.ctl("edit-config", "--force", "--apply", "-", input=json.dumps(edited))
    assert done.returncode == 1 and "postgresql.pg_hba contains the mask" in done.stderr
    assert stored(herd) == before


def test_commands_work_through_the_api(herd):
    before = stored(herd)
    assert SECRET not in (shown := by_api(herd, "show-config").stdout) and "***" in shown
    assert SECRET in by_api(herd, "show-config", login=("admin", "theirs")).stdout
    done = by_api(herd, "edit-config", "--force", "-p", "archive_command=true", login=("admin", "theirs"))
    assert done.returncode == 0 and stored(herd) != before, done.stderr
    done = by_api(herd, "config", "rollback", "--force", login=("admin", "theirs"))
    assert done.returncode == 0 and stored(herd) == before, done.stderr


def test_an_api_without_a_login_tells_nobody_and_keeps_what_it_hides(build):
    parameters = {"archive_command": f"true {SECRET}"}
    with Herd(build, size=1, scope="nologin", fsync="off", dynamic={"postgresql": {"parameters": parameters}}) as herd:
        herd.start(90)
        done = by_api(herd, "edit-config", "--force", "-p", "work_mem=7MB")
        assert done.returncode == 0 and SECRET not in done.stdout, done.stderr
        assert stored(herd)["postgresql"]["parameters"] == parameters | {"work_mem": "7MB"}
        assert SECRET not in send(herd.leader(), "PATCH", "/config", json={"ttl": None}).text
        for path in ("/matriarch/history/unmasked", "/matriarch/invitations"):
            assert send(herd.leader(), "POST", path).status_code == 403
