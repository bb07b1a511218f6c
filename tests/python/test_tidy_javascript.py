"""JavaScript files are modules with JSDoc types, and pass the linter and `tsc --checkJs`.

tools/javascript has the settings of both, and lists the scripts that are exempt.
"""

import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from making import ROOT, make

pytestmark = pytest.mark.tier("quick")

SETTINGS = ROOT / "tools/javascript"
EXEMPT = [line for line in (SETTINGS / "unchecked.txt").read_text().splitlines() if line[0] != "#"]
FILES = [
    path.relative_to(ROOT).as_posix()
    for folder in ("benchmarks", "docs", "examples", "notebooks", "page", "python", "site", "tests", "tools")
    for path in sorted((ROOT / folder).rglob("*js"))
    if path.suffix in (".js", ".mjs", ".cjs")
]
GOOD = """/**
 * @param {number} seconds
 * @returns {string}
 */
export function label(seconds) {
  return `${seconds.toFixed(1)} s in ${document.title}`;
}
"""


@pytest.fixture(scope="module")
def programs() -> Path:
    """The folder with `biome` and `tsc`."""
    if shutil.which("npm") is None:
        pytest.skip("npm is not installed")
    done = make("javascript-tools")
    assert done.returncode == 0, done.stdout + done.stderr
    return ROOT / "build/javascript/node_modules/.bin"


def complaints(programs: Path, files: list[Path], scratch: Path) -> dict[str, str]:
    """What each check that fails has to say."""
    project = scratch / "tsconfig.json"
    project.write_text(
        json.dumps({"extends": str(SETTINGS / "tsconfig.json"), "files": list(map(str, files))})
    )
    commands = {
        "lint": [programs / "biome", "lint", "--error-on-warnings", f"--config-path={SETTINGS}", *files],
        "types": [programs / "tsc", "--checkJs", "--project", project],
    }
    found = {}
    for check, command in commands.items():
        done = subprocess.run(command, cwd=scratch, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            found[check] = done.stdout + done.stderr
    if scripts := [
        path for path in files if not re.search(r"^(import|export)\b", path.read_text(), re.MULTILINE)
    ]:
        found["module"] = f"expected an import or an export in {', '.join(map(str, scripts))}"
    return found


def test_modules_pass_the_linter_and_the_type_checker(programs: Path, tmp_path: Path) -> None:
    (tmp_path / "good.js").write_text(GOOD)
    files = [tmp_path / "good.js", *(ROOT / name for name in FILES if name not in EXEMPT)]
    found = complaints(programs, files, tmp_path)
    assert not found, "\n".join(found.values())


@pytest.mark.parametrize(
    ("right", "wrong", "check", "said"),
    [
        ("@param {number}", "@param {string}", "types", "toFixed"),
        (" * @param {number} seconds\n", "", "types", "implicitly has an 'any' type"),
        ("  return", '  if (seconds == 1) return "a second";\n  return', "lint", "noDoubleEquals"),
        ("  return", "  const unused = 1;\n  return", "lint", "noUnusedVariables"),
        ("export ", "", "module", "new.js"),
    ],
    ids=["wrong type", "no type", "loose comparison", "unused variable", "no module"],
)
def test_a_mistake_fails(
    programs: Path, tmp_path: Path, right: str, wrong: str, check: str, said: str
) -> None:
    (tmp_path / "new.js").write_text(GOOD.replace(right, wrong))
    assert said in complaints(programs, [tmp_path / "new.js"], tmp_path)[check]


def test_the_exempt_scripts_exist() -> None:
    assert [name for name in EXEMPT if name not in FILES] == []
