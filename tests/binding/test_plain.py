"""Plain data as canonical bytes."""

import math
import random

import pytest

from distlab import _core

encode, decode = _core.plain_encode, _core.plain_decode
ATOMS = [None, True, False, 0, 1, -1, 255, 256, -256, -257, 2**63 - 1, -(2**63), 2**63, -(2**90), 1.0, -0.0]
ATOMS += [0.0, math.inf, "", "n1", "n10", "é\0", b"", b"\0\xff"]


def some(rng, depth=3, hashable=False):
    kinds = ["atom", tuple, frozenset] + ([] if hashable else [list, set, dict])
    kind, count = rng.choice(kinds) if depth else "atom", rng.randrange(4)
    if kind == "atom":
        return rng.choice(ATOMS)
    if kind is dict:
        return {some(rng, depth - 1, True): some(rng, depth - 1) for _ in range(count)}
    return kind(some(rng, depth - 1, hashable or kind in (set, frozenset)) for _ in range(count))


def spelled(value):
    """A slow canonical form that tells 1 from True and 1.0."""
    if isinstance(value, dict):
        return f"dict{sorted((spelled(k), spelled(v)) for k, v in value.items())}"
    if isinstance(value, (set, frozenset, list, tuple)):
        order = list if isinstance(value, (list, tuple)) else sorted
        return f"{type(value).__name__}{order(map(spelled, value))}"
    return repr(value)


def test_values_come_back_and_have_equal_bytes_exactly_if_they_are_equal():
    rng = random.Random(1)
    values = [some(rng) for _ in range(2000)]
    assert all(spelled(decode(encode(value))) == spelled(value) for value in values)
    pairs = {(spelled(value), encode(value)) for value in values}
    assert len(pairs) == len({text for text, _ in pairs}) == len({data for _, data in pairs}) > 1000


def test_the_order_of_insertion_counts_only_in_dicts_and_only_if_asked():
    one, other = set(range(0, 16, 8)), set(range(8, -8, -8))
    assert list(one) != list(other) and encode(one) == encode(other)
    assert encode({"a": 1, "b": 2}) == encode({"b": 2, "a": 1})
    assert list(decode(encode({"b": 2, "a": 1}, None, True))) == ["b", "a"]


def test_integers_and_texts_sort_as_their_bytes_do():
    for values in ([x for x in ATOMS if type(x) is int and abs(x + 0.5) < 2**62], ["b", "", "ab", "a", "é"]):
        assert sorted(values, key=encode) == sorted(values)


def test_what_is_not_plain_is_named_with_its_place():
    with pytest.raises(TypeError, match=r"self\.log\[1\]\['at'\] holds a value of type range"):
        encode({"log": [0, {"at": range(3)}]})
    loop = []
    loop.append(loop)
    with pytest.raises(ValueError, match="contain themselves"):
        encode(loop)


def test_damaged_bytes_give_an_error_or_a_value():
    rng, refused = random.Random(2), 0
    for _ in range(3000):
        data = bytearray(encode(some(rng)))
        data[rng.randrange(len(data))] = rng.randrange(48)
        try:
            encode(decode(bytes(data[: rng.choice([len(data), rng.randrange(len(data))])])))
        except (ValueError, TypeError):
            refused += 1
    assert 1000 < refused < 3000
