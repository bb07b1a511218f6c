"""Up to 0.5.0, a class of nodes on the test bed was a setup of the model nodes.store.

That model had other names for the classes, and its writes always shared an fsync.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from distlab import _core
from distlab._base import policy_text
from distlab._base.aliases import Array
from distlab._inputs import setup_text

OLD = "nodes.store"
_NAMES = {"node": "node_class", "classes": "node_classes"}
_OF_THE_HOST = ("keys", "read_fraction")  # they could only repeat the test bed's values


def is_in_pool(pool: Sequence[Array]) -> bool:
    """Return whether any text of a pool names the old model."""
    return any(f"{OLD}(" in text for text in policy_text.texts_with_policies(pool))


def rename(text: str) -> str:
    """Return a text in which each setup of the old model is replaced by today's with the same behaviour."""
    while head := re.search(rf"\b{re.escape(OLD)}(?=\()", text):
        end = policy_text.closing(text, head.end())
        changes = [
            _NAMES.get(name, name) + change.removeprefix(name)
            for name, change in setup_text.split(text[head.start() : end])[1]
            if name not in _OF_THE_HOST
        ]
        text = f"{text[: head.start()]}{_core.HOSTED}({', '.join(changes)}, storage=async){text[end:]}"
    return text
