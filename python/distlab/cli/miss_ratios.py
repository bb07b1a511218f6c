"""`distlab miss-ratios`: eviction policies and cache sizes on the requests of a table or a log."""

from __future__ import annotations

import re
import sys
from typing import Any

from distlab.cli import options
from distlab.cli.fit_scalability import _column, _pair
from distlab.cli.terminal import EXIT_DONE, FORMATS, PROG, Mistake, Parser, write_rows


def command(argv: list[str]) -> int:
    """Replay the requests through each cache, and print or plot the miss ratios."""
    args = _parser().parse_args(argv)
    from distlab._samples.requests import read_requests
    from distlab._studies.caches import miss_ratios as study

    arguments = vars(args)
    keywords: dict[str, Any] = {
        name: arguments[name] for name in ("ttl", "warmup_fraction", "arrival_rate") if arguments[name]
    }
    policy_texts = re.split(r",(?![^()]*\))", args.policies) if args.policies else study.POLICIES
    policies = study._policies(policy_texts, keywords)
    if args.capacities:
        keywords["capacities"] = study._capacities(
            args.capacities.split(","), "memory" if args.bytes else "capacity"
        )
    target = None if args.hit_ratio is None else options.real("hit-ratio", args.hit_ratio)
    if target is not None and (args.ttl or args.format != "table"):
        raise Mistake("--hit-ratio cannot be combined with --ttl or --format")
    options.check_files(args)
    reader_keywords: dict[str, Any] = {
        name: _column(arguments[name]) for name in ("key", "time", "size") if arguments[name]
    }
    where = dict(map(_pair, args.where)) or None
    if args.count:
        reader_keywords["count"] = False if args.count == "off" else _column(args.count)
    if args.time == "off":
        reader_keywords["time"] = False
    requests = read_requests(
        args.file, pattern=args.pattern, where=where, header=args.header, unit=args.unit, **reader_keywords
    )
    curves = study.miss_ratios(requests, policies=policies.values(), in_bytes=args.bytes, **keywords)
    if args.format == "table":
        print(curves.summary())
    else:
        print(f"read {curves.source}", file=sys.stderr)
        rows = [
            [name, int(capacity), float(ratios[k]), float(curves.byte_miss_ratio[name][k])]
            for name, ratios in curves.miss_ratio.items()
            for k, capacity in enumerate(curves.capacities)
        ]
        write_rows(args.format, ["policy", "capacity", "miss_ratio", "byte_miss_ratio"], rows)
    if args.plot:
        curves.plot().save(args.plot)
    if target is not None:
        print(f"LRU reaches a hit ratio of {target:g} with {curves.capacity_for(target)} {curves.unit}")
    return EXIT_DONE


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} miss-ratios",
        description="Replay your requests through caches of several sizes and eviction policies.",
        epilog=f"example:\n  {PROG} miss-ratios access.log --policies lru,s3_fifo,min --plot misses.png",
    )
    add = parser.add_argument
    add("file", metavar="FILE", help="a table, JSON lines, the log of a web server or CDN, or one key a line")
    for name in ("key", "time", "size"):
        off = ", or off" if name == "time" else ""
        add(f"--{name}", metavar="COLUMN", help=f"column with the {name}: name, or number from 0{off}")
    add("--count", metavar="COLUMN", help="column with the number of requests in each row, or off")
    add("--header", action="store_true", default=None, help="columns chosen by number have a header")
    add("--no-header", action="store_false", dest="header", help="without --key: each whole line is a key")
    add("--where", action="append", default=[], metavar="COLUMN=VALUE", help="read only these rows")
    add("--pattern", metavar="REGEX", help="for other logs: groups named key, and optionally time and size")
    add("--unit", help="unit of times that are numbers (default: s, or that of an epoch)")
    add("--policies", metavar="A,B", help="default: lru,fifo,sieve,s3_fifo,min")
    add("--capacities", metavar="N,N", help="sizes of the cache (default: ten that cover the curve)")
    add("--bytes", action="store_true", help="capacities are bytes, such as 64MB, instead of keys")
    add("--ttl", metavar="TIME", help="entries expire this long after they were stored")
    add("--arrival-rate", metavar="RATE", help="requests per second, if the file has no times (default 1000)")
    add("--warmup-fraction", metavar="SHARE", help="share of the requests that are not counted (default 0)")
    add("--hit-ratio", metavar="SHARE", help="also print the smallest LRU cache that reaches it")
    add("--plot", metavar="OUT.png", help="draw the curves")
    add("--format", choices=FORMATS, default="table", help="how to print (default table)")
    return parser
