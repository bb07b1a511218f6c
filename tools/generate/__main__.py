"""Writes the files that are derived from descriptors and headers; `--check` says which of them are stale.

    csrc/include/distlab/models/FAMILY.h     structs and enumerations of the models, for plain C
    python/distlab/_signatures/FAMILY.pyi    typed signatures of the models
    docs/reference/models/FAMILY.md          parameters, metrics, outputs and planted bugs of the models
    docs/reference/words.md                  the shared words, and how each model converts them
    docs/reference/c_api.md, c_model_api.md  functions of the C library, from the comments of its headers
    docs/reference/policies.md               methods and inputs of the decisions that a policy can make
    docs/real.md, real.svg                   the scores of the models against real programs and libraries
    docs/reference/presets.md                the stories, and the settings that the presets of products take
    docs/reference/python.md, commands.md    the Python interface and the commands

Beside each folder stands the file that brings its parts together: models.h, __init__.pyi, models.md. Nothing
here is written per model. Run by `make generate`; the tests run it with `--check`.
"""

from __future__ import annotations

import argparse
import difflib
import sys
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from distlab._base.descriptors import ModelDescriptor

ROOT = Path(__file__).resolve().parents[2]
DIFF_MAX = 60  # lines of a diff that are printed
# These folders have one file per family of models. A file whose family no longer exists is stale.
FOLDERS = ("csrc/include/distlab/models", "python/distlab/_signatures", "docs/reference/models")


def families(models: list[ModelDescriptor]) -> dict[str, list[ModelDescriptor]]:
    """The models of each family, both in order of their names."""
    by_family: dict[str, list[ModelDescriptor]] = {}
    for model in sorted(models, key=lambda m: m.name):
        by_family.setdefault(model.name.partition(".")[0], []).append(model)
    return by_family


def targets() -> dict[str, str]:
    """Return {path in the repository: text} for every generated file."""
    from distlab import _core
    from distlab._base.descriptors import describe
    from generate import (
        c_api,
        commands,
        header,
        policies,
        python_api,
        real,
        reference,
        stubs,
        words,
    )

    every_model = [describe(name) for name in _core.models()]
    groups = families(every_model)
    headers, signatures, pages = FOLDERS
    texts = {
        f"{headers}.h": header.index(list(groups)),
        "python/distlab/__init__.pyi": stubs.package(list(groups)),
        f"{signatures}/__init__.pyi": stubs.shared(),
        f"{pages}.md": reference.index(groups),
        "docs/reference/words.md": words.text(every_model),
        "docs/reference/policies.md": policies.text(),
        "docs/reference/python.md": python_api.text(),
        "docs/reference/commands.md": commands.text(),
    }
    for family, models in groups.items():
        texts[f"{headers}/{family}.h"] = header.text(family, models)
        texts[f"{signatures}/{family}.pyi"] = stubs.text(family, models)
        texts[f"{pages}/{family}.md"] = reference.text(family, models)
    return texts | c_api.targets(ROOT / "csrc/include/distlab") | real.targets()


def main() -> int:
    parser = argparse.ArgumentParser(description="Write the files derived from the models' descriptors.")
    parser.add_argument(
        "--check", action="store_true", help="write nothing; exit 1 with the diff if one is stale"
    )
    check = parser.parse_args().check
    stale, wanted = [], targets()
    for folder in FOLDERS:
        for path in sorted((ROOT / folder).glob("*.*")):
            if (name := path.relative_to(ROOT).as_posix()) not in wanted:
                stale.append(name)
                if not check:
                    path.unlink()
                    print(f"removed {name}")
    for name, text in wanted.items():
        path = ROOT / name
        old = path.read_text(encoding="utf-8") if path.exists() else ""
        if old == text:
            continue
        stale.append(name)
        if check:
            diff = difflib.unified_diff(
                old.splitlines(),
                text.splitlines(),
                f"{name} (in the tree)",
                f"{name} (from the descriptors)",
                lineterm="",
            )
            print("\n".join(list(diff)[:DIFF_MAX]))
        else:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
            print(f"wrote {name}")
    if check and stale:
        print(f"stale: {', '.join(stale)}; run `make generate`", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.path.insert(0, str(ROOT / "tools"))
    sys.exit(main())
