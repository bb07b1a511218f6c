"""Style is a test: sizes, layers, names, formatting and completeness, so that reviews can be about ideas."""

import ast
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from making import make

ROOT = Path(__file__).resolve().parents[2]
C_FOLDERS = ("csrc", "page", "tests", "examples", "benchmarks")
C_FILES = sorted(p for d in C_FOLDERS for p in (ROOT / d).rglob("*.[ch]"))
PY_FILES = sorted(
    p for d in ("python", "tests", "tools", "benchmarks", "examples") for p in (ROOT / d).rglob("*.py")
)
WEB_FILES = sorted(
    p for d in ("python", "tools") for kind in ("*.js", "*.css") for p in (ROOT / d).rglob(kind)
)
GENERATED = set((ROOT / "csrc/include/distlab/models").glob("*.h"))
UNFINISHED = re.compile("|".join(("TO" + "DO", "FIX" + "ME", "XX" + "X", "NotImplemented" + "Error")))


def relative(path):
    return path.relative_to(ROOT).as_posix()


def functions_of_c(text):
    """(name, lines) of each function: from an opening brace in column 0 to the closing one."""
    lines = text.split("\n")
    start = None
    for i, line in enumerate(lines):
        if line == "{":
            start = i
        elif line == "}" and start is not None:
            yield lines[start - 1].strip(), i - start + 1
            start = None


def functions_of_python(text):
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
            yield node.name, (node.end_lineno or node.lineno) - node.lineno + 1


def functions_of_javascript(text):
    """From a line that opens a function or method to the brace that closes it, at the same depth."""
    lines = text.split("\n")
    for i, line in enumerate(lines):
        opened = re.match(
            r"( *)(?!(?:if|for|while|switch|else|do|try|catch|return)\b)\S.*(?:\)|=>) \{$", line
        )
        if opened:
            end = next(k for k in range(i + 1, len(lines)) if lines[k].startswith(opened[1] + "}"))
            yield line.strip(), end - i + 1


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
    assert list(functions_of_javascript(text)) == [("f(x) {", 84), ("const h = () => {", 3)]


@pytest.mark.parametrize("path", C_FILES + PY_FILES + WEB_FILES, ids=relative)
def test_sizes_and_marks(path):
    text = path.read_text()
    lines = text.split("\n")
    if path not in GENERATED and path.suffix != ".pyi":
        assert len(lines) <= 501, f"{len(lines)} lines; at most 500"
        long = [f"{name}: {n}" for name, n in FUNCTIONS[path.suffix](text) if n > 70]
        assert not long, f"functions over 70 lines: {long}"
        wide = [i + 1 for i, line in enumerate(lines) if len(line) > 110]
        assert not wide, f"lines over 110 columns: {wide}"
    marks = UNFINISHED.findall(text)
    assert not marks, f"unfinished marks: {marks}"
    assert text.endswith("\n") and not text.endswith("\n\n"), "one newline at the end"


@pytest.mark.parametrize("path", [p for p in C_FILES if p.suffix == ".c"], ids=relative)
def test_c_files_open_with_their_story(path):
    assert path.read_text().startswith("/*"), "a file begins with what it does and why"


def test_symbols_carry_the_prefix(tmp_path):
    """Every global of the library starts with dlab_, and none can be written: models keep no state."""
    if shutil.which("nm") is None:
        pytest.skip("nm is not installed")
    assert make("lib").returncode == 0
    library = ROOT / "build/c/release/libdistlab.a"
    listing = subprocess.check_output(["nm", "--format=sysv", "--defined-only", library], text=True)
    symbols = [[cell.strip() for cell in line.split("|")] for line in listing.split("\n") if "|" in line]
    assert symbols
    for name, _, kind, *_, section in symbols:
        assert kind.islower() or name.startswith("dlab_"), f"{name} lacks the prefix"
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
    out = subprocess.run(
        [tool("ruff"), "check", "python", "tests", "tools", "benchmarks", "examples"],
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
    for name in files.stdout.split():
        path = ROOT / name
        if path.is_file() and path.suffix not in (".png",):
            found = words.search(path.read_text(errors="replace"))
            assert found is None, f"{name}: {found and found[0]}"
