"""A wrong name suggests the model's own, and help shows what matters most first."""

import html
import re

import pytest

import distlab as dl
from distlab import cli
from distlab._base import vocabulary
from distlab._base.descriptors import sections

GRAPH, RAFT, STATION = "services.graph", "consensus.raft", "queueing.station"


@pytest.mark.parametrize(
    ("model", "name", "hint"),
    [
        (GRAPH, "retries", "'max_attempts'? It is the number of attempts including the first"),
        ("messaging.partitioned_log", "max_attempts", "'max_deliveries'? It is the number of deliveries"),
        ("queueing.fanout_latency", "duration", "'jobs'? It is the length of the run as a count"),
        (RAFT, "servers", "'nodes'?"), (RAFT, "arrival_rate", "'client_rate'?"),
        (STATION, "hosts", "'nodes'?"), ("queueing.fanout_latency", "warmup", "'warmup_fraction'? It is"),
        (STATION, "workers", "'servers'?); dl.sweep(threads=...)"), (GRAPH, "max_backoff", "'backoff_max'?"),
        (GRAPH, "retry_fraction", "'retry_share'?"), (STATION, "arival_rate", "'arrival_rate'?"),
    ],
)  # fmt: skip
def test_parameters(model, name, hint, capsys):
    for call in (dl.run, dl.sweep):
        with pytest.raises(dl.UnknownNameError, match=re.escape(f"did you mean {hint}")):
            call(model, **{name: 2})
    assert cli.main(["run", model, f"{name}=2"]) == 2 and hint in capsys.readouterr().err
    flag = "--" + hint.split("'")[1].replace("_", "-")
    assert cli.main(["sweep", model, f"--{name}", "2"]) == 2 and f"'{flag}'" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("name", "own"),
    [("response_time", "latency_mean"), ("p99", "latency_p99"), ("p99_latency", "latency_p99"),
     ("response_time_p50", "latency_p50"), ("qps", "throughput"), ("waiting_time", "wait")],
)  # fmt: skip
def test_columns(name, own):
    run = dl.run(STATION, jobs=10)
    for read in (run.__getitem__, run.metrics.__getitem__, run.__getattr__, run.model.column):
        with pytest.raises((KeyError, AttributeError), match=f"did you mean '{own}'\\?$"):
            read(name)


@pytest.mark.parametrize(
    "text", ["[parameters]\nretries = 2", "[services.db]\nretries = 2", "[variants.more]\nretries = 2"]
)
def test_what_if_files(text, tmp_path):
    path = tmp_path / "base.toml"
    path.write_text(f'model = "{GRAPH}"\n{text}\n')
    with pytest.raises((KeyError, ValueError), match="max_attempts.*including the first"):
        dl.whatif(path)


def test_each_idea_is_one_of_some_model():
    models = dl.models()
    for ideas, known in (
        (vocabulary.PARAMETERS, {name for model in models for name in model.fields.names}),
        (vocabulary.METRICS, {name for model in models for name in model.metrics.names}),
    ):
        offered = {name for idea in ideas for names in idea.values() for name in vocabulary.offered(names)}
        assert offered - known == set()


def test_help_has_each_parameter_once_with_the_essentials_first():
    for model in dl.models():
        text = model.docstring().partition("\nReturns\n")[0]
        listed = re.findall(r"^(\w+) : ", text, re.MULTILINE)
        assert sorted(listed) == sorted(model.fields.names)
        assert tuple(listed[: len(model.essentials)]) == model.essentials
        assert " ".join(text.split()).count("Applies if ") >= len(model._conditional)


def test_every_form_of_help(capsys):
    model = dl.services.graph
    assert cli.main(["run", GRAPH, "--help"]) == 0
    flags = capsys.readouterr().out.partition("\nparameters:")[2]
    listed = re.findall(r"^  --([\w-]+)", flags, re.MULTILINE)
    assert tuple(flag.replace("-", "_") for flag in listed[:6]) == model.essentials
    page = html.unescape(model._repr_html_())
    assert tuple(re.findall(r"<tr><td><code>(\w+)", page)[:6]) == model.essentials
    for heading, _ in sections(model.fields, model.essentials)[1:]:
        assert f"\nParameters: {heading}\n" in model.docstring() and f"<i>{heading}</i>" in page
        assert f"\n{heading}:\n" in flags
    assert "Applies if retry_budget is" in " ".join(flags.split())
    assert 'keep="series" selects load' in model.docstring() and 'keep="series"</code> selects' in page
    limiter = dl.services.rate_limiter
    assert "Applies if " in limiter._repr_html_()


@pytest.mark.parametrize(("kind", "name"), vocabulary.TWO_MEANINGS)
def test_help_says_where_a_name_has_two_meanings(kind, name):
    having = [model for model in dl.models() if name in (model.metrics if kind == "metric" else model.fields)]
    named = set(re.findall(r"\w+\.\w+", vocabulary.TWO_MEANINGS[kind, name]))
    assert named and named <= {model.name for model in having}
    assert all(vocabulary.caution(kind, name) in " ".join(model.docstring().split()) for model in having)


def test_a_name_that_resembles_none_gets_the_main_parameters():
    with pytest.raises(dl.UnknownNameError, match=r"lag is a result of this model.* are followers, ack"):
        dl.run("replication.leader_follower_store", replication_lag=1)
    with pytest.raises(dl.UnknownNameError, match="column 'every' is not known; use rate"):
        dl.run("consensus.raft", faults="kind=crash, every=2s")


def test_the_page_of_a_model_cuts_no_word():
    texts = [dl.services.graph.doc, *(field.doc for field in dl.services.graph.fields)]
    page = dl.services.graph._repr_html_()
    assert set(re.findall(r"(\w+)…", page)) <= set(re.findall(r"\w+", " ".join(texts)))
    assert "…." not in page


@pytest.mark.parametrize("model", dl.models(), ids=lambda model: model.name)
def test_help_begins_with_one_screen(model):
    screen = model.docstring().partition("\n\nDescription\n")[0]
    assert len(screen.splitlines()) <= 22
    assert tuple(re.findall(r"^  (\w+) \(", screen, re.MULTILINE)) == model.essentials
    assert " ".join(re.findall(r"^(?:>>>|\.\.\.) +(.*)", screen, re.MULTILINE)) == model.example
