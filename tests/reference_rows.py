"""Published, closed-form and independently computed results, and the calls of distlab that reproduce them.

tests/reference/README.md describes the rows and the files of answers. `python tests/reference_rows.py` counts
the rows that have an answer, and gives the reason for each of the others.
"""

from __future__ import annotations

import ast
import builtins
import collections
import functools
import json
import math
import os
import re
import tomllib
import warnings
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

import numpy as np

import distlab as dl
from distlab import _core
from distlab._inputs.call import resolve
from distlab._outputs import theory

Row = dict[str, Any]
Answer = dict[str, Any]
Known = dict[tuple[str, str], list[Answer]]

ROOT = Path(__file__).resolve().parents[1]
ANSWERS = ROOT / "tests" / "reference"
ROWS = ANSWERS / "rows"
REPS = 30  # of a simulation; its own four standard errors are added to the row's tolerance
LONGER = 20  # times as many repetitions at most, for a rare event
VAGUE = 0.5  # a value is no answer if four standard errors exceed this share of the expected one
BUILTINS = "sum zip range len min max abs round int float dict list all"
HELPERS = {name: getattr(builtins, name) for name in BUILTINS.split()}
HELPERS |= {"math": math, "np": np, "re": re, "dl": dl}


class Declined(Exception):
    """An answer cannot take a row; the text says why."""


def named() -> Path | None:
    """The file of rows that DISTLAB_REFERENCE names in place of the repository's."""
    name = os.environ.get("DISTLAB_REFERENCE")
    return Path(name) if name else None


def read(file: Path) -> list[Row]:
    """The rows of a file. A file that is missing or empty is an error."""
    if not file.is_file():
        raise FileNotFoundError(f"expected a file of reference rows at {file}")
    found = [json.loads(line) for line in file.read_text(encoding="utf-8").splitlines() if line.strip()]
    if not found:
        raise ValueError(f"expected reference rows in {file}, got none")
    return found


def own_rows() -> list[Row]:
    """The rows of the repository."""
    return read(ROWS / "public.jsonl") + read(ROWS / "further.jsonl")


def rows() -> list[Row]:
    """The rows to test."""
    file = named()
    return read(file) if file else own_rows()


def unanswered() -> dict[str, str]:
    """id or model of a row of the repository -> why it has no answer."""
    return tomllib.loads((ROWS / "unanswered.toml").read_text(encoding="utf-8"))


def answers() -> Known:
    """(model, quantity) -> the answers to it; each knows which model of distlab to run."""
    found = collections.defaultdict(list)
    for path in sorted((ROOT / "tests/models").glob("*/*/reference.toml")):
        for answer in tomllib.loads(path.read_text(encoding="utf-8"))["answer"]:
            answer["run"] = ".".join(path.parts[-3:-1])
            for model in answer["models"]:
                for quantity in answer["quantities"]:
                    own = answer.get("only", {}).get(quantity, {})
                    params = answer.get("params", {}) | own.get("params", {})
                    found[model, quantity].append(answer | own | {"params": params})
    return dict(found)


@functools.cache
def models() -> dict[str, dl.Model]:
    """name -> model of this build."""
    return {model.name: model for model in dl.models()}


def evaluate(text: str, names: Mapping[str, Any]) -> Any:
    """An expression of a file of answers over the given names."""
    return eval(f"({text})", {**HELPERS, **names})  # our own file, not a user's


@functools.cache
def names_in(text: str) -> frozenset[str]:
    """The names that an expression reads, without helpers and the variables of its comprehensions."""
    names = [node for node in ast.walk(ast.parse(f"({text})")) if isinstance(node, ast.Name)]
    bound = {node.id for node in names if isinstance(node.ctx, ast.Store)}
    return frozenset(node.id for node in names) - bound - set(HELPERS)


def expressions(answer: Answer, quantity: str) -> Iterator[tuple[str, set[str]]]:
    """Each expression that decides the value of a quantity, with the names in it that the runs provide."""
    model = models()[answer["run"]]
    tables = set(model.outputs.names)
    runs = answer.get("runs", {})
    columns = set(runs or answer.get("observe") or {*model.columns.names, *tables})
    solved = {"x"} if "solve" in answer else set()
    for part in (answer, *runs.values()):
        for texts in (part.get("params", {}), *part.get("tables", {}).values()):
            yield from ((text, solved) for text in texts.values())
    for text in answer.get("observe", {}).values():
        yield text, {"run", "group", *(answer["keep"] or ()), *answer["observe"]}
    if "call" in answer:
        yield answer["call"], set()
    if "solve" in answer:
        yield answer["solve"]["until"], columns | solved
    yield answer["quantities"][quantity], {"result"} if "call" in answer else columns | solved


def parameters_of(answer: Answer, quantity: str) -> set[str]:
    """The parameters of a row from which an answer computes a quantity. Conditions do not count."""
    used = {name for text, provided in expressions(answer, quantity) for name in names_in(text) - provided}
    for name, text in reversed(answer.get("let", {}).items()):
        if name in used:
            used = used - {name} | names_in(text)
    return used


def unread(row: Row, answer: Answer) -> set[str]:
    """The parameters of a row that an answer neither uses, nor fixes, nor declares irrelevant."""
    declared = {*answer.get("fixed", ()), *answer.get("ignores", ())}
    return set(row["params"]) - parameters_of(answer, row["quantity"]) - declared


def scope(row: Row, answer: Answer) -> dict[str, Any]:
    """A row's parameters and the answer's `let`. Raises Declined if the answer cannot take the row."""
    given = dict(row["params"])
    if missing := parameters_of(answer, row["quantity"]) - set(given):
        raise Declined(f"the row lacks {', '.join(sorted(missing))}")
    if extra := unread(row, answer):
        raise Declined(f"the answer does not use {', '.join(sorted(extra))}")
    for name, value in answer.get("fixed", {}).items():
        if given.get(name, value) != value:
            raise Declined(f"needs {name} = {value!r}, got {given[name]!r}")
    conditions = dict(answer.get("requires", {}))
    for name, text in [*answer.get("let", {}).items(), (None, None)]:
        for condition in [c for c in conditions if name is None or names_in(c) <= set(given)]:
            reason = conditions.pop(condition)  # as early as possible, so that it protects the next `let`
            if not number(condition, given):
                raise Declined(f"needs {condition}: {reason}")
        if name is not None:
            given[name] = number(text, given)
    return given


def repetitions(row: Row, answer: Answer, given: dict[str, Any]) -> int:
    """The answer's repetitions, or more if the row's probability is closer to 0 or 1 than they resolve."""
    near = row.get("abs_tol") or 0  # within this, a simulation that sees no event agrees
    distances = [min(abs(v), abs(1 - v)) for v in flat(row.get("expected", []))]
    least = number(answer.get("resolves", 0), given)
    factor = max([1, *(least / distance for distance in distances if distance > near)])
    if factor > LONGER:
        raise Declined(f"the simulation is too short for a probability within {least / LONGER:.2g} of 0 or 1")
    return math.ceil(factor * number(answer.get("reps", REPS), given))


def number(value: Any, given: Mapping[str, Any]) -> Any:
    """A plain value, or an expression of a row's parameters."""
    try:
        return evaluate(value, given) if isinstance(value, str) else value
    except ArithmeticError as error:
        raise Declined(f"cannot compute {value}: {error}") from error


def refusal(row: Row, answer: Answer) -> str | None:
    """Why an answer cannot take a row, as far as that is known without a run; None if it can."""
    try:
        repetitions(row, answer, scope(row, answer))
    except Declined as declined:
        return f"{answer['run']}: {declined}"
    return None


def answers_to(row: Row, known: Known) -> list[Answer]:
    """Every answer that takes a row."""
    return [a for a in known.get((row["model"], row["quantity"]), ()) if refusal(row, a) is None]


def why_unanswered(row: Row, known: Known) -> str:
    """The reason why no answer takes a row."""
    refusals = [refusal(row, answer) for answer in known.get((row["model"], row["quantity"]), ())]
    listed = unanswered().get(row["model"], "no answer is written for this model and quantity")
    return "; ".join(dict.fromkeys(filter(None, refusals))) or listed


class Columns(dict[str, Any]):
    """Columns of one of several runs, written run.column."""

    __getattr__ = dict.__getitem__


def observe(answer: Answer, arguments: dict[str, Any], given: dict[str, Any]) -> tuple[Columns, Columns]:
    """Means and standard errors of an answer's own columns. A single repetition has to be exact."""
    samples = collections.defaultdict(list)
    size = number(answer.get("group", 1), given)
    for rep in range(answer["reps"]):
        seeds = range(rep * size + 1, (rep + 1) * size + 1)
        group = [dl.run(answer["run"], seed=seed, keep=answer["keep"], **arguments) for seed in seeds]
        names = {**given, **group[0].tables, "run": group[0], "group": group}
        for name, text in answer["observe"].items():
            names[name] = evaluate(text, names)
            if np.ndim(names[name]) == 0:  # an array is a step towards the columns after it
                samples[name].append(float(names[name]))
    errors = {name: np.std(v, ddof=1) / math.sqrt(len(v)) for name, v in samples.items() if len(v) > 1}
    return Columns({name: np.mean(v) for name, v in samples.items()}), Columns(errors)


def measure(
    answer: Answer, arguments: dict[str, Any], wanted: str, given: dict[str, Any]
) -> tuple[Columns, Columns]:
    """The columns of one run, and the standard errors of those that are in the expression."""
    if "observe" in answer:
        return observe(answer, arguments, given)
    model = models()[answer["run"]]
    used = sorted(set(re.findall(r"\w+", wanted)) & set(model.columns.names))
    plan = resolve(model, arguments)
    if answer.get("theory"):  # as Run.theory, without the time for the simulation
        values = np.ravel(_core.theory(model.name, plan.rows.reshape(1), plan.pool))
        columns = Columns(zip(model.theory_columns, values.tolist(), strict=True))
        missing = theory.reasons(model, plan.rows, plan.pool)[0]
        if (unknown := [name for name in used if name in missing]) and "solve" not in answer:
            raise Declined(f"the closed form of {unknown[0]} {missing[unknown[0]]}")
    elif model.for_rows(plan.rows).exact:
        run = dl.run(model.name, keep=True, **arguments)
        columns = Columns(dict(run.metrics) | run.tables)
    else:
        sweep = dl.sweep(model.name, reps=answer["reps"], seed=1, **arguments)
        stats = {name: sweep.stats(name) for name in used}
        means, errors = ({name: float(s[part]) for name, s in stats.items()} for part in ("mean", "se"))
        return Columns(means), Columns(errors)
    # The last bit of a double matters where a quantity is a small difference, such as 1 - availability.
    return columns, Columns({name: math.ulp(columns[name]) for name in used})


def compute(row: Row, answer: Answer) -> tuple[Any, Any]:
    """(value, standard error) of a row's quantity, both nested like the row's expectation; or Declined."""
    wanted, given = answer["quantities"][row["quantity"]], scope(row, answer)
    answer = answer | {"reps": repetitions(row, answer, given)}
    if "call" in answer:
        return with_error(wanted, given | {"result": refused_by_model(evaluate, answer["call"], given)}, [])
    if "solve" in answer:
        given = given | {"x": solve(answer, given)}
    return value_of(wanted, answer, given)


def refused_by_model(function: Callable[..., Any], *arguments: Any) -> Any:
    """The result of a call of distlab; a value that distlab refuses means that the row is declined."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", dl.DistlabWarning)  # overload is the point of some rows
            return function(*arguments)
    except (ValueError, dl.BudgetError) as error:
        raise Declined(f"the model refuses: {error}") from error


def solve(answer: Answer, given: dict[str, Any]) -> float:
    """The largest x at which `until` turns true: the last of `steps` intervals where it does, bisected."""
    how = answer["solve"]
    low, high, within = (number(how[name], given) for name in ("low", "high", "within"))

    def reached(x: float) -> bool:
        return bool(value_of(how["until"], answer, given | {"x": x})[0])

    points = np.linspace(high, low, how.get("steps", 1) + 1).tolist()
    first = next((k for k, x in enumerate(points) if not reached(x)), 0)
    if first == 0:
        raise Declined(f"{how['until']} does not turn true between x = {low:g} and {high:g}")
    low, high = points[first], points[first - 1]
    while high - low > within:
        middle = (low + high) / 2
        low, high = (low, middle) if reached(middle) else (middle, high)
    return high


def arguments_of(part: Answer, given: dict[str, Any]) -> dict[str, Any]:
    """The parameters of distlab that an answer or one of its runs sets."""
    arguments = dict(part.get("set", {}))
    arguments |= {name: number(text, given) for name, text in part.get("params", {}).items()}
    for name, columns in part.get("tables", {}).items():
        arguments[name] = dl.table({column: number(text, given) for column, text in columns.items()})
    return arguments


def value_of(wanted: str, answer: Answer, given: dict[str, Any]) -> tuple[Any, Any]:
    """(value, standard error) of an expression of columns, from the runs with the given row parameters."""
    arguments = arguments_of(answer, given)
    if "runs" not in answer:
        means, errors = refused_by_model(measure, answer, arguments, wanted, given)
        return with_error(wanted, collections.ChainMap(means, given), [(means, errors)])
    runs = {
        name: refused_by_model(measure, answer, arguments | arguments_of(more, given), wanted, given)
        for name, more in answer["runs"].items()
    }
    return with_error(wanted, given | {name: means for name, (means, _) in runs.items()}, list(runs.values()))


def with_error(
    text: str, names: Mapping[str, Any], measured: list[tuple[Columns, Columns]]
) -> tuple[Any, Any]:
    """An expression's value, and how far it moves when each column in turn moves by its standard error."""
    value = plain(evaluate(text, names))
    error = combine(lambda v: 0.0, value)
    for means, errors in measured:
        for column, se in errors.items():
            mean = means[column]
            means[column] = mean + se
            moved = plain(evaluate(text, names))
            means[column] = mean
            error = combine(lambda e, v, m: math.hypot(e, m - v), error, value, moved)
    return value, error


def combine(function: Any, *values: Any) -> Any:
    """A function of numbers, or of each in lists that are nested alike."""
    if isinstance(values[0], list):
        return [combine(function, *parts) for parts in zip(*values, strict=True)]
    return function(*values)


def plain(value: Any) -> Any:
    """Numbers and lists of numbers."""
    if hasattr(value, "tolist"):
        value = value.tolist()
    return [plain(v) for v in value] if isinstance(value, (list, tuple)) else float(value)


def flat(value: Any) -> list[float]:
    """The numbers in nested lists."""
    return [v for part in value for v in flat(part)] if isinstance(value, list) else [value]


def worst_miss(row: Row, value: Any, expected: Any, error: Any) -> float:
    """Largest distance over its tolerance in two values nested alike; at most 1 is a pass."""
    if isinstance(expected, list):
        assert isinstance(value, list), f"{value} is not shaped like {expected}"
        assert len(value) == len(expected), f"{value} is not shaped like {expected}"
        errors = error if isinstance(error, list) else [error] * len(value)
        return max(
            (worst_miss(row, v, e, s) for v, e, s in zip(value, expected, errors, strict=True)), default=0.0
        )
    miss = abs(value - expected)
    if miss == 0:
        return 0.0
    allowed = max(row.get("abs_tol") or 0.0, (row.get("rel_tol") or 0.0) * abs(expected)) + 4 * error
    return miss / allowed if math.isfinite(miss) and 0 < allowed < math.inf else math.inf


def check(row: Row, answer: Answer) -> None:
    """Raises AssertionError if an answer disagrees with a row, and Declined if it cannot decide."""
    value, error = compute(row, answer)
    miss = worst_miss(row, value, row["expected"], error)
    assert miss <= 1, (
        f"{row['model']} {row['params']}: {row['quantity']} is {value}, expected {row['expected']} "
        f"({row['source']}); off by {miss:.3g} tolerances"
    )
    for expected, se in zip(flat(row["expected"]), flat(error), strict=True):
        if expected and 4 * se > VAGUE * abs(expected):
            raise Declined(f"a standard error of {se:.2g} is too large to confirm {expected:.3g}")


def fitting(family: str, leaf: str) -> list[str]:
    """What rows without an answer there are for a new model: a line each, by words of its name."""
    stems = {word[:5] for word in [family, *leaf.split("_")] if len(word) > 3}
    known, found = answers(), collections.Counter()
    for row in rows():
        text = f"{row['topic']} {row['model']}".lower()
        if (row["model"], row["quantity"]) not in known and any(
            re.search(rf"\b{stem}", text) for stem in stems
        ):
            found[f"{row['model']}: {row['quantity']}"] += 1
    return [f"{name} ({count})" for name, count in found.items()]


def main() -> None:
    """Prints every refusal, and the number of rows that an answer takes."""
    known, every = answers(), rows()
    for row in every:
        if not answers_to(row, known):
            print(f"{row['id']}: no answer: {why_unanswered(row, known)}")
            continue
        taken = {answer["run"] for answer in answers_to(row, known)}
        for answer in known[row["model"], row["quantity"]]:
            if answer["run"] not in taken:
                print(f"{row['id']}: answered, but not by {refusal(row, answer)}")
    print(f"{sum(bool(answers_to(row, known)) for row in every)} of {len(every)} rows have an answer")


if __name__ == "__main__":
    main()
