"""The libraries with their oldest supported versions, and the command that installs them."""

from __future__ import annotations

import functools
import re
import shlex
import shutil
import sys
from collections.abc import Iterable
from importlib.machinery import PathFinder
from pathlib import Path

from distlab._base import browser

ALWAYS = ""  # stands for the extra of the libraries that every installation has
FOR_DEVELOPERS = ("test", "real", "docs", "site", "dev")
PACKAGES = {  # the packages to install for a module, where they differ from the module's name
    "yaml": ("PyYAML",),
    "quickjs": ("quickjs-ng",),
    "opentelemetry": ("opentelemetry-proto",),
    "google": ("protobuf",),
    "h5netcdf": ("h5netcdf", "h5py"),
    "ipywidgets": ("ipywidgets", "anywidget"),
}
ROOT = Path(__file__).resolve().parent.parent.parent.parent  # the repository's root, when run from a checkout


def _requirements() -> list[str]:
    """Return the package's requirements as lines such as `scipy>=1.10; extra == "fit"`."""
    if (ROOT / "csrc/binding").is_dir() and (ROOT / "pyproject.toml").is_file():
        import tomllib

        project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
        extras = project["optional-dependencies"]
        optional = [f'{line}; extra == "{extra}"' for extra, lines in extras.items() for line in lines]
        return [*project["dependencies"], *optional]
    from importlib import metadata

    try:
        return metadata.requires("distlab") or []
    except metadata.PackageNotFoundError:  # a copy of the package's folder
        return []


@functools.cache
def libraries() -> dict[str, dict[str, str]]:
    """Return {extra: {library: oldest version}}, without developers' extras and platform-specific lines."""
    by_extra: dict[str, dict[str, str]] = {}
    for line in _requirements():
        parts = re.fullmatch(r'([\w.-]+)>=([\d.]+)(?:; extra == "(\w+)")?', line)
        if parts and parts[3] not in FOR_DEVELOPERS:
            by_extra.setdefault(parts[3] or ALWAYS, {})[parts[1]] = parts[2]
    return by_extra


def _oldest_version(package: str, extra: str) -> str:
    tables = (libraries().get(extra, {}), *libraries().values())
    return next((table[package] for table in tables if package in table), "")


def _installer() -> str:
    """Return the start of an install command for this Python. A bare `pip` may belong to another Python."""
    python = shlex.quote(sys.executable)
    if sys.platform == "win32":  # PowerShell
        python = "'" + sys.executable.replace("'", "''") + "'"
    call = f"& {python}" if sys.platform == "win32" else python
    # `importlib.util.find_spec("pip")` would have a side effect: it disables setuptools' import hook.
    if PathFinder.find_spec("pip"):
        return f"{call} -m pip install"
    if shutil.which("uv"):
        return f"uv pip install --python {python}"
    return f"{call} -m ensurepip; {call} -m pip install"


def remedy(packages: Iterable[str], extra: str) -> str:
    """Return how to install these packages.

    The command does not name distlab, which is in no package index.
    """
    if browser.ACTIVE:
        return "a browser has only the libraries of its site, so use distlab on your computer"
    requirements = (
        f'"{name}>={oldest}"' if (oldest := _oldest_version(name, extra)) else name for name in packages
    )
    return " ".join((_installer(), *requirements))


def advice(library: str, extra: str) -> str:
    """The end of a message about a library that is missing or too old."""
    return f"(part of distlab[{extra}]): {remedy(PACKAGES.get(library, (library,)), extra)}"


def lacking(library: str, version: str, extra: str) -> str:
    """Return the version that an extra requires if the library's `version` is older; otherwise ""."""
    required = _oldest_version(PACKAGES.get(library, (library,))[0], extra)
    installed = _parse_version(version)
    return required if installed and (*installed, 0, 0) < _parse_version(required) else ""


def _parse_version(version: str) -> tuple[int, ...]:
    """Return the leading numbers of a version, such as (1, 15, 0) for "1.15.0rc1"."""
    match = re.match(r"\d+(\.\d+)*", version)
    return tuple(map(int, match[0].split("."))) if match else ()
