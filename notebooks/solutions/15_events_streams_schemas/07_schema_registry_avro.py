"""The conclusions of L15.07. The tests run them with the notebook's variables."""

import json
from pathlib import Path

from distlab.lesson.graders import order_schema

SCHEMAS = "messaging.schema_evolution"
history = dl.table({"schema_change": ["add_field_with_default", "remove_default"]})
lagging = dict(producers=2, consumers=1, arrival_rate=0.4, release_interval=10, rollout=8, upgrade_lead=0)
strict = dl.sweep(
    SCHEMAS, **lagging, changes=history, consumer_delay=22, mode="backward_transitive", reps=20, seed=64
)


def claim_bytes():
    """Ann's order takes six bytes"""
    assert record.getvalue().hex(" ") == "0e 06 41 6e 6e 04"
    assert (v1, v2) == (order_schema.V1, order_schema.V2)


def claim_resolution():
    """A reader skips the fields that it does not know, and needs a default for those"""
    old = {"id": 7, "customer": "Ann", "quantity": 2}
    assert order_schema.read_back(old | {"currency": "USD"}, v2, v1) == old
    assert order_schema.read_back(old, v1, v2) == old | {"currency": "EUR"}
    assert "No default" in order_schema.read_back(old, v1 | {"fields": ORDER[:2]}, v1)
    assert added.undecodable == 0 == added.wrong_values


def claim_head_start():
    """To avoid them all, the consumers must finish before the producers begin."""
    failed = removal.mean("undecodable")
    assert (failed[:5] > 0).all() and not failed[5:].any()
    assert dl.run(SCHEMAS, producers=5, consumers=10, schema_change="remove_field").safe_orders == 1


def claim_order():
    """With BACKWARD, consumers upgrade first. With FORWARD, producers do

    With FULL, no read fails in either order.
    """
    orders = ["consumers_first", "producers_first"]
    for mode, safe in ("backward", [True, False]), ("forward", [False, True]), ("full", [True, True]):
        runs = dl.sweep(SCHEMAS, schema_change="random", mode=mode, upgrade_order=orders, reps=30, seed=2)
        assert (runs.mean("undecodable") == 0).tolist() == safe


def claim_lagging_consumer():
    """each consumer must have read the last old record before it upgrades"""
    change = dict(schema_change="add_field", mode="forward", upgrade_order="producers_first")
    runs = dl.sweep(SCHEMAS, **change, consumer_delay=3600, upgrade_lead=[3600, 7200], reps=4, seed=2)
    assert runs.mean("undecodable")[0] > 0 == runs.mean("undecodable")[1]


def claim_transitive():
    """Only a transitive mode guarantees that old records in the log stay readable"""
    assert late.rejected_versions == 0 < late.undecodable and strict.mean("rejected_versions") == 1
    modes = ["backward", "forward_transitive", "backward_transitive", "full_transitive"]
    runs = dl.sweep(
        SCHEMAS, schema_change="random", versions=7, mode=modes, reps=150, arrival_rate=1e-3, seed=2
    )
    assert (runs.mean("replay_undecodable") == 0).tolist() == [False, False, True, True]


def claim_meaning():
    """A registry checks that records decode, not that they mean the same."""
    for change in "rename_with_default", "change_meaning":
        run = dl.run(SCHEMAS, schema_change=change, mode="full_transitive")
        assert run.rejected_versions == 0 == run.undecodable and run.wrong_values > 0


def claim_two_releases():
    """first give it a default, and remove it when all consumers have that version"""
    steps = dl.table(
        {"schema_change": ["add_default", "remove_field_with_default"], "field": ["quantity"] * 2}
    )
    for first in "consumers_first", "producers_first":
        run = dl.run(SCHEMAS, changes=steps, upgrade_order=first)
        assert run.undecodable == 0 == run.rejected_versions


def check_failed_reads():
    check("failed reads, by formula", "theory", removal, column="undecodable")


def check_transitive_mode():
    check("failed reads with a transitive mode", 0, strict, column="undecodable")


def numbers():
    says("Starting together costs # failed reads.", removal.sel(minutes=0).mean("undecodable"))


def edit_1():
    assert list(edited('consumer_delay="1h"').mine.mean("undecodable") > 0) == [True] * 4 + [False] * 2


def edit_2():
    plot = 'x="upgrade_lead", y="undecodable", xlabel="Head start (min)", logy=False', 'y="undecodable"'
    mine = edited('upgrade_lead=0, rollout=["1min", "10min", "1h"]', plot).mine
    says("# failed reads for an hour, and # for a minute", *mine.mean("undecodable")[[-1, 0]])


def edit_3():
    rename = 'schema_change="rename_with_default"', ('y="undecodable"', 'y="wrong_values"')
    for first in "producers_first", "consumers_first":
        wrong = edited(*rename, f"upgrade_order={first!r}").mine.mean("wrong_values")
        assert wrong.argmin() == 0
        says("least bad, with about #.", wrong[0], to=100)


def edit_own_schemas():
    """For your own schemas, give it their folder"""
    schemas = edited(cell="CURRENCY = ")
    Path("schemas").mkdir()
    for name in "v1", "v2":
        Path(f"schemas/order_{name}.avsc").write_text(json.dumps(getattr(schemas, name)))
    output = edited(("[v1, v2]", '"schemas/"'), cell="dl.check_schemas(").output
    assert "order_v2.avsc  full_transitive" in output
