"""What the commands for many settings share: `--vary`, the options of the runs, and the other parameters."""

from __future__ import annotations

import argparse
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab._base.checks import pieces
from distlab._inputs import model as _model
from distlab._inputs.recipe import value_of
from distlab._studies.space import shapes
from distlab._studies.space.factor import SCALES
from distlab.cli import from_file
from distlab.cli.run import (
    SHORTHANDS,
    _check_files,
    _given,
    _integer,
    _model_options,
    _name,
    _range,
    _real,
    _with_pairs,
    preset_option,
)
from distlab.cli.terminal import FORMATS, PROG, Mistake, Parser, _near

if TYPE_CHECKING:
    from distlab._inputs.model import Model

VARY_HELP = (
    "a setting to vary; repeat it for each. NAME is its typical range, NAME=LOW:HIGH a range, "
    "NAME=log:LOW:HIGH or NAME=linear:LOW:HIGH one with its scale, NAME=A,B,C choices"
)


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


def without_preset(given: dict[str, str], vary: dict[str, Any], args: argparse.Namespace) -> dict[str, str]:
    """The parameters without those that only a preset gives and that vary. A distribution gives its shape."""
    own = {_name(pair.partition("=")[0]) for pair in args.pairs}
    own |= {name for name in given if getattr(args, f"param {name}", None) is not None}
    shaped = {name for name, text in given.items() if "(" in text and not isinstance(vary.get(name), list)}
    return {name: text for name, text in given.items() if name not in vary or name in own | shaped}


def varied(model: Model, texts: Sequence[str]) -> dict[str, Any]:
    """The argument `vary` from the texts of --vary."""
    vary: dict[str, Any] = {}
    for text in texts:
        left, equals, right = text.partition("=")
        for name in [_name(left)] if equals else map(_name, left.split(",")):
            if name in vary:
                raise Mistake(f"--vary {name} is given twice")
            vary[name] = _values(model, name, right.strip()) if equals else None
    return vary


def _values(model: Model, name: str, text: str) -> object:
    field = shapes.owner(model, name) or model.field(name)
    parts = pieces(text, ":")
    if len(parts) == 1 or field.type not in ("double", "int", "distribution"):
        if not all(choices := pieces(text, ",")):
            raise Mistake(f"--vary {name}={text}: a value is missing")
        return choices
    scale = [parts.pop(0)] if parts[0] in SCALES else []
    if len(parts) == 3:
        return _range(field, text.removeprefix("linear:"))
    if len(parts) != 2 or not all(parts):
        raise Mistake(f"--vary {name}={text}: a range is LOW:HIGH, log:LOW:HIGH or linear:LOW:HIGH")
    return (*parts, *scale)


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
