"""A restore in Pods, with a file of pgBackRest that is the user's own (docs/kubernetes.md)."""
import yaml
from database import CHART, SECRETS, Database
from machines import until

BACKUP = "[global]\nrepo1-path=/repository\n[main]\npg1-path=/var/lib/postgresql/data\npg1-user=postgres\n"
FINISH = "matriarch restore --finish || matriarch operation follow"  # DNS may have the old address for 30 s
COUNT = "SELECT count(*) FROM orders"


def install(database, volumes, *more):
    """`volumes` by their paths in the Pods. The hosts' directories stand in for a shared mount."""
    values = {"extraVolumes": [{"name": f"extra{number}"} | volume for number, volume in enumerate(volumes.values())],
              "extraVolumeMounts": [{"name": f"extra{number}", "mountPath": path} for number, path in enumerate(volumes)]}
    (file := database.directory / "values.yaml").write_text(yaml.safe_dump(values))
    database.enforce("privileged")
    database.helm("upgrade", "--install", "main", CHART, *SECRETS, f"--values={file}", *more, "--wait", "--timeout=240s")
    database.wait_whole()


def all_have(database, answer, statement=COUNT):
    database.wait_whole()
    for name in database.pods():
        until(lambda: database.pod(name).query(statement) == [(answer,)], 20, f"{name} answers {answer}")


def test_a_restore_outlasts_a_pod(kubernetes):
    with Database(kubernetes, "restore") as database:
        (repository := database.directory / "repository").mkdir()
        repository.chmod(0o777)
        database.kubectl("create", "secret", "generic", "main-backup", f"--from-literal=pgbackrest.conf={BACKUP}")
        install(database, {"/etc/pgbackrest": {"secret": {"secretName": "main-backup"}}, "/repository": {"hostPath": {"path": str(repository)}}})
        database.matriarch("main-0", "backup", "setup", "--stanza", "main", "--force")
        database.wait_whole()
        for statement in "CREATE TABLE orders AS SELECT generate_series(1, 1000)", "SELECT pg_create_restore_point('before')", "DROP TABLE orders":
            database.service().query(statement)
        primary = database.primary()
        assert "down until you decide" in database.matriarch("main-0", "restore", "--to-name", "before", "--force")
        database.kubectl("delete", "pod", primary)
        other = next(name for name in database.pods() if name != primary)
        until(lambda: primary in database.pods() and "running" in str(database.pods()[primary]["status"].get("containerStatuses")), 90, "it is made anew")
        assert "The cluster has been restored" in database.kubectl("exec", other, "--", "sh", "-c", FINISH)
        all_have(database, 1000)
