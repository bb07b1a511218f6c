"""A pool whose workers are killed during a transfer leaves no thread that Python would wait for at exit."""

import concurrent.futures
import os
import threading
import time

import psutil
import pytest

from distlab._base import extras
from distlab._engine import processes

LARGER_THAN_A_PIPE = 1 << 22


def send_half_a_task(workers):
    workers.submit(bool).result()
    return [workers.submit(time.sleep, 600), workers.submit(len, bytes(LARGER_THAN_A_PIPE))]


def send_half_a_result(workers):
    tasks = [workers.submit(bytes, LARGER_THAN_A_PIPE) for _ in range(20)]
    tasks[0].result()
    return tasks


@pytest.mark.parametrize("begin_transfer", [send_half_a_task, send_half_a_result])
def test_the_thread_of_the_pool_ends(begin_transfer):
    before = set(threading.enumerate())
    with processes.Workers(1) as workers:
        tasks = begin_transfer(workers)
        workers.kill()
    assert not concurrent.futures.wait(tasks, 0).not_done
    assert all(thread.daemon for thread in set(threading.enumerate()) - before)


@pytest.mark.tier(1)
def test_a_plain_installation_ends_its_workers_without_other_programs(monkeypatch, tmp_path):
    """Small container images have no pgrep, with which loky would look for a worker's children."""
    assert any(line.startswith("psutil") and "extra ==" not in line for line in extras._requirements())
    with processes.Workers(1) as workers:
        pid = workers.submit(os.getpid).result()
        monkeypatch.setenv("PATH", str(tmp_path))
        workers.kill()
    assert not psutil.pid_exists(pid)
