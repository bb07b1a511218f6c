/* Creates the scene of any setting in a page without Python, as `run.show()` would. */

import { runRequest } from "../../_live/core.js";
import { asPython } from "../../_live/literal.js";
import { forPython } from "../../_live/results.js";
import { unpacked } from "./packed.js";
import { describe } from "./recording.js";
import { pageSimulator, sceneCore } from "./simulator.js";

/** @import {RunSetting} from "../../_live/core.js" */
/** @import {Opening} from "./mount.js" */
/** @import {Simulator} from "./session.js" */
/** @import {Design} from "./types.js" */
/** @typedef {{name: string, title: string, unit: string, factor: number}} FailureColumn */
/**
 * What designs.py writes for a model.
 * @typedef {object} Staging
 * @property {Design} design
 * @property {Partial<Design>} system the design keys to replace if the run has components
 * @property {string} names
 * @property {string[]} columns the result columns that captions use
 * @property {FailureColumn[]} failures
 * @property {Record<string, string>} worst "highest" or "lowest", for each column that has a worse direction
 * @property {string | null} faults the default plan
 * @property {number} rowsMax
 */

const WARM_STEPS = 200_000;

/** @type {Promise<Record<string, Staging>> | undefined} */
let stagings;

/** @type {(model: string) => Promise<Staging | undefined>} */
export async function stagingOf(model) {
  stagings ??= unpacked(Reflect.get(globalThis, "distlabDesigns"));
  return (await stagings)[model];
}

/** @type {(kind: string, setting: RunSetting, rep: number, lines: string[], columns?: number) =>
 *   Promise<import("../../_live/core.js").CoreAnswer>} */
export async function askAboutRun(kind, setting, rep, lines, columns) {
  const core = sceneCore();
  if (!core) throw new Error("This browser cannot run the core.");
  return core.ask({}, kind, runRequest(setting, rep, lines), columns);
}

/**
 * Simulate the beginning of a run, so that the browser compiles the model and the recorder before the first
 * click.
 * @param {RunSetting} setting
 */
export async function warmUp(setting) {
  const staging = await stagingOf(setting.model);
  if (!staging) return;
  const names = staging.names.split("\n").map((name) => `name ${name}`);
  const lines = [`steps ${WARM_STEPS}`, `scene auto ${staging.rowsMax}`, ...names];
  await askAboutRun("scene", setting, 0, lines).catch(() => undefined);
}

/**
 * Return the core's survey of a setting to whose plan a fault of each of these kinds is added.
 * @type {(setting: RunSetting, plan: string | null, harms: [string, string][], nodePrefix?: string) =>
 *   Promise<import("../../_live/core.js").CoreAnswer>}
 */
function surveyWith(setting, plan, harms, nodePrefix = "") {
  const rows = harms.map(([name, row]) => {
    const ends = `node=${nodePrefix}0${name === "cut" ? `, peer=${nodePrefix}1` : ""}`;
    return `${row}, ${ends}, at=0, lasts=1ms, by_hand=true`;
  });
  const faults = [...(plan && plan !== "none" ? [plan] : []), ...rows].join("; ");
  return askAboutRun("unused", { ...setting, set: { ...setting.set, ...(faults && { faults }) } }, 0, []);
}

/**
 * Return the design without the kinds of fault that the core rejects for this setting.
 * @type {(design: Design, setting: RunSetting, plan: string | null, nodePrefix: string) => Promise<Design>}
 */
async function withAcceptedFaults(design, setting, plan, nodePrefix) {
  const accepted = Object.entries(design.harms ?? {}).map(async (harm) =>
    (await surveyWith(setting, plan, [harm], nodePrefix)).names ? [harm] : [],
  );
  return { ...design, harms: Object.fromEntries((await Promise.all(accepted)).flat()) };
}

/**
 * Return the Python call that reproduces a run, in the form that `ModelRun.about` writes. A click can give
 * a parameter an effect, so the call has other parameters once there are clicks.
 * @type {(setting: RunSetting, rep: number, payload: Opening) => Promise<Partial<Opening>>}
 */
async function pythonCallOf(setting, rep, { faults, design }) {
  const { model, seed } = setting;
  /** @param {[string, string][]} harms */
  const literalsWith = async (harms) => {
    const { set } = forPython({ ...setting, reps: 1 }, await surveyWith(setting, faults, harms));
    return Object.fromEntries(Object.entries(set).map(([name, text]) => [name, asPython(text)]));
  };
  const first = `("${model}", seed=${seed}`;
  return {
    call: rep ? [`dl.sweep${first}`, `, reps=${rep + 1}).replay(0, ${rep})`] : [`dl.run${first}`, ")"],
    literals: await literalsWith([]),
    literalsWithClicks: await literalsWith(Object.entries(design.harms ?? {})),
  };
}

/**
 * Simulate one repetition of a setting for the player.
 * @param {RunSetting} setting
 * @param {number} rep
 * @param {{key?: string, columns?: string[], window?: [number, number] | null}} options
 *   `key`: the run's random key, if it is not derived from the seed; `columns`: extra result columns
 */
export async function openSetting(setting, rep, { key, columns = [], window = null } = {}) {
  const { model, set, seed } = setting;
  const staging = await stagingOf(model);
  if (!staging) throw new Error(`${model} has no scene.`);
  const wanted = new Set([...staging.columns, ...staging.failures.map(({ name }) => name), ...columns]);
  const faults = set.faults ?? staging.faults;
  /** @type {Opening} */
  const payload = {
    ...staging,
    ...{ title: model, topic: model, question: `A run of ${model}`, seed: String(seed), rep, faults, window },
    ...{ lasts: null, slowed: [], controls: [], components: [], remark: "", open: "" },
    outcome: { params: {}, result: {} },
    rerun: { set, columns: [...wanted] },
  };
  const simulateAgain = pageSimulator(payload, key ? ["params", `key ${key}`] : ["params"]);
  if (!simulateAgain) throw new Error("This browser cannot run the core.");
  const first = await simulateAgain({}, window);
  const { tables, texts } = first.recording;
  for (const { kind, fields } of Array.from(tables.actors.text, (text) => describe(texts[text]))) {
    if (kind !== "component") continue;
    payload.design = { ...staging.design, ...staging.system };
    const name = String(fields.name);
    const part = await stagingOf(String(fields.model));
    const design = part && (await withAcceptedFaults(part.design, setting, faults, `${name}.`));
    if (part && design) payload.components.push({ name, design, names: part.names });
  }
  payload.design = await withAcceptedFaults(payload.design, setting, faults, "");
  if (!key) Object.assign(payload, await pythonCallOf(setting, rep, payload));
  /** @type {Simulator} */
  const simulate = async (changed, part, open) =>
    part === window && !open && Object.keys(changed).length === 0
      ? first
      : simulateAgain(changed, part, open);
  const failures = staging.failures.map((column) => ({
    ...column,
    value: Number(first.result[column.name]),
  }));
  return { payload, simulate, failures, result: first.result };
}
