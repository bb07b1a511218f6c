"""The core as WebAssembly, in a build that has it: `make page-core` writes it into the package _live."""

from __future__ import annotations

import base64
from pathlib import Path

from distlab import _core
from distlab._base import browser

HERE = Path(__file__).parent.parent / "_live"
CORE = HERE / "core.wasm.gz"
DRILL = "lab.incident_drill"
GRAPH = "services.graph"


def available() -> bool:
    """Whether this build has the core for pages."""
    return CORE.is_file() or browser.has_part("distlab_page_cores")


def components() -> list[str]:
    """The models that can be components of a graph."""
    return [name for name in _core.models() if _core.describe(name)["adapter"]]


def _names_a_system(settings: str) -> bool:
    """Whether the text names a playbook on a whole system. These come after "unknown" among the choices."""
    names = next(field["choices"] for field in _core.describe(DRILL)["params"] if field["name"] == "playbook")
    return any(name in settings for name in names[names.index("unknown") + 1 :])


def core_for(settings: str = "") -> Path:
    """The smallest core that has every model which this text names; the whole one if it names none."""
    browser.load_part("distlab_page_cores")
    names = {name for name in _core.models() if name in settings}
    if DRILL in names:  # its core has only the models that the playbooks on a single model run
        own = HERE / "core-drill.wasm.gz"
        return own if names == {DRILL} and own.is_file() and not _names_a_system(settings) else CORE
    families = {name.partition(".")[0] for name in names}
    parts = HERE.glob("core-*.wasm.gz") if families else ()
    enough = [path for path in parts if families <= set(path.name.partition(".")[0].split("-"))]
    if GRAPH in names and len(families) > 1 and names <= {GRAPH, *components()}:
        enough += HERE.glob("core-systems.wasm.gz")  # the graph and all that can be its components
    return min([CORE, *enough], key=lambda path: path.stat().st_size)


def core_text(settings: str = "") -> str:
    """That core, compressed, as text."""
    return base64.b64encode(core_for(settings).read_bytes()).decode()
