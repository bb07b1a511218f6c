/* A core that a page holds in itself is written in base 85, which is a sixteenth shorter than base 64.
 * page.py writes it, and scripts find it as `distlabCoreBytes`. Scenes that were stored in a notebook's
 * outputs by release 0.2.0 look for `distlabCore`, in base 64. Each form is made at its first use. */

/**
 * Five digits make four bytes. The digits begin at "(", "!" stands for "<", and "#" for a backslash.
 * @param {string} digits
 * @param {number} size in bytes
 */
function fromBase85(digits, size) {
  const text = digits.trim().replaceAll("!", "<").replaceAll("#", "\\");
  const bytes = new DataView(new ArrayBuffer(size + 3));
  for (let k = 0; 4 * k < size; k++) {
    let word = 0;
    for (let at = 5 * k; at < 5 * k + 5; at++) word = 85 * word + text.charCodeAt(at) - 40;
    bytes.setUint32(4 * k, word);
  }
  return new Uint8Array(bytes.buffer, 0, size);
}

/** @param {Uint8Array} bytes */
function toBase64(bytes) {
  let plain = "";
  for (let at = 0; at < bytes.length; at += 8192)
    plain += String.fromCharCode(...bytes.subarray(at, at + 8192));
  return btoa(plain);
}

/**
 * @param {string} name of a global variable
 * @param {() => unknown} make
 */
function offer(name, make) {
  /** @type {unknown} */
  let value;
  const get = () => {
    value ??= make();
    return value;
  };
  Object.defineProperty(globalThis, name, { get, configurable: true });
}

export function offerCore() {
  const held = document.getElementById("distlab-core");
  offer("distlabFromBase85", () => fromBase85); // for the scripts of the same page
  offer("distlabCoreBytes", () => fromBase85(held?.textContent ?? "", Number(held?.dataset.bytes)));
  offer("distlabCore", () => toBase64(Reflect.get(globalThis, "distlabCoreBytes")));
}
