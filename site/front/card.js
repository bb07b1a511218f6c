/* The page of a card: one set of controls for the scene, the sweep and the task. */

import { chart, legend } from "../../python/distlab/_live/chart.js";
import { goalsRequest, openCore, Replaced, sweepRequest, table } from "../../python/distlab/_live/core.js";
import { goalVerdict, jointVerdict } from "../../python/distlab/_live/goals.js";
import { pythonLine, scaled } from "../../python/distlab/_live/results.js";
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

/**
 * Update the link to the playground, so that it opens the curve with these parameters.
 * @param {Record<string, string>} set
 */
function leadToPlayground(set) {
  const link = /** @type {HTMLAnchorElement} */ (find('.onward a[href*="playground/"]'));
  const state = new URLSearchParams(link.hash.slice(1));
  for (const [name, text] of Object.entries(set)) state.set(`.${name}`, text);
  link.hash = String(state);
}

class Card {
  /** @type {Estimate[][] | undefined} for each point of the sweep, a cell for each goal */
  rows = undefined;
  /**
   * The estimate for each goal at the current choice, once that choice has been graded.
   * @type {Estimate[] | undefined}
   */
  measured = undefined;
  choice = "";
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
    this.form.addEventListener("change", () => this.choose());
    this.form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.grade();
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
    return this.sweep();
  }

  /**
   * The rows of a sweep; undefined after an error, or if the choice has changed meanwhile.
   * @param {"sweep" | "verdict"} asker
   * @param {Setting} setting
   */
  async simulate(asker, setting) {
    const [columns, { choice }] = [this.task.goals.map(({ column }) => column), this];
    try {
      const core = await this.core;
      if (!core) throw new Error("This browser cannot run the core.");
      const request =
        asker === "verdict" ? goalsRequest(setting, this.task.goals) : sweepRequest(setting, columns);
      const answer = await core.ask(asker, "sweep", request, columns.length);
      return choice === this.choice ? table(answer, columns) : undefined;
    } catch (error) {
      if (!(error instanceof Replaced)) this.say(`This could not be simulated: ${Object(error).message}`);
      return undefined;
    }
  }

  /**
   * The defaults that a call in Python must state to repeat this sweep.
   * @param {Setting} setting
   */
  async listStated(setting) {
    const core = await this.core;
    const answer = await core?.ask("sweep", "unused", sweepRequest(setting, [])).catch(() => undefined);
    return answer?.stated ?? {};
  }

  async sweep() {
    const choice = JSON.stringify(this.chosen());
    if (choice === this.choice) return;
    Object.assign(this, { choice, measured: undefined });
    this.say("");
    find(".charts").ariaBusy = "true";
    const setting = { ...this.task.sweep, set: this.parameters() };
    const { x = "", xs = [] } = setting;
    leadToPlayground({ ...setting.set, [x]: xs[this.task.x.at.indexOf(this.here())] });
    const rows = await this.simulate("sweep", setting);
    if (!rows) return;
    const stated = await this.listStated(setting);
    if (choice !== this.choice) return;
    leadToPlayground(stated);
    this.rows = rows;
    find(".python").textContent = pythonLine({ ...setting, set: { ...setting.set, ...stated } });
    find(".charts").ariaBusy = "false";
    this.draw();
  }

  async grade() {
    const { goals, grading, sweep } = this.task;
    const setting = { model: sweep.model, set: this.parameters(), seed: grading.seed };
    for (const reps of grading.reps) {
      this.say(reps === grading.reps[0] ? "Simulating…" : `This is close. Simulating ${reps} runs…`);
      const rows = await this.simulate("verdict", { ...setting, reps });
      if (!rows) return;
      const verdict = jointVerdict(goals.map((goal, k) => goalVerdict(rows[0][k], goal)));
      if (verdict !== "undecided" || reps === grading.reps.at(-1)) return this.conclude(rows[0], reps);
    }
  }

  /**
   * @param {Estimate[]} measured for each goal
   * @param {number} reps
   */
  conclude(measured, reps) {
    const { goals, why } = this.task;
    this.measured = measured;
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
    if (!rows || find(".charts").ariaBusy === "true") return;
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
      return extreme ? points.map(({ x, mean, theory }) => ({ x, mean, theory })) : points;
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
