"""Which registry modes accept your Avro schemas, and who upgrades first: `dl.check_schemas(files)`."""

from __future__ import annotations

import json
import os
from dataclasses import asdict, dataclass, field

from distlab._base.aliases import JsonObject
from distlab._base.checks import need, one_of, text_table, warn
from distlab._studies.avro.files import NothingToCompare, Source
from distlab._studies.avro.inputs import Inputs
from distlab._studies.avro.records import Records
from distlab._studies.avro.resolve import DEPENDS, UNDECODABLE, WRONG, Pair, SchemaProblem

MODES = (
    "none",
    "backward",
    "forward",
    "full",
    "backward_transitive",
    "forward_transitive",
    "full_transitive",
)
FIRST = {
    (True, True): "either",
    (True, False): "consumers",
    (False, True): "producers",
    (False, False): "neither",
}
HEADINGS = {
    UNDECODABLE: "Undecodable",
    DEPENDS: "Accepted by a registry, but some records fail",
    WRONG: "Silently wrong",
}
VERSIONS_MAX = 200
TOO_DEEP = "a schema is nested too deeply: about 100 levels are possible"
PAIRS_SHOWN = 6
SHOWN_MAX, RECORD_WIDTH = 20, 300  # limits of the summary: problems under a heading, characters of a record


@dataclass(frozen=True)
class SchemaVersion:
    """One version, compared with those before it.

    `modes` are the modes that accept it if all earlier versions are registered. `first_to_decode` says
    who must upgrade to it first: "consumers", "producers", "either" or "neither". `first_to_be_right` also
    counts the problems that a registry accepts. `cannot_replay` are the earlier versions that it cannot read.
    """

    version: int
    name: str
    modes: tuple[str, ...]
    first_to_decode: str
    first_to_be_right: str
    cannot_replay: tuple[int, ...]


@dataclass(frozen=True, repr=False)
class SchemaReport:
    """The `versions` of a schema and the `problems` between any two; made by :func:`check_schemas`.

    `read` says what was read. `doubts` are the warnings about the input that could change the verdict.
    """

    versions: tuple[SchemaVersion, ...]
    problems: tuple[SchemaProblem, ...]
    read: str = field(default="", compare=False)
    doubts: tuple[str, ...] = field(default=(), compare=False)

    def rejected(self, mode: str = "backward") -> list[int]:
        """The versions that a registry in this mode rejects."""
        mode = mode_of(mode)
        return [version.version for version in self.versions if mode not in version.modes]

    def __bool__(self) -> bool:
        """Whether a registry in its default mode, backward, accepts every version, and the input is clear."""
        return not self.rejected() and not self.doubts

    def to_dict(self) -> JsonObject:
        """Everything, for JSON."""
        return {
            "versions": list(map(asdict, self.versions)),
            "problems": list(map(asdict, self.problems)),
            "read": self.read,
            "doubts": list(self.doubts),
        }

    def summary(self) -> str:
        """Return a table of the versions, followed by each distinct problem.

        A problem lists the pairs of versions that it affects, with an example record for the first pair.
        """
        head = ["version", "file", "accepted by", "upgrade first", "for right values", "cannot replay"]
        rows = [[1, self.versions[0].name, "", "", "", ""]]
        for v in self.versions[1:]:
            old = ", ".join(map(str, v.cannot_replay)) or "-"
            rows.append([v.version, v.name, _strongest(v.modes), v.first_to_decode, v.first_to_be_right, old])
        lines = ([self.read] if self.read else []) + [text_table(rows, head, width=10_000)]
        for outcome, heading in HEADINGS.items():
            groups: dict[tuple[str, str], list[SchemaProblem]] = {}
            for problem in sorted(self.problems, key=lambda p: (abs(p.writer - p.reader), p.writer)):
                if problem.outcome == outcome:
                    groups.setdefault((problem.field, problem.reason), []).append(problem)
            lines += ["", heading] if groups else []
            for group in list(groups.values())[:SHOWN_MAX]:
                lines += _describe_problem(group)
            if len(groups) > SHOWN_MAX:
                lines.append(f"  and {len(groups) - SHOWN_MAX} more: see `problems`, or --format json")
        return "\n".join(lines)

    def __repr__(self) -> str:
        return self.summary()


def mode_of(mode: object) -> str:
    """The name of a mode, which registries write in capitals."""
    return one_of("mode", mode.lower().replace("-", "_") if isinstance(mode, str) else mode, MODES)


def _strongest(modes: tuple[str, ...]) -> str:
    """Return the modes that are not implied by another of `modes`, as text."""
    requirements = {m: set(m.replace("full", "backward_forward").split("_")) - {"none"} for m in modes}
    return ", ".join(m for m in modes if not any(requirements[m] < other for other in requirements.values()))


def _json(value: object) -> str:
    text = json.dumps(value)
    return text if len(text) <= RECORD_WIDTH else text[: RECORD_WIDTH - 3] + "..."


def _describe_problem(group: list[SchemaProblem]) -> list[str]:
    pairs = [f"{problem.reader} reading {problem.writer}" for problem in group[:PAIRS_SHOWN]] + (
        ["..."] if len(group) > PAIRS_SHOWN else []
    )
    problem = group[0]
    lines = [
        f"  {problem.field}: {problem.reason}",
        f"    versions  {', '.join(pairs)}",
        f"    written   {_json(problem.record)}",
    ]
    if not problem.error:
        if _json(problem.read) == _json(problem.record):
            return lines
        return [*lines, f"    read      {_json(problem.read)}"]
    return lines if problem.outcome == WRONG else [*lines, f"    fastavro  {problem.error}"]


def _report_changed_defaults(pairs: dict[tuple[int, int], Pair], writer: int, readers: range) -> None:
    """Report a problem if two readers use different defaults for a field that `writer` lacks.

    `readers` begins with the version nearest to the writer. Each reader is compared with the first one that
    has a default for the field.
    """
    closest: dict[str, tuple[int, object]] = {}
    for reader in readers:
        pair = pairs[writer, reader]
        for place, (default, steps, node) in pair.defaults.items():
            version, first = closest.setdefault(place, (reader + 1, default))
            if first != default:
                reason = f"the missing field is read as {_json(default)}, but as {_json(first)} by {version}"
                pair.report(WRONG, place, reason, steps, pair.records.smallest(node))


def _summarise_version(pairs: dict[tuple[int, int], Pair], k: int, name: str) -> SchemaVersion:
    backward = [pairs[old, k] for old in range(k)]
    forward = [pairs[k, old] for old in range(k)]
    checked: dict[str, list[Pair]] = {"none": []} | {
        f"{mode}{ending}": [pair for side in sides for pair in side[start:]]
        for ending, start in (("", -1), ("_transitive", 0))
        for mode, sides in (("backward", [backward]), ("forward", [forward]), ("full", [backward, forward]))
    }
    modes = tuple(mode for mode in MODES if all(pair.decodes for pair in checked[mode]))
    has_no_problems = not any(p.problems for p in backward[-1:]), not any(p.problems for p in forward[-1:])
    unreadable_versions = tuple(old + 1 for old, pair in enumerate(backward) if not pair.decodes)
    return SchemaVersion(
        k + 1,
        name,
        modes,
        FIRST["backward" in modes, "forward" in modes],
        FIRST[has_no_problems],
        unreadable_versions,
    )


def check_schemas(
    versions: Source | tuple[Source, ...], *, references: Source | tuple[Source, ...] = ()
) -> SchemaReport:
    """Find which registry modes accept each version of an Avro schema, and who has to upgrade first.

    Parameters
    ----------
    versions
        The versions, oldest first: a list of paths of .avsc files, JSON texts or dictionaries; or a folder,
        whose files are sorted by the version numbers in their names.
    references
        Files or folders with named types that the versions use. Files beside a version are found without
        this.

    Returns a SchemaReport. Each of its problems has the field and a record that fastavro wrote and read.
    Needs fastavro, from the extra `avro`.
    """
    need("fastavro", "avro")
    try:
        inputs = Inputs(*(s if isinstance(s, (list, tuple)) else [s] for s in (versions, references)))
        count = len(inputs.versions)
        expected = f"expected from 2 to {VERSIONS_MAX} versions of a schema, got {count}"
        if count > VERSIONS_MAX:
            raise ValueError(expected)
        records = [Records(schema) for schema in inputs.schemas()]
        if count < 2:
            raise NothingToCompare(expected)
        pairs = {(w, r): Pair(records, w, r) for w in range(count) for r in range(count) if w != r}
        for writer in range(count):
            _report_changed_defaults(pairs, writer, range(writer + 1, count))
            _report_changed_defaults(pairs, writer, range(writer - 1, -1, -1))
    except RecursionError:
        raise ValueError(TOO_DEEP) from None
    for remark in dict.fromkeys(remark for pair in pairs.values() for remark in pair.remarks):
        warn(remark)
    names = [version_records.schema.name for version_records in records]
    if len({os.path.dirname(name) for name in names}) == 1:
        names = [os.path.basename(name) for name in names]
    problems = tuple(problem for pair in pairs.values() for problem in pair.problems)
    compared = tuple(_summarise_version(pairs, k, name) for k, name in enumerate(names))
    return SchemaReport(compared, problems, inputs.described(), tuple(inputs.doubts))
