"""The answers that the tasks of a lesson must reject. They are in notebooks/solutions."""

import tomllib
from typing import Any

from distlab._base import curriculum


def read_wrong_answers(path: str) -> dict[str, list[Any]]:
    """Return the wrong answers of each task of the notebook at `path` in the curriculum."""
    file = (curriculum.folder() / "solutions" / path).with_suffix(".toml")
    tasks = tomllib.loads(file.read_text(encoding="utf-8")).get("tasks", {}) if file.is_file() else {}
    return {name: task["wrong"] for name, task in tasks.items()}
