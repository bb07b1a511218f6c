/* Requests to the WebAssembly core. Each caller (`asker`) has at most one request: a newer one replaces it.
 * */

import { inflate } from "../_stage/player/packed.js";
import { failuresText } from "./numbers.js";

/** @import {Gzipped} from "../_stage/player/packed.js" */

/** A request that has run for longer than this is stopped by a newer request of the same caller. */
const REPLACE_AFTER_MS = 400;
/** The step budget that all runs of one request share, which is about a minute of work. */
const REQUEST_STEPS = 2e9;
/** A smaller share of failures is an error of rounding, as in omissions.h. */
const NO_FAILURES = 1e-9;
/** A latency that leaves out this share of the requests is marked, as LOSSY in _plots/painter.py. */
const MARKED_FAILURES = 0.01;

/**
 * A sweep along x; without x it is a single point. Parameters are texts, as the core reads them. With
 * `derives`, the lengths that are not in `set` follow from the rest, as in Python; otherwise they are
 * the defaults.
 * @typedef {{model: string, set: Record<string, string>, x?: string, xs?: string[], reps: number,
 *   seed: number | string, derives?: boolean}} Setting
 */
/** @typedef {Pick<Setting, "model" | "set" | "seed">} RunSetting */
/**
 * What worker.js answers. Each kind of request fills only its own members.
 * @typedef {{points: number, values: Float64Array, remark: string, took: number, rows: ArrayBuffer,
 *   count: number, bytes: ArrayBuffer, names: string[] | null, verdict: object,
 *   stated: Record<string, string>,
 *   lengths: Record<string, string>, noScatter: boolean[], warnings?: string[], leftOut: number[],
 *   omissions: string[], pointLengths: Record<string, string>[]}} CoreAnswer
 */
/**
 * A metric at one point. `warnings` lists the point's warning codes, such as "overload, guarantee".
 * `failures` are the failed requests of a latency, and `note` describes them if they are many. `lengths` has
 * those that were derived.
 * @typedef {{mean: number, low: number, high: number, theory: number, agree?: boolean,
 *   warnings?: string, failures?: {share: number, what: string}, note?: string,
 *   lengths?: Record<string, string>}} Estimate
 */
/**
 * @typedef {{id: number, asker: unknown, kind: string, request: Uint8Array, columns: number, begun?: number,
 *   resolve: (answer: CoreAnswer) => void, reject: (why: unknown) => void}} CoreJob
 */

/** The rejection of a request that a newer request has replaced. */
export class Replaced extends Error {}

/** The rejection of a request that the reader has stopped. Other scripts of the page know it by its name. */
export class Stopped extends Error {
  name = "Stopped";
  message = "Stopped.";
}

export class Core {
  /** @type {Map<unknown, CoreJob>} */
  waiting = new Map();
  /** @type {CoreJob | null} */
  running = null;
  /** @type {Worker | null} */
  worker = null;
  /** @type {Promise<Worker> | null} */
  starting = null;
  /** @type {{module?: Promise<WebAssembly.Module>}} Compiled once, for all workers. */
  shared = {};

  /**
   * @param {Gzipped} packed the core
   * @param {string} script worker.js
   */
  constructor(packed, script) {
    this.packed = packed;
    this.source = script;
    this.script = URL.createObjectURL(new Blob([script], { type: "text/javascript" }));
    this.count = 0;
  }

  /** Return a client of the same compiled core with its own worker and queue. */
  second() {
    return Object.assign(new Core(this.packed, this.source), { shared: this.shared });
  }

  /** Start the worker before it is needed. If that fails, the next request reports the error. */
  prepare() {
    this.started().catch(() => {});
  }

  /**
   * Ask for a sweep, a trace or a check.
   * @param {unknown} asker
   * @param {string} kind
   * @param {string | Uint8Array} request
   * @returns {Promise<CoreAnswer>}
   */
  ask(asker, kind, request, columns = 0) {
    return new Promise((resolve, reject) => {
      this.waiting.get(asker)?.reject(new Replaced());
      const bytes = typeof request === "string" ? new TextEncoder().encode(request) : request;
      this.waiting.set(asker, {
        id: ++this.count,
        asker,
        kind,
        request: bytes,
        columns,
        resolve,
        reject,
      });
      const late = performance.now() - (this.running?.begun ?? Infinity) > REPLACE_AFTER_MS;
      if (late && this.running?.asker === asker) this.stop(new Replaced());
      this.next();
    });
  }

  /**
   * Reject the requests of one caller, or else of all, whether they wait or run.
   * @param {Error} reason
   * @param {unknown} [only]
   */
  cancel(reason, only) {
    for (const [asker, job] of this.waiting) {
      if (only && asker !== only) continue;
      this.waiting.delete(asker);
      job.reject(reason);
    }
    if (this.running && (!only || this.running.asker === only)) this.stop(reason);
  }

  /**
   * Terminate the worker and reject the running request. The next request starts a new worker.
   * @param {Error} reason
   */
  stop(reason) {
    this.worker?.terminate();
    this.worker = null;
    const running = this.running;
    this.running = null;
    running?.reject(reason);
    this.next();
  }

  async next() {
    if (this.running || this.waiting.size === 0) return;
    const [[asker, job]] = this.waiting;
    this.waiting.delete(asker);
    this.running = job;
    job.begun = performance.now();
    try {
      if (!this.worker) await this.started();
    } catch (error) {
      this.running = null;
      job.reject(error);
      this.next();
      return;
    }
    if (this.running !== job) return;
    const { id, kind, request, columns } = job;
    this.worker?.postMessage({ id, kind, request, columns });
  }

  async started() {
    if (this.worker) return;
    this.starting ??= this.start().finally(() => {
      this.starting = null;
    });
    this.worker = await this.starting;
  }

  async start() {
    this.shared.module ??= inflate(this.packed).then((bytes) => WebAssembly.compile(bytes));
    const core = await this.shared.module;
    const worker = new Worker(this.script);
    await new Promise((ready, failed) => {
      worker.onmessage = ready;
      worker.onerror = () => failed(new Error("This browser cannot run the core."));
      worker.postMessage({ core });
    });
    worker.onmessage = ({ data }) => this.answered(data);
    return worker;
  }

  /** @param {CoreAnswer & {id: number, error?: string, broken?: boolean}} message */
  answered({ id, error, broken, ...answer }) {
    const job = this.running;
    if (!job || job.id !== id) return;
    this.running = null;
    if (broken) {
      this.worker?.terminate();
      this.worker = null;
    }
    if (error) job.reject(new Error(error));
    else job.resolve(answer);
    this.next();
  }
}

/**
 * Return a client for the WebAssembly core that the page embeds or has loaded. Returns null if the page has
 * no core or the browser cannot run it.
 */
export function openCore() {
  const packed = Reflect.get(globalThis, "distlabCore");
  const script = document.getElementById("distlab-worker");
  if (!packed || !script || !globalThis.WebAssembly || !globalThis.DecompressionStream) return null;
  // Cache the compiled module on the <script> element, so that all scripts of the page share it.
  return Object.assign(new Core(packed, script.textContent ?? ""), { shared: script });
}

/** @type {(setting: Setting) => number} */
const runsOf = ({ x, xs = [], reps }) => reps * (x ? xs.length : 1);

/**
 * The request for a sweep.
 * @param {Setting} setting
 * @param {string[]} columns
 * @param {number} runs the number of runs that share the step budget
 */
export function sweepRequest(setting, columns, runs = runsOf(setting)) {
  const { model, set, x, xs = [], reps, seed, derives } = setting;
  const fixedParams = Object.entries(set).filter(([name]) => name !== x);
  return [
    `model ${model}`,
    `reps ${reps}`,
    `seed ${seed}`,
    `steps ${Math.ceil(REQUEST_STEPS / runs)}`,
    ...(derives ? ["derive"] : []),
    ...fixedParams.map(([name, text]) => `set ${name} ${text}`),
    ...(x ? xs.map((text) => `add ${x} ${text}`) : []),
    ...columns.map((name) => `get ${name}`),
  ].join("\n");
}

/**
 * Return the request for the columns of goals, as they are judged: a failed request is infinitely slow,
 * unless one of the goals bounds the failures.
 * @type {(setting: Setting, goals: {column: string, sign: string}[]) => string}
 */
export const goalsRequest = (setting, goals) =>
  [sweepRequest(setting, []), ...goals.map(({ column, sign }) => `goal ${sign} ${column}`)].join("\n");

/**
 * Return the request for a single run: repetition `rep` of a setting. `lines` are appended to it.
 * @type {(setting: RunSetting, rep: number, lines: string[]) => string}
 */
export const runRequest = ({ model, set, seed }, rep, lines) =>
  [sweepRequest({ model, set, seed, reps: 1 }, []), `first ${rep}`, ...lines].join("\n");

/** @type {(setting: Setting, rep: number) => string} */
export const traceRequest = (setting, rep) => runRequest(setting, rep, ["keep trace"]);

/**
 * Return the estimates in an answer, indexed by point and then by column.
 * @type {(answer: CoreAnswer, columns: string[]) => Estimate[][]}
 */
export function table(answer, columns) {
  const { points, values, noScatter, leftOut, omissions, pointLengths, warnings: codes } = answer;
  return Array.from({ length: points }, (_, i) =>
    columns.map((name, c) => {
      const [mean, low, high, theory] = values.subarray(4 * (i * columns.length + c));
      // `agree` marks an interval as a mere bound, which the interval of a quantile never is.
      const isQuantile = /_p\d+\b/.test(name);
      const agree = noScatter[i * columns.length + c] && low < high && !isQuantile;
      const warnings = codes?.[i];
      const remarks = { ...(agree && { agree }), ...(warnings && { warnings }) };
      const share = leftOut[i * columns.length + c];
      const failures = share > NO_FAILURES ? { share, what: omissions[c] } : undefined;
      const note = share >= MARKED_FAILURES ? failuresText({ failures }) : undefined;
      return { mean, low, high, theory, ...remarks, failures, note, lengths: pointLengths[i] };
    }),
  );
}
