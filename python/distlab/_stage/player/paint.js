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

/**
 * The outermost elements of SVG, each as text. Words are escaped, so every angle bracket belongs to a tag.
 * @param {string} markup
 */
function elementsIn(markup) {
  const found = [];
  for (let at = 0, from = 0, depth = 0; at >= 0 && markup; at = markup.indexOf("<", at)) {
    const closes = markup[at + 1] === "/";
    at = markup.indexOf(">", at) + 1;
    if (markup[at - 2] !== "/") depth += closes ? -1 : 1;
    if (depth > 0) continue;
    found.push(markup.slice(from, at));
    from = at;
  }
  return found;
}

/** @param {string} markup */
const innerOf = (markup) => markup.slice(markup.indexOf(">") + 1, markup.lastIndexOf("<"));

/** @type {(element: Element, was: string, is: string) => void} */
function patchElement(element, was, is) {
  const [old, parts] = [was, is].map((markup) => markup.slice(0, markup.indexOf(">")).split('"'));
  if (parts.some((part, k) => part !== old[k] && (k % 2 === 0 || part.includes("&")))) {
    element.outerHTML = is;
    return;
  }
  for (let k = 1; k < parts.length; k += 2)
    if (parts[k] !== old[k])
      element.setAttribute(parts[k - 1].slice(parts[k - 1].lastIndexOf(" ") + 1, -1), parts[k]);
  const [before, inner] = [innerOf(was), innerOf(is)];
  if (before === inner) return;
  if (is.startsWith("<g")) patchChildren(element, before, inner);
  else element[/[<&]/.test(inner) ? "innerHTML" : "textContent"] = inner;
}

/** @type {(parent: Element, was: string, is: string) => void} */
function patchChildren(parent, was, is) {
  const [old, wanted] = [elementsIn(was), elementsIn(is)];
  let [child, k, added] = [parent.firstElementChild, 0, ""];
  const [known, stays] = [new Set(old), new Set(wanted)];
  const take = () => {
    const taken = /** @type {Element} */ (child);
    if (added) taken.insertAdjacentHTML("beforebegin", added);
    [child, k, added] = [taken.nextElementSibling, k + 1, ""];
    return taken;
  };
  for (const one of wanted) {
    while (child && known.has(one) && !stays.has(old[k])) take().remove();
    if (old[k] === one) take();
    else if (!child || (stays.has(old[k]) && !known.has(one))) added += one;
    else patchElement(take(), old[k - 1], one);
  }
  while (child) take().remove();
  if (added) parent.insertAdjacentHTML("beforeend", added);
}

/** @type {(element: Element, picture: Picture) => void} */
export function paint(element, { w, h, layers }) {
  replace(element, svg(w, h, "<g></g>".repeat(layers.length)));
  for (const [k, layer] of layers.entries()) {
    const parent = element.children[0].children[k];
    const was = contents.get(parent) ?? "";
    if (was === layer) continue;
    contents.set(parent, layer);
    patchChildren(parent, was, layer);
  }
}
