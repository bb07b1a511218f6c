"""Every code of a warning, on every route by which a result is made, stored or shown.

Each sweep has three points. A warning concerns either the middle one or the whole result.
"""

import contextlib
import csv
import functools
import io
import json
import pickle
import re
import time
import warnings
from pathlib import Path
from typing import NamedTuple, get_args

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from distlab._base.notices import Code, Notice
from distlab._markup.markup import escape
from distlab._plots.warning_marks import GID
from distlab.cli.sweep_table import _print_sweep

pytestmark = pytest.mark.may_warn(
    "event: already held 1024 requests",
    "event: still open when a run ended",
    "flat_axis",
    "guarantee",
    "left_out",
    "missed",
    "overload",
    "own_code: uses the real clock",
    "precision",
    "setting: timeout",
    "setting: zones",
    "unreached",
    "unsettled",
    "warmup",
)
STATION, RAFT, GRAPH = "queueing.station", "consensus.raft", "services.graph"
CODES = get_args(Code)
ABOUT_THE_SWEEP = ("missed", "flat_axis", "precision", "outdated", "display", "other")
MIDDLE, WHOLE = {1}, {0, 1, 2}


class Timing:
    """A policy that reads the real clock."""

    def retry(self, attempt):
        time.time()


class Case(NamedTuple):
    model: str
    settings: dict
    points: set = MIDDLE


def crash_at(seconds):
    return f"kind=crash, node=leader, at={seconds}s, lasts=0.1s"


CASES = {
    "overload": Case(STATION, {"arrival_rate": [20, 150, 30], "jobs": 200}),
    "unsettled": Case(STATION, {"arrival_rate": [20, 97, 30], "jobs": 1000, "reps": 5}),
    "guarantee": Case(
        RAFT,
        {
            "design": [{"fsync_lie": lie, "clients": k + 1} for k, lie in enumerate([0, 0.5, 0])],
            "crash_rate": 0.1,
            "duration": 2,
        },
    ),
    "warmup": Case(RAFT, {"warmup": [0.1, 1, 0.2], "duration": 2, "faults": crash_at(0.8)}),
    "unreached": Case(RAFT, {"faults": [crash_at(1.2), crash_at(30), crash_at(1.5)], "duration": 2}),
    "missed": Case(
        RAFT,
        {
            "design": [{"election_timeout": seconds} for seconds in (0.1, 1.2, 0.15)],
            "cold_start": True,
            "faults": crash_at(1),
            "warmup": 0,
            "duration": 2,
        },
    ),
    "setting": Case("quorum.system", {"zones": [2, 1, 3], "zone_availability": 0.999, "reps": 1}),
    "event": Case(
        "links.rpc_ambiguity", {"calls": [10, 2000, 20], "think_time": 0, "service": 1, "timeout": 0.01}
    ),
    "flat_axis": Case(STATION, {"capacity": [1000, 2000, 3000], "arrival_rate": 20, "jobs": 50}, WHOLE),
    "left_out": Case(
        RAFT, {"preset": "etcd", "cold_start": True, "clients": [1, 2, 3], "duration": 3}, WHOLE
    ),
    "precision": Case(
        STATION, {"jobs": [3000, 20, 4000], "arrival_rate": 20, "precision": 0.1, "reps": 5, "reps_max": 5}
    ),
    "own_code": Case(GRAPH, {"error_probability": [0.1, 0.2, 0.3], "jobs": 20, "retry": Timing}, WHOLE),
}
each_code = pytest.mark.parametrize("code", CODES)


def run_case(code, **options):
    settings = {"reps": 2, "threads": 1} | CASES[code].settings | options
    preset = dl.preset(settings.pop("preset")) if "preset" in settings else {}
    return dl.sweep(CASES[code].model, **{**preset, **settings})


@functools.cache
def make_sweep(code):
    """Return the shared sweep of a code. A code that no sweep causes by its arguments is planted."""
    if code in CASES:
        return run_case(code)
    sweep = dl.sweep(STATION, arrival_rate=[10, 20, 30], jobs=50, reps=2)
    sweep.data.warnings = (Notice(code, "this is <planted>", points=(1,)),)
    return sweep


def expect_points(code):
    return CASES[code].points if code in CASES else MIDDLE


def expect_marks(code):
    """Tables and plots do not mark the points of a warning about the whole call."""
    return MIDDLE if expect_points(code) == MIDDLE else set()


def collect_points(notices, code, whole=WHOLE):
    return {point for notice in notices if notice.code == code for point in notice.points or whole}


def find_rows(values):
    return set(np.flatnonzero(list(values)).tolist())


def get_sentence(code):
    return next(notice.sentence for notice in make_sweep(code).warnings if notice.code == code)


def read_records(records):
    return [Notice(record["code"], record["sentence"], points=record["points"]) for record in records]


def capture(function, *arguments):
    with contextlib.redirect_stdout(io.StringIO()) as output:
        assert not function(*arguments)
    return output.getvalue()


def test_the_reference_has_a_meaning_and_a_remedy_for_each_code():
    page = (Path(__file__).parents[3] / "docs/reference/warnings.md").read_text("utf-8")
    assert tuple(
        re.findall(r"^\| `(\w+)` \| .+\. \| .+\. \|$", page.split("## Codes")[1], re.MULTILINE)
    ) == get_args(Code)


@pytest.mark.parametrize("route", ["plain", "mask", "processes", "resumed"])
@pytest.mark.parametrize("code", CASES)
def test_a_call_raises_and_stores_it(code, route, tmp_path):
    options = {
        "plain": {},
        "mask": {"errors": "mask"},
        "processes": {"executor": "processes"},
        "resumed": {"checkpoint": tmp_path / "rows"},
    }[route]
    if route == "resumed":
        run_case(code, **options)
    with warnings.catch_warnings(record=True, action="always") as caught:
        sweep = run_case(code, **options)
    raised = [notice for warning in caught for notice in getattr(warning.message, "notices", ())]
    assert collect_points(sweep.warnings, code) == expect_points(code)
    assert collect_points(raised, code) == expect_points(code)


@pytest.mark.parametrize("code", CASES)
def test_a_loaded_checkpoint_has_it(code, tmp_path):
    run_case(code, checkpoint=tmp_path / "rows")
    assert collect_points(dl.load(tmp_path / "rows").warnings, code) == expect_points(code)


@each_code
def test_files_and_pickles_keep_it(code, tmp_path):
    sweep = make_sweep(code)
    for result in (sweep, sweep.replay(1)):
        assert dl.load(result.save(tmp_path / "result.npz")).warnings == result.warnings
        assert pickle.loads(pickle.dumps(result)).warnings == result.warnings


@each_code
def test_parts_and_their_join_keep_it(code):
    sweep = make_sweep(code)
    (dim,) = sweep.dims
    values = sweep.coords[dim].tolist()
    first, rest = sweep.sel(**{dim: values[:1]}), sweep.sel(**{dim: values[1:]})
    assert collect_points(first.warnings, code, {0}) == expect_points(code) & {0}
    assert collect_points(rest.warnings, code, {0, 1}) == {point - 1 for point in expect_points(code) - {0}}
    joined = dl.join(first, rest)
    concerned = {joined.point(point)[dim] for point in collect_points(joined.warnings, code)}
    assert concerned == {values[point] for point in expect_points(code)}


@each_code
def test_text_and_html_show_it(code):
    sweep = make_sweep(code)
    for text in (str(sweep), sweep.summary()):
        assert find_rows(f" {code}" in line for line in text.splitlines()[2:5]) == expect_marks(code)
        assert get_sentence(code) in text
    rows = sweep._repr_html_().partition("</table>")[0].split("<tr")[-3:]
    assert find_rows(code in row for row in rows) == expect_marks(code)
    assert escape(get_sentence(code)) in sweep._repr_html_()


@each_code
def test_a_replayed_run_has_it_unless_it_is_about_the_sweep(code):
    runs = [make_sweep(code).replay(point) for point in range(3)]
    expected = set() if code in ABOUT_THE_SWEEP else expect_points(code)
    assert find_rows(bool(collect_points(run.warnings, code)) for run in runs) == expected


@pytest.mark.parametrize("code", [code for code in CODES if code not in ABOUT_THE_SWEEP])
def test_a_run_shows_it(code):
    run = make_sweep(code).replay(1)
    sentence = next(notice.sentence for notice in run.warnings if notice.code == code)
    assert sentence in str(run)
    assert sentence in run.summary()
    assert escape(sentence) in run._repr_html_()
    assert run.frame()[f"warned_{code}"].all()
    assert run[[run.main_column]][f"warned_{code}"].tolist() == [1]


@each_code
def test_a_plot_shows_it(code):
    sweep = make_sweep(code)
    sweep = sweep._like(warnings=tuple(notice for notice in sweep.warnings if notice.code == code))
    figure = sweep.plot(y=sweep.main_column).figure
    marks = [marks for marks in figure.axes[0].collections if marks.get_gid() == GID]
    (values,) = sweep.coords.values()
    places = range(3) if values.dtype.kind == "U" else values
    assert {x for drawn in marks for x, _ in drawn.get_offsets()} == {places[k] for k in expect_marks(code)}
    assert code in figure.get_supxlabel()


@each_code
def test_frames_and_their_files_show_it(code, tmp_path):
    import pandas

    sweep = make_sweep(code)
    frames = [sweep.frame(per, columns) for per in ("rep", "point") for columns in (None, sweep.main_column)]
    for frame in frames:
        assert collect_points(read_records(json.loads(frame.attrs["warnings"])), code) == expect_points(code)
    saved = str(sweep.save(tmp_path / "sweep.npz"))
    for name, read in (("rows.csv", pandas.read_csv), ("rows.json", pandas.read_json)):
        capture(cli.main, ["export", saved, str(tmp_path / name)])
        frames.append(read(tmp_path / name))
    for frame in frames:
        for of_repetition in frame[f"warned_{code}"].to_numpy().reshape(3, -1).T:
            assert find_rows(of_repetition) == expect_points(code)


@each_code
def test_a_table_of_chosen_columns_shows_it(code):
    sweep = make_sweep(code)
    table = sweep[[sweep.main_column]]
    assert find_rows(table[f"warned_{code}"]) == expect_points(code)
    assert collect_points(read_records(json.loads(table.attrs["warnings"])), code) == expect_points(code)


@each_code
def test_a_dataset_shows_it(code):
    pytest.importorskip("xarray", reason="optional: xarray is not installed")
    flags = make_sweep(code).dataset["warned"]
    bit = flags.attrs["flag_masks"][flags.attrs["flag_meanings"].split().index(code)]
    assert find_rows(flags.values[:, -1] & bit) == expect_points(code)


@each_code
def test_each_format_of_the_command_line_shows_it(code):
    sweep = make_sweep(code)
    table, rows, document = (
        capture(_print_sweep, sweep, [sweep.main_column], form, False) for form in ("table", "csv", "json")
    )
    assert find_rows(code in line for line in table.splitlines()[2:]) == expect_marks(code)
    for points in (csv.DictReader(io.StringIO(rows)), json.loads(document)["points"]):
        assert find_rows(int(point[f"warned_{code}"]) for point in points) == expect_points(code)
    assert collect_points(read_records(json.loads(document)["warnings"]), code) == expect_points(code)


@each_code
def test_a_comparison_shows_it(code):
    sweep = make_sweep(code)
    comparison = pickle.loads(pickle.dumps(dl.compare(sweep._like(warnings=()), sweep)))
    assert collect_points(comparison.warnings, code) == expect_points(code)
    text = comparison.summary(sweep.main_column)
    assert find_rows(
        f"  {code}" in line or line.endswith(code) for line in text.splitlines()[1:4]
    ) == expect_marks(code)
    assert get_sentence(code) in text


@each_code
def test_the_data_of_a_page_shows_it(code):
    sweep = make_sweep(code)
    data = dl.show(sweep, y=sweep.main_column)._data()
    (curve,) = data["charts"][""]["curves"]
    marked = find_rows(code in codes for codes in curve["warnings"])
    assert {curve["point"][place] for place in marked} == expect_marks(code)
    assert get_sentence(code) in " ".join(data["remarks"])
