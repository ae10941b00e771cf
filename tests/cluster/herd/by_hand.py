"""What an operator does to a node without Matriarch's commands."""
import json
import signal

import psycopg2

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
