/* A figure of a lesson: its sliders simulate. The picture that Python drew stays until the first answer. */

import { drawChart } from "./chart.js";
import { openCore, Replaced, sweepRequest, table } from "./core.js";
import { safely } from "./numbers.js";
import { Preview, pointsOf, previewCurves } from "./preview.js";
import { pythonLine, scaled } from "./results.js";

class LiveFigure {
  constructor(place, core, second) {
    this.place = place;
    this.core = core;
    this.preview = new Preview(second);
    this.spec = JSON.parse(place.dataset.spec);
    this.picture = place.querySelector(".dl-picture");
    this.status = this.add("p", "dl-said");
    this.status.setAttribute("role", "status");
    const fold = this.add("details", "dl-fold");
    fold.innerHTML = "<summary>The same in Python</summary><pre class='dl-code'></pre>";
    this.code = fold.lastChild;
    this.sliders = this.spec.sliders.map((slider) => this.slide(slider));
    new IntersectionObserver((seen, self) => {
      if (!seen.some((entry) => entry.isIntersecting)) return;
      self.disconnect();
      this.ask();
    }).observe(place);
  }

  add(tag, name) {
    const made = document.createElement(tag);
    made.className = name;
    this.place.append(made);
    return made;
  }

  slide({ label, positions, start }) {
    const row = document.createElement("label");
    row.className = "dl-slide";
    row.innerHTML =
      `<span>${safely(label)}</span>` +
      `<input type="range" min="0" max="${positions.length - 1}" value="${start}"><output></output>`;
    const [, input, output] = row.children;
    const tell = () => {
      output.textContent = positions[input.value].shown;
      input.setAttribute("aria-valuetext", positions[input.value].shown);
    };
    input.addEventListener("input", () => {
      tell();
      this.ask();
    });
    tell();
    this.place.insertBefore(row, this.picture);
    return input;
  }

  /** Where the sliders stand, as a setting. */
  setting() {
    const { model, set, x, sliders, reps, seed } = this.spec;
    const moved = sliders.map(({ positions }, k) => positions[this.sliders[k].value].set);
    const all = Object.assign({}, set, ...moved);
    return { model, set: all, x: x.param, xs: x.points.map(({ text }) => text), reps, seed };
  }

  async ask() {
    const { x, y } = this.spec;
    const setting = this.setting();
    const columns = [y.source ?? y.name];
    this.latest = setting;
    this.preview.begin(pointsOf(setting), columns, (rows) => this.drawPreview(rows));
    try {
      const answer = await this.core.ask(this, "sweep", sweepRequest(setting, columns), 1);
      if (this.latest === setting) this.preview.end();
      if (this.preview.isShown) return;
      const rows = table(answer, [y.name]);
      const points = x.points.map(({ at }, k) => ({ x: at, ...scaled(rows[k][0], y.factor) }));
      this.seen = { setting, rows, took: answer.took };
      this.draw(points, setting, answer.remark);
    } catch (error) {
      if (error instanceof Replaced || this.latest !== setting) return;
      this.preview.end();
      this.status.textContent = error.message;
      this.picture.classList.add("dl-old");
    }
  }

  drawPreview(rows) {
    const { x, y, reps, exact } = this.spec;
    const about = { factor: y.factor, reps: exact ? 1 : reps, before: this.curve };
    const xs = x.points.map(({ at }) => at);
    this.picture.classList.remove("dl-old");
    drawChart(this.picture, { x, y, curves: previewCurves(xs, rows, about) });
    this.status.textContent = "";
  }

  draw(points, setting, remark) {
    const { x, y, exact } = this.spec;
    this.curve = { name: exact ? "computed" : "simulated", points };
    const curves = [this.curve];
    this.picture.classList.remove("dl-old");
    drawChart(this.picture, { x, y, curves });
    this.status.textContent = remark;
    this.code.textContent = pythonLine(setting);
    this.place.dataset.ready = String(Number(this.place.dataset.ready ?? 0) + 1);
  }
}

function startFigures() {
  const places = document.querySelectorAll(".dl-live[data-spec]");
  const core = places.length > 0 ? openCore() : null;
  const second = core?.second();
  if (core) for (const place of places) place.figure = new LiveFigure(place, core, second);
}
