/* A player in an element of a page or a notebook, in that page's light or dark colours. */

import { Player } from "./player.js";
import { unpackRecording } from "./recording.js";
import { Session } from "./session.js";
import { pageSimulator } from "./simulator.js";

/** @import {Payload, Simulator} from "./session.js" */

// Above a recording, JupyterLab would complain of a widget whose kernel has gone.
const DEAD = ".jp-OutputArea-child:has(+ * [data-twin]):not(:has(.distlab-scene)) { display: none; }";

/** JupyterLab, VS Code, Colab and the book each mark their theme in their own way. */
function isDark() {
  const { body, documentElement } = document;
  const stated =
    body.dataset.jpThemeLight ??
    body.dataset.vscodeThemeKind ??
    documentElement.getAttribute("theme") ??
    body.dataset.theme;
  if (stated && stated !== "auto")
    return stated === "false" || stated.includes("dark") || stated === "vscode-high-contrast";
  return matchMedia("(prefers-color-scheme: dark)").matches;
}

/** @param {HTMLElement} theme */
export function followTheme(theme) {
  const follow = () => theme.classList.toggle("dark", isDark());
  follow();
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", follow);
  for (const element of [document.body, document.documentElement])
    new MutationObserver(follow).observe(element, { attributes: true });
}

/**
 * @param {HTMLElement} host
 * @param {Payload} payload
 * @param {string} css
 * @param {{simulate?: Simulator, without?: string, before?: string}} options `before`: HTML above the player
 */
export async function mount(host, payload, css, { simulate, without, before = "" }) {
  const shadow = host.shadowRoot ?? host.attachShadow({ mode: "open" });
  const session = new Session(payload, await unpackRecording(payload.recording), simulate);
  const opened = { ...session.changes, open: payload.open };
  session.accept(opened, await session.sceneWith(opened));
  // An earlier player in this host stays until here, so that the page does not jump.
  shadow.innerHTML = `<style>${css}</style>
    <div class="theme${before ? " page" : ""}">${before}<div class="player"></div></div>`;
  host.dataset.lmSuppressShortcuts = "true"; // JupyterLab leaves the keys to the player
  const theme = /** @type {HTMLElement} */ (shadow.lastElementChild);
  followTheme(theme);
  const player = new Player(/** @type {HTMLElement} */ (theme.lastElementChild), session, without);
  return Object.assign(host, { player }).player;
}

/**
 * Give a player to each scene in a notebook's outputs that has none yet.
 * @param {string} css
 */
export function mountBlocks(css) {
  for (const host of document.querySelectorAll("div.distlab-scene")) {
    const data = host.querySelector("script")?.textContent;
    const without = "Breaking it with a click needs a running kernel and widgets.";
    if (!data || host.shadowRoot) continue;
    if (host.matches("[data-twin]"))
      host.append(Object.assign(document.createElement("style"), { textContent: DEAD }));
    const payload = JSON.parse(data);
    mount(/** @type {HTMLElement} */ (host), payload, css, { without, simulate: pageSimulator(payload) });
  }
}
