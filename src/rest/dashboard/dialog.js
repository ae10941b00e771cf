// The page's one dialog. A command shows first what it would do, as `--dry-run` and `what-if` say it.
import {byId, el} from "./dom.js";
import {Refused, command, read} from "./source.js";

export const field = (name, label, hint) => el("label", {}, label, el("input", {name, placeholder: hint, autocomplete: "off"}));

// `options` are pairs of a value and its text.
export const choice = (name, label, options, attributes) => el("label", {}, label, el("select", {name, ...attributes}, options.map(([value, text]) => el("option", {value}, text))));

const loginFields = () => [el("label", {}, "User", el("input", {name: "user", autocomplete: "username", autocapitalize: "off"})),
  el("label", {}, "Password", el("input", {name: "password", type: "password", autocomplete: "current-password"}))];
const typedLogin = ({elements}) => elements.user?.value ? `${elements.user.value}:${elements.password.value}` : null;

// Set when a command's response was lost: checks each new report for the command's outcome.
let watch = null;
export const tellDialog = (report) => watch?.(report);

function open(title, content, buttons, handlers) {
  const dialog = byId("dialog"), said = el("div", {class: "said", role: "status"});
  const form = el("form", handlers, el("h2", {id: "dialog-title"}, title), content, said,
    el("div", {class: "actions"}, buttons, el("button", {type: "button", click: () => dialog.close()}, "Close")));
  watch = null;
  dialog.replaceChildren(form);
  dialog.showModal();
  return {form, say: (colour, ...parts) => said.replaceChildren(el("div", {class: colour && `notice ${colour}`}, parts))};
}

// ---- commands ----

const orders = (result) => el("ul", {}, result.would_send.map((order) =>
  el("li", {}, el("code", {}, `${order.method} ${order.path} ${order.body ? JSON.stringify(order.body) : ""}`), ` to ${order.to}`)));

// A member that refuses has an `answer`; one that was not reached has an `error`.
function reasonOf(result) {
  const members = (result.members ?? []).filter((member) => !member.ok).map((member) => `${member.name}: ${member.error ?? member.answer}`);
  return [result.error, ...members].filter(Boolean).join("; ") || "the command failed";
}

// `state` is "done", "refused", "login" or "unknown". Only the node's own refusal proves that a command did not run.
async function outcomeOf(words, login) {
  try {
    const result = await command(words, login);
    return result.ok ? {state: "done", result} : {state: result.ok === null ? "unknown" : "refused", why: reasonOf(result)};
  } catch (error) {
    if (!(error instanceof Refused)) return {state: words.dry_run ? "refused" : "unknown", why: `there was no response (${error.message})`};
    if (error.status === 401) return {state: "login", why: login ? "Wrong user or password." : "Please log in."};
    return error.needsRole ? {state: "login", why: `Permission denied: ${error.message}.`} : {state: "refused", why: error.message};
  }
}

function askLogin(form) {
  const place = form.querySelector(".login"), isFirst = place.childElementCount === 0;
  if (isFirst) place.append(el("p", {}, "This command requires REST API credentials."), ...loginFields());
  form.elements.password.value = "";
  form.elements[form.elements.user.value ? "password" : "user"].focus();
}

function wordsOf(action, form) {
  const words = {...action.words};
  for (const name of ["candidate", "for", "reason"]) if (form.elements[name]?.value) words[name] = form.elements[name].value;
  return words;
}

// `changed` is called when the cluster may have changed.
export function openAction(action, changed) {
  const look = el("button", {type: "button", class: "main", click: () => run(true)}, "Preview");
  const sure = el("button", {type: "submit", class: action.danger ? "main danger" : "main", hidden: true}, action.title);
  const title = action.words.member ? `${action.title}: ${action.words.member}` : action.title;
  const {form, say} = open(title, [el("p", {}, action.effect), action.fields?.(), el("div", {class: "login"})], [look, sure], {
    submit: (event) => { event.preventDefault(); run(sure.hidden); },
    input: () => { sure.hidden = true; }});

  async function run(isDryRun) {
    if (look.disabled || look.hidden || !form.reportValidity()) return;
    const words = wordsOf(action, form);
    look.disabled = sure.disabled = true;
    say("", isDryRun ? "Preparing the preview" : "Running");
    const {state, why, result} = await outcomeOf({...words, dry_run: isDryRun}, typedLogin(form));
    look.disabled = sure.disabled = false;
    sure.hidden = !(isDryRun && state === "done");
    if (state === "login") {
      say(typedLogin(form) ? "down" : "", why);
      return askLogin(form);
    }
    if (state === "refused") return say("down", `Not done: ${why}`);
    if (isDryRun) {
      say("", "The command would send:", orders(result));
      return sure.focus();
    }
    look.hidden = true;
    if (state === "done") say("ok", "Done.");
    else say("warn", `The command may have run: ${why}. Check the cluster's state before you try again.`);
    if (state === "unknown" && form.isConnected) watch = (report) => action.isDone?.(report, words) && say("ok", "Done. The response was lost, but the cluster shows the change.");
    changed();
  }
}

// ---- others ----

// Which member would be the leader without this one, according to the real failover rules.
export async function openWhatIf(name) {
  const {say} = open(`If ${name} failed`);
  say("", "Evaluating the failover rules");
  try {
    const outlook = await read(`/matriarch/what-if?down=${encodeURIComponent(name)}`);
    say("", el("ul", {}, outlook.members.map((member) => el("li", {}, el("strong", {}, member.name), member.leads ? " would be the leader: " : ": ", member.says))), el("p", {}, outlook.writes));
  } catch (error) {
    say("down", error.message);
  }
}

// `isAdmin` tries a login, which is "USER:PASSWORD".
export function openAdminLogin(purpose, isAdmin) {
  async function submit(event) {
    event.preventDefault();
    say("", "Logging in");
    try {
      if (await isAdmin(typedLogin(form))) return byId("dialog").close();
      say("down", "Wrong user or password, or the user is not an admin.");
    } catch (error) {
      say("down", error.message);
    }
  }
  const {form, say} = open("Log in", [el("p", {}, purpose), loginFields()], el("button", {type: "submit", class: "main"}, "Log in"), {submit});
}
