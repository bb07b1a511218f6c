"""Tests that are sessions at a prompt: what a user types, each followed by what distlab answers.

The sessions of test_NAME.py are in test_NAME.session beside it:

    ## the name of a case
    >>> a statement of Python
    ... its next line
    what it prints, warns of, returns or refuses
    $ distlab a command
    what it prints, and its exit code

Each case begins in an empty folder, with the names of its test module and those in NAMES. Work takes no time,
and no figure is rendered. A session shows that behaviour has changed, not that it is right.
With DISTLAB_RECORD=1 and no -n, pytest writes the answers into the files. Review the difference like code.
"""

import ast
import contextlib
import difflib
import gc
import importlib
import io
import os
import random
import re
import shlex
import tempfile
import warnings
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

import describing
import distlab as dl
from distlab import cli
from distlab._base import fast, style
from distlab._engine import progress

ROOT = Path(__file__).resolve().parents[2]
HEADING = re.compile(r"^## (.+)\n", re.MULTILINE)
TYPED = re.compile(r"^(?:>>> |\$ ).*\n(?:\.\.\. .*\n)*", re.MULTILINE)
LIKE_INPUT = re.compile(r"^(?=## |>>> |\.\.\. |\$ )", re.MULTILINE)
STOPPED_CLOCK = SimpleNamespace(perf_counter=lambda: 0.0)
# The reports of these modules say how long the work took.
TIMED_MODULES = (
    "_gate.gate",
    "_histories.isolation",
    "_histories.sessions",
    "_histories.verdict",
    "_studies.kafka.report",
    "_studies.search.node_search",
    "_studies.search.schedules",
    "_studies.whatif.study",
)


def write(name, text):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(text, encoding="utf-8")


def read(name):
    return Path(name).read_text(encoding="utf-8-sig")


def without_machine(text):
    """Return the text without the folders and the version of this installation."""
    text = text.replace(os.getcwd(), ".").replace(str(ROOT), "ROOT")
    return re.sub(r"(?<=made-by[=:])[\d.]*\d", "RELEASE", text).replace(dl.__version__, "VERSION")


def page(source):
    """Describe some HTML, or what a notebook displays of an object."""
    html = source if isinstance(source, str) else source._repr_html_()
    return describing.describe_html(without_machine(html))


def digest(value):
    """Stand in for an answer that is too long to read. Remove the call to see the answer."""
    return describing.digest(without_machine(describing.describe(value)))


NAMES = {"dl": dl, "np": np, "ROOT": ROOT, "write": write, "read": read, "page": page, "digest": digest}


def read_cases(file):
    """Return the text of each case by its name."""
    _, *parts = HEADING.split(file.read_text(encoding="utf-8"))
    cases = {name: text.rstrip() + "\n" for name, text in zip(parts[::2], parts[1::2], strict=True)}
    assert 2 * len(cases) == len(parts), f"two cases in {file.name} have the same name"
    return cases


def each_case(test_file):
    """Parametrize a test by `case`. Pyodide is left out: its libraries draw and round differently."""
    names = list(read_cases(Path(test_file).with_suffix(".session")))
    marks = [pytest.mark.desktop, pytest.mark.tier("quick")]
    return pytest.mark.parametrize("case", [pytest.param(name, marks=marks) for name in names])


def run_command(line):
    _, _, *words = shlex.split(line.replace("\n... ", " "))
    code = cli.main([word.replace("ROOT", str(ROOT)) for word in words])
    if code:
        print(f"exit code {code}")


def run_statement(typed, scope):
    code = "\n".join(line[4:] for line in typed.splitlines())
    try:
        if not isinstance(ast.parse(code).body[0], ast.Expr):
            exec(code, scope)  # noqa: S102
        elif (value := eval(code, scope)) is not None:
            print(describing.describe(value))
    except (ValueError, TypeError, dl.UnknownNameError) as error:
        print(f"raises {type(error).__name__}: {error}")


def answer_to(typed, scope):
    """Run one statement or command, and return all that it says."""
    output = io.StringIO()
    with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output), warnings.catch_warnings():
        warnings.simplefilter("ignore")
        warnings.simplefilter("always", dl.DistlabWarning)
        warnings.showwarning = lambda message, *_: print(f"warns: {message}")
        if typed.startswith("$"):
            run_command(typed)
        else:
            run_statement(typed, scope)
    text = LIKE_INPUT.sub(" ", describing.round_long_numbers(without_machine(output.getvalue())))
    return "".join(line.rstrip() + "\n" for line in text.rstrip().splitlines())


@contextlib.contextmanager
def paused_garbage_collector():
    """Some reports quote every warning, and so would quote one about a file that another test left open."""
    gc.disable()
    try:
        yield
    finally:
        gc.enable()


def play(session, scope):
    """Return the session with today's answers."""
    random.seed(1)  # the answers to some tasks draw from it
    with (
        paused_garbage_collector(),
        tempfile.TemporaryDirectory() as folder,
        contextlib.chdir(folder),
        pytest.MonkeyPatch.context() as patch,
    ):
        for module in TIMED_MODULES:
            patch.setattr(importlib.import_module(f"distlab.{module}"), "time", STOPPED_CLOCK)
        patch.setattr(style.Picture, "_render", lambda *_: b"")
        patch.setattr(fast, "limits", {})
        patch.setattr(progress, "_visible", lambda: False)
        patch.setenv("DISTLAB_PREDICTIONS", "off")
        patch.setenv("COLUMNS", "110")
        patch.delenv("DISTLAB_FAST", raising=False)
        return "".join(typed + answer_to(typed, scope) for typed in TYPED.findall(session))


def check(case, module_names):
    """Fail unless a case still gets its recorded answers."""
    file = Path(module_names["__file__"]).with_suffix(".session")
    cases = read_cases(file)
    played = play(cases[case], NAMES | module_names)
    if os.environ.get("DISTLAB_RECORD") == "1":
        cases[case] = played
        write(file, "\n".join(f"## {name}\n{text}" for name, text in cases.items()))
    if played != cases[case]:
        lines = difflib.unified_diff(cases[case].splitlines(True), played.splitlines(True), file.name, "now")
        pytest.fail("".join(lines) + "If this is intended, run again with DISTLAB_RECORD=1.", pytrace=False)
