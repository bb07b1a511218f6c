"""Tables from files, the spellings of configuration files, and warnings about cells."""

import random
import warnings

import numpy as np
import pytest

import distlab as dl
from distlab._inputs.call import resolve
from distlab._inputs.mechanisms import find_switched_cells
from distlab._readers import tables
from distlab.cli import main

STORE, GRAPH = "observability.metric_store", "services.graph"
LONG = "opentelemetry-demo-productcatalogservice-" + "x" * 22
PODS = [(1, 60), (2, 120), (4, 220), (8, 400), (12, 440), (16, 490)]


@pytest.fixture
def save(tmp_path):
    def write(text, name="t.csv"):
        (tmp_path / name).write_text(text, encoding="utf-8")
        return str(tmp_path / name)

    return write


def said(call):
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("always")
        call()
    return " ".join(str(one.message) for one in seen)


@pytest.mark.parametrize(
    "text",
    [
        "name,weight\na,5.25\nb,1.5\n",
        "name;weight\na;5,25\nb;1,5\n",
        "name  weight\na     5,25\nb     1,5\n",
        'Our cluster today\n"name" "weight"\n"a" 5.25\n"b" 1.5\n',
        "# exported, by hand\n" * 70 + "name,weight\na,5.25\nb,1.5\n",
        "# name weight\na 5.25\nb 1.5\n",
        "# a note\n#name\tweight\na\t5,25\nb\t1,5\n",
    ],
)
def test_all_readers_agree(save, text):
    path = save(text)
    columns = dl.table(path).columns
    assert columns["name"] == ["a", "b"] and list(map(float, columns["weight"])) == [5.25, 1.5]
    for column in ("weight", 1):
        assert tables.numbers(path, column, most=9)[0].tolist() == [5.25, 1.5]


def test_a_decimal_comma_does_not_separate_columns(save):
    assert tables.numbers(save("a;5,25\nb;6,5\n"), 1, most=9)[0].tolist() == [5.25, 6.5]


@pytest.mark.parametrize(
    ("top", "row"),
    [
        ('"","load","throughput"\n', '"{k}",{n},{x}\n'),
        (",a,b\n", "{k},{n},{x}\n"),
        ("Requests/sec;p99 (ms);Threads\n", "{x},0;{k};{n}\n"),
        ("host,cpu usage,numClients,Throughput (1/s)\n", "h{k},{k},{n},{x}\n"),
        ("x,y\n", "{n},{x}\n"),
        ("shards,load\n", "{n},{x}\n"),
        ("users,load\n", "{n},{x}\n"),
        ("X,N\n", "{x},{n}\n"),
        ("pods rps\n", "{n} {x}\n"),
        ("# pods rps\n", "{n} {x},0\n"),
        ("Load test,March\nrps,pods\n", "{x},{n}\n"),
        ("", "{n} {x}\n"),
        ("", "{n};{x},0\n"),
    ],
)
def test_the_columns_of_a_load_test_are_found(save, top, row):
    path = save(top + "".join(row.format(k=k, n=n, x=x) for k, (n, x) in enumerate(PODS, 1)))
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        fit = dl.fit_scalability(path)
    assert list(zip(fit.nodes, fit.throughput, strict=True)) == PODS
    assert "6 rows, nodes from column" in fit.summary()


def test_a_straight_line_has_no_peak():
    for scatter in ("constant", "proportional"):
        fit = dl.fit_scalability([1, 2, 4, 8], [100, 200, 400, 800], scatter=scatter)
        assert fit.contention == fit.coherency == (0, 0, 0) and fit.peak.low == np.inf


def test_a_choice_by_position_is_named(save):
    path = save("a,b,c\n" + "".join(f"{n},{x},7\n" for n, x in PODS))
    with pytest.raises(ValueError, match="nodes from column 'a' and throughput from column 'b'"):
        dl.fit_scalability(path)


@pytest.mark.parametrize("text", ["", "pods,rps\n", "# nothing\n"])
def test_an_empty_table_is_undecided(save, text):
    assert main(["fit-scalability", save(text)]) == main(["run", STORE, f"labels=@{save(text)}"]) == 3


def test_a_column_that_is_left_out_is_named(save, capsys):
    path = save("name,values,target,remarks\nendpoint,,FALSE,from the router\nstatus,5,,\n")
    assert main(["run", STORE, f"labels=@{path}", "pods=2"]) == 0
    told = capsys.readouterr().err
    assert "read t.csv: table with commas, 2 rows" in told and "ignored: remarks" in told
    assert "is blank" not in told


@pytest.mark.parametrize(
    ("rows", "message"),
    [
        ("name,values\na,2\n\nb,many\n", "t.csv: line 5"),
        ("name,values\na,2\nb,-3\n", "t.csv: line 4"),
        ("name,values\na,2\na,3\n", "t.csv: line 3 and t.csv: line 4"),
        ("name,valeus\na,2\n", "line 2: column 'valeus' is not known; did you mean 'values'"),
    ],
)
def test_errors_name_the_line(save, rows, message):
    with pytest.raises((TypeError, ValueError, KeyError), match=message):
        dl.run(STORE, labels=dl.table(save("# labels\n" + rows)))


def test_units_in_headers_and_cells(save):
    path = save("name;calls;timeout (ms);service\nweb;db;250;1,5 ms\ndb;;1m30s;PT0.002S\n")
    rows = "name=web, calls=db, timeout=0.25, service=1.5ms; name=db, timeout=90, service=2ms"
    got, want = (dl.run(GRAPH, topology=t, jobs=50).params["topology"] for t in (dl.table(path), rows))
    assert got.tobytes() == want.tobytes()


def test_milliseconds_are_questioned_wherever_they_stand(save, capsys):
    path = save("name,breaker,breaker_wait\nweb,calls,30000\n")
    base = save(f'model = "{GRAPH}"\nreps = 2\n[parameters]\njobs = 50\ntimeout = 3000\n', "base.toml")
    for words, text in [
        (["run", GRAPH, "jobs=50", f"topology=@{path}"], "line 2: breaker_wait = 30000 has no unit"),
        (["run", GRAPH, "jobs=50", "topology=name=web, timeout=500"], '"500ms" or "500s"'),
        (["sweep", GRAPH, "jobs=50", "timeout=1,2000"], '"2000ms" or "2000s"'),
        (["whatif", base], '"3000ms" or "3000s"'),
    ]:
        assert main(words) == 2 and text in capsys.readouterr().err
    assert main(["run", GRAPH, "jobs=50", "timeout=2000s"]) == 0


def test_a_column_of_samples_is_named(save, capsys):
    path = save("id;ms\na;5,25\nb;\nc;6,5\n")
    assert main(["run", "queueing.station", "jobs=50", f"service=@{path}:ms"]) == 0
    assert "service: read t.csv, column ms, 2 values, numbers read as ms, 1 blank" in capsys.readouterr().err


def test_a_switch_counts_in_its_own_row_only():
    rows = "name=web, calls=db, breaker=calls, breaker_wait=7s; name=db, breaker_wait=9s"
    assert find_switched_cells(resolve(GRAPH, {"topology": rows})) == {"db.breaker": "calls"}
    assert "breaker_wait" not in said(lambda: dl.run(GRAPH, topology=rows, jobs=50, breaker="time"))
    both = ["none", "time"]
    assert "breaker_wait" not in said(lambda: dl.sweep(GRAPH, topology=rows, jobs=50, breaker=both))
    stages = {"per_stage": "mode=credits, credits=3; credits=5; mode=block"}
    plan = resolve("queueing.flow_control_pipeline", stages)
    assert find_switched_cells(plan) == {"per_stage.1.mode": "credits"}


def test_what_a_preset_holds_in_reserve_gets_no_warning():
    assert "bulkhead" not in said(lambda: dl.run(GRAPH, **dl.preset("cascade") | {"jobs": 50}))
    assert "bulkhead" not in said(lambda: dl.run(dl.preset("cascade"), jobs=50))


def test_an_incident_that_never_happens_is_named():
    assert "comes too late" in said(lambda: dl.run(GRAPH, **dl.preset("cascade") | {"jobs": 50}))
    assert "comes too late" in said(lambda: dl.run(dl.preset("cascade"), jobs=50))


def test_a_preset_owns_only_the_cells_that_it_has_set():
    refusal = "shop.hedge_copies has no effect"
    with pytest.raises(ValueError, match=refusal):
        dl.run(dl.preset("cascade"), jobs=50, **{"shop.hedge_copies": 2})
    same_names = (
        "name=gateway, calls=shop; name=shop, calls=db|reviews, hedge_copies=2; name=db; name=reviews"
    )
    for model in (GRAPH, dl.preset("cascade")):
        with pytest.raises(ValueError, match=refusal):
            dl.run(model, topology=same_names, jobs=50)


def test_a_name_of_63_characters_is_kept(tmp_path):
    other = LONG[:-1] + "y"
    rows = f"name=3scale, calls={LONG}|{other}; name={LONG}, workers=3; name={other}"
    fault = f"kind=crash, node={other}, time=0.1s"
    run = dl.run(GRAPH, topology=rows, faults=fault, jobs=50, **{"3scale.workers": 9})
    run.save(tmp_path / "run.npz")
    for kept in (run, dl.load(tmp_path / "run.npz")):
        assert kept.params["topology"]["name"].tolist() == ["3scale", LONG, other]
    assert f"{LONG}|{other}" in dl.setup(GRAPH, topology=rows, **{f"{LONG}.workers": 5})
    with pytest.raises(ValueError, match="1 to 63 bytes"):
        dl.run(GRAPH, topology=f"name={LONG}x")


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_any_text_is_read_or_refused(save):
    rng = random.Random(4)
    parts = ["pods", "rps", "a", "1", "2,5", "3.5", "#", "# ", '"', " ", " ", ",", ";", "\t", *"\n" * 3]
    read = 0
    for _ in range(600):
        path = save("".join(rng.choices(parts, k=rng.randrange(25))))
        for reader in (dl.table, dl.fit_scalability, lambda p: np.size(tables.numbers(p, 1, most=99)[0])):
            try:
                read += bool(reader(path))
            except ValueError:
                continue
    assert read > 10


@pytest.mark.parametrize(("word", "truth"), [("True", True), ("yes", True), ("FALSE", False), ("0", False)])
def test_a_cell_of_text_takes_the_truth_words_of_a_parameter(word, truth):
    run = dl.run("services.graph", topology=f"name=web, idempotent={word}", jobs=100)
    assert run.params["topology"]["idempotent"][0] == truth
