/* Queries about the state of a recorded run at any time. Independent of models and of drawing. */

import { describe, notesOf, numberOrText } from "./recording.js";
import { groupRows, Shelf, countAtMost } from "./shelf.js";
import { niceTime, textOf } from "./values.js";

/** @import {Description, Recording} from "./recording.js" */
/** @import {Counter, Design, Lookup, Plain, Role, Series} from "./types.js" */
/**
 * The parameters and results of a run. For a component, `nodes` is the half-open range of node numbers that
 * accept faults.
 * @typedef {{params: Record<string, Plain>, result: Record<string, Plain>, nodes?: number[]}} Outcome
 */
/**
 * @typedef {object} Actor
 * @property {number} number
 * @property {number} node its node number in the fault plan, or -1
 * @property {string} role
 * @property {Role} design
 * @property {Record<string, Plain>} fields
 * @property {string} name
 * @property {string} group
 * @property {string} holds the kind of system inside it, if it is a component
 * @property {Counter[]} counters the counters that are nonzero at some time
 */
/** @typedef {Description & {time: number, end: number, node: number, peer: number}} Fault */

/** The window is divided into about this many intervals for counting rates. */
const INTERVALS = 48;
/** The factor that combines a text number and an actor number into one map key. */
const ACTOR_KEY_BASE = 2 ** 32;

/**
 * Return the parameters (scope "param.") or results (scope "result.") stored in a component's recording.
 * @type {(recording: Recording, scope: string) => Record<string, Plain>}
 */
function outcomeOf({ tables: { outcome }, texts }, scope) {
  const entries = Array.from(outcome.name, (name, row) => {
    const words = texts[outcome.text[row]];
    const value = words === "true" || words === "false" ? words === "true" : (words ?? outcome.value[row]);
    return { name: texts[name], value };
  });
  return Object.fromEntries(
    entries
      .filter(({ name }) => name.startsWith(scope))
      .map(({ name, value }) => [name.slice(scope.length), value]),
  );
}

export class Run {
  /** @type {Description[]} */
  descriptions = [];

  /**
   * @param {Design} design
   * @param {Recording} recording
   * @param {Outcome} outcome
   */
  constructor(design, recording, { params, result, nodes = [0, Infinity] }) {
    const { states, items, messages, links, cuts, samples, course } = recording.tables;
    this.recording = recording;
    this.tables = recording.tables;
    this.params = { ...params, ...outcomeOf(recording, "param.") };
    this.result = { ...result, ...outcomeOf(recording, "result.") };
    /** @type {Design} */
    this.design = { ...design, ...design.hosted?.[String(this.params.hosted)] };
    this.nodes = nodes;
    this.begin = recording.begin;
    this.end = recording.end;
    const [interval, grid] = ["@interval", "@grid"].map((name) => notesOf(recording, name)[0]?.[1]);
    /** Whether the recording holds only a sample of the run; see csrc/engine/scene/thinning.h. */
    this.thinned = interval !== undefined;
    this.grid = grid;
    this.instants = [this.end, ...notesOf(recording, "@instant").map(([time]) => time)];
    /**
     * The names of the states and counts that were recorded only as periodic snapshots. The set may also
     * contain other names.
     */
    this.snapshots = new Set(
      Array.from(course.name, (name, row) => (course.value[row] ? "count." : "") + recording.texts[name]),
    );
    this.interval = interval ?? niceTime((1.5 * (this.end - this.begin)) / INTERVALS);
    /** The extra times, around faults, at which the counting intervals are split. */
    this.edges = notesOf(recording, "@edge").map(([time]) => time);
    this.numbers = new Map(recording.texts.map((text, k) => [text, k]));
    this.states = groupRows(
      states.time.length,
      (row) => states.name[row] * ACTOR_KEY_BASE + states.actor[row] + 1,
    );
    this.stateNames = new Set([...this.states.values()].map(([row]) => recording.texts[states.name[row]]));
    this.samples = groupRows(samples.time.length, (row) => samples.name[row]);
    this.links = groupRows(links.time.length, (row) => `${links.from[row]} ${links.to[row]}`);
    const places = groupRows(
      items.time.length,
      (row) => items.place[row] * ACTOR_KEY_BASE + items.owner[row] + 1,
    );
    this.places = new Map([...places].map(([key, rows]) => [key, new Shelf(items, rows)]));
    this.messages = new Shelf(messages);
    this.cuts = new Shelf(cuts);
    this.faults = this.readFaults().filter(({ time }) => time <= this.end);
    this.changes = [...new Set(this.faults.flatMap(({ time, end }) => [time, end]))].sort((a, b) => a - b);
    /** From this time on, a run takes no faults and only checks that the system recovers. */
    this.healing = states.time[this.history(-1, "healing")[0]] ?? Infinity;
    this.faultsOf = groupRows(this.faults.length, (k) => this.faults[k].node);
    /** @type {Map<number, Actor>} */
    this.actors = new Map();
    for (let row = 0; row < this.tables.actors.actor.length; row++) this.addActor(row);
  }

  /**
   * Read the faults. A fault of a pooled replica is attributed to its service, with the replica as `member`.
   * @returns {Fault[]}
   */
  readFaults() {
    const { faults, actors } = this.tables;
    const pools = Array.from(actors.node, (first, row) => ({
      first,
      ...this.description(actors.text[row]),
    })).filter(({ fields }) => fields.pooled);
    return Array.from(faults.time, (time, row) => {
      const { kind, fields } = this.description(faults.text[row]);
      const node = faults.node[row];
      const fault = { kind, fields, time, end: faults.end[row], node, peer: faults.peer[row] };
      const pool = pools.find(
        ({ first, fields: { nodes } }) => node >= first && node < first + Number(nodes),
      );
      return pool ? { ...fault, node: pool.first, fields: { ...fields, member: node - pool.first } } : fault;
    });
  }

  /** @param {number} row */
  addActor(row) {
    const { actor: numbers, node: nodes, n, text } = this.tables.actors;
    const node = nodes[row] >= this.nodes[0] && nodes[row] < this.nodes[1] ? nodes[row] : -1;
    const { kind: role, fields } = this.description(text[row]);
    const design = this.design.roles?.[role] ?? {};
    /** @type {Record<string, Plain>} */
    const allFields = { ...fields, n: n[row], role, number: fields.number ?? numbers[row] };
    const counters = (design.counters ?? []).filter(({ state }) =>
      this.history(numbers[row], state).some((at) => this.stateOf(at)),
    );
    const texts = { name: "", group: "", holds: "" };
    const actor = { number: numbers[row], node, role, design, fields: allFields, counters, ...texts };
    this.actors.set(actor.number, actor);
    const get = this.lookup(actor, this.begin);
    actor.name = textOf(design.name, get) || `${role} ${n[row]}`;
    actor.group = textOf(design.group, get);
    actor.holds = textOf(design.holds, get);
    if (design.noun) actor.fields.noun = textOf(design.noun, get);
  }

  /**
   * Return the actor that a number in a text means. The servers of a shard name each other by their numbers
   * within the shard, but are drawn as their machines.
   * @param {number} number
   */
  actorNamedBy(number) {
    if (!this.stateNames.has("replica_number")) return this.actors.get(number);
    return [...this.actors.values()].find(
      (actor) => this.stateOf(this.history(actor.number, "replica_number")[0]) === number,
    );
  }

  /** @param {number} text */
  description(text) {
    this.descriptions[text] ??= describe(this.recording.texts[text]);
    return this.descriptions[text];
  }

  /**
   * Return the rows of the `states` table that record one state of an actor, in order of time.
   * @param {number} actor
   * @param {string} name
   */
  history(actor, name) {
    return this.states.get((this.numbers.get(name) ?? -1) * ACTOR_KEY_BASE + actor + 1) ?? [];
  }

  /**
   * Return the row of the table of states that is in effect at a time, or with `before`, just before it.
   * @param {number} actor
   * @param {string} name
   * @param {number} time
   * @returns {number | undefined}
   */
  stateRow(actor, name, time, before = false) {
    if (!this.stateNames.has(name)) return undefined;
    const rows = this.history(actor, name);
    const times = this.tables.states.time;
    let count = countAtMost(rows.length, (k) => times[rows[k]], time);
    while (before && count > 0 && times[rows[count - 1]] === time) count--;
    return rows[count - 1];
  }

  /**
   * @param {number | undefined} row
   * @returns {Plain}
   */
  stateOf(row) {
    if (row === undefined) return undefined;
    const { value, text } = this.tables.states;
    return text[row] < 0 ? value[row] : numberOrText(this.recording.texts[text[row]]);
  }

  /**
   * The faults that are aimed at an actor at a time.
   * @param {Actor} actor
   * @param {number} time
   */
  faultsOn(actor, time) {
    const faultIndices = actor.node < 0 ? [] : (this.faultsOf.get(actor.node) ?? []);
    return faultIndices.map((k) => this.faults[k]).filter((fault) => fault.time <= time && time < fault.end);
  }

  /**
   * Return an actor's status at a time: "up", "down", "paused" or "absent".
   * @param {Actor} actor
   * @param {number} time
   */
  status(actor, time) {
    const recordedStatus = String(
      this.stateOf(this.stateRow(actor.number, "status", time)) ?? actor.fields.status ?? "up",
    );
    const kinds = this.faultsOn(actor, time).map(({ kind, fields }) => ("member" in fields ? "" : kind));
    if (recordedStatus === "absent" || recordedStatus === "down") return recordedStatus;
    return kinds.includes("crash") ? "down" : kinds.includes("pause") ? "paused" : recordedStatus;
  }

  /**
   * @param {string} place
   * @param {number} owner
   */
  shelf(place, owner) {
    return this.places.get((this.numbers.get(place) ?? -1) * ACTOR_KEY_BASE + owner + 1);
  }

  /**
   * How many actors of a role, or items in a place, the recording has left out.
   * @param {string} name
   * @param {number} owner
   */
  omitted(name, owner) {
    const table = this.tables.omitted;
    for (let row = 0; row < table.count.length; row++)
      if (table.owner[row] === owner && this.recording.texts[table.name[row]] === name)
        return table.count[row];
    return 0;
  }

  /**
   * @param {string} place
   * @param {number} owner
   * @param {number} time
   */
  count(place, owner, time) {
    return (this.shelf(place, owner)?.count(time) ?? 0) + this.omitted(place, owner);
  }

  /**
   * Return how many items of a place at a time have no row of their own in the recording.
   * @param {string} place
   * @param {number} owner
   * @param {number} time
   */
  unlisted(place, owner, time) {
    return this.count(place, owner, time) - (this.shelf(place, owner)?.at(time).length ?? 0);
  }

  /**
   * Return the latest time, not after `time`, up to which a thinned recording has exact counts.
   * @param {number} time
   */
  counted(time) {
    if (!this.thinned || time >= this.end) return time;
    const edge = this.begin + Math.floor((time - this.begin) / this.interval + 1e-7) * this.interval;
    return Math.max(Math.round(edge * 1e9) / 1e9, ...this.edges.filter((at) => at <= time));
  }

  /**
   * Return the boundaries of the counting intervals within the window, including the splits around faults.
   */
  ticks() {
    const length = Math.ceil((this.end - this.begin) / this.interval - 1e-9) - 1;
    const whole = Array.from({ length }, (_, k) => this.counted(this.begin + (k + 1) * this.interval));
    return [...new Set([...whole, ...this.edges.filter((at) => at < this.end)])].sort((a, b) => a - b);
  }

  /**
   * Return the start of the counting interval, or of the part of one, that ends at `until`.
   * @param {number} until
   */
  before(until) {
    return this.counted(until - (this.edges.length > 0 ? 1e-6 : 1) * this.interval);
  }

  /**
   * Return the time up to which the rate that is shown at `time` is counted.
   * @param {number} time
   */
  ratedUntil(time) {
    return this.counted(Math.max(time, Math.min(this.begin + this.interval, ...this.edges)));
  }

  /**
   * Return the time whose value is displayed for a state, or for `count.PLACE`, at `time`. That is the time
   * of the latest snapshot if the name is recorded in snapshots, and otherwise `time` itself.
   * @param {string} name
   * @param {number} time
   */
  shownAt(name, time) {
    if (!this.snapshots.has(name)) return time;
    const tick = this.begin + Math.floor((time + 1e-10 - this.begin) / this.grid) * this.grid;
    const last = Math.max(tick, ...this.instants.filter((instant) => instant <= time + 1e-10));
    return time - last < 1e-9 ? time : last;
  }

  /**
   * Return the points of a series over the whole run, recorded on the request of design.py. There are none if
   * the window covers the whole run.
   * @param {Omit<Series, "say">} series
   * @param {number} [actor]
   */
  course({ state, place, sample, draw = "rate", of = "", merge }, actor) {
    const how = [state ? "state" : place ? "place" : draw, merge ?? (of ? "each" : "sum")];
    return notesOf(this.recording, ["@chart", ...how, of, state ?? place ?? sample].join(":"), actor);
  }

  /**
   * Return the number of the episode at a time. A new episode starts whenever a fault begins or ends.
   * @param {number} time
   */
  episode(time) {
    return countAtMost(this.changes.length, (k) => this.changes[k], time);
  }

  /**
   * Return the value at a time of a name that belongs to no actor, such as `param.NAME`.
   * @param {string} name
   * @param {number} time
   * @returns {Plain}
   */
  shared(name, time) {
    const dot = name.indexOf(".");
    const rest = name.slice(dot + 1);
    const active = () => this.faults.filter((fault) => fault.time <= time && time < fault.end).length;
    switch (dot < 0 ? name : name.slice(0, dot + 1)) {
      case "param.":
        return this.params[rest] ?? undefined;
      case "result.":
        return this.result[rest] ?? undefined;
      case "actors.":
        return this.actorNamedBy(Number(rest))?.name;
      case "count.":
        return this.count(rest, -1, time);
      case "time":
        return time;
      case "episode":
        return this.episode(time);
      case "faults":
        return active();
      case "calm":
        return active() > 0 ? undefined : time - this.changes[this.episode(time) - 1];
      default:
        return this.stateOf(this.stateRow(-1, name, time));
    }
  }

  /**
   * Return a function that resolves names for an actor at a time: its states, its fields, then shared names.
   * @param {Actor | undefined} actor
   * @param {number} time
   * @returns {Lookup}
   */
  lookup(actor, time) {
    return (name) => {
      if (!actor) return this.shared(name, time);
      if (name === "actor") return actor.name;
      if (name === "status") return this.status(actor, time);
      if (name.startsWith("count.") && this.shelf(name.slice(6), actor.number))
        return this.count(name.slice(6), actor.number, time);
      const state = this.stateOf(this.stateRow(actor.number, name, time));
      return state ?? (Object.hasOwn(actor.fields, name) ? actor.fields[name] : this.shared(name, time));
    };
  }

  /**
   * The actors of some roles.
   * @param {string | string[]} roles
   */
  actorsOf(roles) {
    return [...this.actors.values()].filter(({ role }) => [roles].flat().includes(role));
  }
}
