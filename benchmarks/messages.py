"""A message through the network, and through a Raft cluster."""

import itertools
import statistics
import time

from harness import (
    ROUNDS,
    built,
    compared,
    named_times,
    not_measured,
    paired,
    report,
    show,
)
from peer import Absent, Peer

import distlab as dl


def message():
    """Time a network message, with delay, loss and partition checks, against a scheduler event."""
    goals = {
        "message_loss": ("trace off", "<= 1.6"),
        "message_trace": ("trace on", "<= 2.4"),
        "message_unparked": ("no parks_timers", "none"),
    }
    program = built("message")
    rounds = [named_times(program, 1_000_000, 1) for _ in range(ROUNDS)]
    for key, (title, goal) in goals.items():
        figures = compared([r[key] * 1e-9 for r in rounds], [r["event"] * 1e-9 for r in rounds])
        show(f"message through the network, {title} / kernel event", figures, goal, "ns", 1e9)


def raft():
    """Measure the messages per second of a loaded Raft cluster (raft.c), with and without invariants.

    Both times of a ratio come from the same round. It is also compared with happysim; see happysim_raft.py.
    """
    program = built("raft")
    kernel = built("message")
    loaded_run(ROUNDS)  # the first call also imports modules
    rounds = [
        named_times(program, 20, 1) | {"whole": loaded_run(seed)} | named_times(kernel, 500_000, 1, "event")
        for seed in range(ROUNDS)
    ]
    bare, checked = ([r[key] / 1e6 for r in rounds] for key in ("bare", "invariants"))
    name = "loaded Raft, 5 servers, random delays, 1 % loss, one core"
    report(name, bare, ">= 8", "M messages/s")
    figures = compared([1e-6 / n for n in bare], [r["event"] * 1e-9 for r in rounds])
    show("  its time a message / kernel event", figures, "<= 4.5", "ns", 1e9)
    figures = compared([1e-6 / n for n in checked], [r["event"] * 1e-9 for r in rounds])
    show("  the same with all invariants after every event", figures, "none", "ns", 1e9)
    figures = compared(checked, bare)
    show("  its speed with all invariants after every event / without", figures, ">= 0.5", "M messages/s", 1)
    speeds = [r["whole"] / 1e6 for r in rounds]
    name = "  as one call of dl.run: disks, invariants, history judged"
    report(name, speeds, "none", "M messages/s")
    figures = compared([1e-6 / n for n in speeds], [1e-6 / n for n in bare])
    show("  its time a message / that of the bare loop", figures, "<= 2.5", "ns", 1e9)
    name = "  Raft of happysim / consensus.raft, idle, a message"
    try:
        with Peer("happysim") as peer:
            figures, counts = against_happysim(peer)
    except Absent as err:
        not_measured(name, err)
    else:
        show(name, figures, ">= 75", "us", 1e6)
        print(f"    messages per simulated second: happysim {counts[0]:.1f}, consensus.raft {counts[1]:.1f}")


def loaded_run(seed):
    """Messages per second of processor time of the whole model, with clients that want 5000 operations/s.

    It has no heal_time, whose messages take time but are not counted in `messages`.
    """
    start = time.process_time()
    load = {"clients": 16, "client_pace": 5000, "read_fraction": 0.5, "duration": 15, "heal_time": 0}
    result = dl.run("consensus.raft", nodes=5, processing=None, ordering="none", **load, seed=seed)
    return result.messages / (time.process_time() - start)


def against_happysim(peer):
    """Return the Figures for the wall time per message in happysim and distlab, and their message rates.

    Both have the same heartbeat, timeouts, delays and loss. There are no clients, so only heartbeats and
    replies are sent. For distlab, the whole `dl.run` is timed, which checks all invariants after every event.
    For happysim, only its run is timed, without the setup.
    """
    heartbeat, timeout, delay, loss, simulated = 0.05, 0.15, 0.001, 0.01, 300
    seeds = itertools.count(1)
    sent = ([], [])

    def theirs():
        seconds = peer.ask(simulated, heartbeat, timeout, delay, loss, next(seeds), found=sent[0])
        return seconds / sent[0][-1]

    def ours():
        options = {"election_timeout": timeout, "election_spread": timeout, "heartbeat_interval": heartbeat}
        options |= {"nodes": 5, "clients": 0, "delay": dl.exponential(delay), "loss": loss, "heal_time": 0}
        options |= {"processing": None, "ordering": "none"}
        start = time.perf_counter()
        result = dl.run("consensus.raft", duration=simulated, warmup=0, seed=next(seeds), **options)
        seconds = time.perf_counter() - start
        sent[1].append(result.messages)
        return seconds / result.messages

    figures = paired(theirs, ours, 7)
    counts = [statistics.mean(n) / simulated for n in sent]
    if abs(counts[0] / counts[1] - 1) > 0.05:
        raise SystemExit(f"raft: {counts[0]} and {counts[1]} messages per simulated second are not one load")
    return figures, counts
