"""On the old cluster, restores and major upgrades lose their command, and then their driver's host (docs/reference/long-running-operations.md)."""
import json
import os
import re
import signal
import subprocess

import inventory
import judge
import pytest
import traits
from commands import STEP, operation_is_unfinished
from day_two import FOR_OLDER_MINOR_VERSION
from manual import until
from old_cluster import sql

pytestmark = pytest.mark.long
# An upgrade refuses the first, and a subscriber has to begin anew after each restore.
LEFT_OUT = [traits.MountAtWal, traits.Subscribed]


def old_cluster(pasts):
    cluster = pasts.cluster(15, [trait() for trait in traits.OPTIONAL if trait.SINCE_VERSION <= 15 and trait not in LEFT_OUT])
    cluster.work(cluster.settle())
    return cluster


def status(cluster):
    return json.loads(cluster.type("matriarch status --json", may_fail=True, quiet=True))


def kill_in_step(cluster, number, words):
    """Returns the plan."""
    said = ""
    with subprocess.Popen(cluster.hosts[0].shell(f"matriarch {words}"), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True) as command:
        while not re.search(f" s  {number}/", said):
            line = command.stdout.readline()
            assert line, said
            said += line
        os.killpg(command.pid, signal.SIGKILL)
    print(said)
    return STEP.split(said)[0]


def lose_driver(cluster):
    """Until the others have gone as far as they may. Returns where that is."""
    name = until(lambda: status(cluster)["operation"]["driver"], 10, "it has a driver")
    [host] = [host for host in cluster.hosts if host.name == name]
    host.cut_power()

    def waits():
        report = status(cluster)
        return report["operation"] and report["operation"]["missing"] == [name] and report
    report = until(waits, 150, lambda: f"it waits for {name}:\n{cluster.type('matriarch status', may_fail=True)}")
    cluster.type("matriarch status", may_fail=True)
    assert report["operation"]["driver"] not in (None, name) and report["next"][0].startswith(f"start {name}"), report["next"]
    assert not [step for step in report["next"] if "member remove" in step]
    cluster.site.boot([host])
    return f"{report['operation']['text']} (writes: {report['writes'].split(' (')[0]})"


def ending(cluster):
    """Nobody types anything meanwhile."""
    def has_ended():
        said = cluster.type("matriarch operation", may_fail=True, quiet=True)
        return re.match(r"[\w -]+ (succeeded$|failed: )", said) and said.strip()
    said = until(has_ended, 180, lambda: f"it ends:\n{cluster.type('matriarch status', may_fail=True)}")
    cluster.type("matriarch operation follow 2>&1", may_fail=True)
    assert not operation_is_unfinished(cluster)
    return said


def operate(cluster, words, step, loses_host, record_property):
    """Returns whether it has succeeded, the inventory of before, and what excuses differences from that."""
    before = inventory.of_cluster(cluster, thorough=False)
    plan = kill_in_step(cluster, step, words)
    waited = f"waited: {lose_driver(cluster)}; " if loses_host else ""
    said = ending(cluster)
    record_property(f"{words.split()[0]} without its {'driver' if loses_host else 'command'} from step {step}", waited + said)
    has_succeeded = bool(re.fullmatch(r"[\w -]+ succeeded", said))
    assert has_succeeded or loses_host, said
    return has_succeeded, before, (plan if has_succeeded else "") + (f"\n{judge.ANOTHER_PRIMARY_OR_A_CRASH}" if loses_host else "")


@pytest.fixture(scope="module")
def restored(pasts):
    return old_cluster(pasts)


@pytest.mark.parametrize("step, loses_host", [(2, False), (4, True), (1, True), (10, True)])
def test_a_restore(restored, step, loses_host, record_property):
    primary, _ = inventory.prove_service(restored)
    data = inventory.of_server(primary, "data")
    sql(primary, f"SELECT pg_create_restore_point('before {step}')")
    restored.work(primary)
    has_succeeded, before, plan = operate(restored, f"restore --to-name 'before {step}' --force --finish", step, loses_host, record_property)
    assert not judge.findings(restored, before, plan, data if has_succeeded else None)


@pytest.mark.parametrize("steps", [[(5, False), (7, True)], [(8, False), (13, True)], [(11, False), (3, True)]], ids=str)
def test_major_upgrades(pasts, steps, record_property):
    cluster = old_cluster(pasts)
    for version, (step, loses_host) in zip((17, 18), steps):
        primary = cluster.settle()
        if cluster.version == 17:  # the next statement would spoil its rows, which are of composite types
            sql(primary, "DROP EXTENSION powa CASCADE", "powa")
        for database in sql(primary, "SELECT datname FROM pg_database WHERE datallowconn").split():
            sql(primary, FOR_OLDER_MINOR_VERSION, database)
        has_succeeded, before, plan = operate(cluster, f"upgrade-major --to {version} --force", step, loses_host, record_property)
        if has_succeeded:
            cluster.version = version
        assert not judge.findings(cluster, before, plan)
