"""Runs the experiments on real programs: `python -m real COMMAND [SYSTEM [EXPERIMENT ...]]`, in tests/.

get      unpack the programs
predict  store what the models compute today
draw     the same, with new settings that are drawn with --seed
try      measure the first setting of each experiment
repeat   measure all settings
measure  the same, and store the results; a new setting needs a committed prediction
check    get the programs of the live experiments, repeat those, and fail where the model misses anew
show     print the stored procedures and figures, with their first predictions and today's
score    count how many predictions of the test bed were close, the first ones and today's

A SYSTEM can also be a witness in virtual time; see witnesses/README.md.
"""

from __future__ import annotations

import argparse
import signal
import sys
import textwrap
import time
import traceback
import warnings
from collections.abc import Mapping, Sequence
from functools import partial

import distlab as dl
from distlab._base.checks import text_table
from distlab._real import records, testbed_scores
from real import programs, trials
from real.experiment import Experiment, Setting, System, names, system
from real.lab import Lab, side_by_side
from real.witnesses import commands as witness_commands
from real.witnesses.witness import names as witness_names


class Session:
    """The trials of one system in one call."""

    def __init__(self, name: str, product: System, args: argparse.Namespace) -> None:
        self.name, self.product, self.args = name, product, args
        self.before = trials.stored(name)
        self.record = trials.predicted(name, product, fit=False)
        self.good = True

    def settings(self, key: str, experiment: Experiment) -> list[Setting]:
        if self.args.command == "try":
            return list(experiment.settings[:1])
        new = trials.new_settings(self.record, key, experiment)
        if self.args.command == "check":
            every = (*experiment.settings, *new)
            return [setting for setting in every if "real" in trials.find(self.before, key, setting)]
        committed = trials.committed(self.name)
        chosen = [] if self.args.new else list(experiment.settings)
        if self.args.seed is not None:
            chosen = []
            new = [one for one in new if trials.find(self.record, key, one).get("seed") == self.args.seed]
        for setting in () if self.args.old else new:
            first = trials.find(self.record, key, setting)["first"]
            known = "real" in trials.find(self.before, key, setting)
            if known or (first and trials.find(committed, key, setting).get("first") == first):
                chosen.append(setting)
            else:
                print(f"{key} {setting} is left out: run `predict`, and commit its prediction first")
                self.good = False
        return chosen

    def run(self, chosen: Mapping[str, Experiment], needs: list[str]) -> None:
        with Lab(needs) as lab:
            about = trials.circumstances(self.product.version(lab))
            for key, experiment in chosen.items():
                began, settings = time.monotonic(), self.settings(key, experiment)
                for group in [settings] if experiment.together else [[setting] for setting in settings]:
                    found = side_by_side(partial(self.measure, lab, experiment, setting) for setting in group)
                    for setting, real in zip(group, found, strict=True):
                        if real:
                            self.keep(key, setting, about | {"real": real})
                print(f"{self.name} {key}: {time.monotonic() - began:.0f} s", flush=True)

    def measure(self, lab: Lab, experiment: Experiment, setting: Setting) -> trials.Record:
        try:
            with lab.part() as own:
                return trials.real_values(experiment, experiment.measure(own, **setting))
        except Exception:  # noqa: BLE001 - the other trials go on
            print(f"{self.name} {setting} failed:\n{traceback.format_exc()}", file=sys.stderr, flush=True)
            self.good = False
            return {}

    def keep(self, key: str, setting: Setting, measured: trials.Record) -> None:
        trial, experiment = trials.find(self.record, key, setting), self.product.experiments[key]
        if experiment.fitted_to:  # which may just have been measured again
            trial |= trials.prediction(experiment, setting, self.record)
        known = {row.figure for row in self.rows(trial) if not row.agrees}
        trial |= measured
        for row in self.rows(trial):
            verdict = "" if row.kind == "readings" else "agrees" if row.agrees else "MISSES"
            print(f"{verdict:6}  {row}", flush=True)
            self.good &= self.args.command != "check" or row.agrees or row.figure in known
        if self.args.command == "measure":
            trials.write(self.name, self.record)

    def rows(self, trial: trials.Record) -> list[dl.Measurement]:
        return list(records.measured(self.name, self.record | {"trials": [trial]}))


def draw(name: str, product: System, seed: int) -> None:
    """Draw new settings, store them with their predictions, and print them."""
    if not any(experiment.draw for experiment in product.experiments.values()):
        sys.exit(f"{name} has no experiment that draws its settings")
    try:
        record = trials.predicted(name, product, seed=seed)
    except ValueError as error:
        sys.exit(str(error))
    trials.write(name, record)
    for trial in record["trials"]:
        if trial.get("seed") == seed:
            print(trial["experiment"], trial["setting"])


def print_scores(name: str | None) -> None:
    lines = testbed_scores.tabulate([one for one in records.systems() if name in (None, one)])
    if not lines:
        sys.exit(f"{name} has no measurements that were predicted on the test bed")
    print(text_table(lines, testbed_scores.HEAD, width=240))


def show(name: str, keys: Sequence[str]) -> None:
    """Print the stored experiments of a system that `keys` names, or else all of them."""
    for key, experiment in records.read(name)["experiments"].items():
        rows = [row for row in dl.measurements(name) if row.experiment == key]
        if not rows or (keys and key not in keys):
            continue
        print(f"\n{name} {key}, against {experiment['model']}\n{textwrap.fill(experiment['text'], 110)}")
        if "stress" in experiment:
            print(f"Under stress: {experiment['stress']}, as asked in {experiment['asked']}")
        print(*dict.fromkeys(f"Version {row.version} on {row.machine}, {row.date}" for row in rows), sep="\n")
        head = ("real", "runs", "first", "today", "agrees", "figure", "setting")
        print(text_table(map(list_cells, rows), head, width=400))


def list_cells(row: dl.Measurement) -> tuple[object, ...]:
    first = "" if row.first is None else row.predicted_text(row.first)
    agrees = "" if row.kind == "readings" else "yes" if row.agrees else "NO"
    runs = "" if row.kind in ("steps", "readings") else len(row.values)
    real = " ".join(f"{value:.4g}" for value in row.values) if row.kind == "readings" else row.real_text()
    return real, runs, first, row.predicted_text(row.simulated), agrees, row.text, row.setting_text()


def one_system(name: str, args: argparse.Namespace) -> bool:
    if name in witness_names():
        if args.experiments or args.old or args.new or args.seed is not None:
            sys.exit(f"{name} is a witness: it draws its scenarios, and has no experiments to choose from")
        witness_commands.run(args.command, name)
        return True
    product = system(name)
    if unknown := [key for key in args.experiments if key not in product.experiments]:
        sys.exit(f"{name} has no experiment {unknown[0]}; it has {', '.join(product.experiments)}")
    if args.command == "show":
        show(name, args.experiments)
        return True
    if args.command == "draw":
        draw(name, product, args.seed)
        return True
    if args.seed is not None and args.seed not in {one.get("seed") for one in trials.stored(name)["trials"]}:
        sys.exit(f"{name} has no draw with seed {args.seed}; run `draw` first")
    if args.command == "predict":
        trials.write(name, trials.predicted(name, product))
        return True
    chosen = {
        key: experiment
        for key, experiment in product.experiments.items()
        if (key in args.experiments or not args.experiments) and (experiment.live or args.command != "check")
    }
    needs = list(dict.fromkeys(need for e in chosen.values() for need in e.needs or product.needs))
    for need in needs if args.command in ("get", "check") else ():
        programs.get(need, debian_first=args.command == "check")
    if args.command == "get" or not chosen:
        return True
    programs.require(needs, name)
    session = Session(name, product, args)
    session.run(chosen, needs)
    return session.good


def main() -> int:
    every_name = [*names(), *witness_names()]
    parser = argparse.ArgumentParser(
        "real", description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    commands = ("get", "predict", "draw", "try", "repeat", "measure", "check", "show", "score")
    parser.add_argument("command", choices=commands)
    parser.add_argument("system", nargs="?", choices=every_name)
    parser.add_argument("experiments", nargs="*")
    parser.add_argument("--old", action="store_true", help="leave out the new settings")
    parser.add_argument("--new", action="store_true", help="only the new settings")
    parser.add_argument("--seed", type=int, help="of draw; for repeat and measure, only that draw")
    args = parser.parse_args()
    if args.command == "draw" and args.seed is None:
        parser.error("draw needs a system and --seed")
    if args.seed is not None and (args.system is None or args.command not in ("draw", "repeat", "measure")):
        parser.error("--seed needs a system, and the command draw, repeat or measure")
    if args.command == "score":
        print_scores(args.system)
        return 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    warnings.simplefilter("ignore", dl.DistlabWarning)  # the experiments provoke what the models warn of
    good = True
    for name in [args.system] if args.system else every_name:
        try:
            good &= one_system(name, args)
        except programs.Missing as error:
            print(error, file=sys.stderr)
            good = False
    return 0 if good else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
