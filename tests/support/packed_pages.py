"""Reads a scene's page as the browser does. Its data are compressed, so a search of the file misses them."""

import base64
import gzip
import re
from pathlib import Path

SCENE = re.compile(r'<script type="text/plain" id="scene">([^<]*)</script>')


def markup_and_data(path):
    """The text of the page, and the JSON text of its scene."""
    markup = Path(path).read_text(encoding="utf-8")
    return markup, gzip.decompress(base64.b64decode(SCENE.search(markup)[1])).decode()
