/* The first page of the playground: all models by subject, or those that a search finds. */

import { safely } from "./numbers.js";
import { ModelSearch } from "./search.js";

/** @import {Entry} from "./entry.js" */
/** @import {Vocabulary} from "./search.js" */

const ALIASES_SHOWN = 3;

export class Gallery {
  scrolled = 0;
  /** @type {ModelSearch | undefined} */
  search;

  /**
   * @param {HTMLElement} root
   * @param {Entry[]} entries
   * @param {Vocabulary} vocabulary
   * @param {(entry: Entry) => string} linkOf
   */
  constructor(root, entries, vocabulary, linkOf) {
    this.root = root;
    this.entries = entries;
    this.vocabulary = vocabulary;
    this.linkOf = linkOf;
    this.title = document.title;
    this.box = /** @type {HTMLInputElement} */ (this.$("input"));
    this.box.addEventListener("input", () => {
      history.replaceState(null, "", this.address());
      this.list();
    });
    this.$("form").addEventListener("submit", (event) => {
      event.preventDefault();
      if (this.box.value) this.$(".pg-tile")?.click();
    });
    this.$(".pg-areas").addEventListener("click", ({ target }) => {
      if (!(target instanceof HTMLButtonElement)) return;
      const heading = root.querySelectorAll("h2")[Number(target.value)];
      heading.scrollIntoView();
      heading.focus({ preventScroll: true });
    });
  }

  /** @param {string} selector */
  $(selector) {
    return /** @type {HTMLElement} */ (this.root.querySelector(selector));
  }

  /** The part behind the # that leads back to this search. */
  address() {
    return this.box.value ? `#${new URLSearchParams({ q: this.box.value })}` : "#";
  }

  /** @param {Entry} entry */
  tile(entry) {
    const asked = this.box.value.trim().toLowerCase();
    const fitting = entry.aliases.filter((alias) => alias.toLowerCase().includes(asked));
    const aliases = [...new Set([...fitting, ...entry.aliases])].slice(0, ALIASES_SHOWN);
    return (
      `<li><a class="pg-tile" href="${safely(this.linkOf(entry))}" data-model="${safely(entry.name)}">` +
      `<b>${safely(entry.heading)}</b> <span>${safely(entry.question)}</span> ` +
      `<small>${safely(aliases.join(" · "))}</small></a></li>`
    );
  }

  list() {
    const query = this.box.value;
    if (query) this.search ??= new ModelSearch(this.entries, this.vocabulary);
    const whole = this.search?.find(query);
    const found = whole?.length === 0 ? this.search?.findAny(query) : whole;
    /** @param {Entry[]} entries */
    const tiles = (entries) => `<ul>${entries.map((entry) => this.tile(entry)).join("")}</ul>`;
    const areas = found ? [] : [...new Set(this.entries.map(({ area }) => area))];
    const sections = areas.map(
      (name) =>
        `<h2 tabindex="-1">${safely(name)}</h2>${tiles(this.entries.filter((one) => one.area === name))}`,
    );
    this.$(".pg-models").innerHTML = found?.length ? tiles(found) : sections.join("");
    this.$(".pg-areas").innerHTML = areas
      .map((name, k) => `<button type="button" value="${k}">${safely(name)}</button>`)
      .join("");
    const none = `No model matches “${query.trim()}”. Try a product or a subject: Redis, retries.`;
    const count = found?.length === 1 ? "1 model" : `${found?.length} models, the best match first`;
    const some = "No model matches all of these words. These match some of them.";
    this.say(!found ? "" : whole?.length ? count : found.length ? some : none);
  }

  /** @type {(text: string, bad?: boolean) => void} */
  say(text, bad = false) {
    const status = this.$("[role=status]");
    status.textContent = text;
    status.classList.toggle("dl-bad", bad);
  }

  /**
   * Show the search of the address. Whoever comes back from a model finds it where they left it.
   * @param {string} [from] the name of that model
   */
  show(from) {
    this.box.value = new URLSearchParams(location.hash.slice(1)).get("q") ?? "";
    this.root.hidden = false;
    document.title = this.title;
    this.list();
    if (!from) return;
    scrollTo(0, this.scrolled);
    (this.$(`[data-model="${CSS.escape(from)}"]`) ?? this.box).focus();
  }

  hide() {
    if (!this.root.hidden) this.scrolled = scrollY;
    this.root.hidden = true;
  }
}
