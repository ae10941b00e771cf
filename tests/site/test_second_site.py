"""The life of a second site, by docs/disaster-recovery.md, with 50 ms between the two."""
import re
import time

import pytest
from day_two import FOR_OLDER_MINOR_VERSION, install, install_postgresql
from manual import until
from two_sites import TwoSites, causes, manual, promise, status

[MOVE], [PROMOTE], [FOLLOW] = manual("Planned switchover to the other site"), manual("Failing over to the DR site"), manual("Failback")


def set_up_backups(hosts, name):
    install(hosts, "pgbackrest", ("fetch-postgresql", "pgbackrest"), "usr/bin/pgbackrest")
    hosts[0].type(f"install -d -o postgres /mnt/nfs/{name}; matriarch backup setup --repo /mnt/nfs/{name} --force")


@pytest.fixture(scope="module")
def sites(site):
    both = TwoSites(site, before_second=lambda cluster: set_up_backups(cluster.hosts, "first"))
    both.start_writers()
    yield both
    both.close()


def test_each_site_shows_the_other(sites):
    assert "the other site (standby leader db4) is" in promise(sites.first[0])["text"]
    assert "at the other site. This site is" in promise(sites.second[0])["text"]
    assert not causes(sites.first[0]) and not causes(sites.second[0]), sites.screens()


def test_the_second_site_learns_what_changes_at_the_first(sites):
    primary, standby = sites.settle(), sites.second[2]
    primary.type("matriarch edit-config --force -p work_mem=9MB && matriarch hba add --force --first host all leaver all reject")
    until(lambda: standby.ask("SHOW work_mem") == "9MB" and "leaver" in standby.ask("SELECT user_name FROM pg_hba_file_rules"), 15, "both arrive")
    assert "change it there" in standby.type("matriarch edit-config --force -p work_mem=1MB 2>&1", may_fail=True)
    assert "change it there" in standby.type("matriarch hba add --force --first host all other all reject 2>&1", may_fail=True)
    primary.type("matriarch hba add --force host all by_ldap 10.9.0.0/16 ldap ldapserver=x ldapbasedn=y ldapbinddn=z ldapbindpasswd=open-sesame")
    until(lambda: "ldapbindpasswd=open-sesame" in standby.read("/var/lib/postgresql/15/main/pg_hba.conf"), 15, "the secret arrives")
    before = standby.read("/etc/matriarch/main.yml")
    primary.type("matriarch rotate-password --force")
    assert standby.read("/etc/matriarch/main.yml") != before
    primary.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
    sites.settle()


def test_the_second_site_is_ready_for_backups_before_it_leads(sites):
    set_up_backups(sites.second, "second")
    sites.settle()
    assert {host.ask("SHOW archive_mode") for host in sites.second} == {"on"}
    assert not causes(sites.second[0]), sites.screens()


def test_a_promotion_beside_the_primary_is_refused(sites):
    assert "--accept-loss" in sites.second[0].type(f"{PROMOTE} --force 2>&1", may_fail=True)
    assert len(sites.primaries()) == 1


def test_there_and_back(sites, record_property):
    for asked, wanted in ((sites.first[0], sites.second), (sites.first[1], sites.first)):
        sites.await_writes()
        began = time.time()
        assert "Success" in asked.type(MOVE, "y\n")
        primary = sites.settle()
        sites.await_writes()
        record_property(f"seconds without a commit, to {primary.name}", round(sites.longest_stop_since(began), 2))
        assert primary in wanted
        sites.check(primary)
        until(lambda: next(one for one in status(primary)["promises"] if one["name"] == "restore")["state"] == "kept", 90, sites.screens)


def test_a_restore_to_a_time_before_two_moves(sites):
    primary = sites.settle()
    for writer in sites.writers:
        writer.stop()
    primary.type("matriarch backup now")
    time.sleep(1.5)
    rows, moment = primary.ask("SELECT count(*) FROM near"), primary.ask("SELECT clock_timestamp()")
    for _ in range(2):
        primary.ask("INSERT INTO near SELECT max(number) + 1 FROM near")
        primary.type(MOVE, "y\n")
        primary = sites.settle()
    primary.type(f"matriarch restore --to '{moment}' --force --finish", limit_s=300)
    sites.settle()
    assert {host.ask("SELECT count(*) FROM near") for host in sites.hosts} == {rows}


def test_the_first_site_is_lost_and_comes_back(sites):
    primary = sites.settle()
    primary.ask("CREATE TABLE fates (name text); INSERT INTO fates VALUES ('arrived')")
    until(lambda: sites.second[2].ask("TABLE fates", may_fail=True) == "arrived", 10, "the row arrives")
    sites.connect(False)
    for _ in range(3):
        primary.ask("INSERT INTO fates VALUES ('stranded')")
    for host in sites.first:
        host.cut_power()
    sites.connect(True)
    until(lambda: "promote-cluster" in str(causes(sites.second[0]).get("other_site_silent")), 30, sites.screens)
    sites.second[0].type(PROMOTE, "y\n")
    [promoted] = sites.primaries()
    promoted.ask("INSERT INTO fates VALUES ('later')")

    others = [host for host in sites.first if host is not primary]
    sites.power_on(others)
    until(lambda: f"--without {primary.name}" in others[0].type(f"{FOLLOW} --force --dry-run 2>&1", may_fail=True), 60, sites.screens)
    sites.power_on([primary])
    until(lambda: "site_superseded" in causes(sites.first[0]) and "stranded" in primary.ask("TABLE fates", may_fail=True), 60, sites.screens)
    assert sites.primaries() == [promoted]
    since_boot = "matriarch logs --member {} --since $(cut -d' ' -f1 /proc/uptime)s"
    said = [host.type(since_boot.format(host.name), quiet=True) for host in sites.first]
    assert any(said) and "ready to accept connections" not in "".join(said)
    until(lambda: "Leader" in sites.first[0].type("matriarch list"), 60, sites.screens)
    said = sites.first[0].type(FOLLOW, "y\n", limit_s=300)
    assert int(re.search(r"Only this site has (\d+) commits", said)[1]) >= 3 and "WAL is saved" in said
    assert sites.settle() is promoted
    assert {host.ask("SELECT string_agg(name, ' ' ORDER BY name) FROM fates") for host in sites.hosts} == {"arrived later"}


def test_a_site_that_was_only_cut_off_closes_when_it_learns(sites):
    stale = sites.settle()
    sites.connect(False)
    sites.first[0].type(PROMOTE, "y\n")
    assert len(sites.primaries()) == 2
    stale.type("matriarch switchover --force")
    timelines = {host.ask("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)") for host in sites.primaries()}
    assert len(timelines) == 2
    stale.type("matriarch pause --wait")
    [still] = set(sites.second) & set(sites.primaries())
    still.ask("INSERT INTO fates VALUES ('astray')")
    sites.connect(True)
    until(lambda: not set(sites.second) & set(sites.primaries()), 15, sites.screens)
    assert "Only this site has" in sites.second[0].type(FOLLOW, "y\n", limit_s=300)
    assert sites.settle() in sites.first


def test_it_follows_a_major_upgrade(sites):
    install_postgresql(sites.hosts, 17)
    primary = sites.settle()
    primary.ask(FOR_OLDER_MINOR_VERSION, quiet=True)
    assert "run there: matriarch site follow" in primary.type("matriarch upgrade-major --to 17", "y\n", limit_s=400)
    until(lambda: "site_cannot_follow" in causes(sites.second[0]), 30, sites.screens)
    time.sleep(10)  # a rewind would have begun
    assert {host.ask("SELECT count(*) FROM fates") for host in sites.second} == {"2"}
    sites.second[0].type(FOLLOW, "y\n", limit_s=400)
    sites.settle().type(MOVE, "y\n")
    primary = sites.settle()
    assert primary in sites.second and primary.ask("SHOW server_version").startswith("17")
    assert {host.ask("SELECT count(*) FROM fates") for host in sites.hosts} == {"2"}
    primary.type("matriarch backup now")


def test_commits_from_before_an_upgrade_of_the_other_site_are_kept(sites):
    install_postgresql(sites.hosts, 18)
    stale = sites.settle()
    sites.connect(False)
    stale.ask("INSERT INTO fates VALUES ('only in 17')")
    sites.first[0].type(PROMOTE, "y\n")
    sites.connect(True)
    [primary] = until(lambda: len(found := sites.primaries()) == 1 and found, 15, sites.screens)
    until(lambda: "Sync Standby" in primary.type("matriarch list"), 60, sites.screens)
    primary.ask(FOR_OLDER_MINOR_VERSION, quiet=True)
    primary.type("matriarch upgrade-major --to 18", "y\n", limit_s=400)
    places = dict(re.findall(r"The previous data of (\w+) is in (\S+)", sites.second[0].type(FOLLOW, "y\n", limit_s=400)))
    assert len(places) == 3 and stale.type(f"grep -rl 'only in 17' {places[stale.name]}/base")
    sites.settle()


def test_a_site_is_forgotten(sites):
    primary = sites.settle()
    following = sites.other_than(sites.site_of(primary))
    assert "Run `site forget` there first" in following[0].type("matriarch site forget --force 2>&1", may_fail=True)
    for host in following:
        host.cut_power()
    primary.type("matriarch site forget", "y\n")
    until(lambda: "other_site" not in primary.ask("SELECT slot_name FROM pg_replication_slots") and not causes(primary), 90, sites.screens)
    assert "--second-site" in primary.type(manual("Setting up a DR site")[0])
