/* The types that describe a model in a page, as catalogue.py and listing.py write them. */

import { labelParts } from "./numbers.js";

/** @import {Cell, Part, PartColumn} from "./topology.js" */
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
 * @property {string} text its default; "auto" for a length that follows from the other parameters
 * @property {string} [usual] the value of such a length where nothing calls for another
 * @property {boolean} optional
 * @property {string[]} [choices]
 * @property {string[]} [replaces] the parameters that a shared parameter such as `duration` sets
 * @property {Record<string, string>} [rows] examples of rows for a table, by their names
 * @property {Record<string, string>} [examples] whole values, by their names
 * @property {number} low
 * @property {number} high
 * @property {Position[]} [positions] the only values that it offers; its text is then an index into them
 */
/** @typedef {{shown: string, at?: number, set?: Record<string, string>}} Position */
/**
 * A parameter that can be the x axis. In a lesson's figure, `texts` has the parameter's value at each point,
 * as the text that the core parses.
 * @typedef {{name: string, label: string, unit: string, factor: number, low: number, high: number,
 *   log?: boolean, text?: string, texts?: string[], spellings?: string[], cell?: Cell}} EntryAxis
 */
/**
 * A result column. A column of a service or component has a `source`, which tells the core where to find it.
 * A column whose numbers encode names has `names`. For a maximum or a minimum, `extreme` is "largest" or
 * "smallest", and the value is the extreme of all runs instead of their mean.
 * @typedef {{name: string, label: string, factor: number, unit?: string, doc?: string, names?: string[],
 *   source?: string, spellings?: string[], extreme?: string, instead?: string,
 *   repeated?: boolean}} EntryColumn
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
 * @property {boolean} exact
 * @property {boolean} [derives] whether the lengths that are not set follow from the other parameters
 * @property {string} x
 * @property {number[]} xs
 * @property {string} y
 * @property {Record<string, string>} set the initial values of its controls
 * @property {Record<string, string>} [fixed] parameters that have no control
 * @property {string[]} [needed] controls that stay visible even when they have no effect
 * @property {number} [points] the number of points on a newly chosen axis
 * @property {Record<string, PartColumn[]>} [parts]
 * @property {Record<string, Part>} part_axes present only if `parts` is
 * @property {string} [topology] the topology that `axes` and `columns` are for
 * @property {EntryAxis[]} [axes] axes in addition to the fields
 * @property {boolean} [brief] whether its panel has only the curve and the sliders
 * @property {string} [call] the Python call that creates this panel
 * @property {boolean} [scene]
 * @property {[title: string, address: string][]} [lessons]
 * @property {string} [reference]
 */

/**
 * A curve with sliders, as spec.py describes it.
 * @typedef {{model: string, exact: boolean, set: Record<string, string>, scene?: boolean, call?: string,
 *   x: {param: string, label: string, log: boolean, points: {at: number, text: string}[]}, y: EntryColumn,
 *   derives?: boolean,
 *   sliders: {name?: string, label: string, start: number, positions: Position[]}[]}} FigureSpec
 */

/** @param {FigureSpec} figure */
export function entryOfFigure({ model, exact, set, scene, call, x, y, derives = false, sliders }) {
  const fields = sliders.map((slider, k) => ({
    name: String(k),
    ...slider,
    kind: "steps",
    text: `${slider.start}`,
  }));
  const texts = x.points.map(({ text }) => text);
  const [label, unit] = labelParts(x.label);
  const axes = [{ name: x.param, label, unit, factor: 1, log: x.log, texts }];
  const curve = { axes, columns: [y], x: x.param, xs: x.points.map(({ at }) => at), y: y.name };
  const controls = { fields, essentials: fields.map(({ name }) => name), set: {}, fixed: set };
  /**
   * The descriptions of an Entry are omitted, because a `brief` panel does not show them.
   * @type {object}
   */
  const entry = { name: model, exact, scene, call, derives, brief: true, ...curve, ...controls };
  return /** @type {Entry} */ (entry);
}

/**
 * The column with this name in any spelling. As in Python, the name of a histogram means its mean.
 * @type {(entry: Entry, name: string) => EntryColumn | undefined}
 */
export function findColumn(entry, name) {
  /** @param {string} wanted */
  const find = (wanted) =>
    entry.columns.find((column) => (column.spellings ?? [column.name]).includes(wanted));
  return find(name) ?? find(`${name}_mean`);
}
