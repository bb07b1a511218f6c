"""Tools for those who write lessons; docs/reference/lessons.md explains them.

    python tools/lessons text LESSON.ipynb > draft.py       prints a notebook as text
    python tools/lessons notebook draft.py LESSON.ipynb     makes the notebook, and stores its minutes
    python tools/lessons numbers [PATH]                     rewrites the measured numbers of lessons
    python tools/lessons outputs [PATH...]                  executes notebooks, and stores their results
    python tools/lessons count [PATH]                       prints the sizes of lessons, stores their minutes

PATH is a notebook or a folder, by default notebooks/. The text is jupytext's percent format: `# %%` begins a
cell, and `# %% [markdown]` one of prose. A cell's id, and whether it is folded, follow from its text.
"""

import argparse
import os
import sys
from pathlib import Path

from lesson_text import attach, keep_outputs, to_notebook, to_text  # isort: split

import nbformat

from distlab._base import curriculum
from lesson_minutes import core_of, minutes_of, sizes_of, store

HOME = Path(__file__).resolve().parents[2] / "notebooks"


def notebooks_in(source: Path) -> list[Path]:
    paths = sorted(source.rglob("*.ipynb")) if source.is_dir() else [source]
    return [path for path in paths if ".ipynb_checkpoints" not in path.parts]


def count(source: Path) -> None:
    for path in notebooks_in(source):
        notebook = nbformat.read(path, 4)
        whole, core = minutes_of(notebook), minutes_of(core_of(notebook))
        sizes = ", ".join(f"{number} {what}" for what, number in sizes_of(notebook).items())
        print(f"{path.stem:<40} {whole:>3} min, core {core:>2} min: {sizes}")
        if curriculum.kind(path) == "lesson":
            store(path, whole, core)


def numbers(source: Path) -> None:
    from lesson_numbers import rewrite

    paths = [path for path in notebooks_in(source) if curriculum.kind(path) in ("lesson", "lab")]
    if not paths:
        sys.exit(f"no lesson in {source}")
    for path in paths:
        try:
            print(path.stem, *rewrite(path) or ["every number is current"], sep="\n    ", flush=True)
        except ValueError as error:
            sys.exit("\n".join([f"{path}: {error}", *getattr(error, "__notes__", ())]))


def outputs(sources: list[Path]) -> None:
    from lesson_outputs import store_all

    paths = list(dict.fromkeys(path for source in sources for path in notebooks_in(source)))
    if not paths:
        sys.exit(f"no lesson in {', '.join(map(str, sources))}")
    if not store_all(paths):
        sys.exit("the outputs of some lessons were not stored")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("what", choices=["text", "notebook", "numbers", "outputs", "count"])
    parser.add_argument("source", type=Path, nargs="?", default=HOME)
    parser.add_argument("more", type=Path, nargs="*")
    args = parser.parse_args()
    sources = [args.source, *args.more] if args.what == "outputs" else [args.source]
    for source in sources:
        if not source.exists():
            parser.error(f"there is no {source}")
    if args.what in ("text", "notebook") and not args.source.is_file():
        parser.error(f"{args.what} needs a file")
    if args.what == "notebook" and len(args.more) > 1:
        parser.error("notebook takes two paths")
    if args.more and args.what not in ("notebook", "outputs"):
        parser.error(f"{args.what} takes one path")
    # The text must describe full-size runs without planted bugs.
    for name in ("DISTLAB_FAST", "DISTLAB_MUTANT"):
        os.environ.pop(name, None)
    match args.what:
        case "text":
            sys.stdout.write(to_text(args.source))
        case "notebook":
            notebook = to_notebook(args.source.read_text(encoding="utf-8"))
            target = args.more[0] if args.more else args.source.with_suffix(".ipynb")
            attach(notebook, args.source.parent, target)
            keep_outputs(notebook, target)
            nbformat.write(notebook, target)
            count(target)
        case "numbers":
            numbers(args.source)
        case "outputs":
            outputs(sources)
        case "count":
            count(args.source)


if __name__ == "__main__":
    main()
