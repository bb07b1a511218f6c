"""CMake and pkg-config find the C library, in the Python package and after `make install`."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

import distlab as dl
from making import ROOT, make

pytestmark = pytest.mark.skipif(not all(map(shutil.which, ("cmake", "pkg-config"))), reason="no CMake")
PACKAGE = Path(dl.__file__).resolve().parent


def run(*words, **env):
    return subprocess.run(words, capture_output=True, text=True, check=False, env=os.environ | env)


def output(*words, **env):
    done = run(*words, **env)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize("origin", ["package", "make install"])
def test_the_cmocka_example_builds_and_passes(origin, tmp_path):
    prefix = PACKAGE
    if origin == "make install":
        assert make("install", f"PREFIX={tmp_path / 'usr'}").returncode == 0
        prefix = (tmp_path / "usr").rename(tmp_path / "moved here")
    output("cmake", "-S", ROOT / "examples/cmocka", "-B", tmp_path / "build", f"-DCMAKE_PREFIX_PATH={prefix}")
    output("cmake", "--build", tmp_path / "build")
    assert "[  PASSED  ] 4 test(s)." in output("ctest", "--test-dir", tmp_path / "build", "--verbose")


@pytest.mark.parametrize(("wanted", "found"), [("0.1", True), ("99", False), ("0.0...<0.1", False)])
def test_cmake_compares_versions(wanted, found, tmp_path):
    text = f"cmake_minimum_required(VERSION 3.20)\nproject(p C)\nfind_package(distlab {wanted} REQUIRED)\n"
    (tmp_path / "CMakeLists.txt").write_text(text)
    done = run("cmake", "-S", tmp_path, "-B", tmp_path / "build", f"-DCMAKE_PREFIX_PATH={PACKAGE}")
    assert (done.returncode == 0) == found, done.stderr
    assert found or f"version: {dl.__version__[:5]}" in done.stderr


def test_pkg_config_finds_the_library_in_the_package(tmp_path):
    path = {"PKG_CONFIG_PATH": str(PACKAGE / "lib/pkgconfig")}
    assert output("pkg-config", "--modversion", "distlab", **path).strip() == dl.__version__
    flags = output("pkg-config", "--cflags", "--libs", "distlab", **path).split()
    output("cc", ROOT / "examples/check_linearizable.c", *flags, "-o", tmp_path / "check")
    assert output(tmp_path / "check", "1").startswith("linearizable")
