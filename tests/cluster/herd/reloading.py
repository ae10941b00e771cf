"""Changing the file of a running node, and seeing which programs it runs."""
import re
import signal

import psycopg2

from . import system

MANUAL = system.PROJECT / "docs/reference/configuration.md"


def keys_that_say_reload():
    """From the manual's tables, which a unit test keeps equal to settings/key_table.cpp.

    It stands in their row, or above their table. A row may have several keys, and a section those of another that it does not list."""
    says_reload = {}
    for section in MANUAL.read_text().split("<!-- local keys -->")[1].split("<!-- end -->")[0].split("\n#### "):
        for names, rest in re.findall(r"^\| (`.*?`) (\|.*)", section, re.M):
            first, *others = re.findall(r"`(.*?)`", names)
            for key in (first, *(first.rpartition(".")[0] + other for other in others)):
                says_reload[key] = "| reload |" in rest or "Changes take effect after a reload." in section
    users = "postgresql.authentication."
    for listed, twin in (("etcd3.", "etcd."), ("zookeeper.", "exhibitor."), (users + "replication.", users + "superuser."), (users + "replication.", users + "rewind.")):
        says_reload = {twin + key.removeprefix(listed): says for key, says in says_reload.items() if key.startswith(listed)} | says_reload
    return {key for key, says in says_reload.items() if says}


def change(node, section, **values):
    """Sets keys below a dotted section of its file; None removes one."""
    tree = place = node.settings()
    for name in section.split("."):
        place = place.setdefault(name, {})
    place.update(values)
    for name in [name for name, value in values.items() if value is None]:
        del place[name]
    node.settings = lambda: tree
    node.write_settings()


def see(node, condition):
    """Waits for it. A server that does not answer yet is a no."""
    errors = []

    def holds():
        try:
            return condition()
        except (OSError, psycopg2.OperationalError) as error:
            errors[:] = [error]
    return system.wait_until(holds, 60, lambda: f"the change is in force {errors}\n{node.tail()}")


def reload(node, section, **values):
    """Changes the file, and returns when the same agent has read it."""
    def count():
        return sum(log.read_text(errors="replace").count("configuration reloaded") for log in (node.log, *node.directory.glob("patroni.log")))
    agent, before = node.agent()[0], count()
    change(node, section, **values)
    system.send([node.guardian()], signal.SIGHUP)
    see(node, lambda: count() > before)
    assert agent in node.agent()


class Spy:
    """A program that notes its arguments and the secrets it was handed, and then runs `then`."""

    def __init__(self, node, name, then="true"):
        self.path, self.notes = node.programs / f"{node.name}-{name}", node.directory / f"{name}.calls"
        self.notes.unlink(missing_ok=True)
        self.path.write_text(f'#!/bin/sh\necho "run $* $(cat /dev/null $PGPASSFILE $PGSERVICEFILE)" >> {self.notes}\n{then}\n')
        self.path.chmod(0o755)

    @classmethod
    def before(cls, node, program, first="true"):
        """Stands for one of PostgreSQL's programs from the next reload on. The node needs own_bin_dir()."""
        spy = cls(node, program, f'{first}\nexec {system.POSTGRES_BIN / program} "$@"')
        change(node, "postgresql.bin_name", **{program: spy.path.name})
        return spy

    def calls(self):
        return self.notes.read_text() if self.notes.exists() else ""


def own_bin_dir(herd):
    for program in system.POSTGRES_BIN.iterdir():
        (herd.programs / program.name).symlink_to(program)
    for node in herd.nodes:
        change(node, "postgresql", bin_dir=str(herd.programs))
