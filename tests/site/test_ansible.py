"""packaging/ansible as docs/automation.md says, by Debian's ansible-core over ssh, from hosts without any of the programs."""
import json
import re
import shutil
import subprocess

import pytest
from base_system import PROJECT, download, download_for, run
from hosts import Site
from manual import blocks, within

PAGE = (PROJECT / "docs/automation.md").read_text()
[SET_UP, PATCH_NIGHT] = [line for block in blocks("docs/automation.md", "Then run the playbooks", "\n#") for line in block]
PASSWORD, PASSPHRASE = "it's ª $ecret\u00a0{pass}", "pass'phrase-of-$the-backups"
VARIABLES = {"vault_shop_password": PASSWORD, "matriarch_update_cache": False, "matriarch_settings": {"postgresql.parameters.work_mem": "8MB"},
             "matriarch_backup_environment": {"MATRIARCHCTL_BACKUP_PASSPHRASE": PASSPHRASE}, "matriarch_backup_options": {"process-max": 2},
             "matriarch_hba_absent": ["host all nobody all reject"]}


@pytest.fixture(scope="module")
def bare():
    """Its hosts have sshd, sudo and Python, and know each other's key."""
    with Site() as site:
        root, [package] = site.layers[0], (PROJECT / "build/packages").glob("matriarch_*.deb")
        shutil.copytree(PROJECT / "packaging/ansible", site.shared / "ansible")
        shutil.copy(package, site.shared / "matriarch.deb")
        download_for(root, package)
        download(root, "ansible-core, openssh-server, python3-apt, sudo")
        run("chroot", root, "apt-get", "install", "-qq", "--download-only", "--reinstall", "pgbackrest", "pgbouncer")
        [image] = site.begin("image")
        image.type("apt-get purge -qq pgbackrest pgbouncer && apt-get install -qq --no-install-recommends openssh-server python3-apt sudo", quiet=True)
        image.type("ssh-keygen -qN '' -t ed25519 -f /root/.ssh/id_ed25519 && cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys"
                   " && echo '*' $(cat /etc/ssh/ssh_host_ed25519_key.pub) > /root/.ssh/known_hosts && install -d -o postgres -g postgres /mnt/nfs/backups")
        site.add_layer(image)
        yield site


@pytest.fixture(scope="module")
def app(bare):
    app, *_ = bare.begin("app", "db1", "db2", "db3")
    app.type("apt-get install -qq --no-install-recommends ansible-core && cp -r /src/ansible /src/matriarch.deb /root", quiet=True)
    app.write("/root/ansible/inventory.yml", re.search(r"```yaml\n(.*?)```", PAGE, re.S)[1])
    app.write("/root/ansible/group_vars/all.json", json.dumps(VARIABLES))
    return app


def start(app, command):
    return subprocess.Popen(app.shell(f"cd /root/ansible && {command} -vvv > /root/said 2>&1", ANSIBLE_PIPELINING="1"), stdin=subprocess.DEVNULL)


def said_by(app, playbook, exit_code=0):
    code, said = playbook.wait(900), app.read("/root/said")
    assert code == exit_code, "\n".join(re.findall(r"(?ms)^(?:fatal|failed|ERROR).{,1500}", said))
    return said


def changes_by(app, playbook):
    """How many it has made. No secret may show."""
    said = said_by(app, playbook)
    login = re.findall(r"(?m)password: ['\"]?([^'\"\n]{12,})", member(app, "db1").type("cat /etc/matriarch/main.yml", quiet=True))
    assert login and not [secret for secret in ("$ecret", "phrase-of", "SCRAM-SHA-256$", *login) if secret in said] and not re.search(r"\bM1[\w-]{72}", said)
    return sum(map(int, re.findall(r"changed=(\d+)", said.partition("PLAY RECAP")[2])))


def member(app, name):
    return next(host for host in app.site.hosts if host.name == name)


def members(app):
    return {row["Member"]: row for row in json.loads(member(app, "db1").type("matriarch list --format json"))}


def shop(app, statement, password=PASSWORD, **options):
    return app.type(f"psql -Atc '{statement}' 'host=app port=6432 user=shop dbname=shop'", PGPASSWORD=password, **options).strip()


def test_it_passes_ansible_lint():
    run("ansible-lint", "--offline", "--strict", cwd=PROJECT / "packaging/ansible", stdin=subprocess.DEVNULL)


def test_no_cluster_is_made_while_a_member_is_silent(app):
    silent = member(app, "db3")
    silent.type("systemctl stop ssh")
    assert "the cluster may already exist on: db3" in said_by(app, start(app, f"{SET_UP} --limit db1"), exit_code=2)
    assert not member(app, "db1").type("ls /etc/matriarch")
    silent.type("systemctl start ssh")


def test_it_builds_a_cluster_with_backups_and_pgbouncer(app):
    assert changes_by(app, start(app, SET_UP)) > 0
    db1 = member(app, "db1")
    assert sorted(row["State"] for row in members(app).values()) == ["running", "streaming", "streaming"]
    shop(app, "CREATE TABLE orders AS SELECT generate_series(1, 100)")
    assert "PgBouncer" in app.type("matriarch route console 'SHOW VERSION'")
    assert shop(app, "SHOW work_mem") == "8MB" and "hostssl shop shop" in db1.type("matriarch hba list")
    assert len(json.loads(db1.type("matriarch backup list --json"))["backups"]) == 1 and PASSPHRASE in db1.read("/etc/pgbackrest.conf")


def test_the_lines_of_pg_hba_count_and_a_blank_password_is_refused(app):
    login = "psql -Atc 'SELECT 1' 'host=db1 user=shop dbname={}' 2>&1"
    assert app.type(login.format("shop"), PGPASSWORD=PASSWORD) == "1\n"
    assert "pg_hba.conf rejects" in app.type(login.format("postgres"), PGPASSWORD=PASSWORD, may_fail=True)
    blank = start(app, f"""{SET_UP} -e '{{"matriarch_users": [{{"name": "blank", "password": null}}]}}'""")
    assert "blank needs a password" in said_by(app, blank, exit_code=2)


def test_no_line_of_pg_hba_comes_into_force_before_those_above_it(app):
    def run_with(*lines):
        app.write("/root/lines.json", json.dumps({"matriarch_hba": lines}))
        return start(app, f"{SET_UP} --limit db1 -e @/root/lines.json")
    db1, allowed, rejected = member(app, "db1"), "hostssl all other 10.0.0.0/24 scram-sha-256", "host all other all reject"
    said_by(app, run_with(allowed.replace("/24", "/33"), rejected), exit_code=2)
    assert rejected not in db1.type("matriarch hba list")
    between = allowed.replace("10.0.0.0", "10.0.1.0")
    said_by(app, run_with(allowed, rejected))
    said_by(app, run_with(allowed, between, rejected))
    listed = db1.type("matriarch hba list")
    assert listed.index(allowed) < listed.index(between) < listed.index(rejected) < listed.index("hostssl all all all")


def test_the_second_run_changes_nothing(app):
    assert changes_by(app, start(app, SET_UP)) == 0


def test_it_replaces_a_host_and_changes_a_password(app):
    member(app, "db3").destroy()
    [new] = app.site.begin("db4")
    app.change("/root/ansible/inventory.yml", ("db3:", "db4: {matriarch_replaces: db3}"))
    app.write("/root/ansible/group_vars/all.json", json.dumps(VARIABLES | {"vault_shop_password": "another $ecret"}))
    assert changes_by(app, start(app, SET_UP)) > 0
    assert set(members(app)) == {"db1", "db2", "db4"} and new.type("runuser -u postgres -- psql shop -Atc 'SELECT count(*) FROM orders'") == "100\n"
    assert shop(app, "SELECT 1", "another $ecret") == "1" and not shop(app, "SELECT 1", may_fail=True)
    new.type("matriarch wait --for protected")
    assert changes_by(app, start(app, SET_UP)) == 0


def test_the_patch_night_moves_the_primary_once(app):
    timeline, booted = members(app)["db1"]["TL"], []
    # The hosts have no network from which to fetch upgrades.
    for host in app.site.hosts:
        host.type("apt-mark hold $(apt list --upgradable 2>/dev/null | grep / | cut -d/ -f1) bash", quiet=True)
    playbook = start(app, PATCH_NIGHT)
    while playbook.poll() is None:
        for host in within(2, lambda: [host for host in app.site.hosts if host.nspawn.poll() is not None]):
            host.cut_power()
            app.site.boot([host])
            booted.append(host.name)
    changes_by(app, playbook)
    assert sorted(booted) == ["db1", "db2", "db4"] and {row["TL"] for row in members(app).values()} == {timeline + 1}
    assert shop(app, "SELECT count(*) FROM orders", "another $ecret") == "100"
