/* The core as WebAssembly in a worker of the page, which simulates a run again. */

import { coreOfPage, inflate } from "./packed.js";
import { readRecording } from "./recording.js";
import { partOf } from "./session.js";

/** @import {Gzipped} from "./packed.js" */
/** @import {Payload, Simulator} from "./session.js" */
/**
 * What page.py puts into a page that simulates.
 * @typedef {object} Core
 * @property {Gzipped} wasm
 * @property {string} worker the script of the playground's worker
 */
/** @typedef {Payload & Required<Pick<Payload, "rerun">>} Repeatable */

const STEPS_MAX = 2e9; // about a minute

/**
 * The request of page/page.h.
 * @type {(payload: Repeatable, set: Record<string, string>, window: number[], open?: string) => string}
 */
function requestOf(payload, set, window, open) {
  const { title, seed, rep, rowsMax, rerun } = payload;
  const { names } = partOf(payload, open);
  return [
    `model ${title}`,
    `seed ${seed}`,
    `first ${rep}`,
    `steps ${STEPS_MAX}`,
    `scene ${window.join(" ")} ${rowsMax}`,
    ...Object.entries({ ...rerun.set, ...set }).map(([name, text]) => `set ${name} ${text}`),
    ...(open ? [`set component_tables ${open}.scene`] : []),
    ...rerun.columns.map((name) => `get ${name}`),
    ...(names?.split("\n") ?? []).map((name) => `name ${name}`),
  ].join("\n");
}

/** @typedef {{error?: string, broken?: boolean, bytes: ArrayBuffer, values: Float64Array}} Answer */

/** @type {(worker: Worker, message: object) => Promise<Answer>} */
const answerOf = (worker, message) =>
  new Promise((resolve, reject) => {
    worker.onmessage = ({ data }) => resolve(data);
    worker.onerror = () => reject(new Error("This browser cannot run the core."));
    worker.postMessage(message);
  });

/**
 * Requests are answered one after the other. A worker that has run out of memory is replaced.
 * @param {Repeatable} payload
 * @param {Core} core
 * @returns {Simulator}
 */
export function workerSimulator(payload, core) {
  const { columns } = payload.rerun;
  const start = async () => {
    const worker = new Worker(URL.createObjectURL(new Blob([core.worker], { type: "text/javascript" })));
    await answerOf(worker, { core: await inflate(core.wasm) });
    return worker;
  };
  let started = start();
  /** @type {Promise<unknown>} */
  let previous = Promise.resolve();
  /** @type {Simulator} */
  const simulate = async (set, window, open) => {
    const worker = await started;
    const request = new TextEncoder().encode(requestOf(payload, set, window, open));
    const { error, broken, bytes, values } = await answerOf(worker, {
      kind: "scene",
      request,
      columns: columns.length,
    });
    if (broken) {
      worker.terminate();
      started = start();
    }
    if (error) throw new Error(error);
    return {
      recording: readRecording(bytes),
      result: Object.fromEntries(columns.map((name, k) => [name, values[4 * k]])),
    };
  };
  return (set, window, open) => {
    const answer = previous.then(() => simulate(set, window, open));
    previous = answer.catch(() => undefined);
    return answer;
  };
}

/**
 * The core that the page of a lesson carries, if it has one. Its worker starts with the first request.
 * @param {Payload} payload
 * @returns {Simulator | undefined}
 */
export function pageSimulator(payload) {
  const wasm = coreOfPage();
  const [worker, { rerun }] = [document.getElementById("distlab-worker")?.textContent, payload];
  if (!wasm || !worker || !rerun) return undefined;
  /** @type {Simulator | undefined} */
  let simulate;
  return (set, window, open) => {
    simulate ??= workerSimulator({ ...payload, rerun }, { wasm, worker });
    return simulate(set, window, open);
  };
}
