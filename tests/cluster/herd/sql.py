"""Statements for PostgreSQL."""
import contextlib


def execute(connection, *statements):
    """Returns the rows of the last one; None if it is no query."""
    with connection.cursor() as cursor:
        for statement in statements:
            cursor.execute(statement)
        return None if cursor.description is None else cursor.fetchall()


def in_session(connection, *statements):
    """As execute(), each with a commit of its own. Closes the connection."""
    with contextlib.closing(connection):
        connection.autocommit = True
        return execute(connection, *statements)
