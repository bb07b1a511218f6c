"""The kernels of `test_notebooks.py`: separate, quick to fail, and gone when nobody needs them."""

import os
import time
from collections.abc import Iterator
from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient
from nbclient.exceptions import CellExecutionError, CellTimeoutError, DeadKernelError

from kernels import Nursery


@pytest.fixture
def nursery() -> Iterator[Nursery]:
    made = Nursery(dict(os.environ))
    yield made
    made.close()


def run(nursery: Nursery, folder: Path, *cells: str, timeout: int = 60) -> list[str]:
    """What each cell printed."""
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(source) for source in cells])
    where = {"metadata": {"path": str(folder)}}
    client = NotebookClient(
        notebook,
        timeout=timeout,
        startup_timeout=600,
        km=nursery.manager(),
        shutdown_kernel="immediate",
        resources=where,
    )
    client.execute(env=os.environ | {"PET": folder.name}, cleanup_kc=True)
    return ["".join(o.text for o in cell.outputs if o.output_type == "stream") for cell in notebook.cells]


def alive(pid: int) -> bool:
    """A zombie is not alive: its first parent is gone, and the one that inherited it may collect it late."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except OSError:
        return False


def gone(pid: int) -> bool:
    deadline = time.monotonic() + 20
    while alive(pid) and time.monotonic() < deadline:
        time.sleep(0.05)
    return not alive(pid)


def test_each_kernel_has_its_own_process_folder_and_environment(nursery: Nursery, tmp_path: Path) -> None:
    pids = set()
    for name in ("ant", "bee"):
        (tmp_path / name).mkdir()
        seen, before, pid = run(
            nursery,
            tmp_path / name,
            "import os, math; print(os.getcwd(), os.environ['PET'])",
            "print(hasattr(math, 'pet')); math.pet = 1",
            "print(os.getpid())",
        )
        assert seen.split() == [str(tmp_path / name), name]
        assert before == "False\n"
        assert gone(int(pid))
        pids.add(pid)
    assert len(pids) == 2


def test_a_kernel_that_dies_fails_and_the_next_one_works(nursery: Nursery, tmp_path: Path) -> None:
    with pytest.raises(DeadKernelError):
        run(nursery, tmp_path, "import os, signal; os.kill(os.getpid(), signal.SIGKILL)")
    with pytest.raises(CellTimeoutError):
        run(nursery, tmp_path, "import time; time.sleep(600)", timeout=1)
    with pytest.raises(CellExecutionError, match="ZeroDivisionError"):
        run(nursery, tmp_path, "1 / 0")
    assert run(nursery, tmp_path, "print(2)") == ["2\n"]


@pytest.mark.skipif(not Path("/proc/self/stat").exists(), reason="optional: processes are not in /proc")
def test_nothing_is_left_running(tmp_path: Path) -> None:
    """Neither a kernel nor a process that it started, even if the nursery is killed."""
    child = "import subprocess; print(subprocess.Popen(['sleep', '600']).pid)"
    first, second = Nursery(dict(os.environ)), Nursery(dict(os.environ))
    pids = [int(run(nursery, tmp_path, child)[0]) for nursery in (first, second)]
    assert all(alive(pid) for pid in pids)
    first.close()
    assert second.process.stdin is not None
    second.process.stdin.close()  # what happens when the tests are killed
    assert gone(pids[0]) and gone(pids[1])
    assert second.process.wait(20) != 0
    with pytest.raises(RuntimeError, match="the process that forks kernels ended with"):
        run(first, tmp_path, "1")
