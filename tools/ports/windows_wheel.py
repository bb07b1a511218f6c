"""Build and install the wheel with pip under Wine, as a Windows user would, and run its tests.

Python for Windows comes from conda-forge, together with Microsoft's C library. It is 3.11 because later
versions call a function that Wine 8 lacks. zig.exe does not run under Wine either: see zig_under_wine.c.
"""

from __future__ import annotations

import shutil
import subprocess
import sys
import tomllib
import zipfile
from importlib.metadata import version

from systems import HOME, ROOT, WINDOWS, WINE, zig

VERSION = "3.11"
PREFIX, PACKAGES, WHEELS = HOME / "python", HOME / "packages", HOME / "wheels"
PYTHON = PREFIX / "python"
OFFLINE = ("--no-index", "--find-links", PACKAGES, "--disable-pip-version-check")


def fetch(wanted: list[str]) -> None:
    """Download Python for Windows, and the wheels `wanted`, so that pip under Wine can work offline."""
    if not (PREFIX / "python.exe").exists():
        if not shutil.which("micromamba"):
            raise SystemExit("the wheel for Windows needs micromamba, which fetches Python from conda-forge")
        words = ["create", "-qy", "-p", ROOT / PREFIX, "-c", "conda-forge", "--platform", "win-64"]
        subprocess.run(["micromamba", *words, f"python={VERSION}"], check=True)
        # Windows ignores case, so this folder would hide "Lib".
        shutil.rmtree(PREFIX / "lib", ignore_errors=True)
    words = ["download", "-q", "--disable-pip-version-check", "--only-binary=:all:", "-d", PACKAGES]
    words += ["--platform", "win_amd64", "--python-version", VERSION]
    subprocess.run([sys.executable, "-m", "pip", *words, *wanted], check=True)


def stand_in_for_zig() -> None:
    """Write a fake ziglang wheel, whose zig.exe (zig_under_wine.c) forwards to the native zig."""
    number, program = version("ziglang"), HOME / "zig.exe"
    places = [f'-DZIG="{zig()}"', f'-DDRIVES="{WINE["WINEPREFIX"]}/dosdevices"']
    words = ["cc", "-target", WINDOWS.target, "-g0", "-fno-sanitize=undefined", *places]
    subprocess.run([zig(), *words, "tools/ports/zig_under_wine.c", "-o", program], check=True)
    about = f"ziglang-{number}.dist-info"
    with zipfile.ZipFile(PACKAGES / f"ziglang-{number}-py3-none-win_amd64.whl", "w") as wheel:
        wheel.write(program, "ziglang/zig.exe")
        wheel.writestr("ziglang/__init__.py", "")
        wheel.writestr(f"{about}/METADATA", f"Metadata-Version: 2.1\nName: ziglang\nVersion: {number}\n")
        wheel.writestr(f"{about}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: false\n")
        wheel.writestr(f"{about}/RECORD", "")


def check() -> tuple[int, str]:
    """The exit status and the output of the first step that fails, or of the tests."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
    testing = project["tool"]["cibuildwheel"]["test-requires"]
    building = [line for line in project["build-system"]["requires"] if not line.startswith("ziglang")]
    # On Windows, pytest needs colorama and pandas tzdata, but pip resolves for the machine that it runs on.
    fetch([*building, *project["project"]["dependencies"], *testing, "colorama", "tzdata"])
    stand_in_for_zig()
    shutil.rmtree(WHEELS, ignore_errors=True)
    steps = (
        ("ensurepip",),
        ("pip", "wheel", *OFFLINE, "--no-deps", "--wheel-dir", WHEELS, "."),
        ("pip", "uninstall", "--yes", "distlab"),
        ("pip", "install", *OFFLINE, "--find-links", WHEELS, "distlab", *testing),
        ("pytest", "-q", "-p", "no:cacheprovider", "tools/ports/check_wheel.py"),
    )
    for step in steps:
        status, output = WINDOWS.run(PYTHON, "-m", *step)
        if status:
            break
    return status, output
