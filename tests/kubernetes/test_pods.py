"""The days of one cluster that was made of packaging/kubernetes/base."""
import re
import statistics

import pytest
from database import BASE, LONGEST_PAUSE_S, Database, longest_pause
from kubernetes_cluster import is_ready
from machines import until


@pytest.fixture(scope="module")
def main(kubernetes):
    with Database(kubernetes, "days") as database:
        database.kubectl("apply", "-k", BASE)
        yield database


def restarts(main, name):
    return main.pods()[name]["status"]["containerStatuses"][0]["restartCount"]


def test_it_starts_under_pod_security_restricted(main):
    with main.written_to("nothing happens") as writer:
        refused = main.kubernetes.try_kubectl("--namespace", main.namespace, "run", "lax", "--image=localhost/none", "--dry-run=server")
        assert 'violates PodSecurity "restricted' in refused.stderr
        assert len({main.host_of(name) for name in main.pods()}) == 3
        assert [restarts(main, name) for name in main.pods()] == [0, 0, 0]
        assert main.matriarch("main-0", "list").count("streaming") == 2
    assert writer.errors == []


def test_a_standby_that_lags_gets_no_readers(main):
    with main.written_to("a standby lags") as writer:
        lagging, other = main.labelled("replica")
        main.pod(lagging).query("SELECT pg_wal_replay_pause()")
        main.service().query("CREATE TABLE ballast AS SELECT generate_series(1, 100000)")
        until(lambda: not is_ready(main.pods()[lagging]), 60, "the probe fails")
        main.wait_routed("-replicas", [other])
        main.pod(lagging).query("SELECT pg_wal_replay_resume()")
    assert writer.errors == []


def test_the_primary_pod_is_deleted(main):
    pauses = []
    for _ in range(5):
        with main.written_to("the primary's Pod is deleted") as writer:
            primary = main.primary()
            main.kubectl("delete", "pod", primary, "--timeout=60s")
            main.wait_replaced(primary)
        pauses.append(longest_pause(writer))
    print(f"without writes: median {statistics.median(pauses):.2f} s, {min(pauses):.2f} to {max(pauses):.2f} s")
    assert max(pauses) < LONGEST_PAUSE_S


def test_the_primarys_container_is_killed(main):
    with main.written_to("the primary's container is killed") as writer:
        primary = main.primary()
        before, container = restarts(main, primary), main.pods()[primary]["status"]["containerStatuses"][0]["containerID"]
        main.host_of(primary).run("ctr", "--namespace=k8s.io", "tasks", "kill", "--signal=SIGKILL", container.removeprefix("containerd://"))
        until(lambda: restarts(main, primary) > before, 60, "the kubelet starts it again")
        writer.wait_for_acks(20, 30)  # until then the labels may be those from before
    assert "failed to start PostgreSQL" not in main.kubectl("logs", primary)
    assert longest_pause(writer) < LONGEST_PAUSE_S


def test_the_service_follows_when_the_primarys_host_is_lost(main):
    with main.written_to("the primary's host is lost") as writer:
        primary = main.primary()
        host, before = main.host_of(primary), restarts(main, primary)
        main.kubernetes.power_off(host)
        main.wait_replaced(primary)
        writer.wait_for_acks(20, 30)
        assert is_ready(main.kubernetes.objects("/api/v1/nodes")[host.name]), "writes waited until Kubernetes missed the host"
        main.kubernetes.power_on(host)
        until(lambda: restarts(main, primary) > before, 120, "the kubelet starts it again")
    assert "failed to start PostgreSQL" not in main.kubectl("logs", primary)
    assert longest_pause(writer) < LONGEST_PAUSE_S


def test_a_pod_leaves_a_host_that_is_lost_for_good(main):
    with main.written_to("the primary's host is lost for good") as writer:
        primary = main.primary()
        host, pod = main.host_of(primary), main.pods()[primary]["metadata"]["uid"]
        main.kubernetes.power_off(host)
        main.wait_replaced(primary)
        main.kubectl("taint", "node", host.name, "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute")
        until(lambda: pod not in [one["metadata"]["uid"] for one in main.pods().values()], 180, "Kubernetes gives up the Pod")
        main.kubernetes.forget(host)
        main.kubernetes.grow_to(3)
    assert main.host_of(primary).name != host.name and longest_pause(writer) < LONGEST_PAUSE_S


def test_a_primary_whose_agent_hangs_is_replaced_and_not_ready(main):
    with main.written_to("the primary's agent hangs") as writer:
        primary = main.primary()
        agent = re.findall(r"agent started, process (\d+)", main.kubectl("logs", primary))[-1]
        main.kubectl("exec", primary, "--", "sh", "-c", f"kill -STOP {agent}")
        main.wait_replaced(primary)
        until(lambda: not is_ready(main.pods()[primary]), 60, "the probe fails")
        main.kubectl("delete", "pod", primary, "--grace-period=5", "--timeout=60s")
    assert longest_pause(writer) < LONGEST_PAUSE_S


def test_the_primary_loses_its_volume(main):
    with main.written_to("the primary's volume is lost, and its successor evicted") as writer:
        primary = main.primary()
        volume = main.objects("persistentvolumeclaims")[f"data-{primary}"]["spec"]["volumeName"]
        main.kubectl("delete", f"pvc/data-{primary}", f"pod/{primary}", "--timeout=60s")
        main.wait_replaced(primary)
        successor = main.primary()
        until(lambda: main.evict(successor).ok, 180, "the new copy is ready")  # by then it must have a vote, too
        main.wait_replaced(successor)
    assert main.objects("persistentvolumeclaims")[f"data-{primary}"]["spec"]["volumeName"] != volume
    assert longest_pause(writer) < LONGEST_PAUSE_S


def test_the_budget_lets_one_pod_go_at_a_time(main):
    with main.written_to("two primaries are evicted in turn") as writer:
        first = main.primary()
        host = main.host_of(first).name
        main.kubectl("drain", host, "--delete-emptydir-data", "--timeout=60s")
        main.wait_replaced(first)
        for other in set(main.pods()) - {first}:
            refused = main.evict(other)
            assert refused.status_code == 429 and "disruption budget" in refused.text
        writer.wait_for_acks(20, 30)
        main.kubectl("uncordon", host)
        second = main.primary()
        until(lambda: main.evict(second).ok, 120, "the budget lets the next one go")
        main.wait_replaced(second)
    assert longest_pause(writer) < LONGEST_PAUSE_S


def test_all_pods_are_deleted_at_once(main):
    with main.written_to("all Pods are deleted"):
        before = {main.pod(name).host for name in main.pods()}
        main.kubectl("delete", "pods", "--all", "--timeout=90s")
    assert before.isdisjoint(main.pod(name).host for name in main.pods())
