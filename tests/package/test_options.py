"""The options of `create` and `join`, on hosts where Debian's own cluster runs."""
import json

import pytest
from manual import join_lines, streams, until

SLIPS = ["--port 54O3", "--port 7400", "--name db/1", "--name ''", "--address 10.0.0.2/24", "--address 10.0.0.2:5432", "--address 10.0.0.Z",
         "--address localhost", "--data-dir /root/pg", "--data-dir /etc/passwd/pg", "--data-dir /etc", "--bin-dir /usr/bin", "--tls-name app:5000",
         "--memory 4", "--memory 60TB"]


@pytest.fixture(scope="module")
def hosts(site):
    return site.begin("db1", "db2")


@pytest.fixture(scope="module")
def join(hosts):
    return join_lines(hosts[0].type("cd /srv && matriarch create --data-dir disk/pg --tls-name db.example.org --memory 1g"))[0]


def names_of(host):
    return set(json.loads(host.type("matriarch tls status --json"))[0]["names"])


def test_a_directory_counts_from_where_it_was_typed(hosts, join):
    assert hosts[0].ask("SHOW data_directory") == "/srv/disk/pg"


def test_the_memory_is_that_of_one_host(hosts, join):
    assert hosts[0].ask("SHOW shared_buffers") == "256MB"
    assert "memory" not in hosts[1].type(f"{join} --dry-run") and "memory: 1536MB" in hosts[1].type(f"{join} --dry-run --memory 1.5Gi")
    assert "differs in --memory" in hosts[0].type("matriarch create --memory 2GB 2>&1", may_fail=True)


def test_a_script_gets_the_token_alone(hosts, join):
    invitation = json.loads(hosts[0].type("matriarch invite --json"))
    assert invitation["schema"] == "matriarch.invitation/1"
    assert "name: db2" in hosts[1].type(f"matriarch join {invitation['address']} --dry-run", MATRIARCH_TOKEN=invitation["token"])


def test_the_cluster_that_was_set_aside_can_be_started_and_dropped(hosts, join):
    hosts[0].type("echo manual > /etc/postgresql/15/main_unused/start.conf && pg_conftool 15 main_unused set port 5440 && pg_ctlcluster 15 main_unused start")
    assert hosts[0].ask("SHOW data_directory", PGPORT=5440) == "/var/lib/postgresql/15/main_unused"
    hosts[0].type("pg_dropcluster --stop 15 main_unused")
    assert hosts[0].ask("SELECT pg_is_in_recovery()") == "f"


@pytest.mark.parametrize("slip", SLIPS)
def test_a_slip_is_named_and_changes_nothing(hosts, join, slip):
    for command in ("matriarch create", join):
        said = hosts[1].type(f"{command} {slip} 2>&1; echo $?")
        assert slip.split()[0] in said and said.split()[-1] in ("1", "2")
    assert "online" in hosts[1].type("pg_lsclusters 15 main") and not hosts[1].type("ls /etc/matriarch")


def test_a_dry_run_leaves_debians_cluster_running(hosts):
    hosts[1].type("runuser -u postgres -- vacuumdb --all --analyze")  # as autovacuum does in its first minute
    assert "15/main is empty" in hosts[1].type("matriarch create --dry-run")
    assert "online" in hosts[1].type("pg_lsclusters 15 main")


def test_a_running_cluster_with_any_object_is_left_alone(hosts):
    for what, more in (("VIEW one", "AS SELECT 1"), ("SCHEMA one", ""), ("DATABASE one", "")):
        hosts[1].ask(f"CREATE {what} {more}")
        assert "it belongs to the Debian cluster 15/main" in hosts[1].type("matriarch create 2>&1", may_fail=True)
        hosts[1].ask(f"DROP {what}")


def test_an_empty_cluster_may_be_stopped(hosts):
    assert "15/main is empty" in hosts[1].type("pg_ctlcluster 15 main stop && matriarch create --dry-run && pg_ctlcluster 15 main start")


def test_a_cluster_that_was_used_is_left_alone_whether_crashed_or_stopped(hosts):
    hosts[1].ask("CREATE TABLE kept AS SELECT 42 AS answer")
    for mode in ("immediate", "fast"):
        hosts[1].type(f"pg_ctlcluster 15 main stop -m {mode}; systemctl stop postgresql@15-main")
        assert "it belongs to the Debian cluster 15/main" in hosts[1].type("matriarch create 2>&1", may_fail=True)
        hosts[1].type("pg_ctlcluster 15 main start")


def test_the_token_is_still_good_by_any_name_and_beside_that_cluster(hosts, join):
    hosts[1].type("echo 10.0.0.1 first.example.org >> /etc/hosts")
    hosts[1].type("matriarch join first.example.org --port 5433 --bin-dir /usr/lib/postgresql/15/bin/", MATRIARCH_TOKEN=join.split()[-1] + "\r\n")
    until(lambda: streams(hosts[0], 1), 10, "the standby streams")
    assert hosts[1].ask("SELECT answer FROM kept") == "42"


def test_names_reach_new_nodes_and_renewed_certificates(hosts):
    before = names_of(hosts[1])
    assert {"db.example.org", "db2.example.org", "db2", "10.0.0.2"} <= before and "db1" not in before
    hosts[1].change("/etc/matriarch/main.yml", ("\nmatriarch:\n", "\nmatriarch:\n  vip: {address: 10.0.0.100/24, interface: eth0}\n"))
    hosts[1].type("matriarch tls renew --tls-name app && matriarch tls renew")
    assert names_of(hosts[1]) == before | {"app", "10.0.0.100"}
