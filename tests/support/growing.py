"""lab.growing: one model as several versions of distlab might have it; see tests/support/probe_growing.c."""

from __future__ import annotations

import ctypes
import functools
import shutil
import tempfile
from pathlib import Path

import distlab as dl
import probe

NAME = "lab.growing"


@functools.cache
def library(stage: int) -> ctypes.CDLL:
    """The model as it was at this stage, as a shared library."""
    out = Path(tempfile.mkdtemp(prefix="distlab-growing-")) / "growing.so"
    probe.compile_model(out, ["probe_growing.c"], f"-DSTAGE={stage}")
    loaded = ctypes.CDLL(str(out))
    shutil.rmtree(out.parent)
    return loaded


def become(stage: int) -> dl.Model:
    """From now on lab.growing is that of this stage."""
    return dl.register(ctypes.addressof(ctypes.c_char.in_dll(library(stage), "growing")))
