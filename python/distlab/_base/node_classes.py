"""Recognise node classes, and designs made of them, without importing the code that runs them."""

from __future__ import annotations

import re
from collections.abc import Iterable

import numpy as np

from distlab import _core
from distlab._base import policy_text

# Parameters of nodes.cluster. The first name the code, and only the module `node_designs` sets them.
INTERNAL = ("node_class", "node_classes", "node_extras")
UNDER_HOST = (*INTERNAL, "value_size", "fsync_bytes", "retry_timeout", "driver", "resend")
YIELDING = (*UNDER_HOST, "storage", "node_bandwidth")  # nodes that read such a name keep it for themselves
# The word that all models share for a client's limit, and the cluster's name for it. Nodes may keep it too.
TIMEOUT, CLIENT_TIMEOUT = "timeout", "op_timeout"
# Ends the name of a counter that says how many runs have reported a column which cannot be added up.
REPORTS = "/"


def is_nodes(value: object) -> bool:
    """Return whether a value is a class derived from ``dl.Node``, or a ``dl.Cluster``."""
    return is_node_class(value) or hasattr(type(value), "_run_cluster")


def is_node_class(value: object) -> bool:
    """Return whether a value is a class derived from ``dl.Node``."""
    return isinstance(value, type) and hasattr(value, "_dl_stage")


def is_node_design(text: str) -> bool:
    """Return whether the design with this text is made of node classes."""
    return text.lstrip("( ").startswith(f"{_core.HOSTED}(")


def find_node_classes(pool: Iterable[np.ndarray]) -> set[str]:
    """Return the texts of the classes of nodes in a pool, such as ``Chain@3f2a9c01(batch=8)``.

    Their texts have the same form as those of policies. A design made of nodes accepts no policies, so
    everything of that form inside its parentheses is a node class.
    """
    designs = (
        text[head.end() : policy_text.closing(text, head.end())]
        for text in policy_text.texts_with_policies(pool)
        for head in re.finditer(rf"\b{re.escape(_core.HOSTED)}(?=\()", text)
    )
    return {node_class for design in designs for node_class in policy_text.in_text(design)}
