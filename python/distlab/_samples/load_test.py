"""Read the node count and throughput of a load test from a file or data frame.

The two columns are chosen by their names, or else by their positions.
"""

from __future__ import annotations

import os
import re
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._base.files import LEGACY, open_text
from distlab._readers import tables
from distlab._readers.amounts import number_and_unit
from distlab._readers.decimals import is_number
from distlab._readers.header import position, with_titles
from distlab._samples.load_tools import monitoring, recognise, steps
from distlab._samples.load_tools.reports import Runs
from distlab._samples.load_tools.result import LoadTest
from distlab._samples.load_tools.timeline import MEAN, Timeline

ROWS_MAX = 1_000_000
ROLES = ("nodes", "throughput")
NODES = (
    r"concurrency|conns|vus?|(node|pod|replica|instance|server|processor|cpu|core|worker|thread|client|user"
    r"|connection)s?"
)
THROUGHPUT = (
    r"throughput|tput|goodput|[rqt]ps|iops|(ops|reqs?|requests?|transactions|queries|msgs?|messages)"
    r"( per)? (s|secs?|second)"
)
VAGUE_NODE_NAMES = r"n|load|size|scale"  # accepted only once the throughput column is known
OTHER_METRIC = re.compile(
    r"\b(latency|time|duration|ms|p\d\d+|errors?|failed|usage|util\w*|elapsed|runtime)\b|%|^sec\w*$"
)
REPEAT = re.compile(r"\b(run|rep|repetition|trial|round|date|day)\b")
INDEX = re.compile(r"|#|index|id|row|run|no|nr|unnamed 0")


def of_tool(source: Any) -> tuple[Array, Array, str, LoadTest | None] | None:
    """Read a known load tool's output as (nodes, throughput, summary, LoadTest or None), or return None."""
    parsed = recognise.read(source) or _read_dashboard_export(source)
    if parsed is None:
        return None
    if isinstance(parsed, Runs):
        sheet = parsed.sheet
        if parsed.looped:
            summary = f"{sheet.name}: {sheet.kind}, {len(sheet.lines)} runs, nodes from their clients"
            if len(set(sheet.columns[0])) < 3:
                raise ValueError(f"{sheet.name}: append {sheet.kind} for at least three numbers of clients")
            return np.asarray(sheet.columns[0]), np.asarray(sheet.columns[-1]), summary, None
        if _has_nodes(sheet.titles):
            return None
        raise ValueError(
            f"{sheet.name}: this summary has no number of users; give Locust's history or JMeter's JTL file"
        )
    test = LoadTest(parsed)
    rate = test.steps["rate"] * test.steps.get("success_ratio", 1)
    if test.closed:
        nodes, explanation = test.steps["users"], "The nodes are the users."
        if test.think_time > np.nanmin(test.steps.get(MEAN, np.inf)):
            explanation += (
                " They mostly think, so the law may take a plateau for a peak; dl.fit models thinking."
            )
    else:
        means = test.steps[MEAN] if MEAN in test.steps else steps.bucket_means(parsed, test._rows)
        nodes, explanation = rate * means, "The nodes are the requests in progress: rate times mean latency."
    is_usable = (nodes > 0) & (rate > 0)
    explanation += "" if is_usable.all() else " Steps without a known latency or a success are left out."
    return nodes[is_usable], rate[is_usable], " ".join([*test.notes, explanation]).removeprefix("Read "), test


def _has_nodes(titles: list[str]) -> bool:
    return any(re.search(rf"\b({NODES}|n)\b", _title_words(title)) for title in titles)


def _read_dashboard_export(source: Any) -> Timeline | None:
    """Read a dashboard's CSV export that has no column of nodes; return None for any other source."""
    if not isinstance(source, (str, os.PathLike)):
        return None
    with open_text(source, LEGACY) as (stream, _):
        top = with_titles(stream.read(recognise.HEAD_CHARACTERS), "time")
    is_panel = top and top.cells[0] == "Time" and not _has_nodes(top.cells)
    return monitoring.of_panel(source) if is_panel else None


def read(source: Any, columns: object, where: Mapping[str, object] | None) -> tuple[Array, Array, str]:
    """Return the nodes, the throughput, and a line that says what was read."""
    if not isinstance(columns, (tuple, list)) or len(columns) != 2:
        raise TypeError(f"columns must be a pair such as ('clients', 'throughput'), not {short(columns)}")
    if hasattr(source, "columns") and hasattr(source, "iloc"):
        titles = [str(title) for title in source.columns]
        numeric = [kind.kind in "iuf" for kind in source.dtypes]
        chosen = _choose_columns("data frame", titles, numeric, columns)
        node_values, throughput_values = (
            (source.iloc[:, selected] if isinstance(selected, int) else source[selected]).to_numpy()
            for selected in chosen
        )
        return (
            node_values,
            throughput_values,
            _describe_source("data frame", titles, chosen, len(node_values)),
        )
    if not isinstance(source, (str, os.PathLike)):
        raise TypeError("fit_scalability needs two arrays, the path of a CSV file or a DataFrame")
    named = next((column for column in columns if isinstance(column, str)), None)
    name, kind, titles, rows = tables.preview(source, named)
    numeric = [any(_is_amount(row[k]) for row in rows if k < len(row)) for k in range(len(titles))]
    for key in where or {}:
        if (place := position(str(key), titles)) is not None:
            numeric[place] = False
    chosen = _choose_columns(name, titles, numeric, columns)
    if not where:
        _refuse_mixed_series(name, titles, numeric, rows)
    nodes, throughput = (
        tables.numbers(source, column, where=where, most=ROWS_MAX, positive=True, wide=True)
        for column in (_unique_title_or_index(choice, titles) for choice in chosen)
    )
    nodes.sieve.report()
    summary = _describe_source(f"{name}: {kind}", titles, chosen, len(nodes.values))
    for role, parsed in zip(ROLES, (nodes, throughput), strict=True):
        if parsed.unit:
            summary += f"; {role} in {parsed.unit.text}"
    return nodes.values, throughput.values, "; ".join([summary, *nodes.sieve.list_notes()])


def _is_amount(cell: str) -> bool:
    """Return whether a cell is a plain number or a rate, and so could be a node count or a throughput."""
    _, unit = number_and_unit(cell) or ("", None)
    return is_number(cell) or (unit is not None and unit.si in ("1/s", "byte/s"))


def _refuse_mixed_series(name: str, titles: list[str], numeric: list[bool], rows: list[list[str]]) -> None:
    """Raise if a text column divides the rows into series, which probably belong to different systems."""
    for k, title in enumerate(titles):
        if not title or numeric[k] or REPEAT.search(_title_words(title)):
            continue
        series = [
            text for text, count in Counter(row[k] for row in rows if row[k:]).items() if text and count > 2
        ]
        if len(series) > 1:
            raise ValueError(
                f"{name}: the rows in which {title!r} is {short(series[0])} and {short(series[1])} may be "
                f"different systems; select one with where, or all of them with where={{{title!r}: {series}}}"
            )


def _unique_title_or_index(column: str | int, titles: list[str]) -> str | int:
    """Return a column's title if it is unique, else `column`. A title also helps to locate the header."""
    is_index = isinstance(column, int) and 0 <= column < len(titles)
    title = titles[int(column)] if is_index else ""
    return title if title and titles.count(title) == 1 and not any(map(is_number, titles)) else column


def _title_words(title: str) -> str:
    """Lower-case a title and split its words: "Requests/sec" as "requests sec", "numVus" as "num vus"."""
    return " ".join(re.findall(r"[^\W_]+|%", re.sub(r"(?<=[a-z])(?=[A-Z])", " ", title).casefold()))


def _choose_columns(
    name: str, titles: list[str], numeric: list[bool], requested: Sequence[Any]
) -> list[str | int]:
    """Choose the two columns: as requested, else by name, else the only numeric ones. Raise if ambiguous."""
    words, chosen = [_title_words(title) for title in titles], list(requested)
    requested_indices = [
        position(column, titles) if isinstance(column, str) else column for column in requested
    ]
    free_columns = [k for k in range(len(titles)) if numeric[k] and k not in requested_indices]
    is_ambiguous = False
    # The throughput is chosen first, so that "node throughput" is not taken for the nodes.
    if chosen[1] is None:
        # In Gunther's notation, N is the number of nodes and X is the throughput.
        pattern = f"{THROUGHPUT}|x" if "n" in words else THROUGHPUT
        if matches := _matching_columns(words, free_columns, pattern):
            chosen[1], is_ambiguous = matches[0], len(matches) > 1
            free_columns = [k for k in free_columns if k not in matches]
        else:
            is_ambiguous = bool(
                _matching_columns(words, list(range(len(words))), pattern)
            )  # ambiguous if a title matches, but its column is not numeric or is already taken
    if chosen[0] is None:
        matches = [k for k in free_columns if re.fullmatch(NODES, words[k])]
        if not matches and chosen[1] is not None:
            matches = _matching_columns(words, free_columns, f"{NODES}|{VAGUE_NODE_NAMES}")
        if matches:
            chosen[0], is_ambiguous = matches[0], is_ambiguous or len(matches) > 1
            free_columns.remove(matches[0])
    non_index = [k for k in free_columns if not (any(titles) and INDEX.fullmatch(words[k]))]
    free_columns = non_index if len(non_index) >= chosen.count(None) else free_columns
    for role in (0, 1):
        if chosen[role] is None:
            if not free_columns:
                raise ValueError(
                    f"{name}: no column has the {ROLES[role]}: expected two columns of numbers"
                    + (f" (columns: {', '.join(titles)})" if any(titles) else "")
                )
            is_ambiguous = (
                is_ambiguous
                or len(free_columns) > chosen.count(None)
                or bool(OTHER_METRIC.search(words[free_columns[0]]))
            )
            chosen[role] = free_columns.pop(0)
    if is_ambiguous:
        raise ValueError(
            f"{name}: the names of the columns leave a doubt; the likeliest are "
            f"{_describe_columns(titles, chosen)}; "
            "choose them with columns=, or with --nodes and --throughput"
        )
    return chosen


def _matching_columns(words: list[str], free: list[int], pattern: str) -> list[int]:
    """Return the free columns whose whole title matches the pattern, or else those that contain a match."""
    exact_matches = [k for k in free if re.fullmatch(pattern, words[k])]
    part = re.compile(rf"\b(?=\w\w)({pattern})\b")
    return exact_matches or [k for k in free if part.search(words[k]) and not OTHER_METRIC.search(words[k])]


def _describe_columns(titles: list[str], chosen: Sequence[str | int]) -> str:
    names = (_unique_title_or_index(column, titles) for column in chosen)
    return " and ".join(f"{role} from column {name!r}" for role, name in zip(ROLES, names, strict=True))


def _describe_source(source: str, titles: list[str], chosen: Sequence[str | int], rows: int) -> str:
    places = [position(column, titles) if isinstance(column, str) else column for column in chosen]
    others = ", ".join(title for k, title in enumerate(titles) if title and k not in places)
    return f"{source}, {rows} rows, {_describe_columns(titles, chosen)}" + (
        f"; not used: {others}" if others else ""
    )
