"""The WebAssembly core of the site. All pages load the same file, so a browser downloads it once."""

from __future__ import annotations

from pathlib import Path

from distlab._pages import cores

ADDRESS = "_static/distlab-core.js"


def write(folder: Path) -> None:
    """Write the core into the site in this folder."""
    (folder / ADDRESS).write_text(cores.core_script(), encoding="utf-8")
