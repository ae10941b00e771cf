// The commands that can work in the state that a report shows. `words` go to the node, with the values of `fields`.
// `isDone` tells from a later report that a command has worked, in case its answer is lost.
import {el} from "./dom.js";
import {choice, field} from "./dialog.js";
import {bytes} from "./words.js";

const noteFields = (ending) => () => [field("for", "Duration", `such as 2h (default: until ${ending})`), field("reason", "Reason", "shown to other operators")];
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
    fields: () => choice("candidate", "New primary", report.pause.on ? named : [["", "the best candidate"], ...named]),
    effect: `${report.leader} stops accepting writes, sends its remaining WAL and becomes a standby. Open sessions are terminated, and writes resume once the new primary is promoted.`,
    isDone: (now, {candidate}) => now.leader && now.leader !== report.leader && now.verdict !== "down" && (candidate ?? now.leader) === now.leader};
}

// In a synchronous mode, a standby that may lack acknowledged commits is never preselected.
function failover(report, candidates) {
  const lag = (member) => member.receive_lag_bytes ? `, ${bytes(member.receive_lag_bytes)} behind` : "";
  const options = candidates.map((member) => [member.name, `${member.name}: ${isSynchronous(member) ? "synchronous" : "asynchronous, may lack acknowledged commits"}${lag(member)}`]);
  const mustChoose = report.synchronous_mode !== "off" && !isSynchronous(candidates[0]);
  return {title: "Fail over", words: {command: "failover"}, danger: true,
    fields: () => [choice("candidate", "New primary", mustChoose ? [["", "Choose one"], ...options] : options, {required: true}),
      mustChoose && el("p", {class: "notice"}, "No synchronous standby is reachable. Restore one to service first if you can.")],
    effect: "The standby is promoted even if the last primary has more WAL. Commits that the standby has not received are lost.",
    isDone: (now, {candidate}) => now.leader === candidate && now.verdict !== "down"};
}

const kResume = {title: "Resume", words: {command: "resume"}, effect: "Automatic failover is turned on again.", isDone: (now) => now.store.ok && !now.pause.on};
const kPause = {title: "Pause", words: {command: "pause"}, fields: noteFields("resumed"), isDone: (now) => now.pause.on,
  effect: "No member is promoted, demoted or started until the pause ends. If the primary fails meanwhile, writes stop."};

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
    ? {title: "End maintenance", words: words("maintenance", {on: false}), effect: "Matriarch manages the member again.", isDone: (now) => now.store.ok && !isInMaintenance(now, name)}
    : !isLeader && {title: "Begin maintenance", words: words("maintenance", {on: true}), fields: noteFields("ended"), isDone: (now) => isInMaintenance(now, name),
      effect: "The member is not promoted, commits do not wait for it, and its PostgreSQL is not restarted if it stops."};
  return [
    live && {title: "Restart PostgreSQL", words: words("restart"), danger: isLeader,
      effect: isLeader ? "The cluster accepts no writes until the primary has restarted. Switch over first to shorten the interruption." : "The sessions on this member are terminated. Other members are not restarted."},
    live && {title: "Reload", words: words("reload"), effect: "The member rereads its configuration file."},
    maintenance,
    live && !isLeader && leaderAnswers(report) && {title: "Reinitialize", words: words("reinit"), danger: true, effect: "The member's data is replaced by a new base backup."},
  ].filter(Boolean);
}
