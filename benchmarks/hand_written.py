"""The costliest models with defaults or a preset, each against a loop in plain C that does the same work.

`loops/FAMILY.NAME.c` takes a seed and prints lines "name value": `seconds` of processor time for one warm
run, and results under the names of the model's columns. The results must match the model's.
As a program: `python benchmarks/hand_written.py [MODEL...]`.
"""

import itertools
import statistics
import sys
import time
from collections.abc import Sequence

from harness import HERE, built, disagreement, named_times, paired, report, show

import distlab as dl

MODELS = sorted(path.stem for path in (HERE / "loops").glob("*.c"))
REPS = 3
# The presets of the loops that simulate more than a plain call.
PRESETS = {
    "observability.trace_pipeline": "broken_traces",
    "replication.leader_follower_store": "slow_replay",
    "replication.multi_leader_store": "conflicting_sites",
    "replication.multi_region": "region_loss",
}


def against_loop(model: str, rounds: int) -> float:
    """Print and return the ratio of the processor times; end the program if the results differ."""
    program, seeds = built(f"loops/{model}"), itertools.count(1)
    subject = dl.preset(PRESETS[model]) if model in PRESETS else model
    sweeps, printed = [], []

    def ours() -> float:
        start = time.process_time()
        sweeps.append(dl.sweep(subject, reps=REPS, seed=next(seeds), threads=1, progress=False))
        return (time.process_time() - start) / REPS

    def theirs() -> float:
        printed.append(named_times(program, next(seeds)))
        return printed[-1].pop("seconds")

    figures = paired(ours, theirs, rounds)
    for column in printed[0]:
        model_values = [float(value) for sweep in sweeps for value in sweep.array[column].flat]
        if reason := disagreement(model_values, [values[column] for values in printed]):
            raise SystemExit(f"{model}, {column}: {reason}")
    show(f"{model} / a loop written for it", figures, "<= 3", "ms", 1e3)
    return figures[0]


def measure(models: Sequence[str] = MODELS, rounds: int = 11) -> None:
    """One line for each model, and their geometric mean."""
    ratios = [against_loop(model, rounds) for model in models]
    report(f"the geometric mean of {len(ratios)} models", [statistics.geometric_mean(ratios)], "<= 2", "")


if __name__ == "__main__":
    measure(sys.argv[1:] or MODELS)
