"""A program that runs with distlab 0.2.0, by names that have moved since. It stays as it is."""

import pickle
from importlib import import_module

import distlab as dl

run = dl.run("queueing.station", jobs=1000)
assert isinstance(run, import_module("distlab._run").Run)
assert pickle.loads(b"cdistlab._outputs.run\nMetrics\n.") is type(run.metrics)
assert pickle.loads(b"cdistlab._engine.show\nshow\n.") is dl.show
assert import_module("distlab._pages.markup").escape("<") == "&lt;"
assert issubclass(import_module("distlab._samples.logs").LogTable, dl.Table)


class Box:
    def _repr_mimebundle_(self):
        return {}


assert "running kernel" in import_module("distlab._explore_view").live_bundle(Box(), "a")["text/plain"]
assert all(getattr(dl, name) is not None and name in dir(dl) for name in dl.__all__)
