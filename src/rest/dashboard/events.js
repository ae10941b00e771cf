// What happened, newest first.
import {draw, el} from "./dom.js";
import {moment} from "./words.js";

const kPhases = ["fence", "grace", "election", "promotion"], kPhasesOfTakeover = ["seal", "grace", "cut", "votes", "store", "promotion"];

// The labels for the event's timing fields.
const kPhaseNames = {seal: "silence", grace: "grace period", cut: "fencing", fence: "fence command", votes: "comparing"};

const kLongestHandover = 15 * 60e3;

const sumOf = (phases) => phases.reduce((sum, [, length]) => sum + length, 0);

// The new primary counts from the moment when the lease was free. If the old one gave it up, its own event tells when
// that began, though by another clock.
function timeToStepDown(event, events, counted) {
  if (event.details.replaces === event.member) return null;  // it may have been down for long before
  const before = events.slice(0, events.indexOf(event));
  const last = before.findLast(({member, kind}) => member === event.details.replaces && ["stepping_down", "promoted", "leading"].includes(kind));
  const length = last?.kind === "stepping_down" ? Date.parse(event.at) - Date.parse(last.at) - counted : -1;
  return length >= 0 && length < kLongestHandover ? length : null;
}

// `isWhole`: the phases begin with the old primary's last sign of life. `events` are the oldest first.
function timingOf(event, events) {
  const isTakeover = event.details.because === "take-over";
  const phases = (isTakeover ? kPhasesOfTakeover : kPhases).map((name) => [kPhaseNames[name] ?? name, event.details[`${name}_ms`]]).filter(([, length]) => length >= 0);
  if (isTakeover || "fence_ms" in event.details) return {phases, isWhole: true};
  const stepDown = timeToStepDown(event, events, sumOf(phases));
  return stepDown === null ? {phases, isWhole: false} : {phases: [["stepping down", stepDown], ...phases], isWhole: true};
}

// All bars share one scale, so that failovers can be compared.
function bar({phases, isWhole}, longest) {
  const total = `${(sumOf(phases) / 1000).toFixed(1)} s ${isWhole ? "in total" : "after the old lease had expired"}`;
  return el("details", {}, el("summary", {class: "quiet"}, `Took ${total}`),
    el("div", {class: "phases"}, phases.map(([, length], i) => el("span", {class: `colour-${i % 5}`, style: `width: ${100 * length / longest}%`}))),
    el("div", {class: "legend"}, phases.map(([name, length], i) => el("span", {class: `colour-${i % 5}`}, `${name} ${length} ms`))));
}

const changesConfiguration = (event) => ["config_changed", "config_edited"].includes(event.kind) || (event.kind === "api_request" && /^(PATCH|PUT) \/config/.test(event.details.request ?? ""));
const listOf = (event) => changesConfiguration(event) ? "config-changes" : event.kind === "api_request" ? "requests" : "events";

export function showEvents({events}) {
  const timings = new Map(events.filter((event) => "promotion_ms" in event.details).map((event) => [event, timingOf(event, events)]));
  const longest = Math.max(1, ...[...timings.values()].map(({phases}) => sumOf(phases)));
  const row = (event) => el("li", {id: `${event.kind}-${event.member}-${event.at}`},
    moment(event.at), el("span", {class: `badge ${event.severity}`}, event.severity), el("strong", {}, event.member),
    el("div", {class: "sentence"}, event.text, timings.has(event) && bar(timings.get(event), longest)));
  for (const list of ["events", "requests", "config-changes"]) {
    const rows = events.filter((event) => listOf(event) === list).reverse().map(row);
    draw(list, rows.length ? rows : el("li", {class: "quiet"}, "No recent entries."));
  }
}
