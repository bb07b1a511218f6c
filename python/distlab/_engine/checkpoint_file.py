"""The SQLite file of a checkpoint: recognise it, open it, read it, and explain errors."""

import contextlib
import json
import os
import sqlite3
import stat
import zlib
from pathlib import Path
from urllib.parse import quote

from distlab._base.checks import plural, short
from distlab._base.digest import WrongChecksum
from distlab._base.held_files import open_keeping_locks
from distlab._core import UnknownNameError

FORMAT, FORMATS = 4, (1, 2, 3, 4)  # that is written, and read; the `user_version` of the file
MARK = 0x444C4142  # application_id of our files: "DLAB"
MAGIC = b"SQLite format 3\0"
WAIT_SECONDS = 1.0
DAMAGED = ("SQLITE_CORRUPT", "SQLITE_NOTADB", "SQLITE_ERROR")
CHECKED_BYTES = 1 << 24  # of a larger file, only what a call reads is checked


class UnfinishedWrite(OSError):
    """A sweep was killed while it wrote, and only a writer can undo that with the journal of the file."""


def check_path(path):
    """The path of a checkpoint as text."""
    if not isinstance(path, (str, os.PathLike)):
        raise TypeError(f"checkpoint must be the name of a file, not {short(path)}")
    path = os.fspath(path)
    if not isinstance(path, str) or not path or "\0" in path:
        raise ValueError(f"checkpoint must be the name of a file, not {short(path)}")
    folder = os.path.dirname(path) or "."
    if not os.path.isdir(folder):
        raise FileNotFoundError(f"checkpoint {path}: there is no directory {folder}")
    return path


class File:
    """An SQLite file with a checkpoint. Context manager. form is its format, or None for a new file."""

    def __init__(self, path, read_only=False):
        self.path, self.read_only = path, read_only
        self.total = 0  # rows of the running sweep that the file has

    def __enter__(self):
        try:
            self.form = look(self.path)
        except OSError as error:
            if error.filename is None:
                raise
            raise type(error)(f"checkpoint {self.path} cannot be opened: {error.strerror}") from None
        with self.in_words():
            # SQLite gives relative names such as ":memory:" and "file:x.db" a special meaning.
            name = _read_only_uri(self.path) if self.read_only else os.path.abspath(self.path)
            self.db = sqlite3.connect(name, timeout=WAIT_SECONDS, isolation_level=None, uri=self.read_only)
        return self

    def __exit__(self, *exc):
        self.db.close()

    @contextlib.contextmanager
    def in_words(self):
        """Convert errors of SQLite and inconsistent contents to exceptions that say what to do."""
        try:
            yield
        except UnknownNameError:
            raise
        except WrongChecksum:
            raise self.damaged("wrong checksum") from None
        except (sqlite3.Error, UnicodeDecodeError) as error:
            raise self._told(error) from None
        except (KeyError, IndexError, AttributeError, json.JSONDecodeError, zlib.error) as error:
            raise self.damaged(f"{type(error).__name__}: {error}") from None

    def examine(self) -> None:
        """Check the file and set `form`. Its first bytes can be from a write that SQLite has undone since."""
        self.form = self.db.execute("PRAGMA user_version").fetchone()[0] or None
        if self.form != FORMAT or os.path.getsize(self.path) <= CHECKED_BYTES:
            check = self.db.execute("PRAGMA quick_check(1)").fetchone()[0]
            if check != "ok":
                raise self.damaged(check)

    def has_rows(self) -> bool:
        """Whether any row is stored."""
        return self.form is not None and bool(self.db.execute("SELECT 1 FROM batches LIMIT 1").fetchone())

    def back(self):
        """Undo an incomplete transaction."""
        try:
            if self.db.in_transaction:
                self.db.execute("ROLLBACK")
        except sqlite3.Error:
            return  # the original error is raised instead

    def damaged(self, why):
        """The error for a damaged file."""
        return ValueError(f"checkpoint {self.path} is damaged and was not changed: {why}")

    def _told(self, error):
        text, name = str(error), getattr(error, "sqlite_errorname", "") or ""
        if name.startswith("SQLITE_BUSY"):
            return BlockingIOError(f"checkpoint {self.path} is in use by another sweep")
        if isinstance(error, UnicodeDecodeError) or name.startswith(DAMAGED):
            return self.damaged(text)
        if self.read_only:
            kind = UnfinishedWrite if name == "SQLITE_READONLY_ROLLBACK" else OSError
            return kind(f"checkpoint {self.path} cannot be read: {text}")
        saved = f"{plural(self.total, 'finished row')} {'is' if self.total == 1 else 'are'} saved"
        return OSError(
            f"checkpoint {self.path} cannot be written: {text}. {saved if self.total else 'No row is lost'}; "
            "solve the problem and repeat the call to continue"
        )


def _read_only_uri(path: str) -> str:
    absolute = Path(path).absolute().as_posix().removeprefix("/")
    return f"file:///{quote(os.fsencode(absolute), safe='/:')}?mode=ro"


def look(path):
    """The format of a file, or None if it does not exist or is empty.

    Files of other programs are rejected by their first bytes, before SQLite opens them.
    """
    try:
        mode = os.stat(path).st_mode
    except FileNotFoundError:
        return None
    if not stat.S_ISREG(mode):
        raise ValueError(f"checkpoint {path} is not a regular file")
    with open_keeping_locks(path) as file:
        head = file.read(100)
    if not head:
        return None
    if not head.startswith(MAGIC):
        raise ValueError(f"checkpoint {path} is not an SQLite file; it was not changed")
    if len(head) < 100 or int.from_bytes(head[68:72], "big") != MARK:
        raise ValueError(f"checkpoint {path} is a database of another program; it was not changed")
    form = int.from_bytes(head[60:64], "big")
    if form not in FORMATS:
        known = f"{FORMATS[0]} to {FORMATS[-1]}"
        raise ValueError(f"checkpoint {path} has format {form}; this version reads formats {known}")
    return form
