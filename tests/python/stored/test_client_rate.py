"""What 0.5.0 stored as `client_rate` is the pace of a closed load. Its files are in tests/python/engine."""

import numpy as np
import pytest

import distlab as dl
from distlab._base.release import RELEASE
from distlab._engine.replay import run_recipe
from distlab._stored import client_rate
from distlab._stored.old_defaults import restore_setup
from former_defaults import FORMER
from stored_texts import open_link

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")  # the runs are too short
RAFT = "consensus.raft"


@pytest.mark.parametrize(("release", "name"), [("0.5.0", "client_pace"), (RELEASE, "client_rate")])
def test_a_line_and_a_link_keep_their_kind_of_load(release, name):
    run = run_recipe(f"distlab replay {RAFT} client_rate=40 duration=2 made-by={release}")
    defaults = FORMER[RAFT] if release != RELEASE else {}
    assert run.fingerprint == dl.run(RAFT, duration=2, **defaults, **{name: 40}).fingerprint
    link = open_link(f"#v={release}&model={RAFT}&x=client_rate&xs=1,2&.client_rate=40")
    assert link["x"] == name and link["set"][name] == "40"


def test_an_inner_model_and_its_changes_get_the_new_name():
    campaign = f"lab.fault_campaign(subject={RAFT}(client_rate=40), fault=(client_rate*=2))"
    restored = restore_setup(campaign, "0.5.0")
    assert restored.count("client_pace") == 2 and "client_rate" not in restored
    assert restore_setup(campaign, RELEASE) == campaign


def test_stored_rows_and_their_setups_get_the_new_name():
    rows = np.array([(3, 40.0)], [("clients", int), ("client_rate", float)])
    text = np.frombuffer(b"consensus.raft(client_rate=5, my_client_rate=6)\0", np.uint8)
    rows, (text,) = client_rate.rename_rows(rows, [text])
    assert rows["client_pace"] == 40 and rows["clients"] == 3
    assert text.tobytes() == b"consensus.raft(client_pace=5, my_client_rate=6)\0"


def test_a_cluster_replays_an_old_schedule_with_a_closed_load():
    cluster = dl.Cluster([dl.Node], workload="echo", client_rate=40)
    values = client_rate.restore_cluster(cluster, "0.5.0").values()
    assert (values["client_rate"], values["client_pace"]) == (None, 40)
    assert client_rate.restore_cluster(cluster, RELEASE) is cluster


def test_a_function_keeps_its_own_names():
    def serve(client_rate: float = 1.0):
        return {"served": client_rate}

    assert not client_rate.means_pace(dl.run(serve).model, "0.5.0")
