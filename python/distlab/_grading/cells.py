"""Find the statements of a notebook that a given statement depends on, so that the others need not run.

A task needs a few definitions of its lesson, but rarely its sweeps. A rule needs its imports and helpers, but
not its author's experiments. Statements are connected by the global names that they bind, change and read.
"""

from __future__ import annotations
import __future__

import ast
import copy
import linecache
import re
import symtable
import textwrap
from collections.abc import Collection, Iterator, Sequence
from types import CodeType
from typing import Any, NamedTuple

RUN_AS_CODE = re.compile(r"%%(time|capture)\b.*")  # cell magics whose body defines names
LINE_MAGIC = re.compile(r"([ \t]*)(?:%time[ \t]+(.*)|(?:\w+[ \t]*=[ \t]*)?[%!?].*|[\w.]+\?\??[ \t]*)")
LAZY_IMPORT = "from __future__ import annotations"
LAZY = re.compile(f"^{LAZY_IMPORT}", re.MULTILINE)
DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
IMPORTS = (ast.Import, ast.ImportFrom)
FORMS = ("place_fault", "order_events", "read_evidence", "choose_design", "find_number")
KINDS = ("write_rule", *FORMS, "find_threshold", "change_system")
TASKS = (*KINDS, "drill")


class Statement(NamedTuple):
    """A statement at the top level of a cell."""

    node: ast.stmt
    cell: int
    code: CodeType
    binds: set[str]  # "*" for an import of all names
    reads: set[str]  # global names read when the statement runs
    uses: set[str]  # global names read later, when the functions that it defines are called
    # Names of the objects that it mutates, as in `table[key] = 1` or `table.clear()`. For a function or class
    # definition, the mutation happens when it is called.
    changes: set[str]


def _parse_cell(source: str, file: str) -> ast.Module:
    """Parse a cell without IPython's magics, and register its source in `linecache` under `file`."""
    source = textwrap.dedent(source.replace("\r\n", "\n"))
    first, _, rest = source.lstrip().partition("\n")
    if first.startswith("%%"):
        source = f"\n{rest}" if RUN_AS_CODE.match(first) else ""
    linecache.cache[file] = (len(source), None, source.splitlines(keepends=True), file)  # for inspect
    lines = source.split("\n")
    while True:
        try:
            return ast.parse("\n".join(lines), file)
        # Replace only the line that the error points to. Other lines may look like magics but continue an
        # expression with % or !=.
        except SyntaxError as error:
            k = min(error.lineno or 1, len(lines)) - 1
            if not (magic := LINE_MAGIC.fullmatch(lines[k])):
                raise
            lines[k] = magic[1] + (magic[2] or "pass")


def _changed(node: ast.AST) -> Iterator[str]:
    """Yield the names whose objects the code may mutate, as in `x.a = 1`, `del x[k]` or `x.clear()`."""
    for part in ast.walk(node):
        target: ast.AST = part
        if isinstance(part, ast.Expr) and isinstance(part.value, ast.Call):
            target = part.value.func
        elif not isinstance(getattr(part, "ctx", None), (ast.Store, ast.Del)):
            continue
        root = target
        while isinstance(root, (ast.Attribute, ast.Subscript)):
            root = root.value
        if root is not target and isinstance(root, ast.Name):
            yield root.id


class _PlainScopes(ast.NodeTransformer):
    """Rewrites code so that its symbol table tells reads from assignments, in any version of Python."""

    def visit_AugAssign(self, node: ast.AugAssign) -> list[ast.AST]:
        return [ast.Expr(node.target), self.generic_visit(node)]

    def visit_Delete(self, node: ast.Delete) -> ast.AST:
        return ast.Expr(ast.Tuple(node.targets))

    def visit_ListComp(self, node: ast.ListComp | ast.SetComp | ast.DictComp) -> ast.AST:
        """Since Python 3.12, the table lists a comprehension's variables in the scope around it."""
        item = ast.Tuple([node.key, node.value]) if isinstance(node, ast.DictComp) else node.elt
        return self.generic_visit(ast.GeneratorExp(item, node.generators))

    visit_SetComp = visit_DictComp = visit_ListComp


def _add_names(statement: Statement, table: symtable.SymbolTable) -> None:
    """Add the global names of a scope, and of those within it, to a statement."""
    is_top_level = table.get_type() == "module"
    is_class = table.get_type() == "class"
    read = statement.reads if is_top_level or is_class else statement.uses
    assigned = statement.binds if is_top_level else statement.changes
    for symbol in table.get_symbols():
        is_global = is_top_level or symbol.is_global()
        if symbol.is_referenced() and (is_global or is_class):  # in a class, `size = size` reads a global
            read.add(symbol.get_name())
        if (symbol.is_assigned() or symbol.is_imported()) and is_global:
            assigned.add(symbol.get_name())
    for inner in table.get_children():
        _add_names(statement, inner)


def _analyse_statement(node: ast.stmt, cell: int, file: str, flags: int) -> Statement:
    code = compile(ast.Module([node], []), file, "exec", flags, dont_inherit=True)
    statement = Statement(node, cell, code, set(), set(), set(), set())
    copied = ast.parse(ast.unparse(node))
    source = ast.unparse(_PlainScopes().visit(copied))
    _add_names(statement, symtable.symtable(f"{LAZY_IMPORT}\n{source}" if flags else source, file, "exec"))
    if flags:
        statement.binds.discard("annotations")  # which LAZY_IMPORT binds
    statement.changes.update(set(_changed(node)) & (statement.reads | statement.uses))
    if isinstance(node, ast.ImportFrom) and node.names[0].name == "*":
        statement.binds.add("*")
    return statement


def statements(cells: Sequence[str], title: str) -> tuple[list[Statement], dict[int, SyntaxError]]:
    """Parse the cells. Return their top-level statements, and the syntax errors by cell index."""
    flags = __future__.annotations.compiler_flag if any(map(LAZY.search, cells)) else 0
    parsed, syntax_errors = [], {}
    for k, source in enumerate(cells):
        file = f"<{title} {k + 1}>"
        try:
            parsed += [_analyse_statement(node, k, file, flags) for node in _parse_cell(source, file).body]
        except SyntaxError as error:
            syntax_errors[k] = error
        except (ValueError, RecursionError) as error:  # a null byte, or nesting that is too deep
            syntax_errors[k] = SyntaxError(str(error))
    return parsed, syntax_errors


class _Unformatted(ast.NodeTransformer):
    def visit_Expr(self, node: ast.Expr) -> ast.AST | None:
        return None if isinstance(node.value, ast.Constant) else node

    def visit_ImportFrom(self, node: ast.ImportFrom) -> ast.AST:
        return ast.ImportFrom(node.module, sorted(node.names, key=ast.dump), node.level)


def meaning(node: ast.stmt) -> str:
    """Return a statement's AST as text, ignoring layout, docstrings and the order of imported names."""
    return ast.dump(_Unformatted().visit(ast.Module([copy.deepcopy(node)], [])))


def _mutations_by_statement(program: Sequence[Statement]) -> list[set[str]]:
    """Return the names that each statement mutates when it runs. Modules never count as mutated."""
    modules = {
        name for statement in program if isinstance(statement.node, IMPORTS) for name in statement.binds
    }
    mutated_by_function: dict[str, set[str]] = {}
    mutations = []
    for statement in program:
        node, changed = statement.node, statement.changes
        if isinstance(node, DEFINITIONS):
            mutated_by_function[node.name] = changed
            changed = {
                name
                for read in statement.reads
                if node.decorator_list
                for name in mutated_by_function.get(read, ())
            }
        elif isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
            changed = changed | mutated_by_function.get(getattr(node.value.func, "id", ""), set())
        mutations.append(changed - modules)
    return mutations


def suspect_arguments(program: Sequence[Statement]) -> None:
    """Add to each statement's `changes` the variables that it passes to a call like `heappush(queue, 1)`."""
    defined_or_imported = {
        name
        for statement in program
        if isinstance(statement.node, (*DEFINITIONS, *IMPORTS))
        for name in statement.binds
    }
    for statement in program:
        for part in () if isinstance(statement.node, DEFINITIONS) else ast.walk(statement.node):
            call = part.value if isinstance(part, ast.Expr) else None
            if isinstance(call, ast.Call) and ast.unparse(call.func).partition(".")[0] in defined_or_imported:
                statement.changes.update(
                    {argument.id for argument in call.args if isinstance(argument, ast.Name)}
                    - defined_or_imported
                )


def needed(program: Sequence[Statement], goals: Collection[int], given: Collection[str]) -> list[Statement]:
    """Return the statements at the indices `goals` and those they depend on, in their original order.

    The names in `given` are already defined, so no statement is needed for them.
    """
    changes, chosen = _mutations_by_statement(program), set(goals)
    # Each entry is (a name, the index of the statement before which it must be defined, the index of the
    # goal).
    wanted = {(name, k, k) for k in goals for name in program[k].reads | program[k].uses}
    todo = list(wanted)
    while todo:
        name, position, goal = todo.pop()
        for k in reversed(range(position)) if name not in given else ():
            statement = program[k]
            if not {name, "*"} & statement.binds and name not in changes[k]:
                continue
            chosen.add(k)
            # A function looks up its globals when it is called, which may be at any of these statements.
            times = {position, goal} if isinstance(statement.node, DEFINITIONS) else {k, position, goal}
            more = {(read, k, goal) for read in statement.reads}
            more |= {(used, time, goal) for used in statement.uses for time in times}
            todo += more - wanted
            wanted |= more
            if name in statement.binds and isinstance(
                statement.node, (*DEFINITIONS, ast.ImportFrom, ast.Assign)
            ):
                # This binding hides earlier ones. A plain `import a.b` does not stop the search, because an
                # earlier `import a.c` adds to the same name.
                break
    return [program[k] for k in sorted(chosen)]


def calls(node: ast.AST, owner: str, methods: Collection[str]) -> list[ast.Call]:
    """Return the calls of `methods` in a statement whose receiver matches the regular expression `owner`."""
    return [
        part
        for part in ast.walk(node)
        if isinstance(part, ast.Call)
        and isinstance(part.func, ast.Attribute)
        and part.func.attr in methods
        and re.fullmatch(owner, ast.unparse(part.func.value))
    ]


def setting(node: ast.AST, methods: Collection[str]) -> list[ast.Call]:
    """Return the calls `lesson.METHOD(...)` in a statement, for any of `methods`.

    Drills without a `graded` argument are only practice, and are left out.
    """
    practice = [
        drill_call
        for drill_call in calls(node, "lesson", ["drill"])
        if all(keyword.arg != "graded" for keyword in drill_call.keywords)
    ]
    return [call for call in calls(node, "lesson", methods) if call not in practice]


def task_set_by(node: ast.AST) -> object:
    """Return the name of the task that a statement defines, or None unless that name is a literal."""
    return next((getattr(call.args[0], "value", None) for call in setting(node, KINDS) if call.args), None)


def spellings_of_task(program: Sequence[Statement], task: str, aliases: Collection[str] = ()) -> str:
    """Return a regular expression for the expressions that stand for a task, such as `task`."""
    variables = [
        name for statement in program if task_set_by(statement.node) == task for name in statement.binds
    ]
    return "|".join(map(re.escape, [*aliases, *variables, f"lesson.tasks[{task!r}]"]))


def answers(program: Sequence[Statement], owner: str, task: str) -> list[tuple[int, ast.Call]]:
    """Return each call `owner.answer(...)` with its statement's index, unless it answers another task."""
    answer_calls: list[tuple[int, ast.Call]] = []
    task_of_method: dict[str, object] = {}
    for k, statement in enumerate(program):
        task_of_method |= {f"{name}.answer": task_set_by(statement.node) for name in statement.binds}
        candidates = (call for call in calls(statement.node, owner, ["answer"]) if call.args)
        answer_calls += [
            (k, call) for call in candidates if task_of_method.get(ast.unparse(call.func)) in (None, task)
        ]
    return answer_calls


def scope(**given: object) -> dict[str, Any]:
    """The variables of a notebook in which nothing has run yet."""
    return {"__name__": "__main__", "display": print, **given}
