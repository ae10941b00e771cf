"""`rotate-secrets` where the files are the site's own, and the store has a secret. tests/site has a cluster of `create`."""
from contextlib import contextmanager

import pytest
import requests
import yaml
from herd import system
from herd.cluster import Herd
from herd.witness import Witness, WitnessedHerd
from herd.writer import Writer, lost_writes, prepare

DYNAMIC = {"ttl": 12, "loop_wait": 1, "retry_timeout": 3, "synchronous_mode": True}
LOGIN = {"username": "operator", "password": "the first"}


def file_of(node):
    return yaml.safe_load(node.file.read_text())


@contextmanager
def running(kind, build):
    with kind(build, fsync="off", dynamic=DYNAMIC, bare=True) as herd:
        for node in herd.nodes:
            node.extra = {"restapi": {"authentication": LOGIN}, "ctl": {"authentication": dict(LOGIN)}}  # one object would be a YAML anchor
            node.dsn = lambda node=node: f"host={node.directory} port={node.postgres_port} user=postgres"
        herd.start(180)
        for node in herd.nodes:
            node.settings = lambda node=node: file_of(node)  # or the next start would bring the old secrets back
        yield herd


@pytest.fixture(scope="module")
def herd(build):
    with running(Herd, build) as herd:
        yield herd


def edit(node, change):
    settings = file_of(node)
    change(settings)
    node.file.write_text(yaml.safe_dump(settings, sort_keys=False))


def reload(node, password):
    return requests.post(node.url("/reload"), auth=("operator", password), timeout=30).status_code


def test_members_with_different_passwords_are_named(herd):
    other = herd.nodes[1]
    edit(other, lambda settings: settings["restapi"].update(authentication=LOGIN | {"password": "another"}))
    assert reload(other, LOGIN["password"]) == 202
    system.wait_until(lambda: "api_logins_differ" in herd.causes(), 30, "status names the difference")
    assert "Reload the service on each host" in herd.says("reload", "--force", code=1)
    before = [node.file.read_text() for node in herd.nodes]
    assert other.name in herd.says("rotate-secrets", "--force", code=1)
    assert [node.file.read_text() for node in herd.nodes] == before
    edit(other, lambda settings: settings["restapi"].update(authentication=dict(LOGIN)))
    assert reload(other, "another") == 202
    system.wait_until(lambda: "api_logins_differ" not in herd.causes(), 30, "the logins are alike")


def test_a_file_that_cannot_be_written_changes_nothing(herd):
    before = [node.file.read_text() for node in herd.nodes]
    herd.nodes[2].file.write_text("# managed by hand\n" + before[2])
    assert "is marked as managed by another program" in herd.says("rotate-secrets", "--force", code=1)
    herd.nodes[2].file.write_text(before[2])
    assert "give the store a second secret" in herd.says("rotate-secrets", "--dry-run")
    assert [node.file.read_text() for node in herd.nodes] == before


def test_the_old_secret_and_password_are_refused_afterwards(herd):
    leader = herd.wait_healthy()
    prepare(leader)
    # As a run leaves it that was cut short: one member sends the newer password already.
    for node in herd.nodes:
        edit(node, lambda settings: settings["restapi"].update(authentication=LOGIN | {"second_password": "halfway"}))
        assert reload(node, LOGIN["password"]) == 202
    halfway = {"username": "operator", "password": "halfway"}
    edit(leader, lambda settings: [settings["restapi"].update(authentication=halfway | {"second_password": LOGIN["password"]}),
                                   settings["ctl"].update(authentication=halfway)])
    assert reload(leader, LOGIN["password"]) == 202
    with Writer(herd.nodes) as writer:
        writer.wait_for_acks(10)
        said = herd.says("rotate-secrets", "--force")
        writer.wait_for_acks(10)
    assert "--finish" not in said and herd.wait_healthy() is leader and not lost_writes([writer], leader)
    new = file_of(leader)
    password, secret = new["restapi"]["authentication"]["password"], new["embedded"]["secret"]
    assert secret != herd.secret and secret not in said and password not in said
    for node in herd.nodes:
        own = file_of(node)
        assert own["restapi"]["authentication"] == own["ctl"]["authentication"] == {"username": "operator", "password": password}
        assert own["embedded"]["secret"] == secret and "second_secret" not in own["embedded"]
        assert [reload(node, tried) for tried in (LOGIN["password"], "halfway", password)] == [401, 401, 202]

    outsider = Witness(herd, 9)
    outsider.start()
    try:
        system.wait_until(lambda: all("which claims to be n9" in node.log.read_text() for node in herd.nodes), 30, "each member refuses the old secret")
        assert "n9" not in herd.says("store", "status")
    finally:
        outsider.destroy()
    standby = herd.replicas()[0]
    standby.stop()
    standby.start()
    herd.wait_healthy()


def test_the_old_secret_stays_until_the_witness_has_the_new_one(build):
    with running(WitnessedHerd, build) as herd:
        witness = herd.witness
        assert f"the store on {witness.name}" in herd.says("rotate-secrets", "--force")
        system.wait_until(lambda: "renewal_unfinished" in herd.causes(), 30, "status asks for the finish")
        assert f"the store on {witness.name}" in herd.says("rotate-secrets", "--finish", "--force", code=1)
        new = file_of(herd.nodes[0])["embedded"]["second_secret"]
        witness.stop()
        witness.extra = {"embedded": {"secret": new}}
        witness.start()
        system.wait_until(lambda: herd.ctl("rotate-secrets", "--finish", "--dry-run").returncode == 0, 30, "the witness has the new secret")
        herd.says("rotate-secrets", "--finish", "--force")
        assert [file_of(node)["embedded"]["secret"] for node in herd.nodes] == [new, new]
        system.wait_until(lambda: "renewal_unfinished" not in herd.causes(), 30, "status is content")
        lost = herd.wait_healthy()
        lost.kill_everything()
        herd.wait_leader(60, other_than=lost)  # by the witness's vote
