"""From the start of Python to the first result."""

import subprocess
import sys
from functools import partial

from harness import compared, interleaved, report, show, timed

FIRST = {  # each simulates for about a millisecond
    "a station": "dl.run('queueing.station', jobs=10_000)",
    "Raft": "dl.run('consensus.raft', duration=1)",
    "a partitioned log": "dl.run('messaging.partitioned_log', duration=1)",
    "a sweep": "dl.sweep('queueing.station', arrival_rate=[50, 90], jobs=1000)['latency_p99']",
}
IMPORT_TIME = """
import time, numpy
start = time.process_time()
import distlab
print(1e3 * (time.process_time() - start))"""


def process(code: str) -> float:
    """Seconds from the start of a Python that runs the code to its end."""
    return timed(lambda: subprocess.run([sys.executable, "-c", code], check=True))


def startup() -> None:
    """A process that imports distlab and has its first result, against `import numpy`."""
    codes = ["import numpy", *(f"import distlab as dl; {call}" for call in FIRST.values())]
    numpy, *firsts = interleaved([partial(process, code) for code in codes], 15)
    for name, times in zip(FIRST, firsts, strict=True):
        show(
            f"start to the first result, {name} / import numpy", compared(times, numpy), "<= 1.35", "ms", 1e3
        )
    imports = [float(subprocess.check_output([sys.executable, "-c", IMPORT_TIME])) for _ in range(5)]
    report("import distlab, after NumPy", imports, "<= 15", "ms")
