"""`distlab solve`: at which value of a parameter does a model reach a target?"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from distlab import _core
from distlab._base import notices
from distlab._diagnostics.studies import add_warnings
from distlab._inputs.of_preset import treating_as_untouched
from distlab._outputs.warned import make_records
from distlab._studies.solve import report
from distlab._studies.solve.solution import solve
from distlab.cli import options
from distlab.cli.terminal import EXIT_DONE, FORMATS, PROG, Mistake, Parser, write_json
from distlab.cli.values import _name, without_preset

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._studies.solve.solution import Solution

EXAMPLE = f"{PROG} solve queueing.station arrival_rate=900 --vary servers=1:100 --target latency_p99=20ms"
TARGET_HELP = "column and the value it should reach; with < <= > or >= instead of =, the answer meets it"
GOAL_HELP = 'a further condition, such as "success_ratio >= 99%%"; repeat it for each'


def command(argv: list[str]) -> int:
    """Parse the options and print the answer."""
    model, args = options.parse("solve", EXAMPLE, _parser, argv)
    vary, (low, high) = _parse_vary(args.vary)
    column, target = _parse_target(args.target)
    model, texts = options.given_texts(model, args)
    options.check_files(args)
    with notices.recording() as input_warnings:
        values = options.parameters(model, without_preset(texts, {vary: (low, high)}, args))
    run_options = options.of_runs(args, "reps")
    with treating_as_untouched(args.of_preset):
        solution = solve(
            model,
            vary=vary,
            between=(low, high),
            column=column,
            target=target,
            goals=args.goal,
            **run_options,
            **values,
        )
    add_warnings(solution, input_warnings)
    try:
        if args.plot:
            solution.plot().save(args.plot)
    finally:  # a full disk does not cost the answer too
        if args.format == "json":
            write_json(_json_document(solution))
        else:
            print(solution)
    return EXIT_DONE


def _json_document(solution: Solution) -> dict[str, object]:
    document = {
        "model": solution.model.name,
        "vary": solution.vary,
        "value": solution.value,
        "column": solution.column,
    }
    document |= {"target": solution.target, "reached": solution.reached}
    document |= dict(zip(("low", "high"), solution.interval, strict=True))
    document |= {
        "confirmed": solution.confirmed,
        "notes": solution.notes,
        "warnings": make_records(solution.warnings),
    }
    if solution.goals:
        document["goals"] = [finding._asdict() for finding in report.findings(solution)]
    if solution.latency:
        document |= {"failed_share": solution.failed_share, "remark": report.remark(solution) or None}
    return document


def _parser(model: Model | None) -> Parser:
    parser = Parser(
        prog=f"{PROG} solve {model.name if model else 'MODEL'}",
        usage="%(prog)s [name=value ...] --vary NAME=LOW:HIGH --target COLUMN=VALUE [options]",
        description="Find the value of a parameter at which a column reaches a target.",
        epilog=f"example:\n  {EXAMPLE}",
    )
    parser.add_argument("pairs", nargs="*", metavar="name=value", help="parameters that stay as they are")
    call = parser.add_argument_group("the question")
    call.add_argument("--vary", metavar="NAME=LOW:HIGH", help="parameter to find, and where to look")
    call.add_argument("--target", metavar="COLUMN=VALUE", help=TARGET_HELP)
    call.add_argument("--goal", action="append", metavar="GOAL", help=GOAL_HELP)
    options.add_preset(call, model)
    call.add_argument("--reps", metavar="N", help="repetitions to begin with (default 10)")
    options.add(call, "seed", "threads", "executor", "checkpoint", "progress", "plot")
    call.add_argument("--format", choices=FORMATS[::2], default="table", help="how to print (default table)")
    if model:
        options.add_parameters(parser, model, "run")
    return parser


def _pair(option: str, text: str | None, example: str) -> tuple[str, str]:
    name, equals, value = (text or "").partition("=")
    if not equals or not name or not value:
        raise Mistake(f"solve needs --{option}, for example --{option} {example}")
    return _name(name), value.strip()


def _parse_target(text: str | None) -> tuple[str, str]:
    signed = re.fullmatch(r"([^<>=]+)([<>].+)", text or "")
    return (_name(signed[1].strip()), signed[2]) if signed else _pair("target", text, "latency_p99=20ms")


def _parse_vary(text: str | None) -> tuple[str, tuple[float | str, float | str]]:
    name, span = _pair("vary", text, "servers=1:100")
    low, colon, high = span.partition(":")
    if not colon or not low.strip() or not high.strip():
        raise Mistake(f"--vary {text}: give a range, such as {name}=1:100")
    return name, (_number(low), _number(high))


def _number(text: str) -> float | str:
    try:
        return int(text)
    except ValueError:
        return _core.quantity(text.strip(), None) if text.strip()[-1:].isdigit() else text.strip()
