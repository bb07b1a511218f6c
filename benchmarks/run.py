"""Speed beside its goals and its peers: `make bench`, or `python benchmarks/run.py [NAME...]`.

Each ratio is the median over interleaved rounds of (distlab's time / the limit's time) with the quartiles,
because absolute figures move from machine to machine. Limits are plain C, built here with -O3 -march=native;
distlab runs as installed. A peer that is not installed is "not measured" (peer.py).
"""

import argparse
import sys
import time

import cheapest
import checkers
import closed_forms
import dropped_iterations
import events
import eviction
import explaining
import explorer
import failing
import false_holds
import fitting
import fitting_scalability
import fitting_series
import growth
import hand_written
import harness
import instructions
import large_results
import load_tests
import messages
import models
import mva
import networks
import node_queues
import nodes
import own_code_speed
import own_models
import own_policies
import page
import pareto
import partitioned_log
import quorums
import rare_speed
import recursion
import samples
import scheduler
import sensitivity
import service_graph
import sliders
import stage
import staleness
import startup
import stopping
import swarm_speed
import sweeps
import testbed
import waiting
import whole_systems

import lessons

BENCHMARKS = {
    "models": models.measure,
    "instructions": instructions.measure,
    "hand_written": hand_written.measure,
    "default_sweeps": waiting.default_sweeps,
    "growth": growth.measure,
    "recursion": recursion.recursion,
    "sweep": recursion.sweep,
    "events": events.events,
    "general": events.general,
    "sweep_events": events.sweep_events,
    "short_rows": sweeps.short_rows,
    "million_rows": sweeps.million_rows,
    "large_results": large_results.measure,
    "startup": startup.startup,
    "stopping": stopping.measure,
    "page": page.measure,
    "stage": stage.measure,
    "closed_forms": closed_forms.closed_forms,
    "mva": mva.measure,
    "networks": networks.measure,
    "scheduler": scheduler.scheduler,
    "message": messages.message,
    "raft": messages.raft,
    "service_graph": service_graph.measure,
    "policies": own_policies.measure,
    "own_models": own_models.measure,
    "own_code": own_code_speed.measure,
    "sensitivity": sensitivity.measure,
    "explain": explaining.measure,
    "rare": rare_speed.measure,
    "systems": whole_systems.measure,
    "testbed": testbed.measure,
    "partitioned_log": partitioned_log.measure,
    "linearizability": checkers.linearizability,
    "isolation": checkers.isolation,
    "explorer": explorer.measure,
    "quorums": quorums.measure,
    "eviction": eviction.measure,
    "staleness": staleness.measure,
    "nodes": nodes.measure,
    "node_queues": node_queues.measure,
    "swarm": swarm_speed.measure,
    "samples": samples.measure,
    "lessons": lessons.measure,
    "sliders": sliders.measure,
}
# These count right answers over many seeds, which takes minutes each. They run only if they are named.
WITNESSES = {
    "cheapest": cheapest.measure,
    "dropped_iterations": dropped_iterations.measure,
    "false_holds": false_holds.measure,
    "fit": fitting.measure,
    "fit_scalability": fitting_scalability.measure,
    "fit_series": fitting_series.measure,
    "load_tests": load_tests.measure,
    "pareto": pareto.measure,
}


def summary(found: dict[str, list[harness.Verdict]]) -> str:
    """Every goal of these benchmarks in one table."""
    rows = [(name, verdict) for name, verdicts in found.items() for verdict in verdicts]
    lines = [
        f"{'met' if verdict.met else 'MISSED':<8}{verdict.value:>9.2f}  {verdict.goal:<10}"
        f"{name:<17}{verdict.name}"
        for name, verdict in rows
    ]
    lines += [f"not measured: {name}" for name in harness.missing]
    return "\n".join(
        [*lines, f"{sum(verdict.met for _, verdict in rows)} of {len(rows)} goals met in this run"]
    )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    benchmarks = BENCHMARKS | WITNESSES
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(benchmarks))
    names = parser.parse_args().names or list(BENCHMARKS)
    unknown = [n for n in names if n not in benchmarks]
    if unknown:
        parser.error(f"no benchmark is called {unknown[0]!r}; there are {', '.join(benchmarks)}")
    verdicts = {}
    for name in names:
        print(f"\n[{name}]", flush=True)
        harness.verdicts.clear()
        start = time.perf_counter()
        with failing.reported(name):
            benchmarks[name]()
        print(f"{name} took {time.perf_counter() - start:.1f} s", flush=True)
        verdicts[name] = list(harness.verdicts)
    print(f"\n[summary] on {harness.processor()}\n{summary(verdicts)}", flush=True)
    sys.exit("\n".join(harness.failures) or None)


if __name__ == "__main__":
    main()
