"""`distlab replay`: one row of a saved result again, compared with what was saved; or the run of a printed
line.

Exit codes: 0 the same result (or, for a line, done), 1 a different result, 2 a user's mistake, 3 unknown: it
differs, but another version of distlab made the file, or the saved row had exhausted a budget that the file
does not hold.
"""

from __future__ import annotations

import argparse
import os
from collections.abc import Callable
from typing import TYPE_CHECKING

import numpy as np

from distlab import _core
from distlab._base import grid
from distlab._base.checks import plural, warn
from distlab._base.notices import recording
from distlab._engine.load import UNFINISHED, load
from distlab._engine.replay import run_recipe
from distlab._inputs import recipe
from distlab._inputs.model import find
from distlab._outputs import bits
from distlab._outputs.run import Run
from distlab.cli import from_file, options, own_model
from distlab.cli import run as _cli_run
from distlab.cli.terminal import EXIT_BROKEN, EXIT_DONE, EXIT_UNKNOWN, PROG, Mistake, Parser, reserve_outputs

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

COLUMNS_SHOWN = 8


def command(argv: list[str]) -> int:
    """Replay a row of a file, or a recipe."""
    parser = _parser()
    args = parser.parse_intermixed_args(argv)
    first = args.what[0].strip()
    reserve_outputs(args)
    if _is_file(first, args.what):
        return _file(first, args)
    for option in ("point", "rep"):
        if getattr(args, option) is not None:
            raise Mistake(f"--{option} picks a row of a file; a line says it itself, as {option}=N")
    if args.model is not None:
        raise Mistake("--model names the code of a file; a line begins with FILE.py:NAME itself")
    return _line(args)


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} replay",
        usage="%(prog)s FILE [--point P] [--rep R] [options]\n"
        "       %(prog)s MODEL [name=value ...] [options]",
        description="Run one row of a saved sweep again and compare it bit for bit, or make the run of a "
        "line printed with a result or an error.",
    )
    parser.add_argument("what", nargs="+", metavar="FILE | RECIPE", help="a saved result, or a printed line")
    parser.add_argument("--point", metavar="P", help="number of the point, from 0 (default 0)")
    parser.add_argument("--rep", metavar="R", help="number of the repetition, from 0 (default 0)")
    parser.add_argument("--trace", action="store_true", help="print what happened (models with a trace)")
    parser.add_argument("--html", metavar="OUT.html", help="write the space-time diagram as a page")
    own_model.add_option(parser)
    return parser


def _is_file(first: str, words: list[str]) -> bool:
    return len(words) == 1 and " " not in first and (first.endswith(".npz") or os.path.exists(first))


def _check_trace(name: str, args: argparse.Namespace) -> None:
    if not (args.trace or args.html is not None) or name not in _core.models():
        return
    if _core.trace_schema(name) is None and not find(name)._can_host:
        raise Mistake(f"{name} has no trace")


# A line


def _line(args: argparse.Namespace) -> int:
    words = args.what if len(args.what) > 1 else args.what[0]
    name, _ = recipe.words_of(words)
    if name not in _core.models() and "." not in name:
        raise Mistake(f"there is no file {name}, and no model is called that")
    _check_trace(name, args)
    run = run_recipe(
        words, read=from_file.taken, load=own_model.find, trace=args.trace or args.html is not None
    )
    _cli_run.print_run(run, [c.name for c in run.model.columns], "table")
    if run.fingerprint is not None:
        print(f"fingerprint {run.fingerprint:016x}")
    if run.skipped:
        verb = "was" if run.skipped == 1 else "were"
        print(f"{plural(run.skipped, 'choice')} {verb} not on offer and passed over")
    _show(run, args)
    return EXIT_DONE


# A file


def _file(path: str, args: argparse.Namespace) -> int:
    saved = own_model.with_code(load(path), args.model)
    _check_trace(saved.model.name, args)
    if isinstance(saved, Run):
        for option in ("point", "rep"):
            if getattr(args, option) is not None:
                raise Mistake(f"{path} holds one run: --{option} picks a row of a sweep")
        return _verdict(saved, _values(saved, 0, 0), None, saved.replay, args)
    p, r = _place(saved, args)
    failed = next(((code, text) for i, j, code, text in saved.data.failures if (i, j) == (p, r)), None)
    values = None if failed else _values(saved, p, r)
    return _verdict(saved, values, failed, lambda **more: saved.replay(p, r, **more), args)


def _place(sweep: Sweep, args: argparse.Namespace) -> tuple[int, int]:
    numbers = [
        options.integer(name, getattr(args, name)) if getattr(args, name) is not None else 0
        for name in ("point", "rep")
    ]
    p = grid.find_point(sweep.dims, sweep.coords, sweep.shape, numbers[0])
    r = grid.index("rep", numbers[1], sweep.reps)
    if (p, r, UNFINISHED) in [failure[:3] for failure in sweep.data.failures]:
        raise Mistake(f"point {p}, rep {r} is not finished in this checkpoint")
    return p, r


def _values(result: Run | Sweep, p: int, r: int) -> dict[str, bytes]:
    """Every bit that tells two results apart, by name; of a saved one only what was recorded."""
    if isinstance(result, Run):
        row, mark = result.data.metrics, result.fingerprint or 0
    else:
        row, mark = result.data.metrics[p, r], int(result.data.fingerprints[p, r])
    without = result.origin.metrics if result.origin else ()
    place = () if isinstance(result, Run) else (p, r)
    counts = {name: np.asarray(values, float)[place].tobytes() for name, values in result.data.counts.items()}
    return bits.row_bits(result.model, row, result.data.buckets, mark, without) | counts


def agree(saved: dict[str, bytes], now: dict[str, bytes]) -> bool:
    """Are the `_values` of a result those that were saved? Old files have no fingerprints."""
    return not bits.differing(saved, now)


def _verdict(
    saved: Run | Sweep,
    values: dict[str, bytes] | None,
    failed: tuple[str, str] | None,
    replay: Callable[..., Run],
    args: argparse.Namespace,
) -> int:
    """Replay the row, print whether it matches the saved one, and return the exit code."""
    version, model = saved.provenance["distlab"], saved.model
    run, error = None, None
    budget = {limit: amount for limit, amount in (saved.data.budget or {}).items() if amount}
    try:
        with recording(silent=True):  # a difference is reported below
            run = replay(budget=budget)
    except (ValueError, TypeError, KeyError, MemoryError, RuntimeError) as told:
        if isinstance(told, _core.Cancelled) or (failed is None and not hasattr(told, "row")):
            raise
        error = str(told)
    if failed is not None or values is None or run is None:
        same = failed is not None and error == failed[1]
        lines = [f"saved: {failed[1] if failed else 'a result'}", f"now:   {error or 'a result'}"]
        what = f"it fails as it did: {error}"
    else:
        warn(*run.warnings)
        again = _values(run, 0, 0)
        same = agree(values, again)
        lines = _differences(values, again)
        mark = f"fingerprint {run.fingerprint:016x}" if run.fingerprint else "bucket"
        what = f"every column and {mark} agree"
    if same:
        print(f"{model.name}: the same result: {what}")
        code = EXIT_DONE
    else:
        print("\n".join([f"{model.name}: a different result", *lines]))
        code = EXIT_BROKEN if version == _core.VERSION else EXIT_UNKNOWN
        if failed is not None and failed[0] == "ELIMIT" and saved.data.budget is None:
            print("the file does not hold the budget of its sweep, so the row ran with the default budget")
            code = EXIT_UNKNOWN
    if version != _core.VERSION:
        print(f"the file was made by distlab {version}, this is {_core.VERSION}: results may differ")
    if run is not None and (args.trace or args.html is not None):
        _show(replay(trace=True), args)
    return code


def _differences(saved: dict[str, bytes], now: dict[str, bytes]) -> list[str]:
    """What differs, as lines."""
    lines = [bits.sentence(name, saved, now) for name in bits.differing(saved, now)]
    more = [f"and {len(lines) - COLUMNS_SHOWN} more"] if len(lines) > COLUMNS_SHOWN else []
    return lines[:COLUMNS_SHOWN] + more


def _show(run: Run, args: argparse.Namespace) -> None:
    """The trace as text, the diagram as a page."""
    if args.trace:
        print(run.trace.text())
    if args.html is not None:
        run.trace.diagram().save(args.html)
        print(f"wrote {args.html}")
