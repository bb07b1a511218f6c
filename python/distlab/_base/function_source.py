"""A canonical text of a function: no comments, docstrings, annotations or layout, in any Python version.

The text is its syntax tree, if its source can be found and still compiles to the code in memory. Otherwise,
as for standard input or a file that was edited after its import, it is the bytecode.
"""

from __future__ import annotations

import ast
import dis
import functools
import linecache
import sys
import warnings
from collections.abc import Iterator
from itertools import pairwise
from types import CodeType
from typing import NamedTuple

from distlab._base.digest import short_hash

ADDING = frozenset({"add", "append", "appendleft", "extend", "put", "setdefault", "update", "write"})
GLOBALS = ("LOAD_GLOBAL", "LOAD_NAME")
_FILLERS = ("PUSH_NULL", "PRECALL", "EXTENDED_ARG", "NOP", "RESUME")
_JUMPS = frozenset(dis.hasjrel + dis.hasjabs)


class Step(NamedTuple):
    """A bytecode instruction, with jump targets and constants in a form independent of the enclosing file."""

    operation: str
    argument: str
    line: int


class Source(NamedTuple):
    """The text of a function, and the names of the variables and attributes in it."""

    text: str
    steps: list[Step]
    globals: list[str]
    read: set[str]
    written: set[str]  # added to or assigned, as in `log.append(x)` and `calls[k] += 1`


def codes(code: CodeType) -> Iterator[CodeType]:
    """Yield a code object and all code objects nested in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from codes(constant)


def list_words(code: CodeType) -> set[str]:
    """Return the names and texts in a function, any of which may be that of an attribute."""
    words = (word for inner in codes(code) for word in (*inner.co_names, *inner.co_consts))
    return {word for word in words if isinstance(word, str)}


def _steps(code: CodeType) -> Iterator[Step]:
    for inner in codes(code):
        instructions = [
            instruction for instruction in dis.get_instructions(inner) if instruction.opname not in _FILLERS
        ]
        for instruction in instructions:
            value = instruction.argval
            if instruction.opcode in _JUMPS:
                value = sum(other.offset < value for other in instructions)
            elif isinstance(value, CodeType):
                value = value.co_name
            elif instruction.opcode in dis.hasconst:
                value = inner.co_consts[instruction.arg or 0]
                value = sorted(map(repr, value)) if isinstance(value, frozenset) else repr(value)
            line = (instruction.positions and instruction.positions.lineno) or inner.co_firstlineno
            yield Step(instruction.opname.replace("LOAD_METHOD", "LOAD_ATTR"), str(value), line)


def _bytecode(code: CodeType) -> str:
    return repr([code.co_varnames, code.co_argcount, *(step[:2] for step in _steps(code))])


def digest_body(code: CodeType) -> str:
    """Return a digest of what a function does, which is the same for a lambda and for a `def`."""
    return short_hash(repr([step[:2] for step in _steps(code)]))


def _file_text(name: str) -> str:
    if name == "<string>" and sys.argv[:1] == ["-c"] and len(sys.orig_argv) > len(sys.argv):
        return sys.orig_argv[-len(sys.argv)]
    linecache.checkcache(name)
    return "".join(linecache.getlines(name))


@functools.lru_cache(maxsize=16)
def _parsed(text: str) -> tuple[list[ast.FunctionDef | ast.Lambda], list[CodeType]]:
    """Return the syntax trees of the functions in source text, and all code objects compiled from it."""
    try:
        with warnings.catch_warnings(action="ignore"):
            tree = ast.parse(text)
            compiled = compile(tree, "", "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT, dont_inherit=True)
    except (SyntaxError, ValueError):
        return [], []
    return [n for n in ast.walk(tree) if isinstance(n, ast.FunctionDef | ast.Lambda)], list(codes(compiled))


def _count_instructions_in(node: ast.Lambda, code: CodeType) -> int:
    """The number of instructions that lie in the body of a lambda."""
    body = node.body
    start = (body.lineno, body.col_offset)
    end = (body.end_lineno or 0, body.end_col_offset or 0)
    spans = (
        ((first_line or 0, first_column or 0), (last_line or 0, last_column or 0))
        for first_line, last_line, first_column, last_column in code.co_positions()
    )
    return sum(start <= first < last <= end for first, last in spans)


def _find_syntax_tree(code: CodeType, bytecode: str) -> ast.FunctionDef | ast.Lambda | None:
    nodes, compiled = _parsed(_file_text(code.co_filename))
    namesakes = [candidate for candidate in compiled if candidate.co_qualname == code.co_qualname]
    namesakes.sort(key=lambda candidate: abs(candidate.co_firstlineno - code.co_firstlineno))
    recompiled = next((candidate for candidate in namesakes if _bytecode(candidate) == bytecode), None)
    if recompiled is None:
        return None
    if code.co_name == "<lambda>":
        inner_first = [
            n for n in nodes[::-1] if isinstance(n, ast.Lambda) and _count_instructions_in(n, recompiled)
        ]
        return max(inner_first, key=lambda node: _count_instructions_in(node, recompiled), default=None)
    named = (node for node in nodes if isinstance(node, ast.FunctionDef))
    by_line = {min((d.lineno for d in node.decorator_list), default=node.lineno): node for node in named}
    return by_line.get(recompiled.co_firstlineno)


def _is_filler(node: object) -> bool:
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)


def _dump(node: object, ignored: tuple[str, ...] = ("annotation", "returns", "ctx", "kind")) -> str:
    """Like ast.dump, but without empty fields, which new versions of Python add."""
    if isinstance(node, ast.AnnAssign) and node.value is not None:
        node = ast.Assign([node.target], node.value)
    if isinstance(node, ast.JoinedStr):
        return "f" + _dump([part for part in node.values if getattr(part, "value", None) != ""])
    if isinstance(node, list):
        return f"[{', '.join(_dump(item) for item in node if not _is_filler(item))}]"
    if not isinstance(node, ast.AST):
        return ascii(node)
    fields = (f"{k}={_dump(v)}" for k, v in ast.iter_fields(node) if k not in ignored and v not in (None, []))
    return f"{type(node).__name__}({', '.join(fields)})"


def _receivers(node: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes that an assignment target, or a call such as `log.append(x)`, only writes to."""
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr in ADDING:
        yield from _receivers(node.func.value)
    elif isinstance(node, ast.Name | ast.Attribute | ast.Subscript):
        yield node
        if not isinstance(node, ast.Name):
            yield from _receivers(node.value)


def _uses(tree: ast.AST) -> Iterator[tuple[str, bool]]:
    """Yield (name, is only written to) for each use of a variable or an attribute."""
    nodes = list(ast.walk(tree))
    targets: list[ast.AST] = [node.value for node in nodes if isinstance(node, ast.Expr)]
    calls = (node for node in nodes if isinstance(node, ast.Call))
    targets += [call for call in calls if getattr(call.func, "attr", None) in ("append", "extend")]
    targets += [node for node in nodes if isinstance(getattr(node, "ctx", None), ast.Store)]
    writing = {receiver for target in targets for receiver in _receivers(target)}
    for node in nodes:
        if isinstance(node, ast.Name | ast.Attribute):
            yield node.id if isinstance(node, ast.Name) else node.attr, node in writing


def _uses_in_bytecode(steps: list[Step]) -> Iterator[tuple[str, bool]]:
    for step, after in pairwise(steps):
        if step.operation in (*GLOBALS, "LOAD_DEREF", "LOAD_ATTR"):
            yield step.argument, after.operation == "LOAD_ATTR" and after.argument in ("append", "extend")


@functools.lru_cache(maxsize=4096)
def _source(code: CodeType, _file: str) -> Source:
    steps, bytecode = list(_steps(code)), _bytecode(code)
    tree = _find_syntax_tree(code, bytecode)
    uses = list(_uses_in_bytecode(steps) if tree is None else _uses(tree))
    return Source(
        bytecode if tree is None else _dump(tree.args, ("defaults", "kw_defaults")) + _dump(tree.body),
        steps,
        sorted({step.argument for step in steps if step.operation in GLOBALS}),
        {name for name, writes in uses if not writes},
        {name for name, writes in uses if writes},
    )


@functools.lru_cache(maxsize=256)
def passed_to_base(code: CodeType) -> int:
    """Return how many positional arguments a constructor passes to its base class's `__init__`."""
    tree = _find_syntax_tree(code, _bytecode(code))
    for node in ast.walk(tree) if tree else ():
        if (
            isinstance(node, ast.Call)
            and isinstance(node.func, ast.Attribute)
            and node.func.attr == "__init__"
        ):
            with_self = not isinstance(node.func.value, ast.Call)
            return max(0, sum(not isinstance(argument, ast.Starred) for argument in node.args) - with_self)
    return 0


def syntax_tree(code: CodeType) -> ast.FunctionDef | ast.Lambda | None:
    """Return the syntax tree of a function, or None if its source is not known."""
    return _syntax_tree(code, code.co_filename)


@functools.lru_cache(maxsize=1024)
def _syntax_tree(code: CodeType, _file: str) -> ast.FunctionDef | ast.Lambda | None:
    return _find_syntax_tree(code, _bytecode(code))


@functools.lru_cache(maxsize=256)
def list_statements(code: CodeType) -> list[ast.stmt]:
    """Return the statements of a function's body; none for a lambda, or if the source is not known."""
    tree = _find_syntax_tree(code, _bytecode(code))
    return tree.body if isinstance(tree, ast.FunctionDef) else []


def list_attributes(source: Source, variable: str) -> set[str]:
    """Return the attributes that a function reads from a global or closure variable.

    Return an empty set if the function also uses the variable in another way.
    """
    uses = [
        after
        for step, after in pairwise(source.steps)
        if step.argument == variable and (step.operation in GLOBALS or step.operation.endswith("DEREF"))
    ]
    return {use.argument for use in uses} if all(use.operation == "LOAD_ATTR" for use in uses) else set()


def _list_arguments(source: Source, *operations: str) -> set[str]:
    return {step.argument for step in source.steps if step.operation in operations}


def list_imports(source: Source) -> set[str]:
    """Return the modules that the statements of a function import."""
    return _list_arguments(source, "IMPORT_NAME")


def list_assigned_globals(source: Source) -> set[str]:
    """Return the globals that a function assigns or deletes."""
    return _list_arguments(source, "STORE_GLOBAL", "DELETE_GLOBAL")


def makes_containers(source: Source) -> bool:
    """Whether a function has a display or a comprehension of a list, a dict or a set."""
    return bool(_list_arguments(source, "BUILD_LIST", "BUILD_MAP", "BUILD_CONST_KEY_MAP", "BUILD_SET"))


def is_passed_on(source: Source, name: str) -> bool:
    """Whether a function uses a variable or attribute as a whole, rather than only as in `name.member`."""
    loads = (*GLOBALS, "LOAD_DEREF", "LOAD_ATTR")
    return any(
        after.operation not in ("LOAD_ATTR", "STORE_ATTR") or after.argument == "__dict__"
        for step, after in pairwise(source.steps)
        if step.argument == name and step.operation in loads
    )


def of(code: CodeType) -> Source:
    """The source of a function, without the values of its defaults."""
    # The file name is part of the cache key, because code objects from different files can compare equal.
    return _source(code, code.co_filename)
