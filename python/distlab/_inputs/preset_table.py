"""All presets by name: the incidents of ``services.graph``, whole systems, stories, and real products."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from distlab._inputs.story_presets import STORIES
from distlab._inputs.system_presets import SYSTEMS
from distlab._real.product import Product
from distlab._real.products import PRODUCTS

MODEL = "services.graph"

# A topology's cells hold only the values that differ between services. The blank cells inherit the model's
# parameters, so the user can change those with a keyword.
_PRESETS: dict[str, dict[str, Any]] = {
    "cascade": {
        "topology": "name=gateway, calls=shop, workers=200, service=1ms, bulkhead_limit=200;"
        "name=shop, calls=db|reviews, bulkhead_limit=200;"
        "name=db; name=reviews, call_probability=0.1, optional=true",
        "bulkhead": "none",
        "workers": 32,
        "timeout": "10s",
        "queue": 128,
        "arrival_rate": 300,
        "faults": "kind=pause, node=3, time=15s, duration=20s",
        "jobs": 18_000,
    },
    "retry_storm": {
        "topology": "name=web, calls=db, workers=2000, service=1ms, timeout=1s; name=db",
        "workers": 5,
        "timeout": "100ms",
        "max_attempts": 3,
        "queue": 128,
        "arrival_rate": 300,
        "faults": "kind=slow, node=1, amount=4, time=15s, duration=3s",
        "jobs": 18_000,
    },
    "gray_replica": {
        "topology": "name=web, calls=api, replicas=1, workers=200, service=1ms; name=api",
        "replicas": 10,
        "fault_scope": "replica",
        "health_check": "shallow",
        "timeout": "1s",
        "queue": 128,
        "arrival_rate": 300,
        "faults": "kind=gray, node=1, amount=0.8, time=15s, duration=30s",
        "recovery_threshold": 0.99,
        "jobs": 18_000,
    },
    "thundering_herd": {
        "topology": "name=login",
        "crowd": 3000,
        "crowd_time": 5,
        "timeout": "1s",
        "queue": 128,
        "max_attempts": 5,
        "backoff": "1s",
        "jitter": "none",
        "arrival_rate": 100,
        "interval": 0.1,
        "jobs": 6000,
    },
    **SYSTEMS,
}
NAMES = tuple(_PRESETS)


def _incident(name: str) -> Product:
    return Product(name, "", MODEL, None, "", lambda _: {"warmup_fraction": 0} | _PRESETS[name])


def _story(name: str) -> Product:
    story = STORIES[name]
    return Product(name, "", story.model, None, story.text, lambda _: dict(story.parameters))


PRESETS = {name: _incident(name) for name in NAMES} | {name: _story(name) for name in STORIES} | PRODUCTS
BY_MODEL = {
    model: tuple(name for name, product in PRESETS.items() if product.model == model)
    for model in dict.fromkeys(product.model for product in PRESETS.values())
}


def find_equal_names(given: Mapping[str, object], reference: Mapping[str, object]) -> set[str]:
    """Return the names whose value in `given` is a scalar and equals the value in `reference`."""
    return {
        name
        for name, value in given.items()
        if name in reference and isinstance(value, (str, int, float, type(None))) and value == reference[name]
    }


def unpacked(model: str, given: Mapping[str, object]) -> set[str]:
    """If `given` contains a preset unpacked with **, return the names that still have its values."""
    presets = (product.parameters({}) for product in PRESETS.values() if product.model == model)
    return max(
        (find_equal_names(given, defaults) for defaults in presets if defaults.keys() <= given.keys()),
        key=len,
        default=set(),
    )
