"""client.py DRIVER NAME STRING ARGUMENTS LIMIT SET LOCAL WRITE READ: one client, whose driver gets STRING and the JSON object ARGUMENTS, and nothing else.

After each login it runs SET. Then, for the numbers from 1 on, it runs WRITE and READ with that number for $1. For an even number, WRITE follows LOCAL in a
transaction. After an error it logs in again, and takes the next number. LIMIT is in seconds, or 0, for a driver that has no parameter for one. It prints:

    set | unset CODE TEXT | wrote NUMBER | read NUMBER ANSWER | refused CODE TEXT, at a login | error CODE TEXT

The programs beside this one do the same, without the word DRIVER.
"""
import ast
import asyncio
import contextlib
import itertools
import json
import subprocess
import sys
import time

DRIVER, NAME, STRING, ARGUMENTS, LIMIT, SET, LOCAL, WRITE, READ = sys.argv[1:]
PAUSE_S = 0.3


class Psycopg:
    def __init__(self):
        import psycopg
        self.connection = psycopg.connect(STRING, autocommit=True, **json.loads(ARGUMENTS))
        self.transaction, self.close = self.connection.transaction, self.connection.close

    def run(self, statement, *values):
        cursor = self.connection.execute(statement.replace("$1", "%s"), values or None)
        return cursor.fetchall() if cursor.description else []


class Asyncpg:
    def __init__(self):
        import asyncpg
        self.wait = asyncio.get_event_loop_policy().get_event_loop().run_until_complete
        self.connection = self.wait(asyncpg.connect(STRING, **json.loads(ARGUMENTS)))
        self.close = self.connection.terminate

    @contextlib.contextmanager
    def transaction(self):
        transaction = self.connection.transaction()
        self.wait(transaction.start())
        yield
        self.wait(transaction.commit())

    def run(self, statement, *values):
        return self.wait(self.connection.fetch(statement, *values))


class Sqlalchemy:
    def __init__(self):
        import sqlalchemy
        self.text, self.engine = sqlalchemy.text, sqlalchemy.create_engine(STRING, connect_args=json.loads(ARGUMENTS), future=True)
        self.connection = self.engine.connect()
        self.transaction, self.close = self.connection.begin, self.connection.invalidate

    def run(self, statement, *values):
        with contextlib.nullcontext() if self.connection.in_transaction() else self.connection.begin():
            result = self.connection.execute(self.text(statement.replace("$1", ":number")), dict(zip(["number"], values)))
            return result.all() if result.returns_rows else []


class Django:
    """It reads by iterator(), which is a cursor at the server unless the settings say otherwise."""

    def __init__(self):
        import django
        from django.conf import settings
        from django.db import connection, models, transaction
        if not settings.configured:
            settings.configure(DATABASES={"default": ast.literal_eval(STRING)}, USE_TZ=True, TIME_ZONE="UTC")
            django.setup()

            class Ledger(models.Model):
                client, number = models.TextField(), models.BigIntegerField(primary_key=True)

                class Meta:
                    app_label, db_table = "shop", "ledger"
            Django.rows = Ledger.objects
        connection.connect()
        self.connection, self.transaction, self.close = connection, transaction.atomic, connection.close

    def run(self, statement, *values):
        if statement == READ:
            return [[f"{row.client}:{row.number}"] for row in self.rows.filter(client=NAME, number=values[0]).iterator()]
        with self.connection.cursor() as cursor:
            cursor.execute(statement.replace("$1", "%s"), values or None)
        return []


class Dump:
    """It writes by psql, and reads from a restored dump in the database of its name. Each statement is a login."""

    def __init__(self):
        self.local = []

    def close(self):
        self.local = []

    @staticmethod
    def call(*words, given=b""):
        done = subprocess.run(words, input=given, capture_output=True, timeout=int(LIMIT) or None)
        if done.returncode != 0:
            raise RuntimeError(done.stderr.decode())
        return done.stdout

    @contextlib.contextmanager
    def transaction(self):
        yield
        self.local = []

    def run(self, statement, *values):
        string = STRING
        if statement == LOCAL:
            self.local = ["-c", LOCAL]
            return []
        if statement == READ:
            string += f" dbname={NAME}"
            self.call("pg_restore", "--clean", "--if-exists", "-d", string, given=self.call("pg_dump", "-Fc", STRING))
        said = self.call("psql", "-XAtq1", "-vON_ERROR_STOP=1", string, *self.local, "-c", statement.replace("$1", str(values[0])))
        return [[line] for line in said.decode().split()]


def complain(word, error):
    cause = getattr(error, "orig", None) or error.__cause__ or error
    print(word, getattr(cause, "sqlstate", None) or getattr(cause, "pgcode", None) or "-", *f"{type(error).__name__}: {error}".split(), flush=True)


def work(session, numbers):
    try:
        if SET:
            session.run(SET)
            print("set", flush=True)
    except Exception as error:
        complain("unset", error)
    for number in numbers:
        time.sleep(PAUSE_S)
        if number % 2:
            session.run(WRITE, number)
        else:
            with session.transaction():
                session.run(LOCAL)
                session.run(WRITE, number)
        print("wrote", number, flush=True)
        print("read", number, *(row[0] for row in session.run(READ, number)), flush=True)


def main():
    numbers = itertools.count(1)
    while True:
        try:
            session = {"psycopg": Psycopg, "asyncpg": Asyncpg, "sqlalchemy": Sqlalchemy, "django": Django, "bulk": Dump}[DRIVER]()
        except Exception as error:
            complain("refused", error)
            time.sleep(1)
            continue
        try:
            work(session, numbers)
        except Exception as error:
            complain("error", error)
        session.close()


main()
