"""The times that `matriarch create` gives a cluster, so that the demo and the benchmarks cannot show others."""
import socket
import subprocess
from pathlib import Path
from typing import Any

import yaml

PACES = ["calm", "fast"]


def dynamic_of_create(build: Path | str, pace: str = "calm") -> dict[str, Any]:
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    command = [str(Path(build) / "matriarch"), "create", "never-made", "--dry-run", f"--failover={pace}", f"--port={port}", "--data-dir=/tmp/never-made"]
    settings: dict[str, Any] = yaml.safe_load(subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout)["bootstrap"]["dcs"]
    return settings


def settings_of_create(build: Path | str, pace: str = "calm") -> dict[str, Any]:
    """Its dynamic configuration, without PostgreSQL's part. The server's log stays in the node's, which a failed test shows."""
    settings = dynamic_of_create(build, pace)
    del settings["postgresql"]
    settings["matriarch"].pop("server_log_size", None)
    return settings
