"""SeaweedFS on the control plane's host, with the bucket `backups`."""
import json

from kubernetes_cluster import CONTROL
from machines import until

KEYS = {"AWS_ACCESS_KEY_ID": "cluster", "AWS_SECRET_ACCESS_KEY": "a-key-for-tests", "AWS_ENDPOINT_URL": f"https://{CONTROL}"}
OPTIONS = {"repo1-storage-verify-tls": False}


def serve(kubernetes, weed):
    host, pair = kubernetes.control, kubernetes.authority.issue("s3", CONTROL)
    (directory := host.directory / "s3").mkdir()
    credentials = [{"accessKey": KEYS["AWS_ACCESS_KEY_ID"], "secretKey": KEYS["AWS_SECRET_ACCESS_KEY"]}]
    users = host.write("users.json", json.dumps({"identities": [{"name": "cluster", "credentials": credentials, "actions": ["Admin"]}]}))
    start = host.write("weed", f'#!/bin/sh\nexec {weed} server -s3 "$@"\n')
    start.chmod(0o755)
    host.serve(start, {"dir": directory, "ip": "127.0.0.1", "ip.bind": "0.0.0.0", "master.volumeSizeLimitMB": 1024, "volume.max": 20, "volume.port": 8380,
                       "s3.config": users, "s3.port.https": 443, "s3.key.file": pair, "s3.cert.file": pair})
    until(lambda: host.run("ss", "-Hltn", "sport = 443"), 90, "the S3 server listens")
    host.run("sh", "-c", f"echo s3.bucket.create -name backups | {weed} shell")
