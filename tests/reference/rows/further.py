"""Writes further.jsonl: the models and quantities of public.jsonl at other parameters, without distlab.

Each function in the further_*.py beside this file computes one model's quantities, and its docstring is
the source of its rows. tests/models/test_reference.py checks that it also reproduces the public rows.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import further_queues
import further_services
import further_systems
from further_formula import Formula

HERE = Path(__file__).resolve().parent
FORMULAS = further_queues.FORMULAS | further_systems.FORMULAS | further_services.FORMULAS


def expected(formula: Formula, params: dict[str, Any]) -> dict[str, Any]:
    """quantity -> value, in plain numbers and lists."""
    return json.loads(json.dumps(formula.compute(**params), default=lambda value: value.tolist()))


def rows_of(formula: Formula, params: dict[str, Any], case: int, public: list[Any]) -> list[dict[str, Any]]:
    """A row for each quantity, with the topic and the tolerance of a public row of that quantity."""
    found = []
    for number, (quantity, value) in enumerate(expected(formula, params).items()):
        like = next(row for row in public if (row["model"], row["quantity"]) == (formula.model, quantity))
        row = {"id": f"further.{formula.compute.__name__}.{case}.{number}", "topic": like["topic"]}
        row |= {"model": formula.model, "params": params, "quantity": quantity, "expected": value}
        row |= {key: like[key] for key in ("rel_tol", "abs_tol") if key in like}
        found.append(row | {"source": formula.compute.__doc__, "verified_by": "computed (further.py)"})
    return found


def rows() -> list[dict[str, Any]]:
    """The rows of all cases."""
    public = [json.loads(line) for line in (HERE / "public.jsonl").read_text(encoding="utf-8").splitlines()]
    return [
        row
        for formula in FORMULAS.values()
        for case, params in enumerate(formula.cases)
        for row in rows_of(formula, params, case, public)
    ]


if __name__ == "__main__":
    (HERE / "further.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows()), encoding="utf-8")
