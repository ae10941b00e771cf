"""Clusters that have their state in Kubernetes, and one that only runs there."""
import os
import subprocess
import time
from contextlib import contextmanager

import pytest
import yaml
from herd import system
from herd.days import fail_over_both_ways, hand_over_both_ways, live_through_its_days
from herd.kubernetes import PROJECT, TOKEN, KubernetesHerd, PodsHerd
from herd.patroni import KubernetesSite
from herd.pods import StatefulSet
from herd.watch import STANDSTILL_S
from herd.writer import Writer, lost_writes, prepare, two_writers

pytestmark = [pytest.mark.long, pytest.mark.kubernetes]
AWAY_S = int(os.environ.get("MATRIARCH_API_AWAY", "300"))


def wait_called_primary(herd, node):
    system.wait_until(lambda: herd.called_primary() == [node.name], 30, lambda: f"{node.name} is called primary, not {herd.called_primary()}")
    if herd.use_endpoints:
        wanted = [(node.name, node.host, node.postgres_port)]
        system.wait_until(lambda: herd.endpoints() == wanted, 20, lambda: f"the Endpoints are {wanted}, not {herd.endpoints()}")


@pytest.mark.parametrize("use_endpoints", [False, True], ids=["ConfigMaps", "Endpoints"])
def test_a_cluster_lives_through_its_days(build, use_endpoints):
    dynamic = {"ttl": 20, "loop_wait": 2, "retry_timeout": 3, "synchronous_mode": True}
    with KubernetesHerd(build, scope="days", dynamic=dynamic, use_endpoints=use_endpoints, networked=use_endpoints) as herd:
        live_through_its_days(herd, herd.kubernetes, lambda node: wait_called_primary(herd, node))
        wait_called_primary(herd, herd.leader())
        herd.configure(maximum_lag_on_failover=2000000)
        assert herd.ctl("list", herd.scope).stdout.count("streaming") == 2


@pytest.mark.parametrize("kept_by", ["annotation", "service"])
def test_the_controller_manager_leaves_the_records(build, kept_by):
    """Each of the two must do alone: a site may forbid services, and Patroni writes no such annotation."""
    dynamic = {"ttl": 30, "loop_wait": 2, "retry_timeout": 10, "synchronous_mode": True}
    with KubernetesHerd(build, size=2, scope="kept", dynamic=dynamic, use_endpoints=True, networked=True) as herd:
        kubernetes, records = herd.kubernetes, {"kept-config", "kept-sync", "kept-failover"}
        if kept_by == "annotation":
            role = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles/matriarch"
            rules = [rule for rule in kubernetes.request("GET", role)[1]["rules"] if rule["resources"] != ["services"]]
            assert kubernetes.request("PATCH", role, {"rules": rules})[0] == 200
        herd.start(90)
        herd.do("switchover", herd.scope, "--candidate", herd.candidate().name, "--scheduled", "2099-01-01T00:00+00:00", "--force")
        served = records if kept_by == "service" else set()
        system.wait_until(lambda: records & kubernetes.objects("services").keys() == served, 20, f"the services are {served}")
        for node in herd.nodes:
            node.kill_everything()  # nobody writes them anew
        for name in served:
            kubernetes.change("PATCH", f"endpoints/{name}", {"metadata": {"annotations": {"control-plane.alpha.kubernetes.io/leader": None}}})
        kubernetes.sweep_endpoints()
        assert records <= kubernetes.objects("endpoints").keys()


def test_it_is_shared_with_patroni(build):
    with KubernetesSite(build, runs=("patroni", "matriarch")) as site:
        hand_over_both_ways(site)

        def lock():
            annotations = site.kubernetes.objects("configmaps")[f"{site.scope}-leader"]["metadata"]["annotations"]
            return annotations.get("leader"), annotations["acquireTime"]

        of_patroni = lock()
        site.nodes[1].stop()  # and with it the session under which it has led
        assert lock() == of_patroni


def test_patroni_and_matriarch_replace_each_other(build):
    with KubernetesSite(build, runs=("patroni", "matriarch")) as site:
        fail_over_both_ways(site)


@pytest.mark.parametrize("kind", [KubernetesHerd, PodsHerd], ids=["as the store", "as the place"])
def test_signs_that_somebody_removed_come_back(build, kind):
    with kind(build, scope="signs", use_endpoints=True, networked=True, dynamic={"ttl": 20, "loop_wait": 2, "retry_timeout": 3}) as herd:
        herd.start(90)
        leader = herd.leader()
        wait_called_primary(herd, leader)
        herd.kubernetes.change("PATCH", f"pods/{leader.name}", {"metadata": {"labels": {"role": None}}})
        herd.kubernetes.change("PATCH", f"endpoints/{herd.scope}", {"subsets": []})
        wait_called_primary(herd, leader)


def test_the_embedded_store_needs_no_kubernetes(build):
    """The API is away for minutes, a host is lost meanwhile, and the labels are right once it is back."""
    with PodsHerd(build, scope="place") as herd:
        herd.start(60)
        first = herd.leader()
        prepare(first)
        wait_called_primary(herd, first)
        with Writer(herd.nodes) as writer:
            writer.wait_for_acks(100)
            gone_at = time.monotonic()
            herd.kubernetes.kill()
            time.sleep(AWAY_S)
            assert herd.leader() is first
            longest, after_s = max(((ended - began, began - gone_at) for began, ended in writer.silences(0.01) if ended > gone_at), default=(0, 0))
            assert longest < STANDSTILL_S, f"after {after_s:.1f} s"
            killed_at = first.kill_everything()
            second = herd.wait_leader(10, other_than=first)
            writer.wait_for_acks(100)
            gap = writer.gap_after(killed_at)
            print(f"Kubernetes was away for {AWAY_S} s: at most {longest * 1000:.0f} ms without a write; again {gap:.1f} s after the primary's host was lost")
            herd.kubernetes.start()
            wait_called_primary(herd, second)
            first.start()
            herd.wait_healthy(60)
            herd.do("switchover", herd.scope, "--candidate", first.name, "--force")
            wait_called_primary(herd, first)
        assert two_writers([writer]) == []
        assert lost_writes([writer], herd.leader()) == []


@contextmanager
def written_to(herd):
    """A client that finds the primary among the Pods of the moment, and must lose nothing."""
    prepare(herd.leader())
    with Writer(herd.pods, pause_s=0.02, again_after_s=0.05, patience_s=1) as writer:
        writer.wait_for_acks(20, 30)
        yield writer
        writer.wait_for_acks(20, 30)
    assert two_writers([writer]) == []
    assert lost_writes([writer], herd.leader()) == []


def test_pods_come_back_with_other_addresses(build):
    """A replica, the primary after the loss of its host, and all at once."""
    with StatefulSet(build) as herd:
        herd.scale(3)
        with written_to(herd):
            for lost in (lambda: herd.replicas()[:1], lambda: [herd.leader()], lambda: herd.nodes):
                before = {pod: pod.host for pod in lost()}
                for pod in before:
                    pod.lose()
                began = time.monotonic()
                for pod in before:
                    pod.start()
                    assert pod.host not in before.values()
                wait_called_primary(herd, herd.wait_whole())
                print(f"{', '.join(pod.name for pod in before)} at another address: whole again after {time.monotonic() - began:.1f} s")


def test_a_primary_hands_over_on_sigterm(build):
    """With a lease so long that its end cannot be what lets another one lead."""
    with StatefulSet(build, dynamic={"ttl": 60}) as herd:
        herd.scale(3)
        first = herd.leader()
        with written_to(herd) as writer:
            began = time.monotonic()
            assert first.delete() == 0
            ended = time.monotonic()
            wait_called_primary(herd, herd.wait_leader(10, other_than=first))
            writer.wait_for_acks(20)
            print(f"SIGTERM: the Pod ended after {ended - began:.1f} s, {writer.gap_after(began):.1f} s without a write")
            assert ended - began < 30 and writer.gap_after(began) < 10  # 30 s: the grace period of a Pod that names none
            first.start()
            herd.wait_whole()


def test_from_one_pod_to_five_and_back(build):
    """As docs/kubernetes.md has it. On the way back the Pod that has to go is the primary each time."""
    with StatefulSet(build, dynamic={"synchronous_node_count": 4}) as herd:  # so that any may take over
        three = herd.settings["embedded"]["peers"]
        herd.settings["embedded"]["peers"] = three[:1]
        herd.scale(1)
        with written_to(herd) as writer:
            herd.settings["embedded"]["peers"] = three
            herd.scale(3)
            herd.pods[0].delete()  # the StatefulSet replaces it, as its file has changed
            herd.pods[0].start()
            herd.wait_whole()
            herd.scale(5)
            for last in reversed(herd.pods[1:]):
                herd.hand_over_to(last)
                writer.wait_for_acks(20, 30)
                if len(herd.nodes) == 2:
                    herd.hand_over_to(herd.pods[0])
                    herd.pods[0].execute("store", "remove", "--force", last.name)
                    herd.nodes.pop().delete()
                else:
                    herd.nodes.pop().delete()
                    herd.pods[0].execute("store", "remove", "--force", last.name)
                wait_called_primary(herd, herd.wait_whole())


def test_the_manifests_are_taken(build):
    with KubernetesHerd(build, size=0, scope="manifests") as herd:
        def kubectl(*arguments, given=None):
            done = subprocess.run(["kubectl", "--kubeconfig", herd.kubernetes.kubeconfig, "--token", TOKEN, *arguments], input=given, text=True, capture_output=True,
                                  env=os.environ | {"HOME": str(herd.work)})
            assert done.returncode == 0, done.stderr
            return done.stdout

        rendered = kubectl("kustomize", str(PROJECT / "packaging/kubernetes/base"))
        assert "apiVersion: policy/v1\n" in rendered
        if herd.kubernetes.request("GET", "/apis/policy/v1")[0] == 404:
            rendered = rendered.replace("apiVersion: policy/v1\n", "apiVersion: policy/v1beta1\n")  # the same fields; 1.21 renamed it
        made = kubectl("apply", "-f", "-", given=rendered)
        assert made.count("created") == 11 and "statefulset.apps/main created" in made, made


def test_the_pods_pass_pod_security_restricted(build):
    with KubernetesHerd(build, size=0, scope="restricted") as herd:
        kubernetes = herd.kubernetes
        if int(kubernetes.request("GET", "/version")[1]["minor"]) < 25:
            pytest.skip("this Kubernetes is older than PodSecurity")
        assert kubernetes.request("PATCH", "/api/v1/namespaces/default", {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})[0] == 200
        pod = next(one for one in yaml.safe_load_all((PROJECT / "packaging/kubernetes/base/main.yaml").read_text()) if one["kind"] == "StatefulSet")["spec"]["template"]
        pod["metadata"]["name"] = "main-0"
        pod["spec"]["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": "data-main-0"}})
        lax = pod | {"spec": pod["spec"] | {"securityContext": {}}}
        system.wait_until(lambda: kubernetes.request("POST", "/api/v1/namespaces/default/pods?dryRun=All", lax)[0] == 403, 20, "the policy is enforced")
        kubernetes.change("POST", "pods", pod)
