"""What restores and upgrades need: newer programs, an S3 server, and a tablespace."""
import json

from base_system import PROJECT, output, run
from manual import until

S3 = {"AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "the-s3-secret", "AWS_ENDPOINT_URL": "https://backup"}
# 17.12 gives columns an option that 18.6 does not know, and the check refuses that pair. A site would wait for a newer 18.
FOR_OLDER_MINOR_VERSION = """UPDATE pg_attribute SET attoptions = NULL
WHERE attrelid >= 16384 AND attoptions::text ~ 'pg_attver' AND current_setting('server_version') ~ '^17'"""


def install(hosts, name, fetch, link):
    """Programs below build/ find their libraries by whole paths, so the hosts get them at the same place."""
    output(PROJECT / "scripts" / fetch[0], *fetch[1:])
    here = PROJECT / "build" / name
    if not (hosts[0].site.shared / name).exists():
        run("cp", "-a", here.resolve(), hosts[0].site.shared / name)
    for host in hosts:
        for place in {here, here.resolve()}:
            host.type(f"mkdir -p {place.parent} && ln -s /src/{name} {place}", quiet=True)
        host.type(f"ln -sf /src/{name}/{link} /{link}", quiet=True)


def install_postgresql(hosts, version):
    install(hosts, f"postgresql-{version}", ("fetch-postgresql", version), f"usr/lib/postgresql/{version}")


class ObjectStore:
    """SeaweedFS with the bucket `backups`."""

    def __init__(self, site):
        [host] = site.begin("backup")
        host.type("pg_dropcluster --stop 15 main")
        install([host], "seaweedfs", ("fetch-seaweedfs",), "bin/weed")
        host.type("mkdir /srv/s3 && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /srv/key -out /srv/crt "
                  "-subj /CN=backup -addext subjectAltName=DNS:backup", quiet=True)
        credentials = [{"accessKey": S3["AWS_ACCESS_KEY_ID"], "secretKey": S3["AWS_SECRET_ACCESS_KEY"]}]
        host.write("/srv/users.json", json.dumps({"identities": [{"name": "cluster", "credentials": credentials, "actions": ["Admin"]}]}))
        host.serve("s3", "weed server -dir=/srv/s3 -ip=127.0.0.1 -ip.bind=0.0.0.0 -master.volumeSizeLimitMB=1024 -volume.max=20 "
                   "-s3 -s3.config=/srv/users.json -s3.port.https=443 -s3.key.file=/srv/key -s3.cert.file=/srv/crt")
        until(lambda: ":443" in host.type("ss -ltn", quiet=True), 90, "the S3 server listens")
        host.type("echo s3.bucket.create -name backups | weed shell")
        self.certificate = host.read("/srv/crt")

    def introduce(self, hosts):
        for host in hosts:
            host.write("/etc/ssl/certs/ca-certificates.crt", self.certificate)


def make_tablespace(cluster):
    for host in cluster.hosts:
        host.type("install -d -o postgres -m 700 /srv/fast /srv/fast/space")
    cluster.settle().ask("CREATE TABLESPACE fast LOCATION '/srv/fast/space'")
