"""Random streams that a model or core names itself: neither names nor the numbers made of them clash."""

import re
from collections import defaultdict
from pathlib import Path

import pytest

CSRC = Path(__file__).resolve().parents[2] / "csrc"
NAMED = re.compile(r'dlab_purpose_of\(\s*("(?:[^"]*)")?')


def owner(path: Path) -> str:
    """The folder of the model or component that a file belongs to."""
    parts = path.relative_to(CSRC).parts
    return "/".join(parts[: 3 if parts[0] == "models" else 2])


def number(name: str) -> int:
    """What dlab_purpose_of makes of a name, computed a second time."""
    value = 2166136261
    for byte in name.encode():
        value = (value ^ byte) * 16777619 % 2**32
    return 2**30 | value % 2**30


def named() -> dict[str, set[str]]:
    """name -> the owners that use it, over all sources."""
    found = defaultdict(set)
    for path in sorted(CSRC.rglob("*.[ch]")):
        if path == CSRC / "include/distlab/random.h":
            continue
        for text in NAMED.findall(path.read_text()):
            assert text, f"{path.name}: dlab_purpose_of takes a text, so that this test can read it"
            found[text.strip('"')].add(owner(path))
    return found


def test_names_that_begin_alike_have_one_owner() -> None:
    """A name seeds a stream, so it stays when its file moves. A new one is "family.model.purpose"."""
    owners = defaultdict(set)
    for name, users in named().items():
        assert re.fullmatch(r"[a-z]+\.[a-z_]+\.[a-z0-9_.]+", name), name
        owners[tuple(name.split(".")[:2])] |= users
    assert not {start: users for start, users in owners.items() if len(users) > 1}


def test_no_two_names_have_the_same_number() -> None:
    numbers = defaultdict(set)
    for name in named():
        numbers[number(name)].add(name)
    clashes = [sorted(names) for names in numbers.values() if len(names) > 1]
    assert not clashes, f"choose another name for one of {clashes}"


@pytest.mark.parametrize(("name", "expected"), [("foobar", 0xBF9CF968), ("a", 0xE40C292C)])
def test_numbers_are_fnv_1a(name: str, expected: int) -> None:
    assert number(name) == 2**30 | expected % 2**30
