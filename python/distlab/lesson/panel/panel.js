/* The panels of a lesson: a guess, its result, a task, a verdict. In a notebook, answers go to the kernel.
 * On a static page, the verdicts are stored with the panel. _panel.py is the Python side. */

import { countClicksOnce } from "../../_stage/player/input.js";
import { askKernel, reconnectIfLate } from "../../_stage/player/kernel.js";
import { listenToFields, setStatus } from "./fields.js";
import { askGuess, lockGuess, openExplanation, showGuess } from "./guess.js";
import { askTask, offeredStage, showVerdict, storedGrader } from "./task.js";

/** @import {WidgetModel} from "../../_stage/player/kernel.js" */
/** @import {Answer} from "./fields.js" */
/** @import {Result} from "./guess.js" */
/** @import {Judged, Shown} from "./task.js" */
/**
 * @typedef {object} Facts
 * @property {string} [guess] the key under which a static page keeps the guess in localStorage
 * @property {Result} [result]
 * @property {Answer} [answer] the guess, once it is committed
 * @property {{given?: Shown, times?: number[], verdicts?: string}} [task]
 * @property {Judged} [judged]
 */
/**
 * `mark` is the CSS class of the up-to-date "Recorded" line; `lost` is the warning if the cell lacks it.
 * @typedef {{mark: string, lost: string}} Receipt
 */
/** @typedef {Judged & {recorded?: Receipt, committed?: Answer}} Reply */
/** @typedef {WidgetModel<Reply>} PanelModel */

const KERNEL_PATIENCE = 120_000; // ms
const DRAWING = 2000; // ms that a notebook may need to draw an output

/** @type {(host: HTMLElement, html: string, facts: Facts, css: string) => HTMLElement} */
function openPanel(host, html, facts, css) {
  const root = /** @type {HTMLElement} */ (offeredStage().themedRoot(host, css, "").parentElement);
  root.innerHTML = html;
  countClicksOnce(root);
  root.querySelectorAll("form").forEach(listenToFields);
  if (facts.judged) showVerdict(root, facts.judged);
  if (facts.result && facts.answer) showGuess(root, facts.result, facts.answer);
  if (facts.answer) openExplanation(host);
  return root;
}

/**
 * On a static page, reveal the content below the form once the reader has guessed, now or earlier.
 * @type {(form: HTMLFormElement, name: string, show: (answer: Answer) => void) => void}
 */
function guessOnPage(form, name, show) {
  const rest = document.querySelector("details.dl-rest");
  const summary = rest?.querySelector("summary");
  const open = (/** @type {Answer} */ answer) => {
    rest?.setAttribute("open", "");
    show(answer);
  };
  document.documentElement.classList.add("dl-scripts");
  summary?.replaceChildren("Commit to a guess above to see the answer.");
  summary?.addEventListener("click", (event) => {
    event.preventDefault();
    setStatus(form, "Commit to a guess first.");
  });
  /** @type {Storage | undefined} */
  let storage;
  try {
    storage = localStorage;
    const before = JSON.parse(storage.getItem(name) ?? "null");
    if (before) lockGuess(form, before);
    if (before) open(before);
  } catch {
    // a page that is opened from disk may have no storage: the guess then holds until it is closed
  }
  askGuess(form, async (answer) => {
    open(answer);
    storage?.setItem(name, JSON.stringify(answer));
    return answer;
  });
}

/** @param {string} css */
export function mountPanels(css) {
  if (!offeredStage()) return addEventListener("distlab-stage", () => mountPanels(css), { once: true });
  const all = /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("div.distlab-panel"));
  const hosts = [...all].filter((host) => !host.shadowRoot);
  const panels = hosts.map((host) => {
    /** @type {Facts} */
    const facts = JSON.parse(host.lastElementChild?.textContent ?? "{}");
    const html = host.children[0].innerHTML;
    return { host, facts, root: openPanel(host, html, facts, css) };
  });
  for (const { host, root, facts } of panels) {
    const form = root.querySelector("form");
    if (facts.task) askTask(root, facts.task, storedGrader(facts.task.verdicts));
    if (facts.guess && form)
      guessOnPage(form, facts.guess, (answer) => {
        openExplanation(host);
        for (const other of panels) if (other.facts.result) showGuess(other.root, other.facts.result, answer);
      });
  }
}

/**
 * Warn if the cell lacks the up-to-date "Recorded" line. After a page reload, Jupyter no longer updates old
 * outputs such as that line. On a busy page the line may just be late, so the warning goes once it appears.
 * @type {(host: HTMLElement, receipt: Receipt) => void}
 */
function warnUnlessShown(host, { mark, lost }) {
  const [cell, form] = [host.closest(".jp-Cell"), host.shadowRoot?.querySelector("form")];
  if (!cell || host.dataset.awaits !== mark) return;
  form?.querySelector(".lost")?.remove();
  if (cell.querySelector(`.${mark}`)) return;
  const box = Object.assign(document.createElement("div"), { role: "alert" });
  box.className = "verdict wrong lost";
  box.appendChild(document.createElement("p")).textContent = lost;
  form?.append(box);
  new MutationObserver((_, observer) => {
    if (cell.querySelector(`.${mark}`)) box.remove();
    if (!box.parentNode) observer.disconnect();
  }).observe(cell, { childList: true, subtree: true });
}

/** @type {(model: PanelModel, host: HTMLElement) => (answer: Answer) => Promise<Reply>} */
const kernelGrader = (model, host) => async (answer) => {
  /** @type {(reply: Reply) => void} */
  const onReply = ({ recorded }) => {
    host.dataset.awaits = recorded?.mark ?? "";
    if (recorded) setTimeout(warnUnlessShown, DRAWING, host, recorded);
  };
  host.dataset.awaits = ""; // the new line can replace the awaited one before the reply arrives
  const how = { patience: KERNEL_PATIENCE, source: "lesson", onReply };
  const [judged] = await askKernel(model, { answer }, how);
  return judged;
};

/** @param {string} css */
export const panelWidget = (css) => ({
  initialize: reconnectIfLate,
  /** @param {{model: PanelModel, el: HTMLElement}} view */
  render({ model, el }) {
    const host = el.appendChild(Object.assign(document.createElement("div"), { className: "distlab-panel" }));
    const read = () => /** @type {Facts} */ (JSON.parse(model.get("facts")));
    const facts = read();
    const root = openPanel(host, model.get("html"), facts, css);
    const form = root.querySelector("form");
    if (facts.task) askTask(root, facts.task, kernelGrader(model, host));
    const tellOpened = (/** @type {Event} */ { target }) => {
      if (target instanceof Element && target.matches(".worked > details[open]"))
        model.send({ id: "", answer: { "worked solution": ["opened"] } });
    };
    root.addEventListener("toggle", tellOpened, true); // the event does not bubble
    if (!facts.guess || !form) return;
    const lock = () => {
      const { answer } = read();
      if (answer) lockGuess(form, answer);
    };
    askGuess(form, async (answer) => (await kernelGrader(model, host)(answer)).committed ?? answer);
    model.on("change:facts", lock);
    model.on("change:facts", () => read().answer && openExplanation(host));
    lock();
  },
});
