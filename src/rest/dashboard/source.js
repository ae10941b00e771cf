// Talks to the node that this page came from.
let login = null;

// The node itself has rejected the request.
export class Refused extends Error {
  constructor(status, text, needsRole = false) {
    super(text || `the node answered ${status}`);
    this.status = status;
    this.needsRole = needsRole;
  }
}

// A proxy returns these statuses when it has lost the node's response.
const kOfGateways = [502, 504];

async function call(path, options, seconds) {
  const response = await fetch(path, {credentials: "omit", cache: "no-store", signal: AbortSignal.timeout(seconds * 1000), ...options});
  const text = await response.text();
  if (kOfGateways.includes(response.status)) throw new Error(`a proxy answered ${response.status}`);
  if (!response.ok) throw new Refused(response.status, text.startsWith("<") ? "" : text, response.headers.has("X-Matriarch-Needs-Role"));
  return JSON.parse(text);
}

export const read = (path) => call(path, {}, 12);

const headersOf = (pair) => pair ? {Authorization: `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(pair)))}`} : {};

// Runs a command of the operator; its result is the document that `--json` prints. A login that was typed is kept,
// unless it proves wrong.
export async function command(words, typed) {
  login = typed ?? login;
  try {
    return await call("/matriarch/commands", {method: "POST", headers: {"Content-Type": "application/json", ...headersOf(login)}, body: JSON.stringify(words)}, 620);
  } catch (error) {
    if (error.status === 401) login = null;
    throw error;
  }
}

// What `matriarch top --json` prints. A login that was typed is kept if it gives access to the query texts.
export async function readTop(typed) {
  const top = await call("/matriarch/top", {headers: headersOf(typed ?? login)}, 20);
  if (typed && showsQueries(top)) login = typed;
  return top;
}

export const showsQueries = (top) => top.members.some((member) => member.activity?.shows_queries);

// A report may take long because of other members. This file is served at once as long as the node is up.
export async function isThere(seconds) {
  const asked = fetch("/dashboard/icon.svg", {credentials: "omit", cache: "no-store", signal: AbortSignal.timeout(seconds * 1000)});
  return asked.then((response) => response.ok, () => false);
}

// Polls at once when this node reports an event, instead of at the next interval. The browser reconnects automatically.
export async function onEvent(look) {
  const known = await read("/matriarch/events?last=1").catch(() => []);
  const events = new EventSource(`/matriarch/events?follow&after=${known.at(-1)?.id ?? 0}`);
  for (const kind of ["promoted", "demoted", "postgres_died", "copied", "protected", "unprotected", "config_changed", "api_request"]) events.addEventListener(kind, look);
}

// Another member's page shows the same cluster. A no-cors request shows that the member is up, without reading its response.
export async function moveOn(apis) {
  for (const api of apis.filter((url) => URL.canParse(url))) {
    const place = new URL("/dashboard", api);
    if (place.origin === location.origin) continue;
    const answers = await fetch(new URL("/liveness", place), {mode: "no-cors", credentials: "omit", signal: AbortSignal.timeout(2000)}).then(() => true, () => false);
    if (answers) return location.replace(`${place}${location.hash}`);
  }
}
