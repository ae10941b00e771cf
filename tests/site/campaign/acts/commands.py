"""The operator's commands, as the manual has them. The long ones are in operations.py."""
import shlex
import time

import yaml
from manual import until, within

from campaign.acts import ANY, MEMBERS, STANDBYS, Kind, act
from campaign.acts.faults import has_router, shut_down, struck
from campaign.scene import Refused
from campaign.stage import FILE, SERVICE, Finding, Remedy
from campaign.status import WRITES_CONTINUE

OF_THE_HOST = ("Tablespace", "Mount", "KeyOfRoot", "OwnFiles", "AlteredSystem", "BaseConfiguration", "ForeignConfiguration", "RemovedLogins")


def has_plain_hosts(layout):
    """All that a member has can be copied from another."""
    return not any(trait.startswith(OF_THE_HOST) for trait in layout.traits)


def has_embedded_store(layout):
    return layout.store == "embedded"


def without(scene, host):
    """That standby is about to be away: commits may have to wait for it."""
    if not scene.stage.ask(f"what-if {host.name}=down").get("writes", "").startswith(WRITES_CONTINUE):
        scene.void("writes")


def hand_over(scene, how, to, at=None):
    scene.type(f"matriarch {how} --candidate {to.name} --force", at)
    scene.claim(how, lambda: to.ask("SELECT pg_is_in_recovery()", may_fail=True, quiet=True) == "f", f"{to.name} is no primary")


def started_at(host):
    return host.ask("SELECT pg_postmaster_start_time()", may_fail=True, quiet=True)


@act(Kind.COMMAND, 5, ("switchover",), to=STANDBYS, at=MEMBERS)
def switchover(scene, to, at):
    hand_over(scene, "switchover", to, at)


@act(Kind.COMMAND, 1, ("switchover", "flush"), ending=("due", "flushed"))
def scheduled_switchover(scene, ending):
    scene.type(f"matriarch switchover --force --scheduled $(date -Iseconds -d '{6 if ending == 'due' else 600} sec')")
    if ending == "flushed":
        scene.type("matriarch flush main switchover --force")
    else:
        time.sleep(8)


@act(Kind.COMMAND, 1.5, ("failover",), to=STANDBYS)
def failover(scene, to):
    scene.void("commits", "consumers", "subscriptions")
    hand_over(scene, "failover", to)


@act(Kind.COMMAND, 2, ("restart",), on=MEMBERS)
def restart(scene, on):
    without(scene, on)
    before = started_at(on)
    scene.type(f"matriarch restart main {on.name} --force")
    scene.claim("restart", lambda: started_at(on) not in (before, ""), f"no new server answers on {on.name}")


@act(Kind.COMMAND, 3, on=ANY)
def restart_service(scene, on):
    if on.name != scene.before.leader:
        without(scene, on)
    scene.type(f"systemctl restart {SERVICE}", on)


@act(Kind.COMMAND, 1.5, on=STANDBYS)
def patch_and_switch_over(scene, on):
    """A script that waits for what the manual says, and not a second more."""
    without(scene, on)
    scene.type(f"systemctl restart {SERVICE} && matriarch wait --for streaming=all", on)
    hand_over(scene, "switchover", on, on)


@act(Kind.COMMAND, 1.5, ("rolling-restart", "upgrade-minor"), how=("rolling-restart", "rolling-restart", "upgrade-minor"), at=MEMBERS)
def restart_all(scene, how, at):
    """The hosts have no newer minor version, so `upgrade-minor` finds nothing to do."""
    installed = f" --to $(/usr/lib/postgresql/{scene.cluster.version}/bin/postgres --version | cut -d' ' -f3)"
    scene.type(f"matriarch {how} --force" + installed * (how == "upgrade-minor"), at)


@act(Kind.COMMAND, 0.7, ("operation",))
def interrupt_rolling_restart(scene):
    host = scene.stage.well_member()
    scene.type("systemd-run -q matriarch rolling-restart --force", host)
    if not within(10, lambda: scene.stage.status().document.get("operation"), every_s=0.2):
        raise Refused("no operation is under way")
    scene.type("matriarch operation stop", host)
    scene.harm()


@act(Kind.COMMAND, 1, ("reload",))
def reload(scene):
    scene.type("matriarch reload main --force")


@act(Kind.COMMAND, 1.5, ("edit-config", "config rollback"), parameter=("work_mem", "max_connections", "shared_buffers"), value=(1, 2), ending=("kept", "rolled-back"))
def change_parameter(scene, parameter, value, ending):
    values = {"work_mem": ("5MB", "9MB"), "max_connections": (120, 180), "shared_buffers": ("64MB", "160MB")}[parameter]
    scene.type(f"matriarch edit-config --force -p {parameter}={values[value - 1]}")
    if ending == "rolled-back":
        time.sleep(1)
        scene.type("matriarch config rollback --force")
    elif parameter != "work_mem":
        scene.harm()
    time.sleep(2)


@act(Kind.COMMAND, 1, ("edit-config",), key=("failsafe_mode", "matriarch.failover.takeover", "synchronous_mode_strict"), seconds=(1, 5))
def toggle(scene, key, seconds):
    """And back."""
    value = scene.stage.ask("show-config")
    for name in key.split("."):
        value = (value or {}).get(name)
    scene.type(f"matriarch edit-config --force -s {key}={str(not value).lower()}")
    time.sleep(seconds)
    back = f"matriarch edit-config --force -s {key}={str(bool(value)).lower()}"
    until(lambda: scene.stage.type(scene.stage.well_member(), back).code == 0, 90, "it is set back", every_s=2)


@act(Kind.COMMAND, 1, ("pause", "resume"), seconds=(1, 8))
def pause(scene, seconds):
    scene.type("matriarch pause --wait")
    time.sleep(seconds)
    scene.type("matriarch resume --wait")


@act(Kind.COMMAND, 0.7, ("pause", "maintenance"), what=("pause", "maintenance"), on=STANDBYS)
def forget_to_end(scene, what, on):
    scene.type("matriarch pause --wait" if what == "pause" else f"matriarch maintenance {on.name} on")
    scene.harm()


@act(Kind.COMMAND, 2, ("drain",), on=ANY)
def drain_and_reboot(scene, on):
    scene.type("matriarch drain --timeout 40s", on, may_refuse=scene.layout.mode == "strict" and scene.layout.members == 2)
    with struck(scene, on):
        shut_down(scene, on)
    if on in scene.cluster.witnesses:
        scene.type("matriarch drain --end", on)


@act(Kind.COMMAND, 1.5, ("reinit",), on=STANDBYS, source=("backup", "leader"))
def reinit(scene, on, source):
    without(scene, on)
    scene.stage.copied_anew.add(on.name)
    scene.type(f"matriarch reinit main {on.name} --force --wait --timeout 120s" + " --from-leader" * (source == "leader"))
    scene.claim("reinit", lambda: started_at(on), f"no server answers on {on.name}")


@act(Kind.COMMAND, 1, ("tls",), on=ANY)
def renew_certificate(scene, on):
    scene.type("matriarch tls renew", on)


@act(Kind.COMMAND, 1.5, ("rotate-password",), needs=lambda layout: "standby-cluster" not in layout.residents, user=("superuser", "replication", "rewind"), at=MEMBERS)
def rotate_password(scene, user, at):
    scene.type(f"matriarch rotate-password {user} --force", at)


@act(Kind.COMMAND, 1, ("hba",), at=MEMBERS)
def add_hba_line(scene, at):
    line = "'hostssl reports reports 10.9.0.0/16 scram-sha-256'"
    scene.type(f"matriarch hba add --force {line}", at)
    scene.type(f"matriarch hba remove --force {line}", at)


@act(Kind.COMMAND, 1, ("hba",), needs=lambda layout: "RemovedLogins" not in layout.traits)
def narrow_hba(scene):
    """From everybody to the users that the site knows of. Whoever else is needed, the command has to name."""
    wide = "'hostssl all all all scram-sha-256'"
    for users in ("app,worker,intern,analyst,capture,postgres", "rewinder", "matriarch_pgbouncer"):
        scene.type(f"matriarch hba add --force 'hostssl all {users} all scram-sha-256'")
    if scene.stage.type(scene.stage.well_member(), f"matriarch hba remove --force {wide}").code == 0:
        scene.stage.remedies.append(Remedy("let everybody in again", lambda: scene.stage.type(scene.stage.well_member(), f"matriarch hba add --force {wide}")))


@act(Kind.COMMAND, 1.5, ("route",), needs=has_router, how=("again", "anew"))
def route(scene, how):
    for router in scene.stage.routers():
        if how == "anew":
            scene.type(f"matriarch route {router} --remove", scene.stage.app)
        until(lambda: scene.stage.type(scene.stage.app, f"matriarch route {router}").code == 0, 120, f"{router} is set up", every_s=3)


@act(Kind.COMMAND, 1, ("route",), on=MEMBERS, trusted=("address", "address", "samehost"))
def route_on_a_member(scene, on, trusted):
    """Whose pg_hba trusts the host's own address, for its scripts."""
    line = f"'host all postgres {on.address + '/32' if trusted == 'address' else trusted} trust'"

    def undo():
        scene.stage.type(on, "matriarch route haproxy --remove")
        scene.stage.type(on, f"matriarch hba remove --force {line}")
    scene.type(f"matriarch hba add --force --first {line}")
    scene.harm("remove that router, and the line", undo)
    scene.stage.type(on, "matriarch route haproxy")


@act(Kind.COMMAND, 0.5, ("generate",), what=("haproxy", "pgbouncer", "prometheus-alerts"))
def generate(scene, what):
    scene.type(f"matriarch generate {what} --output /root/generated" + ("" if what == "prometheus-alerts" else " --risk-bypassing-hba"))


@act(Kind.COMMAND, 1, ("backup now", "backup due"), command=("now", "due"))
def back_up(scene, command):
    scene.type(f"matriarch backup {command}")


@act(Kind.COMMAND, 1.5, ("store move",), needs=lambda layout: not layout.has_witness, via=("embedded", "etcd3", "consul"))
def move_store(scene, via):
    """There and back."""
    stage, home = scene.stage, scene.layout.store
    if via == home:
        via = "etcd3" if home == "embedded" else "embedded"
    here = stage.status().document.get("store", {}).get("kind", "")
    for store in [via, home] if here.startswith(home[:4]) else [home]:
        scene.type(stage.move_to(store))


@act(Kind.COMMAND, 0.7, ("store snapshot", "store restore"), needs=has_embedded_store, needs_ok=True)
def snapshot_and_restore_store(scene):
    host = scene.stage.well_member()
    scene.type("matriarch store snapshot /root/keys " + scene.stage.option("store snapshot", "--overwrite", earlier="--force"), host)
    scene.type("matriarch store restore /root/keys --force", host)


@act(Kind.BY_HAND, 0.7, ("store remove",), needs=has_embedded_store, needs_ok=True, on=STANDBYS)
def replace_disk_of_store(scene, on):
    scene.void("writes")
    scene.type(f"systemctl stop {SERVICE}", on)
    with struck(scene, on):
        within(30, lambda: scene.stage.type(scene.stage.well_member(), f"matriarch store remove {on.name} --force").code == 0, every_s=3)
    scene.by_hand(on, f"rm -r /var/lib/matriarch/main && systemctl start {SERVICE}")


@act(Kind.BY_HAND, 0.5, ("store recover",), needs=has_embedded_store, needs_ok=True)
def recover_store(scene):
    """docs/consensus-store.md, "Recovering from a permanent loss of quorum". The primary is left, and the others come back without their consensus directories."""
    primary = scene.host("primary")
    others = [host for host in scene.stage.nodes if host is not primary]
    scene.void("writes", "commits", "consumers", "subscriptions")
    for host in others:
        scene.by_hand(host, f"systemctl -q disable {SERVICE}")
    for host in others:
        host.cut_power()
    scene.harm()
    try:
        scene.type(f"systemctl stop {SERVICE} && runuser -u postgres -- matriarch -c {FILE} store recover --force", primary)
        scene.stage.tally.commands.add("store recover")
    finally:
        scene.type(f"systemctl start {SERVICE}", primary)
        scene.stage.site.boot(others)
        for host in others:
            scene.by_hand(host, f"rm -r /var/lib/matriarch/main && systemctl -q enable --now {SERVICE}")


@act(Kind.BY_HAND, 1.5, ("leave", "member", "invite", "join"), needs=has_plain_hosts, needs_ok=True, on=STANDBYS, how=("leave", "remove", "replace"))
def rebuild_member(scene, on, how):
    """docs/members.md. Its host is used again, without its data."""
    scene.void("writes")
    scene.stage.copied_anew.add(on.name)
    if how != "leave":
        scene.type(f"systemctl stop {SERVICE}", on)
    with struck(scene, on):
        scene.type("matriarch leave --force " + scene.stage.option("leave", "--skip-cluster-checks") * (how != "leave"), on)
        if how == "remove":
            within(40, lambda: scene.stage.type(scene.stage.well_member(), f"matriarch member remove {on.name} --force").code == 0, every_s=3)
        scene.by_hand(on, f"rm -rf {scene.cluster.data}")
        line = scene.type("matriarch invite").strip().splitlines()[-1].strip()
        line += f" --bin-dir /usr/lib/postgresql/{scene.cluster.version}/bin --data-dir {scene.cluster.data}"

        def joins():
            said = scene.stage.type(on, line + " --replace" * (how == "replace"))
            return (scene.stage.type(on, line) if "join without --replace" in said.text else said).code == 0
        if not within(40, joins, every_s=5):
            raise Finding("a member cannot be made anew", f"`join` fails on {on.name} after '{how}'")


@act(Kind.BY_HAND, 0.5, ("demote-cluster", "promote-cluster"), needs=lambda layout: "standby-cluster" in layout.residents, needs_ok=True)
def move_to_second_site_and_back(scene):
    """docs/disaster-recovery.md: no acknowledged commit is lost."""
    second, addresses = scene.residents.copies["standby-cluster"], ",".join(host.address for host in scene.cluster.hosts)
    login = yaml.safe_load(scene.host("primary").read(FILE))["postgresql"]["authentication"]
    if not within(30, second.streams) or login != yaml.safe_load(second.host.read(FILE))["postgresql"]["authentication"]:
        second.begin_anew()
    scene.void("writes", "consumers", "subscriptions")
    scene.harm()
    scene.type(f"matriarch demote-cluster --host {second.host.address} --port 5432 --primary-slot-name first_site --force")
    scene.type("matriarch promote-cluster --force", second.host)
    time.sleep(5)
    scene.type(f"matriarch demote-cluster --host {shlex.quote(addresses)} --port 5432 --primary-slot-name {second.SLOT} --force", second.host)
    scene.type("matriarch promote-cluster --force")
