"""A control group that limits memory, below the one that this process is in. Needs root."""
import uuid
from pathlib import Path

from . import system

VERSION_1 = Path("/sys/fs/cgroup/memory")


class MemoryLimit:
    def __init__(self, megabytes):
        places = {controllers: place for _, controllers, place in (line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines())}
        if "memory" in places:
            self.group, file = VERSION_1 / places["memory"].lstrip("/") / f"limit-{uuid.uuid4().hex[:6]}", "memory.limit_in_bytes"
        else:  # in version 2, a group with processes has no limited ones below it
            self.group, file = (Path("/sys/fs/cgroup") / places[""].lstrip("/")).parent / f"limit-{uuid.uuid4().hex[:6]}", "memory.max"
        self.group.mkdir()
        (self.group / file).write_text(str(megabytes << 20))
        self.command_prefix = system.in_control_group(self.group)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        system.remove_control_group(self.group)
