"""What a cluster has at one moment: programs/inventory on each member, and a look into the repositories."""
import configparser
import json
from dataclasses import dataclass

from manual import until, within
from old_cluster import STANZA, on_each, sql

SOCKETS = "/var/run/postgresql"


@dataclass
class Inventory:
    """`members` has {kind: {name: value}} by the members' names, and `shared` the same for what is no member's."""

    primary: str
    members: dict
    shared: dict

    @property
    def data(self):
        return self.members[self.primary]


def of_server(host, parts, sockets=SOCKETS):
    return json.loads(host.type(f"/src/programs/inventory {sockets} {parts}", quiet=True))


def of_repositories(site):
    """A backup counts if pgBackRest lists it and its manifest is there, a file of the archive if it has content."""
    found = {"backup": {}, "archived file": {}}
    for info in site.nfs.glob(f"*/backup/{STANZA}/backup.info"):
        listed = configparser.ConfigParser(interpolation=None, strict=False)
        listed.optionxform = str
        listed.read(info)
        for label, entry in listed["backup:current"].items() if "backup:current" in listed else ():
            if (info.parent / label / "backup.manifest").exists():
                found["backup"][f"{info.parents[2].name}/{label}"] = "with damaged pages" if json.loads(entry).get("backup-error") else "sound"
    for pattern in ("*.history", f"*/{'?' * 24}-*[!p]"):  # no .tmp
        for file in site.nfs.glob(f"*/archive/{STANZA}/*/{pattern}"):
            found["archived file"][str(file.relative_to(site.nfs))] = "there" if file.stat().st_size else "empty"
    return found


def prove_service(cluster):
    """A commit reaches every standby and the archive. Returns the primary's host, and the segment with that commit."""
    primary = cluster.settle()
    position, segment = sql(primary, """SET statement_timeout = '30s'; DO $$ BEGIN PERFORM pg_logical_emit_message(true, 'judge', ''); END $$;
        SELECT pg_current_wal_flush_lsn(); SELECT pg_walfile_name(pg_switch_wal() - 1)""").split()
    members = ", ".join(f"'{host.address}'" for host in cluster.hosts)
    replayed = f"SELECT count(*) FROM pg_stat_replication WHERE client_addr IN ({members}) AND replay_lsn >= '{position}'"
    until(lambda: int(sql(primary, replayed)) == len(cluster.running()) - 1, 60, f"every standby replays {position}", every_s=0.2)
    until(lambda: cluster.archived(segment), 90, f"the repository gets {segment}", every_s=0.1)
    return primary, segment


def busy_tables_at_one_position(hosts):
    def if_at_one_position():
        found = list(on_each(hosts, lambda host: of_server(host, "busy")).items())
        assert not any("damage" in one for _, one in found), found
        snapshots = found[0][1]["snapshot"]
        none_is_open = all(snapshot.split(":")[0] == snapshot.split(":")[1] for snapshot in snapshots.values())
        return none_is_open and all(one["snapshot"] == snapshots for _, one in found) and dict(found)
    return until(if_at_one_position, 60, "all members stand between the same two commits", every_s=0.1)


def of_cluster(cluster, thorough=True):
    """Asserts that it serves. Only a thorough one has amcheck, the busy tables and the subscriber."""
    primary, segment = prove_service(cluster)
    members = on_each(cluster.running(), lambda host: of_server(host, "data server logins files" + " amcheck" * thorough))
    shared = of_repositories(cluster.site) | {"segment": segment}
    if thorough and "busy" in members[primary.name]["table"].values() and not any(member.get("damage") for member in members.values()):
        for name, found in busy_tables_at_one_position(cluster.running()).items():
            members[name]["busy table"] = found["busy table"]
    return Inventory(primary.name, members, shared)


def subscriber_follows(cluster, deadline_s):
    """Whether it gets a new row, and then has the same rows as the primary."""
    subscriber, primary = cluster.subscriber, cluster.settle()
    sql(primary, "INSERT INTO orders (note) VALUES ('for the subscriber')")
    return within(deadline_s, lambda: subscriber.contents(subscriber.host) == subscriber.contents(primary))
