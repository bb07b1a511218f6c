"""What a page needs to simulate: scripts, style, and the core as WebAssembly where this build has it.

`make page-core` builds the core. Without it pages keep the pictures that Python drew.
"""

from __future__ import annotations

import re

import numpy as np

from distlab._markup import markup
from distlab._pages.cores import CORE, DRILL, HERE, available, core_for, core_text
from distlab._stage.script import bundle

__all__ = ["CORE", "DRILL", "HERE", "available", "core_for"]
FIGURE = ("numbers", "core", "chart", "results", "preview", "live")


def core_script(settings: str = "") -> str:
    """A script that many pages share: the `core_for` these settings, for `<script src=...>`."""
    return f'globalThis.distlabCore = "{core_text(settings)}";\n'


def style(*names: str) -> str:
    """Style sheets as one text."""
    return "".join((HERE / f"{name}.css").read_text(encoding="utf-8") for name in names)


def _embedded(settings: str) -> str:
    """The elements that hold the `core_for` these settings in a page; embedded.js reads them."""
    data = core_for(settings).read_bytes()
    words = np.frombuffer(data + bytes(-len(data) % 4), ">u4").astype(np.int64)
    digits = words[:, None] // 85 ** np.arange(4, -1, -1) % 85 + ord("(")
    text = digits.astype(np.uint8).tobytes().decode().replace("<", "!")
    code = bundle("embedded", HERE)
    return (
        f'<script type="text/plain" id="distlab-core" data-bytes="{len(data)}">{text}</script>'
        f"<script>{{{code}offerCore();}}</script>"
    )


def scripts(names: tuple[str, ...], start: str, core: str | None = None, settings: str = "") -> str:
    """The elements that bring the core and these scripts; `start` is the call that begins.

    core: the address of a shared `core_script`; by default the page holds the `core_for` its settings.
    """
    code, worker = bundle(names, HERE), bundle("worker", HERE)
    held = _embedded(settings) if core is None else f'<script src="{core}"></script>'
    return (
        f'{held}<script type="text/plain" id="distlab-worker">{worker}</script>'
        f'<script type="module">{code}\n{start}</script>'
    )


def figures(page: str, core: str | None = None) -> str:
    """The elements that bring the figures of a page to life; empty where this build has no core."""
    if not available():
        return ""
    settings = " ".join(spec for _, spec in re.findall(r"""data-spec=(["'])(.*?)\1""", page))
    return markup.style(style("live")) + scripts(FIGURE, "startFigures();", core, settings)
