"""Find points that occur in several sweeps. With the same seed they are copies and must count only once."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._inputs import identity
from distlab._inputs.parts import cells
from distlab._outputs.results import Sweep


def originals(sweeps: Sequence[Sweep]) -> Array:
    """Return, for each point, the number of an equal point in an earlier sweep, or else its own number.

    Points are numbered consecutively across the sweeps. A point that is listed twice within one sweep, as in
    a sample of integers, does not count as a copy.
    """
    point_numbers = np.arange(sum(sweep.points for sweep in sweeps))
    if len(sweeps) == 1:
        return point_numbers
    shared_fields = [
        field for field in sweeps[0].model.fields if all(field.name in other.model.fields for other in sweeps)
    ]
    columns = [_identify_values(sweeps, field) for field in shared_fields]
    columns.append(np.concatenate([sweep.data.fingerprints[:, 0] for sweep in sweeps]))
    if not sweeps[0].model.exact:
        columns.append(np.concatenate([sweep.data.keys[:, 0] for sweep in sweeps]))
    first_points, group_of_point = cells.distinct(
        point_numbers * 0, *(column for column in columns if (column != column[0]).any())
    )
    sweep_of_point = np.repeat(np.arange(len(sweeps)), [sweep.points for sweep in sweeps])
    return np.where(
        sweep_of_point[first_points[group_of_point]] < sweep_of_point,
        first_points[group_of_point],
        point_numbers,
    )


def _identify_values(sweeps: Sequence[Sweep], field: Field) -> Array:
    """Return a number for each point. Points get the same number if they have the same value of `field`.

    References to tables are compared by content, because each sweep numbers its tables in its own way.
    """
    if sweeps[0].data.rows.dtype[field.name].kind in "biuf" and not field.decision:
        return np.concatenate([sweep.data.rows[field.name] for sweep in sweeps])
    digests = [
        identity.setting_identities(data.model, data.rows, data.pool, data.model.fields[field.name])
        for data in (sweep.data for sweep in sweeps)
    ]
    return np.unique(np.concatenate(digests), return_inverse=True)[1]
