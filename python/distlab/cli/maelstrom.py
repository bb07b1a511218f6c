"""`distlab maelstrom`: test a program that speaks Maelstrom's protocol on the simulated network."""

from __future__ import annotations

import contextlib
import itertools
import json
import math
import os
import re
import sys
from argparse import Namespace
from typing import TYPE_CHECKING

from distlab._base import files, units
from distlab._base.checks import check_seed, short, text_table
from distlab._histories.elle_levels import BOUNDED
from distlab._histories.isolation import check_isolation
from distlab._nodes.cluster import OWN_REQUESTS, workloads
from distlab._nodes.evidence import Evidence
from distlab._nodes.maelstrom import ProgramError
from distlab._nodes.program import Program
from distlab._nodes.run import replay_unfinished
from distlab.cli.maelstrom_setup import DELAYS, NEMESES, cluster_of, levels_asked, node_count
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
    from distlab._nodes.cluster import Cluster
    from distlab._nodes.run import ClusterRun

EXAMPLE = f"{PROG} maelstrom -w broadcast --bin ./my-node --node-count 5 --time-limit 10 --nemesis partition"
SHOWN = ("availability", "latency_p50", "latency_p99", "messages_per_op", "server_messages_per_op")
# How the files of an earlier run are recognised in the folder of --store.
STORE_MARKS = {"messages.html": r"distlabDiagram\(", "results.json": r'^\{\s*"valid": \w+,\s*"broken": '}
LOG_MARK = r"^\[\d+\.\d{3}\] "


def command(argv: list[str]) -> int:
    """Run the test and print the verdict. Exit code 0: valid, 1: not valid, 3: unknown."""
    argv, arguments = (argv[: argv.index("--")], argv[argv.index("--") + 1 :]) if "--" in argv else (argv, [])
    parser, argv = _parser(), [_with_hyphens(word) for word in argv]
    args = parser.read(argv[1:] if argv[:1] == ["test"] else argv, "maelstrom")
    if args.bin is None:
        raise Mistake(f"maelstrom needs --bin, for example: {EXAMPLE}")
    if args.workload not in _workload_names():
        raise Mistake(
            f"unknown workload {short(args.workload)}{_near(args.workload, _workload_names())}; there are "
            f"{', '.join(_workload_names())}"
        )
    if args.test_count < 1:
        raise Mistake(f"--test-count must be 1 or more, not {args.test_count}")
    args.node_count = node_count(args)
    min_availability = _parse_availability(args.availability)
    first_seed = check_seed(args.seed)
    program = Program([args.bin, *arguments], timers=not args.no_timers, timeout=args.init_timeout)
    traced = args.store is not None or args.log_net_send or args.log_net_recv
    for seed in range(first_seed, first_seed + args.test_count):
        cluster = cluster_of(args, program, seed)
        if args.store is not None:
            _prepare_store(args.store, len(cluster.nodes))
        cluster._evidence = Evidence(args.store)
        try:
            run = cluster.run(seed=seed, trace=traced)
            _check_run(run, args, min_availability)
        except ProgramError as error:
            try:
                _report_unfinished(cluster, seed, args, None if error._undecided else False, str(error))
            finally:
                print(f"{PROG}: {error}", file=sys.stderr)
            return EXIT_UNKNOWN if error._undecided else EXIT_BROKEN
        except KeyboardInterrupt:
            _report_unfinished(cluster, seed, args, None, "The run was interrupted.")
            raise
        _report(run, args)
        if not run.valid:
            return EXIT_UNKNOWN if run.valid is None else EXIT_BROKEN
    return EXIT_DONE


def _workload_names() -> list[str]:
    return [name for name in workloads() if name != OWN_REQUESTS]


def _with_hyphens(word: str) -> str:
    """Replace a dash at the start of a flag by two hyphens.

    Word processors turn hyphens into dashes, and the published command of Gossip Glomers 6c has one.
    """
    return re.sub(r"^(?:[\u2013\u2014]-?|-[\u2013\u2014])(?=[a-z]{2})", "--", word)


def _parse_availability(text: str | None) -> float:
    """The fraction of operations that must succeed."""
    with contextlib.suppress(ValueError):
        if 0 <= (fraction := 1.0 if text == "total" else float("0" if text is None else text)) <= 1:
            return fraction
    raise Mistake(f"--availability must be total or a number from 0 to 1, not {short(text)}")


def _check_run(run: ClusterRun, args: Namespace, min_availability: float) -> None:
    """Add Maelstrom's checks of availability (checker.clj, echo.clj) to the verdict."""
    required_by = "--availability"
    if args.workload == "echo" and not args.pairs and args.nemesis in (None, "partition"):
        # Maelstrom's own faults never lose a client's request or reply, so every echo must succeed.
        required_by = "the workload echo"
        min_availability = 1
    if run.cluster.workload is None:
        run.valid, run.why = None, "No request was sent, so there is nothing to check."
    elif run.valid is not False and run.results["ok_fraction"] < min_availability:
        ok, count = int(run.results["ok_count"]), int(run.results["count"])
        wanted = "all" if min_availability == 1 else f"a fraction of {min_availability:g}"
        run.valid, run.broken = False, "availability"
        run.why = f"{ok} of {count} operations succeeded, but {required_by} asks for {wanted}."
    else:
        _check_levels(run, [level for level in levels_asked(args) if level in BOUNDED])


def _check_levels(run: ClusterRun, levels: list[str]) -> None:
    """Check the isolation levels that the workload does not check itself, and update the run's verdict."""
    for level in levels:
        if run.valid is False:
            return
        verdict = check_isolation(run.history, level)
        if verdict.valid is False or (verdict.valid is None and run.valid):
            run.valid, run.why = verdict.valid, verdict.explain()
            run.broken = level if verdict.valid is False else run.broken


def _report_unfinished(cluster: Cluster, seed: int, args: Namespace, valid: bool | None, why: str) -> None:
    """Report a run that ended early: print and store the output that the flags ask for, up to its end."""
    report: JsonObject = {"valid": valid, "broken": None if valid is None else "programs_run", "why": why}
    report |= {"workload": args.workload, "seed": seed, "results": {}, "metrics": {}}
    recording = cluster._evidence.recording if cluster._evidence else None
    if recording and (args.store is not None or args.log_stderr or args.log_net_send or args.log_net_recv):
        _log_and_store(replay_unfinished(cluster, seed, recording), args, report)
    if args.format == "json":
        write_json(report)


def _log_and_store(run: ClusterRun, args: Namespace, report: JsonObject) -> None:
    if args.log_stderr:
        for node, log in run.logs.items():
            for line in log.splitlines():
                print(f"{node} {line}", file=sys.stderr)
    if kinds := (["send"] if args.log_net_send else []) + (["deliver"] if args.log_net_recv else []):
        print(run.trace.text(kinds=kinds), file=sys.stderr)
    if args.store is not None:
        _store(run, args.store, report)


def _report(run: ClusterRun, args: Namespace) -> None:
    report = {"valid": run.valid, "broken": run.broken, "why": run.why, "workload": args.workload}
    report |= {"seed": run.seed, "results": dict(run.results), "metrics": dict(run.metrics)}
    _log_and_store(run, args, report)
    if args.format == "json":
        write_json(report)
        return
    rows = [
        (name, units.value_text(run[name], run.column(name))) for name in SHOWN if not math.isnan(run[name])
    ]
    figures = {name: x for name, x in run.results.items() if not math.isnan(x) and name not in SHOWN}
    print(f"{args.workload} on {run.cluster.title}, seed {run.seed}\n")
    print(text_table([*rows, *((name, units.number(x)) for name, x in figures.items())]))
    print(f"\n{run.verdict}")


def _prepare_store(folder: str, nodes: int) -> None:
    """Create the folder and delete an earlier run's results, which would mislead if this run is killed."""
    files.check_folder(os.path.normpath(folder))
    os.makedirs(folder, exist_ok=True)
    # A history has no mark of its own. It is ours if our results are beside it, so it is deleted before them.
    has_results = os.path.exists(os.path.join(folder, "results.json"))
    marks = {"history.edn": r"^\{:process " if has_results else None} | STORE_MARKS
    for node in itertools.count():
        if node >= nodes and not os.path.exists(os.path.join(folder, f"n{node}.log")):
            break
        marks[f"n{node}.log"] = LOG_MARK
    paths = {os.path.join(folder, name): mark for name, mark in marks.items()}
    for path, mark in paths.items():
        files.check_ours(path, mark)
        files.check_output(path)
    reused_logs = {os.path.join(folder, f"n{node}.log") for node in range(nodes)}
    for path in paths:
        if path not in reused_logs:
            files.remove_output(path)


def _store(run: ClusterRun, folder: str, report: JsonObject) -> None:
    """Write the results, the history and the diagram. The logs were written during the run."""
    figures = {
        part: {k: x if math.isfinite(x) else None for k, x in report[part].items()}
        for part in ("results", "metrics")
    }
    files.write_text(os.path.join(folder, "results.json"), [json.dumps(report | figures, indent=1) + "\n"])
    if run.cluster.workload is not None:
        run.history.to_edn(os.path.join(folder, "history.edn"))
    run.diagram().save(os.path.join(folder, "messages.html"))


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} maelstrom",
        usage="%(prog)s -w WORKLOAD --bin PROGRAM [options] [name=value ...] [-- ARGUMENT ...]",
        description="Test a program that speaks Maelstrom's protocol on the simulated network.",
        epilog=f"workloads: {', '.join(_workload_names())}\nexample:\n  {EXAMPLE}\n"
        "exit codes: 0 valid, 1 not valid or the program failed, 3 unknown",
    )
    add = parser.add_argument
    add("pairs", nargs="*", metavar="name=value", help="parameters of dl.Cluster, such as loss=0.1")
    add(
        "-w",
        "--workload",
        default="lin-kv",
        metavar="NAME",
        help="what clients ask, and how the replies are checked (default lin-kv)",
    )
    add("--bin", metavar="PROGRAM", help="the program that runs a node; its arguments follow --")
    add("--node-count", type=int, metavar="N", help="number of nodes (default 5)")
    add("--nodes", "--node", "-n", action="append", metavar="NAMES", help="one node for each of these names")
    add("--time-limit", type=float, default=60.0, metavar="SECONDS", help="time with requests (default 60)")
    add("--rate", type=float, default=5.0, metavar="N", help="operations per second (default 5)")
    add(
        "--concurrency",
        metavar="N",
        help="number of clients; 2n means two for each node (default 1n, or 2n for lin-kv)",
    )
    add("--availability", metavar="FRACTION", help="fraction of operations that must succeed, or total")
    add(
        "--latency",
        type=float,
        default=0.0,
        metavar="MILLIS",
        help="mean delay of a message, except from and to clients (default: about 0.5)",
    )
    add("--latency-dist", choices=list(DELAYS), help="distribution of --latency (default constant)")
    add("--nemesis", metavar="FAULTS", help=f"one or more of {','.join(NEMESES)}")
    add(
        "--nemesis-interval",
        type=float,
        metavar="SECONDS",
        help="mean time to the start or end of a fault (default 10 for partitions)",
    )
    add("--topology", metavar="NAME", help="neighbours suggested to broadcast nodes (default grid)")
    add(
        "--consistency-models",
        type=lambda text: [name.strip() for name in text.split(",")],
        metavar="NAMES",
        help="isolation levels that transactions must have",
    )
    for flag in ("key-count", "max-txn-length", "max-writes-per-key"):
        add(f"--{flag}", type=int, metavar="N", help="an option of the workloads with keys")
    add("--log-stderr", action="store_true", help="print the logs of the nodes after the run")
    add("--log-net-send", action="store_true", help="print the messages that were sent after the run")
    add("--log-net-recv", action="store_true", help="print the messages that were received after the run")
    add("--test-count", type=int, default=1, metavar="N", help="run up to N seeds, until one is not valid")
    add("--no-timers", action="store_true", help="the program only reacts to messages: run at full speed")
    add(
        "--init-timeout",
        type=float,
        default=10.0,
        metavar="SECONDS",
        help="real time to answer init, or to handle one message (default 10)",
    )
    add("--seed", type=int, default=1, metavar="N", help="seed of network, clients and faults (default 1)")
    add("--store", metavar="DIR", help="write results, history, diagram and logs into this directory")
    add("--format", choices=("text", "json"), default="text", help="how to print")
    return parser
