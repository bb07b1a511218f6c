"""The C core in layers: includes and calls point down, and no model uses another."""

import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from making import make

pytestmark = pytest.mark.tier("quick")

ROOT = Path(__file__).resolve().parents[2]
CSRC = ROOT / "csrc"
# From bottom to top. Public headers of every layer lie together; their own order is checked below.
LAYERS = [
    ("include/", "engine/base/", "engine/containers/"),
    ("engine/frame/",),
    ("engine/scene/",),
    ("engine/sim/", "engine/swarm/"),
    ("engine/history/",),
    ("engine/explorer/", "engine/checkers/"),
    ("engine/protocol/",),
    ("components/",),
    ("models/",),
    ("app/",),
    ("binding/",),
]
DRILLS = "models/lab/incident_drill"
SOURCES = {path.relative_to(CSRC).as_posix(): path.read_text() for path in sorted(CSRC.rglob("*.[ch]"))}


def layer_of(name: str) -> int:
    """The layer of a file, named from csrc/ on."""
    return next(place for place, folders in enumerate(LAYERS) if name.startswith(folders))


def model_of(name: str) -> str | None:
    return "/".join(name.split("/")[:3]) if name.startswith("models/") else None


def may_use(user: str, used: str) -> bool:
    """Only the registry knows the models. The drills run other models, and the binding plays the drills."""
    if layer_of(used) > layer_of(user):
        return False
    if model_of(used) in (None, model_of(user)):
        return True
    allowed = model_of(user) == DRILLS or user.startswith("app/registry")
    return (allowed or (user, model_of(used)) == ("binding/drills.c", DRILLS)) and "internal.h" not in used


def includes(name: str) -> list[str]:
    return re.findall(r'^#include "([^"]+)"', SOURCES[name], re.MULTILINE)


def reached(name: str) -> set[str]:
    """The private headers that a file includes, also through other headers."""
    found, waiting = set(), [name]
    while waiting:
        new = set(includes(waiting.pop())) - found
        found |= new
        waiting += new
    return found


@pytest.mark.parametrize(
    ("user", "used", "allowed"),
    [
        ("models/a/b/run.c", "models/a/b/part/internal.h", True),
        ("models/a/b/run.c", "components/raft/raft.h", True),
        ("models/a/b/run.c", "models/a/c/c.h", False),
        ("components/raft/log.c", "models/a/b/b.h", False),
        ("engine/sim/world.c", "components/raft/raft.h", False),
        ("app/sweep.c", "models/a/b/b.h", False),
        (f"{DRILLS}/play.c", "models/a/b/b.h", True),
        (f"{DRILLS}/play.c", "models/a/b/internal.h", False),
    ],
)
def test_the_rule(user: str, used: str, allowed: bool) -> None:
    assert may_use(user, used) is allowed


def test_includes_point_down() -> None:
    lost = [f"{name}: {other}" for name in SOURCES for other in includes(name) if other not in SOURCES]
    assert not lost, "write includes from csrc/"
    wrong = [f"{name}: {other}" for name in SOURCES for other in reached(name) if not may_use(name, other)]
    assert not wrong, "what two models use is a component"


def test_python_and_threads_stay_in_their_places() -> None:
    core = {name: text for name, text in SOURCES.items() if not name.startswith("binding/")}
    assert [name for name, text in core.items() if "Python.h" in text] == []
    assert [name for name, text in core.items() if "pthread" in text] == ["app/pool.c"]


def symbols(objects: Path) -> Iterator[tuple[str, str, str]]:
    """(unit from csrc/ on without its ending, kind, name) of each global symbol of the library's objects."""
    listed = subprocess.run(
        ["nm", "-A", "-P", *make("objects").stdout.split()],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    for line in listed.splitlines():
        path, symbol, kind, *_ = line.split()
        name = Path(path.rstrip(":")).relative_to(objects).with_suffix("").as_posix()
        if kind.isupper():
            yield name, kind, symbol


def test_calls_point_down() -> None:
    """A declaration in a public header would hide a call to a layer above: the linker's table does not."""
    if shutil.which("nm") is None:
        pytest.skip("nm is not installed")
    assert make("lib").returncode == 0
    found = list(symbols(Path("build/c/release/csrc")))
    home = {symbol: name for name, kind, symbol in found if kind != "U"}
    assert len(home) > 300
    upward = []
    for name, kind, symbol in found:
        other = home.get(symbol)
        if kind != "U" or other is None:
            continue
        if not may_use(name, other):
            upward.append(f"{name} uses {symbol} of {other}")
    assert not upward, "\n".join(upward)


def test_every_model_has_its_folder_its_tests_and_its_line_in_the_registry() -> None:
    listed = re.findall(r"X\((dlab_\w+)\)", SOURCES["app/registry.h"])
    names = sorted({tuple(name.split("/")[1:3]) for name in SOURCES if model_of(name)})
    assert sorted(listed) == sorted(f"dlab_{family}_{leaf}" for family, leaf in names)
    for family, leaf in names:
        text = SOURCES[f"models/{family}/{leaf}/model.c"]
        assert f"const dlab_model dlab_{family}_{leaf} = {{" in text, leaf
        assert f'.name = "{family}.{leaf}",' in text, leaf
        assert any((ROOT / "tests/models" / family / leaf).glob("test_*.py")), leaf


PUBLIC_ORDER = [
    "error",
    "expect",
    "checksum",
    "memory",
    "real",
    "random",
    "numerics",
    "distribution",
    "sampler_inline",
    "histogram",
    "statistics",
    "closed_forms",
    "scalability",
    "scheduler",
    "history",
    "history_text",
    "check",
    "session",
    "isolation",
    "field",
    "chooser",
    "swarm",
    "trace",
    "core",
    "warning",
    "shared_words",
    "model",
    "costs",
    "policy",
    "decision",
    "queue_order",
    "guard",
    "eviction",
    "guarantee",
    "component",
    "vocabulary",
    "intervals",
    "breaker",
    "codel",
    "admission",
    "bulkhead",
    "dimmer",
    "limiter",
    "retry",
    "scaler",
    "clock",
    "disk",
    "faults",
    "balancer",
    "health",
    "keys",
    "network",
    "workload",
    "levels",
    "world",
    "clients",
    "client_watch",
    "trial",
    "host",
    "quorum",
    "machine",
    "explorer",
    "cluster",
    "row",
    "estimator",
    "settling",
    "sweep",
    "setup",
    "model_swarm",
    "search",
    "enumerate",
    "rare",
    "study",
    "test",
    "models",
    "version",
    "distlab",
]


def test_the_main_header_includes_all_others() -> None:
    found, waiting = {"distlab"}, ["distlab"]
    while waiting:
        new = set(re.findall(r"#include <distlab/(\w+)\.h>", SOURCES[f"include/distlab/{waiting.pop()}.h"]))
        waiting += new - found
        found |= new
    assert set(PUBLIC_ORDER) - found == {"test"}


def test_public_headers_point_down() -> None:
    for path in (ROOT / "csrc/include/distlab").glob("*.h"):
        mine = PUBLIC_ORDER.index(path.stem)
        for name in re.findall(r"#include <distlab/(\w+)\.h>", path.read_text()):
            assert PUBLIC_ORDER.index(name) < mine or path.stem == "distlab", f"{path.name} includes {name}.h"
