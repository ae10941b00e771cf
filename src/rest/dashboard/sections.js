// The lower parts of the page, which are looked up rather than watched. Those that could only say "unknown"
// without the store are hidden then.
import {byId, copyable, draw, el} from "./dom.js";
import {kVitals, promiseText} from "./summary.js";
import {asSentence, bytes, moment} from "./words.js";

const kPromiseStates = {"kept": ["ok", "Holds"], "not kept": ["risk", "Not guaranteed"], "unknown": ["", "Unknown"], "not asked for": ["", "Not configured"]};

function promiseRow(promise) {
  const [colour, word] = kPromiseStates[promise.state];
  const isToldElsewhere = promise.name === "restore" || promise.name in kVitals;
  const lines = isToldElsewhere ? [] : [promiseText(promise), ...promise.notes].filter(Boolean);
  return el("li", {}, el("span", {class: `badge ${colour}`}, word), el("div", {}, promise.title.replaceAll("`", ""), lines.map((line) => el("div", {class: "quiet"}, line))));
}

function showPromises({promises, store}) {
  const isIdle = (promise) => promise.state === "not asked for" && !promise.text && promise.notes.length === 0;
  const list = (some) => el("ul", {class: "causes"}, some.map(promiseRow)), idle = promises.filter(isIdle);
  byId("promised").hidden = !store.ok;
  draw("promises", list(promises.filter((promise) => !isIdle(promise))),
    idle.length > 0 && el("details", {}, el("summary", {class: "quiet"}, `${idle.length} more that are not configured`), list(idle)));
}

function showWaysIn({ways_in, store}) {
  const leads = ({program, leads_to}) => program === "direct" ? "clients on this host connect directly" :
    leads_to === null ? "has not reported its target" : `routes to ${leads_to.join(", ") || "no server"}`;
  byId("ways-in").hidden = ways_in.length === 0 && !store.ok;
  byId("no-way-in").hidden = ways_in.length > 0;
  draw("way-list", ways_in.map((way) => el("li", {}, el("code", {}, [way.host, way.port].filter(Boolean).join(":")),
    ` (${way.name ?? way.program}) ${leads(way)}`, way.clients !== null && `. Clients: ${way.clients}, waiting: ${way.waiting}`)));
}

function archiveOf(archiver) {
  if (!archiver) return "The primary has not reported its archiver's state.";
  if (!archiver.on) return "WAL is not archived.";
  const last = archiver.last_archived_at ? ["The last file was archived at ", moment(archiver.last_archived_at), "."] : "This primary has archived no file yet.";
  return [archiver.fails && el("strong", {}, "Archiving is failing. "), last];
}

function showBackups({archiver, promises, store}) {
  byId("backups").hidden = !store.ok;
  const {state, text, notes} = promises.find((promise) => promise.name === "restore");
  const stretch = state === "not asked for" ? ["Matriarch takes no backups. To set them up: ", el("code", {}, "matriarch backup setup")] : asSentence(text ?? state);
  draw("backup-lines", el("p", {}, stretch), notes.map((note) => el("p", {}, asSentence(note))), el("p", {}, archiveOf(archiver)));
}

function showConsumers({consumers}) {
  byId("consumers").hidden = consumers.length === 0;
  draw("consumer-list", consumers.map(({slot, database, member, connected, lag_bytes, on_standby}) => el("li", {},
    el("code", {}, slot), ` (${database}) on ${member}: ${bytes(lag_bytes)} behind`, !connected && ", not connected", on_standby && ", unprotected on a standby")));
}

// As `matriarch dsn --all --for app` prints it.
function showConnectionString(report) {
  const members = report.members.filter((member) => member.host), all = (key) => members.map((member) => member[key]).join(",");
  byId("connect").hidden = members.length === 0;
  const options = "target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=2200 keepalives_idle=1 keepalives_interval=1";
  draw("dsn", copyable(`host=${all("host")} port=${all("port")} ${options}`, "copy-dsn"));
}

export function showSections(report) {
  for (const show of [showPromises, showWaysIn, showBackups, showConsumers, showConnectionString]) show(report);
}

// 67125520 is 0/4004110, as PostgreSQL writes it.
const position = (bytes) => `${Math.floor(bytes / 2 ** 32).toString(16)}/${(bytes % 2 ** 32).toString(16)}`.toUpperCase();

export function showTimelines(history) {
  const row = ([timeline, end, , at, leader]) => el("tr", {}, [timeline, position(end), at ? moment(at) : "unknown", leader ?? "unknown"].map((cell) => el("td", {}, cell)));
  draw("history", history.length === 0 ? el("p", {class: "quiet"}, "The cluster is on its first timeline: there has been no failover yet.") : el("div", {class: "wide"}, el("table", {},
    el("thead", {}, el("tr", {}, ["Timeline", "Ended at", "When", "New primary"].map((name) => el("th", {scope: "col"}, name)))),
    el("tbody", {}, history.toReversed().map(row)))));
}
