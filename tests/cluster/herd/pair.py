"""Two nodes on etcd, so that either can lead while the other is away."""
from .etcd import EtcdHerd


def pair(build):
    dynamic = {"synchronous_mode": False, "ttl": 6, "loop_wait": 1, "retry_timeout": 2, "maximum_lag_on_failover": 2**30}
    return EtcdHerd(build, servers=1, size=2, dynamic=dynamic)
