/* A panel that simulates with the page's core, and shows a preview while a slow answer is pending. */

import { Replaced, Stopped, sweepRequest, table } from "./core.js";
import { keyOfInputs } from "./current.js";
import { pythonCell } from "./literal.js";
import { Panel } from "./panel.js";
import { Preview, pointsOf, previewCurves, previewName } from "./preview.js";
import { forPython, pythonLine } from "./results.js";
import { loadedStage, settingRuns } from "./stage.js";
import { numbersHtml, readingHtml } from "./views.js";

/** @import {Core, CoreAnswer, Setting} from "./core.js" */
/** @import {PanelRows, Texts} from "./panel.js" */

const ANSWERS_KEPT = 8;
/** How long a newer setting waits for the answer to an older one before cancelling it. */
const CANCEL_OUTDATED_AFTER_MS = 700;
export const NO_CORE = "This browser cannot run the core, which needs WebAssembly.";

/**
 * Return the message of a request's error. If the request was only replaced or stopped, throw that again.
 * @param {unknown} error
 */
function messageOf(error) {
  if (error instanceof Replaced || error instanceof Stopped) throw error;
  return /** @type {Error} */ (error).message;
}

export class PagePanel extends Panel {
  /** @type {Map<string, CoreAnswer>} */
  answers = new Map();
  visit = 0;
  outdated = false;
  /** @type {Promise<void> | undefined} */
  working;
  /** @type {number | undefined} */
  overtaking;
  /** The key of the setting whose scene plays in the view "Watch". */
  watched = "";
  isOpeningScene = false;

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
    this.codeFold = /** @type {HTMLDetailsElement} */ (this.find(".pg-same"));
    this.codeFold.addEventListener("toggle", () => {
      if (this.entry.brief && this.codeFold.open && !this.codes[0].textContent) this.changed();
    });
  }

  /** End all that the page simulates for this panel. */
  stop() {
    const wasWorking = Boolean(this.working);
    if (wasWorking) {
      this.discardPending();
      this.stage.abandon();
    }
    this.core?.cancel(new Stopped(), this);
    loadedStage()?.sceneCore()?.cancel(new Stopped());
    if (!wasWorking) return;
    this.say("Stopped.", true);
    this.current.accept(keyOfInputs(this.inputs()));
  }

  discardPending() {
    this.visit++;
    this.outdated = false;
    this.preview.forget();
  }

  /** The mistake is shown as the answer, which also replaces all pending ones. */
  refuse() {
    this.changed();
  }

  /** Empty the view, and discard the answers to all pending requests. */
  leave() {
    this.current.clear();
    super.leave();
    this.discardPending();
    this.watched = "";
  }

  /** Simulate the new setting. The promise resolves when the panel shows the latest setting. */
  changed() {
    super.changed();
    this.outdated = true;
    this.place.dataset.busy = "";
    this.current.refresh();
    if (this.readBoxes()) this.preview.forget();
    else this.beginPreview(this.setting());
    this.overtaking ??= setTimeout(() => {
      this.overtaking = undefined;
      if (this.outdated) this.cancelOutdated();
    }, CANCEL_OUTDATED_AFTER_MS);
    this.working ??= this.work();
    return this.working;
  }

  cancelOutdated() {
    this.core?.cancel(new Replaced(), this);
    if (!this.isOpeningScene) return;
    this.stage.abandon();
    loadedStage()?.sceneCore()?.cancel(new Stopped());
  }

  /**
   * Show the Python that gives the figures of the view.
   * @param {Setting} now
   * @param {Setting} [kept]
   */
  showCode(now, kept) {
    const mean = `mean(${JSON.stringify(this.named("y").value)})`;
    this.codes[0].textContent = kept
      ? pythonCell(`now = ${pythonLine(now)}`, `kept = ${pythonLine(kept)}`, `now.${mean}, kept.${mean}`)
      : pythonCell(pythonLine(now));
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
    const key = keyOfInputs(this.inputs());
    const columns = this.numberColumns();
    if (this.view === "numbers") {
      const names = columns.map(({ name }) => name);
      return preview.begin([setting], names, ([row]) => {
        this.showTable(numbersHtml(columns, row, previewName(reps)));
        this.current.accept(key);
      });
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
      this.current.accept(key);
    });
  }

  /** Simulate and show the setting, and repeat for as long as it changes in the meantime. */
  async work() {
    do {
      this.outdated = false;
      const { visit } = this;
      const key = keyOfInputs(this.inputs());
      const waiting = setTimeout(() => visit === this.visit && this.say("Simulating …"), 500);
      const [answer] = await Promise.allSettled([this.answer()]);
      clearTimeout(waiting);
      if (this.outdated || visit !== this.visit) continue;
      this.preview.end();
      this.current.acceptUnlessEdited(key);
      if (answer.status === "fulfilled") this.answered(answer.value);
      else this.say(answer.reason.message, true);
    } while (this.outdated);
    this.working = undefined;
    delete this.place.dataset.busy;
  }

  /** Fill the view for the inputs on screen. Returns a remark for the reader. */
  async answer() {
    const mistake = this.readBoxes();
    if (mistake) throw new Error(mistake);
    return this.show(this.setting());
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
    if (this.entry.brief) {
      // The survey can take as long as a figure's sweep, so its code is written only while that is unfolded.
      if (this.codeFold.open) this.showCode(forPython(setting, await this.survey(setting)));
      else this.codes[0].textContent = "";
      return this.curveView(setting, texts);
    }
    const own = await this.survey({ ...setting, x: undefined });
    const whole = setting.x ? await this.survey(setting) : own;
    const earlier = this.keptSetting(setting);
    const kept = earlier && forPython(earlier, await this.survey(earlier));
    // The setting, and possibly the axis, may have changed while the core was answering.
    if (this.outdated) return "";
    if (whole.names) this.hide(whole.names);
    this.showLengths(own.lengths);
    this.showCode(forPython(setting, whole), kept);
    if (this.view === "curve") return this.curveView(setting, texts);
    // A single run keeps these lengths, also if the reader adds faults to its scene.
    return this.settingView({ ...setting, set: { ...setting.set, ...own.lengths }, derives: false });
  }

  /** @param {Setting} setting */
  survey(setting) {
    return this.ask("unused", sweepRequest(this.axis.forCore(setting) ?? setting, []));
  }

  /**
   * Return the sweep of the kept curve, if there is one that has this setting's axis and the chosen column.
   * @param {Setting} setting
   */
  keptSetting(setting) {
    if (!this.kept || !setting.x) return undefined;
    const earlier = this.setting(this.kept);
    const hasColumn = !this.column().source || earlier.set.topology === setting.set.topology;
    return hasColumn && this.axis.forCore(earlier) ? earlier : undefined;
  }

  /** @type {(setting: Setting, texts: Texts) => Promise<string>} */
  async curveView(setting, texts) {
    const [y, { axis }] = [this.column(), this];
    let remark = "";
    /** @param {Setting} sweepSetting */
    const sweep = async (sweepSetting) => {
      const answer = await this.ask("sweep", sweepRequest(sweepSetting, [y.source ?? y.name]), 1);
      remark ||= sweepSetting === kept ? "" : answer.remark;
      return table(answer, [y.name]);
    };
    const earlier = this.keptSetting(setting);
    const kept = earlier && axis.forCore(earlier);
    /** @type {PanelRows} */
    const rows = { now: await sweep(axis.forCore(setting) ?? setting) };
    try {
      if (kept) rows.kept = await sweep(kept);
    } catch (error) {
      throw new Error(`The kept curve cannot be simulated: ${messageOf(error)}`);
    }
    try {
      if (!this.entry.brief) rows.own = await sweep({ ...setting, x: undefined });
    } catch (error) {
      remark = `At this setting: ${messageOf(error)}`;
    }
    if (this.outdated && (this.preview.isShown || !this.hasAxes(setting, y.name))) return "";
    const lacking = this.kept && !kept ? "The kept curve is not shown, because its services differ. " : "";
    return lacking + this.showCurves(rows, texts, remark);
  }

  /**
   * Fill a view that has no axis: the scene or the table of numbers. Returns a remark for the reader.
   * @param {Setting} setting
   */
  async settingView(setting) {
    if (this.view === "watch") return this.watchView(setting);
    const columns = this.numberColumns();
    const names = columns.map(({ name }) => name);
    const answer = await this.ask("sweep", sweepRequest(setting, names), names.length);
    if (this.outdated && this.preview.isShown) return "";
    this.showTable(numbersHtml(columns, table(answer, names)[0]));
    return answer.remark;
  }

  /**
   * Play a setting. If it plays already, the scene stays, with the faults that the reader has clicked.
   * @param {Setting} setting
   */
  async watchView(setting) {
    const key = keyOfInputs(setting);
    const before = this.stage.player;
    if (before && key === this.watched) return "";
    this.isOpeningScene = true;
    try {
      await this.watch(setting);
    } finally {
      this.isOpeningScene = false;
    }
    if (this.stage.player !== before) this.watched = key;
    return "";
  }
}
