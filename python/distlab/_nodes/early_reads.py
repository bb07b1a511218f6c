"""Which attributes a node's coroutine has read before its first wait, as far as the source shows.

Watching the reads themselves would slow down every node. So this follows the source up to the line at which
the coroutine waits, and into the methods that it calls on the way.
"""

from __future__ import annotations

import ast
import functools
import inspect
import os
from collections.abc import Collection
from types import CodeType, CoroutineType

from distlab._base.function_source import ADDING

_PACKAGE = os.path.dirname(__file__)
_DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_BRANCHES = (ast.If, ast.IfExp, ast.For, ast.ExceptHandler, ast.match_case, ast.Lambda, *_DEFINITIONS)


@functools.lru_cache(maxsize=256)
def parse_function(code: CodeType) -> ast.FunctionDef | ast.AsyncFunctionDef | None:
    """Return the syntax tree of a function with the line numbers of its file, or None without a source."""
    try:
        lines, first_line = inspect.getsourcelines(code)
        header = "if True:\n" if lines[0][0].isspace() else "\n"
        tree = ast.increment_lineno(ast.parse(header + "".join(lines)), first_line - 2)
    except (OSError, SyntaxError):
        return None
    function = next((part for part in ast.walk(tree) if isinstance(part, _DEFINITIONS)), None)
    return function if function and function.name == code.co_name else None


class EarlyReads:
    """Those of `names` that a waiting coroutine of a node of this `kind` has read, or may have read."""

    def __init__(self, kind: type, coroutine: object, names: Collection[str]) -> None:
        self.certain: set[str] = set()
        self.possible: set[str] = set()  # in a branch, or in code that cannot be followed
        self._kind = kind
        self._names = names
        self._waits_at: dict[CodeType, int] = {}
        self._followed: set[tuple[CodeType, bool]] = set()
        while isinstance(coroutine, CoroutineType) and (frame := coroutine.cr_frame):
            self._waits_at[frame.f_code] = frame.f_lineno
            coroutine = coroutine.cr_await
        for code in self._waits_at:
            self._follow(code, is_certain=True)

    def _follow(self, code: CodeType, is_certain: bool) -> None:
        """Note the reads of a function, unless it belongs to `dl.Node`."""
        if (code, is_certain) in self._followed or code.co_filename.startswith(_PACKAGE):
            return
        self._followed.add((code, is_certain))
        function = parse_function(code)
        if function is None or not code.co_argcount:
            self.possible.update(self._names)
            return
        for statement in function.body:
            self._visit(statement, code, is_certain, is_in_loop=False)

    def _visit(self, part: ast.AST, code: CodeType, is_certain: bool, is_in_loop: bool) -> None:
        """Note the reads in a part of a function. `is_in_loop` says whether it is inside a ``while``."""
        if isinstance(part, ast.stmt) and part.lineno > self._waits_at.get(code, part.lineno):
            return
        if isinstance(part, ast.Attribute) and _is_node(part.value, code):
            if isinstance(part.ctx, ast.Load):
                self._read(part.attr, is_certain)
            return
        if isinstance(part, ast.Name) and _is_node(part, code):  # other code gets the node
            self.possible.update(self._names)
        if isinstance(part, ast.AugAssign) and isinstance(part.target, ast.Attribute):
            read = ast.Attribute(part.target.value, part.target.attr, ast.Load())
            self._visit(read, code, is_certain, is_in_loop)
        is_in_loop |= isinstance(part, ast.While)
        beside_filled = None if is_in_loop else _list_beside_filled(part)
        head = getattr(part, "test", None) or getattr(part, "iter", None)  # of a branch; it always runs
        for child in beside_filled or ast.iter_child_nodes(part):
            is_skippable = isinstance(part, _BRANCHES) and child is not head
            self._visit(child, code, is_certain and not is_skippable, is_in_loop)

    def _read(self, name: str, is_certain: bool) -> None:
        """Note the read of an attribute, or follow the plain methods and properties of that name."""
        if name in self._names:
            (self.certain if is_certain else self.possible).add(name)
        members = [vars(base)[name] for base in self._kind.__mro__ if name in vars(base)]
        for member in members:
            function = inspect.unwrap(getattr(member, "fget", member))
            if inspect.isfunction(function) and not inspect.iscoroutinefunction(function):
                self._follow(function.__code__, is_certain and len(members) == 1)


def _is_node(part: ast.AST, code: CodeType) -> bool:
    """Whether an expression is the first parameter of a function, or ``super()``."""
    if isinstance(part, ast.Call):
        return isinstance(part.func, ast.Name) and part.func.id == "super"
    return isinstance(part, ast.Name) and part.id == code.co_varnames[0]


def _list_beside_filled(part: ast.AST) -> list[ast.AST] | None:
    """If a statement only fills an attribute, as ``self.votes[peer] = 0`` does, return its other parts."""
    if isinstance(part, ast.Assign) and len(part.targets) == 1:
        target, others = part.targets[0], [part.value]
    elif isinstance(part, ast.Expr) and isinstance(call := part.value, ast.Call):
        if not isinstance(call.func, ast.Attribute) or call.func.attr not in ADDING:
            return None
        target, others = call.func.value, [*call.args, *(keyword.value for keyword in call.keywords)]
    else:
        return None
    while isinstance(target, ast.Subscript):
        others.append(target.slice)
        target = target.value
    return [*others] if isinstance(target, ast.Attribute) and isinstance(target.value, ast.Name) else None
