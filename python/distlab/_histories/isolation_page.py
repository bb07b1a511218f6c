"""Render an `IsolationVerdict` as text, as notebook output, or as a standalone HTML page."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._base.checks import plural
from distlab._histories.cycle import MAX_ROWS, OUTCOME_SUFFIXES, cycle_svg
from distlab._histories.elle_levels import BOUNDED
from distlab._histories.isolation_names import anomaly_number, levels, name_of, steps_text, without_steps
from distlab._histories.page import PAGE_CSS
from distlab._histories.reading import lines_text
from distlab._markup.markup import block, escape, fit, page_table, quiet
from distlab._markup.reading import report, scrolling

if TYPE_CHECKING:
    from distlab._histories.anomalies import Anomaly
    from distlab._histories.isolation import IsolationVerdict


MAX_TRANSACTIONS_SHOWN = 30  # for one example of an anomaly
ANSWERS = {True: "kept", False: "broken", None: "unknown"}


def _headline(verdict: IsolationVerdict) -> str:
    details = verdict.details
    text = f"{verdict.words}: {plural(len(verdict.history), 'transaction')}"
    if "reason" not in details:
        text += f" on {plural(details['keys'], 'key')}"
        others = [f"{details[name]} {name}" for name in ("aborted", "unknown") if details[name]]
        text += f", {' and '.join(others)}" if others else ""
    return f"{text} ({'every order tried, ' if verdict.exhaustive else ''}{verdict.seconds:.3g} s)."


def _explain_anomaly(anomaly: Anomaly) -> list[str]:
    """Return sentences that explain the anomaly, without listing its transactions."""
    if not anomaly.cycle:
        return [anomaly.text]
    first = name_of(anomaly.history, anomaly.transactions[0].index)
    lines = [f"{edge.kind}: {edge.text}" for edge in anomaly.cycle[:MAX_TRANSACTIONS_SHOWN]]
    lines += (
        [f"... and {len(anomaly.cycle) - MAX_TRANSACTIONS_SHOWN} more"]
        if len(anomaly.cycle) > MAX_TRANSACTIONS_SHOWN
        else []
    )
    lines.append(f"So {first} would have to come before itself.")
    if anomaly.assumed:
        lines.append(
            "The history leaves the order of some writes open. This is one order; all others fail too."
        )
    return lines


def case_lines(anomaly: Anomaly) -> list[str]:
    """Return the lines that describe an anomaly: its definition, its transactions and the explanation."""
    lines = [f"{anomaly.title}: {anomaly.meaning}."]
    for op in anomaly.transactions[:MAX_TRANSACTIONS_SHOWN]:
        process = "" if anomaly.history.numbered else f", process {op.process}"
        place = lines_text(anomaly.history, op.index, ", {}")
        lines.append(
            f"  {name_of(anomaly.history, op.index)}{process}{place}{OUTCOME_SUFFIXES[op.outcome]}:  "
            f"{steps_text(op, 50)}"
        )
    return lines + [f"  {line}" for line in _explain_anomaly(anomaly)]


def _forbids(verdict: IsolationVerdict, anomaly: Anomaly) -> bool:
    bounded = BOUNDED.get(verdict.level)
    level = bounded.weaker if bounded else verdict.level
    if level and levels()[level].forbidden >> anomaly_number(anomaly.name) & 1:
        return True
    if bounded and anomaly.name in bounded.forbids:
        return True
    return verdict.witness is not None and verdict.witness.name == anomaly.name


def _undecided_reason(name: str) -> str:
    """Explain why a level that is only checked through weaker and stronger levels is undecided."""
    level = BOUNDED[name]
    kept = f"keeps {level.weaker}, which is weaker, and " if level.weaker else ""
    return (
        f"distlab cannot decide {name} here: the history {kept}breaks {' and '.join(level.stronger)}, "
        f"which would imply it{'; ' if level.advice else ''}{level.advice}."
    )


def _level_definition(name: str) -> str:
    return BOUNDED[name].meaning if name in BOUNDED else levels()[name].axiom


def _summary(verdict: IsolationVerdict) -> list[str]:
    """Return lines that list the anomalies, the strongest levels kept, and caveats about the verdict."""
    lines = []
    if verdict.reason:
        lines.append(
            f"The limit of {verdict.reason} was reached. Raise {verdict.reason}=..., or shorten the history."
        )
        if "reason" in verdict.details:
            return lines
        lines.append("Appends to lists need no search for the order of the writes.")
    elif verdict.valid is None and verdict.details["committed"] == 0:
        return ["No transaction committed, so nothing was checked."]
    elif verdict.valid is None and verdict.level in BOUNDED:
        lines.append(_undecided_reason(verdict.level))
    other_heading = "Allowed at this level" if verdict.valid else "Also found"
    for heading, forbidden in (("Forbidden at this level", True), (other_heading, False)):
        anomalies = [
            anomaly for anomaly in verdict.anomalies.values() if _forbids(verdict, anomaly) == forbidden
        ]
        if anomalies:
            lines.append(
                f"{heading}: {', '.join(f'{anomaly.name} ({anomaly.count})' for anomaly in anomalies)}."
            )
    strongest = verdict.strongest
    lines.append(
        f"Strongest level{'s' if len(strongest) > 1 else ''} kept: {', '.join(strongest) or 'none'}."
    )
    if undecided := [name for name, kept in verdict.levels.items() if kept is None and name not in BOUNDED]:
        lines.append(f"Not decided within the limits: {', '.join(undecided)}.")
    if verdict.level == "repeatable_read" and verdict.valid is False and verdict.levels["snapshot_isolation"]:
        lines.append("What PostgreSQL calls repeatable read is snapshot_isolation, which this history keeps.")
    if unfinished := int(without_steps(verdict.history).sum()):
        lines.append(
            f"{plural(unfinished, 'transaction')} began without steps and never ended. "
            "Later reads of values that nobody else wrote were not checked."
        )
    if "unwritten-value" in verdict.anomalies:
        lines.append("If registers have a value at first, use initial=...; lists must begin empty.")
    return lines


def verdict_lines(verdict: IsolationVerdict) -> list[str]:
    """Return the verdict as lines of text: headline, witness and summary."""
    return [_headline(verdict), *(case_lines(verdict.witness) if verdict.witness else []), *_summary(verdict)]


def _case_html(anomaly: Anomaly, detail: int = 2) -> str:
    picture = f'<div style="overflow-x:auto">{cycle_svg(anomaly)}</div>' if detail else ""
    sentences = _explain_anomaly(anomaly) if detail > 1 else []
    history, transactions = anomaly.history, anomaly.transactions[:MAX_TRANSACTIONS_SHOWN]
    are_all_drawn = detail > 0 and len(transactions) <= MAX_ROWS
    if history.reading.lines is not None and not are_all_drawn:
        places = (f"{name_of(history, op.index)}: {lines_text(history, op.index)}" for op in transactions)
        sentences.append(f"{'; '.join(places)}.")
    words = "<br>".join(map(escape, sentences))
    return f"<p><b>{escape(anomaly.title)}</b>: {escape(anomaly.meaning)}</p>{picture}<p>{words}</p>"


def anomaly_html(anomaly: Anomaly) -> str:
    """Render an anomaly as HTML for a notebook."""
    return fit(lambda detail: block(_case_html(anomaly, detail)), [2, 1, 0])


def isolation_html(verdict: IsolationVerdict) -> str:
    """Render a verdict as HTML for a notebook: the anomaly that breaks the level, and the summary."""
    summary = "<br>".join(map(escape, _summary(verdict)))

    def build(detail: int) -> str:
        return block(
            f"<p><b>{escape(_headline(verdict))}</b></p>",
            _case_html(verdict.witness, detail) if verdict.witness else "",
            f"<p>{summary}</p>",
            quiet("<code>.anomalies .levels .witness .explain() .plot(name) .to_html(path)</code>"),
        )

    return fit(build, [2, 1, 0])


def isolation_page(verdict: IsolationVerdict) -> str:
    """Render a verdict as a self-contained HTML page, with an example of every anomaly found."""
    red = " class=red" if verdict.valid is False else ""
    parts = [f"<h1{red}>{escape(verdict.words)}</h1><p>{escape(_headline(verdict))}</p>"]
    if verdict.history.source:
        parts.append(f"<p class=q>{escape(verdict.history.source)}</p>")
    parts.append(f"<p>{'<br>'.join(map(escape, _summary(verdict)))}</p>")
    cases = {verdict.witness.name: verdict.witness} if verdict.witness else {}
    for anomaly in (
        cases | {case_name: case for case_name, case in verdict.anomalies.items() if case_name not in cases}
    ).values():
        parts.append(
            f"<h2>{escape(anomaly.name)}</h2>{scrolling(cycle_svg(anomaly))}"
            f"<pre>{escape(anomaly.explain())}</pre>"
        )
    rows = [(name, ANSWERS[kept], escape(_level_definition(name))) for name, kept in verdict.levels.items()]
    marks = ["red" if kept is False else "" for kept in verdict.levels.values()]
    head = ("level", "verdict", "what it asks for")
    parts += ["<h2>Levels</h2>", scrolling(page_table(head, rows, marks, thead=False))]
    return report(verdict.words, PAGE_CSS, "".join(parts))
