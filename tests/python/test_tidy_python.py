"""The packages of `python/distlab` have one order. A module imports only from packages before its own, also
inside functions. Annotations may name any class, and thin methods (`Sweep.plot`) may call what draws."""

import ast
import re
from functools import cache
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

import pytest

pytestmark = pytest.mark.tier("quick")

SOURCE = Path(__file__).resolve().parents[2] / "python"
ORDER = [
    "_base", "_readers", "_markup", "_real", "_policies", "_inputs", "_stored", "policies", "_samples",
    "_histories", "_traces", "_outputs", "_diagnostics", "_engine", "_plots", "_pages", "_stage", "_find",
    "_nodes", "_live", "_studies", "_gate", "_drills", "exercises", "lesson", "_grading", "cli",
]  # fmt: skip
DOORS = ("distlab", "distlab._stored.pickled_names", "distlab.plots")  # find modules when a user touches them
DRAWING = ("_plots", "_pages", "_stage")
BYTECODE = ("dis", "opcode")
MAY_READ_BYTECODE = ("_base.function_source", "_base.reachable_code")
THIN = 3  # the most statements of a method that calls what draws, beside its docstring and the import


def name_of(path):
    return ".".join(path.relative_to(SOURCE).with_suffix("").parts).removesuffix(".__init__")


FILES = {name_of(path): path for path in sorted((SOURCE / "distlab").rglob("*.py"))}
parse = cache(ast.parse)


def draws(node):
    return isinstance(node, ast.ImportFrom) and package_of(node.module or "") in DRAWING


def executed(node, in_class=False):
    """The nodes of a tree, except what only type checkers see and the imports by which thin methods draw."""
    yield node
    children = list(ast.iter_child_nodes(node))
    if isinstance(node, ast.If) and isinstance(node.test, ast.Name) and node.test.id == "TYPE_CHECKING":
        children = node.orelse
    elif in_class and isinstance(node, ast.FunctionDef):
        others = [one for one in node.body if not draws(one)]
        statements = sum(isinstance(inner, ast.stmt) for one in others for inner in ast.walk(one))
        if statements - bool(ast.get_docstring(node)) <= THIN:
            children = others
    for child in children:
        yield from executed(child, isinstance(node, ast.ClassDef))


def imported(text, module, is_package=False):
    """The modules of distlab that this text imports, at the top or later."""
    package = module if is_package else module.rpartition(".")[0]
    for node in executed(parse(text)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names if alias.name.partition(".")[0] == "distlab")
        elif isinstance(node, ast.ImportFrom):
            above = package.split(".")[: len(package.split(".")) - node.level + 1] if node.level else []
            base = ".".join([*above, *([node.module] if node.module else [])])
            for alias in node.names if base.partition(".")[0] == "distlab" else []:
                name = f"{base}.{alias.name}"
                yield name if name in FILES or name == "distlab._core" else base


def package_of(module):
    return module.split(".")[1] if "." in module else "distlab"


@cache
def imports():
    """Module -> the modules of distlab that it imports."""
    return {
        module: set(imported(path.read_text(), module, path.name == "__init__.py")) - {module}
        for module, path in FILES.items()
        if module not in DOORS
    }


def may_import(module, name):
    mine, other = package_of(module), package_of(name)
    if other in ("_core", mine) or module == "distlab.__main__":
        return True
    if (mine, other) == ("exercises", "distlab"):  # readers copy these, so they import what readers do
        return True
    return other in ORDER and ORDER.index(other) < ORDER.index(mine)


@pytest.mark.tier("ci")
def test_imports_point_down():
    """Inside of distlab, import the module that defines a name, from a package that stands before yours."""
    pairs = [(module, name) for module, names in imports().items() for name in sorted(names)]
    wrong = [f"{module} imports {name}" for module, name in pairs if not may_import(module, name)]
    assert not wrong, "\n".join(wrong)


def test_no_cycle_inside_a_package():
    try:
        TopologicalSorter(imports()).prepare()
    except CycleError as error:
        pytest.fail("imports in a circle: " + " <- ".join(error.args[1]))


def test_every_import_is_seen():
    text = (
        "def f():\n    from distlab._inputs import table\n    import distlab.cli\n"
        "if late:\n    from ..lesson import _page\nfrom . import checks\nfrom .units import number\n"
    )
    seen = ["_base.checks", "_base.units", "_inputs.table", "cli", "lesson._page"]
    assert sorted(imported(text, "distlab._base.style")) == [f"distlab.{name}" for name in seen]


def test_only_a_thin_method_may_reach_what_draws():
    door = "class A:\n    def plot(self):\n        from distlab._plots import one\n"
    assert not list(imported(door + "        return one\n", "distlab._base.style"))
    for text in (door + "        work()\n" * (THIN + 1), door.replace("_plots", "_engine")):
        assert list(imported(text, "distlab._base.style"))


def test_no_protocol_restates_a_class():
    assert [name for name, path in FILES.items() if re.search(r"class \w+Like\(", path.read_text())] == []


def test_nothing_is_imported_by_a_text():
    """The order cannot see such an import."""
    hidden = re.compile(r"""import_module\(f?["']distlab|__import__|modules\[?\(?["']distlab""")
    assert [
        name for name, path in FILES.items() if name not in DOORS and hidden.search(path.read_text())
    ] == []


def test_private_packages_are_folders():
    """What a package says about itself, and no code: importing one of its modules loads nothing else."""
    for package in ORDER:
        if package.startswith("_"):
            body = ast.parse(FILES[f"distlab.{package}"].read_text()).body
            assert len(body) == 1 and isinstance(body[0], ast.Expr), f"{package}/__init__.py"


@cache
def all_nodes():
    return [(module, node) for module, path in FILES.items() for node in ast.walk(parse(path.read_text()))]


@pytest.fixture(scope="module", autouse=True)
def _forget_the_trees():
    """The garbage collector would visit their nodes during all later tests."""
    yield
    all_nodes.cache_clear()
    parse.cache_clear()


def nodes_of_kind(kind):
    return [(module, node) for module, node in all_nodes() if isinstance(node, kind)]


def test_no_private_name_is_imported_from_another_package():
    wrong = [
        f"{module}: {alias.name}"
        for module, node in nodes_of_kind(ast.ImportFrom)
        if (node.module or "").startswith("distlab.") and package_of(node.module) != package_of(module)
        for alias in node.names
        if alias.name.startswith("_") and f"{node.module}.{alias.name}" not in FILES
    ]
    assert wrong == []


def test_bytecode_is_read_only_for_digests():
    """It changes with each version of Python. Read the source, or check at run time."""
    readers = {module for module, node in nodes_of_kind(ast.ImportFrom) if node.module in BYTECODE}
    for module, node in nodes_of_kind(ast.Import):
        if any(alias.name in BYTECODE for alias in node.names):
            readers.add(module)
    readers |= {module for module, node in nodes_of_kind(ast.Attribute) if node.attr == "co_code"}
    assert readers <= {f"distlab.{module}" for module in MAY_READ_BYTECODE}


def test_ties_are_sorted_alike_on_every_processor():
    """NumPy's default sort orders equal values by the vector instructions that the processor has."""
    unstable = [
        f"{module}:{call.lineno}"
        for module, call in nodes_of_kind(ast.Call)
        if getattr(call.func, "attr", "") == "argsort"
        if "kind='stable'" not in map(ast.unparse, call.keywords)
    ]
    assert unstable == []


def is_switched(value, factor):
    """Whether a product is a literal times a condition, or repeats words, which only a condition does."""
    if isinstance(value, ast.Constant) and re.search(r"[a-z]+ [a-z]+", str(value.value)):
        return True
    is_literal = isinstance(value, ast.List | ast.JoinedStr | ast.Constant)
    is_condition = isinstance(factor, ast.Compare) or ast.unparse(factor).startswith(("bool(", "not "))
    return is_literal and is_condition


def test_no_text_or_list_is_multiplied_by_a_condition():
    wrong = [
        f"{module}:{node.lineno}"
        for module, node in nodes_of_kind(ast.BinOp)
        if isinstance(node.op, ast.Mult)
        if is_switched(node.left, node.right) or is_switched(node.right, node.left)
    ]
    assert wrong == []


def is_data(statement):
    """Whether it assigns a literal collection, or a constant such as ``NAMES = frozenset({...})``."""
    if not isinstance(statement, ast.Assign | ast.AnnAssign):
        return False
    is_constant = ast.unparse(statement).split()[0].isupper()
    return is_constant or isinstance(statement.value, ast.Dict | ast.List | ast.Set | ast.Tuple)


def unformatted_code(text):
    """The numbers of the lines that switch the formatter off for anything but a table of data."""
    marked = [k for k, line in enumerate(text.split("\n"), 1) if re.search(r"# *fmt: *(skip|off)", line)]
    if not marked:
        return []
    tables = {node.end_lineno for node in ast.walk(parse(text)) if is_data(node)}
    return [number for number in marked if number not in tables]


def test_only_tables_of_data_skip_the_formatter():
    packed = {module for module, path in FILES.items() if unformatted_code(path.read_text())}
    assert not packed


def test_packed_calls_and_signatures_are_seen():
    lines = ["A = frozenset({1})", "b = {1: 2}", "c = f(1)", "def f(x):", "    return f(x)"]
    assert unformatted_code("".join(f"{line}  # fmt: skip\n" for line in lines)) == [3, 4, 5]
