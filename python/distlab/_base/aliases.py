"""Names for the types that annotations all over the package share.

Importing this module loads nothing but NumPy: matplotlib's classes are known to type checkers only.
"""

import os
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, TypeAlias

import numpy as np

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure
else:
    Axes = Figure = Any

FilePath: TypeAlias = str | os.PathLike[str]
Duration: TypeAlias = float | str  # seconds, or text with a unit such as "10ms"
Traced: TypeAlias = bool | tuple[Duration, Duration | None]  # whether to keep a trace, or its window
Quantity: TypeAlias = float | str  # any other number in SI units, or text with a unit such as "2MB"

Array: TypeAlias = np.ndarray[Any, np.dtype[Any]]
FloatArray: TypeAlias = np.ndarray[Any, np.dtype[np.float64]]
IntArray: TypeAlias = np.ndarray[Any, np.dtype[np.integer[Any]]]
BoolArray: TypeAlias = np.ndarray[Any, np.dtype[np.bool_]]
Records: TypeAlias = np.ndarray[Any, np.dtype[np.void]]  # rows of parameters, metrics or an output table

Json: TypeAlias = bool | int | float | str | Sequence["Json"] | Mapping[str, "Json"] | None
JsonObject: TypeAlias = dict[str, Any]  # parsed JSON or TOML: the type of a value depends on its key
