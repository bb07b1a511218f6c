/* Every model on one page: controls, a curve, numbers, one run as a diagram, and the line that makes the same
 * in Python. What is seen stands in the address, so a link shows it to others. */

const POINTS = 13;
const REPS = 8;
const OTHER_METRIC = "The curve shows another metric.";
const OTHER_AXIS = "The curve shows another parameter.";
const LAYOUT = `
<nav aria-label="Models"><input type="search" placeholder="Search models" aria-label="Search models">
<div class="pg-models"></div></nav>
<main><h1></h1><p class="pg-doc"></p><section class="pg-task" hidden></section>
<div class="pg-body"><form class="pg-controls" aria-label="Parameters"></form><div class="pg-shown">
<p class="dl-row"><span class="pg-views" role="group" aria-label="View"></span>
<label class="pg-curve">Show <select name="y"></select></label>
<label class="pg-curve">against <select name="x"></select></label>
<label class="pg-curve">from <input name="low" size="5"></label>
<label class="pg-curve">to <input name="high" size="5"></label></p>
<div class="pg-picture dl-live"></div><p class="dl-said" role="status"></p>
<p class="dl-row"><button name="keep">Keep this curve to compare</button><button name="stop">Stop</button>
<button name="link">Copy the link</button><label>Seed <input name="seed" size="6"></label>
<label>Runs <input name="reps" size="4"></label></p>
<pre class="dl-code" title="Python"></pre><pre class="dl-code" title="Command line"></pre>
<details class="pg-make"><summary>Make a task of this</summary><div></div></details></div></div></main>`;

class Playground {
  constructor(root, entries, core) {
    this.entries = entries;
    this.core = core;
    root.innerHTML = LAYOUT;
    this.root = root;
    root.playground = this; // for whoever wants to look inside
    this.find = (selector) => root.querySelector(selector);
    this.picture = this.find(".pg-picture");
    this.status = this.find(".dl-said");
    this.named = (name) => this.find(`[name="${name}"]`);
    const run = new RunView(this);
    this.shows = {
      curve: (setting) => this.curveView(setting),
      numbers: (setting) => this.numbersView(setting),
      run: (setting) => run.show(setting),
    };
    this.listen();
    this.open(this.start());
  }

  /** Where the page begins: what the link says, or the first model. */
  start() {
    try {
      const linked = fromLink(location.hash);
      if (linked && this.entryOf(linked.model)) return linked;
    } catch (error) {
      this.wrong = error.message;
    }
    return this.usual(this.entries.find(({ name }) => name === "queueing.station") ?? this.entries[0]);
  }

  entryOf(name) {
    return this.entries.find((entry) => entry.name === name);
  }

  /** A model at its headline. */
  usual(entry) {
    return { model: entry.name, x: entry.x, xs: entry.xs, y: entry.y, set: { ...entry.set } };
  }

  listen() {
    const search = this.find("input[type=search]");
    search.addEventListener("input", () => this.list(search.value));
    for (const name of ["y", "seed", "reps"])
      this.named(name).addEventListener("change", () => this.changed());
    this.named("x").addEventListener("change", () => this.newAxis());
    for (const name of ["low", "high"]) this.named(name).addEventListener("change", () => this.newEnds());
    this.named("stop").addEventListener("click", () => this.core.stop());
    this.named("keep").addEventListener("click", () => this.keep());
    this.named("link").addEventListener("click", () => this.copy());
    this.find(".pg-controls").addEventListener("submit", (event) => event.preventDefault());
    addEventListener("hashchange", () => {
      if (location.hash !== this.hash) this.open(this.start());
    });
  }

  /** The models whose name, title or text has these words. */
  list(words = "") {
    const wanted = words.toLowerCase().split(/\s+/);
    const place = this.find(".pg-models");
    place.textContent = "";
    for (const entry of this.entries) {
      const text = `${entry.name} ${entry.title} ${entry.doc}`.toLowerCase();
      if (!wanted.every((word) => text.includes(word))) continue;
      const button = document.createElement("button");
      button.innerHTML = `<b>${safely(entry.name)}</b><br>${safely(entry.title)}`;
      button.setAttribute("aria-current", String(entry === this.entry));
      button.addEventListener("click", () => this.open(this.usual(entry)));
      place.append(button);
    }
    if (!place.firstChild) place.textContent = "No model has these words.";
  }

  /** Show a state: a model, its controls, what is drawn. */
  open(state) {
    const entry = this.entryOf(state.model);
    this.entry = entry;
    this.kept = null;
    this.task = state.task ?? null;
    this.find("h1").textContent = entry.title;
    this.find(".pg-doc").textContent = `${entry.doc} ${entry.leaves_out}`;
    this.controls = controlsOf(entry, this.find(".pg-controls"), () => this.changed());
    for (const [name, text] of Object.entries(state.set)) {
      const control = this.controls.get(name);
      if (!control) continue;
      control.text = text;
      control.row.parentElement.open = true;
    }
    this.updateParts();
    this.menus(state);
    this.named("seed").value = state.seed ?? 1;
    this.named("reps").value = state.reps ?? (entry.exact ? 1 : REPS);
    this.run = { rep: state.run ?? 0, at: state.at ?? 0 };
    this.list(this.find("input[type=search]").value);
    taskForm(this.find(".pg-make > div"), entry, (task) => this.made(task));
    this.showTask();
    this.view = state.view ?? (entry.x ? "curve" : "numbers");
    this.changed();
  }

  /** Give a graph the columns and axes of its current services; true if its topology has changed. */
  updateParts() {
    const { entry } = this;
    const topology = this.controls.get("topology")?.text;
    if (!entry.parts || topology === entry.topology) return false;
    entry.topology = topology;
    entry.columns = [...entry.columns.filter(({ source }) => !source), ...partColumns(entry.parts, topology)];
    entry.axes = partAxes(entry.part_axes, topology);
    return true;
  }

  /** Fill the menus of both axes, and note what the state asks for that they do not have. */
  menus(state) {
    const { entry } = this;
    const fill = (name, rows, wanted) => {
      this.named(name).replaceChildren(...menuItems(rows));
      this.named(name).value = rows.some((row) => row.name === wanted) ? wanted : entry[name];
    };
    const column = findColumn(entry, state.y);
    const columns = entry.columns.filter(({ names }) => !names);
    fill("y", columns, column?.names ? column.instead : column?.name);
    this.missingColumn = column ? undefined : state.y;
    if (column?.names) this.note(`${column.name} holds names, which have no mean. ${OTHER_METRIC}`);
    const axis = this.field(state.x || entry.x);
    fill("x", this.axes(), axis?.name);
    this.missingAxis = state.x && !axis ? { x: state.x, xs: state.xs } : undefined;
    this.xs = (axis && state.xs) || (axis?.cell ? this.typicalValues(axis) : entry.xs);
    this.ends();
  }

  /** Add a sentence to what is said with the next answer. */
  note(text) {
    this.wrong = this.wrong ? `${this.wrong} ${text}` : text;
  }

  /** The parameters that can be the axis. */
  axes() {
    return [...this.entry.fields.filter((field) => "low" in field), ...(this.entry.axes ?? [])];
  }

  /** The axis with this name in any spelling. */
  field(name, axes = this.axes()) {
    return axes.find((field) => (field.spellings ?? [field.name]).includes(name));
  }

  /** The value that the controls give to the parameter of an axis; NaN if it is not a number. */
  current({ name, cell, text }) {
    if (!cell) return Number(this.controls.get(name).text);
    return rounded(numberOfCell(text || this.controls.get(cell.key).text));
  }

  /** Values over the typical range of an axis. That of a service includes its current value. */
  typicalValues(field) {
    const ends = [field.low, field.high, field.cell && this.current(field)].filter(Number.isFinite);
    const [low, high] = [Math.min(...ends), Math.max(...ends)];
    return axisValues({ ...field, low, high, log: field.log && low > 0 }, POINTS);
  }

  /** A setting as the core takes it; null if its topology does not have the parameter of the axis. */
  forCore(setting) {
    if (!this.field(setting.x)?.cell) return setting;
    const { topology = "" } = setting.set;
    const axis = this.field(setting.x, partAxes(this.entry.part_axes, topology));
    if (!axis) return null;
    return { ...setting, x: "topology", xs: setting.xs.map((text) => withCell(topology, axis.cell, text)) };
  }

  ends() {
    const factor = this.field(this.named("x").value)?.factor ?? 1;
    this.named("low").value = toBox(Math.min(...this.xs), factor);
    this.named("high").value = toBox(Math.max(...this.xs), factor);
  }

  newAxis() {
    this.missingAxis = undefined;
    this.xs = this.typicalValues(this.field(this.named("x").value));
    this.ends();
    this.changed();
  }

  newEnds() {
    const field = this.field(this.named("x").value);
    const end = (name, before) => {
      const typed = this.named(name).value;
      return typed === toBox(before, field.factor) ? before : fromBox(typed, field.factor);
    };
    const [low, high] = [end("low", Math.min(...this.xs)), end("high", Math.max(...this.xs))];
    if (!(low < high)) {
      this.say("The axis runs from a smaller to a larger number.", true);
      return;
    }
    this.xs = axisValues({ ...field, low, high, log: field.log && low > 0 }, POINTS);
    this.changed();
  }

  /** What the controls say, as a setting for the core. */
  setting() {
    const set = {};
    for (const [name, control] of this.controls) if (!control.isDefault) set[name] = control.text;
    const whole = (name, usual) => {
      const typed = this.named(name).value.trim();
      if (/^[1-9]\d{15,}$/.test(typed)) return typed; // more digits than a number of JavaScript holds
      return Math.max(0, Math.round(Number(typed))) || usual;
    };
    const along = this.view === "curve" ? { x: this.named("x").value, xs: this.xs.map(String) } : {};
    return { model: this.entry.name, set, reps: whole("reps", 1), seed: whole("seed", 0), ...along };
  }

  state() {
    const { model, set, reps, seed } = this.setting();
    const { rep: run, at } = this.run;
    const where = this.view === "run" ? { run, at } : {};
    const own = { x: this.named("x").value, xs: this.xs, y: this.named("y").value };
    return { model, set, reps, seed, view: this.view, ...own, ...where, task: this.task };
  }

  say(text, bad = false) {
    this.status.textContent = text;
    this.status.classList.toggle("dl-bad", bad);
    this.picture.classList.toggle("dl-old", bad);
  }

  views() {
    const names = { curve: "Curve", numbers: "Numbers", run: "One run" };
    const place = this.find(".pg-views");
    place.textContent = "";
    for (const [view, text] of Object.entries(names)) {
      if ((view === "curve" && !this.entry.x) || (view === "run" && !this.entry.trace)) continue;
      const button = document.createElement("button");
      button.textContent = text;
      button.setAttribute("aria-pressed", String(view === this.view));
      button.addEventListener("click", () => {
        this.view = view;
        this.changed();
      });
      place.append(button);
    }
    for (const one of this.root.querySelectorAll(".pg-curve")) one.hidden = this.view !== "curve";
    this.named("keep").hidden = this.view !== "curve";
  }

  /** Something was moved: simulate, and show the answer unless something newer has been asked for. */
  async changed() {
    if (this.updateParts()) {
      // A column or an axis that a typing error has removed comes back with the correction.
      const axis = this.missingAxis ?? { x: this.named("x").value, xs: this.xs };
      this.menus({ ...axis, y: this.missingColumn ?? this.named("y").value });
      taskForm(this.find(".pg-make > div"), this.entry, (task) => this.made(task));
    }
    this.views();
    this.remember();
    const setting = this.setting();
    const [python, shell] = this.root.querySelectorAll(".pg-shown > .dl-code");
    python.textContent = pythonLine(setting);
    shell.textContent = shellLine(setting);
    const waiting = setTimeout(() => this.say("simulating ..."), 500);
    try {
      await this.hideUnused(setting);
      const remark = await this.shows[this.view](setting);
      if (this.missingColumn) this.note(`This page has no column ${this.missingColumn}. ${OTHER_METRIC}`);
      if (this.missingAxis) this.note(`This page cannot vary ${this.missingAxis.x}. ${OTHER_AXIS}`);
      this.say(this.wrong ?? remark);
      this.wrong = this.missingColumn = this.missingAxis = undefined;
      this.root.dataset.ready = String(Number(this.root.dataset.ready ?? 0) + 1);
    } catch (error) {
      if (!(error instanceof Replaced)) this.say(error.message, true);
    } finally {
      clearTimeout(waiting);
    }
  }

  /**
   * Hide the controls that have no effect in this setting, unless they are changed or belong to the task.
   * @param {object} setting
   */
  async hideUnused(setting) {
    const { names } = await this.core.ask("unused", "unused", sweepRequest(this.forCore(setting), []));
    if (!names) return;
    const needed = new Set([setting.x, ...(this.task?.free.map(({ name }) => name) ?? [])]);
    for (const [name, control] of this.controls)
      control.row.hidden = names.includes(name) && control.isDefault && !needed.has(name);
    for (const fold of this.root.querySelectorAll(".pg-controls > details"))
      fold.hidden = !fold.querySelector(".dl-control:not([hidden])");
  }

  remember() {
    this.hash = toLink(this.state());
    history.replaceState(null, "", this.hash);
  }

  async curveView(setting) {
    const y = this.entry.columns.find(({ name }) => name === this.named("y").value);
    const columns = [y.source ?? y.name];
    const ask = async (asker, one) =>
      this.points(await this.core.ask(asker, "sweep", sweepRequest(one, columns), 1), setting.x, y);
    const mine = ask("curve", this.forCore(setting));
    const comparable = !y.source || this.kept?.set.topology === setting.set.topology;
    const kept = comparable && this.kept && this.forCore({ ...this.kept, x: setting.x, xs: setting.xs });
    const other = kept ? ask("kept", kept) : null;
    const exact = this.entry.exact || this.controls.get("method")?.text === "exact";
    const origin = exact ? "computed" : "simulated";
    const curves = [{ name: kept ? "now" : origin, ...(await mine) }];
    if (other) curves.push({ name: "kept, same seeds", ...(await other) });
    const field = this.field(setting.x);
    const log = field.log && Math.min(...this.xs) > 0;
    const x = { label: field.unit ? `${field.label} (${field.unit})` : field.label, log };
    const here = this.current(field) * field.factor;
    this.seen = curves;
    drawChart(this.picture, { x, y, curves, here });
    return curves[0].remark;
  }

  points(answer, x, y) {
    const { factor } = this.field(x);
    const rows = table(answer, [y.name]);
    const points = this.xs.map((v, k) => ({ x: v * factor, ...scaled(rows[k][0], y.factor) }));
    return { points, rows, remark: answer.remark, took: answer.took };
  }

  async numbersView(setting) {
    const columns = this.entry.columns.filter(({ repeated, source }) => !repeated && !source);
    const names = columns.map(({ name }) => name);
    const answer = await this.core.ask("curve", "sweep", sweepRequest(setting, names), names.length);
    const [row] = table(answer, names);
    this.seen = row;
    const lines = columns.map(({ label, doc, factor, names: words }, k) => {
      const { mean, low, high, theory } = scaled(row[k], factor);
      const half = low < high && !words ? `${shown(low)} to ${shown(high)}` : "";
      const exact = Number.isNaN(theory) ? "" : shown(theory);
      const value = words ? nameOfCode(words, row[k]) : shown(mean);
      const cells = [label, value, half, exact].map((text) => `<td>${safely(text)}</td>`);
      return `<tr title="${safely(doc)}">${cells.join("")}</tr>`;
    });
    const head = ["Metric", "Mean", "95 % interval", "Closed form"].map((text) => `<th>${text}</th>`);
    this.picture.innerHTML = `<table><tr>${head.join("")}</tr>${lines.join("")}</table>`;
    return answer.remark;
  }

  keep() {
    this.kept = this.kept ? null : this.setting();
    this.named("keep").textContent = this.kept ? "Forget the kept curve" : "Keep this curve to compare";
    this.changed();
  }

  async copy() {
    const link = location.href;
    try {
      await navigator.clipboard.writeText(link);
      this.say("The link is in the clipboard.");
    } catch {
      this.say(link);
    }
  }

  made(task) {
    this.task = task;
    this.showTask();
    this.remember();
    this.copy();
  }

  /** The task of this link: what to reach, what may change, and the verdict. */
  showTask() {
    const place = this.find(".pg-task");
    const unknown = this.task?.goals.find(({ column }) => !findColumn(this.entry, column));
    if (unknown) {
      this.note(`The task is not shown, because this page has no column ${unknown.column}.`);
      this.task = null;
    }
    place.hidden = !this.task;
    const free = new Set(this.task?.free.map(({ name }) => name));
    for (const [name, control] of this.controls) {
      for (const part of [control.input, control.bar])
        if (part && this.task) part.disabled = !free.has(name);
      if (free.has(name)) control.row.parentElement.open = true;
    }
    if (!this.task) return;
    const goals = this.task.goals.map((goal) => goalText(this.entry, goal));
    const may = this.task.free.map((one) => freedomText(this.entry, one));
    place.innerHTML =
      `<p><b>${safely(this.task.text || "Your task")}</b></p><p>${safely(goals.join(", and "))}. You may ` +
      `change: ${safely(may.join(", "))}.</p><p><button>Hand in</button> <span role="status"></span></p>`;
    const status = place.querySelector('[role="status"]');
    place.querySelector("button").addEventListener("click", async () => {
      status.textContent = "grading ...";
      const verdict = await grade(this.core, this.entry, this.task, this.setting().set).catch(
        (error) => ({
          ok: false,
          text: error.message,
        }),
      );
      status.textContent = `${verdict.ok ? "✓" : "✗"} ${verdict.text}`;
      place.dataset.verdict = String(verdict.ok);
    });
  }
}

/**
 * The options of a menu; consecutive rows with the same section form a group.
 * @param {{name: string, label: string, section?: string}[]} rows
 * @returns {HTMLElement[]}
 */
function menuItems(rows) {
  const items = [];
  for (const [k, { name, label, section }] of rows.entries()) {
    if (section && section !== rows[k - 1]?.section)
      items.push(Object.assign(document.createElement("optgroup"), { label: section }));
    if (section) items.at(-1).append(new Option(label, name));
    else items.push(new Option(label, name));
  }
  return items;
}

/**
 * The name behind a code that all runs share.
 * @param {string[]} names
 * @param {{mean: number, low: number, high: number}} merged
 * @returns {string}
 */
function nameOfCode(names, { mean, low, high }) {
  return low < high ? "differs between runs" : (names[mean] ?? "–");
}
