"""What a node's messages weigh and cost: `work` and `message_size`, against queues worked out by hand."""

import math

import pytest

import distlab as dl


class Pair(dl.Node):
    """n0 sends three jobs at time 0, and notes when each message from n1 arrives, in ms."""

    def on_start(self):
        self.arrivals = []
        if self.id == "n0":
            for number in range(3):
                self.send("n1", "job", number=number)

    def on_job(self, message):
        self.reply(message, "done")

    def on_done(self, message):
        self.arrivals.append(round(self.now * 1000, 3))


class Works(Pair):
    def on_job(self, message):
        self.work("2ms")
        self.reply(message, "done")


def run_pair(kind, **settings):
    return dl.Cluster([kind] * 2, delay="1ms", duration=1, heal_time=0, **settings).run()


def arrivals(kind, **settings):
    return run_pair(kind, **settings).nodes["n0"]["arrivals"]


def test_jobs_queue_behind_work():
    assert arrivals(Pair) == [2, 2, 2]
    assert arrivals(Works) == [4, 6, 8]


def test_work_adds_to_processing():
    assert arrivals(Works, processing="0.5ms") == [5, 7.5, 10]  # n0 also takes 0.5 ms for each reply


def test_only_what_follows_work_waits_for_it_and_for_the_disk():
    class Stages(Pair):
        def on_job(self, message):
            if message["number"] == 0:
                self.reply(message, "done")
                self.work(0.002)
                self.reply(message, "done")
                self.persist("arrivals")
                self.work(0)
                self.work(0.003)
                self.reply(message, "done")

    assert arrivals(Stages, fsync="10ms") == [2, 4, 17]


def test_a_slow_node_works_longer_and_no_warning_denies_it():
    slow = dl.fault("slow", node=1, at=0, lasts=1, amount=10)
    assert arrivals(Works, faults=slow) == [22, 42, 62]


def test_a_crash_loses_what_waited_for_work():
    assert arrivals(Works, faults=dl.fault("crash", node=1, at=0.004, lasts=0.0005)) == [4]


def test_a_pause_holds_what_waited_for_work():
    assert arrivals(Works, faults=dl.fault("pause", node=1, at=0.002, lasts=0.008)) == [11, 13, 15]


def test_messages_that_wait_for_work_survive_the_collection_of_bodies():
    class Floods(Pair):
        def on_job(self, message):
            self.work("100ms")
            self.reply(message, "done", padding=str(message["number"]) * 600_000)

    assert arrivals(Floods) == [102, 202, 302]


def test_poisson_jobs_wait_as_in_the_formula_of_pollaczek_and_khinchine():
    class Station(dl.Node):
        def on_start(self):
            self.total = self.count = 0
            if self.id == "n0":
                self.on_timer("arrive")

        def on_timer(self, name):
            self.send("n1", "job", sent=self.now)
            self.set_timer(name, -math.log(1 - self.random.random()) / 500)

        def on_job(self, message):
            self.total += self.now - message["sent"]
            self.count += 1
            self.work("1ms")

    station = dl.Cluster([Station] * 2, delay=0, duration=60, heal_time=0).run().nodes["n1"]
    load, service = 0.5, 0.001
    assert station["total"] / station["count"] == pytest.approx(load * service / (2 * (1 - load)), rel=0.08)


class Heavy(Pair):
    def message_size(self, body):
        return 10_000 if body["type"] == "job" else None


def test_a_size_counts_for_bytes_and_bandwidth():
    reply = 64 + len('{"type":"done"}')
    assert run_pair(Pair).bytes == 3 * (64 + len('{"number":0,"type":"job"}') + reply)
    assert run_pair(Heavy).bytes == 3 * (10_000 + reply)
    assert arrivals(Heavy, bandwidth=1e6) == pytest.approx([12 + 10 * k + reply / 1000 for k in range(3)])


def test_a_subclass_can_build_on_the_size_of_its_base():
    class Heavier(Heavy):
        def message_size(self, body):
            return 2 * (super().message_size(body) or 0)

    assert run_pair(Heavier).bytes == 60_000


def test_a_search_ignores_work_and_sizes():
    class Costly(Works, Heavy):
        pass

    costly, plain = (dl.search_schedules(dl.Cluster([kind] * 2)) for kind in (Costly, Pair))
    assert costly.holds
    assert costly.states == plain.states


def test_classes_keep_their_own_members_of_these_names():
    class Attributes(Pair):
        message_size = 100

        def on_job(self, message):
            self.work = [*vars(self).get("work", []), message["number"]]
            self.reply(message, "done")

    class Methods(Pair):
        def work(self, message):
            self.reply(message, "done")

        def on_job(self, message):
            self.work(message)

    plain, attributes = run_pair(Pair), run_pair(Attributes)
    assert attributes.nodes["n1"]["work"] == [0, 1, 2]
    methods = run_pair(Methods)
    assert plain.bytes == attributes.bytes == methods.bytes
    assert plain.fingerprint == attributes.fingerprint == methods.fingerprint


def test_message_size_counts_although_a_handler_calls_it():
    class Sized(Pair):
        def message_size(self, body):
            return 1000

    class Asking(Sized):
        def on_job(self, message):
            assert self.message_size(message.body) == 1000
            super().on_job(message)

    assert run_pair(Asking).bytes == run_pair(Sized).bytes > run_pair(Pair).bytes


@pytest.mark.parametrize("wrong", [-1, float("nan"), float("inf"), [1]])
def test_a_wrong_time_or_size_is_an_error_of_the_node(wrong):
    class WrongTime(Pair):
        def on_job(self, message):
            self.work(wrong)

    class WrongSize(Pair):
        def message_size(self, body):
            return wrong

    with pytest.raises(dl.NodeError, match="the time of work"):
        run_pair(WrongTime)
    with pytest.raises(dl.NodeError, match="the result of message_size"):
        run_pair(WrongSize)
