"""A swarm gives the same result on any number of cores, and its workers hide nothing from the user."""

import concurrent.futures
import multiprocessing
import multiprocessing.connection
import os
import threading
import warnings

import pytest
from loky.backend import resource_tracker

import distlab as dl
from distlab._nodes import swarm_runs, swarm_workers

RESTARTS = []


class Pinger(dl.Node):
    """Pings its peers, and calls `restarted` with the number of its restarts."""

    def on_start(self):
        self.restarts = 0
        self.set_timer("ping", (0.05, 0.1))

    def on_restart(self):
        self.restarts = vars(self).get("restarts", 0) + 1
        self.persist("restarts")
        self.set_timer("ping", (0.05, 0.1))
        self.restarted(self.restarts)

    def restarted(self, count):
        pass

    def on_timer(self, name):
        self.send(self.random.choice(self.peers), "ping")
        self.set_timer("ping", (0.05, 0.1))

    def on_ping(self, message):
        pass


@pytest.fixture
def fetched(monkeypatch, in_processes):
    """Start workers at once and wait for them. Return the list of the runs that came from their blocks."""
    numbers = []
    start, fetch = swarm_workers.Workers._start, swarm_workers.Workers.fetch

    def start_and_wait(workers, *arguments):
        start(workers, *arguments)
        workers._block_runs = 3
        concurrent.futures.wait(workers._probes)

    def fetch_and_note(workers, course, number):
        tally = fetch(workers, course, number)
        if tally and number not in workers._expected:
            numbers.append(number)
        return tally

    monkeypatch.setattr(swarm_workers, "PROBE_RUNS", 1)
    monkeypatch.setattr(swarm_workers.Workers, "_start", start_and_wait)
    monkeypatch.setattr(swarm_workers.Workers, "fetch", fetch_and_note)
    yield numbers
    # A process that the pool's own thread has just reaped may still be listed.
    for process in multiprocessing.active_children():
        assert multiprocessing.connection.wait([process.sentinel], 0)


def search(node_class, threads=2, **settings):
    settings = {"budget": {"steps": 30_000}, "shrink": False} | settings
    return dl.search_schedules(dl.Cluster([node_class] * 3), strategy="swarm", threads=threads, **settings)


def summarise(result):
    counts = result.runs, result.total_steps, result.undecided, result.kinds, result.sizes
    return result.verdict, counts, str(result.schedule)


def test_a_search_that_finds_nothing_counts_the_same_with_workers(fetched):
    alone = search(Pinger, threads=1, nodes=[3, 5])
    assert not fetched
    assert summarise(search(Pinger, nodes=[3, 5])) == summarise(alone)
    assert len(fetched) == alone.runs - 2  # all but the calm run and the probe


def test_a_search_releases_its_semaphores_before_it_returns(fetched, monkeypatch):
    held = set()
    monkeypatch.setattr(resource_tracker, "register", lambda name, kind: held.add(name))
    monkeypatch.setattr(resource_tracker, "unregister", lambda name, kind: held.discard(name))
    search(Pinger)
    assert fetched
    assert not held


def test_the_first_failure_is_the_same_with_workers(fetched):
    class Fragile(Pinger):
        def restarted(self, count):
            if self.random.random() < 0.002:
                raise AssertionError("unlucky")

    alone, helped = (search(Fragile, threads, budget={"steps": 300_000}) for threads in (1, 2))
    assert fetched
    assert summarise(helped) == summarise(alone)
    assert isinstance(helped.error.error, AssertionError)


def test_warnings_output_and_shared_values_of_all_runs_reach_the_user(fetched, capsys):
    class Talkative(Pinger):
        def restarted(self, count):
            RESTARTS.append(count)
            print(count)
            warnings.warn(f"restart {count}", stacklevel=1)

    def observe(threads):
        RESTARTS.clear()
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            search(Talkative, threads, runs_max=15)
        return list(RESTARTS), capsys.readouterr().out, [str(warning.message) for warning in caught]

    alone = observe(1)
    assert all(alone)
    assert observe(2) == alone


def test_the_search_goes_on_if_a_worker_dies(fetched):
    class Deadly(Pinger):
        def restarted(self, count):
            if count > 1 and multiprocessing.parent_process() is not None:
                os._exit(1)

    assert summarise(search(Deadly)) == summarise(search(Deadly, threads=1))


def test_code_that_cannot_be_sent_runs_here(fetched):
    lock = threading.Lock()

    class Locking(Pinger):
        def restarted(self, count):
            with lock:
                pass

    assert search(Locking, runs_max=5).runs == 5
    assert not fetched


def test_ctrl_c_gives_the_result_so_far(fetched, monkeypatch):
    wait_for = swarm_workers.Workers._wait_for

    def interrupt_later(workers, future):
        if fetched:
            raise KeyboardInterrupt
        return wait_for(workers, future)

    monkeypatch.setattr(swarm_workers.Workers, "_wait_for", interrupt_later)
    result = search(Pinger)
    assert result.stopped
    assert result.runs == fetched[-1] + 1


def test_runs_that_share_a_setup_get_the_parameters_of_their_own_plan(monkeypatch):
    set_up, plans = swarm_runs.Player._set_up, []

    def compare(player, plan):
        setup, cluster = set_up(player, plan), swarm_runs.cluster_of_plan(player._given, plan)
        assert str(setup.rows[0]) == str(cluster.plan()[1][()])
        assert (setup.values, setup.cluster.exam()) == (cluster.values(), cluster.exam())
        plans.append(plan)
        return setup

    class Store(Pinger):
        def on_message(self, message):
            self.reply(message, "error", code=11)

    monkeypatch.setattr(swarm_runs.Player, "_set_up", compare)
    search(Store, threads=1, workload="lin-kv", runs_max=10, nodes=[3, 5])
    assert len(plans) > 2


@pytest.mark.parametrize("bug", [None, "commit_old_term_by_count"])
def test_a_model_gives_the_same_result_on_any_number_of_threads(bug):
    alone, helped = (
        dl.search_schedules(
            "consensus.raft", bug=bug, strategy="swarm", threads=threads, runs_max=60, shrink=False
        )
        for threads in (1, 3)
    )
    assert alone.total_steps > 20_000  # from which threads start
    assert summarise(helped) == summarise(alone)
