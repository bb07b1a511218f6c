/* A panel that simulates with the page's core, and shows a preview while a slow answer is pending. */

import { Replaced, sweepRequest, table } from "./core.js";
import { Panel } from "./panel.js";
import { Preview, pointsOf, previewCurves, previewName } from "./preview.js";
import { pythonLine } from "./results.js";
import { settingRuns } from "./stage.js";
import { numbersHtml, readingHtml, withFailures } from "./views.js";

/** @import {Core, CoreAnswer, Setting} from "./core.js" */
/** @import {PanelRows, Texts} from "./panel.js" */

const ANSWERS_KEPT = 8;
/** How long a newer setting waits for the answer to an older one before cancelling it. */
const CANCEL_OUTDATED_AFTER_MS = 700;
export const NO_CORE = "This browser cannot run the core, which needs WebAssembly.";

export class PagePanel extends Panel {
  /** @type {Map<string, CoreAnswer>} */
  answers = new Map();
  visit = 0;
  outdated = false;
  /** @type {Promise<void> | undefined} */
  working;
  /** @type {number | undefined} */
  overtaking;

  /**
   * @param {HTMLElement} root
   * @param {Core | null} core
   * @param {Core} [second] for previews
   * @param {HTMLElement} [place]
   */
  constructor(root, core, second, place) {
    super(root, settingRuns(), place);
    this.core = core;
    this.preview = new Preview(second);
    this.named("stop").addEventListener("click", () => core?.stop());
  }

  /** Empty the view, and discard the answers to all pending requests. */
  leave() {
    super.leave();
    this.visit++;
    this.outdated = false;
    this.preview.forget();
  }

  /** Simulate the new setting. The promise resolves when the panel shows the latest setting. */
  changed() {
    super.changed();
    this.showCode(this.setting());
    this.outdated = true;
    this.beginPreview(this.setting());
    this.overtaking ??= setTimeout(() => {
      this.overtaking = undefined;
      if (this.outdated && this.core?.running?.asker === this) this.core.stop(new Replaced());
    }, CANCEL_OUTDATED_AFTER_MS);
    this.working ??= this.work();
    return this.working;
  }

  /** @param {Setting} setting */
  showCode(setting) {
    this.codes[0].textContent = pythonLine(setting, this.view === "watch");
  }

  /**
   * Return whether the menus still select this x axis and this column.
   * @type {(setting: Setting, column: string) => boolean}
   */
  hasAxes({ x, xs }, column) {
    const now = this.setting();
    return JSON.stringify([x, xs, column]) === JSON.stringify([now.x, now.xs, this.column().name]);
  }

  /**
   * Start a preview. It computes the value at the current setting first, and then the curve. The curve is
   * skipped if only the x parameter has changed, since that merely moves the marker.
   * @param {Setting} setting
   */
  beginPreview(setting) {
    const { preview, charted, axis } = this;
    const { reps } = setting;
    const columns = this.numberColumns();
    if (this.view === "numbers") {
      const names = columns.map(({ name }) => name);
      return preview.begin([setting], names, ([row]) =>
        this.showTable(numbersHtml(columns, row, previewName(reps))),
      );
    }
    if (!charted || !this.hasAxes(charted.setting, charted.spec.y.name))
      return preview.begin([], [], () => {});
    const { y, curves } = charted.spec;
    const [before, ...kept] = curves;
    const isSameCurve = sweepRequest(setting, []) === sweepRequest(charted.setting, []);
    const currentPoint = this.entry.brief ? [] : [{ ...setting, x: undefined }];
    const points = [...currentPoint, ...(isSameCurve ? [] : pointsOf(axis.forCore(setting) ?? setting))];
    const xs = before.points.map(({ x }) => x);
    const here = axis.current() * axis.field.factor;
    return preview.begin(points, [y.source ?? y.name], (rows) => {
      const currentEstimate = currentPoint.length ? rows[0][0] : undefined;
      const [fresh, old] = previewCurves(xs, rows.slice(currentPoint.length), {
        factor: y.factor,
        reps,
        before,
      });
      this.say("");
      this.reading.innerHTML = currentEstimate ? readingHtml(y, currentEstimate, previewName(reps)) : "";
      this.draw(
        { ...charted.spec, here, curves: isSameCurve ? curves : [fresh, ...kept, old] },
        currentEstimate?.mean,
      );
    });
  }

  /** Simulate and show the setting, and repeat for as long as it changes in the meantime. */
  async work() {
    do {
      this.outdated = false;
      const { visit } = this;
      const waiting = setTimeout(() => visit === this.visit && this.say("Simulating …"), 500);
      try {
        const remark = await this.show(this.setting());
        if (this.outdated || visit !== this.visit) continue;
        this.preview.end();
        this.answered(remark);
      } catch (error) {
        if (error instanceof Replaced || visit !== this.visit || this.outdated) continue;
        this.preview.end();
        this.say(/** @type {Error} */ (error).message, true);
      } finally {
        clearTimeout(waiting);
      }
    } while (this.outdated);
    this.working = undefined;
  }

  /**
   * Ask the core. The last few answers to sweeps are cached.
   * @type {(kind: string, request: string, columns?: number) => Promise<CoreAnswer>}
   */
  async ask(kind, request, columns) {
    const { visit, answers } = this;
    const key = `${kind} ${request}`;
    if (!this.core) throw new Error(NO_CORE);
    const answer = answers.get(key) ?? (await this.core.ask(this, kind, request, columns));
    answers.delete(key);
    if (kind === "sweep") answers.set(key, answer);
    if (answers.size > ANSWERS_KEPT) answers.delete([...answers.keys()][0]);
    if (visit !== this.visit) throw new Replaced();
    return answer;
  }

  /**
   * Simulate a setting and fill the view, hiding controls that have no effect. Returns a remark for the
   * reader.
   * @param {Setting} setting
   */
  async show(setting) {
    const texts = this.texts();
    if (this.entry.brief) return this.curveView(setting, texts);
    /** @param {Setting} asked */
    const survey = (asked) => this.ask("unused", sweepRequest(asked, []));
    const own = await survey({ ...setting, x: undefined });
    const { names, stated } = setting.x ? await survey(this.axis.forCore(setting) ?? setting) : own;
    // The setting, and possibly the axis, may have changed while the core was answering.
    if (this.outdated) return "";
    if (names) this.hide(names);
    this.showLengths(own.lengths);
    this.showCode({ ...setting, set: { ...setting.set, ...stated } });
    if (this.view === "curve") return this.curveView(setting, texts);
    // A single run keeps these lengths, also if the reader adds faults to its scene.
    return this.settingView({ ...setting, set: { ...setting.set, ...own.lengths }, derives: false });
  }

  /** @type {(setting: Setting, texts: Texts) => Promise<string>} */
  async curveView(setting, texts) {
    const [y, { axis }] = [this.column(), this];
    let remark = "";
    /** @param {Setting} sweepSetting */
    const sweep = async (sweepSetting) => {
      const answer = await this.ask("sweep", sweepRequest(sweepSetting, [y.source ?? y.name]), 1);
      remark ||= sweepSetting === kept ? "" : answer.remark;
      return table(answer, [y.name]).map((row) => row.map(withFailures));
    };
    const earlier = this.kept && this.setting(this.kept);
    const isComparable = !y.source || earlier?.set.topology === setting.set.topology;
    const kept = earlier && isComparable && axis.forCore(earlier);
    /** @type {PanelRows} */
    const rows = { now: await sweep(axis.forCore(setting) ?? setting) };
    if (kept) rows.kept = await sweep(kept);
    try {
      if (!this.entry.brief) rows.own = await sweep({ ...setting, x: undefined });
    } catch (error) {
      if (error instanceof Replaced) throw error;
      remark = `At this setting: ${/** @type {Error} */ (error).message}`;
    }
    if (this.outdated && (this.preview.isShown || !this.hasAxes(setting, y.name))) return "";
    return this.showCurves(rows, texts, remark);
  }

  /**
   * Fill a view that has no axis: the scene or the table of numbers. Returns a remark for the reader.
   * @param {Setting} setting
   */
  async settingView(setting) {
    if (this.view === "watch") return this.watch(setting).then(() => "");
    const columns = this.numberColumns();
    const names = columns.map(({ name }) => name);
    const answer = await this.ask("sweep", sweepRequest(setting, names), names.length);
    if (this.outdated && this.preview.isShown) return "";
    this.showTable(numbersHtml(columns, table(answer, names)[0]));
    return answer.remark;
  }
}
