"""Each of the five stores with TLS and access control: who is refused and with which words, what the network shows, and the command line."""
import base64
import json
import os
import re
import signal
import socket
import subprocess
from contextlib import contextmanager

import pytest
import yaml
from herd import system
from herd.authority import Authority, publish
from herd.node import PASSWORDS, Node
from herd.stores import GuardedEmbedded, GuardedKubernetes, every_store

pytestmark = [pytest.mark.long, pytest.mark.stores]


@pytest.fixture(scope="module", params=every_store("access"))
def herd(build, request):
    with request.param(build) as herd:
        herd.start()
        yield herd


def command(herd, access, *arguments, patience_s=20, **options):
    """With a file that names the store and nothing else."""
    file = publish(herd.work / "client.yml", yaml.safe_dump({"scope": herd.scope} | herd.section(access)).encode())
    return system.run([*system.unprivileged(), str(herd.programs / "matriarch"), "-c", file, *arguments], timeout=60,
                      env=os.environ | {"MATRIARCHCTL_DCS_TIMEOUT": str(patience_s)}, **options)


# ---- who is refused ----


def by_certificate(herd):
    """For Kubernetes without the token, which would be enough."""
    access = herd.access._replace(cert=herd.client_certificate)
    return access._replace(password=None) if isinstance(herd, GuardedKubernetes) else access


def newcomer(herd, access):
    """One more node. To the embedded store it comes as a peer."""
    node = Node(herd, herd.ports.take())
    node.extra = herd.section(access)
    if isinstance(herd, GuardedEmbedded):
        proof = {"certfile": access.cert, "cafile": access.cacert} if access.cert else {"secret": herd.secret}
        node.extra = {"embedded": {"peers": [f"{access.host}:{port}" for port in herd.relayed.values()]} | proof}
    settings, (name, section) = node.settings(), *node.extra.items()
    kept = {key: value for key, value in settings[name].items() if key in ("data_dir", "listen", "advertise", "client_listen")}
    node.settings = lambda: settings | {name: kept | section}
    return node


def assert_refused(herd, access, reason):
    """A command fails with that reason; a node logs it, and makes no data."""
    node = newcomer(herd, access)
    node.start()
    try:
        done = command(herd, access, "list", patience_s=3)
        print(done.stderr.strip())
        assert done.returncode == 1 and "n1" not in done.stdout and re.search(reason, done.stderr), done.stdout + done.stderr
        system.wait_until(lambda: re.search(reason, node.log.read_text()), 10, lambda: f"the node says '{reason}':\n{node.tail()}")
        assert not (node.data / "PG_VERSION").exists()
    finally:
        node.destroy()


def test_the_right_certificate(herd):
    assert "Leader" in system.stdout_of(command(herd, by_certificate(herd), "list"))


def test_a_wrong_authority(herd):
    assert_refused(herd, herd.access._replace(cacert=Authority(herd.work, "other").file), "unable to get local issuer certificate|self-signed certificate in")


def test_a_wrong_name(herd):
    assert_refused(herd, herd.access._replace(host="localhost"), "hostname mismatch")


def test_an_expired_client_certificate(herd):
    expired = herd.authority.issue("expired", user=herd.user, expired=True)
    assert_refused(herd, by_certificate(herd)._replace(cert=expired), f"the local certificate {expired} expired on")


def test_no_client_certificate(herd):
    assert_refused(herd, by_certificate(herd)._replace(cert=None), "no client certificate|embedded.certfile is not set")


@pytest.mark.not_on(stores=[GuardedEmbedded])  # its certificate is the login
def test_a_wrong_or_missing_password(herd):
    assert_refused(herd, herd.access._replace(password="wrong"), "invalid user ID or password|ACL not found|ACLs deny access|Unauthorized")
    assert_refused(herd, herd.access._replace(password=None), "no username and password|Permission denied|ACLs deny access|no token")


def test_an_expired_server_certificate(herd):
    with herd.server_certificate_expired():
        assert_refused(herd, herd.access, "certificate has expired")


# ---- what the network shows ----


@contextmanager
def captured(herd, file):
    """Every packet to and from the ports of the store. A datagram to one of them marks the end."""
    ports, end = " or ".join(f"port {port}" for port in herd.store_ports), b"the end of the capture"
    with open(file, "wb") as packets:
        tcpdump = subprocess.Popen(["tcpdump", "-i", "lo", "-n", "-p", "-U", "-B", "32768", "-w", "-", f"host 127.0.0.1 and ({ports})"],
                                   stdout=packets, stderr=subprocess.PIPE, text=True)
    try:
        assert "listening on lo" in tcpdump.stderr.readline()
        yield
        with socket.socket(type=socket.SOCK_DGRAM) as marker:
            marker.sendto(end, ("127.0.0.1", herd.store_ports[0]))
        system.wait_until(lambda: end in file.read_bytes(), 20, "tcpdump has written everything")
    finally:
        tcpdump.terminate()
        summary = tcpdump.communicate(timeout=20)[1]
    assert "\n0 packets dropped by kernel" in summary, summary


def spellings(text):
    """As it is, and in base64 at each of the three offsets."""
    return [text.encode(), *(base64.b64encode(b"." * offset + text.encode())[4:-4] for offset in range(3))]


def shown(packets, secrets):
    return [name for name, text in secrets.items() if any(spelling in packets for spelling in spellings(text))]


def overheard(herd, in_clear):
    """Which secrets the network shows while the nodes start, elect a primary, and learn of a change that an operator makes."""
    secrets = {"key": herd.key_of("config").lstrip("/"), "value": f"nobody-else-may-read-this-{in_clear}", "password": herd.password}
    stop(herd)
    herd.in_clear, file = in_clear, herd.work / "packets"
    with captured(herd, file):
        for node in herd.nodes:
            node.start()
        herd.wait_healthy(120)
        system.stdout_of(command(herd, herd.access, "edit-config", "--force", "--set", f"motto={secrets['value']}"))
        system.wait_until(lambda: all(secrets["value"] in node.get("/config")[1] for node in herd.nodes), 20, "every node has the change")
    packets = file.read_bytes()
    found = shown(packets, secrets)
    print(f"{'in clear' if in_clear else 'with TLS'}: {len(packets)} bytes show {found}")
    assert len(packets) > 20_000
    if isinstance(herd, GuardedEmbedded):  # with the secret only the port for clients is in clear
        ports = " or ".join(f"port {port}" for port in herd.relayed.values())
        between = subprocess.run(["tcpdump", "-n", "-r", "-", "-w", "-", ports], input=packets, capture_output=True, check=True).stdout
        assert len(between) > 20_000 and shown(between, secrets | {"secret": herd.secret}) == []
    return found


def stop(herd):
    """The primary last, so that nobody takes over."""
    leader = herd.wait_healthy(120)
    for node in sorted(herd.nodes, key=lambda node: node is leader):
        node.stop()


def test_a_capture_shows_nothing(herd):
    assert [overheard(herd, in_clear) for in_clear in (True, False)] == [["key", "value", "password"], []]


# ---- the command line ----

# Listens where the store would, and runs the rest of its arguments.
WITH_A_LISTENER = """import socket, subprocess, sys
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
with socket.create_server(("127.0.0.1", int(sys.argv[1]))):
    sys.exit(subprocess.run(sys.argv[2:]).returncode)"""
MISTAKES = {"embedded": "listen", "etcd3": "protocol", "consul": "consistency", "zookeeper": "use_ssl", "kubernetes": "use_endpoints"}


def test_validate_config(herd):
    """It connects to the hosts of a file, so it runs in a network namespace that has loopback alone."""
    def validate():
        file = publish(herd.work / "validated.yml", yaml.safe_dump(settings).encode())
        return system.run(["unshare", "--net", "/usr/bin/python3", "-c", WITH_A_LISTENER, str(herd.tls_port), *system.unprivileged(),
                           str(herd.programs / "matriarch"), "--validate-config", file], timeout=60)

    settings = herd.nodes[1].settings()
    for section in ("restapi", "postgresql"):
        settings[section]["connect_address"] = settings[section]["connect_address"].replace("127.0.0.1", "127.0.0.2")  # the first is refused there
    system.stdout_of(validate())
    (name,) = MISTAKES.keys() & settings.keys()
    settings[name][MISTAKES[name]] = "non:sense"
    done = validate()
    assert done.returncode == 1 and f"{name}.{MISTAKES[name]}" in done.stderr, done.stderr


def test_commands_that_look(herd):
    leader = herd.wait_healthy(120)
    herd.do("wait", "--for", "streaming=all")
    assert {row["Member"]: row["Role"] == "Leader" for row in json.loads(herd.do("list", "--json"))} == {node.name: node is leader for node in herd.nodes}
    assert json.loads(herd.do("show-config", "--json")) == json.loads(herd.record("config"))
    assert json.loads(herd.do("topology", "--json"))["leader"] == leader.name
    assert f"port={leader.postgres_port}" in herd.do("dsn")
    asked = herd.ctl("query", "-U", "postgres", "-d", "postgres", "-c", "SHOW port", env=os.environ | {"PGPASSWORD": PASSWORDS["superuser"]})
    assert str(leader.postgres_port) in system.stdout_of(asked)
    assert herd.candidate().name in herd.do("what-if", f"{leader.name}=down")
    for words in (["status"], ["why"], ["why-no-leader"], ["events"], ["version", herd.scope], ["generate", "haproxy"]):
        assert leader.name in herd.do(*words), words
    assert (herd.ctl("store", "status").returncode == 0) == isinstance(herd, GuardedEmbedded)


def test_commands_that_change(herd):
    def run(*words):
        return herd.do(*words, timeout=120)

    first = herd.wait_healthy(120)
    run("edit-config", "--force", "--pg", "work_mem=9MB")
    system.wait_until(lambda: all(node.query("SHOW work_mem") == [("9MB",)] for node in herd.nodes), 20, "every node has the parameter")
    for word, is_paused in (("pause", True), ("resume", False)):
        run(word, "--wait")
        assert json.loads(herd.record("config")).get("pause", False) == is_paused
    assert first.name in run("reload", herd.scope, "--force")

    run("switchover", "--force", "--candidate", herd.candidate().name, "--scheduled", "+1h")
    assert "Switchover scheduled" in run("list")
    run("flush", herd.scope, "switchover", "--force")
    assert "Switchover scheduled" not in run("list")
    for word in ("switchover", "failover"):
        candidate = herd.candidate()
        run(word, "--force", "--candidate", candidate.name)
        assert herd.wait_healthy(90) is candidate
        system.wait_until(lambda: herd.advertises(candidate), 30, f"the store leads to {candidate.name}")
    system.wait_until(lambda: json.loads(run("history", "--json"))[-1]["New Leader"] == candidate.name, 20, "the history has the last promotion")

    replica = herd.replicas()[0]
    postmaster = replica.postmaster()
    run("restart", herd.scope, replica.name, "--force")
    assert replica.postmaster() != postmaster
    herd.wait_healthy(90)
    (replica.data / "base/stray").touch()
    run("reinit", herd.scope, replica.name, "--force", "--wait")
    herd.wait_healthy(90)
    assert not (replica.data / "base/stray").exists()


def test_remove(herd):
    """The last of a herd. The agents are held, or they would write the cluster again; the embedded store goes on beside them."""
    leader = herd.wait_healthy(120)
    assert herd.ctl("remove", herd.scope, input="another\n").returncode == 1
    assert herd.record("config") and herd.record("initialize")
    system.send([pid for node in herd.nodes for pid in node.agent()], signal.SIGSTOP)
    herd.do("remove", herd.scope, input=f"{herd.scope}\nYes I am aware\n{leader.name}\n")
    assert [herd.record(name) for name in ("config", "initialize", "leader")] == [None] * 3
