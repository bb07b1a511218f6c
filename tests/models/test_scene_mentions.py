"""What a caption names is in the picture at that moment. The witness is the text of the SVG."""

import html
import re
import warnings

import pytest

import distlab as dl
from distlab._stage import design as designs

NOUNS = "saga|job|key|message|record|packet|call|command|entry|slot|offset|item|task|page|trace|set|account"
LABELS = r"[A-Z]+\d+|tea|jam|mug|pen"  # nodes, transactions, and the first products of the shop
NAMED = re.compile(rf"\b(?i:({NOUNS})) (\d[\d,]*\b(?!\.\d| times|\xa0)|[A-Z]\b)|\b({LABELS})\b")


def missing(scene: dl.Scene, narrow: bool = False) -> list[tuple[str, str]]:
    """The names that are not in the picture, with their captions."""
    found = []
    for time, caption, _ in scene.moments:
        if not (names := NAMED.findall(caption)) or caption.endswith("(Not in the picture.)"):
            continue
        svg = scene.still(time, narrow=narrow).svg
        drawn = html.unescape(" ".join(re.findall(r'<text class="(?!caption|heading)[^>]*>([^<]*)', svg)))
        for noun, number, label in names:
            wanted = label or (int(number) % 100 if noun.lower() == "job" else number)
            if noun.lower() == "saga":
                wanted = f"saga {number}"
            if not re.search(rf"(?<![\d.]){wanted}(?!\d)", drawn):
                found.append((label or f"{noun} {number}", caption))
    return found


@pytest.mark.parametrize("name", [name for name in dl.models().names if designs.load(name)])
def test_the_captions_of_a_default_run_name_what_is_drawn(name: str) -> None:
    with warnings.catch_warnings(action="ignore"):
        assert missing(dl.run(name).show()) == []


@pytest.mark.parametrize("narrow", [False, True])
def test_a_log_scrolls_to_the_saga_that_is_told(narrow: bool) -> None:
    failing = {"step_failure": 0.02, "compensation_failure": 0.05, "compensation_retries": 3}
    failing |= {"timeout": 30, "retries": 3}
    scene = dl.run("transactions.saga", sagas=80, **failing).show()
    assert len({found for moment in scene.moments for found in re.findall(r"aga \d+", moment.caption)}) > 3
    assert missing(scene, narrow) == []
