"""What a page needs to simulate: scripts, style, and the core as WebAssembly where this build has it.

`make page-core` builds the core. Without it pages keep the pictures that Python drew.
"""

from __future__ import annotations

import re

from distlab._markup import markup
from distlab._pages.cores import CORE, DRILL, HERE, available, core_for, core_text
from distlab._stage import designs
from distlab._stage import page as _page
from distlab._stage.script import bundle

__all__ = ["CORE", "DRILL", "HERE", "available", "core_for"]
FIGURE = ("numbers", "core", "chart", "results", "preview", "live")


def core_script(settings: str = "") -> str:
    """A script that many pages share: the `core_for` these settings, for `<script src=...>`."""
    return f'globalThis.distlabCore = "{core_text(settings)}";\n'


def style(*names: str) -> str:
    """Style sheets as one text."""
    return "".join((HERE / f"{name}.css").read_text(encoding="utf-8") for name in names)


def scripts(names: tuple[str, ...], start: str, core: str | None = None, settings: str = "") -> str:
    """The elements that bring the core and these scripts; `start` is the call that begins.

    core: the address of a shared `core_script`; by default the page holds the `core_for` its settings.
    """
    code = f'<script type="module">{bundle(names, HERE)}\n{start}</script>'
    return _page.core_elements(settings, core) + code


def stage(settings: str, page: str = "") -> str:
    """The elements that play any setting of the models which this text names. `page` may have the player."""
    player = _page.player_element()
    return f"<script>{designs.script(settings)}</script>{'' if player in page else player}"


def figures(page: str, core: str | None = None) -> str:
    """The elements that bring the figures of a page to life; empty where this build has no core."""
    if not available():
        return ""
    settings = " ".join(spec for _, spec in re.findall(r"""data-spec=(["'])(.*?)\1""", page))
    staged = stage(settings, page) if re.search("dl-live|distlab-linked", page) else ""
    return staged + markup.style(style("live")) + scripts(FIGURE, "startFigures();", core, settings)
