"""The warnings of a model about its parameters, as records."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.notices import Notice, does_not_apply
from distlab._inputs.model import Model
from distlab._outputs.data import ResultData


def of_rows(model: Model, rows: Array, pool: Sequence[Array], mask: bool = False) -> list[Notice]:
    """Return the warnings about these points, each with all points that have it.

    A point that the model refuses is an error, unless `mask` is set.
    """
    notices = []
    for (code, subject, sentence, condition), points in _core.warnings(model.name, rows, pool, mask).items():
        if condition and model.components:
            notice = does_not_apply([subject], condition, model.name)
        else:
            notice = Notice(code, sentence.rstrip("."), (subject,), source=model.name)
        notices.append(notice._replace(points=tuple(points)) if rows.size > 1 else notice)
    return notices


def of_result(data: ResultData) -> list[Notice]:
    """Return the warnings about the points of a result whose call is not known.

    Settings without effect are left out, because a preset may have brought them along.
    """
    if data.model.written:
        return []
    notices = of_rows(data.model, np.ascontiguousarray(data.rows), data.pool, mask=True)
    return [notice for notice in notices if notice.code != "unused"]
