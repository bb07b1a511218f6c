/* The x axis of a panel's curve: the menu of parameters, the input boxes for its range, and its values. */

import { axisValues, fromBox, readNumber, rounded, toBox } from "./numbers.js";
import { numberOfCell, partAxes, withCell } from "./topology.js";
import { fillMenu } from "./views.js";

/** @import {Setting} from "./core.js" */
/** @import {EntryAxis} from "./entry.js" */
/** @import {Panel} from "./panel.js" */

const AXIS_POINTS = 13;

export class AxisMenu {
  /** @type {number[]} in SI units */
  xs = [];
  /** @type {{x?: string, xs?: number[]} | undefined} a requested axis that the menu lacks */
  missing;

  /** @param {Panel} panel */
  constructor(panel) {
    this.panel = panel;
    this.menu = panel.named("x");
    this.boxes = [panel.named("low"), panel.named("high")];
    this.menu.addEventListener("change", () => {
      this.missing = undefined;
      this.spread(this.typicalValues(this.field));
      panel.edited();
    });
    for (const box of this.boxes) box.addEventListener("change", () => panel.edited());
  }

  /** @returns {EntryAxis[]} The parameters that can be the axis. */
  offered() {
    const { fields, axes = [] } = this.panel.entry;
    return [...fields.filter((field) => "low" in field), ...axes];
  }

  /**
   * Return the axis with this name, in any of its spellings.
   * @type {(name?: string, axes?: EntryAxis[]) => EntryAxis | undefined}
   */
  find(name = "", axes = this.offered()) {
    return axes.find((field) => (field.spellings ?? [field.name]).includes(name));
  }

  /** The parameter that is selected as the x axis. It is undefined in a panel that has no curve. */
  get field() {
    return /** @type {EntryAxis} */ (this.find(this.menu.value));
  }

  /** @param {{x?: string, xs?: number[]}} wanted */
  fill({ x, xs }) {
    const { entry } = this.panel;
    const axis = this.find(x || entry.x);
    fillMenu(this.menu, this.offered(), axis?.name, entry.x);
    this.missing = x && !axis ? { x, xs } : undefined;
    this.spread((axis && xs) || (axis && axis.name !== entry.x ? this.typicalValues(axis) : entry.xs));
  }

  /** Return the value that the controls give to a parameter; NaN if it is not a number. */
  current({ name, cell, text } = this.field) {
    const control = this.panel.controls.get(cell?.key ?? name);
    return cell && text ? rounded(numberOfCell(text)) : (control?.value ?? NaN);
  }

  /** @type {(field: EntryAxis, low: number, high: number) => number[]} */
  between(field, low, high) {
    const count = this.panel.entry.points ?? AXIS_POINTS;
    return axisValues({ ...field, low, high, log: field.log && low > 0 }, count);
  }

  /**
   * Return axis values that span a parameter's typical range. For a parameter of a service, the range is
   * widened to include the current value.
   * @param {EntryAxis} field
   */
  typicalValues(field) {
    const ends = [field.low, field.high, field.cell ? this.current(field) : NaN].filter(Number.isFinite);
    return this.between(field, Math.min(...ends), Math.max(...ends));
  }

  get ends() {
    return [Math.min(...this.xs), Math.max(...this.xs)];
  }

  /**
   * Set the values of the axis, and show their ends in the boxes.
   * @param {number[]} xs
   */
  spread(xs) {
    this.xs = xs;
    for (const [k, box] of this.boxes.entries()) box.value = toBox(this.ends[k], this.field?.factor ?? 1);
  }

  /** Recompute the axis values if the reader has typed a new end. Throws if the ends are no range. */
  readEnds() {
    const { field, ends } = this;
    const [low, high] = this.boxes.map(({ value }, k) =>
      value === toBox(ends[k], field.factor)
        ? ends[k]
        : fromBox(readNumber(value, k ? "To" : "From"), field.factor),
    );
    if (low === ends[0] && high === ends[1]) return;
    if (!(low < high && Number.isFinite(high - low)))
      throw new Error("The axis runs from a smaller to a larger number.");
    this.xs = this.between(field, low, high);
  }

  /**
   * Translate a setting for the core: an axis over a service's parameter becomes one topology per point.
   * Returns null if the topology lacks that parameter.
   * @type {(setting: Setting) => Setting | null}
   */
  forCore(setting) {
    if (!this.find(setting.x)?.cell) return setting;
    const { topology = "" } = setting.set;
    const cell = this.find(setting.x, partAxes(this.panel.entry.part_axes, topology))?.cell;
    if (!cell) return null;
    return { ...setting, x: "topology", xs: setting.xs?.map((text) => withCell(topology, cell, text)) };
  }
}
