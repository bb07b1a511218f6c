"""`distlab show`: a model's scene as a page, or as a strip of still frames."""

from __future__ import annotations

import os
import sys
import webbrowser
from pathlib import Path

from distlab._base import files
from distlab._base.checks import pieces
from distlab._engine.run import run
from distlab._inputs.model import Model
from distlab._stage.page import why_no_core
from distlab._stage.scene import Scene
from distlab._stage.schedule_file import is_schedule_file, scene_of
from distlab._stage.show import show
from distlab.cli import options
from distlab.cli.terminal import EXIT_DONE, PROG, Mistake, Parser

SCENE_MARK = '<script type="[a-z/]+" id="scene">'


def _parser(model: Model | None) -> Parser:
    parser = Parser(
        prog=f"{PROG} show {model.name if model else 'MODEL'}",
        usage="%(prog)s [name=value ...] [options]",
        description="Write a page that plays a run of the model. At a terminal, it opens in the browser. "
        "In place of a model, give the .json file of a schedule that a C test has written.",
    )
    parser.add_argument(
        "pairs", nargs="*", metavar="name=value", help="parameters; they replace the example's"
    )
    call = parser.add_argument_group("the call")
    call.add_argument("--out", metavar="FILE", help="an .html page, or an .svg strip (default MODEL.html)")
    call.add_argument("--seed", metavar="N", help="root of all randomness (default: that of the example)")
    call.add_argument("--window", metavar="BEGIN,END", help="the part of the run to show, such as 0,3s")
    call.add_argument(
        "--defaults", action="store_true", help="start from the model's defaults, not its example"
    )
    if model:
        options.add_parameters(parser, model, "show")
    return parser


def _has_screen() -> bool:
    return sys.stdout.isatty() and (
        sys.platform != "linux" or bool({"DISPLAY", "WAYLAND_DISPLAY"} & set(os.environ))
    )


def _reserve_output(out: str | None, default: str) -> str:
    if not out:
        out = default
        files.check_ours(out, SCENE_MARK)
    if not out.lower().endswith((".html", ".svg")):
        raise Mistake(f"--out {out}: expected a name that ends in .html or .svg")
    files.reserve(out)
    return out


def _write(scene: Scene, out: str, playback_only_reason: str | None = None) -> int:
    if out.lower().endswith(".svg"):
        print(f"wrote {scene.strip().save(out)}")
        return EXIT_DONE
    print(
        f"wrote {scene.to_html(out)}"
        + (f", which only plays the recording: {playback_only_reason}" if playback_only_reason else "")
    )
    if _has_screen():
        webbrowser.open(Path(out).resolve().as_uri())
    return EXIT_DONE


def _show_file(path: str, words: list[str]) -> int:
    parser = Parser(prog=f"{PROG} show FILE.json", description="Write a page that plays a schedule.")
    parser.add_argument("--out", metavar="FILE", help="an .html page, or an .svg strip (default FILE.html)")
    out = _reserve_output(parser.read(words, f"show {path}").out, Path(path).with_suffix(".html").name)
    return _write(scene_of(path), out)


def command(argv: list[str]) -> int:
    """Write the scene of a model, or of a schedule in a file."""
    if argv and is_schedule_file(argv[0]):
        return _show_file(argv[0], argv[1:])
    model, args = options.parse("show", f"{PROG} show consensus.raft", _parser, argv)
    out = _reserve_output(args.out, f"{model.name}.html")
    model, texts = options.given_texts(model, args)
    values = options.parameters(model, texts) | options.numbers(args, "seed")
    ends = None if args.window is None else pieces(args.window, ",")
    if ends is not None and len(ends) != 2:
        raise Mistake(f"--window {args.window}: expected BEGIN,END, such as 0,3s")
    window = ends and (ends[0], ends[1])
    scene = (
        run(model, **values).show(window) if args.defaults else show(model, window=window or None, **values)
    )
    return _write(scene, out, None if out.lower().endswith(".svg") else why_no_core(scene._source))
