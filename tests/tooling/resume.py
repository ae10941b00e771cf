"""A plugin of pytest for the long tiers of `./check`: it leaves out the files that have passed, and notes each result.

A file counts as a whole, because its tests may tell one story. scripts/check-tiers names and reads the two records.
"""
import os
from pathlib import Path

import pytest

RESULTS = None if "PYTEST_XDIST_WORKER" in os.environ else os.environ.get("MATRIARCH_RESULTS")
failed, skipped, left_out = set(), set(), []


def name_of(nodeid):
    return nodeid.partition("@")[0]  # xdist appends the group


def note(result, nodeid):
    with open(RESULTS, "a") as results:
        print(result, name_of(nodeid), file=results)


def pytest_runtest_logreport(report):
    if not RESULTS or report.nodeid in failed:
        return
    if report.failed:
        failed.add(report.nodeid)
        note("FAILED", report.nodeid)
        print(f"\n{report.nodeid} failed:\n{report.longreprtext[-2000:]}", flush=True)  # pytest tells it at its end, which a stop prevents
    elif report.skipped:
        skipped.add(report.nodeid)
    elif report.when == "teardown":
        note("skipped" if report.nodeid in skipped else "passed", report.nodeid)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    passed = set(Path(os.environ.get("MATRIARCH_PASSED", os.devnull)).read_text().splitlines())
    unfinished = {item.path for item in items if name_of(item.nodeid) not in passed}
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
