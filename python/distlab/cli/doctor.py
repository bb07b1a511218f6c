"""What `distlab config`, `doctor` and `notebooks` know about this installation."""

from __future__ import annotations

import math
import platform
import shlex
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from distlab import _core
from distlab._base import browser
from distlab._base.descriptors import describe
from distlab._base.extras import ALWAYS, lacking, libraries, remedy
from distlab._pages import cores

PACKAGE = Path(__file__).resolve().parent.parent
LINK = "-lm -pthread"
NO_PAGE_CORE = f"missing, so exported pages cannot simulate or take clicks: {cores.REMEDY}"
REINSTALL = "install distlab with pip, without --editable"


def config() -> dict[str, Any]:
    """Version, directories, flags, models; an exception in the place of what this installation lacks.

    Flags are quoted for a shell where a directory needs it.
    """
    headers = next(
        (
            d
            for d in (PACKAGE / "include", *_source("csrc", "include"))
            if (d / "distlab" / "model.h").is_file()
        ),
        None,
    )
    library = PACKAGE / "lib" / "libdistlab.a"
    absent = FileNotFoundError(f"this installation has no C headers: {REINSTALL}")
    no_library = FileNotFoundError(f"this installation has no libdistlab.a: {REINSTALL}")
    return {
        "version": _core.VERSION,
        "prefix": str(PACKAGE) if library.is_file() else no_library,
        "includedir": str(headers) if headers else absent,
        "cflags": shlex.quote(f"-I{headers}") if headers else absent,
        "libs": f"{shlex.quote(f'-L{library.parent}')} -ldistlab {LINK}" if library.is_file() else no_library,
        "models": "\n".join(f"dlab_{name.replace('.', '_')}" for name in _core.models()),
    }


def _source(*parts: str) -> list[Path]:
    """A directory of the source tree this package is imported from, if it is."""
    root = PACKAGE.parent.parent
    found = root.joinpath(*parts)
    return [found] if (root / "csrc").is_dir() and found.is_dir() else []


def report() -> tuple[list[str], bool]:
    """The lines that `distlab doctor` prints, and whether all checks passed."""
    facts = [
        ("distlab", _core.VERSION),
        ("python", f"{platform.python_version()} ({sys.executable})"),
        ("system", f"{platform.system()} {platform.machine()}"),
        ("cores", f"{_core.cores()} for this process"),
        ("models", str(len(_core.models()))),
    ]
    flags = getattr(_core, "BUILD", None)
    if flags:
        facts.append(("build", str(flags)))
    lines = [f"{name:<9} {value}" for name, value in facts]
    for extra, names in libraries().items():
        title = "libraries" if extra == ALWAYS else f"extra {extra}"
        lines.append(f"{title:<16} {_extra(extra, names)}")
    lines.append(f"{'page core':<16} {'installed' if cores.available() else NO_PAGE_CORE}")
    for name, value in config().items():
        if isinstance(value, Exception):
            lines.append(f"C {name:<10} {value}")
    checks = [("known stream", _stream), ("theory", _station)]
    healthy = True
    for name, check in checks:
        text, good = check()
        healthy &= good
        lines.append(f"check {name}: {'ok' if good else 'FAILED'}, {text}")
    return lines, healthy


def _extra(extra: str, names: Iterable[str]) -> str:
    from importlib.metadata import PackageNotFoundError, version

    have, missing, old = [], [], {}
    for name in names:
        try:
            found = version(name)
        except PackageNotFoundError:
            found = browser.offered_version(name)
        if not found:
            missing.append(name)
            continue
        have.append(f"{name} {found}")
        if wanted := lacking(name, found, extra):
            old[name] = f"{name} {found} is older than {wanted}"
    faults = [f"missing {', '.join(missing)}"] if missing else []
    faults += old.values()
    if "h5py" in missing:
        faults.append("only netCDF needs h5py, whose build needs HDF5 where it has no wheel")
    return f"{'; '.join(faults)}: {remedy([*missing, *old], extra)}" if faults else ", ".join(have)


def _stream() -> tuple[str, bool]:
    """The key and the draws that every build of distlab gives for seed 1."""
    key = int(_core.row_keys(1, 1, 1, True).reshape(-1)[0])
    record, _ = _core.parse_distribution("exponential(1)", None)
    first = float(_core.distribution_sample(record, 1, key)[0])
    good = key == KNOWN_KEY and first.hex() == KNOWN_DRAW
    return f"key {key:016x}, first draw {first:.6f}", good


KNOWN_KEY = 0xC7A36CE90D9F67DE
KNOWN_DRAW = "0x1.587a8143eaadfp-4"


def _station() -> tuple[str, bool]:
    """A small simulated station against its closed form: within five standard errors."""
    import numpy as np

    name, column = "queueing.station", "latency_mean"
    if name not in _core.models():
        return f"{name} is not in this build", False
    about = describe(name)
    row = np.array(_core.defaults(name))
    row["jobs"] = 20_000
    rows = np.ascontiguousarray(row.reshape(1))
    reps = 8
    out = _core.sweep(name, rows, np.ascontiguousarray(_core.row_keys(1, 1, reps, True).reshape(-1)))
    merged = _core.merge(name, out["metrics"], out["buckets"], np.arange(reps), np.array([0, reps]), 0.95)
    place = [c.name for c in about.columns].index(column)
    mean, _, _, error, _ = merged[0, place]
    expected = float(_core.theory(name, rows)[0, list(about.theory_columns).index(column)])
    good = math.isfinite(expected) and abs(mean - expected) <= 5 * error
    return f"mean latency {1e3 * mean:.2f} ms simulated, {1e3 * expected:.2f} ms by closed form", good


def lessons_home() -> Path:
    """Where the lessons are: in the package, or in the source tree."""
    for home in (PACKAGE / "_notebooks", *_source("notebooks")):
        if any(home.rglob("*.ipynb")):
            return home
    raise FileNotFoundError(
        "this installation has no lessons: install distlab from its wheel or its source tree"
    )
