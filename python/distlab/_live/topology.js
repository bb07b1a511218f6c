/* The columns and parameters of the services in a topology, with the names that dotted.py gives them.
 * The core does not know such names, so an axis such as "db.workers" becomes one topology for each point. */

/** @import {EntryAxis, EntryColumn} from "./entry.js" */
/** @typedef {[name: string, label: string, factor: number, extreme?: string]} PartColumn */
/**
 * @typedef {object} Part What a service or a model offers as an axis; see `_part_axes` in catalogue.py.
 * @property {EntryAxis[]} fields
 * @property {string[]} shared names that both the model and its row have
 * @property {string[]} replaced names that the model does not take if its row has `calls`
 */
/** @typedef {{row: number, key: string, inModel: boolean}} Cell */
/** @typedef {EntryAxis & {spellings: string[], section: string, cell: Cell}} Axis */

/** @type {Record<string, number>} */
const CELL_UNITS = {
  ns: 1e-9, us: 1e-6, µs: 1e-6, ms: 1e-3, s: 1, min: 60, h: 3600, d: 86400,
  "/s": 1, "k/s": 1e3, "/ms": 1e3, "/min": 1 / 60, "/h": 1 / 3600, "/d": 1 / 86400, "%": 0.01,
  B: 1, kB: 1e3, MB: 1e6, GB: 1e9, TB: 1e12, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30,
};

/**
 * Split a text at the separators outside of parentheses, as the core does.
 * @param {string} text
 * @param {string} separator
 * @returns {string[]}
 */
function splitOutside(text, separator) {
  const pieces = [""];
  let depth = 0;
  for (const character of text) {
    if (character === "(") depth++;
    if (character === ")" && depth > 0) depth--;
    if (character === separator && depth === 0) pieces.push("");
    else pieces[pieces.length - 1] += character;
  }
  return pieces;
}

/** @param {string} text */
const withoutParentheses = (text) => text.trim().replace(/^\((.*)\)$/s, "$1");

/** @param {string} pair such as "workers = 4" */
const splitKeyValue = (pair) => pair.split(/=(.*)/s).map((half) => half.trim());

/**
 * Return the value of `key` in a list such as "name=db, workers=4".
 * @param {string} list
 * @param {string} key
 */
function valueIn(list, key) {
  const pairs = splitOutside(list, ",").map(splitKeyValue);
  return pairs.findLast(([name]) => name === key)?.[1];
}

/**
 * Return a list such as "name=db, workers=4" with one value replaced or added.
 * @param {string} list
 * @param {string} key
 * @param {string} value
 */
function withValue(list, key, value) {
  const others = splitOutside(list, ",").filter((pair) => pair.trim() && splitKeyValue(pair)[0] !== key);
  return [...others, `${key}=${value}`].join(",");
}

/**
 * Parse a topology into its services, one for each row. An unnamed service is named by its row number.
 * @param {string} topology
 */
function servicesOf(topology) {
  const rows = splitOutside(withoutParentheses(topology), ";").filter((row) => row.includes("="));
  return rows.map((cells, key) => {
    const setup = withoutParentheses(valueIn(cells, "model") ?? "");
    const [, model = "", rest = ""] = setup.match(/^\s*(\w+\.\w+)(.*)/s) ?? [];
    const service = valueIn(cells, "name") || String(key);
    return { cells, service, model, settings: withoutParentheses(rest) };
  });
}

/**
 * The columns of the services and components in a topology, such as "db.utilisation", each with all the
 * spellings that Python accepts.
 * @param {Record<string, PartColumn[]>} parts by model
 * @param {string} topology
 */
export function partColumns(parts, topology) {
  const serviceColumnNames = new Set(parts.services.flatMap(([name]) => [name, name.replace(/_mean$/, "")]));
  return servicesOf(topology).flatMap(({ service, model }, key) => {
    /** @type {(column: PartColumn, places: (string | number)[], table: string) => EntryColumn} */
    const column = ([name, label, factor, extreme], places, table) => {
      const spellings = places.map((place) => `${place}.${name}`);
      const about = { name: spellings[0], spellings, label: `${places[0]}: ${label}`, factor };
      return { ...about, source: name + table, ...(extreme ? { extreme } : {}) };
    };
    const ofRow = [service, `${service}.row`, `services.${service}`, key, `services.${key}`];
    /** @type {(column: PartColumn) => string[]} */
    const ofModel = ([name]) => [...(serviceColumnNames.has(name) ? [] : [service]), `${service}.model`];
    return [
      ...parts.services.map((item) => column(item, ofRow, ` services ${key}`)),
      ...(parts[model] ?? []).map((item) => column(item, ofModel(item), ` components ${key} ${model}`)),
    ];
  });
}

/**
 * Return the numeric parameters of the services and components in a topology, such as "db.workers". A
 * parameter that a service's row does not set has no `text`, because the graph's value then applies.
 * @param {Record<string, Part>} parts by model
 * @param {string} topology
 * @returns {Axis[]}
 */
export function partAxes(parts, topology) {
  return servicesOf(topology).flatMap(({ cells, service, model, settings }, row) => {
    // Python can address a component only by name, so offer no model parameters for an unnamed one.
    const inner = valueIn(cells, "name") ? parts[model] : undefined;
    const hasCalls = !/^(none)?$/i.test(withoutParentheses(valueIn(cells, "calls") ?? ""));
    /** @type {(field: EntryAxis, inModel: boolean) => Axis} */
    const axis = (field, inModel) => {
      const key = field.name;
      const explicit = inModel ? [`${service}.model`] : [`${service}.row`, row];
      const places = inner?.shared.includes(key) ? explicit : [service, ...explicit];
      const spellings = places.flatMap((place) => [`${place}.${key}`, `topology.${place}.${key}`]);
      return {
        ...field,
        name: spellings[0],
        spellings,
        label: `${places[0]}: ${field.label}`,
        section: inModel ? `${service} (${model})` : service,
        text: inModel ? (valueIn(settings, key) ?? field.text) : valueIn(cells, key),
        cell: { row, key, inModel },
      };
    };
    const settable = inner?.fields.filter(({ name }) => !(hasCalls && inner.replaced.includes(name))) ?? [];
    return [
      ...settable.map((field) => axis(field, true)),
      ...parts.services.fields.map((field) => axis(field, false)),
    ];
  });
}

/**
 * The topology with one parameter of a service or a component changed.
 * @param {string} topology
 * @param {Cell} cell
 * @param {string} value
 */
export function withCell(topology, { row, key, inModel }, value) {
  const rows = servicesOf(topology).map(({ cells, model, settings }, k) => {
    if (k !== row) return cells;
    if (!inModel) return withValue(cells, key, value);
    return withValue(cells, "model", `${model}(${withValue(settings, key, value)})`);
  });
  return rows.join(";");
}

/**
 * Parse a number with an optional unit, such as "200ms", into SI units; NaN if that fails. The result may
 * differ from the core's in the last bit.
 * @param {string} text
 */
export function numberOfCell(text) {
  const [, digits, unit] = text.match(/^(.*[\d.])\s*(\D*)$/) ?? [];
  return Number(digits) * (unit ? CELL_UNITS[unit] : 1);
}
