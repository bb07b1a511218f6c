/* The state of a node or a message in words, for a tooltip. No browser here. */

import { viewsOf } from "./panels.js";
import { rateText } from "./rates.js";
import { formatted, grouped, textOf } from "./values.js";

/** @import {Member} from "./layout.js" */
/** @import {Actor} from "./run.js" */
/** @import {Scene} from "./scene.js" */
/** @import {Lookup} from "./types.js" */
/** @typedef {{title: string, about: string, harm: string, rows: string[][]}} Details */

const FATES = ["", "lost on the way", "its receiver cannot take it"];

/**
 * A state or field as the design prints it elsewhere, which gives it its unit or its everyday name. A number
 * that the design never prints is left out, because its unit is unknown; a flag is yes or no.
 * @type {(scene: Scene, name: string, get: Lookup) => string[][]}
 */
function detailOf(scene, name, get) {
  const { template, isFlag } = scene.once(`detail ${name}`, () => {
    const design = scene.once("design", () => JSON.stringify(scene.design));
    const word = name.replace(/\W/g, ".");
    const uses = [...design.matchAll(new RegExp(`\\{(?:(?:actor|peer|was)\\.)?${word}(:[^}]*)?\\}`, "g"))];
    const format = uses.find((use) => use[1])?.[1] ?? "";
    return {
      template: uses.length > 0 && `{${name}${format.includes("|") ? ":n" : format}}`,
      isFlag: new RegExp(`"${word}":1[,}]|"1":[^{}]*"by":"${word}"`).test(design),
    };
  });
  const value = get(name);
  const said = template
    ? textOf(template, get)
    : isFlag && (value === 0 || value === 1)
      ? ["no", "yes"][value]
      : typeof value === "string" || (Number.isInteger(value) && !scene.design.places)
        ? String(value)
        : "";
  return said && value !== -1 ? [[name.replaceAll("_", " "), said]] : [];
}

/** @type {(scene: Scene, actor: Actor) => string[]} */
const stateNamesOf = (scene, { number }) =>
  scene.once(`state names ${number}`, () =>
    [...scene.states.values()]
      .filter(([row]) => scene.tables.states.actor[row] === number)
      .map(([row]) => scene.recording.texts[scene.tables.states.name[row]]),
  );

/** @type {(scene: Scene, actors: Actor[], time: number) => string[][]} how much each of their places holds */
const fillingsOf = (scene, actors, time) =>
  scene
    .once("views", () => viewsOf(scene))
    .filter(({ owners, design }) => owners.includes(actors[0]) && ["pack", "cells"].includes(design.form))
    .map(({ name, design }) => {
      const total = (/** @type {(actor: Actor) => number} */ of) => actors.reduce((n, one) => n + of(one), 0);
      const capacity = total((actor) => Number(textOf(design.capacity, scene.lookup(actor, time))));
      const count = grouped(total((actor) => scene.count(name, actor.number, time)));
      return [name.replaceAll("_", " "), capacity > 0 ? `${count} of ${grouped(capacity)}` : count];
    });

/** @type {(scene: Scene, member: Member, time: number) => Details} */
export function detailsOfMember(scene, { actors, name: title, group }, time) {
  if (actors.length > 1) {
    const harms = actors.map((one) => [one.name, scene.harmAt(one, time)]).filter(([, harm]) => harm);
    const harm = harms.length > 1 ? `${harms.length} have a fault` : (harms[0]?.join(": ") ?? "");
    return { title, about: `${actors.length} together`, harm, rows: fillingsOf(scene, actors, time) };
  }
  const [actor] = actors;
  const [{ design }, get] = [actor, scene.lookup(actor, time)];
  const isUp = scene.status(actor, time) === "up";
  const [label, timer] = [textOf(design.label, get), textOf(design.timer, get)];
  const states = stateNamesOf(scene, actor)
    .filter((name) => name !== "status" && name !== timer)
    .flatMap((name) => detailOf(scene, name, get))
    .filter(([, said]) => said !== label);
  const left = Number(get(timer)) - time;
  const lines = [design.figure, ...(design.lines ?? [])].map((line) => textOf(line, get));
  const figure = lines[0] ? [[lines[1] ?? "", lines[0]]] : [];
  const due = isUp && left >= 0 && left < Infinity ? [["timer fires in", formatted(left, "time")]] : [];
  return {
    title,
    about: [actor.holds, isUp && label, group].filter(Boolean).join(", "),
    harm: scene.status(actor, time) === "absent" ? "not running" : scene.harmAt(actor, time),
    rows: [...figure, ...fillingsOf(scene, actors, time), ...states, ...due],
  };
}

/** @type {(scene: Scene, row: number, time: number) => Details} */
export function detailsOfMessage(scene, row, time) {
  const { from, to, text, time: sent, end, fate } = scene.tables.messages;
  const { kind, fields } = scene.description(text[row]);
  const get = scene.lookupRow("messages", row, time);
  const name = textOf(scene.design.messages?.[kind]?.name, get) || kind;
  const words = scene.style("messages", row, time).text;
  return {
    title: words.length > 1 && !name.includes(words) ? `${name}: ${words}` : name,
    about: `from ${scene.actors.get(from[row])?.name} to ${scene.actors.get(to[row])?.name}`,
    harm: FATES[fate[row]],
    rows: [
      ...Object.keys(fields).flatMap((field) => detailOf(scene, field, get)),
      ["sent at", scene.timeText(sent[row])],
      ...(fate[row] === 1 ? [] : [["takes", formatted(end[row] - sent[row], "time")]]),
    ],
  };
}

/** @type {(scene: Scene, link: ReturnType<typeof import("./rates.js").linksAt>[0]) => Details} */
export const detailsOfLink = (scene, { from, to, calls, retries, answers, failures }) => ({
  title: `${from.name} → ${to.name}`,
  about: "",
  harm: "",
  rows: Object.entries({ calls, "retries among them": retries, answers, failures }).map(([name, rate]) => [
    name,
    rateText(scene, rate),
  ]),
});
