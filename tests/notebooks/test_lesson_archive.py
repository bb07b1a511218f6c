"""Only a release adds to the archive of lessons, and what it has added never changes."""

import hashlib
import shutil
import time
import zipfile
from pathlib import Path

import pytest

import archives
import distlab
import lesson_archive
from distlab._base import curriculum, editions

LESSONS = Path(__file__).resolve().parents[2] / "notebooks"
NAME = "L01.06"


def checksum_of(paths):
    """Hash the names and the unpacked bytes of these files, so that the version of zlib does not matter."""
    checksum = hashlib.sha256()
    with zipfile.ZipFile(editions.ARCHIVE) as archive:
        for path in paths:
            checksum.update(path.encode() + b"\0" + archive.read(path) + b"\0")
    return checksum.hexdigest()


def check_release_is_archived(home):
    if lesson_archive.is_release():
        missing = [edition.entry["id"] for edition in lesson_archive.missing(home)]
        assert not missing, f"{', '.join(missing)} changed. Run: python tools/lessons archive"


def test_the_archive_of_a_release_has_every_lesson():
    check_release_is_archived(LESSONS)


@pytest.mark.parametrize("version", archives.RELEASES)
def test_released_editions_are_unchanged(version):
    release = archives.RELEASES[version]
    paths = archives.paths()[: release.file_count]
    assert checksum_of(paths) == release.checksum, f"editions of {version} changed: restore the archive"


def test_every_edition_belongs_to_a_release():
    paths = archives.paths()
    assert len(paths) == max(release.file_count for release in archives.RELEASES.values()), (
        "Restore the archive. Or, for a release, add this line to RELEASES in tests/support/archives.py:\n"
        f'"{distlab.__version__}": Release({len(paths)}, "{checksum_of(paths)}"),'
    )


@pytest.mark.parametrize("name", ["", "L01", "L01.06/", "../_archive", "*", "scenes"])
def test_only_the_exact_id_of_a_lesson_finds_editions(name):
    assert editions.archived(name) == []


@pytest.fixture
def course(tmp_path, monkeypatch):
    """A folder with one lesson, which the archive lacks."""
    archives.use_empty(tmp_path, monkeypatch)
    notebook = Path(curriculum.lessons()[NAME]["path"])
    (tmp_path / notebook).parent.mkdir()
    for path in ("curriculum.toml", notebook, notebook.with_suffix(".toml")):
        shutil.copy(LESSONS / path, tmp_path / path)
    return tmp_path


def test_between_releases_archiving_is_neither_demanded_nor_done(course, monkeypatch):
    monkeypatch.setattr(distlab, "__version__", "9.1.0.dev0")
    check_release_is_archived(course)
    with pytest.raises(SystemExit, match="only a release adds to the archive"):
        lesson_archive.add_release(course)
    assert archives.paths() == []


def test_a_release_fails_until_its_lessons_are_archived(course, monkeypatch):
    monkeypatch.setattr(distlab, "__version__", "9.1.0")
    with pytest.raises(AssertionError, match=f"{NAME} changed"):
        check_release_is_archived(course)
    assert lesson_archive.add_release(course) == archives.paths()
    check_release_is_archived(course)
    assert editions.archived(NAME)[0].code == editions.installed(NAME)[0].code
    assert lesson_archive.add_release(course) == []


def test_the_same_files_give_the_same_archive_at_any_time_and_on_any_system(tmp_path, monkeypatch):
    contents = []
    for platform, now in [("linux", 1e9), ("win32", 2e9)]:
        with monkeypatch.context() as patch:
            archives.use_empty(tmp_path, patch)
            patch.setattr(time, "time", lambda now=now: now)
            patch.setattr("sys.platform", platform)
            lesson_archive.append_file("lesson/001-01234567.json", b"{}")
            contents.append(editions.ARCHIVE.read_bytes())
    assert contents[0] == contents[1]
