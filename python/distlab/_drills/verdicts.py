"""Judges each move of a finished drill and gives the reason. Also explains why a diagnosis is wrong.

A verdict is decided by replaying the incident with and without the move. The runbook's `Mechanism` only
supplies the wording.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import cached_property
from typing import NamedTuple

from distlab._base import units
from distlab._base.codes import with_verdict
from distlab._base.word_lists import join_words
from distlab._drills.credit import Credit
from distlab._drills.incident import Incident, Play, playbooks
from distlab._drills.playbook_values import Grades, Move, clock, span
from distlab._drills.remedies import Case
from distlab._drills.replays import Change, Moves, Replays, least_change, shifted, without
from distlab._drills.runbooks.parts import Clause, Mechanism, Pointer, Why
from distlab._drills.scene import Scene

HEADLINES = {
    "helped": "helped",
    "costly": "helped, but lost data",
    "eased": "only eased the symptoms",
    "incomplete": "was only part of the remedy",
    "misplaced": "was the right move at the wrong place",
    "late": "came too late",
    "undone": "was undone",
    "reversal": "undid the effect of an earlier move",
    "redundant": "was not needed",
    "failed": "did not help",
    "harmful": "made it worse",
    "probe": "only looked",
}
Finding = tuple[str, list[str]]  # a verdict, and the clauses of its reason


@with_verdict
class Verdict(NamedTuple):
    """What a move did. `harmed` and `lost` are the grades with the move minus those without it."""

    move: Move
    verdict: str
    reason: str
    harmed: float
    lost: float

    @property
    def headline(self) -> str:
        """The verdict as a phrase to follow the move's name, such as "came too late"."""
        return HEADLINES[self.verdict]

    @property
    def good(self) -> bool:
        """Whether the move helped without losing data."""
        return self.verdict == "helped"

    def __str__(self) -> str:
        return f"{self.move} {self.headline}. {self.reason}"


def _rounded(value: float) -> str:
    return units.number(round(abs(value)))


def _compare_harm(with_move: Grades, without_move: Grades) -> str:
    if with_move.harmed == without_move.harmed:
        return f"{_rounded(with_move.harmed)} with or without it"
    return f"{_rounded(with_move.harmed)} with it, {_rounded(without_move.harmed)} without it"


def _sentences(clauses: Iterable[str], names: Iterable[str]) -> str:
    """Join clauses as sentences. A clause that begins with one of the place `names` is not capitalised."""
    place_names = set(names)
    return " ".join(
        f"{clause if clause.split()[0] in place_names else clause[0].upper() + clause[1:]}."
        for clause in clauses
        if clause
    )


def _default_mechanism(case: Case) -> Mechanism:
    """Build the explanations from the playbook's descriptions, for a runbook that has no `mechanism`."""
    cause = case.briefing.causes[case.truth.cause]
    keeps = f"the cause was `{cause.name}` (“{cause.doc.rstrip('.')}”)"
    changes = {a.name: f"the order was “{a.doc.rstrip('.')}”" for a in case.briefing.actions.values()}
    return Mechanism({cause.name: Why(keeps, "", "", lambda _: "")}, changes)


class MoveAnalysis:
    """Judges one move.

    Each method that returns a Finding tests one possible verdict, and returns None if it does not apply.
    """

    def __init__(self, replays: Replays, played: Moves, move: Move) -> None:
        self.replays, self.played, self.move = replays, played, move
        self.briefing, self.step = replays.briefing, (move.action, move.target)
        self.moves = tuple(m for m in played if m == move or not self.briefing.actions[m.action].probe)
        k = self.moves.index(move)
        self.earlier, self.so_far, self.later = self.moves[:k], self.moves[: k + 1], self.moves[k + 1 :]
        self.words = replays.case.runbook.mechanism or _default_mechanism(replays.case)
        self.change, self.credit = replays.change(self.moves, move), Credit(replays, played)

    def verdict(self) -> Verdict:
        """Return the first verdict, in order of precedence, that the replays support."""
        tests = (self._probe, self._after_the_end, self._undone, self._lost_data, self._harmful,
                 self._incomplete, self._blocked, self._late, self._reversal, self._helped,
                 self._redundant)  # fmt: skip
        name, clauses = next((finding for test in tests if (finding := test())), None) or self._failed()
        reason = _sentences(clauses, self.briefing.places)
        return Verdict(self.move, name, reason, self.change.harmed, self.change.lost)

    # measurements

    @cached_property
    def _scene(self) -> Scene:
        return self.replays.scene(self.so_far)

    @cached_property
    def _compared_moves(self) -> Moves:
        """The moves against which this move's effect is measured.

        Normally these are all moves. If other moves hide this move's effect by doing the same thing, only the
        decisive moves are used.
        """
        is_effect_hidden = not self.change.sign and not self.replays.decides(self.moves, self.move)
        return self.credit.decisive if is_effect_hidden and self.move in self.credit.decisive else self.moves

    @cached_property
    def _effect(self) -> Change:
        return self.replays.change(self._compared_moves, self.move)

    @cached_property
    def _immediate_effect(self) -> Change:
        """The effect of the move if no later moves are made."""
        return self.replays.change(self.so_far, self.move)

    @cached_property
    def _remedies(self) -> list[list[tuple[str, str]]]:
        return self.replays.remedies()

    @property
    def _in_remedy(self) -> bool:
        return any(self.step in plan for plan in self._remedies)

    @property
    def _helps(self) -> bool:
        """Whether the move spares users, ends the outage or saves data, even if a later move does so too."""
        replays, effect = self.replays, self._effect
        if effect.sign:
            return effect.sign < 0
        saves_data = self.briefing.actions[self.move.action].unsafe and effect.lost < 0
        is_needed_to_end = (
            replays.ends(self._compared_moves)
            and not replays(without(self._compared_moves, self.move)).mitigated
        )
        ends_outage_first = (
            self._immediate_effect.sign < 0 and replays.ends(self.so_far) and not self._settled
        )
        works_as_remedy = is_needed_to_end and effect.harmed < 0 and self._in_remedy
        return (
            saves_data
            or ends_outage_first
            or works_as_remedy
            or replays.decides(self._compared_moves, self.move)
        )

    def _ending(self, subset: Moves) -> Moves:
        """Return `subset` if it ends the outage.

        Otherwise add the moves that undid its moves (except the move being judged), and return the result if
        that ends the outage, or () if not.
        """
        with_reversals = without(self.credit.with_reversals(subset), self.move)
        return next((moves for moves in (subset, with_reversals) if self.replays.ends(moves)), ())

    @cached_property
    def _settled(self) -> Moves:
        """The earlier move that already settled the outage, followed by any undoing moves that it needed.

        Empty if the earlier moves do not end the outage.
        """
        k = len(self.earlier)
        while k and self._ending(self.earlier[:k]):
            k -= 1
        return self._ending(self.earlier[: k + 1])[k:] if k < len(self.earlier) else ()

    def _sufficient_moves(self) -> Moves:
        """Return the moves that settled the outage, together with the earlier moves that they needed."""
        if self.replays.ends(self._settled):
            return self._settled
        before = self.earlier[: self.earlier.index(self._settled[0])]
        needed_moves = (*before, *self._settled)
        for other in reversed(before):
            if self.replays.ends(without(needed_moves, other)):
                needed_moves = without(needed_moves, other)
        return needed_moves

    def _find_blocking_move(self, moves: Moves) -> Move | None:
        """Return the latest earlier move whose removal from `moves` lets the outage end, or None.

        To save replays, only moves that have a measurable effect themselves are tried.
        """
        for k, other in reversed(list(enumerate(self.earlier, 1))):
            has_effect = any(
                self.replays.change(subset, other).sign for subset in (self.moves, self.earlier[:k])
            )
            if has_effect and self.replays.ends(without(moves, other)):
                return other
        return None

    # clauses of the reason

    def _name(self, move: Move) -> str:
        return f"move {self.played.index(move) + 1} (`{move}`)"

    def _names(self, moves: Moves) -> str:
        return join_words(map(self._name, moves))

    def _say(self, clause: Clause | None) -> str:
        """Evaluate a runbook's clause, and fill in the move's target and the place of the cause."""
        text = clause(self._scene) if callable(clause) else clause or ""
        return text.format(target=self.move.target, place=self.replays.truth.place)

    def _action_clause(self) -> str:
        """Return the runbook's clause on what the move's action changes."""
        return self._say(self.words.changes[self.move.action])

    def _end(self, moves: Moves) -> str:
        return clock(self.briefing.paged + self.replays(moves).time_to_mitigate)

    def _gain(self) -> str:
        if self._settled or not self.replays.ends(self.so_far):
            return self._action_clause()
        same_end_time = self.replays(self.moves).mitigated and self._end(self.moves) == self._end(self.so_far)
        ended = (
            "the outage ended" if same_end_time else "without the later moves, the outage would have ended"
        )
        return f"{self._action_clause()}; {ended} at {self._end(self.so_far)}"

    def _tally(self) -> str:
        """Return a clause that compares the users harmed with and without the move."""
        with_move, without_move = self.replays(self.moves), self.replays(without(self.moves, self.move))
        tally = f"users harmed: {_compare_harm(with_move, without_move)}"
        if self._compared_moves != self.moves and (self._effect.sign or self._helps):
            alone = _compare_harm(
                self.replays(self._compared_moves), self.replays(without(self._compared_moves, self.move))
            )
            others = self._names(without(self.moves, *self._compared_moves))
            return f"{tally}. Other moves hide its effect; leaving out {others}: {alone}"
        if with_move.harmed == without_move.harmed or self.change.sign or self._helps:
            return tally
        small = abs(self.change.harmed) <= least_change(without_move)
        return f"{tally}, {'too small a difference to count' if small else 'which depends on chance'}"

    def _as_remedy(self) -> str:
        """Return a clause on how this move, with only the moves that it needs, would have ended the outage.

        Return "" if no such set of moves ends it.
        """
        remedy = self.credit.remedy_with(self.move)
        if not remedy:
            return ""
        partners = without(remedy, self.move)
        how = f"with only {self._names(partners)} beside it" if partners else "alone"
        harmed = _rounded(self.replays(remedy).harmed)
        return f"{how}, it would have ended the outage at {self._end(remedy)}, with {harmed} users harmed"

    def _outcome_clauses(self) -> list[str]:
        """Return clauses that say why the move did not end the outage, or that it did end it."""
        if self._settled:
            sufficient = self._sufficient_moves()
            enough = f"{self._names(sufficient)} {'were' if sufficient[1:] else 'was already'} enough"
            return [f"{self._action_clause()}, but {enough} to end the outage"]
        before_move = self.replays(self.earlier)
        if before_move.mitigated and 0 < before_move.time_to_mitigate <= self.move.done - self.briefing.paged:
            return [f"{self._action_clause()}, but the outage had already ended at {self._end(self.earlier)}"]
        if self.replays.ends(self.so_far):
            return [self._gain()]
        if other := self._find_blocking_move(self.earlier):
            return [f"{self._action_clause()}, but by then only {self._name(other)} kept the outage going"]
        cause, pairs = self.replays.truth.cause, self.words.pairs
        why = self.words.causes[cause]
        special = self._say(pairs.get((self.move.action, cause), pairs.get((self.move.action, ""))))
        return [special or f"{self._action_clause()}, but {self._say(why.keeps)}", self._evidence(why)]

    def _evidence(self, why: Why) -> str:
        if not why.signal:
            return ""
        place = why.at.find(self._scene.seen) if isinstance(why.at, Pointer) else self._say(why.at)
        signal_and_place = (
            (why.signal, place) if self._scene.before(why.signal) else (next(iter(self.briefing.signals)), "")
        )
        course = self._scene.course(*signal_and_place)
        later_moves_interfere = (
            course
            and self.later
            and course != self.replays.scene(self.so_far, self.later).course(*signal_and_place)
        )
        return f"without the later moves, {course}" if later_moves_interfere else course

    def _better_place_clause(self) -> str:
        """Say how many users the same action would have spared at the remedy's target, or return ""."""
        targets = [target for plan in self._remedies for action, target in plan if action == self.move.action]
        steps_taken = {move[1:3] for move in self.so_far}
        for target in dict.fromkeys(targets):
            other = self.move._replace(target=target)
            if (
                other[1:3] not in steps_taken
                and (change := self.replays.change((*self.earlier, other), other)).sign < 0
            ):
                return (
                    f"at {target}, the same move would have cut the users harmed by {_rounded(change.harmed)}"
                )
        return ""

    # candidate verdicts

    def _probe(self) -> Finding | None:
        if not self.briefing.actions[self.move.action].probe:
            return None
        takes = self.move.done - self.move.time
        clause = f"a probe changes nothing, and this one took {span(takes)}"
        sooner = self.replays((*self.earlier, *(shifted(move, -takes) for move in self.later)))
        cost = self.replays(self.moves).harmed - sooner.harmed
        if cost >= 1:
            clause += f"; the same moves that much sooner would have cut the users harmed by {_rounded(cost)}"
        return "probe", [clause]

    def _after_the_end(self) -> Finding | None:
        if self.move.done < self.briefing.duration:
            return None
        takes, end = span(self.move.done - self.move.time), clock(self.briefing.duration)
        return "late", [f"it takes {takes}, so it had not taken effect when the drill ended at {end}"]

    def _undone(self) -> Finding | None:
        for other in self.later:
            reverses = (self.words.undoes.get(other.action), other.target) == self.step
            in_vain = not self.change.sign and not self.replays(self.moves).mitigated
            if reverses or in_vain:
                rest = without(self.moves, other)
                if (
                    self.replays.change(self.moves, other).sign
                    > 0
                    > self.replays.change(rest, self.move).sign
                ):
                    harmed_without, harmed_with = (
                        _rounded(self.replays(rest).harmed),
                        _rounded(self.replays(self.moves).harmed),
                    )
                    name = self._name(other)
                    until = f"which worked until {name} took effect at {clock(other.done)}"
                    cancelled = f"which would have spared users, but {name} cancelled that gain"
                    return "undone", [
                        f"{self._action_clause()}, {until if reverses else cancelled}",
                        f"users harmed: {harmed_with} with that move, {harmed_without} without it",
                        self._loss(self.change.lost) if self._loses else "",
                    ]
        return None

    @property
    def _loses(self) -> bool:
        """Whether the move loses data.

        Only unsafe actions are blamed, even if a safe one adds to the loss.
        """
        unsafe = self.briefing.actions[self.move.action].unsafe
        return unsafe and self.change.lost > 0 and self.replays(self.so_far).lost > 0

    def _loss(self, lost: float) -> str:
        how = self._say(self.words.loses.get(self.move.action))
        return (
            f"{how}{'. T' if how else 't'}hat lost {_rounded(lost)} of the {self.replays.case.runbook.data}"
        )

    def _lost_data(self) -> Finding | None:
        """Return a finding if the move loses data.

        This includes data that a later move would have lost anyway, and data that the runbook's remedy would
        have saved.
        """
        total = self.replays(self.moves).lost
        if not self.briefing.actions[self.move.action].unsafe or not total:
            return None
        permanent_loss = self._immediate_effect.lost if total >= self.replays(self.so_far).lost else 0
        lost = self.change.lost if self._loses else permanent_loss
        steps_taken = {move[1:3] for move in self.earlier}
        steps = [step for step in self._remedies[0] if step not in steps_taken]
        remedy = self.replays((*self.earlier, *self.replays.case.in_a_row(steps, self.move.time)))
        avoidable = min(total, self.replays(self.so_far).lost) - remedy.lost
        safer = remedy.mitigated and avoidable > 0 and self.step not in steps
        if lost <= 0 and safer and self._helps and self.replays.ends(self.so_far) and not self._settled:
            lost = avoidable + remedy.lost
        if lost <= 0:
            return None
        plan = ", then ".join(f"`{' '.join(step).strip()}`" for step in steps) or "making no move"
        instead = f"with {plan} instead, the loss would have been {_rounded(remedy.lost)}" if safer else ""
        if self._helps and not self._settled:
            effect = [self._gain()] if self.replays(self.moves).mitigated else self._outcome_clauses()
            return "costly", [*effect, self._loss(lost), instead, self._tally(), self._completion()]
        return "harmful", [*self._outcome_clauses(), self._side_effect(), self._loss(lost), self._tally()]

    def _side_effect(self) -> str:
        return self._say(self.words.harms.get(self.move.action)) if self._effect.sign > 0 else ""

    def _harmful(self) -> Finding | None:
        if self._effect.sign <= 0:
            return None
        place = "" if self._settled else self._better_place_clause()
        return "harmful", [*self._outcome_clauses(), self._side_effect(), self._tally(), place]

    def _completion(self) -> str:
        """Return a clause naming the missing steps of a remedy that, with this move, would end the outage."""
        if self.replays(self.moves).mitigated or self.replays(self.so_far).mitigated:
            return ""
        steps_taken = {move[1:3] for move in self.moves}
        for plan in self._remedies:
            missing = [step for step in plan if step not in steps_taken]
            for count in range(1, len(missing) + 1) if self.step in plan else ():
                full_plan = (*self.so_far, *self.replays.case.in_a_row(missing[:count], self.move.done))
                if self.replays.ends(full_plan) and self.replays.change(full_plan, self.move).sign < 0:
                    rest = " and ".join(f"`{move}`" for move in full_plan[-count:])
                    return f"followed by {rest}, it would have ended the outage at {self._end(full_plan)}"
        return ""

    def _incomplete(self) -> Finding | None:
        rest = self._completion()
        return ("incomplete", [*self._outcome_clauses(), self._tally(), rest]) if rest else None

    def _blocked(self) -> Finding | None:
        """Return a finding if the move is part of the remedy, but an earlier move kept it from working."""
        if not self._in_remedy or self.replays(self.moves).mitigated or self.replays(self.so_far).mitigated:
            return None
        other = self._find_blocking_move(self.so_far)
        if not other or self.replays(without(self.earlier, other)).mitigated:
            return None
        return "incomplete", [
            f"{self._action_clause()}, but {self._name(other)} kept the outage going",
            self._tally(),
            f"without that move, it would have ended the outage at {self._end(without(self.so_far, other))}",
        ]

    def _late(self) -> Finding | None:
        if self.replays(self.moves).mitigated or self.replays((self.move,)).mitigated or self._settled:
            return None
        delay = self.move.time - self.briefing.paged
        move_at_alert = (shifted(self.move, -delay),)
        if not self.replays.ends(move_at_alert):
            return None
        end, time_left = self._end(move_at_alert), span(self.briefing.duration - self.move.done)
        return "late", [
            f"{self._action_clause()}, and at the alert that alone would have ended the outage at {end}",
            f"it came {span(delay)} later, and the system did not recover in the {time_left} that were left",
            self._tally(),
        ]

    def _repairs(self, other: Move) -> bool:
        """Return whether the move's only benefit is to repair harm done by the earlier move `other`."""
        replays, rest = self.replays, without(self._compared_moves, other)
        if replays.change(without(self._compared_moves, self.move), other).sign <= 0:
            return False
        both, neither = replays(self._compared_moves), replays(without(rest, self.move))
        gains = both.mitigated > neither.mitigated or both.harmed < neither.harmed - least_change(neither)
        return not (gains or both.lost < neither.lost or replays.change(rest, self.move).sign < 0)

    def _reversal(self) -> Finding | None:
        if not self._helps:
            return None
        for other in reversed(self.earlier):
            if self.credit.reversed_by.get(other) == self.move:
                return "reversal", [
                    f"{self._action_clause()}, which takes back {self._name(other)}",
                    self._tally(),
                ]
        for other in reversed(self.earlier):
            if other in self._compared_moves and self._repairs(other):
                repaired = f"which only repaired harm that {self._name(other)} had done"
                return "reversal", [f"{self._action_clause()}, {repaired}", self._tally()]
        return None

    def _helped(self) -> Finding | None:
        if not self._helps:
            return None
        over, others = self.replays(self.moves).mitigated, without(self.moves, self.move)
        saves = self._effect.lost < 0 and self.briefing.actions[self.move.action].unsafe
        needed = over and (
            self._in_remedy or not self.replays(without(self._compared_moves, self.move)).mitigated
        )
        alone = self.replays.ends(self.so_far)
        # Even if the other moves would have ended the outage, this one gets credit if it is part of a remedy
        # that works without them.
        remedy = self._as_remedy() if over and not alone and self.replays.ends(others) else ""
        if not (alone or needed or saves or remedy):
            return "eased", [*self._outcome_clauses(), self._tally()]
        clauses = [self._gain(), remedy, self._tally()]
        if saves:
            clauses.append(f"it saved {_rounded(self._effect.lost)} of the {self.replays.case.runbook.data}")
        if not self._settled and alone and self.replays.ends(others):
            gain = _rounded(self._immediate_effect.harmed)
            clauses.append(f"the later moves would also have ended it; without them, this one spares {gain}")
        return "helped", clauses

    def _redundant(self) -> Finding | None:
        remedy = self._as_remedy()
        also_a_remedy = remedy and f"it was a remedy too: {remedy}"
        if self._settled:
            return "redundant", [also_a_remedy, *self._outcome_clauses(), self._tally()]
        if not remedy:
            return None
        if self.replays(self.moves).mitigated:
            enough = "but the other moves were enough to end the outage"
            return "redundant", [also_a_remedy, f"{self._action_clause()}, {enough}", self._tally()]
        spoilers = without(self.moves, *self.credit.remedy_with(self.move))
        blocked = spoilers[0] in self.earlier and not self.replays.ends(self.so_far)
        verdict = "incomplete" if blocked else "undone"
        return verdict, [
            f"{self._action_clause()}, but other moves kept the outage going",
            remedy,
            self._tally(),
        ]

    def _failed(self) -> Finding:
        alone = self.replays.change((self.move,), self.move)
        for change, others in ((self._immediate_effect, "later"), (alone, "earlier")):
            if change.sign < 0:
                gain = f"alone it would have cut the users harmed by {_rounded(change.harmed)}"
                then = f"{gain}, but not beside the {others} moves"
                return "redundant", [*self._outcome_clauses(), self._tally(), then]
        place = self._better_place_clause()
        return "misplaced" if place else "failed", [*self._outcome_clauses(), self._tally(), place]


def verdicts_of(incident: Incident, play: Play) -> tuple[Verdict, ...]:
    """The verdict on each move of a play of this incident."""
    if not play.moves:
        return ()
    replays = Replays(incident)
    return tuple(MoveAnalysis(replays, play.moves, move).verdict() for move in play.moves)


def correction(case: Case, cause: str, place: str = "") -> str:
    """Explain a wrong diagnosis, by comparing the cause's sign with the telemetry and probes at the alert."""
    truth, runbook, seen = case.truth, case.runbook, case.seen
    if cause not in runbook.entries:
        owner = next(p for p in playbooks().values() if any(c["name"] == cause for c in p["causes"]))
        system = case.briefing.system.split(". ")[0]
        return f"`{cause}` belongs to the system of `{owner['name']}`. This one is different: {system}."
    entry = runbook.entries[cause]
    reading = runbook.mechanism.causes[cause].reading(seen) if runbook.mechanism else ""
    here = f"in this incident, {reading}" if reading else ""
    sign = f"`{cause}` has this sign: {entry.sign[0].lower()}{entry.sign[1:]}"
    if cause == truth.cause:
        named_place = f"not {place}" if place else "which you did not name"
        where = f"its place is {truth.place}" if truth.place else "it is in the whole system"
        clauses = [f"the cause is right, but {where}, {named_place}", here]
    elif entry.holds(seen):
        clauses = [sign, here, "so the sign is there, but this time it has another cause"]
    else:
        clauses = [sign, here or "this incident does not show it"]
    return _sentences(clauses, ())
