"""What a page needs to simulate: scripts, style, and the core as WebAssembly where this build has it.

`make page-core` builds the core. Without it pages keep the pictures that Python drew.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Sequence
from pathlib import Path

from distlab import _core
from distlab._pages import markup

HERE = Path(__file__).parent
CORE = HERE / "core.wasm.gz"
DRILL = "lab.incident_drill"
FIGURE = ("numbers", "core", "chart", "live")


def available() -> bool:
    """Whether this build has the core for pages."""
    return CORE.is_file()


def core_for(settings: str = "") -> Path:
    """The smallest core that has every model which this text names; the whole one if it names none."""
    names = {name for name in _core.models() if name in settings}
    if DRILL in names:  # its core has the models that the playbooks run, and no whole family
        own = HERE / "core-drill.wasm.gz"
        return own if names == {DRILL} and own.is_file() else CORE
    families = {name.partition(".")[0] for name in names}
    parts = HERE.glob("core-*.wasm.gz") if families else ()
    enough = [path for path in parts if families <= set(path.name.partition(".")[0].split("-"))]
    return min([CORE, *enough], key=lambda path: path.stat().st_size)


def core_text(settings: str = "") -> str:
    """That core, compressed, as text."""
    return base64.b64encode(core_for(settings).read_bytes()).decode()


def core_script() -> str:
    """A script that many pages share: the core, for `<script src=...>`."""
    return f'globalThis.distlabCore = "{core_text()}";\n'


def style(*names: str) -> str:
    """Style sheets as one text."""
    return "".join((HERE / f"{name}.css").read_text(encoding="utf-8") for name in names)


def scripts(names: Sequence[str], start: str, core: str | None = None, settings: str = "") -> str:
    """The elements that bring the core and these scripts; `start` is the call that begins.

    core: the address of a shared `core_script`; by default the page holds the `core_for` its settings.
    """
    code = "\n".join(_short((HERE / f"{name}.js").read_text(encoding="utf-8")) for name in names)
    worker = _short((HERE / "worker.js").read_text(encoding="utf-8"))
    held = (
        f'<script type="text/plain" id="distlab-core">{core_text(settings)}</script>'
        if core is None
        else f'<script src="{core}"></script>'
    )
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


def _short(text: str) -> str:
    """A script without comments that stand on lines of their own, and without indentation."""
    text = re.sub(r"^\s*/\*.*?\*/\n", "", text, flags=re.DOTALL | re.MULTILINE)
    return re.sub(r"^\s+", "", text, flags=re.MULTILINE)
