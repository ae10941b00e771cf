"""What an operator does to a node without Matriarch's commands."""
import json
import signal

import psycopg2

from . import system


def tool(node, name, *arguments):
    """One of PostgreSQL's programs, as the node's user."""
    done = system.run([*node.prefix, str(system.POSTGRES_BIN / name), *map(str, arguments)], cwd=node.directory)
    assert done.returncode == 0, done.stdout + done.stderr


def pg_ctl(node, *arguments):
    tool(node, "pg_ctl", "-D", node.data, "-l", node.directory / "by-hand.log", *arguments)


def psql(node, *statements):
    """Through the socket, which asks for no password. The first value of the last answer."""
    connection = psycopg2.connect(host=str(node.directory), port=node.postgres_port, user="postgres")
    connection.autocommit = True
    try:
        cursor = connection.cursor()
        for statement in statements:
            cursor.execute(statement)
        return cursor.fetchone()[0] if cursor.description and cursor.rowcount else None
    finally:
        connection.close()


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
