"""`distlab optimise`: the cheapest settings that meet goals, or the trade-off between two costs."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Mapping
from typing import Any

from distlab._diagnostics.studies import add_warnings
from distlab._inputs.of_preset import treating_as_untouched
from distlab.cli import options, study
from distlab.cli.terminal import (
    EXIT_BROKEN,
    EXIT_DONE,
    EXIT_UNKNOWN,
    PROG,
    Mistake,
    command_line,
    write_json,
    write_rows,
)
from distlab.cli.values import without_preset

DESCRIPTION = """\
Find the cheapest settings that meet goals, and confirm them on seeds that the search has not seen.
With --against, find the Pareto front of two costs.

exit code: 0 the goals hold, 1 no setting that was tried meets them, 3 undecided: the estimates meet
them, but a limit lies inside its interval (of a front: at every point)"""
EXAMPLE = (
    "services.graph arrival_rate=400 --vary replicas=1:8 --vary workers=1:16 "
    '--cost "replicas * (4 + workers)" --goal "latency_p99 < 80ms" --goal "success_ratio > 99%"'
)


def _add_options(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--cost", metavar="FORMULA", help="what to minimise: a formula of settings and results"
    )
    group.add_argument(
        "--goal", action="append", metavar="TEXT", help='such as "latency_p99 < 200ms"; repeat it for each'
    )
    group.add_argument(
        "--against",
        metavar="FORMULA",
        help="a second cost, such as latency_p99; --against=-goodput maximises",
    )
    group.add_argument("--runs-max", metavar="N", help="the largest number of runs, with the confirmation")


COMMAND = study.Command("optimise", DESCRIPTION, EXAMPLE, _add_options)


def command(argv: list[str]) -> int:
    """Search for the cheapest settings, and print and plot the result."""
    call = study.parse(COMMAND, argv)
    args = call.args
    if args.cost is None:
        raise Mistake(f"optimise needs --cost, for example: {PROG} optimise {COMMAND.example}")
    from distlab._studies.optimise.study import optimise

    runs = None if args.runs_max is None else options.integer("runs-max", args.runs_max)
    with treating_as_untouched(args.of_preset):
        result: Any = optimise(
            call.model,
            vary=call.vary,
            cost=args.cost,
            goals=args.goal,
            against=args.against,
            runs_max=runs,
            **call.keywords,
        )
    add_warnings(result, call.input_warnings)
    answers = list(result) if args.against is not None else ([result] if result.found else [])
    lines = [run_line(call, answer.settings) for answer in answers]
    try:
        # Plot before printing, because a closed pipe, as with `| head`, can end the command at any line.
        if args.plot:
            result.plot().save(args.plot)
    finally:  # a full disk does not cost the answer too
        if args.format == "json":
            commands = lines if args.against is not None else next(iter(lines), None)
            write_json(result.as_dict() | {"run": commands})
        else:
            _print_result(result, args, lines)
    return EXIT_BROKEN if not result.found else EXIT_DONE if result.confirmed else EXIT_UNKNOWN


def _print_result(result: Any, args: argparse.Namespace, lines: list[str]) -> None:
    """Print the result and the command that runs it. With CSV output, the prose goes to stderr."""
    rows = result.records() if args.format == "csv" else []
    if rows:
        head = list(dict.fromkeys(name for row in rows for name in row))
        write_rows("csv", head, [[row.get(name) for name in head] for row in rows])
    out = sys.stderr if args.format == "csv" else sys.stdout
    print(*(result.notes if rows else [result]), sep="\n", file=out)
    if lines:
        print(f"\nTo run {'it' if args.against is None else 'point 0'}:\n{lines[0]}", file=out)


def run_line(call: study.Call, settings: Mapping[str, Any]) -> str:
    """The `distlab run` command of an answer. Parameters that do not vary are written as they were given."""
    texts = without_preset(options.given_texts(call.model, call.args)[1], call.vary, call.args)
    # The answer lacks the settings of mechanisms that only other points have.
    texts = {name: text for name, text in texts.items() if name in settings or name not in call.keywords}
    for name, value in settings.items():
        has_varied_argument = any(varied.startswith(f"{name}.") for varied in call.vary) and isinstance(
            value, str
        )
        if name not in texts or has_varied_argument:
            texts[name] = str(value).lower() if value is None or isinstance(value, bool) else str(value)
    return command_line(
        "run", call.model.reference or call.model.name, *(f"{name}={text}" for name, text in texts.items())
    )
