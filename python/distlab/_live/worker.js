/* The core of distlab in a worker. The first message brings it, compiled or not; the others are requests. */
let core;

const text = (at = core.page_text()) => {
  const bytes = new Uint8Array(core.memory.buffer, at);
  return new TextDecoder().decode(bytes.subarray(0, bytes.indexOf(0)));
};

const write = (bytes) => {
  const at = core.page_open(bytes.length);
  if (at === 0) throw new Error("This is too large for a page: use distlab in Python.");
  new Uint8Array(core.memory.buffer, at, bytes.length).set(bytes);
};

const done = (count) => {
  if (count < 0) throw new Error(text());
  return count;
};

/** Read the lines "NAME VALUE" that follow the first line of a text. */
const readLengths = (lines) => {
  const pairs = lines.split("\n").map((line) => line.split(" "));
  const lengths = pairs.slice(1).filter(([name]) => !name.includes("="));
  return Object.fromEntries(lengths.map(([name, value]) => [name, String(Number(value))]));
};

/** Read the lines "NAME=TEXT". A number gets its shortest spelling. */
const readDefaults = (lines) => {
  const pairs = lines.map((line) => /^(\w+)=(.*)$/.exec(line)).filter((match) => match !== null);
  const shorten = (value) => (Number.isFinite(Number(value)) ? String(Number(value)) : value);
  return Object.fromEntries(pairs.map(([, name, value]) => [name, shorten(value)]));
};

const answers = {
  /** Four numbers for each point and column: mean, both ends of its interval, closed form. */
  sweep({ columns }) {
    const points = done(core.page_sweep());
    const cells = points * columns;
    const all = new Float64Array(core.memory.buffer, core.page_table(), 6 * cells);
    const [values, errors] = [all.slice(0, 4 * cells), all.slice(4 * cells, 5 * cells)];
    const leftOut = Array.from(all.slice(5 * cells));
    const omissions = Array.from({ length: columns }, (_, column) => text(core.page_omission(column)));
    const pointLengths = Array.from({ length: points }, (_, i) => readLengths(text(core.page_lengths(i))));
    const noScatter = Array.from(errors, (error) => error === 0);
    const warnings = Array.from({ length: points }, (_, point) => text(core.page_warning_codes(point)));
    return { points, values, noScatter, leftOut, omissions, pointLengths, warnings, remark: text() };
  },
  /** The rows of the trace of one run. */
  trace() {
    done(core.page_sweep());
    const count = core.page_rows();
    const at = core.page_rows_at();
    return { rows: core.memory.buffer.slice(at, at + 64 * count), count, remark: text() };
  },
  /** The recording of one run, and its columns. */
  scene({ columns }) {
    done(core.page_sweep());
    const values = new Float64Array(core.memory.buffer, core.page_table(), 4 * columns).slice();
    const size = done(core.page_scene());
    const at = core.page_rows_at();
    return { bytes: core.memory.buffer.slice(at, at + size), values };
  },
  /**
   * The parameters that have no effect in a sweep; null if the core refuses its setting. Also the lengths
   * and the defaults to state that page.h describes.
   */
  unused() {
    if (core.page_unused() < 0) return { names: null, lengths: {}, stated: {} };
    const [names, ...lines] = text().split("\n");
    return { names: names.split(" "), lengths: readLengths(text()), stated: readDefaults(lines) };
  },
  check() {
    done(core.page_check());
    return { verdict: JSON.parse(text()) };
  },
};

/** The core has no files and no clock: every such call answers EBADF. */
const start = async (given) => {
  const none = new Proxy({}, { get: () => () => 8 });
  const made = await WebAssembly.instantiate(given, { wasi_snapshot_preview1: none });
  core = (made.instance ?? made).exports;
  core._initialize();
};

onmessage = async ({ data }) => {
  if (data.core) {
    await start(data.core);
    postMessage({ ready: true });
    return;
  }
  const begun = performance.now();
  try {
    write(data.request);
    const answer = answers[data.kind](data);
    const took = performance.now() - begun;
    postMessage({ id: data.id, ...answer, took }, answer.bytes ? [answer.bytes] : []);
  } catch (error) {
    // A RangeError is an overflow of the browser's own stack, which also leaves the core in mid-call.
    const broken =
      !(error instanceof Error) || error instanceof WebAssembly.RuntimeError || error instanceof RangeError;
    const why = broken ? "The core has stopped: this needs more memory than a page has." : error.message;
    postMessage({ id: data.id, error: why, broken });
  }
};
