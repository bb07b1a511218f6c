"""Write arrays to a NumPy .npz archive. Large arrays are stored uncompressed by default, to save time.

Members have a fixed date, so equal arrays give equal files.
"""

from __future__ import annotations

import zipfile
from typing import IO

import numpy as np

from distlab._base.structs import packed, pieces

LEVEL = 1  # zlib compression level; higher levels take several times as long and save a few per cent
LARGE = 1 << 21  # bytes; a larger array is compressed only on request
ZIP_EPOCH = (1980, 1, 1, 0, 0, 0)  # the earliest date that a zip archive can hold


def write(file: IO[bytes], arrays: dict[str, np.ndarray], compress: bool = False) -> None:
    """Write the arrays to an open binary file that numpy.load can read.

    With `compress`, compress large ones too.
    """
    with zipfile.ZipFile(file, "w", allowZip64=True) as archive:
        for name, source in arrays.items():
            dtype = packed(np.zeros(0, source.dtype)).dtype
            is_large = source.size * dtype.itemsize > LARGE
            info = zipfile.ZipInfo(f"{name}.npy", ZIP_EPOCH)
            info.compress_type = zipfile.ZIP_STORED if is_large and not compress else zipfile.ZIP_DEFLATED
            info._compresslevel = LEVEL  # type: ignore[attr-defined]
            with archive.open(info, "w", force_zip64=True) as member:
                if is_large and str(dtype).isascii():  # numpy's public header writer needs ASCII field names
                    _write_in_pieces(member, source, dtype)
                else:
                    array = np.ascontiguousarray(packed(source)).reshape(source.shape)
                    np.lib.format.write_array(member, array, allow_pickle=False)


def _write_in_pieces(member: IO[bytes], array: np.ndarray, dtype: np.dtype) -> None:
    """Write an array in .npy format without padding, piece by piece, to avoid a full copy in memory."""
    header = {"descr": np.lib.format.dtype_to_descr(dtype), "fortran_order": False, "shape": array.shape}
    np.lib.format.write_array_header_1_0(member, header)
    flat = array.reshape(-1)
    for piece in pieces(flat):
        member.write(np.ascontiguousarray(packed(flat[piece])).view(np.uint8).data)
