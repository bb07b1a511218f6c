"""Scripts of transactions, step by step, on ``transactions.engine`` and on a SQL database.

The outcome of a script is a short text such as ``1c 2c:a11,b22 3d w2``: how each transaction ended, which
writes it read if it committed (a11: row a, as the first write of transaction 1 left it), and how many
transactions had to wait. A script is equal if the two texts are.
"""

from __future__ import annotations

import itertools
import random
import re
import time
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import ExitStack, closing
from typing import NamedTuple

import distlab as dl
from real.lab import side_by_side
from real.sql_database import Database, query

PATIENCE = 40  # seconds
PAUSE = 0.01  # between two waits, so that the database sees them in their order
ENDS = {
    "committed": "c",
    "rolled_back": "a",
    "deadlock": "d",
    "lock_timeout": "t",
    "write_conflict": "w",
    "validation": "v",
}

# The shortest scripts that tell the products apart.
SHORT = (
    "u1[a..c] u2[a..c] w1[a] w2[b] c1 c2",
    "w1[a] u2[a..c] c1 c2",
    "w1[a] w2[b] c2 r1[b] c1",
    "w1[a] w2[a] c1 c2",
    "w1[a] w2[b] w2[a] w1[b] c1 c2",
    "w1[a] w1[c] w2[b] w2[a] w1[b] c1 c2",
    "w1[a] c1 w2[a] w2[c] u3[a..c] c2 c3",
    "r3[a..f] c3 u1[a..b] w2[e] c1 c2",
    "w4[d] c4 r3[a..f] c3 u1[a..b] w2[e] c1 c2",
    "u1[a..b] w2[c] c1 c2",
    "r1[a] w2[a] w1[a] c1 c2",
    "r2[b] w1[a] w2[a] c1 c2",
    "r1[a] r2[b] w1[a] w2[b] c1 c2",
    "r1[a] r1[b] r1[c] r2[d] r2[e] r2[f] w1[a] w2[d] c1 c2",
    "r1[a..b] r2[x..y] w1[a] w2[x] c1 c2",
)


class Step(NamedTuple):
    verb: str
    transaction: int
    first: str
    last: str  # of a range; empty for one row


def steps_of(script: str) -> list[Step]:
    found = re.findall(r"([rwuca])(\d)(?:\[(\w)(?:\.\.(\w))?\])?", script)
    return [Step(verb, int(k), first, last) for verb, k, first, last in found]


def _shuffled(rng: random.Random, programs: list[list[str]]) -> str:
    turns = [program for program in programs for _ in program]
    rng.shuffle(turns)
    return " ".join(program.pop(0) for program in turns)


def random_scripts(count: int, seed: int, ranges: bool) -> list[str]:
    """Two or three transactions of up to three statements on three rows, in a random order."""
    rng = random.Random(seed)
    reads = ["r{}[a..c]", "r{}[a..c]", "u{}[a..c]"] if ranges else ["r{}[{}]"] * 5 + ["u{}[{}]"]

    def program(k: int) -> list[str]:
        return [
            rng.choice(reads if rng.random() < 0.55 else ["w{}[{}]"]).format(k, rng.choice("abc"))
            for _ in range(rng.randint(1, 3))
        ] + [f"c{k}"]

    return [_shuffled(rng, [program(k) for k in range(1, rng.randint(2, 3) + 1)]) for _ in range(count)]


def mixed_scripts(count: int, seed: int, transactions: int = 3, statements: int = 4) -> list[str]:
    """Transactions of up to this many statements, with single rows, ranges of any length, and rollbacks."""
    rng, rows = random.Random(seed), "abcdefghijklmnopqrstuvwxyz"[: statements + 1]

    def statement(k: int) -> str:
        verb = rng.choice("rrruuwwww")
        if verb != "w" and rng.random() < 0.35:
            return "{}{}[{}..{}]".format(verb, k, *sorted(rng.sample(rows, 2)))
        return f"{verb}{k}[{rng.choice(rows)}]"

    def program(k: int) -> list[str]:
        return [*(statement(k) for _ in range(rng.randint(1, statements))), f"{rng.choice('ccccccca')}{k}"]

    return [_shuffled(rng, [program(k) for k in range(1, transactions + 1)]) for _ in range(count)]


def _outcome(ends: Mapping[int, str], reads: Mapping[int, Sequence[str]], waiters: int) -> str:
    told = [
        f"{k}{ENDS[end]}" + (":" + ",".join(reads[k]) if end == "committed" and reads.get(k) else "")
        for k, end in sorted(ends.items())
    ]
    return " ".join([*told, f"w{waiters}"])


def simulate(preset: dl.Preset, script: str) -> str:
    """Return the outcome of a script in the model."""
    keep = ["history", "attempts", "interleavings"]
    run = dl.run(preset, script=script, interleave="written", keep=keep)
    choices = {c["name"]: c.get("choices") for t in keep[:2] for c in run.model.outputs[t]["columns"]}
    writes, written, seen = Counter[int](), {}, {}
    for k, step, f, key, value in run.tables["history"][["process", "step", "f", "key", "value"]].tolist():
        if choices["f"][f] == "append":
            writes[k] += 1
            written[value] = f"{k}{writes[k]}"
        elif choices["f"][f] == "r" and k and value:
            seen[k, step] = key.decode() if isinstance(key, bytes) else key, value
    reads = defaultdict(list)
    for (k, _), (key, value) in seen.items():
        reads[k].append(key + written[value])
    ends = {k: choices["outcome"][end] for k, end in run.tables["attempts"][["process", "outcome"]].tolist()}
    return _outcome(ends, reads, int(run.tables["interleavings"]["waits"][0]))


class Player:
    """Plays scripts on a database, one statement at a time.

    After each statement it waits until every session is idle or waits for a lock. The steps of a transaction
    that waits are held back, and follow in the order of the script.
    """

    SCRIPTS_PER_TABLE = 6  # all versions of their rows fit into one page
    _tables = itertools.count()

    def __init__(self, stack: ExitStack, db: Database, level: str, sessions: int) -> None:
        self.db, self.admin = db, stack.enter_context(closing(db.connect()))
        self.threads = stack.enter_context(ThreadPoolExecutor(sessions))
        self.sessions = {k: stack.enter_context(closing(db.connect(level))) for k in range(1, sessions + 1)}
        self.numbers = {k: db.number(session) for k, session in self.sessions.items()}
        self.played = 0

    def _key(self, row: str) -> int:
        """Each script has keys of its own above the earlier ones, as deleted rows would still be locked."""
        return self.played * 100 + ord(row) - ord("a")

    def _prepare(self, steps: Sequence[Step]) -> None:
        if self.played % self.SCRIPTS_PER_TABLE == 0:
            self.table = f"script{next(self._tables)}"
            query(self.admin, f"create table {self.table} (k int primary key, v int)")
        self.played += 1
        self.absent = {chr(c) for s in steps if s.last for c in range(ord(s.first), ord(s.last) + 1)}
        present = sorted({s.first for s in steps if s.first} - self.absent)
        if present:
            rows = ", ".join(f"({self._key(row)}, 0)" for row in present)
            query(self.admin, f"insert into {self.table} values {rows}")
        self.begun, self.waited, self.writes = set[int](), set[int](), Counter[int]()
        self.ends: dict[int, str] = {}
        self.reads: dict[int, list[str]] = defaultdict(list)
        self.busy: dict[int, Future[None]] = {}
        self.raced = False

    def _sql(self, step: Step) -> str:
        verb, k, first, last = step
        if verb in "ca":
            return "commit" if verb == "c" else "rollback"
        key = self._key(first)
        if verb == "w":
            self.writes[k] += 1
            value = 10 * k + self.writes[k]
            if first in self.absent:
                return f"insert into {self.table} values ({key}, {value}) {self.db.upsert} v = {value}"
            return f"update {self.table} set v = {value} where k = {key}"
        where = f"k between {key} and {self._key(last)} order by k" if last else f"k = {key}"
        return f"select k, v from {self.table} {self.db.by_key} where {where} {'for update' * (verb == 'u')}"

    def _execute(self, step: Step) -> None:
        k, session = step.transaction, self.sessions[step.transaction]
        try:
            if k not in self.begun:
                self.begun.add(k)
                query(session, "begin")
            rows = query(session, self._sql(step))
            self.reads[k] += [f"{chr(ord('a') + key % 100)}{value}" for key, value in rows if value]
            if step.verb in "ca":
                self.ends[k] = "committed" if step.verb == "c" else "rolled_back"
        except Exception as error:
            if (reason := self.db.abort_reason(error)) is None:
                raise
            query(session, "rollback")
            self.ends[k] = reason

    def _settle(self, pause: float) -> None:
        """Wait until each statement has ended or waits for a lock. A new wait must last for `pause`."""
        before, confirmed = set(self.busy), False
        deadline = time.monotonic() + PATIENCE
        while True:
            if time.monotonic() > deadline:
                raise TimeoutError(f"a statement has neither ended nor waited for a lock for {PATIENCE} s")
            wait(self.busy.values(), timeout=0.002)
            for k in [k for k, statement in self.busy.items() if statement.done()]:
                self.busy.pop(k).result()
            if self.busy and not {self.numbers[k] for k in self.busy} <= self.db.waiting(self.admin):
                confirmed = False
            elif confirmed or (len(self.busy) < 2 and self.busy.keys() <= self.waited):
                break
            else:
                time.sleep(pause)
                confirmed = True
        self.raced |= len(before) > 2 or len(self.busy) > 1
        self.waited |= set(self.busy)

    def play_once(self, script: str, pause: float) -> str:
        left = steps_of(script)
        self._prepare(left)
        while left := [step for step in left if step.transaction not in self.ends]:
            step = next((step for step in left if step.transaction not in self.busy), None)
            if step is None:
                if not wait(self.busy.values(), timeout=PATIENCE, return_when="FIRST_COMPLETED").done:
                    raise TimeoutError(f"no transaction goes on in {script}")
            else:
                left.remove(step)
                self.busy[step.transaction] = self.threads.submit(self._execute, step)
            self._settle(pause)
        return _outcome(self.ends, self.reads, len(self.waited))

    def play(self, script: str) -> str:
        """Return the outcome of a script. If several sessions waited at once, they may have raced when they
        woke up, or their timers may have: it is then the first outcome that comes twice."""
        seen = Counter([outcome := self.play_once(script, PAUSE)])
        while self.raced and seen[outcome] < 2:
            outcome = self.play_once(script, PAUSE * (1 + seen.total()))
            seen[outcome] += 1
        return outcome


def play(db: Database, level: str, scripts: Sequence[str], players: int = 4) -> list[str]:
    """Return the outcomes of the scripts on the database."""
    sessions = max(step.transaction for script in scripts for step in steps_of(script))
    left, outcomes = iter(list(enumerate(scripts))), [""] * len(scripts)

    def work() -> None:
        with ExitStack() as stack:
            player = Player(stack, db, level, sessions)
            for n, script in left:
                outcomes[n] = player.play(script)

    side_by_side([work] * players)
    return outcomes
