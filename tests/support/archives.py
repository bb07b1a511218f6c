"""What each release has in the archive of lessons, and empty archives for tests."""

import zipfile
from pathlib import Path
from typing import NamedTuple

import pytest

from distlab._base import browser, editions


class Release(NamedTuple):
    """The archive as a release shipped it. Later releases only append files."""

    file_count: int
    checksum: str


# The oldest release comes first. The archive of 0.3.0 includes the editions of earlier versions.
RELEASES = {
    "0.3.0": Release(500, "af79d8c21da311650aec1d310f4a1954eaadf2cd9a5cc1cb23926b5dcce032b4"),
    "0.4.0": Release(653, "92b4c6372bfd5007d1c68911c776b9c6aeb0ea7f19e73c56ba8bb9dcff43d34e"),
    "0.5.0": Release(676, "1d9e9bbf6d8abdc74970b8e0fd5b4575874792bcfb9e243e59b5decb76a864f6"),
}


def paths() -> list[str]:
    """List the files of the archive, as LESSON/NUMBER-DIGEST.json, in the order in which they were added."""
    browser.load_part("distlab_archive")
    with zipfile.ZipFile(editions.ARCHIVE) as archive:
        return archive.namelist()


def lesson_in(path: str) -> str:
    """Return the id of the lesson to which a file of the archive belongs."""
    return path.rpartition("/")[0]


def digest_in(path: str) -> str:
    """Return the digest of the edition that a file of the archive holds."""
    return path.removesuffix(".json").rpartition("-")[2]


def use_empty(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Replace the package's archive with an empty one in this folder, until the test ends."""
    path = folder / "editions.zip"
    zipfile.ZipFile(path, "w").close()
    monkeypatch.setattr(editions, "ARCHIVE", path)
