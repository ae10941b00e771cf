"""How the benchmarks hand over what they have measured."""
import argparse
import json
import os
import platform
import subprocess
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


def common_options(description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--build", default=str(ROOT / "build/release"))
    parser.add_argument("--json", help="write the raw numbers here")
    parser.add_argument("--keep", action="store_true", help="keep the work directories, for their logs")
    return parser


def write_raw(path: str | None, raw: object) -> None:
    if path:
        Path(path).write_text(json.dumps(raw, indent=1))


def machine(loads: list[float]) -> str:
    commit = subprocess.run(["git", "-C", str(ROOT), "rev-parse", "--short", "HEAD"], capture_output=True, text=True).stdout.strip()
    return f"Commit {commit}, {os.cpu_count()} cores, kernel {platform.release()}, {time.strftime('%Y-%m-%d')}, load average {min(loads):.1f} to {max(loads):.1f}"
