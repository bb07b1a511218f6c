"""The command line: `python -m distlab COMMAND`: find, list, describe, run, sweep, show, solve,
sensitivity, optimise, fit, whatif, gate, fit-scalability, miss-ratios, replay, check, check-schemas,
search-schedules, maelstrom, drill, export, config, doctor, notebooks, playground, guesses, grade, new-model.

Names and values are those of the library: `--arrival-rate 90` and `arrival_rate=90` set the same parameter,
and the flags of `run` and `sweep` are made from the model's descriptor. In `sweep` a parameter may take
several values: `10:95:18` (18 values, evenly spaced), `log:1:100:10` (geometrically), `1,2,4` (these).
Exit codes: 0 done, 1 no (a replay differs), 2 a user's mistake (one line on stderr), 3 unknown, 130
interrupted.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from distlab import _core
from distlab._base import files, user_output
from distlab.cli.terminal import (
    EXIT_BROKEN,
    EXIT_DONE,
    EXIT_INTERRUPTED,
    EXIT_MISTAKE,
    EXIT_UNKNOWN,
    FORMATS,
    PROG,
    Mistake,
    Parser,
    _complain,
    _near,
    print_anywhere,
    takes_policies,
    write_json,
    write_rows,
)

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._base.descriptors import Descriptor
    from distlab._inputs.model import Model


def main(argv: Sequence[str] | None = None) -> int:
    """Run one command; returns the exit code."""
    print_anywhere()
    try:
        with user_output.on_stderr(), files.one_command():
            code = _dispatch(list(sys.argv[1:] if argv is None else argv))
        sys.stdout.flush()
        return code
    except SystemExit as stop:  # --help and --version
        return int(stop.code or 0)
    except KeyboardInterrupt:
        return _complain("interrupted", EXIT_INTERRUPTED)
    except BrokenPipeError:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return EXIT_DONE
    except (Mistake, ValueError, TypeError, OSError, ImportError, MemoryError) as error:
        code = EXIT_UNKNOWN if type(error).__name__ == "EmptyError" else EXIT_MISTAKE
        return _complain(str(error) or type(error).__name__, code)
    except KeyError as error:
        return _complain(str(error.args[0] if error.args else error), EXIT_MISTAKE)
    except RuntimeError as error:
        mistakes = ("BudgetError", "PolicyError", "FunctionError", "NodeError")
        kinds = {"Cancelled": EXIT_INTERRUPTED} | dict.fromkeys(mistakes, EXIT_MISTAKE)
        return _complain(str(error), kinds.get(type(error).__name__, EXIT_BROKEN))


def _show_warning(message: object, *_rest: object, **_more: object) -> None:
    _complain(f"warning: {message}", 0)


COMMANDS = {
    "find": "search models, parameters, metrics, presets, lessons and the glossary",
    "list": "the models",
    "describe": "a model: parameters with units, ranges and defaults, metrics, source",
    "run": "one run of a model",
    "sweep": "a model over ranges of its parameters",
    "show": "a model at work, as a page with a moving picture that you can break",
    "solve": "the value of a parameter at which a model reaches a target",
    "sensitivity": "which of many settings matter, and where a goal fails",
    "optimise": "the cheapest settings that meet your goals, or a trade-off",
    "fit": "a model's parameters from a load test or a time series",
    "whatif": "a base and changed variants of it: paired differences, asserts, a page",
    "gate": "a readiness checklist whose lines are injected faults with bounds",
    "fit-scalability": "the universal scalability law from a load test in a CSV file",
    "miss-ratios": "cache sizes and eviction policies on the requests of a log",
    "replay": "a row of a saved sweep, or the line printed with a result, once more",
    "check": "is a recorded history linearizable, or serializable?",
    "check-schemas": "which registry modes accept your Avro schemas, and who upgrades first",
    "search-schedules": "does a protocol keep its invariants in every schedule?",
    "maelstrom": "test a program that speaks Maelstrom's protocol on the simulated network",
    "drill": "play a blind incident, score a policy, or compute a playbook's checklist",
    "export": "a saved result as CSV, JSON, netCDF and others; the trace of a row as text, page, picture",
    "config": "flags for compiling against the C library",
    "doctor": "versions, extras, cores, and a self-check",
    "notebooks": "copy the lessons into a directory",
    "playground": "every model as a web page that simulates, without Python",
    "guesses": "draw a class's guesses for a lesson in one picture",
    "grade": "grade the lessons that a class has handed in, and show which task was hard",
    "new-model": "write a model of your own to start from, in a checkout or as a library",
}


def _dispatch(argv: list[str]) -> int:
    import warnings

    warnings.showwarning = _show_warning
    if not argv or argv[0] in ("-h", "--help", "help"):
        _overview()
        return EXIT_DONE if argv else _complain("name a command, for example: distlab list", EXIT_MISTAKE)
    command, rest = argv[0], argv[1:]
    if command in ("-V", "--version"):
        print(_core.VERSION)
        return EXIT_DONE
    if takes_policies(argv) and any(word.partition("=")[0] == "--policy" for word in rest):
        from distlab.cli import policy_option

        with policy_option.loaded(rest) as others:
            return _command(command, others)(others)
    return _command(command, rest)(rest)


def _command(name: str, argv: list[str]) -> Callable[[list[str]], int]:
    """The function of a command. Only its own module is imported, which keeps the start fast."""
    command: Callable[[list[str]], int]
    match name:
        case "find":
            from distlab.cli.find import command
        case "list":
            command = _list
        case "describe":
            command = _describe
        case "run":
            from distlab.cli.run import run_command as command
        case "sweep":
            from distlab.cli.run import sweep_command as command
        case "show":
            from distlab.cli.show import command
        case "solve":
            from distlab.cli.solve import command
        case "sensitivity":
            from distlab.cli.sensitivity import command
        case "optimise":
            from distlab.cli.optimise import command
        case "fit":
            from distlab.cli.fit import command
        case "whatif" if "--kafka" in argv:
            from distlab.cli.whatif_kafka import command
        case "whatif":
            from distlab.cli.whatif import command
        case "gate":
            from distlab.cli.gate import command
        case "fit-scalability":
            from distlab.cli.fit_scalability import command
        case "miss-ratios":
            from distlab.cli.miss_ratios import command
        case "replay":
            from distlab.cli.replay import command
        case "check":
            from distlab.cli.check import command
        case "check-schemas":
            from distlab.cli.check_schemas import command
        case "search-schedules":
            from distlab.cli.search_schedules import command
        case "maelstrom":
            from distlab.cli.maelstrom import command
        case "drill":
            from distlab.cli.drill import command
        case "export":
            from distlab.cli.export import command
        case "config":
            command = _config
        case "doctor":
            command = _doctor
        case "notebooks":
            from distlab.cli.lessons import notebooks as command
        case "playground":
            command = _playground
        case "guesses":
            from distlab.cli.lessons import guesses as command
        case "grade":
            from distlab.cli.grade import command
        case "new-model":
            from distlab.cli.new_model import command
        case _:
            raise Mistake(f"unknown command {name!r}{_near(name, COMMANDS)}; there are {', '.join(COMMANDS)}")
    return command


def _overview() -> None:
    width = max(map(len, COMMANDS))
    lines = "\n".join(f"  {name:<{width}}  {text}" for name, text in COMMANDS.items())
    print(
        f"distlab {_core.VERSION}: a laboratory for distributed systems\n\n"
        f"usage: python -m distlab COMMAND ...\n\n{lines}\n\n"
        "Each command has --help; `run MODEL --help` lists the parameters of a model.\n"
        "MODEL can also be FILE.py:NAME, a function or a cluster of your own.\n\n"
        "examples:\n"
        "  python -m distlab find retry storm\n"
        "  python -m distlab run queueing.station --arrival-rate 90\n"
        "  python -m distlab sweep queueing.station arrival_rate=10:95:18 servers=1,2 --plot wait.png"
    )


def _model_argument(text: str) -> Model:
    """A model by its name or as FILE.py:NAME; a wrong name raises with the nearest one."""
    from distlab.cli import own_model

    return own_model.find(text, {})[0]


def _list(argv: list[str]) -> int:
    parser = Parser(
        prog=f"{PROG} list", description="List the models, or those with a text in name or title."
    )
    parser.add_argument("text", nargs="?", default="", help="part of a name or title")
    parser.add_argument("--format", choices=FORMATS, default="table")
    args = parser.parse_args(argv)
    from distlab._inputs import model as _model

    models = [m for m in _model.models() if args.text.lower() in f"{m.name} {m.title}".lower()]
    if not models:
        raise Mistake(
            f"no model has {args.text!r} in its name or title (`{PROG} find` searches everything)"
            f"{_near(args.text, _model.models().names)}"
        )
    write_rows(
        args.format,
        ["model", "title", "kind"],
        [[m.name, m.title, "exact" if m.exact else "simulation"] for m in models],
    )
    return EXIT_DONE


def _describe(argv: list[str]) -> int:
    parser = Parser(prog=f"{PROG} describe", description="Describe a model, as its docstring does.")
    parser.add_argument("model", help="its name; or policies, or a decision such as policies.retry")
    parser.add_argument("--format", choices=("text", "json"), default="text")
    args = parser.parse_args(argv)
    if args.model.partition(".")[0] == "policies" and args.model not in _core.models():
        return _describe_policies(args.model.partition(".")[2], args.format)
    model = _model_argument(args.model)
    if args.format == "json":
        write_json(
            {
                "name": model.name,
                "title": model.title,
                "doc": model.doc,
                "source": model.source,
                "exact": model.exact,
                "essentials": list(model.essentials),
                "parameters": [_plain(f) for f in model.fields],
                "metrics": [_plain(f) for f in model.metrics],
                "columns": [_plain(f) for f in model.columns],
                "outputs": [{"name": o.name, "doc": o.doc} for o in model.outputs],
                "guarantees": [_plain(g) for g in model.guarantees],
                "bugs": [_plain(b) for b in model.bugs],
                "theory_columns": list(model.theory_columns),
                "adapter": model.adapter,
            }
        )
    else:
        print(f"{model.name}: {model.docstring()}")
    return EXIT_DONE


def _describe_policies(decision: str, form: str) -> int:
    from distlab import policies

    if decision and decision not in policies.__all__:
        raise Mistake(f"unknown decision {decision!r}; there are {', '.join(policies.__all__)}")
    if form == "json":
        write_json(_core.decisions()[decision] if decision else _core.decisions())
    else:
        print((getattr(policies, decision) if decision else policies).__doc__)
    return EXIT_DONE


def _plain(row: Descriptor) -> JsonObject:
    """A descriptor row as JSON can hold it."""
    kept = {k: v for k, v in row.items() if k not in ("dtype", "off", "scale") and v is not None}
    if kept.get("table"):
        kept["table"] = {
            "name": row["table"].name,
            "columns": [c.name for c in row["table"].columns],
        }
    return kept


def _config(argv: list[str]) -> int:
    parser = Parser(prog=f"{PROG} config", description="Where the C library is; without a flag, everything.")
    for name, text in (
        ("cflags", "flags for the compiler"),
        ("libs", "flags for the linker"),
        ("prefix", "directory of include/ and lib/"),
        ("includedir", "directory of <distlab/...>"),
        ("version", "version of the library"),
        ("models", "the models as <distlab/models.h> declares them, one a line"),
    ):
        parser.add_argument(f"--{name}", action="store_true", help=text)
    args = parser.parse_args(argv)
    from distlab.cli import doctor

    facts = doctor.config()
    wanted = [name for name in facts if getattr(args, name)]
    for name in wanted or facts:
        if isinstance(facts[name], Exception):
            if wanted:
                raise facts[name]
            print(f"{name}: {facts[name]}")
            continue
        print(facts[name] if wanted else f"{name}: {' '.join(facts[name].split(chr(10)))}")
    return EXIT_DONE


def _doctor(argv: list[str]) -> int:
    parser = Parser(
        prog=f"{PROG} doctor", description="Versions, extras, cores, and a check of known answers."
    )
    parser.parse_args(argv)
    from distlab.cli import doctor

    lines, healthy = doctor.report()
    print("\n".join(lines))
    return EXIT_DONE if healthy else EXIT_BROKEN


def _playground(argv: list[str]) -> int:
    parser = Parser(
        prog=f"{PROG} playground",
        description="Write pages that simulate in a browser: all models, and a checker for histories. They "
        "need no server and no network.",
    )
    parser.add_argument("directory", metavar="DIR", help="where the pages go")
    args = parser.parse_args(argv)
    from distlab._inputs import model as _model
    from distlab._live import playground

    first, *_ = playground.write(args.directory, [m for m in _model.models() if m.built_in])
    print(f"open {first}")
    return EXIT_DONE
