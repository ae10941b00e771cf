"""That the store answers again is an event: nothing waits for the next loop."""
import re
import signal
import time

from herd import system
from herd.etcd import EtcdHerd

LOOP_WAIT_S = 60


def test_an_agent_goes_on_as_soon_as_its_store_is_back(build):
    with EtcdHerd(build, servers=1, size=2, bare=True, dynamic={"ttl": 200, "loop_wait": LOOP_WAIT_S, "retry_timeout": 2}) as herd:
        herd.start(180)
        [standby] = herd.replicas()

        def rule():
            return re.findall(r"\[([a-z-]+)\]$", standby.log.read_text(), re.MULTILINE)[-1]

        def has_noticed():
            system.send([standby.guardian()], signal.SIGHUP)  # makes it look
            return rule() == "wait-for-store"

        herd.etcd.kill()
        system.wait_until(has_noticed, 60, rule, every_s=1)
        time.sleep(2)  # the last reload causes more looks
        herd.etcd.start()
        system.wait_until(lambda: rule() == "follow", LOOP_WAIT_S / 5, rule)
