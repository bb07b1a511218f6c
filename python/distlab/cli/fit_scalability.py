"""`distlab fit-scalability`: the universal scalability law from a load test in a CSV file."""

from __future__ import annotations

import sys
from typing import Any

from distlab.cli import options
from distlab.cli.terminal import EXIT_DONE, FORMATS, PROG, Mistake, Parser, write_json, write_rows


def command(argv: list[str]) -> int:
    """Fit the law to the file, print the estimates, and plot them if asked."""
    args = _parser().parse_args(argv)
    from distlab._samples.scalability import ANSWERS, SCATTERS, fit_scalability

    if args.scatter not in SCATTERS:
        raise Mistake(f"--scatter {args.scatter}: write {' or '.join(SCATTERS)}")
    columns = [None if text is None else _column(text) for text in (args.nodes, args.throughput)]
    keywords: dict[str, Any] = {"columns": columns, "scatter": args.scatter}
    if args.confidence is not None:
        keywords["confidence"] = options.real("confidence", args.confidence)
    if args.where:
        keywords["where"] = dict(_pair(text) for text in args.where)
    forecast_nodes = (
        [options.real("forecast", text) for text in args.forecast.split(",")] if args.forecast else []
    )
    options.check_files(args)
    fit = fit_scalability(args.file, **keywords)
    rows = [[name, *getattr(fit, name)] for name in ANSWERS]
    rows += [[f"throughput at {n:g}", *fit.forecast(n)] for n in forecast_nodes]
    if args.plot:
        fit.plot().save(args.plot)
    if args.format != "table":
        print(f"read {fit.source}", file=sys.stderr)
    head = ["quantity", "value", "low", "high"]
    if args.format == "json":
        write_json(
            {
                "confidence": fit.confidence,
                "rows": [dict(zip(head, row, strict=True)) for row in rows],
                "notes": fit.notes,
            }
        )
    elif args.format == "csv":
        write_rows("csv", head, rows)
    else:
        print(fit.summary())
        if forecast_nodes:
            print()
            write_rows(
                "table",
                ["nodes", "throughput", "low", "high"],
                [[n, *fit.forecast(n)] for n in forecast_nodes],
            )
    return EXIT_DONE


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} fit-scalability",
        description="Fit the universal scalability law to a load test: contention, coherency and the "
        "number of nodes with the highest throughput, with intervals.",
        epilog=f"example:\n  {PROG} fit-scalability load.csv --nodes clients --plot load.png",
    )
    parser.add_argument("file", metavar="FILE.csv", help="one row for each measurement")
    parser.add_argument(
        "--nodes",
        metavar="COLUMN",
        help="nodes or clients: name or number (default: by its name, else the first)",
    )
    parser.add_argument(
        "--throughput", metavar="COLUMN", help="name or number (default: by its name, else the second)"
    )
    parser.add_argument(
        "--where", action="append", default=[], metavar="COLUMN=VALUE", help="read only these rows"
    )
    parser.add_argument(
        "--scatter",
        default="unknown",
        metavar="KIND",
        help="constant, proportional to the throughput, or unknown (default), which allows for both",
    )
    parser.add_argument(
        "--forecast", metavar="N,N", help="print the throughput for these numbers of nodes, too"
    )
    parser.add_argument("--confidence", metavar="P", help="level of intervals (default 0.95)")
    parser.add_argument("--plot", metavar="OUT.png", help="draw the measurements and the curve")
    parser.add_argument("--format", choices=FORMATS, default="table", help="how to print (default table)")
    return parser


def _column(text: str) -> str | int:
    return int(text) if text.isdecimal() else text


def _pair(text: str) -> tuple[str, str]:
    name, equals, value = text.partition("=")
    if not equals or not name.strip():
        raise Mistake(f"--where {text}: write COLUMN=VALUE")
    return name.strip(), value.strip()
