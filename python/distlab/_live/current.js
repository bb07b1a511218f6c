/* What is on screen belongs to the inputs on screen. A result carries the key of all the inputs that it came
 * from, and counts as current only while the page's inputs have that key. */

/** @type {WeakMap<Blob, number>} */
const fileNumbers = new WeakMap();
let filesSeen = 0;
const KEY_OF_NO_INPUTS = "none";

/**
 * Return a text that is equal for equal inputs. They are plain data, or files. Each choice of a file is a new
 * input, because its contents may have changed.
 * @param {unknown} inputs
 */
export const keyOfInputs = (inputs) =>
  JSON.stringify([inputs], (_, value) => {
    if (typeof value === "number" && !Number.isFinite(value)) return { number: String(value) };
    if (!(value instanceof Blob)) return value;
    if (!fileNumbers.has(value)) fileNumbers.set(value, ++filesSeen);
    return { file: fileNumbers.get(value) };
  });

/**
 * The place of one result, such as a verdict or a chart.
 * @template Inputs
 */
export class Current {
  /** @type {string | undefined} the key of the result in this place */
  key;
  runsBegun = 0;

  /**
   * @param {EventTarget} form each edit within it is noticed, even before it is committed
   * @param {() => Inputs} readInputs returns all that the result depends on, as it is on screen now
   * @param {(isCurrent: boolean) => void} mark shows the result as current, or else hides or dims it
   */
  constructor(form, readInputs, mark) {
    this.readInputs = readInputs;
    this.mark = mark;
    for (const type of ["input", "change"]) form.addEventListener(type, () => this.refresh());
  }

  /** Return whether the inputs on screen have this key; by default, that of the result. */
  holds(key = this.key) {
    return key !== undefined && key === keyOfInputs(this.readInputs());
  }

  /** Mark the result anew. Code that changes an input calls this, because it raises no event. */
  refresh() {
    this.mark(this.holds());
  }

  /**
   * Record that the place now shows something that came from the inputs with this key.
   * @param {string} key
   */
  accept(key) {
    this.key = key;
    this.refresh();
  }

  /**
   * Like `accept`, for a view that also read the screen when it was drawn, as a chart does for its marker.
   * If the reader was typing then, no inputs give this view, so it never counts as current.
   * @param {string} key
   */
  acceptUnlessEdited(key) {
    this.accept(this.holds(key) ? key : KEY_OF_NO_INPUTS);
  }

  /** Withdraw the result, and drop the results of all runs that have begun. */
  clear() {
    this.runsBegun++;
    this.key = undefined;
    this.mark(false);
  }

  /**
   * Compute the result of the inputs on screen, and show it or its error, unless a newer run has begun.
   * If the inputs change meanwhile, it is not marked as current.
   * @template Result
   * @param {(inputs: Inputs) => Promise<Result>} compute must read nothing else from the screen
   * @param {(result: Result, inputs: Inputs) => void} show
   * @param {(error: Error) => void} showError
   */
  async run(compute, show, showError) {
    const run = ++this.runsBegun;
    const inputs = this.readInputs();
    const key = keyOfInputs(inputs);
    try {
      const result = await compute(inputs);
      if (run === this.runsBegun) show(result, inputs);
    } catch (error) {
      if (run === this.runsBegun) showError(/** @type {Error} */ (error));
    }
    if (run === this.runsBegun) this.accept(key);
  }
}
