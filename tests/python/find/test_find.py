"""`dl.find`: what it finds, the lines of its hits, and how it shows them."""

import fnmatch
import html
import inspect
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import distlab as dl
from distlab import cli
from distlab._base import curriculum, syllabus, words
from distlab._find import enabling_settings, index
from distlab._find import hits as _hits
from distlab._inputs import preset_table
from distlab._inputs.call import resolve
from distlab.cli.find import line_of

HOME = curriculum.folder()
LESSONS = curriculum.lessons()
GRAPH = "services.graph"


def first(text, kind="model"):
    return dl.find(text, kind=kind)[0].name


def misses(text, lessons):
    """Whether the first three lack all of these lessons, or their main models; a playbook has two."""
    found = dl.find(text)
    models = {hit.name for hit in found if hit.kind == "model"}
    used = [LESSONS[name]["models"] for name in lessons]
    main = {one for names in used for one in names[: 2 if names[:1] == ["lab.incident_drill"] else 1]}
    has_model = models & main or not all(used)  # a lesson may run only its own nodes
    return not (has_model and {hit.name for hit in found if hit.kind == "lesson"} & set(lessons))


def test_every_term_finds_itself_its_model_and_its_lesson():
    missed = [
        term["name"]
        for key, term in curriculum.glossary().items()
        if misses(term["name"], [name for name, lesson in LESSONS.items() if key in lesson["terms"]])
        or first(term["name"], "term") != term["name"]
    ]
    assert missed == []


def test_the_words_of_operators():
    assert first("how many pods for p99") == "queueing.capacity_plan"
    assert "purge_at" in [hit.name for hit in dl.find("redis flush hit rate TTL")]


@pytest.mark.parametrize(
    ("question", "model"),
    [
        ("how long is the wait with a connection pool of 10?", "queueing.station"),
        ("HPA at 70% target, min 1, max 8 pods: how many pods does it settle at?", "services.autoscaler"),
        ("Cassandra with replication factor 3 or 5 at QUORUM: what availability?", "quorum.system"),
        ("A lock with a TTL of 30 minutes and no renewal: how often do two hold it?", "consensus.lease_lock"),
    ],
)
def test_a_whole_question_finds_its_model(question, model):
    assert model in dl.find(question, kind="model").names


def test_every_topic_finds_its_model_and_its_lesson():
    titles, missed = curriculum.topics(HOME), []
    for tag, title in titles.items():
        tags = {other for other in titles if titles[other] == title or other.startswith(f"{tag}.")}
        if misses(title, [name for name, lesson in LESSONS.items() if tags & set(lesson["topics"])]):
            missed.append(title)
    assert len(titles) > 200 and missed == []


@pytest.mark.parametrize(
    ("text", "model"),
    [
        ("retry", GRAPH), ("retries", GRAPH), ("bulkhead", GRAPH), ("load shedding", GRAPH),
        ("hedg", "queueing.fanout_latency"), ("lineari", "check.linearizability"), ("TTL", "caching.tier"),
        ("hot key", "sharding.partitioned_store"), ("2PC", "transactions.atomic_commit"),
        ("vector clock", "clocks.logical"), ("CQRS", "messaging.event_store"), ("cirquit breaker", GRAPH),
        ("Kafka", "messaging.partitioned_log"), ("Cassandra", "replication.leaderless_quorum_kv"),
        ("Flink", "messaging.stream_processor"), ("zookeper", "consensus.coordination_service"),
        ("Spanner", "clocks.physical"), ("connection pool exhaustion", GRAPH),
        ("dogpile", "caching.tier"), ("consensus.paxos", "consensus.paxos"),
    ],
)  # fmt: skip
def test_words_from_work(text, model):
    assert first(text) == model and model in dl.models(text).names


def test_parameters_by_name_choice_and_the_name_in_a_real_system():
    assert first("min.insync.replicas", "parameter") == "min_insync"
    assert 'balancer="power_of_d"' in dl.find("power_of_d", kind="parameter")[0].line
    assert dl.find("kafka retention", kind="parameter")[0].model == "messaging.partitioned_log"


def test_acronyms_are_whole_words():
    assert first("CAP", "term") == "CAP theorem" and "queueing.capacity_plan" not in dl.find("CAP").names
    assert not [name for name in dl.find("SLO", limit=None).names if name.startswith("slow")]


@pytest.mark.parametrize(
    "forms",
    ["retry retries retried retrying", "hedge hedged hedging", "cache caches caching cached",
     "queue queues queueing", "linearizable linearisability", "replicated replication",
     "shed shedding", "consistent consistency", "tie ties tied"],
)  # fmt: skip
def test_forms_of_a_word_have_one_stem(forms):
    assert len(set(map(words.stem, forms.split()))) == 1


def test_the_words_name_every_model_and_incident():
    data = index.current().data
    assert set(data["models"]) <= set(dl.models().names) and set(data["presets"]) == set(preset_table.NAMES)
    assert all(asked and all(meant) for asked, meant in index.current().synonyms.items())


def test_models_lists_names_and_titles_first():
    literal = [m.name for m in dl.models() if "cap" in f"{m.name} {m.title}".lower()]
    found = dl.models("CAP").names
    assert found[: len(literal)] == literal and len(set(found)) == len(found) > len(literal) > 0
    assert {model.family for model in dl.models("queueing.")} == {"queueing"}


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
@pytest.mark.parametrize("text", ["breaker window", "erlang", "mysql serializable", "your own protocol"])
def test_lines_and_commands_run(text, capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    found = dl.find(text, limit=1)
    assert found
    for hit in (hit for hit in found if hit.kind != "model" or text == "erlang"):
        assert eval(hit.line.partition(".plot(")[0], {"dl": dl, "help": inspect.getdoc}) is not None
        command = shlex.split(line_of(hit))
        if hit.kind == "lesson":
            if "&&" in command:  # an installed package copies its lessons out first
                assert cli.main(command[3 : command.index("&&")]) == 0
            assert command[-3:-1] == ["jupyter", "lab"] and (tmp_path / command[-1]).is_file()
        else:
            assert cli.main(command[3:]) == 0 and "warning" not in capsys.readouterr().err


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_the_line_of_a_parameter_sets_its_switches():
    """Other tests register models of their own, which must not shift the sample."""
    models = Path(__file__).parents[3] / "csrc/models"
    entries = [entry for entry in index.current().entries if entry.kind == "parameter"]
    entries = [entry for entry in entries if models.joinpath(*entry.models[0].split(".")).is_dir()]
    sample = [_hits.Hit(entry, frozenset()) for entry in entries[::41]]
    runs = [hit for hit in sample if hit.line.startswith("dl.run(")]
    assert len(runs) > 0.9 * len(sample) and sum(len(hit._setting) > 1 for hit in runs) > 5
    for hit in sample:
        result = eval(hit.line, {"dl": dl})
        assert hit.name in result.changed if hit in runs else result.name == hit.name, hit.line
        if hit in runs:  # a run may tell what happened in it, but must not complain of the settings
            codes = {warning.code for warning in result.warnings}
            assert codes <= {"event"}, hit.line


def test_a_condition_names_the_parameters_that_it_tests():
    saga = dl.models()["transactions.saga"]
    assert enabling_settings._collect_complaints(saga, {"cycle_probability": 0.5})[1] == ["style", "cycle"]
    complaints = enabling_settings._collect_complaints(saga, {"restart": 1})
    assert complaints[1] == ["crash_rate", "crash_at", "step_crash"]


def test_the_command_of_each_model_is_its_example(monkeypatch):
    class Planned(Exception):
        pass

    def plan(model, reps=None, seed=1, crn=True, **params):
        made = resolve(dl.models()[getattr(model, "name", model)], params)
        raise Planned(reps, made.dims, [repr(part.tolist()) for part in (made.rows, *made.pool)])

    monkeypatch.setattr(dl, "sweep", plan)
    for hit in (_hits.Hit(entry, frozenset()) for entry in index.current().entries if entry.kind == "model"):
        if hit.line.startswith("dl.sweep("):
            with pytest.raises(Planned) as python:
                eval(hit.line, {"dl": dl})
            with pytest.raises(Planned) as shell:
                cli.main(shlex.split(line_of(hit))[3:])
            assert python.value.args == shell.value.args, hit.name


def test_each_cause_names_parameters_of_its_model():
    for model, rows in enabling_settings._load_causes().items():
        known = dl.models()[model].fields.names
        for names, setting in rows.items():
            assert all(fnmatch.filter(known, name) for name in names.split()), (model, names)
            assert set(setting) <= {*known, "keep"}, (model, names)


def test_text_and_page_show_each_hit_with_its_line():
    found = dl.find("retry")
    assert [hit.kind for hit in found] == sorted((hit.kind for hit in found), key=_hits.KINDS.index)
    assert {hit.kind for hit in found} == set(_hits.KINDS) - {"function"} and "more hits" in str(found)
    for hit in found:
        assert hit.line in str(found) and html.escape(hit.line) in found._repr_html_()
    assert "'cirquit' was read as 'circuit'" in str(dl.find("cirquit"))
    assert "Nothing mentions 'xyzzy'" in str(dl.find("raft xyzzy"))


@pytest.mark.parametrize("text", ["xyzzy", "", "the", "<b>\0\ud800", "x" * 10_000])
def test_nothing_found_says_what_to_try(text):
    found = dl.find(text.replace("<b>", "<xyzzy>"))
    assert not found and "Nothing was found" in str(found) and "Try " in str(found)
    assert "<xyzzy>" not in found._repr_html_() and len(str(found)) < 450
    assert _hits.OWN_MODEL_LINE in str(found) and html.escape(_hits.OWN_MODEL_LINE) in found._repr_html_()


@pytest.mark.parametrize(
    "text",
    [
        "simpy",
        "write my own simulation",
        "monte carlo",
        "custom model",
        "No model fits",
        "sweep my SimPy model",
    ],
)
def test_a_wish_for_an_own_model_leads_to_a_function(text):
    assert dl.find(text)[0].kind == "function"


@pytest.mark.parametrize(
    "text", ["write skew", "data model", "custom retry policy in Python", "add a replica"]
)
def test_a_shared_word_does_not_lead_to_a_function(text):
    assert "function" not in {hit.kind for hit in dl.find(text)}


def test_the_line_and_the_command_of_a_function_run(capsys):
    (hit,) = dl.find("simpy", kind="function")
    harmonic_numbers = [sum(1 / k for k in range(1, n + 1)) for n in (1, 10, 100)]
    assert eval(hit.line, {"dl": dl}).mean("slowest") == pytest.approx(harmonic_numbers, abs=1)
    python, option, code = shlex.split(line_of(hit))
    exec(code, {})  # noqa: S102 - the command is ours
    assert (python, option) == ("python", "-c") and "slowest" in capsys.readouterr().out


def test_mistakes(capsys):
    with pytest.raises(TypeError, match="must be a string"):
        dl.find(3)
    with pytest.raises(ValueError, match="did you mean 'lesson'"):
        dl.find("raft", kind="lessons")
    assert cli.main(["find", "xyzzy"]) == 1 and "distlab list" in capsys.readouterr().out
    assert cli.main(["find"]) == cli.main(["find", "raft", "--limit", "0"]) == 2


def test_lessons_of_an_installation_and_none(tmp_path, monkeypatch):
    home = tmp_path / "_notebooks"
    home.mkdir()
    for path in HOME.glob("*.toml"):
        shutil.copy(path, home)
    monkeypatch.setenv("DISTLAB_NOTEBOOKS", str(home))
    assert "notebooks lessons && jupyter lab lessons/03_" in line_of(dl.find("paxos", kind="lesson")[0])

    def missing():
        raise FileNotFoundError

    monkeypatch.setattr(curriculum, "folder", missing)
    found = dl.find("paxos")
    assert found[0].name == "consensus.paxos" and "lessons and the glossary were not searched" in str(found)


@pytest.mark.parametrize("prefix", curriculum.ASSIGNMENTS)
def test_a_lesson_may_be_named_like_an_assignment(prefix, tmp_path, monkeypatch):
    (tmp_path / "glossary.toml").touch()
    (tmp_path / "curriculum.toml").write_text(
        f'[[lesson]]\nid = "OWN"\npath = "own/{prefix}_ferries.ipynb"\n'
        'title = "Ferries"\nquestion = "How long is the wait?"\nterms = []\n'
    )
    monkeypatch.setenv("DISTLAB_NOTEBOOKS", str(tmp_path))
    assert dl.find("ferries", kind="lesson")[0].name == "OWN"
    assert syllabus.label(curriculum.lessons()["OWN"]) == "OWN"


def test_it_needs_numpy_alone():
    code = (
        "import sys; import distlab as dl; before = set(sys.modules); print(dl.find('retry storm'));"
        "new = {name.partition('.')[0] for name in set(sys.modules) - before} - sys.stdlib_module_names;"
        "assert new <= {'distlab', 'numpy'}, new"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=False)
    assert done.returncode == 0 and GRAPH in done.stdout, done.stderr
