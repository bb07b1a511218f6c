/* Every model on one page: its panel, with one run as a diagram, the example and tasks. The setting stands in
 * the address, so a link shows it to others. */

const SCENE_NOTE = "This example has its own setting, chosen to be easy to follow. “Watch” plays yours.";

class Playground extends PagePanel {
  constructor(root, { entries, vocabulary, diagram, releases }, core) {
    super(root, core, core?.second(), root.querySelector(".pg-panel"));
    Object.assign(this, { entries, diagram, releases });
    root.playground = this; // for whoever wants to look inside
    this.page = this.find(".pg-model");
    this.find(".pg-head").append(this.find(".pg-views"));
    this.find(".pg-side").prepend(this.find(".pg-task"));
    this.find(".pg-same summary").append(" and in a shell");
    this.named("stop").before(this.named("link"));
    const linkOf = (entry) => toLink(this.usual(entry));
    this.gallery = vocabulary && new Gallery(this.find(".pg-gallery"), entries, vocabulary, linkOf);
    this.runView = new RunView(this);
    this.listen();
    this.follow();
  }

  /** Show what the address says: a model, or else all of them. */
  follow() {
    let [linked, wrong] = [null, ""];
    try {
      linked = fromLink(location.hash);
      if (linked && !this.entryOf(linked.model)) wrong = `This page has no model ${linked.model}.`;
    } catch (error) {
      wrong = error.message;
    }
    this.notes = this.gallery ? [] : [wrong];
    if (linked && !wrong) return this.openLink(linked);
    if (!this.gallery) return this.open(this.usual(this.entries[0]));
    const from = this.page.hidden ? undefined : this.entry.name;
    this.leave();
    this.page.hidden = true;
    this.hash = undefined;
    this.gallery.show(from);
    if (wrong) this.gallery.say(wrong, true);
  }

  /** Show a link's state, with the defaults of the release that made it. */
  async openLink(state) {
    const survey = async (model, settings, axis = {}) => {
      const setting = { model, set: Object.fromEntries(settings), reps: 1, seed: 1, ...axis };
      return this.core?.ask({}, "unused", sweepRequest(setting, [])).catch(() => null);
    };
    const findIdle = async (model, settings) => (await survey(model, settings))?.names ?? null;
    const old = new OldDefaults(this.releases, state.release, findIdle);
    if (old.changes.length === 0 && derivesLengths(state.release)) return this.open(state);
    const { hash } = location;
    const { x, xs } = state.x && state.xs ? state : this.entryOf(state.model);
    const points = x ? xs.map((value) => [[x, String(value)]]) : [];
    const settings = await old.restoreSettings(state.model, Object.entries(state.set), "alone", points);
    const set = Object.fromEntries(settings);
    if (location.hash !== hash) return;
    if (derivesLengths(state.release)) return this.open({ ...state, set });
    for (const axis of [{}, { x, xs: xs.map(String) }])
      Object.assign(set, (await survey(state.model, Object.entries(set), axis))?.lengths);
    if (location.hash === hash) this.open({ ...state, set });
  }

  entryOf(name) {
    return this.entries.find((entry) => entry.name === name);
  }

  /** A model at its headline. */
  usual(entry) {
    return { model: entry.name, view: entry.scene ? "watch" : undefined, set: { ...entry.set } };
  }

  listen() {
    history.scrollRestoration = "manual";
    this.named("link").addEventListener("click", () => this.copy());
    addEventListener("hashchange", () => {
      if (location.hash === this.hash) return;
      this.follow();
      if (!this.page.hidden) this.find(".pg-head h1").focus({ preventScroll: true });
    });
  }

  /** Show a state: a model, its controls, what is drawn. */
  open(state) {
    const entry = this.entryOf(state.model);
    Object.assign(this, { missed: null, task: null, run: { rep: state.run || 0, at: state.at || 0 } });
    introduce(this.page, entry, this.gallery);
    this.load(entry, state);
    const flaw = state.task && flawOf(entry, state.task);
    if (flaw) this.notes.push(`The task is not shown, because ${flaw}.`);
    else if (state.task) {
      this.task = state.task;
      if (!state.y) this.menus({ ...state, y: state.task.goals[0]?.column });
      this.arrange();
    }
    this.changed();
  }

  /** Links call the example "scene". */
  views() {
    const { trace, example } = this.entry;
    return { ...super.views(), run: trace && "One run", scene: example && "Slowed example" };
  }

  menus(state) {
    super.menus(state);
    taskForm(this.find(".pg-make > div"), this.entry, (task) => this.made(task));
  }

  /** The names of the parameters that a task lets its reader change. */
  get free() {
    return this.task?.free.map(({ name }) => name);
  }

  hide(unused) {
    super.hide(unused, this.free);
  }

  arrange() {
    const { entry, task, controls, free } = this;
    super.arrange(free);
    for (const [name, { row }] of controls)
      for (const part of row.querySelectorAll("input, select, textarea, button"))
        part.disabled = Boolean(free) && !free.includes(name);
    this.find(".pg-task").hidden = !task;
    if (task) taskPanel(this.find(".pg-task"), entry, task, () => this.handIn());
  }

  changed() {
    const [shown, { entry, view }] = [super.changed(), this];
    this.find(".pg-head .pg-lead").textContent =
      view === "scene" || !entry.scene ? entry.question : entry.title;
    this.find(".pg-make").hidden = view === "scene";
    this.remember();
    return shown;
  }

  showCode(setting) {
    super.showCode(setting);
    this.codes[1].textContent = shellLine(setting);
  }

  remember() {
    const where = this.view === "run" ? { run: this.run.rep, at: this.run.at } : {};
    const { model, set } = this.setting();
    this.hash = toLink({ ...this.state(), model, set, ...where, task: this.task });
    history.replaceState(null, "", this.hash);
  }

  show(setting) {
    if (this.view !== "scene") return super.show(setting);
    return this.stage.show(setting.model).then(() => SCENE_NOTE);
  }

  settingView(setting) {
    return this.view === "run" ? this.runView.show(setting) : super.settingView(setting);
  }

  /** With the goal of a task, and the value that has missed it. */
  draw(spec, value) {
    const { entry, task, missed } = this;
    const goal = task?.goals.find(({ column }) => findColumn(entry, column) === spec.y);
    const graded = goal && missed?.goal === goal && missed.set === JSON.stringify(this.values());
    this.linked.draw(markedChart(spec, graded ? missed.value : value, goal, graded));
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

  async made(task) {
    this.task = task;
    this.arrange();
    const drawn = this.changed();
    this.find(".pg-task button").focus();
    await this.copy();
    const { textContent } = this.status;
    await drawn;
    if (!this.status.textContent) this.say(textContent);
  }

  /** Grade the controls. After a miss, the chart shows that goal and the value that missed it. */
  async handIn() {
    const [{ entry, task }, set] = [this, this.values()];
    if (!this.core) throw new Error(NO_CORE);
    const verdict = await grade(this.core, entry, task, set);
    if (task !== this.task || this.page.hidden) throw new Replaced();
    this.missed = verdict.goal && { ...verdict, set: JSON.stringify(set) };
    const column = verdict.goal && findColumn(entry, verdict.goal.column);
    if (column && !column.names && entry.x) {
      this.turnTo("curve");
      this.named("y").value = column.name;
    }
    await this.changed();
    return verdict;
  }
}
