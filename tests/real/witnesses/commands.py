"""What the commands of `python -m real` do for a witness."""

from __future__ import annotations

from distlab._base.checks import text_table
from real.witnesses import program, recording, scoring
from real.witnesses.witness import draw_scenarios, load


def show(name: str) -> None:
    """Print the stored scores of the first and the latest draw, by kind of scenario and by figure."""
    stored = recording.read_scores(name)
    lines = [
        (part, draw, counts["figures"], counts["agree"], counts["close"])
        for draw in ("first", "fresh")
        for part, counts, _ in scoring.list_parts(stored[draw])
    ]
    print(text_table(lines, ("part", "draw", "figures", "agree", "within 15 %")))
    print(text_table((key, figure.text) for key, figure in load(name).figures.items()))


def run(command: str, name: str) -> None:
    witness = load(name)
    if command == "check":  # CI has the recorded figures, and needs no Go
        return
    if command == "show":
        show(name)
        return
    if command == "get":
        program.build(name)
        return

    seed = recording.read_scores(name).get("fresh", {}).get("seed", 0) + 1
    if command == "predict":
        measured = recording.read_scenarios(name)
    else:
        count = len(witness.kinds) if command == "try" else witness.scenarios
        # Scenarios that somebody has looked at are not fresh, so only `measure` draws those of the next seed.
        drawn = draw_scenarios(name, seed if command == "measure" else -seed, count)
        measured = program.measure(name, drawn)
    if command == "measure":
        recording.write_scenarios(name, measured)
        measured = recording.read_scenarios(name)  # rounded, as the tests will see them

    outcomes = scoring.compare(witness, measured)
    print(f"{name}: {witness.title} against {witness.model}\n{scoring.describe(outcomes)}", flush=True)
    if command in ("measure", "predict"):
        recording.write_scores(name, witness, outcomes, seed if command == "measure" else None)
