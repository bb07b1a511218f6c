"""The playground and the checker as pages that need nothing else: no server, no network."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from pathlib import Path
from urllib.parse import urlencode

from distlab import _core
from distlab._base import files
from distlab._base.aliases import JsonObject
from distlab._base.release import RELEASE
from distlab._inputs.model import Model
from distlab._live import catalogue, listing, parts, scenes
from distlab._markup import look
from distlab._pages import cores
from distlab._stored.old_defaults import describe_for_pages

PLAYGROUND = ("page_panel", "link", "trace", "run", "goals", "task", "playground")
GALLERY = ("search", "gallery")  # scripts for the list of models, which a page with one model omits
CHECKER = ("numbers", "core", "current", "isolation", "check")
OWN_PAGES = {"Models": "index.html", "Check a history": "check.html"}
PAGE_MARKS = {
    "index.html": "<title>All models · distlab</title>",
    "check.html": r"<title>Is this history linearizable, or serializable\?</title>",
}
MISSING = f"this installation has no core for pages: {cores.REMEDY}"


def link(model: str, settings: Mapping[str, str], **state: object) -> str:
    """Return the URL fragment that opens the playground at a model and settings; `link.js` reads it."""
    query = {"v": RELEASE, "model": model} | {k: v for k, v in state.items() if v is not None}
    return "#" + urlencode(query | {f".{name}": text for name, text in settings.items()})


def page(
    models: Iterable[Model],
    title: str,
    links: str = "",
    core: str | None = None,
    start: str = "",
    more: Mapping[str, JsonObject] | None = None,
) -> str:
    """Return the playground of these models as HTML.

    `start` is the URL fragment at which it opens, and `links` the navigation bar. `more` has extra keys for
    each model's entry.
    """
    from distlab._traces.diagram import frame

    models = listing.in_order(models)
    runs_others = any(field.type == "model" for model in models for field in model.fields)
    names = "" if runs_others else " ".join(model.name for model in models)
    # The reader can add any component to a graph's topology, so all their scenes are needed.
    if cores.GRAPH in names:
        names += "".join(f" {name}" for name in cores.components())
    entries = [entry | (more or {}).get(entry["name"], {}) for entry in catalogue.entries(models)]
    page_data: JsonObject = {
        "entries": entries,
        "vocabulary": listing.vocabulary() if len(models) > 1 else None,
        "releases": describe_for_pages(),
    }
    page_data["diagram"] = frame("/*data*/") if any(entry["trace"] for entry in entries) else ""
    data = json.dumps(page_data, separators=(",", ":"), ensure_ascii=False)
    # Escape the JSON for a single-quoted JavaScript string inside a <script> element.
    data = data.replace("\\", "\\\\").replace("'", "\\'").replace("<", "\\x3c")
    startup = f"if (!location.hash) history.replaceState(null, '', {json.dumps(start)});" if start else ""
    startup += f"new Playground(document.getElementById('playground'), JSON.parse('{data}'), openCore());"
    body = _fill_template(
        "playground.html",
        SCRIPTS=_scripts(PLAYGROUND + GALLERY if len(models) > 1 else PLAYGROUND, startup, core),
    )
    body += parts.stage(names) if core is None else ""
    return look.document(
        title, parts.style("forms", *parts.PANEL_STYLE, "playground"), (links or look.bar()) + body
    )


def checker(core: str | None = None, links: str = "") -> str:
    """Return the page that checks a history. `links` is the HTML of its navigation bar."""
    names = [name for name in _core.specifications() if name != "user"]
    options = "".join(f'<option value="{name}">{name.replace("_", " ")}</option>' for name in names)
    levels = "".join(
        f'<option value="{name}"{" selected" if name == "serializable" else ""}>'
        f"{name.replace('_', ' ')}</option>"
        for name, *_ in _core.isolation_levels()
    )
    start = 'new Checker(document.querySelector("form"), openCore());'
    body = _fill_template("check.html", SPECS=options, LEVELS=levels, SCRIPTS=_scripts(CHECKER, start, core))
    title = "Is this history linearizable, or serializable?"
    return look.document(title, parts.style("forms", "check"), (links or look.bar()) + body)


def write(
    directory: str | Path, models: Iterable[Model], core: str | None = None, *, site: str | None = None
) -> list[Path]:
    """Write index.html, check.html, their shared core and the scenes, and return the paths.

    `core` is the URL of an existing core to use instead. `site` is the relative path from `directory` to the
    root of the site, such as "../". With it, the pages get the site's navigation bar and link to its lessons
    and reference pages.
    """
    if not parts.available():
        raise ValueError(MISSING)
    folder, models = Path(directory), list(models)
    folder.mkdir(parents=True, exist_ok=True)
    _check_folder(folder, models, has_core=core is None)
    extra_keys: dict[str, JsonObject] = {model.name: {"example": scenes.has_scene(model)} for model in models}
    if site is None:
        index_bar, checker_bar = (look.bar(OWN_PAGES, here=words) for words in OWN_PAGES)
    else:
        index_bar, checker_bar = look.site_bar(site, "Models"), look.site_bar(site)
        extra_keys = {
            model.name: extra_keys[model.name] | listing.links(model, folder, site) for model in models
        }
    texts = {
        "index.html": page(models, "All models · distlab", index_bar, core or "core.js", more=extra_keys),
        "check.html": checker(core or "core.js", checker_bar),
    }
    if core is None:
        texts["core.js"] = parts.core_script()
    texts |= scenes.files(models)
    for name in texts:
        (folder / name).parent.mkdir(exist_ok=True)
    files.write_together({folder / name: text for name, text in texts.items()})
    return [folder / name for name in texts]


def _check_folder(folder: Path, models: list[Model], has_core: bool) -> None:
    """Refuse a folder in which the playground would replace a file that distlab did not write."""
    marks = PAGE_MARKS | scenes.marks(models)
    if has_core:
        marks["core.js"] = r"^globalThis\.distlabCore = "
    for name, mark in marks.items():
        files.check_ours(folder / name, mark)
        if (folder / name).parent.exists():
            files.check_output(folder / name)


def _scripts(names: tuple[str, ...], start: str, core: str | None) -> str:
    if not parts.available():
        raise ValueError(MISSING)
    return parts.scripts(names, start, core)


def _fill_template(name: str, **texts: str) -> str:
    """Read a template, and replace the first occurrence of each @MARK@."""
    html = (parts.HERE / name).read_text(encoding="utf-8")
    for mark, text in texts.items():
        before, marker, after = html.partition(f"@{mark}@")
        if not marker:
            raise ValueError(f"{name} has no place for {mark}")
        html = before + text + after
    return html
