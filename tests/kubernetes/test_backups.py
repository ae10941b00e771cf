"""Backups into S3 and releases that are made of them, by the values (docs/kubernetes.md)."""
import time

import object_store
import pytest
from database import Database
from machines import until

REPOSITORY = {"repository": "s3://backups/shop", "existingSecret": "bucket", "options": object_store.OPTIONS}
ORDERS = "SELECT count(*) FROM orders"


def add_keys(database, **other):
    database.kubectl("delete", "secret", "bucket", "--ignore-not-found")
    database.kubectl("create", "secret", "generic", "bucket", *(f"--from-literal={key}={value}" for key, value in (object_store.KEYS | other).items()))


def all_wait(database, words):
    until(lambda: all(words in database.log_of(f"main-{number}") for number in range(database.values.get("replicas", 3))), 180, f"all say '{words}'")
    assert database.labelled("primary") == []


def wait_backups(database):
    until(lambda: "to now" in database.try_matriarch("main-0", "backup", "list"), 240, "the present can be restored")


@pytest.fixture(scope="module")
def main(weed, kubernetes):
    object_store.serve(kubernetes, weed)
    with Database(kubernetes, "backups") as database:
        yield database


def test_no_cluster_is_founded_before_the_repository_answers(main):
    add_keys(main, AWS_SECRET_ACCESS_KEY="wrong")
    main.install({"backup": REPOSITORY | {"schedule": {"every": "6h"}}, "config": {"postgresql": {"parameters": {"timezone": "Asia/Tokyo"}}}})
    all_wait(main, "whether the repository holds backups of one")
    add_keys(main)
    main.wait_whole()
    wait_backups(main)
    assert "every: 6h" in main.matriarch("main-0", "show-config")
    main.wait_content()


def test_a_clone_only_reads(main, kubernetes):
    main.service().query("CREATE TABLE orders AS SELECT generate_series(1, 1000)")
    time.sleep(1)
    [(main.before_the_mistake,)] = main.service().query("SELECT now()::text")
    time.sleep(1)
    main.service().query("DELETE FROM orders")
    main.matriarch("main-0", "backup", "now")
    with Database(kubernetes, "clone") as clone:
        add_keys(clone)
        clone.install({"replicas": 1, "restoreFrom": REPOSITORY | {"time": main.before_the_mistake}})
        clone.wait_whole()
        assert clone.service().query(ORDERS) == [(1000,)] and clone.service().query("SHOW timezone") == [("Asia/Tokyo",)]
        assert clone.service().query("SHOW archive_mode") == [("off",)]
    main.matriarch("main-0", "backup", "now")
    main.wait_content()


def test_with_all_volumes_lost_the_pods_wait_for_the_restore(main):
    main.helm("uninstall", "main")
    main.kubectl("delete", "pvc", "--all")
    main.kubectl("delete", "secret", "main-passwords", "main-authority")
    main.install()
    all_wait(main, "To restore it, set restoreFrom")
    main.install({"restoreFrom": REPOSITORY | {"time": main.before_the_mistake, "takeOver": True}})
    with main.written_to("it is restored"):
        assert main.service().query(ORDERS) == [(1000,)]
        wait_backups(main)
    main.wait_content()


def test_the_restore_acts_once(main):
    with main.written_to("the first Pod loses its volume"):
        main.lose_volumes("main-0")
    main.matriarch("main-0", "backup", "now")
    main.lose_volumes(*main.pods())
    all_wait(main, "and is applied only once")


def test_values_that_were_left_as_they_are_do_not_go_back_in_time_again(main):
    main.kubectl("patch", "secret", "main-authority", "--patch", '{"data": {"restored": null}}')
    until(lambda: "was already restored to that time" in main.log_of("main-0"), 120, "the first Pod refuses")
    main.install({"restoreFrom": REPOSITORY | {"takeOver": True}})
    main.wait_whole()
    assert main.service().query(ORDERS) == [(1000,)] and main.service().query("SELECT count(*) > 0 FROM acknowledged") == [(True,)]
