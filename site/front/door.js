/* The front page: a cluster that keeps running until the visitor breaks it. */

import { begin, find, openStage } from "./stage.js";

/** @import {Player} from "../../python/distlab/_stage/player/player.js" */

const AFTERMATH = 1.2; // simulated seconds that are shown after a click, however late it comes

/**
 * Start again at the end, while the scene is on the screen and nobody has used it.
 * @param {Player} player
 */
function keepRunning(player) {
  const { transport, session } = player;
  let seen = true;
  new IntersectionObserver((entries) => {
    seen = entries.at(-1)?.isIntersecting ?? true;
  }).observe(find(".scene"));
  const timer = setInterval(() => {
    if (player.touched || session.changes.clicks.length > 0) return clearInterval(timer);
    if (!seen || transport.time < session.scene.end) return;
    transport.seek(session.scene.begin);
    begin(player, 0);
  }, 100);
}

/**
 * @param {string} css
 * @param {string[]} anchors those of the manual, which links to this page may still name
 */
export async function openDoor(css, anchors) {
  if (anchors.includes(location.hash.slice(1))) return location.replace(`manual.html${location.hash}`);
  const { player } = await openStage(css);
  const { session } = player;
  session.aftermath = AFTERMATH;
  player.onChange = () => {
    const broken = player.root.classList.toggle("broken", session.changes.clicks.length > 0);
    if (!broken) setTimeout(() => begin(player, 0)); // after "Start over", which rewinds and stops
  };
  begin(player, 0);
  keepRunning(player);
  find(".scene").dataset.ready = "true";
}
