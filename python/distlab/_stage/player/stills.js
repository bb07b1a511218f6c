/* Still frames and strips as whole SVG files, for print and for readers that run no script. Python calls this
 * through an embedded JavaScript engine. */

import { MARGIN } from "./lanes.js";
import { layoutOf } from "./layout.js";
import { axisLeft, drawLegend, picture } from "./picture.js";
import { Scene } from "./scene.js";
import { each, line, px, rect, safe, svg, text, wrap } from "./svg.js";
import { timeline } from "./timeline.js";

/** @import {Recording} from "./recording.js" */
/** @import {Outcome} from "./run.js" */
/** @import {Design, Picture} from "./types.js" */

/** @type {(x: number, y: number, picture: Picture) => string} */
const placed = (x, y, { layers }) => `<g transform="translate(${px(x)} ${px(y)})">${layers.join("")}</g>`;

/**
 * The style sheet with the colours of one theme filled in, because few programs know variables in SVG.
 * @type {(css: string, dark: boolean) => string}
 */
function resolved(css, dark) {
  const [themes, rules] = [css.slice(0, css.indexOf(".stage {")), css.slice(css.indexOf(".stage {"))];
  const declared = dark ? themes : themes.slice(0, themes.indexOf(".dark"));
  const values = Object.fromEntries(
    [...declared.matchAll(/(--[\w-]+):\s*([^;]+);/g)].map(([, name, value]) => [name, value]),
  );
  return rules.replace(/var\((--[\w-]+)\)/g, (_, name) => values[name]);
}

export class Stills {
  /**
   * @param {Design} design
   * @param {Recording} recording
   * @param {Outcome} outcome
   * @param {string} css
   */
  constructor(design, recording, outcome, css) {
    this.scene = new Scene(design, recording, outcome);
    this.css = css;
  }

  /** @type {(w: number, h: number, title: string, inner: string, dark: boolean) => string} */
  file(w, h, title, inner, dark) {
    const head = `<title>${safe(title)}</title><style>${resolved(this.css, dark)}</style>`;
    return svg(w, h, head + rect("paper", 0, 0, w, h) + inner).replace(
      "<svg ",
      `<svg role="img" width="${px(w)}" height="${px(h)}" `,
    );
  }

  /** @param {number} time */
  caption(time) {
    const [say, since] = [this.scene.momentAt(time)?.say ?? this.scene.intro, this.scene.captionTime(time)];
    return since ? `Earlier, at ${since}: ${say}` : say;
  }

  moments() {
    return this.scene.moments.map(({ time, say, name, rule }) => ({
      time,
      caption: say,
      name: name ?? null,
      rule,
    }));
  }

  /**
   * What the picture has at a time, as data.
   * @param {number} time
   */
  drawn(time, narrow = false) {
    const drawn = { actors: [], items: [], messages: [], cuts: [], gauges: [] };
    picture(this.scene, time, { narrow, drawn });
    return { ...drawn, problems: this.scene.problems };
  }

  /**
   * A frame with its caption and its time line.
   * @param {number} time
   * @param {{narrow?: boolean, dark?: boolean, view?: "scene" | "space-time"}} options
   */
  still(time, { narrow = false, dark = false, view = "scene" }) {
    const { scene } = this;
    const drawn = picture(scene, time, { narrow, view });
    const say = this.caption(time);
    const lines = wrap(say, drawn.w - 2 * MARGIN, narrow ? 13 : 15.5);
    const top = 38 + 21 * lines.length;
    const below = timeline(scene, time, drawn.w, axisLeft(layoutOf(scene, narrow), view));
    const inner =
      text("heading", MARGIN, 20, scene.timeText(time)) +
      each(lines, (words, k) => text(narrow ? "caption" : "caption large", MARGIN, 42 + 21 * k, words)) +
      placed(0, top, drawn) +
      placed(0, top + drawn.h + 4, below);
    return this.file(drawn.w, top + drawn.h + below.h + 10, say, inner, dark);
  }

  /**
   * Captioned frames side by side, in lines of at most four.
   * @param {number[]} times
   */
  strip(times, dark = false) {
    const { scene } = this;
    const { w, h } = layoutOf(scene, true);
    const says = times.map((time) => this.caption(time));
    const captions = says.map((say) => wrap(say, w - 2 * MARGIN, 13));
    const top = 44 + 19 * Math.max(...captions.map((lines) => lines.length));
    const across = Math.ceil(times.length / Math.ceil(times.length / 4));
    const frames = each(times, (time, k) =>
      placed(12 + (k % across) * (w + 24), Math.floor(k / across) * (top + h), {
        w,
        h,
        layers: [
          k % across ? line("wire", -12, 16, -12, top + h - 8) : "",
          text("heading", MARGIN, 26, `${k + 1} · ${scene.timeText(time)}`),
          each(captions[k], (words, n) => text("caption", MARGIN, 48 + 19 * n, words)),
          placed(0, top, picture(scene, time, { narrow: true, legend: false })),
        ],
      }),
    );
    const [width, bottom] = [across * (w + 24), Math.ceil(times.length / across) * (top + h)];
    const keys = drawLegend(scene, width, bottom + 4);
    return this.file(width, bottom + keys.h + 10, says.join(" "), frames + keys.drawn, dark);
  }
}
