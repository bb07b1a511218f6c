"""`distlab run` and `distlab sweep`: flags from the descriptor, results as a table, CSV or JSON."""

from __future__ import annotations

import argparse
import math
import sys
from collections.abc import Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from distlab._base import codes, notices
from distlab._base import units as _units
from distlab._base.checks import pieces, plural, warn
from distlab._base.late import public
from distlab._diagnostics.studies import add_warnings
from distlab._inputs import design, dotted
from distlab._inputs.call import resolve
from distlab._inputs.of_preset import treating_as_untouched
from distlab._outputs import assumptions, bottleneck, named, omitted, run_length, warned
from distlab._outputs.component_run import violations
from distlab._outputs.design_table import list_traits
from distlab.cli import from_file, options
from distlab.cli.sweep_table import _print_sweep
from distlab.cli.terminal import (
    EXIT_DONE,
    PROG,
    Mistake,
    Parser,
    _near,
    write_json,
    write_rows,
)
from distlab.cli.values import VARY_HELP, _sweep_value, varied, without_preset

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

COLUMNS_SHOWN = 6


def command(name: str, argv: list[str]) -> int:
    """Parse the options of `run` or `sweep` and do it."""
    model, args = options.parse(name, f"{PROG} {name} queueing.station", partial(_parser, name), argv)
    model, given = options.given_texts(model, args, several=name == "sweep")
    options.check_files(args)
    with treating_as_untouched(args.of_preset):
        return (_run if name == "run" else _sweep)(model, given, args)


run_command = partial(command, "run")
sweep_command = partial(command, "sweep")


def _parser(name: str, model: Model | None) -> Parser:
    """Common options, and one flag for each parameter of the model."""
    title = (
        f"{model.name}: {model.title}"
        if model
        else f"{name} a model; `{name} MODEL --help` lists its parameters"
    )
    parser = Parser(
        prog=f"{PROG} {name} {model.name if model else 'MODEL'}",
        description=title,
        usage="%(prog)s [name=value ...] [options]",
    )
    parser.add_argument(
        "pairs", nargs="*", metavar="name=value", help="parameters instead of flags, also db.workers=2"
    )
    call = parser.add_argument_group("the call")
    call.add_argument("--seed", default="1", metavar="N", help="root of all randomness (default 1)")
    options.add(call, "format")
    call.add_argument("--plot", metavar="FILE.png", help="draw the result (png, svg or pdf)")
    call.add_argument("--columns", metavar="A,B", help="columns to print (default: the main ones)")
    options.add_preset(call, model)
    if name == "sweep":
        _sweep_options(call)
    elif model is None or model.outputs:
        tables = list(dict.fromkeys([*model.outputs.names, *model._roles])) if model else None
        text = "print this output table in place of the metrics"
        if model and tables and dotted.COMPONENTS in tables:
            call.add_argument("--table", metavar="NAME", help=f"{text}: {', '.join(tables)}, or db.series")
        else:
            call.add_argument("--table", choices=tables, help=text)
    if model:
        options.add_parameters(parser, model, name)
    return parser


def _sweep_options(call: argparse._ArgumentGroup) -> None:
    call.add_argument("--vary", action="append", metavar="NAME[=VALUES]", help=f"for a sample: {VARY_HELP}")
    call.add_argument("--points", metavar="N", help="points of the sample (default 256)")
    call.add_argument("--sampler", choices=("sobol", "lhs"), help="how they are drawn (default sobol)")
    call.add_argument("--reps", metavar="N", help="repetitions of each point (default 20; with --vary 4)")
    call.add_argument(
        "--crn",
        action=argparse.BooleanOptionalAction,
        help="common random numbers at all points (default, except with --vary)",
    )
    options.add(call, "threads", "confidence")
    call.add_argument("--save", metavar="FILE.npz", help="save the result; dl.load reads it")
    options.add(call, "executor")
    call.add_argument("--checkpoint", metavar="FILE", help="keep finished rows, and run only missing ones")
    call.add_argument(
        "--errors",
        choices=("raise", "mask"),
        help="stop at a failed row, or leave it out (default raise; with --vary mask)",
    )
    options.add(call, "progress")
    call.add_argument("--x", metavar="NAME", help="parameter along the x axis of --plot")
    call.add_argument("--y", metavar="A,B", help="columns of --plot")
    call.add_argument("--hue", metavar="NAME", help="parameter told apart by colour in --plot")


def _wanted(model: Model, args: argparse.Namespace, default: list[str]) -> list[str]:
    names = [n.strip() for n in args.columns.split(",")] if args.columns else default
    return [model.column(n).name for n in names]


def _run(model: Model, given: dict[str, str], args: argparse.Namespace) -> int:
    for n, text in given.items():
        if model.field(n).type in ("double", "int", "bool") and len(pieces(text, ",")) > 1:
            raise Mistake(f"{n}={text} has several values: use `{PROG} sweep {model.reference} {n}={text}`")
    with notices.recording() as input_warnings:
        call = options.parameters(model, given) | options.numbers(args, "seed")
    if getattr(args, "table", None):
        return _print_table(model, call, args, input_warnings)
    names = _wanted(model, args, [c.name for c in model.columns])
    run = model(**call, keep=dotted.outputs(model, names))
    add_warnings(run, input_warnings)
    theory = dict(run.theory or {})
    if args.plot:
        from distlab._plots import pictures

        pictures.plot_run(run).save(args.plot)
    if args.format == "json":
        said = {n: _units.value_text(run[n], run.column(n)) for n in names if run.column(n).choices}
        why = {n: run.why_no_theory(n) for n in names if n in model.theory_columns and n not in theory}
        write_json(
            {
                "model": model.name,
                "seed": run.seed,
                "params": _texts(model, run.params),
                "metrics": {n: float(run[n]) for n in names},
                "theory": {n: float(v) for n, v in theory.items() if n in names},
                "warnings": warned.make_records(run.warnings),
            }
            | ({"names": said} if said else {})
            | ({"why_no_theory": why} if why else {})
        )
    else:
        print_run(run, names, args.format)
    return EXIT_DONE


def _print_table(
    model: Model, call: dict[str, Any], args: argparse.Namespace, input_warnings: list[notices.Notice]
) -> int:
    """The rows of one output table in SI units, with the columns of `Run.table`."""
    if args.plot:
        raise Mistake("--plot draws the metrics; leave out --table or --plot")
    run = model(**call, keep=args.table)
    add_warnings(run, input_warnings)
    table = run.table(args.table)
    known = list(table.dtype.names)
    head = [name.strip() for name in args.columns.split(",")] if args.columns else known
    for name in head:
        if name not in known:
            raise Mistake(f"the table {args.table} has no column {name}{_near(name, known)}")
    columns = model.outputs[model._output_name(args.table)].columns
    choices = {c.name: c.choices for c in columns if c.type == "choice"}

    def cell(name: str, value: Any) -> object:
        if name in choices and 0 <= value < len(choices[name]):
            return choices[name][int(value)]
        return value.decode() if isinstance(value, bytes) else value

    rows = [[cell(name, row[name].item()) for name in head] for row in table]
    if args.format == "json":
        records = [dict(zip(head, row, strict=True)) for row in rows]
        write_json({"model": model.name, "rows": records, "warnings": warned.make_records(run.warnings)})
    else:
        write_rows(args.format, head, rows)
    return EXIT_DONE


def _write_rows_of_run(
    warnings: Sequence[notices.Notice], form: str, head: list[str], rows: list[list[Any]]
) -> None:
    """Print a table, or CSV with a column for each code among the warnings, as in `Run.frame`."""
    marks = warned.make_export_columns(warnings, 1) if form == "csv" else {}
    write_rows(form, [*head, *marks], [row + [1] * len(marks) for row in rows])


def print_run(run: Run, names: list[str], form: str) -> None:
    """One row for each column: value, unit, closed form."""
    model, theory = run.model, dict(run.theory or {})
    rows = [[n, float(run[n]), model.column(n).unit or "", float(theory.get(n, math.nan))] for n in names]
    if form == "table":
        rows = [_display(model, row) for row in rows]
    failed = omitted.make_export_columns(run, names) if form == "csv" else {}
    rows = [row + [float(shares[0]) for shares in failed.values()] for row in rows]
    _write_rows_of_run(run.warnings, form, ["column", "value", "unit", "closed_form", *failed], rows)
    for sentence in run.theory.reasons(names) if form == "table" else ():
        print(sentence)
    for sentence in omitted.remarks(run, names):
        print(sentence, file=sys.stdout if form == "table" else sys.stderr)
    for line in assumptions.format_lines(run, in_python=False) if form == "table" else ():
        print(line, file=sys.stderr)  # a script may read the table's last line
    for line in run_length.remarks(run, names) if form == "table" else ():
        print(line, file=sys.stderr)
    _print_violations(run)


def _print_violations(result: Run | Sweep) -> None:
    for sentence in violations(result) if result.model.components else ():
        print(sentence, file=sys.stderr)


def _display(model: Model, row: list[Any]) -> list[Any]:
    column = model.column(row[0])
    if column.choices:
        return [row[0], _units.value_text(row[1], column), "", row[3]]
    column = _units.fit_time(column, [row[1]])
    scale = _units.field_factor(column)
    return [row[0], row[1] * scale, _units.field_unit(column), row[3] * scale]


def _texts(model: Model, params: Mapping[str, object]) -> dict[str, object]:
    return {f.name: params[f.name] for f in model.fields if f.name in params}


def _sweep_call(args: argparse.Namespace) -> dict[str, Any]:
    """The options of a sweep or a sample that are given."""
    for name in ("points", "sampler"):
        if getattr(args, name) is not None and not args.vary:
            raise Mistake(f"--{name} needs settings to sample, for example: --vary NAME=LOW:HIGH")
    call = options.of_runs(args, "reps", "confidence", "points")
    for name in ("checkpoint", "crn", "sampler", "errors"):  # the sweep refuses an empty name of a checkpoint
        if getattr(args, name) is not None:
            call[name] = getattr(args, name)
    return call


def _plan(model: Model, vary: dict[str, Any], values: dict[str, Any]) -> design.Plan:
    """Points of the call, in which to look for the rows that columns name."""
    if not vary:
        return resolve(model, values, check=False)
    from distlab._studies.space.space import Space

    return Space(model, vary, values, axes=True).plan


def _run_sample(model: Model, **arguments: object) -> Sweep:
    """Run a sample and print all its warnings, including those that `dl.sample` only stores."""
    with notices.recording() as raised:
        sample: Sweep = public("sample")(model, **arguments)
    warn(*(sample.warnings or raised))
    return sample


def _sweep(model: Model, given: dict[str, str], args: argparse.Namespace) -> int:
    with notices.recording() as input_warnings:
        vary = varied(model, args.vary or ())
        given, from_files = from_file.taken(model, without_preset(given, vary, args))
    # A setting that a cluster brings is one value, whatever commas its text has.
    brought = {n: text for n, text in given.items() if args.brought.get(n) == text}
    values = from_files | options.parameters(model, brought)
    values |= {n: _sweep_value(model, n, text) for n, text in given.items() if n not in brought}
    call = _sweep_call(args)
    from distlab._outputs.main_columns import main_columns, shown_columns

    main = main_columns(model, COLUMNS_SHOWN)
    if model._summary:
        main = [*model._summary, bottleneck.NODE, bottleneck.UTILISATION, *list_traits(model)]
    verdicts = [c.instead for c in map(model.column, main) if codes.is_repeated(c) and c.instead]
    names = _wanted(model, args, main + verdicts)
    y = [n.strip() for n in args.y.split(",")] if args.y else None
    if parts := list(filter(dotted.is_dotted, [*names, *(y or ())])):
        plan = _plan(model, vary, values)
        keep = {named.locate(plan.model, name, plan.rows, plan.pool)[0] for name in parts} - {""}
        call["keep"] = None if args.checkpoint else keep  # a checkpoint does not depend on what is printed
    sweep = _run_sample(model, vary=vary, **call, **values) if vary else model.sweep(**call, **values)
    add_warnings(sweep, input_warnings)
    if args.format == "table" and not args.columns:
        names = shown_columns(sweep, COLUMNS_SHOWN)
    try:
        if args.save:  # before anything is printed: a reader such as `head` can end the output at any line
            sweep.save(args.save)
        if args.plot:
            from distlab._plots import pictures

            pictures.plot_sweep(sweep, x=args.x, y=y, hue=args.hue).save(args.plot)
    except OSError:  # a full disk does not cost the figures too
        _print_sweep(sweep, names, args.format, bool(args.columns))
        raise
    _print_sweep(sweep, names, args.format, bool(args.columns))
    _print_violations(sweep)
    if failures := sweep.data.failures:
        point, rep, _, text = failures[0]
        count = plural(len(failures), "failed row")
        print(f"{count} left out; the first is at point {point}, rep {rep}: {text}", file=sys.stderr)
    return EXIT_DONE
