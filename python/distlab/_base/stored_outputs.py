"""The repository's notebooks store their results. Every notebook that is handed out has none.

This keeps the guess a surprise, and the downloads small. setup.py runs this file before the package is built,
so it imports only the standard library.
"""

from __future__ import annotations

import json

# The metadata key of an output that the repository stores.
STORED = "distlab_stored"


def without_outputs(data: bytes) -> bytes:
    """Return the file of a notebook as it is before any cell has run."""
    notebook = json.loads(data)
    for cell in notebook["cells"]:
        if cell["cell_type"] == "code":
            cell["outputs"] = []
            cell["execution_count"] = None
    return (json.dumps(notebook, indent=1, ensure_ascii=False) + "\n").encode()
