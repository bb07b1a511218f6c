"""HTML representations of the catalogue of models and of a single model in notebooks."""

from __future__ import annotations

import math
from collections.abc import Iterable
from typing import TYPE_CHECKING

from distlab._base import guarantees, units
from distlab._base.descriptors import Field, sections
from distlab._base.vocabulary import caution, over_runs
from distlab._inputs.story_presets import stories_of
from distlab._markup.markup import Number, block, code, escape, fit, prose, quiet, statement, table, unit_note

if TYPE_CHECKING:
    from distlab._inputs.model import Model


def models_html(models: Iterable[Model]) -> str:
    """The catalogue: name, title, and number of parameters and metrics of each model."""
    models = list(models)

    def build(count: int) -> str:
        rows = [
            (
                code(m.name),
                escape(m.title, 90),
                Number(len(m.fields)),
                Number(len(m.metrics)),
                "exact" if m.exact else "simulation",
            )
            for m in models[:count]
        ]
        more = len(models) - count
        rest = f"and {more} more: <code>list(dl.models())</code>. " if more > 0 else ""
        return block(
            f"<p><b>{len(models)} model{'s' if len(models) != 1 else ''}</b></p>",
            table(("model", "description", Number("parameters"), Number("metrics"), "kind"), rows),
            quiet(
                rest
                + (f"Show one: <code>dl.{escape(models[0].name)}</code>. " if models else "")
                + "Draw one: <code>dl.explore(name)</code>"
            ),
        )

    return fit(build, [len(models), 60, 40, 25, 10])


def _range(field: Field) -> str:
    """What a parameter accepts, in display units."""
    kind = field.type
    if kind in ("choice", "flags"):
        return ", ".join(escape(c) for c in field.choices) + (
            ", or your own policy" if field.decision else ""
        )
    if kind == "bool":
        return "true, false"
    if kind in ("table", "model", "phrase"):
        return "text" if kind == "phrase" else f"a {kind}"
    low, high = field.min, field.max
    if math.isnan(low) or math.isnan(high):
        return "a distribution" if kind == "distribution" else ""
    scale = units.field_factor(field)
    text = f"{units.number(low * scale)} … {units.number(high * scale)}"
    return f"mean {text}" if kind == "distribution" else text


def model_html(model: Model) -> str:
    """A model: description, parameters with unit, default and range, metrics, output tables, bugs and source.

    The parameters that matter most come first, and keep their descriptions. If the whole is too long, the
    following is left out, in this order: descriptions of metrics, descriptions of the other parameters, their
    defaults and ranges, their conditions, and finally all but the first of each group.
    """
    groups = sections(model.fields, model.essentials)
    first = groups.pop(0)[1] if model.essentials else []

    def build(level: int) -> str:
        docs = (10_000, 10_000, 100, 60, 0, 0, 0, 0, 0)[level]
        story = (10_000, 900, 600, 500, 400, 300, 300, 200, 200)[level]
        rows = [_parameter(field, max(docs, 120)) for field in first]
        listed = ""
        for heading, fields in groups:
            if level < 5:
                rows += [(f"<i>{escape(heading)}</i>", "", "", "")] if heading else []
                rows += [_parameter(field, docs) for field in fields]
            else:
                listed += _group(heading, fields, level == 5, (None, None, 8, 2)[level - 5])
        return block(
            f"<p><b>{escape(model.name)}</b>: {escape(model.title)}</p>",
            f"<p>{_closed(prose(model.doc, story))}</p>",
            table(("parameter", "default", "accepts", "meaning"), rows),
            listed,
            _metrics(model, docs if level == 0 else 0),
            _extras(model, docs if level == 0 else 0),
            quiet(f"for a first look: {statement(model.example)}") if model.example else "",
            *_stories(model),
            quiet(
                f"full description: <code>help(dl.{escape(model.name)})</code>"
                + (f" · source: {escape(model.source, 300)}" if model.source and level < 5 else "")
            ),
        )

    return fit(build, range(9))


def _stories(model: Model) -> list[str]:
    """A line for each story preset of the model."""
    return [
        quiet(code(f'dl.preset("{name}")') + f": {escape(story.text, 200)}")
        for name, story in stories_of(model.name).items()
    ]


def _closed(text: str) -> str:
    """The text with a full stop, unless it was cut."""
    return text if not text or text.endswith("…") else text + "."


def _parameter(field: Field, docs: int) -> tuple[str, ...]:
    """The row of a parameter, with so many characters of its description."""
    notes = caution("parameter", field.name) + (f" Applies if {field.applies}." if field.applies else "")
    meaning = _closed(prose(field.doc, docs)) if docs else ""
    default = escape(units.value_text(field.default, field), 60)
    return code(field.name), default, _range(field) + unit_note(field), meaning + escape(notes)


def _group(heading: str, fields: list[Field], conditions: bool, most: int | None) -> str:
    """The names of a group of parameters; with conditions, those that share one are listed together."""
    names: dict[str | None, list[str]] = {}
    for field in fields[:most]:
        names.setdefault(field.applies if conditions else None, []).append(field.name)
    parts = [
        escape(", ".join(some)) + (f" <span class=q>(applies if {escape(when)})</span>" if when else "")
        for when, some in names.items()
    ]
    more = len(fields) - len(fields[:most])
    rest = f" and {more} more" if more else ""
    return f"<p><i>{escape(heading or 'parameters')}</i>: {'; '.join(parts)}{rest}</p>"


def _metrics(model: Model, docs: int) -> str:
    if not docs:
        names = ", ".join(code(m.name) for m in list(model.metrics)[:40])
        notes = (f"{code(m.name)}:{text}" for m in model.metrics if (text := caution("metric", m.name)))
        return f"<p>metrics: {names}</p>" + "".join(map(quiet, notes))
    closed = set(model.theory_columns)
    merged = {column.name: over_runs(column.kind) for column in model.columns}
    rows = [
        (
            code(m.name) + unit_note(m),
            escape(m.type) if m.type in ("histogram", "estimate") else "",
            prose(m.doc + merged.get(m.name, "") + caution("metric", m.name), docs)
            + (" <i>closed form</i>" if _known(m.name, closed) else ""),
        )
        for m in model.metrics
    ]
    return (
        f"<details><summary>{len(rows)} metrics</summary>{table(('metric', '', 'meaning'), rows)}</details>"
    )


def _known(metric: str, closed: set[str]) -> bool:
    return any(c == metric or c.startswith(metric + "_") for c in closed)


def _extras(model: Model, docs: int) -> str:
    """Output tables and planted bugs, one line each, and the guarantees."""
    text = ""
    for word, rows in (("keep", model.outputs), ("bug", model.bugs)):
        items = [
            f"{code(r.name)}" + (f" {prose(r.doc, docs)}" if docs else "") for r in rows if r.name != "none"
        ]
        if items:
            text += quiet(f"<code>{word}=</code> " + "; ".join(items))
        if word == "keep":
            roles = model._roles.items()
            text += quiet("; ".join(f'<code>keep="{role}"</code> selects {code(one)}' for role, one in roles))
    if docs and model.guarantees:
        held = [(escape(names), escape(when)) for names, when in guarantees.sentences(model.guarantees)]
        listed = table(("invariant", "when it holds"), held)
        text += f"<details><summary>guarantees</summary>{listed}</details>"
    return text
