"""Scenes for tests: a model's example under other settings and faults, and its recording as plain rows."""

import json
import math
import random
import sys
import warnings
from functools import cached_property
from pathlib import Path
from types import SimpleNamespace

import distlab as dl
from distlab._base import notices
from distlab._stage import design as designs
from distlab._stage.source import Request, model_run

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "properties"))

import draw

ROWS_MAX = 60_000
FATES = {"messages": ["arrived", "lost", "discarded"], "items": ["changed", "left", "lost"]}


def example(name):
    """The parameters of a model's example."""
    given = designs.load(name)["example"]
    usual = {k: v for c in given.get("controls", []) for k, v in c["options"][c["usual"]].items()}
    return given.get("set", {}) | usual


def plain(text):
    try:
        return float(text) if text.strip("-0123456789") else int(text)
    except ValueError:
        return text


def described(text):
    """ "KIND name=value ..." as a dict."""
    text, named, name = text.partition(" name=")
    fields, key = {"kind": []}, "kind"
    for word in text.split(" "):
        if "=" in word[1:]:
            key, word = word.split("=", 1)
            fields[key] = []
        fields[key].append(word)
    return {k: plain(" ".join(v)) for k, v in fields.items()} | ({"name": name} if named else {})


def run_quietly(name, **arguments):
    """dl.run without warnings. Like a scene, it accepts the settings of an example that are idle here."""
    with warnings.catch_warnings(action="ignore"), notices.recording(silent=True):
        return dl.run(name, **arguments)


class Staged:
    """One run of a model with its recording, by default of the whole run.

    `actors`, `faults`, `cuts`, `links`, `states`, `samples`, `events`, `messages` and `items` are lists of
    rows with the columns of csrc/engine/scene/internal.h and the fields of their texts as attributes. `from`
    and `to` are `source` and `target`, and a state's text is its `value`.
    """

    def __init__(self, name, seed, params, window=(0, math.inf)):
        self.name, self.seed, self.params = name, seed, params
        self.source = model_run(dl.Model(name), seed, params)
        self.take = self.source.record(Request(window, ROWS_MAX, None))
        self.recording = self.take.recording
        self.begin, self.end = self.recording.begin, self.recording.end
        self.whole = self.begin == 0 and self.end == self.recording.last

    def __repr__(self):
        given = "".join(f", {key}={value!r}" for key, value in self.params.items())
        return f"dl.run({self.name!r}, seed={self.seed}{given})"

    def __getattr__(self, table):
        if table not in self.__dict__["recording"].tables:
            raise AttributeError(table)
        columns, texts, parsed = self.recording.tables[table], self.recording.texts, {}
        names = [{"from": "source", "to": "target"}.get(name, name) for name in columns]
        rows = []
        for cells in zip(*(column.tolist() for column in columns.values()), strict=True):
            real = ("time", "end", "since", "value")
            row = {name: c if name in real else int(c) for name, c in zip(names, cells, strict=True)}
            row |= {key: texts[row[key]] for key in ("name", "place") if key in row}
            text = row.pop("text", -1)
            if text >= 0 and table == "states":
                row["value"] = plain(texts[text])
            elif text >= 0:
                row = (parsed.get(text) or parsed.setdefault(text, described(texts[text]))) | row
            rows.append(
                SimpleNamespace(**row | ({"fate": FATES[table][row["fate"]]} if table in FATES else {}))
            )
        setattr(self, table, rows)
        return rows

    def run(self, **more):
        """The same run by dl.run, for example with keep=True."""
        return run_quietly(self.name, seed=self.seed, **self.params, **more)

    def table(self, name):
        """An output table of the same run as plain rows, in which choices have their names."""
        run = self.run(keep=[name])
        choices = {column["name"]: column.get("choices") for column in run.model.outputs[name]["columns"]}
        rows = [dict(zip(row.dtype.names, row.tolist(), strict=True)) for row in run.tables[name]]
        named = [{k: choices[k][v] if choices[k] else v for k, v in row.items()} for row in rows]
        return [SimpleNamespace(**row) for row in named]

    def state(self, actor, name, time):
        """The value of a state at a time; None before its first row. -1 is no actor."""
        rows = [r for r in self.states if r.actor == actor and r.name == name and r.time <= time]
        return rows[-1].value if rows else None

    def held(self, place, owner, time):
        """The items in a place at a time, by key."""
        return {
            r.key: r for r in self.items if r.place == place and r.owner == owner and r.time <= time < r.end
        }

    @cached_property
    def scene(self):
        return dl.Scene(self.source, designs.load(self.name), (self.begin, self.end))

    def drawn(self, time, narrow=False):
        """What the player draws at a time: lists of actors, items, messages, cuts and gauges."""
        return json.loads(self.scene._stills.call("drawn", time, narrow))

    def moments(self, name):
        """The moments of the rules with this name."""
        return [moment for moment in self.scene.moments if moment.name == name]


def click(staged, rng, harm=None):
    """A row of faults as a click adds it, and its time; None if the scene has no node to click."""
    design = designs.load(staged.name)
    nodes = sorted({actor.node for actor in staged.actors if actor.node >= 0})
    harms = [h for h in design["harms"] if harm in (None, h) and len(nodes) > (h in ("cut", "isolate"))]
    if not harms:
        return None
    begin, end = design["example"]["window"]
    harm, time = rng.choice(harms), float(f"{begin + (end - begin) * rng.uniform(0.1, 0.7):.6g}")
    ends = rng.sample(nodes, 2 if harm == "cut" else 1)
    whom = ", ".join(f"{key}={node}" for key, node in zip(("node", "peer"), ends, strict=False))
    lasts = (end - begin) * rng.uniform(0.05, 0.3)
    return f"{design['harms'][harm]}, {whom}, at={time}, lasts={lasts:.3g}, by_hand=true", time


def with_rows(params, *rows):
    """The parameters with more rows of faults."""
    own = params.get("faults")
    return params | {"faults": "; ".join([*([own] if own and own != "none" else []), *rows])}


def variations(name, count, *, seed=1, fixed=None, clicks=2):
    """The example with other seeds, up to four random but typical parameters, and random clicks.

    `fixed` has parameters that stay as given. Settings that are refused or take long are passed over.
    """
    model, index = dl.Model(name), 0
    while count > 0:
        index += 1
        assert index < 40 + 20 * count + 20 * seed, f"{name} refuses most variations of its example"
        rng = random.Random(f"{name} {seed} {index}")
        drawn = dict(list(draw.combination(model, seed, index).items())[: rng.randint(0, 4)])
        params = example(name) | drawn | (fixed or {})
        try:
            with warnings.catch_warnings(action="ignore"):
                run_quietly(name, seed=index, budget={"steps": 400_000}, **params)
                first = Staged(name, index, params)
                rows = [made[0] for _ in range(rng.randint(0, clicks)) if (made := click(first, rng))]
                params = with_rows(params, *rows) if rows else params
                run_quietly(name, seed=index, budget={"steps": 800_000}, **params)
        except (ValueError, dl.BudgetError):
            continue
        if first.end > first.begin:
            count -= 1
            yield Staged(name, index, params) if rows else first
