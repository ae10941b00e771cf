"""An operator types a command, a fault strikes, and the operator repeats the command if that is the remedy."""
import json
import os
import re
import signal
import subprocess
import threading
import time
from dataclasses import dataclass

from faults import Fault, Kill
from old_cluster import on_each

STEP = re.compile(r"^ *[\d.]+ s +\d+/\d+ ", re.M)
PROGRESS = re.compile(r" +db\d: ")  # how many such lines come depends on the time
PATIENCE_S = 240


@dataclass
class Outcome:
    """`plan` is what was printed before the first numbered step, of a repeated command each time."""

    has_succeeded: bool
    said: str
    plan: str
    was_struck: bool
    has_stopped_a_server: bool

    @property
    def last_words(self):
        return " / ".join(self.said.strip().splitlines()[-2:])


def postmasters(cluster):
    """Each member's process number and time of start."""
    return on_each(cluster.running(), lambda host: host.type(f"sed -n '1p;3p' {cluster.data}/postmaster.pid", may_fail=True, quiet=True))


def operation_is_unfinished(cluster):
    return "operation_unfinished" in [cause["code"] for cause in json.loads(cluster.type("matriarch status --json", may_fail=True, quiet=True)).get("because", ())]


def type_once(cluster, host, command, fault):
    print(f"{time.strftime('%T')} {host.name}# {command}", flush=True)
    servers, lines, counted, began = postmasters(cluster), [], 0, time.monotonic()
    if fault.line == 0 and str(fault):
        print(f"    [{fault}]", flush=True)
        fault.strike(cluster, None)
    with subprocess.Popen(host.shell(command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True) as process:
        deadline = threading.Timer(PATIENCE_S, os.killpg, [process.pid, signal.SIGKILL])
        deadline.start()
        try:
            for line in process.stdout:
                lines.append(line)
                print(f"    {line}", end="", flush=True)
                if PROGRESS.match(line) or fault.COUNTS_STEPS and not STEP.match(line):
                    continue
                counted += 1
                if counted == fault.line:
                    print(f"    [{fault}]", flush=True)
                    fault.strike(cluster, process)
        finally:
            deadline.cancel()
    said, was_struck = "".join(lines), counted >= fault.line
    print(f"    [exit status {process.returncode}]", flush=True)
    assert time.monotonic() - began < PATIENCE_S, f"`{command}` does not end within {PATIENCE_S} s"
    if was_struck:
        fault.mend(cluster)
    return Outcome(process.returncode == 0, said, STEP.split(said)[0], was_struck, postmasters(cluster) != servers)


def type_command(cluster, host, command, fault=Fault()):
    first = type_once(cluster, host, command, fault)
    if first.has_succeeded or not (fault.PASSES and first.was_struck):
        return first
    was_unfinished = bool(cluster.running()) and operation_is_unfinished(cluster)
    if cluster.running() and not was_unfinished:
        cluster.settle()
    if re.search("(continue|go on) with `backup setup --repo`", first.said):  # "go on" up to 0.5.0
        command = f"matriarch backup setup --repo {cluster.repository} --force"
    again = type_once(cluster, host, command, Fault())
    # Going on with a way back that the fault has caused is no late refusal. A kill causes none.
    has_stopped = first.has_stopped_a_server or again.has_stopped_a_server if isinstance(fault, Kill) else again.has_stopped_a_server and not was_unfinished
    return Outcome(again.has_succeeded, again.said, first.plan + again.plan, True, has_stopped)
