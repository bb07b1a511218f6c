"""The calls behind the folders checkpoints_3, which release 0.3.0 wrote, and checkpoints_4.

`python checkpoint_calls.py FOLDER NAME...` writes their files with the distlab that is imported.
"""

import linecache
import sys

import cases

import distlab as dl

STATION = {"arrival_rate": [50, 80], "jobs": 20, "reps": 3, "keep": {"queue_length": 4, "jobs": None}}
SOURCE = """
import cases

import distlab as dl

def shed(oldest_wait):
    return oldest_wait < 0.01 * LIMIT

class Echo(dl.Node):
    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"], limit=LIMIT)
"""


def define(name, limit):
    """Return the policy or the node. Another limit is an edit of its code."""
    names = {"__name__": "__main__"}
    text = SOURCE.replace("LIMIT", str(limit))
    file = f"<limit {limit}>"
    linecache.cache[file] = (len(text), None, text.splitlines(True), file)
    exec(compile(text, file, "exec"), names)  # noqa: S102
    return names[name]


def station(**more):
    return dl.sweep("queueing.station", **STATION | more)


def policy(limit=1, **more):
    return station(shed=define("shed", limit), keep=None, **more)


def cluster(limit=1, reps=3, **more):
    nodes = dl.Cluster([define("Echo", limit)], workload="echo", duration=0.1, heal_time=0.1)
    return nodes.sweep(**{cases.PACE: [50, 80]}, reps=reps, executor="threads", **more)


def study(**more):
    goal = {"column": "utilisation", "target": "<= 50%"}
    return dl.solve("queueing.station", vary="servers", between=(1, 2), jobs=50, reps=3, **goal, **more)


if __name__ == "__main__":
    for name in sys.argv[2:]:
        globals()[name](checkpoint=f"{sys.argv[1]}/{name}" + ("" if name == "study" else ".sqlite"))
