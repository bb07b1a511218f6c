/* A task: its scene, its form, and the verdict on an answer with the run that shows why. */

import { mount } from "../../_stage/player/mount.js";
import { inflate } from "../../_stage/player/packed.js";
import { onAnswer, setStatus } from "./fields.js";

/** @import {Answer} from "./fields.js" */
/** @import {Player} from "../../_stage/player/player.js" */
/** @import {Payload} from "../../_stage/player/session.js" */
/** @typedef {{html: string, scene?: Payload, focus?: boolean}} Shown */
/** @typedef {{verdict: string, evidence: Shown, solution: string}} Judged */
/**
 * The verdicts on all answers, for a page. Each has the number of its evidence, which many may share.
 * @typedef {{verdicts: Record<string, [string, number]>, evidence: Shown[], solution: string}} Verdicts
 */

/** @type {(place: Element, shown: Shown, css: string) => Promise<Player | undefined>} */
export async function showEvidence(place, { html, scene, focus }, css) {
  Reflect.get(place.lastElementChild ?? {}, "player")?.close();
  place.innerHTML = html;
  if (!scene) return undefined;
  const player = await mount(place.appendChild(document.createElement("div")), scene, css, {});
  const harm = player.session.scene.moments.findLast(({ tone }) => tone === "red");
  if (focus && harm) player.transport.seek(harm.time);
  return player;
}

/** @type {(root: HTMLElement, judged: Judged, css: string) => Promise<unknown>} */
export function showVerdict(root, { verdict, evidence, solution }, css) {
  const [said, why, worked] = root.querySelectorAll(".judged > div");
  said.innerHTML = verdict;
  if (!worked.innerHTML) worked.innerHTML = solution;
  if (said.querySelector(".verdict.right")) worked.querySelector("details")?.setAttribute("open", "");
  return showEvidence(why, { ...evidence, focus: true }, css);
}

/** @type {(packed: string | undefined) => (answer: Answer) => Promise<Judged>} */
export const storedGrader = (packed) => async (answer) => {
  if (!packed) throw new Error("This task needs a running kernel, or the lesson's page from the book.");
  /** @type {Verdicts} */
  const { verdicts, evidence, solution } = JSON.parse(new TextDecoder().decode(await inflate(packed)));
  const [verdict, number] = verdicts[Object.values(answer).flat().join(" ")];
  return { verdict, evidence: evidence[number], solution };
};

/**
 * @param {HTMLElement} root
 * @param {{given?: Shown, times?: number[]}} task `times`: those of the slider that places a fault
 * @param {(answer: Answer) => Promise<Judged>} grader
 * @param {string} css
 */
export async function askTask(root, { given, times }, grader, css) {
  const [form, place] = [root.querySelector("form"), root.querySelector(".given")];
  if (form)
    onAnswer(form, async (answer) => {
      setStatus(form, "Checking…");
      const judged = await grader(answer);
      await showVerdict(root, judged, css);
      setStatus(form, "");
    });
  const player = given?.scene && place ? await showEvidence(place, given, css) : undefined;
  const when = form?.elements.namedItem("at");
  if (!player || !times || !(when instanceof HTMLInputElement)) return;
  const follow = () => player.transport.seek(times[when.valueAsNumber]);
  when.addEventListener("input", follow);
  follow();
}
