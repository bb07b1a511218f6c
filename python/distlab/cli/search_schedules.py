"""`distlab search-schedules`: is there a schedule in which a protocol violates an invariant?"""

from __future__ import annotations

import re
from typing import Any

from distlab._base.checks import short
from distlab._inputs.recipe import read_literal, value_of
from distlab._outputs.warned import make_records
from distlab._studies.search.model_swarm import swarm_model_of
from distlab._studies.search.schedules import model_of, search_schedules, settings_of_a_search, targets
from distlab._studies.search.settings import SWARM
from distlab._studies.search.swarm import RECIPE
from distlab.cli import options, own_model
from distlab.cli.terminal import (
    EXIT_BROKEN,
    EXIT_DONE,
    EXIT_INTERRUPTED,
    EXIT_UNKNOWN,
    PROG,
    Mistake,
    Parser,
    write_json,
)

EXAMPLE = f"{PROG} search-schedules consensus.raft --bug vote_not_persisted crashes=1"
OPTIONS = ("bug", "strategy", "schedule", "seed", "threads", "memory")
JSON_ATTRIBUTES = (
    "holds broken limit crowded states generated longest runs failures first_failure found_length collision "
    "seconds memory steps verdict tried reached requests ignored caveats"
)


def command(argv: list[str]) -> int:
    """Parse the options, search, and print the answer. Exit code 0: holds, 1: broken, 3: unknown."""
    args = _parser().read(argv, "search-schedules")
    if args.target is None:
        raise Mistake(f"search-schedules needs a target: {', '.join(targets())}; for example: {EXAMPLE}")
    words = [f"strategy={args.strategy}", f"schedule={args.schedule}", *args.pairs]
    is_swarm = any(word == f"strategy={SWARM}" or word.startswith(f"schedule={RECIPE}:") for word in words)
    target, settings = _read_target(args.target, args.pairs, is_swarm)
    for name in OPTIONS:  # --seed 3 and seed=3 are the same
        value = getattr(args, name) or settings.pop(name, None)
        if value is not None:
            settings[name] = options.integer(name, value) if name in ("seed", "threads") else value
    result = search_schedules(target, **settings)
    if args.format == "json":
        document: dict[str, object] = {
            "target": result.target,
            "strategy": result.strategy,
            "scope": result.scope,
        }
        document |= {name: getattr(result, name) for name in JSON_ATTRIBUTES.split()}
        write_json(document | {"schedule": str(result.schedule), "warnings": make_records(result.warnings)})
    else:
        print(result.summary())
        if result.holds is False:
            print(f"\nto run it again, add: --schedule {result.schedule}")
    if result.limit in ("stopped by the caller", "it was stopped"):
        return EXIT_INTERRUPTED
    return {True: EXIT_DONE, False: EXIT_BROKEN, None: EXIT_UNKNOWN}[result.holds]


def _read_target(name: str, pairs: list[str], is_swarm: bool) -> tuple[Any, dict[str, Any]]:
    """Return what is to be searched, and its settings. A cluster takes them as Python's literals."""
    if not own_model.is_reference(name):
        return name, _parse_pairs(name, pairs, is_swarm)
    texts = dict(map(_split_pair, pairs))
    return own_model.load(name).code, {key: read_literal(text) for key, text in texts.items()}


def _split_pair(pair: str) -> tuple[str, str]:
    name, equals, value = pair.partition("=")
    if not equals or not name.strip():
        raise Mistake(f"expected name=value, got {short(pair)}")
    return name.strip().replace("-", "_"), value


def _parse_pairs(target: str, pairs: list[str], is_swarm: bool) -> dict[str, Any]:
    """Parse name=value pairs: a parameter by the type of its field, a search setting mostly as text."""
    model = swarm_model_of(target) if is_swarm else model_of(target)
    settings: dict[str, Any] = {}
    search_settings, parameters = settings_of_a_search(), [field.name for field in model.fields]
    for name, value in map(_split_pair, pairs):
        if name in parameters and name not in search_settings:
            has_sizes = is_swarm and model.field(name).type == "int" and re.fullmatch(r"\d+(,\d+)+", value)
            settings[name] = list(map(int, value.split(","))) if has_sizes else value_of(model, name, value)
        elif is_swarm and name in search_settings:
            switch = {"true": True, "false": False}.get(value.lower(), value)
            settings[name] = int(value) if value.isdecimal() else switch
        else:
            settings[name] = value
    return settings


def _parser() -> Parser:
    parser = Parser(
        prog=f"{PROG} search-schedules",
        usage="%(prog)s TARGET [name=value ...]",
        description="Search the schedules of a system for one that violates an invariant.",
        epilog=f"targets: {', '.join(targets())}\nscope and search: {', '.join(settings_of_a_search())}\n"
        f"example:\n  {EXAMPLE}\nexit codes: 0 no invariant is violated, 1 broken, 3 unknown",
    )
    parser.add_argument("target", nargs="?", help="a model that runs a protocol, or a small system")
    parser.add_argument("pairs", nargs="*", metavar="name=value", help="scope, search and parameters")
    parser.add_argument("--bug", metavar="NAME", help="a planted mistake of the target")
    parser.add_argument("--strategy", metavar="NAME", help="how schedules are chosen (default breadth_first)")
    parser.add_argument("--schedule", metavar="TEXT", help="run this schedule again instead of searching")
    parser.add_argument("--seed", metavar="N", help="root of all randomness (default 1)")
    parser.add_argument("--threads", metavar="N", help="threads (default: every core)")
    parser.add_argument("--memory", metavar="SIZE", help="largest memory (default 1GiB)")
    parser.add_argument("--format", choices=("text", "json"), default="text", help="how to print")
    return parser
