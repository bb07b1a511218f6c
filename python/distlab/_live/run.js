/* One run as a space-time diagram: look through the runs of a setting, and step from event to event. */

const ARRIVALS_AT_FIRST = { least: 8, most: 30 };
const LULL = 3; // a silence that is this many times as long as all before it ends an episode
/* In the frame, the words about the chosen event stand below the buttons, and a phone has a short legend. */
const FRAME_STYLE =
  "<style>#diagram{padding-inline:0}#diagram .hint{order:-1;height:auto;max-height:none;display:block;" +
  "white-space:normal;font-size:12px}@media(max-width:420px){#diagram .caption{display:none}" +
  "#diagram .legend{flex-wrap:nowrap;white-space:nowrap}}</style>";
const TELLING = new Set(["deliver", "state", "crash", "restart", "pause", "wake"]);
const STEPPED_OVER = new Set(["drop", "duplicate", "fault", "heal", "broken"]);

/**
 * The span of the first episode of a run, such as an election: from the first change of state of a node that
 * has the role of node 0, or else from the first message, to the next lull. Null if all of it fits.
 */
function firstEpisode(records) {
  const roles = new Map(records.filter(({ type }) => type === "start").map((one) => [one.node, one.label]));
  const changes = ({ type, node, time }) =>
    type === "state" && time > records[0].time && roles.get(node) === roles.get(0);
  const arrivals = records.filter(({ type }) => type === "deliver").map(({ time }) => time);
  if (arrivals.length <= ARRIVALS_AT_FIRST.most) return null;
  const first = records.find(({ type }) => type === "send");
  const changed = records.find(changes)?.time ?? Infinity;
  const isOwn = roles.get(first?.node) === roles.get(0);
  const begin = isOwn || changed >= arrivals.at(-1) ? (first?.time ?? 0) : changed;
  const times = arrivals.filter((time) => time > begin).slice(0, ARRIVALS_AT_FIRST.most);
  const isLast = (time, k) => k >= ARRIVALS_AT_FIRST.least - 1 && times[k + 1] - time > LULL * (time - begin);
  const span = (times.find(isLast) ?? times.at(-1)) - begin;
  return span > 0 ? [begin - 0.1 * span, begin + 1.1 * span] : null;
}

class RunView {
  constructor(playground) {
    this.playground = playground;
    this.bar = document.createElement("p");
    this.bar.className = "dl-row";
    const acts = {
      "Step back": () => this.step(-1),
      "Step forward": () => this.step(1),
      "Previous run": () => this.turn(-1),
      "Next run": () => this.turn(1),
    };
    for (const [textContent, onclick] of Object.entries(acts))
      this.bar.append(Object.assign(document.createElement("button"), { textContent, onclick }));
    for (const button of this.bar.children) button.dataset.repeats = "";
  }

  async show(setting) {
    const { playground } = this;
    const { entry, run } = playground;
    const answer = await playground.ask("trace", traceRequest(setting, run.rep));
    const records = recordsOf(answer.rows, answer.count, entry.trace);
    this.events = records.flatMap(({ type, node }, i) =>
      node >= 0 && !STEPPED_OVER.has(type) ? [i] : [],
    );
    const caption = `${entry.name}, run ${run.rep + 1} of ${setting.reps}, seed ${setting.seed}`;
    this.draw(diagramOf(records, entry.trace, caption), setting.reps);
    this.records = records;
    this.episode = firstEpisode(records);
    if (this.episode) this.tell({ look: this.episode });
    playground.seen = { records, count: answer.count };
    if (run.at > 0) this.step(0);
    const left = answer.count - records.length;
    return left > 0 ? `The first ${records.length} of ${answer.count} events are shown.` : answer.remark;
  }

  draw(data, reps) {
    const { other: picture, run } = this.playground;
    const frame = Object.assign(document.createElement("iframe"), { title: "Space-time diagram" });
    if (this.bar.parentNode !== picture) picture.replaceChildren(this.bar); // else it keeps the focus
    picture.querySelector("iframe")?.remove();
    picture.append(frame);
    this.reps = reps;
    this.bar.children[2].ariaDisabled = String(run.rep === 0);
    this.bar.children[3].ariaDisabled = String(run.rep === reps - 1);
    frame.style.height = `${Math.min(640, 190 + 62 * data.nodes.length)}px`;
    const text = JSON.stringify(data).replace(/</g, "\\u003c");
    this.ready = new Promise((done) => frame.addEventListener("load", done));
    const page = this.playground.diagram;
    frame.srcdoc = page.replace("</head>", `${FRAME_STYLE}</head>`).replace("/*data*/", () => text);
  }

  turn(by) {
    const { run } = this.playground;
    if (run.rep + by < 0 || run.rep + by >= this.reps) return;
    run.rep += by;
    run.at = 0;
    this.playground.changed();
  }

  /** Choose the next or the previous event that tells something. Links count all events, from 1. */
  step(by) {
    const { run } = this.playground;
    const begin = Math.max(this.records[0]?.time ?? 0, run.at === 0 && this.episode ? this.episode[0] : 0);
    const tells = (i, k) => {
      const { type, time } = this.records[i];
      return TELLING.has(type) && time > begin && (k + 1 - run.at) * by > 0;
    };
    if (by < 0) run.at = this.events.findLastIndex(tells) + 1;
    else run.at = Math.min(this.events.findIndex(tells) + 1 || run.at, this.events.length);
    this.playground.remember();
    this.tell({ choose: run.at > 0 ? this.events[run.at - 1] : -1 });
  }

  /** A message to the diagram, as soon as it is there. */
  async tell(message) {
    await this.ready;
    this.playground.other.querySelector("iframe")?.contentWindow.postMessage(message, "*");
  }
}
