"""Day two of one release, by changes of its values and Secrets alone (docs/kubernetes.md)."""
import contextlib
import json
import ssl

import psycopg2
import pytest
from database import LONGEST_PAUSE_S, Database, longest_pause
from machines import run, until


@pytest.fixture(scope="module")
def main(kubernetes):
    with Database(kubernetes, "values") as database:
        database.install({}, "--wait", "--timeout=240s")
        yield database


def uids(main):
    return {name: (pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["restartCount"]) for name, pod in main.pods().items()}


def all_show(main, parameter, value):
    def shown(name):
        with contextlib.suppress(psycopg2.OperationalError):
            return main.pod(name).query(f"SHOW {parameter}") == [(value,)]
    until(lambda: all(map(shown, main.pods())), 180, f"all show {parameter} = {value}")


def as_application(main, url, **more):
    """From outside the Pods' name server: the name in the URL is only verified."""
    (authority := main.directory / "ca.crt").write_text(main.secret("app")["ca.crt"])
    try:
        with contextlib.closing(psycopg2.connect(url, hostaddr=main.service().host, sslrootcert=str(authority), **more)) as connection:
            with connection, connection.cursor() as cursor:
                cursor.execute("CREATE TABLE IF NOT EXISTS orders (); SELECT current_user, current_database()")
                return cursor.fetchone()
    except psycopg2.OperationalError as error:
        return str(error)


def test_with_no_value_it_is_safe(main):
    main.wait_whole()
    main.wait_content()
    passwords = main.secret("passwords")
    assert len(set(passwords.values())) == 5 and all(len(value) >= 20 for key, value in passwords.items() if "USERNAME" not in key)
    assert main.service().query("SELECT count(*) FROM pg_stat_ssl JOIN pg_stat_replication USING (pid) WHERE ssl") == [(2,)]
    assert main.service().query("SELECT current_setting('server_version_num')::int / 10000, current_setting('huge_pages')") == [(17, "off")]
    with pytest.raises(psycopg2.OperationalError, match="no encryption"):
        psycopg2.connect(main.service().dsn(), sslmode="disable")
    for verb, what in ("list", "pods"), ("patch", "pods/another"), ("get", "secrets/another"), ("create", "secrets"):
        asked = main.kubernetes.try_kubectl("--namespace=values", "auth", "can-i", verb, what, "--as=system:serviceaccount:values:main")
        assert asked.stdout == "no\n"


def test_an_application_gets_a_database_and_a_url(main):
    main.install({"app": {"database": "Shop & Co", "owner": "shop"}})
    url = until(lambda: main.secret("app").get("url"), 60, "the Secret has the URL")
    assert "sslmode=verify-full" in url and as_application(main, url) == ("shop", "Shop & Co")
    assert "does not match host name" in as_application(main, url, host="another")
    main.change_secret("app", {"password": "it's new: @/?\n"})
    new = until(lambda: (now := main.secret("app")["url"]) != url and now, 60, "the URL follows the password")
    assert as_application(main, new) == ("shop", "Shop & Co") and "authentication failed" in as_application(main, url)


def test_secrets_that_were_deleted_come_back_as_they_were(main):
    def secrets():
        return main.secret("app"), main.secret("passwords"), main.secret("authority").get("ca.key")
    before = secrets()
    main.kubectl("delete", "secret", "main-app", "main-passwords", "main-authority")
    main.install()
    until(lambda: secrets() == before, 60, "all three are as before")
    assert as_application(main, before[0]["url"]) == ("shop", "Shop & Co")


def test_a_setting_that_needs_a_restart_comes_into_force_and_goes_again(main):
    before = uids(main)
    main.matriarch("main-0", "edit-config", "--force", "--pg=work_mem=7MB", "--pg=lock_timeout=9s")
    with main.written_to("max_connections is raised") as writer:
        main.install({"config": {"postgresql": {"parameters": {"max_connections": 150, "work_mem": "11MB"}}}})
        all_show(main, "max_connections", "150")
    assert longest_pause(writer) < LONGEST_PAUSE_S
    all_show(main, "work_mem", "11MB")
    main.install({"config": {"postgresql": {"parameters": {"max_connections": 150}}}})
    all_show(main, "work_mem", "7MB")
    all_show(main, "lock_timeout", "9s")
    assert uids(main) == before
    main.wait_content()


def timeline(main):
    return int(main.service().query("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)")[0][0], 16)


def test_a_lowered_limit_needs_no_switchover(main):
    before = timeline(main)
    with main.written_to("max_connections is lowered") as writer:
        main.install({"config": {"postgresql": {"parameters": {"max_connections": 120}}}})
        all_show(main, "max_connections", "120")
    main.wait_content()
    assert timeline(main) == before and longest_pause(writer) < LONGEST_PAUSE_S


def test_a_library_that_the_image_lacks_is_not_applied(main):
    with main.written_to("a library that is not there is named, and a rollback follows") as writer:
        good = main.values["config"]
        main.install({"config": {"postgresql": {"parameters": good["postgresql"]["parameters"] | {"shared_preload_libraries": "missing"}}}})
        until(lambda: "cannot apply the Helm chart's values" in main.try_matriarch(main.primary(), "status"), 180, "status names it")
        assert "missing" not in main.matriarch(main.primary(), "show-config"), "no member could start again"
        main.install({"config": good})
        main.wait_content()
    assert longest_pause(writer) < LONGEST_PAUSE_S


def test_a_value_that_cannot_be_applied_is_told(main):
    assert "put it under `config`" in main.refusal_of({"node": {"bootstrap": {"dcs": {"synchronous_mode": False}}}})
    good = main.values["config"]
    main.install({"config": good | {"loop_wait": "soon"}})
    until(lambda: "cannot apply the Helm chart's values" in (told := main.try_matriarch("main-0", "status")) and "loop_wait" in told, 60, "status names it")
    main.install({"config": good})
    main.wait_content()


def test_a_narrow_pg_hba_shuts_no_member_out(main):
    lines = ["hostssl all shop all scram-sha-256", "hostssl all postgres 10.90.0.0/16 scram-sha-256"]
    with main.written_to("pg_hba is narrowed, and the primary crashes"):
        main.install({"config": {"postgresql": main.values["config"]["postgresql"] | {"pg_hba": lines}}})
        until(lambda: main.service().query("SELECT 1 FROM pg_hba_file_rules WHERE address = '10.90.0.0'"), 60, "it is in force")
        main.wait_content()
        primary = main.primary()
        main.kubectl("delete", "pod", primary, "--grace-period=0", "--force")
        main.wait_replaced(primary)
    main.wait_content()


def test_changed_passwords_break_no_pod(main):
    former = main.service()
    with main.written_to("three passwords change") as writer:
        before = uids(main), main.primary()
        main.change_secret("passwords", {key: f"new-{key}" for key in ("PATRONI_RESTAPI_PASSWORD", "PATRONI_REPLICATION_PASSWORD", "MATRIARCH_EMBEDDED_SECRET")})
        until(lambda: all("passwords from the Secret are now in effect" in main.log_of(name) for name in main.pods()), 90, "all have changed")
    assert writer.errors == [] and (uids(main), main.primary()) == before
    main.install({"secrets": {"superuserPassword": "by-the-values"}})
    until(lambda: main.password() == "by-the-values" and "authentication failed" in former.server(), 60, "the former password is void")
    with main.written_to("each Pod is replaced afterwards"):
        main.kubectl("rollout", "restart", "statefulset/main")
    main.wait_content()
    assert "kubectl edit secret main-passwords" in main.try_matriarch("main-0", "rotate-password", "--force")


def test_a_revoked_password_of_the_application_stays_revoked(main):
    def status():
        return main.try_matriarch(main.primary(), "status")
    leaked = main.secret("app")
    main.service().query("ALTER ROLE shop NOLOGIN PASSWORD 'by hand'")
    until(lambda: "was revoked by ALTER ROLE" in status(), 90, "status names it")
    assert "authentication failed" in as_application(main, leaked["url"])
    main.change_secret("app", {"password": "after the leak"})
    url = until(lambda: (now := main.secret("app")["url"]) != leaked["url"] and now, 60, "the URL follows the password")
    assert "not permitted to log in" in as_application(main, url)
    main.service().query("ALTER ROLE shop LOGIN")
    main.kubectl("delete", "secret", "main-authority")
    main.install()
    until(lambda: main.secret("authority").get("ca.key"), 60, "the Secret with the list of revoked passwords is back")
    main.change_secret("app", {"password": leaked["password"]})
    until(lambda: main.secret("app")["url"] == leaked["url"] and "was revoked" in status(), 60, "the former Secret is back, as after a rollback")
    assert "authentication failed" in as_application(main, leaked["url"]) and as_application(main, url) == ("shop", "Shop & Co")
    main.change_secret("app", {"password": "after the leak"})
    main.wait_content()


def test_a_revoked_password_of_the_cluster_is_replaced_by_a_generated_one(main):
    former, before = main.service(), main.secret("passwords")
    former.query("ALTER ROLE replicator PASSWORD 'by hand'; ALTER ROLE postgres PASSWORD 'by hand'")
    keys = "PATRONI_SUPERUSER_PASSWORD", "PATRONI_REPLICATION_PASSWORD"
    until(lambda: all(main.secret("passwords")[key] not in (before[key], "by hand") for key in keys), 90, "both are generated")
    until(lambda: "authentication failed" not in main.service().server(), 90, "the generated one works")
    assert "authentication failed" in former.server()
    until(lambda: "Until you change it in that Secret" in main.try_matriarch(main.primary(), "status"), 60, "status names the user's Secret")
    main.install({"secrets": {"superuserPassword": "after-the-leak"}})
    until(lambda: main.password() == "after-the-leak", 60, "the user's Secret counts again")
    main.wait_content()


def test_a_certificate_of_the_user_is_shown_and_renewed(main, tmp_path):
    def issue(name):
        run("openssl", "req", "-x509", "-nodes", f"-subj=/CN={name}", "-addext=subjectAltName=DNS:main.values.svc", f"-out={tmp_path}/tls.crt",
            f"-keyout={tmp_path}/tls.key")
        data = {file.name: file.read_text() for file in tmp_path.iterdir()} | {"ca.crt": (tmp_path / "tls.crt").read_text()}
        main.kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "own-tls"}, "stringData": data}))
        return ssl.PEM_cert_to_DER_cert(data["ca.crt"])

    before = uids(main)
    for name in "first", "second":
        issued = issue(name)
        main.install({"tls": {"existingSecret": "own-tls"}})
        until(lambda: ssl.PEM_cert_to_DER_cert(main.secret("app")["ca.crt"]) == issued, 60, "the application's Secret has the authority")
        until(lambda: as_application(main, main.secret("app")["url"]) == ("shop", "Shop & Co"), 30, f"the server shows the {name}")
    assert uids(main) == before
    main.wait_content()


def test_an_update_changes_the_primary_once(main):
    if main.primary() == "main-2":
        main.matriarch("main-0", "switchover", "--candidate=main-1", "--force")
        main.wait_replaced("main-2")
    with main.written_to("all Pods are updated") as writer:
        before = timeline(main)
        main.install({"podAnnotations": {"build": "2"}})
    assert timeline(main) == before + 1 and longest_pause(writer) < LONGEST_PAUSE_S


def test_it_is_installed_again_on_its_volumes(main):
    main.service().query("CREATE TABLE kept AS SELECT 1")
    url = main.secret("app")["url"]
    main.helm("uninstall", "main")
    until(lambda: not main.pods(), 120, "the Pods end")
    for claim in main.objects("persistentvolumeclaims").values():  # so that the kubelet applies fsGroup again
        (main.kubernetes.work / claim["spec"]["volumeName"]).chmod(0o700)
    main.install({"secrets": {"superuserPassword": "while-it-was-away"}})
    main.wait_whole()
    assert main.service().query("SELECT * FROM kept") == [(1,)] and as_application(main, url) == ("shop", "Shop & Co")
    main.wait_content()
