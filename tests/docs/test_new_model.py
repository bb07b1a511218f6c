"""docs/add_a_model.md is followed word for word: in an empty folder and in a copy of the sources."""

import json
import os
import re
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

import distlab
from c_programs import library_errors
from distlab import cli
from distlab.cli import new_model
from reader import commands, copy_of_sources, execute_lesson, follow

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "docs/add_a_model.md").read_text()
REFERENCE = "".join((ROOT / f"docs/reference/{name}.md").read_text() for name in ("c_library", "lessons"))
LEFT_OUT = shutil.ignore_patterns("__pycache__", "_notebooks")
RELOADED = """
import importlib, pathlib, re, subprocess, sys
import lab_mailbox, distlab
source = pathlib.Path("lab_mailbox.c")
source.write_text(re.sub(r'[.]title = ".*?"', '.title = "another title"', source.read_text()))
subprocess.run(["make", "-s", f"PYTHON={sys.executable}"], check=True)
importlib.reload(lab_mailbox)
print(distlab.lab.mailbox.title)
"""


def test_a_library_of_its_own(tmp_path):
    home = tmp_path / "a package"  # with a space, as many directories have
    shutil.copytree(Path(distlab.__file__).resolve().parent, home / "distlab", ignore=LEFT_OUT)
    (scenes := home / "distlab/_stage/scenes").mkdir(exist_ok=True)  # as in a wheel, for the draft's walk
    shutil.copy(ROOT / "csrc/models/services/graph/scene.toml", scenes / "services.graph.toml")
    package, folder = str(home), tmp_path / "my mailbox"
    folder.mkdir()
    said = follow(commands(PAGE, "A library of your own"), folder, tmp_path, PYTHONPATH=package)
    assert "6 passed" in said and "distlab run of lab.mailbox" in said
    row = re.search(r"```c\n(.*?)```", PAGE, re.DOTALL)[1]
    assert "".join(row.split()) in "".join((folder / "lab_mailbox.c").read_text().split())
    example = re.search(r"```python\n(.*?)```", PAGE, re.DOTALL)[1]
    script = tmp_path / "example.py"
    script.write_text(example + "print(sweep.mean('success_ratio').shape)\n")
    env = os.environ | {"PYTHONPATH": os.pathsep.join([package, str(folder)])}
    done = subprocess.run([sys.executable, script], env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "(3, 3)" in done.stdout, done.stderr
    command = [sys.executable, "-c", RELOADED]
    done = subprocess.run(command, cwd=folder, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and done.stdout.endswith("another title\n"), done.stdout + done.stderr
    is_current = ["make", "--question", f"PYTHON={sys.executable}"]
    assert subprocess.call(is_current, cwd=folder, env=env) == 0
    assert subprocess.call([*is_current, "VERSION=9.0.0"], cwd=folder, env=env) == 1, "after an upgrade"
    report = execute_lesson(folder, PYTHONPATH=package)
    assert report == {"flaws": [], "edited": False, "scenes": 1, "warnings": []}
    assert not list(folder.glob("*.toml")), "the notebook stands alone"
    mutant = execute_lesson(folder, PYTHONPATH=package, DISTLAB_MUTANT="lab.mailbox:last_retry_forgotten")
    assert mutant["edited"], "the plot notices that its numbers are not those of the story"


def keep_only_changes(copy: Path, folder: str) -> None:
    """Delete the sources that are as in the checkout, where their style is tested."""
    for path in list((copy / folder).rglob("*")):
        if path.suffix in (".c", ".h", ".py", ".js", ".css"):
            original = ROOT / path.relative_to(copy)
            if original.is_file() and original.read_bytes() == path.read_bytes():
                path.unlink()


@pytest.mark.sanitized
@pytest.mark.timeout(1800)
def test_in_a_checkout(tmp_path):
    """Objects that were built before are taken along: only what the new model touches is compiled."""
    assert not library_errors("asan")
    copy = copy_of_sources(tmp_path)
    said = follow(commands(PAGE, "In a checkout of distlab"), copy, tmp_path, MAKEFLAGS="-j2")
    assert "messaging.mailbox last_retry_forgotten: theory.success_ratio" in said
    assert re.search(r"\d+ passed", said) and not re.search(r"\d+ failed", said)
    assert "dlab_messaging_mailbox_params" in (copy / "csrc/include/distlab/models/messaging.h").read_text()
    for folder in ("csrc", "python", "tests", "tools"):
        keep_only_changes(copy, folder)
    for name in ("python/test_tidy.py", "support/c_tokens.py", "support/code_lines.py", "support/making.py"):
        shutil.copy(ROOT / "tests" / name, copy / "tests" / name)
    tidy = "at_most or unfinished or newline or story or no_comma or formatted"
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "tests/python/test_tidy.py",
        "-k",
        tidy,
        "-p",
        "no:xdist",
    ]
    env = {k: v for k, v in os.environ.items() if not k.startswith("PYTEST")}
    done = subprocess.run(command, cwd=copy, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-3000:]
    assert (copy / "csrc/models/messaging/mailbox/model.c").is_file()
    assert (copy / "drafts/messaging_mailbox/lesson.ipynb").is_file()


def test_the_page_shows_what_the_files_say():
    """Code is quoted word for word, files exist, and the file beside a notebook says what it may."""
    names = re.findall(r"^\| `((?:csrc|tests)/\S+)`", PAGE + REFERENCE, re.MULTILINE)
    files = [ROOT / name for name in names if not re.search("mailbox|single_copy", name)]
    assert len(files) == 4 and all(path.is_file() for path in files)
    folders = [ROOT / "csrc/models/sharding/hash_placement", ROOT / "csrc/components/placement"]
    text = "".join(path.read_text() for folder in folders for path in folder.iterdir())
    quoted = re.findall(r"^```c\n(.*?)^```", REFERENCE, re.MULTILINE | re.DOTALL)
    assert len(quoted) == 3 and all(code in text for code in quoted)
    for name in re.findall(r"`<(distlab/\w+\.h)>`", REFERENCE):
        assert (ROOT / "csrc/include" / name).is_file(), name
    answer, own = re.findall(r"^```toml\n(.*?)^```", REFERENCE, re.MULTILINE | re.DOTALL)
    assert answer in (ROOT / "tests/models/sharding/hash_placement/reference.toml").read_text()
    assert set(tomllib.loads(own)) == {"lesson", "terms", "settings"}


@pytest.mark.parametrize("name", ["mailbox", "Lab.Box", "lab.", "lab.a b", "lab." + "x" * 50, "../lab.box"])
def test_wrong_names_are_refused(name, tmp_path, capsys):
    assert cli.main(["new-model", name, "--dir", str(tmp_path)]) == cli.EXIT_MISTAKE
    assert "family.name" in capsys.readouterr().err
    assert not list(tmp_path.iterdir())


def test_names_that_are_taken_are_refused(tmp_path, capsys):
    assert cli.main(["new-model", "queueing.station", "--dir", str(tmp_path)]) == cli.EXIT_MISTAKE
    assert "exists already" in capsys.readouterr().err
    (tmp_path / "lab_box.py").write_text("mine\n")
    assert cli.main(["new-model", "lab.box", "--dir", str(tmp_path)]) == cli.EXIT_MISTAKE
    assert "lab_box.py" in capsys.readouterr().err
    assert [p.name for p in tmp_path.iterdir()] == ["lab_box.py"]


def test_a_family_of_the_checkout_must_exist(tmp_path, capsys):
    registry = tmp_path / "csrc/app/registry.h"
    registry.parent.mkdir(parents=True)
    registry.write_text("nothing\n")
    assert cli.main(["new-model", "queuing.box", "--dir", str(tmp_path)]) == cli.EXIT_MISTAKE
    assert "did you mean 'queueing'" in capsys.readouterr().err
    assert cli.main(["new-model", "queueing.box", "--dir", str(tmp_path)]) == cli.EXIT_MISTAKE
    assert "lists no models" in capsys.readouterr().err


def test_one_line_of_the_registry_changes():
    """Wherever it stands: two authors would meet in any other line."""
    before = (ROOT / "csrc/app/registry.h").read_text()
    for name in ("dlab_aaa_aaa", "dlab_links_aaa", "dlab_zzz_zzz"):
        after = new_model.registered(before, name).splitlines()
        after.remove(f"X({name})")
        assert after == before.splitlines()
    assert new_model.registered("X(dlab_a)\nX(dlab_c)\n", "dlab_b") == "X(dlab_a)\nX(dlab_b)\nX(dlab_c)\n"
    name = re.search(r"X\((dlab_\w+)\)", before)[1]
    assert new_model.registered(before, name) == before


def test_reference_results_that_fit_are_listed(tmp_path, monkeypatch):
    rows = [
        {"topic": "caching", "model": "LRU", "quantity": "hit_ratio", "params": {}},
        {"topic": "queueing", "model": "M/M/1", "quantity": "L", "params": {}},
    ]
    (tmp_path / "rows.jsonl").write_text("\n".join(map(json.dumps, [*rows, rows[0]])))
    monkeypatch.setenv("DISTLAB_REFERENCE", str(tmp_path / "rows.jsonl"))
    head, *found = new_model.references(ROOT, "caching", "eviction").splitlines()
    assert "tests/models/caching/eviction/reference.toml" in head and found == ["  LRU: hit_ratio (2)"]
    assert new_model.references(ROOT, "queueing", "network") == "", "M/M/1 is answered already"
    assert new_model.references(tmp_path, "caching", "eviction") == ""


def test_two_authors_add_a_model_each(tmp_path):
    """Git merges their lines of the registry by itself; derived files are written again afterwards."""

    def git(*words):
        command = ["git", "-c", "user.name=a", "-c", "user.email=a@example.org", *words]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr

    registry = tmp_path / "csrc/app/registry.h"
    registry.parent.mkdir(parents=True)
    registry.write_text((ROOT / "csrc/app/registry.h").read_text())
    shutil.copy2(ROOT / ".gitattributes", tmp_path)
    git("init", "-q", "-b", "main")
    git("add", "-A")
    git("commit", "-qm", "Before")
    for name in ("dlab_links_aaa", "dlab_links_aab"):
        git("switch", "-qc", name, "main")
        registry.write_text(new_model.registered(registry.read_text(), name))
        git("commit", "-qam", name)
    git("merge", "-q", "--no-edit", "dlab_links_aaa")
    assert {"X(dlab_links_aaa)", "X(dlab_links_aab)"} <= set(registry.read_text().splitlines())
    assert "<<<<" not in registry.read_text()
