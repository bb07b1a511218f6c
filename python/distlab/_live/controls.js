/* One control for each parameter of a model. A control's value is the text that the core parses. It returns
 * exactly the text that it was given until the reader edits it, so that no digits are lost. */

import { fromBox, plainQuantity, positions, rounded, safely, toBox, withUnit } from "./numbers.js";
import { numberOfCell } from "./topology.js";
import { proseHtml } from "./views.js";

/** @import {Entry, EntryField} from "./entry.js" */

const LETTERS_IN_A_BOX = 10;

/** @type {(field: EntryField) => boolean} */
export const takesNumber = ({ kind, positions }) => !positions && (kind === "double" || kind === "int");

/** Counts sliders to give them unique ids, because the figures of a lesson may share parameter names. */
let slidersMade = 0;

export class Control {
  given = { text: "", shown: "" };
  /** @type {number[]} */
  stops = [];
  /** @type {string | undefined} the value of a length while its box is empty */
  derived;

  /**
   * @param {EntryField} field
   * @param {() => void} changed
   */
  constructor(field, changed) {
    this.field = field;
    this.changed = changed;
    const id = `dl-${field.kind === "steps" ? slidersMade++ : field.name}`;
    const unit = field.unit && takesNumber(field) ? ` <span>${safely(`(${field.unit})`)}</span>` : "";
    this.row = document.createElement("div");
    this.row.className = `dl-control dl-takes-${field.kind}`;
    this.row.innerHTML = `<label for="${id}">${safely(field.label)}${unit}</label>`;
    this.input = this.build();
    Object.assign(this.input, { id, title: field.positions ? "" : `Takes ${field.takes}.` });
    this.input.setAttribute("aria-describedby", `${id}-doc`);
    this.input.addEventListener(this.input.type === "range" ? "input" : "change", () => this.typed());
    this.bar = "low" in field && !field.positions ? this.slider() : undefined;
    const innerHTML = field.doc ? `<code>${safely(field.name)}</code>: ${proseHtml(field.doc)} ` : "";
    const doc = this.add("p", { id: `${id}-doc`, innerHTML, hidden: !innerHTML });
    this.warning = doc.appendChild(document.createElement("strong"));
    if (field.rows && !field.positions)
      this.offer("Add:", field.rows, (row) => (this.text === "none" ? row : `${this.text}; ${row}`));
    if (field.examples && !field.positions) this.offer("Choose:", field.examples, (example) => example);
    this.text = field.text;
    this.showDerived(field.usual);
  }

  /**
   * Show the value that a length has while its box is empty.
   * @param {string | undefined} text
   */
  showDerived(text) {
    if (text === undefined) return;
    this.derived = text;
    this.input.setAttribute("placeholder", `${toBox(Number(text), this.field.factor)} (auto)`);
    if (this.isDefault) this.place(Number(text));
  }

  /**
   * @template {keyof HTMLElementTagNameMap} Tag
   * @param {Tag} tag
   * @param {object} attributes
   * @returns {HTMLElementTagNameMap[Tag]}
   */
  add(tag, attributes) {
    return this.row.appendChild(Object.assign(document.createElement(tag), attributes));
  }

  /** Create the input element: a menu, a slider over fixed values, or a text box. */
  build() {
    const { kind, choices = ["true", "false"], optional, positions: offered } = this.field;
    if (offered) {
      const options = offered.map(({ shown }, k) => `<option value="${k}">${safely(shown)}</option>`);
      if (kind === "choice") return this.add("select", { innerHTML: options.join("") });
      this.output = this.add("b", { ariaHidden: "true" });
      return this.add("input", { type: "range", min: 0, max: offered.length - 1 });
    }
    if (kind === "choice" || kind === "bool") {
      const menu = this.add("select", {});
      for (const word of new Set([...choices, ...(optional ? ["none"] : [])]))
        menu.add(new Option(word.replaceAll("_", " "), word));
      return menu;
    }
    const plain = { spellcheck: false, autocomplete: "off", autocapitalize: "off" };
    if (kind !== "table" && kind !== "model") return this.add("input", { type: "text", ...plain });
    const box = this.add("textarea", { rows: 1, ...plain });
    box.addEventListener("keydown", (event) => {
      if (event.key !== "Enter" || event.shiftKey) return;
      event.preventDefault();
      this.typed();
    });
    return box;
  }

  /** Create a slider that stops at round values. The text box beside it accepts any number. */
  slider() {
    const bar = this.add("input", { type: "range", min: 0, step: 1 });
    bar.setAttribute("aria-label", `${this.field.label}, slider`);
    bar.addEventListener("input", () => {
      this.show(String(this.stops[Number(bar.value)]));
      this.changed();
    });
    return bar;
  }

  /**
   * Add a row of buttons. Each puts a text into the input box, for the reader to edit.
   * @param {string} heading
   * @param {Record<string, string>} texts the texts to insert, by button label
   * @param {(text: string) => string} valueWith returns the control's new value for an inserted text
   */
  offer(heading, texts, valueWith) {
    const buttons = this.add("div", { className: "dl-row", textContent: heading });
    for (const [name, text] of Object.entries(texts)) {
      const button = Object.assign(document.createElement("button"), { type: "button", textContent: name });
      button.addEventListener("click", () => {
        this.text = valueWith(text);
        this.changed();
      });
      buttons.append(button);
    }
  }

  /** Handle an edit: move the slider to the new value, and report the change. */
  typed() {
    this.place(this.number(this.resolve(this.text)));
    this.changed();
  }

  /**
   * Return the number in a text, or NaN if there is none or the parameter is not numeric.
   * @type {(text: string) => number}
   */
  number(text) {
    return takesNumber(this.field) && text.trim() !== "" ? Number(text) : NaN;
  }

  /**
   * Display a value: numbers in display units, and tables with one row per line. Also store the exact text,
   * so that no digits are lost unless the reader edits it.
   * @param {string} text
   */
  show(text) {
    const number = this.number(text);
    const { factor, unit } = this.field;
    const { input } = this;
    if (input instanceof HTMLSelectElement && ![...input.options].some(({ value }) => value === text))
      // Show even an invalid choice. The core will report what is wrong with it.
      input.add(new Option(text, text));
    if (input instanceof HTMLTextAreaElement) input.value = text.replace(/;\s*/g, ";\n");
    else if (this.field.usual && text === this.field.text) input.value = "";
    else input.value = Number.isNaN(number) || factor === 1 ? text : toBox(number, factor);
    if (text === this.field.text && number % 1 && input.value.length > LETTERS_IN_A_BOX)
      input.value = String(rounded(number * factor, 4));
    this.row.classList.toggle("dl-long", !takesNumber(this.field) && text.length > 2 * LETTERS_IN_A_BOX);
    this.given = { text, shown: input.value };
    this.bar?.setAttribute("aria-valuetext", Number.isNaN(number) ? text : withUnit(input.value, unit));
    this.bar?.classList.toggle("dl-unset", Number.isNaN(number));
  }

  /**
   * The value as text for the core. A number typed without a unit is converted from display units to SI
   * units; any other text is passed on for the core to parse.
   */
  get text() {
    if (this.input.value === this.given.shown) return this.given.text;
    const words = this.input.value.trim().replace(/([;,(]?)\s*\n\s*/g, (_, end) => `${end || ";"} `);
    const typed = takesNumber(this.field) ? plainQuantity(words) : words;
    const { factor, text: defaultText } = this.field;
    if (this.field.usual && !typed) return defaultText;
    if (Number.isNaN(this.number(typed)) || factor === 1) return typed || "none";
    return typed === toBox(this.number(defaultText), factor) ? defaultText : String(fromBox(typed, factor));
  }

  set text(text) {
    this.show(text);
    this.place(this.number(this.resolve(text)));
  }

  /** @type {(text: string) => string} Replace "auto" by the length that it stands for. */
  resolve(text) {
    return text === this.field.text ? (this.derived ?? text) : text;
  }

  /**
   * Update the slider and its readout for a value.
   * @param {number} number
   */
  place(number) {
    if (this.output) this.output.textContent = this.input.ariaValueText = this.words(this.text);
    if (!this.bar) return;
    this.stops = positions(this.field, number);
    const distances = this.stops.map((stop) => Math.abs(stop - number));
    this.bar.max = String(this.stops.length - 1);
    this.bar.value = String(Number.isNaN(number) ? 0 : distances.indexOf(Math.min(...distances)));
    this.bar.setAttribute("aria-valuetext", this.input.value || this.words(this.resolve(this.text)));
    this.bar.classList.toggle("dl-unset", Number.isNaN(number));
  }

  /** The control's numeric value in SI units, or NaN if it has none. */
  get value() {
    return this.field.positions?.[Number(this.text)]?.at ?? numberOfCell(this.resolve(this.text));
  }

  /**
   * Format a value's text for display, with its unit.
   * @param {string} text
   */
  words(text) {
    const number = this.number(text);
    const { positions: offered, factor, unit } = this.field;
    if (Number.isNaN(number)) return offered?.[Number(text)]?.shown ?? text;
    return withUnit(toBox(number, factor), unit);
  }

  /**
   * Return the parameters that the control would set if it held `text`. A default value sets none.
   * @param {string} text
   */
  sets(text) {
    const { name, text: defaultText, positions: offered } = this.field;
    if (!offered && (text === defaultText || this.number(text) === this.number(defaultText))) return {};
    return offered?.[Number(text)]?.set ?? { [name]: text };
  }

  get isDefault() {
    return Object.keys(this.sets(this.text)).length === 0;
  }
}

/** @type {(entry: Entry, changed: () => void) => Map<string, Control>} */
export function controlsOf(entry, changed) {
  /** @type {Map<string, Control>} */
  const controls = new Map();
  /**
   * Report a change. A shared parameter such as `duration` first resets the parameters that it replaces.
   * @param {EntryField} field
   */
  const follow = (field) => {
    for (const name of controls.get(field.name)?.isDefault ? [] : (field.replaces ?? [])) {
      const replaced = controls.get(name);
      if (replaced) replaced.text = replaced.field.text;
    }
    changed();
  };
  for (const field of entry.fields) controls.set(field.name, new Control(field, () => follow(field)));
  return controls;
}

/**
 * Put the main controls into a form, and the others into a collapsed section with a subsection for each
 * group.
 * @type {(form: HTMLElement, controls: Map<string, Control>, main: Set<string>) => void}
 */
export function arrangeControls(form, controls, main) {
  const rest = Object.assign(document.createElement("details"), { className: "pg-more" });
  rest.innerHTML = "<summary>More parameters <span></span></summary>";
  /** @type {Map<string, HTMLElement>} */
  const groups = new Map();
  for (const { field, row } of controls.values()) {
    if (main.has(field.name)) continue;
    if (!groups.has(field.group)) {
      groups.set(field.group, rest.appendChild(document.createElement("details")));
      groups.get(field.group)?.insertAdjacentHTML("afterbegin", `<summary>${safely(field.group)}</summary>`);
    }
    groups.get(field.group)?.append(row);
  }
  rest.hidden = groups.size === 0;
  if (groups.size === 1) rest.querySelector("details")?.setAttribute("open", "");
  form.replaceChildren(...[...main].flatMap((name) => controls.get(name)?.row ?? []), rest);
}

/**
 * Hide the controls that have no effect at the current setting. A control stays visible if it is not at its
 * default, is in `needed` or has the focus; it then shows the condition under which it applies.
 * @param {HTMLElement} form
 * @param {Map<string, Control>} controls
 * @param {string[]} unused
 * @param {Set<string>} needed
 */
export function hideUnused(form, controls, unused, needed) {
  for (const [name, { field, row, warning, isDefault }] of controls) {
    const hasNoEffect = unused.includes(name);
    row.hidden = hasNoEffect && isDefault && !needed.has(name) && !row.matches(":focus-within");
    warning.textContent = hasNoEffect
      ? `No effect here${field.applies && `: it applies if ${field.applies}`}.`
      : "";
  }
  for (const fold of form.querySelectorAll("details")) {
    const count = fold.querySelectorAll(".dl-control:not([hidden])").length;
    fold.hidden = count === 0;
    fold.querySelector(":scope > summary span")?.replaceChildren(`(${count})`);
  }
}
