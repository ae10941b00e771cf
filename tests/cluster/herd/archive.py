"""An archive of WAL that all nodes share. Reading it takes time, and it can be made slow, hanging or failing."""
from . import system

# As PostgreSQL's manual asks: nothing is overwritten. The directory is $1.
PUSH = """#!/bin/sh
while [ -e "$1/hangs" ]; do sleep 0.1; done
[ ! -e "$1/fails" ] && [ ! -e "$1/wal/$3" ] && cp --sparse=always "$2" "$1/new.$$" && mv "$1/new.$$" "$1/wal/$3"
"""
FETCH = """#!/bin/sh
echo "$2 $(pwd -P)" >> "$1/asked"
while [ -e "$1/hangs" ]; do sleep 0.1; done
read -r delay < "$1/delay"
sleep "$delay"
[ -e "$1/wal/$2" ] && cp "$1/wal/$2" "$3"
"""


class Archive:
    def __init__(self, directory):
        self.directory = system.owned_directory(directory)
        self.wal = system.owned_directory(directory / "wal")
        for name, text in (("push", PUSH), ("fetch", FETCH)):
            (directory / name).write_text(text)
            (directory / name).chmod(0o755)
        self.archive_command = f"{directory}/push {directory} %p %f"
        self.restore_command = f"{directory}/fetch '{directory}' %f \"%p\""
        self.answer_in(0.05)

    def add_to(self, postgresql):
        postgresql["parameters"] = {"archive_mode": "on", "archive_command": self.archive_command} | postgresql.get("parameters", {})
        if self.restore_command:
            postgresql["recovery_conf"] = {"restore_command": self.restore_command} | postgresql.get("recovery_conf", {})

    def answer_in(self, seconds):
        (self.directory / "next").write_text(f"{seconds}\n")
        (self.directory / "next").replace(self.directory / "delay")

    def hang(self):
        (self.directory / "hangs").touch()

    def refuse_files(self):
        (self.directory / "fails").touch()

    def mend(self):
        for name in ("hangs", "fails"):
            (self.directory / name).unlink(missing_ok=True)

    def files(self):
        return {path.name for path in self.wal.iterdir()}

    def questions(self, of=None):
        """The files that were asked for: by anybody, or from the data directory of that node."""
        asked = self.directory / "asked"
        lines = [line.split(" ", 1) for line in asked.read_text().splitlines()] if asked.exists() else []
        return [name for name, directory in lines if of is None or directory == str(of.data.resolve())]
