/* A page that holds one scene. */

import { mount } from "./mount.js";
import { safe } from "./svg.js";
import { prefersStill, READING } from "./transport.js";

/** @import {Payload} from "./session.js" */

/**
 * @param {string} css
 */
export async function openPage(css) {
  const host = /** @type {HTMLElement} */ (document.querySelector("main"));
  /** @type {Payload} */
  const payload = JSON.parse(document.getElementById("scene")?.textContent ?? "");
  const before = `<nav><b>distlab</b> / ${safe(payload.topic)}</nav><h1>${safe(payload.question)}</h1><p class="intro"></p>`;
  const player = await mount(host, payload, css, { before, without: "This page holds only the recording." });
  const intro = host.shadowRoot?.querySelector(".intro");
  if (intro) intro.textContent = player.session.scene.intro;
  addEventListener("keydown", (event) => player.press(event));
  if (!prefersStill()) player.transport.play(READING);
}
