// Talks to the node that this page came from.
let login = null;

export class Refused extends Error {
  constructor(status, text, needsRole = false) {
    super(text || `the node answered ${status}`);
    this.status = status;
    this.needsRole = needsRole;
  }
}

async function call(path, options, seconds) {
  const response = await fetch(path, {credentials: "omit", cache: "no-store", signal: AbortSignal.timeout(seconds * 1000), ...options});
  const text = await response.text();
  if (!response.ok) throw new Refused(response.status, text.startsWith("<") ? "" : text, response.headers.has("X-Matriarch-Needs-Role"));
  return JSON.parse(text);
}

export const read = (path) => call(path, {}, 12);

// A report may take long because of other members. This file comes at once for as long as the node is there.
export async function isThere(seconds) {
  const asked = fetch("/dashboard/icon.svg", {credentials: "omit", cache: "no-store", signal: AbortSignal.timeout(seconds * 1000)});
  return asked.then((response) => response.ok, () => false);
}

// Runs a command of the operator; its result is the document that `--json` prints.
export function command(words) {
  const headers = {"Content-Type": "application/json"};
  if (login) headers.Authorization = `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(login)))}`;
  return call("/matriarch/commands", {method: "POST", headers, body: JSON.stringify(words)}, 620);
}

export function useLogin(user, password) {
  login = `${user}:${password}`;
}

// Something happened here: look at once instead of at the next beat. The browser connects again by itself.
export async function onEvent(look) {
  const known = await read("/matriarch/events?last=1").catch(() => []);
  const events = new EventSource(`/matriarch/events?follow&after=${known.at(-1)?.id ?? 0}`);
  for (const kind of ["promoted", "demoted", "postgres_died", "copied", "protected", "unprotected", "api_request"]) events.addEventListener(kind, look);
}

// Another member's page shows the same cluster. Whether it is there can be asked without reading what it says.
export async function moveOn(members) {
  for (const member of members) {
    const place = new URL("/dashboard", member.api_url);
    if (place.origin === location.origin) continue;
    try {
      await fetch(new URL("/liveness", place), {mode: "no-cors", credentials: "omit", signal: AbortSignal.timeout(2000)});
      location.replace(`${place}${location.hash}`);
      return true;
    } catch {
      // neither: the next one
    }
  }
  return false;
}
