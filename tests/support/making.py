"""`make` for tests: those that build the same thing take turns, however many workers run them."""

import contextlib
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


@contextlib.contextmanager
def locked(name):
    """Wait until no other process holds the lock of this name, and hold it."""
    import fcntl  # Pyodide lacks it, and imports this module with conftest.py

    folder = ROOT / "build/locks"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / name, "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def make(*words, lock="release", **options):
    """The finished process; stdout and stderr are text. A long build of its own files has its own lock."""
    with locked(lock):
        return subprocess.run(
            ["make", "-s", *map(str, words)], cwd=ROOT, capture_output=True, text=True, check=False, **options
        )
