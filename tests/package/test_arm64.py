"""One image for both architectures, and a node from its arm64 half under qemu-user."""
import json
import subprocess
from pathlib import Path

import pytest
from base_system import PROJECT, run
from test_container import Podman

pytestmark = pytest.mark.arm64


@pytest.fixture(scope="module")
def podman():
    podman = Podman()
    try:
        run(PROJECT / "packaging/container/build", "--all", env=podman.environment)
        yield podman
    finally:
        podman.destroy()


def root_for(podman, architecture):
    """By digest: of a local list, podman 4.3 takes this machine's image whatever --arch says."""
    listed = json.loads(podman.type("podman manifest inspect localhost/matriarch"))["manifests"]
    [digest] = [image["digest"] for image in listed if image["platform"]["architecture"] == architecture]
    [image] = {image["Id"] for image in json.loads(podman.type("podman images --all --format json")) if image["Digest"] == digest}
    return Path(podman.type(f"podman mount $(podman create --pull=never {image})").strip())


def test_one_name_has_both_architectures_with_the_programs_of_the_debs(podman, tmp_path):
    for architecture in ("amd64", "arm64"):
        [deb] = (PROJECT / "build/packages").rglob(f"matriarch_*_{architecture}.deb")
        run("dpkg-deb", "-x", deb, tmp_path)
        run("cmp", tmp_path / "usr/bin/matriarch", root_for(podman, architecture) / "usr/bin/matriarch")


def test_a_node_leads_restarts_its_server_and_stops(podman):
    command = PROJECT / "scripts/with-arm64", "unshare", "--net", PROJECT / "tests/package/one-node", root_for(podman, "arm64")
    said = run(*command, stdout=subprocess.PIPE, text=True, timeout=600).stdout
    assert "Leader" in said and "written on PostgreSQL 17" in said and "aarch64" in said and said.endswith("shut down\n")
