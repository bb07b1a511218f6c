"""The workflows for GitHub pass actionlint, and that of the site has only the permissions that it needs."""

import shutil
import subprocess

import pytest

from making import ROOT, make

WORKFLOWS = ROOT / ".github/workflows"
pytestmark = pytest.mark.tier("ci")  # Debian has no actionlint


@pytest.fixture(scope="module")
def lint():
    """Returns what actionlint says about some files."""
    program = shutil.which("actionlint")
    if program is None:
        if not (shutil.which("micromamba") or shutil.which("go")):
            pytest.skip("needs actionlint, or micromamba or Go to get it")
        done = make("workflow-tools")
        assert done.returncode == 0, done.stdout + done.stderr
        program = ROOT / "build/actionlint/bin/actionlint"

    def run(*files):
        done = subprocess.run([program, "-oneline", *files], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    return run


def test_all_workflows_pass_actionlint(lint):
    files = sorted(WORKFLOWS.iterdir())
    assert WORKFLOWS / "site.yml" in files and lint(*files) == (0, "")


def test_actionlint_finds_a_mistake(lint, tmp_path):
    wrong = tmp_path / "site.yml"
    wrong.write_text((WORKFLOWS / "site.yml").read_text().replace("id: pages", "id: other"))
    status, said = lint(wrong)
    assert status == 1 and 'property "pages" is not defined' in said


def test_the_site_is_built_without_the_right_to_publish():
    yaml = pytest.importorskip("yaml", reason="optional: PyYAML is not installed")
    workflow = yaml.safe_load((WORKFLOWS / "site.yml").read_text())
    address, build, publish = workflow["jobs"].values()
    assert address["permissions"] == {"pages": "read"}
    assert set(build["steps"][-2]["env"]) == {"DISTLAB_SITE_URL", "DISTLAB_REPOSITORY"}
    assert workflow["permissions"] == {} and build["permissions"] == {"contents": "read"}
    assert [step["uses"].partition("@")[0] for step in publish["steps"]] == ["actions/deploy-pages"]
    command, folder = build["steps"][-2]["run"], build["steps"][-1]["with"]["path"]
    recipe = (ROOT / "Makefile").read_text().partition(f"\n{command.removeprefix('make ')}:")[2]
    assert recipe.partition("\n\n")[0].endswith(f"python site --pyodide build/browser/pyodide {folder}")
