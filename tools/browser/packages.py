"""Selects the packages that notebooks need, and writes a Pyodide folder with only those."""

import contextlib
import importlib.metadata
import json
import shutil
import sys
import tempfile
import tomllib
from pathlib import Path

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name, parse_wheel_filename

from browser import wheels
from browser.common import ROOT, SETTINGS, BuildError, replacing, run
from browser.distribution import DOWNLOADS, LOCK, RUNTIME, Distribution, Entry, sha256

PACKAGES: dict[str, list[str]] = SETTINGS["packages"]
PYPI = DOWNLOADS / "pypi"


def downloaded(need: Requirement) -> Path | None:
    """Return the newest already downloaded wheel that meets a requirement, or None."""
    wheels_by_version = {}
    for path in PYPI.glob("*.whl"):
        name, version, _, _ = parse_wheel_filename(path.name)
        if name == canonicalize_name(need.name) and need.specifier.contains(version, prereleases=True):
            wheels_by_version[version] = path
    return wheels_by_version[max(wheels_by_version)] if wheels_by_version else None


def pip_download(needs: list[Requirement], python: str, platform: str) -> None:
    """Download wheels without their dependencies, which pip would choose for this machine."""
    PYPI.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=PYPI) as scratch:
        run(
            "download packages from PyPI",
            *(sys.executable, "-m", "pip", "download", "-qq", "--disable-pip-version-check", "--no-deps"),
            *("--only-binary=:all:", "--python-version", python, "--platform", platform, "-d", scratch),
            *(f"{need.name}{need.specifier}" for need in needs),
        )
        for path in list(Path(scratch).iterdir()):
            name, version, _ = path.name.split("-", 2)
            if canonicalize_name(name) in PACKAGES["without_extensions"]:
                files = {file: data for file, data in wheels.read(path).items() if not file.endswith(".so")}
                wheels.write(PYPI / f"{name}-{version}-py3-none-any.whl", files)
            else:
                path.replace(PYPI / path.name)


def without(entry: Entry, names: list[str]) -> Entry:
    """The entry without these dependencies."""
    return entry | {"depends": [name for name in entry["depends"] if canonicalize_name(name) not in names]}


class Selection:
    """Packages with all that they depend on. With `pypi_only`, none is taken from the distribution."""

    def __init__(self, pyodide: Distribution, *, pypi_only: bool) -> None:
        self.pyodide, self.pypi_only = pyodide, pypi_only
        self.entries: dict[str, Entry] = {}
        self.files: dict[str, Path] = {}

    def add(self, needs: list[Requirement]) -> None:
        """Add these packages, then their dependencies."""
        new_requirements: dict[str, Requirement] = {}
        for need in needs:
            if (name := str(canonicalize_name(need.name))) not in self.entries:
                new_requirements.setdefault(name, Requirement(name)).specifier &= need.specifier
        dependencies, from_pypi = [], []
        for name, need in new_requirements.items():
            if name in self.pyodide.packages and not self.pypi_only:
                self.entries[name] = without(self.pyodide.packages[name], PACKAGES["left_out"])
                self.files[name] = self.pyodide.file(name)
                dependencies += [Requirement(other) for other in self.entries[name]["depends"]]
            else:
                from_pypi.append(self.pinned(need))
        for wheel in self.download(from_pypi):
            dependencies += self.add_wheel(wheel)
        for need in needs:
            version = self.entries[canonicalize_name(need.name)]["version"]
            if not need.specifier.contains(version, prereleases=True):
                raise BuildError(f"notebooks need {need}, but the version for Pyodide is {version}")
        if dependencies:
            self.add(dependencies)

    def add_needs_of_distlab(self) -> None:
        """Add the dependencies in pyproject.toml, except those that a build from PyPI cannot have."""
        project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
        needs = wheels.select_requirements(project["dependencies"], self.pyodide.python)
        unavailable = PACKAGES["distribution_only"] if self.pypi_only else []
        self.add([need for need in needs if need.name not in unavailable])

    def add_distlab(self, wheel: Path) -> None:
        """Add a wheel of distlab. Only NumPy loads with it; its import hook fetches the other libraries."""
        needs = self.add_wheel(wheel)
        entry = self.entries[parse_wheel_filename(wheel.name)[0]]
        entry["depends"] = [need.name for need in needs if need.name == "numpy"]

    def pinned(self, need: Requirement) -> Requirement:
        """Return the requirement to request from PyPI, pinned to a version where possible.

        A test build gets the versions of Pyodide's lock file, if PyPI has them as pure wheels. Its other
        packages are pinned in settings.toml, or else to the version installed in the test environment.
        """
        if need.name in PACKAGES["as_installed"]:
            return Requirement(f"{need.name}=={importlib.metadata.version(need.name)}")
        entry = self.pyodide.packages.get(need.name)
        if entry and entry["file_name"].endswith("-any.whl"):
            return Requirement(f"{need.name}=={entry['version']}")
        if self.pypi_only:
            with contextlib.suppress(importlib.metadata.PackageNotFoundError):
                version = SETTINGS["test_versions"].get(need.name) or importlib.metadata.version(need.name)
                return Requirement(f"{need.name}=={version}")
        return need

    def download(self, needs: list[Requirement]) -> list[Path]:
        """Return the wheels for these requirements, downloading the missing ones from PyPI."""
        missing: dict[str, list[Requirement]] = {}
        for need in needs:
            if not downloaded(need):
                native = need.name in PACKAGES["without_extensions"]
                platform = "manylinux_2_28_x86_64" if native else self.pyodide.platform
                missing.setdefault(platform, []).append(need)
        for platform, group in missing.items():
            pip_download(group, self.pyodide.python, platform)
        return [path for need in needs if (path := downloaded(need))]

    def add_wheel(self, wheel: Path) -> list[Requirement]:
        """Add one wheel, and return what it needs."""
        name, version, _, _ = parse_wheel_filename(wheel.name)
        needs = wheels.requirements(wheel, self.pyodide.python)
        depends = {str(canonicalize_name(need.name)) for need in needs} - set(PACKAGES["left_out"])
        if name in self.pyodide.packages:  # Pyodide drops dependencies that a browser can do without
            depends &= set(map(canonicalize_name, self.pyodide.packages[name]["depends"]))
        self.files[name] = wheel
        self.entries[name] = Entry(
            name=name,
            version=str(version),
            file_name=wheel.name,
            sha256=sha256(wheel),
            depends=sorted(depends),
            imports=wheels.imports(wheel),
            install_dir="site",
            package_type="package",
        )
        return [need for need in needs if canonicalize_name(need.name) in depends]

    def compress_whole(self, name: str) -> None:
        """Replace a package's wheel by a smaller tar archive.

        Pyodide itself must load such a package, because distlab's import hook, `Libraries`, can only unzip.
        """
        self.files[name] = path = wheels.as_tar(self.files[name])
        self.entries[name] |= {"file_name": path.name, "sha256": sha256(path)}

    def write(self, folder: Path, *others: Path) -> None:
        """Replace the folder by one with the runtime, the packages, their lock file and the other files."""
        deferred = PACKAGES["deferred"]
        entries = {
            name: {**without(entry, deferred), "is_deferred": name in deferred}
            for name, entry in self.entries.items()
        }
        lock = {"info": self.pyodide.info, "packages": entries}
        with replacing(folder) as new:
            new.mkdir()
            for path in (*(self.pyodide.folder / name for name in RUNTIME), *self.files.values(), *others):
                shutil.copyfile(path, new / path.name)
            (new / LOCK).write_text(json.dumps(lock, sort_keys=True), encoding="utf-8")
