"""The manual's section on real libraries run in virtual time, and on what each model was checked against."""

from __future__ import annotations

import functools

import distlab as dl
from distlab._base.aliases import JsonObject
from distlab._real import witness_scores
from generate import markdown

HEADING = "Libraries in virtual time"
ANCHOR = "libraries-in-virtual-time"
GSON = "com.google.code.gson:gson"  # only reads and writes the JSON of the harnesses in Java


def _format_share(draw: JsonObject, which: str) -> str:
    return f"{draw['all'][which]} of {draw['all']['figures']}"


def list_scores() -> list[list[str]]:
    """Return the rows of the libraries in the table of scores."""
    return [
        [
            f"[{scores['title']}](#{markdown.slug(scores['title'])})",
            "replay" if scores.get("replays") else "virtual time",
            _format_share(scores["fresh"], "agree"),
            _format_share(scores["fresh"], "close"),
            _format_share(scores["first"], "close"),
        ]
        for scores in map(witness_scores.read, witness_scores.list_names())
    ]


def describe_all() -> list[str]:
    """Return the paragraphs of the section."""
    paragraphs = [f"## {HEADING}"]
    for name in witness_scores.list_names():
        scores = witness_scores.read(name)
        tested = {library: version for library, version in scores["libraries"].items() if library != GSON}
        libraries = ", ".join(f"`{library}` {version}" for library, version in tested.items())
        checked = f"the preset `{scores['preset']}`" if scores["preset"] else f"`{scores['model']}`"
        runs = f"{scores['reps']} {'replays' if scores.get('replays') else 'runs'}"
        scope = f"{scores['fresh']['scenarios']} scenarios of {runs}"
        paragraphs += [
            f"### {scores['title']}",
            f"`{name}` tests {checked} against {libraries}, in {scope}. {scores['harness']}",
            "\n".join(f"- {quirk}" for quirk in scores["quirks"]),
        ]
    return [paragraph for paragraph in paragraphs if paragraph]


@functools.cache
def _read_measurements() -> dl.Measurements:
    return dl.measurements()


def describe_evidence(model: str, page: str) -> str:
    """Return a sentence on what a model was checked against. `page` is the address of docs/real.md."""
    rows = [row for row in _read_measurements() if row.model == model and row.kind != "readings"]
    programs = dict.fromkeys(row.title for row in rows)
    libraries = [witness_scores.name_with_version(scores) for scores in witness_scores.find_for_model(model)]
    evidence = []
    if programs:
        evidence.append(f"[measurements of real programs]({page}#the-experiments) ({', '.join(programs)})")
    if libraries:
        evidence.append(f"[libraries in virtual time]({page}#{ANCHOR}) ({', '.join(libraries)})")
    if not evidence:
        return f"Not checked against [a real product]({page}); its tests use other witnesses."
    return f"Checked against {' and '.join(evidence)}."
