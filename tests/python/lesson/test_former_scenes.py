"""Old editions of lessons keep the pictures that their sentences describe."""

import tomllib
from types import SimpleNamespace

import distlab as dl
from distlab._base import editions
from distlab.lesson import _former_scenes, _held, walk


def test_each_former_scene_names_archived_editions():
    archived = {path.stem.partition("-")[2] for path in editions.ARCHIVE.glob("*/*.json")}
    for path in _former_scenes.FOLDER.iterdir():
        assert set() < set(tomllib.loads(path.read_text(encoding="utf-8"))["editions"]) <= archived, path


def test_only_an_edition_from_before_the_redesign_gets_the_former_names():
    scene = dl.show("replication.causal_store")
    newest, *_, oldest = editions.archived("L02.03")
    for edition, name in ((oldest.digest, "Q1"), (newest.digest, "Any tea?"), ("", "Any tea?")):
        with _held._variables({"lesson": SimpleNamespace(_edition=edition)}):
            assert f">{name}<" in walk(scene).cover()
