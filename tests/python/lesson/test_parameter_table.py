"""The table below a cell explains a keyword as the call means it."""

from distlab._inputs.model import find
from distlab.lesson import _page
from distlab.lesson._parameters import Explainer


def table(source, models=(), **names):
    return _page.plain(Explainer(models).fold(source, names, "cell"))


def test_the_strategy_of_a_search_includes_the_swarm():
    assert "swarm simulates" in table('dl.search_schedules(store, strategy="swarm")')


def test_each_call_is_explained_by_its_own_model():
    models = ("consensus.raft", "links.gossip_membership")
    meanings = [_page.plain(_page.inline(find(model).field("nodes").doc)) for model in models]
    assert meanings[0] != meanings[1]
    shown = table('dl.run("consensus.raft", nodes=3)\ndl.run(other, nodes=4)', other=models[1])
    assert all(meaning in shown for meaning in meanings)


def test_choices_that_lack_the_value_are_not_listed():
    assert "One of" in table('dict(scheme="lamport")', ["clocks.logical"])
    assert table('dict(scheme="https")', ["clocks.logical"]) == ""


def meaning(model, name, table_name=None):
    field = find(model).field(table_name or name)
    if table_name:
        field = next(column for column in field.table.columns if column.name == name)
    return _page.plain(_page.inline(field.doc))


def test_a_field_of_a_nested_thing_is_never_explained_by_the_models_field_of_that_name():
    graph = "services.graph"
    of_run, of_fault = meaning(graph, "duration"), meaning(graph, "duration", "faults")
    for source, expected in [
        ('dl.table([dict(kind="crash", duration=60) for k in nodes])', [of_fault]),
        ("dl.run(model, faults=[dict(duration=60)])", [of_fault]),
        ('row = dict(kind="crash", duration=60)', [of_fault]),
        ("row = dict(duration=60)\ndl.run(model, faults=dl.table([row]))", [of_fault]),
        ("row = dict(duration=60)\ndl.faults(row)", [of_fault]),
        ('trouble = {"faults": dict(duration=60)}', [of_fault]),
        ('dl.axis("length", [1, 2], lambda k: {"faults": [dict(duration=k)]})', [of_fault]),
        ("def crash(k): return dict(duration=k)\ndl.run(model, faults=[crash(60)])", [of_fault]),
        ("def f():\n r = dict(duration=60)\n return dict(faults=[r])\ndl.run(model, **f())", [of_fault]),
        ("rows.append(dict(duration=60))", [of_fault]),
        ('cases = {"long": dict(duration=60)}', [of_run]),
        ("dl.run(model, budget=dict(duration=60))", []),
        ("dict(duration=60, colour=3)", []),
        ("dl.run(mine, duration=60)", []),
        ("load = dict(duration=60)\n[dl.run(model, **load) for k in load.items()]", [of_run]),
        ('dl.axis("length", [1, 2], lambda k: dict(duration=k))', [of_run]),
    ]:
        shown = table(source, [graph], model=graph, mine=table)
        assert [text for text in (of_run, of_fault) if text in shown] == expected, source


def test_settings_are_explained_by_the_model_that_gets_them():
    raft, bed = "consensus.raft", "lab.testbed"
    shown = table(f'load = dict(nodes=3)\nmine = "{raft}"\ndl.run("{bed}", model=mine, **load)')
    assert meaning(bed, "nodes") in shown and meaning(raft, "nodes") not in shown
    shown = table(f'dl.run("{bed}", model=dict(name="{raft}", nodes=3))')
    assert meaning(raft, "nodes") in shown and meaning(bed, "nodes") not in shown
