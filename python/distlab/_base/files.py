"""Files whose names users give: read any text as it was saved, and write a file completely or not at all.

Every reader opens its input here, so all of them take the same sources (a path, text, bytes, an open file)
and the same ways to save a text: UTF-8 or UTF-16 with or without a byte order mark, gzip or zstd, and any
line ends.

Every writer goes through `writing`, which keeps the rules in "Writing files" of docs/reference/files.md. A
command also calls `reserve` for each output before it starts its work.
"""

from __future__ import annotations

import codecs
import gzip
import io
import os
import re
import stat
import sys
import time
import zlib
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path
from typing import Any, BinaryIO, NamedTuple, TextIO, cast

from distlab._base.aliases import FilePath
from distlab._base.checks import short
from distlab._base.held_files import open_keeping_locks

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
    """Reject the name of a file to read that does not exist, or that the running command would replace."""
    name = os.fspath(path)
    if "\0" in name or not os.path.exists(name):
        check_folder(name)
        raise FileNotFoundError(f"there is no file {name}")
    if os.path.isdir(name):
        raise IsADirectoryError(f"{name} is a directory, not a file")
    if (command := _command.get()) and os.path.isfile(name):
        command.inputs.add(_identify(name))
        _check_not_input(name)


def check_ending(path: str | os.PathLike[str], writes: str, others: dict[str, str]) -> None:
    """Reject a file name whose extension belongs to another method; others: {extension: that method}."""
    name = os.path.basename(os.fspath(path))
    method = others.get(os.path.splitext(name)[1].lower())
    if method is not None:
        raise ValueError(f"save writes {writes}; use {method} to write {short(name)}")


# What may be replaced


class Kind(NamedTuple):
    """A format whose writer accepts any name, so that its files must be recognised by how they begin."""

    noun: str
    endings: tuple[str, ...]
    start: bytes  # a regular expression


CHECKPOINT = Kind("a checkpoint or another database", (), rb"SQLite format 3\0")
RESULT = Kind("a saved result", (".npz",), rb"(?s)PK\x03\x04.{26}header\.npy")
NETCDF = Kind("a netCDF file", (".nc",), rb"\x89HDF")
PAGE = Kind("a page", (".html", ".htm"), rb"(?i)<!doctype\s+html")
HISTORY = Kind("a history", (".edn",), rb'\{[^\n]*(:process |"process" ?:)')
JSON = Kind("a JSON file", (".json", ".jsonl"), rb'\{\s*"')
NOTEBOOK = Kind("a notebook", (".ipynb",), rb'\{\s*"(cells|nbformat)"')
SHIVIZ = Kind("a log for ShiViz", (".shiviz",), rb"\(\?<timestamp>")
METRICS = Kind("a file of Prometheus metrics", (".prom",), rb"# HELP ")
CHECKLIST = Kind("a checklist", (".md",), rb"# Checklist: ")
KINDS = (CHECKPOINT, RESULT, NETCDF, PAGE, HISTORY, NOTEBOOK, JSON, SHIVIZ, METRICS, CHECKLIST)
START_BYTES = 512  # that tell the kind of a file
MARKED_BYTES = 2**20  # that are searched for the mark of a file that distlab wrote


class _Command(NamedTuple):
    """The files of the running command, as `_identify` gives them."""

    inputs: set[object]
    outputs: set[object]


_command: ContextVar[_Command | None] = ContextVar("command", default=None)


@contextmanager
def one_command() -> Iterator[None]:
    """Within this block, a file cannot be both read and reserved, in either order."""
    token = _command.set(_Command(set(), set()))
    try:
        yield
    finally:
        _command.reset(token)


def _identify(path: str) -> object:
    """Return a value that is equal for all names of a file, which need not exist yet."""
    if not os.path.exists(path):
        return os.path.realpath(path)
    status = os.stat(path)
    return (status.st_dev, status.st_ino) if status.st_ino else os.path.realpath(path)


def _check_not_input(path: str) -> None:
    command = _command.get()
    if command and _identify(path) in command.inputs & command.outputs:
        raise FileExistsError(f"{path}: this is the file to read; name another one to write")


def _read_start(path: str, size: int) -> bytes:
    with open_keeping_locks(path) as file:
        return file.read(size)


def _kind_of_name(path: str) -> Kind:
    ending = os.path.splitext(path)[1].lower()
    other = Kind(f"a {ending} file" if ending else "a file", (ending,), b"")
    return next((kind for kind in KINDS if ending in kind.endings), other)


def _check_kind(path: str, kind: Kind) -> None:
    """Refuse a file of another kind. Its first bytes tell the kind, and otherwise its name does."""
    start = _read_start(path, START_BYTES)
    by_content = next((known for known in KINDS if re.match(known.start, start)), None)
    if not start or by_content == kind:
        return
    target = os.path.realpath(path)
    name = target if os.path.splitext(target)[1] else path  # a link's own ending says less than its target's
    if by_content in (None, JSON) and _kind_of_name(name) == kind:  # many formats are written in JSON
        return
    what = by_content.noun if by_content else "a file of another kind"
    raise FileExistsError(f"{path}: {kind.noun} does not replace {what}; choose another name, or remove it")


def _find_descriptor(path: str) -> int | None:
    """Return the open descriptor of this process that a name such as /dev/stdout stands for."""
    if not os.path.exists(path):
        return None
    while os.path.realpath(os.path.dirname(path)) != os.path.realpath("/dev/fd"):
        if not os.path.islink(path):
            return None
        path = os.path.join(os.path.dirname(path), os.readlink(path))
    return int(os.path.basename(path))


def _is_stream(path: str) -> bool:
    """Whether a name stands for a pipe, a device or an open descriptor, which cannot be replaced."""
    return os.path.exists(path) and (not os.path.isfile(path) or _find_descriptor(path) is not None)


def check_output(path: FilePath, kind: Kind | None = None) -> str:
    """Raise an error unless a file of this kind may be written under this name, and return the name as text.

    By default, the kind is that of the name's ending.
    """
    path = check_path(path)
    if os.path.isdir(path):
        raise IsADirectoryError(f"{path}: this is a directory, not a file")
    check_folder(path)
    if _is_stream(path):
        return path
    target = os.path.realpath(path)
    check_folder(target)
    _check_not_input(path)
    if os.path.lexists(target):
        _check_kind(path, kind or _kind_of_name(path))
        if not os.access(target, os.W_OK):
            raise PermissionError(f"{path}: it cannot be written, because it is read-only")
    if not os.access(os.path.dirname(target), os.W_OK):
        raise PermissionError(f"{path}: it cannot be written, because its directory is read-only")
    return path


def check_ours(path: FilePath, mark: str | None) -> None:
    """Refuse a name that distlab has chosen, if it belongs to a file that distlab did not write.

    `mark` is a regular expression that is found in the files that any release wrote under this name. With
    None, every file with content is refused.
    """
    path = check_path(path)
    start = _read_start(path, MARKED_BYTES) if os.path.isfile(path) and not _is_stream(path) else b""
    if start and not (mark and re.search(mark.encode(), start)):
        raise FileExistsError(
            f"{path} exists, and is not recognised as an earlier output: move it, or write to another place"
        )


def reserve(path: FilePath, kind: Kind | None = None) -> None:
    """Declare an output of the running command, and refuse it now if it could not be written later."""
    path = check_path(path)
    if (command := _command.get()) and not _is_stream(path):
        if _identify(path) in command.outputs:
            raise FileExistsError(f"{path}: two outputs have this name")
        command.outputs.add(_identify(path))
    check_output(path, kind)


# Writing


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
        if pause is not None:
            time.sleep(pause)
    raise PermissionError(
        f"{os.fspath(path)} is open in another program or read-only: close it, or choose another name"
    )


def _copy_rights(old: str, new: str) -> None:
    """Give a file the owner, group and permissions of another, as far as the user and file system allow."""
    import shutil

    if sys.platform != "win32":
        wanted, given = os.stat(old), os.stat(new)
        with suppress(OSError):
            if given.st_gid != wanted.st_gid:
                os.chown(new, -1, wanted.st_gid)  # any member of the group may do this
            if given.st_uid != wanted.st_uid:
                os.chown(new, wanted.st_uid, -1)  # only root may do this
    with suppress(OSError):
        shutil.copystat(old, new)


@contextmanager
def _replacing(path: str) -> Iterator[BinaryIO]:
    """Write a new file beside the one that `path` leads to, and rename it once it is complete."""
    target = os.path.realpath(path) if os.path.islink(path) else path
    partial = os.path.join(os.path.dirname(target), f"distlab-{os.urandom(6).hex()}.partial")
    exists = os.path.exists(target)
    mode = stat.S_IMODE(os.stat(target).st_mode) if exists else 0o666
    try:
        with open(partial, "xb", opener=lambda name, flags: os.open(name, flags, mode)) as file:
            if exists:
                _copy_rights(target, partial)
            yield file
        replace(partial, target)
    finally:
        if os.path.exists(partial):
            os.remove(partial)


@contextmanager
def _streaming(path: str) -> Iterator[BinaryIO]:
    """Collect the content in memory, where a writer can seek, and send it once it is complete."""
    content = io.BytesIO()
    yield content
    descriptor = _find_descriptor(path)
    if descriptor is not None:
        sys.stdout.flush()  # what was printed before comes first
    # To open /dev/stdout by its name would empty the file to which the shell appends.
    with open(path if descriptor is None else os.dup(descriptor), "wb") as stream:
        stream.write(content.getvalue())


@contextmanager
def writing(path: FilePath, kind: Kind | None = None) -> Iterator[BinaryIO]:
    """Open a binary file that takes the place of `path` only if the block ends without an error.

    Give it only to code that calls its methods. NumPy, HDF5 and Arrow go around them, and so can miss a full
    disk or crash on it; let them write into memory.
    """
    path = check_output(path, kind)
    try:
        with _streaming(path) if _is_stream(path) else _replacing(path) as file:
            yield file
    except OSError as error:
        if error.strerror is None:  # one of our own, which names its file
            raise
        named = type(error)(f"{path} cannot be written: {error.strerror}")
        named.errno = error.errno
        raise named from error


def write_bytes(path: FilePath, parts: Iterable[bytes | memoryview], kind: Kind | None = None) -> str:
    """Write the parts to a file, and return its name."""
    with writing(path, kind) as file:
        file.writelines(parts)
    return os.fspath(path)


def write_text(path: FilePath, parts: Iterable[str], kind: Kind | None = None) -> str:
    """Write the parts of a text to a file in UTF-8, and return its name."""
    return write_bytes(path, (part.encode() for part in parts), kind)


def write_together(texts: Mapping[str, str] | Mapping[Path, str]) -> None:
    """Write texts, by their paths, that belong together: if there is no room for one, no file is replaced."""
    with ExitStack() as unfinished:
        for path, text in texts.items():
            file = unfinished.enter_context(writing(path))
            file.write(text.encode())
            file.flush()


def remove_output(path: FilePath) -> None:
    """Delete an earlier output that `check_ours` has accepted, if there is one. A symbolic link stays."""
    if os.path.isfile(path) and not _is_stream(os.fspath(path)):
        os.remove(os.path.realpath(path))
