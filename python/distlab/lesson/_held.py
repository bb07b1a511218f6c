"""Run a cell that a learner's copy has left in the package; see `distlab._base.held_cells`."""

from __future__ import annotations

import ast
import contextlib
import json
import linecache
from collections.abc import Iterator
from types import TracebackType
from typing import TYPE_CHECKING, Any

from distlab._base import curriculum, held_cells
from distlab.lesson import _links, _prose

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab.lesson._protocols import LessonLike

FILE = "<hidden cell "
OTHER_VERSION = (
    "this copy of {lesson} was made with another version of distlab, and the installed lesson no longer has "
    "its cell {name!r}. Install the version that made the copy, or make a new copy with "
    "`python -m distlab notebooks NEW_FOLDER` and paste your answers into it."
)
ADVICE = "This hidden cell uses what the cells above it define. Run them first, or undo your change to them."


def written(entry: JsonObject) -> list[JsonObject]:
    """A lesson as its author wrote it, from each folder of lessons that has it."""
    paths = [home / entry["path"] for home in curriculum.places()]
    found = [json.loads(path.read_bytes()) for path in paths if path.is_file()]
    return [notebook for notebook in found if "copy" not in notebook["metadata"].get("distlab", {})]


def run(lesson: LessonLike, entry: JsonObject, name: str, seal: str, names: dict[str, Any]) -> object:
    """Run a cell with the notebook's variables, and return what it ends with."""
    __tracebackhide__ = True  # for IPython
    part = next(filter(None, (held_cells.find(notebook, name, seal) for notebook in written(entry))), None)
    if part is None:
        raise LookupError(OTHER_VERSION.format(lesson=lesson.id, name=name))
    try:
        return execute(lesson, entry, part, names)
    except Exception as error:  # noqa: BLE001 - it is raised again
        error.add_note(ADVICE)
        raise error.with_traceback(_below_hidden_cells(error.__traceback__)) from None


def execute(lesson: LessonLike, entry: JsonObject, part: held_cells.Part, names: dict[str, Any]) -> object:
    """Do what a notebook does with this cell. Prose waits for the guess."""
    if part.cell["cell_type"] == "markdown":
        body = _links.linked(_prose.markdown(part.text), entry)
        lesson.gated(lambda: body)
    elif part.text.startswith("%%markdown"):
        line, _, body = part.text.partition("\n")
        with _variables(names):
            lesson.prose(line.removeprefix("%%markdown").strip(), body.strip(), names)
    else:
        return evaluated(part.text, f"{FILE}{part.name!r} of {lesson.id}>", names)
    return None


@contextlib.contextmanager
def _variables(names: dict[str, Any]) -> Iterator[None]:
    token = _prose.without_shell.set(names)
    try:
        yield
    finally:
        _prose.without_shell.reset(token)


def evaluated(source: str, file: str, names: dict[str, Any]) -> object:
    """Run a cell of code, and return the value of the expression that it ends with."""
    linecache.cache[file] = (len(source), None, source.splitlines(keepends=True), file)  # for inspect
    body, last = ast.parse(source, file).body, None
    if body and isinstance(end := body[-1], ast.Expr) and not source.rstrip().endswith(";"):
        body, last = body[:-1], ast.Expression(end.value)
    with _variables(names):
        exec(compile(ast.Module(body, []), file, "exec", dont_inherit=True), names)  # noqa: S102 - our lesson
        return last and eval(compile(last, file, "eval", dont_inherit=True), names)


def _below_hidden_cells(frames: TracebackType | None) -> TracebackType | None:
    """The end of a traceback, which quotes no hidden cell: the lines around a fault may hold an answer."""
    rest = frames
    while frames is not None:
        if frames.tb_frame.f_code.co_filename.startswith(FILE):
            rest = frames.tb_next
        frames = frames.tb_next
    return rest
