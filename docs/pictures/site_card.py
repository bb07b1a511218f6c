"""The page of one scenario card, as the site has it."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "site"))
import card_page
import shared_core
from card import cards

card = next(card for card in cards() if card.name == "cache")
for name in ("_static", "scenarios"):
    Path(name).mkdir()
shared_core.write(Path())
card_page.write(Path(), card, card.scene(), ("", ""), card)
with open("scenarios/cache.html", "a", encoding="utf-8") as page:
    page.write("<style>.dl-bar, .tiles.onward { display: none } .task { zoom: 0.8 }</style>")
    seek = f"document.querySelector('.scene').player?.transport.seek({card.written['scene']['still']})"
    page.write(f"<script>setInterval(() => {seek}, 300)</script>")
Path(page.name)
