"""A notebook without IPython or a kernel, which collects what a lesson shows."""

from collections import defaultdict
from types import SimpleNamespace

from distlab._base import fast
from distlab._pages import twin
from distlab.lesson import _page, _panel, _record


class Events:
    def __init__(self):
        self.callbacks = defaultdict(list)

    def register(self, event, callback):
        self.callbacks[event].append(callback)

    def unregister(self, event, callback):
        self.callbacks[event].remove(callback)


class Notebook:
    """Takes the place of the shell. It has no widgets, and a reader only once `has_reader` is set."""

    def __init__(self, monkeypatch):
        self.has_reader = False
        self.shown = []
        self.user_ns = {}
        self.events = Events()
        self.ast_transformers = []
        self.display_formatter = SimpleNamespace(format=lambda value: ({"text/plain": repr(value)}, {}))
        for name in ("DISTLAB_LIVE", "DISTLAB_FAST", "DISTLAB_BOOK", "DISTLAB_LEARNER"):
            monkeypatch.delenv(name, raising=False)
        monkeypatch.setenv("DISTLAB_PREDICTIONS", "off")
        monkeypatch.setattr(fast, "limits", {})
        monkeypatch.setattr(_page, "shell", lambda: self)
        monkeypatch.setattr(_page, "person", lambda: self.has_reader)
        monkeypatch.setattr(_page, "show", self.shown.append)
        monkeypatch.setattr(_panel, "show", lambda html, _: self.shown.append(html))
        monkeypatch.setattr(_panel, "block", lambda html, _: html)
        monkeypatch.setattr(twin.Twin, "show", lambda _, html, text="": self.shown.append(html))
        monkeypatch.setattr(_record, "_kept", {})
        monkeypatch.setattr(_record.Record, "_show", lambda record, *_, **__: self.shown.append(record.line))

    def read(self):
        """Return the words that were shown since the last call."""
        text = _page.plain(" ".join(self.shown))
        self.shown.clear()
        return " ".join(text.split())
