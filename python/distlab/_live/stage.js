/* A model's example on the stage. scenes.py writes the player and each scene as files of their own. */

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
   * What a script of the folder `scenes` brings. Unlike `fetch`, this also works from disk.
   * @param {string} name
   */
  load(name) {
    const loading =
      this.files.get(name) ??
      new Promise((resolve, reject) => {
        const script = Object.assign(document.createElement("script"), { src: `scenes/${name}.js` });
        script.onload = () => resolve(Reflect.get(script, "brings"));
        script.onerror = () => {
          this.files.delete(name);
          reject(new Error(`The scene cannot be shown, because scenes/${name}.js could not be loaded.`));
        };
        document.head.append(script);
      });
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
