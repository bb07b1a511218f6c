"""`distlab whatif`: a base and changed variants, with paired intervals, asserts and a page.

Exit codes: 0 every assert holds (or none was made), 1 one fails, 2 a user's mistake, 3 undecided: more or
longer runs are needed, or a part of the data was not used.
"""

from __future__ import annotations

import argparse
import itertools
import sys
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from distlab._base.checks import pieces
from distlab._outputs.warned import make_records
from distlab.cli import options, own_model
from distlab.cli.terminal import (
    FORMATS,
    PROG,
    Mistake,
    Parser,
    command_line,
    reserve_outputs,
    write_json,
    write_rows,
)

if TYPE_CHECKING:
    from distlab._studies.whatif.rule import Reason
    from distlab._studies.whatif.study import WhatIf


def command(argv: list[str]) -> int:
    """Read the base, run it beside its variants, print, write the page."""
    args = _parser().parse_args(argv)
    reserve_outputs(args)
    from distlab._studies.whatif.base_file import Base
    from distlab._studies.whatif.study import whatif

    base = Base(args.base, own_model.load(args.model).code if args.model else None)
    given = _variants(args)
    call = common_arguments(args)
    if args.metrics:
        call["metrics"] = [n.strip() for n in args.metrics.split(",")]
    result = whatif(base, given, **call)
    for text in base.read:
        print(text, file=sys.stderr)
    if base.doubts and result.verdicts:
        print(f"the asserts are undecided because of this: {'; '.join(base.doubts)}", file=sys.stderr)
    _show(result, args.format)
    tell_times(result.reasons)
    if args.html:
        result.save(args.html, recipe(argv))
    return int(result.exit_code)


def tell_times(reasons: Iterable[Reason]) -> None:
    """Say on stderr how long the advice takes, so that stdout is the same in every call."""
    for text in dict.fromkeys(reason.cost for reason in reasons if reason.cost):
        print(text, file=sys.stderr)


def common_arguments(args: argparse.Namespace) -> dict[str, Any]:
    """The arguments of the Python call that come from `add_common_options`."""
    call = options.numbers(args, "reps", "seed", "threads", "confidence")
    return call | {"asserts": args.asserts, "progress": args.progress or None}


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} whatif",
        usage="%(prog)s BASE.toml [--set name=value ...] [--variant 'name=value, ...'] [options]\n"
        "       %(prog)s --kafka server.properties producer.properties ... (see --kafka --help)",
        description="What changes if? Runs the base and each variant with common random numbers and prints "
        "the paired differences.",
        epilog="All --set make one variant; a name that is set twice makes one variant for each value. Each "
        "--variant\nmakes one more, under its own name if you write 'name: a=1, b=2'. Without either the "
        "variants of the file\nare run. In a graph of services, db.workers=8 changes one service, and "
        "db.latency_p99 is a metric.\n\nAsserts: 'latency_p99 < 200ms', 'latency_p99 <= 1.05 * base', "
        "'wait < base - 1ms', 'name: loss < 1%'.\n"
        "Exit code 0: all hold, 1: one fails, 3: undecided, 2: a mistake.",
    )
    parser.add_argument("base", metavar="BASE.toml", help="model, parameters, data, seed and repetitions")
    parser.add_argument("--model", metavar="FILE.py:NAME", help="a function or cluster as the file's model")
    parser.add_argument("--metrics", metavar="A,B", help="columns of the table (default: the main ones)")
    add_common_options(parser, reps="those of the file, else 20", seed="that of the file, else 1")
    return parser


def add_common_options(parser: Parser, reps: str, seed: str) -> None:
    """The options of every what-if; `reps` and `seed` describe their defaults."""
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help="change a parameter")
    parser.add_argument("--variant", action="append", default=[], metavar="TEXT", help="one more variant")
    parser.add_argument(
        "--assert", dest="asserts", action="append", default=[], metavar="TEXT", help="ask; may be repeated"
    )
    parser.add_argument("--reps", metavar="N", help=f"repetitions (default: {reps})")
    parser.add_argument("--seed", metavar="N", help=f"root of all randomness (default: {seed})")
    parser.add_argument("--confidence", metavar="P", help="level of intervals (default 0.95)")
    parser.add_argument("--threads", metavar="N", help="threads (default: every core)")
    parser.add_argument("--format", choices=FORMATS, default="table", help="how to print (default table)")
    parser.add_argument("--html", metavar="OUT.html", help="write a page that works offline")
    parser.add_argument("--progress", action="store_true", help="show a progress bar")


def _variants(args: argparse.Namespace) -> dict[str, dict[str, str]] | None:
    """{label: parameters} of --set and --variant; None: those of the file."""
    if not args.set and not args.variant:
        return None
    out: dict[str, dict[str, str]] = {}
    alternatives: dict[str, list[str]] = {}
    for text in args.set:
        name, value = _pair("--set", text)
        alternatives.setdefault(name, []).append(value)
    if alternatives:
        for values in itertools.product(*alternatives.values()):
            _add(out, None, dict(zip(alternatives, values, strict=True)))
    for text in args.variant:
        label, colon, rest = text.partition(":")
        named = bool(colon) and "=" not in label
        pairs = [_pair("--variant", part) for part in pieces(rest if named else text, ",") if part]
        changes = dict(pairs)
        if len(changes) < len(pairs):
            raise Mistake(f"--variant {text}: a parameter is set twice")
        _add(out, label.strip() if named else None, changes)
    return out


def _pair(option: str, text: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not equals or not name.strip() or not value.strip():
        raise Mistake(f"{option} {text}: write name=value")
    service, dot, name = name.strip().rpartition(".")
    return service + dot + name.replace("-", "_"), value.strip()


def _add(out: dict[str, dict[str, str]], label: str | None, changes: dict[str, str]) -> None:
    label = label or ", ".join(f"{k}={v}" for k, v in changes.items())
    if label in out:
        raise Mistake(f"two variants are called {label!r}")
    out[label] = changes


def _show(result: WhatIf, form: str) -> None:
    if form == "table":
        # Warnings went to stderr when they were made; the table need not repeat them.
        print(result.summary(notes=False))
        return
    rows = result.table()
    if form == "csv":
        write_rows(form, list(rows[0]), [list(row.values()) for row in rows])
        return
    write_json(
        {
            "model": result.model.name,
            "reps": result.sweep.reps,
            "confidence": result.confidence,
            "provenance": dict(result.sweep.provenance),
            "rows": rows,
            "asserts": result._records(),
            "verdict": result.verdict if result.verdicts else None,
            "warnings": result.warnings,
            "notices": make_records(result.notices),
        }
    )


def recipe(argv: list[str]) -> str:
    """The command as one line for a shell."""
    return command_line("whatif", *argv)
