/* A panel as an anywidget. The kernel holds its state and simulates; the Python side is explore/widget.py. */

import { askKernel, reconnectIfLate } from "../_stage/player/kernel.js";
import { entryOfFigure } from "./entry.js";
import { Panel } from "./panel.js";
import { theStage } from "./stage.js";
import { kernelRuns } from "./sweep_view.js";
import { numbersHtml } from "./views.js";

/** @import {WidgetModel} from "../_stage/player/kernel.js" */
/** @import {PanelRows, PanelState} from "./panel.js" */
/** @typedef {WidgetModel<never>} PanelModel */
/**
 * `turn` numbers the last change that the kernel has seen. `rows` is absent before its first answer.
 * @typedef {{state: PanelState & {turn: number}, error?: string, rows?: PanelRows, unused: string[],
 *   lengths: Record<string, string>, notes: string[], remark: string, code: string}} KernelAnswer
 */

const KERNEL_BUSY = "Waiting for the kernel. If it is not busy, run the cell again.";

/**
 * Return the members of `now` that differ from those of `before`.
 * @type {<T extends object>(now: T, before: T) => T}
 */
const changesOf = (now, before) => {
  const changes = { ...now };
  for (const key in now) if (JSON.stringify(now[key]) === JSON.stringify(before[key])) delete changes[key];
  return changes;
};

class KernelPanel extends Panel {
  turn = 0;
  waiting = 0;

  /**
   * @param {HTMLElement} root
   * @param {PanelModel} model
   */
  constructor(root, model) {
    const runs = kernelRuns((request) => askKernel(model, request, { patience: 60_000, source: "cell" }));
    super(root, runs);
    this.model = model;
    const { entry, figure } = JSON.parse(model.get("about"));
    this.load(entry ?? entryOfFigure(figure), this.answer().state);
    // The state that the kernel has, or will have once it receives the changes sent.
    this.known = this.state();
    this.named("stop").addEventListener("click", () => {
      if (!this.waiting) return;
      this.tell("Stopped.", true);
      model.send({ stop: true });
    });
    this.follow();
  }

  /** @returns {KernelAnswer} */
  answer() {
    const answer = JSON.parse(this.model.get("shown"));
    for (const estimate of Object.values(answer.rows ?? {}).flat(2))
      for (const key of ["mean", "low", "high", "theory"]) estimate[key] = Number(estimate[key]);
    return answer;
  }

  /**
   * Show a status from the kernel and cancel the timeout. With `isLast`, stop waiting for the kernel, and
   * show a non-empty `text` as an error.
   * @param {string} text
   */
  tell(text, isLast = false) {
    clearTimeout(this.waiting);
    this.waiting = isLast ? 0 : -1;
    this.say(text, isLast && text !== "");
  }

  changed() {
    super.changed();
    const now = this.state();
    const changes = { ...changesOf(now, this.known), set: changesOf(now.set, this.known.set) };
    // Send the axis values only for a service's parameter. The kernel knows the ranges of all other axes.
    if (changes.x) changes.xs = this.axis.field.cell ? now.xs : undefined;
    this.known = now;
    clearTimeout(this.waiting);
    this.waiting = setTimeout(() => this.say(KERNEL_BUSY), 2500);
    try {
      this.model.send({ turn: ++this.turn, changes: JSON.parse(JSON.stringify(changes)) });
    } catch {
      this.tell("The kernel no longer has this output. Run the cell again.", true);
    }
  }

  /** Show the kernel's state and its answer, unless the reader has changed something since. */
  async follow() {
    const { state, error, rows, unused, lengths, notes, remark, code } = this.answer();
    if (state.turn < this.turn) return;
    this.turn = state.turn;
    const set = changesOf(state.set, this.known.set);
    const { turn, ...wanted } = { ...state, set: this.known.set };
    const menus = changesOf(wanted, { ...this.known, seed: String(this.known.seed) });
    // Update the controls only if the kernel has changed a value, so that an open menu or a half-typed number
    // is not disturbed.
    if (Object.keys({ ...set, ...menus }).length > 0) {
      this.apply({ ...state, set });
      this.known = { ...this.state(), set: state.set };
    }
    super.changed();
    if (!rows) return this.tell(error ?? "Simulating …", Boolean(error));
    this.tell("", true);
    this.codes[0].textContent = code;
    if (!this.entry.brief) this.hide(unused);
    this.showLengths(lengths);
    if (this.view === "curve") return this.answered(this.showCurves(rows, state.set, remark));
    try {
      if (this.view === "watch") await this.watch(this.setting(state.set));
      else this.showTable(numbersHtml(this.numberColumns(), rows.now[0], undefined, notes));
      if (turn === this.turn) this.answered(remark);
    } catch (failure) {
      if (turn === this.turn) this.say(/** @type {Error} */ (failure).message, true);
    }
  }
}

/** @param {string} css */
export const panelWidget = (css) => ({
  initialize: reconnectIfLate,
  /** @param {{model: PanelModel, el: HTMLElement}} view */
  async render({ model, el }) {
    const { themedRoot } = await theStage();
    el.innerHTML = `<div class="dlab-live"></div>${JSON.parse(model.get("about")).hiding}`;
    const host = /** @type {HTMLElement} */ (el.firstElementChild);
    const panel = new KernelPanel(themedRoot(host, css, "dl-page pg pg-cell"), model);
    Object.assign(host, { panel });
    const listeners = Object.entries({
      "change:shown": () => panel.follow(),
      "change:progress": () => model.get("progress") && panel.tell(model.get("progress")),
    });
    for (const [event, listener] of listeners) model.on(event, listener);
    return () => {
      for (const [event, listener] of listeners) model.off(event, listener);
      panel.leave();
      // ipywidgets keeps a removed view and its element in memory, so detach the contents.
      host.remove();
    };
  },
});
