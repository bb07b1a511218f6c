"""A worker learns from a lock whether the driver of its sweep is alive."""

import errno
import os

import pytest

from distlab._base import browser
from distlab._base.locks import try_lock
from distlab._engine import stop

pytestmark = pytest.mark.desktop


def watch_from_afar(driver, row):
    """Return a monitor that has only the files, like one in another process."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(stop, "_here", {})
        return stop.StopMonitor(driver.name, row)


def test_a_worker_stops_at_its_row_and_when_the_lock_is_free():
    with stop.Stop() as driver:
        earlier, later = watch_from_afar(driver, 4), watch_from_afar(driver, 5)
        later.look()
        driver.tell(5)
        earlier.look()
        with pytest.raises(stop.Stopped):
            later.look()
        driver.open_tasks = 1  # so the files stay, as they do if the driver is killed
    with pytest.raises(stop.Stopped):
        earlier.look()
    assert not os.path.exists(driver.name)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("code", [errno.ENOLCK, errno.ENOSYS], ids=errno.errorcode.get)
def test_a_sweep_goes_on_where_the_file_system_has_no_locks(monkeypatch, code):
    def refuse(*_):
        raise OSError(code, os.strerror(code))

    monkeypatch.setattr("fcntl.flock", refuse)
    with stop.Stop() as driver:
        monitor = watch_from_afar(driver, 0)
        monitor.look()
    with pytest.raises(stop.Stopped):
        monitor.look()


def test_a_browser_takes_no_lock(tmp_path, monkeypatch):
    monkeypatch.setattr(browser, "ACTIVE", True)
    with try_lock(str(tmp_path / "lock")) as is_held:
        assert not is_held and not list(tmp_path.iterdir())
