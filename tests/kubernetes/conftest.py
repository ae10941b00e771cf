"""One Kubernetes for all stories. Its logs and those of the Pods are left in build/kubernetes-logs."""
import shutil
import sys
import tempfile
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))
pytest.register_assert_rewrite("database", "object_store")
import images  # noqa: E402
from herd.system import PROJECT, output  # noqa: E402
from kubernetes_cluster import Kubernetes  # noqa: E402


@pytest.fixture(scope="session")
def programs():
    return Path(output(PROJECT / "scripts/fetch-kubernetes"))


@pytest.fixture(scope="session")
def weed():
    return Path(output(PROJECT / "scripts/fetch-seaweedfs")) / "weed"


@pytest.fixture(scope="session")
def kubernetes(programs, weed):
    """All programs are fetched first: afterwards the tests are in the network of the control plane."""
    archives = {images.SANDBOX: images.sandbox(), images.CURRENT: images.current()}
    logs = PROJECT / "build/kubernetes-logs"
    logs.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="matriarch-kubernetes-", dir="/var/tmp") as work:
        cluster = Kubernetes(programs, Path(work), archives)
        try:
            cluster.start()
            yield cluster
        finally:
            cluster.destroy()
            for log in Path(work).glob("*/*.log"):
                shutil.copy(log, logs / f"{log.parent.name}-{log.name}")
