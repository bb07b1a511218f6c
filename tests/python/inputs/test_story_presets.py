"""Each story shows its problem where the plain call does not, and users can find it."""

import csv
import math
from pathlib import Path
from types import SimpleNamespace

import pytest

import distlab as dl
from distlab import cli
from distlab._base import notices
from distlab._inputs import preset_table
from distlab._inputs.story_presets import STORIES
from distlab._real.products import PRODUCTS

REFERENCE = Path(__file__).resolve().parents[3] / "docs" / "reference"

# For each story, a test of a run that has its problem.
SYMPTOMS = {
    "ambiguous_timeouts": lambda run: 0 < run.executed_given_timeout < 1,
    "blocking_raft": lambda run: run.throughput < 1 / 0.009 + 10,
    "broken_traces": lambda run: run.intact_ratio < 1,
    "conflicting_commands": lambda run: run.conflicts > 0 and run.success_ratio == 1,
    "conflicting_sites": lambda run: run.lag_max > 30,
    "crashed_member": lambda run: not math.isnan(run.detection_time_mean),
    "crashing_containers": lambda run: run.restarts > 0,
    "failing_sagas": lambda run: run.compensated_fraction > 0,
    "false_suspicions": lambda run: run.mistake_rate > 0,
    "late_scale_up": lambda run: run.success_ratio < 1,
    "log_flood": lambda run: run.lost_line_share > 0,
    "paused_lock_holder": lambda run: run.corrupted > 0,
    "poison_messages": lambda run: run.dead_letters > 0,
    "region_loss": lambda run: run.downtime > 0,
    "retried_transactions": lambda run: run.aborts > 0 and run.success_ratio > 0.99,
    "series_churn": lambda run: run.head_series > 1.5 * run.active_series,
    "slow_replay": lambda run: run.stale_fraction > 0,
    "slow_server": lambda run: run.true_quantile > 0.1,
    "unreliable_pipeline": lambda run: run.crashes > 0,
    "unretried_quorums": lambda run: run.success_ratio < 0.99,
    "vetoed_commits": lambda run: run.aborts > 0,
}
# These stories are about a design, whose problem needs a load or a fault. The plain call gets that too.
OCCASIONS = {
    "blocking_raft": {"fsync": "9ms", "client_rate": 300, "read_fraction": 0, "duration": 3},
    "unretried_quorums": {"faults": "kind=crash, node=0, at=2s, lasts=2s", "duration": 5},
}


def one_line(text):
    return " ".join(text.split())


@pytest.mark.parametrize("name", STORIES)
def test_a_story_shows_its_problem_and_the_plain_call_does_not(name):
    settings = OCCASIONS.get(name, {}) | {"seed": 1}
    with notices.recording(silent=True):
        told, plain = dl.run(dl.preset(name), **settings), dl.run(STORIES[name].model, **settings)
    assert SYMPTOMS[name](told) and not SYMPTOMS[name](plain)
    assert "unused" not in [warning.code for warning in told.warnings]


def test_no_two_presets_share_a_name():
    assert len(preset_table.PRESETS) == len(preset_table.NAMES) + len(STORIES) + len(PRODUCTS)


@pytest.mark.parametrize("name", STORIES)
def test_a_story_is_told_in_the_help_and_the_manual(name):
    story, model = STORIES[name], dl.Model(STORIES[name].model)
    family_page = REFERENCE / "models" / f"{model.name.partition('.')[0]}.md"
    pages = [page.read_text(encoding="utf-8") for page in (REFERENCE / "presets.md", family_page)]
    for text in (dl.preset.__doc__, dl.preset(name).summary(), model.__doc__, model._repr_html_(), *pages):
        assert name in text and story.text[1:] in one_line(text).replace("&#x27;", "'")
    assert eval(f"dict({story.arguments})") == story.parameters


@pytest.mark.parametrize("name", STORIES)
def test_find_gives_the_call_of_a_story(name):
    hit = dl.find(name.replace("_", " "), kind="preset")[0]
    assert hit.line == f'dl.run(dl.preset("{name}"))'


@pytest.mark.parametrize("name", STORIES)
def test_the_command_line_describes_a_story_and_runs_it(name, capsys):
    story = STORIES[name]
    assert cli.main(["run", story.model, "--help"]) == 0
    assert f"{name}:{story.text[:-1]}".replace(" ", "") in "".join(capsys.readouterr().out.split())
    settings = [f"{parameter}={value}" for parameter, value in OCCASIONS.get(name, {}).items()]
    cli.main(["run", story.model, *settings, "--preset", name, "--seed", "1", "--format", "csv"])
    rows = csv.DictReader(capsys.readouterr().out.splitlines())
    assert SYMPTOMS[name](SimpleNamespace(**{row["column"]: float(row["value"] or "nan") for row in rows}))
