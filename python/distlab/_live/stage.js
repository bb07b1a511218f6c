/* A model's example on the stage. scenes.py writes the player and each scene as files of their own. */

import { loadScript } from "./loader.js";

/** @import {Player} from "../_stage/player/player.js" */
/** @typedef {(host: HTMLElement, payload: unknown) => Promise<Player>} StartPlayer */

export class StageView {
  /** @type {Map<string, Promise<unknown>>} */
  files = new Map();
  /** @type {Player | undefined} */
  player;

  /** @param {HTMLElement} place */
  constructor(place) {
    this.place = place;
  }

  /**
   * What a script of the folder `scenes` brings.
   * @param {string} name
   */
  load(name) {
    const src = `scenes/${name}.js`;
    const loading =
      this.files.get(name) ??
      loadScript(src, `The scene cannot be shown, because ${src} could not be loaded.`).then(
        (script) => Reflect.get(script, "brings"),
        (error) => {
          this.files.delete(name);
          throw error;
        },
      );
    this.files.set(name, loading);
    return loading;
  }

  /** @param {string} model */
  async show(model) {
    this.close();
    const host = this.place.appendChild(document.createElement("div"));
    const [start, payload] = await Promise.all([this.load("player"), this.load(model)]);
    const player = await /** @type {StartPlayer} */ (start)(host, payload);
    if (host.isConnected) this.player = player;
    else player.close();
  }

  close() {
    this.player?.close();
    this.player = undefined;
    this.place.textContent = "";
  }
}
