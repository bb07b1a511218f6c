"""The option `--model NAME`: of the walks in tests/models, keep the cases that are about this model."""

import functools
import inspect
import re
from pathlib import Path

import pytest

WALKS = Path(__file__).resolve().parents[1] / "models"


def names_in(value: object) -> list[str]:
    """The texts in a parameter of a test. A model is given as its name or as itself."""
    if isinstance(value, dict):
        return names_in(list(value.values()))
    if isinstance(value, (list, tuple)):
        return [name for part in value for name in names_in(part)]
    name = getattr(value, "name", value)
    return [name] if isinstance(name, str) else []


@functools.cache
def body_of(function) -> str:
    return inspect.getsource(function).partition(f"def {function.__name__}(")[2]


def is_about(item: pytest.Item, name: str) -> bool:
    """A walk's case is about the models and notebooks that its parameters or its code name."""
    if not isinstance(item, pytest.Function):
        return item.model in (name, None)
    if hasattr(item, "callspec") and name in names_in(item.callspec.params):
        return True
    return re.search(rf"\b{re.escape(name)}\b", body_of(item.function)) is not None


def is_kept(item: pytest.Item, model: str) -> bool:
    """Tests outside the walks were asked for."""
    return item.path.parent != WALKS or is_about(item, model)
