/* Scripts that a page loads later. Unlike `fetch`, an element also works in a page opened from disk. */

/**
 * Run a script, and return its element.
 * @param {string} src
 * @param {string} failure what the error says if it cannot be loaded
 * @returns {Promise<HTMLScriptElement>}
 */
export function loadScript(src, failure) {
  return new Promise((resolve, reject) => {
    const script = Object.assign(document.createElement("script"), { src });
    script.onload = () => resolve(script);
    script.onerror = () => reject(new Error(failure));
    document.head.append(script);
  });
}
