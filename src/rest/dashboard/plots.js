// The last hour, from the series that each member keeps of itself. Dygraphs draws it.
import {byId, el} from "./dom.js";
import {bytes, timeText} from "./words.js";

const kHour = 3600e3, kColours = ["#2b87c8", "#cc7a00", "#a868c9", "#1a9c8c", "#d1608f", "#7d8a86"], kColoursOfMembers = 5, kColourOfCluster = 5;

// By member. A member's samples are kept when that member becomes unreachable.
const known = new Map();

// By member. Colours are assigned to all members by name, not only to those that have a line, so that a member has the
// same colour in every plot and on every member's page, even while another member is down.
const colours = new Map();

function dealColours(members) {
  for (const name of [...members.toSorted(), ...known.keys()]) if (!colours.has(name)) colours.set(name, colours.size % kColoursOfMembers);
}

export function takeSeries(ofAll, now) {
  for (const [name, {step, samples, age: waited = 0}] of Object.entries(ofAll)) {
    const fresh = samples.map(([age, lag, commits, margin]) => ({at: now - (age + waited) * 1000, step: step * 1000, lag, commits, margin}));
    const earlier = (known.get(name) ?? []).filter((sample) => sample.at > now - kHour && sample.at + sample.step / 2 < (fresh[0]?.at ?? now));
    known.set(name, [...earlier, ...fresh]);
  }
}

// The primary's count where it is known. Else that of the standby that was least behind: it replayed the same commits.
function commitsOfCluster(lines) {
  const taken = [];
  for (const sample of lines.flatMap((line) => line.samples).sort((a, b) => (a.lag ?? -1) - (b.lag ?? -1))) {
    if (!taken.some((other) => Math.abs(other.at - sample.at) < 0.9 * sample.step)) taken.push(sample);
  }
  return taken.length ? [{name: "write transactions", colour: kColourOfCluster, samples: taken.sort((a, b) => a.at - b.at)}] : [];
}

const kPlots = [
  {key: "lag", title: "Replay lag", leastTop: 2 ** 20, text: bytes, axis: {labelsKMG2: true}},
  {key: "commits", title: "Commits", leastTop: 1, text: (rate) => `${Number(rate.toPrecision(3))}/s`, merge: commitsOfCluster},
  {key: "margin", title: "Lease margin", leastTop: 1, text: (seconds) => `${seconds.toFixed(1)} s`},
];

// A sample is level until the next. Where nothing was measured for long, the line has a gap.
function valueAt(samples, key, at) {
  const sample = samples.findLast((one) => one.at <= at);
  return sample && at - sample.at < 2.5 * sample.step ? sample[key] : NaN;
}

// The members' samples begin at different moments, and the plot wants one row for all.
function rowsOf(lines, key, now, span) {
  const step = span / 300;
  const rowAt = (at) => [new Date(at), ...lines.map(({samples}) => {
    const within = samples.filter((sample) => sample.at > at - step && sample.at <= at).map((sample) => sample[key]);
    return within.length ? Math[key === "margin" ? "min" : "max"](...within) : valueAt(samples, key, at);
  })];
  return Array.from({length: 301}, (_, i) => rowAt(now - span + i * step));
}

// Dygraphs is loaded late, because the first view of the page does not need it.
let library = null;
const loadLibrary = () => library ??= new Promise((loaded, failed) => document.head.append(el("script", {
  src: "/dashboard/dygraph.min.js", load: loaded, error: () => { library = null; failed(new Error("the plotting library did not load")); }})));

const figures = new Map();

function figureOf({key, title}) {
  if (figures.has(key) && figures.get(key).place.isConnected) return figures.get(key);
  const parts = {range: el("span", {class: "quiet"}), place: el("div", {class: "plot", role: "img"}), legend: el("div", {class: "legend"}), pointed: el("div", {class: "pointed quiet"})};
  byId("plots").append(el("figure", {id: `plot-${key}`}, el("figcaption", {}, el("strong", {}, title), parts.range), parts.place, parts.legend, parts.pointed));
  return figures.set(key, parts).get(key);
}

function drawMarks(changes, canvas, area, graph) {
  canvas.save();
  canvas.strokeStyle = getComputedStyle(document.body).getPropertyValue("--bad");
  canvas.setLineDash([3, 4]);
  canvas.beginPath();
  for (const {at} of changes) {
    canvas.moveTo(graph.toDomXCoord(at), area.y);
    canvas.lineTo(graph.toDomXCoord(at), area.y + area.h);
  }
  canvas.stroke();
  canvas.restore();
}

// Dygraphs writes its labels as markup, so it gets numbers alone, and never a member's name.
function drawPlot(plot, changes, now, span) {
  const {key, title, leastTop, text, axis, merge = (lines) => lines} = plot, figure = figureOf(plot);
  const lines = merge([...known.keys()].sort()
    .map((name) => ({name, colour: colours.get(name), samples: known.get(name).filter((sample) => sample[key] !== null && sample.at >= now - span)}))
    .filter((line) => line.samples.length > 0));
  const values = lines.flatMap((line) => line.samples.map((sample) => sample[key]));
  const drawn = lines.length ? lines : [{colour: 0, samples: []}], rows = rowsOf(drawn, key, now, span);
  const range = values.length ? `${text(Math.min(...values))} to ${text(Math.max(...values))}` : "not measured";
  figure.range.textContent = range;
  figure.place.setAttribute("aria-label", `${title}: ${range}`);
  figure.legend.replaceChildren(...lines.map(({name, colour}) => el("span", {class: `colour-${colour}`}, name)));
  const pointedAt = (row) => `${timeText(row[0])}: ${lines.flatMap(({name}, i) => Number.isNaN(row[i + 1]) ? [] : `${name} ${text(row[i + 1])}`).join(", ") || "not measured"}`;
  const options = {
    labels: ["time", ...drawn.map((line, i) => `${i}`)], colors: drawn.map((line) => kColours[line.colour]),
    valueRange: [0, 1.1 * Math.max(leastTop, ...values)], dateWindow: [now - span, now],
    stepPlot: true, strokeWidth: 2, drawGapEdgePoints: true, labelsUTC: true, interactionModel: {}, axisLabelFontSize: 12,
    gridLineColor: "#88888888", axisLineColor: "#888888",
    axes: {x: {pixelsPerLabel: 50, axisLabelFormatter: (at) => timeText(at).slice(11, 16)},
      y: {...axis, pixelsPerLabel: 26, axisLabelWidth: 54, axisLabelFormatter: (value) => text(value)}},
    underlayCallback: (...place) => drawMarks(changes, ...place),
    highlightCallback: (event, at, points, row) => { figure.pointed.textContent = pointedAt(rows[row]); },
    unhighlightCallback: () => { figure.pointed.textContent = ""; },
  };
  if (figure.graph) figure.graph.updateOptions({...options, file: rows});
  else figure.graph = new Dygraph(figure.place, rows, options);
}

// `timelines` is /history, which lists a promotion even if the promoted member is down.
export async function showPlots(members, timelines, now) {
  dealColours(members);
  await loadLibrary();
  Dygraph.PLUGINS = Dygraph.PLUGINS.filter((plugin) => plugin !== Dygraph.Plugins.Legend);  // our policy forbids its inline styles
  const oldest = Math.min(now, ...[...known.values()].map((samples) => samples[0]?.at ?? now));
  const span = [kHour / 12, kHour / 4].find((length) => now - oldest <= length) ?? kHour;
  const changes = timelines.map(([, , , when, leader]) => ({at: Math.min(Date.parse(when), now), leader})).filter(({at}) => at >= now - span);
  kPlots.forEach(figureOf);  // all have their width before the first is drawn
  for (const plot of kPlots) drawPlot(plot, changes, now, span);
  byId("marks").hidden = changes.length === 0;
  byId("marks").textContent = `New primary: ${changes.map(({at, leader}) => `${leader ?? "unknown"} at ${timeText(at)}`).join(", ")}`;
}
