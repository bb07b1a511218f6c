/* The controls of a model beside its curve, its numbers or its scene: the playground, `dl.explore` and the
 * sliders of lessons. A subclass simulates, with the core of the page or with a kernel. */

import { countClicksOnce } from "../_stage/player/input.js";
import { AxisMenu } from "./axis_menu.js";
import { arrangeControls, controlsOf, hideUnused, takesNumber } from "./controls.js";
import { Current } from "./current.js";
import { findColumn } from "./entry.js";
import { LinkedChart } from "./linked.js";
import { readWhole, refuseAmbiguous, shown, withUnit } from "./numbers.js";
import { scaled } from "./results.js";
import { StageView } from "./stage.js";
import { partAxes, partColumns } from "./topology.js";
import { bareLabel, fillMenu, markedChart, proseHtml, readingHtml } from "./views.js";

/** @import {Control} from "./controls.js" */
/** @import {Estimate, Setting} from "./core.js" */
/** @import {Entry, EntryColumn} from "./entry.js" */
/** @import {Runs, Watched} from "./linked.js" */
/** @import {MarkedSpec} from "./views.js" */
/** @typedef {Record<string, string>} Texts */
/** @typedef {Watched & {setting: Setting, curve: string, point: number}} PanelRun */
/**
 * The state of the controls and menus. `set` has the text of each control, and `kept` has the texts at the
 * time when the reader kept a curve for comparison.
 * @typedef {{set: Texts, x?: string, xs?: number[], y?: string, view?: string, reps?: number,
 *   seed?: number | string, kept?: Texts | null}} PanelState
 */
/**
 * The estimates of the current curve (`now`), the kept curve (`kept`) and the current setting (`own`).
 * @typedef {{now: Estimate[][], kept?: Estimate[][], own?: Estimate[][]}} PanelRows
 */

const OTHER_METRIC = "The curve shows another metric.";
const PANEL_HTML = `<div class="pg-views" role="radiogroup" aria-label="View"></div>
<div class="pg-body">
<div class="pg-side"><form class="pg-controls"></form></div>
<div class="pg-figure"><p class="pg-reading pg-curve" aria-live="polite"></p>
<div class="pg-picture"><div class="pg-chart pg-curve"></div><div class="pg-other"></div>
<div class="pg-stage"></div></div><p class="dl-said" role="status"></p></div>
<div class="pg-runs pg-curve"></div>
<div class="pg-options">
<p class="dl-row pg-curve"><label>Show <select name="y"></select></label>
<label>against <select name="x"></select></label></p><p class="pg-meaning pg-curve"></p>
<p class="dl-row"><label class="pg-curve">From <input name="low"></label>
<label class="pg-curve">to <input name="high"></label>
<label class="pg-reps">Runs <input name="reps"></label><label>Seed <input name="seed"></label></p>
<p class="dl-row"><button name="keep" class="pg-curve"></button><button name="stop">Stop</button></p>
</div></div>
<details class="pg-same"><summary>The same in Python</summary>
<pre class="dl-code"></pre><pre class="dl-code"></pre></details>`;

export class Panel {
  entry = /** @type {Entry} */ ({});
  /** @type {Map<string, Control>} */
  controls = new Map();
  /** @type {Texts | null} */
  kept = null;
  view = "";
  /** The last valid contents of the boxes "Runs" and "Seed". */
  reps = 1;
  /** @type {number | string} */
  seed = 1;
  /** @type {string[]} notes to show with the next answer */
  notes = [];
  /** @type {string | undefined} a requested column that the menu lacks */
  missingColumn;
  /** @type {{spec: MarkedSpec, setting: Setting, numbers: string} | undefined} the last full curve */
  charted;

  /**
   * @param {HTMLElement} root its `data-ready` attribute counts the answers shown
   * @param {Runs<PanelRun>} runs where scenes come from
   * @param {HTMLElement} [place] the element within `root` that holds the panel
   */
  constructor(root, runs, place = root.appendChild(document.createElement("div"))) {
    this.root = root;
    this.place = Object.assign(place, { className: "pg-panel", innerHTML: PANEL_HTML });
    this.picture = this.find(".pg-picture");
    this.other = this.find(".pg-other");
    this.reading = this.find(".pg-reading");
    this.status = this.find(".dl-said");
    this.codes = [...place.querySelectorAll(".dl-code")];
    this.axis = new AxisMenu(this);
    this.linked = new LinkedChart(this.find(".pg-chart"), runs, { below: this.find(".pg-runs") });
    this.stage = new StageView(this.find(".pg-stage"));
    this.find(".pg-views").addEventListener("change", ({ target }) => {
      this.turnTo(/** @type {HTMLInputElement} */ (target).value);
      this.edited();
    });
    for (const name of ["y", "seed", "reps"])
      this.named(name).addEventListener("change", () => this.edited());
    this.named("keep").addEventListener("click", () => {
      this.kept = this.kept ? null : this.texts();
      this.edited();
    });
    this.find(".pg-controls").addEventListener("submit", (event) => event.preventDefault());
    // On a phone, the style sheet uses the figure's height to keep a focused control from scrolling under the
    // figure.
    const figure = this.find(".pg-figure");
    new ResizeObserver(() => place.style.setProperty("--figure", `${figure.offsetHeight}px`)).observe(figure);
    this.current = new Current(
      this.place,
      () => this.inputs(),
      (isCurrent) => this.place.toggleAttribute("data-outdated", !isCurrent),
    );
    countClicksOnce(root);
    this.named("stop").addEventListener("click", () => this.stop());
    // A box reports no change if it has the text that it had when it got the focus.
    this.place.addEventListener("focusout", (event) => this.catchUp(event, false));
    this.place.addEventListener("keyup", (event) => event.key === "Enter" && this.catchUp(event, true));
  }

  /** Return all that the view depends on, as it is on screen. */
  inputs(texts = this.texts()) {
    const menus = ["x", "y", "low", "high", "reps", "seed"].map((name) => this.named(name).value);
    return [this.entry.name, this.view, texts, this.kept, menus];
  }

  /**
   * Simulate what the boxes hold, unless its answer is shown or on its way.
   * @param {Event} event
   * @param {boolean} retries whether an error, such as "Stopped.", counts as no answer
   */
  catchUp({ target }, retries) {
    const isBox = target instanceof HTMLElement && target.matches("input, textarea");
    const isAnswered = this.current.holds() && !(retries && this.status.matches(".dl-bad"));
    if (isBox && !isAnswered && !("busy" in this.place.dataset) && this.current.key) this.edited();
  }

  /** End what is being simulated. Subclasses know how. */
  stop() {}

  /** @param {string} selector */
  find(selector) {
    return /** @type {HTMLElement} */ (this.root.querySelector(selector));
  }

  /** @param {string} name */
  named(name) {
    return /** @type {HTMLInputElement} */ (this.find(`[name="${name}"]`));
  }

  /**
   * Create the controls and views of a model, and set them to `state`.
   * @type {(entry: Entry, state: PanelState) => void}
   */
  load(entry, state) {
    this.entry = entry;
    this.leave();
    this.controls = controlsOf(entry, () => this.edited());
    this.place.classList.toggle("pg-brief", Boolean(entry.brief));
    this.find(".pg-same").toggleAttribute("open", !entry.brief);
    this.codes[1].textContent = entry.call ?? "";
    const views = Object.entries(this.views()).filter(([, words]) => words);
    this.find(".pg-views").innerHTML = views
      .map(([view, words]) => `<label><input type="radio" name="view" value="${view}"><span>${words}</span>`)
      .join("</label>");
    const hasView = views.some(([view]) => view === state.view);
    if (state.view && !hasView) this.notes.push(`This page has no view “${state.view}” of this model.`);
    this.apply({ ...state, view: hasView ? state.view : undefined });
    this.arrange();
  }

  /** @returns {Record<string, string | false | undefined>} The names of the views that this model has. */
  views() {
    return { watch: this.entry.scene && "Watch", curve: this.entry.x && "Curve", numbers: "Numbers" };
  }

  /**
   * Set the controls and menus to a state. Unknown parameters are reported with the next answer.
   * @param {PanelState} state
   */
  apply(state) {
    for (const [name, text] of Object.entries(state.set)) {
      const control = this.controls.get(name);
      if (control) control.text = text;
      else this.notes.push(`This model has no parameter ${name}.`);
    }
    this.updateParts();
    this.menus(state);
    this.kept = state.kept ?? null;
    this.named("seed").value = String(state.seed ?? 1);
    this.reps = state.reps ?? (this.entry.exact ? 1 : 8);
    this.named("reps").value = String(this.reps);
    this.turnTo(state.view ?? (this.entry.x ? "curve" : "numbers"));
    this.readBoxes();
  }

  /** Take over the runs, the seed and the ends of the axis. Returns the first mistake in a box, or "". */
  readBoxes() {
    try {
      const seed = this.named("seed").value.trim();
      // A seed with more digits than a JavaScript number holds stays a string.
      this.seed = /^[1-9]\d{15,}$/.test(seed) ? seed : readWhole(seed, "Seed", 0);
      if (this.view !== "watch") this.reps = readWhole(this.named("reps").value, "Runs", 1);
      if (this.view === "curve") this.axis.readEnds();
      for (const { field, text } of this.controls.values())
        if (takesNumber(field)) refuseAmbiguous(text, field.label);
      return "";
    } catch (error) {
      return /** @type {Error} */ (error).message;
    }
  }

  /** Handle an edit by the reader. */
  edited() {
    const mistake = this.readBoxes();
    if (mistake) this.refuse(mistake);
    else this.changed();
  }

  /** @param {string} mistake why the boxes describe no sweep */
  refuse(mistake) {
    this.say(mistake, true);
  }

  /**
   * Lay out the controls, with those named in `first` at the top. By default these are the x parameter, the
   * model's essential parameters, and the parameters that a link has changed.
   * @param {string[]} [first]
   */
  arrange(first) {
    const { entry, controls } = this;
    const changedControls = [...controls].filter(
      ([name, control]) => !control.isDefault && control.text !== entry.set[name],
    );
    const main = first ?? [
      this.axis.menu.value,
      ...entry.essentials,
      ...changedControls.map(([name]) => name),
    ];
    arrangeControls(this.find(".pg-controls"), controls, new Set(main));
  }

  /** @type {(unused: string[], needed?: string[]) => void} Hide the controls that have no effect. */
  hide(unused, needed = this.entry.needed ?? []) {
    const alwaysVisible = new Set([this.setting().x ?? "", ...needed]);
    hideUnused(this.find(".pg-controls"), this.controls, unused, alwaysVisible);
  }

  /** @param {Texts} lengths those that differ from their usual values at the current setting */
  showLengths(lengths) {
    for (const [name, control] of this.controls) control.showDerived(lengths[name] ?? control.field.usual);
  }

  /**
   * For a graph of services, update the columns and axes to match the current topology. Returns true if the
   * topology has changed.
   */
  updateParts() {
    const { entry } = this;
    const { topology = "" } = this.values();
    if (!entry.parts || topology === entry.topology) return false;
    const graphColumns = entry.columns.filter(({ source }) => !source);
    const usedNames = new Set([...graphColumns, ...entry.fields].map(({ name }) => name));
    entry.topology = topology;
    entry.columns = [
      ...graphColumns,
      ...partColumns(entry.parts, topology).filter(({ name }) => !usedNames.has(name)),
    ];
    entry.axes = partAxes(entry.part_axes, topology).filter(({ name }) => !usedNames.has(name));
    return true;
  }

  /**
   * Fill the menus of both axes, and record any requested column or axis that they do not offer.
   * @param {Partial<PanelState>} state
   */
  menus(state) {
    const { entry } = this;
    const column = findColumn(entry, state.y ?? "");
    const columns = entry.columns.filter(({ names }) => !names);
    fillMenu(this.named("y"), columns, column?.names ? column.instead : column?.name, entry.y);
    this.missingColumn = column ? undefined : state.y;
    if (column?.names) this.notes.push(`${column.name} holds names, which have no mean. ${OTHER_METRIC}`);
    this.axis.fill(state);
  }

  texts() {
    return Object.fromEntries([...this.controls].map(([name, { text }]) => [name, text]));
  }

  /** @returns {Texts} The parameters that are not at their defaults. */
  values(texts = this.texts()) {
    const paramsByControl = [...this.controls].map(([name, control]) => control.sets(texts[name]));
    return Object.assign({}, this.entry.fixed, ...paramsByControl);
  }

  /**
   * Return the sweep that the controls describe, or would describe if they held `texts`.
   * @returns {Setting}
   */
  setting(texts = this.texts()) {
    const { field, xs } = this.axis;
    const axisPart = this.view === "curve" ? { x: field.name, xs: field.texts ?? xs.map(String) } : {};
    return {
      model: this.entry.name,
      set: this.values(texts),
      reps: this.reps,
      seed: this.seed,
      derives: this.entry.derives,
      ...axisPart,
    };
  }

  /** @returns {PanelState} */
  state() {
    const { view, kept, axis, reps, seed } = this;
    const y = this.named("y").value;
    return { set: this.texts(), x: axis.menu.value, xs: axis.xs, y, view, reps, seed, kept };
  }

  column() {
    return /** @type {EntryColumn} */ (findColumn(this.entry, this.named("y").value));
  }

  numberColumns() {
    return this.entry.columns.filter(({ repeated, name }) => !repeated && !name.includes("."));
  }

  /** Empty the view. */
  leave() {
    this.charted = undefined;
    this.stage.close();
    this.linked.clear();
    this.place.classList.add("pg-empty");
    this.other.textContent = this.reading.textContent = "";
    this.say("");
  }

  /** @param {string} view */
  turnTo(view) {
    if (view !== this.view) this.leave();
    this.view = this.place.dataset.view = view;
    Object.assign(this.find(`[name=view][value=${view}]`), { checked: true });
  }

  /** Update the menus and labels after a control has changed. Subclasses extend this to simulate. */
  changed() {
    // A typo in the topology can remove the selected column or axis. Select it again once it is back.
    const { x, xs, y } = this.state();
    if (this.updateParts()) this.menus({ x, xs, ...this.axis.missing, y: this.missingColumn ?? y });
    this.find(".pg-meaning").innerHTML = proseHtml(this.column()?.doc ?? "");
    this.named("keep").textContent = this.kept ? "Forget the kept curve" : "Keep this curve to compare";
  }

  /** @param {string} text */
  say(text, isError = false) {
    this.status.textContent = text;
    this.status.classList.toggle("dl-bad", isError);
    for (const part of [this.picture, this.reading, this.linked.stage.place])
      part.classList.toggle("dl-old", isError);
  }

  /**
   * Mark the view as up to date, and show the pending notes and the remark.
   * @param {string} remark
   */
  answered(remark) {
    const { notes, axis, root } = this;
    if (this.missingColumn) notes.push(`This page has no column ${this.missingColumn}. ${OTHER_METRIC}`);
    if (axis.missing)
      notes.push(`This page cannot vary ${axis.missing.x}. The curve shows another parameter.`);
    this.say([...notes.splice(0), remark].join(" ").trim());
    this.missingColumn = axis.missing = undefined;
    this.place.classList.remove("pg-empty");
    root.dataset.ready = String(Number(root.dataset.ready ?? 0) + 1);
  }

  /**
   * Return the points of a curve, each with the setting that is needed to play its runs.
   * @param {"now" | "kept"} curve
   * @param {Estimate[][]} rows
   * @param {Texts} texts the controls' texts for this curve
   * @param {Texts} others the controls' texts for the other curve
   */
  points(curve, rows, texts, others) {
    const { field, xs } = this.axis;
    const { factor } = this.column();
    const fullSetting = this.setting(texts);
    const { x = "", xs: xTexts = [], ...sweep } = this.axis.forCore(fullSetting) ?? fullSetting;
    const differ = [...this.controls].filter(([name]) => name !== field.name && texts[name] !== others[name]);
    const words = Object.fromEntries(
      differ.map(([name, control]) => [control.field.label, control.words(texts[name])]),
    );
    return xs.map((value, point) => {
      const at = value * field.factor;
      const settings = { [field.label]: withUnit(shown(at), field.unit), ...words };
      const set = { ...sweep.set, ...rows[point][0].lengths, [x]: xTexts[point] };
      const setting = { ...sweep, set };
      const run = this.entry.scene ? { id: `${curve} ${point}`, settings, setting, curve, point } : undefined;
      return { x: at, ...rows[point][0], ...scaled(rows[point][0], factor), run };
    });
  }

  /**
   * Draw the curves that were simulated with the control values `texts`. Returns a remark for the reader.
   * @type {(rows: PanelRows, texts: Texts, remark: string) => string}
   */
  showCurves({ now, kept, own }, texts, remark) {
    const y = this.column();
    const { field } = this.axis;
    const { entry } = this;
    const setting = this.setting(texts);
    const other = (kept && this.kept) ?? texts;
    const name = other !== texts ? "now" : entry.exact || texts.method === "exact" ? "computed" : "simulated";
    const curves = [{ name, points: this.points("now", now, texts, other), rows: now }];
    if (kept && other !== texts)
      curves.push({ name: "kept, same seeds", points: this.points("kept", kept, other, texts), rows: kept });
    const x = { label: field.unit ? `${field.label} (${field.unit})` : field.label, log: field.log };
    const spec = { x, y, curves, here: this.axis.current() * field.factor };
    const before = this.charted;
    const numbers = JSON.stringify([y.name, now, own]);
    if (before && before.setting.x !== setting.x) this.linked.clear();
    Object.assign(this, { seen: curves, charted: { spec, setting, numbers } });
    this.reading.innerHTML = own ? readingHtml(y, own[0][0]) : "";
    this.place.classList.remove("pg-empty");
    this.draw(spec, own?.[0][0].mean);
    const stillDrawn = this.linked.chosen.filter((run) => this.linked.pointer.placeOf(run));
    if (stillDrawn.length < this.linked.chosen.length) this.linked.watch(stillDrawn);
    const missingCount = now.filter(([{ mean }]) => Number.isNaN(mean)).length;
    const gaps = missingCount ? `The metric has no value at ${missingCount} of ${now.length} points.` : "";
    const isMoved = JSON.stringify(before?.setting.set) !== JSON.stringify(setting.set);
    if (before?.numbers !== numbers || !isMoved) return remark || gaps;
    const hint = entry.brief ? "" : "The view “Numbers” has the other metrics. ";
    return `“${bareLabel(y)}” did not change. ${hint}${remark}`;
  }

  /**
   * Draw the chart, and mark `value`, the result at the current setting.
   * @type {(spec: MarkedSpec, value?: number) => void}
   */
  draw(spec, value) {
    this.linked.draw(markedChart(spec, value, undefined, false));
  }

  /**
   * Replace the table of numbers, keeping its scroll position.
   * @param {string} html
   */
  showTable(html) {
    const top = this.other.firstElementChild?.scrollTop ?? 0;
    this.other.innerHTML = html;
    this.other.firstElementChild?.scrollTo({ top, behavior: "instant" });
  }

  /**
   * Play the first repetition of a setting.
   * @param {Setting} setting
   */
  watch(setting) {
    return this.stage.play({ id: "now", settings: {}, setting, curve: "now", point: 0 }, this.linked.runs);
  }
}
