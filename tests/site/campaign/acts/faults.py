"""Faults that end by themselves. None is beyond those that docs/reference/faults.md answers."""
import time
from contextlib import contextmanager

from base_system import run
from manual import until, within

from campaign import bets
from campaign.acts import ANY, MEMBERS, Kind, act
from campaign.scene import Refused

LONG_S = 20  # longer than the lease, and than the patience with a disk
SECONDS = (1, 4, LONG_S, LONG_S)
PROCESSES = {"agent": "matriarch [a]gent", "store": "matriarch [s]tore", "guardian": "matriarch-[g]uardian", "postmaster": "bin/[p]ostgres -D",
             "backend": "postgres: .*[c]heckpointer", "wal-stream": "postgres: .*[w]al(sender|receiver)"}


@contextmanager
def struck(scene, *hosts):
    """One fault at a time for a host."""
    if any(scene.stage.unwell[host.name] for host in hosts):
        raise Refused("another fault has that host")
    names = [host.name for host in hosts]
    scene.stage.unwell.update(names)
    try:
        yield
    finally:
        scene.stage.unwell.subtract(names)


@contextmanager
def lost(scene, host, seconds):
    """Around the loss of a host, which then stays away. If that is for long, `status` has to win its bet."""
    is_a_bet = scene.is_alone and seconds == LONG_S
    if is_a_bet:
        scene.what_if[host.name] = scene.stage.ask(f"what-if {host.name}=down")
    yield
    began = time.monotonic()
    if is_a_bet:
        bets.outlast_loss_of(scene, host)
    time.sleep(max(0, began + seconds - time.monotonic()))


def shut_down(scene, host):
    """And boot again."""
    scene.stage.type(host, "systemctl poweroff")
    until(lambda: host.nspawn.poll() is not None, 150, f"{host.name} shuts down")
    host.sync()
    host.cut_power()
    scene.stage.site.boot([host])


@act(Kind.FAULT, 5, on=ANY, seconds=SECONDS)
def power_cut(scene, on, seconds):
    with struck(scene, on):
        with lost(scene, on, seconds):
            on.cut_power()
        scene.stage.site.boot([on])


@act(Kind.FAULT, 1.5, last=("primary", "next", "third"), seconds=(0, 4, LONG_S))
def power_cut_everywhere(scene, last, seconds):
    """One host comes back that much later."""
    late, nodes = scene.host(last), scene.stage.nodes
    with struck(scene, *nodes):
        for host in nodes:
            host.cut_power()
        scene.stage.site.boot([host for host in nodes if host is not late])
        time.sleep(seconds)
        scene.stage.site.boot([late])


@act(Kind.FAULT, 1.5, on=ANY)
def reboot(scene, on):
    with struck(scene, on):
        shut_down(scene, on)


@act(Kind.FAULT, 3, on=ANY, seconds=SECONDS)
def unplug(scene, on, seconds):
    others = [host for host in scene.stage.site.hosts if host is not on]
    with struck(scene, on):
        try:
            with lost(scene, on, seconds):
                scene.stage.drop(on.name, [pair for other in others for pair in ((on, other), (other, on))])
        finally:
            scene.stage.pass_again(on.name)


@act(Kind.FAULT, 4, on=ANY, of=("members", "members", "members", "one-member", "store"), ways=("both", "both", "out", "in"), seconds=SECONDS)
def cut_off(scene, on, of, ways, seconds):
    """Clients, consumers and publishers still reach it."""
    others = [host for host in scene.stage.nodes if host is not on]
    others = {"members": [*others, scene.stage.store_host], "one-member": others[:1], "store": [scene.stage.store_host]}[of]
    with struck(scene, on):
        scene.stage.drop(on.name, [(on, other) for other in others if ways != "in"] + [(other, on) for other in others if ways != "out"])
        try:
            time.sleep(seconds)
        finally:
            scene.stage.pass_again(on.name)


@act(Kind.FAULT, 5, on=MEMBERS, process=tuple(PROCESSES))
def kill(scene, on, process):
    with struck(scene, on):
        scene.stage.type(on, f"pkill -KILL -f '{PROCESSES[process]}'")


@act(Kind.FAULT, 3, on=MEMBERS, process=("agent", "agent", "store", "guardian", "postmaster", "wal-stream"), seconds=SECONDS)
def hang(scene, on, process, seconds):
    with struck(scene, on):
        scene.stage.type(on, f"pkill -STOP -f '{PROCESSES[process]}'")
        time.sleep(seconds)
        scene.stage.type(on, f"pkill -CONT -f '{PROCESSES[process]}'")


@act(Kind.FAULT, 1.5, on=ANY, seconds=(1, 2, 4))
def freeze(scene, on, seconds):
    """As in the move of a virtual machine, and for less than the lease."""
    with struck(scene, on):
        (on.cgroup / "cgroup.freeze").write_text("1")
        scene.stage.drop(on.name, [(other, on) for other in scene.stage.site.hosts])
        time.sleep(seconds)
        scene.stage.pass_again(on.name)
        (on.cgroup / "cgroup.freeze").write_text("0")


@act(Kind.FAULT, 1.5, on=MEMBERS, seconds=(4, LONG_S))
def hanging_disk(scene, on, seconds):
    with struck(scene, on):
        run("fsfreeze", "--freeze", on.disk)
        try:
            time.sleep(seconds)
        finally:
            run("fsfreeze", "--unfreeze", on.disk)


@act(Kind.FAULT, 1.5, on=MEMBERS, seconds=(4, LONG_S))
def full_disk(scene, on, seconds):
    with struck(scene, on):
        scene.stage.type(on, "fallocate --length 5G /var/tmp/dump")
        time.sleep(seconds)
        scene.by_hand(on, "rm /var/tmp/dump")


@act(Kind.FAULT, 1.5, needs=lambda layout: layout.store != "embedded", how=("restart", "hang"), seconds=SECONDS)
def store_outage(scene, how, seconds):
    host, units = scene.stage.store_host, " ".join(scene.stage.stores)
    with struck(scene, host):
        scene.type(f"systemctl stop {units}" if how == "restart" else f"systemctl kill -s STOP {units}", host)
        time.sleep(seconds)
        scene.type(f"systemctl start {units}" if how == "restart" else f"systemctl kill -s CONT {units}", host)


@act(Kind.FAULT, seconds=(4, LONG_S))
def repository_away(scene, seconds):
    scene.stage.site.nfs.chmod(0)
    try:
        scene.stage.sql(scene.host("primary"), "SELECT pg_switch_wal()")
        time.sleep(seconds)
    finally:
        scene.stage.site.nfs.chmod(0o755)


def has_router(layout):
    return bool({"pgbouncer", "haproxy"} & set(layout.routers))


@act(Kind.FAULT, 2, needs=has_router, process=("router", "follower"))
def kill_routers(scene, process):
    units = " ".join(f"matriarch-main-{router}{'-follower' * (process == 'follower')}" for router in scene.stage.routers())
    scene.stage.type(scene.stage.app, f"systemctl kill -s KILL {units}")


@act(Kind.FAULT, needs=lambda layout: has_router(layout) and "KnownByName" in layout.traits, seconds=(4, LONG_S))
def routers_start_without_names(scene, seconds):
    """The name server is away while their host boots."""
    app = scene.stage.app
    with struck(scene, app):
        names = app.read("/etc/hosts")
        app.write("/etc/hosts", "".join(line for line in names.splitlines(True) if " db" not in line))
        try:
            scene.stage.type(app, "systemctl restart 'matriarch-main-*'")
            time.sleep(seconds)
        finally:
            app.write("/etc/hosts", names)


@act(Kind.FAULT, 2, needs=lambda layout: bool({"subscriber", "feed"} & set(layout.residents)), seconds=(1, 4, LONG_S))
def restart_warehouse(scene, seconds):
    warehouse = scene.residents.warehouse
    with struck(scene, warehouse):
        scene.type("pg_ctlcluster 15 main stop", warehouse)
        time.sleep(seconds)
        scene.type("pg_ctlcluster 15 main start", warehouse)


@act(Kind.FAULT, needs=lambda layout: layout.mode == "async", megabytes=(5, 20))
def lose_primary_in_a_bulk_load(scene, megabytes):
    """Its last moment does not reach the standbys. If `status` has named a bound for the loss, that must hold."""
    primary, stage = scene.host("primary"), scene.stage
    with struck(scene, primary):
        scene.sql(primary, "DROP TABLE IF EXISTS written_in_bulk; CREATE TABLE written_in_bulk (note text); ALTER TABLE written_in_bulk ALTER note SET STORAGE EXTERNAL")
        time.sleep(1)
        stage.drop(primary.name, [(primary, other) for other in stage.site.hosts])
        said = stage.sql(primary, f"INSERT INTO written_in_bulk SELECT repeat('x', 1024 * 1024) FROM generate_series(1, {megabytes})")
        primary.cut_power()
        stage.pass_again(primary.name)
        successor = within(60, stage.primary)
        stage.site.boot([primary])
    bound = scene.before.most_bytes_lost
    if said.code == 0 and bound and successor and (megabytes - int(successor.ask("SELECT count(*) FROM written_in_bulk"))) * 2**20 > bound:
        raise bets.Finding("more is lost than was said", f"{megabytes} MB; status had said: {scene.before.sentence('commits')}")
