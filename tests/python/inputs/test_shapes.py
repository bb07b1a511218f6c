"""An argument of a distribution, and a cluster's mean, give the same runs as the distribution written out."""

import pytest

import distlab as dl

STATION, SMALL = "queueing.station", {"jobs": 200, "reps": 2, "threads": 1}
TEXTS = ["lognormal(median=2ms, sigma=0.5)", "lognormal(median=2ms, sigma=1)"]


class Echo(dl.Node):
    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"])


@pytest.mark.parametrize(
    ("model", "name", "fixed"),
    [(STATION, "service", {}), ("services.graph", "db.service", {"topology": "name=web, calls=db; name=db"})],
)
def test_an_argument_is_an_axis(model, name, fixed, tmp_path):
    written = dl.sweep(model, **{name: TEXTS}, **fixed, **SMALL)
    swept = dl.sweep(model, **{name: TEXTS[1], f"{name}.sigma": [0.5, 1]}, **fixed, **SMALL)
    assert swept.array.tobytes() == written.array.tobytes()
    swept.save(tmp_path / "a.npz")
    assert dl.load(tmp_path / "a.npz").replay(0).fingerprint == written.replay(0).fingerprint
    with pytest.raises(ValueError, match="give the whole distribution"):
        dl.grow(swept, **{f"{name}.sigma": [0.7]})


def test_other_arguments_stay_as_written_and_the_mean_comes_last():
    given = {"service": "lognormal(median=2ms, p99=20ms)", "service.median": "4ms", "jobs": 200}
    wanted = dl.lognormal(median="4ms", p99="20ms")
    assert dl.run(STATION, **given).params["service"] == wanted
    assert dl.run(STATION, **{"service.mean": "1ms"}, **given).params["service"] == wanted.with_mean("1ms")


def test_two_arguments_make_a_grid():
    axes = {"service.median": ["1ms", "2ms", "3ms"], "service.sigma": [0.5, 1]}
    swept = dl.sweep(STATION, service=TEXTS[1], **axes, **SMALL)
    assert swept.replay((1, 0)).params["service"] == dl.distribution(TEXTS[0])


@pytest.mark.parametrize(("service", "message"), [("2ms", "has sigma=... once"), (TEXTS, "not an axis")])
def test_an_argument_needs_one_text_that_names_it(service, message):
    with pytest.raises(ValueError, match=message):
        dl.sweep(STATION, service=service, **{"service.sigma": [0.5, 1]})


def test_a_cluster_takes_means_and_arguments():
    cluster = dl.Cluster([Echo], workload="echo", duration=0.3, heal_time=0, delay=TEXTS[1])
    wanted = cluster.run(delay=dl.distribution(TEXTS[0]).with_mean("5ms")).fingerprint
    assert cluster.run(**{"delay.mean": "5ms", "delay.sigma": 0.5}).fingerprint == wanted
    swept = cluster.sweep(**{"delay.mean": ["1ms", "5ms"], "delay.sigma": 0.5}, reps=1, executor="threads")
    assert swept.replay(1).fingerprint == wanted != swept.replay(0).fingerprint


@pytest.mark.parametrize(
    ("argument", "value_type", "unit"),
    [("sigma", "double", None), ("k", "int", None), ("p99", "double", "s"), ("mean1", "double", "s")],
)
def test_an_argument_has_its_type_and_unit(argument, value_type, unit):
    field = dl.queueing.station.field(f"service.{argument}")
    assert (field.type, field.unit) == (value_type, unit)


def test_the_position_of_samples_in_the_pool_is_no_argument():
    with pytest.raises(dl.UnknownNameError):
        dl.queueing.station.field("service.first")
