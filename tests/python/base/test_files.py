"""Text as people save it: one function opens and decodes it for every reader."""

import gzip
import io
import os
import threading
from pathlib import Path
from types import SimpleNamespace

import pytest

import distlab as dl
from distlab._base import files
from distlab._base.files import LEGACY, text_of

TEXT = 'name,ms\n"Zoë, 東京",5\n'
SAVED = {
    "utf-8": TEXT.encode(),
    "byte order mark": TEXT.encode("utf-8-sig"),
    "utf-16": TEXT.encode("utf-16"),
    "utf-16 little endian, no mark": TEXT.encode("utf-16-le"),
    "utf-16 big endian, no mark": TEXT.encode("utf-16-be"),
    "utf-32": TEXT.encode("utf-32"),
    "Windows line ends": TEXT.replace("\n", "\r\n").encode(),
    "old line ends": TEXT.replace("\n", "\r").encode(),
    "gzip": gzip.compress(TEXT.encode()),
    "gzip in two parts": gzip.compress(TEXT[:9].encode()) + gzip.compress(TEXT[9:].encode()),
    "gzip of Windows text": gzip.compress(TEXT.replace("\n", "\r\n").encode("utf-16")),
}


@pytest.mark.parametrize("saved", SAVED.values(), ids=SAVED.keys())
def test_one_text_saved_in_many_ways(saved: bytes, tmp_path: Path) -> None:
    path = tmp_path / "a{1}.csv"
    path.write_bytes(saved)
    assert text_of(path) == text_of(str(path)) == (TEXT, str(path))
    assert text_of(saved) == text_of(io.BytesIO(saved)) == (TEXT, "")
    with path.open("rb") as file:
        assert text_of(file) == (TEXT, str(path))


def test_text_itself() -> None:
    assert text_of("\x1b[1;32mok\x1b[0m\n") == ("ok\n", "")
    assert text_of("\ufeffa\r\nb") == ("a\nb", "")
    assert text_of("") == ("", "")
    assert text_of("{:type :invoke}") == ("{:type :invoke}", "")
    assert text_of(io.StringIO("a")) == ("a", "")


def test_a_file_in_brackets_is_a_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("[1].edn").write_text("x")
    assert text_of("[1].edn") == ("x", "[1].edn")


@pytest.mark.skipif(not hasattr(os, "mkfifo"), reason="no named pipes here")
def test_a_pipe(tmp_path: Path) -> None:
    path = tmp_path / "pipe"
    os.mkfifo(path)
    writer = threading.Thread(target=path.write_bytes, args=(TEXT.encode(),))
    writer.start()
    assert text_of(path) == (TEXT, str(path))
    writer.join()


def test_bytes_that_are_not_utf8() -> None:
    saved = "a\nGröße\n".encode("cp1252")
    with pytest.raises(ValueError, match="^line 2: the byte 0xf6 is not UTF-8: save the file as UTF-8"):
        text_of(saved)
    assert text_of(saved, errors=LEGACY)[0] == "a\nGröße\n"


@pytest.mark.parametrize(
    ("saved", "message"),
    [
        (gzip.compress(os.urandom(1000))[:500], "a.csv: the compressed file is damaged or incomplete"),
        (b"PK\3\4" + bytes(9), "a.csv: this file is a workbook or a zip archive: save the table as CSV"),
        (b"\xfd7zXZ\0" + bytes(9), "a.csv: this file is compressed with xz"),
    ],
)
def test_files_without_text(saved: bytes, message: str, tmp_path: Path) -> None:
    path = tmp_path / "a.csv"
    path.write_bytes(saved)
    with pytest.raises(ValueError, match=message):
        text_of(path)


def test_sources_that_cannot_be_read(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError, match="there is no file .*a.csv"):
        text_of(tmp_path / "a.csv")
    with pytest.raises(FileNotFoundError, match="a.csv: there is no directory .*nowhere"):
        text_of(tmp_path / "nowhere" / "a.csv")
    with pytest.raises(IsADirectoryError, match="is a directory, not a file"):
        text_of(tmp_path)
    with pytest.raises(TypeError, match="must be a path, text, bytes or an open file, not 3"):
        text_of(3)
    with pytest.raises(ValueError, match="more than 10 characters"):
        text_of(gzip.compress(bytes(10**6).replace(b"\0", b"a")), most=10)


def test_zstd_is_read_to_its_end_or_refused():
    compress = pytest.importorskip("zstandard").ZstdCompressor(write_checksum=True).compress
    text = "".join(f"{k * k}\n" for k in range(20_000))
    packed = compress(text.encode("utf-16"))
    skippable = b"\x50\x2a\x4d\x18\4\0\0\0abcd"
    assert text_of(packed)[0] == text
    assert text_of(skippable + compress(b"a\r\n") + skippable + compress(b"b\n"))[0] == "a\nb\n"
    for damaged in (packed[:-1], packed[:5000], packed[:4], packed[:-4] + bytes(4), packed + b"more text"):
        with pytest.raises(ValueError, match="damaged or incomplete"):
            text_of(damaged)


@pytest.mark.parametrize("opened", [io.StringIO, lambda text: io.BytesIO(text.encode())])
def test_a_limit_ends_the_reading_of_an_open_file(opened, monkeypatch):
    monkeypatch.setattr("distlab._readers.sheet.CHARACTERS_MAX", 100)
    for read in (
        lambda file: text_of(file, most=100),
        lambda file: dl.empirical.from_csv(file, column="p50_ms", unit="ms", samples_max=100),
        lambda file: dl.fit("queueing.station", file, vary=["service.mean"]),
    ):
        file = opened("rate,p50_ms\n" + "100.25,12.5\n" * files.BLOCK)
        with pytest.raises(ValueError, match="more than (samples_max = )?100 "):
            read(file)
        assert file.tell() <= 3 * files.BLOCK


@pytest.mark.parametrize(
    "saved", [*SAVED.values(), "\ufeff" + TEXT.replace("\n", "\r\n")], ids=[*SAVED, "text"]
)
def test_a_file_that_arrives_byte_by_byte_is_read_twice(saved, monkeypatch):
    monkeypatch.setattr(files, "BLOCK", 1)
    file = io.StringIO(saved) if isinstance(saved, str) else io.BytesIO(saved)
    with files.held(file) as source:
        assert text_of(source) == text_of(source) == (TEXT, "")
    assert not file.closed
    assert text_of(SimpleNamespace(read=lambda: saved)) == (TEXT, "")


@pytest.mark.skipif(not hasattr(os, "mkfifo"), reason="no named pipes here")
def test_what_is_kept_of_a_pipe_has_a_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(files, "CHARACTERS_MAX", 10)
    path = tmp_path / "pipe"
    os.mkfifo(path)
    writer = threading.Thread(target=path.write_bytes, args=(TEXT.encode(),))
    writer.start()
    with files.held(path) as source, pytest.raises(ValueError, match="pipe: .* at most 10 bytes"):
        text_of(source)
    writer.join()


def test_colours_do_not_hide_that_a_text_is_too_long():
    with pytest.raises(ValueError, match="more than 20 characters"):
        text_of("\x1b[32mok\x1b[0m\n" * 100, most=20)
