"""Pods that are set up as Patroni's are: the section `kubernetes`, addresses for names, and the rights of store-rbac.yaml."""
import shutil

import yaml
from database import BASE, LONGEST_PAUSE_S, Database, copy_of_released_manifests, edit, longest_pause


def manifests(directory):
    copy_of_released_manifests(directory)
    shutil.copy(BASE.parent / "store-rbac.yaml", directory / "rbac.yaml")
    edit(directory / "secrets.env", "MATRIARCH_EMBEDDED_SECRET", "# MATRIARCH_EMBEDDED_SECRET")
    node, nodes = (yaml.safe_load((directory / name).read_text()) for name in ("node.yml", "nodes.yaml"))
    del node["embedded"], node["bootstrap"]["dcs"]["matriarch"]
    node["kubernetes"] = node.pop("matriarch")["kubernetes"]
    pod = nodes["spec"]["template"]["spec"]
    pod["serviceAccountName"] = "matriarch"
    fields = {"PATRONI_NAME": "metadata.name", "PATRONI_KUBERNETES_NAMESPACE": "metadata.namespace", "PATRONI_KUBERNETES_POD_IP": "status.podIP"}
    ports = {"PATRONI_RESTAPI_CONNECT_ADDRESS": 8008, "PATRONI_POSTGRESQL_CONNECT_ADDRESS": 5432}
    pod["containers"][0]["env"] = [*({"name": name, "valueFrom": {"fieldRef": {"fieldPath": field}}} for name, field in fields.items()),
                                   *({"name": name, "value": f"$(PATRONI_KUBERNETES_POD_IP):{port}"} for name, port in ports.items())]
    (directory / "node.yml").write_text(yaml.safe_dump(node))
    (directory / "nodes.yaml").write_text(yaml.safe_dump(nodes))
    return directory


def test_the_primary_is_deleted_and_all_are_replaced(kubernetes, tmp_path):
    with Database(kubernetes, "api", has_own_store=False) as main:
        main.kubectl("apply", "-k", manifests(tmp_path / "base"))
        with main.written_to("Kubernetes as the store: the primary's Pod is deleted") as writer:
            primary = main.primary()
            main.kubectl("delete", "pod", primary, "--timeout=60s")
            main.wait_replaced(primary)
        assert main.objects("configmaps")["main-leader"]["metadata"]["annotations"]["leader"] == main.primary()
        assert longest_pause(writer) < LONGEST_PAUSE_S
        with main.written_to("Kubernetes as the store: a rolling restart") as writer:
            main.kubectl("rollout", "restart", "statefulset/main")
        assert longest_pause(writer) < LONGEST_PAUSE_S
