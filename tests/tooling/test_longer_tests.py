"""What only the long tiers run is in one of them, and can at least be loaded. Tests in C++, the fuzzers among them, are part of every build."""
import ast
import re
import runpy
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

PROJECT = Path(__file__).resolve().parents[2]
SUITES = sorted(suite for suite in PROJECT.glob("tests/*") if any(suite.glob("**/test_*.py")) and suite.name not in ("tooling", "manual"))
BENCHMARKS = sorted(file for file in PROJECT.glob("bench/*") if file.is_file() and not file.suffix)


def succeeds(*command):
    done = subprocess.run([sys.executable, *command], capture_output=True, text=True, cwd=PROJECT)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr


def selections_of(suite):
    """The expressions of markers with which parts run all files of that suite."""
    parts = (PROJECT / "scripts/check-part").read_text()
    parts = re.sub(r'clusters (?=")', "pytest tests/cluster -m ", re.sub(r".*\(\$1\).*", "", parts)) + "pytest tests/guardian"  # ctest runs that one
    commands = [shlex.split(options) for options in re.findall(rf"pytest tests/{suite.name}(?![/\w])([^;\n]*)", parts)]
    return [words[words.index("-m") + 1] if "-m" in words else "not nothing" for words in commands]


@pytest.mark.parametrize("suite", SUITES, ids=lambda suite: suite.name)
def test_its_tests_are_in_a_tier_and_have_their_fixtures(suite):
    pytest_on_suite = ["-m", "pytest", "-q", "-p", "no:cacheprovider", "--strict-markers", suite]
    succeeds(*pytest_on_suite, "--setup-plan")
    in_no_part = " and ".join(f"not ({chosen})" for chosen in selections_of(suite))
    done = subprocess.run([sys.executable, *pytest_on_suite, "--collect-only", "-m", in_no_part], capture_output=True, text=True, cwd=PROJECT)
    assert done.returncode == pytest.ExitCode.NO_TESTS_COLLECTED, done.stdout[-3000:] + done.stderr


@pytest.mark.parametrize("benchmark", BENCHMARKS, ids=lambda file: file.name)
def test_a_benchmark_has_what_it_imports(benchmark):
    succeeds("-c", f"import runpy, sys; sys.path.insert(0, 'bench'); runpy.run_path('{benchmark}')")


def test_the_commands_that_tests_take_from_the_manual_are_there(monkeypatch):
    monkeypatch.syspath_prepend(PROJECT / "tests/site")
    readers = runpy.run_path(PROJECT / "tests/site/manual.py")
    calls = [node for file in PROJECT.glob("tests/**/*.py") for node in ast.walk(ast.parse(file.read_text()))
             if isinstance(node, ast.Call) and getattr(node.func, "id", "") in ("blocks", "commands_in") and all(isinstance(word, ast.Constant) for word in node.args)]
    assert len(calls) > 10
    for call in calls:
        print(ast.unparse(call))
        assert readers[call.func.id](*(word.value for word in call.args))


def test_the_demo_needs_no_library_that_only_tests_install():
    succeeds("-c", """
import runpy, sys
before = set(sys.modules)
runpy.run_path("tests/cluster/demo.py")
new = {name.partition(".")[0] for name, module in sys.modules.items() if name not in before and "-packages/" in str(module)}
assert new == {"psycopg2", "yaml"}, new
""")
