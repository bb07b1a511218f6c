"""README and the first page of the documentation: their examples run, what they name exists."""

import json
import re
from pathlib import Path

import pytest

import distlab as dl
from generate import pictures
from manual_pages import blocks, run_page

ROOT = Path(__file__).resolve().parents[2]
PAGES = {"README.md": ROOT / "README.md", "index.md": ROOT / "docs/index.md"}


@pytest.mark.filterwarnings("error")
def test_the_example_recovers_only_with_a_budget():
    scope = {}
    pictures.last_value(blocks("../README.md")[0], scope, PAGES["README.md"])
    assert list(scope["storm"].mean("recovered")) == [0, 1]


@pytest.mark.filterwarnings("error")
def test_linearizable_reads_cost_more_than_half_of_the_capacity(capsys):
    stale, lease, log = run_page("../README.md", capsys)["reads"].mean("throughput")[:, -1]
    assert stale > 10_000 and 4000 < log < lease < stale / 2


def test_the_function_is_that_of_the_guide_which_draws_its_picture():
    function = blocks("../README.md")[2].partition("\n\n")[0]
    assert function.startswith("def blast") and function in blocks("your_model.md")[0]
    assert pictures.places(PAGES["README.md"]) == [("readme", 0), ("readme_reads", 1)]


def test_the_recording_is_short_and_has_the_captions_of_the_same_run_today():
    """If this fails, `make pictures` records it again."""
    pytest.importorskip("quickjs", reason="optional: quickjs-ng is not installed")
    pillow = pytest.importorskip("PIL.Image", reason="optional: Pillow is not installed")
    path = ROOT / "docs/recording.gif"
    with pillow.open(path) as recording:
        noted, milliseconds = json.loads(recording.info["comment"]), 0
        for frame in range(recording.n_frames):
            recording.seek(frame)
            milliseconds += recording.info["duration"]
    moments = dl.show("consensus.raft", faults=noted["faults"]).moments[: len(noted["captions"])]
    assert [moment.caption for moment in moments] == noted["captions"]
    assert [moment.name for moment in moments] == ["calm", "harm", "ask", "vote", "elected"]
    assert milliseconds <= 15_000 and path.stat().st_size < 700_000


def test_commands_of_make_exist():
    written = "".join(path.read_text() for path in [ROOT / "Makefile", *ROOT.glob("tools/make/*.mk")])
    rules = set(re.findall(r"^([a-z-]+):", written, re.MULTILINE))
    for path in PAGES.values():
        for target in re.findall(r"(?:^|`)make ([a-z]+)", path.read_text(), re.MULTILINE):
            assert target in rules, target


def test_the_figures_are_those_of_the_page_on_performance():
    text = PAGES["README.md"].read_text()
    part = text[text.index("| Speed |") : text.index("## Where to go next")]
    figures = re.findall(r"([\d.]+) times", part)
    measured = (ROOT / "docs/performance.md").read_text()
    rows = [rf"\| {re.escape(figure)} \|.*`(events|recursion)` \|" for figure in figures]
    assert rows and all(re.search(row, measured) for row in rows)


def test_the_manual_lists_every_page_once():
    sections = [part.partition("\n") for part in PAGES["index.md"].read_text().split("\n## ")[1:]]
    groups = {head: re.findall(r"^\| \[.+?\]\((\S+)\)", body, re.MULTILINE) for head, _, body in sections}
    docs = ROOT / "docs"
    guides = [p.relative_to(docs).as_posix() for p in [*docs.glob("*.md"), *docs.glob("reference/*.md")]]
    assert sorted(["index.md", *(page for pages in groups.values() for page in pages)]) == sorted(guides)


def test_a_newcomer_sees_five_links():
    without_pictures = re.sub(r"^\[?!\[.*", "", PAGES["README.md"].read_text(), flags=re.MULTILINE)
    assert without_pictures.count("](") == 5


def test_the_paths_in_the_guides_exist():
    """Apart from patterns such as FAMILY/NAME, and the files that the reader of a guide creates."""
    pages = [ROOT / "README.md", ROOT / "tests/reference/README.md", *(ROOT / "docs").glob("*.md")]
    pages += [ROOT / "CONTRIBUTING.md", *(ROOT / "docs/reference").glob("*.md")]
    path = r"(?:[` ]|^)((?:csrc|site|tests|tools|python|benchmarks|examples)/[\w./-]*\w)"
    named = {name for page in pages for name in re.findall(path, page.read_text(), re.MULTILINE)}
    real = {name for name in named if not re.search(r"FAMILY|NAME|mailbox|single_copy|17_mine", name)}
    assert len(real) > 40 and [name for name in sorted(real) if not any(ROOT.glob(f"{name}*"))] == []
