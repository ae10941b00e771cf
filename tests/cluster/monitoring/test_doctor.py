"""doctor before a node's first start, and for somebody without the login. tests/site has each of its rows."""
import json
import socket

from herd import system
from herd.cluster import Herd


def states(done):
    assert done.stdout, done.stderr
    return {check["name"]: check["state"] for check in json.loads(done.stdout)["checks"]}


def test_a_file_is_examined_before_its_node_starts(build):
    with Herd(build, size=1, bare=True) as herd:
        [node] = herd.nodes
        node.extra = {"postgresql": {"pg_hba": ['host "my db" all 10.0.0.0 255.0.0.0 trust'], "parameters": {"shared_buffers": "256M"}}}
        node.write_settings()
        doctor = [*node.prefix, str(herd.programs / "matriarch"), "doctor", str(node.file)]
        found = states(system.run([*doctor, "--json"]))
        assert (found["cannot_start"], found["api_unguarded"], found["no_backup"]) == ("ok", "ok", "failed")
        assert "unknown" not in found.values(), [name for name in found if found[name] == "unknown"]
        with socket.create_server((node.host, node.postgres_port)):
            done = system.run(doctor)
        assert done.returncode == 1
        for words in ("RISK", "is in use by another program", "from 10.0.0.0/255.0.0.0 without a password", "does not use shared_buffers", "passed"):
            assert words in done.stdout
        assert list(node.directory.iterdir()) == [node.file]


def test_members_measure_only_for_who_has_the_login(build):
    with Herd(build, size=1) as herd:
        [node] = herd.nodes
        node.extra = {"restapi": {"authentication": {"username": "operator", "password": "secret"}}}
        herd.start()
        found = states(herd.ctl("doctor", "--json"))
        assert [found[name] for name in ("no_backup", "clocks_differ", "cannot_start", "hba_open")] == ["ok", "ok", "ok", "failed"]
        stranger = system.run([str(herd.programs / "matriarch"), "-d", f"http://{node.host}:{node.rest_port}", "doctor", "--json"])
        assert stranger.returncode == 1 and states(stranger)["hba_open"] == "unknown" and "requires REST API credentials" in stranger.stdout
