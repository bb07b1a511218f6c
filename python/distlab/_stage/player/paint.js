/* Changes to a page. Only what differs is parsed and laid out again: that is most of the cost. */

import { svg } from "./svg.js";

/** @import {Picture} from "./types.js" */

/** @type {WeakMap<Element, string>} */
const contents = new WeakMap();

/** @type {(element: Element, html: string) => void} */
export function replace(element, html) {
  if (contents.get(element) === html) return;
  contents.set(element, html);
  element.innerHTML = html;
}

/** @type {(element: Element, name: string, words: string) => unknown} */
export const setChanged = (element, name, words) =>
  element.getAttribute(name) === words || element.setAttribute(name, words);

/** @type {(element: Element, picture: Picture) => void} */
export function paint(element, { w, h, layers }) {
  replace(element, svg(w, h, "<g></g>".repeat(layers.length)));
  for (const [k, layer] of layers.entries()) replace(element.children[0].children[k], layer);
}
