"""`distlab fit`: the settings with which a model reproduces a load test or a time series."""

from __future__ import annotations

import argparse
import ast
import os
import re
import shlex
import sys
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base.checks import pieces
from distlab._diagnostics.studies import add_warnings
from distlab._inputs import recipe
from distlab._inputs.call import resolve
from distlab._inputs.of_preset import treating_as_untouched
from distlab._outputs.warned import make_records
from distlab.cli import options, study
from distlab.cli.own_model import Brought
from distlab.cli.terminal import EXIT_BROKEN, EXIT_DONE, PROG, Mistake, command_line, write_json, write_rows
from distlab.cli.values import _name

if TYPE_CHECKING:
    from distlab._samples.scalability import Estimate
    from distlab._studies.fit.prediction import Prediction
    from distlab._studies.fit.result import Fit

QUOTED = r"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*\""""
# Matches the advice in errors of the CSV readers.
ADVICE = re.compile(rf"columns=\{{({QUOTED}): ({QUOTED}|None)\}}")
LONG_DECIMAL = re.compile(r"\d+\.\d{9,}(e[+-]?\d+)?")  # more digits than a fit can determine
RECORDING_SETTINGS = ("rate_curve", "interval", "sample_interval")  # settings that describe the recording


def _add_options(group: argparse._ArgumentGroup) -> None:
    group.add_argument(
        "--column",
        action="append",
        default=[],
        metavar="TITLE=NAME",
        help='what a column is: "slow=latency_p99 (ms)", a unit as in failed=%%, or nothing to leave it out',
    )
    group.add_argument("--unit", metavar="UNIT", help="of measured times that state none, such as ms")
    group.add_argument(
        "--hold-out",
        metavar="ROWS|TIME|none",
        help="only predict these rows (from 0; last is the last), or a series after a time such as 90s "
        "(default: each load or block of time in turn)",
    )
    group.add_argument(
        "--predict",
        action="append",
        default=[],
        metavar="NAME=A,B,C",
        help="predict the measured columns with these values of a parameter; repeat it for several",
    )
    group.add_argument(
        "--load-at",
        action="append",
        default=[],
        metavar="COLUMN=VALUE",
        help="the load at which a column reaches a value (200ms), or a multiple of its first (2x)",
    )
    group.add_argument("--plot-steps", metavar="OUT.png", help="draw load and latency of a test over time")
    group.add_argument("--reps", metavar="N", help="repetitions for the estimate and the noise (default 32)")


COMMAND = study.Command(
    "fit",
    "Fit settings of a model to a load test or a time series in FILE, which follows the model (- is the\n"
    "standard input). The exit code is 1 if the model does not fit the data.",
    "queueing.station load.csv --vary service=1ms:50ms --vary servers=1:16 --load-at latency_p99=2x",
    _add_options,
)


def command(argv: list[str]) -> int:
    """Fit the model to the file, then print and plot the fit and the requested predictions."""
    source, argv = _split_off_file(argv)
    call = study.parse(COMMAND, argv)
    args = call.args
    from distlab._studies.fit.study import fit

    columns = {title: meaning or None for title, meaning in _parse_pairs("--column", args.column, empty=True)}
    predict_at = {_name(name): pieces(text, ",") for name, text in _parse_pairs("--predict", args.predict)}
    limits = _parse_pairs("--load-at", args.load_at)
    _check_questions(call, predict_at, limits)
    reps_keyword: dict[str, Any] = {} if args.reps is None else {"reps": options.integer("reps", args.reps)}
    keywords = dict(call.keywords)
    brought = Brought(call.model, {name: keywords.pop(name) for name in args.brought if name in keywords})
    try:
        with treating_as_untouched(args.of_preset):
            result = fit(
                brought or call.model,
                sys.stdin.buffer if source == "-" else source,
                vary=call.vary,
                columns=columns,
                unit=args.unit,
                hold_out=_parse_hold_out(args.hold_out),
                **reps_keyword,
                **keywords,
            )
    except ValueError as error:
        error.args = (_for_terminal(str(error)),)
        raise
    add_warnings(result, call.input_warnings)
    result.notes = [_for_terminal(note) for note in result.notes]
    prediction = result.predict(_columns_to_predict(result), **predict_at) if predict_at else None
    loads = {f"{column}={text}": _load_at(result, column, text) for column, text in limits}
    write = {"table": _write_table, "csv": _write_csv, "json": _write_json}[args.format]
    write(result, _words(result, call), prediction, loads)
    if args.plot:
        result.plot().save(args.plot)
    if args.plot_steps:
        if result.load_test is None:
            raise Mistake("--plot-steps needs a load test over time, such as a file of k6, JMeter or Locust")
        result.load_test.plot().save(args.plot_steps)
    return EXIT_DONE if result.fits else EXIT_BROKEN


def _split_off_file(argv: list[str]) -> tuple[str, list[str]]:
    """Return the name of the data file, and the remaining arguments."""
    if not argv or argv[0].startswith("-") or {"-h", "--help"} & set(argv):
        return "", [word for k, word in enumerate(argv) if k == 0 or word in ("-h", "--help")]
    word = argv[1] if len(argv) > 1 else ""
    if word != "-" and not os.path.exists(word) and (not word or word.startswith("-") or "=" in word):
        raise Mistake(f"fit needs a model and then a file, for example: {PROG} fit {COMMAND.example}")
    return word, [argv[0], *argv[2:]]


def _parse_pairs(option: str, texts: list[str], empty: bool = False) -> list[tuple[str, str]]:
    first_values: dict[str, str] = {}
    pairs = []
    for text in texts:
        name, equals, value = (part.strip() for part in text.rpartition("="))
        if not equals or not name or not (value or empty):
            raise Mistake(f"{option} {text}: write NAME=VALUE")
        if first_values.setdefault(name, value) != value and option != "--load-at":
            raise Mistake(f"{option} {name} is given twice")
        pairs.append((name, value))
    return pairs


def _check_questions(
    call: study.Call, predict_at: dict[str, list[str]], limits: list[tuple[str, str]]
) -> None:
    """Validate --predict and --load-at before the slow fit starts."""
    from distlab._studies.fit import conditions, titles

    conditions.given_values(call.model, predict_at)
    for column, _ in limits:
        if "." not in column and titles.of_model(call.model).find(column) is None:
            call.model.column(column)


def _parse_hold_out(text: str | None) -> Any:
    if text is None or text == "none":
        return text is None
    words = [word.strip().replace("last", "-1") for word in text.split(",")]
    return [int(word) for word in words] if all(re.fullmatch(r"-?\d+", word) for word in words) else text


def _for_terminal(text: str) -> str:
    """Rewrite advice about Python arguments in a message as advice about this command's options."""

    def option(match: re.Match[str]) -> str:
        title, meaning = map(ast.literal_eval, match.groups())
        return "--column " + shlex.quote(f"{title}={meaning or ''}")

    text = text.replace("load_test.plot()", "--plot-steps OUT.png")
    return ADVICE.sub(option, text).replace('unit="ms", or "s" or "us"', "--unit ms, or s or us")


def _columns_to_predict(result: Fit) -> list[str] | None:
    """Return the columns to predict after fitting a time series, or None to predict the measured columns."""
    from distlab._studies.fit.series import Series

    if not isinstance(result.observations, Series):
        return None
    return [name for name in result.errors if name in result.model.columns] or [result.model.main_column]


def _load_at(result: Fit, column: str, text: str) -> Estimate:
    if text.endswith("x"):
        return result.load_at(column, times=options.real("load-at", text[:-1]))
    return result.load_at(column, text)


def _words(result: Fit, call: study.Call) -> list[str]:
    """Return the model's name and its fitted settings as command-line arguments for `run` and `sweep`."""
    settings = {n: v for n, v in result.settings.items() if n not in RECORDING_SETTINGS or n in call.keywords}
    typed_texts = {_name(name): text for name, _, text in (pair.partition("=") for pair in call.args.pairs)}
    words = [call.model.reference or call.model.name]
    for name, value in settings.items():
        if name in typed_texts and value is call.keywords.get(name):
            text = typed_texts[name]
        elif isinstance(value, (str, int, float)) or value is None:
            text = str(value)
        elif "." in name:
            text = str(value.text)
        else:
            plan = resolve(result.model, {name: value}, check=False)
            text = recipe._value_text(plan.model, plan.model.field(name), plan.rows.reshape(-1)[0], plan.pool)
        if name not in typed_texts and len(text) < 200:
            text = LONG_DECIMAL.sub(lambda number: f"{float(number[0]):.6g}", text)
        words.append(f"{name}={text}")
    return words


def _write_table(
    result: Fit, words: list[str], prediction: Prediction | None, loads: dict[str, Estimate]
) -> None:
    print(result)
    if prediction is not None:
        print(f"\n{prediction!r}")
    if loads:
        print("", *loads.values(), sep="\n")
    load = result.load or next((name for name in result.settings if name == "rate_curve"), None)
    print(
        f"\nThe fitted model{', without the load,' if load else ''} for run, sweep, sensitivity and optimise:"
    )
    print(f"  {command_line('run', *words)}")


def _prediction_records(prediction: Prediction | None) -> list[dict[str, Any]]:
    if prediction is None:
        return []
    conditions = {name: values.tolist() for name, values in prediction.conditions.items()}
    columns = {
        name: [np.asarray(array).tolist() for array in value_and_bounds]
        for name, value_and_bounds in prediction.items()
    }
    return [
        {
            "at": dict(zip(conditions, at, strict=True)),
            "column": name,
            "value": value,
            "low": low,
            "high": high,
        }
        for name, value_and_bounds in columns.items()
        for *at, value, low, high in zip(*conditions.values(), *value_and_bounds, strict=True)
    ]


def _write_csv(
    result: Fit, words: list[str], prediction: Prediction | None, loads: dict[str, Estimate]
) -> None:
    """One row for each number, in SI units; the sentences go to stderr."""
    from distlab._studies.fit.report import records

    rows = [
        ["setting", r["setting"], "", r["value"], r["low"], r["high"]] for r in records(result, "setting")
    ]
    for name, error in result.errors.items():
        rows += [
            ["error", name, kind, getattr(error, kind), "", ""] for kind in ("fitted", "held_out", "highest")
        ]
    for record in _prediction_records(prediction):
        at = " ".join(f"{name}={value}" for name, value in record["at"].items())
        rows.append(["prediction", record["column"], at, record["value"], record["low"], record["high"]])
    rows += [["load", result.load, question, *estimate] for question, estimate in loads.items()]
    write_rows("csv", ["kind", "name", "at", "value", "low", "high"], rows)
    notes = [*result.notes, *(prediction.notes if prediction else ()), command_line("run", *words)]
    print(*notes, sep="\n", file=sys.stderr)


def _write_json(
    result: Fit, words: list[str], prediction: Prediction | None, loads: dict[str, Estimate]
) -> None:
    from distlab._studies.fit.report import records

    attributes = ("fits", "confidence", "seed", "runs", "undetermined", "at_edge")
    write_json(
        {"model": result.model.name, **{name: getattr(result, name) for name in attributes}}
        | {f"{per}s": records(result, per) for per in ("setting", "column", "value")}
        | {
            "confounded": [group._asdict() for group in result.confounded],
            "predictions": _prediction_records(prediction),
            "loads": [
                {"at": at, "load": result.load, **estimate._asdict()} for at, estimate in loads.items()
            ],
            "arguments": words,
            "notes": [*result.notes, *(prediction.notes if prediction else ())],
            "warnings": make_records(result.warnings),
            "prediction_warnings": make_records(prediction.warnings if prediction else ()),
        }
    )
