"""The long operations, each with a fault of its own. Whatever differs afterwards, its plan must have said."""
import random
import re
import shlex
import time
from dataclasses import replace
from typing import NamedTuple

import faults
import inventory
import judge
import traits
import yaml
from commands import operation_is_unfinished, type_command
from day_two import FOR_OLDER_MINOR_VERSION
from manual import until
from moving_in import Move, NewCluster
from old_cluster import STANZA, sql
from routers import LOGIN
from writers import Writer

from campaign import data as first_judge
from campaign.acts import ACTS, Act, Kind
from campaign.stage import Finding

BESIDE = "/var/lib/postgresql/then"
NEXT_VERSION = {15: 17, 17: 18}
SPARE, ANOTHER_SPARE = "db8", "db9"
FOR_IMPORT = ("db6", "db7", SPARE)


class Moment(NamedTuple):
    """What the primary had, the segment with the last commit before, and the options by which a restore can ask for it."""

    data: dict
    segment: str
    targets: list
    at: float


class Operations:
    """Each operation is a method. It begins with `before`, the inventory of the present, and `moments` to go back to."""

    def __init__(self, stage):
        self.stage, self.cluster, self.moments = stage, stage.cluster, []
        self.version, self.traits = stage.cluster.version, stage.cluster.traits

    def take_stock(self):
        """What the acts until the next operation must leave as it is."""
        self.stock = inventory.of_cluster(self.cluster, thorough=False)
        self.stage.copied_anew.clear()

    def play(self, scene, operation, dice):
        first_judge.compare_inventories(self.stage, self.stock)
        self.scene, self.dice, self.excuses, self.told, self.plans = scene, random.Random(dice), "", [""], ""
        version = self.cluster.version
        scene.void("writes", "timelines")
        self.cluster.work(self.cluster.settle())
        self.moments.append(self.note_moment())
        self.cluster.work(self.cluster.settle())
        self.before = inventory.of_cluster(self.cluster, thorough=False)
        self.stage.sync()
        try:
            operation(self)
        finally:
            scene.notes += filter(None, map(str.strip, self.told))
        if self.cluster.running():
            self.do_what_the_plan_asks(has_new_history=scene.lost_since < time.time() or self.cluster.version != version)
            self.take_stock()

    def do_what_the_plan_asks(self, has_new_history):
        """Those who follow the cluster begin anew, if the plan has said that they must."""
        residents = self.stage.residents
        for flow in residents.flows.values():
            if has_new_history and re.search("subscription" if flow.promise == "subscriptions" else "subscriber|consumer|slot", self.plans, re.I):
                flow.begin_anew()
                if flow.promise == "subscriptions" and "no-library" in self.stage.layout.features:
                    self.scene.harm()  # it is made without options, as at the beginning
        for copy in residents.copies.values() if has_new_history else ():
            copy.begin_anew()

    def prove_restore(self):
        """`status` has promised that the present can be restored."""
        host, moment = self.cluster.hosts[0], self.note_moment()
        self.cluster.work(self.cluster.settle())
        inventory.prove_service(self.cluster)
        outcome = type_command(self.cluster, host, f"matriarch restore {moment.targets[-1]} --beside {BESIDE}")
        if not outcome.has_succeeded:
            raise Finding("what was promised cannot be restored", outcome.last_words)
        self.hear_judge_of_copy(host, outcome, moment.data, BESIDE)

    def note_moment(self):
        primary, segment = inventory.prove_service(self.cluster)
        at = time.time()
        data, name = inventory.of_server(primary, "data"), f"{self.cluster.day} days old"
        position, moment, in_words = sql(primary, f"""SELECT pg_create_restore_point('{name}'); SELECT clock_timestamp();
            SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC-2', 'YYYY-MM-DD"T"HH24:MI:SS.US+02:00')""").splitlines()
        return Moment(data, segment, [f"--to '{moment}'", f"--to {in_words}", f"--to {position}", f"--to-name {shlex.quote(name)}"], at)

    # ---- what all operations do ----

    def any_member(self):
        return self.dice.choice(self.cluster.hosts)

    def any_standby(self):
        return self.dice.choice([host for host in self.cluster.hosts if host.name != self.before.primary])

    def any_moment(self, kinds=4):
        """Also one on a timeline that a restore has given up."""
        moment = self.moments[int(self.dice.random() * len(self.moments))]
        return moment, self.dice.choice(moment.targets[:kinds])

    def any_fault(self, lines, needs=None, may_interrupt=True):
        """For a command that prints about that many lines, and `needs` the WAL up to that moment."""
        line, host, seconds, leaves_empty_file = self.dice.randint(1, lines), self.any_member(), self.dice.randint(3, 8), self.dice.random() < 0.5
        choices = [faults.RepositoryAway(line - 1, seconds), faults.RepositoryReadOnly()]
        if may_interrupt:
            choices += [faults.Kill(line), faults.Kill(line), faults.PowerCut(line, host), faults.PowerCut(line, host)]
        if needs:
            choices += [faults.LostWal(needs.segment, leaves_empty_file)] * 2
        return self.dice.choice(choices) if self.dice.random() < 0.5 else faults.Fault()

    def type(self, words, fault=faults.Fault(), host=None):
        outcome = type_command(self.cluster, host or self.any_member(), f"matriarch {words}", fault)
        self.stage.tally.commands.add(self.stage.row_of(f"matriarch {words}")["name"])
        self.told.append(words)
        self.plans += outcome.plan
        if str(fault) and outcome.was_struck:
            self.told[-1] += f" [{fault}]"
            if isinstance(fault, faults.PowerCut):
                self.excuses += judge.ANOTHER_PRIMARY_OR_A_CRASH + "\n"
                self.scene.has_fault = True
        if str(fault) and not outcome.has_succeeded:
            self.scene.harm()
        if not outcome.has_succeeded:
            self.told[-1] += f" REFUSED ({outcome.last_words[-160:]})"
            self.stage.tally.refusals[words.split(" --")[0]] += 1
            if not str(fault) and self.scene.before.keeps("restore") and re.search("the (WAL )?archive (ends|is missing|lacks|has no)", outcome.said):
                raise Finding("what was promised cannot be restored", outcome.last_words)
            assert not outcome.has_stopped_a_server, f"`{words}` has failed after it had stopped a server: {outcome.last_words}"
        return outcome

    def hear_judge(self, plan="", data=None):
        """Without a plan nothing may differ."""
        if data:
            self.scene.lost_since = next(moment.at for moment in self.moments if moment.data is data)
        with self.stage.residents.resting():
            self.convict(judge.findings(self.cluster, self.before, self.excuses + plan, data))

    def hear_judge_at_end(self, outcome, plan="", data=None):
        self.hear_judge(*((f"{plan}\n{outcome.plan}", data) if outcome.has_succeeded else ()))
        assert not operation_is_unfinished(self.cluster), "`status` says that an operation has not ended"

    def hear_judge_of_copy(self, host, outcome, data, sockets=inventory.SOCKETS):
        found = judge.differences_of_data(host.name, data, inventory.of_server(host, "data amcheck", sockets))
        self.convict(judge.unannounced(found, outcome.plan))

    @staticmethod
    def convict(findings):
        if findings:
            raise Finding(f"a {findings[0].kind} differs, and the plan has not said so", "\n".join(map(str, findings)))

    def new_backups(self):
        return {name: state for name, state in inventory.of_repositories(self.cluster.site)["backup"].items() if name not in self.before.shared["backup"]}

    # ---- the operations ----

    def backup_now(self):
        outcome = self.type(f"backup now --type {self.dice.choice(('full', 'diff', 'incr'))}", self.any_fault(1))
        assert not outcome.has_succeeded or "sound" in self.new_backups().values(), f"it reports success, and the new backups are {self.new_backups()}"
        self.hear_judge_at_end(outcome)

    def backup_of_damaged_page_and_reinit(self):
        """Without checksums nobody could know of the damage."""
        has_checksums = all(member["server"]["checksums"] == "on" for member in self.before.members.values())
        hosts = sorted(self.dice.sample(self.cluster.hosts, self.dice.choice((2, 3))), key=lambda host: host.name)
        outcome = self.type("backup now --type full", faults.DamagedPage(hosts) if has_checksums else faults.Fault())
        assert not outcome.has_succeeded or "sound" in self.new_backups().values(), f"it reports success, and the new backups are {self.new_backups()}"
        self.reinit_between_inventories()

    def backup_verify(self):
        fault = self.any_fault(1, needs=self.moments[-1])
        outcome = self.type("backup verify", fault)
        assert not (outcome.has_succeeded and isinstance(fault, faults.LostWal)), f"it finds the backup good, with {fault}"
        self.hear_judge_at_end(outcome)

    def backup_setup_elsewhere(self):
        place = f"/mnt/nfs/since-day-{self.cluster.day}"
        self.cluster.make_repository(place)
        outcome = self.type(f"backup setup --repo {place} --force", self.any_fault(2))
        if outcome.has_succeeded:
            assert any(name.startswith(place.split("/")[-1]) for name in self.new_backups()), f"it reports success, and {place} has no backup"
            self.cluster.repository, self.moments = place, []
        self.hear_judge_at_end(outcome, judge.ANOTHER_REPOSITORY)

    def switchover_between_inventories(self):
        candidate = self.cluster.synchronous_standby()
        outcome = self.type(f"switchover main --candidate {candidate.name} --force")
        assert not outcome.has_succeeded or self.cluster.settle() is candidate, f"it reports success, and {candidate.name} does not lead"
        self.hear_judge_at_end(outcome, judge.ANOTHER_PRIMARY_OR_A_CRASH)

    def reinit_between_inventories(self):
        standby = self.any_standby()
        fault = self.any_fault(1, needs=self.moments[-1], may_interrupt=False)
        outcome = self.type(f"reinit main {standby.name} --force --wait", fault)
        # The plan says so only of a copy that cannot come from the repository.
        has_no_backup = isinstance(fault, (faults.RepositoryAway, faults.LostWal)) or not self.before.shared["backup"]
        has_no_backup |= self.cluster.version != self.version and any(isinstance(trait, traits.TablespaceInDataDirectory) for trait in self.traits)
        is_copied = has_no_backup and re.search("(the member gets|the copy has) the primary's", outcome.plan)
        self.hear_judge_at_end(outcome, f"{standby.name} {judge.COPY_OF_PRIMARY}" if is_copied else "")

    def restore(self):
        moment, target = self.any_moment()
        self.hear_judge_at_end(self.type(f"restore {target} --force --finish", self.any_fault(18, needs=moment)), data=moment.data)

    def restore_without_primary(self):
        """No server starts any more. If it is refused, a new host is the way out."""
        moment, target = self.any_moment()
        self.cluster.everywhere(f"cd {self.cluster.data} && dd if=/dev/zero of=global/pg_control bs=8k count=1 status=none && kill -QUIT $(head -1 postmaster.pid)")
        until(lambda: not any(row["State"] in ("running", "streaming") for row in self.cluster.members().values()), 60, "no server runs")
        outcome = self.type(f"restore {target} --force --finish")
        if outcome.has_succeeded:
            self.hear_judge_at_end(outcome, data=moment.data)
        else:
            self.lose_all_hosts()

    def restore_and_finish(self):
        moment, target = self.any_moment()
        outcome = paused = self.type(f"restore {target} --force")
        if paused.has_succeeded:
            outcome = self.type("restore --finish", self.any_fault(6))
            assert outcome.has_succeeded or not operation_is_unfinished(self.cluster), f"it cannot be finished: {outcome.last_words}"
        # The command may have been killed when its work was done.
        self.hear_judge_at_end(paused, data=moment.data)

    def restore_and_roll_back(self):
        moment, target = self.any_moment()
        outcome = self.type(f"restore {target} --force", self.any_fault(10, needs=moment))
        if outcome.has_succeeded:
            outcome = self.type("restore --rollback --force")
        self.hear_judge_at_end(outcome)

    def roll_back_in_step(self, operation, options):
        fault = faults.RollbackInStep(operation, self.cluster.settle())
        outcome = type_command(self.cluster, self.any_member(), f"matriarch {operation} {options} --force", fault)
        if fault.said is None:
            self.told[-1] += f" REFUSED ({outcome.last_words[-160:]})"
            assert not outcome.has_stopped_a_server, f"its step has not hung: {outcome.last_words}"
        else:
            assert "none is left" in fault.said, fault.said
        self.hear_judge_at_end(replace(outcome, has_succeeded=False))

    def roll_back_in_restore(self):
        self.roll_back_in_step("restore", self.any_moment()[1])

    def roll_back_in_upgrade(self):
        self.roll_back_in_step("upgrade-major", f"--to {self.prepare_upgrade()}")

    def restore_beside(self):
        (moment, target), host = self.any_moment(), self.any_member()
        outcome = self.type(f"restore {target} --beside {BESIDE}", self.any_fault(1, needs=moment, may_interrupt=False), host)
        if outcome.has_succeeded:
            self.hear_judge_of_copy(host, outcome, moment.data, BESIDE)
            host.type(outcome.said.splitlines()[-1].strip(), quiet=True)
        else:
            host.type(f"rm -rf {BESIDE}", quiet=True)
        self.hear_judge()

    def create_from_backup(self, words, may_go_back):
        """On a spare host, which is returned if the command has succeeded."""
        [spare] = self.cluster.site.begin(SPARE)
        for place in self.cluster.tablespaces:
            if not place.startswith(self.cluster.data):
                spare.type(f"install -d -o postgres -g postgres -m 700 {place}", quiet=True)
        moment, target = self.any_moment(kinds=3)
        if not may_go_back or self.dice.random() < 0.5:
            moment, target = self.moments[-1]._replace(data=self.before.data), ""
        command = f"create {words} --from-backup {self.cluster.repository} --bin-dir /usr/lib/postgresql/{self.cluster.version}/bin {target}"
        outcome = self.type(command, self.any_fault(8, needs=moment, may_interrupt=False), spare)
        takes_writes = spare.ask("SELECT NOT pg_is_in_recovery()", may_fail=True, quiet=True) == "t"
        assert takes_writes == outcome.has_succeeded, f"the new server {'takes' if takes_writes else 'takes no'} writes after: {outcome.last_words}"
        if not outcome.has_succeeded:
            assert not spare.type("find /etc/matriarch -name '*.yml'", may_fail=True, quiet=True), f"it has failed after it had made a node: {outcome.last_words}"
            return spare.destroy()
        for login in yaml.safe_load(spare.type("cat /etc/matriarch/*.yml", quiet=True))["postgresql"]["authentication"].values():
            spare.type(f"psql -h localhost -U {login['username']} -c '' template1", PGPASSWORD=login["password"], quiet=True)
        if "--drill" in words and sql(spare, "SELECT to_regclass('cron.job')", "shop"):
            # The plan says that no job runs. All else of them must be as it was.
            assert sql(spare, "SELECT bool_or(active) FROM cron.job", "shop") == "f"
            sql(spare, "SET session_replication_role = replica; UPDATE cron.job SET active = true", "shop")
        self.hear_judge_of_copy(spare, outcome, moment.data)
        return spare

    def drill(self):
        if spare := self.create_from_backup(f"drill --stanza {STANZA} --drill", may_go_back=True):
            for trait in self.traits:
                trait.in_drill(spare)
            segment = sql(spare, "DELETE FROM orders; SELECT pg_walfile_name(pg_switch_wal() - 1)")
            ready = f"SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name = '{segment}.ready'"
            until(lambda: sql(spare, ready) == "0", 30, "no WAL piles up in the drill", every_s=0.2)
            spare.destroy()
        self.hear_judge()

    def take_over_living_repository(self):
        assert not self.create_from_backup("main", may_go_back=False), "a second cluster writes to the repository of one that lives"
        self.hear_judge()

    def lose_all_hosts(self):
        for host in self.cluster.hosts:
            host.cut_power()
        if spare := self.create_from_backup("main", may_go_back=True):
            segment = sql(spare, "DELETE FROM orders; SELECT pg_walfile_name(pg_switch_wal() - 1)")
            until(lambda: self.cluster.archived(segment), 60, f"the repository gets {segment}")
            self.convict(judge.differences_of_repositories(self.before.shared, inventory.of_repositories(self.cluster.site), int(segment[:8], 16)))
            [third] = self.cluster.site.begin(ANOTHER_SPARE)
            assert re.search("is still responding|still answers", self.type(f"create main --from-backup {self.cluster.repository} --dry-run", host=third).said)

    def prepare_upgrade(self):
        """Returns the next version. A cluster of the newest version has nothing to do."""
        primary, version = self.cluster.settle(), NEXT_VERSION.get(self.cluster.version, self.cluster.version)
        for database in sql(primary, "SELECT datname FROM pg_database WHERE datallowconn").split():
            sql(primary, FOR_OLDER_MINOR_VERSION, database)
        return version

    def upgrade(self, option=""):
        version = self.prepare_upgrade()
        outcome = self.type(f"upgrade-major --to {version} --force {option}", self.any_fault(25))
        if outcome.has_succeeded and version != self.cluster.version:
            self.cluster.version, self.moments = version, []
        return outcome

    def upgrade_major(self):
        self.hear_judge_at_end(self.upgrade())

    def upgrade_major_and_finish(self):
        outcome = self.upgrade(f"--keep-back {self.any_standby().name}")
        finish = self.type("upgrade-major --finish --force").plan if outcome.has_succeeded and operation_is_unfinished(self.cluster) else ""
        # What a rollback would lose excuses nothing here.
        self.plans = re.sub(r".*rollback.*", "", self.plans)
        self.hear_judge_at_end(replace(outcome, plan=re.sub(r".*rollback.*", "", outcome.plan)), finish)

    def roll_back_to_kept_standby(self):
        return self.type("upgrade-major --rollback --force " + self.stage.option("upgrade-major", "--accept-loss"))

    def upgrade_major_and_roll_back(self):
        version, began = self.cluster.version, time.time()
        outcome = upgraded = self.upgrade(f"--keep-back {self.any_standby().name}")
        if self.cluster.version != version:
            members = self.cluster.members()
            primary = next(host for host in self.cluster.hosts if members.get(host.name, {}).get("Role") == "Leader")
            sql(primary, "INSERT INTO customers (name) VALUES ('only in the new version')", "shop")
            for trait in self.traits:
                trait.before_way_back(self)
            outcome = self.roll_back_to_kept_standby()
            assert outcome.has_succeeded, f"the way back that was promised is refused: {outcome.last_words}"
            self.cluster.version, self.scene.lost_since = version, began
        self.hear_judge_at_end(outcome, upgraded.plan)

    def import_and_come_back(self):
        """Into a new cluster: a database of its own, and those that the site's past allows. What the writers commit there must come back."""
        hosts, primary = self.cluster.site.begin(*FOR_IMPORT), self.cluster.settle()
        move = Move(self.cluster, NewCluster(hosts))
        sql(primary, "CREATE DATABASE moving")
        writer = Writer(self.stage.app, "moved", [f"host={host.name} {LOGIN} dbname=moving" for host in [*self.cluster.hosts, *move.new.hosts]], "moving")
        writer.start(primary)
        contract = sql(primary, "SELECT lo_get(4711); DO 'BEGIN PERFORM lo_unlink(4711); END'", "shop")  # as the check demands
        self.stage.sync()
        start = f"{move.start} --full-identity"
        if fit := [name for name in ("moving", "postgres", "shop") if hosts[0].type(f"{start} --database {name} --dry-run >&2 && echo fits", may_fail=True)]:
            self.import_with_power_cut(move, start + "".join(f" --database {name}" for name in fit))
        else:
            self.stage.tally.refusals["import start"] += 1
        writer.check(primary := self.cluster.settle())
        self.stage.app.type("systemctl -q disable --now writer-moved")
        for host in hosts:
            host.destroy()
        sql(primary, f"SELECT lo_from_bytea(4711, '{contract}'); DROP DATABASE moving (FORCE)", "shop")
        self.hear_judge()

    def import_with_power_cut(self, move, start):
        words = self.dice.choice((["back"], ["cut", "back", "finish"], ["cut", "back", "cut", "back", "finish"]))
        commands = [start, *(f"matriarch import {word}" for word in words)]
        struck, step = self.dice.randrange(len(commands)), self.dice.randint(1, 4)
        loses = self.dice.choice([move.new, *[move.old] * self.scene.before.keeps("commits")])
        for number, command in enumerate(commands):
            self.stage.tally.commands.add(self.stage.row_of(command)["name"])
            self.told.append(command + f" [power cut of the {'old' if loses is move.old else 'new'} primary in step {step}]" * (number == struck))
            try:
                move.insist(command, loses if number == struck else None, step)
            except AssertionError as failure:
                if not re.search("could not restore the schema of|cannot be restored here", str(failure)):  # the check restores no schema, as the manual says
                    raise
                self.stage.tally.refusals["import start"] += 1
                move.insist("matriarch import back")
                break
        if loses is move.old:
            self.excuses += judge.ANOTHER_PRIMARY_OR_A_CRASH + "\n"
            self.scene.has_fault = True


def register(kind, commands, weights):
    for operation, weight in weights.items():
        def play(scene, dice, operation=operation):
            scene.stage.operations.play(scene, operation, dice)
        name = operation.__name__.replace("_", "-")
        ACTS[name] = Act(name, kind, play, weight * SHARE, commands, lambda layout: True, True, {"dice": range(1000)})


SHARE = 0.35  # an operation takes as long as five other acts
register(Kind.OPERATION, ("backup now",), {Operations.backup_now: 2, Operations.backup_of_damaged_page_and_reinit: 1})
register(Kind.OPERATION, ("backup verify",), {Operations.backup_verify: 2})
register(Kind.OPERATION, ("backup setup",), {Operations.backup_setup_elsewhere: 1})
register(Kind.OPERATION, ("switchover", "reinit"), {Operations.switchover_between_inventories: 1, Operations.reinit_between_inventories: 2})
register(Kind.OPERATION, ("restore",), {Operations.restore: 4, Operations.restore_and_finish: 1, Operations.restore_and_roll_back: 2,
                                        Operations.restore_beside: 2, Operations.roll_back_in_restore: 2})
register(Kind.OPERATION, ("create",), {Operations.drill: 2, Operations.take_over_living_repository: 1})
register(Kind.OPERATION, ("upgrade-major",), {Operations.upgrade_major: 4, Operations.upgrade_major_and_finish: 1, Operations.upgrade_major_and_roll_back: 2,
                                              Operations.roll_back_in_upgrade: 2})
register(Kind.OPERATION, ("import start", "import cut", "import back", "import finish"), {Operations.import_and_come_back: 6})
register(Kind.ENDING, ("create", "restore"), {Operations.lose_all_hosts: 2, Operations.restore_without_primary: 1})
