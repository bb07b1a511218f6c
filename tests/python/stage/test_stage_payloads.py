"""What scenes and linked views hand to their players. No browser is started."""

import distlab as dl
import transcripts

SHOWN = 300  # characters of a part; a digest stands for a longer one


def outline(data, without=()):
    """A line for each part of the data."""
    lines = []
    for name, value in data.items():
        if name not in without:
            text = transcripts.describing.describe([value]).replace("\n", " ")[1:-1]
            lines.append(f"{name}: {text if len(text) <= SHOWN else transcripts.digest(text)}")
    return "\n".join(lines)


def scene(shown):
    """Recordings are left out, because their compressed bytes depend on the version of zlib."""
    return f"{shown!r} {shown.components}\n{outline(shown._payload(), ['recording', 'components'])}"


def linked(view):
    data = view._data()
    return f"{view._title()}\n{outline(data | data['charts'][''], ['id', 'charts'])}"


def station(**changes):
    return dl.sweep("queueing.station", **{"jobs": 60, "reps": 3, "threads": 1} | changes)


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
