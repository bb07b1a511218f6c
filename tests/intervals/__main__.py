"""How often 95 % intervals hold the truth: `make intervals`, or `python tests/intervals [MODEL ...]`.

It prints a table by kind of column for the models' defaults and one for runs with a crash, the columns below
85 %, the coverage of queues against their closed forms, that of rare shares, that of means under heavy tails
and rare losses, that of a function's results, and that of `dl.rare`. The exit status is 1 if `dl.rare` is
below 90 %, or any other kind below 93 %.
"""

import argparse
import sys

import covering
import numpy as np
import own_functions
import rare_events
import splitting
import unseen


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--runs", type=int, default=400, help="of a population; default: 400")
    parser.add_argument("--draws", type=int, default=100, help="sweeps that are drawn from it; default: 100")
    parser.add_argument("--sweeps", type=int, default=100, help="of a queue at each setting; default: 100")
    parser.add_argument("models", nargs="*", metavar="MODEL", help="default: all")
    args = parser.parse_args()
    names = args.models or covering.simulated()
    each = [covering.of_model(name, args.runs, args.draws, args.seed) for name in names]
    every = []
    for case in ("defaults", "a fault"):
        found = [one for model in each for one in model[case]]
        print(f"with {case}\n{covering.table(found)}")
        weak = [one for one in found if one.coverage < 0.85]
        for name in dict.fromkeys(one.case for one in weak):
            low = [f"{one.column} ({one.kind}) {one.coverage:.0%}" for one in weak if one.case == name]
            print(f"  {name}: {', '.join(low)}", flush=True)
        every += found
    first = args.seed * args.sweeps
    for queue in covering.QUEUES if args.sweeps else ():
        for load in covering.LOADS:
            held, warned = covering.against_closed_form(queue, load, range(first, first + args.sweeps))
            shares = ", ".join(f"{part} {share:.0%}" for part, share in held.items())
            print(f"{queue} at {load:.0%} covers or warns: {shares}; warns: {warned:.0%}", flush=True)
    kinds = {one.kind for one in every}
    coverages = [np.mean([one.coverage for one in every if one.kind == kind]) for kind in kinds]
    for name, case in (rare_events.CLOSED_FORMS | rare_events.LONG_RUNS).items() if args.sweeps else ():
        if case.model in names:
            outcomes = list(rare_events.measure(case, args.sweeps, args.seed))
            print(rare_events.describe(name, outcomes), flush=True)
            coverages.append(np.mean([outcome.coverage for outcome in outcomes]))
    if args.sweeps:
        cases = {name: case for name, case in unseen.CASES.items() if case.model in names}
        coverages += unseen.print_table(cases, range(10 * first, 10 * (first + args.sweeps)))
    is_complete = args.sweeps > 0 and not args.models
    if is_complete:
        coverages += own_functions.print_table(10 * args.sweeps, args.seed)
    is_split_well = not is_complete or splitting.print_table(10_000 * args.seed, args.sweeps) >= 0.9
    return int(any(coverage < 0.93 for coverage in coverages) or not is_split_well)


if __name__ == "__main__":
    sys.exit(main())
