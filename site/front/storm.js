/* The linked view of the front page. It opens with two recorded runs, and the core simulates all others. */

import { heldRuns, SweepView } from "../../python/distlab/_live/sweep_view.js";
import { offerStage } from "../../python/distlab/_stage/player/offer.js";
import { prefersStill } from "../../python/distlab/_stage/player/transport.js";
import { begin, find } from "./stage.js";

/** @import {Opened, Runs} from "../../python/distlab/_live/linked.js" */
/** @import {Held, SweepData, SweepPoint} from "../../python/distlab/_live/sweep_view.js" */
/** @import {LateCore} from "./late_core.js" */
/**
 * `recordings` has the two runs that play first, by "point repetition".
 * @typedef {SweepData & {held: Held, recordings: Record<string, Opened>}} StormData
 */

const CURVES_PX = 200; // their height, so that they end on the first screen
const OPENING = "stuck"; // the name of the moment at which the fault is over and the storm is not

/**
 * Both runs look alike until the fault ends. So open after it, with a button that leads back.
 * @param {SweepView} view
 */
function openInStorm({ linked: { stage } }) {
  const { player } = stage;
  const moment = player?.transport.scene().moments.find(({ name }) => name === OPENING);
  if (!player || !moment) return;
  const playFrom = (/** @type {number} */ time) => {
    player.transport.seek(time);
    begin(player, 0);
  };
  const button = { className: "rewind", textContent: "From the start", onclick: () => playFrom(0) };
  player.root.querySelector(".transport")?.append(Object.assign(document.createElement("button"), button));
  player.transport.again = moment.time;
  playFrom(moment.time);
}

/**
 * Play only while the runs are on the screen.
 * @param {SweepView} view
 */
function playInSight({ linked: { stage } }) {
  /** @type {typeof stage.player} */
  let interrupted;
  new IntersectionObserver((entries) => {
    if (!entries.at(-1)?.isIntersecting) {
      interrupted = stage.player?.transport.playing ? stage.player : undefined;
      stage.pause();
    } else if (interrupted === stage.player) interrupted?.transport.play(0);
  }).observe(stage.place);
}

/**
 * On a narrow screen the runs stand above the chart, and the view itself only scrolls down to them.
 * @param {SweepView} view
 */
function leadUp({ linked: { stage, chart } }) {
  chart.addEventListener("click", () => {
    const isAbove = stage.place.getBoundingClientRect().bottom < chart.getBoundingClientRect().top;
    if (isAbove && stage.place.ariaBusy === "true")
      stage.place.scrollIntoView({ behavior: prefersStill() ? "instant" : "smooth" });
  });
}

/**
 * Return runs that wait for the core, except for the two recorded ones side by side. A pair takes no faults
 * by hand, so these play on undisturbed when the core arrives.
 * @param {SweepView} view
 * @param {StormData} data
 * @param {LateCore} core
 * @returns {Runs<SweepPoint>}
 */
function runsWithLateCore({ linked }, { held, opens, recordings }, core) {
  const simulated = heldRuns(held);
  return {
    values: simulated.values,
    // Until this resolves, the chart takes clicks. After a failure it takes none.
    prepare: (run) =>
      core.ready.then(
        () => simulated.prepare(run),
        (error) => error.message,
      ),
    async open(run, rep) {
      const isFirstPair = opens.every((point, side) => linked.chosen[side]?.point === point);
      const recorded = recordings[`${run.point} ${rep}`];
      if (isFirstPair && recorded) return recorded;
      await core.waitWithNotice();
      return simulated.open(run, rep);
    },
  };
}

/**
 * @param {string} css of the player
 * @param {StormData} data
 * @param {LateCore} core
 */
export async function openStorm(css, data, core) {
  offerStage(css);
  for (const chart of Object.values(data.charts)) chart.height = CURVES_PX;
  const view = new SweepView(find(".storm"));
  view.remarks.before(view.menus); // as the page shows them, for the Tab key
  await view.show(data, runsWithLateCore(view, data, core));
  openInStorm(view);
  playInSight(view);
  leadUp(view);
  Object.assign(find(".storm"), { view }).dataset.ready = "true";
}
