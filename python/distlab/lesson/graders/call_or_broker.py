"""The grader of L15.01: four jobs of a shop, each handed over by a call, a queue or a log."""

from __future__ import annotations

from functools import cache

from distlab._engine.run import run
from distlab._outputs.run import Run
from distlab.lesson._finding import Finding, Goal

QUEUE, LOG = "messaging.queue", "messaging.partitioned_log"
RENDERING = "lognormal(median=0.5s, p99=15s)"
DURATION = 600  # seconds for which orders arrive, in the runs for the invoices and the report
WORKERS = 8
REPAIRED = 6  # the minute in which the workers are back
WAYS: dict[str, dict[str, object]] = {
    "call": {"mode": "rpc", "max_attempts": 1},
    "queue": {"prefetch": 1, "visibility_timeout": 300},
}

Verdict = tuple[list[Goal], str]  # the goals of a job, and what its run shows


def _run_handover(way: str, seed: int, **job: object) -> Run:
    return run(QUEUE, **WAYS[way], **job, poison=0, delay="1ms", keep="load", seed=seed)


@cache
def _orders(way: str, service: str, seed: int) -> Run:
    load = {"arrival_rate": 4, "consumers": WORKERS, "service": service, "duration": DURATION}
    if way != "log":
        return _run_handover(way, seed, **load, timeout=300)
    return run(LOG, **load, partitions=WORKERS, poll_records=1, heal_time=300, replay_at=DURATION, seed=seed)


@cache
def check_stock(way: str, seed: int = 1) -> Verdict:
    """Check that the stock result is ready by the time that the checkout continues."""
    result = _orders(way, "50ms", seed)
    continues_after, done_after = 1000 * result["response_time_p50"], 1000 * result["latency_p50"]
    goal = Goal("Stock: the checkout has the answer when it goes on", continues_after >= done_after)
    summary = (
        f"the checkout goes on after {continues_after:.0f} ms, "
        f"and the stock is checked after {done_after:.0f} ms"
    )
    return [goal], summary


@cache
def check_invoice(way: str, seed: int = 1) -> Verdict:
    """Check that a slow invoice delays neither the checkout nor the typical invoice."""
    result = _orders(way, RENDERING, seed)
    columns = ("latency_p50", "end_to_end_p50") if way == "log" else ("response_time_p50", "latency_p50")
    continues_after, done_after = (result[column] for column in columns)
    goals = [
        Goal("Invoices: median wait of the checkout", 1000 * continues_after, "ms", at_most=50),
        Goal("Invoices: median time until one is ready", done_after, "s", at_most=2),
    ]
    summary = (
        f"the checkout goes on after {1000 * continues_after:.0f} ms, and an invoice takes {done_after:.1f} s"
    )
    return goals, summary


@cache
def check_report(way: str, seed: int = 1) -> Verdict:
    """Check that all orders can be read again after they have been processed."""
    result = _orders(way, "50ms", seed)
    if way == "log":
        sent, readable = result["records_sent"], result["replayed"]
    else:
        sent, readable = result["sent"], result["waiting"] + result["in_flight"] + result["dead_letters"]
    goal = Goal("Report: orders that can be read again", 100 * readable / sent, "%", at_least=100)
    return [goal], f"of {sent:,.0f} orders, {readable:,.0f} can be read again"


@cache
def check_code(way: str, seed: int = 1) -> Verdict:
    """Check that the login codes sent in the second minute after the workers' repair are fresh."""
    result = _run_handover(
        way,
        seed,
        arrival_rate=20,
        consumers=3,
        service="exponential(100ms)",
        faults="kind=crash, target=each, time=1min, duration=5min",
        crash_visible=True,
        **({"timeout": 5} if way == "call" else {}),
        duration=60 * (REPAIRED + 2),
        interval=60,
        heal_time=0,
    )
    age = float(result.table("load")["latency_mean"][REPAIRED + 1])
    goal = Goal("Login codes: mean age, a minute after the repair", age, "s", at_most=30)
    return [goal], f"a minute after the repair, the codes that go out are {age:,.1f} s old"


def grader(stock: str, invoice: str, report: str, code: str) -> Finding:
    """Simulate each job in the way that was chosen for it."""
    jobs = {
        f"Stock, by {stock}": check_stock(stock),
        f"Invoices, by {invoice}": check_invoice(invoice),
        f"Report, by {report}": check_report(report),
        f"Login codes, by {code}": check_code(code),
    }
    story = "\n".join(f"- **{job}:** {summary}." for job, (_, summary) in jobs.items())
    return Finding(*(goal for goals, _ in jobs.values() for goal in goals), run=story)
