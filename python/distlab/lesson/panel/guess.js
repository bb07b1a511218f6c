/* A guess: the form that takes it, and the picture that shows it beside the result. */

import { readNumber } from "../../_live/numbers.js";
import { fillIn, onAnswer, setStatus } from "./fields.js";

/** @import {Answer} from "./fields.js" */
/**
 * Where to draw a guessed range on the picture. `x`, `top` and `bottom` are fractions of the picture's size;
 * `low` and `high` are the values at the ends of its y axis.
 * @typedef {{x: number, top: number, bottom: number, low: number, high: number, log: boolean}} Scale
 */
/**
 * @typedef {object} Result
 * @property {{lesson: string, truth: number | null, unit: string}} entry for the file that can be handed in
 * @property {Scale | null} scale
 */

/**
 * @param {Answer} answer
 * @returns {Answer}
 */
function checkedGuess(answer) {
  if (!answer.low) return answer;
  const [low, high] = [readNumber(answer.low[0], "From"), readNumber(answer.high[0], "To")];
  if (low > high) throw new Error("Your range runs from the smaller to the larger number.");
  return { ...answer, low: [String(low)], high: [String(high)] };
}

/**
 * Open the explanation, a fold in a Markdown cell of the same notebook or page as the panel `host`.
 * Jupyter may attach the panel or render that cell later, so this waits for both.
 * @param {HTMLElement} host
 */
export function openExplanation(host) {
  const panel = new WeakRef(host); // a cleared output must be able to leave memory
  /** @type {Element | undefined} */
  let notebook;
  const observer = new MutationObserver(tryToOpen);
  function tryToOpen() {
    const shown = panel.deref();
    if (shown?.isConnected) notebook = shown.closest(".jp-Notebook, .jp-LinkedOutputView") ?? document.body;
    const fold = notebook?.querySelector("details.answer");
    fold?.setAttribute("open", "");
    if (fold || !shown) observer.disconnect();
  }
  observer.observe(document.body, { childList: true, subtree: true });
  tryToOpen();
}

/** @type {(form: HTMLFormElement, answer: Answer) => void} */
export function lockGuess(form, answer) {
  fillIn(form, answer);
  for (const field of form.elements) field.setAttribute("disabled", "");
  setStatus(form, "Committed. The result is open below.");
}

/**
 * @param {HTMLFormElement} form
 * @param {(answer: Answer) => Promise<Answer>} commit returns the guess that counts, maybe an earlier one
 */
export function askGuess(form, commit) {
  form.addEventListener("input", () => setStatus(form, "")); // a complaint was about the text before
  onAnswer(form, async (typed) => lockGuess(form, await commit(checkedGuess(typed))));
}

/** @type {(scale: Scale, low: number, high: number) => string} */
function rangeBar(scale, low, high) {
  const spread = scale.log ? Math.log : Number;
  const [top, bottom] = [high, low].map((value) => {
    const within = spread(Math.min(Math.max(value, scale.low), scale.high));
    const share = (within - spread(scale.low)) / (spread(scale.high) - spread(scale.low));
    return 100 * (scale.bottom + share * (scale.top - scale.bottom));
  });
  const beyond = high > scale.high ? " ↑" : low < scale.low ? " ↓" : "";
  // If the bar is in the lower half, its label extends up from the bar's lower end, to stay above the x axis.
  const rising = top > 50 * (scale.top + scale.bottom) ? " rising" : "";
  return `<div class="range" style="left:${100 * scale.x}%;top:${top}%;height:${bottom - top}%">
    <span class="${scale.x > 0.5 ? "left" : ""}${rising}">your range${beyond}</span></div>`;
}

/** @type {(root: HTMLElement, result: Result, answer: Answer) => void} */
export function showGuess(root, { entry, scale }, answer) {
  const [low, high] = [answer.low, answer.high].map((values) => (values ? Number(values[0]) : null));
  root.querySelector(".result")?.setAttribute("open", "");
  root.classList.add("guessed");
  for (const part of root.querySelectorAll("[data-option]")) {
    const option = part.getAttribute("data-option") ?? "";
    const place = (answer.order?.indexOf(option) ?? -1) + 1;
    part.classList.toggle("mine", option === answer.choice?.[0]);
    part.classList.toggle("missed", place > 0 && String(place) !== part.getAttribute("data-place"));
    part.querySelector(".place")?.replaceChildren(`your place: ${place}`);
  }
  const inside = low !== null && high !== null && low <= Number(entry.truth) && Number(entry.truth) <= high;
  if (low !== null && high !== null) {
    const range = `${low} to ${high} ${entry.unit}`.trim();
    const words = ` ${inside ? "✓ That is inside" : "✗ That is outside"} your range, ${range}.`;
    root.querySelector(".measured span")?.replaceChildren(words);
    if (scale) root.querySelector(".shot")?.insertAdjacentHTML("beforeend", rangeBar(scale, low, high));
  }
  const choice = (answer.choice ?? answer.order ?? []).join(", ");
  const file = JSON.stringify({ version: 1, predictions: [{ ...entry, choice, low, high, inside }] });
  const address = `data:application/json,${encodeURIComponent(file)}`;
  root.querySelector("a[download]")?.setAttribute("href", address);
}
