/* The verdict on transactions: the cycle that breaks the level, drawn and in words, and all anomalies. */

const CYCLE = { row: 62, box: 28, left: 46, letter: 7.3, letters: 100 };
const ENDS = { ok: "", fail: " (aborted)", info: " (unknown outcome)" };
const WRITE_SKEW = `{:process 0, :type :invoke, :f :txn, :value [[:r :x nil] [:w :y 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :y nil] [:w :x 1]]}
{:process 0, :type :ok, :f :txn, :value [[:r :x nil] [:w :y 1]]}
{:process 1, :type :ok, :f :txn, :value [[:r :y nil] [:w :x 1]]}`;

/** "T3, lines 4 and 9: [[r x 1] [w y 2]]" */
function transactionText({ index, outcome, f, argument, result, lines }) {
  const steps = valueText(result ?? argument ?? "");
  const text = `T${index}, ${linesText(lines)}${ENDS[outcome]}: ${f === "txn" ? "" : `${f} `}${steps}`;
  return text.length <= CYCLE.letters ? text : `${text.slice(0, CYCLE.letters - 1)}…`;
}

/** The arrow that leaves row k. The last one leads back to the top. */
function dependencyArrow({ kind, key }, k, last) {
  const [x, y] = [CYCLE.left + 20, CYCLE.row * k + 2 + CYCLE.box];
  const colour = kind.endsWith("rw") ? "var(--red)" : "var(--ink)";
  const label = key === undefined ? kind : `${kind} on key ${valueText(key)}`;
  const path = last
    ? `M${x} ${y}v28H12V16H${CYCLE.left - 1}m-8 -5l8 5l-8 5`
    : `M${x} ${y}v${CYCLE.row - CYCLE.box - 1}m-5 -8l5 8l5 -8`;
  return (
    `<path d="${path}" fill="none" stroke="${colour}" stroke-width="2"/>` +
    `<text x="${x + 14}" y="${y + 21}">${safely(label)}</text>`
  );
}

/** The transactions of a case below one another. */
function cyclePicture({ name, shown, edges, length }) {
  const texts = shown.map(transactionText);
  const rows = shown.map((op, k) => {
    const y = CYCLE.row * k + 2;
    return (
      `<rect x="${CYCLE.left}" y="${y}" width="${CYCLE.letter * texts[k].length + 16}" ` +
      `height="${CYCLE.box}" rx="5" fill="${FILLS[op.outcome]}"/>` +
      `<text x="${CYCLE.left + 8}" y="${y + 18}" style="font:12px monospace">${safely(texts[k])}</text>` +
      (edges[k] ? dependencyArrow(edges[k], k, k === length - 1) : "")
    );
  });
  const width = CYCLE.left + 40 + CYCLE.letter * Math.max(30, ...texts.map((text) => text.length));
  return (
    `<div class="scroll" tabindex="0"><svg width="${width}" height="${CYCLE.row * rows.length + 4}" ` +
    `role="img" aria-label="${name}: transactions and their dependencies">${rows.join("")}</svg></div>`
  );
}

function caseHtml(one) {
  if (one.edges.length === 0) {
    const shown = [...one.shown].sort((a, b) => a.index - b.index);
    return `${cyclePicture({ ...one, shown })}<p>${safely(one.text)}</p>`;
  }
  const reasons = one.edges.map(({ text }) => `<li>${safely(text)}</li>`);
  const open = " The history leaves the order of some writes open. This is one order; all others fail too.";
  return (
    `${cyclePicture(one)}<ol>${reasons.join("")}</ol>` +
    `<p>So T${one.shown[0].index} would have to come before itself.${one.assumed ? open : ""}</p>`
  );
}

function isolationHtml({ verdict, level, operations, committed, witness, strongest, anomalies }) {
  const words = (name) => name.replaceAll("_", " ");
  if (verdict === "yes" && committed === 0)
    return "<h2>Nothing to check</h2><p>No transaction of this history committed.</p>";
  const heading = `${{ yes: "", no: "not ", unknown: "unknown whether " }[verdict]}${words(level)}`;
  const limit = " The search reached its limit of steps; distlab in Python lets you raise it.";
  const others = anomalies.map(
    (one) =>
      `<details><summary>${one.name} (${one.count}): ${one.meaning}</summary>${caseHtml(one)}</details>`,
  );
  return (
    `<h2 class="${verdict}">${heading[0].toUpperCase()}${heading.slice(1)}</h2>` +
    `<p>${operations} transaction${operations === 1 ? "" : "s"}, ${committed} committed. ` +
    `Strongest level kept: ${strongest.map(words).join(", ") || "none"}.` +
    `${verdict === "unknown" ? limit : ""}</p>` +
    (witness
      ? `<div id="witness"><p><b>${witness.name}</b>: ${witness.meaning}.</p>${caseHtml(witness)}</div>`
      : "") +
    (others.length ? `<h3>All anomalies, also those that this level allows</h3>${others.join("")}` : "")
  );
}
