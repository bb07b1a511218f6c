"""C programs that were written against a release keep compiling: every prototype of 0.1 is still there."""

import re
from pathlib import Path

HERE = Path(__file__).resolve().parent
HEADERS = HERE.parents[1] / "csrc/include/distlab"
FUNCTION = re.compile(r"^(?:static inline )?([a-z][\w *]*?[\s*])(dlab_\w+)\(([^;{]*)\)\s*[;{]", re.MULTILINE)


def prototypes(text: str) -> dict[str, str]:
    """Name -> result and parameters, in one line."""
    plain = re.sub(r"/\*.*?\*/", "", text, flags=re.DOTALL)
    return {
        found[2]: re.sub(r"\s+", " ", f"{found[1].strip()} {found[2]}({found[3]})")
        for found in FUNCTION.finditer(plain)
    }


def test_released_prototypes_are_kept() -> None:
    released = (HERE / "released_prototypes.txt").read_text().splitlines()
    today = prototypes("\n".join(path.read_text() for path in sorted(HEADERS.rglob("*.h"))))
    assert len(released) > 100
    assert [line for line in released if line not in today.values()] == []
