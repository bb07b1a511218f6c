"""Finds or installs Emscripten. Its makers promise no compatibility between the code of two versions."""

import os
import shlex
import shutil
from dataclasses import dataclass
from pathlib import Path

from browser.common import BUILD, SETTINGS, BuildError, replacing, run

# Pyodide's ABI asks for these when compiling and when linking.
ABI_FLAGS = ("-fPIC", "-fwasm-exceptions", "-sSUPPORT_LONGJMP=wasm")


@dataclass(frozen=True)
class Emscripten:
    """An installation of Emscripten."""

    emcc: Path

    @property
    def version(self) -> str:
        """Such as 5.0.3."""
        said = run("start Emscripten", self.emcc, "-dumpversion", env=self.environment)
        return said.removesuffix("-git")

    @property
    def environment(self) -> dict[str, str]:
        """The variables with which it finds the programs that were installed with it."""
        return os.environ | {"PATH": f"{self.emcc.parent}{os.pathsep}{os.environ['PATH']}"}

    def make_variables(self) -> list[str]:
        """The tools for make. It calls clang with emcc's flags, since emcc takes long to start."""

        def ask(program: str, *words: str) -> str:
            return run("start Emscripten", self.emcc.with_name(program), *words, env=self.environment)

        llvm = Path(ask("em-config", "LLVM_ROOT"))
        return [
            f"CC={shlex.quote(str(llvm / 'clang'))} {ask('emcc', '--cflags', *ABI_FLAGS)}",
            f"AR={shlex.quote(str(llvm / 'llvm-ar'))}",
            f"EMCC={shlex.join([str(self.emcc), *ABI_FLAGS])}",
        ]


def installed(version: str) -> dict[str, Emscripten]:
    """The Emscripten on the PATH and the one that `make emsdk` installed, by their versions."""
    places = [shutil.which("emcc"), shutil.which(BUILD / f"emsdk-{version}/upstream/emscripten/emcc")]
    found = [Emscripten(Path(place).absolute()) for place in places if place]
    return {emscripten.version: emscripten for emscripten in found}


def for_site(version: str) -> Emscripten:
    """Exactly this version."""
    found = installed(version)
    if version not in found:
        others = " and ".join(f"{name} ({other.emcc})" for name, other in found.items()) or "none"
        raise BuildError(
            f"Pyodide {SETTINGS['pyodide']} needs Emscripten {version}; found {others}. "
            "Run `make emsdk`, which installs it under build/, or put its emcc on the PATH."
        )
    return found[version]


def for_tests(version: str) -> Emscripten:
    """This version if it is installed, otherwise conda-forge's."""
    found, other = installed(version), SETTINGS["emscripten_for_tests"]
    if version in found:
        return found[version]
    if other != version:
        print(f"Pyodide's Emscripten {version} is not installed. Using {other}: do not publish this build.")
    return found.get(other) or from_conda_forge(other)


def from_conda_forge(version: str) -> Emscripten:
    """Install it once. An environment cannot be moved, so a file marks it as complete."""
    folder = BUILD / f"conda-{version}"
    if not (folder / "complete").exists():
        if not shutil.which("micromamba"):
            raise BuildError("found no Emscripten for the tests. Run `make emsdk`, or install micromamba.")
        shutil.rmtree(folder, ignore_errors=True)
        create = ("micromamba", "create", "-qy", "--override-channels", "-c", "conda-forge")
        run("install Emscripten from conda-forge", *create, "-p", folder, f"emscripten={version}")
        (folder / "complete").touch()
    return Emscripten(folder / "bin/emcc")


def install_emsdk(version: str) -> None:
    """Install this version with its makers' installer, which changes nothing outside its folder."""
    if version in installed(version):
        print(f"Emscripten {version} is installed")
        return
    folder = BUILD / f"emsdk-{version}"
    print(f"installing Emscripten {version} in {folder}")
    with replacing(folder) as new:
        run("download emsdk", "git", "clone", "-q", "--depth=1", SETTINGS["emsdk"], new)
        for step in ("install", "activate"):
            run(f"{step} Emscripten {version}", new / "emsdk", step, version)
