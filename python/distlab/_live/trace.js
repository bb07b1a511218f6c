/* The trace of a run, from the rows of the core to the columns that the space-time diagram draws. The same as
 * `distlab._traces.diagram` in Python. */

const LABELS = {
  send: "messages",
  deliver: "messages",
  drop: "messages",
  duplicate: "messages",
  set: "timers",
  cancel: "timers",
  fire: "timers",
  start: "roles",
  restart: "roles",
  pause: "faults",
  wake: "faults",
  fault: "faults",
  heal: "faults",
  apply: "applies",
  request: "requests",
  reply: "requests",
  note: "notes",
  state: "states",
  broken: "invariants",
};
const PAYLOADS = {
  start: [null, null, null],
  crash: ["disk", null, null],
  restart: ["disk", null, null],
  persist: ["bytes", null, "ticket"],
  persisted: ["bytes", "status", "ticket"],
  set: [null, "due", null],
  cancel: [null, null, null],
  fire: [null, null, null],
};
const WITH_PEER = new Set(["send", "deliver", "drop", "duplicate", "fault", "heal"]);
const RECORDS_MAX = 60000;

/** Round as Python does: a half goes to the even side. */
const roundToEven = (x) => (Math.abs(x % 1) === 0.5 ? 2 * Math.round(x / 2) : Math.round(x));

/** The rows of dlab_trace_row as objects. Integers that are too large for a number become text. */
function recordsOf(bytes, count, schema) {
  const view = new DataView(bytes);
  const whole = (at) => {
    const value = view.getBigInt64(at, true);
    return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  };
  return Array.from({ length: Math.min(count, RECORDS_MAX) }, (_, i) => {
    const at = 64 * i;
    const [label, node, peer, id, a, b] = [16, 24, 32, 40, 48, 56].map((offset) => whole(at + offset));
    const type = schema.types[view.getInt32(at + 8, true)];
    return { time: view.getFloat64(at, true), type, label, node, peer, id, a, b };
  });
}

/** [name, name of a, name of b] of a label. */
function labelOf(schema, type, label) {
  const list = schema[LABELS[type]] ?? [];
  const row = list[label];
  if (Array.isArray(row)) return row;
  return row === undefined ? [type in LABELS ? `#${label}` : "", "a", "b"] : [row, null, null];
}

function kindOf(schema, { type, label }) {
  const [name, a, b] = labelOf(schema, type, label);
  let says = PAYLOADS[type] ?? [a, b, null];
  if (LABELS[type] === "faults") says = ["row", null, null];
  else if (type === "drop") says = ["reason", b, null];
  else if (type === "request" || type === "reply") says = [a, b, "ticket"];
  const coded = {
    drop: ["a", schema.drops],
    crash: ["a", schema.keeps],
    restart: ["a", schema.keeps],
    persisted: ["b", schema.statuses],
    set: ["time", []],
  }[type] ?? [null, []];
  return [type, name, label, ...says.map((word) => word ?? null), ...coded];
}

/** The kinds of records, by type and label, and where each stands. */
function kindsOf(records, schema) {
  const first = new Map(records.map((record) => [`${record.type} ${record.label}`, record]));
  const code = ({ type }) => schema.types.indexOf(type);
  const sorted = [...first].sort(([, p], [, q]) => code(p) - code(q) || p.label - q.label);
  const places = new Map(sorted.map(([key], k) => [key, k]));
  return [sorted.map(([, record]) => kindOf(schema, record)), places];
}

/** "server 0", "client 3": the role that a node starts in, and its number. */
function nodesOf(records, schema) {
  const roles = (schema.roles ?? []).map((role) => (Array.isArray(role) ? role[0] : role));
  const count = records.reduce((most, r) => Math.max(most, r.node, r.peer), -1) + 1;
  const names = Array.from({ length: count }, (_, k) => `${roles.length === 1 ? roles[0] : "node"} ${k}`);
  for (const { type, node, label } of records) {
    if ((type === "start" || type === "restart") && node >= 0 && roles[label]) {
      names[node] = `${roles[label]} ${node}`;
    }
  }
  return names;
}

/** The record of sending behind each arrival: the last one before it with the same id. */
function sendings(records) {
  const last = new Map();
  return records.map(({ type, id }, i) => {
    if (type === "send") last.set(id, i);
    return type === "deliver" || type === "drop" ? (last.get(id) ?? -1) : -1;
  });
}

/** What `distlabDiagram` takes. */
function diagramOf(records, schema, caption) {
  const stop = records.at(-1)?.time ?? 0;
  const start = records[0]?.time ?? 0;
  const tick = Number(`1e${Math.max(-9, Math.ceil(Math.log10(Math.max(0, stop - start) / 1e7)))}`);
  const [kinds, places] = kindsOf(records, schema);
  const out = { time: [], kind: [], away: [], node: [], peer: [], a: [], b: [], id: [] };
  const sent = sendings(records);
  let before = 0;
  records.forEach((record, i) => {
    const place = places.get(`${record.type} ${record.label}`);
    const ticks = roundToEven((record.time - start) / tick);
    out.time.push(ticks - before);
    before = ticks;
    out.kind.push(place);
    column(out, kinds[place], record, i, records, sent[i], { start, tick });
  });
  return {
    caption,
    recipe: "",
    start,
    stop,
    tick,
    nodes: nodesOf(records, schema),
    kinds,
    states: (schema.states ?? []).map((row) => (Array.isArray(row) ? row[0] : row)),
    messages: (schema.messages ?? []).map((row) => (Array.isArray(row) ? row[0] : row)),
    instant: ["clock_jump", "disk_rot"],
    light: ["#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#4D4D4D"],
    dark: ["#56A8E8", "#F08A4B", "#2FC79A", "#E29CC6", "#F0BE4D", "#8FD0F5", "#B5B5B5"],
    states0: [],
    down0: [],
    paused0: [],
    faults0: [],
    ...out,
  };
}

/** The columns that only some records have. */
function column(out, kind, record, i, records, sent, { start, tick }) {
  const { type, node, peer, a, b, id } = record;
  const derived = type === "deliver" && sent >= 0;
  const same = derived && a === records[sent].a && b === records[sent].b;
  if (type === "deliver" || type === "drop") {
    out.away.push(sent < 0 ? 0 : derived && !same ? sent - i : i - sent);
  }
  if (!derived) out.node.push(node);
  if (WITH_PEER.has(type) && !derived) out.peer.push(peer);
  if (same) return;
  if (kind[3]) out.a.push(a);
  if (kind[4]) out.b.push(type === "set" ? roundToEven((b * 1e-9 - start) / tick) : b);
  if (kind[5]) out.id.push(id);
}
