// The top of the page, from the document of `matriarch status --json`: the cluster's state, what is wrong, and what to do.
import {byId, copyable, draw, el} from "./dom.js";
import {asSentence, duration, findingText, moment} from "./words.js";

const kVerdicts = {ok: "OK", warn: "Attention", risk: "At risk", down: "Down", split: "Two primaries", unknown: "Unknown"};

// The guarantees that are shown at the top, by name.
export const kVitals = {writes: "Writes", commits: "Commits", failover: "Failover"};

// Omits the state and the lease, which the page shows as a colour and a meter.
export const promiseText = ({text}) => text?.replace(/^(not guaranteed|unknown): /, "").replace(/ \(lease.*/, "");

// As in asynchronous mode. No check fails for that, because the user has chosen it.
function commitsAreAtRiskByChoice(report) {
  const {state, text} = report.promises.find((promise) => promise.name === "commits");
  return state === "not asked for" && Boolean(text) && report.members.length > 1;
}

function showVerdict(colour, text) {
  byId("verdict").className = `verdict ${colour}`;
  draw("verdict", text);
}

function whoLeads(report) {
  if (report.leader) return `${report.leader} ${report.verdict === "down" ? "is the leader but is not serving" : "is the primary"}`;
  if (report.store.ok) return "there is no primary";
  return report.verdict === "down" ? "no primary is reachable" : "the leader is unknown";
}

function vital(report, promise) {
  const isGrave = promise.name === "writes" && ["down", "split"].includes(report.verdict);
  const isAtRisk = promise.state === "not kept" || (promise.name === "commits" && commitsAreAtRiskByChoice(report));
  const colour = isGrave ? "down" : isAtRisk ? "risk" : promise.state === "kept" ? "ok" : "unknown";
  return el("div", {id: `vital-${promise.name}`, "data-health": colour}, el("dt", {}, kVitals[promise.name]),
    el("dd", {}, promise.state === "unknown" && !isGrave ? promise.text : promiseText(promise), promise.notes.map((note) => el("div", {class: "quiet"}, note))));
}

export function showHead(report) {
  const word = kVerdicts[report.verdict] ?? report.verdict, hasCaveat = report.verdict === "ok" && commitsAreAtRiskByChoice(report);
  document.title = `${word}: ${report.cluster}`;
  draw("scope", report.cluster);
  showVerdict(hasCaveat ? "warn" : report.verdict, `${word}, ${whoLeads(report)}${hasCaveat ? ", but commits can be lost" : ""}`);
  draw("seen", "as of ", moment(report.generated_at));
  // Without the store, the other two guarantees would only repeat that the store is unreachable.
  const vitals = report.promises.filter(({name, text}) => name in kVitals && text && (report.store.ok || name === "writes"));
  draw("vitals", vitals.map((promise) => vital(report, promise)));
  draw("lately", report.changed && `Recent change: ${report.changed.split(";")[0]}.`);
}

// The node's last report says nothing about the current state.
export function showSilence(report) {
  document.title = `Unknown: ${report?.cluster ?? "Matriarch"}`;
  showVerdict("unknown", "Unknown, this node is unreachable");
  draw("vitals");
  draw("lately");
}

function stateOf(operation) {
  if (operation.stopped) return `Stalled: ${operation.stopped}.`;
  if (Object.keys(operation.offers ?? {}).length > 0) return asSentence(operation.text);
  const left = operation.seconds_left === null ? "The remaining time is unknown." : `About ${duration(operation.seconds_left)} left in this step.`;
  return `Coordinator: ${operation.driver ?? "none yet"}. ${left}`;
}

export function showOperation({operation}) {
  byId("operation").hidden = !operation;
  if (!operation) return;
  draw("operation-title", operation.goes_back ? `${operation.kind} is rolling back` : operation.kind);
  draw("operation-state", stateOf(operation));
  draw("operation-steps", operation.steps.map((step, i) => {
    const isDone = i + 1 < operation.step, isPresent = i + 1 === operation.step;
    return el("li", {class: isDone && "quiet", "aria-current": isPresent && "step"}, step, isDone && " (done)",
      isPresent && operation.progress.map((line) => el("div", {class: "quiet"}, line)));
  }));
}

// Only an action that can be run as it is gets a button.
export const adviceOf = ({host, action, remark}, canBeRun, id) =>
  [host && el("strong", {}, `on ${host}: `), canBeRun ? copyable(action, id) : action, remark && el("div", {class: "quiet"}, remark)];

// A command with `-c FILE` names the file of the node that made the report, so it must be run on that node.
function nextStep(step, i, ownName) {
  const host = step.host ?? (step.action.startsWith("matriarch -c ") ? ownName : null);
  return el("li", {}, adviceOf({...step, host}, step.command || step.sql, `copy-step-${i}`));
}

// Each root cause with its consequences; the worst group first.
const groupsOf = (causes) => [...new Set(causes.map((cause, i) => cause.follows?.index ?? i))]
  .map((first) => [causes[first], ...causes.filter((cause) => cause.follows?.index === first)]);

const causeRow = (cause) => el("li", {class: cause.follows && "follows"},
  el("span", {class: `badge ${cause.severity}`}, kVerdicts[cause.severity]), (cause.follows ? "so " : "") + findingText(cause));

const unknownRow = (one) => el("li", {}, el("span", {class: "badge"}, "Unknown"), el("details", {},
  el("summary", {}, `${one.checks.length === 1 ? "1 check" : `${one.checks.length} checks`}: ${findingText(one)}`), one.checks.join(", ")));

// The first cause stands alone before the steps, so that a phone shows both without scrolling. In an outage the rest
// is mostly its consequences, so findings without a step of their own are then collapsed.
export function showTrouble(report, ownName) {
  const [[first, ...effects] = [], ...others] = groupsOf(report.because), isOutage = report.verdict === "down";
  byId("trouble").hidden = !first && report.unknown.length === 0;
  byId("trouble").dataset.health = report.verdict;
  draw("trouble-title", first ? "What is wrong" : "What is unknown");
  draw("first-cause", first && findingText(first));
  byId("to-do").hidden = report.steps.length === 0;
  draw("next", report.steps.map((step, i) => nextStep(step, i, ownName)));

  const needsCare = ([cause]) => !isOutage || cause.steps.length > 0;
  const echo = [[...effects, ...others.filter((group) => !needsCare(group)).flat()].map(causeRow), report.unknown.map(unknownRow)];
  const rows = others.filter(needsCare).flat().map(causeRow), list = (items) => el("ul", {class: "causes"}, items), count = echo.flat().length;
  draw("more-trouble", isOutage
    ? [list(rows), count > 0 && el("details", {}, el("summary", {class: "quiet"}, `Consequences and unknown checks (${count})`), list(echo))]
    : list([echo[0], rows, echo[1]]));
}
