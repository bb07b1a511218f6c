"""Builds a Pyodide folder with distlab and the packages of notebooks. tools/make/browser.mk calls this.

site     build/browser/pyodide, with Pyodide's own Emscripten and packages
tests    build/browser/tests, from npm, PyPI and conda-forge alone; not for publishing
check    only looks for the Emscripten and gets the packages that `site` needs
emsdk    installs Pyodide's Emscripten in build/browser
"""

import argparse
import sys
from pathlib import Path

from packaging.requirements import Requirement

sys.path[0] = str(Path(__file__).resolve().parents[1])

from browser import extension, toolchain
from browser.common import BUILD, BuildError
from browser.distribution import Distribution
from browser.packages import PACKAGES, Selection


def gather(pyodide: Distribution, *, tests: bool) -> tuple[toolchain.Emscripten, Selection]:
    """Return the Emscripten installation and the selection of all packages except distlab."""
    emscripten = (toolchain.for_tests if tests else toolchain.for_site)(pyodide.emscripten)
    selection = Selection(pyodide, pypi_only=tests and not pyodide.is_local)
    names = PACKAGES["notebooks"] + (PACKAGES["tests"] if tests else [])
    if selection.pypi_only:
        print(f"Without PYODIDE=FOLDER, the tests have no {', '.join(PACKAGES['distribution_only'])}.")
    else:
        names += PACKAGES["distribution_only"]
    selection.add_needs_of_distlab()
    selection.add([Requirement(name) for name in names])
    return emscripten, selection


def build(pyodide: Distribution, jobs: int, *, tests: bool) -> None:
    """Compile distlab, and write the folder."""
    emscripten, selection = gather(pyodide, tests=tests)
    modules = extension.compile_modules(emscripten, pyodide, selection.files["numpy"], jobs)
    for wheel in extension.pack(modules, pyodide):
        selection.add_distlab(wheel)
        print(f"{wheel.name}: {wheel.stat().st_size / 1e6:.1f} MB")
    selection.compress_whole("distlab")
    folder = BUILD / ("tests" if tests else "pyodide")
    selection.write(folder, *([modules / "fingerprints.so"] if tests else []))
    print(f"wrote {folder}, with {len(selection.files)} packages")


def main() -> int:
    """Parse the arguments and build."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("goal", choices=["site", "tests", "check", "emsdk"])
    parser.add_argument("--pyodide", type=Path, metavar="FOLDER", help="a full distribution of Pyodide")
    parser.add_argument("--jobs", type=int, default=1, help="how many compilers run at once")
    args = parser.parse_args()
    try:
        pyodide = Distribution(args.pyodide and args.pyodide.expanduser())
        if args.goal == "emsdk":
            toolchain.install_emsdk(pyodide.emscripten)
        elif args.goal == "check":
            gather(pyodide, tests=False)
        else:
            build(pyodide, args.jobs, tests=args.goal == "tests")
    except BuildError as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("interrupted; the same command goes on from here", file=sys.stderr)
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
