"""The checkpoint of a study: a folder with an ordinary checkpoint for each sweep.

A file is named after the identities of its sweep's points, the kept outputs and the budget. The code is not
part of the name, so a sweep finds the rows of edited code, and can say that they are outdated.
"""

from __future__ import annotations

import contextlib
import functools
import hashlib
import json
import os

from distlab._base import notices
from distlab._base.aliases import Array
from distlab._engine.calls import Call
from distlab._engine.checkpoint_file import check_path
from distlab._engine.load import read_unchanged
from distlab._engine.row_store import RowStore

PREFIX = "sweep-"
ENDING = ".sqlite"


class CheckpointFolder:
    """Stands for the path of a checkpoint until the sweep has its plan."""

    def __init__(self, path: object) -> None:
        if isinstance(path, str) and path:
            path = os.path.normpath(path)  # without a slash at its end
        self.path: str = check_path(path)
        if os.path.exists(self.path) and not os.path.isdir(self.path):
            raise ValueError(f"checkpoint {self.path} is a file; a study keeps its sweeps in a directory")

    def choose_file(self, model: str, identities: Array, call: Call) -> str:
        """Return the path of the checkpoint for a sweep. Create the folder if it is missing."""
        os.makedirs(self.path, exist_ok=True)
        name = _name_file(model, identities, call)
        path = os.path.join(self.path, name)
        return path if os.path.exists(path) else self._renamed_files.get(name, path)

    @functools.cached_property
    def _renamed_files(self) -> dict[str, str]:
        """The paths of the files that another version named, by the names that their sweeps have today."""
        names = [name for name in os.listdir(self.path) if name.endswith(ENDING)]
        if all(name.startswith(PREFIX) for name in names):
            return {}
        from distlab._stored.checkpoints import select_study_files

        sweeps = []
        for name in select_study_files(names):
            path = os.path.join(self.path, name)
            # The sweep of a file that is empty or damaged runs again.
            with notices.recording(silent=True), contextlib.suppress(ValueError, OSError):
                sweeps.append((*read_unchanged(path, _describe_last_sweep), path))
        # Of several files with the same points, the one with the most repetitions comes last and is kept.
        return {name: path for _, name, path in sorted(sweeps)}


def _describe_last_sweep(store: RowStore) -> tuple[int, str]:
    """Return the repetitions of a file's latest call, and the name of that call's file."""
    call = store.read_call(store.count_calls())
    _, identities = store.read_packed_plan(call)
    return call.reps, _name_file(store.read_entry("model"), identities, call)


def _name_file(model: str, identities: Array, call: Call) -> str:
    limits = json.dumps([model, call.keep, call.columns, call.steps, call.memory], sort_keys=True)
    digest = hashlib.sha256(limits.encode() + identities["point"].tobytes() + identities["key"].tobytes())
    return f"{PREFIX}{digest.hexdigest()[:20]}{ENDING}"
