// What the page shows, made from the document of `matriarch status --json`.
import {byId, bytes, draw, el, moment, plain} from "./dom.js";

const kVerdicts = {ok: "OK", warn: "Attention", risk: "At risk", down: "Down", split: "Two primaries", unknown: "Unknown"};

export function showHead(report) {
  document.title = `${kVerdicts[report.verdict] ?? report.verdict}: ${report.cluster}`;
  byId("scope").textContent = report.cluster;
  const verdict = byId("verdict");
  verdict.className = `verdict ${report.verdict}`;
  const state = report.verdict === "down" ? "leads but does not serve" : "is the primary";
  const text = report.leader ? `${kVerdicts[report.verdict] ?? report.verdict}, ${report.leader} ${state}` : "Nobody leads";
  if (verdict.textContent !== text) verdict.textContent = text;
  byId("seen").replaceChildren("as of ", moment(report.generated_at));
  byId("guarantee").textContent = report.store.ok ? report.guarantee : "";
}

export function showTrouble(report) {
  byId("trouble").hidden = report.because.length === 0;
  byId("trouble").className = report.verdict;
  byId("next-title").hidden = report.next.length === 0;
  draw("because", report.because, (causes) => causes.map((cause) => el("li", {}, cause.member ? `${cause.member} ${cause.text}` : cause.text)));
  draw("next", report.next, (steps) => steps.map((step) => el("li", {}, el("code", {}, step))));
}

// ---- members ----

function followers(report, name) {
  const known = new Set(report.members.map((member) => member.name));
  return report.members.filter((member) => {
    if (member.name === report.leader || member.name === name) return false;
    const from = member.tags.replicatefrom;
    const upstream = known.has(from) && from !== member.name ? from : report.leader;
    return (upstream ?? null) === name;
  });
}

function memberButton(report, member, isOpen, open) {
  const isLeader = member.name === report.leader, isDown = !member.live;
  return el("button", {type: "button", id: `member-${member.name}`, class: "member", "aria-expanded": String(isOpen), click: () => open(member.name)},
    el("strong", {}, member.name),
    el("span", {class: `badge ${isLeader ? "leader" : ""}`}, isLeader ? "primary" : plain(member.role)),
    el("span", {class: isDown ? "badge down" : ""}, isDown ? "does not answer" : member.state ?? "unknown"),
    member.pending_restart && el("span", {class: "badge pending"}, "restart pending"),
    isLeader ? el("span", {class: "lag"}, "lease ", el("meter", {id: "lease", min: 0, max: 1, value: 1, "aria-label": "Time left of the lease"})) : el("span", {class: "lag"}, `${bytes(member.receive_lag_bytes)} behind`));
}

export function showMembers(report, opened, open) {
  const placed = new Set();
  const branch = (member) => {
    placed.add(member.name);
    const below = followers(report, member.name).filter((one) => !placed.has(one.name)).map(branch);
    return el("li", {}, memberButton(report, member, member.name === opened, open), below.length > 0 && el("ul", {"aria-label": `stream from ${member.name}`}, below));
  };
  // Where nobody leads, all stand side by side. So do members that name each other as their source.
  const data = {leader: report.leader, opened, members: report.members.map((member) => ({...member, lease_margin_seconds: null, decision: null, gates: null}))};
  draw("topology", data, () => {
    const first = report.members.filter((member) => member.name === report.leader).map(branch);
    return [...first, ...report.members.filter((member) => !placed.has(member.name)).map((member) => placed.has(member.name) ? null : branch(member))];
  });
  const leader = report.members.find((member) => member.name === report.leader), lease = byId("lease");
  if (!lease) return;
  const left = leader?.lease_margin_seconds;
  lease.max = Math.max(lease.max, left ?? 0);
  lease.value = left ?? lease.max;
  lease.title = left === null ? "the lease of a Patroni node is not known" : `${left.toFixed(1)} s of the lease are left`;
}

function row(name, value) {
  return el("tr", {}, el("th", {scope: "row"}, name), el("td", {}, value ?? "unknown"));
}

export function memberDetails(member) {
  const tags = Object.entries(member.tags).map(([name, value]) => `${name}: ${JSON.stringify(value)}`).join(", ");
  return [
    member.decision && el("p", {}, `${member.decision.says} `, el("code", {}, member.decision.rule)),
    member.error && el("p", {class: "notice"}, member.error),
    el("table", {}, el("tbody", {},
      row("Address", `${member.host ?? "?"}:${member.port ?? "?"}`), row("Timeline", member.timeline), row("WAL received", member.receive_lsn ?? "-"),
      row("WAL replayed", member.replay_lsn ?? "-"), row("Tags", tags || "none"), row("Agent", member.agent && `${member.agent} ${member.agent_version}`))),
    member.gates.length > 0 && el("h3", {}, "May it lead?"),
    el("ul", {class: "gates"}, member.gates.map((gate) => el("li", {class: gate.ok ? "yes" : "no"}, gate.text))),
  ];
}

// ---- what happened ----

function phases(details) {
  const steps = [["election", details.election_ms], ["promotion", details.promotion_ms]].filter(([, length]) => length !== undefined);
  if (steps.length === 0) return null;
  const parts = steps.map(([name, length]) => {
    const part = el("span", {}, `${name} ${length} ms`);
    part.style.flexGrow = Math.max(length, 1);
    return part;
  });
  return el("div", {class: "phases"}, parts);
}

function eventRow(event) {
  const details = Object.entries(event.details).filter(([name]) => !name.endsWith("_ms"));
  const text = details.map(([name, value]) => `${plain(name)}: ${typeof value === "string" ? value : JSON.stringify(value)}`).join(", ");
  return el("li", {}, moment(event.at), el("strong", {}, event.member), el("span", {}, plain(event.kind)), el("span", {class: "quiet"}, text), phases(event.details));
}

const changesConfiguration = (event) => event.kind === "config_changed" || (event.kind === "api_request" && /^(PATCH|PUT) \/config/.test(event.details.request ?? ""));

export function showEvents(report) {
  const newest = [...report.events].reverse();
  const orNone = (rows, what) => rows.length ? rows.map(eventRow) : el("li", {class: "quiet"}, `No ${what} since the agents began.`);
  draw("events", newest.filter((event) => !changesConfiguration(event)), (events) => orNone(events, "events"));
  draw("config-changes", newest.filter(changesConfiguration), (events) => orNone(events, "changes"));
}

// 67125520 is 0/4004110, as PostgreSQL writes it.
const position = (bytes) => `${Math.floor(bytes / 2 ** 32).toString(16)}/${(bytes % 2 ** 32).toString(16)}`.toUpperCase();

export function showHistory(history) {
  draw("history", history, (rows) => rows.length === 0 ? el("p", {class: "quiet"}, "The first timeline: there was no failover yet.") : el("div", {class: "wide"}, el("table", {},
    el("thead", {}, el("tr", {}, ["Timeline", "Ended at", "When", "New primary"].map((name) => el("th", {scope: "col"}, name)))),
    el("tbody", {}, [...rows].reverse().map(([timeline, end, , at, leader]) => el("tr", {}, el("td", {}, timeline), el("td", {}, position(end)), el("td", {}, at ? moment(at) : "unknown"), el("td", {}, leader ?? "unknown")))))));
}
