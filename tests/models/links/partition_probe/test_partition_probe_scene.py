"""The scene of probed partitions against the run's matrix of its first cut."""

import pytest

from staging import Staged, example, variations

NAME = "links.partition_probe"
VERDICTS = {"cut": 1, "?": 2}  # the codes of the matrix; 0 is "up"


@pytest.mark.parametrize("kind", ["complete", "partial", "one_way", "flapping", "mtu"])
def test_the_two_grids_end_as_the_matrix_of_the_first_cut(kind):
    cuts = 0
    fixed = {"kind": kind, "nodes": 4, "trials": 2, "method": "sample", "duration": 7.5, "flap_period": 2.2}
    for staged in variations(NAME, 4, fixed=fixed):
        matrix = staged.run(keep=["matrix"]).tables["matrix"]
        drawn = {(i["place"], i["key"], i["owner"]): i["text"] for i in staged.drawn(staged.end)["items"]}
        for row in matrix[matrix["cut"] == 0]:
            truth, verdict = (drawn[place, row["from"], row["to"]] for place in ("truth", "verdicts"))
            assert (truth == "up") == row["reachable"], staged
            assert VERDICTS.get(verdict, 0) == row["verdict"], staged
            cuts += truth == "cut"
    assert cuts > 0


def test_a_direction_is_reported_after_as_many_lost_probes_as_the_caption_says():
    reports = 0
    for staged in variations(NAME, 4, fixed={"timeout": 0.2, "probe_interval": 1}, clicks=0):
        for event in (e for e in staged.events if e.kind == "reports"):
            probes = [m for m in staged.messages if (m.source, m.target) == (event.peer, event.actor)]
            latest = [m.fate for m in probes if m.time < event.time][-event.losses :]
            assert set(latest) == {"lost"}, staged
            reports += len(latest) == event.losses
    assert reports > 0


def test_a_verdict_is_called_right_only_while_the_truth_agrees():
    flapping = {"kind": "flapping", "flap_period": 1.3, "probes_per_verdict": 1, "cut_links": 3}
    told = {"verdict": 0, "late verdict": 0}
    for more in ({}, flapping, {"faults": "kind=isolate, node=1, at=1s, lasts=2.8s"}):
        staged = Staged(NAME, 1, example(NAME) | more)
        reports = {event.time: event for event in staged.events if event.kind == "reports"}
        for moment in staged.moments("verdict"):
            event = reports[moment.time]
            assert staged.held("truth", event.actor, event.time)[event.peer].kind == "down", staged
        told = {name: count + len(staged.moments(name)) for name, count in told.items()}
    assert min(told.values()) > 0
