"""Files whose names users give: read any text as it was saved, and write a text completely or not at all.

Every reader opens its input here, so all of them take the same sources (a path, text, bytes, an open file)
and the same ways to save a text: UTF-8 or UTF-16 with or without a byte order mark, gzip or zstd, and any
line ends.
"""

from __future__ import annotations

import codecs
import gzip
import io
import os
import re
import sys
import time
import zlib
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import Any, BinaryIO, TextIO, cast

from distlab._base.checks import short

CHARACTERS_MAX = min(2**31, sys.maxsize // 8)
BLOCK = 2**16  # bytes or characters that are taken from an open file at a time
REPLACE_PAUSES = (0.01, 0.04, 0.15, 0.3)  # seconds
MARKS = (
    (codecs.BOM_UTF8, "utf-8-sig"),
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)
NO_TEXT = {
    b"PK\3\4": "a workbook or a zip archive: save the table as CSV, or extract the file first",
    b"PAR1": "a Parquet file: save it as CSV first",
    b"\xfd7zXZ\0": "compressed with xz: decompress it first",
    b"BZh": "compressed with bzip2: decompress it first",
}
ZSTD = re.compile(rb"\x28\xb5\x2f\xfd|[\x50-\x5f]\x2a\x4d\x18")  # a frame, or a skippable one (pzstd)
LEGACY = "distlab-legacy"  # for codecs: bytes that are not UTF-8 are characters of Windows' Western code page


COLOURS = re.compile(r"\x1b\[[0-9;]*[A-Za-z]")  # what a terminal shows as colours


def _legacy(error: UnicodeError) -> tuple[str, int]:
    if not isinstance(error, UnicodeDecodeError):
        raise error
    return error.object[error.start : error.end].decode("cp1252", "replace"), error.end


codecs.register_error(LEGACY, _legacy)


def is_text(source: object) -> bool:
    """Whether a source is the text itself: a line break, a blank, or a start that files do not have."""
    if not isinstance(source, str):
        return False
    return (
        not source.strip() or "\n" in source or (source.lstrip()[0] in "{[(;#" and not os.path.exists(source))
    )


@contextmanager
def open_text(source: Any, errors: str = "strict") -> Iterator[tuple[TextIO, str]]:
    """Open a path, text, bytes or file for reading: (stream of text with \\n as line ends, name or "").

    `errors` says what becomes of bytes that are not UTF-8, as in `bytes.decode`; see also LEGACY.
    """
    name = ""
    if is_text(source):
        yield io.StringIO(source.removeprefix("\ufeff"), newline=None), name
        return
    if hasattr(source, "read"):
        if isinstance(source, Held):
            source.rewind()
        name, raw = _name_of(source), _Bytes(source)
        if raw.of_text:
            yield io.TextIOWrapper(io.BufferedReader(raw), "utf-8-sig", "surrogatepass"), name
            return
        binary = cast(BinaryIO, raw)
    elif isinstance(source, (bytes, bytearray, memoryview)):
        binary = io.BytesIO(source)
    elif isinstance(source, (str, os.PathLike)):
        name = os.fsdecode(source)
        binary = _opened(name)
    else:
        raise TypeError(f"the source must be a path, text, bytes or an open file, not {short(source)}")
    where = f"{name}: " if name else ""
    with binary:
        try:
            yield _decoded(binary, where, errors), name
        except (EOFError, zlib.error, gzip.BadGzipFile) as error:
            raise ValueError(f"{where}the compressed file is damaged or incomplete ({error})") from None
        except UnicodeDecodeError as error:
            raise ValueError(f"{where}this is not text in UTF-8 ({error.reason}): save it as UTF-8") from None


def _name_of(file: object) -> str:
    name = getattr(file, "name", "")
    return name if isinstance(name, str) else ""


def _blocks(file: Any) -> Iterator[str | bytes]:
    try:
        block = file.read(BLOCK)
    except TypeError:  # its read() takes no size
        yield file.read()
        return
    while len(block):
        yield block
        block = file.read(BLOCK)


class _Bytes(io.RawIOBase):
    """The bytes of an open file, which is read only as far as needed and stays open. Text becomes UTF-8."""

    def __init__(self, file: Any) -> None:
        self._blocks, self.of_text = _blocks(file), False
        self._advance()

    def _advance(self) -> bool:
        block = next(self._blocks, b"")
        if isinstance(block, str):
            block, self.of_text = block.encode("utf-8", "surrogatepass"), True
        self._rest = memoryview(block)
        return bool(block)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        """Fill the buffer even if a pipe gives single bytes, because the first few tell the encoding."""
        filled = 0
        while filled < len(buffer) and (self._rest or self._advance()):
            size = min(len(buffer) - filled, len(self._rest))
            buffer[filled : filled + size] = self._rest[:size]
            self._rest, filled = self._rest[size:], filled + size
        return filled


class Held:
    """An open file or a pipe that keeps what was read of it, so that `open_text` can start again."""

    def __init__(self, file: Any) -> None:
        self.name, self._blocks = _name_of(file), _blocks(file)
        self._kept: list[str | bytes] = []
        self._next = self._size = 0

    def rewind(self) -> None:
        """Go back to the beginning."""
        self._next = 0

    def read(self, _size: int) -> str | bytes:
        """The next block, which is empty at the end."""
        if self._next == len(self._kept):
            self._kept.append(next(self._blocks, b""))
            self._size += len(self._kept[-1])
        if self._size > CHARACTERS_MAX:
            raise ValueError(
                f"{self.name or 'text'}: an open file or a pipe can have at most {CHARACTERS_MAX} bytes; "
                "give the path of a saved file"
            )
        self._next += 1
        return self._kept[self._next - 1]


@contextmanager
def held(source: Any) -> Iterator[Any]:
    """The source in a form that can be read twice."""
    exists = isinstance(source, (str, os.PathLike)) and os.path.exists(source)
    if exists and not (os.path.isfile(source) or os.path.isdir(source)):
        with open(source, "rb") as pipe:
            yield Held(pipe)
    else:
        yield Held(source) if not exists and callable(getattr(source, "read", None)) else source


def _opened(name: str) -> BinaryIO:
    check_file(name)
    return open(name, "rb")


def _decoded(binary: Any, where: str, errors: str) -> TextIO:
    """The text of a binary stream, by its first bytes."""
    stream = io.BufferedReader(binary)
    head = stream.peek(16)[:16]
    if head.startswith(b"\x1f\x8b"):
        stream = io.BufferedReader(cast(Any, gzip.GzipFile(fileobj=stream)))
        head = stream.peek(16)[:16]
    elif ZSTD.match(head):
        from distlab._base.zstd import ZstdFile

        stream = io.BufferedReader(cast(Any, ZstdFile(stream)))
        head = stream.peek(16)[:16]
    for magic, text in NO_TEXT.items():
        if head.startswith(magic):
            raise ValueError(f"{where}this file is {text}")
    encoding = next((name for mark, name in MARKS if head.startswith(mark)), "utf-8")
    if encoding == "utf-8" and len(head) > 1 and (head[0] == 0) != (head[1] == 0):
        encoding = "utf-16-be" if head[0] == 0 else "utf-16-le"
    return io.TextIOWrapper(stream, encoding, errors)


def text_of(source: object, *, errors: str = "strict", most: int = CHARACTERS_MAX) -> tuple[str, str]:
    """Read the text of a path, text, bytes or open file: (text with \\n as line ends, name or "").

    Gzip, zstd, byte order marks and UTF-16 are recognised, and colours of a terminal are removed. A text with
    bytes that are not UTF-8 is an error with its line, unless `errors` says what becomes of them; so is one
    of more than `most` characters.
    """
    with open_text(source, "surrogateescape" if errors == "strict" else errors) as (stream, name):
        text = stream.read(most + 1)
    where = f"{name}: " if name else ""
    if len(text) > most:
        raise ValueError(f"{where}the text has more than {most} characters")
    text = COLOURS.sub("", text) if "\x1b[" in text else text
    if errors == "strict" and not isinstance(source, str) and not text.isascii():
        wrong = re.search("[\udc80-\udcff]", text)
        if wrong:
            line = text.count("\n", 0, wrong.start()) + 1
            raise ValueError(
                f"{where}line {line}: the byte 0x{ord(wrong[0]) - 0xDC00:x} is not UTF-8: "
                "save the file as UTF-8"
            )
    return text, name


def check_path(path: str | os.PathLike[str]) -> str:
    """Check the name of a file and return it as text."""
    if not isinstance(path, (str, os.PathLike)):
        raise TypeError(f"path must be text or a Path, not {short(path)}")
    path = os.fspath(path)
    if not isinstance(path, str) or not path or "\0" in path:
        raise ValueError(f"path must be the name of a file, not {short(path)}")
    return path


def check_folder(path: str | os.PathLike[str]) -> None:
    """Reject the name of a file whose directory does not exist."""
    folder = os.path.dirname(os.fspath(path))
    if folder and not os.path.isdir(folder):
        raise FileNotFoundError(f"{os.fspath(path)}: there is no directory {folder}")


def check_file(path: str | os.PathLike[str]) -> None:
    """Reject the name of a file to read that does not exist."""
    name = os.fspath(path)
    if "\0" in name or not os.path.exists(name):
        check_folder(name)
        raise FileNotFoundError(f"there is no file {name}")
    if os.path.isdir(name):
        raise IsADirectoryError(f"{name} is a directory, not a file")


def check_ending(path: str | os.PathLike[str], writes: str, others: dict[str, str]) -> None:
    """Reject a file name whose extension belongs to another method; others: {extension: that method}."""
    name = os.path.basename(os.fspath(path))
    method = others.get(os.path.splitext(name)[1].lower())
    if method is not None:
        raise ValueError(f"save writes {writes}; use {method} to write {short(name)}")


def replace(partial: str | os.PathLike[str], path: str | os.PathLike[str]) -> None:
    """Give a finished file its name, replacing the file that had it.

    Windows refuses while another program has either file open. A virus scanner closes it again in a moment; a
    spreadsheet does not.
    """
    for pause in (*REPLACE_PAUSES, None):
        try:
            return os.replace(partial, path)
        except PermissionError:
            if sys.platform != "win32":
                raise
        if os.path.isdir(path):
            raise IsADirectoryError(f"{os.fspath(path)} is a directory, not a file")
        if pause is not None:
            time.sleep(pause)
    raise PermissionError(
        f"{os.fspath(path)} is open in another program or read-only: close it, or choose another name"
    )


def write_text(path: str | os.PathLike[str], parts: Iterable[str]) -> str:
    """Write the parts of a text to a file, replacing it only once all is written; returns its name."""
    return write_bytes(path, (part.encode() for part in parts))


def write_bytes(path: str | os.PathLike[str], parts: Iterable[bytes]) -> str:
    """The same for a binary file."""
    path = check_path(path)
    check_folder(path)
    partial = f"{path}.partial"
    try:
        with open(partial, "wb") as file:
            file.writelines(parts)
        replace(partial, path)
    finally:
        if os.path.exists(partial):
            os.remove(partial)
    return path
