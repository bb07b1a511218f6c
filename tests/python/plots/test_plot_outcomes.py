"""The colours of a map of outcomes follow their meaning."""

from typing import Any

from distlab._plots import outcomes


def painted(names: list[str], **how: Any) -> dict[str, str]:
    from matplotlib import colors, figure

    ax = figure.Figure().subplots()
    outcomes.paint(ax, {"row": {name: [name] for name in names}}, **how)
    return {
        n: colors.to_hex(c).upper() for n, c in zip(names, ax.collections[0].get_facecolor(), strict=True)
    }


def test_only_good_outcomes_are_green() -> None:
    colours = painted(["holds", "unknown", "violated", *"abcdefgh"])
    assert [name for name, colour in colours.items() if colour == outcomes.GREEN] == ["holds"]


def test_the_caller_can_name_the_good_and_the_worst() -> None:
    colours = painted(["blocked", "fine", "inconsistent"], good="fine", bad=["inconsistent"])
    assert colours == {"blocked": outcomes.BLUE, "fine": outcomes.GREEN, "inconsistent": outcomes.RED}
