"""The long tiers of `./check` keep their results, and go on where they were stopped."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
SCRIPTS = HERE.parents[1] / "scripts"
# Parts that do what the file build/NAME says. `step NAME COMMAND` is a test; `stop` is an operator's Ctrl-C.
PARTS = """#!/bin/bash
[ "$1" != --list ] || exec printf 'one commit\\ntwo release\\nthree-a hunt\\nthree-b hunt\\n'
[ "$1" != --can-run ] || exit 0
step() {
  ! grep -qx "$1" "$MATRIARCH_PASSED" || return 0
  echo "$1" >> build/ran
  if "${@:2}"; then echo "passed $1"; else echo "FAILED $1"; status=1; fi >> "$MATRIARCH_RESULTS"
}
stop() { kill -INT $(ps -o ppid= $PPID); sleep 60; }
echo "$1" >> build/ran
. "build/$1"
exit ${status:-0}
"""
ALL, PASSED = ["one", "two", "three-a", "three-b"], ["passed"] * 4
A_MOMENT = str(1.5 / 3600)


class Project:
    def __init__(self, root):
        self.root = root
        for directory in ("scripts", "build"):
            (root / directory).mkdir()
        shutil.copy(HERE.parents[1] / "check", root)
        shutil.copy(SCRIPTS / "check-tiers", root / "scripts")
        (root / "scripts/check-part").write_text(PARTS)
        (root / "scripts/check-part").chmod(0o755)
        (root / ".gitignore").write_text("build/\n")
        subprocess.run(["git", "init", "-q", root], check=True)
        self.commit()

    def commit(self):
        command = "git add . && git -c user.name=test -c user.email=test@localhost commit -qm next --allow-empty && git rev-parse --short=8 HEAD"
        self.at = subprocess.check_output(command, shell=True, text=True, cwd=self.root).strip()

    def check(self, *words, **behaviour):
        """The exit code, the parts and tests that ran, and the table's results."""
        for part in ("ran", *ALL):
            (self.root / "build" / part).write_text(behaviour.get(part.removeprefix("three-"), ""))
        done = subprocess.run([self.root / "check", *words], capture_output=True, text=True, start_new_session=True, timeout=50)
        self.said = done.stdout + done.stderr
        rows = [line.split() for line in done.stdout.splitlines() if line.startswith(tuple(f"{part} " for part in ALL))]
        return done.returncode, (self.root / "build/ran").read_text().split(), [row[2] for row in rows]


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def test_a_failed_part_stops_no_other_and_only_it_is_repeated(project):
    assert project.check("--full", two="exit 1") == (1, ALL, ["passed", "FAILED", "passed", "passed"])
    assert project.check("--full") == (0, ["two"], PASSED)
    assert project.check("--full", "one") == (0, ["one"], PASSED)
    assert project.check("--full", "three") == (0, ["three-a", "three-b"], PASSED)


def test_it_goes_on_where_it_was_stopped(project):
    assert project.check("--full", two="step x true; stop")[0] == 130
    assert project.check("--table") == (1, [], ["passed", "stopped", "-", "-"])
    assert project.check("--full", two="step x true; step y true") == (0, ["two", "y", "three-a", "three-b"], PASSED)
    assert project.check("--full", "two", two="step x true")[:2] == (0, ["two", "x"])


def test_the_table_may_be_piped_into_a_reader_that_leaves(project):
    reading, writing = os.pipe()
    os.close(reading)
    with open(writing) as pipe:
        assert subprocess.run([project.root / "check", "--table"], stdout=pipe, stderr=subprocess.PIPE, timeout=50).stderr == b""


def test_a_failure_is_not_forgotten_over_a_stop(project):
    project.check("--full", "two", two="step x false; stop")
    assert project.check("--full", "two", two="step x true") == (1, ["two", "x"], ["-", "FAILED", "-", "-"])
    assert project.check("--full", "two")[0] == 0


def test_what_fails_because_it_is_stopped_is_no_failure(project):
    project.check("--full", "two", two="trap : INT; step x stop")
    assert project.check("--full", "two", two="step x true")[:2] == (0, ["two", "x"])


def test_a_stop_lets_tests_clean_up_also_when_their_runner_and_the_terminal_are_gone(project):
    test = "import time\ntry: print(flush=True); time.sleep(60)\nfinally: time.sleep(1); open('build/cleaned', 'w')"
    (project.root / "build/test.py").write_text(f"import signal; signal.signal(2, signal.default_int_handler)\n{test}")
    (project.root / "build/two").write_text(f"read -r < <({sys.executable} build/test.py 2> /dev/null); echo begun; sleep 60")
    with subprocess.Popen([project.root / "check", "--full", "two"], stdout=subprocess.PIPE, text=True) as check:
        assert "begun\n" in check.stdout
        assert project.check("--hunt", "1")[:2] == (1, []) and "is running" in project.said
        check.stdout.close()
        check.terminate()
    assert (project.root / "build/cleaned").exists()


@pytest.mark.parametrize("is_archive", [False, True])
def test_for_full_a_result_is_good_for_its_sources_only(project, is_archive):
    if is_archive:
        shutil.rmtree(project.root / ".git")
    project.check("--full")
    changes = [lambda: (project.root / "new").write_text("a"), lambda: (project.root / "new").write_text("b")]
    for change in changes + [project.commit] * (not is_archive):
        assert project.check("--table")[0] == 0
        change()
        assert project.check("--table")[0] == 1
        assert project.check("--full")[1] == ALL


def test_sources_that_change_meanwhile_have_not_passed(project):
    assert project.check("--full", "two", two="touch edited")[0] == 1


@pytest.mark.parametrize("words", ["--full one tow", "--full thr", "--hunt", "--hunt 0", "--hunt 1h", "--hunt nan", "--hunt 1 --anew", "--release --table"])
def test_wrong_words_are_refused_before_any_part_runs(project, words):
    assert project.check(*words.split()) == (2, [], [])


def test_after_a_mend_the_release_repeats_what_failed_and_says_where_each_passed(project):
    assert project.check("--release", two="step x true; step y false") == (1, ["one", "two", "x", "y"], ["passed", "FAILED"])
    first = project.at
    project.commit()
    assert project.check("--release", two="step x true; step y true") == (0, ["one", "two", "y"], ["passed", "passed"])
    assert f"1 at {first}, 1 at {project.at}" in project.said and f"y: FAILED at {first}, passed at {project.at}" in project.said


def test_a_release_that_was_stopped_goes_on_at_a_later_commit(project):
    project.check("--release", two="step x true; stop")
    project.commit()
    assert project.check("--release", two="step x true; step y true; stop")[1] == ["one", "two", "y"]
    assert project.check("--release", two="step x true; step y true; stop")[1] == ["two"]
    assert project.check("--release", "--anew", two="step x true")[:2] == (0, ["one", "two", "x"])


def test_a_release_that_has_passed_does_not_vouch_for_later_commits(project):
    project.check("--release")
    assert project.check("--release") == (0, [], ["passed", "passed"])
    project.commit()
    assert project.check("--release")[:2] == (0, ["one", "two"])


def test_a_release_takes_over_no_result_of_an_earlier_commit(project):
    project.check("--full", "two")
    project.commit()
    project.check("--full", "one")
    assert project.check("--release")[:2] == (0, ["two"])


def test_a_hunt_ends_in_time_and_the_next_goes_on_there(project):
    seed = 'echo "$MATRIARCH_SEED" >> build/seeds'
    assert project.check("--hunt", A_MOMENT, a=f"{seed}; step x true; sleep 60") == (0, ["three-a", "x"], ["stopped", "-"])
    project.commit()
    assert project.check("--hunt", "1", a=f"{seed}; step x true; [ $(wc -l < build/seeds) -lt 3 ] || stop")[1] == ["three-a", "three-b", "three-a", "x"]
    stopped, went_on, next_round = (project.root / "build/seeds").read_text().split()
    assert stopped == went_on != next_round


def test_a_hunt_begins_with_the_part_that_has_run_longest_ago(project):
    project.check("--full", "three-b", "three-a")
    assert project.check("--hunt", "1", b="stop")[1] == ["three-b"]


def test_the_campaign_opens_every_hunt_and_leaves_time_for_the_others(project):
    (project.root / "scripts/check-part").write_text(PARTS.replace("three-a hunt", "campaign hunt\\nthree-a hunt"))
    (project.root / "build/campaign").write_text("sleep 60")
    for other in ("three-a", "three-b"):
        assert project.check("--hunt", str(4 / 3600), a="sleep 60", b="sleep 60")[1] == ["campaign", other]


def test_a_story_that_is_longer_than_the_hunt_keeps_no_other_part_waiting(project):
    for _ in range(2):
        assert project.check("--hunt", A_MOMENT, a='echo passed its beginning >> "$MATRIARCH_RESULTS"; sleep 60')[1] == ["three-a"]
    assert project.check("--hunt", "1", b="stop")[1] == ["three-b"]


def test_a_finding_keeps_its_log_and_voids_nothing(project):
    project.check("--release")
    assert project.check("--hunt", "1", a="echo row 7 is lost; step x false", b="exit 1") == (1, ["three-a", "x", "three-b"], ["FAILED"] * 2)
    project.check("--full", "three")
    assert any("row 7 is lost" in log.read_text() for log in project.root.glob("build/check/findings/*three-a.log"))
    assert project.check("--release")[:2] == (0, [])


def test_ctest_repeats_only_the_selected_tests_that_have_not_passed(tmp_path):
    (tmp_path / "CTestTestfile.cmake").write_text('add_test(other false)\nadd_test("mine.good one" true)\nadd_test(mine.mended test -e mended)\n')

    def run():
        (tmp_path / "results").write_text("")
        done = subprocess.run([SCRIPTS / "ctest-rest", tmp_path, "-E", "other"], env=os.environ | records_in(tmp_path))
        return done.returncode == 0, sorted(results_in(tmp_path))

    assert run() == (False, ["FAILED mine.mended", "passed mine.good one"])
    (tmp_path / "mended").touch()
    assert run() == (True, ["passed mine.mended"])
    assert run() == (True, [])


def records_in(directory):
    (directory / "passed").touch()
    return {"MATRIARCH_PASSED": str(directory / "passed"), "MATRIARCH_RESULTS": str(directory / "results"), "PYTHONPATH": str(HERE)}


def results_in(directory):
    """Those that have passed are left out next time."""
    results = (directory / "results").read_text().splitlines()
    with open(directory / "passed", "a") as passed:
        passed.writelines(line.partition(" ")[2] + "\n" for line in results if not line.startswith("FAILED"))
    return results


@pytest.mark.parametrize("options", [[], ["-n", "2", "--dist", "loadfile"]])
def test_pytest_repeats_only_the_files_that_have_not_passed_whole(tmp_path, options):
    (tmp_path / "test_good.py").write_text("import pytest\ndef test_a(): pass\ndef test_not_here(): pytest.skip()\n")
    (tmp_path / "test_story.py").write_text("import os\ndef test_b(): pass\ndef test_c(): assert os.path.exists('mended')\n")

    def run():
        done = subprocess.run([sys.executable, "-m", "pytest", "-q", "-p", "resume", *options], cwd=tmp_path, capture_output=True, text=True,
                              env=os.environ | records_in(tmp_path))
        return done.returncode, done.stdout.splitlines()[-1]

    assert run()[1].startswith("1 failed, 2 passed")
    assert {"FAILED test_story.py::test_c", "skipped test_good.py::test_not_here"} < set(results_in(tmp_path))
    (tmp_path / "mended").touch()
    assert run()[1].startswith("2 passed")
    assert "passed test_story.py::test_c" in results_in(tmp_path)
    code, said = run()
    assert code == 0 and "passed" not in said


def test_the_cause_of_a_failure_is_told_before_a_stop(tmp_path):
    (tmp_path / "test_two.py").write_text("import os\ndef test_slow(): assert 1.7 <= 1.5\ndef test_stopped(): os.kill(os.getpid(), 15)\n")
    environment = os.environ | records_in(tmp_path)
    done = subprocess.run([sys.executable, "-m", "pytest", "-q", "-p", "resume"], cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert done.returncode == -15 and "assert 1.7 <= 1.5" in done.stdout
