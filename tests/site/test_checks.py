"""Each check names its trouble within 70 s, and its next step mends it."""
import importlib
import json
import pkgutil
import re
import time

import pytest
import troubles
from manual import until

pytestmark = pytest.mark.long

for module in pkgutil.iter_modules(troubles.__path__):
    importlib.import_module(f"troubles.{module.name}")


@pytest.fixture(scope="module", autouse=True)
def primary_may_change_often(cluster):
    cluster.type("matriarch edit-config --force -s matriarch.failover.backoff_after=0")


def causes(host, command):
    report = json.loads(host.type(f"matriarch {command} --json", may_fail=True, quiet=True))
    return {cause["code"]: cause for cause in report["because"]}


def wait_ok(host):
    until(lambda: not causes(host, "status"), 90, lambda: f"status says OK:\n{host.type('matriarch status', may_fail=True)}")


def test_every_check_has_its_trouble(cluster):
    made = {check for trouble in troubles.TROUBLES for check in trouble.checks}
    assert {row["name"] for row in json.loads(cluster.type("matriarch checks --json", quiet=True))} == made | set(troubles.NOT_AT_A_SITE)


def test_the_metrics_have_the_same_checks(cluster):
    def samples():
        text = cluster.type("curl -sk https://127.0.0.1:8008/metrics", quiet=True)
        return dict(re.findall(r'^matriarch_check\{.*check="(\w+)".* (\d)$', text, re.M))
    healthy = {row["name"]: "0" for row in json.loads(cluster.type("matriarch checks --json", quiet=True)) if row["command"] == "status"}
    cluster.type("matriarch pause --wait")
    try:
        until(lambda: samples() == healthy | {"paused": "1"}, 30, samples)
    finally:
        cluster.type("matriarch resume --wait")


def test_doctor_names_what_the_kernel_lacks(cluster):
    found = causes(cluster.settle(), "doctor")
    assert "no_watchdog" in found
    assert ("memory_overcommit" in found) == (cluster.type("cat /proc/sys/vm/overcommit_memory").strip() != "2")


@pytest.mark.parametrize("trouble", troubles.TROUBLES, ids=lambda trouble: "+".join(trouble.checks))
def test_it_is_named_and_mended(cluster, repository, trouble, record_property):
    scene = troubles.Scene(cluster, repository)
    wait_ok(scene.primary)
    play = trouble.play(scene)
    host, began, found = next(play) or scene.primary, time.monotonic(), {}

    def screen():
        return host.type(f"matriarch {trouble.command}", may_fail=True)

    try:
        until(lambda: found.update(causes(host, trouble.command)) or set(trouble.checks) <= set(found), 70, lambda: f"{trouble.checks} in\n{screen()}", 0.2)
        record_property(", ".join(trouble.checks), f"named after {time.monotonic() - began:.0f} s")
    finally:
        with pytest.raises(StopIteration):
            play.send(found)
    until(lambda: not set(trouble.checks) & set(causes(host, trouble.command)), 90, lambda: f"it is mended:\n{screen()}")
    wait_ok(host)
