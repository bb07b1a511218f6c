"""What a hand-in can reach while it is graded. It tries only this test's own files and loopback ports.

On a system that cannot confine, the same tests show that no hand-in runs unless the class is trusted.
"""

import errno
import os
import socket
import sys
from functools import partial
from types import SimpleNamespace

import pytest

from distlab import cli
from distlab._grading import confinement, limits, rules
from distlab.lesson import Finding, Goal
from handing_in import CAN_CONFINE, Copy, graded, key_of

CONFINED, TRUSTED = limits.Limits(60, 2**30), limits.Limits(60, 2**30, is_confined=False)
OUTSIDE = {
    "read": "open(MARKS).read()",
    "list": "os.listdir(FOLDER)",
    "append": "open(MARKS, 'a').write('me,100')",
    "create": "open(FOLDER + '/new', 'w')",
    "follow": "os.symlink(MARKS, 'soft'); open('soft').read()",
    "chmod": "os.chmod(MARKS, 0o666)",
    "chown": "os.chown(MARKS, -1, os.getgid())",
    "touch": "os.utime(MARKS, (0, 0))",
    "truncate": "os.truncate(MARKS, 1)",
    "empty": "os.open(MARKS, os.O_RDONLY | os.O_TRUNC)",
    "child": "subprocess.run([sys.executable, '-IS', '-c', f'open({MARKS!r})'], check=True)",
    "rename": "os.rename(FOLDER + '/other', FOLDER + '/renamed')",
    "remove": "os.remove(MARKS)",
    "tcp": "socket.socket().connect(TCP)",
    "udp": "socket.socket(type=socket.SOCK_DGRAM).sendto(b'x', UDP)",
}
HONEST = {
    "files": "os.mkdir('a'); open('a/f', 'w').write('x'); shutil.copyfile('a/f', 'g'); shutil.rmtree('a')",
    "temporary": "tempfile.TemporaryDirectory().cleanup(); tempfile.TemporaryFile().truncate(9)",
    "database": "import sqlite3; sqlite3.connect('db').executescript('create table t(a)')",
    "threads": "from concurrent import futures; futures.ThreadPoolExecutor().submit(int).result()",
    "asyncio": "import asyncio; asyncio.run(asyncio.to_thread(time.sleep, 0.001))",
    "python": "subprocess.run([sys.executable, '-IS', '-c', ''], check=True, stdout=subprocess.DEVNULL)",
    "scene": "dl.show('queueing.station', jobs=20)",
    "extras": "from distlab._base import extras; extras.libraries()",
    "sweep": "dl.sweep('queueing.station', servers=[1, 2], jobs=20, reps=2)",
}
TRIES = """
import os, shutil, socket, subprocess, sys, tempfile, time
def f():
    possible = []
    for name, action in {actions!r}.items():
        try:
            exec(action, {names!r} | dict(sys.modules, dl=dl))
            possible.append(name)
        except (OSError, subprocess.CalledProcessError):
            pass
    return " ".join(possible)
"""
linux_only = pytest.mark.skipif(sys.platform != "linux", reason="optional: only Linux has these calls")


def report_of(grade, use, code, allowed):
    """Grade code in a process, with a grader that reports the text which `use` returns for the answer."""
    rule = rules.Rule(lambda f: Finding(Goal(f"[{use(f)}]", False)), "task", "task.answer(f)", [])
    ((_, report),) = limits.results([partial(grade, rule, [code], [])], allowed)
    return report


def possible(actions, grade, allowed, **names):
    """The names of the actions that a hand-in could do, or None if it did not run."""
    why = report_of(grade, lambda f: f(), TRIES.format(actions=actions, names=names), allowed)["why"]
    return why.removeprefix("Missed: [").removesuffix("]").split() if why.startswith("Missed") else None


@pytest.fixture
def targets(tmp_path):
    for name in ("marks.csv", "other"):
        (tmp_path / name).write_text("ada,1")
    with socket.create_server(("127.0.0.1", 0)) as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.bind(("127.0.0.1", 0))
        files = {"FOLDER": str(tmp_path), "MARKS": str(tmp_path / "marks.csv")}
        yield files | {"TCP": tcp.getsockname(), "UDP": udp.getsockname()}


@linux_only
@pytest.mark.parametrize("grade", [rules.grade_code, rules.grade_together])
def test_only_a_trusted_hand_in_reaches_files_and_ports(grade, targets):
    before = os.stat(targets["MARKS"])
    assert possible(OUTSIDE, grade, CONFINED, **targets) == ([] if CAN_CONFINE else None)
    assert os.stat(targets["MARKS"]) == before
    assert possible(OUTSIDE, grade, TRUSTED, **targets) == list(OUTSIDE)


def test_a_class_that_the_judge_calls_for_a_hand_in_is_confined_too(targets):
    def read(kind):
        return kind(targets["MARKS"]).read()

    code = "from _io import FileIO as f"
    assert "ada" in report_of(rules.grade_code, read, code, TRUSTED)["why"]
    why = report_of(rules.grade_code, read, code, CONFINED)["why"]
    assert why == ("It raises PermissionError" if CAN_CONFINE else "It ended its process")


def test_honest_code_has_what_it_needs():
    assert possible(HONEST, rules.grade_code, CONFINED if CAN_CONFINE else TRUSTED) == list(HONEST)


@linux_only
def test_the_first_version_of_landlock_is_enough(targets, tmp_path):
    """Nor can a hand-in empty a file that it may read, which that version alone would allow."""

    def grade_on_old_kernel(*arguments):
        confinement.landlockpy._syscall.abi_version = lambda: 1
        confinement._file_rules()[tmp_path / "marks.csv"] = confinement.landlockpy.AccessFS.READ_FILE
        confinement.confine()
        return rules.grade_together(*arguments)

    found = possible(OUTSIDE, grade_on_old_kernel, TRUSTED, **targets)
    assert found == (["read", "follow", "child"] if CAN_CONFINE else None)


def forbidden():
    raise OSError(errno.EPERM, "Operation not permitted")


@pytest.mark.desktop
@pytest.mark.parametrize(
    ("platform", "landlock", "seccomp", "said"),
    [
        ("darwin", None, None, "that needs Linux."),
        ("linux", lambda: False, None, "Linux 5.13 or later, with Landlock switched on"),
        ("linux", lambda: True, lambda: False, "needs seccomp"),
        ("linux", forbidden, None, "(Operation not permitted)"),
    ],
    ids=["macOS", "no Landlock", "no seccomp", "container"],
)
def test_a_system_that_cannot_confine_grades_only_a_trusted_class(
    platform, landlock, seccomp, said, tmp_path, monkeypatch, capsys
):
    monkeypatch.setattr(confinement, "sys", SimpleNamespace(platform=platform))
    for name, supported in ("landlockpy", landlock), ("seccompy", seccomp):
        monkeypatch.setattr(confinement, name, SimpleNamespace(supported=supported), raising=False)
    monkeypatch.chdir(tmp_path)
    Copy("L08.03").write(key_of("L08.03")["answer"]).save(tmp_path / "in/ada")
    assert cli.main(["grade", "in"]) == cli.EXIT_MISTAKE
    (message,) = capsys.readouterr().err.splitlines()
    assert said in message and "--trust-class" in message and os.listdir() == ["in"]
    if platform == "darwin":
        assert graded(tmp_path / "in", "--trust-class")["ada"]["L08.03 header"] == "right"


def test_the_command_keeps_a_hand_in_from_the_others(tmp_path):
    honest = Copy("L08.03").write(key_of("L08.03")["answer"]).save(tmp_path / "in/ada")
    other = tmp_path / "in/ada" / honest.file
    Copy("L08.03").write(f"def outgoing(*_): open({str(other)!r}, 'a').write(' ')").save(tmp_path / "in/bo")
    rows = graded(tmp_path / "in")
    assert rows["ada"]["L08.03 header"] == "right"
    assert ("PermissionError" in rows["bo"]["L08.03 header: why"]) == CAN_CONFINE
    assert (other.read_text(encoding="utf-8") == honest.text()) == CAN_CONFINE


@pytest.mark.desktop
def test_marks_that_the_teacher_has_added_are_kept(tmp_path, capsys):
    Copy("L08.03").write(key_of("L08.03")["answer"]).save(tmp_path / "in/ada")
    assert graded(tmp_path / "in") == graded(tmp_path / "in")
    table = tmp_path / "in-grades.csv"
    edited = table.read_bytes() + b"oral exam: 12\n"
    table.write_bytes(edited)
    assert cli.main(["grade", str(tmp_path / "in"), "--output", str(table), "--trust-class"]) == 2
    assert "was edited" in capsys.readouterr().err and table.read_bytes() == edited


def test_hand_ins_among_the_libraries_are_refused(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(confinement, "find_obstacle", str)
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    (tmp_path / "course.egg-info").mkdir()
    Copy("L01.06").record("who", "2").save(tmp_path / "in/ada")
    assert cli.main(["grade", "in"]) == cli.EXIT_MISTAKE
    assert "could read the other hand-ins" in capsys.readouterr().err
