// Sizes, times and findings as an operator reads them.
import {el} from "./dom.js";

export function bytes(count) {
  if (count === null || count === undefined) return "unknown";
  const units = ["B", "kB", "MB", "GB", "TB"];
  let unit = 0;
  for (; count >= 1024 && unit < units.length - 1; ++unit) count /= 1024;
  return `${unit ? count.toFixed(1) : Math.round(count)} ${units[unit]}`;
}

export const duration = (seconds) => seconds < 120 ? `${seconds} s` : seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;

// The one time format, as in the commands' output: "2030-03-04 10:52:27 UTC".
export const timeText = (at) => `${new Date(at).toISOString().slice(0, 19).replace("T", " ")} UTC`;

export const moment = (iso) => Number.isNaN(Date.parse(iso)) ? iso : el("time", {datetime: iso, title: `Your time: ${new Date(iso).toLocaleString()}`}, timeText(iso));

export const plain = (kind) => kind.replaceAll("_", " ");

export const asSentence = (text) => `${text[0].toUpperCase()}${text.slice(1)}.`;

export const findingText = ({member, text}) => member ? `${member} ${text}` : text;
