"""What the Helm chart renders, and what it refuses. These need no Kubernetes."""
import json
import subprocess

import pytest
import yaml
from database import BASE, CHART
from images import PROJECT
from machines import run

EVERYTHING = {"app": {"database": "shop"}, "backup": {"repository": "s3://bucket/shop", "existingSecret": "bucket"}, "podMonitor": {"enabled": True},
              "prometheusRule": {"enabled": True}, "pooler": {"replicas": 2}, "networkPolicy": {"enabled": True}, "tls": {"existingSecret": "own-tls"}}


@pytest.fixture
def render(programs):
    def objects(values):
        text = run(programs / "helm", "template", "main", CHART, "--values=-", input=yaml.safe_dump(values))
        return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(text)}
    return objects


def test_the_plain_manifests_are_printed_from_it():
    assert run(PROJECT / "scripts/print-manifests") == (BASE / "main.yaml").read_text()


def test_helm_finds_no_fault(programs):
    assert "0 chart(s) failed" in run(programs / "helm", "lint", "--strict", CHART)


def test_two_renders_are_equal_and_have_no_secret(render):
    chart = render(EVERYTHING)
    assert chart == render(EVERYTHING)
    assert [one.get("data") for (kind, _), one in chart.items() if kind == "Secret"] == [None] * 4
    assert all(rule["resourceNames"] for rule in chart["Role", "main"]["rules"])


@pytest.mark.parametrize("replicas", [1, 5])
def test_prometheus_takes_the_alerts_of_this_release(render, tmp_path, replicas):
    rules = render({"replicas": replicas, "prometheusRule": {"enabled": True}})["PrometheusRule", "main"]["spec"]
    (tmp_path / "rules.yml").write_text(yaml.safe_dump(rules))
    assert "SUCCESS" in run("promtool", "check", "rules", tmp_path / "rules.yml")
    alerts = {rule["alert"]: rule["expr"] for rule in rules["groups"][0]["rules"]}
    assert all('scope="main",namespace="default"' in expression for expression in alerts.values()) and "RELEASE" not in str(rules)
    assert alerts["PostgresMemberIsGone"].count("absent(") == replicas and ("PostgresNobodyCanTakeOver" in alerts) == (replicas > 1)


def test_values_reach_their_places(render):
    placing = {"nodeSelector": {"disk": "fast"}, "tolerations": [{"key": "database", "operator": "Exists"}], "imagePullSecrets": [{"name": "pull"}],
               "priorityClassName": "high", "topologySpreadConstraints": [{"maxSkew": 1}], "affinity": {"nodeAffinity": {"any": "thing"}}}
    chart = render(placing | {"image": "localhost/other:2", "existingSecret": "own", "spreadBy": "", "storage": {"size": "1Ti", "className": "fast"},
                              "resources": {"limits": {"memory": "8Gi"}}, "config": {"maximum_lag_on_failover": 33554432},
                              "podLabels": {"team": "orders"}, "podAnnotations": {"a": "b"}, "podSecurityContext": {"runAsUser": None},
                              "serviceAccount": {"annotations": {"role": "backups"}}, "service": {"type": "LoadBalancer"},
                              "extraEnv": [{"name": "TZ", "value": "UTC"}], "extraContainers": [{"name": "exporter"}]})
    nodes = chart["StatefulSet", "main"]["spec"]
    pod, claim = nodes["template"]["spec"], nodes["volumeClaimTemplates"][0]["spec"]
    container, more = pod["containers"]
    assert {key: pod[key] for key in placing} == placing and more == {"name": "exporter"}
    assert (container["image"], container["resources"]["limits"], container["env"][-1]["name"]) == ("localhost/other:2", {"memory": "8Gi"}, "TZ")
    assert nodes["template"]["metadata"]["labels"] == nodes["selector"]["matchLabels"] | {"team": "orders"}
    assert nodes["template"]["metadata"]["annotations"]["a"] == "b" and chart["ServiceAccount", "main"]["metadata"]["annotations"] == {"role": "backups"}
    assert pod["securityContext"]["runAsNonRoot"] and "runAsUser" not in pod["securityContext"]
    assert (claim["storageClassName"], claim["resources"]["requests"]["storage"]) == ("fast", "1Ti")
    assert chart["Service", "main"]["spec"]["type"] == "LoadBalancer"
    values = json.loads(chart["ConfigMap", "main-values"]["data"]["values.json"])
    assert values["passwords_secret"] == "own" and ("Secret", "main-secrets") not in chart
    assert repr(values["config"]["maximum_lag_on_failover"]) == "33554432" and values["node"]["bootstrap"]["dcs"]["matriarch"]["derive_parameters"]


def test_only_a_changed_file_of_the_nodes_replaces_the_pods(render):
    def template(values):
        return render(values)["StatefulSet", "main"]["spec"]["template"]
    assert template(EVERYTHING | {"replicas": 5, "config": {"ttl": 20}}) == template({}) != template({"node": {"log": {"level": "DEBUG"}}})


@pytest.mark.parametrize("clients, rules", [([], 1), (None, 2)], ids=["none", "as with --reuse-values"])
def test_a_network_policy_lets_in_whom_it_names_or_the_namespace(render, clients, rules):
    assert len(render({"networkPolicy": {"enabled": True, "clients": clients}})["NetworkPolicy", "main"]["spec"]["ingress"]) == rules


@pytest.mark.parametrize("name, value, complaint", [
    ("main", "secrets.storeSecret=CHANGE-ME", "sample value CHANGE-ME"), ("main", "replicas=2", "two nodes"), ("main", "replicaCount=5", "replicaCount"),
    ("main.eu", "replicas=3", "invalid release name"), ("main", "node.matriarch.kubernetes.use_endpoints=true", "the chart sets it"),
    ("main", "podLabels.role=primary", "role"), ("main", "node.postgresql.parameters.wal_level=logical", "move it under config.postgresql.parameters"),
    ("main", "config.postgresql.parameters.work_mem=8MB,node.postgresql.parameters.work_mem=4MB", "also sets it, and takes precedence"),
    ("main", "config.log.level=DEBUG", "move it under `node`"), ("main", "backup.existingSecret=bucket", "without backup.repository"),
    ("main", "restoreFrom.takeOver=true", "without restoreFrom.repository"), ("main", "config.postgresql.parameters.ssl_cert_file=/a", "tls.existingSecret"),
    ("main", "restoreFrom.takeOver=true,restoreFrom.repository=/a", "would have no backups")])
def test_what_would_not_run_or_change_nothing_is_refused(programs, name, value, complaint):
    done = subprocess.run([programs / "helm", "template", name, CHART, f"--set={value}"], capture_output=True, text=True)
    assert done.returncode != 0 and complaint in done.stderr
