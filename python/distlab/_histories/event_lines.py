"""Convert events given as dicts into the JSON lines that the core reads."""

from __future__ import annotations

import json
from typing import Any

import numpy as np

from distlab._base.aliases import Json
from distlab._base.checks import nearest, short
from distlab._histories.tables import EVENT_FIELDS, item


def _json(value: object) -> Json:
    """Convert values that the module json does not support."""
    if isinstance(value, (np.generic, np.ndarray)):
        return value.tolist()
    if isinstance(value, (set, frozenset)):
        return sorted(value, key=lambda item: (isinstance(item, str), item))
    raise TypeError(f"expected a number, text, list or None as a value, got {short(value)}")


def event_line(index: int, event: dict[str, Any]) -> str:
    """Validate the event at position `index` and return it as a line of JSON."""
    if isinstance(event, (tuple, list)) and len(event) in (4, 5):
        event = dict(zip(("process", "type", "f", "value", "key"), event, strict=False))
    if not isinstance(event, dict):
        raise TypeError(f"event {index} must be a dict or (process, type, f, value), not {short(event)}")
    for name in event:
        if name not in EVENT_FIELDS:
            near = nearest(name, EVENT_FIELDS)
            raise ValueError(
                f"event {index}: expected one of the fields {', '.join(EVENT_FIELDS)}, got {short(name)}"
                + (f"; did you mean {near!r}?" if near else "")
            )
    cells = {field: item(value) for field, value in event.items()}  # pandas has NaN for a missing value
    if cells.get("key") is None:
        cells.pop("key", None)
    try:
        return json.dumps(cells, default=_json)
    except (TypeError, ValueError, RecursionError) as error:
        raise type(error)(f"event {index}: {error}") from None
