"""The settings and folders of the build, and steps that leave nothing half done after Ctrl-C."""

import shutil
import subprocess
import tempfile
import tomllib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / "build/browser"
SETTINGS = tomllib.loads(Path(__file__).with_name("settings.toml").read_text(encoding="utf-8"))


class BuildError(Exception):
    """The build cannot go on; the text says why, and what to do."""


def run(purpose: str, *command: str | Path, env: dict[str, str] | None = None) -> str:
    """The output of a command. The purpose completes the words "cannot ..."."""
    try:
        done = subprocess.run(command, cwd=ROOT, env=env, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        raise BuildError(f"cannot {purpose}: please install {command[0]}") from None
    if done.returncode != 0:
        raise BuildError(f"cannot {purpose}:\n{(done.stderr or done.stdout).strip()}")
    return done.stdout.strip()


@contextmanager
def replacing(target: Path) -> Iterator[Path]:
    """A path for a new file or folder, which takes the place of the target only when it is complete."""
    target.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=target.parent) as scratch:
        new = Path(scratch, "new")
        yield new
        if target.is_dir():
            shutil.move(target, Path(scratch, "old"))
        new.replace(target)
