"""A standby keeps the primary's working set in its page cache, and nothing else (docs/failover-time.md)."""
import os

import pytest
from herd import system
from herd.cluster import Herd

SETTINGS = {"synchronous_mode": True, "matriarch": {"warm_cache": True, "protect_commits": True}}


def file_of(node, table):
    return node.data / node.query(f"SELECT pg_relation_filepath('{table}')")[0][0]


def evict(file):
    with open(file) as opened:
        os.fsync(opened)
        os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def cached_share(file):
    return int(system.output("fincore", "--bytes", "--noheadings", "--output=RES", file)) / file.stat().st_size


@pytest.fixture
def herd(build):
    """Each table is larger than shared_buffers."""
    with Herd(build, size=3, dynamic=SETTINGS, bare=True) as herd:
        herd.nodes[2].extra["tags"] = {"nofailover": True, "nosync": True}
        herd.start()
        herd.leader().query(*(f"CREATE TABLE {name} WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 300000), repeat('x', 100)"
                              for name in ("cold", "hot")), "VACUUM FREEZE cold", "VACUUM FREEZE hot", "CHECKPOINT")
        herd.wait_healthy()
        written = herd.leader().query("SELECT pg_current_wal_lsn()")[0][0]
        for node in herd.replicas():
            system.wait_until(lambda: node.query(f"SELECT pg_last_wal_replay_lsn() >= '{written}'")[0][0], 30, "all is replayed")
            node.query("CHECKPOINT")
        yield herd


def read_on_primary(herd):
    """Only `hot` is in the working set then. Returns once the successor has cached that table. On a busy machine the primary lists it seldom."""
    for node in herd.nodes:
        for table in "cold", "hot":
            evict(file_of(node, table))
    herd.leader().query("SELECT count(*) FROM hot")
    system.wait_until(lambda: cached_share(file_of(herd.candidate(), "hot")) > 0.99, 180, "the successor has cached it", every_s=0.5)


@pytest.mark.smoke
def test_the_successor_caches_what_the_primary_reads(herd):
    primary, successor, reader = herd.leader(), herd.candidate(), herd.nodes[2]
    read_on_primary(herd)
    assert cached_share(file_of(reader, "hot")) == 0
    assert primary.query("SELECT current_setting('matriarch.buffer_list')")[0][0].count(str(file_of(primary, "hot").relative_to(primary.data)) + " ") == 1
    assert primary.query("SELECT extname FROM pg_extension") == [("plpgsql",)]
    system.wait_until(lambda: "cache 100% warm" in herd.ctl("status").stdout, 30, "status shows it", every_s=0.5)
    assert "matriarch_working_set_cached_bytes" in successor.get("/metrics", timeout=10)[1]


def test_a_switchover_warms_its_candidate_first(herd):
    successor = herd.candidate()
    read_on_primary(herd)
    herd.configure(**{"matriarch.warm_cache_rate": "1MB"})
    evict(file_of(successor, "hot"))
    herd.do("switchover", "--force")
    assert herd.leader() is successor and cached_share(file_of(successor, "hot")) > 0.99


def test_a_switchover_warms_what_the_primary_has_just_read(herd):
    successor = herd.candidate()
    read_on_primary(herd)
    herd.leader().query("SELECT count(*) FROM cold")
    herd.do("switchover", "--force")
    assert herd.leader() is successor and cached_share(file_of(successor, "cold")) > 0.99


def test_a_tablespace_is_warmed_too(herd):
    primary, successor = herd.leader(), herd.candidate()
    primary.query("SET allow_in_place_tablespaces = on", "CREATE TABLESPACE other LOCATION ''", "ALTER TABLE hot SET TABLESPACE other", "CHECKPOINT")
    system.wait_until(lambda: "pg_tblspc" in str(file_of(successor, "hot")), 30, "the move is replayed")
    successor.query("CHECKPOINT")
    read_on_primary(herd)


def test_a_file_that_cannot_be_read_is_named_and_blocks_no_switchover(herd):
    primary, successor = herd.leader(), herd.candidate()
    file_of(successor, "cold").chmod(0)
    primary.query("SELECT count(*) FROM cold")
    system.wait_until(lambda: "Permission denied" in herd.causes().get("cache_not_warmed", {}).get("text", ""), 90, "status names it", every_s=1)
    assert "could not warm the cache of" in herd.says("switchover", "--force")
    file_of(successor, "cold").chmod(0o600)
