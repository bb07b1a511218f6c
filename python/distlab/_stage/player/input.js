/* The input layer of all widgets: one gesture is one action, on the state that the reader saw. The Python
 * side is `Answering` in widget.py. */

import { askKernel, reconnectIfLate } from "./kernel.js";

/** @import {Buffers, WidgetModel} from "./kernel.js" */

/**
 * Keep the keys that are pressed in a shadow host from the notebook around it. JupyterLab would take them
 * as shortcuts, and would cancel Enter, so that no box reports its change. `themedRoot` calls this.
 * @param {HTMLElement} host
 */
export function shieldKeys(host) {
  host.dataset.lmSuppressShortcuts = "true";
  host.addEventListener("beforeinput", keepFromHost);
}

/** @param {Event} event */
const keepFromHost = (event) => event.stopImmediatePropagation(); // JupyterLab listens on the host itself

/**
 * Cancel a click on a button if it is the second of a double click. A button that people press in quick
 * succession, such as "move up", has the attribute `data-repeats`.
 * @param {MouseEvent} event
 */
function cancelRepeatedClick(event) {
  const button = event.composedPath().find((element) => element instanceof HTMLButtonElement);
  if (event.detail < 2 || !button || "repeats" in button.dataset) return;
  event.preventDefault();
  event.stopPropagation();
}

/** @type {(root: HTMLElement) => void} Let a double click on any button within `root` count once. */
export const countClicksOnce = (root) => root.addEventListener("click", cancelRepeatedClick, true);

/**
 * Like `askKernel`, for a request that depends on the widget's state. If the kernel has a newer state than
 * the one on screen, it drops the request, and the promise is rejected with a sentence for the reader.
 * @template Reply
 * @param {WidgetModel<Reply>} model
 * @param {object} request
 * @param {{patience: number, source: string, onReply?: (reply: Reply) => void}} how
 * @returns {Promise<[Reply, Buffers]>}
 */
export const sendAction = (model, request, how) =>
  askKernel(model, { ...request, seen: model.get("state_number") }, how);

/** An invisible widget that gives the same layer to the buttons of ipywidgets in the box around it. */
export const guardWidget = () => ({
  initialize: reconnectIfLate,
  /** @param {{model: WidgetModel<never>, el: HTMLElement}} view */
  render({ model, el }) {
    /** @param {MouseEvent} event */
    const check = (event) => {
      const path = event.composedPath();
      const isButton = path.some((element) => element instanceof HTMLButtonElement);
      if (!isButton || !el.parentElement || !path.includes(el.parentElement)) return;
      cancelRepeatedClick(event);
      // This message reaches the kernel just before the button's own.
      if (!event.defaultPrevented) model.send({ seen: model.get("state_number") });
    };
    // The view has no parent yet, so listen to the whole document.
    document.addEventListener("click", check, true);
    el.classList.add("distlab-guard");
    return () => document.removeEventListener("click", check, true);
  },
});
