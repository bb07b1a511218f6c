/* A task as a link: goals for columns, and the parameters that may change. The answer is graded on seeds that
 * follow from the task itself, so nobody has seen them and every machine gives the same verdict. */

const HIDDEN_REPS = [100, 400]; // the second only if the first leaves the answer undecided
const SIGNS = { "<=": "at most", ">=": "at least" };

/** A number of 32 bits from a text (FNV-1a). */
function hashOf(text) {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  return hash;
}

/** "at most 200 ms" */
const limitText = (column, { sign, limit }) =>
  `${SIGNS[sign]} ${valueText(column, limit * column.factor, 4)}`;

/** "Latency p99 at most 200 ms" */
function goalText(entry, goal) {
  const column = findColumn(entry, goal.column);
  return `${bareLabel(column)} ${limitText(column, goal)}`;
}

/** "Servers from 1 to 25" */
function freedomText(entry, { name, low, high }) {
  const field = entry.fields.find((one) => one.name === name);
  const ends = [low, high].map((v) => (v === null ? "" : shown(v * (field.factor ?? 1))));
  const unit = field.unit ? ` (${field.unit})` : "";
  return `${field.label}${unit}${ends[0] && ` from ${ends[0]}`}${ends[1] && ` to ${ends[1]}`}`;
}

/** Why a parameter is outside of what the task allows; empty if it is not. */
function outside(entry, task, set) {
  for (const free of task.free) {
    const field = entry.fields.find(({ name }) => name === free.name);
    const value = Number(set[free.name] ?? field.usual ?? field.text);
    const low = free.low !== null && !(value >= free.low);
    const high = free.high !== null && !(value <= free.high);
    if (low || high) return `The task allows ${freedomText(entry, free)}.`;
  }
  return "";
}

/** Why a page cannot show the task of a link; empty if it can. */
function flawOf(entry, task) {
  const isLimit = (value) => value === null || Number.isFinite(value);
  const isGoal = (goal) => Object.hasOwn(SIGNS, goal?.sign) && Number.isFinite(goal.limit);
  const isFree = (free) => isLimit(free?.low) && isLimit(free.high);
  if (!task.goals?.every?.(isGoal) || !task.free?.every?.(isFree)) return "its part of the link is damaged";
  const column = task.goals.find((goal) => !findColumn(entry, goal.column))?.column;
  const free = task.free.find((one) => !entry.fields.some(({ name }) => name === one.name))?.name;
  if (column !== undefined) return `this page has no column ${column}`;
  return free === undefined ? "" : `this model has no parameter ${free}`;
}

/** Whether all runs have the best value that the column can have, such as no loss. */
const isFlawless = ({ mean, low, high }, { sign }) =>
  sign === "<=" ? mean === 0 || (mean === low && mean < Infinity) : mean === high;

/** The verdict on one goal. A limit is at the end of the column's range if the interval ends there. */
function taskVerdict(entry, goal, estimate) {
  const best = isFlawless(estimate, goal) ? estimate.mean : estimate[goal.sign === "<=" ? "low" : "high"];
  const aboutRuns = Boolean(entry.exact || findColumn(entry, goal.column).extreme) || goal.limit === best;
  return goalVerdict(estimate, { ...goal, aboutRuns });
}

/** What `grade` says after its last runs. Flawless runs meet a goal, because no answer could do better. */
function taskOutcome(entry, goals, row, setting) {
  const { reps, seed } = setting;
  const verdicts = goals.map((goal, c) => taskVerdict(entry, goal, row[c]));
  const fails = verdicts.includes("fails");
  const isOpen = (goal, c) =>
    verdicts[c] === "undecided" && !(isFlawless(row[c], goal) && meetsGoal(row[c].mean, goal));
  const missed = fails ? verdicts.indexOf("fails") : goals.findIndex(isOpen);
  if (missed < 0) {
    const rare = verdicts.includes("undecided") ? " They cannot rule out a rare run that differs." : "";
    return { ok: true, text: entry.exact ? "Met." : `Met in ${reps} runs that you have not seen.${rare}` };
  }
  const [goal, value] = [goals[missed], row[missed].mean];
  const column = findColumn(entry, goal.column);
  const measured = `${bareLabel(column)} is ${valueText(column, value * column.factor, 4)}`;
  const wanted = `and the goal is ${limitText(column, goal)}`;
  const limits = limitsText(scaled(row[missed], column.factor)) || "no interval";
  const failures = failuresText(row[missed]);
  const isInfinite = failures && value === Infinity;
  const why = isInfinite ? ` ${failures}, and a failure counts as infinitely slow.` : "";
  const text = fails
    ? `Not met: ${measured}, ${wanted}.${why}`
    : `Undecided after ${reps} runs: ${measured} (${limits}), ${wanted}.${why} Look for a wider margin.`;
  return { ok: fails ? false : null, text, goal, value, seed, python: pythonCell(pythonLine(setting)) };
}

/** Grade a setting: {ok, text}, where ok is null if it is undecided. For a goal that is not met, there are
 * also that goal, the measured value and the line of Python. */
async function grade(core, entry, task, set) {
  const wrong = outside(entry, task, set);
  if (wrong) return { ok: false, text: wrong };
  const seed = hashOf(JSON.stringify([entry.name, task]));
  const goals = task.goals.map(({ column, sign }) => {
    const found = findColumn(entry, column);
    return { column: found?.source ?? found?.name ?? column, sign };
  });
  const columns = goals.map(({ column }) => column);
  for (const reps of entry.exact ? [1] : HIDDEN_REPS) {
    const setting = { model: entry.name, set, reps, seed, derives: true };
    const [row] = table(await core.ask("task", "sweep", goalsRequest(setting, goals), goals.length), columns);
    const verdict = jointVerdict(task.goals.map((goal, c) => taskVerdict(entry, goal, row[c])));
    if (verdict === "undecided" && reps !== HIDDEN_REPS.at(-1)) continue;
    const survey = await core.ask("task", "unused", sweepRequest(setting, []));
    return taskOutcome(entry, task.goals, row, forPython(setting, survey));
  }
}

/** What to reach, what may change, and a button; `handIn` grades the controls. */
function taskPanel(place, entry, task, handIn) {
  const goals = task.goals.map((goal) => goalText(entry, goal)).join(", and ");
  const may = task.free.map((one) => freedomText(entry, one)).join(", ") || "nothing";
  place.innerHTML =
    `<p><b>${safely(task.text || "Your task")}</b></p><p>Goal: ${safely(goals)}.<br>You may change: ` +
    `${safely(may)}.</p><button class="dl-button">Hand in</button><p role="status"></p>`;
  place.querySelector("button").addEventListener("click", handIn);
}

/** Show what `grade` has said. A {text} alone is no verdict, and nothing empties the place. */
function showTaskVerdict(place, { ok, text = "", seed, python } = {}) {
  const proof = python ? ` The seed ${seed} shows it: <code>${safely(python)}</code>` : "";
  const html = ok === undefined ? safely(text) : `<b>${safely(text)}</b>${proof}`;
  const status = place.querySelector('[role="status"]');
  // Writing the same text again would make a screen reader repeat it.
  if (status && status.written !== html) Object.assign(status, { innerHTML: html, written: html });
  if (ok === undefined) delete place.dataset.verdict;
  else place.dataset.verdict = String(ok ?? "undecided");
}

/** The form in which a teacher writes a task; `made` gets it. */
function taskForm(place, entry, made) {
  const columns = entry.columns
    .filter(({ names }) => !names)
    .map(({ name, label }) => new Option(label, name).outerHTML);
  const numbers = entry.fields.filter((field) => ["double", "int"].includes(field.kind));
  const fields = numbers.map(({ name, label, unit }) => {
    return `<option value="${name}">${safely(unit ? `${label} (${unit})` : label)}</option>`;
  });
  const goal = (k) =>
    `<p class="dl-row"><label>${k ? "And" : "Goal"} <select name="column"><option></option>` +
    columns.join("") +
    '</select></label><select name="sign" aria-label="comparison"><option value="&lt;=">at most</option>' +
    '<option value=">=">at least</option></select><input name="limit" size="7" aria-label="limit"></p>';
  const free = (k) =>
    `<p class="dl-row"><label>${k ? "And" : "May change"} <select name="free"><option></option>` +
    `${fields.join("")}</select></label><label>from <input name="low" size="5"></label>` +
    '<label>to <input name="high" size="5"></label></p>';
  place.innerHTML =
    '<form><p><label>What to do<br><textarea name="text" rows="2"></textarea></label></p>' +
    `${goal(0)}${goal(1)}${free(0)}${free(1)}` +
    '<p class="dl-row"><button>Make the link</button> <span role="status"></span></p></form>';
  const form = place.firstElementChild;
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const status = form.querySelector('[role="status"]');
    try {
      made(readTask(form, entry));
      status.textContent = "";
    } catch (error) {
      status.textContent = error.message;
    }
  });
}

/** The task in the form. Throws if it has a mistake. */
function readTask(form, entry) {
  const all = (name) => [...form.querySelectorAll(`[name="${name}"]`)].map((one) => one.value.trim());
  const number = (text, label, factor) => (text === "" ? null : fromBox(readNumber(text, label), factor));
  const [columns, signs, limits, names, lows, highs] = [
    "column",
    "sign",
    "limit",
    "free",
    "low",
    "high",
  ].map(all);
  const goals = columns.flatMap((column, k) => {
    if (!column) return [];
    return [{ column, sign: signs[k], limit: number(limits[k], "Limit", findColumn(entry, column).factor) }];
  });
  const free = names.flatMap((name, k) => {
    const factor = entry.fields.find((field) => field.name === name)?.factor ?? 1;
    if (!name) return [];
    return [{ name, low: number(lows[k], "From", factor), high: number(highs[k], "To", factor) }];
  });
  if (goals.length === 0 || goals.some((goal) => goal.limit === null))
    throw new Error("Give a goal its limit.");
  if (limits.some((text, k) => text && !columns[k])) throw new Error("Choose a metric for each limit.");
  if (free.length === 0 || names.some((name, k) => !name && (lows[k] || highs[k])))
    throw new Error("Choose what may change.");
  if (free.some(({ low, high }) => (low ?? -Infinity) > (high ?? Infinity)))
    throw new Error("A range runs from the smaller to the larger number.");
  return { text: form.elements.text.value.trim(), goals, free };
}
