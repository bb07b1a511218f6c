"""`distlab new-model family.name`: a model that runs, its test and the draft of its lesson, to be changed.

In a checkout of distlab the model becomes part of it: a folder, a line of the registry, a test, a draft.
Anywhere else it is a library of its own, with a Makefile and the few lines of Python that register it.
With --protocol the model runs a small protocol core, in files beside it.
"""

from __future__ import annotations

import importlib.util
import json
import re
import runpy
import shlex
import sys
from pathlib import Path
from typing import TYPE_CHECKING

from distlab import _core
from distlab._base import extras
from distlab._base.files import write_together
from distlab.cli.terminal import EXIT_DONE, PROG, Mistake, Parser, _near
from distlab.lesson import _sources

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject

SKELETON = Path(__file__).resolve().parent / "skeleton"
FAMILIES = {
    "clocks": "Physical and logical clocks, unique identifiers",
    "links": "Calls, failure detectors and partitions on an unreliable network",
    "queueing": "Queues and servers, simulated and by formula",
    "services": "Services that call each other: overload, retries, load balancing, scaling",
    "quorum": "Quorum systems",
    "consensus": "Consensus, leader election and locks",
    "replication": "Replicated stores and their consistency",
    "sharding": "Distribution of data over nodes",
    "caching": "Caches and eviction",
    "messaging": "Message queues, logs and streams",
    "transactions": "Transactions within one store and across several",
    "batch": "Batch jobs in stages",
    "observability": "Traces, metrics, logs and alerts",
    "check": "Checkers of recorded histories",
    "lab": "Experiments that run other models",
}
NAME = re.compile(r"([a-z][a-z0-9_]*)\.([a-z][a-z0-9_]*)")
NAME_MAX = 40
SHOWN = 12
REGISTRY = "csrc/app/registry.h"
KERNEL = {"display_name": "Python 3", "language": "python", "name": "python3"}


def command(argv: list[str]) -> int:
    """Write the files and say what to do next."""
    parser = Parser(
        prog=f"{PROG} new-model",
        description="Write a model that runs, its test and the draft of a lesson. In a checkout it "
        "becomes part of it, elsewhere a library of its own.",
    )
    parser.add_argument("name", metavar="FAMILY.NAME", help="for example messaging.mailbox")
    parser.add_argument(
        "--dir", default=".", metavar="DIR", help="a checkout, or a folder (default: this one)"
    )
    parser.add_argument(
        "--protocol", action="store_true", help="a protocol: step functions that run in a world that fails"
    )
    args = parser.parse_args(argv)
    root = Path(args.dir)
    inside = (root / REGISTRY).is_file()
    family, leaf = checked(args.name, inside)
    files = (checkout if inside else plugin)(root, family, leaf, args.protocol)
    taken = [str(path) for path in files if path.exists() and path.name != "registry.h"]
    if taken:
        raise Mistake(f"{taken[0]} exists already; nothing was written")
    for path in files:
        path.parent.mkdir(parents=True, exist_ok=True)
    write_together(files)
    for path in files:
        print(f"wrote {path}")
    if not importlib.util.find_spec("pytest"):
        print(f"the model's test needs pytest: {extras.remedy(['pytest'], 'test')}")
    page = "write_a_protocol" if args.protocol else "add_a_model"
    print(NEXT_INSIDE.format(family=family, leaf=leaf, page=page) if inside else NEXT_OUTSIDE)
    if inside and (entry := planned(root, args.name)):
        place = (root / "notebooks" / entry["path"]).with_suffix("")
        solution = (root / "notebooks/solutions" / entry["path"]).with_suffix(".py")
        print(NEXT_LESSON.format(**entry, place=place, solution=solution, draft=drafts(root, family, leaf)))
    if inside and (fitting := references(root, family, leaf)):
        print(fitting)
    return EXIT_DONE


NEXT_INSIDE = """next: build it, let the registry walk try it, derive what is generated (docs/{page}.md)
  make VARIANT=asan build/c/asan/test_registry && build/c/asan/test_registry {family}.{leaf}
  python setup.py -q build_ext --inplace
  python tools/generate
  python -m pytest -q tests/models/{family}/{leaf}"""
NEXT_LESSON = """the draft can become lesson {id} of the course, {title}:
  mkdir -p {place.parent} {solution.parent}
  mv {draft}/lesson.ipynb {place}.ipynb
  mv {draft}/lesson.toml {place}.toml
  mv {draft}/solution.py {solution}"""
NEXT_OUTSIDE = """next: make && make test"""


def checked(name: str, inside: bool) -> tuple[str, str]:
    """(family, leaf) of a name that is free."""
    found = NAME.fullmatch(name)
    if found is None or len(name) > NAME_MAX:
        raise Mistake(
            f"a model is called family.name, in lower case and at most {NAME_MAX} letters, not {name!r}"
        )
    family, leaf = found.groups()
    if inside and family not in FAMILIES:
        raise Mistake(
            f"there is no family {family!r}{_near(family, FAMILIES)}; families: {', '.join(FAMILIES)}"
        )
    if name in _core.models():
        raise Mistake(f"a model {name!r} exists already")
    return family, leaf


def filled(template: str, family: str, leaf: str, imports: str = "", core: str = "", **more: str) -> str:
    """A template with the names in their places."""
    text = (SKELETON / f"{template}.txt").read_text(encoding="utf-8")
    words = {
        "NAME": f"{family}.{leaf}",
        "FILE": f"{family}_{leaf}",
        "SYMBOL": f"dlab_{family}_{leaf}",
        "IMPORTS": imports,
        "CORE": core,
        "GUARD": f"DISTLAB_{family}_{leaf}_H".upper(),
        **more,
    }
    return re.sub(r"@([A-Z]+)@", lambda found: words[found[1]], text)


def compiled(
    sources: Path, model: str, core: str | None, prefix: str, family: str, leaf: str
) -> dict[Path, str]:
    """Path -> text of the C files below `sources`: the model and, if it has a protocol, the header `core` and
    the files whose paths begin with `prefix`."""
    if core is None:
        return {sources / model: filled("model.c", family, leaf)}
    parts = {f"{prefix}{part}.c": f"protocol_{part}.c" for part in ("core", "server", "client")}
    files = {model: "protocol_model.c", f"{core}.h": "protocol.h", **parts}
    return {sources / name: filled(template, family, leaf, core=core) for name, template in files.items()}


def checkout(root: Path, family: str, leaf: str, protocol: bool) -> dict[Path, str]:
    """Path -> text of everything that a model inside distlab needs."""
    kind = "protocol_" if protocol else ""
    folder = f"models/{family}/{leaf}"
    core = f"{folder}/{leaf}" if protocol else None
    entry = planned(root, f"{family}.{leaf}")
    registry = root / REGISTRY
    imports = "import numpy as np\nimport pytest\n\nimport distlab as dl\n"
    return {
        **compiled(root / "csrc", f"{folder}/model.c", core, f"{folder}/", family, leaf),
        registry: registered(registry.read_text(encoding="utf-8"), f"dlab_{family}_{leaf}"),
        root / "tests" / folder / f"test_{family}_{leaf}.py": filled(f"{kind}test.py", family, leaf, imports),
        **draft(drafts(root, family, leaf), kind, family, leaf, "import distlab as dl\n", entry),
    }


def plugin(root: Path, family: str, leaf: str, protocol: bool) -> dict[Path, str]:
    """Path -> text of a model that lives in a folder of its own."""
    name = f"{family}_{leaf}"
    kind = "protocol_" if protocol else ""
    core = f"protocol/{name}" if protocol else None
    loads = f"import {name}  # noqa: F401, registers the model\n"
    imports = f"import {name}  # noqa: F401, registers the model\nimport numpy as np\nimport pytest\n\n"
    return {
        **compiled(root, f"{name}.c", core, f"{core}_", family, leaf),
        root / f"{name}.py": filled("load.py", family, leaf),
        root / "Makefile": filled("Makefile", family, leaf, PYTHON=_quote_for_make(sys.executable)),
        root / f"test_{name}.py": filled(f"{kind}test.py", family, leaf, imports + "import distlab as dl\n"),
        **draft(root, kind, family, leaf, f"{loads}\nimport distlab as dl\n", None),
    }


def _quote_for_make(path: str) -> str:
    """Write a path so that a Makefile can hold it in a variable, and pass it to the shell."""
    return shlex.quote(path).replace("$", "$$").replace("#", r"\#")


def drafts(root: Path, family: str, leaf: str) -> Path:
    """Where the draft of a model's lesson is."""
    return root / "drafts" / f"{family}_{leaf}"


def planned(root: Path, name: str) -> JsonObject | None:
    """The lesson of the course that waits for this model; a short one if there is a choice."""
    home = root / "notebooks"
    if not (home / "curriculum.toml").is_file():
        return None
    waiting = [e for e in _sources.lessons(home).values() if name in e["models"]]
    waiting = [e for e in waiting if not _sources.written(e, home)]
    return min(waiting, key=lambda e: (len(e["models"]), e.get("minutes", 0)), default=None)


def draft(
    folder: Path, kind: str, family: str, leaf: str, imports: str, entry: JsonObject | None
) -> dict[Path, str]:
    """A notebook that stands alone and, if the course waits for it, its facts and its checks."""
    name, topic = (entry["id"], f"{entry['title']}: ") if entry else (f"{family}-{leaf}", "")
    lesson = filled(f"{kind}lesson.py", family, leaf, imports, LESSON=name, TOPIC=topic)
    beside = ("lesson.toml", "solution.py") if entry else ()
    return {
        folder / "lesson.ipynb": notebook(lesson),
        **{folder / file: filled(kind + file, family, leaf, LESSON=name) for file in beside},
    }


def registered(text: str, symbol: str) -> str:
    """registry.h with one more line, in order; the others stay as they are."""
    lines, new = text.splitlines(), f"X({symbol})"
    models = [k for k, line in enumerate(lines) if re.fullmatch(r"X\(dlab_\w+\)", line)]
    if not models:
        raise Mistake(f"{REGISTRY} lists no models; is this a checkout of distlab?")
    if new not in lines:
        lines.insert(next((k for k in models if lines[k] > new), models[-1] + 1), new)
    return "\n".join(lines) + "\n"


def references(root: Path, family: str, leaf: str) -> str:
    """Reference results that the new model might reproduce, by words of its name; a checkout knows them."""
    rows = root / "tests/reference_rows.py"
    found = runpy.run_path(str(rows))["fitting"](family, leaf) if rows.is_file() else []
    if not found:
        return ""
    more = [f"  and {len(found) - SHOWN} more"] if len(found) > SHOWN else []
    head = f"reference results that tests/models/{family}/{leaf}/reference.toml may claim (number of rows):"
    return "\n".join([head, *(f"  {line}" for line in found[:SHOWN]), *more])


def notebook(text: str) -> str:
    """A script with `# %%` marks as a notebook: `# %% [markdown]`, `# %% ID`, `# %% ID hidden`."""
    cells: list[JsonObject] = []
    for number, part in enumerate(re.split(r"^# %%", text, flags=re.MULTILINE)[1:]):
        mark, _, body = part.partition("\n")
        words = mark.split()
        if words == ["[markdown]"]:
            source = re.sub(r"^# ?", "", body.strip(), flags=re.MULTILINE)
            cells.append({"cell_type": "markdown", "id": f"words-{number}", "metadata": {}, "source": source})
            continue
        hidden: JsonObject = {"jupyter": {"source_hidden": True}, "tags": ["hide-input"], "cellView": "form"}
        cells.append(
            {
                "cell_type": "code",
                "execution_count": None,
                "id": words[0],
                "metadata": hidden if "hidden" in words else {},
                "outputs": [],
                "source": body.strip(),
            }
        )
    whole = {"cells": cells, "metadata": {"kernelspec": KERNEL}, "nbformat": 4, "nbformat_minor": 5}
    return json.dumps(whole, indent=1, ensure_ascii=False) + "\n"
