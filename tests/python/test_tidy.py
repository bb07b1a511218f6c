"""Style is a test: sizes, layers, names, formatting and completeness, so that reviews can be about ideas."""

import ast
import re
import shutil
import subprocess
import sys
from functools import cache
from pathlib import Path

import pytest

from c_tokens import lines_with_comma_operator
from code_lines import count_excess_lines
from making import make

pytestmark = pytest.mark.tier("quick")

ROOT = Path(__file__).resolve().parents[2]
C_FOLDERS = ("csrc", "page", "tests", "examples", "benchmarks")
C_FILES = sorted(p for d in C_FOLDERS for p in (ROOT / d).rglob("*.[ch]"))
PY_FOLDERS = ("python", "site", "tests", "tools", "benchmarks", "examples")
PY_FILES = sorted(p for d in PY_FOLDERS for p in (ROOT / d).rglob("*.py"))
WEB_FILES = sorted(
    p for d in ("python", "site", "tools") for kind in ("*.js", "*.css") for p in (ROOT / d).rglob(kind)
)
GENERATED = set((ROOT / "csrc/include/distlab/models").glob("*.h"))
FILES = C_FILES + PY_FILES + WEB_FILES
WRITTEN = [path for path in FILES if path not in GENERATED]
UNFINISHED = re.compile("|".join(("TO" + "DO", "FIX" + "ME", "XX" + "X", "NotImplemented" + "Error")))


def relative(path):
    return path.relative_to(ROOT).as_posix()


@cache
def text_of(path):
    return path.read_text()


def none(offenders):
    """Fail with a list of all offenders, if there are any."""
    if found := list(offenders):
        pytest.fail("\n".join([f"{len(found)} against the rule:", *found]), pytrace=False)


def functions_of_c(text):
    """(name, line numbers) of each function: from an opening brace in column 0 to the closing one."""
    lines = text.split("\n")
    start = None
    for i, line in enumerate(lines):
        if line == "{":
            start = i
        elif line == "}" and start is not None:
            yield lines[start - 1].strip(), range(start + 1, i + 2)
            start = None


def statements_in(parent):
    """Yield the statements at every depth. Unlike ast.walk, this saves the time for the expressions."""
    for node in ast.iter_child_nodes(parent):
        if isinstance(node, (ast.stmt, ast.ExceptHandler, ast.match_case)):
            yield node
            yield from statements_in(node)


def functions_of_python(text):
    for node in statements_in(ast.parse(text)):
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
            yield node.name, range(node.lineno, node.end_lineno + 1)


def functions_of_javascript(text):
    """From a line that opens a function or method to the brace that closes it, at the same depth."""
    lines = text.split("\n")
    for i, line in enumerate(lines):
        opened = re.match(
            r"( *)(?!(?:if|for|while|switch|else|do|try|catch|return)\b)\S.*(?:\)|=>) \{$", line
        )
        if opened:
            end = next(k for k in range(i + 1, len(lines)) if lines[k].startswith(opened[1] + "}"))
            yield line.strip(), range(i + 1, end + 2)


FUNCTIONS = {
    ".c": functions_of_c,
    ".h": functions_of_c,
    ".py": functions_of_python,
    ".js": functions_of_javascript,
    ".css": lambda text: [],
}


def test_long_functions_of_javascript_are_seen():
    body = "  f(x) {\n" + "    g();\n" * 80 + "    if (x) {\n    }\n  }\n"
    text = f"class A {{\n{body}}}\nconst h = () => {{\n  return 1;\n}};\n"
    expected = [("f(x) {", range(2, 86)), ("const h = () => {", range(87, 90))]
    assert list(functions_of_javascript(text)) == expected


def complaints_about_file_length(text, suffix):
    line_numbers = range(1, text.count("\n") + 1)
    if excess := count_excess_lines(text, suffix, line_numbers, limit=500):
        yield f"{excess} over the limit"


def complaints_about_function_length(text, suffix):
    for name, line_numbers in FUNCTIONS[suffix](text):
        if excess := count_excess_lines(text, suffix, line_numbers, limit=70):
            yield f"{name}: {excess} over the limit"


@pytest.mark.parametrize(
    ("suffix", "line"),
    [
        (".c", "/* Why. */\nint a;\n"),
        (".py", "# Why.\na = 1\n"),
        (".js", "// Why.\nf();\n"),
        (".css", "/* Why. */\na {}\n"),
    ],
)
def test_comments_do_not_lengthen_a_file(suffix, line):
    assert not list(complaints_about_file_length(line * 500, suffix))
    assert list(complaints_about_file_length(line * 501, suffix)) == ["1 over the limit"]


@pytest.mark.parametrize(
    ("suffix", "head", "line", "tail"),
    [
        (".c", "/* Above. */\nvoid f(void)\n{\n", "    /* Why. */\n    g();\n", "}\n/* Below. */\n"),
        (".py", '# Above.\ndef f():\n    """Help."""\n', "    # Why.\n    g()\n", "    return\n# Below.\n"),
        (".js", "// Above.\nfunction f() {\n", "  // Why.\n  g();\n", "}\n// Below.\n"),
    ],
    ids=["C", "Python", "JavaScript"],
)
def test_comments_do_not_lengthen_a_function(suffix, head, line, tail):
    assert not list(complaints_about_function_length(head + line * 68 + tail, suffix))
    (complaint,) = complaints_about_function_length(head + line * 69 + tail, suffix)
    assert complaint.endswith(": 1 over the limit")


def test_files_have_at_most_500_lines():
    """Comments and docstrings do not count."""
    none(
        f"{relative(path)}: {complaint}"
        for path in WRITTEN
        for complaint in complaints_about_file_length(text_of(path), path.suffix)
    )


def test_functions_have_at_most_70_lines():
    """Comments and docstrings do not count."""
    none(
        f"{relative(path)}: {complaint}"
        for path in WRITTEN
        for complaint in complaints_about_function_length(text_of(path), path.suffix)
    )


def test_lines_have_at_most_110_columns():
    lines = ((path, *found) for path in WRITTEN for found in enumerate(text_of(path).split("\n"), 1))
    none(f"{relative(path)}:{number}" for path, number, line in lines if len(line) > 110)


def test_nothing_is_marked_as_unfinished():
    """In a task, the exception marks what its reader has to write."""
    of_tasks = ("python/distlab/lesson/_tasks.py", "tests/python/lesson/test_lesson_form.py")
    of_tasks += ("tests/notebooks/test_project.py",)
    marks = [(str(relative(path)), mark) for path in FILES for mark in UNFINISHED.findall(text_of(path))]
    none(f"{name}: {mark}" for name, mark in marks if not (name in of_tasks and mark.endswith("Error")))


def test_files_end_with_one_newline():
    none(relative(path) for path in FILES if text_of(path)[-1:] != "\n" or text_of(path).endswith("\n\n"))


def test_c_files_open_with_their_story():
    none(relative(path) for path in C_FILES if path.suffix == ".c" and not text_of(path).startswith("/*"))


def test_comma_operators_are_seen():
    operators = [
        "a = 1, b = 2;", "if (a) f(a), b++;", "if (a) b = 1; else *p = 1, *q = 2;", "return f(a), 2;",
        "switch (a) { case 1: p->x = 1, y = 2; }", "a = b ? (f(), 1) : 2;", "for (;;) a++, b++;",
        "do { a[0] = (pair){ 1, 2 }, b = 1; } while (0);", "while (a = f(), a) g();", "EACH(a) { b++, c++; }",
        "do a, b; while (c);", "do *p = 1, q++; while (c);", "if (a) do b++, c++; while (d);",
    ]  # fmt: skip
    separators = [
        "int a = 1, *b;", "const pair *a = f(1, 2), b = { 1, 2 };", "pair **a, b;", "enum { A, B };",
        "for (a = 0, b = 1; a < b; a++, b--) f(a, b);", "return (pair){ a, b };", "f(\"a, b\", ',');",
        "a = 1; /* b, c */", "table[a](b, c);", "int (*f)(int, int) = g;", "case 1: int a, b;",
        "__attribute__((cold, unused)) int a;", "LOOP(f, (int a, int b));", "#define X(a, b) { a, b },",
        "do f(a, b); while (c);", "do { int a, b; } while (0);",
    ]  # fmt: skip
    for line in operators + separators:
        text = f"#define BOTH a, b\nint x, y;\nint f(int a, int b)\n{{\n    {line}\n}}\n"
        assert lines_with_comma_operator(text) == ([5] if line in operators else []), line


def test_no_comma_operator():
    """Write one statement after the other. The header of a `for` loop may have commas."""
    found = ((path, lines_with_comma_operator(text_of(path))) for path in C_FILES if path not in GENERATED)
    none(f"{relative(path)}:{line}" for path, lines in found for line in lines)


def unpacked_payloads(text):
    """The lines that shift or mask a member `a` or `b` outside of a `static inline` function."""
    accessor = r"^static inline [^{;]*(?:\{[^\n]*\}$|\{.*?^\})"
    rest = re.sub(accessor, lambda found: "\n" * found[0].count("\n"), text, flags=re.DOTALL | re.MULTILINE)
    unpacks = re.compile(r"(->|\.)[ab]\)* (>>|<<|&) ")
    return [number for number, line in enumerate(rest.split("\n"), 1) if unpacks.search(line)]


def test_unpacked_payloads_are_seen():
    accessors = "static inline f(E *e) { return e->a >> 8; }\nstatic inline int g(E e)\n{\n  e.b & 1;\n}\n"
    assert unpacked_payloads(accessors + "f(e->a >> 8);\ne->a && e->ab & 1;\n(int)(m.b) & 1;\n") == [6, 8]


def test_only_accessors_unpack_payloads():
    """Give the part of a payload a name, beside the list of the kinds of messages or events."""
    sources = (path for path in C_FILES if relative(path).startswith("csrc/"))
    none(f"{relative(path)}:{line}" for path in sources for line in unpacked_payloads(text_of(path)))


def test_symbols_carry_the_prefix():
    """Every global of the library starts with dlab_, and none can be written: models keep no state.

    The exception is how malloc and assert find a node of <distlab/test.h>.
    """
    if shutil.which("nm") is None:
        pytest.skip("nm is not installed")
    assert make("lib").returncode == 0
    library = ROOT / "build/c/release/libdistlab.a"
    listing = subprocess.check_output(["nm", "--format=sysv", "--defined-only", library], text=True)
    symbols = [[cell.strip() for cell in line.split("|")] for line in listing.split("\n") if "|" in line]
    assert symbols
    for name, _, kind, *_, section in symbols:
        assert kind.islower() or name.startswith("dlab_"), f"{name} lacks the prefix"
        if (name, section) == ("running_tester", ".tbss"):
            continue
        # Tables of pointers are relocated and then read only.
        assert kind.lower() not in "bdc" or section.startswith(".data.rel.ro"), (
            f"{name} is data that can change ({section})"
        )


def tool(name):
    found = shutil.which(name, path=str(Path(sys.executable).parent)) or shutil.which(name)
    if found is None:
        pytest.fail(f"{name} is missing: pip install 'distlab[test]'")
    return found


def test_c_is_formatted():
    out = subprocess.run(
        [tool("clang-format"), "--dry-run", "-Werror", *map(str, C_FILES)],
        cwd=ROOT,
        check=False,
        capture_output=True,
        text=True,
    )
    assert out.returncode == 0, out.stderr[:2000] + "\nrun: make format"


def test_python_is_clean():
    claims = [key.with_suffix(".py") for key in ROOT.glob("notebooks/solutions/*/*.toml")]
    out = subprocess.run(
        [tool("ruff"), "check", *PY_FOLDERS, *claims],
        cwd=ROOT,
        check=False,
        capture_output=True,
        text=True,
    )
    assert out.returncode == 0, out.stdout[:3000]


def test_nothing_names_a_machine():
    """No path of a home or work folder and no host of a package registry in what is shipped."""
    words = re.compile(
        "|".join(["/wo" + "rk/", "/ro" + "ot/", "/ho" + "me/", "pypi" + r"\.org", "deb" + "ian" + r"\.org"])
    )
    files = subprocess.run(["git", "ls-files"], cwd=ROOT, capture_output=True, text=True, check=False)
    if files.returncode != 0:
        pytest.skip("optional: not a git checkout")
    names = [n for n in files.stdout.split() if (ROOT / n).is_file() and not n.endswith((".png", ".gif"))]
    texts = ((name, (ROOT / name).read_text(errors="replace")) for name in names)
    none(f"{name}: {found[0]}" for name, text in texts if (found := words.search(text)))
