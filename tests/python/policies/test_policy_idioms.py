"""Common ways to write Python either work in a policy or get a message."""

import collections
import datetime
import enum
import functools
import importlib
import random
import sys
import time
import typing

import pytest

import distlab as dl
from distlab._policies import class_lookup, reading, sending

GRAPH, SMALL = "services.graph", {"jobs": 200, "error_probability": 0.3}
pytestmark = pytest.mark.filterwarnings("error")


def fingerprint(policy):
    return dl.run(GRAPH, retry=policy, **SMALL).fingerprint


def twice(attempt):
    return 0.1 if attempt < 3 else None


class Scaled:
    def __init__(self, function, factor):
        functools.update_wrapper(self, function)
        self.factor = factor

    def __call__(self, attempt):
        return self.factor * self.__wrapped__(attempt)


def holders(number):
    class Mode(enum.Enum):
        SLOW = 1

        def wait(self):
            return number

    class Pair(typing.NamedTuple):
        def wait(self):
            return number

    rows = {k: (k, [number]) for k in range(200)}
    return Mode.SLOW, Pair(), Scaled(twice, number), collections.defaultdict(lambda: number), rows


def test_the_digest_covers_subclasses_of_containers_and_wrappers():
    def text(value):
        return dl.policy(lambda attempt: value).text

    for one, same, other in zip(holders(1), holders(1), holders(2), strict=True):
        assert text(one) == text(same) != text(other)


def test_a_decorator_can_take_more_inputs():
    named = functools.wraps(twice)(lambda now, attempt: twice(attempt))
    keywords = functools.wraps(twice)(lambda now, **inputs: twice(**inputs))
    both = functools.wraps(twice)(lambda *values, now, **inputs: twice(*values, **inputs))
    assert {fingerprint(one) for one in (named, keywords, both)} == {fingerprint(twice)}
    with pytest.raises(dl.PolicyError, match="gets all inputs"):
        fingerprint(lambda **inputs: twice(**inputs))


def test_a_subclass_passes_arguments_by_position():
    class Short(dl.policies.retry.Backoff):
        def __init__(self, tries=2, **options):
            super().__init__(tries, **options)

    assert fingerprint(dl.policy(Short, backoff=1)) == fingerprint(dl.policies.retry.Backoff(2, 1))


def test_a_method_of_the_instance_is_reported():
    class Early(dl.policies.retry.Retries):
        def __init__(self):
            self.record = lambda ok: None

    class Late:
        def retry(self):
            self.retry = twice

    with pytest.raises(dl.PolicyError, match="record is a function of the instance"):
        fingerprint(Early)
    with pytest.warns(UserWarning, match="retry is a function of the instance"):
        fingerprint(Late)


def test_a_default_that_hides_an_input_is_refused():
    class Sized(dl.policies.eviction.LRU):
        def __init__(self, capacity=100):
            super().__init__()

    with pytest.raises(TypeError, match="does not get the model's capacity"):
        dl.policy(Sized)


def test_a_missing_seed_and_real_time_warn():
    def seeded(seed=None):
        random.Random(seed)

    def dated():
        datetime.datetime.now(datetime.UTC)

    fingerprint(dl.policy(seeded, seed=1))
    for policy, text in (seeded, "without a seed"), (dated, "real clock"):
        with pytest.warns(UserWarning, match=text):
            fingerprint(policy)
    with pytest.raises(TypeError, match="no simulated time passes"):
        fingerprint(lambda: time.sleep(0))


def test_a_name_means_the_variable_before_an_older_version(monkeypatch):
    for variable, wait in ("_old", 1), ("Edited", 2):
        kind = type("Edited", (), {"wait": wait, "retry": lambda self: self.wait})
        monkeypatch.setattr(sys.modules["__main__"], variable, kind, raising=False)
    assert class_lookup.find("Edited", None, "retry").code.wait == 2


@pytest.fixture
def module(tmp_path, monkeypatch):
    """A module of settings, one of which has changed since the import."""
    (tmp_path / "my_settings.py").write_text("WAIT = 0.1\ndef wait(): return WAIT")
    monkeypatch.syspath_prepend(tmp_path)
    module = importlib.import_module("my_settings")
    module.WAIT = 0.2
    yield module
    del sys.modules["my_settings"]


def in_a_worker(policy, module):
    with sending.sent([("", reading.read(policy, "retry"))], only_threads=False) as parcel:
        importlib.reload(module)
    return sending.received(parcel)[0][1].code()


def test_workers_get_the_present_values_of_a_module(module):
    assert in_a_worker(lambda: module.WAIT, module) == 0.2


def test_workers_that_must_import_a_module_refuse_other_values(module):
    with open(module.__file__, "a") as file:  # a lock cannot be pickled
        file.write("\nimport threading\nLOCK = threading.Lock()\ndef wait():\n    with LOCK: return WAIT")
    importlib.reload(module).WAIT = 0.2
    with pytest.raises(RuntimeError, match="another value of WAIT"):
        in_a_worker(module.wait, module)
    assert in_a_worker(module.wait, module) == 0.1


@pytest.mark.usefixtures("module")
def test_an_import_inside_a_function_warns():
    def late(attempt):
        import my_settings

        return my_settings.WAIT if attempt < 3 else None

    with pytest.warns(UserWarning, match="imports my_settings inside a function"):
        fingerprint(late)


def test_an_example_does_not_stand_in_for_an_edited_copy(monkeypatch):
    monkeypatch.setattr(reading, "USED", {})
    with pytest.raises(class_lookup.UnknownPolicy, match="Quota is not known here"):
        class_lookup.find("Quota", "00000000", "retry")
