"""The two columns of a load test, in a file or a data frame: by their names, else by their positions."""

from __future__ import annotations

import os
import re
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import short, warn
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
VAGUE = r"n|load|size|scale"  # names of the nodes only beside a known throughput
OTHER = re.compile(
    r"\b(latency|time|duration|ms|p\d\d+|errors?|failed|usage|util\w*|elapsed|runtime)\b|%|^sec\w*$"
)
REPEAT = re.compile(r"\b(run|rep|repetition|trial|round|date|day)\b")
INDEX = re.compile(r"|#|index|id|row|run|no|nr|unnamed 0")


def of_tool(source: Any) -> tuple[Array, Array, str, LoadTest | None] | None:
    """As `read`, with the test over time, if a known tool wrote the source."""
    found = recognise.read(source) or _panel(source)
    if found is None:
        return None
    if isinstance(found, Runs):
        sheet = found.sheet
        if found.looped:
            told = f"{sheet.name}: {sheet.kind}, {len(sheet.lines)} runs, nodes from their clients"
            if len(set(sheet.columns[0])) < 3:
                raise ValueError(f"{sheet.name}: append {sheet.kind} for at least three numbers of clients")
            return np.asarray(sheet.columns[0]), np.asarray(sheet.columns[-1]), told, None
        if _has_nodes(sheet.titles):
            return None
        raise ValueError(
            f"{sheet.name}: this summary has no number of users; give Locust's history or JMeter's JTL file"
        )
    test = LoadTest(found)
    rate = test.steps["rate"] * test.steps.get("success_ratio", 1)
    if test.closed:
        nodes, how = test.steps["users"], "The nodes are the users."
        if test.think_time > np.nanmin(test.steps.get(MEAN, np.inf)):
            how += " They mostly think, so the law may take a plateau for a peak; dl.fit models thinking."
    else:
        means = test.steps[MEAN] if MEAN in test.steps else steps.bucket_means(found, test._rows)
        nodes, how = rate * means, "The nodes are the requests in progress: rate times mean latency."
    kept = (nodes > 0) & (rate > 0)
    how += "" if kept.all() else " Steps without a known latency or a success are left out."
    return nodes[kept], rate[kept], " ".join([*test.notes, how]).removeprefix("Read "), test


def _has_nodes(titles: list[str]) -> bool:
    return any(re.search(rf"\b({NODES}|n)\b", _words(title)) for title in titles)


def _panel(source: Any) -> Timeline | None:
    """The export of a dashboard that has no column of nodes."""
    if not isinstance(source, (str, os.PathLike)):
        return None
    with open_text(source, LEGACY) as (stream, _):
        top = with_titles(stream.read(recognise.HEAD), "time")
    is_panel = top and top.cells[0] == "Time" and not _has_nodes(top.cells)
    return monitoring.of_panel(source) if is_panel else None


def read(source: Any, columns: object, where: Mapping[str, object] | None) -> tuple[Array, Array, str]:
    """(nodes, throughput, a line that says what was read)."""
    if not isinstance(columns, (tuple, list)) or len(columns) != 2:
        raise TypeError(f"columns must be a pair such as ('clients', 'throughput'), not {short(columns)}")
    if hasattr(source, "columns") and hasattr(source, "iloc"):
        titles = [str(title) for title in source.columns]
        numeric = [kind.kind in "iuf" for kind in source.dtypes]
        chosen = _chosen("data frame", titles, numeric, columns)
        first, second = ((source.iloc[:, c] if isinstance(c, int) else source[c]).to_numpy() for c in chosen)
        return first, second, _told("data frame", titles, chosen, len(first))
    if not isinstance(source, (str, os.PathLike)):
        raise TypeError("fit_scalability needs two arrays, the path of a CSV file or a DataFrame")
    named = next((column for column in columns if isinstance(column, str)), None)
    name, kind, titles, rows = tables.preview(source, named)
    numeric = [any(_is_amount(row[k]) for row in rows if k < len(row)) for k in range(len(titles))]
    for key in where or {}:
        if (place := position(str(key), titles)) is not None:
            numeric[place] = False
    chosen = _chosen(name, titles, numeric, columns)
    if not where:
        _check_series(name, titles, numeric, rows)
    nodes, throughput = (
        tables.numbers(source, column, where=where, most=ROWS_MAX, positive=True, wide=True)
        for column in (_by_name(one, titles) for one in chosen)
    )
    nodes.sieve.report()
    told = _told(f"{name}: {kind}", titles, chosen, len(nodes.values))
    for role, found in zip(ROLES, (nodes, throughput), strict=True):
        if found.unit:
            told += f"; {role} in {found.unit.text}"
    return nodes.values, throughput.values, told


def _is_amount(cell: str) -> bool:
    """Whether a cell is a plain number or a rate. One such as "30s" is neither nodes nor a throughput."""
    _, unit = number_and_unit(cell) or ("", None)
    return is_number(cell) or (unit is not None and unit.si in ("1/s", "byte/s"))


def _check_series(name: str, titles: list[str], numeric: list[bool], rows: list[list[str]]) -> None:
    """A column of texts that divides the rows into series probably names several systems."""
    for k, title in enumerate(titles):
        if not title or numeric[k] or REPEAT.search(_words(title)):
            continue
        series = [text for text, n in Counter(row[k] for row in rows if row[k:]).items() if text and n > 2]
        if len(series) > 1:
            warn(
                f"{name}: the rows in which {title!r} is {short(series[0])} and {short(series[1])} are "
                "fitted together; if they are different systems, select one with where"
            )


def _by_name(column: str | int, titles: list[str]) -> str | int:
    """The name of a column if it has one of its own: a name also tells the header from the titles above."""
    known = isinstance(column, int) and 0 <= column < len(titles)
    title = titles[int(column)] if known else ""
    return title if title and titles.count(title) == 1 and not any(map(is_number, titles)) else column


def _words(title: str) -> str:
    """ "Requests/sec" as "requests sec", and "numThreads" as "num threads"."""
    return " ".join(re.findall(r"[^\W_]+|%", re.sub(r"(?<=[a-z])(?=[A-Z])", " ", title).casefold()))


def _chosen(name: str, titles: list[str], numeric: list[bool], given: Sequence[Any]) -> list[str | int]:
    """The columns that were given; the others by name, and then the first ones that have numbers."""
    words, chosen = [_words(title) for title in titles], list(given)
    taken = [position(column, titles) if isinstance(column, str) else column for column in given]
    free = [k for k in range(len(titles)) if numeric[k] and k not in taken]
    doubtful = False
    if chosen[1] is None:  # first, because "node throughput" is a throughput
        pattern = f"{THROUGHPUT}|x" if "n" in words else THROUGHPUT  # Gunther's N and X
        if found := _named(words, free, pattern):
            chosen[1], doubtful = found[0], len(found) > 1
            free = [k for k in free if k not in found]
        else:
            doubtful = bool(_named(words, list(range(len(words))), pattern))  # it has no numbers
    if chosen[0] is None:
        found = [k for k in free if re.fullmatch(NODES, words[k])]
        if not found and chosen[1] is not None:
            found = _named(words, free, f"{NODES}|{VAGUE}")
        if found:
            chosen[0], doubtful = found[0], doubtful or len(found) > 1
            free.remove(found[0])
    plain = [k for k in free if not (any(titles) and INDEX.fullmatch(words[k]))]
    free = plain if len(plain) >= chosen.count(None) else free
    for role in (0, 1):
        if chosen[role] is None:
            if not free:
                raise ValueError(
                    f"{name}: no column has the {ROLES[role]}: expected two columns of numbers"
                    + (f" (columns: {', '.join(titles)})" if any(titles) else "")
                )
            doubtful = doubtful or len(free) > chosen.count(None) or bool(OTHER.search(words[free[0]]))
            chosen[role] = free.pop(0)
    if doubtful:
        warn(
            f"{name}: the names of the columns leave a doubt, and the fit takes {_pair(titles, chosen)}; "
            "choose them with columns=, or with --nodes and --throughput"
        )
    return chosen


def _named(words: list[str], free: list[int], pattern: str) -> list[int]:
    """The columns that have such a name, or else have it as a part of theirs."""
    whole = [k for k in free if re.fullmatch(pattern, words[k])]
    part = re.compile(rf"\b(?=\w\w)({pattern})\b")
    return whole or [k for k in free if part.search(words[k]) and not OTHER.search(words[k])]


def _pair(titles: list[str], chosen: Sequence[str | int]) -> str:
    names = (_by_name(column, titles) for column in chosen)
    return " and ".join(f"{role} from column {name!r}" for role, name in zip(ROLES, names, strict=True))


def _told(source: str, titles: list[str], chosen: Sequence[str | int], rows: int) -> str:
    places = [position(column, titles) if isinstance(column, str) else column for column in chosen]
    others = ", ".join(title for k, title in enumerate(titles) if title and k not in places)
    return f"{source}, {rows} rows, {_pair(titles, chosen)}" + (f"; not used: {others}" if others else "")
