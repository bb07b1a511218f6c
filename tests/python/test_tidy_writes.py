"""The package writes, renames and deletes files only through `_base/files.py`, which keeps the rules."""

import ast
import re
from pathlib import Path

import pytest

pytestmark = pytest.mark.tier("quick")

PACKAGE = Path(__file__).resolve().parents[2] / "python/distlab"
EXEMPT = {
    "_base/files.py": "the mechanism",
    "_base/browser.py": "installs libraries in a browser's memory",
    "_engine/checkpoint_copy.py": "a temporary copy",
    "_engine/checkpoint_file.py": "a checkpoint, which SQLite keeps whole",
    "_engine/stop.py": "a temporary flag",
    "_engine/working_copy.py": "a checkpoint in a browser",
    "_grading/limits.py": "the temporary folder and the pipes of an answer",
    "_histories/recorder.py": "appends to a history while it is recorded",
    "_nodes/evidence.py": "appends to a log while a program runs",
    "_policies/compiled.py": "a temporary copy",
    "lesson/_store.py": "a lock",
}
CHANGES_FILES = re.compile(
    r"os\.(remove|unlink|rename|renames|replace|rmdir|removedirs|truncate|link|symlink)"
    r"|shutil\.(copy\w*|move|rmtree|\w+_archive)|sqlite3\.connect"
    r"|(?!files\.).+\.(write_text|write_bytes|unlink|rmdir|touch|symlink_to|hardlink_to|extractall|tofile)"
)
# Libraries' functions that take either a name or an open file, first or under one of these keywords.
TAKES_TARGET = re.compile(
    r".+\.(savefig|print_png|ExcelWriter|to_(csv|json|excel|parquet|feather|pickle|hdf|zarr))"
    r"|(np|numpy)\.save\w*|.*(dataset\.to_netcdf|frame(\(\))?\.to_html)"
)
TARGET_KEYWORDS = {"path", "path_or_buf", "buf", "fname", "file", "excel_writer"}
OPEN_FILES = re.compile(r"file|content|target|writer|io\.\w+IO\(.*")  # the names that the package gives them
OPENS = re.compile(r"((io|gzip|tarfile|zipfile)\.)?(open|ZipFile)")
MAY_WRITE = re.compile(
    r"\b(open|ZipFile|os\.\w+|shutil\.\w+|connect|write_text|write_bytes|unlink|rmdir|touch|\w+_to|extractall"
    r"|tofile|save\w*|print_png|ExcelWriter|to_\w+)\("
)


def is_writing_mode(mode):
    return not isinstance(mode, ast.Constant) or re.fullmatch(r"r?b?[wax+][bt+]*(:\w+)?", str(mode.value))


def writes(call):
    name, words = ast.unparse(call.func), [ast.unparse(argument) for argument in call.args]
    modes = [keyword.value for keyword in call.keywords if keyword.arg == "mode"]
    if name == "os.open":
        return "os.devnull" not in words and re.search("O_WRONLY|O_RDWR|O_CREAT", ast.unparse(call))
    if OPENS.fullmatch(name):
        is_in_order = words and (words[0] == "os.devnull" or (name != "open" and words[0] == "file"))
        return not is_in_order and any(map(is_writing_mode, call.args[1:2] + modes))
    if name.endswith(".open"):
        return any(isinstance(mode, ast.Constant) and is_writing_mode(mode) for mode in call.args[:1] + modes)
    if TAKES_TARGET.fullmatch(name):
        named = [ast.unparse(keyword.value) for keyword in call.keywords if keyword.arg in TARGET_KEYWORDS]
        return not all(map(OPEN_FILES.fullmatch, words[:1] + named))
    return CHANGES_FILES.fullmatch(name)


def direct_writes(text):
    """The numbers of the lines that change a file by themselves."""
    suspects = {number for number, line in enumerate(text.split("\n"), 1) if MAY_WRITE.search(line)}
    if not suspects:
        return []
    calls = (node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.Call))
    return [call.lineno for call in calls if call.func.end_lineno in suspects and writes(call)]


@pytest.mark.tier("ci")
def test_no_module_writes_past_the_mechanism():
    """Call `files.write_text` or `files.writing`; let a library write into that `file` or into memory."""
    modules = {path.relative_to(PACKAGE).as_posix(): path for path in sorted(PACKAGE.rglob("*.py"))}
    wrong = [
        f"{name}:{line}"
        for name, path in modules.items()
        if name not in EXEMPT and not name.startswith("_notebooks/")
        for line in direct_writes(path.read_text(encoding="utf-8"))
    ]
    assert wrong == []


def test_direct_writes_are_seen():
    direct = (
        "open(path, 'w'); open(path, mode='ab'); open(path, 'r+b'); open(path, mode); path.open('wb'); "
        "path.write_text(text); (a / b).write_bytes(data); path.unlink(); os.replace(a, b); os.remove(a); "
        "os.open(path, os.O_WRONLY); shutil.copy(a, b); shutil.rmtree(a); np.save(path, a); "
        "figure.savefig(path); frame.to_csv(path); frame.to_json(path_or_buf=out); "
        "dataset.to_netcdf(path); result.frame().to_html(path); zipfile.ZipFile(path, 'w')"
    )
    harmless = (
        "open(path); open(path, 'rb'); path.open('rb'); files.write_text(path, parts); frame.to_csv(file); "
        "frame.to_csv(index=False); np.save(content, a); zipfile.ZipFile(file, 'w'); scene.to_html(path)"
    )
    assert [call for call in direct.split("; ") if not direct_writes(call)] == []
    assert direct_writes(harmless) == []
