"""HTML representations of the catalogue of models and of a single model in notebooks."""

from __future__ import annotations

import math
from collections.abc import Iterable

from distlab._base import units
from distlab._base.descriptors import DescribedModel, Field
from distlab._pages.markup import Number, block, code, escape, fit, prose, quiet, table, unit_note


def models_html(models: Iterable[DescribedModel]) -> str:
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
        return ", ".join(escape(c) for c in field.choices)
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


def model_html(model: DescribedModel) -> str:
    """A model: description, parameters with unit, default and range, metrics, output tables, bugs and source.

    If this is too long, the following is left out, in this order: descriptions of metrics, long descriptions
    of parameters, all descriptions of parameters, and parameters after the fortieth.
    """

    def build(level: int) -> str:
        docs = (10_000, 10_000, 100, 70, 45, 0, 0)[level]
        story = (10_000, 900, 600, 500, 400, 300, 200)[level]
        shown = list(model.fields)[: 40 if level == 6 else None]
        rows, group = [], None
        for field in shown:
            if field.group and field.group != group:
                group = field.group
                if level < 5:
                    rows.append((f"<i>{escape(group)}</i>", "", "", "")[: 4 if docs else 3])
            default = units.value_text(field.default, field)
            row = [code(field.name), escape(default, 60), _range(field) + unit_note(field)]
            rows.append((*row, prose(field.doc, docs)) if docs else tuple(row))
        head = ("parameter", "default", "accepts", "meaning")[: 4 if docs else 3]
        more = len(model.fields) - len(shown)
        rest = f"and {more} more parameters; " if more > 0 else ""
        return block(
            f"<p><b>{escape(model.name)}</b>: {escape(model.title)}</p>",
            f"<p>{prose(model.doc, story)}.</p>",
            table(head, rows),
            _metrics(model, docs if level == 0 else 0),
            _extras(model, docs if level == 0 else 0),
            quiet(f"for a first look: <code>{escape(model.example, 300)}</code>") if model.example else "",
            quiet(
                f"{rest}full description: <code>help(dl.{escape(model.name)})</code>"
                + (f" · source: {escape(model.source, 300)}" if model.source and level < 5 else "")
            ),
        )

    return fit(build, range(7))


def _metrics(model: DescribedModel, docs: int) -> str:
    if not docs:
        names = ", ".join(code(m.name) for m in list(model.metrics)[:40])
        return f"<p>metrics: {names}</p>"
    closed = set(model.theory_columns)
    rows = [
        (
            code(m.name) + unit_note(m),
            escape(m.type) if m.type in ("histogram", "estimate") else "",
            prose(m.doc, docs) + (" <i>closed form</i>" if _known(m.name, closed) else ""),
        )
        for m in model.metrics
    ]
    return (
        f"<details><summary>{len(rows)} metrics</summary>{table(('metric', '', 'meaning'), rows)}</details>"
    )


def _known(metric: str, closed: set[str]) -> bool:
    return any(c == metric or c.startswith(metric + "_") for c in closed)


def _extras(model: DescribedModel, docs: int) -> str:
    """Output tables and planted bugs, one line each."""
    text = ""
    for word, rows in (("keep", model.outputs), ("bug", model.bugs)):
        items = [
            f"{code(r.name)}" + (f" {prose(r.doc, docs)}" if docs else "") for r in rows if r.name != "none"
        ]
        if items:
            text += quiet(f"<code>{word}=</code> " + "; ".join(items))
    return text
