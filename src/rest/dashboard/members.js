// A card for each member, in a tree that shows the replication topology.
import {byId, draw, el} from "./dom.js";
import {bytes, duration, findingText, moment, plain} from "./words.js";

function followers(report, name) {
  const known = new Set(report.members.map((member) => member.name));
  return report.members.filter((member) => {
    if (member.name === report.leader || member.name === name || member.lost) return false;
    const from = member.tags.replicatefrom;
    const upstream = known.has(from) && from !== member.name ? from : report.leader;
    return (upstream ?? null) === name;
  });
}

const address = ({host, port}) => host && `${host.includes(":") ? `[${host}]` : host}:${port}`;
const causesOf = (report, member) => report.because.filter((cause) => cause.member === member.name);
const isServing = (report) => !["down", "split", "unknown"].includes(report.verdict);

// Green means that the member does its job. No member is green while the cluster is down.
function healthOf(report, member) {
  if (member.state === "held") return "warn";
  if (!member.live) return "down";
  if (!isServing(report) && member.name === report.leader) return "down";
  const worst = ["split", "down", "risk", "warn"].find((severity) => causesOf(report, member).some((cause) => cause.severity === severity));
  if (worst) return worst;
  return isServing(report) && report.store.ok && !report.unknown.some((one) => one.member === member.name) ? "ok" : "unknown";
}

function roleOf(report, member) {
  if (member.lost) return "lost";
  if (member.state === "held") return "held";
  if (member.name !== report.leader || member.role === "standby_leader") return plain(member.role);
  return report.verdict === "down" ? "leader, not serving" : "primary";
}

function stateOf(member) {
  if (member.lost && member.last_seen) return ["last seen ", moment(member.last_seen)];
  if (member.state === "held") return "held by a restore or upgrade";
  return member.live ? member.state ?? "unknown" : "unreachable";
}

// agent_version is Patroni's, which Matriarch claims too.
const agentOf = (member) => member.agent && (member.agent === "patroni" ? `Patroni ${member.agent_version}` : `Matriarch ${member.matriarch_version ?? ""}`);

function lagOf(member) {
  const number = (lsn) => lsn.split("/").reduce((high, low) => high * 2 ** 32 + parseInt(low, 16), 0);
  const unreplayed = member.receive_lsn && member.replay_lsn ? number(member.receive_lsn) - number(member.replay_lsn) : 0;
  return `${bytes(member.receive_lag_bytes)} behind${unreplayed >= 2 ** 20 ? `, ${bytes(unreplayed)} to replay` : ""}`;
}

function factsOf(member) {
  const version = member.server_version;
  return [address(member), version && `PostgreSQL ${Math.floor(version / 10000)}.${version % 10000}`,
    agentOf(member)?.split("+")[0],
    member.tags.site !== undefined && `site ${member.tags.site}`].filter(Boolean);
}

// PostgreSQL takes no more writes when a transaction id is 2^31 old.
function gaugesOf({load, disk_used_percent: disk}) {
  const gauge = (name, text, share) => el("span", {}, el("span", {class: "quiet"}, name), el("span", {}, text),
    share !== undefined && el("meter", {min: 0, max: 1, low: 0.8, high: 0.9, optimum: 0, value: share, "aria-label": name}));
  const age = load?.transaction_id_age;
  return [load && gauge("Connections", `${load.connections} of ${load.max_connections}`, load.connections / load.max_connections),
    disk !== null && gauge("Disk", `${disk} % used`, disk / 100),
    load && gauge("Transaction ID age", age < 1e6 ? age.toLocaleString("en") : `${Math.round(age / 1e6)} million`, age / 2 ** 31),
    load && gauge("Oldest transaction", load.oldest_transaction_seconds ? duration(load.oldest_transaction_seconds) : "under 1 s")];
}

let longestLease = 1;

function leaseOf({lease_margin_seconds: left}) {
  longestLease = Math.max(longestLease, left ?? 0);
  const title = left === null ? "No lease held" : `The lease expires in ${left.toFixed(1)} s`;
  return el("span", {class: "lag"}, "lease ", el("meter", {id: "lease", min: 0, max: longestLease, value: left ?? 0, title, "aria-label": "Remaining lease time"}));
}

function card(report, member, isOpen, click) {
  const health = healthOf(report, member), leads = member.name === report.leader;
  const causes = causesOf(report, member).filter((cause) => cause.code !== "member_unreachable");  // its state says that
  return el("button", {type: "button", id: `member-${member.name}`, class: "member", "data-health": health, "aria-expanded": String(isOpen), click},
    el("strong", {}, member.name),
    report.store.ok && el("span", {class: `badge ${health === "ok" && !leads ? "" : health}`}, roleOf(report, member)),
    el("span", {class: !member.live && !report.store.ok && "badge down"}, stateOf(member)),
    leads && member.agent === "matriarch" && isServing(report) && leaseOf(member),
    member.live && report.store.ok && member.receive_lag_bytes !== null && el("span", {class: "lag"}, lagOf(member)),
    member.live && el("span", {class: "gauges"}, gaugesOf(member)),
    el("span", {class: "facts"}, factsOf(member).map((fact) => el("span", {}, fact))),
    causes.map((cause) => el("span", {class: `cause ${cause.severity}`}, findingText(cause))));
}

function details(member, buttons) {
  const row = (name, value) => el("tr", {}, el("th", {scope: "row"}, name), el("td", {}, value ?? "unknown"));
  const tags = Object.entries(member.tags).map(([name, value]) => `${name}: ${JSON.stringify(value)}`).join(", ");
  return el("div", {id: "details", role: "group", "aria-label": `Details of ${member.name}`},
    el("div", {class: "actions"}, buttons),
    member.decision && el("p", {}, `${member.decision.says} `, el("code", {}, member.decision.rule)),
    member.error && el("p", {class: "notice"}, member.error),
    el("table", {}, el("tbody", {},
      row("Address", address(member)), row("Timeline", member.timeline), row("WAL received", member.receive_lsn ?? "-"),
      row("WAL replayed", member.replay_lsn ?? "-"), row("Tags", tags || "none"), row("Agent", agentOf(member)))),
    member.gates.length > 0 && el("h3", {}, "Can it be promoted?"),
    el("ul", {class: "gates"}, member.gates.map((gate) => el("li", {class: gate.ok ? "yes" : "no"}, gate.text))));
}

// The member named `opened` shows its details, with the buttons that `buttonsFor` makes. A click on a card calls `toggle`.
export function showMembers(report, {opened, toggle, buttonsFor}) {
  const placed = new Set();
  function branch(member) {
    if (placed.has(member.name)) return null;
    placed.add(member.name);
    const isOpen = member.name === opened, below = followers(report, member.name).map(branch).filter(Boolean);
    return el("li", {id: `branch-${member.name}`}, card(report, member, isOpen, () => toggle(member.name)), isOpen && details(member, buttonsFor(member)),
      below.length > 0 && el("ul", {"aria-label": `stream from ${member.name}`}, below));
  }
  byId("members-missing").hidden = report.store.ok;
  // Without a leader, all members are shown side by side. So are members that name each other as their source.
  draw("topology", [...report.members.filter((member) => member.name === report.leader), ...report.members].map(branch));
}
