"""What shows the output: a notebook with a person in front of it, an executor, or nothing."""

from __future__ import annotations

import os
from typing import Any


def flag(name: str) -> bool:
    """Is this environment variable switched on?"""
    return os.environ.get(name, "").strip().lower() not in ("", "0", "no", "off", "false")


def person() -> bool:
    """Is somebody there to press a button? Front ends allow questions, executors such as nbclient do not."""
    if os.environ.get("DISTLAB_LIVE"):
        return flag("DISTLAB_LIVE")
    if flag("DISTLAB_FAST") or flag("DISTLAB_BOOK"):
        return False
    kernel = getattr(shell(), "kernel", None)
    return bool(getattr(kernel, "_allow_stdin", False))


def shell() -> Any:
    """The running IPython, or None."""
    try:
        from IPython import get_ipython
    except ImportError:
        return None
    return get_ipython()
