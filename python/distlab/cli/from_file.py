"""Parameters whose values are read from files.

Examples: `service=@latency.csv:elapsed:ms`, `arrival_times=@access.log`, and a table, `cluster=@nodes.csv`.
"""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

from distlab._base import units
from distlab._base.checks import pieces
from distlab._inputs import milliseconds
from distlab._inputs.table import table, table_of_text
from distlab.cli.terminal import Mistake

if TYPE_CHECKING:
    from distlab._inputs.distribution import Distribution
    from distlab._inputs.model import Model

FILE_PREFIX = "@"


def taken(model: Model, given: dict[str, str]) -> tuple[dict[str, str], dict[str, Any]]:
    """Read the parameters written as @FILE, and report each source on stderr.

    Returns the texts of the other parameters, and the values that were read.
    """
    marked = {name: text for name, text in given.items() if text.startswith(FILE_PREFIX)}
    files = {n: t for n, t in marked.items() if model.field(n).type != "phrase"}  # free text stays text
    values: dict[str, Any] = {}
    for name in (name for name in given if name not in marked):
        _check_durations(model, name, given[name])
    for name, text in files.items():
        kind = model.field(name).type
        if name == "arrival_times":
            from distlab._samples.arrivals import arrivals

            path, column, unit = _parse_file_reference(name, text)
            values = arrivals(path, column, unit=unit) | values
            print(f"{name}: read {values[name].source}", file=sys.stderr)
        elif kind == "distribution":
            values[name] = _read_distribution(name, *_parse_file_reference(name, text))
        elif kind == "table":
            values[name] = table(Path(text[len(FILE_PREFIX) :]))
            print(f"{name}: read {values[name].source}", file=sys.stderr)
        else:
            raise Mistake(
                f"{name}={text}: only distributions and arrival_times, and whole tables, are read from files"
            )
    return {n: t for n, t in given.items() if n not in files}, values


def _check_durations(model: Model, name: str, text: str) -> None:
    """Refuse a value in the text of a parameter that looks like milliseconds."""
    field = model.field(name)
    if field.type == "table":
        try:
            rows = table_of_text(text)
        except ValueError:  # JSON, "none", or a mistake that is reported later
            return
        milliseconds.check(name, field, rows)
        return
    values = pieces(text, ",") if "(" in text or ":" not in text else text.split(":")[:-1]
    milliseconds.check(name, field, next((v for v in values if milliseconds.looks_like(field, v)), None))


def _parse_file_reference(name: str, text: str) -> tuple[str, str | int | None, str | None]:
    """File, column and unit of "@FILE:COLUMN:UNIT"."""
    # The colon of a Windows drive, as in C:, is not a separator.
    drive, after = os.path.splitdrive(text[len(FILE_PREFIX) :])
    path, *rest = after.split(":")
    path = drive + path
    if len(rest) > 2 or not os.path.isfile(path):
        wanted = f"{name}=@FILE, @FILE:COLUMN or @FILE:COLUMN:UNIT"
        raise Mistake(f"{name}={text}: there is no file {path} (expected {wanted})")
    column = rest[0] if rest else None
    unit = rest[1] if len(rest) > 1 else None
    return path, int(column) if column and column.isdigit() else column, unit


def _read_distribution(name: str, path: str, column: str | int | None, unit: str | None) -> Distribution:
    from distlab._readers.tables import has_unit
    from distlab._samples.empirical import empirical

    if column is None:
        raise Mistake(f"{name}=@{path}: name the column, for example {name}=@{path}:elapsed:ms")
    ending = str(column).rstrip(")]").replace("(", "_").replace("[", "_").rpartition("_")[2].strip()
    unit = unit or (ending if ending in units.TIME_UNITS else None)
    if unit is None and not has_unit(path, column):
        raise Mistake(
            f"{name}=@{path}:{column}: say the unit of the column, for example {name}=@{path}:{column}:ms"
        )
    distribution = empirical.from_csv(path, column, unit=unit)
    if distribution.source is not None:
        description = ", ".join(
            [distribution.source.origin, distribution.source.values, *distribution.source.notes]
        )
        print(f"{name}: read {description}", file=sys.stderr)
    return distribution
