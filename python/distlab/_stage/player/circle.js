/* Actors as discs on a circle, with others in its centre or beside it. Very many become a field of dots. */

import { around, clamp, widthOf } from "./svg.js";

/** @import {Member, Spot} from "./layout.js" */

const DOTS_FROM = 17;
const FIELD_FROM = 61;
const SIDE_MOST = 5;
const GOLDEN_TURN = 0.381966;

/** @type {(member: Member, x: number, y: number, r: number) => Spot} */
export function discAt(member, x, y, r) {
  const radius = member.merged ? clamp(widthOf(member.name, 10) / 2 + 5, Math.min(r, 21), 34) : r;
  return {
    ...member,
    x,
    y,
    w: 2 * radius,
    h: 2 * radius,
    r: radius,
    layer: 0,
    lean: 0,
    above: false,
    panels: [],
  };
}

/** @type {(count: number, narrow: boolean) => number} */
export const discRadius = (count, narrow) =>
  count >= DOTS_FROM
    ? count >= FIELD_FROM
      ? 5.5
      : 7
    : count > 9
      ? 14
      : count > 6
        ? narrow
          ? 19
          : 22
        : narrow
          ? 25
          : 28;

/**
 * Members around a centre at x, with half a place between groups.
 * @type {(members: Member[], x: number, width: number, narrow: boolean) => Spot[]}
 */
function ringOf(members, x, width, narrow) {
  const count = members.length;
  const r = discRadius(count, narrow);
  const most = Math.min(width / 2 - r - (count >= DOTS_FROM ? 8 : narrow ? 36 : 46), narrow ? 125 : 150);
  if (count >= FIELD_FROM)
    return members.map((member, k) => {
      const [left, top] = around(x, 0, most * Math.sqrt((k + 0.5) / count), k * GOLDEN_TURN);
      return discAt(member, left, top, clamp((0.62 * most) / Math.sqrt(count), 3, 7));
    });
  const radius = count === 1 ? 0 : Math.min(most, count <= 4 ? 118 : most);
  const groups = [...new Set(members.map(({ group }) => group))];
  const sorted = groups.flatMap((name) => members.filter(({ group }) => group === name));
  const gap = groups.length > 1 && groups.length < count ? 0.6 : 0;
  const places = count + gap * groups.length;
  const first =
    count === 2
      ? 0.75
      : gap
        ? -(sorted.filter(({ group }) => group === groups[0]).length - 1) / 2 / places
        : 0;
  return sorted.map((member, k) => {
    const turn = first + (k + gap * groups.indexOf(member.group)) / places;
    const [left, top] = around(x, 0, radius, turn);
    const size = Math.min(r, Math.max(6, radius * Math.sin(Math.PI / places) - 9) + (count === 1 ? r : 0));
    return {
      ...discAt(member, left, top, size),
      above: top < -0.1 * radius,
      lean: radius ? (left - x) / radius : 0,
    };
  });
}

/**
 * The spots of all members within a width. Their y may begin anywhere.
 * @param {Member[]} members
 * @param {number} width
 * @param {boolean} narrow
 * @returns {Spot[]}
 */
export function arrangeCircle(members, width, narrow) {
  const wanted = (/** @type {Member} */ { actors, merged, group }) =>
    actors[0].design.at ?? (merged && !group ? "centre" : "ring");
  const at = (/** @type {string} */ place) => members.filter((member) => wanted(member) === place);
  const ring = at("ring");
  const centred = at("centre").length === 1 && ring.length >= 3 && ring.length < FIELD_FROM;
  const sides = [[...at("before"), ...(centred ? [] : at("centre"))], at("after")];
  const stacked = narrow || (width < 600 && ring.length > 3);
  const taken = sides.map((side) => (side.length > 0 && !stacked ? (width < 600 ? 84 : 230) : 0));
  const middle = (taken[0] + width - taken[1]) / 2;
  const spots = ringOf(ring, middle, width - taken[0] - taken[1] + (taken[0] && !taken[1] ? 20 : 0), narrow);
  const [top, bottom] = [Math.min(0, ...spots.map(({ y }) => y)), Math.max(0, ...spots.map(({ y }) => y))];
  const beside = sides.flatMap((side, end) =>
    side.map((member, k) => {
      const r = side.length > SIDE_MOST ? clamp(130 / side.length, 2, 14) : narrow ? 23 : 26;
      const offset = k - (side.length - 1) / 2;
      if (!stacked)
        return discAt(
          member,
          end ? width - taken[1] / 2 : taken[0] / 2,
          (top + bottom) / 2 + offset * Math.min(100, 330 / side.length),
          r,
        );
      const reach = ring.length > 2 ? 118 : 100;
      const spot = discAt(
        member,
        middle + offset * Math.min(120, (width - 24) / side.length),
        end ? bottom + reach : top - reach,
        r,
      );
      return { ...spot, above: !end };
    }),
  );
  return [...spots, ...(centred ? [discAt(at("centre")[0], middle, 0, narrow ? 21 : 24)] : []), ...beside];
}
