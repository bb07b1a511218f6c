/* The front page: the linked view, and a cluster that keeps running until the visitor breaks it. */

import { begin, find, openStage } from "./stage.js";
import { openStorm } from "./storm.js";

/** @import {Player} from "../../python/distlab/_stage/player/player.js" */
/** @import {StormData} from "./storm.js" */

const AFTERMATH = 1.2; // simulated seconds that are shown after a click, however late it comes

/**
 * Play, and start again at the end, while the scene is on the screen and nobody has used it.
 * @param {Player} player
 */
function keepRunning(player) {
  const { transport, session } = player;
  let seen = false;
  new IntersectionObserver((entries) => {
    seen = entries.at(-1)?.isIntersecting ?? true;
    if (player.touched || session.changes.clicks.length > 0) return;
    if (seen) begin(player, 0);
    else transport.seek(transport.time);
  }).observe(find(".scene"));
  const timer = setInterval(() => {
    if (player.touched || session.changes.clicks.length > 0) return clearInterval(timer);
    if (!seen || transport.time < session.scene.end) return;
    transport.seek(session.scene.begin);
    begin(player, 0);
  }, 100);
}

/** Only a secure page has a clipboard. On any page, a click selects the command. */
function offerCopy() {
  const [button, command] = [find(".install button"), find(".install code")];
  button.hidden = !navigator.clipboard;
  button.onclick = () =>
    navigator.clipboard.writeText(command.textContent ?? "").then(
      () => button.replaceChildren("Copied"),
      () => getSelection()?.selectAllChildren(command),
    );
}

/**
 * @param {string} css of the player
 * @param {string} extra for the cluster
 * @param {{anchors: string[], stills: string[], storm: StormData, paired: string}} given `anchors` are those
 *   of the manual, which links to this page may still name; `paired` is more style for the storm
 */
export async function openDoor(css, extra, { anchors, stills, storm, paired }) {
  const anchor = location.hash.slice(1);
  if (anchors.includes(anchor) && !document.getElementById(anchor))
    return location.replace(`manual.html${location.hash}`);
  for (const [k, place] of document.querySelectorAll(".still").entries()) place.innerHTML = stills[k];
  offerCopy();
  const { player, core } = await openStage(css + extra);
  const { session } = player;
  session.aftermath = AFTERMATH;
  player.onChange = () => {
    const broken = player.root.classList.toggle("broken", session.changes.clicks.length > 0);
    if (!broken) setTimeout(() => begin(player, 0)); // after "Start over", which rewinds and stops
  };
  keepRunning(player);
  find(".scene").dataset.ready = "true";
  await openStorm(css + paired, storm, core);
}
