"""The picture of docs/stage.md: a strip of a scene."""

from pathlib import Path

import distlab as dl

dl.show("consensus.raft").strip().save(Path(__file__).resolve().parents[2] / "docs/stage.svg")
