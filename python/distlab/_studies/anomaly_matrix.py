"""Which anomalies an isolation level lets through, found by running scripts on ``transactions.engine``."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import Any, ClassVar

from distlab._base.checks import one_of, short
from distlab._diagnostics.studies import HasWarnings, format_warnings, keeps_warnings, pass_on
from distlab._engine.run import run
from distlab._inputs import preset_table, presets
from distlab._inputs.model import models
from distlab._inputs.story_presets import STORIES
from distlab._markup.report import Report, Table
from distlab._outputs.run import Run

# For each anomaly: the metric that counts it, and scripts that provoke it. The anomalies are the columns of
# Kleppmann's Hermitage (2014). The schedules follow Adya (1999), Berenson et al. (1995) and, for the second
# case of G2, Fekete, O'Neil and O'Neil (2004). In a script, w1[a] is a write of key a by transaction 1; r is
# a read, u a read for update, c a commit and a an abort. A script that ends with a read for update tests a
# reader that also writes.
_CASES = {
    "G0": ("g0", "w1[a] w2[a] w2[b] w1[b] c1 c2"),
    "G1a": ("g1a", "w1[a] r2[a] a1 c2"),
    "G1b": ("g1b", "w1[a] r2[a] w1[a] c1 c2"),
    "G1c": ("g1c", "w1[a] w2[b] r1[b] r2[a] c1 c2"),
    "OTV": ("g_single", "w1[a] w1[b] w2[a] c1 r3[a] r3[b] w2[b] c2 c3"),
    "PMP": ("g_single", "r1[a..c] w2[b] c2 r1[a..c] c1", "r1[a..c] w2[b] c2 u1[a..c] c1"),
    "P4": ("lost_update", "r1[a] r2[a] w1[a] w2[a] c1 c2"),
    "G-single": ("g_single", "r1[a] w2[a] w2[b] c2 r1[b] c1", "r1[a] w2[a] w2[b] c2 u1[b] c1"),
    "G2-item": ("g2_item", "r1[a] r1[b] r2[a] r2[b] w1[a] w2[b] c1 c2"),
    "G2": ("g2", "r1[a..b] r2[a..b] w1[a] w2[b] c1 c2", "r1[a..b] w2[b] c2 r3[a..b] c3 w1[a] c1"),
}


def _version(params: Mapping[str, Any]) -> str:
    """Return the product versions that a preset was checked against; "" if `params` is no preset.

    A preset with changed parameters gives "not measured".
    """
    if not isinstance(params, presets.Preset):
        return ""
    unchanged = params == presets.preset(params.name, settings=params.settings)
    return (unchanged and ", ".join(params.versions)) or "not measured"


class AnomalyMatrix(HasWarnings):
    """The result of `anomaly_matrix`.

    Attributes
    ----------
    cells
        ``cells[level][anomaly]`` is "prevented", "possible", or "some" if only some of its scripts show it.
    versions
        For each level that is a preset, the product and version on which its scripts were checked, or "not
        measured".
    scripts
        The scripts of each anomaly, for the parameter ``script`` of ``transactions.engine``.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    scripts: ClassVar[dict[str, tuple[str, ...]]] = {name: case[1:] for name, case in _CASES.items()}
    versions: Mapping[str, str] = MappingProxyType({})  # for a stored pickle that lacks them

    def __init__(self, levels: Mapping[str, Mapping[str, Any]]) -> None:
        self._levels = {name: dict(params) for name, params in levels.items()}
        self.versions = {name: text for name, params in levels.items() if (text := _version(params))}
        self._shown = {
            (level, anomaly): [script for script in scripts if self._shows(level, script, metric)]
            for level in levels
            for anomaly, (metric, *scripts) in _CASES.items()
        }
        self.cells = {level: {anomaly: self._cell(level, anomaly) for anomaly in _CASES} for level in levels}

    def _shows(self, level: str, script: str, metric: str) -> bool:
        """Whether a script has the anomaly that this metric counts."""
        result = self._run(level, script)
        # The warnings about what a preset leaves out do not apply. In these scripts, two statements wait at
        # once only under two-phase locking, which is safe in whichever order they resume.
        pass_on(notice for notice in result.warnings if notice.code != "left_out")
        return bool(result.array[metric] > 0)

    def _run(self, level: str, script: str, **options: Any) -> Run:
        settings = dict(self._levels[level])
        settings.pop("max_attempts", None)  # presets name it, but a script repeats no transaction
        return run(presets.ENGINE, **settings, script=script, interleave="written", **options)

    def _cell(self, level: str, anomaly: str) -> str:
        shown = len(self._shown[level, anomaly])
        return "prevented" if shown == 0 else "possible" if shown == len(self.scripts[anomaly]) else "some"

    def run(self, level: str, anomaly: str) -> Run:
        """Return the run behind a cell, with its history: one that shows the anomaly, if any does."""
        cell = one_of("level", level, tuple(self.cells)), one_of("anomaly", anomaly, tuple(_CASES))
        return self._run(level, (self._shown[cell] or self.scripts[anomaly])[0], keep=["history", "attempts"])

    @property
    def outcomes(self) -> dict[str, dict[str, list[str]]]:
        """The cells in the form that ``lesson.outcomes`` draws."""
        return {level: {name: [cell] for name, cell in row.items()} for level, row in self.cells.items()}

    def _report(self) -> Report:
        rows = [
            [str(level), *row.values(), self.versions.get(level, "")] for level, row in self.cells.items()
        ]
        head, *rows = (row if self.versions else row[:-1] for row in (["level", *_CASES, "version"], *rows))
        report = Report()
        report.table(Table(head, rows))
        report.notes(*format_warnings(self.warnings))
        return report

    def __repr__(self) -> str:
        return self._report().text()

    def _repr_html_(self) -> str:
        return self._report().html()


@keeps_warnings
def anomaly_matrix(
    levels: str | Iterable[str] | Mapping[str, Mapping[str, Any]] | None = None,
) -> AnomalyMatrix:
    """Run the classic anomalies as scripts on ``transactions.engine``, and check each history.

    The anomalies are write cycles (G0), aborted reads (G1a), intermediate reads (G1b), circular information
    flow (G1c), an observed transaction that vanishes (OTV), phantoms (PMP), lost updates (P4), read skew
    (G-single), and write skew on rows (G2-item) and on ranges (G2). "prevented" holds for these scripts; it
    is no proof for all transactions. The row of a preset names the version of the product that it stands for.

    Parameters
    ----------
    levels
        Names of presets (see `preset`) or values of the parameter ``isolation``, or a dict from a name to
        parameters. Default: the presets of all databases.

    Examples
    --------
    >>> import distlab as dl
    >>> matrix = dl.anomaly_matrix(["postgresql_repeatable_read", "mysql_repeatable_read"])
    >>> [row["P4"] for row in matrix.cells.values()]
    ['prevented', 'possible']
    """
    if isinstance(levels, Mapping):
        if not all(isinstance(params, Mapping) for params in levels.values()):
            raise TypeError(f"levels must map each name to a dict of parameters, not {short(levels)}")
        return AnomalyMatrix(levels)
    if levels is not None and not isinstance(levels, Iterable):
        raise TypeError(f"levels must be a list of names or a dict of parameters, not {short(levels)}")
    databases = [name for name in preset_table.BY_MODEL[presets.ENGINE] if name not in STORIES]
    known = (*databases, *models()[presets.ENGINE].field("isolation").choices)
    requested = databases if levels is None else [levels] if isinstance(levels, str) else levels
    names = [one_of("level", name, known) for name in requested]
    return AnomalyMatrix({n: presets.preset(n) if n in databases else {"isolation": n} for n in names})
