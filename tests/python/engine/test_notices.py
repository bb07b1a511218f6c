"""A warning carries records, and what decides about a warning reads those."""

from __future__ import annotations

import pickle
import warnings
from concurrent.futures import ThreadPoolExecutor

import pytest

import distlab as dl
from distlab._base import notices
from distlab._base.checks import warn
from distlab._base.notices import Notice

STATION = "queueing.station"
IDLE_LEASE = "name=api, calls=db; name=db, model=consensus.raft(lease_margin=0.2)"


def only(caught: pytest.WarningsRecorder) -> dl.DistlabWarning:
    (one,) = caught
    assert type(one.message) is dl.DistlabWarning and one.filename == __file__
    return one.message


def test_a_warning_keeps_its_text_and_records_in_another_process() -> None:
    with pytest.warns(dl.DistlabWarning) as caught:
        warn(
            Notice("overload", "too much", ("arrival_rate",), source="services.graph"),
            Notice("setting", "too few", ("workers",), source="services.graph"),
        )
    warning = only(caught)
    first, second = warning.notices
    assert (first.kind, first.names, second.names) == ("model", ("arrival_rate",), ("workers",))
    assert warning.args == (f"services.graph: {first.sentence}; {second.sentence}",)
    again = pickle.loads(pickle.dumps(warning))
    assert (type(again), again.args, again.notices) == (dl.DistlabWarning, warning.args, warning.notices)


def test_the_warning_of_a_model_names_its_point() -> None:
    with pytest.warns(dl.DistlabWarning, match=r"\(at point 1\)") as caught:
        dl.sweep(STATION, arrival_rate=[50, 500], jobs=200, reps=2)
    assert [(notice.kind, notice.points) for notice in only(caught).notices] == [("model", (1,))]


def test_a_setting_of_a_component_is_named_with_its_row() -> None:
    with pytest.raises(ValueError, match=r"^services.graph: db\.lease_margin has no effect"):
        dl.run("services.graph", topology=IDLE_LEASE, jobs=50)


def test_the_subject_of_a_campaign_passes_its_records_on() -> None:
    subject = f"services.graph(jobs=50, topology=({IDLE_LEASE}))"
    with pytest.raises(ValueError, match=r"subject\.db\.lease_margin has no effect: it applies only if"):
        dl.run(
            "lab.fault_campaign", subject=subject, metric="latency_mean", fault="arrival_rate*=1.2", runs=2
        )


def test_a_study_adopts_warnings_about_arguments_once_and_none_from_a_silent_block() -> None:
    overload = Notice("overload", "too much")
    of_file = Notice("input", "words", source="m")
    with (
        warnings.catch_warnings(record=True, action="always") as caught,
        notices.recording(study=True) as outer,
    ):
        for _ in range(2):
            with notices.recording() as inner:
                warn(overload, of_file)
        with notices.recording(silent=True):
            warn("hidden")
    assert (inner, outer, only(caught).notices) == ([overload, of_file], [of_file], (of_file,))


def test_the_warnings_of_another_thread_are_not_collected() -> None:
    with (
        ThreadPoolExecutor(1) as other,
        pytest.warns(dl.DistlabWarning),
        notices.recording(silent=True) as said,
    ):
        other.submit(warn, "words").result()
    assert said == []


def test_show_warns_in_whole_sentences_and_only_of_what_the_user_set() -> None:
    late = "kind=crash, node=0, time=100s, duration=1s"
    with pytest.warns(dl.DistlabWarning) as caught:
        dl.show("consensus.raft", faults=late, duration="2s", window=(0, 1))
    assert [(notice.kind, notice.names) for notice in only(caught).notices] == [("unreached", ("faults",))]
    with warnings.catch_warnings(record=True, action="always") as raised:
        dl.show("consensus.raft", duration="0.2s", window=(0, 0.1))
    assert {notice.kind for warning in raised for notice in warning.message.notices} <= {"model"}
