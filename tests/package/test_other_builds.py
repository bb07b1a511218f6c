"""The core under the thread sanitizer, and compiled for other systems."""

import pytest

from making import make

pytestmark = pytest.mark.timeout(1800)


@pytest.mark.sanitized
@pytest.mark.tier("ci")
def test_threads_do_not_race():
    done = make("check-threads", lock="tsan")
    assert done.returncode == 0 and "PASSED" in done.stdout, done.stdout + done.stderr


@pytest.mark.release
@pytest.mark.tier(4)
def test_the_core_compiles_for_windows_and_macos():
    done = make("check-ports", lock="ports")
    assert done.returncode == 0 and done.stdout.count("the core compiles") == 2, done.stdout + done.stderr
