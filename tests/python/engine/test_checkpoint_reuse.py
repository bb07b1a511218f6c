"""Which stored rows serve a call, which are outdated, and what the user is told."""

import pickle
import time
import warnings
from pathlib import Path

import pytest

import distlab as dl
from distlab import cli
from distlab._base import opened_files
from distlab._engine import evidence, executor, row_store
from distlab._inputs import identity
from sweep_driver import digest

pytestmark = [
    pytest.mark.filterwarnings("error:checkpoint"),
    pytest.mark.may_warn("overload", "own_code: uses the real clock"),
]


def station(**more):
    return dl.sweep("queueing.station", **{"arrival_rate": [50, 80], "jobs": 20, "reps": 3} | more)


@pytest.fixture
def path(tmp_path):
    return tmp_path / "rows 100% #1.sqlite"


def test_reused_rows_are_counted_in_print_and_on_the_command_line(path, capsys):
    assert "reused" not in str(station(checkpoint=path, arrival_rate=50, reps=1))
    resumed = station(checkpoint=path)
    assert "1 row reused" in str(resumed) and pickle.loads(pickle.dumps(resumed)).reused == 0
    command = "sweep queueing.station --arrival-rate 80,50,60 --jobs 20 --reps 3 --checkpoint"
    assert cli.main([*command.split(), str(path)]) == 0
    assert "6 rows reused" in capsys.readouterr().out
    assert cli.main([*command.split(), str(path), "--format", "csv"]) == 0
    assert "9 rows reused" in capsys.readouterr().err


def test_outdated_rows_are_counted_in_print_and_on_the_command_line(path, capsys, monkeypatch):
    station(checkpoint=path)
    monkeypatch.setattr(dl.queueing.station, "results_version", 1000)
    with pytest.warns(dl.DistlabWarning, match="outdated"):
        resumed = station(checkpoint=path, reps=1)
    assert "0 rows reused, 2 outdated rows run again" in str(resumed)
    assert pickle.loads(pickle.dumps(resumed)).outdated == 0
    command = "sweep queueing.station --arrival-rate 50,80 --jobs 20 --reps 3 --checkpoint"
    with warnings.catch_warnings(action="ignore"):
        assert cli.main([*command.split(), str(path)]) == 0
    assert "2 rows reused, 4 outdated rows run again" in capsys.readouterr().out


def test_a_larger_budget_goes_on_and_a_smaller_one_fails_as_it_would_afresh(path):
    call = {"arrival_rate": 50, "jobs": [20, 2000], "method": "events", "checkpoint": path}
    with pytest.raises(dl.BudgetError):
        station(budget=500, **call)
    assert station(budget=10**6, **call).reused == 3
    with pytest.raises(dl.BudgetError, match="point 1, rep 0"):
        station(budget=500, **call)


def test_a_series_at_given_times_serves_only_for_those(path):
    station(checkpoint=path, keep={"queue_length": [0.1, 0.2]})
    with pytest.warns(dl.DistlabWarning, match="can reuse: keep is"):
        station(checkpoint=path, keep="queue_length")
    resumed = station(checkpoint=path, keep={"queue_length": [0.3]})
    assert resumed.reused == 6 and digest(resumed) == digest(station(keep={"queue_length": [0.3]}))


def test_scattered_points_share_tasks_and_an_error_names_its_own_row(path, monkeypatch):
    call = {"arrival_rate": range(1, 61), "reps": 1, "threads": 1, "budget": 500, "method": "events"}
    station(checkpoint=path, jobs=[5], **call)
    monkeypatch.setattr(executor.Cutter, "wanted", lambda _: 1e18)
    steps = []
    resumed = station(checkpoint=path, jobs=[5, 6], progress=lambda done, _: steps.append(done), **call)
    assert set(steps) == {60, 120} and digest(resumed) == digest(station(jobs=[5, 6], **call))
    with pytest.raises(dl.BudgetError, match=r"row 3 \(point 3, rep 0\)"):
        station(checkpoint=path, jobs=[5, 7, 6, 2000], **call)


def test_a_call_reads_only_its_own_batches_and_repeats_few_rows(path, monkeypatch):
    station(checkpoint=path, reps=100)
    station(checkpoint=path, reps=100, arrival_rate=[50, 90])
    calls, repeated = set(), []
    read_batch, find_differences = row_store.RowStore.read_batch, evidence.find_differences
    monkeypatch.setattr(
        row_store.RowStore, "read_batch", lambda *args: calls.add(read_batch(*args).call) or read_batch(*args)
    )
    monkeypatch.setattr(
        evidence, "find_differences", lambda *args: repeated.extend(args[2]) or find_differences(*args)
    )
    assert station(checkpoint=path, reps=100, arrival_rate=90).reused == 100
    assert calls == {2} and len(repeated) == evidence.ROWS_MAX


def test_a_correction_of_the_model_outdates_its_rows(path, monkeypatch):
    first = station(checkpoint=path)
    monkeypatch.setattr(identity, "_add_versions", lambda code: f"{code}version 99;")
    with pytest.warns(dl.DistlabWarning, match="6 outdated.*were corrected"):
        corrected = station(checkpoint=path)
    monkeypatch.undo()
    assert corrected.reused == 0 and corrected.warnings == first.warnings
    assert dl.load(path, call=1).warnings[-1].code == "outdated"
    assert station(checkpoint=path).reused == 6 and dl.load(path, call=1).warnings == first.warnings
    with pytest.raises(ValueError, match="call"):
        dl.load(path, call=4)


@pytest.fixture
def unseen_files(monkeypatch):
    """Only repeated rows show a change of a file, as if a library in C had opened it."""
    monkeypatch.setattr(opened_files, "_EVENTS", ())


class Waiting:
    def __init__(self, path=""):
        self.wait = float(Path(path).read_text())

    def retry(self, attempt):
        return self.wait if attempt < 2 else None


class Repeating(dl.Node):
    def on_echo(self, message):
        for _ in range(int(Path(self.params.path).read_text())):
            self.reply(message, "echo_ok", echo=message["echo"])


def sweep_policy(file, **more):
    call = {"error_probability": [0.3, 0.5], "jobs": 20, "retry": dl.policy(Waiting, path=str(file))}
    return dl.sweep("services.graph", **call | more)


def sweep_nodes(file, **more):
    cluster = dl.Cluster([Repeating], workload="echo", duration=0.1, heal_time=0.1, path=str(file))
    return cluster.sweep(client_pace=[100, 200], executor="threads", **more)


@pytest.mark.parametrize("is_seen", [True, False])
@pytest.mark.parametrize("sweep", [sweep_policy, sweep_nodes])
def test_generations_of_rows_under_one_identity_are_never_mixed(sweep, is_seen, path, tmp_path, request):
    if not is_seen:
        request.getfixturevalue("unseen_files")
    reason = ".*input, which the code reads, has changed" if is_seen else "a repeated row"
    file = tmp_path / "input"
    for text, reps, reused, outdated in (("1", 2, 0, 0), ("2", 3, 0, 4), ("2", 3, 6, 0), ("1", 4, 4, 2)):
        file.write_text(text)
        if outdated:
            with pytest.warns(dl.DistlabWarning, match=f"{outdated} outdated rows, because {reason}"):
                result = sweep(file, reps=reps, checkpoint=path)
        else:
            result = sweep(file, reps=reps, checkpoint=path)
        assert result.reused == reused
        assert digest(result) == digest(sweep(file, reps=reps)) == digest(dl.load(path))


@pytest.mark.usefixtures("unseen_files")
def test_a_difference_is_remembered_although_the_next_sample_would_miss_it(path, tmp_path):
    file = tmp_path / "input"
    file.write_text("1")
    sweep_policy(file, error_probability=[0.3, 0.5, 0], reps=1, checkpoint=path)
    file.write_text("2")
    for probabilities in ([0.5], [0.3, 0]):  # without errors, the wait does not matter
        with pytest.warns(dl.DistlabWarning, match="outdated"):
            assert sweep_policy(file, error_probability=probabilities, reps=1, checkpoint=path).reused == 0


def test_the_warnings_of_a_policy_come_back_with_its_rows(path):
    def timed():
        return time.time() > 0

    fresh = station(shed=timed)
    assert "own_code" in [warning.code for warning in fresh.warnings]
    for _ in range(2):
        assert station(shed=timed, checkpoint=path).warnings == fresh.warnings == dl.load(path).warnings


def test_an_unfinished_sweep_has_its_warnings(path):
    def interrupt(*_):
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        station(arrival_rate=[50, 200], checkpoint=path, progress=interrupt, threads=1)
    part = dl.load(path)
    assert part.failures and part.warnings == station(arrival_rate=[50, 200]).warnings != ()


def test_grow_keeps_its_new_rows_in_a_checkpoint(path):
    saved = station(checkpoint=path)
    whole = station(arrival_rate=[50, 60, 80])
    for reused in (6, 9):
        grown = dl.grow(saved, arrival_rate=60, checkpoint=path)
        assert grown.reused == reused and digest(grown) == digest(whole) == digest(dl.load(path))


def test_grow_does_not_mix_in_rows_that_it_cannot_repeat(tmp_path):
    file = tmp_path / "input"
    file.write_text("1")
    saved = sweep_policy(file, error_probability=[0.3], reps=2)
    file.write_text("2")
    with pytest.warns(dl.DistlabWarning, match="the saved rows are run again"):
        assert digest(dl.grow(saved, error_probability=0.5)) == digest(sweep_policy(file, reps=2))


FAULT = {"faults": dl.faults(dl.fault("crash", node=0, at=1, lasts=0.01))}


@pytest.mark.parametrize(
    ("model", "fixed", "name", "old", "new"),
    [
        ("queueing.station", {"jobs": 600, "reps": 7}, "arrival_rate", [95, 200], [10, 97, 300]),
        ("queueing.station", {"jobs": 50}, "capacity", [1000, 2000], [1]),
        ("queueing.station", {"jobs": 50}, "capacity", [1000], [2000]),
        ("services.graph", {"jobs": 20, "max_attempts": 2}, "arrival_rate", [10], [20]),
        ("services.graph", FAULT, "jobs", [5, 6], [7]),
        ("services.graph", FAULT, "jobs", [5, 6], [300]),
        ("services.graph", FAULT, "jobs", [300], [5]),
    ],
)
def test_grow_has_the_warnings_of_the_whole_sweep(model, fixed, name, old, new, tmp_path):
    call = {"reps": 2} | fixed
    saved = dl.load(dl.sweep(model, **call, **{name: old}).save(tmp_path / "part.npz"))
    whole = dl.sweep(model, **call, **{name: sorted(old + new)})
    assert sorted(dl.grow(saved, **{name: new}).warnings) == sorted(whole.warnings)


@pytest.mark.parametrize("jobs", [[20, 2000], [2000]])
def test_grow_with_a_larger_budget_runs_failed_points_again(jobs):
    call = {"arrival_rate": 50, "method": "events", "errors": "mask"}
    saved = station(jobs=jobs, budget=500, **call)
    assert len(dl.grow(saved, jobs=[2100]).failures) == len(saved.failures) == 3
    grown = dl.grow(saved, jobs=[2100], budget=10**6)
    assert grown.reused == 3 * (len(jobs) - 1)
    assert digest(grown) == digest(station(jobs=[*jobs, 2100], **call))


@pytest.mark.parametrize(
    ("name", "values", "words"),
    [
        ("topology", ["name=db, workers=2", "name=db, workers=3"], "workers=2.* in the file and .*workers=3"),
        ("jitter", ["none", "full"], "jitter is none in the file and full in"),
        ("service", [dl.empirical([0.001] * 5000 + [last]) for last in (0.002, 0.003)], "service is "),
    ],
)
def test_a_difference_is_told_as_the_user_would_write_it(path, name, values, words):
    call = {"jobs": 5, "reps": 1, "checkpoint": path}
    dl.sweep("services.graph", **call, **{name: values[0]})
    with pytest.warns(dl.DistlabWarning, match=words) as caught:
        dl.sweep("services.graph", **call, **{name: values[1]})
    assert all(len(str(warning.message)) < 300 + len(str(path)) for warning in caught)


def test_a_task_gets_only_the_tables_of_its_points(path, monkeypatch):
    call = {"topology": "name=web, calls=db; name=db", "db.workers": range(1, 21), "jobs": 20, "reps": 1}
    call["db.service"] = ["1ms", dl.empirical([0.001, 0.004])]
    run_task = executor.run_task
    tasks = []
    monkeypatch.setattr(executor, "run_task", lambda task: tasks.append(task) or run_task(task))
    stored = dl.sweep("services.graph", **call, checkpoint=path)
    assert digest(stored) == digest(dl.sweep("services.graph", **call))
    (number,) = set(stored.data.rows["topology"]["table"].tolist())
    assert len(tasks) > 1
    assert sum(len(task["pool"][number]) for task in tasks) == 2 * stored.points
