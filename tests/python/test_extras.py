"""The optional libraries: their versions are those of pyproject.toml, and an old one is named."""

from __future__ import annotations

import importlib.metadata
import tomllib
from pathlib import Path
from types import SimpleNamespace

import pytest
import scipy
from packaging.requirements import Requirement

import distlab as dl
from distlab._base import extras
from distlab._base.checks import need
from distlab._base.extras import lacking
from distlab.cli import doctor

PROJECT = tomllib.loads((Path(__file__).parents[2] / "pyproject.toml").read_text())["project"]


def required(extra: str, python: str) -> set[str]:
    """What an extra installs on a version of Python."""
    found: set[str] = set()
    for one in map(Requirement, PROJECT["optional-dependencies"][extra]):
        if one.marker is None or one.marker.evaluate({"python_version": python}):
            found |= required(*one.extras, python) if one.name == "distlab" else {one.name}
    return found


@pytest.mark.parametrize("extra", sorted(PROJECT["optional-dependencies"].keys() - extras.FOR_DEVELOPERS))
def test_every_library_has_its_oldest_version(extra: str) -> None:
    known = {name for table in extras.libraries().values() for name in table}
    assert extras.libraries()[extra].keys() <= required(extra, "3.11") <= known


def test_an_installed_package_reads_its_metadata(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    lines = ("numpy>=2.0", 'scipy>=1.99; extra == "studies"', 'pytest>=8; extra == "test"')
    (tmp_path / "distlab-1.dist-info").mkdir()
    (tmp_path / "distlab-1.dist-info/METADATA").write_text("".join(f"Requires-Dist: {x}\n" for x in lines))
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(extras, "ROOT", tmp_path)
    assert extras.libraries.__wrapped__() == {extras.ALWAYS: {"numpy": "2.0"}, "studies": {"scipy": "1.99"}}


@pytest.mark.parametrize("extra", ["sweep", "notebooks", "docs"])
def test_netcdf_comes_along_where_it_has_wheels(extra: str) -> None:
    assert required(extra, "3.14") - required(extra, "3.15") == {"h5py", "h5netcdf"}


@pytest.mark.parametrize(
    ("system", "tool", "command"),
    [
        ("linux", "pip", """'/a b/py' -m pip install "PyYAML>=6\""""),
        ("win32", "pip", """& '/a b/py' -m pip install "PyYAML>=6\""""),
        ("linux", "uv", """uv pip install --python '/a b/py' "PyYAML>=6\""""),
        ("linux", "", """'/a b/py' -m ensurepip; '/a b/py' -m pip install "PyYAML>=6\""""),
        ("emscripten", "", "a browser has only the libraries of its site, so use distlab on your computer"),
    ],
)
def test_the_command_fits_the_installation(system: str, tool: str, command: str) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(extras, "sys", SimpleNamespace(platform=system, executable="/a b/py"))
        patch.setattr(extras.browser, "ACTIVE", system == "emscripten")
        patch.setattr("shutil.which", {tool: tool}.get)
        patch.setattr(extras, "PathFinder", SimpleNamespace(find_spec={tool: tool}.get))
        assert extras.advice("yaml", "yaml") == f"(part of distlab[yaml]): {command}"


def test_a_plain_installation_has_what_the_first_picture_needs() -> None:
    assert extras.libraries()[extras.ALWAYS].keys() >= {
        "numpy",
        "pandas",
        "matplotlib",
        "cloudpickle",
        "tqdm",
    }


@pytest.mark.parametrize(
    ("version", "wanted"),
    [
        ("1.14.1", "1.15"),
        ("1.9", "1.15"),
        ("1.15", ""),
        ("1.15.0rc1", ""),
        ("1.100", ""),
        ("2", ""),
        ("", ""),
    ],
)
def test_versions_are_compared_as_numbers(version: str, wanted: str) -> None:
    assert lacking("scipy", version, "studies") == wanted


def test_samplers_refuse_an_old_scipy_that_quorums_accept(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(scipy, "__version__", "1.14.1")
    with pytest.raises(ImportError, match=r"scipy 1\.15 or later, but 1\.14\.1 .*distlab\[studies\]"):
        dl.sample("queueing.analytic", vary={"arrival_rate": (10, 50)})
    assert need("scipy.optimize", "quorums").linprog


def test_an_old_library_that_may_work_gets_a_warning(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(scipy, "__version__", "1.12.4")
    with pytest.warns(dl.DistlabWarning, match=r"scipy 1\.13 or later, but 1\.12\.4"):
        assert need("scipy", "quorums") is scipy


@pytest.mark.desktop
def test_the_doctor_names_what_is_old_or_missing(monkeypatch: pytest.MonkeyPatch) -> None:
    def version(name: str) -> str:
        if name == "quickjs-ng":
            raise importlib.metadata.PackageNotFoundError(name)
        return {"scipy": "1.14.1", "matplotlib": "3.8.4"}.get(name, "9999")

    monkeypatch.setattr(importlib.metadata, "version", version)
    monkeypatch.setattr("distlab._pages.cores.available", lambda: False)
    text = " ".join(" ".join(doctor.report()[0]).split())
    assert "libraries matplotlib 3.8.4 is older than 3.9: " in text
    assert "extra quorums scipy 1.14.1 extra studies scipy 1.14.1 is older than 1.15: " in text
    assert 'pip install "scipy>=1.15" extra' in text and 'pip install "quickjs-ng>=0.12" page' in text
    assert "missing quickjs-ng: " in text and "page core missing" in text
