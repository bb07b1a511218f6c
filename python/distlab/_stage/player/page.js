/* A page that holds one scene. */

import { followLink, toLink } from "./link.js";
import { mount } from "./mount.js";
import { unpacked } from "./packed.js";
import { pageSimulator } from "./simulator.js";
import { escapeXml } from "./svg.js";
import { prefersStill, READING } from "./transport.js";

/** @import {Player} from "./player.js" */
/** @import {Payload} from "./session.js" */

/**
 * Keep the player and the URL fragment in sync, in both directions.
 * @param {Player} player
 * @param {() => void} [onChange]
 */
export async function keepInAddress(player, onChange) {
  const { session } = player;
  player.onChange = () => {
    history.replaceState(null, "", toLink(session.changes, session.payload) || location.href.split("#")[0]);
    onChange?.();
  };
  addEventListener("hashchange", () => followLink(player));
  if (location.hash) await followLink(player);
}

/** @param {string} css */
export async function openPage(css) {
  const host = /** @type {HTMLElement} */ (document.querySelector("main"));
  /** @type {Payload} */
  const payload = await unpacked(document.getElementById("scene")?.textContent ?? "");
  const simulate = pageSimulator(payload);
  const before =
    `<nav><b>distlab</b> / ${escapeXml(payload.topic)}</nav><h1>${escapeXml(payload.question)}</h1>` +
    '<p class="intro"></p>';
  const player = await mount(host, payload, css, {
    before,
    simulate,
    without: "This page holds only the recording.",
  });
  const intro = host.shadowRoot?.querySelector(".intro");
  if (intro) intro.textContent = player.session.first.intro;
  addEventListener("keydown", (event) => player.press(event));
  await keepInAddress(player);
  // Simulate once in advance, so that the core is compiled before the first click.
  if (!location.hash) await simulate?.({}, payload.window).catch(() => undefined);
  if (!prefersStill() && !player.touched) player.transport.play(READING);
  host.dataset.ready = "true";
}
