"""`distlab drill`: the prompt, a script and a policy play the same drill as Python does."""

import io
import json
import random
import sys

import pytest

import distlab as dl
from distlab.cli import main

MOVES = "probe n1  # look first\nwait 4 s\n\nact reset_port n5\ndiagnose isolated_node n5\n"
POLICY = """
def policy(drill):
    print("thinking")
    drill.act("probe", "n1")
    drill.wait(4)
    drill.act("reset_port", "n5")
    drill.diagnose("isolated_node", "n5")

def broken(drill):
    drill.act("probe", "n9")
"""


@pytest.fixture
def drill(capsys, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", list(sys.path))
    (tmp_path / "moves.txt").write_text(MOVES, encoding="utf-8")
    (tmp_path / "mine.py").write_text(POLICY, encoding="utf-8")
    (tmp_path / "bad.py").write_text("\ndef (", encoding="utf-8")

    def run(options, typed=""):
        monkeypatch.setattr(sys, "stdin", io.StringIO(typed))
        return main(["drill", "partition", "--seed", "3", *options.split()]), *capsys.readouterr()

    return run


def test_every_way_to_play_gives_the_same_report(drill, tmp_path):
    played, names = dl.Drill("partition", seed=3), {"print": str}
    exec(POLICY, names)  # noqa: S102
    names["policy"](played)
    report = played.finish()
    for options in ("--script moves.txt", "--script -", "--policy mine.py"):
        assert json.loads(drill(f"{options} --format json", MOVES)[1]) == report.to_dict()
    code, out, _ = drill("--html report.html", "probe\nprob n1\nmetrics nothing\n" + MOVES)
    assert code == 0 and out.endswith(f"{report}\n") and "did you mean 'probe'" in out
    assert "The cause was" in (tmp_path / "report.html").read_text(encoding="utf-8")
    assert "The cause was" not in drill("", "causes\nsystem\nlog\ntraces\nhelp\nquit\n")[1]

    first, wrong, *steps, last = map(json.loads, drill("--format json", "nothing\n" + MOVES)[1].splitlines())
    assert "error" in wrong and len(steps) == 4 and last == {"report": report.to_dict()}
    samples = [row["value"] for answer in (first, *steps) for row in answer["metrics"]]
    assert samples == played.metrics["value"][played.metrics["time"] <= steps[-1]["time"]].tolist()


def test_scores_and_checklists_as_json(drill):
    score = json.loads(drill("--policy mine.py --drills 3 --format json")[1])
    assert list(score["policies"]) == ["policy", "reference", "random"] and score["drills"] == 3
    listed = json.loads(drill("--checklist --drills 4 --format json")[1])
    assert listed["difficulty"] == 2 and {item["cause"] for item in listed["items"]} <= set(
        dl.Drill("partition").causes
    )


@pytest.mark.parametrize(
    ("options", "typed", "said"),
    [
        ("--script -", "wait\nreroute n1", "line 2: the target of reroute"),
        ("--script -", "?", "'help' and 'actions' list them"),
        ("--script -", "diagnose", "diagnose takes CAUSE [PLACE]"),
        ("--script -", "finish\nwait", "line 2: no command can follow finish"),
        ("--script -", "probe n1\n" * 6, "line 6: all 5 moves"),
        ("--script gone.txt", "", "gone.txt"),
        ("--policy mine.py:broken --drills 2", "", "mine.py, line 10: ValueError"),
        ("--policy mine.py:polcy", "", "did you mean 'policy'"),
        ("--policy bad.py", "", "bad.py, line 2"),
        ("--drills 5", "", "needs --policy"),
        ("--checklist --rep 2", "", "--rep picks one"),
        ("--difficulty 4", "", "difficulty"),
    ],
)
def test_a_mistake_is_one_line(drill, options, typed, said):
    code, _, error = drill(options, typed)
    assert code == 2 and said in error and error.count("\n") == 1


def test_no_line_ends_the_prompt(drill):
    rng = random.Random(1)
    words = ["act", "probe", "wait", "diagnose", "metrics", "n1", "cut_link"]
    words += ["-1", "1e999", "nan", "ms", "\0", "é", "#"]
    typed = "\n".join(" ".join(rng.choices(words, k=rng.randrange(4))) for _ in range(300))
    code, out, _ = drill("--format json", typed)
    assert code == 0 and "report" in json.loads(out.splitlines()[-1])


def test_a_directory_for_the_page_is_refused_before_playing(drill):
    code, out, err = drill("--html .", MOVES)
    assert code != 0 and out == "" and "is a directory" in err
