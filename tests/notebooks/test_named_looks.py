"""Named looks fit their models, lessons use each of them, and a teacher can adjust them."""

import json
import re
from pathlib import Path

import pytest

import distlab as dl
from distlab._stage import design, looks
from distlab.lesson import walk

ROOT = Path(__file__).resolve().parents[2]
MODELS = sorted(path.stem for path in looks.FOLDER.glob("*.toml"))


@pytest.fixture(scope="module")
def run():
    return dl.run("queueing.station", jobs=5, warmup_fraction=0, seed=1)


def drawn(run, **styling):
    return walk(run, **styling).scene._design


@pytest.mark.parametrize("model", MODELS)
def test_looks_have_documented_keys_and_the_roles_of_their_model(model):
    reference = (ROOT / "docs/reference/scenes.md").read_text(encoding="utf-8")
    documented = set(re.findall(r"`\[*(\w+)", reference))
    own = design.load(model)
    for name in looks.load(model):
        look = looks.resolve(model, name)
        changed = design.merged(own, look)
        assert set(look) <= documented, name
        assert set(look.get("roles", ())) <= set(own.get("roles", ())), name
        assert design.recorded_names(changed), name


def test_the_lessons_use_exactly_the_named_looks():
    used = set()
    for path in ROOT.glob("notebooks/*/[0-9]*.ipynb"):
        cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
        code = "\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code")
        used.update(re.findall(r'(?:look=|"base": )"(\w+)"', code))
    assert used == {name for model in MODELS for name in looks.load(model)}


def test_a_name_stands_for_its_keys(run):
    legend = [
        {"shape": "draft", "tone": "amber", "say": "a waiting job"},
        {"shape": "square", "tone": "blue", "say": "the job being served"},
    ]
    assert drawn(run, look="jobs") == drawn(run, look={"charts": [], "legend": legend}) != drawn(run)


def test_adjusting_a_look_leaves_the_stored_look_unchanged(run):
    before = json.dumps(drawn(run, look="jobs"))
    adjusted = drawn(run, look={"base": "jobs", "legend": []}, arrows={"job": None})
    assert adjusted["legend"] == []
    assert adjusted["charts"] == []
    assert adjusted["messages"]["job"]["hidden"]
    assert json.dumps(drawn(run, look="jobs")) == before


@pytest.mark.parametrize("look", ["job", {"base": "job"}])
def test_an_unknown_name_lists_the_looks_of_the_model(run, look):
    with pytest.raises(ValueError, match="station has no look 'job'; its looks are jobs, latencies"):
        walk(run, look=look)


def test_a_look_is_a_name_or_a_dict(run):
    with pytest.raises(TypeError, match="expected a name or a dict"):
        walk(run, look=["jobs"])


def test_nodes_in_python_have_no_named_looks():
    class Idle(dl.Node):
        pass

    with pytest.raises(ValueError, match="pass a dict"):
        walk(dl.Cluster([Idle, Idle], duration=1).run(seed=1), look="jobs")
