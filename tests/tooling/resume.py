"""A plugin of pytest for `./check --full`: a part that was stopped leaves out the files that have passed.

A file counts as a whole, because its tests may tell one story. MATRIARCH_PASSED names the record; without it nothing is left out.
Failures go there too, so that `check` does not forget them over a stop.
"""
import os
from pathlib import Path

import pytest

RECORD = os.environ.get("MATRIARCH_PASSED")
SERVER = os.environ.get("MATRIARCH_TEST_POSTGRES", "")  # one part runs the same tests on several
failed, left_out = set(), []


def line_of(nodeid):
    return f"{nodeid.partition('@')[0]} {SERVER}"  # xdist appends the group


def note(line):
    if RECORD and "PYTEST_XDIST_WORKER" not in os.environ:
        with open(RECORD, "a") as record:
            print(line, file=record)


def pytest_runtest_logreport(report):
    if report.failed:
        failed.add(report.nodeid)
        note(f"FAILED {line_of(report.nodeid)}")
        if RECORD and "PYTEST_XDIST_WORKER" not in os.environ:  # pytest tells the cause at its end, which a stop prevents
            print(f"\n{report.nodeid} failed:\n{report.longreprtext[-2000:]}", flush=True)
    elif report.when == "teardown" and report.nodeid not in failed:
        note(line_of(report.nodeid))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    passed = set(Path(RECORD).read_text().splitlines()) if RECORD and Path(RECORD).exists() else set()
    unfinished = {item.path for item in items if line_of(item.nodeid) not in passed}
    left_out[:] = [item for item in items if item.path not in unfinished]
    items[:] = [item for item in items if item.path in unfinished]
    config.hook.pytest_deselected(items=left_out)
    if hasattr(config, "workeroutput"):
        config.workeroutput["left_out"] = [item.nodeid for item in left_out]


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    left_out.extend(getattr(node, "workeroutput", {}).get("left_out", []))


def pytest_sessionfinish(session, exitstatus):
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and left_out:
        session.exitstatus = pytest.ExitCode.OK
