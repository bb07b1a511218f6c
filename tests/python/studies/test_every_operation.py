"""Every operation takes a function and a cluster, or refuses them in one sentence.

The operations come from the public surface, so a new one fails here until it has an entry. Both subjects have
the result `y`, which is 2 * k, and every answer below follows from that.
"""

import inspect
import json
import re
import shlex
import sys
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import NamedTuple

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from distlab._base import user_module
from packed_pages import markup_and_data

SOURCE = """
import distlab as dl

def function(random, k=2, spare=0.5):
    return {"y": 2 * k, "wait [ms]": [k, k], "luck": random.random()}

class Counter(dl.Node):
    RESULTS = {"y": 0, "wait [ms]": [], "luck": 0}

    def on_start(self):
        self.record("y", self.params.k + 0 * self.params.spare)
        self.record("wait", self.params.k)
        self.record("luck", self.random.random())
        self.send(self.peers[0], "hello")

    def on_message(self, message):
        pass

cluster = dl.Cluster([Counter, Counter], k=2, spare=0.5, delay="3ms")
"""
HERE = {"executor": "threads"}  # a cluster would start processes
RANGES = {"k": (1, 9), "spare": (0.0, 1.0)}
TAKES_A_MODEL = {"model", "target", "base", "system", "sweep", "saved", "parts", "a", "data"}
NO_SCENE = "has no scene"
NO_TRACE = "has no trace"


class Refused(NamedTuple):
    """An operation that raises with these words. With `only`, the other subject must give a true value."""

    call: Callable[[SimpleNamespace], object] | str
    words: str
    only: str | None = None


@pytest.fixture(scope="module", params=["function", "cluster"])
def subject(request, tmp_path_factory):
    """A function or a cluster with its results, in the folder that has its files."""
    folder = tmp_path_factory.mktemp(request.param)
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setattr(sys, "path", list(sys.path))
        Path("mine.py").write_text(SOURCE)
        Path("base.toml").write_text("[parameters]\nk = 3\n[variants.more]\nk = 4.5\n")
        Path("data.csv").write_text("spare,y\n0.1,8\n0.2,8\n0.3,8\n")
        model = getattr(user_module.run("mine.py", "walked"), request.param)
        sweep = dl.sweep(model, k=[1, 3], reps=4, **HERE)
        sweep.save("saved.npz")
        run = dl.run(model, k=3)
        yield SimpleNamespace(kind=request.param, model=model, run=run, sweep=sweep, pair=sweep.compare("k"))
        sys.modules.pop("walked")


def ys(sweep):
    return sweep.mean()["y"].tolist()


def is_near(values, expected):
    """Within the width of a histogram's bucket."""
    return np.allclose(values, expected, rtol=0.02)


def draws(picture, heights):
    lines = [line.get_ydata() for ax in picture.figure.axes for line in ax.lines]
    return any(np.array_equal(line, heights) for line in lines)


def has_page(view, words):
    view.to_html("page.html")
    markup = Path("page.html").read_text(encoding="utf-8")
    return words in (markup_and_data("page.html")[1] if 'id="scene"' in markup else markup)


def explorer_prints_its_call(s):
    mine = s.model
    assert 0 < dl.explore(mine, reps=1).controls["k"].span.low < 2
    explorer = dl.explore(mine, k=(1, 3), x="k", y="y", reps=2)
    repeated = eval(explorer.code())
    return ys(explorer.result) == [2, 4, 6] and repeated.array.tobytes() == explorer.result.array.tobytes()


def sample(s):
    return dl.sample(s.model, vary={"k": (1.0, 9.5)}, points=32, reps=2, **HERE)


def failure_region_begins_at_half_of_the_goal(s):
    points = sample(s)
    failing = int((points.frame()["k"] > 5).sum()) // points.reps
    return f"{failing} of 32 points" in repr(dl.failure_region(points, goals="y <= 10"))


def sensitivity_ranks_k_first(s):
    return "k matters most" in str(dl.sensitivity(s.model, vary=RANGES, column="y", points=32, **HERE))


def fit_finds_k(s):
    data = {"spare": [0.1, 0.2, 0.3], "y": [9, 9, 9]}
    return is_near(dl.fit(s.model, data, vary={"k": (1, 9.5)}, reps=8, **HERE).settings["k"], 4.5)


def solve_finds_the_crossing(subject):
    """The subject draws random numbers, so runs that agree on y do not prove that all would."""
    with pytest.warns(dl.DistlabWarning, match="All 10 runs have the same value"):
        found = dl.solve(subject.model, vary="k", between=(0.1, 0.9), column="y", target=1.5, **HERE)
    return is_near(found.value, 0.75)


def whatif_gives_the_difference(s):
    result = dl.whatif({"model": s.model, "variants": {"more": {"k": 4.5}}}, metrics=["y"], reps=2)
    return ys(result.sweep) == [4, 9]


def survives_a_file(result):
    return dl.load(result.save("again.npz")).array.tobytes() == result.array.tobytes()


def netcdf_has_y(s):
    xarray = pytest.importorskip("xarray")
    s.sweep.to_netcdf("out.nc")
    return xarray.load_dataset("out.nc")["y"].mean("rep").values.tolist() == [2, 6]


FUNCTIONS = {
    "run": lambda s: s.run["y"] == 6,
    "sweep": lambda s: ys(s.sweep) == [2, 6],
    "plot": lambda s: draws(dl.plot({"mine": s.sweep}, y="y"), [2, 6]),
    "show": Refused(lambda s: has_page(dl.show(s.model), "hello"), NO_SCENE, "function"),
    "explore": explorer_prints_its_call,
    "compare": lambda s: dl.compare(s.sweep.sel(k=1), s.sweep.sel(k=3)).table("y")[0]["difference"] == 4,
    "setup": Refused(lambda s: dl.setup(s.model), "cannot hold a function", "function"),
    "whatif": whatif_gives_the_difference,
    "solve": solve_finds_the_crossing,
    "sensitivity": sensitivity_ranks_k_first,
    "optimise": lambda s: (
        dl.optimise(s.model, vary={"k": (1, 9)}, cost="k", goals="y >= 7", **HERE).cost == 4
    ),
    "sample": lambda s: np.allclose((frame := sample(s).frame())["y"], 2 * frame["k"]),
    "failure_region": failure_region_begins_at_half_of_the_goal,
    "rare": Refused(lambda s: dl.rare(s.model, reaches=3), "no quantity by which a rare event"),
    "readiness_gate": Refused(lambda s: dl.readiness_gate(s.model), "takes no function or cluster"),
    "fit": fit_finds_k,
    "estimate": lambda s: dl.estimate(s.model, k=[1, 2, 3], reps=5, **HERE).rows == 15,
    "grow": lambda s: ys(dl.grow(s.sweep, k=[5], **HERE)) == [2, 6, 10],
    "join": lambda s: ys(dl.join(s.sweep, dl.sweep(s.model, k=[5], reps=4, **HERE))) == [2, 6, 10],
    "load": lambda s: ys(dl.load("saved.npz")) == [2, 6],
    "search_schedules": Refused(lambda s: dl.search_schedules(s.model).holds, "has no messages", "function"),
    "enumerate": Refused(lambda s: dl.enumerate(s.model), "cannot choose the random draws"),
    "sweep with precision": lambda s: dl.sweep(s.model, precision={"luck": 0.1}, **HERE).reps > 20,
    "lab.testbed": Refused(
        lambda s: dl.run("lab.testbed", model=s.model, duration=1), "test bed", "function"
    ),
    "Explorer.to_html": Refused(lambda s: dl.explore(s.model, reps=1).to_html(), "core that pages hold"),
}
OTHER_MEANING = {"measurements", "mixture"}  # their `system` is a product, their `parts` distributions

METHODS = {
    "Run._repr_html_": lambda s: "wait" in s.run._repr_html_(),
    "Run.column": lambda s: s.run.column("wait").unit == "s",
    "Run.component": Refused(lambda s: s.run.component("db"), "component"),
    "Run.design_defaults": Refused(lambda s: s.run.design_defaults(), "only results of lab.testbed"),
    "Run.explain": lambda s: s.run.explain("y").names == [],
    "Run.field": lambda s: s.run.field({"function": "k", "cluster": "nodes"}[s.kind]).type == "int",
    "Run.frame": lambda s: s.run.frame()["value"]["y"] == 6,
    "Run.histogram": lambda s: s.run.histogram("wait")[-1].sum() == 2,
    "Run.plot": lambda s: bool(s.run.plot("wait").figure.axes),
    "Run.quantile": lambda s: is_near(s.run.quantile("wait", 0.5), 0.003),
    "Run.replay": lambda s: s.run.replay()["luck"] == s.run["luck"],
    "Run.save": lambda s: survives_a_file(s.run),
    "Run.series_data": Refused(lambda s: s.run.series_data("queue"), "queue"),
    "Run.show": Refused(lambda s: has_page(s.run.show(), "hello"), NO_SCENE, "function"),
    "Run.stats": lambda s: s.run.stats("y")["mean"] == 6,
    "Run.summary": lambda s: "wait_p99" in s.run.summary(),
    "Run.table": Refused(lambda s: s.run.table("jobs"), "jobs"),
    "Run.to_otlp": Refused(lambda s: s.run.to_otlp("spans.json", "traces"), "OTLP|spans|trace"),
    "Run.to_prometheus": lambda s: re.search(r"^distlab_y\S* 6", s.run.to_prometheus(), re.MULTILINE),
    "Run.why_no_theory": lambda s: "no closed form" in s.run.why_no_theory("y"),
    "Run.dataset": lambda s: s.run.dataset["y"] == 6,
    "Run.history": Refused(lambda s: s.run.history, "no clients"),
    "Run.recipe": Refused(lambda s: "mine.py:function k=3" in s.run.recipe, "no recipe", "cluster"),
    "Run.trace": Refused(lambda s: s.run.trace, NO_TRACE),
    "Sweep._repr_html_": lambda s: "<code>k</code>" in s.sweep._repr_html_(),
    "Sweep.ci": lambda s: s.sweep.ci()["luck"][0, 0] < s.sweep.mean()["luck"][0],
    "Sweep.column": lambda s: s.sweep.column("wait").display == "ms",
    "Sweep.compare": lambda s: s.pair.paired,
    "Sweep.design_defaults": Refused(lambda s: s.sweep.design_defaults(), "only results of lab.testbed"),
    "Sweep.endless": lambda s: not np.any(s.sweep.endless("y")),
    "Sweep.explain": lambda s: s.sweep.explain("y").flat_axis is None,
    "Sweep.field": lambda s: s.sweep.field("k").type == "int",
    "Sweep.frame": lambda s: s.sweep.frame()["y"].tolist() == [2] * 4 + [6] * 4,
    "Sweep.histogram": lambda s: s.sweep.histogram("wait", 1)[-1].sum() == 8,
    "Sweep.mean": lambda s: is_near(s.sweep.mean()["wait_mean"], [0.001, 0.003]),
    "Sweep.plot": lambda s: draws(s.sweep.plot(y="y"), [2, 6]),
    "Sweep.plot_convergence": lambda s: bool(s.sweep.plot_convergence("luck").figure.axes),
    "Sweep.point": lambda s: s.sweep.point(1)["k"] == 3,
    "Sweep.quantile": lambda s: is_near(s.sweep.quantile("wait", 0.5), [0.001, 0.003]),
    "Sweep.recipe": Refused(lambda s: "rep=2" in s.sweep.recipe(1, 2), "cannot name the code", "cluster"),
    "Sweep.replay": lambda s: s.sweep.replay(1, 2)["luck"] == s.sweep.array["luck"][1, 2],
    "Sweep.save": lambda s: survives_a_file(s.sweep),
    "Sweep.sel": lambda s: ys(s.sweep.sel(k=3)) == 6,
    "Sweep.show": Refused(lambda s: has_page(s.sweep.show(), "hello"), NO_SCENE, "function"),
    "Sweep.stats": lambda s: s.sweep.stats("y")["mean"].tolist() == [2, 6],
    "Sweep.summary": lambda s: "k=3" in s.sweep.summary(),
    "Sweep.theory": lambda s: s.sweep.theory("y") is None,
    "Sweep.to_netcdf": netcdf_has_y,
    "Sweep.why_no_limit": lambda s: not any(s.sweep.why_no_limit("luck")),
    "Sweep.why_no_theory": lambda s: "no closed form" in s.sweep.why_no_theory("y")[0],
    "Sweep.dataset": lambda s: s.sweep.dataset["y"].mean("rep").values.tolist() == [2, 6],
    "Comparison._repr_html_": lambda s: "<table" in s.pair._repr_html_(),
    "Comparison.column": lambda s: s.pair.column("wait").unit == "s",
    "Comparison.difference": lambda s: s.pair.difference("y")["mean"] == 4,
    "Comparison.differs": lambda s: np.any(s.pair.differs("y")) and not np.any(s.pair.differs("luck")),
    "Comparison.explain": lambda s: s.pair.explain("y").flat_axis is None,
    "Comparison.field": lambda s: s.pair.field("k").type == "int",
    "Comparison.frame": lambda s: s.pair.frame("y")["difference"].tolist() == [4],
    "Comparison.means": lambda s: s.pair.means("y") == (2, 6),
    "Comparison.plot": lambda s: "from 2 to 6" in repr(s.pair.plot("y")),
    "Comparison.ratio": lambda s: s.pair.ratio("y")["mean"] == 3,
    "Comparison.show": lambda s: has_page(s.pair.show(y="luck"), s.sweep.model.name),
    "Comparison.summary": lambda s: "x 3" in s.pair.summary("y"),
    "Comparison.table": lambda s: s.pair.table("y")[0]["value"] == 6,
}

# A command with MODEL for the subject, and a pattern of what it prints.
COMMANDS = {
    "describe": ("MODEL", "spare"),
    "run": ("MODEL k=0.5 --columns y", r"y +1 "),
    "sweep": ("MODEL --k 1,3 --columns y --reps 2 --executor threads", r"3 +6"),
    "show": Refused("MODEL --out scene.html", NO_SCENE, "function"),
    "solve": ("MODEL --vary k=1:9 --target y=8 --executor threads", "k = 4"),
    "sensitivity": (
        "MODEL --vary k=1:9 --vary spare=0:1 --column y --points 32 --executor threads",
        "k matters",
    ),
    "optimise": ("MODEL --vary k=1:9 --cost k --goal y>=7 --executor threads", "at a cost of 4"),
    "fit": ("MODEL data.csv --vary k=1:9.5 --reps 8 --executor threads", r"k +4"),
    "whatif": ("base.toml --model MODEL --metrics y --reps 2", r"y +6\.0 ± \S+ +9\.0 ± \S+ +3\.0 ±"),
    "gate": Refused("MODEL", "takes no function or cluster"),
    "replay": ("saved.npz --model MODEL --point 1 --rep 2", "the same result"),
    "replay a line": ("MODEL k=4 seed=7 rep=1", r"\ny +8 "),
    "replay without the code": Refused("saved.npz", "--model FILE.py:NAME"),
    "search-schedules": Refused("MODEL", "has no messages", "function"),
    "export": ("saved.npz out.json", "wrote"),
    "export a line": ("MODEL k=4 out.csv", "wrote"),
    "export a trace": Refused("saved.npz out.txt --trace --model MODEL", NO_TRACE, "function"),
}
WITHOUT_A_MODEL = {
    *("find", "list", "fit-scalability", "miss-ratios", "check", "check-schemas", "maelstrom", "drill"),
    *("config", "doctor", "notebooks", "playground", "guesses", "grade", "new-model"),
}


def test_no_operation_is_left_out():
    functions = {name: getattr(dl, name) for name in dl.__all__ if inspect.isfunction(getattr(dl, name))}
    firsts = {name: next(iter(inspect.signature(f).parameters), None) for name, f in functions.items()}
    assert {name for name, first in firsts.items() if first in TAKES_A_MODEL} - OTHER_MEANING <= {*FUNCTIONS}
    for result in (dl.Run, dl.Sweep, dl.Comparison):
        methods = inspect.getmembers(result, inspect.isfunction)
        assert {f"{result.__name__}.{name}" for name, _ in methods if name[0] != "_"} <= {*METHODS}
    assert cli.COMMANDS.keys() - WITHOUT_A_MODEL <= {*COMMANDS}


def check_refusal(message, words):
    assert re.search(words, message)
    assert "\n" not in message.strip()
    assert " at 0x" not in message


@pytest.mark.may_warn("unused")  # a search ignores the cluster's delay
@pytest.mark.parametrize("name", [*FUNCTIONS, *METHODS])
def test_an_operation_answers_or_says_why_not(subject, name):
    entry = (FUNCTIONS | METHODS)[name]
    if not isinstance(entry, Refused):
        assert entry(subject)
    elif entry.only not in (None, subject.kind):
        assert entry.call(subject)
    else:
        with pytest.raises((TypeError, ValueError, dl.UnknownNameError)) as error:
            entry.call(subject)
        check_refusal(str(error.value), entry.words)


def test_every_other_attribute_of_a_result_can_be_read(subject):
    for kind, result in (("Run", subject.run), ("Sweep", subject.sweep), ("Comparison", subject.pair)):
        names = [
            name for name in dir(getattr(dl, kind)) if name[0] != "_" and f"{kind}.{name}" not in METHODS
        ]
        assert [name for name in names if not hasattr(result, name)] == []


@pytest.mark.parametrize("name", COMMANDS)
def test_a_command_answers_or_says_why_not(subject, name, capsys):
    entry = COMMANDS[name]
    code = cli.main([name.split()[0], *shlex.split(entry[0].replace("MODEL", f"mine.py:{subject.kind}"))])
    printed = capsys.readouterr()
    if not isinstance(entry, Refused):
        assert code == 0, printed.err
        assert re.search(entry[1], printed.out), printed.out
    elif entry.only not in (None, subject.kind):
        assert code == 0, printed.err
    else:
        assert code == 2
        check_refusal(printed.err, entry.words)


def test_a_command_gives_the_run_of_the_call(subject, capsys):
    """A cluster's own settings, here its delay, must reach the command."""
    assert cli.main(["run", f"mine.py:{subject.kind}", "k=3", "--format", "json"]) == 0
    printed = json.loads(capsys.readouterr().out)
    assert printed["metrics"]["luck"] == subject.run["luck"]
    assert ("0.003" in str(printed["params"].get("delay"))) == (subject.kind == "cluster")
