"""A user's specification passes only if it can refuse, and its witness begins at a known state."""

import itertools
import random

import pytest

import distlab as dl


def in_turn(*operations):
    """Events of operations (process, f, argument, result), one after another."""
    return [e for p, f, given, got in operations for e in ((p, "invoke", f, given), (p, "ok", f, got))]


def register(answer):
    """A register whose `step` returns answer(is the operation possible, the next state)."""

    class Register:
        def init(self):
            return 0

        def step(self, state, op):
            return answer(True, op.argument) if op.f == "write" else answer(op.result == state, state)

    return Register


class Lock:
    """A reentrant lock. No operation leads to the same state from every state."""

    def init(self):
        return ("nobody", 0)

    def step(self, state, op):
        owner, depth = state
        if op.f == "lock":
            return (op.argument, depth + 1) if owner in ("nobody", op.argument) else None
        return (owner if depth > 1 else "nobody", depth - 1) if owner == op.argument else None


@pytest.mark.parametrize("check", [dl.check_linearizable, dl.check_sequential])
def test_a_specification_that_refuses_nothing_gets_no_pass(check):
    stale = in_turn((0, "write", 1, 1), (0, "write", 2, 2), (0, "read", None, 1))
    for answer in (lambda ok, state: (ok, state), lambda ok, state: frozenset([state] if ok else [])):
        verdict = check(stale, register(answer))
        assert verdict.valid is None and "must return None for an impossible" in verdict.explain()
        with pytest.raises(ValueError, match="step never returned None"):
            bool(verdict)
    documented = register(lambda ok, state: state if ok else None)
    one_read = in_turn(*((0, "write", k, k) for k in range(60)), (1, "read", None, 59))
    assert check(one_read, documented).valid is True
    assert check(in_turn((0, "lock", 0, 0), (0, "unlock", 0, 0)), Lock).valid is True  # a pair is a state


def test_a_witness_begins_where_only_one_state_is_possible():
    rounds = [
        (k % 5, f, k % 5, k % 5) for k in range(9) for f in ("lock", "unlock") for _ in range(1 + k % 7)
    ]
    verdict = dl.check_linearizable(in_turn(*rounds, (0, "lock", 0, 0), (1, "lock", 1, 1)), Lock)
    assert [(op.f, op.argument) for op in verdict.witness] == [("lock", 0), ("lock", 1)]
    assert "leave only one state: ('nobody', 0)." in verdict.explain()


class Digits:
    """Appends digits modulo 5, so concurrent appends leave several states. A read tells the parity."""

    def init(self):
        return 0

    def step(self, state, op):
        if op.f == "append":
            return (2 * state + op.argument) % 5
        return state if op.result == state % 2 else None


def after_any_order(states, ops):
    ends = set()
    for state, order in itertools.product(states, itertools.permutations(ops)):
        for op in order:
            state = None if state is None else Digits().step(state, op)
        ends.add(state)
    return ends - {None}


@pytest.mark.tier(1)
def test_the_state_before_a_witness_is_the_only_one_that_brute_force_finds():
    shortened = 0
    for seed in range(60):
        rng, state, events = random.Random(seed), 0, []
        for turn in range(12):  # two concurrent appends, and mostly a read; the last read is wrong
            digits = [rng.randrange(5), rng.randrange(5)] if rng.random() < 0.3 else [turn % 5] * 2
            events += [(p, kind, "append", digits[p]) for kind in ("invoke", "ok") for p in (0, 1)]
            for digit in digits:
                state = (2 * state + digit) % 5
            if turn == 11 or rng.random() < 0.6:
                events += in_turn((2, "read", None, state % 2 if turn < 11 else 7))
        verdict = dl.check_linearizable(events, Digits)
        if "start" not in verdict.details or verdict.details["excerpt"]:
            continue
        shortened += 1
        earlier = [op for op in verdict.window if op.call < verdict.witness[0].call]
        states = {0}
        while earlier:
            count = 2 if earlier[0].f == "append" else 1
            states, earlier = after_any_order(states, earlier[:count]), earlier[count:]
        assert states == {int(verdict.details["start"])}
    assert shortened >= 10
