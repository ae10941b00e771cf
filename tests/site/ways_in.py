"""The ways in of `matriarch route`, set up by the commands of docs/routing.md."""
import json

import yaml
from cluster import AUTHORITY
from manual import blocks, until

VIP = "10.0.0.100"
POOLER = "matriarch-main-pgbouncer"
POOLED = "host=app port=6432 user=app password=secret connect_timeout=10"


def route(host, cluster, words, **options):
    """On a host without a node."""
    login = yaml.safe_load(cluster.running()[0].read("/etc/matriarch/main.yml"))["restapi"]["authentication"]
    host.write("/root/authority.crt", cluster.running()[0].read(AUTHORITY))
    [commands] = blocks("docs/routing.md", "### On an application's host", "\n#")
    line = " && ".join(commands).replace("PASSWORD=...", f"PASSWORD={login['password']}").replace("pgbouncer", words)
    return host.type(f"cd /root && {line.replace('db1', cluster.running()[0].name)}", **options)


def add_virtual_ip(cluster):
    primary = cluster.settle()
    for host in sorted(cluster.hosts, key=lambda host: host is primary):
        host.type(f"matriarch route vip {VIP}")
        cluster.settle()


def answer(host, dsn, statement="SELECT pg_is_in_recovery()"):
    return host.type(f"psql -Atc '{statement}' '{dsn}' 2>&1", may_fail=True).strip()


def causes(cluster, command="status"):
    return {cause["code"]: cause["text"] for cause in json.loads(cluster.type(f"matriarch {command} --json", may_fail=True, quiet=True))["because"]}


def wait_for(cluster, *checks):
    until(lambda: set(causes(cluster)) == set(checks), 40, lambda: f"{checks}, not {causes(cluster)}")


def logins_failed_by_reloads(host):
    """What pgbench complains of, with a login for each transaction. A server of the wrong role divides by zero."""
    for port, role in ((5000, "NOT"), (5001, "")):
        host.write(f"/root/{port}.sql", f"SELECT 1 / ({role} pg_is_in_recovery())::int")
    return host.type(f"""for port in 5000 5001; do pgbench -n -C -c 4 -j 4 -T 12 -f /root/$port.sql "{POOLED} dbname=postgres port=$port" 2>&1 > /dev/null & done
        for _ in $(seq 10); do sleep 1; systemctl reload matriarch-main-haproxy; done; wait""")
