// The commands that can work in the state that a report shows. `words` go to the node, with the values of `fields`.
// `isDone` tells from a later report that a command has worked, in case its answer is lost.
import {el} from "./dom.js";
import {choice, field} from "./dialog.js";
import {bytes} from "./words.js";

const noteFields = (ending) => () => [field("for", "For how long", `2h; empty: until ${ending}`), field("reason", "Why", "for the others who look")];
const isInMaintenance = (report, name) => report.because.some((cause) => cause.code === "maintenance" && cause.member === name);
const isSynchronous = (member) => ["sync_standby", "quorum_standby"].includes(member.role);
const leaderAnswers = (report) => report.members.some((member) => member.name === report.leader && member.live);

// The synchronous ones first, then the one that the rules prefer.
function candidatesOf(report) {
  const rank = (member) => 2 * isSynchronous(member) + (member.name === report.failover.best);
  return report.members.filter((member) => member.name !== report.leader && member.live && !member.tags.nofailover).sort((a, b) => rank(b) - rank(a));
}

function switchover(report, candidates) {
  const named = candidates.map(({name}) => [name, name]);
  return {title: "Switch over", words: {command: "switchover", leader: report.leader},
    fields: () => choice("candidate", "New primary", report.pause.on ? named : [["", "the best one"], ...named]),
    effect: `${report.leader} stops taking writes, hands over what is left of its WAL and becomes a standby. Open sessions end; writes wait until the new primary serves.`,
    isDone: (now, {candidate}) => now.leader && now.leader !== report.leader && now.verdict !== "down" && (candidate ?? now.leader) === now.leader};
}

// In a synchronous mode, a standby that may lack confirmed commits is never chosen for the operator.
function failover(report, candidates) {
  const lag = (member) => member.receive_lag_bytes ? `, ${bytes(member.receive_lag_bytes)} behind` : "";
  const options = candidates.map((member) => [member.name, `${member.name}: ${isSynchronous(member) ? "synchronous" : "asynchronous, may lack confirmed commits"}${lag(member)}`]);
  const mustChoose = report.synchronous_mode !== "off" && !isSynchronous(candidates[0]);
  return {title: "Fail over", words: {command: "failover"}, danger: true,
    fields: () => [choice("candidate", "New primary", mustChoose ? [["", "Choose one"], ...options] : options, {required: true}),
      mustChoose && el("p", {class: "notice"}, "No synchronous standby answers. Bring one back if you can.")],
    effect: "It leads although the last primary may have more: what it has not received is lost.",
    isDone: (now, {candidate}) => now.leader === candidate && now.verdict !== "down"};
}

const kResume = {title: "Resume", words: {command: "resume"}, effect: "Automatic failover is on again.", isDone: (now) => now.store.ok && !now.pause.on};
const kPause = {title: "Pause", words: {command: "pause"}, fields: noteFields("somebody resumes"), isDone: (now) => now.pause.on,
  effect: "Nobody is promoted, demoted or started until it is over. If the primary dies meanwhile, writes stop."};

// Every command begins by reading the store.
export function clusterActions(report) {
  if (!report.store.ok) return [];
  const candidates = candidatesOf(report), canMove = candidates.length > 0;
  return [canMove && leaderAnswers(report) && switchover(report, candidates), canMove && !report.leader && failover(report, candidates),
    report.pause.on ? kResume : kPause].filter(Boolean);
}

export const takesPart = (report, member) => report.store.ok && !member.lost && member.state !== "held";

export function memberActions(report, member) {
  if (!takesPart(report, member)) return [];
  const {name, live} = member, isLeader = name === report.leader, words = (command, more) => ({command, member: name, ...more});
  const maintenance = isInMaintenance(report, name)
    ? {title: "End maintenance", words: words("maintenance", {on: false}), effect: "It takes part again.", isDone: (now) => now.store.ok && !isInMaintenance(now, name)}
    : !isLeader && {title: "Begin maintenance", words: words("maintenance", {on: true}), fields: noteFields("it is ended"), isDone: (now) => isInMaintenance(now, name),
      effect: "It is not promoted, commits do not wait for it, and its stopped PostgreSQL stays stopped."};
  return [
    live && {title: "Restart PostgreSQL", words: words("restart"), danger: isLeader,
      effect: isLeader ? "The primary takes no writes until it is back. With a switchover first, writes wait for a moment only." : "Its sessions end; the others go on."},
    live && {title: "Reload", words: words("reload"), effect: "It reads its configuration file again."},
    maintenance,
    live && !isLeader && leaderAnswers(report) && {title: "Build anew", words: words("reinit"), danger: true, effect: "Its data is replaced by a new copy of the primary's."},
  ].filter(Boolean);
}
