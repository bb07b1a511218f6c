"""Prints the packages that distlab needs to be built and to run with an extra, for `pip install -r`.

Usage: tools/make/requirements.py [EXTRA]. The name `pages` stands for the extra `notebooks` without
JupyterLab and netCDF.
"""

import re
import sys
import tomllib
from pathlib import Path

PROJECT = tomllib.loads((Path(__file__).resolve().parents[2] / "pyproject.toml").read_text(encoding="utf-8"))


def of_extra(extra: str) -> list[str]:
    """The requirements of an extra, with those of the extras that it names."""
    if extra == "pages":
        return [line for line in of_extra("notebooks") if not line.startswith(("jupyterlab", "h5"))]
    requirements = []
    for line in PROJECT["project"]["optional-dependencies"][extra]:
        nested_extra = re.fullmatch(r"distlab\[(\w+)\]", line)
        requirements += of_extra(nested_extra[1]) if nested_extra else [line]
    return requirements


if __name__ == "__main__":
    lines = [*PROJECT["build-system"]["requires"], *PROJECT["project"]["dependencies"]]
    for extra in sys.argv[1:]:
        lines += of_extra(extra)
    print("\n".join(dict.fromkeys(lines)))
