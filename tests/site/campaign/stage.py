"""The site of a story: its hosts, what is typed on them, and what is still to be put right by hand."""
import json
import shlex
import signal
import subprocess
import time
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from typing import Callable, NamedTuple

import traits
import yaml
from base_system import download, run
from cluster import AUTHORITY
from day_two import install
from manual import until
from old_cluster import Pasts, on_each
from ways_in import add_virtual_ip

from campaign.residents import Residents
from campaign.status import Status

FILE, SERVICE = "/etc/matriarch/main.yml", "matriarch@main"
MODES = {
    "async": ({"synchronous_mode": False}, "Replica"),
    "sync": ({}, "Sync Standby"),
    "strict": ({"synchronous_mode_strict": True}, "Sync Standby"),
    "quorum": ({"synchronous_mode": "quorum"}, "Quorum Standby"),
    "quorum-of-2": ({"synchronous_mode": "quorum", "synchronous_node_count": 2}, "Quorum Standby"),
}
# Each with its server, its unit on the host "store", and the options of `store move`.
STORES = {
    "etcd3": ("etcd --data-dir /var/lib/store --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://10.0.0.24:2379", "hosts=10.0.0.24:2379"),
    "consul": ("consul agent -server -bootstrap -data-dir /var/lib/store -bind 10.0.0.24 -client 0.0.0.0 -disable-host-node-id "
               "-hcl 'disable_update_check = true'", "host=10.0.0.24:8500"),
}
PATIENCE_S = 200
# As a shell reports them, and as Python does. A power cut kills.
CRASHES = {code for one in (signal.SIGABRT, signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGTRAP) for code in (128 + one, -one)}


class Finding(Exception):
    """`kind` is the same for the same fault in another story."""

    def __init__(self, kind, text):
        super().__init__(f"{kind}: {text}")
        self.kind, self.text = kind, text


class Said(NamedTuple):
    code: int | None  # nothing: it did not end
    text: str


class Remedy(NamedTuple):
    """How a slip is undone by hand. Until then, `voids` are not covered."""

    what: str
    undo: Callable
    voids: tuple = ()


def prepare(site):
    """Gives the site's hosts the programs of all stories. Returns its old clusters."""
    download(site.layers[-1], "etcd-server")
    [image] = site.begin("image")
    image.type("apt-get install -qq --no-install-recommends etcd-server && systemctl -q disable --now etcd", quiet=True)
    install([image], "consul-1.8", ("fetch-package", "consul-1.8"), "usr/bin/consul")
    image.type("systemctl stop 'postgresql@*'", quiet=True)
    site.add_layer(image)
    return Pasts(site, traits.SHARED)


class Stage:
    def __init__(self, pasts, layout, tally):
        self.site, self.layout, self.tally = pasts.site, layout, tally
        self.findings = []  # of its own making, until the play has noted them
        self.tolerated = set()  # checks
        self.remedies = []
        self.unwell = Counter()  # hosts that a fault has just now
        self.strays = set()  # timelines of servers that were promoted by hand
        self.copied_anew, self.stores = set(), set()
        self.cluster = pasts.cluster(int(layout.version), [getattr(traits, name)() for name in layout.traits], layout.members, int(layout.has_witness))
        self.nodes = [*self.cluster.hosts, *self.cluster.witnesses]
        self.table = json.loads(self.cluster.type("matriarch commands --json", quiet=True))
        self.app, self.store_host = self.site.begin("app", "store")
        self.configure(yaml.safe_load(self.cluster.hosts[0].read(FILE))["bootstrap"]["dcs"])
        self.add_routers()
        self.residents, self.operations = Residents(self), None

    def configure(self, created):
        """The settings of `create`, but for what the layout names."""
        settings, self.cluster.standby_role = MODES[self.layout.mode]
        features = self.layout.features
        times = {key: created[key] for key in ("ttl", "loop_wait", "retry_timeout")}
        ours = {"failover": {"takeover": "no-takeover" not in features, "backoff_after": 0 if "no-backoff" in features else None}}
        if "no-library" in features:
            # Of these, those that this program's `create` has set.
            ours |= dict.fromkeys({"protect_commits", "keep_logical_slots"} & set(self.ask("show-config")["matriarch"]), False)
        self.cluster.change(times | settings | {"failsafe_mode": "failsafe" in features, "matriarch": ours})
        if {"subscriber", "consumer"} & set(self.layout.residents):
            self.cluster.restart_with({"wal_level": "logical"})
        if self.layout.store != "embedded":
            self.cluster.type(self.move_to(self.layout.store), quiet=True)

    def move_to(self, store):
        """The command for that. The store's server is started if it does not run."""
        if store == "embedded":
            return "matriarch store move --to embedded --force"
        server, section = STORES[store]
        if store not in self.stores:
            self.stores.add(store)
            self.store_host.serve(store, server.replace("/var/lib/store", f"/var/lib/store-{store}"))
            probe = "curl -sf localhost:2379/health" if store == "etcd3" else "consul kv put probe 1"
            until(lambda: self.store_host.type(probe, may_fail=True, quiet=True), 60, f"{store} serves")
        return f"matriarch store move --to {store} --set {section} --force"

    def add_routers(self):
        first = self.cluster.hosts[0]
        self.app.write("/root/authority.crt", first.read(AUTHORITY))
        login = yaml.safe_load(first.read(FILE))["restapi"]["authentication"]
        self.operator = {"PATRONI_CTL_CACERT": "/root/authority.crt", "PATRONI_CTL_USERNAME": login["username"], "PATRONI_CTL_PASSWORD": login["password"]}
        if "vip" in self.layout.routers:
            add_virtual_ip(self.cluster)
        for router in self.routers():
            said = self.type(self.app, f"matriarch route {router}")
            if said.code != 0:
                self.findings.append(Finding(f"`route {router}` fails", said.text))
                self.layout = replace(self.layout, routers=tuple(other for other in self.layout.routers if other != router))

    def routers(self):
        """Those on the application's host that this program knows."""
        [route] = [row for row in self.table if row["name"] == "route"]
        return [router for router in self.layout.routers if router != "vip" and f"{router} " in json.dumps(route)]

    # ---- asking ----

    def well_member(self):
        """Where an operator would log in."""
        running = self.cluster.running()
        return next((host for host in running if host.init and not self.unwell[host.name]), running[0] if running else None)

    def host(self, name):
        return next((host for host in self.site.hosts if host.name == name), None)

    def ask(self, words, host=None):
        """The command's document; an empty one if it gives none."""
        host = host or self.well_member()
        with suppress(ValueError, subprocess.TimeoutExpired):
            if host:
                done = subprocess.run(host.shell(f"matriarch {words} --json"), capture_output=True, timeout=30)
                if done.returncode in CRASHES:
                    self.findings.append(Finding(f"`{words.split()[0]}` crashes", f"`{words}` ends with {done.returncode}: {done.stderr[-300:]}"))
                return json.loads(done.stdout)
        return {}

    def status(self):
        """From the first member that gives a verdict."""
        hosts = sorted((host for host in self.cluster.running() if host.init), key=lambda host: self.unwell[host.name])
        documents = (self.ask("status --events 0", host) for host in hosts)
        status = Status(next((one for one in documents if "verdict" in one), {}), self.tolerated)
        self.tally.checks |= status.all_codes
        return status

    def primary(self):
        """The leader's host, if its server answers as a primary."""
        host = self.host(self.status().leader)
        return host if host and host.init and host.ask("SELECT pg_is_in_recovery()", may_fail=True, quiet=True) == "f" else None

    # ---- typing ----

    def row_of(self, command):
        """Its row in the table of commands, if it is one of Matriarch."""
        rows = [row for row in self.table if f"{command} ".startswith(f"matriarch {row['name']} ")]
        return max(rows, key=lambda row: len(row["name"]), default=None)

    def option(self, command, name, earlier=""):
        """That option of the command, or `earlier` for a program that does not have it yet."""
        return name if name in json.dumps(self.row_of(f"matriarch {command}")) else earlier

    def type(self, host, command, answers="y\n" * 4):
        """As root, who answers yes. A host that goes down meanwhile ends the command."""
        print(f"{time.strftime('%T')} {host.name}# {command}", flush=True)
        if row := self.row_of(command):
            self.tally.commands.add(row["name"])
            if host is self.app:
                command = command.replace("matriarch ", f"matriarch -d https://{self.well_member().name}:8008 ", 1)
        try:
            done = subprocess.run(host.shell(command, **self.operator if host is self.app else {}), input=answers, text=True, timeout=PATIENCE_S,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            said = Said(done.returncode, done.stdout)
        except subprocess.TimeoutExpired as late:
            said = Said(None, (late.stdout or b"").decode())
        if row and said.code in CRASHES:
            self.findings.append(Finding(f"`{row['name']}` crashes", f"`{command}` ends with {said.code}: {said.text[-300:]}"))
        print("".join(f"    {line}\n" for line in [*said.text.splitlines(), *[f"[exit status {said.code}]"] * (said.code != 0)]), end="", flush=True)
        return said

    def sql(self, host, statements):
        """One at a time."""
        return self.type(host, "runuser -u postgres -- psql -XAt -v ON_ERROR_STOP=1 " + " ".join(f"-c {shlex.quote(one)}" for one in statements.split("; ")))

    def sync(self):
        """What the stage itself has set up outlasts a power cut."""
        on_each([host for host in self.site.hosts if host.is_on], lambda host: host.sync())

    # ---- the network ----

    def drop(self, name, pairs):
        """The switch drops what goes from the first host of a pair to the second, until `pass_again`."""
        rules = "".join(f"iifname {source.name} oifname {target.name} drop\n" for source, target in pairs)
        run("ip", "netns", "exec", self.site.network, "nft", "-f", "-", text=True,
            input=f"table bridge {name} {{\nchain cut {{\ntype filter hook forward priority 0\n{rules}}}\n}}\n")

    def pass_again(self, name):
        run("ip", "netns", "exec", self.site.network, "nft", "delete", "table", "bridge", name)
