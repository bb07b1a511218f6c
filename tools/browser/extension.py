"""Compiles the extension for Pyodide, and packs distlab's wheel.

The binding uses only Python's stable ABI. So it can be compiled with the headers of the Python that runs this
script, plus Pyodide's type sizes. pyodide-build would need Pyodide's Python version and GitHub access.
"""

import re
import sys
import sysconfig
import tempfile
from email import message_from_bytes
from fnmatch import fnmatchcase
from pathlib import Path
from zipfile import ZipFile

from browser import wheels
from browser.common import ROOT, run
from browser.distribution import Distribution
from browser.toolchain import Emscripten

# Files that only saved pages need. They go into separate wheels, which `load_part`
# in _base/browser.py downloads on demand.
PARTS = {"distlab_page_cores": "distlab/_live/*.wasm.gz"}


def files_in(folder: Path) -> dict[str, bytes]:
    """All files below a folder, by their relative names."""
    paths = filter(Path.is_file, folder.rglob("*"))
    return {path.relative_to(folder).as_posix(): path.read_bytes() for path in paths}


def pyconfig(pyodide: Distribution) -> str:
    """Return the text of pyconfig.h, rebuilt from the build variables in Pyodide's standard library."""
    with ZipFile(pyodide.folder / "python_stdlib.zip") as library:
        name = next(name for name in library.namelist() if fnmatchcase(name, "_sysconfigdata*.py"))
        definitions = re.findall(
            r"'((?:HAVE|SIZEOF|ALIGNOF|WITH)_\w+)': ([1-9]\d*)", library.read(name).decode()
        )
    return "".join(f"#define {name} {value}\n" for name, value in [("_GNU_SOURCE", "1"), *definitions])


def write_headers(folder: Path, pyodide: Distribution, numpy: Path) -> None:
    """Write the headers of Python and NumPy. Unchanged files are not touched, so make does not rebuild."""
    headers = files_in(Path(sysconfig.get_path("include"))) | {"pyconfig.h": pyconfig(pyodide).encode()}
    for name, data in wheels.read(numpy).items():
        if inner := name.partition("numpy/_core/include/")[2]:
            headers[inner] = data
    for name, data in headers.items():
        path = folder / name
        if not path.exists() or path.read_bytes() != data:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(data)


def compile_modules(emscripten: Emscripten, pyodide: Distribution, numpy: Path, jobs: int) -> Path:
    """Compile _core.abi3.so and fingerprints.so, and return their folder, one per Emscripten version."""
    variant = f"emscripten-{emscripten.version}"
    folder = ROOT / "build/c" / variant
    write_headers(folder / "include", pyodide, numpy)
    print("compiling the core for Pyodide; the first time, this takes a few minutes")
    make = ("make", "-s", f"-j{jobs}", f"VARIANT={variant}", "CFLAGS=", *emscripten.make_variables())
    run("compile the core", *make, "side-modules", env=emscripten.environment | {"MAKEFLAGS": ""})
    return folder


def package_files() -> tuple[dict[str, bytes], bytes]:
    """The files and the metadata that setup.py gives every wheel."""
    with tempfile.TemporaryDirectory() as scratch:
        steps = ("egg_info", "--egg-base", scratch, "build_py", "--build-lib", f"{scratch}/lib")
        run("collect the files of the package", sys.executable, "setup.py", "-q", *steps)
        return files_in(Path(scratch, "lib")), Path(scratch, "distlab.egg-info/PKG-INFO").read_bytes()


def pack(folder: Path, pyodide: Distribution) -> list[Path]:
    """Write distlab's wheel, with the extension in `folder`, and those of PARTS. Return their paths."""
    files, metadata = package_files()
    version = message_from_bytes(metadata)["Version"]

    def write(name: str, tag: str, content: dict[str, bytes], about: bytes) -> Path:
        wheel = folder / f"{name}-{version}-{tag}.whl"
        info, terms = wheels.info_folder(wheel), (ROOT / "LICENSE").read_bytes()
        wheels.write(wheel, content | {f"{info}/METADATA": about, f"{info}/licenses/LICENSE": terms})
        return wheel

    parts = []
    for part, pattern in PARTS.items():
        if content := {name: files.pop(name) for name in list(files) if fnmatchcase(name, pattern)}:
            about = f"Metadata-Version: 2.1\nName: {part}\nVersion: {version}\n".encode()
            parts.append(write(part, "py3-none-any", content | {f"{part}.py": b""}, about))
    files["distlab/_core.abi3.so"] = (folder / "_core.abi3.so").read_bytes()
    python = "cp" + "".join(pyodide.python.split(".")[:2])
    return [write("distlab", f"{python}-abi3-{pyodide.platform}", files, metadata), *parts]
