"""Keeps out what works only on Linux. This takes seconds; `make ports` builds for other systems and runs."""

import ast
import re
import shutil
import subprocess
from pathlib import Path

import pytest

import distlab as dl
from c_draws import lines_with_unordered_draws

ROOT = Path(__file__).resolve().parents[2]
STANDARD_HEADERS = """assert complex ctype errno float inttypes limits locale math setjmp stdalign stdarg
    stdatomic stdbool stddef stdint stdio stdlib string time""".split()  # noqa: SIM905
# Files with a way for each system.
OWN_WAYS = {
    "pool": r".*",
    "gather": r"madvise|sys/mman",
    "memory": r"madvise|sys/mman|mmap|munmap|mprotect",
    "poison": "sanitizer/asan_interface",
    "guard": r"signal|raise|sig(action|altstack|emptyset|longjmp)",
    "report": "program_invocation_name",
    "node": "rand",  # what dlab_node_rand replaces, outside of a node
    "test": r"sys/time|long",
    "numerics": "lgamma_r",
    "lanes": "immintrin",
    "lanes_two": "emmintrin",
}
ALSO_FINE = {"strnlen", "sincos", "stpcpy", "bcmp"}  # every system has the first; compilers write the others
# Standard, but a long has 32 bits on Windows, and the others differ between systems or keep a state.
AVOIDED = {"strtol", "strtoul", "atol", "rand", "lgamma", "strtok"}
LONG = re.compile(
    r"(?<!long )\blong\b(?! long)|\b(?:0x[0-9a-fA-F]+|\d+)(?:[uU]?[lL]|[lL][uU])\b|\bU?LONG_M(?:AX|IN)\b"
    r"|\bl(?:abs|round|rint)\(|__builtin_(?:clz|ctz|popcount|ffs|parity)l\("
)
NOT_CODE = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])+'""", re.DOTALL)
UNIX_MODULES = {"fcntl", "grp", "pty", "pwd", "readline", "resource", "syslog", "termios", "tty"}
UNIX_NAMES = re.compile(
    r"os\.(fork|killpg|nice|pread|pwrite|sched_\w+|get(e?[ug]id|pgid|loadavg)|setsid|sysconf|uname|statvfs"
    r"|f?chown|fchmod|fdatasync|mkfifo|wait[34]|O_(NONBLOCK|CLOEXEC|NOFOLLOW|DIRECTORY))"
    r"|signal\.(alarm|pause|setitimer|pthread_\w+|SIG(ALRM|CHLD|CONT|HUP|KILL|PIPE|QUIT|STOP|USR\d))"
    r"|time\.(clock_gettime|tzset)"
)


def has_own_way(file, name):
    return re.fullmatch(OWN_WAYS.get(Path(file).stem, ""), name) is not None


def c_findings(name, text):
    headers = re.findall(r"#include <(?!distlab/)(.+)\.h>", text)
    found = [h for h in headers if h not in STANDARD_HEADERS and not has_own_way(name, h)]
    return found + [word for word in LONG.findall(NOT_CODE.sub("", text)) if not has_own_way(name, word)]


def is_text_without_encoding(call):
    name = ast.unparse(call.func) if isinstance(call.func, ast.Name) else "." + getattr(call.func, "attr", "")
    place = {"open": 3, ".read_text": 0, ".write_text": 1}.get(name)
    if place is None or len(call.args) > place or any(k.arg == "encoding" for k in call.keywords):
        return False
    modes = [*call.args[1:2], *(k.value for k in call.keywords if k.arg == "mode")]
    return not (name == "open" and modes and "b" in getattr(modes[0], "value", ""))


def python_findings(text):
    """What is not below an `if` about sys.platform."""
    found, nodes = [], [ast.parse(text)]
    for node in nodes:
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name):
            found += filter(UNIX_NAMES.fullmatch, [f"{node.value.id}.{node.attr}"])
        elif isinstance(node, ast.Import):
            found += UNIX_MODULES & {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            found += UNIX_MODULES & {node.module}
            found += filter(UNIX_NAMES.fullmatch, (f"{node.module}.{alias.name}" for alias in node.names))
        elif isinstance(node, ast.Call) and is_text_without_encoding(node):
            found.append(f"no encoding in line {node.lineno}")
        test = getattr(node, "test", None)
        if not (isinstance(test, ast.Compare) and getattr(test.left, "attr", "") == "platform"):
            nodes += ast.iter_child_nodes(node)
    return found


def test_the_searches_find_what_they_should():
    c = '#include <unistd.h>\nlong a = 1UL << 40; /* long */ long long b = 1ULL; char *c = "long";'
    assert c_findings("model.c", c) == ["unistd", "long", "1UL"]
    python = "import fcntl\nos.fork()\nopen(p)\nopen(p, 'rb')\nif sys.platform != 'win32':\n    import pwd"
    assert sorted(python_findings(python)) == ["fcntl", "no encoding in line 3", "os.fork"]


def test_the_core_has_standard_headers_and_no_long():
    """A long has 32 bits on Windows: write int64_t, UINT64_C(1) or llabs."""
    files = [path for path in (ROOT / "csrc").rglob("*.[ch]") if path.parent.name != "binding"]
    found = {path.name: c_findings(path.name, path.read_text(encoding="utf-8")) for path in files}
    assert files and not {name: words for name, words in found.items() if words}


def test_the_core_calls_only_standard_functions():
    """The compiler says what C11 declares, and the library says what it calls."""
    library = Path(dl.__file__).with_name("lib") / "libdistlab.a"
    if not (shutil.which("nm") and shutil.which("cc") and library.exists()):
        pytest.skip("optional: needs nm, cc and the C library of the package")
    program = "".join(f"#include <{header}.h>\n" for header in STANDARD_HEADERS)
    declared = subprocess.check_output(
        ["cc", "-std=c11", "-E", "-P", "-x", "c", "-"], input=program, text=True
    )
    allowed = set(re.findall(r"\w+", declared)) - AVOIDED | ALSO_FINE
    listed = subprocess.check_output(["nm", "-A", "-u", library], text=True)
    calls = re.findall(r"([^:/\n]+\.o): +U (?:__isoc\d+_)?(?!_|dlab_)(\w+)", listed)
    assert len(calls) > 100
    assert [call for call in calls if call[1] not in allowed and not has_own_way(*call)] == []


def test_the_package_needs_no_unix_and_names_its_encodings():
    files = [ROOT / "setup.py", *(ROOT / "python").rglob("*.py")]
    found = {str(path.relative_to(ROOT)): python_findings(path.read_text(encoding="utf-8")) for path in files}
    assert not {name: words for name, words in found.items() if words}


def test_every_file_can_exist_on_windows_and_macos():
    listed = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, capture_output=True, text=True, check=False)
    names = listed.stdout.split("\0")[:-1]
    if not names:
        pytest.skip("optional: not a git checkout")
    refused = re.compile(r'[<>:"|?*\\]|[. ](/|$)|(^|/)(con|prn|aux|nul|com\d|lpt\d)([./]|$)', re.IGNORECASE)
    assert not [name for name in names if refused.search(name) or len(name) > 120]  # of 260, with the folder
    assert len({name.lower() for name in names}) == len(names), "two names differ only in case"


def test_draws_in_an_open_order_are_seen():
    unordered = [
        "g(pick(r), dlab_unit(r));", "x = pick(r) - pick(r);", "a[pick(r)] = dlab_unit(r);",
        "pair p = { pick(r), 1 + pick(r) };", "g(c ? pick(r) : 0, h(pick(r)));",
        "if (pick(r) < pick(r)) g();",
    ]  # fmt: skip
    ordered = [
        "int a = pick(r), b = pick(r);", "if (pick(r)) g(pick(r));", "g(pick(r) && pick(r), 1);",
        "g(c ? pick(r) : pick(r));", "pick(pick(r));", "g(pick(r), other(r));",
        "while (pick(r)) { pick(r); }",
    ]  # fmt: skip
    library = "int dlab_unit(R *r) { return dlab_rng_u64(r); }\nstatic int other(R *r) { dlab_unit(r); }\n"
    for line in unordered + ordered:
        text = f"static int pick(R *r) {{ return dlab_unit(r); }}\nvoid f(R *r)\n{{\n    {line}\n}}\n"
        found = list(lines_with_unordered_draws({"library.c": library, "user.c": text}))
        assert found == (["user.c:4"] if line in unordered else []), line


@pytest.mark.tier("ci")
def test_the_compiler_does_not_choose_the_order_of_draws():
    """Draw the first number in a statement of its own: gcc and clang evaluate arguments in other orders."""
    paths = sorted((ROOT / "csrc").rglob("*.[ch]"))
    texts = {path.relative_to(ROOT).as_posix(): path.read_text(encoding="utf-8") for path in paths}
    assert list(lines_with_unordered_draws(texts)) == []
