"""The picture of a cluster's counterexample, and the sentence above it."""

import itertools
import re

import pytest

import distlab as dl
from distlab.exercises import abd, kafka, lock_service, pn_counter, two_phase_commit


def list_texts(picture):
    return [text.get_text() for text in picture.axes.texts]


def list_marked_bars(picture):
    """Return the ranks, from the left, of the bars with a red outline."""
    bars = sorted(picture.axes.containers, key=lambda bar: bar[0].get_x())
    return [rank for rank, bar in enumerate(bars) if bar[0].get_linewidth() > 0]


def search_abd(node, **settings):
    cluster = dl.Cluster([node] * 3, workload="lin-kv", cas_fraction=0, key_count=1)
    return dl.search_schedules(cluster, strategy="swarm", budget={"steps": 200_000}, threads=1, **settings)


def test_the_missing_write_back_is_a_write_and_two_reads():
    swarm = search_abd(abd.SkipsTheWriteBack)
    picture = swarm.plot()
    assert re.fullmatch(r"c\d read \d, and afterwards c\d found no value\.", swarm.why)
    assert list_marked_bars(picture) == [0, 1, 2] and "read → no value" in list_texts(picture)
    assert any(text.startswith("registers") for text in list_texts(picture))
    assert picture.caption.startswith(swarm.why) and "(outcome unknown)" in picture.caption
    assert not picture.clashes()


def test_an_exhaustive_search_marks_only_the_two_grants():
    cluster = dl.Cluster([lock_service.ForgetsItsTokens], workload="lock")
    search = dl.search_schedules(cluster, **lock_service.SCOPE)
    assert list_marked_bars(search.plot()) == [0, 2]  # the release between them is innocent
    assert {"down", "token = 0", "token = 1"} <= set(list_texts(search.plot()))
    assert "down" not in list_texts(search.plot(states=True))


@pytest.mark.parametrize(
    ("node", "workload"),
    [(kafka.AppendsWithoutComparing, "kafka"), (two_phase_commit.AbortsWhenInDoubt, "atomic-commit")],
)
def test_both_sides_of_a_disagreement_are_cited(node, workload):
    cluster = dl.Cluster([node] * 2, workload=workload)
    swarm = dl.search_schedules(cluster, strategy="swarm", budget={"steps": 20_000}, threads=1, shrink=False)
    assert swarm.broken in ("inconsistent_offsets", "agreement") and len(set(swarm._evidence.cited)) == 2


def test_a_wrong_final_sum_needs_one_add():
    cluster = dl.Cluster([pn_counter.KeepsOneCount] * 3, workload="pn-counter", interval=0.1)
    swarm = dl.search_schedules(cluster, strategy="swarm", budget={"steps": 50_000}, threads=1)
    assert swarm.broken == "final_sum" and swarm.script.count(" sends ") == 1


def test_a_sentence_shows_that_it_cuts_a_value():
    class Inventor(dl.Node):
        def on_read(self, request):
            self.reply(request, "read_ok", value="x" + "é" * 50)

    run = dl.Cluster([Inventor], workload="lin-kv", read_fraction=1, cas_fraction=0, duration=0.1).run(seed=1)
    assert re.search(r'read "xé+\.\.\., but nobody', run.why)


def test_an_invariant_chooses_the_values():
    class Claimant(dl.Node):
        def on_start(self):
            self.heard, self.noise, self.owner = 0, 0, None
            self.send(self.peers[0], "claim")

        def on_claim(self, message):
            self.heard, self.noise, self.owner = 1, 1, "$" + message.src + "^$"

    def one_owner(nodes):
        return len({node.owner for node in nodes.values()} - {None}) < 2

    picture = dl.search_schedules(dl.Cluster([Claimant] * 2, invariants=[one_owner])).plot()
    assert not picture.clashes()
    values = {text for text in list_texts(picture) if " = " in text}
    assert values == {"owner = None", "owner = '$n0^$'", "owner = '$n1^$'"}


def test_a_long_schedule_shows_the_steps_before_the_contradiction():
    picture = search_abd(abd.WritesWithoutQuery, shrink=False).plot()
    assert len(list_marked_bars(picture)) >= 2 and picture.figure.get_figwidth() <= 13
    assert not picture.clashes()


def test_nothing_is_drawn_without_a_counterexample():
    with pytest.raises(ValueError, match="no schedule fails"):
        search_abd(abd.ABD, runs_max=1).plot()


class Guesser(dl.Node):
    """Accepts every update, answers late or never, and reads a random value."""

    def on_read(self, request):
        self.answer(request, "read_ok", value=self.random.choice([None, 0, 1, 2, 3, 4]))

    def on_write(self, request):
        self.answer(request, request.type + "_ok")

    on_cas = on_write

    def answer(self, request, kind, **fields):
        if self.random.random() < 0.8:
            self.reply(request, kind, **fields)


def has_order(operations):
    """Try every order of the completed operations and of any others, which may or may not have happened."""
    certain = [op for op in operations if op.outcome == "ok"]
    open_updates = [op for op in operations if op.outcome == "info" and op.f != "read"]
    for count in range(len(open_updates) + 1):
        for chosen in itertools.combinations(open_updates, count):
            for order in itertools.permutations([*certain, *chosen]):
                pairs = itertools.combinations(order, 2)
                is_late = any(late.outcome == "ok" and late.ret < early.call for early, late in pairs)
                if not is_late and is_legal(order):
                    return True
    return False


def is_legal(order):
    value = None
    for op in order:
        if (op.f == "read" and op.result != value) or (op.f == "cas" and op.argument[0] != value):
            return False
        if op.f != "read":
            value = op.argument[1] if op.f == "cas" else op.argument
    return True


def test_the_cited_operations_contradict_each_other():
    stale_count = 0
    settings = {"key_count": 1, "clients": 3, "client_pace": 500, "duration": 0.03, "read_fraction": 0.3}
    cluster = dl.Cluster([Guesser], workload="lin-kv", cas_fraction=0.1, heal_time=0, **settings)
    for seed in range(60):
        run = cluster.run(seed=seed)
        if "afterwards" in run.why:
            stale_count += 1
            times = {round(time * 1e9) for _, _, time in run._cited}
            assert not has_order([op for op in run.history if op.call in times]), run.why
    assert stale_count >= 10
