"""pgbench through a PgBouncer that the cluster may pause."""
import time

import yaml
from manual import until
from routers import ROUTERS

POOLER = f"'{ROUTERS['pgbouncer']}'"


def let_cluster_pause(app, cluster):
    app.type("echo admin_users = app >> /etc/pgbouncer/pgbouncer.ini; systemctl reload pgbouncer")
    for host in cluster.hosts:
        file = yaml.safe_load(host.read("/etc/matriarch/main.yml"))
        file["matriarch"]["pgbouncer"] = {"hosts": ["app"], "username": "app", "password": "secret"}
        host.write("/etc/matriarch/main.yml", yaml.safe_dump(file))
        host.type("systemctl reload matriarch@main")


class PooledLoad:
    """It begins at once, on pgbench's tables with an empty history."""

    def __init__(self, app, cluster, unit):
        self.app, self.cluster, self.unit = app, cluster, unit
        app.type(f"systemd-run --unit={unit} /usr/lib/postgresql/15/bin/pgbench -n --client=4 --rate=20 --time=3600 --log --log-prefix=/run/{unit} {POOLER}")
        self.wait_for_commit()

    def wait_for_commit(self):
        now = time.time()
        until(lambda: self.cluster.settle().ask(f"SELECT max(mtime) > to_timestamp({now}) FROM pgbench_history") == "t", 30, "pgbench commits")

    def end(self):
        """Asserts that no transaction has failed or is lost. Returns the longest time between two commits, in seconds."""
        self.wait_for_commit()
        self.app.type(f"systemctl kill --signal=ALRM {self.unit}")  # its own way to end
        said = until(lambda: "tps =" in (text := self.app.type(f"journalctl -o cat -u {self.unit}", quiet=True)) and text, 20, "pgbench has ended")
        assert "failed transactions: 0 " in said and "aborted" not in said, said
        commits = sorted(int(line[4]) + int(line[5]) / 1e6 for line in map(str.split, self.app.type(f"cat /run/{self.unit}.*", quiet=True).splitlines()))
        assert int(self.cluster.settle().ask("SELECT count(*) FROM pgbench_history")) == len(commits)
        return max(later - earlier for earlier, later in zip(commits, commits[1:]))
