/* Turns the figures of an exported lesson into interactive panels. Each keeps the static picture that Python
 * drew until its first simulation has finished. */

import { openCore } from "./core.js";
import { entryOfFigure } from "./entry.js";
import { PagePanel } from "./page_panel.js";

export function startFigures() {
  const places = [...document.querySelectorAll("figure")].filter((element) =>
    element.matches(".dl-live[data-spec]"),
  );
  const core = places.length > 0 ? openCore() : null;
  const second = core?.second();
  for (const place of core ? places : []) {
    const spec = JSON.parse(place.dataset.spec ?? "");
    const figure = new PagePanel(place, core, second);
    figure.load(entryOfFigure(spec), { set: {}, reps: spec.reps, seed: spec.seed });
    figure.picture.append(figure.find(".dl-picture"));
    figure.status.after(figure.named("stop"));
    new IntersectionObserver((entries, self) => {
      if (!entries.some((entry) => entry.isIntersecting)) return;
      self.disconnect();
      figure.changed();
    }).observe(Object.assign(place, { figure }));
  }
}
