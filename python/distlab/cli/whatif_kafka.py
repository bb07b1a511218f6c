"""`distlab whatif --kafka FILE ...`: what Kafka settings lose. Exit codes are those of `distlab whatif`."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING

from distlab._outputs.warned import make_records
from distlab.cli import options, whatif
from distlab.cli.terminal import PROG, Parser, reserve_outputs, write_json, write_rows

if TYPE_CHECKING:
    from distlab._studies.kafka.report import KafkaWhatIf


def command(argv: list[str]) -> int:
    """Read the files, run the failures, print, write the page."""
    args = _parser().parse_intermixed_args(argv)
    reserve_outputs(args)
    from distlab._real.products.kafka.settings import ROLES
    from distlab._studies.kafka.study import whatif_kafka

    files, keywords = [], whatif.common_arguments(args)
    for text in args.files:
        role, _, path = text.partition("=")
        if role in ROLES and path:
            keywords.setdefault(role, []).append(path)
        else:
            files.append(text)
    counts = ("brokers", "consumers", "producers")
    for names, read in (counts, options.integer), (("arrival_rate", "record_size"), options.real):
        keywords |= {
            name: read(name, getattr(args, name)) for name in names if getattr(args, name) is not None
        }
    result = whatif_kafka(
        *files,
        overrides=dict(whatif._pair("--override", text) for text in args.override),
        variants=whatif._variants(args),
        failures=args.failures and [name.strip() for name in args.failures.split(",")],
        client=args.client,
        process_time=args.process_time,
        advice=not args.no_advice,
        **keywords,
    )
    _print_result(result, args.format)
    whatif.tell_times(result.reasons)
    if args.html:
        result.save(args.html)
    return int(result.exit_code)


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} whatif",
        usage="%(prog)s --kafka [FILE ...] [--set name=value ...] [options]",
        description="Counts the records that Kafka settings lose, duplicate, reorder and refuse under "
        "standard failures.",
        epilog="The name of a file, or else its keys, tell its role. To state it, write broker=FILE,"
        "\ntopic=FILE, producer=FILE or consumer=FILE. --set and --variant try changes.\n\n"
        "Asserts: 'disk_loss.lost <= 0', 'duplicated <= base' (the sum over all failures).\n"
        "Exit code 0: all hold, 1: one fails, 2: a mistake, 3: undecided, also if a file is empty or an\n"
        "assert depends on something that was not used.",
    )
    parser.add_argument(
        "files",
        nargs="*",
        metavar="FILE",
        help="properties, YAML, JSON, variables or a log (none: Kafka's defaults)",
    )
    parser.add_argument("--kafka", action="store_true", help="read Kafka settings")
    parser.add_argument(
        "--override", action="append", default=[], metavar="NAME=VALUE", help="replace a setting of the files"
    )
    parser.add_argument(
        "--failures", metavar="A,B", help="failures to run (default: all); isolation=60s changes a length"
    )
    parser.add_argument("--no-advice", action="store_true", help="do not search for settings that help")
    parser.add_argument("--brokers", metavar="N", help="brokers (default: 3, or as many as replicas)")
    parser.add_argument("--consumers", metavar="N", help="members of the group (default 2)")
    parser.add_argument("--producers", metavar="N", help="producers, which share the load (default 1)")
    parser.add_argument("--arrival-rate", metavar="R", help="records per second (default 100)")
    parser.add_argument("--record-size", metavar="B", help="bytes per record (default 1000)")
    parser.add_argument("--process-time", metavar="T", help="time to process a record (default 0.1ms)")
    parser.add_argument("--client", metavar="NAME", help="java or librdkafka, if the files do not tell")
    whatif.add_common_options(parser, reps="10", seed="1")
    return parser


def _print_result(result: KafkaWhatIf, form: str) -> None:
    if form == "table":
        print(result.summary(timed=False))
        return
    notes = [*result.warnings, *result.differences]
    for line in (*(f"read {text}" for text in result.read), *(f"note: {text}" for text in notes)):
        print(f"{PROG}: {line}", file=sys.stderr)
    rows = result.table()
    if form == "csv":
        write_rows(form, list(rows[0]), [list(row.values()) for row in rows])
        return
    write_json(
        {
            "simulated": result.head(),
            "read": result.read,
            "confidence": result.confidence,
            "rows": rows,
            "advice": [advice._asdict() for advice in result.advice],
            "settings": [dict(zip(("name", "value", "origin"), row, strict=True)) for row in result.settings],
            "measured": result.measured(),
            "differences": result.differences,
            "not_modelled": result.not_modelled,
            "asserts": result._records(),
            "verdict": result.verdict if result.verdicts or result.exit_code else None,
            "warnings": result.warnings,
            "notices": make_records(result.notices),
        }
    )
