/* A core that a page holds in itself is written in base 85, which is a sixteenth shorter than base 64.
 * Scripts find it as `distlabCore`, in base 64, like one that pages share. parts.py writes it. */

/**
 * Five digits make four bytes. The digits begin at "(", and "!" stands for "<".
 * @param {string} text
 * @param {number} size in bytes
 */
function fromBase85(text, size) {
  const bytes = new DataView(new ArrayBuffer(size + 3));
  for (let k = 0; 4 * k < size; k++) {
    let word = 0;
    for (let at = 5 * k; at < 5 * k + 5; at++) word = 85 * word + text.charCodeAt(at) - 40;
    bytes.setUint32(4 * k, word);
  }
  let plain = "";
  for (let at = 0; at < size; at += 8192)
    plain += String.fromCharCode(...new Uint8Array(bytes.buffer, at, Math.min(8192, size - at)));
  return btoa(plain);
}

export function offerCore() {
  const held = document.getElementById("distlab-core");
  /** @type {string | undefined} */
  let text;
  const get = () => {
    text ??= fromBase85((held?.textContent ?? "").trim().replaceAll("!", "<"), Number(held?.dataset.bytes));
    return text;
  };
  Object.defineProperty(globalThis, "distlabCore", { get, configurable: true });
}
