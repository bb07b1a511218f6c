"""`distlab sensitivity`: which of many settings matter, and where a goal fails."""

from __future__ import annotations

import argparse
import sys
from typing import TYPE_CHECKING, Any

from distlab._diagnostics.studies import add_warnings
from distlab._inputs.of_preset import treating_as_untouched
from distlab._outputs.warned import make_records
from distlab.cli import options, study
from distlab.cli.terminal import EXIT_DONE, write_json, write_rows

if TYPE_CHECKING:
    from distlab._studies.sensitivity.result import Sensitivity


def _add_options(group: argparse._ArgumentGroup) -> None:
    group.add_argument("--column", metavar="NAME", help="the result to explain (default: the main column)")
    group.add_argument(
        "--goal",
        action="append",
        metavar="TEXT",
        help='also say where a goal such as "latency_p99 < 1s" fails',
    )
    group.add_argument(
        "--points", metavar="N", help="more points give narrower intervals (default 128 to 1024)"
    )
    group.add_argument(
        "--scale", choices=("values", "log", "ranks"), help="what the variance is taken of (default: chosen)"
    )


COMMAND = study.Command(
    "sensitivity",
    "Rank settings by their share of the variance of a result, with intervals, interactions and noise.",
    "services.graph --vary workers,queue,timeout --vary service=5ms:50ms --column latency_p99",
    _add_options,
)


def command(argv: list[str]) -> int:
    """Run the sensitivity analysis, and print and plot the result."""
    model, vary, keywords, args, input_warnings = study.parse(COMMAND, argv)
    from distlab._studies.sensitivity.study import sensitivity

    points = None if args.points is None else options.integer("points", args.points)
    with treating_as_untouched(args.of_preset):
        result = sensitivity(
            model,
            vary=vary,
            column=args.column,
            goals=args.goal,
            points=points,
            scale=args.scale,
            **keywords,
        )
    add_warnings(result, input_warnings)
    if args.format == "json":
        write_json(_json_document(result))
    elif args.format == "csv":
        _write_csv(result)
    else:
        print(result)
    if args.plot:
        result.plot().save(args.plot)
    return EXIT_DONE


def _write_csv(result: Sensitivity) -> None:
    """Print a row for each setting, for the noise and for each pair of settings. Notes go to stderr."""
    head, rows = list(result.array.dtype.names or ()), result.array.tolist()
    others = {"(noise)": result.noise} | {" with ".join(pair): share for pair, share in result.pairs.items()}
    rows += [[name, "", "", *share, *[""] * (len(head) - 6)] for name, share in others.items() if share]
    write_rows("csv", head, rows)
    print(*result.notes, *([] if result.region is None else [result.region]), sep="\n", file=sys.stderr)


def _setting_records(result: Sensitivity) -> list[dict[str, Any]]:
    return [dict(zip(result.array.dtype.names or (), row, strict=True)) for row in result.array.tolist()]


def _json_document(result: Sensitivity) -> dict[str, Any]:
    attributes = ("column", "scale", "points", "runs", "jobs", "seed", "confidence", "notes")
    outcomes = {"missing": result.missing, "refused": result.refused}
    return {
        "model": result.sweep.model.name,
        **{name: getattr(result, name) for name in attributes},
        "settings": _setting_records(result),
        "noise": result.noise and result.noise._asdict(),
        "pairs": [{"settings": pair, **share._asdict()} for pair, share in result.pairs.items()],
        "failed": result.failed and _setting_records(result.failed),
        **{
            name: {"share": outcome.share, "causes": list(outcome.causes)}
            for name, outcome in outcomes.items()
        },
        "region": None if result.region is None else result.region.records(),
        "warnings": make_records(result.warnings),
    }
