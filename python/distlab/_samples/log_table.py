"""The value of a parameter that was read from a log."""

from typing import Any

from distlab._inputs.table import Table


class LogTable(Table):
    """A table that was read from a log. Its attribute `source` says what was read."""

    __slots__ = ("source",)

    def __init__(self, columns: dict[str, Any], count: int, label: str | None, source: str = "") -> None:
        super().__init__(columns, count, label)
        self.source = source

    def __repr__(self) -> str:
        return f"<distlab table: {self.source}>" if self.source else super().__repr__()
