"""Pods that come and go, and volumes that are lost (docs/kubernetes.md)."""
import pytest
from database import LONGEST_PAUSE_S, Database, longest_pause
from machines import until


@pytest.fixture(scope="module")
def main(kubernetes):
    """With this name, the variables that a kubelet makes of Services would look like settings."""
    with Database(kubernetes, "members", name="matriarch") as database:
        database.install({"replicas": 1, "spreadBy": ""}, "--wait", "--timeout=240s")
        yield database


def lead_by(main, name):
    if (primary := main.primary()) != name:
        main.matriarch(primary, "switchover", f"--candidate={name}", "--force")
        main.wait_replaced(primary)


def test_it_scales_with_kept_claims(main):
    for replicas in 3, 1, 3, 5, 3, 5:
        main.wait_whole()
        if replicas < len(main.pods()):
            lead_by(main, max(main.pods()))
        with main.written_to(f"{len(main.pods())} to {replicas} Pods") as writer:
            main.install({"replicas": replicas})
        assert len(main.pods()) == replicas and longest_pause(writer) < LONGEST_PAUSE_S
        main.wait_content()


def test_a_rollback_to_one_pod_stops_nothing(main):
    with main.written_to("5 to 1 Pods, by a rollback") as writer:
        main.helm("rollback", "matriarch", "1")
    assert list(main.pods()) == ["matriarch-0"] and longest_pause(writer) < LONGEST_PAUSE_S
    main.wait_content()


def test_each_volume_is_replaced(main):
    main.kubectl("scale", "statefulset/matriarch", "--replicas=3")
    for name in (f"matriarch-{number}" for number in range(3)):
        with main.written_to(f"{name} loses its volume") as writer:
            main.lose_volumes(name)
        assert longest_pause(writer) < LONGEST_PAUSE_S


def test_no_pods_remove_no_member_and_one_empty_pod_founds_nothing(main):
    main.install({"replicas": 3}, "--force-conflicts")
    main.wait_whole()
    lead_by(main, "matriarch-1")  # only the last primary is known to have all commits
    main.service().query("CREATE TABLE kept AS SELECT 1")
    main.kubectl("scale", "statefulset/matriarch", "--replicas=0")
    until(lambda: not main.pods(), 120, "the Pods end")
    main.kubectl("delete", "pvc/data-matriarch-0")
    main.kubectl("scale", "statefulset/matriarch", "--replicas=1")
    until(lambda: "PersistentVolumeClaim data-matriarch-1 may hold an existing one" in main.log_of("matriarch-0"), 90, "it says why it waits")
    assert main.labelled("primary") == []
    main.kubectl("scale", "statefulset/matriarch", "--replicas=3")
    main.wait_whole()
    assert main.service().query("SELECT * FROM kept") == [(1,)]


def test_a_lost_majority_is_recovered_by_one_command(main):
    main.install({"replicas": 3})
    main.wait_whole()
    survivor = main.primary()
    assert "the store has not lost its quorum" in main.try_matriarch(survivor, "store", "recover", "--force")
    with main.written_to("two volumes of three are lost"):
        lost = sorted(set(main.pods()) - {survivor})
        main.lose_volumes(*lost)
        until(lambda: len(main.pods()) == 3, 90, "they are back")
        until(lambda: all("running" in main.pods()[name]["status"].get("containerStatuses", [{"state": {}}])[0]["state"] for name in lost), 90, "they run")
        until(lambda: "store recover" in main.try_matriarch(survivor, "store", "status"), 90, "the command is named")
        assert "matriarch store status" in (told := main.try_matriarch(survivor, "status")) and "systemctl" not in told
        main.matriarch(survivor, "store", "recover", "--force")
    main.wait_content()
