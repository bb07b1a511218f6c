/* The form fields of a guess or a task: reading and setting their values, and their event listeners. */

import { keyOfInputs } from "../../_live/current.js";

/** @typedef {Record<string, string[]>} Answer the values of each field, in their order */

/** @param {HTMLFormElement} form */
export function answerIn(form) {
  const data = new FormData(form);
  return Object.fromEntries([...data.keys()].map((name) => [name, data.getAll(name).map(String)]));
}

/** @type {(form: HTMLFormElement, answer: Answer) => void} */
export function fillIn(form, answer) {
  const inputs = [...form.querySelectorAll("input")];
  for (const [name, values] of Object.entries(answer))
    for (const value of values)
      for (const input of inputs.filter((field) => field.name === name)) {
        const item = input.closest("li");
        if (input.type === "text") input.value = value;
        else if (input.value === value && item) item.parentElement?.append(item);
        else if (input.value === value) input.checked = true;
      }
}

/**
 * Add the listeners that show a slider's value and move the items of an ordered list.
 * @param {HTMLFormElement} form
 */
export function listenToFields(form) {
  for (const input of form.querySelectorAll("input")) {
    const { shown } = input.dataset;
    if (!shown) continue;
    const showValue = () => {
      input.ariaValueText = JSON.parse(shown)[input.valueAsNumber];
      input.nextElementSibling?.replaceChildren(input.ariaValueText ?? "");
    };
    input.addEventListener("input", showValue);
    showValue();
  }
  for (const button of form.querySelectorAll("button"))
    button.addEventListener("click", () => {
      const item = button.closest("li");
      if (button.value === "up" && item?.previousElementSibling) item.after(item.previousElementSibling);
      if (button.value === "down" && item?.nextElementSibling) item.before(item.nextElementSibling);
      item?.dispatchEvent(new Event("input", { bubbles: true }));
    });
}

/** @type {(form: HTMLFormElement, words: string) => void} */
export const setStatus = (form, words) => form.querySelector("[role=status]")?.replaceChildren(words);

/**
 * Call `act` for each submitted answer, unless the same one is still under way.
 * @type {(form: HTMLFormElement, act: (answer: Answer) => Promise<void>) => void}
 */
export function onAnswer(form, act) {
  /** @type {string[]} */
  const underWay = [];
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    const answer = answerIn(form);
    const key = keyOfInputs(answer);
    if (underWay.at(-1) === key) return;
    underWay.push(key);
    form.ariaBusy = "true";
    await act(answer).catch((error) => setStatus(form, error.message));
    underWay.splice(underWay.indexOf(key), 1);
    if (underWay.length === 0) form.ariaBusy = null;
  });
}
