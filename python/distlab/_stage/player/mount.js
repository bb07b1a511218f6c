/* Mounts a player in an element of a page or a notebook, and follows that page's light or dark theme. */

import { shieldKeys } from "./input.js";
import { Player } from "./player.js";
import { unpackRecording } from "./recording.js";
import { Session } from "./session.js";
import { pageSimulator } from "./simulator.js";
import { weakListener } from "./weak.js";

/** @import {Payload, Simulator} from "./session.js" */
/**
 * @typedef {Omit<Payload, "recording" | "window"> & {recording?: string, window?: [number, number] | null}}
 *   Opening
 */

/** Hides JupyterLab's error about a widget without a kernel, when a recorded scene follows it. */
const HIDE_DEAD_WIDGET_CSS =
  ".jp-OutputArea-child:has(+ * [data-twin]):not(:has(.distlab-scene)) { display: none; }";

/** Whether the page has a dark theme. JupyterLab, VS Code, Colab and the book each mark it differently. */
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
const applyTheme = (theme) => theme.classList.toggle("dark", isDark());

/** @param {HTMLElement} theme */
export function followTheme(theme) {
  const follow = weakListener(theme, applyTheme);
  follow();
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", follow);
  for (const element of [document.body, document.documentElement])
    new MutationObserver(follow).observe(element, { attributes: true });
}

/**
 * Replace the contents of a host's shadow root with a themed element of the class `name`, and return that
 * element.
 * @type {(host: HTMLElement, css: string, name: string, before?: string) => HTMLElement}
 */
export function themedRoot(host, css, name, before = "") {
  const shadow = host.shadowRoot ?? host.attachShadow({ mode: "open" });
  shadow.innerHTML = `<style>${css}</style>
    <div class="theme${before ? " page" : ""}">${before}<div class="${name}"></div></div>`;
  shieldKeys(host);
  const theme = /** @type {HTMLElement} */ (shadow.lastElementChild);
  followTheme(theme);
  return /** @type {HTMLElement} */ (theme.lastElementChild);
}

/**
 * Open a session. A payload without a recording is simulated first; without a window, the core chooses one.
 * @param {Opening} opening
 * @param {Simulator} [simulate]
 */
export async function openSession(opening, simulate) {
  const { recording: packed = "", window = null, outcome } = opening;
  const { recording, result } =
    packed || !simulate
      ? { recording: await unpackRecording(packed), result: outcome.result }
      : await simulate({}, window);
  if (!(recording.end > recording.begin))
    throw new Error(window?.[0] ? "This run ends before the window begins." : "This run records nothing.");
  /** @type {Payload} */
  const payload = {
    ...opening,
    recording: packed,
    window: window ?? [recording.begin, recording.end],
    outcome: { ...outcome, result },
  };
  const session = new Session(payload, recording, simulate);
  const opened = { ...session.changes, open: payload.open };
  if (payload.open) session.accept(opened, await session.sceneWith(opened));
  return session;
}

/**
 * Create a player in a host element. An earlier player stays until the new one is ready, so that the page
 * does not jump.
 * @param {HTMLElement} host
 * @param {Opening} payload
 * @param {string} css
 * @param {{simulate?: Simulator, without?: string, before?: string, compact?: boolean}} options
 *   `before`: HTML above the player; `compact`: use the smaller layout, for a player beside a chart
 */
export async function mount(host, payload, css, { simulate, without, before, compact }) {
  // Attach the shadow root before awaiting anything, so that `mountBlocks` does not mount this host again.
  host.shadowRoot ?? host.attachShadow({ mode: "open" });
  const session = await openSession(payload, simulate);
  const root = themedRoot(host, css, compact ? "player compact" : "player", before);
  return Object.assign(host, { player: new Player(root, session, without) }).player;
}

/**
 * Give a player to each scene in a notebook's outputs that has none yet.
 * @param {string} css
 * @param {string} digest identifies this player's code; scenes of other releases are skipped
 */
export function mountBlocks(css, digest) {
  for (const host of document.querySelectorAll("div.distlab-scene")) {
    const template = host.querySelector("template");
    const data = template?.dataset.player === digest && template.content.textContent;
    const without = "Breaking it with a click needs a running kernel and widgets.";
    if (!data || host.shadowRoot) continue;
    if (host.matches("[data-twin]"))
      host.append(Object.assign(document.createElement("style"), { textContent: HIDE_DEAD_WIDGET_CSS }));
    const payload = JSON.parse(data);
    mount(/** @type {HTMLElement} */ (host), payload, css, { without, simulate: pageSimulator(payload) });
  }
}
