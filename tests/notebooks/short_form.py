"""The form of a lesson that begins with its guess: its size, and the steps of each size."""

import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools/lessons"))
from lesson_text import count

# size: code lines, words on the page
SIZES = {"card": (60, 400), "standard": (150, 1000), "flagship": (250, 1700)}
CARD = {
    "question": r"\A# .+\?\n",
    "guess": r"\blesson\.predict\(",
    "picture": r"^p\.reveal\(|\.reveal\(",
    "why": r"^%%markdown why$",
    "check": r"\blesson\.check\(",
    "next": r"^lesson\.next\(",
}
STANDARD = CARD | {
    "story": r"^## Story$",
    "break it": r"^## Break it$",
    "live figure": r"^lesson\.live\(",
    "decide": r"\blesson\.exercise\(",
    "limits": r"^%%markdown limits$",
}
FLAGSHIP = STANDARD | {
    "see one run": r"^## See one run$",
    "knob": r"\blesson\.knob\(",
    "your own data": r"^## Your own data$",
}
STEPS = {"card": CARD, "standard": STANDARD, "flagship": FLAGSHIP}
WIDE = 96  # columns of visible code that fit a page
DRAWING = r"\bax\.|\bplt\b|matplotlib|annotate\(|\.text\("


def mistakes(notebook, size):
    """What is missing, too long or in the wrong place."""
    text = "\n".join(cell.source for cell in notebook.cells)
    out = [f"no {step}" for step, sign in STEPS[size].items() if not re.search(sign, text, re.MULTILINE)]
    for what, found, most in zip(("code lines", "words"), count(notebook), SIZES[size], strict=True):
        out += [f"{found} {what}, {most} are allowed"] if found > most else []
    story = re.search(r"^## Story\n(.+?)(?=^## |\Z)", text, re.MULTILINE | re.DOTALL)
    if story and notebook.cells:
        words = next(len(c.source.split()) - 2 for c in notebook.cells if "## Story" in c.source)
        out += [f"the story has {words} words, 80 are allowed"] if words > 80 else []
    for cell in notebook.cells:
        if cell.cell_type == "code" and not cell.source.startswith("%%markdown"):
            found = re.search(DRAWING, cell.source)
            out += [f"{cell.id}: drawing code ({found[0]})"] if found else []
            if "hide-input" not in cell.metadata.get("tags", []):
                wide = [line for line in cell.source.split("\n") if len(line) > WIDE]
                out += [f"{cell.id}: a line of {len(line)} columns" for line in wide]
    after = text.partition("lesson.predict(")[2]
    told = re.findall(r"^.*\bprint\(.*$", after, re.MULTILINE)
    return out + [f"printed below the guess: {line.strip()}" for line in told]
