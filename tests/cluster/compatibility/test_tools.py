"""patroni_barman, patroni_wale_restore and patroni_aws as the agent calls them, against services of this file's own.

What is a row of RECOVERIES, SWITCHES or LISTS holds for Patroni's own programs too: the long tests run them through the same rows.
"""
import hashlib
import hmac
import http.server
import json
import os
import re
import subprocess
import threading
import time
import urllib.parse

import pytest
from herd import patroni, system

SECRET = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"


class Service:
    """Answers by a table {"GET /path": [(status, body), ...]}: each answer once, the last one for ever. Keeps what it was asked."""

    def __init__(self, answers):
        self.answers, self.asked = {key: list(row) for key, row in answers.items()}, []
        service = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                service.asked.append((self.command, self.path, dict(self.headers), body))
                status, text = service.next_answer(f"{self.command} {self.path}", body)
                self.send_response(status)
                self.send_header("Content-Length", str(len(text.encode())))
                self.end_headers()
                self.wfile.write(text.encode())

            do_GET = do_POST = do_PUT = answer

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"

    def next_answer(self, request, body):
        action = urllib.parse.parse_qs(body).get("Action", [""])[0]
        row = self.answers.get(f"{request} {action}".strip(), [(404, "not found")])
        return row.pop(0) if len(row) > 1 else row[0]

    def bodies(self, method):
        return [body for asked, _, _, body in self.asked if asked == method]

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()


@pytest.fixture
def ours(build, tmp_path):
    """Runs the program under one of its names."""
    def run(name, *words, environment=None):
        program = tmp_path / name
        if not program.exists():
            program.symlink_to(build / "matriarch")
        return subprocess.run([str(program), *map(str, words)], timeout=60, capture_output=True, text=True, stdin=subprocess.DEVNULL,
                              env={"PATH": os.environ["PATH"], "LC_ALL": "C", **(environment or {})})
    return run


@pytest.fixture(scope="module")
def patronis(tmp_path_factory):
    """Runs Patroni's own."""
    place = tmp_path_factory.mktemp("patroni") / "patroni"
    patroni.fetch(place)

    def run(name, *words, environment=None):
        return subprocess.run(["/usr/bin/python3", str(place / "usr/bin" / name), *map(str, words)], timeout=60, capture_output=True, text=True,
                              env={"PATH": os.environ["PATH"], "PYTHONPATH": str(place / "usr/lib/python3/dist-packages"), **(environment or {})})
    return run


# ---- patroni_barman ----

OPERATIONS = "/servers/main/operations"
OK, CREATED = {"GET /status": [(200, '"OK"')]}, {f"POST {OPERATIONS}": [(202, '{"operation_id": "7"}')]}
QUICKLY = ("--retry-wait", 0, "--max-retries", 3)
RECOVER = ("recover", "--barman-server", "main", "--ssh-command", "ssh postgres@db1", "--loop-wait", 1,
           "--scope=demo", "--role=replica", "--datadir=/data", "--connstring=")  # the last four as the agent adds them
SWITCH = ("config-switch", "--barman-server", "main")


def looks(*answers):
    return {f"GET {OPERATIONS}/7": [(200, json.dumps(answer)) for answer in answers]}


# name, answers, exit code, what the log says
RECOVERIES = [
    ("done", OK | CREATED | looks({"status": "IN_PROGRESS"}, {"status": "DONE"}), 0, "Recovery operation finished successfully."),
    ("failed", OK | CREATED | looks({"status": "FAILED"}), 1, "Recovery operation failed."),
    ("once without a field", OK | {f"POST {OPERATIONS}": [(500, "{}"), (202, '{"operation_id": "7"}')]} | looks({}, {"status": "DONE"}), 0, "Created the recovery operation with ID 7"),
    ("never created", OK | {f"POST {OPERATIONS}": [(404, "{}")]}, 2, "An issue was faced while trying to create a recovery operation"),
    ("no status", OK | CREATED | looks({}), 2, "ttempt 3 of 3"),
    ("not up", {"GET /status": [(200, '"DOWN"')]}, 254, "pg-backup-api is currently not up and running at"),
]


def check_recovery(run, answers, code, says):
    with Service(answers) as api:
        done = run("patroni_barman", "--api-url", api.url, *QUICKLY, *RECOVER)
    assert done.returncode == code, done.stderr
    assert says in done.stderr
    assert re.match(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3} (INFO|WARNING|ERROR): ", done.stderr)
    wanted = {"type": "recovery", "backup_id": "latest", "remote_ssh_command": "ssh postgres@db1", "destination_directory": "/data"}
    assert all(json.loads(body) == wanted for body in api.bodies("POST"))


@pytest.mark.parametrize("_, answers, code, says", RECOVERIES, ids=[row[0] for row in RECOVERIES])
def test_barman_restores(ours, _, answers, code, says):
    check_recovery(ours, answers, code, says)


@pytest.mark.long
@pytest.mark.parametrize("_, answers, code, says", RECOVERIES, ids=[row[0] for row in RECOVERIES])
def test_barman_restores_as_patronis(patronis, _, answers, code, says):
    check_recovery(patronis, answers, code, says)


# words, answers, exit code, what Barman is asked to do
MODEL, PROMOTED = ("--barman-model", "far"), ("--switch-when", "promoted")
SWITCHES = [
    ((*MODEL, *PROMOTED, "on_role_change", "primary", "demo"), looks({"status": "DONE"}), 0, {"type": "config_switch", "model_name": "far"}),
    (("--reset", "--switch-when", "always", "on_role_change", "standby_leader", "demo"), looks({"status": "FAILED"}), 2, {"type": "config_switch", "reset": True}),
    (("--reset", "--switch-when", "demoted", "on_role_change", "replica", "demo"), looks({}), 3, {"type": "config_switch", "reset": True}),
    ((*MODEL, *PROMOTED, "on_role_change", "replica", "demo"), {}, 1, None),
    (("--barman-model", "", *PROMOTED, "on_role_change", "primary", "demo"), {}, 4, None),
    ((*MODEL, "--reset", *PROMOTED, "on_role_change", "primary", "demo"), {}, 2, None),
    ((*PROMOTED, "on_role_change", "primary", "demo"), {}, 2, None),
    ((*MODEL, "on_role_change", "primary", "demo"), {}, 2, None),
    ((*MODEL, *PROMOTED, "on_start", "primary", "demo"), {}, 2, None),
    ((*MODEL, *PROMOTED, "on_role_change", "master", "demo"), {}, 2, None),
]


def check_switch(run, words, answers, code, wanted):
    with Service(OK | CREATED | answers) as api:
        done = run("patroni_barman", "--api-url", api.url, *QUICKLY, *SWITCH, *words)
    assert done.returncode == code, done.stderr
    assert [json.loads(body) for body in api.bodies("POST")] == ([wanted] if wanted else [])


@pytest.mark.parametrize("words, answers, code, wanted", SWITCHES)
def test_barman_switches_its_configuration(ours, words, answers, code, wanted):
    check_switch(ours, words, answers, code, wanted)


@pytest.mark.long
@pytest.mark.parametrize("words, answers, code, wanted", SWITCHES)
def test_barman_switches_its_configuration_as_patronis(patronis, words, answers, code, wanted):
    check_switch(patronis, words, answers, code, wanted)


def test_barman_that_cannot_be_reached_is_said(ours):
    port = system.PortPool().take()
    done = ours("patroni_barman", "--api-url", f"http://127.0.0.1:{port}", *QUICKLY, *RECOVER)
    assert (done.returncode, "not up and running" in done.stderr) == (254, True)
    with Service({"GET /status": [(200, "<html>")]}) as api:
        assert ours("patroni_barman", "--api-url", api.url, *QUICKLY, *RECOVER).returncode == 254
    assert ours("patroni_barman", "--api-url", "localhost", *QUICKLY, *RECOVER).returncode == 254


def test_barman_is_not_waited_for_for_ever(ours):
    with Service(OK | CREATED | looks({"status": "IN_PROGRESS"})) as api:
        done = ours("patroni_barman", "--api-url", api.url, *QUICKLY, *RECOVER, "--timeout", 1)
    assert (done.returncode, "did not finish within 1 s" in done.stderr) == (2, True)


def test_barman_without_a_command_explains_itself(ours, tmp_path):
    done = ours("patroni_barman", "--api-url", "http://localhost:7480")
    assert (done.returncode, "config-switch" in done.stdout) == (255, True)
    assert ours("patroni_barman").returncode == 2
    assert ours("patroni_barman", "--help").returncode == 0
    log = tmp_path / "barman.log"
    assert ours("patroni_barman", "--api-url", "http://localhost", "--log-file", log, *SWITCH, *MODEL, *PROMOTED, "on_role_change", "replica", "demo").stderr == ""
    assert "Config switch operation was skipped (role=replica, switch_when=promoted)." in log.read_text()


# ---- patroni_wale_restore ----

HEAD = "name\tlast_modified\texpanded_size_bytes\twal_segment_backup_start\twal_segment_offset_backup_start\twal_segment_backup_stop\twal_segment_offset_backup_stop\n"
ROW = "base_1\t2026-07-30T12:00:00.000Z\t{size}\t{segment}\t{offset:08}\t{segment}\t00000100\n"
LARGE = ROW.format(size=10**9, segment="000000010000000000000001", offset=40)

# what is listed (None: the command fails), exit code
LISTS = [(HEAD + LARGE, 0), (HEAD, 2), (HEAD + LARGE + LARGE, 2), ("name\tlast_modified\nbase_1\tnow\n", 1), (None, 1), (HEAD + ROW.format(size=0, segment="0" * 24, offset=0), 2)]


class Archive:
    """envdir and an archiver in a PATH of their own: they answer as the real ones, and write down how they were called."""

    def __init__(self, place, archiver="wal-e"):
        self.place, self.data, self.variables, self.calls, self.list = place, place / "data", place / "env", place / "calls", place / "list"
        self.variables.mkdir()
        (self.variables / "WALE_S3_PREFIX").write_text("s3://backups")
        self.program("envdir", 'for file in "$1"/*; do export "$(basename "$file")=$(cat "$file")"; done; shift; exec "$@"')
        self.program(archiver, f'''echo "$WALE_S3_PREFIX $(basename $0) $*" >> {self.calls}
case "$*" in
  *backup-list*) exec cat {self.list} ;;
  *backup-fetch*) [ ! -e {place}/refuses ] || exit 7; mkdir -p {self.data} && echo 15 > {self.data}/PG_VERSION && ln -s /nowhere/pg_wal {self.data}/pg_wal ;;
esac''')

    def program(self, name, text):
        path = self.place / "bin" / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)

    def restore(self, run, *words, connstring=""):
        return run("patroni_wale_restore", "--scope=demo", "--role=replica", f"--datadir={self.data}", f"--connstring={connstring}", f"--envdir={self.variables}",
                   "--retries=0", *words, environment={"PATH": f"{self.place}/bin:/usr/bin:/bin"})

    def called(self):
        return self.calls.read_text().splitlines()


def check_list(run, archive, listed, code):
    if listed is not None:
        archive.list.write_text(listed)
    done = archive.restore(run)
    assert done.returncode == code, done.stderr
    assert archive.called()[0] == "s3://backups wal-e backup-list --detail LATEST"
    assert archive.called()[1:] == ([f"s3://backups wal-e backup-fetch {archive.data} LATEST"] if code == 0 else [])
    assert (archive.data / "pg_wal").is_dir() == (code == 0)


@pytest.mark.parametrize("listed, code", LISTS)
def test_a_backup_is_restored_if_there_is_one(ours, tmp_path, listed, code):
    check_list(ours, Archive(tmp_path), listed, code)


@pytest.mark.long
@pytest.mark.parametrize("listed, code", LISTS)
def test_a_backup_is_restored_if_there_is_one_as_patronis(patronis, tmp_path, listed, code):
    check_list(patronis, Archive(tmp_path), listed, code)


def test_the_fetch_says_how_it_ended(ours, tmp_path):
    archive = Archive(tmp_path)
    archive.list.write_text(HEAD + LARGE)
    (tmp_path / "refuses").touch()
    assert archive.restore(ours, "--use_iam=1").returncode == 7
    assert archive.called()[-1].endswith(f"wal-e --aws-instance-profile backup-fetch {archive.data} LATEST")


def test_a_list_that_fails_is_asked_for_again(ours, tmp_path):
    archive = Archive(tmp_path)
    assert archive.restore(ours, "--retries=1").returncode == 1
    assert len(archive.called()) == 2


def test_wal_g_takes_the_place_of_a_missing_wal_e(ours, tmp_path):
    archive = Archive(tmp_path, "wal-g")
    archive.list.write_text(json.dumps([{"backup_name": "base_1", "finish_time": "2026-07-30T12:00:00Z", "start_lsn": 16777256, "uncompressed_size": 10**9}]))
    assert archive.restore(ours).returncode == 0
    assert archive.called() == ["s3://backups wal-g backup-list --detail --json", f"s3://backups wal-g backup-fetch {archive.data} LATEST"]


def test_without_its_directory_of_variables_another_method_is_used(ours, tmp_path):
    done = ours("patroni_wale_restore", "--scope=demo", "--datadir=/data", "--connstring=", "--envdir=/nowhere")
    assert (done.returncode, "'/nowhere' did not exist" in done.stderr) == (2, True)
    assert ours("patroni_wale_restore", "--scope=demo").returncode == 2


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """A PostgreSQL server alone: its connection string, and its WAL segment with the offset in it."""
    place = system.owned_directory(tmp_path_factory.mktemp("server"))
    for parent in place.parents[:3]:
        parent.chmod(parent.stat().st_mode | 0o011)
    port, data = system.PortPool().take(), place / "data"
    as_owner = {"cwd": place, "timeout": 120}
    made = system.run([*system.unprivileged(), system.POSTGRES_BIN / "initdb", "-D", data, "-U", "postgres", "-A", "trust", "--no-sync"], **as_owner)
    assert made.returncode == 0, made.stderr
    process = subprocess.Popen([*system.unprivileged(), system.POSTGRES_BIN / "postgres", "-D", data, "-p", str(port), "-k", place, "-h", "127.0.0.1", "-F"],
                               cwd=place, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    dsn = f"host=127.0.0.1 port={port} user=postgres dbname=postgres"

    def ask(sql):
        return system.run([system.POSTGRES_BIN / "psql", "-XAtd", dsn, "-c", sql], timeout=30).stdout.strip()
    try:
        system.wait_until(lambda: ask("SELECT 1") == "1", 60, "the server answers")
        yield dsn, ask
    finally:
        system.kill_family(process.pid)
        process.wait(10)


def test_the_wal_since_the_backup_decides(ours, tmp_path, server):
    dsn, ask = server
    segment, offset = ask("SELECT file_name, file_offset FROM pg_walfile_name_offset(pg_current_wal_lsn())").split("|")
    ask("CREATE TABLE filled AS SELECT repeat('x', 100) FROM generate_series(1, 30000)")  # some 4 MB
    archive = Archive(tmp_path)
    archive.list.write_text(HEAD + ROW.format(size=10**9, segment=segment, offset=int(offset)))
    assert archive.restore(ours, "--threshold_megabytes=1", connstring=dsn).returncode == 2
    done = archive.restore(ours, "--threshold_megabytes=16", connstring=dsn)
    assert done.returncode == 0, done.stderr
    assert 2 * 2**20 < int(re.search(r"; (\d+) bytes of WAL were written since then: restoring it", done.stderr)[1]) < 16 * 2**20


def test_a_leader_that_does_not_answer_may_be_passed_over(ours, tmp_path):
    archive = Archive(tmp_path)
    archive.list.write_text(HEAD + LARGE)
    nobody = f"host=127.0.0.1 port={system.PortPool().take()} user=postgres password=s3cret"
    refused = archive.restore(ours, connstring=nobody)
    assert refused.returncode == 2 and "s3cret" not in refused.stderr
    assert archive.restore(ours, "--no_leader=1", connstring=nobody).returncode == 0


# ---- patroni_aws ----

IDENTITY = "GET /latest/dynamic/instance-identity/document"
METADATA = {"PUT /latest/api/token": [(200, "token-1")], IDENTITY: [(200, '{"instanceId": "i-1", "region": "eu-west-1"}')]}
VOLUMES = ("<DescribeVolumesResponse><volumeSet><item><volumeId>vol-1</volumeId></item><item><volumeId>vol-2</volumeId></item></volumeSet>"
           "</DescribeVolumesResponse>")
TAGGING = {"POST / DescribeVolumes": [(200, VOLUMES)], "POST / CreateTags": [(200, "<CreateTagsResponse><return>true</return></CreateTagsResponse>")]}
REFUSAL = (503, "<Response><Errors><Error><Code>RequestLimitExceeded</Code><Message>Slow down.</Message></Error></Errors></Response>")


def tag(run, service, *words, **variables):
    return run("patroni_aws", *words, environment={"AWS_EC2_METADATA_SERVICE_ENDPOINT": service.url, "AWS_ENDPOINT_URL_EC2": service.url, **variables})


def forms(service):
    return [dict(urllib.parse.parse_qsl(body)) for body in service.bodies("POST")]


def tags_of(form):
    return {form[f"Tag.{i}.Key"]: form[f"Tag.{i}.Value"] for i in range(1, 9) if f"Tag.{i}.Key" in form}


def signature_of(headers, body):
    """Signature Version 4 of what has arrived."""
    names = re.search("SignedHeaders=([^,]+)", headers["Authorization"])[1]
    arrived = {name.lower(): value for name, value in headers.items()}
    request = "\n".join(["POST", "/", "", *(f"{name}:{arrived[name]}" for name in names.split(";")), "", names, hashlib.sha256(body.encode()).hexdigest()])
    scope = re.search("Credential=[^/]+/([^,]+)", headers["Authorization"])[1]
    text = "\n".join(["AWS4-HMAC-SHA256", headers["X-Amz-Date"], scope, hashlib.sha256(request.encode()).hexdigest()])
    key = f"AWS4{SECRET}".encode()
    for part in [*scope.split("/"), text]:
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


def test_instance_and_volumes_are_tagged(ours):
    with Service(METADATA | TAGGING) as amazon:
        done = tag(ours, amazon, "on_role_change", "primary", "demo", AWS_ACCESS_KEY_ID="AKIDEXAMPLE", AWS_SECRET_ACCESS_KEY=SECRET)
    assert done.returncode == 0, done.stderr
    instance, question, volumes = forms(amazon)
    assert (instance["Action"], instance["ResourceId.1"], tags_of(instance)) == ("CreateTags", "i-1", {"Role": "primary"})
    assert (question["Filter.1.Name"], question["Filter.1.Value.1"]) == ("attachment.instance-id", "i-1")
    assert [volumes["ResourceId.1"], volumes["ResourceId.2"]] == ["vol-1", "vol-2"]
    assert tags_of(volumes) == {"Name": "spilo_demo", "Role": "primary", "Instance": "i-1"}
    for _, _, headers, body in (asked for asked in amazon.asked if asked[0] == "POST"):
        assert re.match(r"AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/\d{8}/eu-west-1/ec2/aws4_request, SignedHeaders=content-type;host;x-amz-date, ", headers["Authorization"])
        assert headers["Authorization"].endswith(f"Signature={signature_of(headers, body)}")
    assert all(sent["X-aws-ec2-metadata-token"] == "token-1" for method, _, sent, _ in amazon.asked if method == "GET")


def test_the_role_of_the_instance_has_credentials_and_a_refusal_is_no_end(ours):
    roles = "GET /latest/meta-data/iam/security-credentials/"
    role = {roles: [(200, "herd")], roles + "herd": [(200, json.dumps({"AccessKeyId": "ASIAEXAMPLE", "SecretAccessKey": SECRET, "Token": "session-1"}))]}
    with Service(METADATA | role | TAGGING | {"POST / CreateTags": [REFUSAL, *TAGGING["POST / CreateTags"]]}) as amazon:
        done = tag(ours, amazon, "--name-prefix=pg_", "on_start", "replica", "demo")
    assert done.returncode == 0, done.stderr
    assert "RequestLimitExceeded: Slow down." in done.stderr
    assert SECRET not in done.stderr and "session-1" not in done.stderr
    assert [form["Action"] for form in forms(amazon)] == ["CreateTags", "CreateTags", "DescribeVolumes", "CreateTags"]
    assert tags_of(forms(amazon)[-1])["Name"] == "pg_demo"
    assert all(headers["X-Amz-Security-Token"] == "session-1" for method, _, headers, _ in amazon.asked if method == "POST")


def test_elsewhere_than_on_ec2_nothing_is_tagged(ours):
    with Service({}) as nothing:
        done = tag(ours, nothing, "on_start", "replica", "demo")
    assert (done.returncode, "cannot query AWS meta-data" in done.stderr) == (0, True)
    with Service(METADATA | {IDENTITY: [(200, "{}")]}) as half:
        done = tag(ours, half, "on_start", "replica", "demo")
    assert (done.returncode, "unable to fetch instance id and region from AWS meta-data" in done.stderr) == (0, True)


def test_metadata_that_does_not_answer_is_not_waited_for(ours):
    with Service({}) as silent:
        silent.next_answer = lambda *_: time.sleep(50) or (404, "")
        began = time.monotonic()
        assert tag(ours, silent, "on_stop", "replica", "demo").returncode == 0
        assert time.monotonic() - began < 10


@pytest.mark.parametrize("words", [(), ("on_start", "replica"), ("on_reload", "replica", "demo"), ("on_start", "replica", "demo", "more")])
def test_other_words_are_answered_with_the_usage(ours, words):
    done = ours("patroni_aws", *words)
    assert (done.returncode, done.stderr) == (1, "Usage: patroni_aws action role name\n")
