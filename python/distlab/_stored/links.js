/* Turns a link of any release into today's. It follows old_defaults.py, which has the rule for defaults. */

/** The stamp of a new link. script.py writes the release here. */
export const LINK_STAMP = "@RELEASE@";
/** The release whose defaults a link has if its `v` is the number of a format. */
const UNSTAMPED = "0.5.0";
/** In format 1 of the playground, a queue of 0 had no limit. Now it has no waiting room. */
const QUEUE_OF_ZERO = /((?:^|[\s,;(.])queue\s*=\s*)0+(?:\.0*)?(?=\s*(?:$|[,;)]))/g;
/** Up to UNSTAMPED, a zero also stood for None where it is refused today. */
const ZERO = /^0+(\.0*)? *[a-z]*$/i;
/** @type {Assignment} Stands for the faults that a host may add. */
const HOST_CRASH = ["faults", "kind=crash, node=0, time=0"];

/** Up to UNSTAMPED, this was the name of client_pace; see client_rate.py. */
const OLD_PACE = /\bclient_rate\b/g;

/** @typedef {[name: string, text: string]} Assignment */
/**
 * What `describe_for_pages` writes.
 * @typedef {object} ReleaseTable
 * @property {{release: string, model: string, name: string, before: string, places: string[]}[]} changes
 * @property {{model: string, name: string, place: string, text: string | null}[]} holders
 * @property {string[]} zeros what refuses 0, as "model.name" or "model.table.column"
 */
/** @typedef {(model: string, settings: Assignment[]) => Promise<string[] | null>} IdleFinder */

/** @type {(a: string, b: string) => boolean} */
function isLaterRelease(a, b) {
  const sortable = (/** @type {string} */ release) => release.replace(/\d+/g, (n) => n.padStart(9, "0"));
  return sortable(a) > sortable(b);
}

/**
 * Return the release whose defaults a link with this `v` has. Throws if this page cannot know them.
 * @param {string | null} version
 */
export function releaseOfLink(version) {
  if (version === "1" || version === "2") return UNSTAMPED;
  const release = version?.match(/^\d+\.\d+\.\d+$/)?.[0];
  if (release && !isLaterRelease(release, LINK_STAMP)) return release;
  const maker = release ? `a newer version of distlab (${release})` : "a newer version of distlab";
  throw new Error(`The link was made by ${maker}; this page has ${LINK_STAMP}.`);
}

/** @type {(release: string) => boolean} Up to UNSTAMPED, a length that a link left out had its default. */
export const derivesLengths = (release) => isLaterRelease(release, UNSTAMPED);

/**
 * Return the text that means today what this parameter's text meant in a link of the playground.
 * @type {(version: string | null, name: string, text: string) => string}
 */
export function convertLinkText(version, name, text) {
  if (version !== "1") return text;
  return `${name}=${text}`.replace(QUEUE_OF_ZERO, "$1none").slice(name.length + 1);
}

/**
 * Return a part of a link with today's names of parameters.
 * @type {(release: string, text: string) => string}
 */
export function renameParameters(release, text) {
  return isLaterRelease(release, UNSTAMPED) ? text : text.replace(OLD_PACE, "client_pace");
}

/** @type {(text: string, separator: string) => string[]} The non-empty pieces, outside parentheses. */
function splitPieces(text, separator) {
  const parts = [""];
  let depth = 0;
  for (const character of text) {
    if (character === separator && depth === 0) parts.push("");
    else parts[parts.length - 1] += character;
    if (character === "(") depth++;
    if (character === ")" && depth > 0) depth--;
  }
  return parts.map((part) => part.trim()).filter(Boolean);
}

/** @type {(text: string) => Assignment[] | null} Split "a=1, b=(x, y)"; null if it has another form. */
function parseAssignments(text) {
  const matches = splitPieces(text, ",").map((piece) => piece.match(/^([^=(]+?)\s*=\s*(.*)$/s));
  if (!matches.every((match) => match !== null)) return null;
  return matches.map(([, name, value]) => [name, value.replace(/^\((.*)\)$/s, "$1")]);
}

/** @param {Assignment[]} settings */
function writeAssignments(settings) {
  const isList = (/** @type {string} */ text) => splitPieces(text.replaceAll(";", ","), ",").length > 1;
  return settings.map(([name, text]) => `${name}=${isList(text) ? `(${text})` : text}`).join(", ");
}

/** Writes the defaults of one release into settings. */
export class OldDefaults {
  /**
   * @param {ReleaseTable} table
   * @param {string} release
   * @param {IdleFinder} findIdle names the parameters without effect; null if the core refuses the settings
   */
  constructor(table, release, findIdle) {
    this.changes = table.changes.filter((change) => isLaterRelease(change.release, release));
    this.holders = table.holders;
    this.zeros = new Set(table.zeros);
    this.findIdle = findIdle;
  }

  /**
   * Return settings that mean today what these meant in the release.
   * @param {string} model
   * @param {Assignment[]} settings
   * @param {string} place
   * @param {Assignment[][]} variations further settings with which the model also runs
   * @returns {Promise<Assignment[]>}
   */
  async restoreSettings(model, settings, place = "alone", variations = []) {
    if (this.changes.length === 0) return settings;
    const defaults = this.listDefaults(model, place);
    const given = new Set(settings.map(([name]) => name));
    const inherited = [...defaults].filter(([name]) => !name.includes(".") && !given.has(name));
    /** @type {Assignment[]} */
    const restored = [];
    for (const [name, text] of [...inherited, ...settings])
      restored.push([name, await this.restoreValue(model, name, text, defaults)]);

    const isAlone = place === "alone";
    const tried = isAlone ? variations : [[HOST_CRASH]];
    const leaveOut = (/** @type {string[]} */ names) => restored.filter(([name]) => !names.includes(name));
    const idle = (await this.listIdle(model, restored, tried)).filter((name) => isAlone || !given.has(name));
    // Two parameters can switch each other off. With today's defaults both would apply, so they must stay.
    const stillIdle = await this.listIdle(model, leaveOut(idle), tried);
    return leaveOut(idle.filter((name) => stillIdle.includes(name)));
  }

  /**
   * Return the parameters that apply in no variation. Those that the core refuses do not count.
   * @type {(model: string, settings: Assignment[], variations: Assignment[][]) => Promise<string[]>}
   */
  async listIdle(model, settings, variations) {
    /** @type {string[] | undefined} */
    let idle;
    for (const variation of [[], ...variations]) {
      const names = await this.findIdle(model, [...settings, ...variation]);
      if (names) idle = (idle ?? names).filter((name) => names.includes(name));
    }
    return idle ?? [];
  }

  /**
   * Return the old defaults of a model and of its cells, and its default inner models.
   * @type {(model: string, place: string) => Map<string, string>}
   */
  listDefaults(model, place) {
    const defaults = new Map();
    for (const change of this.changes) {
      const isInPlace = change.places.includes(place === "subject" ? "alone" : place);
      const isOfModel = change.model === model || change.model === "*";
      // The first change of a parameter knows its oldest value.
      if (isOfModel && isInPlace && !defaults.has(change.name)) defaults.set(change.name, change.before);
    }
    for (const { model: owner, name, text } of this.holders)
      if (owner === model && text && !defaults.has(name)) defaults.set(name, text);
    return defaults;
  }

  /**
   * Restore the defaults within a value: those of an inner model, and those of the cells of a table.
   * @type {(model: string, name: string, text: string, defaults: Map<string, string>) => Promise<string>}
   */
  async restoreValue(model, name, text, defaults) {
    if (this.zeros.has(`${model}.${name}`) && ZERO.test(text)) return "none";
    const holders = this.holders.filter((holder) => holder.model === model);
    const place = holders.find((holder) => holder.name === name)?.place;
    if (place || name.endsWith(".model")) return this.restoreSetup(text, place ?? "component");
    const prefix = `${name.replace(/\+$/, "")}.`;
    const cells = [...defaults].filter(([cell]) => cell.startsWith(prefix));
    const hasModels = holders.some((holder) => holder.name.startsWith(prefix));
    const hasZeros = [...this.zeros].some((zero) => zero.startsWith(`${model}.${prefix}`));
    const rows = splitPieces(text, ";").map(parseAssignments);
    if ((cells.length === 0 && !hasModels && !hasZeros) || !rows.every((row) => row !== null)) return text;

    const written = [];
    for (const row of rows) {
      const whole = new Map(cells.map(([cell, old]) => [cell.slice(prefix.length), old]));
      for (const [column, cell] of row)
        whole.set(column, this.zeros.has(`${model}.${prefix}${column}`) && ZERO.test(cell) ? "none" : cell);
      for (const [column, cell] of whole)
        if (holders.some((holder) => holder.name === prefix + column))
          whole.set(column, await this.restoreSetup(cell, "component"));
      written.push(writeAssignments([...whole]));
    }
    return written.join("; ");
  }

  /** @type {(text: string, place: string) => Promise<string>} */
  async restoreSetup(text, place) {
    const [, model, changes = ""] = text.match(/^\s*(\w+\.\w+)\s*(?:\((.*)\))?\s*$/s) ?? [];
    const settings = model && parseAssignments(changes);
    if (!settings) return text;
    const restored = writeAssignments(await this.restoreSettings(model, settings, place));
    return restored === writeAssignments(settings) ? text : `${model}(${restored})`;
  }
}
