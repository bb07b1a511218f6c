"""A sweep of a cluster shows its tables and its lists of nodes by labels."""

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("flat_axis")

HERE = {"reps": 1, "executor": "threads", "progress": False}
CRASH_TEXT = "kind=crash, node=0, at=0"
CRASH_TABLE = dl.faults(dl.fault("crash", node=0, at=0.001))


class Plain(dl.Node):
    def on_start(self):
        self.limit = str(self.params.limit)


class Other(Plain):
    pass


CLUSTER = dl.Cluster([Plain] * 2, limit=1, duration=0.01, heal_time=0)


def test_the_settings_have_the_labels_of_tables(tmp_path):
    sweep = CLUSTER.replace(links="loss=0.1").sweep(faults={"text": CRASH_TEXT, "table": CRASH_TABLE}, **HERE)
    joined = dl.join(CLUSTER.replace(links="loss=0.1").sweep(faults={"healthy": None}, **HERE), sweep)
    for result in (sweep, joined, dl.load(sweep.save(tmp_path / "sweep.npz"))):
        assert result.params["links"] == result.changed["links"] == "loss=0.1"
        assert result.sel(faults="text").params["faults"] == CRASH_TEXT
        assert result.sel(faults="table").params["faults"] == "table of 1 row"
    assert sweep.replay(1, 0).params["faults"]["time"].tolist() == [0.001]


def test_a_design_has_the_labels_of_its_nodes_and_faults():
    design = [
        {"nodes": [Plain] * 2, "faults": CRASH_TEXT},
        {"nodes": [Plain, Other, Other], "faults": None},
    ]
    sweep = CLUSTER.sweep(design=design, **HERE)
    frame = dl.join(sweep, CLUSTER.sweep(design=[{"nodes": [Other], "faults": CRASH_TABLE}], **HERE)).frame()
    assert list(frame.columns[:4]) == ["point", "nodes", "faults", "rep"]
    assert frame["nodes"].tolist() == ["2 × Plain", "Plain, 2 × Other", "Other"]
    assert frame["faults"].tolist() == [CRASH_TEXT, "off", "table of 1 row"]
    assert "Plain, 2 × Other" in str(sweep) and len(sweep.replay(1, 0).nodes) == 3
