"""How the benchmarks hand over what they have measured."""
import argparse
import json
import os
import platform
import statistics
import subprocess
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PROGRAMS = ["patroni", "matriarch"]


def common_options(description: str, at_site: bool = False) -> argparse.ArgumentParser:
    """A site installs the package of build/packages, and keeps only its logs."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--json", help="write the raw numbers here")
    if not at_site:
        parser.add_argument("--build", default=str(ROOT / "build/release"), help="directory of the programs (default: %(default)s)")
        parser.add_argument("--keep", action="store_true", help="keep the work directories, for their logs")
    return parser


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def comparing_options(description: str, programs: list[str] = PROGRAMS, at_site: bool = False) -> argparse.ArgumentParser:
    parser = common_options(description, at_site)
    parser.add_argument("--rounds", type=positive, default=10, help="measurements for each figure (default: %(default)s)")
    parser.add_argument("--programs", nargs="+", choices=programs, default=programs, help="only these")
    return parser


def spread(values: list[float], decimals: int) -> str:
    """The median, with the lowest and the highest."""
    return f"{statistics.median(values):,.{decimals}f} ({min(values):,.{decimals}f} to {max(values):,.{decimals}f})" if values else "-"


def ratio(above: list[float], below: list[float]) -> str:
    """Of the medians."""
    return f"{statistics.median(above) / statistics.median(below):.2f}" if above and below and statistics.median(below) else "-"


def goal(values: list[float], at_most: float, unit: str = "s") -> str:
    """The goal, and whether the median meets it. A missed goal never fails a benchmark: only a wrong result does."""
    return f"{at_most:g} {unit}: {'met' if statistics.median(values) <= at_most else 'missed'}" if values else "-"


def print_table(head: list[str], rows: list[list[str]]) -> None:
    print("", *(f"| {' | '.join(cells)} |" for cells in (head, ["---"] * len(head), *rows)), "", sep="\n", flush=True)


def write_raw(path: str | None, raw: object) -> None:
    if path:
        Path(path).write_text(json.dumps(raw, indent=1))


def machine(loads: list[float]) -> str:
    commit = subprocess.run(["git", "-C", str(ROOT), "rev-parse", "--short", "HEAD"], capture_output=True, text=True).stdout.strip()
    return f"Commit {commit}, {os.cpu_count()} cores, kernel {platform.release()}, {time.strftime('%Y-%m-%d')}, load average {min(loads):.1f} to {max(loads):.1f}"
