"""No primary, two of them, and no way to the next one."""
import json

from manual import until

from troubles import DATA, NOT_AT_A_SITE, SERVICE, trouble

NOT_AT_A_SITE.update({
    "store_takes_no_writes": "needs a store outside; tests/cluster",
    "store_etcd_api_2": "the same",
    "two_clusters": "cannot be mended by a step; tests/cluster/stores/test_store_commands.py",
    **dict.fromkeys(("store_ended", "store_disk_nearly_full"), "needs a small disk; tests/cluster/failover/test_silences.py"),
    **dict.fromkeys(("primary_port_closed", "commits_wait", "diverged"), "needs a switch that drops packets; tests/cluster/failover/test_silences.py"),
    "large_packets_lost": "the same; tests/cluster/failover/test_ailing_hosts.py",
    "site_misspelt": "needs sites; tests/unit/ctl",
    **dict.fromkeys(("site_missing", "sync_in_other_site", "site_loss"), "needs five hosts; tests/cluster/failover/test_sites.py"),
})


def pause(scene):
    scene.primary.type("matriarch pause --wait")


@trouble("paused", "sync_overridden")
def override_in_a_pause(scene):
    pause(scene)
    scene.primary.ask("ALTER SYSTEM SET synchronous_standby_names = ''")
    scene.primary.ask("SELECT pg_reload_conf()")
    found = yield
    scene.follow(found["sync_overridden"])
    scene.follow(found["paused"])


@trouble("two_primaries", "timeline_differs")
def promotion_by_hand(scene):
    pause(scene)
    scene.standby.ask("SELECT pg_promote()")
    yield
    scene.standby.type(f"runuser -u postgres -- /usr/lib/postgresql/15/bin/pg_ctl stop -m immediate -D {DATA}")
    scene.primary.type("matriarch resume --wait && matriarch switchover --force")


@trouble("no_leader_key", "no_sync_standby", "no_candidate")
def primary_lost_without_synchronous_standby(scene):
    def nosync(settings):
        settings["tags"] = {"nosync": True}
    with scene.file_changed(scene.standby, nosync), scene.file_changed(scene.synchronous, nosync):
        until(lambda: scene.primary.ask("SHOW synchronous_standby_names", quiet=True) == "", 30, "no standby is synchronous")
        scene.primary.cut_power()
        found = yield scene.standby
        scene.follow(found["no_leader_key"], "--force", step=1)
    scene.cluster.heal()


@trouble("no_takeover")
def too_many_changes(scene):
    scene.configure("-s matriarch.failover.backoff_after=1")
    scene.primary.type(f"matriarch switchover --force --candidate {scene.synchronous.name}")
    yield
    scene.configure("-s matriarch.failover.backoff_after=0")


@trouble("takeover_off", command="doctor")
def long_lease_without_takeover(scene):
    with scene.long_ttl():
        scene.configure("-s matriarch.failover.takeover=null")
        found = yield
        scene.follow(found["takeover_off"], "--force")


@trouble("commits_blocked")
def strict_without_standby(scene):
    def nosync(settings):
        settings["tags"] = {"nosync": True}
    scene.configure("-s synchronous_mode_strict=true")
    with scene.file_changed(scene.standby, nosync), scene.file_changed(scene.synchronous, nosync):
        yield
    scene.configure("-s synchronous_mode_strict=null")


@trouble("leader_without_member")
def leader_key_by_hand(scene):
    scene.write_key("leader", "nobody")
    yield
    scene.write_key("leader", None)


@trouble("leader_unreachable", "member_unreachable")
def wrong_addresses(scene):
    def elsewhere(settings):
        settings["restapi"]["connect_address"] = "127.0.0.1:9"
    with scene.file_changed(scene.primary, elsewhere), scene.file_changed(scene.standby, elsewhere):
        yield scene.synchronous


@trouble("leader_not_running", "leader_in_recovery")
def slow_scripts(scene):
    def slow(settings):
        settings["postgresql"] |= {"before_stop": "sleep 4", "pre_promote": "sleep 4"}
    with scene.file_changed(scene.primary, slow), scene.file_changed(scene.synchronous, slow):
        scene.primary.type("systemd-run matriarch switchover --force")
        found = yield
        assert "promote" in scene.follow(found["leader_in_recovery"])
        scene.cluster.settle()


@trouble("maintenance", "switchover_due")
def planned_work(scene):
    scene.primary.type(f"matriarch maintenance {scene.standby.name} on && matriarch switchover --force --scheduled $(date -Iseconds -d '30 min')")
    found = yield
    scene.follow(found["maintenance"])
    scene.follow(found["switchover_due"])


@trouble("store_voter_silent")
def stopped_service(scene):
    scene.standby.type(f"systemctl stop {SERVICE}")
    yield
    scene.standby.type(f"systemctl start {SERVICE}")


@trouble("member_without_store")
def store_process_hangs(scene):
    with scene.long_ttl():
        scene.standby.type("pkill -STOP -f 'matriarch [s]tore'")
        yield
        scene.standby.type("pkill -CONT -f 'matriarch [s]tore'")


@trouble("store_disk_slow")
def slow_disk_of_the_store(scene):
    with scene.long_ttl(), scene.calls_delayed(scene.standby, "store", "io_submit,fsync,fdatasync", "600ms"):
        for number in range(8):
            scene.configure(f"-p work_mem={5 + number}MB")
        yield scene.standby
    scene.configure("-p work_mem=null")
    scene.standby.type(f"systemctl restart {SERVICE}")  # as after a move to another disk


@trouble("store_unreachable", "failsafe_active")
def store_without_majority(scene):
    scene.configure("-s failsafe_mode=true")
    until(lambda: "db3" in scene.primary.type("curl -sk https://127.0.0.1:8008/failsafe", quiet=True), 30, "the members are listed")
    others = (scene.standby, scene.synchronous)
    for host in others:
        host.type("pkill -STOP -f 'matriarch [s]tore'")
    yield
    assert len(json.loads(scene.primary.type("matriarch status --json", may_fail=True, quiet=True))["members"]) == 3
    for host in others:
        host.type("pkill -CONT -f 'matriarch [s]tore'")
    scene.cluster.settle()
    scene.configure("-s failsafe_mode=null")
