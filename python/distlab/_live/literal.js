/* The texts of parameters as Python code. */

/** @type {(...lines: string[]) => string} Return lines of Python as a cell that runs in an empty kernel. */
export const pythonCell = (...lines) => ["import distlab as dl", ...lines].join("\n");

/**
 * Return a parameter's text as a Python literal, such as 5, True or "exponential(5ms)". "none" stays a
 * string, because it can also be the name of a choice.
 * @param {string} text
 */
export function asPython(text) {
  if (/^-?((0|[1-9]\d*)(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(text)) return text;
  return text === "true" ? "True" : text === "false" ? "False" : JSON.stringify(text);
}
