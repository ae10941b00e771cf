"""One member's server, disk and files, and the configuration."""
import json

import yaml

from troubles import DATA, FILE, NOT_AT_A_SITE, SERVICE, trouble

NOT_AT_A_SITE.update({
    "mixed_versions": "the hosts have one version of PostgreSQL; tests/unit/ctl",
    "not_compared": "lasts only between a promotion and the first login there; tests/unit/ctl",
    "database_closed": "the primary hands over before `status` is asked; the campaign's `missing-locale`",
    "cannot_fork": "the primary hands over before `status` is asked; tests/cluster/failover/test_ailing_hosts.py",
    "lock_queue": "it needs clients that wait: tests/cluster/monitoring/test_top.py",
    "old_transaction": "the same",
    "transaction_ids_old": "the age stays in the catalog: tests/cluster/failover/test_unfit.py",
    "transaction_ids_used_up": "the same",
    "commit_fails": "it follows from a cause that has its own check",
    "repeated_crashes": "it lasts ten minutes: tests/cluster/failover/test_unfit.py",
})


def write_configuration(scene, **values):
    scene.write_key("config", json.dumps(yaml.safe_load(scene.primary.type("matriarch show-config")) | values))


@trouble("configuration_refused")
def unreadable_ttl(scene):
    write_configuration(scene, ttl="soon")
    found = yield
    scene.follow(found["configuration_refused"], "--force -s ttl=12")


@trouble("configuration_doubtful")
def unreadable_count(scene):
    write_configuration(scene, synchronous_node_count="some")
    found = yield
    scene.follow(found["configuration_doubtful"], "--force -s synchronous_node_count=null")


@trouble("command_ignored")
def locked_commands(scene):
    with scene.file_changed(scene.standby, lambda settings: settings.setdefault("matriarch", {}).update(lock_commands=True)):
        yield


@trouble("pending_restart")
def larger_buffers(scene):
    scene.configure("-p shared_buffers=100MB")
    found = yield
    assert "shared_buffers" in found["pending_restart"]["text"]
    scene.follow(found["pending_restart"])


@trouble("setting_refused")
def unknown_time_zone(scene):
    """In a node's own file: `edit-config` would refuse it."""
    with scene.file_changed(scene.standby, lambda settings: settings["postgresql"].setdefault("parameters", {}).update(log_timezone="Atlantis")):
        yield


@trouble("member_not_running")
def open_data_directory(scene):
    scene.standby.type(f"chmod 0 {DATA}/pg_wal && kill -QUIT $(head -1 {DATA}/postmaster.pid)")
    yield
    scene.standby.type(f"chmod 700 {DATA}/pg_wal")


@trouble("no_connections")
def postmaster_hangs(scene):
    scene.configure("-s matriarch.health.unresponsive_after=120")
    scene.primary.type(f"kill -STOP $(head -1 {DATA}/postmaster.pid)")
    yield
    scene.primary.type(f"kill -CONT $(head -1 {DATA}/postmaster.pid)")
    scene.primary.type("matriarch wait --for verdict=ok")
    scene.configure("-s matriarch.health.unresponsive_after=null")


@trouble("agent_stuck")
def main_thread_hangs(scene):
    with scene.long_ttl():
        with scene.calls_delayed(scene.standby, "agent", "epoll_wait,epoll_pwait", "100s", threads=""):
            yield
            scene.standby.type("pkill -KILL -f 'matriarch [a]gent'")


@trouble("mixed_agents", command="doctor")
def other_version(scene):
    version = scene.standby.type("matriarch --version").split()[1]
    scene.standby.type(f"cp -p /usr/bin/matriarch /opt/matriarch && LC_ALL=C sed -i 's/{version}/9{version[1:]}/g' /opt/matriarch")
    with scene.service_changed(scene.standby, "BindReadOnlyPaths=/opt/matriarch:/usr/bin/matriarch"):
        yield


@trouble("system_identifiers_differ")
def data_of_another_cluster(scene):
    host, programs = scene.standby, "runuser -u postgres -- /usr/lib/postgresql/15/bin"
    password = yaml.safe_load(host.read(FILE))["postgresql"]["authentication"]["superuser"]["password"]
    host.write("/tmp/password", password)
    scene.primary.type("matriarch pause --wait")  # otherwise its agent ends at once
    host.type(f"{programs}/pg_ctl stop -D {DATA} && systemctl stop {SERVICE} && mv {DATA} {DATA}.own && {programs}/initdb -N --pwfile /tmp/password {DATA} && "
              f"cp -p {DATA}.own/*.conf {DATA}.own/standby.signal {DATA} && {programs}/pg_ctl start -l /dev/null -D {DATA} && systemctl start {SERVICE}")
    yield
    host.type(f"{programs}/pg_ctl stop -D {DATA} && systemctl stop {SERVICE} && rm -r {DATA} && mv {DATA}.own {DATA} && systemctl start {SERVICE}")
    scene.primary.type("matriarch resume --wait")


@trouble("watchdog_unusable")
def watchdog_without_device(scene):
    with scene.file_changed(scene.standby, lambda settings: settings.update(watchdog={"mode": "required", "device": "/dev/absent"})):
        yield


def filled_disk(host, free_mb):
    """pg_wal is on a small file system for a while."""
    wal = f"{DATA}/pg_wal"
    host.type(f"systemctl stop {SERVICE} && mount -t tmpfs -o size=2g none /mnt && mv {wal} /mnt && ln -s /mnt/pg_wal {wal} && systemctl start {SERVICE}")
    host.type(f"matriarch wait --for streaming={host.name} && fallocate -l $(($(df -m --output=avail /mnt | tail -1) - {free_mb}))M /mnt/filler")
    yield
    host.type("rm /mnt/filler && matriarch wait --for verdict=ok")
    host.type(f"systemctl stop {SERVICE} && rm {wal} && mv /mnt/pg_wal {wal} && umount /mnt && systemctl start {SERVICE}")


@trouble("replay_stands", "standby_unfit")
def stopped_replay(scene):
    startup = "$(pgrep -f '^postgres.*: startup')"
    scene.standby.type(f"kill -STOP {startup}")
    scene.primary.serve("writing", "psql -c 'SELECT txid_current()'", "postgres", again_after_s=1)
    yield
    scene.primary.type("systemctl -q disable --now writing")
    scene.standby.type(f"kill -CONT {startup}")


@trouble("disk_nearly_full")
def nearly_full_disk(scene):
    yield from filled_disk(scene.standby, 190)


@trouble("disk_trouble")
def full_disk(scene):
    yield from filled_disk(scene.standby, 5)


def dated_certificate(scene, check, ends):
    host = scene.standby
    host.write("/tmp/ca.cnf", "[ca]\ndefault_ca=it\n[it]\ndatabase=/tmp/index\nnew_certs_dir=/tmp\nrand_serial=yes\ndefault_md=sha256\n"
                              "copy_extensions=copy\npolicy=any\n[any]\ncommonName=supplied\n")
    host.type("cd /etc/matriarch/main && : > /tmp/index && openssl x509 -x509toreq -copy_extensions copy -in node.crt -key node.key -out /tmp/request && "
              "openssl ca -batch -notext -config /tmp/ca.cnf -cert authority.crt -keyfile authority.key -in /tmp/request -out dated.crt "
              f"-startdate 20200101000000Z -enddate $(date -u -d '{ends}' +%Y%m%d%H%M%SZ)")
    host.type(f"cd /etc/matriarch/main && cat dated.crt > node.crt && systemctl reload {SERVICE}")
    found = yield
    scene.follow(found[check])


@trouble("certificate_ends")
def certificate_ends_tomorrow(scene):
    yield from dated_certificate(scene, "certificate_ends", "tomorrow")


@trouble("certificate_ended")
def certificate_ended_yesterday(scene):
    yield from dated_certificate(scene, "certificate_ended", "yesterday")
