"""Send the code of a function or a cluster to other processes."""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from distlab._base import code_transfer

if TYPE_CHECKING:
    from distlab._inputs.user_code.own_code import Code

Objects = dict[str, dict[str, object]]  # by parameter and label


class Parcel(NamedTuple):
    """Code and objects as bytes.

    A worker opens it when it runs a task. An error while a task is being unpickled would end the worker.
    """

    data: bytes
    digests: tuple[tuple[str, str], ...]  # of the code that the worker must import, if it is not in `data`
    edits: tuple[str, ...] = ()  # what had changed between the making of the model and this parcel


def pack(code: Code, objects: Objects, edits: Sequence[str]) -> Parcel:
    """Return the parcel of this code, or raise `code_transfer.CannotSend`."""
    data, digests = code_transfer.pack((code, objects), may_omit_globals=code.may_assign_globals)
    return Parcel(data, tuple((digests or {}).items()), tuple(edits))


@functools.lru_cache(maxsize=1)  # all tasks of a sweep bring the same parcel
def unpack(parcel: Parcel) -> tuple[Code, Objects]:
    """Return what was packed. Raise RuntimeError if a module differs from that of the sender."""
    code, objects = code_transfer.unpack(parcel.data, dict(parcel.digests))
    return code, objects
