"""Standbys that get or apply no WAL, and slots that a failover would lose."""
from manual import until

from troubles import DATA, NOT_AT_A_SITE, SERVICE, trouble


@trouble("replay_paused")
def paused_replay(scene):
    scene.standby.ask("SELECT pg_wal_replay_pause()")
    found = yield
    scene.follow(found["replay_paused"])


@trouble("standby_behind")
def long_report(scene):
    scene.primary.ask("CREATE TABLE reported ()")
    scene.standby.serve("report", "psql -c 'SELECT pg_sleep(600), count(*) FROM reported'", "postgres", again_after_s=1)
    until(lambda: scene.standby.ask("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), 20, "the report runs")
    scene.primary.ask("DROP TABLE reported")
    scene.primary.ask("SELECT pg_logical_emit_message(false, '', ''), pg_switch_wal() FROM generate_series(1, 10)")
    found = yield
    scene.standby.type("systemctl -q disable --now report")
    scene.standby.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
    assert "application psql" in found["standby_behind"]["text"]


NOT_AT_A_SITE["replay_slow"] = NOT_AT_A_SITE["failover_slow"] = "no command fixes a slow disk: tests/cluster/failover/test_slow_replay.py"
NOT_AT_A_SITE["cache_not_warmed"] = "it needs a file that cannot be read: tests/cluster/replication/test_warm_cache.py"


@trouble("not_streaming")
def wrong_password(scene):
    with scene.file_changed(scene.standby, lambda settings: settings["postgresql"]["authentication"]["replication"].update(password="wrong")):
        until(lambda: ":wrong" in scene.standby.read("/var/lib/postgresql/.pgpass-matriarch"), 20, "the password is in use")
        scene.standby.type("pkill -f '[w]alreceiver'", may_fail=True)
        yield


@trouble("slot_not_kept")
def slot_of_an_application(scene):
    scene.primary.serve("capture", "pg_recvlogical -d postgres --slot capture --create-slot --start --no-loop -f /dev/null", "postgres", again_after_s=1)
    found = yield
    scene.follow(found["slot_not_kept"])
    scene.primary.type("matriarch wait --for verdict=ok --stable 3s && systemctl -q disable --now capture")
    scene.configure("-s slots=null")


@trouble("slot_not_made")
def slot_in_a_database_that_is_not_there(scene):
    scene.configure("-s 'slots.astray={type: logical, database: nowhere, plugin: pgoutput}'")
    yield
    scene.configure("-s slots=null")


@trouble("lacks_slots")
def new_permanent_slot(scene):
    scene.configure("-s 'slots.later={type: logical, database: postgres, plugin: pgoutput}'")
    yield
    scene.primary.type("matriarch wait --for verdict=ok --stable 3s")
    scene.configure("-s slots=null")


@trouble("commits_unprotected")
def library_is_gone(scene):
    restart = f"matriarch restart main {scene.standby.name} --force"
    scene.standby.type(f"mv /usr/lib/matriarch /usr/lib/matriarch.away && {restart}")
    yield
    scene.standby.type(f"mv /usr/lib/matriarch.away /usr/lib/matriarch && {restart}")


NOT_AT_A_SITE["consumer_ahead"] = "the library keeps consumers from getting ahead: tests/cluster/replication/test_protected_commits.py"
NOT_AT_A_SITE["stranger_confirms"] = NOT_AT_A_SITE["subscription_unprotected"] = "the library closes that hole: tests/cluster/monitoring/test_promises.py"

NOT_AT_A_SITE["subscription_incomplete"] = "it needs a publisher: tests/cluster/monitoring/test_promises.py"


@trouble("subscription_stopped")
def publisher_is_gone(scene):
    scene.primary.ask("CREATE SUBSCRIPTION astray CONNECTION 'host=127.0.0.1 port=9' PUBLICATION prices WITH (connect = false)")
    scene.primary.ask("ALTER SUBSCRIPTION astray ENABLE")
    yield
    for statement in ("ALTER SUBSCRIPTION astray DISABLE", "ALTER SUBSCRIPTION astray SET (slot_name = NONE)", "DROP SUBSCRIPTION astray"):
        scene.primary.ask(statement)


@trouble("slot_holds_vacuum")
def slot_that_nobody_reads(scene):
    scene.primary.ask("SELECT pg_create_logical_replication_slot('idle', 'test_decoding')")
    scene.configure("-p vacuum_freeze_min_age=0")
    scene.primary.ask("DO 'BEGIN FOR i IN 0..100000 LOOP PERFORM txid_current(); COMMIT; END LOOP; END'")
    found = yield
    scene.follow(found["slot_holds_vacuum"])
    scene.configure("-s postgresql.parameters.vacuum_freeze_min_age=null")


@trouble("slot_dropped")
def idle_slot_in_an_older_cluster(scene):
    scene.configure("-s matriarch.keep_logical_slots=false")
    scene.primary.ask("SELECT pg_create_logical_replication_slot('idle', 'test_decoding')")
    found = yield
    scene.follow(found["slot_dropped"], step=1)
    scene.configure("-s matriarch.keep_logical_slots=true")


@trouble("hba_overwritten")
def rule_added_by_hand(scene):
    scene.standby.type(f"echo 'hostssl shop shop 10.9.0.0/16 scram-sha-256' >> {DATA}/pg_hba.conf && systemctl reload {SERVICE}")
    found = yield
    scene.follow(found["hba_overwritten"], step=1)


@trouble("archive_trouble")
def no_slot_left(scene):
    scene.configure("-s 'slots={%s}'" % ", ".join(f"spare{number}: {{type: physical}}" for number in range(8)))
    yield
    scene.configure("-s slots=null")


@trouble("site_cut_off")
def first_site_is_gone(scene):
    scene.configure("-s 'standby_cluster={host: 127.0.0.1, port: 9}'")
    yield
    scene.configure("-s standby_cluster=null")
