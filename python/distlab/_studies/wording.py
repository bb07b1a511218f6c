"""Columns and settings in the tables of studies.

Text has the names that one types. HTML has the descriptors' labels beside them, and shares in per cent.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

from distlab._base import units
from distlab._markup import markup
from distlab._markup.report import Report, Table

if TYPE_CHECKING:
    from distlab._studies.space.factor import Factor


@dataclass(frozen=True)
class Wording:
    """That of text, or that of HTML."""

    has_labels: bool

    def shown(self, about: units.Described) -> units.Described:
        """A column or setting with the unit in which its values are written."""
        return units.in_percent(about) if self.has_labels else about

    def factors(self, factors: Iterable[Factor]) -> list[Factor]:
        """The same for the settings that a study varies."""
        return [replace(one, field=self.shown(one.field)) for one in factors]

    def name(self, about: Mapping[str, Any], typed: str = "", unit: str = "") -> str:
        """Its name, or a goal that is `typed` with it. In HTML the label is on a line before that."""
        typed = typed or about["name"]
        if not self.has_labels or not ("metric" in about or "type" in about):
            return units.with_unit(typed, unit)
        title = units.column_title(about) if "metric" in about else units.field_title(about)
        scale = "" if units.field_unit(about) else units.label_unit(about)
        return f"{units.with_unit(title, unit or scale)}\n{typed}"


TEXT, HTML = Wording(False), Wording(True)


def labelled(cell: str) -> str:
    """The style of a cell from `Wording.name`."""
    label, _, name = cell.partition("\n")
    return markup.escape(label) + (f" <span class=q>{markup.code(name)}</span>" if name else "")


def add_table(report: Report, build: Callable[[Wording], Table]) -> None:
    """Add a table in both wordings."""
    report.table(build(HTML), [build(TEXT).text()])


def titles(factors: Iterable[Factor]) -> dict[str, str]:
    """The label of each setting by its name. Settings with the same label keep their names."""
    found = {one.name: units.field_title(one.field) for one in factors}
    every = list(found.values())
    return {name: title if every.count(title) == 1 else name for name, title in found.items()}
