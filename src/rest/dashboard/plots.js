// The last hour, from the series that each member keeps of itself.
import {byId, bytes, el, shape} from "./dom.js";

const kHour = 3600e3, kWidth = 360, kHeight = 80, kColours = 5;

// By member. What a member told stays when it is lost, or when its agent begins anew.
const known = new Map();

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
  return taken.length ? [{name: "write transactions", colour: "all", samples: taken.sort((a, b) => a.at - b.at)}] : [];
}

const kPlots = [
  {key: "lag", title: "Replay lag", leastTop: 2 ** 20, text: bytes},
  {key: "commits", title: "Commits", leastTop: 1, text: (rate) => `${Number(rate.toPrecision(3))}/s`, merge: commitsOfCluster},
  {key: "margin", title: "Lease margin", leastTop: 1, text: (seconds) => `${seconds.toFixed(1)} s`},
];

const follows = (sample, at) => sample !== undefined && at - sample.at < 2.5 * sample.step;

function figure({key, title, leastTop, text, merge = (lines) => lines}, changes, now, span) {
  const lines = merge([...known.keys()].sort()
    .map((name, i) => ({name, colour: i % kColours, samples: known.get(name).filter((sample) => sample[key] !== null && sample.at >= now - span)}))
    .filter((line) => line.samples.length > 0));
  const values = lines.flatMap((line) => line.samples.map((sample) => sample[key]));
  const top = Math.ceil(Math.max(leastTop, ...values));
  const x = (at) => (kWidth * (1 - (now - at) / span)).toFixed(1), y = (value) => (kHeight * (1 - value / top)).toFixed(1);
  // A sample is level for as long as it lasts. Where nothing was measured, the line has a gap.
  const path = (samples) => samples.map((sample, i) =>
    `${follows(samples[i - 1], sample.at) ? `H${x(sample.at)}V` : `M${x(sample.at)} `}${y(sample[key])}H${x(Math.min(sample.at + sample.step, samples[i + 1]?.at ?? now))}`).join("");
  const range = values.length ? `${text(Math.min(...values))} to ${text(Math.max(...values))}` : "not measured";
  return el("figure", {id: `plot-${key}`},
    el("figcaption", {}, el("strong", {}, title), el("span", {class: "quiet"}, range)),
    el("div", {class: "axis"}, text(top)),
    shape("svg", {viewBox: `0 0 ${kWidth} ${kHeight}`, preserveAspectRatio: "none", role: "img", "aria-label": `${title}: ${range}`},
      changes.map(({at}) => shape("path", {class: "mark", d: `M${x(at)} 0V${kHeight}`})),
      lines.map((line) => shape("path", {class: `colour-${line.colour}`, d: path(line.samples)}))),
    el("div", {class: "axis"}, el("span", {}, `${span / 60e3} min ago`), el("span", {}, "now")),
    el("div", {class: "legend"}, lines.map(({name, colour}) => el("span", {class: `colour-${colour}`}, name))));
}

// `timelines` is /history, which knows of promotions also when their member is lost.
export function showPlots(timelines, now) {
  const oldest = Math.min(now, ...[...known.values()].map((samples) => samples[0]?.at ?? now));
  const span = [kHour / 12, kHour / 4].find((length) => now - oldest <= length) ?? kHour;
  const changes = timelines.map(([, , , when, leader]) => ({at: Math.min(Date.parse(when), now), leader})).filter(({at}) => at >= now - span);
  byId("plots").replaceChildren(...kPlots.map((plot) => figure(plot, changes, now, span)));
  byId("marks").hidden = changes.length === 0;
  byId("marks").textContent = `New primary: ${changes.map(({at, leader}) => `${leader ?? "unknown"} at ${new Date(at).toLocaleTimeString()}`).join(", ")}`;
}
