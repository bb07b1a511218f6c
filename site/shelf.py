"""A cache of executed lessons. Each runs in its own kernel, two at a time, and only if its inputs changed."""

from __future__ import annotations

import base64
import concurrent.futures
import hashlib
import itertools
import json
import os
import re
import shutil
import sys
from pathlib import Path
from typing import Any

import lesson_kernel

PARALLEL_KERNELS = 2
PICTURE = re.compile(r'src="data:image/png;base64,([^"]+)"')


def package_hash(package: Path) -> str:
    """Return a hash of all code that lessons use: the package and its core, except cli."""
    digest = hashlib.sha256()
    for path in sorted([*package.rglob("*.py"), *package.glob("_core.*so"), *package.rglob("*.[jc]s*")]):
        relative_path = path.relative_to(package)
        if relative_path.parts[0] != "cli":
            digest.update(relative_path.as_posix().encode() + b"\0" + path.read_bytes())
    return digest.hexdigest()


def neighbours(entry: dict[str, Any], lessons: list[dict[str, Any]]) -> list[str]:
    """Return the lessons that a page may link to: prerequisites, follow-ups, the previous and the next."""
    ids = [lesson["id"] for lesson in lessons]
    at = ids.index(entry["id"])
    return [*entry["needs"], *entry["leads_to"], *ids[max(at - 1, 0) : at], *ids[at + 1 : at + 2]]


class Shelf:
    """A folder of executed notebooks, keyed by a hash of all their inputs."""

    def __init__(self, folder: Path, home: Path, curriculum: dict[str, Any], package: Path) -> None:
        self.folder, self.home, self.package = folder, home, package
        self.lessons, self.of_package = curriculum["lesson"], package_hash(package)
        self.extras = curriculum.get("extra", [])
        self.titles = {entry["id"]: entry["title"] for entry in [*self.lessons, *self.extras]}
        self.shared = b"".join((home / name).read_bytes() for name in ("glossary.toml", "settings.toml"))

    def key(self, entry: dict[str, Any]) -> str:
        linked_ids = [] if entry in self.extras else neighbours(entry, self.lessons)
        linked_ids += [extra["id"] for extra in self.extras if entry["id"] in extra["needs"]]
        links = [(name, self.titles[name], self._written(name)) for name in linked_ids]
        fast = os.environ.get("DISTLAB_FAST", "")
        facts = json.dumps([entry, links, fast, self.of_package, sys.version], sort_keys=True)
        notebook = self.home / entry["path"]
        files = [notebook, notebook.with_suffix(".toml")]
        source = b"".join(path.read_bytes() for path in files if path.is_file())
        return hashlib.sha256(source + b"\0" + self.shared + facts.encode()).hexdigest()[:32]

    def _written(self, name: str) -> bool:
        return any(e["id"] == name and (self.home / e["path"]).is_file() for e in self.lessons + self.extras)

    def place(self, entry: dict[str, Any]) -> Path:
        return self.folder / f"{entry['id']}-{self.key(entry)}.ipynb"

    def fill(self, entries: list[dict[str, Any]]) -> int:
        """Execute the lessons that are not in the cache, and return how many there were."""
        self.folder.mkdir(parents=True, exist_ok=True)
        jobs = [(e["id"], self.home / e["path"], self.place(e)) for e in entries]
        jobs = [job for job in jobs if not job[2].is_file()]
        if not jobs:
            return 0
        environment = {
            "DISTLAB_BOOK": "1",
            "DISTLAB_NOTEBOOKS": str(self.home),
            "DISTLAB_PREDICTIONS": "off",
            "PYTHONPATH": str(self.package.parent),
            "PYDEVD_DISABLE_FILE_VALIDATION": "1",
        }
        with concurrent.futures.ProcessPoolExecutor(PARALLEL_KERNELS) as pool:
            for name in pool.map(execute, jobs, [environment] * len(jobs)):
                print(f"  executed {name}", flush=True)
        return len(jobs)


def execute(job: tuple[str, Path, Path], environment: dict[str, str]) -> str:
    """Run one notebook and store it with its outputs."""
    import nbformat

    name, source, place = job
    node = nbformat.read(source, as_version=4)
    lesson_kernel.execute(node, source.parent, os.environ | environment)
    for old in place.parent.glob(f"{name}-*.ipynb"):
        old.unlink()
    part = place.with_suffix(".part")
    nbformat.write(node, part)
    part.replace(place)
    return name


def picture(path: Path, words: str) -> bytes:
    """Return the first PNG of an executed lesson, starting at the first cell that contains `words`."""
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    for cell in itertools.dropwhile(lambda cell: words not in "".join(cell["source"]), cells):
        for output in cell.get("outputs", []):
            if "image/png" in output.get("data", {}):
                return base64.b64decode("".join(output["data"]["image/png"]))
            match = PICTURE.search("".join(output.get("data", {}).get("text/html", "")))
            if match:
                return base64.b64decode(match[1])
    raise ValueError(f"{path.name} has no picture after {words!r}")


def cover(path: Path) -> bytes:
    """The picture of a lesson's first walk, as SVG."""
    cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
    output_metadata = [output.get("metadata", {}) for cell in cells for output in cell.get("outputs", [])]
    return next(metadata["cover"] for metadata in output_metadata if "cover" in metadata).encode()


def finish(folder: Path) -> None:
    """Finish the lesson pages, and add the playground if the core is available.

    Content that follows a prediction is collapsed, and figures are made interactive.
    """
    import shared_core

    import distlab
    from distlab._live import parts, playground
    from distlab.lesson._export import PNG, smaller
    from distlab.lesson._offline import close_below, make_interactive

    live = parts.available()
    if live:
        shared_core.write(folder)
        playground.write(folder / "playground", distlab.models(), f"../{shared_core.ADDRESS}", site="../")
    for page in (folder / "lessons").rglob("*.html"):
        up = "../" * (len(page.relative_to(folder).parts) - 1)
        text = close_below(page.read_text(encoding="utf-8"))
        page.write_text(make_interactive(PNG.sub(smaller, text), up + shared_core.ADDRESS), encoding="utf-8")


def gather(
    source: Path, home: Path, names: list[str] | None, curriculum: dict[str, Any]
) -> list[dict[str, Any]]:
    """Copy the chosen lessons and extras with what they read to a new folder; returns their entries."""
    listed = [*curriculum["lesson"], *curriculum.get("extra", [])]
    chosen = [e for e in listed if names is None or e["id"] in names]
    ready = [e for e in chosen if (source / e["path"]).is_file()]
    shutil.rmtree(home, ignore_errors=True)
    home.mkdir(parents=True)
    for name in ("curriculum.toml", "glossary.toml", "settings.toml"):
        shutil.copy2(source / name, home / name)
    for entry in ready:
        place = home / entry["path"]
        place.parent.mkdir(exist_ok=True)
        # Copy the notebook and its metadata file.
        for suffix in (".ipynb", ".toml"):
            if (source / entry["path"]).with_suffix(suffix).is_file():
                shutil.copy2((source / entry["path"]).with_suffix(suffix), place.with_suffix(suffix))
    return ready
