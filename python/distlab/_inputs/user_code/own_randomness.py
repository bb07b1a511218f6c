"""What the source of a function suggests about its random numbers, and about state that its runs share.

One run cannot show whether the next would differ, and no run is repeated to find out. So the source decides
whether a function can be a formula, and names the lines that may fix a seed. Real rows then confirm that.
"""

from __future__ import annotations

import ast
import types
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from distlab._base import function_source, tracebacks

_BIT_GENERATORS = ("MT19937", "PCG64", "PCG64DXSM", "Philox", "SFC64")  # what NumPy's Generator is made from
_SEEDABLE = frozenset(["seed", "Random", "RandomState", "default_rng", "SeedSequence", *_BIT_GENERATORS])
_SEED_KEYWORDS = ("seed", "random_state", "rng")  # of distlab, SciPy, pandas and others
_CLOCKS = (name + ns for name in ("time", "monotonic", "perf_counter", "process_time") for ns in ("", "_ns"))
_UNREPEATABLE = frozenset([*_CLOCKS, "now", "urandom", "uuid4", "SystemRandom"])


class Hints(NamedTuple):
    """What the source shows. Lines are texts for a message."""

    seeded: list[str]  # the lines that give a generator a seed, which may be fixed
    unseeded: list[str]  # the lines that make a generator without a seed
    may_vary: bool  # whether it names a module `random`, a clock or another source of chance


def _walk(function: types.FunctionType) -> Iterator[ast.AST]:
    tree = function_source.syntax_tree(function.__code__)
    return ast.walk(tree) if tree else iter(())


def _last_name(node: ast.AST) -> str:
    """The name of a variable or an attribute, such as "seed" for `np.random.seed`."""
    return getattr(node, "id", None) or getattr(node, "attr", "")


def _is_none(node: ast.AST) -> bool:
    return isinstance(node, ast.Constant) and node.value is None


def _list_seeds(call: ast.Call) -> list[ast.expr]:
    """Return the arguments of a call that are seeds."""
    if _last_name(call.func) in _SEEDABLE:
        seeds = [*call.args, *(keyword.value for keyword in call.keywords)]
    else:
        seeds = [keyword.value for keyword in call.keywords if keyword.arg in _SEED_KEYWORDS]
    return [seed for seed in seeds if not _is_none(seed)]


def _mentions(nodes: Iterator[ast.AST], names: Collection[str]) -> bool:
    return any(isinstance(node, ast.Name) and node.id in names for node in nodes)


def read(functions: Sequence[types.FunctionType], model: object, generators: Collection[str]) -> Hints:
    """Read the functions that `model` reaches. Its parameters `generators` get the run's random numbers."""
    seeded, unseeded, may_vary = [], [], False
    for function in functions:
        code = function.__code__
        names = {name for inner in function_source.codes(code) for name in inner.co_names}
        may_vary |= "random" in names
        if function_source.syntax_tree(code) is None:
            may_vary |= not _UNREPEATABLE.isdisjoint(names)
            if not _SEEDABLE.isdisjoint(names):
                seeded.append(tracebacks.place(code, code.co_firstlineno))
        own_generators = generators if function is model else ()
        for call in (node for node in _walk(function) if isinstance(node, ast.Call)):
            name, seeds = _last_name(call.func), _list_seeds(call)
            may_vary |= name in _UNREPEATABLE
            if seeds and not any(_mentions(ast.walk(seed), own_generators) for seed in seeds):
                seeded.append(tracebacks.place(code, call.lineno))
            elif not seeds and name in _SEEDABLE:
                unseeded.append(tracebacks.place(code, call.lineno))
    return Hints(seeded, unseeded, may_vary)


def may_use(model: object, parameters: Collection[str]) -> bool:
    """Whether a function may use one of these parameters. Only its own source can rule that out."""
    is_plain = isinstance(model, types.FunctionType) and not hasattr(model, "__wrapped__")
    if not is_plain or function_source.syntax_tree(model.__code__) is None:
        return bool(parameters)
    return _mentions(_walk(model), parameters)


def list_renewed(functions: Sequence[types.FunctionType]) -> set[str]:
    """Return the names that the code assigns, clears or fills like a cache, instead of adding to them."""
    renewed = set()
    in_runs = (function for function in functions if function.__name__ != "__init__")
    for node in (node for function in in_runs for node in _walk(function)):
        if isinstance(node, ast.Assign | ast.Delete):
            for target in (part for whole in node.targets for part in ast.walk(whole)):
                renewed.add(_last_name(target))
        elif isinstance(node, ast.Attribute) and node.attr in ("clear", "setdefault", "fill"):
            renewed.add(_last_name(node.value))
    return renewed
