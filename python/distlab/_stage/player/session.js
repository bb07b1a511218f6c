/* A scene and the reader's changes to it: chosen options, faults injected by clicks, and the time window.
 * This module does not use the DOM. */

import { pythonCell } from "../../_live/literal.js";
import { notesOf, unpackRecording } from "./recording.js";
import { Scene } from "./scene.js";

/** @import {Recording} from "./recording.js" */
/** @import {Outcome} from "./run.js" */
/** @import {Design, Plain, Step} from "./types.js" */
/** @typedef {Record<string, string>} Texts */
/** @typedef {{set: Texts, literals: Texts, params: Record<string, Plain>}} Option */
/**
 * A component, which has a scene of its own. A page with a core leaves the recording out.
 * @typedef {{name: string, design: Design, names: string | null, recording?: string}} Part
 */
/**
 * The description of a scene, as page.py writes it.
 * @typedef {object} Payload
 * @property {Design} design
 * @property {string} recording packed
 * @property {Outcome} outcome
 * @property {string} title
 * @property {string} topic
 * @property {string} question
 * @property {[number, number]} window
 * @property {number | null} lasts how long a clicked fault lasts, in seconds; null: a quarter of the window
 * @property {string | null} faults the run's fault plan without clicks; null if it accepts no faults
 * @property {string[]} slowed
 * @property {{name: string, usual: string, options: [string, Option][]}[]} controls
 * @property {string | null} names
 * @property {string} remark
 * @property {[string, string]} [call] Python that makes the run, before and after its parameters
 * @property {number} rowsMax
 * @property {Part[]} components
 * @property {string} open the component that is shown first; empty: the whole run
 * @property {Step[]} [steps] of a walk
 * @property {"scene" | "space-time"} [view] the view that is shown first
 * @property {boolean} [lesson] whether the scene is part of a lesson
 * @property {{set: Texts, columns: string[]}} [rerun] what a page's core needs to repeat the run: the
 *   parameters, and the result columns that captions use
 * @property {string} [seed]
 * @property {number} [rep]
 * @property {Record<string, string>} [literals] parameters as Python, without the faults
 * @property {Record<string, Texts>} [literalsByHarm] the same after a click, by "component harm"
 */
/**
 * A reader's click. `harm` is the kind of fault, or "repair". If `inside` names a component, `node` and
 * `peer` are nodes of that component.
 * @typedef {{harm: string, node: number, peer?: number, inside?: string, time: number}} Click
 */
/** @typedef {{chosen: Texts, clicks: Click[], window: [number, number], open: string}} Changes */
/**
 * Simulates the run again with some parameters set, in the kernel or in a worker. It records the scene of
 * the component `open`, if there is one.
 * @typedef {(set: Record<string, string>, window: [number, number] | null, open?: string) =>
 *   Promise<{recording: Recording, result: Record<string, Plain>}>} Simulator
 */

/**
 * Return a count and a checksum of the events before a time, independent of the order of simultaneous events.
 * If either recording is thinned, both values come from the checksums that the core has stored, up to the
 * last time for which both recordings have one.
 * @param {Recording} recording
 * @param {number} time
 */
export function pastOf(recording, time, other = recording) {
  const { tables, texts } = recording;
  if ([recording, other].some((side) => notesOf(side, "@interval").length > 0)) {
    const [ownNotes, otherNotes] = [recording, other].map((side) => notesOf(side, "@past"));
    const last = ownNotes.findLastIndex(
      ([at]) => at < time && otherNotes.some(([otherTime]) => otherTime === at),
    );
    return ownNotes.slice(0, last + 1).reduce(
      ({ count, sum }, [, value]) => ({
        count: count + Math.floor(value / 65536),
        sum: (sum + value) % 65536,
      }),
      { count: 0, sum: 0 },
    );
  }
  const hashes = texts.map((text) => {
    let hash = 7;
    for (let k = 0; k < text.length; k++) hash = Math.imul(hash, 31) + text.charCodeAt(k);
    return hash;
  });
  let [count, sum] = [0, 0];
  for (const table of [tables.states, tables.events, tables.messages, tables.items]) {
    const { time: times, text, end, from } = table;
    const actors = table.actor ?? from ?? table.owner;
    for (let row = 0; row < times.length && times[row] < time; row++) {
      if (!from && end?.[row] === times[row]) continue;
      const word = Math.round(times[row] * 1e9) ^ (hashes[text[row]] ?? 0);
      sum = (sum + Math.imul(word, 2 * actors[row] + 3)) | 0;
      count++;
    }
  }
  return { count, sum };
}

/**
 * Return the design, recorded names and recording of the named component, or else of the whole run.
 * @type {(payload: Payload, name?: string) => Omit<Part, "name">}
 */
export const partOf = (payload, name) => payload.components.find((part) => part.name === name) ?? payload;

export class Session {
  /** @type {Map<string, Scene>} the cached scenes for the latest changes, by component */
  scenes = new Map();
  scenesOf = "";
  // The simulated seconds to show after a click. The window is extended if necessary.
  aftermath = 0;

  /**
   * @param {Payload} payload
   * @param {Recording} recording
   * @param {Simulator} [simulate]
   */
  constructor(payload, recording, simulate) {
    this.payload = payload;
    this.simulate = simulate;
    this.first = new Scene({ ...payload.design, steps: payload.steps }, recording, payload.outcome);
    this.scene = this.first;
    /** @type {Changes} */
    this.changes = { chosen: {}, clicks: [], window: payload.window, open: "" };
  }

  /**
   * Return the actor that represents the named component in the scene of the whole system.
   * @param {string} name
   */
  component(name) {
    return [...this.first.actors.values()].find((actor) => actor.holds && actor.fields.name === name);
  }

  /** Return the kinds of fault that the reader can inject into this run. */
  harms() {
    return this.simulate && this.payload.faults !== null ? Object.keys(this.scene.design.harms ?? {}) : [];
  }

  /** @param {Changes} changes */
  options({ chosen }) {
    return this.payload.controls.flatMap(({ name, usual, options }) =>
      options.filter(([label]) => label === chosen[name] && label !== usual).map(([, option]) => option),
    );
  }

  /**
   * Return the fault plan as text for the core. Clicks are appended with `by_hand=true`, which leaves the
   * earlier faults of the plan unchanged.
   * @param {Changes} changes
   */
  faults(changes) {
    const { faults, lasts, window } = this.payload;
    const duration = lasts ?? Number(((window[1] - window[0]) / 4).toPrecision(2));
    const basePlan = this.options(changes).findLast(({ set }) => "faults" in set)?.set.faults ?? faults;
    const rows = changes.clicks.map(({ harm, node, peer, inside, time }) =>
      [
        harm === "repair" ? "kind=repair" : partOf(this.payload, inside).design.harms?.[harm],
        `node=${inside ? `${inside}.` : ""}${node}`,
        ...(peer === undefined ? [] : [`peer=${inside ? `${inside}.` : ""}${peer}`]),
        `at=${time}`,
        ...(harm === "repair" ? [] : [`lasts=${duration}`]),
        "by_hand=true",
      ].join(", "),
    );
    return [basePlan === "none" ? "" : basePlan, ...rows].filter(Boolean).join("; ");
  }

  /**
   * Return the scene with these changes, simulating it if necessary. It is displayed only after `accept`.
   * @param {Changes} changes
   */
  async sceneWith(changes) {
    const key = JSON.stringify([changes.chosen, changes.clicks, changes.window]);
    if (key !== this.scenesOf) Object.assign(this, { scenes: new Map(), scenesOf: key });
    const { scenes } = this;
    const scene = scenes.get(changes.open) ?? (await this.newScene(changes));
    scenes.set(changes.open, scene);
    return scene;
  }

  /** @param {Changes} changes */
  async newScene(changes) {
    const { payload, simulate } = this;
    const { open } = changes;
    const { design, recording: packed } = partOf(payload, open);
    const { first, nodes } = this.component(open)?.fields ?? {};
    // Some components have no nodes until the run has a fault plan.
    const nodeRange = nodes ? [Number(first), Number(first) + Number(nodes)] : undefined;
    // A component's recording holds its own parameters and results.
    const recorded = { params: {}, result: {}, nodes: nodeRange };
    const options = this.options(changes);
    const moved = changes.window.some((time, k) => time !== payload.window[k]);
    if (options.length === 0 && changes.clicks.length === 0 && !moved) {
      if (!open) return this.first;
      if (packed) return new Scene(design, await unpackRecording(packed), recorded);
    }
    if (!simulate) throw new Error("This page holds only a recording, and cannot simulate.");
    const set = Object.assign({}, ...options.map((option) => option.set));
    if (changes.clicks.length > 0) set.faults = this.faults(changes);
    const { recording, result } = await simulate(set, changes.window, open);
    if (recording.end <= recording.begin) throw new Error("The run has ended before this window.");
    const params = Object.assign({}, payload.outcome.params, ...options.map((option) => option.params));
    return new Scene(design, recording, open ? recorded : { params, result });
  }

  /**
   * @param {Changes} changes
   * @param {Scene} scene
   */
  accept(changes, scene) {
    this.changes = changes;
    this.scene = scene;
  }

  /**
   * Return the current changes plus a click just after `time`. Any clicks after that time are dropped.
   * @param {Omit<Click, "time">} click
   * @param {number} time
   * @returns {Changes}
   */
  withClick(click, time) {
    const digits = Math.min(9, Math.max(0, Math.ceil(4.5 - Math.log10(this.scene.end - this.scene.begin))));
    const after = Number((time + 0.6 * 10 ** -digits).toFixed(digits));
    const clicks = [
      ...this.changes.clicks.filter((earlier) => earlier.time <= time + 1e-9),
      { ...click, inside: this.changes.open || undefined, time: after },
    ];
    const [begin, end] = this.changes.window;
    const until = this.aftermath > 0 ? Math.max(end, time + this.aftermath) : end;
    return { ...this.changes, clicks, window: [begin, until] };
  }

  /** The Python that shows the same scene; empty if there is none. */
  python() {
    const { call, literals, literalsByHarm } = this.payload;
    if (!call) return "";
    const faults = this.faults(this.changes);
    const clicked = this.changes.clicks
      .map(({ inside = "", harm }) => literalsByHarm?.[`${inside} ${harm}`])
      .filter(Boolean);
    const parameters = Object.assign(
      {},
      ...(clicked.length > 0 ? clicked : [literals]),
      ...this.options(this.changes).map((option) => option.literals),
    );
    if (faults) parameters.faults = JSON.stringify(faults);
    const run = [call[0], ...Object.entries(parameters).map((pair) => pair.join("="))].join(", ") + call[1];
    const window = this.changes.window.map((time) => Number(time.toPrecision(12)));
    const inside = this.changes.open && `.component(${JSON.stringify(this.changes.open)})`;
    return pythonCell(`${run}.show(window=(${window.join(", ")}))${inside}`);
  }
}
