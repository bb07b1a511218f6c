"""What small studies answer, in their texts, pages, tables and figures."""

import shutil
from functools import partial

import distlab as dl
import transcripts
from distlab._studies.fit import reading
from distlab._studies.space.space import Space

EXACT = "queueing.analytic"
STATION = "queueing.station"
LOADS = {"arrival_rate": (10, 200), "service_rate": (80, 120)}
RATES = [10, 20, 30, 45, 60]
LATENCIES = [0.0112, 0.0123, 0.0143, 0.0185, 0.0248]  # of an M/M/1 queue with 100 jobs a second, within 2 %


def exact(study, *data, **changes):
    return study(EXACT, *data, **{"system": "mmck", "capacity": 8, "threads": 1} | changes)


def simulated(study, *data, **changes):
    return study(STATION, *data, **{"jobs": 200, "threads": 1} | changes)


def report(result):
    """The text of a result. Its page says much the same, so a digest stands for it."""
    return f"{result}\npage: {transcripts.digest(transcripts.page(result))}"


def whatif(variants, model=STATION, parameters=(), **options):
    base = {"model": model, "parameters": {"jobs": 300, "arrival_rate": 50} | dict(parameters)}
    return dl.whatif(base, variants, **{"reps": 4, "threads": 1} | options)


def load_test(name, **parameters):
    """What a fit takes from the file of a load generator."""
    space = Space("services.graph", {"service.mean": ("10ms", "100ms")}, parameters)
    file = shutil.copy(transcripts.ROOT / f"tests/real/systems/load_test/files/{name}.gz", f"{name}.gz")
    observed, implied = reading.read(space, file, None)
    return [observed.notes, observed.conditions, observed.value, implied]


fit = partial(dl.fit, EXACT, vary={"service_rate": (70, 200)}, threads=1)
kafka = partial(dl.whatif_kafka, reps=2, arrival_rate=5, threads=1)
search = partial(dl.search_schedules, memory="64MB")


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
