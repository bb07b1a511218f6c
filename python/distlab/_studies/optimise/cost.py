"""The cost of a point: a formula over settings and results, or a function of a dict.

A formula is parsed into a tree, and only the kinds of node that are listed here are computed. Nothing in it
is executed. All values are in SI units.
"""

from __future__ import annotations

import ast
import contextlib
import functools
import math
import numbers
import re
from collections.abc import Callable, Mapping
from typing import Any

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.checks import short, suggestion, unknown
from distlab._base.descriptors import Column
from distlab._inputs import dotted, params
from distlab._studies.space.factor import NUMERIC, Factor
from distlab._studies.space.space import Space

Formula = str | Callable[[dict[str, Any]], float]  # the argument `cost`
Results = Mapping[str, Array]  # the value of each column at each point
Term = Callable[[Array, Results], Any]

LENGTH_MAX, DEPTH_MAX, PROBES = 20_000, 300, 64
OPERATORS: dict[type, Any] = {
    ast.Add: np.add, ast.Sub: np.subtract, ast.Mult: np.multiply, ast.Div: np.divide, ast.Pow: np.power,
    ast.USub: np.negative, ast.UAdd: np.positive, ast.Lt: np.less, ast.LtE: np.less_equal, ast.Gt: np.greater,
    ast.GtE: np.greater_equal, ast.Eq: np.equal, ast.NotEq: np.not_equal,
}  # fmt: skip
FUNCTIONS: dict[str, Any] = {
    "min": np.minimum, "max": np.maximum, "abs": np.abs, "ceil": np.ceil, "floor": np.floor, "sqrt": np.sqrt,
    "log": np.log,
}  # fmt: skip
SHAPE = (
    'a cost has numbers, settings, results, + - * / **, comparisons, prices such as {"lru": 1, "arc": 2}'
    f"[policy], and the functions {', '.join(FUNCTIONS)}"
)
TEXT = r"""(?P<text>"[^"]*"|'[^']*')"""
NAME = r"(?:\d+\.)?[^\W\d]\w*(?:\.\w+)*"
NUMBER = r"(?P<number>(?>(?:\d[\d_]*\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)(?P<unit>[^\W\d]*))"


class Cost:
    """A cost function. Call it with points, and also with their results if it has `columns`."""

    def __init__(self, space: Space, formula: Formula, keyword: str = "cost") -> None:
        self.space = space
        self.keyword = keyword  # the name of the argument that held the formula, for messages
        self.columns: list[str] = []
        # The names in the formula; the parse tree has placeholders _0, _1, ... for them.
        self._words: list[str] = []
        self._probing = True
        if isinstance(formula, str):
            self.text = " ".join(formula.split())
            self._term = self._read(self._tree(), 0)
        elif callable(formula):
            self.text = getattr(formula, "__name__", "cost").replace("<lambda>", keyword)
            self._term = functools.partial(self._call, formula)
            self._term(space.numbers(np.random.default_rng(0).random((PROBES, len(space)))), {})
        else:
            raise TypeError(
                f'{keyword} must be text such as "3 * replicas + workers" or a function of a dict, '
                f"not {short(formula)}"
            )
        self._probing = False

    @property
    def column(self) -> Column | None:
        """The description of the result column if the cost is just that column; otherwise None."""
        return self.space.model.column(self.text) if self.columns == [self.text] else None

    @functools.cached_property
    def ignored(self) -> Array:
        """A mask of the factors that do not affect the cost. All false if the cost depends on results."""
        if self.columns:
            return np.zeros(len(self.space), bool)
        ends = np.repeat([[0.0], [1.0]], len(self.space), axis=1)
        points = self.space.numbers(np.r_[ends, np.random.default_rng(0).random((PROBES, len(self.space)))])
        costs = self(points)
        others = np.roll(points, 1, axis=0)
        changed = (
            np.where(only_this_factor, others, points)
            for only_this_factor in np.eye(len(self.space), dtype=bool)
        )
        return np.array(
            [np.array_equal(self(changed_points), costs, equal_nan=True) for changed_points in changed]
        )

    def __call__(self, points: Array, results: Results | None = None) -> Array:
        with np.errstate(all="ignore"):
            return np.array(np.broadcast_to(self._term(points, results or {}), len(points)), float)

    def changes(self, points: Array, results: Results, moved: Results) -> Array:
        """By how much the cost changes if one column at a time has its `moved` value: (columns, points)."""
        with np.errstate(invalid="ignore"):
            moved_costs = [self(points, {**results, name: moved[name]}) for name in self.columns]
            return np.reshape(moved_costs, (-1, len(points))) - self(points, results)

    def _error(self, text: str) -> ValueError:
        return ValueError(f"{self.keyword} {short(self.text)}: {text}")

    def _tree(self) -> ast.expr:
        """Parse the formula.

        Names are replaced by placeholders first, because `user-db.workers` and `0.workers` are not Python
        names.
        """
        if len(self.text) > LENGTH_MAX:
            raise self._error(f"it must have at most {LENGTH_MAX} characters; give a function instead")
        hyphens = [re.escape(n) + r"\b" for n in (*self.space.names, *self.space.fixed) if "-" in n]
        names = "|".join([*hyphens, rf"(?!\d+\.[eE][+-]?\d){NAME}"])
        python_text = re.sub(rf"{TEXT}|(?P<name>{names})|{NUMBER}", self._replaced, self.text)
        try:
            if "#" not in re.sub(TEXT, "", python_text):
                return ast.parse(python_text, mode="eval").body
        except (SyntaxError, ValueError, RecursionError, MemoryError):
            pass
        raise self._error(f"it cannot be read; {SHAPE}")

    def _replaced(self, match: re.Match[str]) -> str:
        """Replace a name by a placeholder (and add it to `_words`), or a quantity by its SI number."""
        word = match[0]
        if match["name"] and word not in ("if", "else", "None", "True", "False"):
            self._words.append(word)
            return f"_{len(self._words) - 1}"
        if not match["unit"]:
            return word
        for unit in ("s", "byte"):
            with contextlib.suppress(KeyError, TypeError, ValueError):
                return repr(_core.quantity(word, unit))
        raise self._error(f"{word} is not a number, a time such as 5ms or a size such as 1GiB")

    def _word(self, node: ast.Name) -> str:
        return self._words[int(node.id[1:])]

    def _read(self, node: ast.expr, depth: int) -> Term:
        """The function that computes a node."""
        if depth > DEPTH_MAX:
            raise self._error("it has too many terms; give a function instead")
        match node:
            case ast.Constant(value=int() | float() as value) if value < 1e308:
                return lambda points, results: float(value)
            case ast.Name():
                return self._name(self._word(node))
            case ast.Subscript(value=ast.Dict() as prices, slice=ast.Name() as name):
                return self._prices(prices, self._word(name))
            case ast.Compare(
                ast.Name() as name, [ast.Eq() | ast.NotEq() as sign], [ast.Constant() as key]
            ) if self._is_choice(self._word(name)):
                k, factor = self._choice(self._word(name))
                index = self._index(factor, key.value)
                return lambda points, results: 1.0 * OPERATORS[type(sign)](points[:, k], index)
        function, operands = self._operation(node)
        terms = [self._read(operand, depth + 1) for operand in operands]
        return lambda points, results: 1.0 * function(*[term(points, results) for term in terms])

    def _operation(self, node: ast.expr) -> tuple[Any, list[ast.expr]]:
        match node:
            case ast.BinOp(left, sign, right) | ast.Compare(left, [sign], [right]) if type(sign) in OPERATORS:
                return OPERATORS[type(sign)], [left, right]
            case ast.UnaryOp(unary, operand) if type(unary) in OPERATORS:
                return OPERATORS[type(unary)], [operand]
            case ast.IfExp(test, body, otherwise):
                return np.where, [test, body, otherwise]
            case ast.Call(ast.Name() as called, arguments, []):
                name = self._word(called)
                if name not in FUNCTIONS:
                    raise unknown(f"{self.keyword}: function", name, FUNCTIONS)
                function = FUNCTIONS[name]
                if function.nin == 2 and len(arguments) >= 2:
                    return lambda *values: functools.reduce(function, values), arguments
                if function.nin == len(arguments):
                    return function, arguments
                raise self._error(f"{name} takes {'one value' if function.nin == 1 else 'several values'}")
        raise self._error(f"it cannot be read; {SHAPE}")

    def _is_choice(self, name: str) -> bool:
        return any(factor.name == name and not factor.ordered for factor in self.space.factors)

    def _choice(self, name: str) -> tuple[int, Factor]:
        for k, factor in enumerate(self.space.factors):
            if factor.name == name and factor.choices:
                return k, factor
        raise self._error(f"{name} must have a list of choices in vary to have prices")

    def _index(self, factor: Factor, key: object) -> int:
        """The choice with this label or value."""
        for known in (factor.labels, factor.choices):
            if key in known:
                return known.index(key)
        with contextlib.suppress(TypeError, ValueError):
            return factor.amounts.index(params.convert(self.space.model, factor.field, key))
        raise self._error(f"{short(key)} is not among the choices of {factor.name}: {factor}")

    def _prices(self, node: ast.Dict, name: str) -> Term:
        k, factor = self._choice(name)
        terms: dict[int, Term] = {}
        for key, value in zip(node.keys, node.values, strict=True):
            if not isinstance(key, (ast.Constant, ast.Name)):
                raise self._error(f"it cannot be read; {SHAPE}")
            index = self._index(factor, self._word(key) if isinstance(key, ast.Name) else key.value)
            if index in terms:
                raise self._error(f"{name} = {factor.labels[index]} has two prices")
            terms[index] = self._read(value, 0)
        if missing := [label for index, label in enumerate(factor.labels) if index not in terms]:
            raise self._error(f"{name} = {missing[0]} has no price")
        return lambda points, results: np.select(
            [points[:, k] == index for index in terms], [term(points, results) for term in terms.values()]
        )

    def _name(self, name: str) -> Term:
        """Return the term for a name: a varied setting, or else a result, or else a fixed parameter."""
        for k, factor in enumerate(self.space.factors):
            if factor.name not in (name, name + dotted.MEAN):
                continue
            if factor.field.type == "bool":
                flags = np.array(
                    [params.convert(self.space.model, factor.field, v) for v in factor.choices], float
                )
                return lambda points, results: flags[points[:, k].astype(int)]
            if not factor.ordered:
                prices = ", ".join(f'"{label}": {n + 1}' for n, label in enumerate(factor.labels[:3]))
                raise self._error(f"{name} is not always a number; price its choices: {{{prices}}}[{name}]")
            return lambda points, results: factor.amount(points[:, k])
        if column := self._result(name):
            return lambda points, results: results[column]
        value = self._fixed(name)
        value = getattr(value, "mean", value)
        if not isinstance(value, numbers.Real):
            raise self._error(f"{name} is {short(value)}, which is not a number")
        return lambda points, results: float(value)

    def _result(self, name: str) -> str | None:
        """Return the result column of this name and add it to `columns`; None if there is none.

        A parameter of the same name that the call gives takes precedence.
        """
        if name in self.space.fixed:
            return None
        try:
            self.space.model.column(name)
        except (KeyError, ValueError):
            return None
        column = self.space.column(name).name
        if column not in self.columns:
            if not self._probing:
                raise self._error(f"the function reads {name} only at some points; read it at every point")
            self.columns.append(column)
        return column

    def _fixed(self, name: str) -> Any:
        space, model = self.space, self.space.model
        try:
            field = model.field(name)
        except (KeyError, ValueError):
            known = [
                *space.names,
                *space.fixed,
                *model.columns.names,
                *(parameter.name for parameter in model.fields),
            ]
            raise self._error(f"{name} is neither a setting nor a result{suggestion(name, known)}") from None
        set_by_call = {*space.names, *space.fixed}
        for word in model._words:
            other = {word.name: word.own, word.own: word.name}.get(name)
            if name not in set_by_call and other in set_by_call and word.kind in ("alias", "stored"):
                raise self._error(f"this call sets {name} through {other}; write the cost with {other}")
        if name not in space.fixed and dotted.is_dotted(name):
            raise self._error(
                f"{name} has no value of its own in this call; give it one, or write the number"
            )
        value = space.fixed.get(name, field.default)
        if value is None or field.type not in (*NUMERIC, "bool", "distribution"):
            return value
        stored = params.convert(model, field, value)
        return None if field.optional and stored == field.converted_none else stored

    def _call(self, function: Callable[[dict[str, Any]], float], points: Array, results: Results) -> Array:
        costs = np.empty(len(points))
        for k, point in enumerate(points):
            try:
                value = function(_Values(self, point, {name: results[name][k] for name in results}))
            except ArithmeticError:
                value = math.nan
            if not isinstance(value, (numbers.Real, np.bool_)):
                raise TypeError(f"{self.keyword} must return a number, not {short(value)}")
            costs[k] = value
        return costs


class _Values(dict[str, Any]):
    """The dict that a user's cost function gets: varied settings, and on demand parameters and results."""

    def __init__(self, cost: Cost, point: Array, results: dict[str, float]) -> None:
        super().__init__(cost.space.values(point))
        self._cost, self._results = cost, results

    def __missing__(self, name: str) -> Any:
        column = self._cost._result(name)
        return np.float64(self._results.get(column, 0.5)) if column else self._cost._fixed(name)

    def get(self, name: str, default: Any = None) -> Any:
        """Look a name up like `[]`, ignoring `default`, so that a misspelt name is an error."""
        return self[name]
