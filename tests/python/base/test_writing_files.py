"""No writer loses a file: the rules in "Writing files" of docs/reference/files.md."""

import contextlib
import errno
import functools
import gc
import io
import json
import os
import stat
import sys
from pathlib import Path

import pytest

import distlab as dl
import stored_lessons
from distlab import cli
from distlab._base import files
from distlab._live import parts, playground
from distlab._outputs import save
from distlab._traces import export
from distlab.cli import grade, maelstrom
from distlab.cli.options import PICTURES
from handing_in import Copy

resource = pytest.importorskip("resource", reason="optional: this system has no limit on the size of files")

STATION = "queueing.station"
OWN_PAGE = "<!doctype html><title>Our course</title><p>Written by hand.</p>\n"
GUESS = {"lesson": "L99.01", "question": "How many?", "options": [], "choice": "", "low": 1, "high": 2}


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch, tmp_path_factory):
    monkeypatch.chdir(tmp_path)
    core = tmp_path_factory.getbasetemp() / "stand-in.wasm.gz"
    core.write_bytes(b"core")
    monkeypatch.setattr(parts, "CORE", core)
    monkeypatch.setattr(parts, "available", lambda: True)


@pytest.fixture
def command(capsys):
    """Run a command, and return its exit code and its errors."""

    def run(line):
        code = cli.main(line.split())
        return code, capsys.readouterr().err

    return run


@functools.cache
def sweep():
    return dl.sweep(STATION, servers=[1, 2, 3], jobs=200, reps=3)


@functools.cache
def raft():
    return dl.run("consensus.raft", nodes=3, duration=0.02, trace=(0, 0.001))


def history(seed=1):
    return dl.generate_history("register", ops=20, seed=seed)


def contents():
    return {str(path): path.read_bytes() for path in Path().rglob("*") if path.is_file()}


@contextlib.contextmanager
def room_for(size):
    """Let no file of this process grow beyond this size."""
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


def succeed(line):
    """Run a command, and raise OSError with its message if it reports a mistake."""
    with contextlib.redirect_stderr(io.StringIO()) as errors:
        if cli.main(line.split()) == cli.EXIT_MISTAKE:
            raise OSError(errors.getvalue())


def exported(ways, ending, make):
    def write():
        for module, _ in save.NEEDED.get(ending, ()):
            pytest.importorskip(module, reason=f"optional: {module} is not installed")
        ways[ending][1](make(), f"out{ending}")

    return write


def grade_a_class():
    if not Path("class").exists():
        Copy("L08.03").save(Path("class/ada"))
    gradebook = grade.grades.prepared(Path("class"), 7, grade.limits.Limits(60, 2**30), [], None)
    return {"grades.csv": grade.table.as_csv(gradebook), "grades.html": grade.page.page(gradebook)}


def draw_guesses():
    if not Path("ada.json").exists():
        Path("ada.json").write_text(json.dumps({"predictions": [GUESS]}), encoding="utf-8")
    succeed("guesses ada.json")


@functools.cache
def gate():
    graph = dl.setup("services.graph", topology="name=web, replicas=2", jobs=500)
    return dl.readiness_gate(graph, reps=2, only=["replica_crash"])


# A method that accepts any name gets one without an ending, so that only the content tells the kind.
# All pictures have one writer, for which `guesses` stands.
WRITERS = {
    "result": lambda: sweep().save("out"),
    "netCDF": lambda: (exported(save.WAYS, ".nc", sweep)(), sweep().to_netcdf("out")),
    **{f"result{e}": exported(save.WAYS, e, sweep) for e in save.WAYS if e not in (".nc", *PICTURES)},
    **{f"trace{e}": exported(export.WAYS, e, lambda: raft().trace) for e in export.WAYS if e not in PICTURES},
    "trace as JSON lines": lambda: raft().trace.to_jsonl("out"),
    "trace for Perfetto": lambda: raft().trace.to_perfetto("out"),
    "trace for ShiViz": lambda: raft().trace.to_shiviz("out"),
    "diagram": lambda: raft().trace.diagram().save("out"),
    "metrics": lambda: raft().to_prometheus("out"),
    "telemetry": lambda: dl.run("services.graph", jobs=20).to_otlp("out.json"),
    "history as EDN": lambda: history().to_edn("out"),
    "history as JSON lines": lambda: history().to_jsonl("out"),
    "verdict": lambda: dl.check_linearizable(history(), "register").to_html("out"),
    "scene": lambda: dl.show(STATION).to_html("out", live=False),
    "strip": lambda: dl.show(STATION).strip().save("out.svg"),
    "evidence": lambda: gate().save("out.json"),
    "page of a gate": lambda: gate().save("out.html"),
    "playground": lambda: playground.write("site", [dl.queueing.station]),
    "grades": lambda: files.write_together(grade_a_class()),
    "guesses": draw_guesses,
    "show": lambda: succeed(f"show {STATION}"),
    "export": lambda: succeed(f"export {STATION} jobs=200 out.npy"),
}


@pytest.mark.parametrize("writer", WRITERS)
@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.usefixtures("capsys")  # keeps what is printed out of files
def test_a_second_write_on_a_full_disk_is_reported_and_changes_nothing(writer, monkeypatch):
    WRITERS[writer]()
    before = contents()
    largest = max(len(data) for name, data in before.items() if not name.startswith("class"))
    with room_for(largest - 200), pytest.raises(OSError, match=os.strerror(errno.EFBIG)):
        WRITERS[writer]()
    if writer == "result.xlsx":  # openpyxl leaves its archive open, which would complain in a later test
        with monkeypatch.context() as patch:
            patch.setattr(sys, "unraisablehook", lambda _: None)
            gc.collect()
    assert contents() == before


def test_a_full_disk_leaves_no_part_of_a_new_model_or_lesson(command):
    for line in ("new-model messaging.mailbox", "notebooks copies L08.03"):
        with room_for(1500):
            code, error = command(line)
        assert code == 2 and f"cannot be written: {os.strerror(errno.EFBIG)}" in error
        assert contents() == {}


def test_a_sweep_that_cannot_be_saved_is_printed(capsys):
    with room_for(100):
        assert cli.main(["sweep", STATION, "servers=1,2", "jobs=200", "--reps=2", "--save=r.npz"]) == 2
    printed = capsys.readouterr()
    assert "servers" in printed.out and "r.npz cannot be written" in printed.err


def test_ctrl_c_leaves_the_old_file():
    files.write_text("a.txt", ["old"])
    with pytest.raises(KeyboardInterrupt), files.writing("a.txt") as file:
        file.write(b"new")
        raise KeyboardInterrupt
    assert contents() == {"a.txt": b"old"}


@pytest.mark.parametrize("mode", [0o600, 0o666])
def test_rights_and_links_survive(mode):
    os.mkdir("kept")
    os.symlink("kept/r.npz", "link.npz")
    raft().save("link.npz")
    os.chmod("kept/r.npz", mode)
    if os.geteuid() == 0:
        os.chown("kept/r.npz", 12, 34)
    before = os.stat("kept/r.npz")
    sweep().save("link.npz")
    after = os.stat("kept/r.npz")
    assert (stat.S_IMODE(after.st_mode), after.st_uid, after.st_gid) == (mode, before.st_uid, before.st_gid)
    assert os.path.islink("link.npz") and dl.load("kept/r.npz").dims == sweep().dims


def test_a_read_only_file_is_kept(monkeypatch):
    files.write_text("a.txt", ["old"])
    monkeypatch.setattr(os, "access", lambda path, _: not path.endswith("a.txt"))  # root may write anything
    with pytest.raises(PermissionError, match="read-only"):
        files.write_text("a.txt", ["new"])


def test_a_pipe_gets_the_same_bytes_as_a_file():
    os.mkfifo("pipe")
    with open(os.open("pipe", os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        sweep().save("pipe")
        assert reader.read() == Path(sweep().save("r.npz")).read_bytes()
    assert Path("pipe").is_fifo()


def test_standard_output_is_continued_also_if_it_is_a_file(capfd):
    os.symlink("/dev/stdout", "link.edn")
    print("before")
    history().to_edn("/dev/stdout")
    history().to_edn("link.edn")
    print("after")
    assert capfd.readouterr().out == f"before\n{history().to_edn() * 2}after\n"


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("check a.edn --html a.edn", "does not replace a history"),
        ("check --html a.edn b.edn", "does not replace a history"),
        ("check a.edn --html notes", "does not replace a file of another kind"),
        ("check link.edn --html index.html", "this is the file to read"),
        ("replay consensus.raft --html a.edn", "does not replace a history"),
        ("whatif base.toml --html notes", "does not replace"),
        ("drill partition --checklist --html notes", "does not replace"),
        (f"sweep {STATION} servers=1,2 --save notes", "does not replace"),
        (f"sweep {STATION} servers=1,2 --save new.db --checkpoint ./new.db", "this is the checkpoint"),
        (f"fit {STATION} load.csv --vary servers=1:4 --plot a.png --plot-steps a.png", "two outputs"),
        (f"export {STATION} service=@grades.csv:final:ms grades.csv", "this is the file to read"),
        ("fit-scalability grades.csv --plot grades.csv", "must end in .png"),
        ("grade class", "grades.csv exists"),
        ("grade class --output index", "index.html exists"),
        ("playground .", "index.html exists"),
        ("show index.json", "index.html exists"),
        ("guesses class", "guesses.png exists"),
        (f"maelstrom -w echo --bin {sys.executable} --store .", "history.edn exists"),
    ],
)
def test_a_command_refuses_before_its_work(line, cause, command, monkeypatch):
    for name in ("a.edn", "b.edn", "history.edn"):
        history().to_edn(name)
    own = {
        "index.html": OWN_PAGE,
        "index.json": "{}",
        "grades.csv": "student,midterm,final\nada,91,88\n",
        "guesses.png": "a photograph",
        "notes": "Buy milk.",
    }
    for name, text in own.items():
        Path(name).write_text(text, encoding="utf-8")
    os.symlink("index.html", "link.edn")
    before = contents()
    monkeypatch.setattr(files, "writing", lambda *_: pytest.fail("the work was done first"))
    code, error = command(line)
    assert code == 2 and cause in error and error.count("\n") == 1, error
    assert contents() == before


@pytest.mark.parametrize("name", ["runs.db", "runs.npz"])
def test_a_checkpoint_is_never_replaced(name):
    dl.sweep(STATION, servers=[1, 2], jobs=200, reps=2, checkpoint=name)
    before = contents()
    for write in (dl.load(name).sel(servers=1).save, functools.partial(dl.Recorder, overwrite=True)):
        with pytest.raises(FileExistsError, match="does not replace a checkpoint"):
            write(name)
    assert contents() == before


@pytest.mark.parametrize(
    ("name", "old", "kind", "is_replaced"),
    [
        ("a.npz", "damaged", files.RESULT, True),
        ("a.edn", "", files.PAGE, True),
        ("a.html", OWN_PAGE, files.PAGE, True),
        ("a.log", '{"process": 0}', files.HISTORY, True),
        ("a.jsonl", '{"type": "invoke", "process": 0}', files.HISTORY, True),
        ("a.jsonl", '{"type":"invoke","process":0}', files.JSON, False),
        ("a.jsonl", '{"type": "span"}', files.HISTORY, False),
        ("a.jsonl", '{"process": 0}', files.JSON, False),
        ("a.ipynb", '{\n "cells": []}', files.JSON, False),
        ("a.csv", "a,b", files.METRICS, False),
        ("a.py", "# A model", files.CHECKLIST, False),
        ("a.txt", "# Checklist: A partition", files.CHECKLIST, True),
    ],
)
def test_the_content_tells_the_kind_and_otherwise_the_ending(name, old, kind, is_replaced):
    Path(name).write_text(old, encoding="utf-8")
    with contextlib.suppress(FileExistsError):
        files.write_text(name, ["new"], kind)
    assert contents() == {name: b"new" if is_replaced else old.encode()}


def test_a_link_does_not_hide_the_kind_of_its_target():
    Path("notes.txt").write_text("mine", encoding="utf-8")
    Path("link.html").symlink_to("notes.txt")
    with pytest.raises(FileExistsError):
        files.write_text("link.html", ["new"], files.PAGE)
    assert Path("notes.txt").read_text(encoding="utf-8") == "mine"


def test_the_grades_of_an_earlier_release_are_ours_until_a_spreadsheet_saves_them():
    table = stored_lessons.read("hand_ins")["grades.csv"]
    for name, data in (grade_a_class() | {"old.csv": table.decode()}).items():
        files.write_text(name, [data])
        files.check_ours(name, grade.MARKS[Path(name).suffix])
    Path("old.csv").write_bytes(table.replace(b'"', b""))
    with pytest.raises(FileExistsError):
        files.check_ours("old.csv", grade.MARKS[".csv"])


@pytest.mark.parametrize("name", ["results.json", "messages.html", "n0.log", "n1.log"])
def test_a_store_deletes_nothing_if_one_file_is_not_ours(name):
    Path("results.json").write_text('{\n "valid": true,\n "broken": null}', encoding="utf-8")
    history().to_edn("history.edn")
    Path(name).write_text("mine", encoding="utf-8")
    before = contents()
    with pytest.raises(FileExistsError, match=name):
        maelstrom._prepare_store(".", 1)
    assert contents() == before
