"""Bundle JavaScript modules into one script, and draw still frames with an embedded JavaScript engine."""

from __future__ import annotations

import functools
import json
import re
from graphlib import TopologicalSorter
from pathlib import Path

from distlab._base import browser, extras
from distlab._base.aliases import JsonObject
from distlab._base.release import RELEASE
from distlab._markup.look import compact
from distlab._stage.recording import Recording

FOLDER = Path(__file__).parent / "player"
IMPORT = re.compile(r'^import \{[^}]*\}\s+from "([\w./]+\.js)";\n', re.MULTILINE)
# Matches comments. Whitespace or `*` must follow the opening, so that a placeholder such as "/*data*/" in a
# string is kept.
COMMENT = re.compile(r"/\*[*\s].*?\*/| // [^\n]*", re.DOTALL)


def _source(path: Path) -> str:
    return path.read_text(encoding="utf-8")


def _with_imports(entry: Path) -> list[Path]:
    """Return a module and all that it imports, with each module after its imports."""
    imports, pending = {}, [entry]
    while pending:
        name = pending.pop()
        imports[name] = [(name.parent / other).resolve() for other in IMPORT.findall(_source(name))]
        pending += [other for other in imports[name] if other not in imports]
    return list(TopologicalSorter(imports).static_order())


@functools.cache
def bundle(entries: str | tuple[str, ...], folder: Path = FOLDER) -> str:
    """Concatenate modules and all that they import into one script, with dependencies first.

    Import statements, `export` keywords, comments and indentation are removed. The modules then share one
    scope, so their top-level names must differ. @RELEASE@ becomes the release.
    """
    names = (entries,) if isinstance(entries, str) else entries
    paths = dict.fromkeys(path for name in names for path in _with_imports(folder.resolve() / f"{name}.js"))
    code = COMMENT.sub("", "".join(IMPORT.sub("", _source(path)) for path in paths))
    code = code.replace("@RELEASE@", RELEASE)
    return re.sub(r"^\s*(export )?", "", code, flags=re.MULTILINE)


def style(name: str, folder: Path = FOLDER) -> str:
    """A style sheet without comments."""
    return compact(folder / f"{name}.css")


class Stills:
    """The class `Stills` of stills.js, running in its own JavaScript engine."""

    def __init__(self, design: JsonObject, recording: Recording, outcome: JsonObject) -> None:
        arguments = [json.dumps(design), recording.script(), json.dumps(outcome), json.dumps(style("stage"))]
        code = f"{bundle('stills')}\nconst stills = new Stills({', '.join(arguments)})"
        try:
            self._evaluate = browser.javascript(code)
        except ImportError as error:
            advice = extras.advice("quickjs", "notebooks")
            raise ImportError(f"captions and still frames need a JavaScript engine {advice}") from error

    def call(self, method: str, *arguments: object) -> str:
        """Call a method of the JavaScript object, and return its result as JSON text."""
        return self._evaluate(f"JSON.stringify(stills.{method}(...{json.dumps(arguments)}))")
