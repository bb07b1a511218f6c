"""HTML representations of results in notebooks: small tables of at most 8 kB, without scripts and URLs.

If a table is too long, the last rows are left out and the text below says how to see them. A sweep's
picture comes on top of that size.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import front_end, units
from distlab._base.checks import plural
from distlab._base.descriptors import Column, Field
from distlab._markup import markup
from distlab._markup.markup import escape
from distlab._outputs import (
    assumptions,
    bottleneck,
    cells,
    design_defaults,
    design_table,
    failures,
    limits,
    omitted,
    run_length,
    summary,
    varied,
    warned,
)
from distlab._outputs.main_columns import list_run_columns, shown_columns, shown_counters
from distlab._outputs.product_counts import list_differing_counts
from distlab._outputs.results import describe_reuse
from distlab._pages import designs
from distlab._pages.names import identifier, label, settings
from distlab._pages.spark import curve
from distlab._plots.plan import dim_field
from distlab._traces.known import may_play

if TYPE_CHECKING:
    from distlab._inputs.distribution import Distribution
    from distlab._inputs.model import Model
    from distlab._inputs.source import Source
    from distlab._outputs.results import Sweep
    from distlab._outputs.rows import OneRow
    from distlab._outputs.run import Run


ROWS_SHOWN = 8
FIGURES_SHOWN = 4  # of a run, beside its failures
FAILURES_SHOWN = 3  # as columns of a sweep; the lines above the table name all
SETTINGS_SHOWN = 6  # of a design, in the table
RANGES_SHOWN = 24
REASONS_SHOWN = 2
WARNING = '<span role=img aria-label="Failure" title="Failure">⚠</span>'
SHOW_HINT = " · <code>dl.show(sweep)</code> leads from each point to its runs"
PICTURE = "<picture>"  # holds its place while the table is fitted
HEADING_CSS = ".dlab.dlab table th.h{white-space:normal;vertical-align:bottom}.dlab .h code{font-weight:400}"
PARTS = ("mean", "p50", "p90", "p95", "p99", "p999", "max")


def changed_html(result: OneRow | Sweep) -> str:
    """The parameters that differ from their defaults, and the remarks about a result of another version."""
    return "<br>".join([settings(result), *map(escape, getattr(result, "remarks", ()))])


def _assumptions_html(result: Run | Sweep) -> str:
    lines = [assumptions.describe(result), *design_defaults.describe(result), *list_differing_counts(result)]
    lines += assumptions.remark_on_clocks(result)
    return "".join(f"<p>{escape(line)}</p>" for line in lines if line)


def _histograms(model: Model, values: Mapping[str, float], theory: Mapping[str, float]) -> str:
    """One row for each histogram: its mean, quantiles and maximum; closed forms below."""
    rows = []
    for metric in model.metrics:
        if metric.type != "histogram":
            continue
        names = [f"{metric.name}_{p}" for p in PARTS]
        metric = units.fit_time(metric, [values.get(name, math.nan) for name in names])
        scale = units.field_factor(units.in_percent(metric))
        rows.append(
            (
                f"{label(metric)} {identifier(metric.name)}",
                *(markup.Number(units.number(values.get(n, math.nan) * scale)) for n in names),
            )
        )
        if any(math.isfinite(theory.get(n, math.nan)) for n in names):
            rows.append(
                (
                    "<span class=q>closed form</span>",
                    *(markup.Number(_optional(theory.get(n, math.nan) * scale)) for n in names),
                )
            )
    heads = [markup.Number("p99.9" if p == "p999" else p) for p in PARTS]
    return markup.table(("", *heads), rows)


def _optional(value: float) -> str:
    return "" if math.isnan(value) else units.number(value)


def _shown_column(run: Run, name: str) -> Column:
    """A column with the unit in which its value in this run is shown."""
    return units.fit_time(units.in_percent(run.column(name)), [run.metrics.get(name, math.nan)])


def _value(run: Run, name: str) -> str:
    """A column of a run with its interval, in the unit of its label."""
    column, value = _shown_column(run, name), float(run.metrics[name])
    if not column.choices and (found := run.stats(name))["high"] > found["low"]:
        return units.with_interval(
            *(v * units.field_factor(column) for v in (value, found["low"], found["high"]))
        )
    return escape(units.value_text(value, column, unit=False))


def _figures(
    run: Run,
    values: Mapping[str, str],
    theory: Mapping[str, float],
    failed: Sequence[str] = (),
    docs: int = 0,
) -> str:
    """A table with a row for each column. docs: characters of each description."""
    rows, closed = [], any(name in theory for name in values)
    for name, text in values.items():
        column = _shown_column(run, name)
        row = [label(column), markup.Number(text)]
        if name in failed:
            row = [f"{WARNING} <b>{row[0]}</b>", markup.Number(f"<b>{text}</b>")]
        if closed:
            row.append(
                markup.Number(units.value_text(theory[name], column, unit=False) if name in theory else "")
            )
        row.append(identifier(name))
        rows.append([*row, markup.with_class(markup.prose(column.doc, docs), "q")] if docs else row)
    head = ["", markup.Number("value"), *([markup.Number("closed form")] if closed else []), "column"]
    return markup.table([*head, "meaning"] if docs else head, rows)


def run_html(run: Run) -> str:
    """A run: its failures and its headline figures. All other metrics are folded."""
    model, values, theory, why = run.model, dict(run.metrics), dict(run.theory), run.theory.reasons()
    failed = [one.column.name for one in failures.of_result(run)]
    main = list_run_columns(run, FIGURES_SHOWN, without=failed)
    first = {name: _value(run, name) for name in failed + main + shown_counters(run)}
    if model._summary:
        for name in model._summary + design_table.list_traits(model):
            first[name] = _value(run, name)
        first[bottleneck.RESOURCE] = escape(bottleneck.describe(run)[0])
    rest = {name: _value(run, name) for name in model.metrics.names if name in values and name not in first}
    seed = "exact" if model.exact else f"one run, seed {escape(run.seed)}"
    kept = ", ".join(map(markup.code, run.tables))
    assumed = _assumptions_html(run)
    remarks = run_length.remarks(run, first)
    remarks += limits.remark_on_one_run(run, list(first)) + run._remarks_on(main)

    def build(docs: int) -> str:
        """docs: characters of each description. At -1, what is 0 or NaN is only listed; at -2, all is."""
        listed: dict[str, list[str]] = {"": [], "zero: ": [], "not measured: ": []}
        rows = {}
        for name, text in rest.items():
            if docs < 0 and text in ("0", "–"):
                listed["zero: " if text == "0" else "not measured: "].append(name)
            elif docs < -1:
                listed[""].append(f"{name} {units.joined(text, units.field_unit(_shown_column(run, name)))}")
            else:
                rows[name] = text
        return markup.block(
            f"<p><b>{escape(model.name)}</b> · {seed}</p>",
            _figures(run, first, theory, failed),
            assumed,
            *(f"<p>{escape(text)}</p>" for text in remarks),
            markup.quiet(settings(run)),
            "<details><summary>All other results</summary>",
            _histograms(model, values, theory),
            _figures(run, rows, theory, docs=max(docs, 0)),
            *(markup.quiet(kind + ", ".join(names)) for kind, names in listed.items() if names),
            markup.quiet("<br>".join(map(escape, why[:REASONS_SHOWN] if docs < 0 else why))),
            markup.quiet(f"kept: {kept}" if kept else ""),
            markup.quiet(
                "" if run.fingerprint is None else f"events {markup.code(f'{run.fingerprint:016x}')}"
            ),
            "</details>",
        )

    return markup.fit(build, [200, 80, 0, -1, -2])


def _dim_line(sweep: Sweep, dim: str) -> str:
    values = list(sweep.coords[dim])
    field = dim_field(sweep, dim)
    shown = values if len(values) <= 6 else [*values[:3], "…", *values[-2:]]
    text = ", ".join(
        "…" if v == "…" and isinstance(v, str) else escape(units.value_text(v, field, unit=False), 50)
        for v in shown
    )
    count = f"{len(values)} value{'s' if len(values) != 1 else ''}"
    return f"{markup.code(dim)}{markup.unit_note(field)}: {count}, {text}"


def _design_line(sweep: Sweep) -> str:
    """The settings of a design, each with its range or its choices."""
    names, parts = varied.of_design(sweep), []
    for name in names[:RANGES_SHOWN]:
        one = varied.setting([sweep], name)
        ends = (units.value_text(end(one.values), one.field, 3) for end in (np.nanmin, np.nanmax))
        parts.append(f"{markup.code(name)} {escape(', '.join(one.labels) or ' to '.join(ends), 60)}")
    parts += [f"{len(names) - RANGES_SHOWN} more"] if len(names) > RANGES_SHOWN else []
    return f"{varied.sample_text(sweep) or 'Design'}: {'; '.join(parts)}"


def _heading(about: Field | Column, name: str) -> str:
    """The label, which may wrap, above the name to type."""
    return markup.with_class(markup.Number(f"{label(about)}<br>{identifier(name)}"), "h")


def _failure_line(one: summary.Worst) -> str:
    title, text = units.column_title(one.column), one.text(units.in_percent(one.column))
    return f"<p>{WARNING} <b>{escape(title)}</b> {identifier(one.column.name)}: {escape(text, 160)}</p>"


def sweep_bundle(sweep: Sweep) -> dict[str, str]:
    """What a notebook displays: the table with a picture. A terminal asks too, but would not show it."""
    shell = front_end.shell()
    if shell is not None and "text/html" not in shell.display_formatter.active_types:
        return {}
    from distlab._pages import preview

    return {"text/html": sweep_html(sweep, preview.html(sweep))}


def _first_line(sweep: Sweep) -> str:
    failed = f"{plural(len(sweep.data.failures), 'run')} failed" if sweep.data.failures else ""
    method = plural(sweep.reps, "repetition") if sweep.model._summary else limits.heading(sweep)
    facts = filter(None, (plural(sweep.points, "point"), method, failed, describe_reuse(sweep)))
    return f"<p><b>{escape(sweep.model.name)}</b> · {' · '.join(facts)}</p>"


def _test_bed_html(sweep: Sweep) -> str:
    """The table of a test bed, below the most serious failure and those that it does not show."""
    worst = summary.worst(sweep)
    remarks = run_length.remarks(sweep, sweep.model._summary)
    remarks += sweep._remarks_on([design_table.find_tail(sweep.model)])
    assumed = _assumptions_html(sweep)

    def build(count: int) -> str:
        points = design_table.choose_points(sweep, count)
        table = design_table.make(sweep, points)
        shown = table.results if len(points) == sweep.points else {}
        return markup.block(
            _first_line(sweep),
            *map(_failure_line, worst[:1]),
            *(_failure_line(failure) for failure in worst[1:] if failure.column.name not in shown),
            PICTURE,
            designs.write_tables(sweep.model, table),
            assumed,
            *(f"<p>{escape(text)}</p>" for text in remarks),
            markup.quiet(escape(design_table.format_footer(sweep, len(points)))),
            markup.quiet(settings(sweep)),
        )

    return markup.fit(build, designs.ROWS_TRIED)


def sweep_html(sweep: Sweep, picture: str = "") -> str:
    """A sweep: its failures, its dimensions, and the columns that change most at the first points."""
    if sweep.model._summary:
        return _test_bed_html(sweep).replace(PICTURE, picture)
    main, worst = shown_columns(sweep), summary.worst(sweep)
    harms = [one.column.name for one in worst[:FAILURES_SHOWN]]
    names = list(dict.fromkeys(main + harms + shown_counters(sweep)))
    dims = list(sweep.dims)
    points = int(np.prod(sweep.shape)) if dims else 1
    texts = [cells.texts(sweep, n, range(min(points, ROWS_SHOWN)), percent=True) for n in names]

    design = varied.of_design(sweep)
    inputs = {d: varied.at(sweep, d, range(min(points, ROWS_SHOWN))) for d in dims + design[:SETTINGS_SHOWN]}
    described = [_design_line(sweep) if design and d == varied.POINT else _dim_line(sweep, d) for d in dims]

    marks = omitted.make_table_columns(sweep, names, range(min(points, ROWS_SHOWN)))
    marks |= warned.make_table_columns(sweep.data, range(min(points, ROWS_SHOWN)))
    remarks = run_length.remarks(sweep, names) + sweep._remarks_on(names)
    assumed = _assumptions_html(sweep)

    def build(count: int) -> str:
        rows = []
        for i in range(min(points, count)):
            row: list[str] = [
                markup.Number(
                    escape(units.value_text(values[i], units.in_percent(dim_field(sweep, d)), unit=False), 40)
                )
                for d, values in inputs.items()
            ]
            row += [column[i] for column in marks.values()]  # a wide table scrolls its end out of sight
            rows.append(row + [markup.Number(escape(text[i], 60)) for text in texts])
        head = [_heading(dim_field(sweep, d) | {"name": d}, d) for d in inputs]
        head += [markup.with_class(heading, "h") for heading in marks]
        head += [_heading(cells.fit_column(sweep, n, range(min(points, ROWS_SHOWN))), n) for n in names]
        more = points - min(points, count)
        special = limits.remarks(sweep, names, range(min(points, count))) if count else []
        return markup.block(
            _first_line(sweep),
            *map(_failure_line, worst),
            PICTURE,
            markup.style(HEADING_CSS),
            markup.table(head, rows),
            assumed,
            markup.quiet(
                (f"and {more} more; " if more else "") + "<code>.frame()</code> <code>.dataset</code> "
                f"<code>.plot()</code>{SHOW_HINT if may_play(sweep.model) else ''}"
            ),
            markup.quiet("<br>".join(map(escape, special))),
            *(f"<p>{escape(text)}</p>" for text in remarks),
            *map(markup.quiet, described),
            markup.quiet(settings(sweep)),
        )

    return markup.fit(build, [ROWS_SHOWN, 5, 3, 1, 0]).replace(PICTURE, picture)


def distribution_html(distribution: Distribution) -> str:
    """A distribution: its text, mean, quantiles, and cumulative distribution function."""
    unit = distribution.unit
    median = float(distribution.quantile(0.5))
    shown = _display(unit, abs(median))
    cells = [
        ("mean", distribution.mean),
        *(
            (label, distribution.quantile(q))
            for q, label in ((0.5, "p50"), (0.9, "p90"), (0.99, "p99"), (0.999, "p99.9"))
        ),
    ]
    head = [markup.Number(name) for name, _ in cells] + [markup.Number("scv")]
    row = [markup.Number(escape(units.quantity(float(v), unit, shown))) for _, v in cells]
    row.append(markup.Number(units.number(float(distribution.scv), 3)))
    low, high = (float(distribution.quantile(p)) for p in (0.001, 0.995))
    picture = ""
    if high > low:
        x = np.geomspace(low, high, 60) if low > 0 and high > 30 * low else np.linspace(low, high, 60)
        picture = curve(np.asarray(distribution.cdf(x), float), "cumulative distribution up to p99.5")
    told = "" if distribution.source is None else source_html(distribution.source)
    return markup.block(
        f"<p><b>{escape(distribution, 200)}</b></p>", markup.table(head, [row]), picture, told
    )


def source_html(source: Source) -> str:
    """The source of a measured distribution, shown below its table."""
    word = "<b>Tail:</b> " if source.serious else "Tail: "
    told = [f"{escape(source.reader)} · {escape(source.origin, 200)} · {source.values}"]
    told += [f"{word}{escape(source.sentence)}", escape(f"Within buckets: {source.within}")]
    return "".join(map(markup.quiet, [*told, *map(escape, source.notes)]))


def _display(unit: str | None, size: float) -> str | None:
    if unit != "s" or not 0 < size < math.inf:
        return unit
    return "s" if size >= 1 else "ms" if size >= 1e-3 else "us"
