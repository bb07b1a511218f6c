"""The texts that release 0.5.0 has stored, and the page's reader of links in a JavaScript engine."""

import importlib.util
import json
import lzma
import sys

import quickjs

from distlab import _core
from distlab._inputs import phrase, setup
from distlab._live import parts
from distlab._stage import script
from distlab._stored.old_defaults import describe_for_pages
from making import ROOT

FOLDER = ROOT / "tests/stored/texts_0_5_0"
_TEXT = lzma.decompress((FOLDER / "recorded.json.xz").read_bytes()).decode()
RECORDED = json.loads(_TEXT.replace('"client_rate":', '"client_pace":'))  # as a key; stored texts stay

_spec = importlib.util.spec_from_file_location("texts_0_5_0", FOLDER / "make.py")
recorder = sys.modules[_spec.name] = importlib.util.module_from_spec(_spec)
_spec.loader.exec_module(recorder)

# The engine has no URLSearchParams.
QUERY = """globalThis.URLSearchParams = class extends Map {
  constructor(text) {
    const decode = (part) => decodeURIComponent(part.replaceAll("+", " "));
    super(text.split("&").map((pair) => pair.split("=").map(decode)));
  }
};"""
OPEN_LINK = """globalThis.openLink = async (hash, table) => {
  const state = fromLink(hash);
  const findIdle = async (model, settings) => JSON.parse(listIdle(model, JSON.stringify(settings)));
  const old = new OldDefaults(table, state.release, findIdle);
  const settings = await old.restoreSettings(state.model, Object.entries(state.set));
  return { ...state, set: Object.fromEntries(settings) };
};"""


def _list_idle(name, settings):
    """Stands for the `unused` call of a page's core."""
    try:
        model, row, pool = setup.read(f"{name}({phrase.listed(dict(json.loads(settings)))})")
    except (ValueError, TypeError, KeyError):
        return "null"
    idle = _core.inapplicable(model.key, row.reshape(1), pool, tuple(model._conditional), ())
    return json.dumps([name for name, *_ in idle])


def _evaluate(code, call):
    """The value of an asynchronous call. Its error becomes a ValueError."""
    engine = quickjs.Context()
    engine.add_callable("listIdle", _list_idle)
    engine.eval(f"{QUERY}{code};let out;")
    engine.eval(f"(async () => {call})().then((v) => (out = [v]), (error) => (out = [0, error.message]))")
    while engine.execute_pending_job():
        pass
    value, *error = json.loads(engine.eval("JSON.stringify(out)"))
    if error:
        raise ValueError(*error)
    return value


def open_link(link):
    """The state that the playground makes of a link."""
    call = f"openLink({json.dumps(link)}, {json.dumps(describe_for_pages())})"
    return _evaluate(script.bundle("link", parts.HERE) + OPEN_LINK, call)


def open_scene_link(link):
    """The changes that a scene or card makes of a link."""
    return _evaluate(script.bundle("link"), f"fromLink({json.dumps(link)}, {json.dumps(recorder.SCENE)})")
