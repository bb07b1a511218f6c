"""The first guess at each question, kept for `distlab guesses`.

One JSON file beside the notebooks, `.distlab/predictions.json`. `DISTLAB_PREDICTIONS=off` keeps nothing,
another value names another file. Only what a person committed is stored.
"""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import TYPE_CHECKING

from distlab._base import files
from distlab._base.locks import try_lock

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject

ENTRIES_MAX = 2000
LOCK_SECONDS = 10  # after that, another notebook that is changing the file is taken to hang


def place() -> Path | None:
    """The file, or None where the reader does not want one."""
    wanted = os.environ.get("DISTLAB_PREDICTIONS", "").strip()
    if wanted.lower() in ("off", "0", "no", "false"):
        return None
    return Path(wanted) if wanted else Path(".distlab") / "predictions.json"


def _read(path: Path) -> list[JsonObject]:
    found = json.loads(path.read_text(encoding="utf-8"))["predictions"]
    keys = {"lesson", "low", "high", "truth"}
    return [entry for entry in found if isinstance(entry, dict) and keys <= set(entry)]


def load() -> list[JsonObject]:
    """Every stored prediction; an unreadable file counts as empty."""
    path = place()
    try:
        return [] if path is None else _read(path)
    except (OSError, ValueError, KeyError, TypeError):
        return []


def _asked(entry: JsonObject) -> tuple[object, ...]:
    """What two guesses at the same question share. Each learner has their own order of options."""
    return entry["lesson"], entry.get("question"), sorted(map(str, entry.get("options") or ()))


def has(question: JsonObject) -> bool:
    """Whether a guess at this question is stored."""
    return any(_asked(entry) == _asked(question) for entry in load())


def remark(question: JsonObject) -> str:
    """What a reader should know before they commit to this question; usually nothing."""
    path = place()
    if path is None:
        return ""
    if has(question):
        return f"You have guessed here before. You can guess again, but {path} keeps your first guess."
    nearest = next(folder for folder in path.absolute().parents if os.path.exists(folder))
    if not (nearest.is_dir() and os.access(nearest, os.W_OK)):
        return f"Your guess will not be saved, because {path} cannot be written."
    return ""


def _completed(first: JsonObject, later: JsonObject) -> JsonObject:
    """The first guess, with the answer as it was first seen."""
    lacking = [key for key in ("right", "truth") if first.get(key) in ("", None) and key in later]
    entry = first | {key: later[key] for key in lacking}
    low, truth, high = entry["low"], entry["truth"], entry["high"]
    is_known = all(isinstance(number, (int, float)) for number in (low, truth, high))
    return entry | {"inside": is_known and low <= truth <= high}


def _add(entry: JsonObject, path: Path) -> None:
    try:
        entries = _read(path)
    except FileNotFoundError:
        entries = []
    except (ValueError, KeyError, TypeError):
        files.replace(path, f"{path}.damaged")  # its guesses may still be legible to a person
        entries = []
    earlier = [k for k, old in enumerate(entries) if _asked(old) == _asked(entry)]
    if earlier:
        entries[earlier[0]] = _completed(entries[earlier[0]], entry)
    else:
        entries.append(entry)
    files.write_text(path, [json.dumps({"version": 1, "predictions": entries[-ENTRIES_MAX:]}, indent=1)])


def save(entry: JsonObject) -> Path | None:
    """Store one prediction. The first guess at a question stays; a later entry only adds the answer to it."""
    path = place()
    if path is None:
        return None
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        with try_lock(f"{path}.lock", LOCK_SECONDS):
            _add(entry, path)
    except OSError:
        return None  # a read-only folder must not stop a lesson, and `remark` has told the reader
    return path
