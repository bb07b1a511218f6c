"""Policies and nodes whose results release 0.3.0 has stored in this folder, with Python 3.11.

It made them with `python program.py FOLDER`. An edit of the code below outdates them.
"""

import argparse
import dataclasses
import enum
import sys
from pathlib import Path

import numpy as np

import distlab as dl

FACTOR = 2
OPTIONS = argparse.Namespace(wait=0.001)


class Attempts(enum.IntEnum):
    FEW = 3


@dataclasses.dataclass(slots=True)
class Limits:
    attempts: int = Attempts.FEW


LIMITS = Limits()


def patient(attempt, wait=0.01):
    return float(np.sqrt(attempt)) * wait * FACTOR if attempt < LIMITS.attempts else None


class Echo(dl.Node):
    def on_echo(self, message):
        self.asked = message
        self.set_timer("reply", OPTIONS.wait * FACTOR * self.params.slowness)

    def on_timer(self, name):
        self.reply(self.asked, "echo_ok", echo=self.asked["echo"])


def make_cluster():
    faults = dl.faults(dl.fault("pause", node=0, at=0.02, lasts=0.01))
    settings = {"duration": 0.1, "heal_time": 0.1, "slowness": 1, "faults": faults}
    return dl.Cluster([Echo] * 2, workload="echo", invariants=[lambda nodes: True], **settings)


def sweep_nodes(**changes):
    return make_cluster().sweep(**({"slowness": [1, 2], "reps": 2, "executor": "threads"} | changes))


def sweep_policy(**changes):
    settings = {"retry": patient, "calls": 100, "reply_loss": [0.1, 0.2], "reps": 2, "threads": 1}
    settings |= {"request_loss": 0.01, "crash_before": 0.001, "crash_after": 0.001}  # defaults up to 0.5.0
    return dl.sweep("links.rpc_ambiguity", **(settings | changes))


if __name__ == "__main__" and "__file__" in globals():
    folder = Path(sys.argv[1])
    sweep_nodes(checkpoint=folder / "nodes.sqlite").save(folder / "nodes.npz")
    sweep = sweep_policy(checkpoint=folder / "policy.sqlite")
    sweep.save(folder / "policy.npz")
    (folder / "recipe.txt").write_text(sweep.replay(0, 0).recipe + "\n")
