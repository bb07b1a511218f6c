/* Is a history consistent? Drop a file: it is read and checked on this page and goes nowhere. */

const BAR = { lane: 26, height: 18, left: 92 };
const FILLS = { ok: "var(--blue)", info: "var(--amber)", fail: "var(--grey)" };
const OPTIONS = [
  "spec",
  "criterion",
  "level",
  "fail",
  "order",
  "format",
  "independent",
  "initial",
  "any_initial",
  "nil_unknown",
];
const ASKING = new Set(["read", "get", "dequeue", "pop", "contains"]);
const OTHER_VALUES = /^(nil|null|None|[tT]rue|[fF]alse|[+-]?\.?\d[\w.+-]*)$/;
const EXAMPLE = `{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": 0, "type": "ok", "f": "write", "value": 1}
{"process": 1, "type": "invoke", "f": "read"}
{"process": 1, "type": "ok", "f": "read", "value": null}`;

/** A value as Python shows it: a word has no quotes, unless it could be taken for another value. */
const valueText = (text) =>
  text.replace(/"((?:[^"\\]|\\.)*)"/g, (quoted, word) =>
    /^[:'\p{L}\p{N}_./+-]+$/u.test(word) && !OTHER_VALUES.test(word) ? word : quoted,
  );

/** The text of an operation in its bar. */
function labelOfOperation({ f, argument, result, key, outcome }) {
  const value = outcome === "ok" && result !== undefined ? result : argument;
  const asked = value === undefined && ASKING.has(f) ? (outcome === "ok" ? " nil" : " ?") : "";
  const text = value === undefined ? f + asked : `${f} ${valueText(value)}`;
  return key === undefined ? text : `${text} @${valueText(key)}`;
}

/** "process 3 write 7 (key 1): ok" */
function describe(op) {
  const { process, f, argument, result, key, outcome } = op;
  const asks = `process ${process} ${f}${argument === undefined ? "" : ` ${valueText(argument)}`}`;
  const where = key === undefined ? "" : ` (key ${valueText(key)})`;
  if (outcome === "ok" && result !== undefined && result !== argument)
    return `${asks}${where} = ${valueText(result)}`;
  if (outcome === "ok" && argument === undefined && ASKING.has(f)) return `${asks}${where} = nil`;
  return `${asks}${where}: ${outcome === "info" ? "no answer" : outcome}`;
}

/** "lines 3 and 7". A call or reply that the file lacks has the line 0. */
function linesText(lines) {
  const known = [...new Set(lines)].filter((line) => line > 0).sort((a, b) => a - b);
  return `line${known.length > 1 ? "s" : ""} ${known.join(" and ")}`;
}

const describeWithLines = (op) => `${describe(op)} (${linesText(op.lines)})`;

/** Few events get wide bars. */
const stepOf = (events, width) => Math.min(120, Math.max(34, (width - BAR.left) / (events + 1)));

/** Lanes: one for each process, and another where an operation without an answer overlaps later ones. */
function lanesOf(shown, place, end) {
  const lanes = new Map();
  const ends = new Map();
  const order = [...shown].sort((a, b) => a.process - b.process || a.called - b.called);
  const bars = order.map((op) => {
    const [start, stop] = [place(op.called), op.returned === undefined ? end : place(op.returned)];
    let row = 0;
    while ((ends.get(`${op.process} ${row}`) ?? -1) > start) row++;
    ends.set(`${op.process} ${row}`, stop);
    const name = `${op.process} ${row}`;
    if (!lanes.has(name))
      lanes.set(name, { y: lanes.size, text: row === 0 ? `process ${op.process}` : "" });
    return { op, start, stop, lane: lanes.get(name).y };
  });
  return { bars, lanes: [...lanes.values()] };
}

/** The earliest moment at which each operation can take effect, in a legal order that keeps real time. */
function momentsOf({ verdict, order, shown, objects }, place) {
  const moments = new Map();
  if (verdict !== "yes") return moments;
  const last = new Map();
  const known = new Map(shown.map((op) => [op.index, op]));
  for (const index of order) {
    const op = known.get(index);
    const object = objects > 1 ? op.key : "";
    const at = Math.max(last.get(object) ?? -1, place(op.called) + 0.25);
    last.set(object, at + 1e-3);
    moments.set(index, at);
  }
  return moments;
}

/** The operations as bars in the order of events. */
function timeline(answer, room, criterion) {
  const { shown, witness, stuck } = answer;
  const events = [...new Set(shown.flatMap((op) => [op.called, op.returned ?? op.called]))].sort(
    (a, b) => a - b,
  );
  const places = new Map(events.map((event, k) => [event, k]));
  const place = (event) => places.get(event);
  const { bars, lanes } = lanesOf(shown, place, events.length + 1);
  const moments = criterion === "sequential" ? new Map() : momentsOf(answer, place);
  const red = new Set([...(answer.verdict === "no" ? witness : []), stuck]);
  const step = stepOf(events.length, room);
  const width = BAR.left + step * (events.length + 1);
  const names = lanes.map(({ text, y }) => `<text x="2" y="${BAR.lane * y + 17}">${text}</text>`);
  const drawn = bars.map((bar) => barOf(bar, red, stuck, moments.get(bar.op.index), step));
  const height = BAR.lane * lanes.length + 30;
  const axis = `<text x="${BAR.left}" y="${height - 8}">order of events (number) →</text>`;
  return (
    `<svg width="${width}" height="${height}" role="img" aria-label="Operations of each process">` +
    `${names.join("")}${drawn.join("")}${axis}</svg>`
  );
}

function barOf({ op, start, stop, lane }, red, stuck, moment, step) {
  const x = BAR.left + step * start;
  const width = Math.max(2, step * (stop - start));
  const y = BAR.lane * lane + 4;
  const dashes = op.outcome === "info" ? ' stroke-dasharray="4 2"' : "";
  const thick = op.index === stuck ? 3.5 : 2;
  const frame = red.has(op.index) ? ` stroke="var(--red)" stroke-width="${thick}"${dashes}` : "";
  const text = labelOfOperation(op);
  const fits = Math.floor(width / 6.5);
  const cut = text.length <= fits ? text : fits > 2 ? `${text.slice(0, fits - 1)}…` : "";
  const at = BAR.left + step * moment;
  const mark =
    moment === undefined ? "" : `<path d="M${at} ${y - 2}v22" stroke="var(--ink)" stroke-width="2"/>`;
  return (
    `<g><title>${safely(describeWithLines(op))}</title><rect x="${x}" y="${y}" width="${width}"` +
    ` height="${BAR.height}" rx="4" fill="${FILLS[op.outcome]}"${frame}/>` +
    `<text x="${x + 3}" y="${y + 13}">${safely(cut)}</text>${mark}</g>`
  );
}

/** The verdict in words: a heading, and sentences. */
function verdictWords(answer, { spec = "register", criterion }) {
  const word = criterion === "sequential" ? "sequentially consistent" : "linearizable";
  const count = `${answer.operations} operation${answer.operations === 1 ? "" : "s"} as ${spec}`;
  const states = `${answer.states} states`;
  if (answer.operations === 0) return ["Empty", "This file has no operations of clients."];
  if (answer.verdict === "unknown") {
    const limit = `The limit of ${answer.reason} was reached after ${states}.`;
    return [`Unknown whether ${word}`, `${count}. ${limit} distlab in Python takes larger histories.`];
  }
  if (answer.verdict === "yes") {
    if (answer.answered === 0) return ["Nothing to check", "No operation of this history succeeded."];
    const open = answer.unknown ? ` ${answer.unknown} have no known outcome.` : "";
    return [`${word[0].toUpperCase()}${word.slice(1)}`, `${count}, ${states}.${open}`];
  }
  const stuck = answer.shown.find((op) => op.index === answer.stuck);
  const why = stuck ? `${describeWithLines(stuck)} fits into no valid order.` : "";
  const pending = [...new Set(answer.pending)].slice(0, 4).join("; ");
  const hasStates = stuck && pending && !answer.excerpt;
  const were = hasStates && `Possible states when it took effect (within the witness): ${pending}.`;
  const these =
    answer.witnesses === 1 ? "This operation alone has" : `These ${answer.witnesses} operations alone have`;
  const alone = `${these} no valid order (red).`;
  const rest =
    answer.excerpt && "Operations that only lead up to these are left out: no order of them helps.";
  return [`Not ${word}`, `${count}, ${states}.`, why, were, alone, rest].filter(Boolean);
}

function verdictHtml(answer, options, room) {
  if (answer.level) return isolationHtml(answer);
  const [heading, ...sentences] = verdictWords(answer, options);
  const colour = answer.verdict === "yes" && answer.answered === 0 ? "unknown" : answer.verdict;
  const words =
    `<h2 class="${colour}">${safely(heading)}</h2>` +
    sentences.map((sentence) => `<p>${safely(sentence)}</p>`).join("");
  if (answer.operations === 0) return words;
  const witness = answer.shown.filter((op) => answer.verdict === "no" && answer.witness.includes(op.index));
  const listed = witness.map((op) => `<li>${safely(describeWithLines(op))}</li>`);
  return (
    `${words}<div class="scroll" tabindex="0">${timeline(answer, room, options.criterion)}</div>` +
    (listed.length ? `<ol>${listed.join("")}</ol>` : "") +
    '<p class="dl-quiet">Blue: ok. Grey: failed. Orange: no known outcome, it may take effect at any ' +
    "later time. Vertical line: a moment at which an operation can take effect.</p>"
  );
}

/** A file as people save it, gzipped or in UTF-16, as plain bytes. */
async function plainBytes(file) {
  // A browser refuses to read a file that was saved after it was chosen.
  const saved = await file.arrayBuffer().catch(() => {
    throw new Error(`${file.name} has changed since it was chosen, or cannot be read. Choose it again.`);
  });
  let bytes = new Uint8Array(saved);
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) {
    const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
    const inflated = await new Response(stream).arrayBuffer().catch(() => {
      throw new Error(`${file.name} is damaged.`);
    });
    bytes = new Uint8Array(inflated);
  }
  const wide = { "255 254": "utf-16le", "254 255": "utf-16be" }[`${bytes[0]} ${bytes[1]}`];
  return wide ? new TextEncoder().encode(new TextDecoder(wide).decode(bytes)) : bytes;
}

/** The request for the core: a line for each option, an empty line, and the history. */
async function checkRequest({ file, text, options }) {
  const head = Object.entries(options).map(([name, value]) => `${name} ${value}\n`);
  const top = new TextEncoder().encode(`${head.join("")}\n`);
  const body = file ? await plainBytes(file) : new TextEncoder().encode(text);
  const request = new Uint8Array(top.length + body.length);
  request.set(top);
  request.set(body, top.length);
  return request;
}

/** The form holds all inputs: a file or a text, never both, and the question. Only the user changes these. */
class Checker {
  constructor(form, core) {
    this.form = form;
    this.core = core;
    this.place = document.getElementById("verdict");
    this.current = new Current(
      form,
      () => this.inputs(),
      (isCurrent) => isCurrent || this.place.replaceChildren(),
    );
    const { file, text, spec } = form.elements;
    text.addEventListener("input", () => {
      file.value = "";
      this.offer();
    });
    form.addEventListener("input", () => this.withdraw());
    form.addEventListener("change", () => this.check());
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.check();
    });
    document.getElementById("example").addEventListener("click", () => {
      text.value = spec.value === "transactions" ? WRITE_SKEW : EXAMPLE;
      file.value = "";
      this.check();
    });
    this.watchFile(file, text);
    addEventListener("pageshow", () => this.offer());
    this.offer();
  }

  watchFile(input, text) {
    input.addEventListener("change", () => {
      if (input.files.length > 0) text.value = "";
    });
    // Choosing the same file again raises "cancel" instead of "change".
    input.addEventListener("cancel", () => this.current.holds() || this.check());
    // The user may come back from saving the file in an editor.
    addEventListener("focus", () => {
      const start = input.files[0]?.slice(0, 1);
      start?.arrayBuffer().catch(() => this.check());
    });
    for (const kind of ["dragover", "drop"]) addEventListener(kind, (event) => event.preventDefault());
    addEventListener("drop", ({ dataTransfer }) => {
      if (dataTransfer.files.length === 0) return;
      const first = new DataTransfer();
      first.items.add(dataTransfer.files[0]);
      input.files = first.files;
      text.value = "";
      this.check();
    });
  }

  inputs() {
    const { elements } = this.form;
    const given = OPTIONS.map((name) => [name, elements[name].value.trim()]);
    const options = Object.fromEntries(given.filter(([, value]) => value !== ""));
    return { file: elements.file.files[0], text: elements.text.value, options };
  }

  /** Transactions have a level, and other objects a criterion. A history that is recognised can be either. */
  offer() {
    const { spec, level, criterion, file, text } = this.form.elements;
    text.placeholder = file.value ? "Or type a history here instead of the file." : EXAMPLE;
    level.parentElement.style.display = ["", "transactions"].includes(spec.value) ? "" : "none";
    criterion.parentElement.style.display = spec.value === "transactions" ? "none" : "";
  }

  /** Remove the verdict, and end the check that is running. */
  withdraw() {
    this.current.clear();
    this.running?.abort();
    if (this.core?.running) this.core.stop();
    this.place.ariaBusy = "false";
  }

  check() {
    this.offer();
    this.withdraw();
    const { file, text } = this.inputs();
    if (!file && text === "") return;
    this.running = new AbortController();
    const { signal } = this.running;
    this.place.ariaBusy = "true";
    this.place.innerHTML = '<p>Checking… <button type="button">Stop</button></p>';
    this.place.querySelector("button").addEventListener("click", () => {
      this.withdraw();
      this.show("<p>Stopped, without a verdict.</p>");
    });
    this.current.run(
      async (inputs) => {
        if (!this.core) throw new Error("This browser cannot run the core.");
        const request = await checkRequest(inputs);
        signal.throwIfAborted();
        return (await this.core.ask("check", "check", request)).verdict;
      },
      (answer, { options }) => this.show(verdictHtml(answer, options, this.form.elements.text.offsetWidth)),
      (error) => this.show(`<h2>This cannot be checked</h2><p>${safely(error.message)}</p>`),
    );
  }

  show(html) {
    this.place.innerHTML = html;
    this.place.ariaBusy = "false";
    this.place.dataset.ready = String(Number(this.place.dataset.ready ?? 0) + 1);
  }
}
