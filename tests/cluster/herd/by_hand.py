"""What an operator does to a node without Matriarch's commands."""
import contextlib
import json
import signal
import subprocess
import tempfile
from pathlib import Path

import psycopg2
import requests

from . import sql, system


def tool(node, name, *arguments):
    """One of PostgreSQL's programs, as the node's user."""
    system.stdout_of(system.run([*node.prefix, str(system.POSTGRES_BIN / name), *map(str, arguments)], cwd=node.directory))


def pg_ctl(node, *arguments):
    tool(node, "pg_ctl", "-D", node.data, "-l", node.directory / "by-hand.log", *arguments)


def psql(node, *statements):
    """Through the socket, which asks for no password. The first value of the last answer."""
    rows = sql.in_session(psycopg2.connect(host=str(node.directory), port=node.postgres_port, user="postgres"), *statements)
    return rows[0][0] if rows else None


def reload_with(node, **postgresql):
    node.extra.setdefault("postgresql", {}).update(postgresql)
    node.write_settings()
    before = node.log.read_text().count("configuration reloaded")
    system.send([node.guardian()], signal.SIGHUP)
    system.wait_until(lambda: node.log.read_text().count("configuration reloaded") > before, 20, "the reload")


def own_view(node):
    """What its agent knows of PostgreSQL."""
    code, body = node.get("/matriarch/status")
    return json.loads(body).get("postgres", {}) if code == 200 else {}


def wait_for_complaint(node, words):
    system.wait_until(lambda: words in (own_view(node).get("complaint") or ""), 30, lambda: f"'{words}' in {own_view(node)}\n{node.tail()}")


def send(node, method, path, auth=None, timeout=30, scheme=None, **options):
    """A request to its API, past any proxy of the environment. `options` are those of the library `requests`."""
    with requests.Session() as session:
        session.trust_env = False
        url = f"{scheme}://{node.host}:{node.rest_port}{path}" if scheme else node.url(path)
        return session.request(method, url, auth=auth, timeout=timeout, **options)


@contextlib.contextmanager
def receiving_wal(source, below):
    """pg_receivewal with that connection string, into a new directory. It confirms at once."""
    directory = system.owned_directory(Path(tempfile.mkdtemp(dir=below)))
    with subprocess.Popen([*system.unprivileged(), system.POSTGRES_BIN / "pg_receivewal", "--synchronous", "-n", "-D", directory, "-d", source], cwd="/") as process:
        try:
            yield
        finally:
            process.kill()
