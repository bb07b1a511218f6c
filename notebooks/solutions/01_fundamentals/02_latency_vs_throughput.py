"""The conclusions of L01.02. The tests run them with the notebook's variables."""

import numpy as np

quotes = dict(service="exponential(10ms)", jobs=200_000, reps=20, seed=14)
p99 = 1000 * busy.mean("latency_p99")
pooled = 1000 * float(mine.sel(nodes=20).mean("latency_p99"))
closed = traffic["closed loop"]
_, bursty, even, tested = (1000 * one.mean("latency_p99") for one in traffic.values())
(_, quiet), (_, rush) = curves.values()


def claim_spare_capacity():
    """Each step in throughput costs more latency than the one before.

    With random arrivals, requests queue long before a server is full.

    the promise is already broken at 60

    On a busy server, half the spare capacity means about twice the latency.

    its p99 grows more than fivefold
    """
    assert (np.diff(p99, 2) > 0).all() and p99[4] < 100 < p99[5]
    runs = dl.sweep(STATION, **quotes | dict(jobs=1_000_000, reps=8), arrival_rate=[45, 60, 80, 90])
    today, at_60, at_80, at_90 = runs.mean("latency_p99")
    assert abs(today - 0.085) < 0.003 and at_90 > 5 * today
    assert abs(at_80 / at_60 - 2) < 0.1 and abs(at_90 / at_80 - 2) < 0.15


def claim_even_arrivals():
    """Both servers have the same throughput"""
    gaps = ["constant(1)", "exponential(1)"]
    runs = dl.sweep(STATION, arrival_rate=70, interarrival=gaps, service="10ms", jobs=20_000, reps=5, seed=1)
    assert (abs(runs.mean("throughput") - 70) < 1).all()
    steady, clumped = runs.mean("wait")
    assert steady == 0 < clumped


def claim_share_of_waiting():
    """So 90 % of the latency is waiting

    takes more than 4.6 times this mean
    """
    latency = busy.mean("latency_mean")
    assert abs(busy.mean("wait") / latency - busy.mean("utilisation")).max() < 0.01
    assert abs(busy.mean("latency_p99") / latency - 4.6).max() < 0.15


def claim_other_work():
    """Steadier work gives shorter waits, and more variable work longer ones."""
    work = ["10ms", "exponential(10ms)", "lognormal(mean=10ms, scv=4)"]
    runs = dl.sweep(STATION, service=work, arrival_rate=[80, 90], jobs=200_000, reps=5, seed=2)
    at_80, at_90 = (runs.sel(arrival_rate=rate).mean("latency_mean") for rate in (80, 90))
    assert (np.diff(at_90) > 0).all() and (abs(at_90 / at_80 - 2) < 0.35).all()


def claim_servers():
    """1,800 requests a second therefore need 34 servers"""
    enough, too_few = dl.sweep(STATION, **quotes, arrival_rate=[1800 / 34, 1800 / 33]).mean("latency_p99")
    assert enough < 0.1 < too_few


def claim_traffic():
    """Bursts raise the latency at the same throughput.

    A load test with a few clients in a closed loop hides the queue.

    Evenly spaced requests still wait

    bursts break the promise at only 20 requests a second
    """
    assert (bursty > p99).all() and bursty[1] > 100 and 100 < even[-1] < p99[-1]
    assert abs(closed.mean("throughput")[-1] - 90) < 2 and tested.max() < 100


def claim_batches():
    """waiting for a full batch costs the most latency when traffic is light

    Going from 6 to 8 even lowers the latency
    """
    assert np.isnan(rush[:3]).all() and (np.diff(quiet) > 0).all() and quiet[-1] > 3 * rush[-1]
    for seed in (1, 2, 3):
        six, eight = (np.percentile(batched(280, size, seed=seed), 99) for size in (6, 8))
        assert six > eight
    batches = dict(system="batch_service", batch=8, batch_overhead="8ms", service_rate=500, scv_service=0)
    formula = 1000 * dl.run("queueing.analytic", **batches, arrival_rate=280).latency_mean
    for latencies in (batched(280, 8), sum(batch_design.latencies(280, 8))):  # the cell, and the grader
        assert abs(np.mean(latencies) / formula - 1) < 0.02


def claim_shared_queue():
    """Servers that share one queue can be busier for the same latency."""
    assert pooled < 70 and p99[-1] > 400  # both at 90 %


def check_wait():
    check("the mean wait, by formula", "theory", busy, column="wait")


def check_own_function():
    """The function and the engine differ by chance only: by at most four standard errors."""
    runs = [sweep.array["latency_mean"] for sweep in (busy, built)]
    variance = sum(values.var(axis=-1, ddof=1) / values.shape[-1] for values in runs)
    expected, measured = (values.mean(axis=-1) for values in runs)
    check("the lesson's function against the engine", expected, measured, se=variance**0.5, limit=4)


def numbers():
    says("Half of the requests are answered within # ms", np.median(ms))
    says("99 of 100 are answered within # ms", np.percentile(ms, 99))
    says("the p99 is about # ms", p99[-1], to=10)
    says("the p99 is only # ms", pooled)
    says("measures a p99 of # ms", tested[-1])
    says("users would get # ms", p99[-1], to=10)
    says("20 requests a second, with # ms", bursty[1])
    says("the p99 is # ms instead of # ms", quiet[-1], quiet[0])
    says(
        "today it is about # ms",
        1000 * dl.sweep(STATION, **quotes, arrival_rate=45).mean("latency_p99"),
        to=5,
    )


def edit_wake_up():
    """let an idle server need 100 ms to wake up"""
    built = edited(("start = arrival  #", "start = arrival + 0.1  #"), cell="def one_server").built
    says("from # ms at 10 requests a second to # ms at 40", *1000 * built.mean("latency_mean")[[0, 3]])


def edit_1():
    tail = edited('service="lognormal(mean=10ms, scv=4)"').mine.mean("latency_p99")
    assert tail[0] > 0.1 > tail[1]
    says("a p99 of about # ms. In bursts", 1000 * tail[-1])


def edit_2():
    bursts = 'profile="bursts", peak_factor=4, burst_share=0.1, period=2'
    short = edited(bursts, warns=["unsettled"]).mine.mean("latency_p99")[-1]
    long = edited(bursts, "period=8", "nodes=[28]", warns=["unsettled"]).mine.mean("latency_p99")
    assert long > short > 0.5


def edit_own_requests():
    """To size your own service"""
    with open("requests.csv", "w") as file:
        file.write("duration\n" + "5\n" * 9 + "55\n")
    service = 'service=dl.empirical.from_csv("requests.csv", "duration", unit="ms")'
    mine = edited(service, "nodes=[19, 20]", then='mine.show({"nodes": 19})', warns=["input"]).mine
    assert abs(mine.sel(nodes=20).mean("utilisation") - 0.9) < 0.01
