"""Derived files are those of the descriptors, and they say what the descriptors say."""

import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import distlab as dl
from distlab import _core
from distlab._base.descriptors import Field, describe

ROOT = Path(__file__).resolve().parents[2]
NAMES = [name for name in _core.models() if name != "lab.probe"]
INCLUDE = ROOT / "csrc/include/distlab"
sys.path.insert(0, str(ROOT / "tools"))


@pytest.mark.tier("quick")
def test_nothing_is_stale():
    done = subprocess.run(
        [sys.executable, "tools/generate", "--check"],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_check_shows_the_difference(tmp_path):
    for name in ("tools", "notebooks", "csrc/components", "csrc/include"):
        shutil.copytree(ROOT / name, tmp_path / name, ignore=shutil.ignore_patterns("models", "models.h"))
    done = subprocess.run(
        [sys.executable, "tools/generate", "--check"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert (
        done.returncode == 1 and "make generate" in done.stderr and "+#ifndef DISTLAB_MODELS_H" in done.stdout
    )
    assert not (tmp_path / "docs").exists()
    subprocess.run([sys.executable, "tools/generate"], cwd=tmp_path, check=True, capture_output=True)
    for name in ("models.h", "models/queueing.h"):
        assert (tmp_path / "csrc/include/distlab" / name).read_text() == (INCLUDE / name).read_text()
    left = tmp_path / "docs/reference/models/gone.md"
    left.write_text("The page of a family that no longer exists.\n")
    subprocess.run([sys.executable, "tools/generate"], cwd=tmp_path, check=True, capture_output=True)
    assert not left.exists()


def offset_checks(name: str) -> str:
    """C assertions that each member of a model's generated structs is where the compiled model has it."""
    model = describe(name)
    layouts = {"params": model.params_dtype, "metrics": model.metrics_dtype}
    layouts |= {f"{output.name}_row": output.dtype for output in model.outputs or ()}
    layouts |= {f"{field.name}_cell": field.table.dtype for field in model.params if field.type == "table"}
    lines = []
    for kind, dtype in layouts.items():
        struct = f"dlab_{name.replace('.', '_')}_{kind}"
        for member, (_, offset) in dtype.fields.items():
            lines.append(f'_Static_assert(offsetof({struct}, {member}) == {offset}, "{struct}.{member}");\n')
    return "".join(lines)


def compiled(source: str, compiler: str = "cc") -> subprocess.CompletedProcess[str]:
    flags = ["-std=gnu11", "-Wall", "-Wextra", "-Wpedantic", "-Werror", "-fsyntax-only"]
    command = [compiler, *flags, f"-I{INCLUDE.parent}", "-x", "c", "-"]
    return subprocess.run(command, input=source, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("compiler", ["gcc", "clang"])
def test_header_compiles_and_agrees_with_the_structs(compiler):
    if shutil.which(compiler) is None:
        pytest.skip(f"optional: no {compiler} here")
    uses = "".join(
        f"const dlab_model *use_{i}(dlab_{n.replace('.', '_')}_params *p);\n"
        f"const dlab_model *use_{i}(dlab_{n.replace('.', '_')}_params *p)\n"
        f"{{ (void)p; return &dlab_{n.replace('.', '_')}; }}\n"
        for i, n in enumerate(NAMES)
    )
    checks = "".join(map(offset_checks, NAMES))
    done = compiled(f"#include <distlab/models.h>\n{uses}{checks}", compiler)
    assert done.returncode == 0, done.stderr


def test_the_offsets_of_every_struct_are_checked() -> None:
    headers = "".join(path.read_text() for path in INCLUDE.glob("models/*.h"))
    checked = re.findall(r"offsetof\((\w+),", "".join(map(offset_checks, NAMES)))
    assert set(checked) == set(re.findall(r"typedef struct (\w+)", headers))


def test_swapped_members_are_noticed() -> None:
    """The size of the struct stays the same, so the header alone still compiles."""
    swap = {"int64_t servers;": "int64_t jobs;", "int64_t jobs;": "int64_t servers;"}
    text = (INCLUDE / "models/queueing.h").read_text()
    struct = re.search(r"struct dlab_queueing_station_params \{.*?\n\}", text, re.DOTALL)[0]
    swapped = text.replace(struct, re.sub("|".join(swap), lambda found: swap[found[0]], struct))
    assert compiled(swapped).returncode == 0
    done = compiled(swapped + offset_checks("queueing.station"))
    assert done.returncode != 0
    assert set(re.findall(r'"dlab_queueing_station_params\.(\w+)"', done.stderr)) == {"servers", "jobs"}


def part_of(name, folder, ending):
    """The generated file of a model's family."""
    return (folder / f"{name.partition('.')[0]}.{ending}").read_text()


@pytest.mark.parametrize("name", NAMES)
def test_header_has_every_member(name):
    text, about = part_of(name, INCLUDE / "models", "h"), _core.describe(name)
    checks = offset_checks(name)
    for kind, rows in (("params", about["params"]), ("metrics", about["metrics"])):
        struct = f"dlab_{name.replace('.', '_')}_{kind}"
        dtype = about[f"{kind}_dtype"]
        assert f"_Static_assert(sizeof({struct}) == {dtype.itemsize}" in text
        for row in rows:
            assert f"offsetof({struct}, {row['name']}) == {dtype.fields[row['name']][1]}," in checks
    for row in about["params"]:
        for i, choice in enumerate(row["choices"] or ()):
            word = re.sub(r"\W", "_", f"DLAB_{name}_{row['name']}_{choice}").upper()
            assert re.search(rf"\b{word} = {'1 << ' if row['type'] == 'flags' else ''}{i},", text), word


@pytest.mark.parametrize("name", NAMES)
def test_reference_page_names_everything(name):
    page = part_of(name, ROOT / "docs/reference/models", "md")
    part = page[page.index(f"\n## {name}\n") :]
    model = dl.models()[name]
    for row in (*model.fields, *model.columns, *model.outputs, *model.bugs):
        assert f"`{row['name']}`" in part, row["name"]
    for line in part.split("\n"):
        if line.startswith("| `"):
            assert re.sub(r"\\\|", "", line).count("|") in (5, 8), line


def test_reference_pages_link_to_code_tests_and_lessons():
    from generate import reference

    linked = {}
    for name in NAMES:
        page = reference.text(name.partition(".")[0], [describe(name)])
        linked[name] = re.findall(r"\]\(\.\./\.\./\.\./(\S+?)\)", page)
        assert all((ROOT / path).exists() for path in linked[name]), name
        assert {f"{top}/models/{name.replace('.', '/')}" for top in ("csrc", "tests")} <= set(linked[name])
    assert {"csrc/components/raft", "tests/components/raft"} <= set(linked["consensus.raft"])
    lesson = "notebooks/03_consensus_coordination/02_raft_overview.ipynb"
    assert lesson in linked["consensus.raft"] and lesson not in linked["queueing.station"]


def test_every_type_of_field_compiles():
    """The probe has them all; the compiler gives its structs the sizes and offsets of its descriptor."""
    from generate import header, reference

    compiler = shutil.which("cc") or shutil.which("gcc")
    if compiler is None:
        pytest.skip("no C compiler here")
    probe = pytest.importorskip("probe")
    probe.register()
    done = compiled(header.text("lab", [describe(probe.NAME)]) + offset_checks(probe.NAME), compiler)
    assert done.returncode == 0, done.stderr
    page = reference.text("lab", [describe(probe.NAME)])
    for part in (
        "Columns of the table `classes`",
        "alpha \\| gamma",
        "`off_by_one`",
        "Output `queue_length`",
    ):
        assert part in page


def test_padding_is_spelled_out():
    import numpy as np

    from generate import header

    field = {
        "type": "bool",
        "name": "b",
        "unit": None,
        "min": 0.0,
        "max": 1.0,
        "optional": False,
        "doc": "A doc.",
    }
    fields = [Field(field), Field(field, type="double", name="d")]
    layout = np.dtype({"names": ["b", "d"], "formats": ["?", "<f8"], "offsets": [0, 16], "itemsize": 32})
    text = header._struct("s", fields, layout)
    assert "unsigned char padding_0[15];" in text and "unsigned char padding_1[8];" in text
    bad = np.dtype({"names": ["b", "d"], "formats": ["?", "<f8"], "offsets": [0, 4], "itemsize": 12})
    with pytest.raises(ValueError, match="overlapping"):
        header._struct("s", fields, bad)
