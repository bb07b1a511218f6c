"""Disks of a set speed and links of a set delay, for real servers."""

from __future__ import annotations

import shutil
import struct
import time
from pathlib import Path

from real import programs
from real.lab import Lab, free_port, listens, wait_for

FOLDER = Path(__file__).parent
COMPILERS = {".c": ("cc", "-O2"), ".go": ("go", "build")}
RELAY_THREADS = 32  # each direction of a connection sleeps in a thread


def build(lab: Lab, source: Path) -> Path:
    """Compile a program of one file in C or Go, once for all trials, and return its path."""

    def compile_in(own: Lab) -> Path:
        compiler, *flags = COMPILERS[source.suffix]
        if shutil.which(compiler) is None:
            raise programs.Missing(f"building {source.name} needs {compiler} on the PATH")
        program = own.folder / source.stem
        programs.call(compiler, *flags, "-o", program, source)
        return program

    return lab.shared(source, compile_in)


class SlowDisk:
    """A disk for the servers whose command lines begin with `prefix`. At first it adds no delay."""

    def __init__(self, lab: Lab) -> None:
        self._control = lab.part().folder / "control"
        self._control.touch()
        self.prefix = (build(lab, FOLDER / "slow_disk.c"), self._control)
        self.set_fsync(0)

    def set_fsync(self, seconds: float, *, in_turn: bool = False) -> None:
        """Make each later fsync take this long. They overlap, or else run `in_turn` across all servers."""
        self._fsync, self._in_turn = seconds, in_turn
        self._write(stalled_until=0)

    def stall(self, seconds: float) -> None:
        """Let no later fsync end within this time from now."""
        self._write(stalled_until=time.monotonic() + seconds)

    def _write(self, stalled_until: float) -> None:
        # The file is overwritten in place, because the program may read it at any moment.
        with self._control.open("r+b") as control:
            control.write(struct.pack("ddd", self._fsync, stalled_until, self._in_turn))


def start_relay(lab: Lab, target: int, delay: float) -> int:
    """Return a port that leads to the port `target`, `delay` seconds late in each direction."""
    port = free_port()
    program = build(lab, FOLDER / "relay.go")
    lab.start(f"relay{port}", program, f"{delay:f}", port, target, env={"GOMAXPROCS": RELAY_THREADS})
    wait_for(lambda: listens(port), "relay")
    return port
