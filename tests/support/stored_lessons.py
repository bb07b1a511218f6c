"""What learners stored with earlier releases. tests/stored/make_hand_ins.py describes hand_ins.tar.xz.

copies.tar.xz has what `distlab notebooks` wrote in 0.2.0 and in ab197957, the first commit with seals, as
VERSION/KIND/PATH: all 148 copies for students of 0.2.0, and some of each other kind. Those of the kind
`answered` were run and answered with 0.2.0, and have only the outputs that record the answers.
"""

import functools
import tarfile
from pathlib import Path


@functools.cache
def read(archive: str) -> dict[str, bytes]:
    """Return the files of the archive "copies" or "hand_ins", by their paths."""
    with tarfile.open(Path(__file__).parents[1] / f"stored/{archive}.tar.xz") as stored:
        return {member.name: stored.extractfile(member).read() for member in stored}


def unpack(archive: str, prefix: str, folder: Path) -> Path:
    """Write the files whose paths begin with `prefix` into a folder, without that prefix."""
    files = {
        path.removeprefix(prefix): data for path, data in read(archive).items() if path.startswith(prefix)
    }
    assert files
    for path, data in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(data)
    return folder
