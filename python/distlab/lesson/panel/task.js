/* A task: its scene, its form, and the verdict on an answer with the run that shows why. */

import { Current } from "../../_live/current.js";
import { inflate } from "../../_stage/player/packed.js";
import { answerIn, onAnswer, setStatus } from "./fields.js";

/** @import {Answer} from "./fields.js" */
/** @import {Stage} from "../../_stage/player/offer.js" */
/** @import {Player} from "../../_stage/player/player.js" */
/** @import {Payload} from "../../_stage/player/session.js" */
/** @typedef {{html: string, scene?: Payload, focus?: boolean}} Shown */
/** @typedef {{verdict: string, evidence: Shown, solution: string}} Judged */
/**
 * The verdicts on all answers, for a static page. Each is its HTML and an index into `evidence`.
 * @typedef {{verdicts: Record<string, [string, number]>, evidence: Shown[], solution: string}} Verdicts
 */

/** @returns {Stage} The scene player, which all scripts of a page share. */
export const offeredStage = () => Reflect.get(globalThis, "distlabStage");

/** @type {(place: Element, shown: Shown) => Promise<Player | undefined>} */
export async function showEvidence(place, { html, scene, focus }) {
  Reflect.get(place.lastElementChild ?? {}, "player")?.close();
  place.innerHTML = html;
  if (!scene) return undefined;
  const { mount, css } = offeredStage();
  const player = await mount(place.appendChild(document.createElement("div")), scene, css, {});
  const harm = player.session.scene.moments.findLast(({ tone }) => tone === "red");
  if (focus && harm) player.transport.seek(harm.time);
  return player;
}

/** @type {(root: HTMLElement, judged: Judged) => Promise<unknown>} */
export function showVerdict(root, { verdict, evidence, solution }) {
  const [verdictBox, evidenceBox, worked] = root.querySelectorAll(".judged > div");
  verdictBox.innerHTML = verdict;
  if (!worked.innerHTML) worked.innerHTML = solution;
  if (verdictBox.querySelector(".verdict.right")) worked.querySelector("details")?.setAttribute("open", "");
  return showEvidence(evidenceBox, { ...evidence, focus: true });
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
 * Judge each submitted answer, and show its verdict only while the form holds that answer.
 * @type {(root: HTMLElement, form: HTMLFormElement, grader: (answer: Answer) => Promise<Judged>) => void}
 */
function judgeAnswers(root, form, grader) {
  let failure = "";
  /** @type {Promise<unknown> | undefined} */
  let drawn;
  const mark = (/** @type {boolean} */ isCurrent) => {
    root.classList.toggle("outdated", !isCurrent || failure !== "");
    setStatus(form, isCurrent ? failure : verdict.key ? "This answer has not been checked." : "");
  };
  /** @type {Current<Answer>} */
  const verdict = new Current(form, () => answerIn(form), mark);
  const show = (/** @type {Judged} */ judged) => {
    drawn = showVerdict(root, judged);
  };
  onAnswer(form, async () => {
    failure = "";
    verdict.clear();
    setStatus(form, "Checking…");
    await verdict.run(grader, show, (error) => {
      failure = error.message;
    });
    await drawn;
  });
}

/**
 * @param {HTMLElement} root
 * @param {{given?: Shown, times?: number[]}} task `times`: the time at each position of a fault's slider
 * @param {(answer: Answer) => Promise<Judged>} grader
 */
export async function askTask(root, { given, times }, grader) {
  const [form, place] = [root.querySelector("form"), root.querySelector(".given")];
  if (form) judgeAnswers(root, form, grader);
  const player = given?.scene && place ? await showEvidence(place, given) : undefined;
  const when = form?.elements.namedItem("at");
  if (!player || !times || !(when instanceof HTMLInputElement)) return;
  const follow = () => player.transport.seek(times[when.valueAsNumber]);
  when.addEventListener("input", follow);
  follow();
}
