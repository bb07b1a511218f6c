/* The texts and tables on the page of a model, as HTML. */

import { failuresText, limitsText, safely, shown, withUnit } from "./numbers.js";
import { scaled } from "./results.js";

/** @import {ChartSpec} from "./chart.js" */
/** @import {Estimate} from "./core.js" */
/** @import {Entry, EntryColumn} from "./entry.js" */
/** @import {Gallery} from "./gallery.js" */
/** @typedef {ChartSpec & {y: EntryColumn, here: number}} MarkedSpec */

const LESSONS_UNFOLDED = 6;
/** The smallest failed share that gets a sentence below a table, as in omitted.py. */
const NOTABLE_SHARE = 0.05;
const WHY_OPEN = "An upper limit is missing where the runs show too little of the tail. More runs help.";

/** @type {(column: EntryColumn, value: number, digits?: number) => string} A value in display units. */
export const valueText = ({ unit = "" }, value, digits = 3) =>
  Number.isNaN(value) ? "no value" : withUnit(shown(value, digits), unit);

/**
 * Convert a description to HTML, with the names between backticks as <code>.
 * @type {(text: string) => string}
 */
export const proseHtml = (text) => safely(text).replace(/`([^`]+)`/g, "<code>$1</code>");

/** @type {(column: EntryColumn) => string} */
export const bareLabel = ({ label, unit }) => (unit ? label.replace(` (${unit})`, "") : label);

/** @type {(column: EntryColumn, estimate: Estimate, digits?: number) => string} */
const intervalText = ({ extreme }, estimate, digits) =>
  extreme && estimate.low < estimate.high ? `the ${extreme} value seen` : limitsText(estimate, digits);

/**
 * Return the line that states the result at the current setting. A preview passes a `remark`, which replaces
 * the interval.
 * @type {(column: EntryColumn, estimate: Estimate, remark?: string) => string}
 */
export function readingHtml(column, estimate, remark) {
  const displayed = scaled(estimate, column.factor);
  const limits = intervalText(column, displayed, 3);
  const interval = limits && !column.extreme ? `95 % interval: ${limits}` : limits;
  return (
    `${safely(bareLabel(column))} at this setting: <b>${safely(valueText(column, displayed.mean))}</b> ` +
    `<span class="dl-quiet">${remark ?? interval}</span>` +
    (estimate.note ? ` <span class="dl-bad">${safely(estimate.note)}</span>` : "")
  );
}

/**
 * Return the chart with a task's goal and the value at the current setting added. If `graded`, the value is
 * the result of grading and is always drawn: in a chart of its own if the setting is not on the axis.
 * @param {MarkedSpec} spec
 * @param {number | undefined} value in SI units
 * @param {{sign: string, limit: number} | undefined} goal
 * @param {boolean} graded
 * @returns {MarkedSpec}
 */
export function markedChart(spec, value, goal, graded) {
  const { y, here, curves } = spec;
  const xs = curves[0].points.map(({ x }) => x);
  const mean = (value ?? NaN) * y.factor;
  const isLog = spec.x.log && Math.min(...xs) > 0;
  const limit = (goal?.limit ?? NaN) * y.factor;
  const words = `goal: ${goal?.sign === "<=" ? "at most" : "at least"} ${valueText(y, limit, 4)}`;
  const marked = { ...spec, goal: goal && { sign: goal.sign, limit, label: words } };
  const label = graded ? `measured: ${valueText(y, mean, 4)}` : valueText(y, mean);
  const measured = { x: here, value: mean, label };
  if (graded && !Number.isFinite(here)) {
    const alone = [{ name: "graded", points: [{ x: 0, mean }] }];
    const x = { label: "", categories: ["your setting"] };
    return { ...marked, x, curves: alone, measured: { ...measured, x: 0 } };
  }
  const [at, low, high] = [here, Math.min(...xs), Math.max(...xs)].map((v) => (isLog ? Math.log(v) : v));
  // A mark far outside the curve's range would squeeze the curve, so it is omitted.
  const isNear = Math.abs(at - (low + high) / 2) <= 1.5 * (high - low);
  return graded || isNear ? { ...marked, measured } : marked;
}

/**
 * For a column whose numbers encode names, return the name if all runs have the same value.
 * @type {(names: string[], merged: Estimate) => string}
 */
const nameOfCode = (names, { mean }) => names[mean] ?? "differs between runs";

/**
 * Return the table of all metrics. `remark` marks a preview, and `notes` appear below the table.
 * @type {(columns: EntryColumn[], row: Estimate[], remark?: string, notes?: string[]) => string}
 */
export function numbersHtml(columns, row, remark, notes) {
  const rows = columns.map(({ label, factor, names, extreme }, k) => {
    const { mean, low, high, theory } = scaled(row[k], factor);
    // If all runs agree, the interval is informative only for a percentage.
    const agree = row[k].agree && !extreme && columns[k].unit !== "%";
    const limits = agree ? "all runs agree" : intervalText(columns[k], { mean, low, high, theory });
    const interval = names || remark ? "" : limits;
    const exact = Number.isNaN(theory) ? "" : shown(theory) + (extreme && interval ? " for one run" : "");
    return [label, names ? nameOfCode(names, row[k]) : shown(mean), interval, exact];
  });
  /** @type {(tag: string, cells: string[]) => string} Columns without any value are left out. */
  const cellsHtml = (tag, cells) =>
    cells
      .map((text, c) => (rows.some((tableRow) => tableRow[c]) ? `<${tag}>${safely(text)}</${tag}>` : ""))
      .join("");
  const tips = columns.map(({ name, doc }) => safely(doc ? `${name}: ${doc}` : name));
  const lines = rows.map((tableRow, k) => `<tr title="${tips[k]}">${cellsHtml("td", tableRow)}</tr>`);
  const head = ["Metric", remark ? `Value (${remark})` : "Value", "95 % interval", "Closed form"];
  const isOpen = columns.some(({ extreme }, k) => !extreme && row[k].high === Infinity && !remark);
  const failing = row.findIndex(({ failures }) => (failures?.share ?? 0) >= NOTABLE_SHARE);
  const ownNotes = [
    ...(failing < 0 ? [] : [`${failuresText(row[failing])}; “${bareLabel(columns[failing])}” omits them.`]),
    ...(isOpen ? [WHY_OPEN] : []),
  ];
  const below = (notes ?? ownNotes).map((note) => `<p class="dl-quiet">${safely(note)}</p>`);
  return (
    '<div class="pg-table" tabindex="0" role="group" aria-label="All metrics"><table><thead><tr>' +
    `${cellsHtml("th", head)}</tr></thead>` +
    `<tbody>${lines.join("")}</tbody></table>${below.join("")}</div>`
  );
}

/**
 * Return the "About" section of a model: its description, and links to its reference page and lessons.
 * @type {(entry: Entry) => string}
 */
export function aboutHtml({ name, doc, leaves_out, lessons = [], reference }) {
  /** @param {[string, string][]} pages */
  const list = (pages) => {
    const items = pages.map(([title, url]) => `<li><a href="${safely(url)}">${safely(title)}</a></li>`);
    return `<ul>${items.join("")}</ul>`;
  };
  const rest = lessons.slice(LESSONS_UNFOLDED);
  const more = rest.length ? `<details><summary>${rest.length} more</summary>${list(rest)}</details>` : "";
  const code = `<code>${safely(name)}</code>`;
  return (
    `<div><h2>About this model</h2><p>${proseHtml(doc)}</p><p>${proseHtml(leaves_out)}</p>` +
    `<p>${reference ? `<a href="${safely(reference)}">Reference of ${code}</a>` : `In Python: ${code}`}</p>` +
    "</div>" +
    (lessons.length ? `<div><h2>Lessons</h2>${list(lessons.slice(0, LESSONS_UNFOLDED))}${more}</div>` : "")
  );
}

/**
 * Show the page of a model, scrolled to the top, and fill in its heading and description.
 * @type {(page: HTMLElement, entry: Entry, gallery: Gallery | null) => void}
 */
export function introduce(page, entry, gallery) {
  /** @type {(selector: string, members: object) => void} */
  const set = (selector, members) => Object.assign(page.querySelector(selector) ?? {}, members);
  gallery?.hide();
  page.hidden = false;
  scrollTo(0, 0);
  document.title = `${entry.heading} · distlab`;
  set(".pg-back", { hidden: !gallery });
  set(".pg-back a", { href: gallery?.address() ?? "#" });
  set(".pg-back span", { textContent: entry.area });
  set("h1", { textContent: entry.heading });
  set(".pg-about", { innerHTML: aboutHtml(entry) });
}

/**
 * Fill a menu; consecutive rows with the same section form a group.
 * @param {HTMLElement & {value: string}} menu
 * @param {{name: string, label: string, section?: string}[]} rows
 * @param {string | undefined} wanted
 * @param {string} fallback is selected if no row is named `wanted`
 */
export function fillMenu(menu, rows, wanted, fallback) {
  /** @type {HTMLElement[]} */
  const items = [];
  for (const [k, { name, label, section }] of rows.entries()) {
    if (section && section !== rows[k - 1]?.section)
      items.push(Object.assign(document.createElement("optgroup"), { label: section }));
    if (section) items.at(-1)?.append(new Option(label, name));
    else items.push(new Option(label, name));
  }
  menu.replaceChildren(...items);
  menu.value = rows.find(({ name }) => name === wanted)?.name ?? fallback;
}
