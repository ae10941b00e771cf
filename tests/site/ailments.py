"""Faults with which a member runs on and cannot serve, for the campaign and bench/unfit. The site must be one that `loses_unsynced`."""
import os
import shlex
import time

from base_system import run
from manual import until
from old_cluster import on_each, sql
from routers import LOGIN, TIMEOUTS
from writers import Writer

GOAL_S = 30  # without a commit, while a sound member has every confirmed row


class Visitor(Writer):
    """programs/visitor, with libpq's list of hosts in both orders."""

    STEADY_S = 4

    def __init__(self, host, cluster, database, tablespace):
        names = [member.name for member in cluster.hosts]
        dsns = [f"host={','.join(order)} {TIMEOUTS} target_session_attrs=read-write {LOGIN} dbname={database}" for order in (names, names[::-1])]
        super().__init__(host, "written_visits", dsns, database)
        self.tablespace = tablespace

    def start(self, primary):
        sql(primary, f"CREATE TABLE {self.name} (number bigint, note text) TABLESPACE {self.tablespace}; GRANT INSERT ON {self.name} TO app", self.database)
        self.host.write(self.record, "")
        self.host.type(shlex.join(["systemd-run", "-qGu", "visitor", "/src/programs/visitor", self.name, self.record, *self.dsns]), quiet=True)
        until(self.is_served, 60, "the visitor commits")

    def stop(self):
        self.host.type("systemctl stop visitor", may_fail=True, quiet=True)

    def is_served(self):
        return sum(commit.began > time.time() - self.STEADY_S for commit in self.commits()) >= self.STEADY_S

    def longest_wait_since(self, moment):
        """A wait that still lasts counts too."""
        times = [moment, *sorted(at for at in self.confirmed().values() if at > moment), time.time()]
        return max(later - earlier for earlier, later in zip(times, times[1:]))

    def outlast(self, moment, limit_s):
        """Watches from a fault at that moment on. Returns the longest wait, or nothing if one has passed the limit."""
        bites_within_s = 12
        while (longest := self.longest_wait_since(moment)) <= limit_s:
            if time.time() > moment + bites_within_s and self.is_served():
                return longest
            time.sleep(0.5)
        return None


class Ailment:
    """`prepare` gives the site what it needs, and `clean_up` takes that away. The host may have booted between `strike` and `mend`."""

    TITLE = NAMED = ""  # for a table; what `status` then shows, as a pattern
    OF = ("primary",)  # whom it may strike; "next" is the standby that is next in line
    IS_OF_ONE_HOST = True  # or no member is sound
    DATABASE, TABLESPACE = "postgres", "pg_default"  # of the application's table

    def __init__(self, cluster, host):
        self.cluster, self.host = cluster, host

    def prepare(self, primary):
        pass

    def clean_up(self, primary):
        sql(primary, "DROP TABLE IF EXISTS written_visits")

    def as_postgres(self, script):
        return self.host.type(f"runuser -u postgres -- sh -ec {shlex.quote(script)}", quiet=True)

    def postmaster(self):
        return self.host.type("pgrep -of 'bin/[p]ostgres -D'", may_fail=True, quiet=True).strip()


class NoInodes(Ailment):
    TITLE, NAMED, OF = "no inodes", "inode", ("primary", "next")

    def strike(self):
        self.spool = self.host.disk / "spool"
        self.spool.mkdir()
        for number in range(os.statvfs(self.spool).f_ffree * 2):
            try:
                os.mknod(self.spool / str(number))
            except OSError:
                break

    def mend(self):
        run("rm", "-rf", self.spool)
        self.host.sync()


class NoRoom(Ailment):
    TITLE, NAMED, OF = "a full disk", "full|no room|No space", ("primary", "next")
    FILE = "/var/tmp/export"

    def strike(self):
        self.host.type(f"fallocate --length 5G {self.FILE}; cat /dev/zero >> {self.FILE}", may_fail=True, quiet=True)

    def mend(self):
        self.host.type(f"rm -f {self.FILE}", quiet=True)
        self.host.sync()


class OfTablespace(Ailment):
    """The disks stay afterwards, for a replay from a backup needs them."""

    TABLESPACE, PLACE = "fast", "/mnt/bay/fast"

    def prepare(self, primary):
        for host in self.cluster.hosts:
            host.attach("fast", "64M")
            host.type(f"install -d -o postgres -g postgres -m 700 {self.PLACE}/space && sync -f {self.PLACE}", quiet=True)
        sql(primary, f"CREATE TABLESPACE fast LOCATION '{self.PLACE}/space'")

    def clean_up(self, primary):
        super().clean_up(primary)
        sql(primary, "DROP TABLESPACE fast")


class FullTablespace(OfTablespace, NoRoom):
    TITLE, FILE = "a full tablespace", f"{OfTablespace.PLACE}/export"


class HangingTablespace(OfTablespace):
    TITLE, NAMED, OF = "a tablespace that hangs", "tablespace", ("primary", "next")

    def strike(self):
        run("fsfreeze", "--freeze", self.host.bay / "fast")

    def mend(self):
        run("fsfreeze", "--unfreeze", self.host.bay / "fast")


class LostSharedMemory(Ailment):
    """As systemd's RemoveIPC does when the user postgres logs out."""

    TITLE, NAMED = "files in `/dev/shm` removed", "/dev/shm|shared memory"

    def strike(self):
        self.struck = self.postmaster()
        self.host.type("rm /dev/shm/PostgreSQL.*", quiet=True)

    def mend(self):
        if self.postmaster() == self.struck:
            self.host.type(f"systemctl restart {self.cluster.service}", quiet=True)


class NoProcesses(Ailment):
    TITLE, NAMED, OF = "no new process", "process", ("primary", "next")

    def strike(self):
        self.as_postgres(f"prlimit --pid {self.postmaster()} --nproc=1:")

    def mend(self):
        if pid := self.postmaster():
            self.as_postgres(f"prlimit --pid {pid} --nproc=$(prlimit --pid {pid} --nproc -o HARD --noheadings | tr -d ' '): || ! test -d /proc/{pid}")


class LostLargePackets(Ailment):
    TITLE, NAMED = "large packets are lost", "(large|small) packets"

    def nft(self, script):
        run("ip", "netns", "exec", self.cluster.site.network, "nft", "-f", "-", text=True, input=script)

    def strike(self):
        rules = "".join(f"{way} {self.host.name} meta length > 1450 drop\n" for way in ("iifname", "oifname"))
        self.nft(f"table bridge mtu {{\nchain cut {{\ntype filter hook forward priority 0\n{rules}}}\n}}\n")

    def mend(self):
        self.nft("delete table bridge mtu\n")


class HangingReplay(Ailment):
    TITLE, NAMED, OF = "replay hangs", "(is|has) stalled|made no progress", ("next",)

    def strike(self):
        self.host.type("pkill -STOP -f 'postgres: .*[s]tartup'", quiet=True)

    def mend(self):
        self.host.type("pkill -CONT -f 'postgres: .*[s]tartup'", may_fail=True, quiet=True)


class SlowReplay(Ailment):
    """It replays for a moment four times a second, and has 100 MB of WAL before it."""

    TITLE, NAMED, OF = "replay is slow", "to replay", ("next",)
    STARTUP = "'postgres: .*[s]tartup'"

    def prepare(self, primary):
        self.primary = primary

    def strike(self):
        loop = "while kill -STOP $0; do sleep 0.25; kill -CONT $0; sleep 0.001; done"
        self.host.type(f"systemd-run -qGu slow-replay sh -c '{loop.replace('$', '$$')}' $(pgrep -f {self.STARTUP})", quiet=True)
        sql(self.primary, "CREATE TABLE backlog AS SELECT generate_series(1, 1500000); DROP TABLE backlog")

    def mend(self):
        self.host.type(f"systemctl stop slow-replay; pkill -CONT -f {self.STARTUP}", may_fail=True, quiet=True)


class RefusedPromotion(Ailment):
    """The script has been there for long, and works until the day on which it is needed."""

    TITLE, NAMED, OF = "`pre_promote` refuses", "pre_promote", ("next",)
    SCRIPT, FAULT = "/usr/local/bin/before-promotion", "exit 1"

    def script(self, line):
        self.host.write(self.SCRIPT, f"#!/bin/sh\n{line}\n")
        self.host.type(f"chmod 755 {self.SCRIPT}", quiet=True)
        self.host.sync()

    def edit(self, expression):
        self.host.type(f"sed -i '{expression}' {self.cluster.file} && systemctl reload {self.cluster.service}", quiet=True)
        self.host.sync()

    def prepare(self, primary):
        self.script("exit 0")
        self.edit(f"s|^postgresql:|&\\n  pre_promote: {self.SCRIPT}|")

    def strike(self):
        self.script(self.FAULT)

    def mend(self):
        self.script("exit 0")
        self.host.type("pkill -f '^sleep 200'", may_fail=True, quiet=True)

    def clean_up(self, primary):
        super().clean_up(primary)
        self.edit("/^  pre_promote:/d")


class HangingPromotion(RefusedPromotion):
    TITLE, NAMED, FAULT = "`pre_promote` hangs", "pre_promote|promotion", "exec sleep 200"


class MissingLocale(Ailment):
    """An upgrade of the host has removed it."""

    TITLE, NAMED, OF, DATABASE = "a database's locale is missing", "cannot be opened", ("primary", "next"), "abroad"
    INSTALL = "test -d /usr/lib/locale/xx_XX.utf8 || cp -a /usr/lib/locale/C.utf8 /usr/lib/locale/xx_XX.utf8; sync"

    def prepare(self, primary):
        on_each(self.cluster.hosts, lambda host: host.type(self.INSTALL, quiet=True))
        sql(primary, "CREATE DATABASE abroad LOCALE 'xx_XX.UTF-8' TEMPLATE template0")

    def strike(self):
        self.host.type("rm -r /usr/lib/locale/xx_XX.utf8", quiet=True)

    def mend(self):
        self.host.type(self.INSTALL, quiet=True)

    def clean_up(self, primary):
        sql(primary, "DROP DATABASE abroad WITH (FORCE)")


class UsedUpTransactionIds(Ailment):
    """A session's lock keeps vacuum from one table, whose age is set in the catalog."""

    TITLE, NAMED, IS_OF_ONE_HOST = "transaction ids run out", "wraparound", False
    OLD = "((txid_current() - 2147483647 + 500000 + 4294967296) % 4294967296)::text::xid"

    def prepare(self, primary):
        sql(primary, "CREATE DATABASE aged; CREATE DATABASE young;\n\\c aged\nCREATE TABLE forgotten (id int)")

    def strike(self):
        lock = "BEGIN; LOCK forgotten IN SHARE UPDATE EXCLUSIVE MODE; SELECT pg_sleep(900)"
        self.host.type(f"systemd-run -qG --uid postgres /usr/lib/postgresql/15/bin/psql -c '{lock}' aged", quiet=True)
        until(lambda: sql(self.host, "SELECT 1 FROM pg_locks WHERE relation = 'forgotten'::regclass", "aged"), 10, "the table is locked")
        sql(self.host, f"UPDATE pg_class SET relfrozenxid = {self.OLD} WHERE relname = 'forgotten'; "
                       f"UPDATE pg_database SET datfrozenxid = {self.OLD} WHERE datname = 'aged'", "aged")
        sql(self.host, "VACUUM FREEZE", "young")  # the server computes its limits anew

    def mend(self):
        sql(self.host, "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE datname = 'aged' AND wait_event = 'PgSleep'")
        sql(self.host, "VACUUM", "aged")

    def clean_up(self, primary):
        super().clean_up(primary)
        sql(primary, "DROP DATABASE aged WITH (FORCE); DROP DATABASE young WITH (FORCE)")


AILMENTS = (NoInodes, NoRoom, FullTablespace, HangingTablespace, LostSharedMemory, NoProcesses, LostLargePackets, MissingLocale, HangingReplay,
            SlowReplay, RefusedPromotion, HangingPromotion, UsedUpTransactionIds)
