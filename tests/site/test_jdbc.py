"""JDBC with all hosts in its string, and no limit on a query's time, outlasts a lost primary."""
import shlex
import time

import pytest
from base_system import download
from java_clients import CLASS_PATH, JAVA, by_socket_factory, install_java
from manual import until
from ways_in import route

pytestmark = pytest.mark.long
SESSIONS = 8  # the busy ones of Clients.java


@pytest.fixture(scope="module")
def gate(cluster):
    download(cluster.site.layers[-1], ", ".join(JAVA))
    cluster.type("matriarch edit-config --force -s matriarch.failover.backoff_after=0")
    cluster.settle().ask("CREATE TABLE visits (at timestamptz DEFAULT now()); GRANT INSERT ON visits TO app")
    [host] = cluster.site.begin("app")
    install_java(host)
    host.write("/run/wake", "")
    return host


def outlasts_a_lost_primary(cluster, gate, url):
    def all_commit():
        now = time.time()
        until(lambda: len({line.split()[1] for line in gate.read("/run/commits").split("\n")[:-1] if "busy" in line and float(line.split()[2]) > now}) == SESSIONS,
              60, lambda: gate.type("journalctl -u jdbc | tail"))
    assert "socketTimeout" not in url
    gate.write("/run/commits", "")
    gate.serve("jdbc", shlex.join(["java", "-cp", CLASS_PATH, "/src/programs/Clients.java", "/run/commits", f"way={url}&user=app&password=secret"]))
    all_commit()
    cluster.settle().cut_power()
    time.sleep(1)
    all_commit()
    gate.type("systemctl stop jdbc")
    cluster.heal()


def test_by_the_socket_factory(cluster, gate):
    outlasts_a_lost_primary(cluster, gate, by_socket_factory(cluster))


def test_by_the_follower(cluster, gate):
    route(gate, cluster, "direct")
    outlasts_a_lost_primary(cluster, gate, cluster.type("matriarch dsn --via direct --for jdbc").strip().replace("/?", "/postgres?"))
