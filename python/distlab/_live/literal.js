/* The texts of parameters as Python code. */

/**
 * Such as 5, True or "exponential(5ms)". As a text, "none" is also right where it is a name.
 * @param {string} text
 */
export function asPython(text) {
  if (/^-?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text)) return text;
  return text === "true" ? "True" : text === "false" ? "False" : JSON.stringify(text);
}
