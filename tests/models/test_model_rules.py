"""Every built-in model states its rules without a parameter, and a call gets only those that apply to it."""

import re
from typing import Any

import pytest

import distlab as dl
from distlab._inputs import setup
from distlab._inputs.model_rules import list_rules

ALL = [name for name in dl.models().names if name != "lab.probe"]
CLOSED_LOOP = "Each client has one operation at a time"
ONE_LOG = "All keys of a group share one log and one leader."


def list_rules_of_setup(name: str, **params: Any) -> list[str]:
    return list_rules(*setup.read(dl.setup(name, **params)))


def list_rules_of_result(result: Any) -> list[str]:
    return list_rules(result.model, result.data.rows, result.data.pool)


def mentions(rules: list[str], words: str) -> bool:
    return any(words in rule for rule in rules)


@pytest.mark.parametrize("name", ALL)
def test_two_to_four_short_sentences_apply_to_the_defaults(name: str) -> None:
    model = dl.models()[name]
    rules = list_rules(model, model.defaults(), [])
    own_rules = [rule for rule in rules if not re.match(r"[a-z_.]+: ", rule)]
    assert 2 <= len(own_rules) <= 4
    for rule in own_rules:
        assert re.fullmatch(r"[A-Z].{20,110}\.", rule)
        assert rule not in model.doc


@pytest.mark.parametrize("coordination", ["local", "split", "central", "gossip", "leased"])
def test_a_rule_is_listed_only_where_its_condition_holds(coordination: str) -> None:
    rules = list_rules_of_setup("services.rate_limiter", coordination=coordination)
    assert mentions(rules, "reads the current counts of the others") == (coordination == "gossip")


def test_a_sweep_has_the_rules_of_all_its_points_once() -> None:
    sweep = dl.sweep(
        "services.rate_limiter", coordination=["gossip", "leased"], duration=1, warmup=0.5, reps=1
    )
    rules = list_rules_of_result(sweep)
    assert mentions(rules, "current counts") and mentions(rules, "Leased tokens")
    assert not mentions(rules, "equal part")
    assert len(rules) == len(set(rules))


def test_a_design_on_the_test_bed_has_its_rules_but_not_those_of_its_own_load() -> None:
    assert mentions(list_rules_of_setup("consensus.raft"), CLOSED_LOOP)
    rules = list_rules_of_setup("lab.testbed", model="consensus.raft")
    assert f"consensus.raft: {ONE_LOG}" in rules
    # The bed imposes a processing time, which Raft by itself does not have.
    assert mentions(rules, "as on a single core")
    assert not mentions(rules, CLOSED_LOOP)


def test_a_component_has_its_rules_under_the_name_of_its_service() -> None:
    topology = dl.table([{"name": "web", "calls": ["db"]}, {"name": "db", "model": "consensus.raft"}])
    rules = list_rules_of_setup("services.graph", topology=topology)
    assert f"db: {ONE_LOG}" in rules
    assert not mentions(rules, CLOSED_LOOP)


@pytest.mark.parametrize("name", ["services.autoscaler", "services.graph", "messaging.partitioned_log"])
def test_the_poll_of_an_autoscaler_is_stated_if_it_scales_to_zero(name: str) -> None:
    for fewest in (0, 1):
        rules = list_rules_of_setup(name, autoscaler="target", min_replicas=fewest)
        assert mentions(rules, "every 30 s") == (fewest == 0)
