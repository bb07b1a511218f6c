"""tools/browser takes only the right Emscripten and the right files. The makers' servers are local mocks."""

import json
import shutil
import subprocess
import sys
import threading
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler

import pytest
from packaging.requirements import Requirement

from making import ROOT

sys.path.insert(0, str(ROOT / "tools"))

from browser import distribution, packages, toolchain, wheels
from browser.common import SETTINGS, BuildError
from browser.distribution import LOCK, RUNTIME, Distribution

INFO = {"abi_version": "2026_0", "platform": "emscripten_5_0_3", "python": "3.14.2"}
PLOTS = "plots-1.0-py3-none-any.whl"


def wheel(folder, name, *needs):
    path = folder / f"{name}-1.0-py3-none-any.whl"
    metadata = f"Name: {name}\n" + "".join(f"Requires-Dist: {need}\n" for need in needs)
    wheels.write(path, {f"{name}/__init__.py": b"", f"{name}-1.0.dist-info/METADATA": metadata.encode()})
    return path


def program(path, code):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{code}\n")
    path.chmod(0o755)


@pytest.fixture
def full(tmp_path, monkeypatch):
    """A distribution of three packages. Downloads go to the test's folder."""
    monkeypatch.setattr(distribution, "DOWNLOADS", tmp_path / "downloads")
    monkeypatch.setattr(packages, "PYPI", tmp_path / "pypi")
    folder, entries = tmp_path / "full", {}
    for name, depends in {"plots": ["Font_Tools"], "font_tools": [], "unused": []}.items():
        path = wheel(folder, name)
        entry = {"version": "1.0", "file_name": path.name, "sha256": distribution.sha256(path)}
        entries[name.replace("_", "-")] = entry | {"depends": depends}
    (folder / LOCK).write_text(json.dumps({"info": INFO, "packages": entries}))
    for name in RUNTIME:
        (folder / name).write_text(f'version="{SETTINGS["pyodide"]}"')
    shutil.copytree(folder, tmp_path / "downloads/runtime", ignore=shutil.ignore_patterns("*.whl"))
    return folder


@pytest.fixture
def server(full, monkeypatch):
    with HTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=full)) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        monkeypatch.setitem(SETTINGS, "distribution", f"http://127.0.0.1:{server.server_port}")
        monkeypatch.setenv("no_proxy", "127.0.0.1")
        yield server
        server.shutdown()


def test_a_site_gets_only_the_packages_that_it_needs(server, tmp_path):
    needs = ("plots>=1", "widgetsnbextension", "unused; sys_platform != 'emscripten'", "unused; extra == 'x'")
    wheel(tmp_path / "pypi", "widget", *needs)
    selection = packages.Selection(Distribution(), pypi_only=False)
    selection.add([Requirement("widget")])
    wheel(tmp_path / "site", "stale")
    selection.write(tmp_path / "site")
    written = Distribution(tmp_path / "site")
    assert set(written.packages) == {"widget", "plots", "font-tools"}
    assert set(map(written.file, written.packages)) == set(written.folder.glob("*.whl"))
    assert [written.packages["widget"][key] for key in ("depends", "imports")] == [["plots"], ["widget"]]
    with pytest.raises(BuildError, match="need plots>=2, but the version for Pyodide is 1.0"):
        selection.add([Requirement("plots>=2")])


@pytest.mark.parametrize("setting", ["deferred", "left_out"])
def test_a_dependency_can_load_later_or_never(setting, full, tmp_path, monkeypatch):
    monkeypatch.setitem(packages.PACKAGES, setting, ["font-tools"])
    selection = packages.Selection(Distribution(full), pypi_only=False)
    selection.add([Requirement("plots")])
    selection.write(tmp_path / "site")
    written = Distribution(tmp_path / "site").packages
    assert written.pop("plots")["depends"] == []
    assert [entry["is_deferred"] for entry in written.values()] == ([True] if setting == "deferred" else [])


@pytest.mark.parametrize("pypi_only", [False, True])
def test_distlab_gets_its_dependencies_but_starts_with_numpy_alone(pypi_only, full, tmp_path, monkeypatch):
    needs = ["numpy", "plots>=1", "locks; sys_platform != 'emscripten'"]
    (tmp_path / "pyproject.toml").write_text(f"project.dependencies = {json.dumps(needs)}")
    monkeypatch.setattr(packages, "ROOT", tmp_path)
    monkeypatch.setitem(packages.PACKAGES, "distribution_only", ["plots"])
    monkeypatch.setitem(SETTINGS, "test_versions", {"numpy": "1.0"})
    wheel(tmp_path / "pypi", "numpy")
    selection = packages.Selection(Distribution(full), pypi_only=pypi_only)
    selection.add_needs_of_distlab()
    selection.add_distlab(wheel(tmp_path, "distlab", *needs))
    assert selection.entries.keys() - {"distlab", "numpy"} == (
        set() if pypi_only else {"plots", "font-tools"}
    )
    assert selection.entries["distlab"]["depends"] == ["numpy"]


def test_a_changed_file_is_refused(server, full, tmp_path):
    (full / PLOTS).write_bytes(b"other")
    for pyodide in (Distribution(), Distribution(full)):
        with pytest.raises(BuildError, match=f"{PLOTS} does not have the SHA-256"):
            pyodide.file("plots")
    assert list((tmp_path / "downloads/packages").iterdir()) == []


def test_offline_only_new_downloads_fail(server):
    path = Distribution().file("plots")
    server.shutdown()
    server.server_close()
    assert Distribution().file("plots") == path
    with pytest.raises(BuildError, match="^cannot download .*unused.*PYODIDE=FOLDER.$"):
        Distribution().file("unused")


def test_an_interrupted_download_leaves_nothing(server, full, tmp_path, monkeypatch):
    def interrupted(url, path):
        path.write_bytes(b"half")
        raise KeyboardInterrupt

    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(distribution, "download", interrupted)
        Distribution().file("plots")
    assert list((tmp_path / "downloads/packages").iterdir()) == []
    assert Distribution().file("plots").read_bytes() == (full / PLOTS).read_bytes()


def test_a_wrong_folder_is_refused(full, tmp_path):
    with pytest.raises(BuildError, match=f"found no {LOCK}"):
        Distribution(tmp_path)
    with pytest.raises(BuildError, match="is missing. Unpack the full distribution"):
        Distribution(tmp_path / "downloads/runtime").file("plots")
    (full / "pyodide.mjs").write_text('version="0.27.7"')
    with pytest.raises(BuildError, match="not another version"):
        Distribution(full)


def test_only_tests_take_another_emscripten_until_emsdk_is_installed(tmp_path, monkeypatch, capsys):
    other, emsdk = SETTINGS["emscripten_for_tests"], tmp_path / "emsdk"
    program(tmp_path / "bin/emcc", f"echo {other}")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=":")
    monkeypatch.setattr(toolchain, "BUILD", tmp_path / "build")
    with pytest.raises(BuildError, match=f"needs Emscripten 9.9.9; found {other} .*make emsdk"):
        toolchain.for_site("9.9.9")
    assert toolchain.for_tests("9.9.9").version == other and "do not publish" in capsys.readouterr().out

    program(emsdk / "upstream/emscripten/emcc", 'cat "$(dirname "$0")/../../activate"')
    program(emsdk / "emsdk", 'echo "$2" > "$(dirname "$0")/$1"')
    for words in ("init -q", "add .", "-c user.name=a -c user.email=a@example.org commit -qm a"):
        subprocess.run(["git", *words.split()], cwd=emsdk, check=True)
    monkeypatch.setitem(SETTINGS, "emsdk", emsdk.as_uri())
    toolchain.install_emsdk("9.9.9")
    assert toolchain.for_site("9.9.9") == toolchain.for_tests("9.9.9")
    assert "do not publish" not in capsys.readouterr().out


def test_the_kernel_of_jupyterlite_is_made_for_this_pyodide():
    constants = pytest.importorskip("jupyterlite_pyodide_kernel.constants")
    assert constants.PYODIDE_CDN_URL == SETTINGS["distribution"].format(version=SETTINGS["pyodide"])
