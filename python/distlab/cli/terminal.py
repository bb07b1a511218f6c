"""What every command shares: exit codes, mistakes on one line, tables, CSV and JSON on the terminal."""

from __future__ import annotations

import argparse
import codecs
import math
import os
import sys
from collections.abc import Iterable, Sequence
from typing import Any, NoReturn

from distlab import _core
from distlab._base import files

PROG = "distlab"
EXIT_DONE, EXIT_BROKEN, EXIT_MISTAKE, EXIT_UNKNOWN, EXIT_INTERRUPTED = 0, 1, 2, 3, 130
VALUES_MAX = 1_000_000
DIGITS = 5  # of numbers in tables
PLAIN = {"±": "+-", "µ": "u", "∞": "inf", "–": "-", "−": "-", "·": "-", "…": "...", "→": "->", "\u202f": " "}
FORMATS = ("table", "csv", "json")
WITH_POLICIES = (
    "run", "sweep", "show", "solve", "sensitivity", "optimise", "fit", "whatif", "gate", "miss-ratios",
    "replay", "search-schedules", "export",
)  # fmt: skip
# The options that name an output, each with its kind. None stands for the kind of the name's ending.
OUTPUTS = {"html": files.PAGE, "save": files.RESULT, "evidence": files.JSON, "plot": None, "plot_steps": None}
POLICY_HELP = """\
--policy FILE  run this Python file, or load this compiled library, so that settings
               can name its policies: retry=Bucket retry.credit=0.2"""


def takes_policies(words: Sequence[str]) -> bool:
    """Whether the command with these words has the option --policy FILE."""
    return bool(words) and words[0] in WITH_POLICIES and "--kafka" not in words


class Mistake(Exception):
    """Something the user wrote that cannot be done; its text is the one line they see."""


class Parser(argparse.ArgumentParser):
    """argparse whose mistakes are one line and exit code 2."""

    def __init__(self, **options: Any) -> None:
        options.setdefault("allow_abbrev", False)
        options.setdefault("formatter_class", argparse.RawDescriptionHelpFormatter)
        super().__init__(**options)
        self._told: set[str] = set()
        if takes_policies(f"{self.prog} {self.usage or ''}".split()[1:4]):
            self.add_argument_group("your own policy", POLICY_HELP)  # `policy_option` reads it

    def error(self, message: str) -> NoReturn:
        raise Mistake(message)

    def parse_known_args(self, args: Any = None, namespace: Any = None) -> Any:
        """As argparse does it; a flag that counts once is not repeated silently."""
        self._tell_repeated(args)
        return super().parse_known_args(args, namespace)

    def parse_known_intermixed_args(self, args: Any = None, namespace: Any = None) -> Any:
        """The same: in newer versions of Python, this does not call `parse_known_args`."""
        self._tell_repeated(args)
        return super().parse_known_intermixed_args(args, namespace)

    def _tell_repeated(self, args: Sequence[object] | None) -> None:
        words = [str(word).partition("=")[0] for word in args or ()]
        stores = [a for a in self._actions if isinstance(a, argparse._StoreAction)]
        single = {s for a in stores for s in a.option_strings}
        for flag in dict.fromkeys(word for word in words if word in single and words.count(word) > 1):
            if flag not in self._told:
                self._told.add(flag)
                _complain(f"warning: {flag} is given more than once; only the last one counts", 0)

    def read(self, argv: Sequence[str], command: str) -> argparse.Namespace:
        """Parse flags and other words in any order. An unknown flag gets the nearest flag as a hint."""
        args, unknown = self.parse_known_intermixed_args(argv)
        if not unknown:
            return args
        word = unknown[0].partition("=")[0]
        known = [flag for action in self._actions for flag in action.option_strings]
        raise Mistake(f"{command} has no option {word}{_near(word, known)}")


def reserve_outputs(args: argparse.Namespace) -> None:
    """Raise Mistake if a file that an option names cannot be written, before anything runs."""
    checkpoint = getattr(args, "checkpoint", None)
    for option, kind in OUTPUTS.items():
        if (path := getattr(args, option, None)) is None:
            continue
        flag = f"--{option.replace('_', '-')}"
        if checkpoint and os.path.realpath(checkpoint) == os.path.realpath(path):
            raise Mistake(f"{flag} {path}: this is the checkpoint; name another file")
        try:
            files.reserve(path, kind)
        except OSError as error:
            raise Mistake(f"{flag} {error}") from None


def command_line(*words: str) -> str:
    """A command for a shell, with the `--policy` of the one that is running."""
    import shlex

    from distlab._policies.in_files import offered

    return shlex.join([PROG, *words, *(word for path in offered for word in ("--policy", path))])


def _plain(error: UnicodeError) -> tuple[str, int]:
    """What a terminal that cannot show a character gets instead."""
    if not isinstance(error, UnicodeEncodeError):
        raise error
    return "".join(PLAIN.get(c, "?") for c in error.object[error.start : error.end]), error.end


def print_anywhere() -> None:
    """Let output succeed on terminals without UTF-8."""
    codecs.register_error("distlab-plain", _plain)
    for stream in (sys.stdout, sys.stderr):
        if hasattr(stream, "reconfigure"):
            stream.reconfigure(errors="distlab-plain")


def _complain(text: str, code: int) -> int:
    """One line on stderr."""
    print(f"{PROG}: {' '.join(text.split())}", file=sys.stderr)
    return code


def _near(wanted: str, names: Iterable[str]) -> str:
    """The hint at the nearest name, or nothing."""
    near = _core.nearest(wanted, list(names))
    return f", did you mean {near!r}?" if near else ""


def write_rows(
    form: str, head: list[str], rows: Sequence[Sequence[object]], right: Sequence[str] = ()
) -> None:
    """Rows as an aligned table (numbers and the columns named in `right` flush right), CSV or JSON."""
    if form == "json":
        write_json([dict(zip(head, row, strict=True)) for row in rows])
        return
    if form == "csv":
        import csv

        from distlab._base.spreadsheets import escaped

        out = csv.writer(sys.stdout, lineterminator="\n")
        for row in (head, *rows):
            out.writerow(["" if isinstance(c, float) and math.isnan(c) else escaped(c) for c in row])
        return
    texts = [[_cell(c) for c in row] for row in rows]
    widths = [max(len(h), *(len(t[i]) for t in texts)) if texts else len(h) for i, h in enumerate(head)]
    flush = [h in right or all(isinstance(row[i], (int, float)) for row in rows) for i, h in enumerate(head)]
    for line in (head, *texts):
        cells = (c.rjust(w) if r else c.ljust(w) for c, w, r in zip(line, widths, flush, strict=True))
        print("  ".join(cells).rstrip())


def _cell(value: object) -> str:
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        return str(value)
    if isinstance(value, int):
        return str(value)
    return "-" if math.isnan(value) else f"{value:.{DIGITS}g}"


def write_json(value: object) -> None:
    """Strict JSON: NaN is null, infinities are the texts "inf" and "-inf"."""
    import json

    def clean(v: object) -> object:
        if isinstance(v, dict):
            return {str(k): clean(x) for k, x in v.items()}
        if isinstance(v, (set, frozenset)):
            return sorted(map(str, v))
        if isinstance(v, (list, tuple)):
            return [clean(x) for x in v]
        if hasattr(v, "tolist"):
            return clean(v.tolist())
        if isinstance(v, float) and not math.isfinite(v):
            return None if math.isnan(v) else "inf" if v > 0 else "-inf"
        return v if isinstance(v, (int, float, str, bool, type(None))) else str(v)

    print(json.dumps(clean(value), indent=1, allow_nan=False))
