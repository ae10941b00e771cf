// Polls the cluster on each event, and every few seconds.
import {clusterActions, memberActions, takesPart} from "./actions.js";
import {showBlockers} from "./blockers.js";
import {openAction, openWhatIf, tellDialog} from "./dialog.js";
import {byId, draw, el} from "./dom.js";
import {showEvents} from "./events.js";
import {showMembers} from "./members.js";
import {showPlots, takeSeries} from "./plots.js";
import {showSections, showTimelines} from "./sections.js";
import {isThere, moveOn, onEvent, read} from "./source.js";
import {showHead, showOperation, showSilence, showTrouble} from "./summary.js";

const kBeat = 3000, kPlotBeat = 5000, kPulse = 1000, kSilentSeconds = 3, kFailuresBeforeMoving = 2;
let report = null, timelines = [], clockOffset = 0, plottedAt = -Infinity;
let ownName = null, apis = [], failures = 0, isLooking = false, isFeeling = false, wantsAnother = false, timer = 0;

// The address names the member whose details are open. A "%" may be typed as it is.
function opened() {
  const fragment = location.hash.slice(1);
  return report.members.find(({name}) => [encodeURIComponent(name), encodeURI(name), name].includes(fragment))?.name;
}

// Setting location.hash would scroll.
function toggle(name) {
  history.replaceState(null, "", opened() === name ? location.pathname : `#${encodeURIComponent(name)}`);
  show();
}

// A node that does not answer runs no command.
const button = (id, title, click, isDangerous) => el("button", {type: "button", id, class: isDangerous && "danger", disabled: failures > 0, click}, title);
const actionButton = (action) => button(`do-${action.words.command}-${action.words.on ?? ""}`, action.title, () => openAction(action, look), action.danger);
const buttonsFor = (member) => [takesPart(report, member) && button("what-if", "What if it fails?", () => openWhatIf(member.name)), memberActions(report, member).map(actionButton)];

function show() {
  document.body.classList.toggle("stale", failures > 0);
  if (failures > 0) showSilence(report);
  else showHead(report);
  if (!report) return;
  draw("cluster-actions", clusterActions(report).map(actionButton));
  showOperation(report);
  showTrouble(report, ownName);
  showMembers(report, {opened: opened(), toggle, buttonsFor});
  showSections(report);
  showEvents(report);
}

const scrollToOpened = () => byId("details")?.parentElement.scrollIntoView();

function warn(text) {
  byId("connection").hidden = !text;
  draw("connection", text);
}

// The node remembers the others, so this needs no store.
async function learnMembers() {
  const [remembered, own] = await Promise.all([read("/matriarch/history/members"), read("/matriarch/process")]);
  apis = Object.values(remembered);
  ownName = own.patroni.name;
}

async function showStore() {
  const [history, configuration, cluster] = await Promise.all([read("/history"), read("/config"), read("/cluster")]);
  timelines = history;
  showTimelines(history);
  draw("config", JSON.stringify(configuration, null, 2));
  apis = [...new Set([...cluster.members.map((member) => member.api_url), ...apis])];
}

// By the node's clock, as the times of the timelines are.
async function plot() {
  if (document.hidden || performance.now() < plottedAt + kPlotBeat) return;
  plottedAt = performance.now();
  const now = Date.now() + clockOffset;
  takeSeries(await read("/dashboard/series"), now);
  await showPlots(report.members.map((member) => member.name), timelines, now);
  draw("plots-trouble");
}

async function fail(why) {
  warn(`${location.host} is unreachable${why}. ${report ? "The information below is out of date." : ""}`);
  ++failures;
  show();
  if (failures >= kFailuresBeforeMoving) await moveOn(apis);
}

// A host that fails closes no connection, so the page has to poll.
async function feelPulse() {
  if (isFeeling) return;
  isFeeling = true;
  if (!await isThere(kSilentSeconds)) await fail("");
  isFeeling = false;
}

async function takeReport() {
  const isFirst = !report;
  [report] = await Promise.all([read("/matriarch/report"), ownName ?? learnMembers()]);
  failures = 0;
  clockOffset = Date.parse(report.generated_at) - Date.now();
  show();
  if (isFirst) scrollToOpened();
  tellDialog(report);
  showBlockers(report);
  // The report itself says when the store is unreachable.
  if (report.store.ok) await showStore().then(() => warn(""), (error) => warn(`Configuration and timelines cannot be read: ${error.message}`));
  else warn("");
  plot().catch((error) => draw("plots-trouble", `The plots cannot be loaded: ${error.message}`));
}

async function look() {
  if (isLooking) {
    wantsAnother = true;
    return;
  }
  isLooking = true;
  clearTimeout(timer);
  await takeReport().catch((error) => fail(`: ${error.message}`));
  isLooking = false;
  timer = setTimeout(look, wantsAnother ? 200 : kBeat);
  wantsAnother = false;
}

addEventListener("hashchange", () => {
  if (!report) return;
  show();
  scrollToOpened();
});
addEventListener("visibilitychange", () => { if (!document.hidden) look(); });
setInterval(feelPulse, kPulse);
onEvent(look);
look();
