"""Fit a table to the columns of the parameter that takes it."""

from __future__ import annotations

from distlab._base.descriptors import Field
from distlab._inputs.model import Model
from distlab._inputs.table import FileTable, Table, check_columns, without_aliases


def fit_columns(model: Model, field: Field, made: Table) -> Table:
    """Return the table under the parameter's own names of columns. A map also gets its mirrored delays."""
    if isinstance(made, FileTable):
        from distlab._inputs.file_table import fitted

        made = fitted(made, field)
    else:
        made = without_aliases(made, field.table.columns)
        known = [column.name for column in field.table.columns]
        check_columns(f"{model.name}: {field.name}", made.columns, known)
    if "from_site" in made.columns:
        from distlab._inputs.sites import mirror_delays

        return mirror_delays(made)
    return made
