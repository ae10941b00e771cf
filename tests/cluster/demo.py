"""The demo: three real nodes, a steady writer, the loss of the primary's node, its return, a switchover."""
import argparse
import json
import signal
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from herd import system  # noqa: E402
from herd.cluster import Herd  # noqa: E402
from herd.created import settings_of_create  # noqa: E402
from herd.writer import Writer, lost_writes, prepare, two_writers  # noqa: E402


def say(text):
    print(f"{time.strftime('%H:%M:%S')}  {text}", flush=True)


def show(herd):
    say("starting three nodes, each with PostgreSQL and Matriarch's built-in store; no etcd is needed")
    began = time.monotonic()
    herd.start(deadline_s=90)
    say(f"the cluster is up after {time.monotonic() - began:.1f} s; synchronous replication is on")
    say(f"fast failover is on, with the default timeouts of `matriarch create`, which tolerate {json.loads(herd.ctl('doctor', '--json').stdout)['bears']}")
    print(herd.topology())

    old = herd.leader()
    prepare(old)
    writer = Writer(herd.nodes)
    writer.start()
    writer.wait_for_acks(200)
    system.wait_until(herd.offers_takeover, 30, "the standbys are ready for a fast failover")

    say(f"a client writes continuously; now all processes of the primary, {old.name}, are killed with SIGKILL")
    killed_at = old.kill_everything()
    new = herd.wait_leader(30, other_than=old)
    writer.wait_for_acks(200, 30)
    failover_gap = writer.gap_after(killed_at)
    say(f"{new.name} is the new primary: the client could not write for {failover_gap * 1000:.0f} ms")
    say(f"the old primary's host refused connections, so no timeout applied; an unreachable host is given {herd.dynamic['matriarch']['failover']['takeover_after']}")

    say(f"the service of {old.name} is restarted, as systemd would do; it rejoins as a standby automatically")
    began = time.monotonic()
    old.start()
    herd.wait_healthy(90)
    say(f"{old.name} is streaming again after {time.monotonic() - began:.1f} s")

    writer.wait_for_acks(50)
    target = herd.candidate()
    say(f"a planned switchover from {new.name} to {target.name}")
    switched_at = time.monotonic()
    done = herd.ctl("switchover", herd.scope, "--leader", new.name, "--candidate", target.name, "--force", timeout=60)
    if done.returncode != 0:
        raise SystemExit(f"the switchover failed: {done.stdout}{done.stderr}")
    herd.wait_leader(30, other_than=new)
    writer.wait_for_acks(200, 30)
    switchover_gap = writer.gap_after(switched_at)
    writer.stop()
    herd.wait_healthy(60)
    print(herd.topology())

    lost = lost_writes([writer], herd.leader())
    evidence = two_writers([writer])
    print(f"write gap when the primary's node was killed:   {failover_gap * 1000:6.0f} ms")
    print(f"write gap of the switchover:                    {switchover_gap * 1000:6.0f} ms")
    print(f"acknowledged writes:                            {len(writer.acks):6d}")
    print(f"lost writes:                                    {len(lost):6d}")
    for line in evidence:
        print(f"TWO WRITERS: {line}")
    return 0 if not lost and not evidence else 1


def what_next(herd):
    leader = herd.leader()
    tool = f"{herd.programs / 'matriarch'} -c {leader.file}"
    print(f"The cluster keeps running. Try, in another terminal (as root or as its owner):\n"
          f"  {tool} topology\n"
          f"  {tool} switchover\n"
          f"  {tool} why\n"
          f"  curl -s http://{leader.host}:{leader.rest_port}/cluster\n"
          f"  kill -9 {leader.postmaster()}   # PostgreSQL of {leader.name}: a standby takes over\n"
          f"  kill -9 {leader.guardian()}   # the guardian of {leader.name}: its PostgreSQL stops too\n"
          f"  {' '.join([*leader.prefix, str(leader.programs / 'matriarch'), str(leader.file)])}   # starts {leader.name} again\n"
          f"Press Ctrl-C to stop the cluster and clean up.")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True, help="directory of the programs")
    parser.add_argument("--once", action="store_true", help="run the demo once, clean up and exit")
    options = parser.parse_args()
    with Herd(options.build, dynamic=settings_of_create(options.build), scope="demo", bare=True) as herd:
        code = show(herd)
        if not options.once and code == 0:
            what_next(herd)
            ended = threading.Event()
            signal.signal(signal.SIGINT, lambda *_: ended.set())
            signal.signal(signal.SIGTERM, lambda *_: ended.set())
            ended.wait()
            say("cleaning up")
    return code


if __name__ == "__main__":
    sys.exit(main())
