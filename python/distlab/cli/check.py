"""`distlab check FILE --spec NAME`, `--session` or `--isolation LEVEL`.

Exit codes: 0 yes, 1 no, 3 unknown, 2 a user's mistake.
"""

from __future__ import annotations

import re
import textwrap
from argparse import BooleanOptionalAction, Namespace
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from distlab import _core
from distlab._base import notices
from distlab._base.checks import warn
from distlab._base.files import check_file
from distlab._histories import verdict as _verdict
from distlab._histories.elle_levels import BOUNDED
from distlab._histories.history import History, read_history
from distlab._histories.isolation import check_isolation
from distlab._histories.isolation_names import levels, without_steps
from distlab._histories.sessions import VERSION_ORDERS, check_session
from distlab.cli.terminal import EXIT_DONE, PROG, Mistake, Parser, _complain, _near, reserve_outputs

if TYPE_CHECKING:
    from distlab._histories.isolation import IsolationVerdict
    from distlab._histories.sessions import SessionVerdict
    from distlab._histories.verdict import Verdict

EXIT_NO, EXIT_UNKNOWN = 1, 3
UNENDED = (
    "undecided: the level is kept only if the transactions that never ended wrote the values that nobody "
    "else wrote, and the file does not have their steps"
)
ISOLATION_ONLY = ("isolation", "exhaustive", "steps")
ISOLATION_ALSO = (
    "file", "format", "independent", "order", "fail", "fail_may_have_happened", "initial", "seconds",
    "memory", "html", "quiet",
)  # fmt: skip
# Matches the Python keyword arguments that have a command-line flag.
ARGUMENT = re.compile(
    r"\b(order|independent|initial|any_initial|nil_unknown|seconds|states|memory|fail|format|spec|"
    r"version_order|staleness_bound|versions_bound|skip_ambiguous|clients|guarantees|steps)="
    r"(?:\"([^\"]*)\"|(\.\.\.|[\w.-]*\w))?"
)


def command(argv: list[str]) -> int:
    """Check one file."""
    parser = _parser()
    args, rest = parser.parse_known_args(argv)
    if rest:
        known = [s for a in parser._actions for s in a.option_strings]
        raise Mistake(f"check does not know {rest[0]}{_near(rest[0].partition('=')[0], known)}")
    if args.file is None:
        raise Mistake(f"check needs a file, for example: {PROG} check history.jsonl --spec register")
    spec = args.spec.replace("-", "_")
    specs = _verdict.specifications()
    if spec not in specs:
        raise Mistake(f"unknown spec {args.spec!r}{_near(spec, specs)}; there are {', '.join(specs)}")
    if not Path(args.file).exists():
        check_file(args.file)
    reserve_outputs(args)
    isolation = _isolation_options(args, parser)
    options = _session_options(args) if args.session else _options(args)
    try:
        if isolation is not None:
            verdict: IsolationVerdict | SessionVerdict | Verdict = check_isolation(
                _read(args), args.isolation, **isolation
            )
        elif args.session:
            verdict = check_session(_read(args), **options)
        else:
            verdict = _verdict._check(_read(args), spec, args.criterion, **options)
        told = verdict.explain() if not args.quiet else ""
    except (ValueError, TypeError, OSError, _core.UnknownNameError) as error:
        raise Mistake(as_flags(str(error))) from None
    if args.html:
        verdict.to_html(args.html)
    if not args.quiet:
        print(as_flags(told))
    if args.isolation and verdict.valid and _rests_on_unended(verdict.history, args.isolation, isolation):
        return _complain(UNENDED, EXIT_UNKNOWN)
    return EXIT_DONE if verdict.valid else EXIT_UNKNOWN if verdict.valid is None else EXIT_NO


def _rests_on_unended(history: History, level: str, options: dict[str, Any] | None) -> bool:
    """Whether a level is only kept if transactions whose steps the file lacks wrote what others read."""
    unended = without_steps(history)
    if not unended.any():
        return False
    others = history.array[~unended]
    core = _core.history_open(others, history.elements, history.texts, True, history.parts["timed"])
    return not check_isolation(History(core, _tied=history._tied), level, **options or {}).valid


def _read(args: Namespace) -> History:
    """The history, with warnings that name flags."""
    with notices.recording(silent=True) as warnings:
        history = read_history(args.file, format=args.format, independent=args.independent, order=args.order)
    for notice in warnings:
        warn(notice._replace(sentence=as_flags(notice.sentence)))
    return history


def _options(args: Namespace) -> dict[str, Any]:
    options: dict[str, Any] = {"fail": "maybe" if args.fail_may_have_happened else args.fail}
    options |= {"any_initial": args.any_initial, "nil_unknown": args.nil_unknown}
    for name, kind in (("seconds", float), ("states", int)):
        if getattr(args, name) is not None:
            options[name] = _number(name, getattr(args, name), kind)
    if args.memory is not None:
        options["memory"] = args.memory
    if args.initial is not None:
        options["initial"] = _value(args.initial)
    return options


def _session_options(args: Namespace) -> dict[str, Any]:
    """The options of `--session`; those of a search make no sense there."""
    for name in ("any_initial", "nil_unknown", "seconds", "states", "memory"):
        if getattr(args, name):
            raise Mistake(f"--{name.replace('_', '-')} does not go with --session")
    options: dict[str, Any] = {"fail": "maybe" if args.fail_may_have_happened else args.fail}
    options |= {"version_order": args.version_order, "staleness_bound": args.staleness_bound}
    options["skip_ambiguous"] = args.skip_ambiguous
    for name in ("versions_bound", "clients"):
        if getattr(args, name) is not None:
            options[name] = _number(name.replace("_", "-"), getattr(args, name), int)
    if args.guarantees is not None:
        options["guarantees"] = [name.strip() for name in args.guarantees.split(",") if name.strip()]
    if args.initial is not None:
        options["initial"] = _value(args.initial)
    return options


def _isolation_options(args: Namespace, parser: Parser) -> dict[str, Any] | None:
    """The options of `--isolation`, or None without it. Flags of another check are refused."""
    given = [name for name, value in vars(args).items() if value != parser.get_default(name)]
    for name in given:
        if args.isolation is None and name in ISOLATION_ONLY:
            raise Mistake(f"--{name} needs --isolation LEVEL")
        if args.isolation is not None and name not in (*ISOLATION_ONLY, *ISOLATION_ALSO):
            raise Mistake(f"--{name.replace('_', '-')} does not go with --isolation")
    if args.isolation is None:
        return None
    options = {name: value for name, value in _options(args).items() if name in ISOLATION_ALSO}
    if args.steps is not None:
        options["steps"] = _number("steps", args.steps, int)
    return options | {"exhaustive": args.exhaustive}


def as_flags(text: str) -> str:
    """Rewrite the Python keyword arguments in a message as command-line flags."""

    def flag(match: re.Match[str]) -> str:
        name, value = match[1].replace("_", "-"), match[2] or match[3]
        if value in ("True", "False"):
            return f"--{'no-' if value == 'False' else ''}{name}"
        return f"--{name} {value}" if value else f"--{name}"

    text = text.replace(
        'dl.check_isolation(history, "strict_serializable")', "--isolation strict_serializable"
    )
    return ARGUMENT.sub(flag, text.replace(" with history.select(key=...)", ""))


def _parser() -> Parser:
    specs = "\n".join(f"  {name:<15} {text}" for name, text in _verdict.specifications().items())
    guarantees = "\n".join(f"  {name:<20} {text}" for name, text in _core.guarantees().items())
    names = textwrap.fill(", ".join([*levels(), *BOUNDED]) + ", and Adya's names such as PL-2+", 76)
    parser = Parser(
        prog=f"{PROG} check",
        description="Is a recorded history linearizable? Or, with --session: what did its users see? "
        "Or, with --isolation: do its transactions keep this level? Reads "
        "EDN and logs of Jepsen, Maelstrom and Knossos, JSON with one event a line, folders of stored tests, "
        "and saved runs with their history.",
        epilog=f"specifications and the operations they know:\n{specs}\n\n"
        f"guarantees of --session:\n{guarantees}\n\n"
        f"levels of --isolation:\n{textwrap.indent(names, '  ')}\n\n"
        "exit codes: 0 yes, 1 no, 3 unknown (a budget ran out, or the history is empty),\n"
        "2 a mistake in the call or the file",
    )
    parser.add_argument("file", nargs="?", metavar="FILE", help="file or folder with the history")
    parser.add_argument(
        "--spec", default="register", metavar="NAME", help="what it should be (default register)"
    )
    parser.add_argument(
        "--criterion", choices=tuple(_verdict.CRITERIA), default="linearizable", help="(default linearizable)"
    )
    parser.add_argument(
        "--format", choices=("edn", "jsonl", "log"), help="of the file (default: by its content)"
    )
    parser.add_argument(
        "--independent",
        action=BooleanOptionalAction,
        help="whether values are pairs [key value] (default: recognised)",
    )
    parser.add_argument(
        "--order",
        choices=("auto", "strict", "lines", "times"),
        default="auto",
        help="order of events: lines, while times step back by less than a second (default); lines and times "
        "agree; lines alone; or times alone",
    )
    parser.add_argument(
        "--fail",
        choices=_verdict.FAIL,
        default="never",
        help="what fail says: it never happened (default), nor matched, or maybe happened",
    )
    parser.add_argument("--fail-may-have-happened", action="store_true", help="the same as --fail maybe")
    parser.add_argument("--initial", metavar="VALUE", help="value of every register at first (default nil)")
    parser.add_argument("--any-initial", action="store_true", help="registers can hold any value at first")
    parser.add_argument(
        "--nil-unknown", action="store_true", help="a read of nil does not say which value it found"
    )
    parser.add_argument("--seconds", metavar="S", help="stop after so many seconds, undecided")
    parser.add_argument("--states", metavar="N", help="stop after so many states, undecided")
    parser.add_argument("--memory", metavar="SIZE", help="stop at so much memory, undecided")
    _other_checks(parser)
    parser.add_argument("--html", metavar="OUT", help="write the verdict with its picture as a page")
    parser.add_argument("--quiet", action="store_true", help="no words, only the exit code")
    return parser


def _other_checks(parser: Parser) -> None:
    parser.add_argument(
        "--isolation",
        metavar="LEVEL",
        help="do the transactions keep this level, such as serializable? Instead of --spec",
    )
    parser.add_argument(
        "--exhaustive",
        action="store_true",
        help="with --isolation: try every order of at most 8 transactions",
    )
    parser.add_argument(
        "--steps", metavar="N", help="with --isolation: stop a search after N steps, undecided"
    )
    parser.add_argument(
        "--session",
        action="store_true",
        help="what did users see? Session guarantees, causal consistency, staleness; instead of --spec",
    )
    parser.add_argument("--guarantees", metavar="NAMES", help="with --session: only these, with commas")
    parser.add_argument(
        "--version-order",
        choices=VERSION_ORDERS,
        default="real_time",
        help="with --session: how to tell the older of two values (default real_time)",
    )
    parser.add_argument(
        "--staleness-bound",
        metavar="TIME",
        default="500ms",
        help="with --session: how long a read may return a replaced value (default 500ms)",
    )
    parser.add_argument(
        "--skip-ambiguous",
        action="store_true",
        help="with --session: leave out reads of values that were written twice",
    )
    parser.add_argument("--versions-bound", metavar="N", help="with --session: newer values a read may miss")
    parser.add_argument(
        "--clients", metavar="N", help="with --session: processes with equal number modulo N are one session"
    )


def _number(name: str, text: str, kind: Callable[[str], float]) -> float:
    try:
        return kind(text)
    except ValueError:
        word = "an integer" if kind is int else "a number"
        raise Mistake(f"--{name} takes {word}, not {text!r}") from None


def _value(text: str) -> int | str | None:
    if text in ("nil", "null"):
        return None
    if text in ("true", "false"):
        return text == "true"
    try:
        return int(text)
    except ValueError:
        return text
