"""Runs in a kernel: a lesson in fast mode, first as it is and then as a curious reader would change it."""

from __future__ import annotations

import ast
import contextlib
import copy
import inspect
import os
import random
import re
import traceback
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple
from unittest import mock

import nbformat
import numpy as np
from IPython import get_ipython
from IPython.display import display
from IPython.utils.capture import CapturedIO, capture_output

import distlab
from distlab._base import fast, labels, style
from distlab._plots import series
from lesson_names import Statement, called, code_of, needed, statements
from lesson_warnings import unexplained
from open_lesson import Variables

PACKAGE = Path(distlab.__file__).parent
TIME = re.compile(r"\d+(?:\.\d+)?(?=(?:us|ms|s|min|h)\b)")
NO_SETTINGS = (ast.FunctionDef, ast.ClassDef, ast.JoinedStr, ast.Subscript)
MOVED = 0.55  # of the highest value: more than the noise of the smallest runs may excuse
COUNTABLE = 30  # points; the length of a longer line is a matter of chance
OWN_EXPERIMENT = "your own experiment"
EXPERIMENTS = ("dl.sweep", "dl.explore", "dl.run")
X_LABEL = re.compile(r"\bxlabel=|plots\.lines\(.*\bx=")
ONE_VALUE = re.compile(r"must be a single value in|takes one value")  # a list is refused as a TypeError
NO_PARAMETERS = ("seed", "reps", "threads")


class Edit(NamedTuple):
    kind: str
    words: str
    before: Statement
    after: Statement
    parameter: str = ""  # that has become an axis


def _other(number: float) -> float:
    return number / 2 if 0 < number <= 1 and isinstance(number, float) else 3 * number or 1


def _changed(node: ast.AST) -> ast.Constant | None:
    """Another number, or another time in a text such as "exponential(10ms)"."""
    match node:
        case ast.Constant(int(value) | float(value)) if not isinstance(value, bool):
            return ast.Constant(_other(value))
        case ast.Constant(str(text)) if TIME.search(text):
            return ast.Constant(TIME.sub(lambda found: f"{3 * float(found[0]) or 1:g}", text))
    return None


def _replacements(node: ast.AST) -> Iterator[tuple[str, ast.expr, ast.expr]]:
    if isinstance(node, NO_SETTINGS) or getattr(node, "arg", "") in ("seed", "reps", "axis", "ddof"):
        return
    if isinstance(node, ast.List) and node.elts and all(isinstance(one, ast.Constant) for one in node.elts):
        if (more := _changed(node.elts[-1])) and more.value not in ast.literal_eval(node):
            yield "list", node, ast.List([*node.elts, more])
        if len(node.elts) > 2:
            yield from (("list", node, ast.List(rest)) for rest in (node.elts[1:], node.elts[:-1]))
    elif isinstance(node, ast.Constant) and (other := _changed(node)):
        yield "number", node, other
    elif isinstance(node, ast.Call) and ast.unparse(node.func) == "np.percentile":
        yield from _replacements(node.args[0])
        if isinstance(rank := node.args[-1], ast.Constant):
            yield "number", rank, ast.Constant(rank.value / 2)  # NumPy refuses a rank above 100
    else:
        for child in node.values if isinstance(node, ast.Dict) else ast.iter_child_nodes(node):
            yield from _replacements(child)


def _second_value(node: ast.expr) -> ast.Constant | None:
    """A value near this number or time, so that the model takes it and the run costs about the same."""
    match node:
        case ast.Constant(bool()):
            return None
        case ast.Constant(int(value)):
            return ast.Constant(value + 1 if value < 10 else value * 4 // 5)
        case ast.Constant(float(value)) if value:
            return ast.Constant(value / 2)
        case ast.Constant(str(text)) if TIME.search(text):
            halved = TIME.sub(lambda found: f"{float(found[0]) / 2 or 1:g}", text)
            return ast.Constant(halved)
    return None


def _settings(node: ast.AST) -> Iterator[tuple[str, ast.expr]]:
    """The names and values in `dict(...)`, also where several are joined by `|`."""
    match node:
        case ast.BinOp(op=ast.BitOr()):
            yield from _settings(node.left)
            yield from _settings(node.right)
        case ast.Call(func=function) if ast.unparse(function) in ("dict", *EXPERIMENTS):
            for keyword in node.keywords:
                if keyword.arg is None:
                    yield from _settings(keyword.value)
                else:
                    yield keyword.arg, keyword.value


def _experiments(one: Statement) -> list[ast.Call]:
    calls = (node for node in ast.walk(one.node) if isinstance(node, ast.Call))
    return [call for call in calls if ast.unparse(call.func) in EXPERIMENTS]


def _parameters(one: Statement, later: Sequence[Statement]) -> list[tuple[str, ast.expr]]:
    """The names and values that a statement gives to its own experiments, or else to later ones."""
    own = [setting for call in _experiments(one) for setting in _settings(call)]
    if own or not isinstance(one.node, ast.Assign):
        return own
    for keyword in (keyword for other in later for call in _experiments(other) for keyword in call.keywords):
        if keyword.arg is None:
            if any(isinstance(node, ast.Name) and node.id in one.sets for node in ast.walk(keyword)):
                return list(_settings(one.node.value))
        elif isinstance(keyword.value, ast.Name) and keyword.value.id in one.sets:
            return [(keyword.arg, one.node.value)]
    return []


def _make_edit(kind: str, one: Statement, old: ast.expr, new: ast.expr, parameter: str = "") -> Edit:
    (after,) = statements(ast.unparse(copy.deepcopy(one.node, {id(old): new})))
    line = one.text.split("\n")[old.lineno - one.node.end_lineno - 1].strip()
    return Edit(kind, f"{ast.unparse(old)} → {ast.unparse(new)} in `{line}`", one, after, parameter)


def edits_of(code: Sequence[Statement], limited: Collection[str] = ()) -> Iterator[Edit]:
    """Every edit of the code. The arguments that fast mode has `limited` stay numbers, or it could not."""
    for k, one in enumerate(code):
        if "lesson" in one.sets:
            continue
        for kind, old, new in _replacements(one.node):
            yield _make_edit(kind, one, old, new)
        for name, value in _parameters(one, code[k + 1 :]):
            if name not in (*NO_PARAMETERS, *limited) and (second := _second_value(value)):
                yield _make_edit("axis", one, value, ast.List([value, second]), name)


def chosen(edits: Sequence[Edit], every_edit: bool) -> list[Edit]:
    """All changes of numbers and lists, or always the same one of each.

    About half of the lessons also get one new axis. It doubles a sweep, and so replaces their single number.
    """
    values = [one for one in edits if one.kind != "axis"]
    axes = [one for one in edits if one.kind == "axis"]
    axis = random.Random(0).sample(axes, len(axes) % 2)
    if every_edit:
        return values + axis
    mixed = random.Random(0).sample(values, len(values))
    number, listed = ([one for one in mixed if one.kind == kind][:1] for kind in ("number", "list"))
    return (axis or number) + listed


def to_run(code: Sequence[Statement], edit: Edit) -> list[tuple[Statement, bool]]:
    """The statements that the edit reaches, with True, and those that they need, with False."""
    changed: set[str] = set()
    late: dict[str, frozenset[str]] = {}  # what a function reads when it is called
    marked = []
    for one in code:
        indirect = frozenset().union(*(late.get(name, ()) for name in one.reads))
        late |= dict.fromkeys(one.sets, one.reads_later and one.reads_later | indirect)
        reads = one.reads | indirect
        is_reached = one is edit.before or bool(reads & changed)
        changed = changed | one.sets if is_reached else changed - one.sets
        marked.append((edit.after if one is edit.before else one, reads, is_reached))
    wanted: set[str] = set()
    kept = []
    for one, reads, is_reached in reversed(marked):
        if is_reached or one.sets & wanted:
            kept.append((one, is_reached))
            wanted = wanted - one.sets | reads
    return kept[::-1]


def is_refusal(error: Exception) -> bool:
    """Does distlab refuse a setting? An error of a plot or a selection means that the lesson is brittle."""
    files = [Path(frame.filename) for frame in traceback.extract_tb(error.__traceback__)]
    ours = [file.relative_to(PACKAGE).as_posix() for file in files if file.is_relative_to(PACKAGE)]
    is_clear = isinstance(error, (ValueError, distlab.BudgetError)) or ONE_VALUE.search(str(error))
    is_raised = bool(is_clear) and files[-1].is_relative_to(PACKAGE)
    return is_raised and not ours[0].startswith(("_outputs", "_plots", "plots"))


class Reader:
    """Runs edited code with small sweeps, and keeps the results that no edit has reached."""

    def __init__(self, limits: Mapping[str, float]) -> None:
        self.limits = limits
        self.kept: dict[ast.stmt, Variables] = {}

    def _execute(self, one: Statement, names: Variables, limits: Mapping[str, float]) -> CapturedIO:
        fast.limits.clear()
        fast.limits.update(limits)
        with capture_output() as shown:
            if isinstance(one.node, ast.Expr):
                display(eval(ast.unparse(one.node), names))
            else:
                exec(one.text, names)  # noqa: S102
        return shown

    def _keep(self, one: Statement, names: Variables) -> None:
        if called(one).endswith((".sweep", ".run")):
            self.kept[one.node] = {name: names[name] for name in one.sets}

    def run_unedited(self, cells: Sequence[nbformat.NotebookNode]) -> list[str]:
        """The warnings of the lesson in fast mode. "Your turn" runs by itself."""
        names: Variables = {"__name__": "__main__"}
        for k, cell in enumerate(cells):
            names = {"__name__": "__main__"} if "## Your turn" in cell.source else names
            for one in code_of([cell]):
                if _is_same_at_full_size(one, code_of(cells[: k + 1])):
                    continue
                if written := self._execute(one, names, self.limits).stderr:
                    cell.outputs.append(nbformat.v4.new_output("stream", name="stderr", text=written))
                self._keep(one, names)
        return unexplained(cells)

    def run(self, one: Statement, is_reached: bool, names: Variables) -> None:
        if not is_reached and one.node in self.kept:
            names |= self.kept[one.node]
            return
        has_guess = "guess=guess" in one.text
        # In fast mode, the plot would excuse any change.
        shown = self._execute(one, names, {} if has_guess else self.limits)
        if has_guess:
            check_unjudged(names, "".join(output.data.get("text/html", "") for output in shown.outputs))
        elif not is_reached:
            self._keep(one, names)


def _is_same_at_full_size(one: Statement, earlier: Sequence[Statement]) -> bool:
    """Does it only show a scene or a task that needs no sweep? The run of full size has tested that."""
    if one.sets or not called(one).startswith("lesson."):
        return False
    return not any("sweep(" in other.text for other in [*needed(one.reads, earlier), one])


def _check_lines(picture: style.Picture, dpi: float = 0) -> bytes:
    """Stands in for drawing. A line without any point is the key of a legend."""
    for ax in picture.figure.axes:
        for line in ax.lines:
            points = line.get_xydata()
            if len(points) and not line.get_label().startswith("_"):
                assert np.isfinite(points).all(axis=1).any(), f"the line {line.get_label()!r} is empty"
    return b""


def _small_png(picture: style.Picture, dpi: float = 0) -> bytes:
    """At the resolution of the labels, every text is measured only once."""
    return picture._render("png", labels.DPI, {})


def check_unjudged(names: Variables, html: str) -> None:
    """A story has the number of points, their mean x, and then some of their heights."""
    story, seen = names["guess"].story, names["guess"].seen
    top = max(map(abs, story[2:] + seen[2:]), default=0)
    has_moved = any(abs(a - b) > MOVED * top for a, b in zip(story[2:], seen[2:], strict=False))
    if has_moved or (story[:1] != seen[:1] and seen[0] <= COUNTABLE):
        is_judged = OWN_EXPERIMENT not in html or 'class="verdict right' in html
        assert not is_judged, f"the plot has moved from {story} to {seen}, and still judges the guess"


@contextlib.contextmanager
def checking_x_label(one: Statement, parameter: str) -> Iterator[None]:
    """Fail if the statement labels the x axis of a plot, and the new axis of an edit is drawn along it."""
    with mock.patch.object(series, "of_sweep", wraps=series.of_sweep) as drawn:
        yield
    if parameter and X_LABEL.search(ast.unparse(one.node)):
        calls = [inspect.signature(series.of_sweep).bind(*call.args) for call in drawn.call_args_list]
        # The argument x is a measured column, which stands along the axis in place of any dimension.
        along = [call.arguments["plan"].x for call in calls if call.arguments.get("x") is None]
        assert parameter not in along, f"{parameter} has taken the x axis and its label; name the dimension"


def _raise(*_: object, **__: object) -> None:
    """Stands in for IPython's `showtraceback`, so that a picture that cannot be drawn is an error."""
    raise  # noqa: PLE0704


def faults(path: str, every_edit: bool, limits: Mapping[str, float]) -> list[str]:
    """The warnings of fast mode, and the edits after which the lesson neither draws nor is refused."""
    cells = nbformat.read(path, 4).cells
    visible = code_of(cell for cell in cells if not cell.metadata.get("tags"))
    code, reader = code_of(cells), Reader(limits)
    edits = chosen(list(edits_of(visible, limits)), every_edit)
    style.Picture.png = _small_png
    with mock.patch.object(get_ipython(), "showtraceback", _raise):
        with (
            mock.patch.dict(os.environ, DISTLAB_FAST="1"),
            mock.patch.object(style.Picture, "png", _check_lines),
        ):
            found = [f"in fast mode, {text}" for text in reader.run_unedited(cells)]
        for edit in edits:
            scope: Variables = {"__name__": "__main__"}
            try:
                for one, is_reached in to_run(code, edit):
                    with checking_x_label(one, edit.parameter):
                        reader.run(one, is_reached, scope)
            except Exception as error:  # noqa: BLE001
                if not (is_reached and is_refusal(error)):
                    found.append(f"{edit.words}\n    {one.text[:90]!r}\n    {type(error).__name__}: {error}")
    return found if edits else ["there is no number to change"]
