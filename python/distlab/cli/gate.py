"""`distlab gate`: run a readiness gate on what-if files, or replay one run from stored evidence.

Exit codes: 0 every line passes, 1 one fails (or a replay differs), 2 a user's mistake, 3 undecided.
"""

from __future__ import annotations

import argparse
import math
import sys
from typing import Any

from distlab._base.checks import text_table
from distlab.cli import options, own_model
from distlab.cli.terminal import FORMATS, PROG, Mistake, Parser, reserve_outputs, write_json, write_rows
from distlab.cli.whatif import _variants


def command(argv: list[str]) -> int:
    """Run the gate, print it, and write the files."""
    parser = _parser()
    args = parser.parse_args(argv)
    if args.list:
        return _list_standard_lines(args.format)
    if not args.parts:
        raise Mistake("name a what-if file, such as shop.toml; --list shows the standard lines")
    if args.replay is not None:
        others = vars(args).keys() - {"parts", "replay", "design"}
        if len(args.parts) > 1 or any(getattr(args, name) != parser.get_default(name) for name in others):
            raise Mistake("--replay takes one file that --evidence has written, and no option but --design")
        return _replay(args.parts[0], args.replay, args.design)
    files = {".html": args.html, ".json": args.evidence}
    for ending, path in files.items():
        if path is not None and not path.lower().endswith(ending):
            raise Mistake(f"{path}: expected a file name that ends in {ending}")
    reserve_outputs(args)
    if any(map(own_model.is_reference, args.parts)):
        from distlab._gate.system import NO_CODE

        raise Mistake(NO_CODE)
    from distlab._gate.gate import readiness_gate

    variants = _variants(args)
    if variants and len(args.parts) > 1:
        raise Mistake("--set and --variant take one part; with several, write the variants into the files")
    gate = readiness_gate(
        args.parts if len(args.parts) > 1 else args.parts[0], variants, **_gate_keywords(args)
    )
    if args.format == "table":
        print(gate.summary(timed=False))
    elif args.format == "json":
        write_json(gate.record())
    else:
        rows = gate.table()
        write_rows(args.format, list(rows[0]), [list(row.values()) for row in rows])
    if gate.advice():
        print(gate.advice(), file=sys.stderr)
    for path in filter(None, files.values()):
        gate.save(path)
    return gate.exit_code


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} gate",
        usage="%(prog)s PART.toml [PART.toml ...] [options]\n       %(prog)s EVIDENCE.json --replay LINE",
        description="Is the system ready? Injects the fault of each line of a checklist and judges the "
        "result against its bound.",
        epilog="Exit code 0: every line passes in every design, 1: one fails, 3: undecided, 2: a mistake.",
    )
    add = parser.add_argument
    add("parts", nargs="*", metavar="PART.toml", help="a what-if file or a setup for each part of the system")
    add("--list", action="store_true", help="show the standard lines")
    add("--set", action="append", default=[], metavar="NAME=VALUE", help="a variant, as in whatif")
    add("--variant", action="append", default=[], metavar="TEXT", help="one more variant, as in whatif")
    add("--design", action="append", default=[], metavar="NAME", help="run only this: base, or a variant")
    add("--bound", action="append", default=[], metavar="TEXT", help="such as 'recovery: recovery_time < 9s'")
    add("--only", metavar="A,B", help="run only these lines")
    add("--skip", metavar="A,B", help="leave these lines out")
    add(
        "--fail-on",
        choices=("minor", "major", "blocker"),
        default="minor",
        help="lowest severity that counts for the exit code (default minor)",
    )
    add("--reps", metavar="N", help="runs of each injection (default: those of the first file, else 10)")
    add("--seed", metavar="N", help="root of all randomness (default: that of the first file, else 1)")
    add("--confidence", metavar="P", help="level of intervals (default 0.95)")
    add("--threads", metavar="N", help="threads (default: every core)")
    add("--format", choices=FORMATS, default="table", help="how to print (default table)")
    add("--html", metavar="OUT.html", help="write a page that works offline")
    add("--evidence", metavar="OUT.json", help="write the setup, key and value of every run")
    add("--replay", metavar="LINE", help="repeat the worst run of a line from stored evidence")
    add("--progress", action="store_true", help="show a progress bar")
    return parser


def _gate_keywords(args: argparse.Namespace) -> dict[str, Any]:
    keywords: dict[str, Any] = {"fail_on": args.fail_on, "designs": args.design or None, "bounds": {}}
    keywords["progress"] = args.progress or None
    keywords |= options.numbers(args, "reps", "seed", "threads", "confidence")
    for name in ("only", "skip"):
        if (text := getattr(args, name)) is not None:
            keywords[name] = [line.strip() for line in text.split(",")]
    for text in args.bound:
        line, colon, bound = text.partition(":")
        if not colon:
            raise Mistake(f"--bound {text}: write 'LINE: METRIC < LIMIT'")
        keywords["bounds"].setdefault(line.strip(), []).append(bound)
    return keywords


def _list_standard_lines(form: str) -> int:
    from distlab._gate.lines import STANDARD

    head = ["line", "model", "severity", "injection", "bound"]
    rows = [
        [line.name, line.where, line.severity, line.injection, ", ".join(line.bounds)] for line in STANDARD
    ]
    write_rows(form, head, rows)
    return 0


def _replay(path: str, line: str, designs: list[str]) -> int:
    """Replay a checklist line's worst run, and print its stored and new value. Return 1 if they differ."""
    from distlab._base import units
    from distlab._gate.page import SETUP_SHOWN
    from distlab._gate.report import ReadinessGate

    if len(designs) > 1:
        raise Mistake("--replay repeats one run: name one --design")
    gate, design = ReadinessGate.load(path), designs[0] if designs else None
    worst, replayed = gate.result(line, design).worst, gate.replay(line, design)
    stored, value = worst.values[worst.keys.index(worst.key)], float(replayed[worst.column])
    is_same = stored == value or (math.isnan(stored) and math.isnan(value))
    value_texts = [
        units.value_text(number, replayed.model.column(worst.column)) for number in (stored, value)
    ]
    text = worst.setup
    if len(text) > SETUP_SHOWN:
        text = f"{text[:200]} ... ({len(text)} characters)\nsetting: {worst.setting}\nfault: {worst.fault}"
    print(f"setup: {text}\nkey: {worst.key}")
    row = (worst.bound, *value_texts, "same" if is_same else "differs")
    print(text_table([row], ("bound", "stored", "replayed", "result")))
    return 0 if is_same else 1
