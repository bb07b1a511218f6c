/* A model as catalogue.py and listing.py describe it. */

/**
 * A parameter. Only numbers with a typical range have `low` and `high`.
 * @typedef {object} EntryField
 * @property {string} name
 * @property {string} kind
 * @property {string} label
 * @property {string} unit
 * @property {number} factor display units per SI unit
 * @property {string} doc
 * @property {string} takes
 * @property {string} applies the condition under which it has an effect
 * @property {string} group
 * @property {string} text its default
 * @property {boolean} optional
 * @property {string[]} [choices]
 * @property {Record<string, string>} [rows] examples of rows for a table, by their names
 * @property {number} low
 * @property {number} high
 */
/**
 * A result. One of a service or a component has a `source`, and a code has `names`.
 * The value of a maximum or minimum is the `extreme` of all runs: "largest" or "smallest".
 * @typedef {{name: string, label: string, factor: number, unit?: string, doc?: string, names?: string[],
 *   source?: string, spellings?: string[], extreme?: string}} EntryColumn
 */
/**
 * @typedef {object} Entry
 * @property {string} name
 * @property {string} title
 * @property {string} doc
 * @property {string} leaves_out
 * @property {string} area
 * @property {string} heading
 * @property {string} question
 * @property {string[]} aliases
 * @property {string[]} essentials
 * @property {EntryField[]} fields
 * @property {EntryColumn[]} columns
 * @property {boolean} [scene]
 * @property {[title: string, address: string][]} [lessons]
 * @property {string} [reference]
 */

/**
 * The column with this name in any spelling. As in Python, the name of a histogram means its mean.
 * @type {(entry: Entry, name: string) => EntryColumn | undefined}
 */
export function findColumn(entry, name) {
  /** @param {string} wanted */
  const find = (wanted) => entry.columns.find((one) => (one.spellings ?? [one.name]).includes(wanted));
  return find(name) ?? find(`${name}_mean`);
}

/**
 * A reviver for `JSON.parse` that undoes `_packed` of playground.py. A null stands for a missing key.
 * @type {(key: string, value: unknown) => unknown}
 */
export function unpackFields(key, value) {
  if (key !== "fields") return value;
  const [keys, ...rows] = /** @type {unknown[][]} */ (value);
  return rows.map((row) =>
    Object.fromEntries(row.flatMap((cell, k) => (cell === null ? [] : [[keys[k], cell]]))),
  );
}
