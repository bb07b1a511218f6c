"""Build of the C core: the extension `distlab._core`, a static library with its headers for plain C users,
and the notebooks as package data. Everything else is in pyproject.toml.

Sources that did not change are not compiled again: every object has a list of the headers it read, and a
change of compiler flags (a sanitizer build, say) makes all of them stale. On Windows the compiler is zig.
With DISTLAB_PAGE_CORE=1 in the environment, the core is also built for web pages.
"""

from __future__ import annotations

import filecmp
import os
import re
import runpy
import shutil
import subprocess
import sys
import sysconfig
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase
from pathlib import Path

from setuptools import Extension, setup
from setuptools.command.build_ext import build_ext
from setuptools.command.build_py import build_py
from setuptools.command.sdist import sdist

ROOT = Path(__file__).resolve().parent
CSRC = Path("csrc")
HEADERS = CSRC / "include" / "distlab"
FLAGS = ["-std=gnu11", "-ffp-contract=off", "-fno-math-errno", "-fvisibility=hidden", "-pthread", "-pipe"]
STABLE_ABI = not sysconfig.get_config_var("Py_GIL_DISABLED")  # see csrc/binding/stable.h
PYTHON_VERSION = sysconfig.get_config_var("py_version_nodot")
NOTEBOOK_FILES = ("*.ipynb", "*.toml", "teach.md", "solutions/**/*.py")


def version() -> str:
    text = (ROOT / HEADERS / "version.h").read_text(encoding="utf-8")
    found = re.search(r'#define DLAB_VERSION "([^"]+)"', text)
    if found is None:
        raise SystemExit("csrc/include/distlab/version.h does not define DLAB_VERSION")
    return found.group(1)


def optimisation(level: str) -> list[str]:
    """The level of a unit and no debugging information, unless the environment asks for something else."""
    asked = {flag[:2] for flag in os.environ.get("CFLAGS", "").split()}
    flags = [flag for flag in (level, "-g0") if flag[:2] not in asked]
    # pip shows no warnings, and these processors reorder instructions themselves: both only cost time.
    quick = not asked and sysconfig.get_platform() == "linux-x86_64"
    return [*flags, "-w", "-fno-schedule-insns2"] if quick else flags


def sources() -> list[str]:
    return sorted(path.relative_to(ROOT).as_posix() for path in (ROOT / CSRC).rglob("*.c"))


def units(files: list[str]) -> dict[tuple[str, str], list[str]]:
    """(name, level) -> the files of each translation unit, as csrc/units.txt says."""
    lines = [line.split() for line in (ROOT / CSRC / "units.txt").read_text(encoding="utf-8").splitlines()]

    def listed(word: str, file: str) -> bool:
        patterns = [pattern for line in lines if line[:1] == [word] for pattern in line[1:]]
        return any(fnmatchcase(file, f"csrc/{pattern.replace('%', '*')}") for pattern in patterns)

    found: dict[tuple[str, str], list[str]] = {}
    for file in sorted(files, key=lambda file: file.endswith("/model.c")):
        level = next((level for level in ("-O1", "-O3") if listed(level, file)), "-O2")
        joined = listed("joined", file) and not listed("alone", file)
        name = f"{file.rpartition('/')[0]}/unit{level}.c" if joined else file
        found.setdefault((name, level), []).append(file)
    return found


def joined_source(path: Path, files: list[str]) -> str:
    """Write the source that includes the files of a unit, if it differs from the one that is there."""
    text = "".join(f'#include "{file.removeprefix("csrc/")}"\n' for file in files)
    if not path.exists() or path.read_text(encoding="utf-8") != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    return str(path)


def library_of_make() -> Path | None:
    """The core as `make` has built it in this checkout, brought up to date; None if it has to be compiled."""
    library = Path("build/c/release/libdistlab.a")
    if not library.exists() or any(map(os.environ.get, ("CC", "CFLAGS", "ARCHFLAGS", "CIBUILDWHEEL"))):
        return None
    jobs = f"-j{os.cpu_count() or 1}"
    subprocess.run(["make", "-s", jobs, "VARIANT=release", "WERROR=", "lib"], check=True)
    return library


def is_stale(target: Path) -> bool:
    """Is the object older than anything it was made from? `x.d` next to `x.o` lists that."""
    listed = target.with_suffix(".d")
    if not target.exists() or not listed.exists():
        return True
    made = target.stat().st_mtime_ns
    inputs = listed.read_text(encoding="utf-8").replace("\\\n", " ").partition(":")[2].split()
    return any(not Path(name).exists() or Path(name).stat().st_mtime_ns >= made for name in inputs)


def note_flags(folder: Path, flags: str) -> None:
    """Make all objects below the folder stale if they were compiled with other flags."""
    stamp = folder / "flags.txt"
    folder.mkdir(parents=True, exist_ok=True)
    if not stamp.exists() or stamp.read_text(encoding="utf-8") != flags:
        for old in folder.rglob("*.d"):
            old.unlink()
        stamp.write_text(flags, encoding="utf-8")


def write_package_files(lib: Path) -> None:
    """The files by which CMake and pkg-config find the library."""
    for folder in ("cmake/distlab", "pkgconfig"):
        (lib / folder).mkdir(parents=True, exist_ok=True)
    for path in (ROOT / "tools/install").glob("*.cmake"):
        shutil.copy(path, lib / "cmake/distlab")
    template = (ROOT / "tools/install/distlab.pc.in").read_text(encoding="utf-8")
    (lib / "pkgconfig/distlab.pc").write_text(template.replace("@VERSION@", version()), encoding="utf-8")


def remove_other_builds(extension: Path) -> None:
    """Python prefers a file for its own version, however old, to one for the stable ABI."""
    for path in extension.parent.glob(f"_core*{extension.suffix}"):
        is_free_threaded = re.search(r"\dtd?-", path.name)
        if STABLE_ABI and path != extension and not is_free_threaded:
            path.unlink()


class Zig:
    """The compiler on Windows, with the methods that the build calls. The core is GNU C, which Visual C++
    does not compile; pip installs zig for the build. The extension needs only libraries of Windows itself."""

    def __init__(self, include_dirs: list[str], library_dirs: list[str]) -> None:
        import ziglang

        self.program = str(Path(ziglang.__path__[0], "zig.exe"))
        machine = "aarch64" if sysconfig.get_platform() == "win-arm64" else "x86_64"
        self.cc = ["cc", "-target", f"{machine}-windows-gnu", "-fno-sanitize=undefined"]
        # Python 3.11 defines MS_WIN64 only for Visual C++.
        self.compiler_so = [*self.cc, "-DMS_WIN64=", *os.environ.get("CFLAGS", "").split()]
        if not STABLE_ABI:
            self.compiler_so.append("-DPy_GIL_DISABLED=1")  # on Windows, pyconfig.h does not say so
        self.include_dirs, self.library_dirs = include_dirs, library_dirs

    def call(self, words: list[str], objects: list[str] | None = None) -> None:
        """The objects go through a file: their names are too long for a command line."""
        if objects:
            listed = Path("build", "objects.txt")
            listed.write_text("\n".join(f'"{Path(name).as_posix()}"' for name in objects), encoding="utf-8")
            words = [*words, f"@{listed}"]
        subprocess.run([self.program, *words], check=True)

    def object_filenames(self, sources: list[str], output_dir: str) -> list[str]:
        return [str(Path(output_dir, source).with_suffix(".o")) for source in sources]

    def compile(self, sources, output_dir, include_dirs, extra_postargs, **_) -> list[str]:
        objects = self.object_filenames(sources, output_dir)
        includes = [f"-I{folder}" for folder in (*include_dirs, *self.include_dirs)]
        for source, target in zip(sources, objects, strict=True):
            self.call([*self.compiler_so, *includes, *extra_postargs, "-g0", "-c", source, "-o", target])
        return objects

    def create_static_lib(self, objects: list[str], name: str, output_dir: str) -> None:
        Path(output_dir).mkdir(parents=True, exist_ok=True)
        self.call(["ar", "qcs", str(Path(output_dir, f"lib{name}.a"))], objects)

    def link_extension(self, objects: list[str], target: str) -> None:
        python = "python3" if STABLE_ABI else f"python{PYTHON_VERSION}t"
        folders = [f"-L{folder}" for folder in self.library_dirs if Path(folder).is_dir()]
        Path(target).parent.mkdir(parents=True, exist_ok=True)
        made = Path("build", Path(target).name)  # the linker leaves other files beside it
        self.call([*self.cc, "-shared", "-s", *folders, f"-l{python}", "-o", str(made)], objects)
        shutil.move(made, target)


class BuildExtension(build_ext):
    """Compiles on all cores, archives the core without the binding, links the extension."""

    def run(self) -> None:
        Path("build").mkdir(exist_ok=True)
        with open("build/lock", "w", encoding="utf-8") as lock:  # two builds in one tree take turns
            if sys.platform != "win32":
                import fcntl

                fcntl.flock(lock, fcntl.LOCK_EX)
            super().run()

    def build_extensions(self) -> None:
        if sys.platform == "win32":
            self.compiler = Zig(self.compiler.include_dirs, self.compiler.library_dirs)
        super().build_extensions()

    def build_extension(self, ext: Extension) -> None:
        remove_other_builds(Path(self.get_ext_fullpath(ext.name)))
        made = None if isinstance(self.compiler, Zig) else library_of_make()
        binding = [source for source in ext.sources if source.startswith("csrc/binding/")]
        objects = self.compile_all(ext, binding if made else ext.sources)
        self.archive(made, [name for name in objects if f"{os.sep}binding{os.sep}" not in name])
        objects += [str(made)] if made else []
        if isinstance(self.compiler, Zig):
            self.compiler.link_extension(objects, self.get_ext_fullpath(ext.name))
            return
        kept = ext.sources, ext.depends
        ext.sources, ext.depends, ext.extra_objects = [], objects, objects
        try:
            super().build_extension(ext)  # nothing is left but to link
        finally:
            (ext.sources, ext.depends), ext.extra_objects = kept, []

    def compile_all(self, ext: Extension, files: list[str]) -> list[str]:
        levels = (CSRC / "units.txt").read_text(encoding="utf-8")
        flags = [self.compiler.compiler_so, ext.extra_compile_args, ext.define_macros, levels]
        note_flags(Path(self.build_temp), repr(flags))
        # pip puts NumPy in another place for every build, and only the binding includes it.
        note_flags(Path(self.build_temp, CSRC, "binding"), repr(ext.include_dirs))
        with ThreadPoolExecutor(self.parallel or os.cpu_count() or 1) as pool:
            largest_first = sorted(units(files).items(), key=lambda unit: -len(unit[1]))
            return list(pool.map(lambda unit: self.compile_one(ext, *unit[0], unit[1]), largest_first))

    def compile_one(self, ext: Extension, source: str, level: str, files: list[str]) -> str:
        if files != [source]:
            source = joined_source(Path("build/units", source), files)
        target = Path(self.compiler.object_filenames([source], output_dir=self.build_temp)[0])
        if self.force or is_stale(target):
            target.parent.mkdir(parents=True, exist_ok=True)
            listed = str(target.with_suffix(".d"))
            self.compiler.compile(
                [source],
                output_dir=self.build_temp,
                macros=ext.define_macros,
                include_dirs=ext.include_dirs,
                debug=self.debug,
                extra_postargs=[*ext.extra_compile_args, *optimisation(level), "-MMD", "-MF", listed],
            )
        return str(target)

    def archive(self, made: Path | None, objects: list[str]) -> None:
        """include/ and lib/ inside the package; `python -m distlab config` points there."""
        package = Path(self.build_lib, "distlab")
        include, lib = package / "include" / "distlab", package / "lib"
        shutil.rmtree(include, ignore_errors=True)
        shutil.copytree(HEADERS, include, ignore=lambda _, names: [n for n in names if n[0] == "."])
        write_package_files(lib)
        (lib / "libdistlab.a").unlink(missing_ok=True)  # `ar` would keep objects of sources that are gone
        if made:
            shutil.copy(made, lib)
        else:
            self.compiler.create_static_lib(objects, "distlab", output_dir=str(lib))

    def copy_extensions_to_source(self) -> None:
        """An in-place build has the same files beside the Python sources."""
        target = Path(self.get_ext_fullpath(self.extensions[0].name))
        remove_other_builds(target)
        built = Path(self.build_lib, "distlab", target.name)
        if target.exists() and not filecmp.cmp(built, target, shallow=False):
            target.unlink()  # it may be newer, but from another Python
        super().copy_extensions_to_source()
        for name in ("include", "lib"):
            shutil.copytree(
                Path(self.build_lib, "distlab", name), Path("python", "distlab", name), dirs_exist_ok=True
            )


def wants_page_core() -> bool:
    return os.environ.get("DISTLAB_PAGE_CORE", "").lower() not in ("", "0", "no", "off", "false")


def build_page_core(package: Path) -> None:
    """The core as WebAssembly, by `make page-core` with the compiler that pip has installed."""
    if sys.platform == "win32" or shutil.which("make") is None:
        raise SystemExit("DISTLAB_PAGE_CORE needs GNU make on Linux or macOS")
    import ziglang

    zig = Path("build/page/zig")
    zig.parent.mkdir(parents=True, exist_ok=True)
    zig.unlink(missing_ok=True)
    zig.symlink_to(Path(ziglang.__path__[0], "zig"))
    try:
        subprocess.run(["make", "-s", "page-core", "PAGE_NEEDS="], check=True)
    finally:
        zig.unlink()  # pip removes its target
    shutil.copy2("python/distlab/_live/core.wasm.gz", package / "_live")


def strip_notebooks(folder: Path) -> None:
    """Remove the stored outputs from the copies of the notebooks in a folder."""
    without_outputs = runpy.run_path(str(ROOT / "python/distlab/_base/stored_outputs.py"))["without_outputs"]
    for path in sorted(folder.rglob("*.ipynb")):
        stripped = without_outputs(path.read_bytes())
        path.unlink()  # the copy may be a hard link to the original
        path.write_bytes(stripped)


class SourceDistribution(sdist):
    """Leaves out the stored outputs of the notebooks, as the wheel does."""

    def make_release_tree(self, base_dir: str, files: list[str]) -> None:
        super().make_release_tree(base_dir, files)
        strip_notebooks(Path(base_dir, "notebooks"))


class BuildPython(build_py):
    """Adds the notebooks to the package: `python -m distlab notebooks DIR` copies them out.

    Also adds the scene.toml of each model, and the core for pages if that is wanted.
    """

    def run(self) -> None:
        super().run()
        if getattr(self, "editable_mode", False):
            return  # they are in the tree already
        if wants_page_core():
            build_page_core(Path(self.build_lib, "distlab"))
        scenes = Path(self.build_lib, "distlab", "_stage", "scenes")
        shutil.rmtree(scenes, ignore_errors=True)
        scenes.mkdir(parents=True)
        for path in (ROOT / CSRC).glob("models/*/*/scene.toml"):
            shutil.copy2(path, scenes / f"{path.parts[-3]}.{path.parts[-2]}.toml")
        target = Path(self.build_lib, "distlab", "_notebooks")
        shutil.rmtree(target, ignore_errors=True)
        for pattern in NOTEBOOK_FILES:
            for path in sorted((ROOT / "notebooks").rglob(pattern)):
                inner = path.relative_to(ROOT / "notebooks")
                if any(part.startswith(".") for part in inner.parts):
                    continue
                (target / inner).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(path, target / inner)
        strip_notebooks(target)


def extension() -> Extension:
    import numpy

    return Extension(
        "distlab._core",
        sources=sources(),
        include_dirs=[str(CSRC / "include"), str(CSRC), numpy.get_include()],
        extra_compile_args=FLAGS,
        extra_link_args=["-pthread"],
        libraries=["m"],
        depends=sorted(str(path.relative_to(ROOT)) for path in (ROOT / CSRC).rglob("*.h")),
        language="c",
        py_limited_api=STABLE_ABI,
    )


if __name__ == "__main__":
    os.chdir(ROOT)
    setup(
        version=version(),
        setup_requires=["ziglang>=0.13"] if wants_page_core() else [],
        ext_modules=[extension()],
        cmdclass={"build_ext": BuildExtension, "build_py": BuildPython, "sdist": SourceDistribution},
        # A wheel serves the Python that built it, and later ones.
        options={"bdist_wheel": {"py_limited_api": f"cp{PYTHON_VERSION}"}} if STABLE_ABI else {},
    )
