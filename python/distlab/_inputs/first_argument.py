"""Find the model of a call, whose first argument is a name, a preset, a function or a cluster."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from distlab._inputs import design
from distlab._inputs.model import Model


def is_code(value: object) -> bool:
    """Whether a value in the place of a model is a function or a cluster."""
    return not isinstance(value, (Model, type)) and (callable(value) or hasattr(value, "_as_model"))


def find_with(
    model: Any, given: dict[str, Any], varied: Mapping[str, Any] | None = None
) -> tuple[Model, dict[str, Any]]:
    """The Model and the parameters of a call. Those of user code take types from `given` and `varied`."""
    if callable(model) and not isinstance(model, (Model, type)):
        from distlab._base import user_module
        from distlab._inputs.user_code.own_function import model_of

        function, model = model, model_of(model, {**(varied or {}), **given})
        model.reference = user_module.find_reference(function)
    return design.find_model(model, given, varied or {})
