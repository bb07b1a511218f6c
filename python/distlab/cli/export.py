"""`distlab export`: a saved result, or the trace, a table or the telemetry of a row, in another format.

The file extension selects the format; see `WAYS` in `_outputs.save` and `_traces.export`. For a trace or
table that was not kept, the row is replayed and compared with the saved one.

Exit codes: 0 done, 1 done, but the row made again differs from the saved one, 2 a user's mistake, 3 as 1, but
another version of distlab made the file.
"""

from __future__ import annotations

import argparse
import functools
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from distlab import _core
from distlab._base.checks import unknown, warn
from distlab._base.files import check_file, reserve
from distlab._base.notices import recording
from distlab._engine.load import load
from distlab._engine.replay import run_recipe
from distlab._inputs import recipe as _recipe
from distlab._outputs import otlp, save
from distlab._outputs.run import Run
from distlab._traces import export, known
from distlab.cli import from_file, own_model, replay
from distlab.cli.terminal import EXIT_BROKEN, EXIT_DONE, EXIT_UNKNOWN, PROG, Mistake, Parser, _complain, _near

if TYPE_CHECKING:
    from pandas import DataFrame

    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

TABLES = (".csv", ".json", ".xlsx", ".parquet", ".npy")
EXAMPLE = f"for example: {PROG} export sweep.npz sweep.csv"


class Rows:
    """A table of a result, with what the writers of results ask for."""

    def __init__(self, result: Run | Sweep, name: str) -> None:
        self.array, self._result, self._name = result.tables[name], result, name

    def frame(self) -> DataFrame:
        """The rows as a pandas DataFrame; a ratio or a histogram becomes plain columns."""
        import pandas

        rows = self.array
        if any(rows.dtype[name].names for name in rows.dtype.names or ()):
            if not isinstance(self._result, Run):
                raise Mistake(f"the table {self._name} has ratios or histograms: pick a row with --point P")
            rows = self._result.table(self._name)
        frame = pandas.DataFrame(rows)
        for name in rows.dtype.names or ():
            if rows.dtype[name].kind == "S":  # texts of the core are UTF-8
                frame[name] = frame[name].str.decode("utf-8")
        return frame


def command(argv: list[str]) -> int:
    """Write one file."""
    args = _parser().read(argv, "export")
    if len(args.what) < 2:
        raise Mistake(f"export needs a result and the file to write, {EXAMPLE}")
    if args.trace and args.table is not None:
        raise Mistake("--trace and --table exclude each other: one file holds one of them")
    if args.otlp and (args.trace or args.table is not None):
        raise Mistake("--otlp excludes --trace and --table: one file holds one of them")
    if args.start is not None and not args.otlp:
        raise Mistake("--start is the date of an OTLP file: it needs --otlp")
    *words, out = args.what
    args.prometheus = Path(out).suffix.lower() == ".prom" and not (args.trace or args.otlp or args.table)
    ending = Path(out).suffix.lower() if args.otlp or args.prometheus else _ending(out, args)
    if args.otlp:
        otlp.check(ending, args.start)
    elif not args.trace or ending in (".csv", ".png", ".svg", ".pdf"):
        save.check_extras(ending)
    first = words[0].strip()
    is_file = replay._is_file(first, words)
    if is_file:
        check_file(first)
    reserve(out)
    if is_file:
        thing, code = _of_file(first, args)
    else:
        thing, code = _of_line(words, args), EXIT_DONE
    if args.otlp:
        thing.to_otlp(out, args.otlp, start=args.start)
    elif args.prometheus:
        thing.to_prometheus(out)
    else:
        _, write = (export.WAYS if args.trace else save.WAYS)[ending]
        write(thing, out)
    print(f"wrote {out}")
    return code


def _parser() -> Parser:
    def listed(ways: Mapping[str, tuple[str, object]]) -> str:
        return "\n".join(f"  {ending:<14} {words}" for ending, (words, _) in ways.items())

    parser = Parser(
        prog=f"{PROG} export",
        usage="%(prog)s FILE OUT\n"
        "       %(prog)s FILE OUT --trace | --table NAME | --otlp SIGNAL [--point P] [--rep R]\n"
        "       %(prog)s MODEL [name=value ...] OUT [--trace | --table NAME | --otlp SIGNAL]",
        description="Write a saved result (or the run of a printed line) in another format; the ending of "
        "OUT says which.",
        epilog=f"endings of results, and the call in Python that writes the same:\n{listed(save.WAYS)}\n\n"
        "ending .prom: the metrics of one row in the text format of Prometheus, run.to_prometheus(path)\n\n"
        f"endings with --trace:\n{listed(export.WAYS)}\n\n"
        f"endings with --table: {', '.join(TABLES)}\n\n"
        f"endings with --otlp:\n{listed({e: (words, None) for e, words in otlp.ENDINGS.items()})}\n\n"
        "examples:\n"
        f"  {PROG} export sweep.npz sweep.csv\n"
        f"  {PROG} export sweep.npz jobs.csv --table jobs --point 3\n"
        f"  {PROG} export raft.npz run.html --trace --point 1 --rep 4\n"
        f"  {PROG} export consensus.raft nodes=3 seed=7 raft.perfetto.json --trace\n"
        f"  {PROG} export services.graph jobs=1000 spans.json --otlp traces\n\n"
        "exit codes: 0 done, 1 done, but the row made again differs from the saved one (3: another version\n"
        "made the file), 2 a mistake",
    )
    parser.add_argument(
        "what", nargs="*", metavar="FILE | RECIPE, OUT", help="a saved result or a printed line; the new file"
    )
    parser.add_argument("--trace", action="store_true", help="what happened in one row")
    parser.add_argument("--table", metavar="NAME", help="an output table: the kept one, or that of one row")
    parser.add_argument("--otlp", choices=otlp.SIGNALS, help="spans, load or timeline for OpenTelemetry")
    parser.add_argument("--start", metavar="TIME", help="when the run begins (ISO time); now: it ends now")
    parser.add_argument("--point", metavar="P", help="number of the row's point, from 0 (default 0)")
    parser.add_argument("--rep", metavar="R", help="number of the row's repetition, from 0 (default 0)")
    own_model.add_option(parser)
    return parser


# The file to write


def _ending(out: str, args: argparse.Namespace) -> str:
    """The ending of the file as its writer is listed."""
    ways = list(export.WAYS) if args.trace else list(save.WAYS)
    ways = list(TABLES) if args.table is not None else ways
    name = Path(out).name.lower()
    known = {*save.WAYS, *export.WAYS}
    ending = max((e for e in known if name.endswith(e) and name != e), key=len, default="")
    if ending in ways:
        return ending
    option = " with --trace" if args.trace else " with --table" if args.table is not None else ""
    odd = ending or Path(out).suffix
    hint = _near(odd, ways) if odd and not ending else ""
    if ending in export.WAYS and not args.trace:
        hint = f"; {ending} goes with --trace"
    raise Mistake(
        f"export{option} cannot write {out}: {odd or 'no ending'} is not among {', '.join(ways)}{hint}"
    )


# What it holds


def _of_line(words: list[str], args: argparse.Namespace) -> Any:
    for option in ("point", "rep"):
        if getattr(args, option) is not None:
            raise Mistake(f"--{option} picks a row of a file; a line says it itself, as {option}=N")
    if args.model is not None:
        raise Mistake("--model names the code of a file; a line begins with FILE.py:NAME itself")
    recipe = words if len(words) > 1 else words[0]
    name, texts = _recipe.words_of(recipe)
    if name not in _core.models() and not own_model.is_reference(name):
        near = _near(name, _core.models())
        raise Mistake(f"there is no file {name}, and no model is called that{near}")
    found = own_model.find(name, {word: text for word, text in texts.items() if word not in _recipe.WORDS})
    repeat = functools.partial(
        run_recipe, recipe, read=from_file.taken, load=lambda *_: found, takes_calls=True
    )
    if args.otlp:
        return repeat(keep=otlp.tables_of(found[0], args.otlp))
    _check_table(found[0], args)
    keep = None if args.table is None else [args.table]
    run = repeat(trace=args.trace, keep=keep)
    return run.trace if args.trace else run if keep is None else Rows(run, args.table)


def _of_file(path: str, args: argparse.Namespace) -> tuple[Any, int]:
    """What is to be written, and the exit code."""
    saved = load(path)
    one = saved if isinstance(saved, Run) else None
    picks = [f"--{name}" for name in ("point", "rep") if getattr(args, name) is not None]
    if picks and one:
        raise Mistake(f"{path} holds one run: {picks[0]} picks a row of a sweep")
    if args.otlp:
        return _row(saved, args, keep=otlp.tables_of(saved.model, args.otlp))
    if args.prometheus:
        return (one, EXIT_DONE) if one else _row(saved, args)
    if args.trace:
        tables = known.names(saved.model)
        if one and all(name in one.tables for name in tables):
            return one.trace, EXIT_DONE
        run, code = _row(saved, args, trace=True)
        return run.trace, code
    if args.table is None:
        if picks:
            raise Mistake(f"{picks[0]} picks the row of --trace or --table; a result is written whole")
        warn(*saved.warnings)
        return saved, EXIT_DONE
    _check_table(saved.model, args)
    if args.table in saved.tables and not picks:
        return Rows(saved, args.table), EXIT_DONE
    if not one and not picks:
        kept = ", ".join(saved.tables) or "none"
        raise Mistake(
            f"{path} does not keep the table {args.table} (kept: {kept}); --point P --rep R makes that of "
            "one row again"
        )
    run, code = _row(saved, args, keep=[args.table])
    return Rows(run, args.table), code


def _check_table(model: Model, args: argparse.Namespace) -> None:
    if args.table is not None and model._output_name(args.table) not in model.outputs:
        raise unknown(f"--table: output of {model.name}", args.table, model.outputs.names)


def _row(saved: Run | Sweep, args: argparse.Namespace, **more: Any) -> tuple[Run, int]:
    """Replay one row. Returns the run and the exit code, which is 0 if it matches the saved row."""
    saved = own_model.with_code(saved, args.model)
    place = (0, 0) if isinstance(saved, Run) else replay._place(saved, args)
    with recording(silent=True):  # a difference is reported below
        run = saved.replay(**more) if isinstance(saved, Run) else saved.replay(*place, **more)
    before, now = replay._values(saved, *place), replay._values(run, 0, 0)
    if replay.agree(before, now):
        return run, EXIT_DONE
    told = replay._differences(before, now)[0]
    version = saved.provenance["distlab"]
    made = "" if version == _core.VERSION else f" (made by distlab {version}, this is {_core.VERSION})"
    return run, _complain(
        f"warning: the row made again differs from the saved one{made}: {told}",
        EXIT_BROKEN if version == _core.VERSION else EXIT_UNKNOWN,
    )
