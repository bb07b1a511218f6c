/* Publishes the player as a global, so that a page needs only one copy. _live/stage.js reads it. */

import { followLink, toLink } from "./link.js";
import { mount, mountBlocks, themedRoot } from "./mount.js";
import { mountPair } from "./pair.js";
import { askAboutRun, openSetting, stagingOf, warmUp } from "./setting.js";
import { kernelSimulator, pageSimulator, sceneCore } from "./simulator.js";
import { prefersStill, READING } from "./transport.js";

/** @typedef {ReturnType<typeof offerStage>} Stage */

/** @param {string} css */
export function offerStage(css) {
  const distlabStage = {
    ...{ css, mount, mountBlocks, mountPair, themedRoot, prefersStill, READING, toLink, followLink },
    ...{ askAboutRun, openSetting, stagingOf, warmUp, kernelSimulator, pageSimulator, sceneCore },
  };
  Object.assign(globalThis, { distlabStage });
  dispatchEvent(new Event("distlab-stage"));
  return distlabStage;
}
