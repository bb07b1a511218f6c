"""The help text of a model, and what each of its parameters accepts, in words."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from distlab._base import guarantees, shared_words, units
from distlab._base.descriptors import Adapter, Field, accepted, sections
from distlab._base.vocabulary import caution, over_runs
from distlab._inputs.story_presets import stories_of

if TYPE_CHECKING:
    from distlab._inputs.model import Model

WIDTH = 88
SUMMARY_LINES = 2  # for each main parameter on the first screen
_KINDS = {"double": "float", "table": "dl.table(...)", "flags": "set of names", "phrase": "str"}


def default_of(row: Field) -> Any:
    """Return the default of a parameter as a call would give it."""
    value = row.default
    if isinstance(value, list):
        return frozenset(value)
    return int(value) if row.type == "int" and value is not None else value


def _show(value: float, row: Field) -> str:
    return units.quantity(value, row.unit, row.display)


def _field_lines(row: Field, wrap: Callable[[str, str, str], list[str]]) -> list[str]:
    kind = "{" + ", ".join(row.choices) + "}" if row.type == "choice" else _KINDS.get(row.type, row.type)
    kind += " or policy" if row.decision else ""
    default = default_of(row)
    if row.type in ("double", "int") and default is not None:
        default = _show(default, row)
    head = f"{row.name} : {kind}" + (f" [{row.unit}]" if row.unit else "")
    lines = wrap(f"{head}, default {default}", "", "    ")
    text = row.doc + caution("parameter", row.name)
    if row.type not in ("choice", "bool"):
        text += f" Accepts {accepted(row)}."
    elif row.optional:
        text += " None switches it off."
    if row.decision:
        text += f" For your own policy, see help(dl.policies.{row.decision})."
    if row.applies:
        text += f" Applies if {row.applies}."
    if row.type in ("double", "int") and row.low < row.high:
        text += f" Typical: {_show(row.low, row)} to {_show(row.high, row)}."
    return lines + (wrap(text.lstrip(), "    ", "    ") if text else [])


def _as_component(adapter: Adapter) -> str:
    text = "It can be a component of services.graph"
    text += "" if adapter.takes_reads else " that takes only writes"
    text += f"; the graph then replaces {', '.join(adapter.replaced)}." if adapter.replaced else "."
    if not adapter.makes_calls:
        return f"{text} It calls no other service."
    names = ", ".join(adapter.replaced_by_calls)
    return f"{text} It can call other services" + (f", which replace {names}." if names else ".")


def _example_lines(code: str) -> list[str]:
    """An example on several lines, broken only after commas outside quotes."""
    lines = [">>>"]
    for piece in re.findall(r'(?:"[^"]*"|[^ "])+', code):
        if lines[-1].endswith(",") and len(f"{lines[-1]} {piece}") > WIDTH:
            lines.append("...    ")
        lines[-1] += f" {piece}"
    return lines


def _first_screen(model: Model) -> list[str]:
    """Return the start of the help: title, example, names shared by all models, and main parameters."""
    lines = [model.title.rstrip(".") + "."]
    if model.example:
        lines += ["", *_example_lines(model.example)]
    if words := shared_words.describe_words(model._about):
        lines += ["", *textwrap.wrap(words, WIDTH)]
    if model.essentials:
        lines += ["", f"Main parameters, with their defaults (all {len(model.fields)} are described below):"]
    for row in map(model.field, model.essentials):
        default = textwrap.shorten(units.value_text(row.default, row), WIDTH // 3, placeholder="...")
        sentence = re.split(r"(?<=\.) (?=[A-Z])", row.doc)[0]
        if row.type == "choice" and sentence.partition(":")[0] in row.choices:
            sentence = f"One of {', '.join(row.choices)}."
        lines += textwrap.wrap(
            f"{row.name} ({default}): {sentence}",
            WIDTH,
            initial_indent="  ",
            subsequent_indent="      ",
            max_lines=SUMMARY_LINES,
            placeholder=" ...",
        )
    return lines


def docstring(model: Model) -> str:
    """Return the whole help text."""

    def wrap(text: str, first: str, rest: str) -> list[str]:
        return textwrap.wrap(text, WIDTH, initial_indent=first, subsequent_indent=rest) or [first.rstrip()]

    missing = f" Leaves out {model.leaves_out}." if model.leaves_out else ""
    lines = [*_first_screen(model), "", "Description", "-----------", *wrap(model.doc + missing, "", "")]
    for name, story in stories_of(model.name).items():
        lines += ["", *wrap(f'dl.preset("{name}"): {story.text}', "", "    ")]
    if model.adapter:
        lines += ["", *wrap(_as_component(model.adapter), "", "")]
    for group, fields in sections(model.fields, model.essentials):
        heading = f"Parameters: {group}" if group else "Parameters"
        lines += ["", heading, "-" * len(heading)]
        lines += [line for row in fields for line in _field_lines(row, wrap)]
    lines += [
        "",
        "Returns",
        "-------",
        "Run",
        "    With these columns, in SI units (*: a closed form is known):",
        "",
    ]
    for metric in model.metrics:
        column_names = [row.name for row in model.columns if row.metric == metric.name]
        names = ", ".join(name + ("*" if name in model.theory_columns else "") for name in column_names)
        unit = f" [{metric.unit}]" if metric.unit else ""
        merged = "".join(over_runs(row.kind) for row in model.columns if row.name == metric.name)
        text = metric.doc + merged + caution("metric", metric.name)
        lines += wrap(f"{names}{unit}: {text}", "    ", "        ")
    for title, rows in (("Output tables (keep=)", model.outputs), ("Planted bugs (bug=)", model.bugs)):
        if rows:
            lines += ["", "    " + title + ":", ""]
        for entry in rows:
            lines += wrap(f"{entry.name}: {entry.doc}", "    ", "        ")
        if rows is model.outputs and model._roles:
            selected = (f'keep="{role}" selects {name}' for role, name in model._roles.items())
            lines += ["", *wrap(", and ".join(selected) + ".", "    ", "    ")]
    if model.guarantees:
        lines += ["", "Notes", "-----", "Invariants, and the settings under which they hold:", ""]
    for names, sentence in guarantees.sentences(model.guarantees):
        lines += wrap(names, "", "") + wrap(sentence, "    ", "    ")
    if model.source:
        lines += ["", "References", "----------", *wrap(model.source, "", "")]
    return "\n".join(lines)
