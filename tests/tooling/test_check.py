"""`./check --full` keeps its results, and goes on where it was stopped."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
# Three parts, which do what the file build/NAME says.
PARTS = """#!/bin/sh
[ "$1" != --list ] || exec printf 'one\\ntwo\\nthree\\n'
echo "$1" >> build/ran
[ ! -e "build/$1" ] || . "build/$1"
"""


class Project:
    def __init__(self, root):
        self.root = root
        for directory in ("scripts", "build"):
            (root / directory).mkdir()
        shutil.copy(HERE.parents[1] / "check", root)
        (root / "scripts/check-part").write_text(PARTS)
        (root / "scripts/check-part").chmod(0o755)
        (root / ".gitignore").write_text("build/\n")
        subprocess.run(["git", "init", "-q", root], check=True)
        self.commit()

    def commit(self):
        subprocess.run("git add . && git -c user.name=test -c user.email=test@localhost commit -qm next --allow-empty", shell=True, check=True, cwd=self.root)

    def check(self, *words, **behaviour):
        """The exit code, the parts that ran, and the table's results."""
        for part in ("ran", "one", "two", "three"):
            (self.root / "build" / part).write_text(behaviour.get(part, ""))
        done = subprocess.run([self.root / "check", *words], capture_output=True, text=True, start_new_session=True, timeout=60)
        rows = [line.split() for line in done.stdout.splitlines() if line.startswith(("one ", "two ", "three "))]
        return done.returncode, (self.root / "build/ran").read_text().split(), [row[2] for row in rows]


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def test_a_failed_part_stops_no_other_and_only_it_is_repeated(project):
    assert project.check("--full", two="exit 1") == (1, ["one", "two", "three"], ["passed", "FAILED", "passed"])
    assert project.check("--full") == (0, ["two"], ["passed"] * 3)
    assert project.check("--full", "one") == (0, ["one"], ["passed"] * 3)


def test_it_goes_on_where_it_was_stopped(project):
    project.check("--full", two='echo half > "$MATRIARCH_PASSED"; kill -TERM 0')
    assert project.check("--table") == (1, [], ["passed", "stopped", "-"])
    assert project.check("--full", two='grep -q half "$MATRIARCH_PASSED"') == (0, ["two", "three"], ["passed"] * 3)
    assert project.check("--full", "two", two='test ! -e "$MATRIARCH_PASSED"')[0] == 0


def test_a_failure_is_not_forgotten_over_a_stop(project):
    project.check("--full", "two", two='echo FAILED once in ten > "$MATRIARCH_PASSED"; kill -TERM 0')
    assert project.check("--full", "two") == (1, ["two"], ["-", "FAILED", "-"])
    assert project.check("--full", "two")[0] == 0


def test_a_result_is_good_for_its_sources_only(project):
    project.check("--full")
    for change in (lambda: (project.root / "new").write_text("a"), lambda: (project.root / "new").write_text("b"), project.commit):
        change()
        assert project.check("--table")[0] == 1
        assert project.check("--full")[1] == ["one", "two", "three"]


def test_sources_that_change_meanwhile_have_not_passed(project):
    assert project.check("--full", "three", three="touch edited")[0] == 1


def test_an_unknown_part_is_refused_before_any_runs(project):
    assert project.check("--full", "one", "tow") == (2, [], [])


@pytest.mark.parametrize("options", [[], ["-n", "2", "--dist", "loadfile"]])
def test_pytest_repeats_only_the_files_that_have_not_passed_whole(tmp_path, options):
    (tmp_path / "test_good.py").write_text("def test_a(): pass\n")
    (tmp_path / "test_story.py").write_text("import os\ndef test_b(): pass\ndef test_c(): assert os.path.exists('mended')\n")

    def run():
        done = subprocess.run([sys.executable, "-m", "pytest", "-q", "-p", "resume", *options], cwd=tmp_path, capture_output=True, text=True,
                              env=os.environ | {"PYTHONPATH": str(HERE), "MATRIARCH_PASSED": str(tmp_path / "record")})
        return done.returncode, done.stdout.splitlines()[-1]

    assert run()[1].startswith("1 failed, 2 passed")
    assert "FAILED test_story.py::test_c" in (tmp_path / "record").read_text()
    (tmp_path / "mended").touch()
    assert run()[1].startswith("2 passed")
    code, said = run()
    assert code == 0 and "passed" not in said


def test_the_cause_of_a_failure_is_told_before_a_stop(tmp_path):
    (tmp_path / "test_two.py").write_text("import os\ndef test_slow(): assert 1.7 <= 1.5\ndef test_stopped(): os.kill(os.getpid(), 15)\n")
    environment = os.environ | {"MATRIARCH_PASSED": str(tmp_path / "passed"), "PYTHONPATH": str(HERE)}
    done = subprocess.run([sys.executable, "-m", "pytest", "-q", "-p", "resume"], cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert done.returncode == -15 and "assert 1.7 <= 1.5" in done.stdout
