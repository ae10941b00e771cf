"""A healthy cluster with a delayed and a nostream member stays OK for ten minutes under load."""
import time

import pytest
import yaml
from manual import join_lines
from troubles import FILE, SERVICE

pytestmark = pytest.mark.long
MINUTES = 10


@pytest.fixture(scope="module")
def late_members(cluster, repository):
    cluster.settle()
    hosts = cluster.site.begin("db4", "db5")
    for host, tags, recovery in zip(hosts, ({"nosync": True}, {"nostream": True}), ({"recovery_min_apply_delay": "2min"}, {})):
        repository.introduce(host)
        host.type(join_lines(cluster.type("matriarch invite"))[0])
        shared = yaml.safe_load(cluster.type("matriarch show-config"))["postgresql"].get("recovery_conf", {})
        settings = yaml.safe_load(host.read(FILE)) | {"tags": tags | {"nofailover": True}}
        settings["postgresql"]["recovery_conf"] = shared | recovery
        host.write(FILE, yaml.safe_dump(settings))
        host.type(f"systemctl reload {SERVICE}")
    return hosts


def test_status_stays_ok(cluster, late_members, record_property):
    primary, (delayed, from_archive) = cluster.settle(), late_members
    primary.type("runuser -u postgres -- pgbench -iq -s 2 && matriarch edit-config --force -p archive_timeout=30")
    primary.serve("load", "pgbench --client 4 --rate 100 --time 3600", "postgres")
    primary.type("matriarch wait --for verdict=ok --for streaming=all --stable 5s")
    end, looks = time.monotonic() + 60 * MINUTES, 0
    while time.monotonic() < end:
        cluster.hosts[looks % 3].type("matriarch status", quiet=True)  # fails unless it says OK
        looks += 1
        time.sleep(2)
    rows = {host.name: int(host.ask("SELECT count(*) FROM pgbench_history")) for host in (delayed, from_archive, primary)}
    assert 0 < rows[delayed.name] < rows[from_archive.name] < rows[primary.name]
    assert from_archive.ask("SELECT count(*) FROM pg_stat_wal_receiver") == "0"
    record_property("status", f"OK at {looks} of {looks} looks, during {rows[primary.name]} commits")
