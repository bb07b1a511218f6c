/* The page of a card: one set of controls for the scene, the sweep and the task. */

import { chart, legend } from "../../python/distlab/_live/chart.js";
import { goalsRequest, openCore, Stopped, sweepRequest, table } from "../../python/distlab/_live/core.js";
import { Current, keyOfInputs } from "../../python/distlab/_live/current.js";
import { goalVerdict, jointVerdict } from "../../python/distlab/_live/goals.js";
import { pythonCell } from "../../python/distlab/_live/literal.js";
import { forPython, pythonLine, scaled } from "../../python/distlab/_live/results.js";
import { countClicksOnce } from "../../python/distlab/_stage/player/input.js";
import { keepInAddress } from "../../python/distlab/_stage/player/page.js";
import { begin, find, openStage } from "./stage.js";
import { goalLine } from "./verdict.js";

/** @import {Player} from "../../python/distlab/_stage/player/player.js" */
/** @import {Core, Estimate, Setting} from "../../python/distlab/_live/core.js" */
/** @import {Goal} from "./verdict.js" */
/**
 * What card_page.py writes.
 * @typedef {object} Task
 * @property {Setting} sweep
 * @property {{label: string, log: boolean, at: number[]}} x
 * @property {string} marker the name of the control that sets the swept parameter
 * @property {Record<string, number>} places the x value of each option of that control
 * @property {{reps: number[], seed: number}} grading the `reps` are tried in turn until one decides
 * @property {Goal[]} goals
 * @property {string} why
 */

/** The minimum width of a chart, in pixels. */
const CHART_WIDTH_MIN = 200;

class Card {
  /** @type {Estimate[][] | undefined} for each point of the sweep, a cell for each goal */
  rows = undefined;
  /**
   * The estimate for each goal at the current choice, once that choice has been graded.
   * @type {Estimate[] | undefined}
   */
  measured = undefined;
  /** The key of the choice whose sweep was asked for last. */
  asked = "";
  isGrading = false;
  /** @type {IntersectionObserver | undefined} */
  watcher = undefined;

  /**
   * @param {Player} player
   * @param {Promise<Core | null>} core
   */
  constructor(player, core) {
    this.player = player;
    this.core = core;
    /** @type {Task} */
    this.task = JSON.parse(find("#task").textContent ?? "");
    this.form = /** @type {HTMLFormElement} */ (find("form"));
    this.onward = /** @type {HTMLAnchorElement} */ (find('.onward a[href*="playground/"]'));
    this.usualLink = this.onward.hash.slice(1);
    const currentOf = (/** @type {(isCurrent: boolean) => void} */ mark) =>
      new Current(this.form, () => this.chosen(), mark);
    this.scene = currentOf((isCurrent) => find(".scene").toggleAttribute("inert", !isCurrent));
    this.verdict = currentOf((isCurrent) => isCurrent || this.say(""));
    this.curves = currentOf((isCurrent) => {
      find(".charts").ariaBusy = String(!isCurrent);
      find(".python").hidden = !isCurrent;
    });
    countClicksOnce(this.form);
    this.form.addEventListener("change", () => this.choose());
    this.form.addEventListener("submit", (event) => {
      event.preventDefault();
      if (this.isGrading) this.stopGrading("Stopped.");
      else this.grade();
    });
    find(".watch").addEventListener("click", () => {
      player.$(".card").focus({ preventScroll: true });
      find(".scene").scrollIntoView();
    });
    new ResizeObserver(() => this.draw()).observe(find(".charts"));
  }

  /** Return the label of each control's chosen option, by the control's name. */
  chosen() {
    const inputs = [...this.form.querySelectorAll("input")].filter(({ checked }) => checked);
    return Object.fromEntries(inputs.map(({ name, value }) => [name, value]));
  }

  /** Return the x value of the chosen options on the chart. */
  here() {
    return this.task.places[this.chosen()[this.task.marker]];
  }

  /** Return the sweep's parameters as texts, overridden by the options chosen in the form. */
  parameters() {
    const chosen = this.chosen();
    const options = this.player.session.payload.controls.flatMap(({ name, options }) =>
      options.filter(([label]) => label === chosen[name]).map(([, option]) => option.set),
    );
    return Object.assign({}, this.task.sweep.set, ...options);
  }

  async choose() {
    const { player } = this;
    const { controls, window } = player.session.payload;
    const chosen = this.chosen();
    for (const { name, usual } of controls) if (chosen[name] === usual) delete chosen[name];
    this.sweep();
    await player.change({ chosen, clicks: [], window, open: "" });
    this.playOnceSeen();
  }

  /** Start playback once the scene is visible. On a phone it is far above its controls. */
  playOnceSeen() {
    this.watcher?.disconnect();
    this.watcher = new IntersectionObserver((entries, watcher) => {
      if (!entries.at(-1)?.isIntersecting) return;
      watcher.disconnect();
      begin(this.player);
    });
    this.watcher.observe(this.player.$(".picture"));
  }

  /**
   * Set the form's controls to the scene's current options, which may come from a link, and update the sweep.
   */
  follow() {
    const { changes, payload } = this.player.session;
    for (const input of this.form.querySelectorAll("input")) {
      const usual = payload.controls.find(({ name }) => name === input.name)?.usual;
      input.checked = input.value === (changes.chosen[input.name] ?? usual);
    }
    this.scene.accept(keyOfInputs(this.chosen()));
    return this.sweep();
  }

  /**
   * Point the link to the playground at the curve with these parameters.
   * @param {Setting} setting
   */
  leadToPlayground({ set, x = "", xs = [] }) {
    const state = new URLSearchParams(this.usualLink);
    const marked = { ...set, [x]: xs[this.task.x.at.indexOf(this.here())] };
    for (const [name, text] of Object.entries(marked)) state.set(`.${name}`, text);
    this.onward.hash = String(state);
  }

  async loadedCore() {
    const core = await this.core;
    if (!core) throw new Error("This browser cannot run the core.");
    return core;
  }

  /** @param {Error} error */
  sayError({ message }) {
    this.say(`This could not be simulated: ${message}`);
  }

  async sweep() {
    const key = keyOfInputs(this.chosen());
    if (key === this.asked) return;
    this.asked = key;
    this.stopGrading("");
    this.curves.clear();
    const setting = { ...this.task.sweep, set: this.parameters() };
    const columns = this.task.goals.map(({ column }) => column);
    this.leadToPlayground(setting);
    const simulate = async () => {
      const core = await this.loadedCore();
      const answer = await core.ask("sweep", "sweep", sweepRequest(setting, columns), columns.length);
      const survey = await core.ask({}, "unused", sweepRequest(setting, []));
      return { rows: table(answer, columns), stated: forPython(setting, survey) };
    };
    await this.curves.run(
      simulate,
      ({ rows, stated }) => {
        this.rows = rows;
        this.leadToPlayground(stated);
        find(".python").textContent = pythonCell(pythonLine(stated));
      },
      (error) => {
        this.rows = undefined;
        for (const place of [...find(".charts").children, find(".dl-legend"), find(".python")])
          place.replaceChildren();
        this.sayError(error);
      },
    );
    this.draw();
  }

  /** @param {boolean} isGrading */
  offerStop(isGrading) {
    this.isGrading = isGrading;
    find(".dl-button").textContent = isGrading ? "Stop" : "Check my answer";
  }

  /** @param {string} words what replaces the verdict */
  stopGrading(words) {
    this.measured = undefined;
    this.verdict.clear();
    this.offerStop(false);
    this.say(words);
    this.core.then((core) => core?.cancel(new Stopped(), "verdict")).catch(() => undefined);
  }

  async grade() {
    const { goals, grading, sweep } = this.task;
    const setting = { model: sweep.model, set: this.parameters(), seed: grading.seed };
    const columns = goals.map(({ column }) => column);
    this.say("Simulating…");
    this.offerStop(true);
    const simulate = async () => {
      const core = await this.loadedCore();
      for (let k = 0; ; k++) {
        if (!this.isGrading) throw new Stopped();
        const reps = grading.reps[k];
        if (k > 0) this.say(`This is close. Simulating ${reps} runs…`);
        const request = goalsRequest({ ...setting, reps }, goals);
        const [measured] = table(await core.ask("verdict", "sweep", request, columns.length), columns);
        const verdict = jointVerdict(goals.map((goal, c) => goalVerdict(measured[c], goal)));
        if (verdict !== "undecided" || k === grading.reps.length - 1) return { measured, reps };
      }
    };
    await this.verdict.run(
      simulate,
      ({ measured, reps }) => this.conclude(measured, reps),
      (error) => {
        this.offerStop(false);
        this.sayError(error);
      },
    );
  }

  /**
   * @param {Estimate[]} measured for each goal
   * @param {number} reps
   */
  conclude(measured, reps) {
    const { goals, why } = this.task;
    this.measured = measured;
    this.offerStop(false);
    const verdicts = goals.map((goal, k) => goalVerdict(measured[k], goal));
    const missed = verdicts.filter((verdict) => verdict === "fails").length;
    const which = goals.length === 1 ? "the goal is" : missed > 1 ? "both goals are" : "one goal is";
    const [words, outcome] = {
      holds: [`Solved. ${why}`, "met"],
      fails: [`Not yet. ${reps} runs show that ${which} missed.`, "missed"],
      undecided: [`Even ${reps} runs do not decide this. Look for a choice with a wider margin.`, ""],
    }[jointVerdict(verdicts)];
    const lines = goals.map((goal, k) => goalLine(measured[k], goal, reps));
    this.say(words, outcome, lines);
    this.draw();
    find(".charts").scrollIntoView({ block: "nearest" });
    find(".dl-button").scrollIntoView({ block: "nearest" });
  }

  /**
   * @param {string} words
   * @param {string[]} lines one for each goal, once there is a verdict
   */
  say(words, outcome = "", lines = []) {
    const verdict = Object.assign(find(".verdict"), { className: `verdict ${outcome}` });
    const items = lines.map((textContent) => Object.assign(document.createElement("span"), { textContent }));
    verdict.replaceChildren(words, ...items);
  }

  draw() {
    const { task, rows, measured } = this;
    if (!rows || !this.curves.holds()) return;
    const here = this.here();
    const all = task.goals.flatMap(({ label, factor, sign, limit, extreme }, k) => {
      const points = task.x.at.map((x, i) => ({ x, ...scaled(rows[i][k], factor) }));
      const [curves, place] = [[{ name: "simulated", points }], find(`.chart:nth-child(${k + 1})`)];
      const undecided = measured && goalVerdict(measured[k], task.goals[k]) === "undecided";
      place.innerHTML = chart({
        x: task.x,
        y: { label, extreme },
        curves,
        here,
        goal: { sign, limit: limit * factor },
        measured: measured && { x: here, value: measured[k].mean * factor, undecided },
        width: Math.max(place.clientWidth, CHART_WIDTH_MIN),
        height: place.clientHeight,
      });
      return extreme ? points.map((point) => ({ ...point, low: NaN, high: NaN })) : points;
    });
    find(".dl-legend").innerHTML = legend([{ name: "simulated", points: all }]);
  }
}

/** @type {(css: string, extra: string) => Promise<void>} */
export async function openCard(css, extra) {
  const { player, core } = await openStage(css + extra);
  const card = new Card(player, core.ready.then(openCore));
  // The card reports a failure to load the core by itself, so ignore the rejection here.
  card.form.addEventListener("submit", () => core.waitWithNotice().catch(() => undefined));
  if (!location.hash) card.playOnceSeen();
  await keepInAddress(player, () => card.follow());
  if (location.hash && !player.touched) card.playOnceSeen();
  await card.follow();
  Object.assign(find(".scene"), { card }).dataset.ready = "true";
}
