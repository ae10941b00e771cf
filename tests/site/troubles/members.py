"""Hosts that are lost, removed and replaced."""
import re

from manual import until

from troubles import DATA, NOT_AT_A_SITE, SERVICE, trouble

NOT_AT_A_SITE["never_synchronous"] = "join refuses such a name; tests/unit/ctl"


def join_anew(scene, host, options=""):
    host.type(f"rm -r {DATA}")
    return host.type(f"{scene.primary.type('matriarch invite').strip()} {options}")


@trouble("member_lost")
def service_stopped(scene):
    scene.standby.type(f"systemctl stop {SERVICE}")
    found = yield
    scene.follow(found["member_lost"])


@trouble("member_lost")
def removed_host_boots(scene):
    host = scene.standby
    host.cut_power()
    found = yield
    until(lambda: "Would" in scene.primary.type(f"matriarch member remove {host.name} --dry-run", may_fail=True), 30, "its store is missed, too")
    scene.follow(found["member_lost"], step=1)
    scene.cluster.site.boot([host])
    until(lambda: "failed" in host.type(f"systemctl is-active {SERVICE}", may_fail=True, quiet=True), 60, "its service has given up")
    assert len(re.findall("and will (not start|stay stopped)", host.journal())) == 1  # said by the agent, or by the store
    host.type("matriarch leave --force --skip-cluster-checks")
    join_anew(scene, host)


@trouble("member_lost")
def host_replaced(scene):
    host = scene.standby

    def lose():
        host.type(f"systemctl stop {SERVICE} && matriarch leave --force --skip-cluster-checks")

    lose()
    yield
    assert f"the lost member {host.name}" in join_anew(scene, host, f"--name spare --replace {host.name}")
    scene.primary.type("matriarch wait --for verdict=ok")
    lose()
    assert "the lost member spare" in join_anew(scene, host, "--name spare --replace")
    scene.primary.type("matriarch wait --for verdict=ok")
    host.type("matriarch leave --force")  # leaves no row
    join_anew(scene, host)


@trouble("store_few_voters")
def third_host_leaves(scene):
    scene.standby.type("matriarch leave --force")
    yield
    until(lambda: scene.standby.name not in scene.primary.type("matriarch list", quiet=True), 20, "its key has expired")
    join_anew(scene, scene.standby)


@trouble("store_member_silent")
def fourth_member_is_lost(scene):
    [host] = scene.cluster.site.begin("db4")
    host.type(f"{scene.primary.type('matriarch invite').strip()} --witness")
    until(lambda: "db4" in scene.primary.type("matriarch store status", may_fail=True), 30, "it is let in")
    host.destroy()
    found = yield
    assert "db4" in scene.follow(found["store_member_silent"], "|| true")
    scene.primary.type("matriarch member remove db4 --force")
