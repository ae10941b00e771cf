// Elements from data. What members and users wrote becomes text, never markup.
const isShown = (child) => child !== null && child !== undefined && child !== false && child !== "";
const nodesOf = (children) => [children].flat(9).filter(isShown).map((child) => child instanceof Node ? child : new Text(child));

export function el(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === null || value === false) continue;
    if (typeof value === "function") element[`on${name}`] = value;
    else if (name === "style") element.style.cssText = value;  // our policy forbids the attribute
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...nodesOf(children));
  return element;
}

export const byId = (id) => document.getElementById(id);

// The attribute `open` is left alone, because the reader decides what is expanded.
function update(node, wanted) {
  if (node instanceof Text) {
    if (node.data !== wanted.data) node.data = wanted.data;
    return;
  }
  for (const name of new Set([...node.getAttributeNames(), ...wanted.getAttributeNames()])) {
    const value = wanted.getAttribute(name);
    if (name === "open" || value === node.getAttribute(name)) continue;
    if (value === null) node.removeAttribute(name);
    else if (name === "style") node.style.cssText = value;
    else node.setAttribute(name, value);
  }
  node.onclick = wanted.onclick;
  fill(node, [...wanted.childNodes]);
}

function fill(place, wanted) {
  const unused = new Set(place.childNodes);
  const nodes = wanted.map((node) => {
    const twin = [...unused].find((old) => old.nodeName === node.nodeName && old.id === node.id);
    if (!unused.delete(twin)) return node;
    update(twin, node);
    return twin;
  });
  for (const node of unused) node.remove();
  nodes.forEach((node, i) => { if (place.childNodes[i] !== node) place.insertBefore(node, place.childNodes[i] ?? null); });
}

// Changes the page only where it differs. An element with the same tag and id stays, and so do the focus, a selection
// and a click that has begun on it. Buttons that do different things therefore need different ids.
export const draw = (id, ...children) => fill(byId(id), nodesOf(children));

// A page that came by plain HTTP has no navigator.clipboard.
async function copy(code) {
  try {
    await navigator.clipboard.writeText(code.textContent);
    return true;
  } catch {
    getSelection().selectAllChildren(code);
    return document.execCommand("copy");
  }
}

const copied = new Map();  // by the button's id: what it says for a moment

export function copyable(text, id) {
  async function click({currentTarget: button}) {
    button.textContent = await copy(button.previousSibling) ? "Copied" : "Press Ctrl-C";
    copied.set(id, button.textContent);
    setTimeout(() => {
      copied.delete(id);
      button.textContent = "Copy";
    }, 2000);
  }
  return el("div", {class: "copyable"}, el("code", {}, text), el("button", {type: "button", id, "aria-live": "polite", click}, copied.get(id) ?? "Copy"));
}
