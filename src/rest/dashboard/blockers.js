// The lock queues, from the document of `matriarch top --json`. The servers are asked only while a session waits.
import {byId, draw, el} from "./dom.js";
import {openAdminLogin} from "./dialog.js";
import {readTop, showsQueries} from "./source.js";
import {adviceOf} from "./summary.js";
import {duration} from "./words.js";

// Shorter waits are ordinary work, and would make the page jump.
const kShownAfterSeconds = 3, kDeepest = 4;

function nameOf({kind, name, pid}) {
  if (kind === "prepared") return `prepared transaction ${name ?? ""}`.trim();
  return kind === "server" ? `${name} ${pid}` : `session ${pid}`;
}

function doingOf({lock, state, state_seconds: seconds, transaction_seconds: age, kind}) {
  if (lock) return `has waited ${duration(lock.seconds)} for ${lock.mode}`;
  return kind === "prepared" ? `open for ${duration(age ?? seconds)}` : `${state} for ${duration(seconds)}`;
}

function sessionRow(session) {
  const who = ["user", "database", "application", "client"].filter((key) => session[key]).map((key) => `${key} ${session[key]}`);
  return el("li", {class: session.depth === 0 && "root", style: `margin-left: ${Math.min(session.depth, kDeepest)}rem`},
    el("span", {class: `badge ${session.depth === 0 ? "down" : ""}`}, session.depth === 0 ? "blocks" : "waits"), " ",
    el("strong", {}, nameOf(session)), ` ${doingOf(session)}`, el("div", {class: "quiet"}, who.join(", ")),
    session.query && el("code", {class: "query"}, session.query));
}

function queueOf(member, queue, i) {
  const unlisted = queue.roots + queue.waiting - queue.sessions.length, {next} = queue;
  return el("div", {class: "queue"},
    el("h3", {}, `On ${member}, ${queue.waiting === 1 ? "1 session has" : `${queue.waiting} sessions have`} waited for up to ${duration(queue.longest_wait_seconds)}`),
    el("ul", {}, queue.sessions.map(sessionRow), unlisted > 0 && el("li", {class: "quiet"}, `and ${unlisted} more`)),
    next.action && el("div", {}, "To unblock them, ", adviceOf({...next, host: next.host && member}, ["command", "sql"].includes(next.kind), `copy-queue-${member}-${i}`)));
}

async function isAdmin(login) {
  const top = await readTop(login);
  show(top);
  return showsQueries(top);
}

function show(top) {
  const queues = top.members.flatMap(({name, activity}) =>
    (activity?.lock_queues ?? []).filter((queue) => queue.longest_wait_seconds >= kShownAfterSeconds).map((queue, i) => queueOf(name, queue, i)));
  const logIn = () => openAdminLogin("Only an admin of the REST API sees the users, applications and queries of sessions.", isAdmin);
  byId("blockers").hidden = queues.length === 0;
  draw("queues", queues, queues.length > 0 && !showsQueries(top) && el("button", {type: "button", id: "show-queries", click: logIn}, "Log in to see the queries"));
}

let isAsking = false;

export async function showBlockers(report) {
  if (isAsking) return;
  const somebodyWaits = report.members.some((member) => member.load?.waiting_for_locks > 0) || report.because.some((cause) => cause.code === "lock_queue");
  if (!somebodyWaits) return show({members: []});
  isAsking = true;
  try {
    show(await readTop());
  } catch (error) {
    byId("blockers").hidden = false;
    draw("queues", el("p", {}, `Sessions are waiting for locks, but cannot be listed: ${error.message}`));
  }
  isAsking = false;
}
