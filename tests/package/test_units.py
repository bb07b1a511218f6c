"""pip cannot rely on make, nor `make install` on Python, so both read csrc/units.txt. They must agree."""

import runpy

from making import ROOT, make


def test_make_and_pip_compile_the_same_units():
    setup = runpy.run_path(str(ROOT / "setup.py"))
    core = [file for file in setup["sources"]() if not file.startswith("csrc/binding/")]
    of_pip = [f"build/c/release/{name.removesuffix('.c')}.o" for name, _ in setup["units"](core)]
    assert sorted(make("--no-print-directory", "VARIANT=release", "objects").stdout.split()) == sorted(of_pip)
