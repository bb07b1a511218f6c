"""The settings that the flags of `distlab maelstrom` stand for. No program is started."""

import pytest

from distlab.cli import maelstrom, maelstrom_setup
from distlab.cli.terminal import Mistake


@pytest.fixture
def settings_of(monkeypatch):
    monkeypatch.setattr(maelstrom_setup, "MaelstromCluster", lambda _nodes, **settings: settings)
    parser = maelstrom._parser()
    return lambda flags: maelstrom_setup.cluster_of(
        parser.parse_args(["--node-count=4", *flags.split()]), None, 1
    )


def test_flags_become_settings(settings_of):
    for flags, expected in {
        "": {"clients": 8, "op_timeout": 1, "heal_time": 0, "delay": None},
        "-w broadcast": {"clients": 4, "op_timeout": 5, "heal_time": 20},
        "--concurrency 3": {"clients": 3},
        "--rate 0": {"workload": None},
        "--rate 0 client-rate=2": {"workload": "lin-kv"},
        "--latency 200": {"delay": "constant(200.0ms)", "op_timeout": 2},
        "--latency 0.5 --latency-dist uniform": {"delay": "uniform(0ms, 1.0ms)"},
        "--nemesis kill": {"crash_rate": 1 / 40, "restart": "exponential(10.0s)"},
        "--nemesis pause --time-limit 8": {"pause_rate": 1 / 8, "duration": 8},
        "--nemesis partition": {"partition_rate": None},
        "--nemesis partition --nemesis-interval 2 duration=9": {"partition_rate": 0.5, "faults": None},
    }.items():
        settings = settings_of(flags)
        assert {name: settings.get(name) for name in expected} == expected, flags


def test_values_out_of_range_are_refused(settings_of):
    for flag, values in {
        "--time-limit": ["0", "inf"],
        "--latency": ["-1", "inf"],
        "--concurrency": ["0n", "n"],
        "--nemesis-interval": ["0", "inf", "0.01"],
    }.items():
        for value in values:
            with pytest.raises(Mistake, match=f"{flag} must be"):
                settings_of(f"--nemesis partition {flag}={value}")
