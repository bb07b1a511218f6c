"""The pictures and pages of studies: titles, slides, labels that agree with their numbers, failed requests.

The witness is the M/M/1/K queue, whose loss has a short formula.
"""

import numpy as np
import pytest

import distlab as dl
from distlab._base import style, units
from distlab._live import catalogue
from distlab._plots.converge import plot_convergence
from distlab._studies.explore.live import Live

EXACT, STATION = "queueing.analytic", "queueing.station"
QUEUE = {"system": "mmck", "capacity": 4, "threads": 1}
LOADS = {"arrival_rate": (10, 200), "service_rate": (80, 120)}
POOL = QUEUE | {"vary": {"servers": (1, 4)}, "arrival_rate": 150, "cost": "servers"}


def loss(arrival_rate, service_rate=100):
    load = np.asarray(arrival_rate) / service_rate
    return load**4 / sum(load**k for k in range(5))


def solution():
    asked = {"vary": "arrival_rate", "between": (10, 200), "column": "latency_mean", "target": "20ms"}
    return dl.solve(EXACT, **asked, goals=["utilisation < 90%", "loss < 90%"], **QUEUE)


def sample():
    return dl.sample(EXACT, vary=LOADS, points=32, **QUEUE)


def load_test():
    rates = [10, 20, 30, 45, 60]
    times = dl.sweep(EXACT, arrival_rate=rates, **QUEUE)["latency_mean"] * [1.01, 0.98, 1, 1.02, 0.99]
    return dl.fit(
        EXACT, {"arrival_rate": rates, "latency_mean": times}, vary={"service_rate": (50, 200)}, **QUEUE
    )


def sale():
    base = {"model": STATION, "parameters": {"capacity": 4, "arrival_rate": 20, "jobs": 1000}}
    return dl.whatif(base, variants={"sale": {"arrival_rate": 150}, "two": {"servers": 2}}, reps=4, threads=1)


def repeated():
    return dl.sweep(STATION, capacity=4, jobs=200, reps=12, threads=1)


LATENCIES = {
    "solve": lambda **how: solution().plot(**how),
    "sample": lambda **how: sample().plot(y="wait", **how),
    "fit": lambda **how: load_test().plot(**how),
    "change": lambda **how: sale().plot(**how),
    "tail": lambda **how: sale().plot("tail", **how),
    "convergence": lambda **how: plot_convergence(repeated(), "latency_mean", **how),
    "sensitivity": lambda **how: dl.sensitivity(EXACT, vary=LOADS, column="wait", points=64, **QUEUE).plot(
        **how
    ),
    "optimum": lambda **how: dl.optimise(EXACT, goals=["wait < 5ms", "loss < 20%"], **POOL).plot(**how),
    "front": lambda **how: dl.optimise(EXACT, against="latency_mean", goals="loss < 90%", **POOL).plot(**how),
}
OTHERS = {
    "region": lambda **how: dl.failure_region(sample(), goals="loss < 20%").plot(**how),
    "scalability": lambda **how: dl.fit_scalability([1, 2, 4, 8, 16], [10, 19, 32, 46, 47]).plot(**how),
    "caches": lambda **how: dl.miss_ratios(np.random.default_rng(1).zipf(1.3, 500) % 99).plot(**how),
}


@pytest.mark.parametrize("name", LATENCIES | OTHERS)
def test_a_slide_has_a_title_and_tells_of_lost_jobs(name):
    from matplotlib.text import Text

    picture = (LATENCIES | OTHERS)[name](slide=True)
    width, height = picture.figure.get_size_inches()
    assert width / height == pytest.approx(16 / 9) and picture.figure.get_suptitle() and not picture.clashes()
    words = " ".join(text.get_text().replace("\n", " ") for text in picture.figure.findobj(Text))
    assert ("jobs are lost" in words) == (name in LATENCIES)


def test_on_given_axes_a_solution_rings_the_latencies_that_leave_jobs_out():
    latency, busy = solution().plot(style.canvas(None)[1]), solution().plot().axes[1]
    rates = latency.lines[0].get_xdata()
    assert latency.collections[-1].get_offsets()[:, 0].tolist() == rates[loss(rates) >= 0.01].tolist()
    assert busy.lines[0].get_ydata() == pytest.approx(rates / 100 * (1 - loss(rates)))
    assert busy.yaxis.get_major_formatter()(0.5) == "50\u202f%"


def test_a_table_has_labels_and_names_while_its_text_has_names():
    found = solution()
    busy, html = found.value / 100 * (1 - loss(found.value)), found._repr_html_()
    assert f"utilisation is {busy:.4g}" in str(found) and f"{100 * busy:.4g} %" in html
    assert (
        "<code>utilisation</code>" in html and units.column_title(found.model.column("utilisation")) in html
    )


def test_a_sample_takes_formulas_labels_and_levels():
    points = sample()
    labels = {"xlabel": "Jobs (1/min)", "ylabel": "Served (%)", "title": "Mine"}
    picture = points.plot("arrival_rate", "1 - loss", levels={"floor": 0.1}, **labels)
    ax, (rates, speeds) = picture.axes, (points.aux[name][1] for name in LOADS)
    assert np.allclose(ax.collections[0].get_offsets().T, [60 * rates, 100 * (1 - loss(rates, speeds))])
    assert [ax.get_xlabel(), ax.get_ylabel(), picture.figure.get_suptitle()] == list(labels.values())
    assert ax.get_ylim()[0] < ax.lines[-1].get_ydata()[0] == 10
    named = points.plot("arrival_rate", {"lost": "loss", "busy": "utilisation"})
    assert named.axes.get_legend_handles_labels()[1] == ["lost", "busy"]
    with pytest.raises(ValueError, match="same unit"):
        points.plot(y=["loss", "wait"])
    with pytest.raises(ValueError, match="xlabel needs"):
        points.plot(xlabel="Load")


def test_per_cent_in_the_playground_means_a_factor_of_100():
    for entry in catalogue.entries(model for model in dl.models() if model.built_in):
        for one in entry["columns"]:
            assert one["label"].endswith("(%)") == (one["factor"] == 100), (entry["name"], one["name"])
        for one in entry["fields"]:
            assert (one["unit"] == "%") == (one["factor"] == 100) and "(%)" not in one["label"]


def test_an_axis_that_borrows_the_name_of_a_share_keeps_its_numbers():
    borrowed = dl.axis("loss", [1, 2], lambda percent: {"loss": percent / 100})
    for along, is_share in ((dl.axis("loss", [0.01, 0.02]), True), (borrowed, False)):
        x = Live("consensus.raft", along, duration=1, reps=1).spec["x"]
        assert [(point["at"], point["text"]) for point in x["points"]] == [(1, "0.01"), (2, "0.02")]
        assert x["label"].endswith("(%)") == is_share
