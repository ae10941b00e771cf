"""A script that saves what a command prints must learn when the file has not got it."""
import subprocess

import pytest
from herd.cluster import Herd


@pytest.mark.smoke
@pytest.mark.parametrize("words", ["--version", "help", "witness --help", "checks", "show-config --help"])
def test_a_full_disk_is_an_error(build, words):
    with open("/dev/full", "w") as full:
        done = subprocess.run([build / "matriarch", *words.split()], stdout=full, stderr=subprocess.PIPE, text=True, timeout=60)
    assert done.returncode == 1 and "could not write the output" in done.stderr


@pytest.mark.smoke
def test_a_reader_that_has_enough_is_none(build):
    done = subprocess.run(["sh", "-c", 'trap "" PIPE; "$0" rules --markdown | true', build / "matriarch"], capture_output=True, text=True, timeout=60)
    assert done.stderr == ""


def test_a_command_without_an_end_ends_then(build):
    with Herd(build, size=1, bare=True) as herd, open("/dev/full", "w") as full:
        herd.start(120)
        for words in (["list", "-W"], ["events", "--follow"]):
            done = subprocess.run([build / "matriarch", "-c", herd.nodes[0].file, *words], stdout=full, stderr=subprocess.PIPE, text=True, timeout=20)
            assert done.returncode == 1 and "could not write the output" in done.stderr
