"""Speed beside its goals and its peers: `make bench`, or `python benchmarks/run.py [NAME...]`.

Each ratio is the median over interleaved rounds of (distlab's time / the limit's time) with the quartiles,
because absolute figures move from machine to machine. Limits are plain C, built here with -O3 -march=native;
distlab runs as installed. A peer that is not installed is "not measured" (peer.py).
"""

import argparse

import cheapest
import checkers
import closed_forms
import events
import eviction
import explorer
import fitting
import fitting_series
import hand_written
import harness
import messages
import models
import mva
import nodes
import page
import pareto
import partitioned_log
import quorums
import recursion
import samples
import scheduler
import sensitivity
import service_graph
import stage
import staleness
import startup
import sweeps
import systems

BENCHMARKS = {
    "models": models.measure,
    "hand_written": hand_written.measure,
    "recursion": recursion.recursion,
    "sweep": recursion.sweep,
    "events": events.events,
    "general": events.general,
    "sweep_events": events.sweep_events,
    "short_rows": sweeps.short_rows,
    "million_rows": sweeps.million_rows,
    "startup": startup.startup,
    "page": page.measure,
    "stage": stage.measure,
    "closed_forms": closed_forms.closed_forms,
    "mva": mva.measure,
    "scheduler": scheduler.scheduler,
    "message": messages.message,
    "raft": messages.raft,
    "service_graph": service_graph.measure,
    "sensitivity": sensitivity.measure,
    "systems": systems.measure,
    "partitioned_log": partitioned_log.measure,
    "linearizability": checkers.linearizability,
    "isolation": checkers.isolation,
    "explorer": explorer.measure,
    "quorums": quorums.measure,
    "eviction": eviction.measure,
    "staleness": staleness.measure,
    "nodes": nodes.measure,
    "samples": samples.measure,
}
# These count right answers over many seeds, which takes minutes each. They run only if they are named.
WITNESSES = {
    "cheapest": cheapest.measure,
    "fit": fitting.measure,
    "fit_series": fitting_series.measure,
    "pareto": pareto.measure,
}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    known = BENCHMARKS | WITNESSES
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(known))
    names = parser.parse_args().names or list(BENCHMARKS)
    unknown = [n for n in names if n not in known]
    if unknown:
        parser.error(f"no benchmark is called {unknown[0]!r}; there are {', '.join(known)}")
    for name in names:
        print(f"\n[{name}]", flush=True)
        known[name]()
    missed = [figure for figure, met in harness.verdicts if not met]
    if harness.verdicts:
        print(f"\n{len(harness.verdicts) - len(missed)} of {len(harness.verdicts)} goals met in this run")
    for figure in missed:
        print(f"  missed: {figure}")


if __name__ == "__main__":
    main()
