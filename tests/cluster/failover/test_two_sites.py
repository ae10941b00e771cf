"""Two sites, each with a cluster and a store of its own: one has the primary, the other is its standby cluster.

Clients write all the time. A planned move loses nothing; after a disaster the site that was given up is repaired when it comes back.
"""
import json
import re
import shutil
import signal
import time

import psycopg2
import pytest
from herd import system
from herd.cluster import Herd
from herd.etcd import EtcdHerd
from herd.watch import Watch
from herd.writer import Writer, lost_writes, prepare, two_writers


class Site(Herd):
    """Every node has an address of its own and all have the same port, as on machines of their own."""

    def __init__(self, build, name, network, port, **options):
        self.slot = f"site_{name}"  # of its leader, on the other site's nodes
        super().__init__(build, scope=name, dynamic={"synchronous_mode": False}, **options)
        for node in self.nodes:
            node.name, node.host, node.postgres_port = f"{name}{node.index}", f"127.0.{network}.{node.index}", port
            node.extra = {"postgresql": {"remove_data_directory_on_diverged_timelines": True}}  # for what pg_rewind cannot repair

    def place(self):
        """Where another site finds this one's primary, whoever it is."""
        return {"host": ",".join(node.host for node in self.nodes), "port": self.nodes[0].postgres_port}

    def standby_leader(self):
        leader = self.leader()
        return leader if leader and leader.get("/standby-leader")[0] == 200 else None

    def follow(self, other):
        """The other one may still follow this one."""
        there = other.place()
        self.command("demote-cluster", "--host", there["host"], "--port", str(there["port"]), "--primary-slot-name", self.slot)

    def promote(self, *options):
        self.command("promote-cluster", *options)

    def command(self, name, *options):
        done = self.ctl(name, self.scope, *options, "--force", "--timeout", "60s", timeout=90)
        assert done.returncode == 0, done.stdout + done.stderr + self.diagnosis

    def kill_at_once(self):
        for node in self.nodes:
            system.freeze_family(node.process.pid)
        for node in self.nodes:
            node.kill_everything()


class SmallSite(Site, EtcdHerd):
    """Two nodes, which are too few for the embedded store."""


class Sites:
    """Both, as one herd for a Watch. `active` has the primary, `passive` follows it."""

    dynamic = {"synchronous_mode": False}

    def __init__(self, build):
        port = system.PortPool().take()
        self.active, self.passive = Site(build, "a", 1, port), SmallSite(build, "b", 2, port, size=2, servers=1)
        self.nodes = self.active.nodes + self.passive.nodes
        for site, other in ((self.active, self.passive), (self.passive, self.active)):
            site.dynamic["slots"] = {other.slot: {"type": "physical"}}
        self.passive.dynamic |= {"ttl": 8, "loop_wait": 1, "retry_timeout": 2}
        self.passive.dynamic["standby_cluster"] = self.active.place() | {"primary_slot_name": self.passive.slot}

    def __enter__(self):
        self.active.__enter__()
        self.passive.__enter__()
        return self

    def __exit__(self, *trouble):
        self.passive.__exit__(*trouble)
        self.active.__exit__(*trouble)

    def start(self):
        self.active.start(90)
        prepare(self.active.leader())
        self.passive.start(90)
        self.wait_healthy()

    def leader(self):
        return self.active.leader()

    def is_healthy(self):
        """Everybody streams from whom he should, on the same timeline."""
        primary, standby_leader = self.active.leader(), self.passive.standby_leader()
        if not primary or not standby_leader:
            return False
        upstreams = {node: primary.host for node in self.active.nodes} | {node: standby_leader.host for node in self.passive.nodes}
        upstreams |= {primary: None, standby_leader: primary.host}
        return all(upstream_of(node) == upstreams[node] for node in self.nodes) and len({node.status().get("timeline") for node in self.nodes}) == 1

    def wait_healthy(self, deadline_s=90):
        system.wait_until(self.is_healthy, deadline_s,
                          lambda: f"{self.passive.scope} follows {self.active.scope}: {self.upstreams()}{self.diagnosis}")

    def upstreams(self):
        return ", ".join(f"{node.name} at {node.host} from {upstream_of(node)}" for node in self.nodes)

    @property
    def diagnosis(self):
        return self.active.diagnosis + self.passive.diagnosis

    def move(self):
        self.active.follow(self.passive)
        self.passive.promote()
        self.swap()

    def swap(self):
        self.active, self.passive = self.passive, self.active


def upstream_of(node):
    """The address it streams from; None for a primary and for who does not stream."""
    try:
        found = node.query("SELECT sender_host FROM pg_stat_wal_receiver WHERE status = 'streaming'")
    except psycopg2.Error:
        return "nobody, for it does not answer"
    return found[0][0] if found else None


@pytest.fixture(scope="module")
def living(build):
    with Sites(build) as sites:
        sites.start()
        yield sites


@pytest.fixture
def sites(living):
    living.wait_healthy()
    if living.active.scope == "b":
        living.move()
        living.wait_healthy()
    return living


def fill_wal_files(primary, count):
    """Returns the name of the last."""
    for _ in range(count):
        [(_, last)] = primary.query("SELECT pg_logical_emit_message(true, 'filling', repeat('x', 100000)), pg_walfile_name(pg_switch_wal())")
    return last


def skips_archive(node):
    """For good: an empty file is there for a moment after every start."""
    try:
        return (node.data / "pgsql_tmp.skip_archive").stat().st_size > 0
    except FileNotFoundError:
        return False


def wait_same_rows(sites):
    """Every node of both sites has what the primary has."""
    def rows(node):
        return node.query("SELECT count(*), sum(hashtext(t::text)::bigint) FROM acknowledged t")

    # The primary is asked anew each time: the last commit of a writer that was stopped may still be under way.
    system.wait_until(lambda: len({rows(node)[0] for node in sites.nodes}) == 1, 30,
                      lambda: f"the same everywhere, not {[rows(node) for node in sites.nodes]}")


def test_a_standby_cluster_says_what_it_is(sites):
    leader = sites.passive.leader()
    [replica] = sites.passive.replicas()
    for node, healthy in ((leader, {"/standby-leader", "/leader"}), (replica, {"/replica"})):
        assert {path for path in ("/standby-leader", "/leader", "/primary", "/replica") if node.get(path)[0] == 200} == healthy
    wanted = {leader.name: ("standby_leader", "streaming"), replica.name: ("replica", "streaming")}
    system.wait_until(lambda: {member["name"]: (member["role"], member["state"]) for member in leader.members()} == wanted, 10,
                      lambda: f"{wanted}, not {leader.members()}")
    listed = sites.passive.ctl("list").stdout
    assert [line for line in listed.splitlines() if leader.name in line and "Standby Leader" in line], listed


def test_it_follows_a_switchover_of_the_other_site(sites):
    """And who reads from it does not notice: its servers run on."""
    leader, target = sites.leader(), sites.active.candidate()
    servers = [node.postmaster() for node in sites.passive.nodes]
    with Watch(sites) as watch:
        done = sites.active.ctl("switchover", sites.active.scope, "--leader", leader.name, "--candidate", target.name, "--force", timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
        watch.judge(nothing_may_be_lost=True)
    assert sites.leader() is target
    wait_same_rows(sites)
    assert [node.postmaster() for node in sites.passive.nodes] == servers, f"a server was restarted{sites.passive.diagnosis}"


def test_it_survives_its_standby_leader(sites):
    leader = sites.passive.leader()
    with Watch(sites) as watch:
        leader.kill_everything()
        sites.passive.wait_leader(30, other_than=leader)
        leader.start()
        watch.judge(nothing_may_be_lost=True)
    wait_same_rows(sites)


def test_it_is_copied_anew_when_no_member_has_data(sites):
    """That is also where rewinds end that fail on every member."""
    for node in sites.passive.nodes:
        node.stop()
        shutil.rmtree(node.data)
    for node in sites.passive.nodes:
        node.start()
    sites.wait_healthy()
    wait_same_rows(sites)


@pytest.mark.long
def test_a_member_is_copied_anew_when_the_new_copy_of_its_leader_begins_later(sites):
    leader, [replica] = sites.passive.leader(), sites.passive.replicas()
    replica.stop()
    leader.stop()
    shutil.rmtree(leader.data)
    fill_wal_files(sites.leader(), 3)
    [(redo,)] = sites.leader().query("CHECKPOINT; SELECT redo_lsn FROM pg_control_checkpoint()")
    for source in sites.active.replicas():  # a copy of a standby begins at its last restart point
        system.wait_until(lambda: source.query(f"CHECKPOINT; SELECT redo_lsn >= '{redo}' FROM pg_control_checkpoint()")[0][0], 30, "a restart point")
    leader.start()
    system.wait_until(lambda: sites.passive.standby_leader() is leader, 60, lambda: f"{leader.name} leads{sites.diagnosis}")
    log_size = replica.log.stat().st_size
    replica.start()
    system.wait_until(lambda: b"lacks the WAL that this node needs next" in replica.log.read_bytes()[log_size:], 60, lambda: f"a copy{replica.tail()}")
    with Writer(sites.active.nodes, first_id=time.monotonic_ns()) as writer:
        writer.wait_for_acks(100)
    sites.wait_healthy()
    wait_same_rows(sites)


def test_a_member_is_not_made_from_the_backups_of_its_own_site(sites):
    [replica] = sites.passive.replicas()
    log_size = replica.log.stat().st_size
    method = {"create_replica_methods": ["from_backup", "basebackup"], "from_backup": {"command": "matriarch standby-from-backup"}}
    sites.passive.configure(**{f"postgresql.{name}": json.dumps(value) for name, value in method.items()})
    replica.stop()
    shutil.rmtree(replica.data)
    replica.start()
    sites.wait_healthy()
    assert b"from_backup" not in replica.log.read_bytes()[log_size:], replica.tail()


def test_its_leader_is_copied_anew_on_request(sites):
    leader = sites.passive.leader()
    before = leader.postmaster()
    done = sites.passive.ctl("reinit", sites.passive.scope, leader.name, "--force", timeout=90)
    assert done.returncode == 0 and "completed" in done.stdout, done.stdout + done.stderr
    assert "may need to be reinitialized too" in done.stdout
    [replica] = sites.passive.replicas()
    system.wait_until(lambda: upstream_of(leader) == sites.leader().host, 30, lambda: sites.upstreams())
    assert sites.passive.ctl("reinit", sites.passive.scope, replica.name, "--force", timeout=90).returncode == 0
    sites.wait_healthy()
    assert leader.postmaster() != before
    wait_same_rows(sites)


def refusal_of(site, *words):
    done = site.ctl(words[0], site.scope, *words[1:], "--force", timeout=60)
    assert done.returncode == 1, done.stdout + done.stderr
    return done.stderr


def test_what_would_lose_commits_is_refused(sites, build):
    assert "accepts writes" in refusal_of(sites.passive, "promote-cluster")
    with Herd(build, size=1, scope="stranger") as stranger:
        stranger.start()
        [node] = stranger.nodes
        assert "a different database system identifier" in refusal_of(sites.active, "demote-cluster", "--host", node.host, "--port", str(node.postgres_port))
    [(receiver,)] = sites.passive.leader().query("SELECT pid FROM pg_stat_wal_receiver")
    system.send([receiver], signal.SIGSTOP)
    try:
        fill_wal_files(sites.leader(), 1)
        there = sites.passive.place()
        assert "is not catching up" in refusal_of(sites.active, "demote-cluster", "--host", there["host"], "--port", str(there["port"]))
    finally:
        system.send([receiver], signal.SIGCONT)
    sites.wait_healthy()


def test_a_demoted_site_keeps_what_the_other_was_promoted_without(sites):
    demoted, there = sites.active, sites.passive.place()
    [(receiver,)] = sites.passive.leader().query("SELECT pid FROM pg_stat_wal_receiver")
    timeline = sites.leader().status()["timeline"]
    system.send([receiver], signal.SIGSTOP)
    sites.leader().query("CREATE TABLE stranded AS SELECT 1; TABLE stranded")
    # As demote-cluster leaves it if the stream stalls after its check.
    demoted.configure(standby_cluster=json.dumps(there | {"primary_slot_name": demoted.slot, "keep_timeline": timeline}))
    system.wait_until(demoted.standby_leader, 90, lambda: f"it is demoted{demoted.diagnosis}")
    assert "that this site has not received" in refusal_of(sites.passive, "promote-cluster")
    system.send([receiver], signal.SIGKILL)
    sites.passive.promote("--accept-loss")
    sites.swap()
    system.wait_until(lambda: "site follow" in demoted.ctl("status").stdout, 60, lambda: demoted.ctl("status").stdout)
    assert all(node.query("TABLE stranded") == [(1,)] for node in demoted.nodes)
    done = demoted.ctl("site", "follow", "--force", timeout=120)
    assert done.returncode == 0 and "Only this site has" in done.stdout, done.stdout + done.stderr
    sites.wait_healthy()
    assert all(node.query("SELECT to_regclass('stranded')") == [(None,)] for node in sites.nodes)


def test_planned_move_there_and_back(sites):
    for _ in range(2):
        with Watch(sites) as watch:
            began = time.monotonic()
            sites.move()
            watch.judge(nothing_may_be_lost=True)
        print(f"to {sites.active.scope}: {watch.client.gap_after(began):.1f} s without a commit")
        wait_same_rows(sites)
        system.wait_until(lambda: not any(skips_archive(node) for node in sites.nodes), 30, "all read their archives again")


def bring_back(sites, given_up):
    """It takes itself for the active one, and some clients do too. What they write exists nowhere else and has to go."""
    with Writer(sites.active.nodes, first_id=time.monotonic_ns()) as writer:
        with Writer(given_up.nodes, first_id=time.monotonic_ns()) as astray:
            astray.wait_for_acks(100)
        given_up.follow(sites.active)
        sites.wait_healthy()
        writer.wait_for_acks(100)
    assert lost_writes([writer], sites.leader()) == []
    assert len(lost_writes([astray], sites.leader())) == len(astray.acks)
    wait_same_rows(sites)


def test_a_site_that_was_given_up_is_rewound(sites):
    """It never stopped: only the operator could not reach it any more."""
    given_up = sites.active
    sites.passive.promote("--accept-loss")
    sites.swap()
    bring_back(sites, given_up)
    assert [node for node in given_up.nodes if "running pg_rewind from remote member" in node.log.read_text()]


@pytest.mark.long
@pytest.mark.parametrize("leads_again", ["the old primary", "another node"])
def test_a_site_that_was_lost_comes_back(sites, leads_again):
    """It recovers by itself, and begins a timeline of the same number as the other site did."""
    lost, old_primary = sites.active, sites.leader()
    with Watch(sites) as watch:
        lost.kill_at_once()
        sites.passive.promote()
        sites.swap()
        watch.client.wait_for_acks(100, 30)
    assert two_writers(watch.writers) == []
    print(f"{len(lost_writes(watch.writers, sites.leader()))} of {len(watch.client.acks)} commits had not arrived")

    for node in lost.nodes:
        if node is not old_primary or leads_again == "the old primary":
            node.start()
    lost.wait_leader(60)
    if old_primary.process is None:
        old_primary.start()
    lost.wait_healthy(60)
    last = fill_wal_files(lost.leader(), 40)  # its archive gets files under the names that the other site uses next
    system.wait_until(lambda: last in lost.archive.files(), 30, f"{last} is archived")
    bring_back(sites, lost)
    restarted = lost.replicas()[0]
    restarted.stop()
    restarted.start()
    sites.wait_healthy()
    assert sites.leader().query("SELECT pg_walfile_name(pg_current_wal_lsn())")[0][0] in lost.archive.files()
    assert [node for node in sites.nodes if skips_archive(node)] == lost.nodes

    servers = [node.postmaster() for node in lost.nodes]
    log_sizes = {node: node.log.stat().st_size for node in sites.nodes}
    with Watch(sites) as watch:
        sites.active.follow(lost)
        time.sleep(8)  # nobody sends WAL, so the members turn to their archive
        lost.promote()
        sites.swap()
        watch.judge(nothing_may_be_lost=True)
    wait_same_rows(sites)
    assert [node.postmaster() for node in lost.nodes] == servers, f"the move back has cost a member its data{lost.diagnosis}"
    assert [node.name for node, size in log_sizes.items() if b"this node has diverged" in node.log.read_bytes()[size:]] == [], sites.diagnosis
    system.wait_until(lambda: not any(skips_archive(node) for node in sites.nodes), 30, f"all read their archives again{sites.diagnosis}")


@pytest.mark.long
def test_a_rewound_site_does_not_replay_its_own_timeline_from_its_archive(sites):
    """The other site has had a switchover meanwhile, so the way there leads across a timeline whose number both have used."""
    def switch_over(site):
        done = site.ctl("switchover", site.scope, "--leader", site.leader().name, "--candidate", site.replicas()[0].name, "--force", timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
        site.wait_healthy(60)

    given_up = sites.active
    sites.passive.promote("--accept-loss")
    sites.swap()
    switch_over(given_up)
    namesake = given_up.leader().status()["timeline"]
    assert namesake == sites.leader().status()["timeline"]
    last = fill_wal_files(given_up.leader(), 3)
    system.wait_until(lambda: last in given_up.archive.files(), 30, f"{last} is archived")
    fill_wal_files(sites.leader(), 2)
    switch_over(sites.active)
    log_sizes = {node: node.log.stat().st_size for node in given_up.nodes}
    bring_back(sites, given_up)
    assert [node for node, size in log_sizes.items() if b"running pg_rewind from remote member" in node.log.read_bytes()[size:]]
    for node in given_up.nodes:  # a start would replay that timeline again
        [(checkpoint,)] = node.query("SELECT timeline_id FROM pg_control_checkpoint()")
        assert skips_archive(node) or checkpoint > namesake, node.name


def has_been_sent_wal_since(node, log_size):
    """PostgreSQL tells of it only by what it cannot read."""
    since = node.log.read_bytes()[log_size:].decode(errors="replace")
    return re.search(r"started streaming WAL.*\n.*LOG: .*(record|resource manager)", since) is not None


@pytest.mark.long
def test_a_standby_whose_agent_missed_the_return_of_its_site_is_copied_anew(sites):
    """Both sites begin a timeline of one number. The server finds its leader again by itself, which has the other one by then."""
    given_up = sites.active
    sites.passive.promote("--accept-loss")
    sites.swap()
    leader = given_up.candidate()
    done = given_up.ctl("switchover", given_up.scope, "--leader", given_up.leader().name, "--candidate", leader.name, "--force", timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr
    given_up.wait_healthy(60)
    assert leader.status()["timeline"] == sites.leader().status()["timeline"]
    with Writer(given_up.nodes, first_id=time.monotonic_ns()) as astray:
        astray.wait_for_acks(100)
    fill_wal_files(leader, 8)  # a sender refuses who is ahead of it

    absent = given_up.replicas()[-1]  # the commands ask the first node's store
    asleep = [absent.guardian(), *absent.agent(), *absent.store()]
    system.send(asleep, signal.SIGSTOP)
    try:
        given_up.follow(sites.active)
        system.wait_until(lambda: upstream_of(leader) == sites.leader().host, 90, lambda: f"{leader.name} is copied anew{sites.diagnosis}")
        log_size = absent.log.stat().st_size  # until here its leader may have sent it the old history
        fill_wal_files(sites.leader(), 12)
        system.wait_until(lambda: has_been_sent_wal_since(absent, log_size), 30, lambda: f"WAL comes{absent.tail()}")
    finally:
        system.send(asleep, signal.SIGCONT)
    sites.wait_healthy()
    assert "reinitializing due to diverged timelines" in absent.log.read_bytes()[log_size:].decode(errors="replace")
    wait_same_rows(sites)
