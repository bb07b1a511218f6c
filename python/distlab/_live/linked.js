/* The linked view: hover a point to read it, click it to watch one of its runs, choose two to compare them.
 * It is given curves, and `Runs` that come from the page's core, from the kernel or from recordings. */

import {
  differingTitles,
  evidenceOf,
  pairSentence,
  rankedRuns,
  runSentence,
  settingLines,
  shareSeed,
} from "./linked_words.js";
import { ChartPointer } from "./pointer.js";
import { StageView, theStage } from "./stage.js";

/** @import {Opening} from "../_stage/player/mount.js" */
/** @import {Simulator} from "../_stage/player/session.js" */
/** @import {FailureColumn} from "../_stage/player/setting.js" */
/** @import {ChartSpec} from "./chart.js" */
/** @typedef {{name: string, label: string, factor: number, unit?: string, source?: string}} Metric */
/** @typedef {ChartSpec & {y: Metric}} LinkedSpec */
/**
 * The runs behind a point of the chart. `id` stays the same across redraws, and `settings` are texts for
 * display. `y` is the point's metric, which is needed if the curves show different metrics.
 * @typedef {{id: string | number, settings: Record<string, string>, y?: Metric}} Watched
 */
/**
 * A metric in each repetition, in SI units; null where the run failed. Points with the same `seed` have
 * common random numbers. `worst` is "highest" or "lowest", if that is known.
 * @typedef {{values: (number | null)[], seed: string, worst?: string}} Repetitions
 */
/**
 * @typedef {{payload: Opening, simulate?: Simulator, warning?: string,
 *   failures: (FailureColumn & {value: number | null})[]}} Opened
 */
/** @typedef {Repetitions & Opened & {run: Watched, rep: number}} Shown */
/**
 * @template Run
 * @typedef {object} Runs
 * @property {(run: Run) => Promise<string>} prepare prepares playback; returns "", or why it is impossible
 * @property {(run: Run, y: Metric) => Promise<Repetitions>} values
 * @property {(run: Run, rep: number) => Promise<Opened>} open
 */

/** The scene is updated to the chosen point once the curve has not changed for this long. */
const FOLLOW_AFTER_MS = 200;
const INVITATION = "Click a point to watch one of its runs. You can then compare it with a second point.";
const MANUAL_FAULTS_WARNING = "The scene now has your changes by hand. The curve and this number do not.";
const WATCH_HTML = `<div class="dl-chosen"><div role="status"><b class="dl-where"></b>
  <p class="dl-which"></p><p class="dl-warning"></p></div><div class="dl-buttons">
  <span role="group" aria-label="Which run"><button type="button" value="median">Typical</button
  ><button type="button" value="highest"></button><button type="button" value="lowest"></button></span>
  <button type="button" value="second"></button>
  <button type="button" value="close" aria-label="Close" title="Close">×</button>
  </div></div><div class="dl-scenes"></div>`;

/**
 * Return the repetition with the "lowest", "median" or "highest" value, as `Sweep.show` chooses it.
 * @type {(repetitions: Repetitions, rank: string) => number}
 */
function repetitionAt(repetitions, rank) {
  const ranked = rankedRuns(repetitions);
  const firstCompleted = repetitions.values.findIndex((value) => value !== null);
  return ranked.at({ lowest: 0, highest: -1 }[rank] ?? (ranked.length - 1) >> 1) ?? firstCompleted;
}

/** @template {Watched} Run */
export class LinkedChart {
  /** @type {Run[]} */
  chosen = [];
  /** @type {Shown[]} */
  shown = [];
  rank = "median";
  wantsSecond = false;
  /**
   * The reason why no run can be played: "" if runs can be played, undefined until that is checked.
   * @type {string | undefined}
   */
  why;
  asked = 0;
  following = 0;
  /** @type {(() => void) | undefined} called when other runs are shown, or the reader has changed a scene */
  onChange;

  /**
   * @param {HTMLElement} place
   * @param {Runs<Run>} runs
   * @param {{below?: HTMLElement}} options if given, `below` holds the buttons and the scenes
   */
  constructor(place, runs, { below } = {}) {
    const plot = '<div class="dl-plot"></div>';
    place.innerHTML = plot;
    this.root = below ?? place;
    this.root.innerHTML = `<div class="dl-linked"><div>${below ? "" : plot}${WATCH_HTML}</div></div>`;
    this.runs = runs;
    this.stage = new StageView(this.find(".dl-scenes"));
    this.pointer = new ChartPointer(this.find(".dl-plot", place), (run, second) =>
      this.choose(/** @type {Run} */ (run), second),
    );
    this.chart = this.pointer.chart;
    this.find(".dl-buttons").onclick = ({ target, detail }) => {
      if (detail < 2) this.press(/** @type {HTMLButtonElement} */ (target).value);
    };
    // Prevent text selection when a double click lands here because the first click moved the chart.
    this.root.onmousedown = (event) => event.detail < 2 || this.shown.length > 0;
    this.tell();
  }

  /** @param {string} selector */
  find(selector, within = this.root) {
    return /** @type {HTMLElement} */ (within.querySelector(selector));
  }

  /** @param {LinkedSpec} spec */
  draw(spec) {
    const { pointer } = this;
    const state = () => JSON.stringify([this.chosen, pointer.spec?.y.name]);
    const before = state();
    pointer.draw(spec);
    this.chosen = this.chosen.map((run) => /** @type {Run} */ (pointer.placeOf(run)?.point.run ?? run));
    if (this.chosen.length > 0 && state() !== before) {
      // What plays, or is about to, belongs to the old curve.
      this.asked++;
      this.stage.place.ariaBusy = "true";
      this.tell();
      clearTimeout(this.following);
      this.following = setTimeout(() => this.watch(this.chosen), FOLLOW_AFTER_MS);
    }
    const first = pointer.places.find(({ point }) => point.run)?.point.run;
    if (!first || this.why !== undefined) return;
    this.why = "";
    this.runs.prepare(/** @type {Run} */ (first)).then(
      (why) => Object.assign(this, { why }).tell(),
      // Ignore a failure for now. It is reported when the reader clicks a point.
      () => this.tell(),
    );
  }

  /** Forget the chosen points, and stop their scenes. */
  clear() {
    this.why = undefined;
    this.watch([]);
  }

  /**
   * Play a clicked point, alone or as the second of a pair. While a pair plays, a click replaces B.
   * @type {(run: Run, second: boolean) => Promise<void>}
   */
  async choose(run, second) {
    const [a, b] = this.chosen;
    if (this.why || (this.wantsSecond && run.id === a.id)) return;
    const isPair = second || this.wantsSecond || (b && this.shown.length > 0);
    await this.watch(a && run.id !== a.id && isPair ? [a, run] : [run]);
    const { place, player } = this.stage;
    const lowest = Math.max(innerHeight / 2, Number.parseFloat(getComputedStyle(place).scrollMarginTop));
    if (player && place.getBoundingClientRect().top > lowest)
      place.scrollIntoView({ behavior: (await theStage()).prefersStill() ? "instant" : "smooth" });
  }

  /** @param {string} [button] */
  press(button) {
    if (button === "second" && this.chosen.length === 2) this.watch([this.chosen[0]]);
    else if (button === "second") {
      this.wantsSecond = !this.wantsSecond;
      this.tell();
      this.chart.focus();
    } else if (button === "close") {
      this.watch([]);
      this.chart.focus();
    } else if (button) this.watch(this.chosen, button);
  }

  /**
   * Play the runs of zero, one or two points. If two points have common random numbers, both play the same
   * repetition.
   * @param {Run[]} chosen
   */
  async watch(chosen, rank = chosen.length > 0 ? this.rank : "median") {
    const requestNumber = ++this.asked;
    clearTimeout(this.following);
    Object.assign(this, { chosen, rank, wantsSecond: false });
    const y = chosen[0]?.y ?? this.pointer.spec?.y;
    this.pointer.mark(chosen);
    if (chosen.length === 0 || !y) return this.stop("");
    this.stage.pause();
    this.stage.place.ariaBusy = "true";
    this.tell();
    try {
      const repetitionsByPoint = await Promise.all(chosen.map((run) => this.runs.values(run, y)));
      if (requestNumber !== this.asked) return;
      const failedPoint = chosen.find((_, k) =>
        repetitionsByPoint[k].values.every((value) => value === null),
      );
      if (failedPoint)
        throw new Error(this.pointer.placeOf(failedPoint)?.point.note ?? "All runs of this point failed.");
      const first = repetitionAt(repetitionsByPoint[0], rank);
      const opening = repetitionsByPoint.map(async (repetitions, k) => {
        const isCommon =
          repetitions.seed === repetitionsByPoint[0].seed && typeof repetitions.values[first] === "number";
        const rep = isCommon ? first : repetitionAt(repetitions, rank);
        return { ...repetitions, ...(await this.runs.open(chosen[k], rep)), run: chosen[k], rep };
      });
      const shown = await Promise.all(opening);
      if (requestNumber === this.asked) await this.play(shown, y);
      if (requestNumber === this.asked)
        this.settle(shown, shown.find(({ warning }) => warning)?.warning ?? "");
    } catch (error) {
      if (requestNumber === this.asked) this.stop(/** @type {Error} */ (error).message);
    }
  }

  /** @type {(shown: Shown[], y: Metric) => Promise<void>} */
  play([a, b], y) {
    return this.stage.put((stage, host) => {
      this.find(".dl-linked").classList.toggle("dl-two", Boolean(b));
      if (!b) return stage.mount(host, a.payload, stage.css, { simulate: a.simulate, compact: true });
      const titles = differingTitles(a.run, b.run).slice(0, 3);
      const sides = [a, b].map((side) => ({ ...side, label: settingLines(side.run, titles).join(" · ") }));
      const { pointer } = this;
      const points = pointer.spec?.y.extreme ? [] : [a, b].map(({ run }) => pointer.placeOf(run)?.point);
      const words = { differs: pairSentence(a, b, y), evidence: evidenceOf(a, b, y, points) };
      return stage.mountPair(host, sides, stage.css, words);
    });
  }

  /** @param {string} warning */
  stop(warning) {
    this.stage.close();
    this.find(".dl-linked").classList.remove("dl-two");
    this.settle([], warning);
  }

  /**
   * Record which runs are shown, end the busy state, and display a warning if there is one.
   * @type {(shown: Shown[], warning: string) => void}
   */
  settle(shown, warning) {
    const { player, place } = this.stage;
    const warn = (byHand = false) => {
      this.find(".dl-warning").textContent = warning || (byHand ? MANUAL_FAULTS_WARNING : "");
      this.onChange?.();
    };
    if (player && "session" in player) player.onChange = () => warn(player.session.changes.clicks.length > 0);
    this.shown = shown;
    place.ariaBusy = "false";
    warn();
    this.tell();
  }

  /** Return the status text: which runs are playing, or what to do next. */
  sentence() {
    const { shown, rank, why } = this;
    const [a, b] = shown;
    const y = a?.run.y ?? this.pointer.spec?.y;
    if (this.chosen.length === 0) return why === "" ? INVITATION : (why ?? "");
    if (this.wantsSecond) return "Now choose a second point in the chart.";
    if (this.stage.place.ariaBusy === "true") return "Simulating…";
    if (!a || !y) return "";
    if (!b) return runSentence(a, rank, y);
    const cause = a.seed === b.seed ? "B lacks this repetition" : "the points have independent seeds";
    const second = shareSeed(a, b)
      ? "The same repetition, so the same seed."
      : `${runSentence(b, rank, y)} They cannot share a seed, because ${cause}.`;
    return `A: ${runSentence(a, rank, y)}\nB: ${second}`;
  }

  /** Update the status text and the buttons. */
  tell() {
    const { chosen, shown, rank } = this;
    const [a] = shown;
    this.find(".dl-linked").classList.toggle("dl-idle", chosen.length === 0);
    this.find(".dl-linked").classList.toggle("dl-still", Boolean(this.why));
    this.find(".dl-where").textContent =
      chosen.length > 1 ? "Two runs side by side" : chosen.flatMap((run) => settingLines(run)).join(" · ");
    this.find(".dl-which").textContent = this.sentence();
    // If no other run can be opened, the buttons could only close the current runs, so disable them.
    for (const button of this.find(".dl-buttons").querySelectorAll("button"))
      button.disabled = Boolean(this.why) && shown.length > 0;
    this.find(".dl-buttons span").hidden = a ? rankedRuns(a).length < 2 : rank === "median";
    for (const [value, neutralLabel] of Object.entries({
      median: "",
      highest: "Highest",
      lowest: "Lowest",
    })) {
      const button = this.find(`[value=${value}]`);
      button.ariaPressed = String(value === rank);
      if (neutralLabel) button.textContent = a?.worst ? (value === a.worst ? "Worst" : "Best") : neutralLabel;
    }
    Object.assign(this.find("[value=second]"), {
      textContent: chosen.length > 1 ? "Only A" : "Compare with…",
      ariaPressed: chosen.length > 1 ? null : String(this.wantsSecond),
      hidden: this.pointer.places.length < 2,
    });
  }
}
