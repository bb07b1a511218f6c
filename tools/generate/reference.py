"""docs/reference/models/FAMILY.md: parameters and results of models; in the book each model has a page."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Collection
from pathlib import Path
from typing import Any

from distlab._base import guarantees, shared_words, units
from distlab._base.descriptors import Column, Field, ModelDescriptor, sections
from distlab._base.vocabulary import caution, over_runs
from distlab._inputs import dotted, example
from distlab._inputs.story_presets import stories_of
from distlab.cli.new_model import FAMILIES
from distlab.lesson import _sources
from generate.witnesses import describe_evidence

ROOT = Path(__file__).resolve().parents[2]

HEAD = """\
<!-- Generated from the descriptors by tools/generate: do not edit. -->
# Models

The page of a model lists its parameters, those that matter most first, and its metrics.
The tables use display units, such as ms. In code, pass
numbers in SI units or text with a unit, such as `"10ms"`; results are in SI units. `off` means `None`.

"""


FAMILY = """\
<!-- Generated from the descriptors by tools/generate: do not edit. -->
# Models: {family}

[All models, and how to read the tables](../models.md)
"""


def index(families: dict[str, list[ModelDescriptor]]) -> str:
    """Return the index page. It lists only families, so that adding a model does not change it."""
    rows = [[f"[`{family}`](models/{family}.md)", FAMILIES[family]] for family in families]
    return f"{HEAD}{_table(['family', 'topics'], rows)}\n`python -m distlab list` prints all models.\n"


def text(family: str, models: list[ModelDescriptor]) -> str:
    """The page of one family."""
    head = f"{FAMILY.format(family=family)}\n{_list(models, '#{anchor}')}"
    return head + "".join("\n" + _model(m, _links(m.name, _in_checkout, _in_checkout)) for m in models)


def folders(name: str) -> dict[str, list[str]]:
    """Where the code and the tests of a model are: its own folders, then those of its components."""
    model_folder = f"models/{name.replace('.', '/')}"
    code = "".join(
        path.read_text(encoding="utf-8") for path in (ROOT / "csrc" / model_folder).rglob("*.[ch]")
    )
    parts = [model_folder, *sorted(set(re.findall(r'^#include "(components/\w+)/', code, re.MULTILINE)))]
    return {
        kind: [f"{top}/{part}" for part in parts if (ROOT / top / part).is_dir()]
        for kind, top in (("Code", "csrc"), ("Tests", "tests"))
    }


def _in_checkout(path: str) -> str:
    return f"../../../{path}"


def _links(name: str, folder_at: Callable[[str], str], lesson_at: Callable[[str], str | None]) -> str:
    """Return a Markdown list of a model's folders and lessons.

    `folder_at` and `lesson_at` turn a path in the repository into a link. A lesson without one is only named.
    """
    items = {
        kind: [f"[`{path}/`]({folder_at(path)})" for path in paths] for kind, paths in folders(name).items()
    }
    items["Lessons"] = []
    for entry in _sources.lessons(ROOT / "notebooks").values():
        path = f"notebooks/{entry['path']}"
        if name in entry["models"] and (ROOT / path).is_file():
            words, address = f"{entry['id']} {entry['title']}", lesson_at(path)
            items["Lessons"].append(f"[{words}]({address})" if address else words)
    return "".join(f"- {kind}: {'; '.join(links)}\n" for kind, links in items.items() if links)


def pages(models: list[ModelDescriptor], lessons: Collection[str]) -> dict[str, str]:
    """File name -> text for the book: a list of all, one for each family, and a page for each model.

    `lessons` has the paths below notebooks/ of the lessons that are in the book.
    """

    def lesson_at(path: str) -> str | None:
        inner = path.removeprefix("notebooks/")
        return f"../../lessons/{inner}" if inner in lessons else None

    families: dict[str, list[ModelDescriptor]] = {}
    for m in models:
        families.setdefault(m.name.partition(".")[0], []).append(m)
    listing = _toctree([f"models/{family}" for family in families])
    texts = {"models.md": HEAD + _list(models, "models/{name}.md") + listing}
    for family, members in families.items():
        listing = _list(members, "{name}.md") + _toctree([m.name for m in members])
        texts[f"models/{family}.md"] = f"{FAMILY.format(family=family)}\n{listing}"
    for m in models:
        links = _links(m.name, lambda path: f"../source/{path}.md", lesson_at)
        texts[f"models/{m.name}.md"] = _model(m, links, 1).replace("\n### ", "\n## ")
    return texts


def _toctree(pages: list[str]) -> str:
    return "\n```{toctree}\n:hidden:\n\n" + "\n".join(pages) + "\n```\n"


def _list(models: list[ModelDescriptor], link: str) -> str:
    """Return the Markdown table of models. `link` is a template for the links, with {name} or {anchor}."""
    rows = []
    for m in models:
        name = m.name
        place = link.format(name=name, anchor=_anchor(name))
        kind = "exact" if m.exact else "simulation"
        rows.append([f"[`{m.name}`]({place})", _escape(m.title), kind])
    return _table(["model", "description", "kind"], rows)


def _anchor(name: str) -> str:
    return "".join(c for c in name.lower() if c.isalnum() or c in "-_")


def _escape(value: Any) -> str:
    return " ".join(str(value).split()).replace("|", "\\|")


def _table(head: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(row) + " |" for row in (head, ["---"] * len(head), *rows)]
    return "\n".join(lines) + "\n"


def _model(model: ModelDescriptor, links: str, level: int = 2) -> str:
    parts = [f"{'#' * level} {model.name}\n\n**{model.title.rstrip('.')}.** {model.doc}\n"]
    if model.leaves_out:
        parts.append(f"\nLeaves out {model.leaves_out}.\n")
    parts.append(f"\n{describe_evidence(model.name, '../../real.md')}\n")
    if model.source:
        parts.append(f"\nSource: {model.source}\n")
    if links:
        parts.append(f"\n{links}")
    if example_code := example.code(model):
        parts.append(f"\nFor a first look:\n\n```python\n{example_code}\n```\n")
    for name, story in stories_of(model.name).items():
        parts.append(f'\n`dl.preset("{name}")`: {story.text}\n')
    if words := shared_words.describe_words(model, "`"):
        parts.append(f"\n{words}\n")
    parts.append("\n### Parameters\n")
    for group, fields in sections(model.params, model.essentials.split()):
        head = ["name", "type", "unit", "default", "valid", "typical", "description"]
        parts.append(f"\n**{group[:1].upper()}{group[1:]}**\n" if group else "")
        parts.append("\n" + _table(head, [_parameter(f) for f in fields]))
    for field in model.params:
        if field.type == "table":
            parts.append(f"\nColumns of the table `{field.name}`:\n\n" + _columns(field.table.columns))
    with_formula = set(model.theory_columns)
    rows = [
        [f"`{c.name}`", units.field_unit(c), "yes" if c.name in with_formula else "", _described("metric", c)]
        for c in model.columns
    ]
    parts.append("\n### Metrics\n\n" + _table(["name", "unit", "closed form", "description"], rows))
    for output in (output for output in model.outputs if output.name != dotted.COUNTERS):
        kind = "time series" if output.series else "table"
        names = dict.fromkeys([output.name, *(role for role, to in model.roles.items() if to == output.name)])
        keep_options = " or ".join(f'`keep="{name}"`' for name in names)
        parts.append(
            f"\n### Output `{output.name}`\n\n{output.doc} This {kind} is returned with {keep_options}.\n\n"
            + _columns(output.columns)
        )
    if model.guarantees:
        rows = [[_escape(names), _escape(text)] for names, text in guarantees.sentences(model.guarantees)]
        parts.append("\n### Guarantees\n\n" + _table(["invariant", "when it holds"], rows))
    bugs = [b for b in model.bugs or () if b.name != "none"]
    if bugs:
        rows = [[f"`{b.name}`", _escape(b.doc), f"`{b.violation}`", f"`{b.scope}`"] for b in bugs]
        head = ["`bug=`", "mistake", "detected by", "with these parameters"]
        parts.append("\n### Planted bugs\n\n" + _table(head, rows))
    return "".join(parts)


def _columns(columns: list[Field]) -> str:
    rows = [
        [f"`{c.name}`", "choice or policy" if c.decision else c.type, units.field_unit(c), _escape(c.doc)]
        for c in columns
    ]
    return _table(["column", "type", "unit", "description"], rows)


def _parameter(field: Field) -> list[str]:
    return [
        f"`{field.name}`",
        field.type,
        units.field_unit(field),
        _escape(units.value_text(field.default, field, unit=False)),
        _accepts(field),
        _typical(field),
        _described("parameter", field) + (f" Applies if {_escape(field.applies)}." if field.applies else ""),
    ]


def _described(kind: str, field: Field | Column) -> str:
    merged = over_runs(field.kind) if isinstance(field, Column) and field.part == "whole" else ""
    return _escape(field.doc + merged + caution(kind, field.name))


def _span(field: Field, low: Any, high: Any) -> str:
    if low is None or high is None or math.isnan(low) or math.isnan(high) or low >= high:
        return ""
    scale = units.field_factor(field)
    return f"{units.number(low * scale)} to {units.number(high * scale)}"


def _accepts(field: Field) -> str:
    kind = field.type
    if kind in ("choice", "flags"):
        words = ", ".join(f"`{c}`" for c in field.choices)
        words += f", [your own policy](../policies.md#{field.decision})" if field.decision else ""
    elif kind == "bool":
        words = "true, false"
    elif kind in ("table", "model", "phrase"):
        words = "text" if kind == "phrase" else f"a {kind}"
    else:
        words = _span(field, field.min, field.max)
        if kind == "distribution":
            words = f"mean {words}" if words else "a distribution"
    return f"{words}, off" if field.optional and kind != "table" else words


def _typical(field: Field) -> str:
    if field.type not in ("double", "int"):
        return ""
    return _span(field, field.low, field.high)
