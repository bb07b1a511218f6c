"""Collects the programs test_*.c as tests of pytest, so that they have costs and tiers like all others.

make builds and runs them; see tools/make/c_tests.mk.
"""

import functools
import os
import subprocess
from pathlib import Path

import pytest

import model_tests
from making import locked, make


@functools.cache
def library_errors(variant: str) -> str:
    """Bring the library of a variant up to date, once in each process. Return the errors of the build."""
    done = make(f"-j{os.cpu_count()}", f"lib-{variant}", lock=variant)
    return done.stdout + done.stderr if done.returncode else ""


class Run(pytest.Item):
    """One run of a C program, linked with one variant of the library."""

    def __init__(self, *, variant: str, targets: list[str], model: str | None, **node):
        super().__init__(**node)
        self.variant = variant
        self.targets = targets
        self.model = model

    def runtest(self) -> None:
        if errors := library_errors(self.variant):
            pytest.fail(errors, pytrace=False)
        source = self.path.relative_to(self.config.rootpath)
        command = ["make", "-rs", f"VARIANT={self.variant}", *self.targets]
        # The library is up to date. Without its sources, make starts several times as fast.
        command += ["SOURCES=", "INPUTS=", f"C_TEST_SOURCES={source}"]
        if self.config.getoption("record_costs") and self.model is None:
            command.append(f"--new-file={source}")  # a fresh clone has to compile the program too
        with locked(f"{self.variant}-{self.path.stem}"):
            done = subprocess.run(
                command, cwd=self.config.rootpath, capture_output=True, errors="replace", check=False
            )
        if done.returncode != 0 or "[  PASSED  ]" not in done.stdout:
            again = f"make VARIANT={self.variant} {' '.join(self.targets)}"
            pytest.fail(f"{done.stdout}{done.stderr}To run it again: {again}", pytrace=False)

    def reportinfo(self) -> tuple[Path, int, str]:
        return self.path, 0, f"{self.path.name}: {self.name}"


class Program(pytest.File):
    """A file test_*.c. The walk over the registry and the fuzzing have a case for each model."""

    def collect(self):
        if self.path.stem == "test_registry":
            for model in model_tests.models():
                yield from self.walks(model)
        elif self.path.stem == "test_fuzz":
            for model in model_tests.models():
                yield self.make_run("sanitized", "asan", [f"fuzz-{model}"], model)
        else:
            targets = [f"run-{self.path.stem}"]
            yield self.make_run("optimised", "release", targets, tier="quick")
            yield self.make_run("sanitized", "asan", targets, tier="ci")

    def walks(self, model: str):
        """The sanitizers make a run five times as long, so they watch a tenth of the statistical runs."""
        target = f"walk-{model}"
        yield self.make_run("statistics", "release", [target, "WALK_PART=statistics"], model)
        yield self.make_run("sanitized", "asan", [target, "WALK_PART=sample"], model)
        yield self.make_run("sanitized_statistics", "asan", [target, "WALK_PART=statistics"], model, "whole")

    def make_run(self, name, variant, targets, model=None, tier=None) -> Run:
        if model:
            name += f"[{model}]"
        run = Run.from_parent(self, name=name, variant=variant, targets=targets, model=model)
        run.add_marker(pytest.mark.timeout(1800))  # the first run may have to build the library
        if variant != "release":
            run.add_marker("sanitized")
        if tier:
            run.add_marker(pytest.mark.tier(tier))
        return run
