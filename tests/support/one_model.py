"""The option `--model NAME`: of the walks in tests/models, keep the cases that are about this model."""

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


def is_about(item: pytest.Function, model: str) -> bool:
    """A walk's case is about the models that its parameters or its code name. Other tests were asked for."""
    if item.path.parent != WALKS or item.get_closest_marker("reads_model_option"):
        return True
    if hasattr(item, "callspec") and model in names_in(item.callspec.params):
        return True
    code = inspect.getsource(item.function).partition(f"def {item.originalname}(")[2]
    return re.search(rf"\b{re.escape(model)}\b", code) is not None


def select(config: pytest.Config, items: list[pytest.Function]) -> None:
    if model := config.getoption("model"):
        kept = {item for item in items if is_about(item, model)}
        config.hook.pytest_deselected(items=[item for item in items if item not in kept])
        items[:] = [item for item in items if item in kept]
