"""Kernels that start at once: forks of one process that has imported what every lesson imports.

They are ordinary IPython kernels, each in a process, a folder and an environment of its own; only the
second or two of imports and of loading fonts is saved. Run as a program, this file is the process that forks:
it reads one line for each kernel and answers with the kernel's process id. It leads a process group that its
kernels and their children belong to, so ending the group leaves nothing behind.
"""

import gc
import importlib
import json
import os
import pkgutil
import shutil
import signal
import subprocess
import sys
import tempfile
import weakref
from pathlib import Path
from typing import Any

from jupyter_client import AsyncKernelManager
from jupyter_client.provisioning import LocalProvisioner

import distlab

ROOT = Path(__file__).resolve().parents[2]
IMPORTS = (
    "IPython.core.completerlib",
    "IPython.core.debugger",
    "ipykernel.debugger",
    "ipykernel.ipkernel",
    "ipykernel.kernelapp",
    "ipykernel.zmqshell",
    "ipywidgets",
    "matplotlib.backends.backend_agg",
    "matplotlib.figure",
    "mistune",
    "xarray",
    "distlab.lesson",
    "open_lesson",
    "edits",
    "suggested_edits",
)
# All modules of these packages are imported too: a lesson would load about a hundred of them.
PACKAGES = (
    "_engine",
    "_histories",
    "_inputs",
    "_outputs",
    "_plots",
    "_policies",
    "_stage",
    "_studies/explore",
)


def environment(**more: str) -> dict[str, str]:
    """What a kernel is told: fast mode, the package that is under test here, no settings of the user."""
    kept = {k: v for k, v in os.environ.items() if not k.startswith("DISTLAB_")}
    return kept | {
        "DISTLAB_FAST": "1",
        "DISTLAB_NOTEBOOKS": str(ROOT / "notebooks"),
        "PYTHONPATH": str(Path(distlab.__file__).resolve().parents[1]),
        "OPENBLAS_NUM_THREADS": "1",  # no lesson uses linear algebra: its workers would only spin
        "PYDEVD_DISABLE_FILE_VALIDATION": "1",
        **more,
    }


class Kernel:
    """What a kernel manager asks of a process. The nursery collects its exit status."""

    stdin = stdout = stderr = None

    def __init__(self, pid: int) -> None:
        self.pid = pid

    def poll(self) -> int | None:
        try:
            os.kill(self.pid, 0)
        except ProcessLookupError:
            return 0
        return None

    def wait(self) -> int | None:
        return self.poll()

    def send_signal(self, number: int) -> None:
        os.kill(self.pid, number)


class Nursery:
    """The process that forks kernels. When it is closed, or this process ends, its kernels end with it."""

    def __init__(self, environment: dict[str, str]) -> None:
        self.process = subprocess.Popen(
            [sys.executable, __file__],
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )

    def fork(self, **kernel: Any) -> Kernel:
        assert self.process.stdin and self.process.stdout
        try:
            self.process.stdin.write(json.dumps(kernel) + "\n")
            self.process.stdin.flush()
            return Kernel(int(self.process.stdout.readline()))
        except (BrokenPipeError, ValueError):
            raise RuntimeError(f"the process that forks kernels ended with {self.process.wait()}") from None

    def manager(self) -> AsyncKernelManager:
        """For `NotebookClient(km=...)`. Sockets are files: a free port may be taken in the meantime."""
        folder = tempfile.mkdtemp(prefix="kernel-")
        weakref.finalize(self, shutil.rmtree, folder, ignore_errors=True)
        made = AsyncKernelManager(kernel_name="python3", transport="ipc", connection_file=f"{folder}/k.json")
        made.provisioner = Provisioner(parent=made, kernel_spec=made.kernel_spec)
        made.provisioner.nursery = self
        return made

    def close(self) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.communicate()


class Provisioner(LocalProvisioner):
    nursery: Nursery

    async def launch_kernel(self, cmd: list[str], **options: Any) -> dict[str, Any]:
        self.process = self.nursery.fork(
            connection=self.parent.connection_file,
            folder=str(options["cwd"]),
            environment=dict(options["env"]),
        )
        self.pid = self.process.pid
        return self.connection_info


def become_kernel(connection: str, folder: str, environment: dict[str, str]) -> None:
    from ipykernel import kernelapp

    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    os.dup2(os.open(os.devnull, os.O_RDWR), 0)
    os.dup2(2, 1)  # the pipe that process ids are written to is not for what lessons print
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    parent = f"--IPKernelApp.parent_handle={os.getppid()}"
    history = "--HistoryManager.hist_file=:memory:"  # not the user's, which kernels would take turns to write
    kernelapp.launch_new_instance(argv=["-f", connection, parent, history, "--log-level=ERROR"])


def collect(*_: Any) -> None:
    """Kernels that ended leave no zombie, which would look alive."""
    try:
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    except ChildProcessError:
        pass


def warm_up() -> None:
    """What every lesson would do first. Frozen objects are not visited by a kernel's garbage collector."""
    sys.modules.setdefault("rfc3987_syntax", None)  # two seconds of grammars that nbformat does not need
    sys.path += [str(ROOT / folder) for folder in ("tests/notebooks", "tests/support", "tools/lessons")]
    for name in IMPORTS:
        importlib.import_module(name)
    for package in PACKAGES:
        for module in pkgutil.iter_modules([str(Path(distlab.__file__).parent / package)]):
            importlib.import_module(f"distlab.{package.replace('/', '.')}.{module.name}")
    import nbformat

    from distlab._stage import page, script
    from distlab.lesson import _figure, _panel, _sources

    distlab.models()
    page.player_element()
    script.bundle("stills")
    _sources.lessons()
    _sources.glossary()
    _sources.extras()
    _panel.code("")
    nbformat.validate(nbformat.v4.new_notebook())  # compiles the schema
    nbformat.reads(nbformat.writes(nbformat.v4.new_notebook()), 4)
    _figure.draw(lambda ax: ax.plot([0, 1])).png()
    gc.collect()
    gc.freeze()
    gc.set_threshold(50_000)  # a figure is thousands of objects, and none is garbage while it is drawn


def main() -> None:
    warm_up()
    signal.signal(signal.SIGCHLD, collect)
    for line in sys.stdin:
        pid = os.fork()
        if pid == 0:
            try:
                become_kernel(**json.loads(line))
            finally:
                os._exit(0)
        print(pid, flush=True)
    os.killpg(0, signal.SIGKILL)  # whoever wanted kernels is gone


if __name__ == "__main__":
    main()
