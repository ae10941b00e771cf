"""What a script may rely on (docs/automation.md), for every row of the table of commands."""
import json
import subprocess

import pytest
from manual import join_lines, until

# What a command needs to have work to do. The host is a standby's.
WORDS = {
    "create": "", "join": "db1 --token {token}", "member": "remove nobody", "route": "haproxy", "tls": "renew", "query": "-c 'SELECT 1'",
    "failover": "--candidate {standby}", "restart": "{standby}", "reinit": "{standby}", "maintenance": "{standby} on",
    "read-only": "{standby} on", "flush": "restart", "remove": "main",
    "upgrade-minor": "--to 15.99", "upgrade-major": "--to 29", "restore": "--to-name then", "backup setup": "--repo {repository} --option compress-level=1",
    "operation": "stop", "demote-cluster": "--host 10.0.0.99", "wait": "--for primary", "what-if": "{standby}=down",
    "store add": "10.0.0.99:7400", "store remove": "{standby}", "store move": "--to etcd3 --set hosts=10.0.0.99:2379", "store snapshot": "/root/another",
    "store restore": "/root/snapshot", "edit-config": "-p work_mem=7MB", "generate": "haproxy -o /etc/haproxy.generated",
    "hba": "add hostssl shop shop 10.0.0.0/24 scram-sha-256", "report": "-o /tmp/report.tar.gz",
    "import check": "--from 'host=db1 user=nobody'", "import start": "--from 'host=db1 user=nobody'"}
# These have nothing to work on here, and have to say so in a document.
REFUSED = {"upgrade-major", "operation", "promote-cluster", "demote-cluster", "resume", "store recover", "store force-new-cluster", "member", "site move", "site follow",
           "migrate check", "migrate move", "migrate back",  # test_migration.py has a host for these
           "import check", "import start", "import cut", "import back", "import finish"}
STATE = """matriarch show-config --json; matriarch history --json; matriarch store status --json | grep -o '"role": "[a-z]*"'
    matriarch operation; head -1 /var/lib/postgresql/*/main/postmaster.pid; ls /root /etc/systemd/system /etc/haproxy*
    cat /etc/matriarch/main.yml /etc/matriarch/main/* /etc/pgbackrest.conf /etc/pgbackrest/* /var/lib/postgresql/*/main/pg_hba.conf 2>&1 | md5sum"""


def ask(host, command):
    """The exit code, and the documents."""
    done = subprocess.run(host.shell(f"matriarch {command} --json"), input="secret\n", capture_output=True, text=True, timeout=180)
    print(f"# {command}: {done.returncode}\n{done.stdout[:300]}{done.stderr}")
    return done.returncode, [json.loads(line) for line in done.stdout.splitlines()]


def has_changed(host, command):
    code, [document] = ask(host, command)
    assert code == 0, document
    return document["changed"]


@pytest.fixture(scope="module")
def repository(cluster):
    cluster.type("install -d -o postgres -g postgres /mnt/nfs/backups")
    return "/mnt/nfs/backups"


def test_what_sets_something_up_can_be_repeated(cluster, repository):
    first, second, _ = cluster.hosts
    setup = f"backup setup --repo {repository} --force"
    assert [has_changed(first, setup), has_changed(first, setup), has_changed(first, f"{setup} --option process-max=2")] == [True, False, True]
    join = join_lines(cluster.said_by_create)[0].removeprefix("matriarch ")
    assert not has_changed(first, "create") and not has_changed(second, join)
    assert not has_changed(first, f"create --backup-repo {repository} --failover calm --locale C.UTF-8")
    for other in "create other", "create --port 5433", "create --locale C", "create --failover fast", f"create --from-backup {repository}":
        code, [document] = ask(first, other)
        assert code == 1 and "this host already has a node" in document["error"]
    standby = cluster.synchronous_standby()
    standby.type("systemctl disable --now matriarch@main")
    assert has_changed(standby, join)
    cluster.settle()


def test_every_command_has_a_document_and_a_dry_run_changes_nothing(cluster, repository):
    primary, standby = cluster.settle(), cluster.synchronous_standby()
    primary.ask("SELECT pg_create_restore_point('then'), pg_switch_wal()")
    standby.type("matriarch edit-config --force -p work_mem=5MB && matriarch store snapshot /root/snapshot")
    until(lambda: "No operation" in standby.type("matriarch operation"), 20, "the last one is cleared away")
    values = {"token": join_lines(cluster.said_by_create)[0].split()[-1], "standby": standby.name, "repository": repository}

    def state():
        return [host.type(STATE, quiet=True) for host in cluster.hosts]
    before, wrong = state(), {}
    _, [table] = ask(standby, "commands")
    assert set(WORDS) | REFUSED <= {row["name"] for row in table}
    for row in table:
        name = row["name"]
        code, documents = ask(standby, f"{name} {WORDS.get(name, '').format(**values)}{' --dry-run' * row['changes']}")
        if name in REFUSED:
            is_right = code == 1 and documents[0]["ok"] is False and documents[0]["error"]
        else:
            is_right = (code == 0 or code == 1 and name in ("status", "doctor", "why-no-leader")) and (len(documents) == 1 or name in ("events", "logs"))
        if not is_right:
            wrong[name] = code, documents
        assert not row["changes"] or state() == before, name
    assert not wrong


def test_a_cluster_gets_the_locale_and_encoding_that_it_is_given(site):
    [host] = site.begin("db9")
    code, [document] = ask(host, "create --locale C.UTF-8 --encoding LATIN1")
    assert code == 1 and "initdb rejected" in document["error"] and not host.type("ls /etc/matriarch/*.yml", may_fail=True)
    assert has_changed(host, "create --encoding LATIN1")
    assert host.ask("SELECT pg_encoding_to_char(encoding), datcollate FROM pg_database WHERE datname = 'postgres'") == "LATIN1|C"
