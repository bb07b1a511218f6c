"""Prints the files with the tests of one model and of the components that it includes.

Usage: tools/make/model_tests.py MODEL. `make test MODEL=...` calls it before anything is built, so it reads
only the sources.
"""

import difflib
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CSRC = ROOT / "csrc"


def models() -> list[str]:
    return sorted(".".join(path.parts[-3:-1]) for path in CSRC.glob("models/*/*/model.c"))


def public_headers(text: str) -> set[str]:
    """The public headers that a text includes, also through others; not the header of everything."""
    found: set[str] = set()
    while new := set(re.findall(r"#include <distlab/(\w+)\.h>", text)) - found - {"distlab"}:
        found |= new
        text = "".join((CSRC / f"include/distlab/{name}.h").read_text(encoding="utf-8") for name in new)
    return found


def included(folder: Path) -> set[str]:
    """The components whose headers the files of a folder include."""
    text = "".join(path.read_text(encoding="utf-8") for path in folder.rglob("*.[ch]"))
    public = public_headers(text) - {path.stem for path in CSRC.glob("engine/**/*.c")}
    found = {path.parent.name for name in public for path in CSRC.glob(f"components/*/{name}.c")}
    return found | set(re.findall(r'#include "components/(\w+)/', text))


def components(model: str) -> set[str]:
    """The components that a model includes, also through other components."""
    found: set[str] = set()
    waiting = [CSRC.joinpath("models", *model.split("."))]
    while waiting:
        new = included(waiting.pop()) - found
        found |= new
        waiting += [CSRC / "components" / name for name in new]
    return found


def tests(model: str) -> list[str]:
    """A test belongs to the component of its folder, and to any that its name ends with."""
    patterns = [f"models/{model.replace('.', '/')}/**/test_*"]
    for name in components(model):
        patterns += [f"components/{name}/**/test_*", f"components/*/test_*_and_{name}.*"]
    found = {path for pattern in patterns for path in (ROOT / "tests").glob(pattern)}
    return sorted(path.relative_to(ROOT).as_posix() for path in found if path.suffix in (".c", ".py"))


def unknown(name: str) -> str:
    """The error for a name that is no model."""
    known = models()
    close = [model for model in known if name.lower() in model.split(".")]
    close = close or difflib.get_close_matches(name.lower(), known, 1)
    advice = (
        f"did you mean {' or '.join(close)}?" if close else "csrc/models has a folder FAMILY/NAME for each"
    )
    return f"expected a model such as MODEL=consensus.raft, got {name!r}; {advice}"


if __name__ == "__main__":
    asked = " ".join(sys.argv[1:])
    print("\n".join(tests(asked)) if asked in models() else unknown(asked))
    sys.exit(0 if asked in models() else 2)
