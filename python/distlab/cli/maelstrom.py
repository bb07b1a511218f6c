"""`distlab maelstrom`: test a program that speaks Maelstrom's protocol on the simulated network."""

from __future__ import annotations

import json
import math
import os
import sys
from argparse import Namespace
from typing import TYPE_CHECKING, Any

from distlab._base import units
from distlab._base.checks import check_seed, short, text_table
from distlab._base.files import check_folder, write_text
from distlab._inputs.model import hosted
from distlab._inputs.recipe import value_of
from distlab._nodes.cluster import OWN_REQUESTS, Cluster, workloads
from distlab._nodes.maelstrom import ProgramError
from distlab._nodes.program import Program
from distlab.cli.terminal import (
    EXIT_BROKEN,
    EXIT_DONE,
    EXIT_UNKNOWN,
    PROG,
    Mistake,
    Parser,
    _near,
    write_json,
)

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._nodes.run import ClusterRun

EXAMPLE = f"{PROG} maelstrom -w broadcast --bin ./my-node --node-count 5 --time-limit 10 --nemesis partition"
NEMESES = {"partition": ("partition_rate", "partition"), "kill": ("crash_rate", "restart"),
           "pause": ("pause_rate", "pause")}  # fmt: skip
DELAYS = {
    "constant": "constant({0}ms)",
    "uniform": "uniform(0ms, {1}ms)",
    "exponential": "exponential({0}ms)",
}
OPTIONS = ("topology", "key_count", "max_txn_length", "max_writes_per_key", "consistency_models")
SHOWN = ("availability", "latency_p50", "latency_p99", "messages_per_op", "server_messages_per_op")


def command(argv: list[str]) -> int:
    """Run the test and print the verdict. Exit code 0: valid, 1: not valid, 3: unknown."""
    argv, arguments = (argv[: argv.index("--")], argv[argv.index("--") + 1 :]) if "--" in argv else (argv, [])
    parser = _parser()
    args, strange = parser.parse_known_intermixed_args(argv[1:] if argv[:1] == ["test"] else argv)
    if strange:
        known = [s for a in parser._actions for s in a.option_strings]
        raise Mistake(f"maelstrom has no option {strange[0]}{_near(strange[0].partition('=')[0], known)}")
    if args.workload is None or args.bin is None:
        raise Mistake(f"maelstrom needs -w and --bin, for example: {EXAMPLE}")
    if args.workload not in _names():
        raise Mistake(
            f"unknown workload {short(args.workload)}{_near(args.workload, _names())}; there are "
            f"{', '.join(_names())}"
        )
    most = int(hosted().field("nodes").max)
    if not 1 <= args.node_count <= most:
        raise Mistake(f"--node-count must be from 1 to {most}, not {args.node_count}")
    program = Program([args.bin, *arguments], timers=not args.no_timers, timeout=args.init_timeout)
    cluster = Cluster([program] * args.node_count, workload=args.workload, **_keywords(args))
    seed = check_seed(args.seed)
    if args.store is not None:
        check_folder(os.path.normpath(args.store))
        os.makedirs(args.store, exist_ok=True)
    try:
        run = cluster.run(seed=seed, trace=args.store is not None)
    except ProgramError as error:
        print(f"{PROG}: {error}", file=sys.stderr)
        return EXIT_BROKEN
    _report(run, args)
    return {True: EXIT_DONE, False: EXIT_BROKEN, None: EXIT_UNKNOWN}[run.valid]


def _names() -> list[str]:
    return [name for name in workloads() if name != OWN_REQUESTS]


def _keywords(args: Namespace) -> dict[str, Any]:
    """The keywords of the cluster: from Maelstrom's flags, and from name=value pairs, which override them."""
    given: dict[str, Any] = {"duration": args.time_limit, "client_rate": args.rate}
    if args.concurrency is not None:
        count = args.concurrency.removesuffix("n")
        if not count.isdecimal():
            raise Mistake(f"--concurrency must be a number such as 10, or 2n, not {short(args.concurrency)}")
        given["clients"] = int(count) * (args.node_count if count != args.concurrency else 1)
    if args.latency is not None:
        if not 0 <= args.latency < math.inf:
            raise Mistake(f"--latency must be 0 or more milliseconds, not {args.latency:g}")
        form = DELAYS[(args.latency_dist if args.latency else None) or "constant"]
        given["delay"] = form.format(args.latency, 2 * args.latency)
    elif args.latency_dist is not None:
        raise Mistake("--latency-dist needs --latency")
    given |= _faults(args)
    options = workloads()[args.workload]
    for name in OPTIONS:
        if getattr(args, name) is not None:
            if name not in options:
                raise Mistake(f"--{name.replace('_', '-')} has no effect on the workload {args.workload}")
            given[name] = getattr(args, name)
    known = [name for name in hosted().fields.names if name != "nodes"]
    for pair in args.pairs:
        name, equals, text = pair.partition("=")
        name = name.replace("-", "_")
        if not equals:
            raise Mistake(f"expected name=value, got {short(pair)}; arguments of the program go after --")
        if name not in (*known, *options):
            raise Mistake(f"maelstrom has no parameter {short(name)}{_near(name, [*known, *options])}")
        own = int(text) if text.isdecimal() else text
        given[name] = own if name in options else value_of(hosted(), name, text)
    return given


def _faults(args: Namespace) -> dict[str, float | str]:
    """Faults that begin and end once in `--nemesis-interval` on average."""
    if args.nemesis is None:
        if args.nemesis_interval is not None:
            raise Mistake("--nemesis-interval needs --nemesis")
        return {}
    interval = min(10.0, args.time_limit / 4) if args.nemesis_interval is None else args.nemesis_interval
    if not 0 < interval < math.inf:
        raise Mistake(f"--nemesis-interval and --time-limit must be more than 0 seconds, not {interval:g}")
    given: dict[str, float | str] = {}
    for name in map(str.strip, args.nemesis.split(",")):
        if name not in NEMESES:
            raise Mistake(f"--nemesis must be one or more of {','.join(NEMESES)}, not {short(name)}")
        rate, lasts = NEMESES[name]
        among = 1 if name == "partition" else args.node_count  # the other rates are those of one node
        given |= {rate: 1 / interval / among, lasts: f"exponential({interval}s)"}
    return given


def _report(run: ClusterRun, args: Namespace) -> None:
    about = {"valid": run.valid, "broken": run.broken, "why": run.why, "workload": args.workload}
    about |= {"seed": run.seed, "results": dict(run.results), "metrics": dict(run.metrics)}
    if args.log_stderr:
        for node, log in run.logs.items():
            for line in log.splitlines():
                print(f"{node} {line}", file=sys.stderr)
    if args.store is not None:
        _store(run, args.store, about)
    if args.format == "json":
        write_json(about)
        return
    rows = [
        (name, units.value_text(run[name], run.column(name))) for name in SHOWN if not math.isnan(run[name])
    ]
    figures = {name: x for name, x in run.results.items() if not math.isnan(x) and name not in SHOWN}
    print(f"{args.workload} on {run.cluster.title}, seed {run.seed}\n")
    print(text_table([*rows, *((name, units.number(x)) for name, x in figures.items())]))
    print(f"\n{run.verdict}")


def _store(run: ClusterRun, folder: str, about: JsonObject) -> None:
    """Write the results, the history, the diagram and the log of each node."""
    figures = {part: {k: x if math.isfinite(x) else None for k, x in about[part].items()}
               for part in ("results", "metrics")}  # fmt: skip
    texts = {f"{node}.log": log for node, log in run.logs.items()}
    for name, text in (texts | {"results.json": json.dumps(about | figures, indent=1)}).items():
        write_text(os.path.join(folder, name), [text + "\n" if text else ""])
    run.history.to_edn(os.path.join(folder, "history.edn"))
    run.diagram().save(os.path.join(folder, "messages.html"))


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} maelstrom",
        usage="%(prog)s -w WORKLOAD --bin PROGRAM [options] [name=value ...] [-- ARGUMENT ...]",
        description="Test a program that speaks Maelstrom's protocol on the simulated network.",
        epilog=f"workloads: {', '.join(_names())}\nexample:\n  {EXAMPLE}\n"
        "exit codes: 0 valid, 1 not valid or the program failed, 3 unknown",
    )
    add = parser.add_argument
    add("pairs", nargs="*", metavar="name=value", help="parameters of dl.Cluster, such as loss=0.1")
    add("-w", "--workload", metavar="NAME", help="what clients ask, and how the replies are checked")
    add("--bin", metavar="PROGRAM", help="the program that runs a node; its arguments follow --")
    add("--node-count", type=int, default=5, metavar="N", help="number of nodes (default 5)")
    add("--time-limit", type=float, default=10.0, metavar="SECONDS", help="time with requests (default 10)")
    add("--rate", type=float, default=10.0, metavar="N", help="requests per second (default 10)")
    add("--concurrency", metavar="N", help="number of clients; 2n means two for each node")
    add("--latency", type=float, metavar="MILLIS", help="mean delay of a message (default 0.5)")
    add("--latency-dist", choices=list(DELAYS), help="distribution of --latency (default constant)")
    add("--nemesis", metavar="FAULTS", help=f"one or more of {','.join(NEMESES)}")
    add("--nemesis-interval", type=float, metavar="SECONDS",
        help="mean time to the start or end of a fault "
        "(default: a quarter of the time limit, at most 10)")  # fmt: skip
    add("--topology", metavar="NAME", help="neighbours suggested to broadcast nodes (default grid)")
    add(
        "--consistency-models",
        type=lambda text: text.split(","),
        metavar="NAMES",
        help="isolation levels that transactions must have",
    )
    for flag in ("key-count", "max-txn-length", "max-writes-per-key"):
        add(f"--{flag}", type=int, metavar="N", help="an option of the workloads with keys")
    add("--log-stderr", action="store_true", help="print the logs of the nodes after the run")
    add("--no-timers", action="store_true", help="the program only reacts to messages: run at full speed")
    add("--init-timeout", type=float, default=10.0, metavar="SECONDS",
        help="real time to answer init, or to handle one message (default 10)")  # fmt: skip
    add("--seed", type=int, default=1, metavar="N", help="seed of network, clients and faults (default 1)")
    add("--store", metavar="DIR", help="write results, history, diagram and logs into this directory")
    add("--format", choices=("text", "json"), default="text", help="how to print")
    return parser
