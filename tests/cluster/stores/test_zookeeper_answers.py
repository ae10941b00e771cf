"""A ZooKeeper that demands SASL, and one that throttles."""
import asyncio
import struct
from contextlib import closing

import pytest
from herd import system
from herd.relay import Relay
from herd.zookeeper import ZooKeeperHerd

pytestmark = [pytest.mark.long, pytest.mark.stores]
TIMING = {"ttl": 20, "loop_wait": 2, "retry_timeout": 3}
MULTI, THROTTLED = 14, -127


def refusal_of(herd, login):
    node = herd.nodes[0]
    node.extra["zookeeper"] = {"auth_data": login}
    node.write_settings()
    done = herd.ctl("list", herd.scope, node=node)
    assert done.returncode != 0 and "guess" not in done.stderr
    return done.stderr


def test_sasl(build):
    herd = ZooKeeperHerd(build, size=1, dynamic=TIMING)
    jaas = herd.work / "jaas.conf"
    jaas.write_text('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_pg="se:cret"; };')
    jaas.chmod(0o644)
    herd.zookeeper.java_options = [f"-Djava.security.auth.login.config={jaas}"]
    herd.zookeeper.extra[0] = {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "sessionRequireClientSASLAuth": "true"}
    with herd, closing(Relay(herd.ports)) as relay:
        node = herd.nodes[0]
        node.extra["zookeeper"] = {"hosts": [f"127.0.0.1:{relay.to(herd.zookeeper.ports[0])}"],
                                   "auth_data": {"sasl": "pg:se:cret"}, "set_acls": {"sasl:pg": ["ALL"]}}
        herd.start(90)
        for lag in range(2000000, 2000010):  # more logins than are prepared
            relay.break_connections()
            herd.configure(maximum_lag_on_failover=lag)
            system.wait_until(lambda: str(lag) in node.get("/config")[1], 20, node.tail)
        assert node.is_leader() and node.status()["timeline"] == 1
        assert "auth_data" in refusal_of(herd, {"sasl": "pg:guess"})
        assert "expected USER:PASSWORD" in refusal_of(herd, {"sasl": "guess"})
        assert "requires SASL authentication" in refusal_of(herd, {})


def test_a_server_without_sasl_is_named(build):
    with ZooKeeperHerd(build, size=1, dynamic=TIMING) as herd:
        assert "does not offer DIGEST-MD5" in refusal_of(herd, {"sasl": "pg:guess"})


class Throttle(Relay):
    """While `is_on`, writes are answered as by a server that does not pass them on to its leader. Reads go on."""
    is_on = False

    async def carry(self, line, reader, writer, passes):
        try:
            while True:
                head = await reader.readexactly(4)
                frame = await reader.readexactly(int.from_bytes(head, "big"))
                number, operation = struct.unpack_from(">ii", frame)
                if self.is_on and passes == self.passes_request and operation == MULTI:
                    line.writers[0].write(struct.pack(">iiqi", 16, number, 0, THROTTLED))
                else:
                    writer.write(head + frame)
        except (OSError, asyncio.IncompleteReadError):
            line.close()


def test_a_throttled_renewal_prolongs_nothing(build):
    with ZooKeeperHerd(build, size=1, dynamic=TIMING) as herd, closing(Throttle(herd.ports)) as throttle:
        node = herd.nodes[0]
        node.extra["zookeeper"] = {"hosts": [f"127.0.0.1:{throttle.to(herd.zookeeper.ports[0])}"]}
        herd.start(90)
        throttle.is_on = True
        system.wait_until(lambda: not node.postmaster_is_primary(), TIMING["ttl"] / 2 + 1, "the primary stops with its lease")
        throttle.is_on = False
        system.wait_until(node.postmaster_is_primary, 60, node.tail)
