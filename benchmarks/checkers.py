"""The checkers of linearizability and isolation on generated histories."""

import subprocess
import sys
import time
from pathlib import Path

from harness import built, folder, output, report, timed

import distlab as dl

#: Register workloads: (clients, keys, share of reads, most steps, share of both aborts and unknown outcomes).
WORKLOADS = [
    (2, 5, 0.5, 4, 0),
    (5, 100, 0.3, 4, 0),
    (10, 10, 0.5, 4, 0.05),
    (30, 100, 0.3, 4, 0),
    (30, 1000, 0.5, 8, 0),
    (100, 20, 0.95, 4, 0),
    (100, 300, 0.3, 4, 0.05),
    (200, 100, 0.5, 2, 0),
    (200, 10_000, 0.05, 16, 0),
]


def linearizability():
    """Processor time, explored states and memory of the checker on made-up histories (linearizability.c)."""
    subprocess.run([built("linearizability"), "9"], check=True)
    for mistakes, title in ((0, "consistent"), (0.03, "some wrong")):
        shape = {"ops": 85, "clients": 5, "values": 5, "crash_rate": 0.1, "bug_rate": mistakes}
        histories = [dl.generate_history("cas_register", seed=seed, **shape) for seed in range(1, 103)]
        explained(histories[0])  # warm up, because the first call imports modules
        times = sorted(explained(history) for history in histories)
        name = f"cas register in Python with explanation, 85 ops of 5, {title}"
        report(name, [1e3 * t for t in times], "<= 5", f"ms; the worst took {1e3 * times[-1]:.3f}")


def explained(history):
    """Processor time of a verdict and its explanation."""
    start = time.process_time()
    history.check_linearizable("cas_register").explain()
    return time.process_time() - start


def isolation():
    """Benchmark the isolation checker: time and memory (isolation.c), undecided histories, and file input."""
    subprocess.run([built("isolation")], check=True)
    for store in level_columns()["level"]:
        undecided(store)
    from_a_file()


def from_a_file(transactions: int = 200_000) -> None:
    """Seconds of `distlab check` on lists, with the start of Python and the reading of the file."""
    path, level = Path(folder().name, "lists.edn"), "serializable"
    shape = {"ops": transactions, "clients": 20, "keys": 50}
    dl.generate_history("txn_list_append", level=level, **shape).to_edn(path)
    words = ("-m", "distlab", "check", path, "--isolation", level)
    times = [timed(lambda: output(Path(sys.executable), *words)) for _ in range(3)]
    unit = f"s for {path.stat().st_size / 1e6:.0f} MB of EDN"
    report(f"distlab check, {transactions} transactions on lists", times, "none", unit)


def level_columns():
    """The names of the values in each column of the table of verdicts."""
    columns = dl.models()["check.isolation"].outputs["levels"]["columns"]
    return {column["name"]: column["choices"] for column in columns}


def undecided(store, workloads=WORKLOADS, **more):
    """Count the histories of 10 000 register transactions that leave a level unknown."""
    unknown = level_columns()["verdict_code"].index("unknown")
    count, slowest = 0, 0.0
    for clients, keys, reads, steps, lost in workloads:
        shape = {"clients": clients, "keys": keys, "read_fraction": reads, "max_ops": steps}
        shape |= {"crash_fraction": lost, "fail_fraction": lost, "transaction_count": 10_000}
        start = time.process_time()
        run = dl.run(
            "check.isolation", generator="register", store=store, seed=1, keep="levels", **shape, **more
        )
        slowest = max(slowest, time.process_time() - start)
        count += unknown in run.tables["levels"]["verdict_code"]
    unit = f"of {len(workloads)} histories of 10 000; the slowest took {slowest:.2f} s"
    report(f"undecided, {store} store", [count], "<= 0", unit)
    return count
