"""Run a whole notebook, and record what its cells show to a reader who cannot click.

`record` changes the package and IPython for good, so each notebook needs a process of its own.
"""

from __future__ import annotations

import contextlib
import io
import os
import sys
import warnings
from collections.abc import Mapping
from typing import Any

from IPython.core.displaypub import DisplayPublisher
from IPython.core.interactiveshell import InteractiveShell
from IPython.display import Markdown, display
from nbformat import NotebookNode
from traitlets.config import Config

from distlab._base.style import Picture
from distlab._plots import chart
from distlab._stage.linked import LinkedView
from distlab._stage.scene import Scene
from distlab._stage.walk import Walk
from distlab.lesson import _parameters
from distlab.lesson._drill import LessonDrill
from distlab.lesson._open_guess import OpenGuess
from distlab.lesson._tasks import Task
from lesson_pictures import PLOT_DPI
from lesson_plain import MARKDOWN, PRINTED, SVG, TEXT, Piece, pieces_of, repeatable
from lesson_questions import question
from lesson_steps import alert_of, numbered_captions, scenes_of, texts_of

WARNED = "warned"  # text that the cell wrote to stderr


class _Cell(DisplayPublisher):
    """Collects the outputs of the running cell in their order. A display may replace an earlier one."""

    def begin(self) -> None:
        self.shown: dict[object, list[Piece]] = {}

    def publish(self, data: Any, metadata: Any = None, *_: Any, transient: Any = None, **__: Any) -> None:
        place = (transient or {}).get("display_id") or len(self.shown)
        self.shown[place] = pieces_of(data, metadata or {})

    def clear_output(self, wait: bool = False) -> None:
        self.begin()

    def write(self, form: str, text: str) -> None:
        self.shown[len(self.shown)] = [Piece(form, text)]

    def pieces(self) -> list[Piece]:
        """Return the outputs. What was written to one stream without interruption is one output."""
        joined: list[Piece] = []
        for piece in (piece for pieces in self.shown.values() for piece in pieces):
            if piece.form in (PRINTED, WARNED) and joined and joined[-1].form == piece.form:
                joined[-1] = Piece(piece.form, joined[-1].content + piece.content)
            else:
                joined.append(piece)
        return [
            Piece(PRINTED if piece.form == PRINTED else TEXT, repeatable(piece.content))
            if piece.form in (PRINTED, WARNED)
            else piece
            for piece in joined
            if piece.content.strip()
        ]


class _Stream(io.StringIO):
    """The stdout or stderr of one cell."""

    def __init__(self, outputs: _Cell, form: str, cell_id: str) -> None:
        super().__init__()
        self.outputs, self.form = outputs, form
        # As in a kernel, this lets a result refer to the warning above it instead of repeating it.
        self.parent_header = {"msg_id": cell_id}

    def write(self, text: str) -> int:
        self.outputs.write(self.form, text)
        return len(text)


def _still(walk: Walk) -> Piece:
    # The SVG's own title describes the model, which may have parts that this scene lacks.
    return Piece(SVG, walk.illustration(), "A still of the scene, whose steps are listed below.")


def _show_scene(scene: Scene | Walk) -> None:
    """Display a scene as a still, followed by its captions."""
    walk = scene if isinstance(scene, Walk) else Walk(scene)
    still = _still(walk)
    display({SVG: still.content, TEXT: still.alt}, raw=True)
    display(Markdown(numbered_captions(walk)))


def _show_curves(view: LinkedView) -> None:
    """Display the curves with which a linked view opens."""
    sweeps = view._points.named
    display(chart.draw(sweeps.get("", sweeps), view._curves.first.request))


def _ask_guess(guess: OpenGuess) -> None:
    display(Markdown(question("Your guess", guess.question, guess._fields())))


def _ask_task(task: Task) -> None:
    """Display a task's question with the evidence that it gives. Hints and the solution are left out."""
    display(Markdown(question(task.kind, task.text, task.fields())))
    if isinstance(task.given, str):
        display(Markdown(task.given))
    elif isinstance(task.given, Picture):
        display(task.given)
    elif task.given is not None:
        _show_scene(task.given if isinstance(task.given, Scene | Walk) else task.given.show())


def _prepare_shell(outputs: _Cell) -> InteractiveShell:
    """Return a shell that sends all to `outputs`, and in which whatever needs clicks shows a static form."""
    os.environ["DISTLAB_LIVE"] = "0"  # no reader is present
    os.environ["DISTLAB_PREDICTIONS"] = "off"
    os.environ.pop("DISTLAB_LEARNER", None)  # a laboratory's numbers depend on it
    shell = InteractiveShell.instance(config=Config({"HistoryManager": {"enabled": False}}))
    shell.display_pub = outputs
    shell.displayhook.write_output_prompt = lambda: None
    shell.displayhook.write_format_data = outputs.publish
    shell.display_formatter.ipython_display_formatter.for_type(Scene, _show_scene)
    shell.display_formatter.ipython_display_formatter.for_type(LinkedView, _show_curves)
    # The usual form of a warning names a file.
    warnings.formatwarning = lambda message, category, *_, **__: f"{category.__name__}: {message}\n"
    render = Picture.png
    replacements = [
        (Picture, "png", lambda picture, dpi=None: render(picture, PLOT_DPI)),
        (OpenGuess, "ask", _ask_guess),
        (OpenGuess, "hold", lambda guess, picture, is_story: picture),
        (LessonDrill, "place", lambda drill, lesson: display(Markdown(alert_of(drill)))),
        (Task, "ask", _ask_task),
        (_parameters, "explain", lambda: None),  # the tables of parameters are help, not results
    ]
    for owner, name, replacement in replacements:
        setattr(owner, name, replacement)
    return shell


def _of_scenes(notebook: NotebookNode, variables: Mapping[str, Any]) -> dict[str, list[Piece]]:
    """Return the steps of each scene by the id of its cell. The first walk also has a still."""
    if not (scenes := scenes_of(notebook)):
        return {}
    lesson = variables["lesson"]
    pieces = {cell.id: [Piece(MARKDOWN, text)] for cell, text in texts_of(notebook, lesson)}
    if lesson.walks:
        first = next(cell for cell in scenes if "lesson.walk(" in cell.source)
        pieces[first.id].insert(0, _still(lesson.walks[0]))
    return pieces


def record(notebook: NotebookNode) -> dict[str, list[Piece]]:
    """Run all cells, and return their outputs by the ids of the cells."""
    outputs, pieces = _Cell(), {}
    shell = _prepare_shell(outputs)
    # IPython only prints the error of a display, and goes on.
    errors: list[BaseException | None] = []
    shell.showtraceback = shell.showsyntaxerror = lambda *_, **__: errors.append(sys.exception())
    for cell in notebook.cells:
        if cell.cell_type != "code":
            continue
        outputs.begin()
        with (
            contextlib.redirect_stdout(_Stream(outputs, PRINTED, cell.id)),
            contextlib.redirect_stderr(_Stream(outputs, WARNED, cell.id)),
        ):
            shell.run_cell(cell.source, store_history=True)
        if errors:
            raise RuntimeError(f"the cell {cell.id} raised {errors[0]!r}") from errors[0]
        pieces[cell.id] = outputs.pieces()
    return pieces | _of_scenes(notebook, shell.user_ns)
