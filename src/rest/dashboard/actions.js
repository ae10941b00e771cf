// The commands of the operator. Each shows first what it would do, as `--dry-run` and `what-if` say it.
import {byId, el} from "./dom.js";
import {Refused, command, read, useLogin} from "./source.js";

const others = (report) => report.members.filter((member) => member.name !== report.leader && !member.lost).map((member) => member.name);

function choice(name, label, values) {
  return el("label", {}, label, el("select", {name}, values.map((value) => el("option", {value}, value || "the best one"))));
}
const field = (name, label, hint) => el("label", {}, label, el("input", {name, placeholder: hint, autocomplete: "off"}));

export function clusterActions(report) {
  const leads = Boolean(report.leader);
  const actions = report.pause.on
    ? [{title: "Resume", words: {command: "resume"}, effect: "Automatic failover is on again."}]
    : [{title: "Pause", words: {command: "pause"}, fields: () => [field("for", "For how long", "2h; empty: until somebody resumes"), field("reason", "Why", "for the others who look")],
        effect: "Nobody is promoted, demoted or started until it is over. If the primary dies meanwhile, writes stop."}];
  if (others(report).length === 0) return actions;
  actions.unshift(leads
    ? {title: "Switch over", words: {command: "switchover", leader: report.leader}, fields: () => choice("candidate", "New primary", ["", ...others(report)]),
       effect: `${report.leader} stops taking writes, hands over what is left of its WAL and becomes a standby. Open sessions end; writes wait until the new primary serves.`}
    : {title: "Fail over", words: {command: "failover"}, danger: true, fields: () => choice("candidate", "New primary", others(report)),
       effect: `It leads although the last primary may have more: what it has not received is lost.`});
  return actions;
}

export function memberActions(report, member) {
  const isLeader = member.name === report.leader, words = (name, more) => ({command: name, member: member.name, ...more});
  const actions = [
    {title: "Restart PostgreSQL", words: words("restart"), danger: isLeader,
     effect: isLeader ? "The primary takes no writes until it is back. With a switchover first, writes wait for a moment only." : "Its sessions end; the others go on."},
    {title: "Reload", words: words("reload"), effect: "It reads its configuration file again."},
  ];
  if (isLeader) return actions;
  return [...actions,
    {title: "Begin maintenance", words: words("maintenance", {on: true}), fields: () => [field("for", "For how long", "2h; empty: until it is ended"), field("reason", "Why", "for the others who look")],
     effect: "It is not promoted, commits do not wait for it, and its stopped PostgreSQL stays stopped."},
    {title: "End maintenance", words: words("maintenance", {on: false}), effect: "It takes part again."},
    {title: "Build anew", words: words("reinit"), danger: true, effect: "Its data is replaced by a new copy of the primary's."}];
}

// ---- the dialog ----

const orders = (result) => (result.would_send ?? []).map((order) => el("li", {}, el("code", {}, `${order.method} ${order.path} ${order.body ? JSON.stringify(order.body) : ""}`), ` to ${order.to}`));

function failure(result) {
  if (result.ok) return null;
  const members = (result.members ?? []).filter((member) => member.error).map((member) => `${member.name ?? member.member}: ${member.error}`);
  return result.error || members.join("; ") || "it did not succeed";
}

function askLogin(form, again) {
  const place = form.querySelector(".login");
  if (place.childElementCount === 0) {
    place.append(el("p", {}, "This needs the login of the REST API."), field("user", "User"), el("label", {}, "Password", el("input", {name: "password", type: "password", autocomplete: "current-password"})));
    form.elements.user.focus();
  } else if (again) {
    form.elements.password.focus();
  }
}

function wordsOf(action, form) {
  const words = {...action.words};
  for (const name of ["candidate", "for", "reason"]) if (form.elements[name]?.value) words[name] = form.elements[name].value;
  if (form.elements.user?.value) useLogin(form.elements.user.value, form.elements.password.value);
  return words;
}

async function step(action, form, isDryRun) {
  const said = form.querySelector(".said"), buttons = [...form.querySelectorAll("button.main")];
  buttons.forEach((button) => { button.disabled = true; });
  said.replaceChildren(isDryRun ? "Looking at what it would do" : "Working");
  try {
    const result = await command({...wordsOf(action, form), dry_run: isDryRun});
    const wrong = failure(result);
    if (isDryRun && !wrong) said.replaceChildren("It would send:", el("ul", {}, orders(result)));
    else said.replaceChildren(wrong ? `Not done: ${wrong}` : "Done.");
    return !wrong;
  } catch (error) {
    if (error instanceof Refused && (error.status === 401 || error.needsRole)) askLogin(form, true);
    said.replaceChildren(error instanceof Refused && error.status === 401 ? "Please log in." : `Not done: ${error.message}`);
    return false;
  } finally {
    buttons.forEach((button) => { button.disabled = false; });
  }
}

export function openAction(action, done) {
  const dialog = byId("dialog");
  const sure = el("button", {type: "submit", class: action.danger ? "main danger" : "main", hidden: true}, action.title);
  const look = el("button", {type: "button", class: "main", click: async () => { sure.hidden = !(await step(action, form, true)); if (!sure.hidden) sure.focus(); }}, "Show what it would do");
  const form = el("form", {submit: async (event) => {
    event.preventDefault();
    if (sure.hidden) return look.click();
    if (await step(action, form, false)) { sure.hidden = look.hidden = true; done(); }
  }, input: () => { sure.hidden = true; }},
    el("h2", {id: "dialog-title"}, action.words.member ? `${action.title}: ${action.words.member}` : action.title), el("p", {}, action.effect), action.fields?.(),
    el("div", {class: "login"}), el("div", {class: "said", role: "status"}),
    el("div", {class: "actions"}, look, sure, el("button", {type: "button", click: () => dialog.close()}, "Close")));
  dialog.replaceChildren(form);
  dialog.showModal();
}

// Who would lead without this member, by the rules that decide in earnest.
export async function openWhatIf(name) {
  const dialog = byId("dialog"), said = el("div", {role: "status"}, "Asking the rules");
  dialog.replaceChildren(el("h2", {id: "dialog-title"}, `If ${name} were lost`), said, el("div", {class: "actions"}, el("button", {type: "button", click: () => dialog.close()}, "Close")));
  dialog.showModal();
  try {
    const outlook = await read(`/matriarch/what-if?down=${encodeURIComponent(name)}`);
    said.replaceChildren(el("ul", {}, outlook.members.map((member) => el("li", {}, el("strong", {}, member.name), member.leads ? " leads: " : ": ", member.says))), el("p", {}, outlook.writes));
  } catch (error) {
    said.replaceChildren(error.message);
  }
}
