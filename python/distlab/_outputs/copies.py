"""Points that several sweeps have in common. With the same random numbers they are copies, not evidence."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import warn
from distlab._base.descriptors import Field
from distlab._base.notices import Notice
from distlab._inputs import cells, identity
from distlab._outputs.results import Sweep


def originals(sweeps: Sequence[Sweep]) -> Array:
    """For each point, numbered on through the sweeps: its equal in an earlier sweep, or else itself.

    A design may list a point twice, as a sample of whole numbers does. Within one sweep that is no copy.
    """
    own = np.arange(sum(sweep.points for sweep in sweeps))
    if len(sweeps) == 1:
        return own
    shared = [field for field in sweeps[0].model.fields if all(field.name in s.model.fields for s in sweeps)]
    columns = [_values(sweeps, field) for field in shared]
    columns.append(np.concatenate([sweep.data.fingerprints[:, 0] for sweep in sweeps]))
    if not sweeps[0].model.exact:
        columns.append(np.concatenate([sweep.data.keys[:, 0] for sweep in sweeps]))
    first, which = cells.distinct(own * 0, *(column for column in columns if (column != column[0]).any()))
    owner = np.repeat(np.arange(len(sweeps)), [sweep.points for sweep in sweeps])
    return np.where(owner[first[which]] < owner, first[which], own)


def _values(sweeps: Sequence[Sweep], field: Field) -> Array:
    """A number for each point, equal where the parameter is. Each sweep numbers its tables in its own way."""
    if sweeps[0].data.rows.dtype[field.name].kind in "biuf" and not field.decision:
        return np.concatenate([sweep.data.rows[field.name] for sweep in sweeps])
    digests = [
        identity.setting_identities(data.model, data.rows, data.pool, data.model.fields[field.name])
        for data in (sweep.data for sweep in sweeps)
    ]
    return np.unique(np.concatenate(digests), return_inverse=True)[1]


def warn_of_copies(call: str, points: Array, first: str) -> None:
    """Say that these points of a result were given again; `first` says where the first of them is."""
    if points.size:
        many = f"{points.size} points were" if points.size > 1 else "1 point was"
        sentence = (
            f"{many} given more than once ({first}). A point with the same parameters and seed is a copy, "
            "not new evidence, and counts once"
        )
        warn(Notice("copies", sentence, points=tuple(points.tolist()), source=call))


def first_copy(sweeps: Sequence[Sweep], original: Array) -> str:
    """Where the first copy is, in words; `original` is the result of `originals`."""
    copy = int(np.argmax(original != np.arange(original.size)))
    starts = np.cumsum([0, *(sweep.points for sweep in sweeps)])
    earlier, later = np.searchsorted(starts, [original[copy], copy], "right") - 1
    return f"point {copy - starts[later]} of part {later} is also in part {earlier}"
