"""A readiness gate as HTML: the matrix of verdicts, the one-page list, and a page with all evidence."""

from __future__ import annotations

import shlex
from typing import TYPE_CHECKING

from distlab._base.release import RELEASE, STAMP
from distlab._diagnostics.studies import format_warnings
from distlab._inputs.recipe import HEAD
from distlab._markup import markup
from distlab._markup.markup import escape
from distlab._markup.report import Report, Table
from distlab._studies.whatif.page import document, grid

if TYPE_CHECKING:
    from distlab._gate.report import GateResult, ReadinessGate

MARKS = {"pass": ("✓", "#009e7333"), "fail": ("✗", "#d55e0044"), "undecided": ("?", "#e69f0044")}
BADGE = "padding:.1em .6em;border-radius:1em;white-space:nowrap"
DESIGNS_SHOWN = 6
SETUP_SHOWN = 4000  # characters; a longer setup, such as one with embedded measurements, is not printed


def _badge(verdict: str) -> str:
    mark, colour = MARKS[verdict]
    return f'<span style="background:{colour};{BADGE}">{mark} {verdict}</span>'


def checklist(gate: ReadinessGate, design: str | None) -> str:
    """The checklist of one design, as a table."""
    rows = [
        (
            _badge(result.verdict),
            (
                f"<b>{escape(result.claim)}</b><br>"
                f"<span class=q>{escape(name)}, {escape(result.severity)}</span>"
            ),
            escape(result.injection, 200),
            "<br>".join(map(markup.code, dict.fromkeys(evidence.bound for evidence in result.evidence))),
            escape(result.worst.measured()),
        )
        for name, result in gate.of(design).items()
    ]
    table = markup.table(("", "claim", "injection", "bound", "measured"), rows)
    return markup.block(table, markup.quiet(escape(f"{gate.tally(design)} · {gate.head()}")))


def fragment(gate: ReadinessGate) -> str:
    """The matrix as a notebook shows it."""
    designs, matrix = list(gate.designs)[:DESIGNS_SHOWN], gate.matrix()
    rows = [[name, *(row.get(design, "") for design in designs)] for name, row in matrix.items()]
    scores = ["score", *(f"{100 * gate.score(design):.0f} %" for design in designs)]
    styles = [lambda name: escape(name, 40), *(_format_cell for _ in designs)]
    report = Report(f"readiness gate: {gate.verdict}")
    report.notes(gate.head())
    report.table(Table(["line", *designs], rows, styles, shorten=True, foot=[scores], whole=".matrix()"))
    report.notes(*format_warnings(gate.warnings))
    report.footer("more: `.summary()` `.replay(line)` `.save('gate.html')`")
    colours = "".join(
        f".dlab span.{verdict}{{background:{MARKS[verdict][1]};{BADGE}}}" for verdict in ("fail", "undecided")
    )
    return report.html(markup.style(colours), levels=(60, 30, 10))


def _format_cell(cell: str) -> str:
    """A verdict with its mark, in colour unless it passes; or a score in bold."""
    if cell in MARKS:
        text = f"{MARKS[cell][0]} {cell}"
        return text if cell == "pass" else f"<span class={cell}>{text}</span>"
    return f"<b>{escape(cell)}</b>" if cell else ""


def page(gate: ReadinessGate) -> str:
    """The whole document; each cell of the matrix links to its evidence."""
    cells: dict[str, dict[str, str]] = {}
    claims, details = {}, []
    for k, result in enumerate(gate.results):
        name = gate.name(result)
        cells.setdefault(name, {})[result.design] = f'<a href="#e{k}">{_badge(result.verdict)}</a>'
        claims[name] = [markup.code(name), escape(result.claim), escape(result.severity)]
        details.append(
            f'<h3 id="e{k}">{escape(result.design)}: {markup.code(name)}</h3>{_evidence_html(result, name)}'
        )
    rows = [[*claims[name], *(row.get(design, "") for design in gate.designs)] for name, row in cells.items()]
    title = gate.title or "Readiness gate"
    parts = [
        f"<h1>{escape(title)}</h1><p class=quiet>Readiness gate: {escape(gate.head())}</p>",
        *(
            f"<p class=lead><b>{escape(design)}</b>: {escape(gate.tally(design))}</p>"
            for design in gate.designs
        ),
        f"<div class=matrix>{grid(['line', 'claim', 'severity', *map(escape, gate.designs)], rows)}</div>",
        f"<p class=note>{escape(gate.advice())}.</p>" if gate.advice() else "",
        *(f"<p class=note>{escape(text)}</p>" for text in format_warnings(gate.warnings)),
        "<h2>Evidence</h2>",
        *details,
    ]
    return document(title, parts)


def _evidence_html(result: GateResult, name: str) -> str:
    rows = [
        [_badge(evidence.verdict), markup.code(evidence.bound), escape(evidence.measured())]
        for evidence in result.evidence
    ]
    advice = f" Look at {escape(result.settings)}." if result.settings and result.verdict != "pass" else ""
    if not result.worst.key:
        call = "# This target was not examined, so it has no run."
    elif len(result.worst.system) <= SETUP_SHOWN:
        call = shlex.join([*HEAD, result.worst.setup, f"key={result.worst.key}", f"{STAMP}={RELEASE}"])
    else:
        call = (
            "# The setup is too long for this page. Run the gate with --evidence gate.json, then:\n"
            f'dl.ReadinessGate.load("gate.json").replay({name!r}, {result.design!r})'
        )
    return (
        f"<p>Injection: {escape(result.injection)}.{advice}</p>{grid(['verdict', 'bound', 'measured'], rows)}"
        f"<details><summary>Repeat the worst run</summary><pre>{escape(call)}</pre></details>"
    )
