"""matriarch.derive_parameters: each member fits PostgreSQL to its own host."""
import contextlib
import json
import os

import pytest
from herd import system
from herd.cluster import Herd
from herd.memory_limit import MemoryLimit

DERIVED = {"synchronous_mode": True, "matriarch": {"derive_parameters": True}}


def without_sizes(herd):
    for node in herd.nodes:
        parameters = node.settings()["postgresql"]["parameters"]
        del parameters["shared_buffers"]
        node.extra["postgresql"] = {"parameters": parameters}


def shown(node, name):
    return (node.rows_so_far(f"SHOW {name}") or [("",)])[0][0]


def becomes(node, name, value):
    system.wait_until(lambda: shown(node, name) == value, 30, lambda: f"{name} is {value} on {node.name}, not {shown(node, name)}")


@pytest.mark.skipif(os.geteuid() != 0, reason="control groups need root")
def test_hosts_with_1_and_8_gb_each_start_lead_and_follow(build):
    with contextlib.ExitStack() as limits, Herd(build, dynamic=DERIVED) as herd:
        without_sizes(herd)
        small, large, shared = herd.nodes
        for node, megabytes in (small, 1 << 10), (large, 8 << 10):
            node.prefix = [*limits.enter_context(MemoryLimit(megabytes)).command_prefix, *node.prefix]
        shared.extra["matriarch"] = {"memory": "2GB"}
        herd.start(90)
        herd.leader().query("CREATE TABLE led (name text); SELECT 1")
        for node in sorted(herd.nodes, key=lambda one: one.is_leader()):
            herd.do("switchover", "--candidate", node.name, "--force")
            herd.wait_healthy()
            node.query(f"INSERT INTO led VALUES ('{node.name}'); SELECT 1")
        for node in herd.nodes:
            system.wait_until(lambda node=node: node.query("SELECT count(*) FROM led") == [(3,)], 30, f"{node.name} has all rows")
        assert [shown(node, "shared_buffers") for node in herd.nodes] == ["256MB", "2GB", "512MB"]
        assert shown(small, "work_mem") != shown(large, "work_mem")
        herd.do("wait", "--for", "verdict=ok", "--for", "no-pending-restart", "--stable", "3s")
        assert "a quarter of the 1.0 GB that its control group allows" in herd.do("config", "explain", "shared_buffers", node=small)
        herd.do("reinit", "--force", "--wait", (small if not small.is_leader() else large).name)
        herd.wait_healthy()
        assert [shown(node, "shared_buffers") for node in herd.nodes] == ["256MB", "2GB", "512MB"], "a copy brings its source's files"


def test_an_existing_cluster_is_offered_them_and_what_the_site_sets_wins(build):
    with Herd(build, size=1, dynamic={"postgresql": {"parameters": {"shared_buffers": "128MB"}}}) as herd:
        without_sizes(herd)
        [node] = herd.nodes
        node.extra["matriarch"] = {"memory": "4GB"}
        herd.start()
        base = node.data / "postgresql.base.conf"
        before = base.read_text()
        assert (shown(node, "shared_buffers"), shown(node, "checkpoint_timeout")) == ("128MB", "5min")
        [offer] = [one["command"] for one in json.loads(herd.ctl("doctor", "--json").stdout)["offers"] if one["name"] == "derived_parameters"]
        for command in offer.split(" && "):
            herd.do(*command[command.index("edit-config" if "edit-config" in command else "rolling-restart"):].split(), "--force")
        becomes(node, "shared_buffers", "1GB")
        assert shown(node, "checkpoint_timeout") == "15min"

        with base.open("a") as file:
            file.write("max_wal_size = 3GB  # ours\n")
        node.query("SELECT pg_reload_conf()")
        becomes(node, "max_wal_size", "3GB")
        assert "= 3GB\n  from       postgresql.base.conf\n  overrides" in herd.do("config", "explain", "max_wal_size")
        herd.configure(**{"postgresql.parameters.work_mem": "9MB"})
        becomes(node, "work_mem", "9MB")

        herd.configure(**{"matriarch.derive_parameters": False})
        becomes(node, "checkpoint_timeout", "5min")
        assert base.read_text() == before + "max_wal_size = 3GB  # ours\n"


def test_large_wal_files_have_room_and_commits_are_protected(build):
    with Herd(build, size=1, bare=True, dynamic={"synchronous_mode": True, "matriarch": {"derive_parameters": True, "protect_commits": True}}) as herd:
        [node] = herd.nodes
        node.extra["bootstrap"] = {"initdb": [{"wal-segsize": "64"}, {"auth": "trust"}]}
        node.extra["matriarch"] = {"memory": "512MB"}
        herd.start()
        node.stop()
        (node.data / "postgresql.base.conf").write_text("")
        herd.start()
        assert shown(node, "min_wal_size") == "128MB" and shown(node, "matriarch.commits_protected") == "on"


def test_a_host_that_refuses_the_shared_memory_runs_with_less(build):
    with Herd(build, size=1, dynamic=DERIVED) as herd:
        without_sizes(herd)
        [node] = herd.nodes
        programs = system.owned_directory(herd.work / "limited")
        for program in system.POSTGRES_BIN.iterdir():
            (programs / program.name).symlink_to(program)
        (programs / "postgres").unlink()
        (programs / "postgres").write_text(f'#!/bin/sh\nulimit -v 800000\nexec {system.POSTGRES_BIN}/postgres "$@"\n')
        (programs / "postgres").chmod(0o755)
        node.extra["postgresql"]["bin_dir"] = str(programs)
        node.extra["matriarch"] = {"memory": "4GB"}
        herd.start()
        assert (shown(node, "shared_buffers"), shown(node, "checkpoint_timeout")) == ("128MB", "15min")
        assert "started PostgreSQL with shared_buffers=128MB" in herd.do("events")
        assert "did not start with the derived 1GB" in herd.ctl("doctor").stdout
