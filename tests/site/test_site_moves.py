"""Planned moves between two sites, each with a cut line or a lost host at a random moment."""
import os
import random
import subprocess
import time

import pytest
from manual import until
from two_sites import TwoSites

pytestmark = pytest.mark.long

FAULTS = ["the line", "the primary", "the other leader", "the line", "a standby"]


@pytest.fixture(scope="module")
def sites(site):
    both = TwoSites(site)
    both.start_writers()
    yield both
    both.close()


def victim_of(fault, sites, primary, dice):
    if fault == "the other leader":
        other = sites.other_than(sites.site_of(primary))
        return next(host for host in other if any(host.name in row and "Standby Leader" in row for row in other[0].type("matriarch list", quiet=True).splitlines()))
    return primary if fault == "the primary" else dice.choice([host for host in sites.hosts if host is not primary])


@pytest.mark.parametrize("number", range(20))
def test_no_row_is_lost_and_service_returns(sites, number, record_property):
    dice, fault = random.Random(f"{os.environ.get('MATRIARCH_SEED', 1)} {number}"), FAULTS[number % len(FAULTS)]
    primary = sites.settle()
    sites.await_writes()
    victim = None if fault == "the line" else victim_of(fault, sites, primary, dice)
    asked = dice.choice([host for host in sites.site_of(primary) if host is not victim])
    began, delay = time.time(), dice.uniform(0, 1.3)
    command = subprocess.Popen(asked.shell("matriarch site move --force"), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    said = ""
    while " 1/" not in said and (line := command.stdout.readline()):
        said += line
    assert " 1/" in said, said
    time.sleep(delay)
    if victim:
        victim.cut_power()
        sites.await_writes()  # without that host
    else:
        sites.connect(False)
    said += command.communicate(timeout=180)[0]
    print(said)
    if victim:
        sites.await_writes()
        sites.power_on([victim])
    else:
        assert len(sites.primaries()) <= 1
        if not sites.primaries():
            until(lambda: sites.primaries() or "site move --rollback" in asked.type("matriarch status", may_fail=True), 60, sites.screens)
        sites.connect(True)
    now = sites.settle()
    sites.await_writes()
    sites.check(now)
    outcome = "stayed" if sites.site_of(now) is sites.site_of(primary) else "moved"
    record_property(f"{fault} after {delay:.2f} s", f"{outcome}, exit {command.returncode}, {sites.longest_stop_since(began):.1f} s without a commit")
