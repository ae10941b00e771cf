"""A store that answers, and would refuse the leader key."""
import json
from contextlib import contextmanager

import pytest
from herd import system
from herd.etcd import EtcdHerd
from herd.stores import KINDS
from kazoo.security import ACL, Permissions

pytestmark = [pytest.mark.long, pytest.mark.stores]


def is_refused(herd):
    return "store_takes_no_writes" in herd.causes()


def test_etcd_is_out_of_space(build):
    with EtcdHerd(build, size=2, servers=1, fsync="off") as herd:
        herd.start(90)
        leader = herd.etcd.get(herd.path("leader"))["kvs"]
        assert not is_refused(herd)
        member = json.loads(herd.etcd.ctl("member", "list", "-w", "json"))["members"][0]["ID"]
        herd.etcd.post("/maintenance/alarm", {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": str(member)})
        system.wait_until(lambda: "not possible: no standby can be promoted" in herd.ctl("status").stdout, 20, "status knows")
        status = herd.ctl("status")
        print(status.stdout)
        assert status.returncode == 1 and "database space exceeded" in status.stdout
        herd.etcd.ctl("alarm", "disarm")
        system.wait_until(lambda: not is_refused(herd), 20, "the alarm is over")
        assert herd.etcd.get(herd.path("leader"))["kvs"] == leader


@contextmanager
def read_only_etcd(herd):
    def grant(right):
        herd.etcd.ctl(*herd.ROOT, "role", "grant-permission", "pg", "--prefix", right, herd.key_of(""))
    grant("read")
    yield
    grant("readwrite")


@contextmanager
def read_only_consul(herd):
    path = next(f"acl/policy/{policy['ID']}" for policy in herd.consul.get("acl/policies") if policy["Name"] == "pg")
    rules = herd.consul.get(path)["Rules"]
    herd.consul.request("PUT", path, {"Name": "pg", "Rules": rules.replace("write", "read", 1)})
    yield
    herd.consul.request("PUT", path, {"Name": "pg", "Rules": rules})


@contextmanager
def read_only_zookeeper(herd):
    with herd.client() as client:
        rules = client.get_acls(herd.key_of(""))[0]
        client.set_acls(herd.key_of(""), [ACL(Permissions.READ | Permissions.ADMIN, rule.id) for rule in rules])
        yield
        client.set_acls(herd.key_of(""), rules)


@contextmanager
def read_only_kubernetes(herd):
    path = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles/matriarch"
    rules = herd.kubernetes.request("GET", path)[1]["rules"]
    assert herd.kubernetes.request("PATCH", path, {"rules": [rule | {"verbs": ["get", "list", "watch"]} for rule in rules]})[0] == 200
    yield
    assert herd.kubernetes.request("PATCH", path, {"rules": rules})[0] == 200


READ_ONLY = {"etcd": read_only_etcd, "consul": read_only_consul, "zookeeper": read_only_zookeeper, "kubernetes": read_only_kubernetes}


@pytest.mark.parametrize("store", READ_ONLY)
def test_the_right_to_write_is_withdrawn(build, store):
    with KINDS[store](build, size=1, dynamic={"synchronous_mode": False}) as herd:
        herd.start()
        assert not is_refused(herd) and herd.record("leader") == "n1"
        with READ_ONLY[store](herd):
            system.wait_until(lambda: is_refused(herd), 30, lambda: f"status knows:\n{herd.ctl('status').stdout}")
        system.wait_until(lambda: not is_refused(herd), 30, "writes are taken again")
