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
 * Return the parameters of a call in Python that makes this run, or undefined if the core rejects it.
 * @param {RunSetting} setting
 * @param {string} [faults] a plan to assume instead of the setting's own
 */
async function literalsOf(setting, faults) {
  const asked = { ...setting, set: { ...setting.set, ...(faults && { faults }) } };
  const survey = await askAboutRun("unused", asked, 0, []);
  const texts = Object.entries(forPython({ ...setting, reps: 1 }, survey).set);
  return survey.names ? Object.fromEntries(texts.map(([name, text]) => [name, asPython(text)])) : undefined;
}

/**
 * Return the design without the kinds of fault that the core rejects for this setting. A fault can give a
 * parameter an effect, so the payload gets the parameters for each accepted kind.
 * @type {(design: Design, setting: RunSetting, payload: Opening, inside: string) => Promise<Design>}
 */
async function withAcceptedFaults(design, setting, { faults: plan, literalsByHarm = {} }, inside) {
  const before = plan && plan !== "none" ? `${plan}; ` : "";
  const nodePrefix = inside && `${inside}.`;
  const accepted = Object.entries(design.harms ?? {}).map(async ([name, row]) => {
    const ends = `node=${nodePrefix}0${name === "cut" ? `, peer=${nodePrefix}1` : ""}`;
    const literals = await literalsOf(setting, `${before}${row}, ${ends}, at=0, lasts=1ms, by_hand=true`);
    if (literals) literalsByHarm[`${inside} ${name}`] = literals;
    return literals ? [[name, row]] : [];
  });
  return { ...design, harms: Object.fromEntries((await Promise.all(accepted)).flat()) };
}

/**
 * Return the Python call that reproduces a run, in the form that `ModelRun.about` writes.
 * @type {(setting: RunSetting, rep: number) => Promise<Partial<Opening>>}
 */
async function pythonCallOf(setting, rep) {
  const first = `("${setting.model}", seed=${setting.seed}`;
  return {
    call: rep ? [`dl.sweep${first}`, `, reps=${rep + 1}).replay(0, ${rep})`] : [`dl.run${first}`, ")"],
    literals: await literalsOf(setting),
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
    ...(key ? {} : await pythonCallOf(setting, rep)),
    ...{ title: model, topic: model, question: `A run of ${model}`, seed: String(seed), rep, faults, window },
    ...{ lasts: null, slowed: [], controls: [], components: [], remark: "", open: "", literalsByHarm: {} },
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
    const design = part && (await withAcceptedFaults(part.design, setting, payload, name));
    if (part && design) payload.components.push({ name, design, names: part.names });
  }
  payload.design = await withAcceptedFaults(payload.design, setting, payload, "");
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
