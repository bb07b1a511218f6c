"""What the commands for many settings share: `--vary`, the options of the runs, and the other parameters."""

from __future__ import annotations

import argparse
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab._inputs import model as _model
from distlab._inputs.recipe import value_of
from distlab.cli import from_file
from distlab.cli.run import (
    SHORTHANDS,
    _check_files,
    _given,
    _integer,
    _model_options,
    _real,
    _with_pairs,
    preset_option,
)
from distlab.cli.terminal import FORMATS, PROG, Mistake, Parser, _near
from distlab.cli.values import VARY_HELP, varied, without_preset

if TYPE_CHECKING:
    from distlab._inputs.model import Model


class Command(NamedTuple):
    """A command's name, help and example (what follows the name), and what adds its own options."""

    name: str
    description: str
    example: str
    options: Callable[[argparse._ArgumentGroup], object]


class Call(NamedTuple):
    """A parsed command line. `keywords` are the parameters and the options of the runs."""

    model: Model
    vary: dict[str, Any]
    keywords: dict[str, Any]
    args: argparse.Namespace


def parse(command: Command, argv: list[str]) -> Call:
    """Read the arguments that follow the name of the command."""
    example = f"{PROG} {command.name} {command.example}"
    if argv and argv[0] in ("-h", "--help"):
        _parser(command, None).parse_args(argv[:1])
    if not argv or argv[0].startswith("-"):
        raise Mistake(f"{command.name} needs a model first, for example: {example}")
    model = _model.find(argv[0])
    parser = _parser(command, model)
    args, strange = parser.parse_known_intermixed_args(_with_pairs(argv[1:]))
    if strange:
        known = [s for a in parser._actions for s in a.option_strings]
        word = strange[0].partition("=")[0]
        raise Mistake(f"{command.name} has no option {word}{_near(word, known)}")
    if not args.vary:
        raise Mistake(f"{command.name} needs --vary, for example: {example}")
    model, given = _given(model, args)
    vary = varied(model, args.vary)
    _check_files(args)
    texts, values = from_file.taken(model, without_preset(given, vary, args))
    values |= {name: value_of(model, name, text) for name, text in texts.items()}
    return Call(model, vary, values | _options(args), args)


def _options(args: argparse.Namespace) -> dict[str, Any]:
    numbers = (("seed", _integer), ("threads", _integer), ("confidence", _real))
    found: dict[str, Any] = {n: read(n, text) for n, read in numbers if (text := vars(args)[n]) is not None}
    return found | {name: v for name in ("executor", "checkpoint", "progress") if (v := vars(args)[name])}


def _parser(command: Command, model: Model | None) -> Parser:
    parser = Parser(
        prog=f"{PROG} {command.name} {model.name if model else 'MODEL'}",
        usage="%(prog)s [name=value ...] --vary NAME=LOW:HIGH ... [options]",
        description=command.description,
        epilog=f"example:\n  {PROG} {command.name} {command.example}",
    )
    parser.add_argument("pairs", nargs="*", metavar="name=value", help="parameters that stay as they are")
    question = parser.add_argument_group("the question")
    question.add_argument("--vary", action="append", metavar="NAME[=VALUES]", help=VARY_HELP)
    command.options(question)
    call = parser.add_argument_group("the call")
    preset_option(call, model)
    call.add_argument("--seed", metavar="N", help="root of all randomness (default 1)")
    call.add_argument("--confidence", metavar="P", help="level of intervals (default 0.95)")
    call.add_argument("--threads", metavar="N", help="threads (default: every core)")
    call.add_argument("--executor", choices=SHORTHANDS, help="who runs the rows")
    call.add_argument(
        "--checkpoint", metavar="DIRECTORY", help="keep finished runs; the same command goes on"
    )
    call.add_argument("--progress", action="store_true", help="show a progress bar")
    call.add_argument("--format", choices=FORMATS, default="table", help="how to print (default table)")
    call.add_argument("--plot", metavar="FILE.png", help="draw the answer (png, svg or pdf)")
    if model:
        _model_options(parser, model, "run")
    return parser
