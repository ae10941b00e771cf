"""A standby that is consistent only with WAL that it does not have yet, as pg_rewind leaves it when the primary is busy."""
import re

from herd import system
from herd.cluster import Herd
from herd.watch import Watch
from herd.writer import prepare

SEGMENT = 16 << 20


def take_last_wal_away(node, timeline):
    control = system.run([str(system.POSTGRES_BIN / "pg_controldata"), str(node.data)]).stdout
    end = int(re.search(r"Minimum recovery ending location:\s+0/(\w+)", control).group(1), 16) - 600
    with open(node.data / "pg_wal" / f"{timeline:08X}{end // SEGMENT:016X}", "r+b") as wal:
        wal.seek(end % SEGMENT)
        wal.write(bytes(SEGMENT - end % SEGMENT))


def test_it_gets_it_from_the_next_leader(build):
    with Herd(build, scope="unfinished", dynamic={"synchronous_mode": True}) as herd:
        herd.start(90)
        first = herd.leader()
        prepare(first)
        assert herd.ctl("switchover", herd.scope, "--force").returncode == 0
        leader = herd.wait_leader(30, other_than=first)
        herd.wait_healthy(60)
        [standby] = [node for node in herd.replicas() if node is not herd.candidate()]
        standby.stop()  # with its restartpoint, so that the next stop makes none
        standby.start()
        herd.wait_healthy(60)
        with Watch(herd) as watch:
            watch.client.wait_for_acks(200, 30)
            standby.stop()
            take_last_wal_away(standby, 2)
            directory = standby.data.stat().st_ino
            leader.kill_everything()
            standby.start()
            herd.wait_leader(30, other_than=leader)
            leader.start()
            watch.judge()
        last_start = standby.log.read_text().rsplit("entering standby mode", 1)[1]
        assert last_start.index("started streaming WAL") < last_start.index("consistent recovery state reached")
        assert standby.data.stat().st_ino == directory
