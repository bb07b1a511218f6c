/* Every model on one page: its panel, with one run as a diagram, the example and tasks. The setting stands in
 * the address, so a link shows it to others. */

const SCENE_NOTE = "This example has its own setting, chosen to be easy to follow. “Watch” plays yours.";
const GRADING = { text: "Grading …" };

class Playground extends PagePanel {
  constructor(root, { entries, vocabulary, diagram, releases }, core) {
    super(root, core, core?.second(), root.querySelector(".pg-panel"));
    Object.assign(this, { entries, diagram, releases });
    root.playground = this; // for whoever wants to look inside
    this.page = this.find(".pg-model");
    this.find(".pg-head").append(this.find(".pg-views"));
    this.find(".pg-side").prepend(this.find(".pg-task"));
    this.inShell = this.find(".pg-same summary").appendChild(document.createElement("span"));
    this.named("stop").before(this.named("link"));
    const linkOf = (entry) => toLink(this.usual(entry));
    this.gallery = vocabulary && new Gallery(this.find(".pg-gallery"), entries, vocabulary, linkOf);
    this.runView = new RunView(this);
    this.verdict = new Current(
      this.place,
      () => ({ model: this.entry.name, task: this.task, set: this.values() }),
      (isCurrent) => showTaskVerdict(this.find(".pg-task"), isCurrent ? this.graded : undefined),
    );
    this.linked.onChange = () => this.current.holds() && this.remember();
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
    const restore = async (given) =>
      Object.fromEntries(await old.restoreSettings(state.model, Object.entries(given), "alone", points));
    const set = await restore(state.set);
    const kept = state.kept && (await restore(state.kept));
    if (!derivesLengths(state.release))
      for (const axis of [{}, { x, xs: xs.map(String) }])
        Object.assign(set, (await survey(state.model, Object.entries(set), axis))?.lengths);
    if (location.hash === hash) this.open({ ...state, set, kept });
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
    this.verdict.clear();
    Object.assign(this, { task: null, run: { rep: state.run || 0, at: state.at || 0 } });
    introduce(this.page, entry, this.gallery);
    const defaults = Object.fromEntries(entry.fields.map(({ name, text }) => [name, text]));
    for (const name of Object.keys(state.kept ?? {}).filter((one) => !(one in defaults)))
      this.notes.push(`This model has no parameter ${name}.`);
    this.load(entry, { ...state, kept: state.kept && { ...defaults, ...state.kept } });
    const flaw = state.task && flawOf(entry, state.task);
    if (flaw) this.notes.push(`The task is not shown, because ${flaw}.`);
    else if (state.task) {
      this.task = state.task;
      if (!state.y) this.menus({ ...state, y: state.task.goals[0]?.column });
      this.arrange();
    }
    const { watch, rank, scene } = state;
    this.linkedRuns = { key: keyOfInputs(this.inputs()), runs: { watch, rank, scene } };
    this.changed();
  }

  inputs() {
    return [...super.inputs(), this.view === "run" && this.run.rep];
  }

  stop() {
    this.core?.cancel(new Stopped(), "task");
    super.stop();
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
    this.run.rep = Math.max(0, Math.min(Math.trunc(this.run.rep), this.reps - 1));
    const [shown, { entry, view }] = [super.changed(), this];
    this.find(".pg-head .pg-lead").textContent =
      view === "scene" || !entry.scene ? entry.question : entry.title;
    this.find(".pg-make").hidden = view === "scene";
    this.verdict.refresh();
    if (!this.verdict.holds() && this.graded === GRADING) {
      this.verdict.clear();
      this.core?.cancel(new Replaced(), "task");
    }
    this.remember();
    return shown;
  }

  showCode(now, kept) {
    const { view, codes, run } = this;
    const isSweep = view === "curve" || view === "numbers";
    this.inShell.textContent = isSweep ? " and in a shell" : "";
    codes[1].textContent = isSweep ? (kept ? [now, kept] : [now]).map(shellLine).join("\n") : "";
    if (isSweep) return super.showCode(now, kept);
    const replay = `${pythonLine(now)}.replay(0, ${run.rep}, trace=True)`;
    if (view === "run") codes[0].textContent = pythonCell(`${replay}.trace.diagram()`);
  }

  /** The player that takes clicks: that of the view, or that of one point of the curve. */
  get player() {
    const { player } = this.view === "curve" ? this.linked.stage : this.stage;
    return player?.session && player;
  }

  /** What plays, as a link names it. Clicks belong to the setting that they were made in. */
  playing() {
    const { linked, linkedRuns, player } = this;
    if (linkedRuns && this.current.holds(linkedRuns.key)) return linkedRuns.runs;
    const watch = linked.chosen.map(({ id }) => id).join();
    const rank = linked.rank === "median" ? "" : linked.rank;
    if (!player || linked.stage.place.ariaBusy === "true" || !this.current.holds()) return { watch, rank };
    const { changes, payload } = player.session;
    return { watch, rank, scene: loadedStage().toLink(changes, payload).replace(/^#v=[^&]*&/, "") };
  }

  /** Play what the link names, unless the reader has changed the setting meanwhile. */
  async playLinkedRuns() {
    const { linkedRuns, linked } = this;
    if (!linkedRuns || this.outdated) return;
    const { watch, rank, scene } = this.current.holds(linkedRuns.key) ? linkedRuns.runs : {};
    if (watch && this.charted) {
      const runs = this.charted.spec.curves.flatMap(({ points }) => points.map(({ run }) => run));
      const chosen = watch.split(",", 2).map((id) => runs.find((run) => run?.id === id));
      if (!chosen.every(Boolean)) this.notes.push(`This curve has no point “${watch}” to play.`);
      else await linked.watch(chosen, ["highest", "lowest"].includes(rank) ? rank : "median");
    }
    const { player } = this;
    if (scene && player) {
      const stage = loadedStage();
      await stage.followLink(player, `#v=${LINK_STAMP}&${scene}`);
      if (!stage.prefersStill()) player.transport.play(stage.READING);
    }
    if (this.linkedRuns === linkedRuns) this.linkedRuns = undefined;
  }

  /** Write all that is shown into the address. */
  remember() {
    if (this.page.hidden) return;
    const where = this.view === "run" ? { run: this.run.rep, at: this.run.at } : {};
    const { model, set } = this.setting();
    const kept = this.kept && this.values(this.kept);
    this.hash = toLink({ ...this.state(), model, set, kept, ...where, ...this.playing(), task: this.task });
    // A browser ignores these calls if there are too many.
    if (location.hash !== this.hash) history.replaceState(null, "", this.hash);
  }

  async show(setting) {
    if (this.view === "scene" && !this.player) await this.stage.show(setting.model);
    const remark = this.view === "scene" ? SCENE_NOTE : await super.show(setting);
    await this.playLinkedRuns();
    return remark;
  }

  answered(remark) {
    const { player } = this;
    const follow = () => {
      if (this.view === "watch") this.codes[0].textContent = player?.session.python();
      this.remember();
    };
    if (player && this.view !== "curve") player.onChange = follow;
    follow();
    super.answered(remark);
  }

  settingView(setting) {
    return this.view === "run" ? this.runView.show(setting) : super.settingView(setting);
  }

  /** With the goal of a task, and the value that has missed it. */
  draw(spec, value) {
    const { entry, task, missed } = this;
    const goal = task?.goals.find(({ column }) => findColumn(entry, column) === spec.y);
    const graded = goal && missed?.goal === goal && this.verdict.holds();
    this.linked.draw(markedChart(spec, graded ? missed.value : value, goal, graded));
  }

  /** Copy the link, and return the words that say so. An error stays, because it marks the view as old. */
  async copy() {
    let words = new URL(this.hash, location.href).href;
    try {
      await navigator.clipboard.writeText(words);
      words = "The link is in the clipboard.";
    } catch {
      // The reader can copy the link from the status line.
    }
    const error = this.status.matches(".dl-bad") && this.status.firstChild;
    if (error) this.status.replaceChildren(error, document.createElement("br"), words);
    else this.say(words);
    return words;
  }

  async made(task) {
    this.task = task;
    this.arrange();
    const drawn = this.changed();
    this.find(".pg-task button").focus();
    const words = await this.copy();
    await drawn;
    if (!this.status.textContent) this.say(words);
  }

  /** Grade the controls. After a miss, the chart shows that goal and the value that missed it. */
  handIn() {
    const { entry, verdict } = this;
    const viewKey = keyOfInputs(this.inputs());
    const show = (graded) => Object.assign(this, { graded });
    const gradeAndDraw = async ({ task, set }) => {
      if (!this.core) throw new Error(NO_CORE);
      const graded = await grade(this.core, entry, task, set);
      if (this.page.hidden || !verdict.holds()) return graded;
      const column = graded.goal && findColumn(entry, graded.goal.column);
      // A view that the reader has chosen meanwhile stays.
      if (column && !column.names && entry.x && this.current.holds(viewKey)) {
        this.turnTo("curve");
        this.named("y").value = column.name;
      }
      this.missed = graded;
      await this.changed();
      return graded;
    };
    Object.assign(this, { graded: GRADING, missed: undefined });
    verdict.accept(keyOfInputs(verdict.readInputs()));
    return verdict.run(gradeAndDraw, show, ({ message }) => show({ text: message }));
  }
}
