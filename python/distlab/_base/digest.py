"""Short hashes: of the user's code (see `reachable_code`), and of the records in a checkpoint."""

from __future__ import annotations

import hashlib


class WrongChecksum(Exception):
    """A stored record does not have the checksum that is stored with it."""


def short_hash(data: str | bytes) -> str:
    """Twelve hexadecimal digits of the SHA-256."""
    return hashlib.sha256(data.encode(errors="replace") if isinstance(data, str) else data).hexdigest()[:12]


def sum_of(*columns: object) -> str:
    """A checksum of all columns of a row, because SQLite has none."""
    digest = hashlib.sha256(repr(columns[:-1]).encode("utf-8", "surrogateescape"))
    digest.update(columns[-1] if isinstance(columns[-1], bytes) else b"")
    return digest.hexdigest()[:32]
