"""The warning about a test bed's designs whose clients differ."""

from __future__ import annotations

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._base.node_classes import is_node_design
from distlab._base.notices import Notice
from distlab._inputs import setup_text
from distlab._inputs.design import Plan
from distlab._inputs.model import find
from distlab._inputs.parts import design_models


def _reports_retry_timeout(text: str) -> bool:
    """Return whether a NaN `retry_timeout` means that the design's clients never resend.

    It does for node classes and built-in models. A user's component may resend without reporting a timeout.
    """
    return is_node_design(text) or find(design_models.model_name(text)).built_in


def _declines_resending(text: str) -> bool:
    """Return whether a node class, whose clients send a request once, was set up so on purpose."""
    return is_node_design(text) and "retry_timeout" in setup_text.parameters_in(text)


def _name_design(text: str) -> str:
    if not is_node_design(text):
        return f"{design_models.model_name(text)} with retry_timeout=None"
    from distlab._inputs.parts.node_designs import split_label

    return f"the class {split_label(text)[0]}"


def warn_of_unequal_clients(plan: Plan, metrics: Array) -> None:
    """Warn if there are faults or lost messages, and only the clients of some designs resend requests."""
    if "model.retry_timeout" in plan.chosen:  # the user has chosen deliberately which clients resend
        return
    rows = plan.rows.reshape(-1)
    runs = metrics.reshape(len(rows), -1)
    is_disturbed = (rows["faults"]["count"] > 0) | (rows["loss"] > 0)
    resends = (runs["retry_timeout"] > 0).any(axis=1)
    has_run = (runs["offered"] > 0).any(axis=1)
    if not (is_disturbed & resends).any():
        return
    texts, positions = design_models.read_texts(plan.model, plan.rows, plan.pool)
    sends_once = is_disturbed & has_run & ~resends
    notices = []
    for position, text in enumerate(texts):
        points = tuple(np.flatnonzero(sends_once & (positions == position)).tolist())
        if points and _reports_retry_timeout(text) and not _declines_resending(text):
            sentence = (
                f"the clients of {_name_design(text)} send a request once, while those of another design "
                "resend it, so faults can fail more of its requests: for equal clients, set its "
                'retry_timeout, for example to "300ms", provided that it applies a repeated write only once'
            )
            if is_node_design(text):
                sentence += "; if it does not, say retry_timeout=None"
            subject = ("model.retry_timeout",)
            notices.append(Notice("setting", sentence, subject, source=plan.model.name, points=points))
    warn(*notices)
