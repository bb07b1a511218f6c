/* The player as an anywidget, with simulations done by the kernel. The Python side is widget.py. */

import { sendAction } from "./input.js";
import { reconnectIfLate } from "./kernel.js";
import { mount } from "./mount.js";
import { kernelSimulator } from "./simulator.js";

/** @import {WidgetModel} from "./kernel.js" */
/** @import {Plain} from "./types.js" */
/** @typedef {WidgetModel<{result: Record<string, Plain>}>} SceneModel */

const KERNEL_TIMEOUT_MS = 60_000;

/** @param {string} css */
export const widgetOf = (css) => ({
  initialize: reconnectIfLate,
  /** @param {{model: SceneModel, el: HTMLElement}} view */
  async render({ model, el }) {
    const host = el.appendChild(Object.assign(document.createElement("div"), { className: "distlab-scene" }));
    const how = { patience: KERNEL_TIMEOUT_MS, source: "cell" };
    const simulate = kernelSimulator((request) => sendAction(model, request, how));
    const open = () => mount(host, JSON.parse(model.get("payload")), css, { simulate });
    let player = open();
    const reopen = () => {
      player = player.then((earlier) => earlier.close()).then(open);
    };
    model.on("change:payload", reopen);
    await player;
    const twin = `[data-twin="${model.get("twin")}"]`;
    const textContent = `${twin}, .jp-OutputArea-child:has(${twin}) { display: none; }`;
    el.append(Object.assign(document.createElement("style"), { textContent }));
    return () => {
      model.off("change:payload", reopen);
      // ipywidgets keeps a removed view and its element in memory, so detach the contents.
      host.remove();
      player.then((last) => last.close());
    };
  },
});
