"""A release of the last chart, with its programs and PostgreSQL 15, comes to today's and to 17."""
import images
import psycopg2
import pytest
from database import CHART, LONGEST_PAUSE_S, SECRETS, Database, longest_pause
from machines import run, until

VERSION = "SELECT current_setting('server_version_num')::int / 10000"


@pytest.fixture(scope="module")
def main(kubernetes, tmp_path_factory):
    kubernetes.add_image(images.WITH_BOTH, images.with_both)
    kubernetes.add_image(images.RELEASED, images.released)
    directory = tmp_path_factory.mktemp("released")
    run("git", "-C", images.PROJECT, "archive", "--prefix=chart/", f"--output={directory}/chart.tar", f"{images.RELEASE}:packaging/kubernetes/chart")
    run("tar", "-xf", "chart.tar", cwd=directory)
    with Database(kubernetes, "update") as database:
        database.install({"image": images.RELEASED}, *SECRETS, chart=directory / "chart")
        database.wait_whole()
        yield database


def is_new(pod):
    return "lifecycle" in pod["spec"]["containers"][0]


def test_a_failover_works_while_the_pods_are_mixed(main):
    main.matriarch("main-0", "edit-config", "--force", "--pg=work_mem=7MB")
    assert "keep those in the values" in main.refusal_of({"image": images.WITH_BOTH})
    with main.written_to("the last release is updated, and loses a primary of each kind on the way") as writer:
        main.kubectl("patch", "statefulset/main", "--patch", '{"spec": {"updateStrategy": {"rollingUpdate": {"partition": 2}}}}')
        main.install({"image": images.WITH_BOTH}, *SECRETS)
        until(lambda: "main-2" in main.labelled("replica") and is_new(main.pods()["main-2"]), 120, "one Pod is new")
        for primary in "main-2", "main-0":
            until(lambda: main.primary() == primary or "Success" in main.try_matriarch("main-2", "switchover", f"--candidate={primary}", "--force"), 120,
                  f"{primary} leads")
            until(lambda: main.labelled("primary") == [primary] and "Sync Standby" in main.matriarch("main-2", "list"), 60, "it has a successor")
            main.kubernetes.power_off(host := main.host_of(primary))
            main.wait_replaced(primary)
            writer.wait_for_acks(20, 30)
            main.kubernetes.power_on(host)
            until(lambda: main.try_matriarch("main-1", "list").count("streaming") == 2, 180, "it is back")
        assert [is_new(pod) for pod in main.pods().values()] == [False, False, True]
        main.kubectl("patch", "statefulset/main", "--patch", '{"spec": {"updateStrategy": {"rollingUpdate": {"partition": 0}}}}')
    assert all(map(is_new, main.pods().values())) and longest_pause(writer) < LONGEST_PAUSE_S
    assert main.service().query(VERSION) == [(15,)] and main.service().query("SHOW work_mem") == [("7MB",)]
    for mode in "disable", "require":
        psycopg2.connect(main.service().dsn(), sslmode=mode).close()
    main.wait_content()


def test_an_image_without_its_version_stops_at_one_pod(main):
    with main.written_to("an update to an image without PostgreSQL 15 is undone") as writer:
        main.helm("upgrade", "main", CHART, "--reuse-values", f"--set=image={images.CURRENT}")
        until(lambda: "which this image does not contain" in main.log_of("main-2"), 90, "the Pod says why it does not start")
        writer.wait_for_acks(20, 30)
        main.helm("rollback", "main")
        main.kubectl("delete", "pod", "main-2", "--ignore-not-found")
    assert longest_pause(writer) < LONGEST_PAUSE_S


def test_a_major_upgrade_outlasts_pods_and_volumes(main):
    main.service().query("CREATE TABLE orders AS SELECT generate_series(1, 1000)")
    main.matriarch("main-0", "upgrade-major", "--to", "17", "--force")
    with main.written_to("after the upgrade, a volume is lost and the image loses PostgreSQL 15"):
        until(lambda: main.secret("authority")["major-version"] == "17", 60, "the version is noted")
        main.lose_volumes(main.labelled("replica")[0])
        main.wait_whole()
        main.install({"image": images.CURRENT})
    for name in main.pods():
        assert main.pod(name).query(f"{VERSION}, count(*) FROM orders") == [(17, 1000)]
