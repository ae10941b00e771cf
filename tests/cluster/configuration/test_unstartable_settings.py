"""A parameter with which PostgreSQL would not start again is refused, or left out of its files (docs/reference/readiness-checks.md)."""
import json
import os
import shutil
import urllib.request

import pytest
from herd import system
from herd.authority import Authority
from herd.cluster import Herd

TLS_13_SUITE = "TLS_AES_256_GCM_SHA384"  # ssl_ciphers is for earlier versions of TLS


@pytest.fixture(scope="module")
def herd(build):
    """One node with TLS, whose key has a path relative to the data directory."""
    with Herd(build, size=1, bare=True) as herd:
        [node] = herd.nodes
        herd.dynamic["postgresql"]["parameters"] = node.settings()["postgresql"]["parameters"]
        node.extra["postgresql"] = {"parameters": {}}  # its own would win over the shared ones
        herd.start(90)
        key = shutil.copy(Authority(herd.work).issue("server"), node.data / "server.pem")
        os.chown(key, node.data.stat().st_uid, -1)
        os.chmod(key, 0o600)
        herd.do("edit-config", "--force", "-p", "ssl=on", "-p", "ssl_cert_file=server.pem", "-p", "ssl_key_file=../data/server.pem")
        system.wait_until(lambda: node.query("SHOW ssl") == [("on",)], 20, "TLS is on")
        yield herd


def patch(node, **parameters):
    body = json.dumps({"postgresql": {"parameters": parameters}}).encode()
    urllib.request.urlopen(urllib.request.Request(node.url("/config"), body, method="PATCH"), timeout=20).close()


def refusal(herd):
    return herd.causes().get("setting_refused", {}).get("text", "")


@pytest.mark.parametrize("name, value, reason", [
    ("ssl_ciphers", TLS_13_SUITE, "cipher list"), ("ssl_cert_file", "absent.pem", "absent.pem"), ("shared_preload_libraries", "absent", "absent"),
    ("lc_monetary", "xx_XX.UTF-8", "xx_XX"), ("superuser_reserved_connections", "500", "max_connections"),
    ("session_preload_libraries", "auto_explain absent", "every new session"), ("local_preload_libraries", "auto_explain", "plugins/auto_explain"),
    ("unix_socket_directories", "/etc/matriarch-sockets", "/etc/matriarch-sockets")])
def test_edit_config_refuses_it(herd, name, value, reason):
    before = herd.do("show-config")
    said = herd.says("edit-config", "--force", "--quiet", "-p", f"{name}={value}", "-p", "work_mem=7MB", code=1)
    assert f"would not start with the new value of {name}: " in said and reason in said
    assert herd.do("show-config") == before


def test_the_directory_of_the_log_must_be_writable(herd):
    said = herd.says("edit-config", "--force", "--quiet", "-p", "logging_collector=on", "-p", "log_directory=/var/log/absent", code=1)
    assert "/var/log/absent" in said
    herd.do("edit-config", "--force", "-p", "logging_collector=on", "-p", "log_directory=new", "-p", "session_preload_libraries=auto_explain")
    herd.do("edit-config", "--force", "-p", "logging_collector=null", "-p", "log_directory=null", "-p", "session_preload_libraries=null")


def test_two_wrong_ones_do_not_hold_back_a_third(herd):
    [node] = herd.nodes
    patch(node, ssl_ciphers=TLS_13_SUITE, session_preload_libraries="absent", work_mem="3MB")
    system.wait_until(lambda: "ssl_ciphers" in refusal(herd) and "session_preload_libraries" in refusal(herd), 30, "status names both")
    assert node.query("SHOW work_mem") == [("3MB",)]
    patch(node, ssl_ciphers=None, session_preload_libraries=None)
    system.wait_until(lambda: not refusal(herd), 30, "it is fixed")


def test_a_stored_one_is_named_and_a_power_cut_does_no_harm(herd):
    [node] = herd.nodes
    patch(node, ssl_ciphers=TLS_13_SUITE, work_mem="5MB")
    system.wait_until(lambda: "ssl_ciphers was not applied" in refusal(herd), 30, "status names it")
    assert node.query("SHOW work_mem") == [("5MB",)]
    herd.do("edit-config", "--force", "-p", "work_mem=6MB")  # an older mistake blocks no other change
    node.kill_everything()
    node.start()
    system.wait_until(lambda: node.status().get("state") == "running" and node.status()["role"] == "primary", 90, node.tail)
    assert node.query("SHOW ssl") == [("on",)]
    system.wait_until(lambda: "ssl_ciphers was not applied" in refusal(herd), 30, "status still names it")
    herd.do("edit-config", "--force", "-p", "ssl_ciphers=null")
    system.wait_until(lambda: not refusal(herd), 30, "it is fixed")


def test_a_library_that_is_installed_later_is_loaded_by_the_next_restart(herd):
    [node], library = herd.nodes, herd.work / "late.so"
    patch(node, shared_preload_libraries=str(library))
    system.wait_until(lambda: "late.so" in refusal(herd), 30, "status names it")
    shutil.copy(system.POSTGRES_BIN.parent / "lib/auto_explain.so", library)
    herd.do("restart", herd.scope, node.name, "--force")
    assert "late.so" in node.query("SHOW shared_preload_libraries")[0][0]
    system.wait_until(lambda: not refusal(herd), 30, "it is fixed")


def test_one_of_alter_system_is_named(herd):
    [node] = herd.nodes
    node.query(f"ALTER SYSTEM SET ssl_ciphers = '{TLS_13_SUITE}'", "SELECT pg_reload_conf()")
    system.wait_until(lambda: "ALTER SYSTEM SET ssl_ciphers" in refusal(herd), 90, "status names it")
    node.query("ALTER SYSTEM RESET ssl_ciphers", "SELECT pg_reload_conf()")
    system.wait_until(lambda: not refusal(herd), 90, "it is fixed")
