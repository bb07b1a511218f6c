"""Which telemetry tells which cause: readings of one incident, and short rules fitted to many."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import permutations
from typing import NamedTuple

import numpy as np

from distlab._drills import graphs
from distlab._drills.incident import Play, playbooks
from distlab._drills.terms import amount

HEALTHY = 0.4  # of the time of the page: no fault starts earlier
CONDITIONS_MAX, GAIN = 2, 0.04  # of a rule; what a further condition must add to its F1 score
PEAK = 3  # samples over which a peak is averaged
SUPPORT = 3  # incidents that a second alternative must add
IDENTIFIER = r"\b(trace|replica|release) \{[ab]"  # numbers in log lines whose size means nothing
PLAIN, DERIVED, INTRICATE = 0.0, 0.015, 0.03  # what a kind of reading must gain over a simpler one


class Reading(NamedTuple):
    """A number that a responder can read off. `absent` is its value in an incident that lacks it."""

    words: str
    unit: str = ""
    penalty: float = PLAIN
    absent: float = np.nan


class Observed(NamedTuple):
    """The readings of an incident, and the places that the telemetry points at, by a description."""

    readings: dict[Reading, float]
    pointers: dict[str, str]


def observe(play: Play) -> Observed:
    """What was on the screens at the page, and what the probes of this run said before its first remedy."""
    briefing, whole = play.briefing, play.telemetry()
    remedies = [move.time for move in play.moves if not briefing.actions[move.action].probe]
    found, levels = Observed({}, {}), {}
    metrics = whole.until(briefing.paged).metrics
    for name, signal in briefing.signals.items():
        series = graphs.by_place(metrics, name, list(briefing.places))
        levels[name] = _means(series, briefing.paged - 2 * briefing.interval, briefing.paged)
        _of_signal(found, name, signal.unit, levels[name], _means(series, -1, HEALTHY * briefing.paged))
        _of_past(found, name, signal.unit, series)
    for a, b in permutations(briefing.signals.values(), 2):
        gaps = [levels[a.name][p] - levels[b.name][p] for p in levels[a.name] if p in levels[b.name]]
        if gaps and a.unit == b.unit and set(a.name.split("_")) & set(b.name.split("_")):
            found.readings[Reading(f"`{a.name}` minus `{b.name}` at its largest", a.unit, INTRICATE)] = max(
                gaps
            )
    log = whole.until(min(remedies, default=briefing.duration)).log
    log = log[(log["level"] == "probe") | (log["time"] <= briefing.paged + 1e-9)]
    for sentence in playbooks()[play.truth.playbook]["sentences"]:
        _of_sentence(found, sentence, log[log["sentence"] == sentence["name"]])
    return found


def _means(series: graphs.Series, after: float, until: float) -> dict[str, float]:
    parts = {
        p: values[(times > after + 1e-9) & (times <= until + 1e-9)] for p, (times, values) in series.items()
    }
    return {place: float(values.mean()) for place, values in parts.items() if len(values)}


def _of_past(found: Observed, name: str, unit: str, series: graphs.Series) -> None:
    """Signs of a transient trigger: a peak, or a moment of standstill."""
    long = [values for _, values in series.values() if len(values) >= PEAK]
    if long:
        peak = max(np.convolve(values, np.ones(PEAK) / PEAK, "valid").max() for values in long)
        found.readings[Reading(f"the peak of `{name}` so far", unit, DERIVED)] = float(peak)
        dip = min(values.min() for values in long)
        found.readings[Reading(f"the lowest sample of `{name}` so far", unit, INTRICATE)] = float(dip)


def _of_signal(
    found: Observed, name: str, unit: str, now: dict[str, float], before: dict[str, float]
) -> None:
    if not now:
        return
    readings, values = found.readings, list(now.values())
    one = len(now) == 1 and list(now) in ([""], list(before)) and not min(now)[-1:].isdigit()
    readings[Reading(f"`{name}` now" if one else f"the highest `{name}` now", unit)] = max(values)
    changes = [now[place] - before[place] for place in now if place in before]
    if changes:
        largest = "the" if one else "the largest"
        readings[Reading(f"{largest} rise of `{name}`", unit, DERIVED)] = max(changes)
        readings[Reading(f"{largest} fall of `{name}`", unit, DERIVED)] = -min(changes)
    if one:
        return
    readings[Reading(f"the lowest `{name}` now", unit)] = min(values)
    readings[Reading(f"the spread of `{name}` over places", unit, DERIVED)] = max(values) - min(values)
    readings[Reading(f"the number of places that report `{name}`", "", DERIVED, 0)] = len(values)
    if set(values) == {0, 1} and set(before.values()) != {0}:
        readings[Reading(f"the number of places where `{name}` is 1", "", PLAIN)] = sum(values)
    readings[Reading(f"the mean of `{name}` over places", unit, DERIVED)] = sum(values) / len(values)
    roles = [place for place in now if place and not place[-1].isdigit()]  # numbered places are all alike
    readings.update({Reading(f"`{name}` at `{place}`", unit, INTRICATE): now[place] for place in roles})
    found.pointers[f"where `{name}` is highest"] = max(now, key=now.__getitem__)
    found.pointers[f"where `{name}` is lowest"] = min(now, key=now.__getitem__)


def _of_sentence(found: Observed, sentence: Mapping[str, str], rows: np.ndarray) -> None:
    if not len(rows):
        return
    text = re.sub(r"\{([ab])[^}]*\}", lambda m: m[1].upper(), sentence["text"]).replace("{peer}", "…")
    kind = "probe answers" if sentence["level"] == "probe" else "log lines"
    found.readings[Reading(f"the number of {kind} “{text}”", "", PLAIN, 0)] = len(rows)
    for column, role in (("place", "that most often says"), ("peer", "most often named in")):
        found.pointers[f"{role} “{text}”"] = Counter(rows[column].tolist()).most_common(1)[0][0]
    amounts = re.sub(IDENTIFIER, "", sentence["text"])
    numbers = {name.upper(): rows[name] for name in "ab" if "{" + name in amounts}
    if len(numbers) == 2:
        numbers |= {"min(A, B)": np.minimum(rows["a"], rows["b"]), "|A − B|": np.abs(rows["a"] - rows["b"])}
    for name, values in numbers.items():
        found.readings[Reading(f"the largest {name} in {kind} “{text}”", "", DERIVED)] = float(values.max())
        found.pointers[f"with the largest {name} in “{text}”"] = str(rows["place"][values.argmax()])


class Condition(NamedTuple):
    """A reading on one side of a threshold."""

    reading: Reading
    above: bool
    threshold: float

    def holds(self, seen: Observed) -> bool:
        """Whether an incident meets it; not if the reading is missing."""
        value = seen.readings.get(self.reading, self.reading.absent)
        return value > self.threshold if self.above else value < self.threshold

    def __str__(self) -> str:
        words = self.reading.words
        if words.startswith("the number of "):
            count = int(np.ceil(self.threshold) if self.above else np.floor(self.threshold))
            what = words.removeprefix("the number of ")
            many = f"{count} or more" if self.above else f"at most {count}" if count else "no"
            if count == 1:
                what = re.sub(r"^(place|log line|probe answer)s", r"\1", what).replace(
                    "that report ", "with "
                )
                return f"there is {'a' if self.above else 'at most one'} {what}"
            return f"there are {many} {what}"
        return f"{words} is {'above' if self.above else 'below'} {amount(self.threshold, self.reading.unit)}"


def _round_between(low: float, high: float) -> float:
    """A number near the middle with as few digits as possible."""
    middle, slack = (low + high) / 2, (high - low) / 4
    rounded = (float(f"{middle:.{digits}g}") for digits in range(1, 16))
    return next((value for value in rounded if abs(value - middle) <= slack), middle)


def _best_cut(values: np.ndarray, wanted: np.ndarray, total: int) -> tuple[float, bool, float, float] | None:
    """The threshold with the best F1 score, wide gaps first: (merit, above, threshold, F1)."""
    known = np.isfinite(values)
    order = np.argsort(values[known], kind="stable")
    values, wanted = values[known][order], wanted[known][order]
    gaps = np.diff(values)
    gaps[gaps <= 1e-12 * np.abs(values).max(initial=1)] = 0  # rounding errors are no sign
    if not (gaps > 0).any():
        return None
    hits, sizes = np.cumsum(wanted)[:-1], np.arange(1, len(values))
    f1 = np.array([2 * hits / (sizes + total), 2 * (wanted.sum() - hits) / (len(values) - sizes + total)])
    merit = np.where(gaps > 0, f1 + 0.02 * gaps / (values[-1] - values[0]), -1)
    side, k = np.unravel_index(merit.argmax(), merit.shape)
    return float(merit[side, k]), bool(side), _round_between(values[k], values[k + 1]), float(f1[side, k])


def _fit_all(seen: Sequence[Observed], wanted: Sequence[bool]) -> list[Condition]:
    """Conditions that together single out the wanted incidents, chosen greedily; none if nothing does."""
    readings = dict.fromkeys(reading for one in seen for reading in one.readings)
    columns = {r: np.array([one.readings.get(r, r.absent) for one in seen]) for r in readings}
    plain = [reading for reading in readings if reading.penalty == PLAIN]
    # The best first condition may be a number that happens to fit, where two plain ones would be exact.
    tries = [_grow(seen, np.array(wanted, bool), columns, first) for first in (plain, list(readings))]
    return max(tries, key=lambda one: one[0])[1]


def _grow(
    seen: Sequence[Observed], marks: np.ndarray, columns: dict[Reading, np.ndarray], choice: list[Reading]
) -> tuple[float, list[Condition]]:
    """(merit, conditions) of the greedy rule whose first reading is one of `choice`."""
    left, total = np.ones(len(seen), bool), int(marks.sum())
    rule: list[Condition] = []
    reached, merit = 2 * total / (len(seen) + total), 0.0
    while total and len(rule) < CONDITIONS_MAX:
        cuts = {r: cut for r in choice if (cut := _best_cut(columns[r][left], marks[left], total))}
        best = max(cuts, key=lambda r: cuts[r][0] - r.penalty, default=None)
        if best is None or cuts[best][3] < reached + GAIN:
            break
        merit, above, threshold, reached = cuts[best]
        rule.append(Condition(best, above, threshold))
        left &= [rule[-1].holds(one) for one in seen]
        choice = list(columns)
    return merit - sum(GAIN + condition.reading.penalty for condition in rule), rule


class Rule(NamedTuple):
    """Alternatives, each of conditions that must all hold."""

    ways: list[list[Condition]]

    def holds(self, seen: Observed) -> bool:
        """Whether an incident meets one of the alternatives."""
        return any(all(condition.holds(seen) for condition in way) for way in self.ways)

    def __str__(self) -> str:
        return "; or ".join(", and ".join(map(str, way)) for way in self.ways)


def fit_rule(seen: Sequence[Observed], wanted: Sequence[bool]) -> Rule:
    """A rule for the wanted incidents, with a second alternative if that finds enough of those it missed."""
    first = _fit_all(seen, wanted)
    rule = Rule([first] if first else [])
    left = [k for k, one in enumerate(seen) if not rule.holds(one)]
    second = _fit_all([seen[k] for k in left], [wanted[k] for k in left]) if first else []
    added = [wanted[k] for k in left if Rule([second]).holds(seen[k])]
    gain = 2 * sum(added) - len(added)
    return Rule([first, second]) if second and gain >= max(SUPPORT, 0.15 * sum(wanted)) else rule


def fit_pointer(pointers: Sequence[Mapping[str, str]], places: Sequence[str]) -> tuple[str, float]:
    """The description that names these places most often, and the share in which it does."""
    hits = Counter(
        words for one, place in zip(pointers, places, strict=True) for words in one if one[words] == place
    )
    words, count = hits.most_common(1)[0] if hits else ("", 0)
    return words, count / max(len(places), 1)
