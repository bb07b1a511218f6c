"""Tries random settings of every model (POSIX): `make properties`, or `python tests/properties [MODEL ...]`.

No setting within the typical ranges may crash, hang, exhaust a budget, be refused without the name of a
parameter, give a metric outside its range, lack an invariant or progress that its model guarantees for it, or
have a closed form that is far from the simulation. Every other setting has a random fault plan. A fault is
reduced to the parameters that it needs and printed as a call.
Models that guarantee availability also get lasting faults that spare a majority of the servers.
services.graph also gets random systems, whose results must not depend on threads or kept tables.
A setting is run exactly as drawn: it switches no mechanism on, and may hold values that have no effect.
Setting k of a model depends only on the seed, the model and k. The exit status is 1 if there were faults.
"""

from __future__ import annotations

import argparse
import os
import sys
from functools import partial
from pathlib import Path

os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # its threads would spin in every child
sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))

from walk import walk

import distlab as dl


def main() -> int:
    """Parse the arguments and walk."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--settings", type=int, default=110, help="number for each model; default: 110")
    parser.add_argument("--faults", action="store_true", help="only settings that have a fault plan")
    parser.add_argument("models", nargs="*", metavar="MODEL", help="default: all")
    args = parser.parse_args()
    known = {model.name: model for model in dl.models()}
    if unknown := [name for name in args.models if name not in known]:
        parser.error(f"no such model: {', '.join(unknown)}")
    models = [known[name] for name in args.models or known]
    models = [model for model in models if "faults" in model.fields or not args.faults]
    counts = walk(models, args.seed, args.settings, partial(print, flush=True), args.faults)
    settings, refused = counts.pop("settings", 0), counts.pop("refused", 0)
    faults = ", ".join(f"{number} {kind}" for kind, number in counts.most_common()) or "none"
    print(
        f"seed {args.seed}: {settings} settings of {len(models)} models, {refused} refused; faults: {faults}"
    )
    return int(bool(counts))


if __name__ == "__main__":
    sys.exit(main())
