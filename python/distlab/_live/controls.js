/* One control for each parameter of a model. The value of a control is the text that the core takes.
 * A control gives back the very text that it was given until somebody changes what it shows. */

class Control {
  constructor(field, changed) {
    this.field = field;
    this.changed = changed;
    this.row = document.createElement("div");
    this.row.className = "dl-control";
    this.row.title = field.doc;
    this.id = `dl-${field.name}`;
    const unit = field.unit ? ` (${field.unit})` : "";
    this.row.innerHTML = `<label for="${this.id}">${safely(field.label + unit)}</label>`;
    this.build();
    this.text = field.text;
  }

  build() {
    const { kind, choices } = this.field;
    const words = new Set([...(choices ?? ["true", "false"]), ...(this.field.optional ? ["none"] : [])]);
    if (kind === "choice" || kind === "bool") this.menu(words);
    else if ("low" in this.field) this.slider();
    else this.entry();
  }

  element(tag, attributes) {
    const made = document.createElement(tag);
    Object.assign(made, attributes);
    this.row.append(made);
    return made;
  }

  menu(choices) {
    this.input = this.element("select", { id: this.id });
    for (const word of choices) this.input.add(new Option(word, word));
    this.input.addEventListener("change", () => this.changed());
  }

  /** Text as the core reads it: distributions, tables, numbers with units, none. */
  entry() {
    this.input = this.element("input", {
      id: this.id,
      type: "text",
      spellcheck: false,
      autocomplete: "off",
    });
    this.input.addEventListener("change", () => this.changed());
  }

  /** A slider over round values, and beside it the number to type over. */
  slider() {
    const bar = this.element("input", { type: "range", min: 0, step: 1 });
    bar.setAttribute("aria-label", `${this.field.label}, slider`);
    this.bar = bar;
    this.entry();
    this.input.size = 8;
    bar.addEventListener("input", () => {
      this.show(String(this.stops[bar.value]));
      this.changed();
    });
  }

  /**
   * The number that a text is for this parameter; NaN if it is anything else.
   * @param {string} text
   * @returns {number}
   */
  number(text) {
    return ["double", "int"].includes(this.field.kind) && text.trim() !== "" ? Number(text) : NaN;
  }

  /**
   * Show a value, numbers in display units, and remember it with all its digits.
   * @param {string} text
   */
  show(text) {
    const [number, { factor }] = [this.number(text), this.field];
    this.input.value = Number.isNaN(number) || factor === 1 ? text : toBox(number, factor);
    this.given = { text, shown: this.input.value };
  }

  /** Numbers without a unit are in display units; everything else is for the core to read. */
  get text() {
    if (this.input.value === this.given.shown) return this.given.text;
    const [typed, { factor, text: usual }] = [this.input.value.trim(), this.field];
    if (Number.isNaN(this.number(typed)) || factor === 1) return typed || "none";
    return typed === toBox(this.number(usual), factor) ? usual : String(fromBox(typed, factor));
  }

  set text(text) {
    this.show(text);
    if (this.bar) this.place(this.number(text));
  }

  place(number) {
    this.stops = positions(this.field, number);
    this.bar.max = this.stops.length - 1;
    const away = this.stops.map((stop) => Math.abs(stop - number));
    this.bar.value = Number.isNaN(number) ? 0 : away.indexOf(Math.min(...away));
    this.bar.disabled = Number.isNaN(number);
  }

  get isDefault() {
    return this.text === this.field.text || this.number(this.text) === this.number(this.field.text);
  }
}

/** All controls of a model, in folds by group; the first group and what differs from the default are open. */
function controlsOf(entry, place, changed) {
  const groups = new Map();
  const controls = new Map();
  place.textContent = "";
  for (const field of entry.fields) {
    if (!groups.has(field.group)) {
      const fold = document.createElement("details");
      fold.innerHTML = `<summary>${safely(field.group)}</summary>`;
      fold.open = groups.size === 0;
      place.append(fold);
      groups.set(field.group, fold);
    }
    const control = new Control(field, changed);
    groups.get(field.group).append(control.row);
    controls.set(field.name, control);
  }
  return controls;
}
