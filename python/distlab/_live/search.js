/* Finding models by a few words, with the synonyms and other names that `dl.find` knows. */

/** @import {Entry} from "./entry.js" */
/** @typedef {{synonyms: [asked: string[], meant: string[]][], common: string[]}} Vocabulary */
/** @typedef {{weight: number, text: string}} WeightedText */

const BEGINNING = 0.6; // how much the beginning of a word counts, so that there are results while one types
const SYNONYM = 0.9;
const WEAKEST = 0.15; // of the best score; weaker matches are left out

export class ModelSearch {
  /**
   * @param {Entry[]} entries
   * @param {Vocabulary} vocabulary
   */
  constructor(entries, { synonyms, common }) {
    this.entries = entries;
    this.common = new Set(common);
    /** @param {string} phrase */
    const plain = (phrase) => this.stems(phrase).join(" ");
    this.synonyms = synonyms.map(([asked, meant]) => ({ asked: asked.map(plain), meant: meant.map(plain) }));
    this.texts = entries.map((entry) => {
      const parameters = entry.fields.flatMap(({ name, choices = [] }) => [name, ...choices]);
      /** @type {[number, string[]][]} */
      const places = [
        [1, [entry.heading, entry.name]],
        [0.85, entry.aliases],
        [0.7, [entry.title]],
        [0.35, [entry.area, entry.question, entry.doc]],
        [0.2, parameters],
      ];
      return places.map(([weight, texts]) => ({ weight, text: ` ${texts.map(plain).join(" | ")} ` }));
    });
  }

  /**
   * The words of a text without the most common ones, and without plurals.
   * @param {string} text
   */
  stems(text) {
    const words = (text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? []).filter((one) => !this.common.has(one));
    return words.map((word) =>
      word.length < 4 ? word : word.replace(/ies$/, "y").replace(/([^s])s$/, "$1").replace(/iz/, "is"),
    );
  }

  /** @type {(texts: WeightedText[], words: string) => number} 0 unless each of the words occurs. */
  score(texts, words) {
    /** @param {string} part */
    const best = (part) =>
      Math.max(
        ...texts.map(({ weight, text }) =>
          text.includes(` ${part} `) ? weight : text.includes(` ${part}`) ? BEGINNING * weight : 0,
        ),
      );
    const each = words.split(" ").map(best);
    return each.includes(0) ? 0 : best(words) + Math.min(...each) / 2;
  }

  /**
   * The models that match, the best first; null if the query has no word that counts.
   * @param {string} query
   */
  find(query) {
    const words = this.stems(query).join(" ");
    return words ? this.ranked(this.scores(words)) : null;
  }

  /**
   * The models that match at least one of the words, the best first.
   * @param {string} query
   */
  findAny(query) {
    const each = this.stems(query).map((word) => this.scores(word));
    return this.ranked(this.entries.map((_, k) => each.reduce((sum, scores) => sum + scores[k], 0)));
  }

  /** @type {(words: string) => number[]} For each model, how well it matches the words or their synonyms. */
  scores(words) {
    const others = this.synonyms.flatMap(({ asked, meant }) =>
      asked
        .filter((phrase) => ` ${words} `.includes(` ${phrase} `))
        .flatMap((phrase) => meant.map((other) => ` ${words} `.replace(` ${phrase} `, ` ${other} `).trim())),
    );
    return this.texts.map((texts) =>
      Math.max(this.score(texts, words), ...others.map((other) => SYNONYM * this.score(texts, other))),
    );
  }

  /** @param {number[]} scores */
  ranked(scores) {
    const least = WEAKEST * Math.max(...scores);
    const found = [...scores.keys()].filter((k) => scores[k] > least);
    return found.sort((a, b) => scores[b] - scores[a]).map((k) => this.entries[k]);
  }
}
