"""Labels and tokens stay legible where they meet."""

import xml.etree.ElementTree as ET

import distlab as dl
from distlab._stage import design as designs
from staging import Staged, example

CHANNEL = "links.reliable_channel"


def staged(name, **params):
    return Staged(name, designs.load(name)["example"]["seed"], example(name) | params)


def with_place(run, place):
    return dl.Scene(run.source, designs.load(run.name) | {"places": [place]}, (run.begin, run.end))


def elements(scene, time):
    return list(ET.fromstring(scene.still(time).svg).iter())


def box(rect):
    return [float(rect.get(name)) for name in ("x", "y", "width", "height")]


def chips(run, time, words):
    """The boxes of the messages, if all have this text."""
    design = designs.load(run.name)
    design = design | {"messages": {k: {"shape": "square", "text": words} for k in design["messages"]}}
    found = elements(dl.Scene(run.source, design, (run.begin, run.end)), time)
    return [box(found[k - 1]) for k, one in enumerate(found) if one.text == words]


def test_a_reply_does_not_cover_the_message_that_it_answers():
    run = staged(CHANNEL, payload=1000, loss=0)
    (_, y, _, h), (_, other, _, _) = chips(run, run.messages[0].end, "key")
    assert abs(y - other) >= h - 0.1


def test_a_chip_is_wider_than_its_bold_text():
    run = staged(CHANNEL, payload=1000, loss=0)
    [(_, _, w, _)] = chips(run, run.messages[0].end / 2, "4 entries")
    assert w > 50.2 + 4  # as measured in DejaVu Sans Bold


def test_a_chip_has_room_for_broad_letters():
    run = staged(CHANNEL, payload=1000, loss=0)
    [(_, _, w, _)] = chips(run, run.messages[0].end / 2, "commit")
    assert w > 41.8 + 4  # in DejaVu Sans Bold


def test_the_frames_of_groups_do_not_overlap():
    run = staged("services.container_pod", pattern="adapter", hops=3, monitors=1)
    scene = dl.Scene(run.source, designs.load(run.name) | {"places": []}, (run.begin, run.end))
    found = elements(scene, 0.01)
    frames = [box(found[k - 1]) for k, one in enumerate(found) if one.text in ("Pod 0", "Pod 1")]
    (x, y, w, h), (left, top, _, _) = frames
    assert top >= y + h or left >= x + w


def test_the_words_of_close_marks_stand_apart():
    marks = [{"at": 0, "say": "aaaa"}, {"at": 1, "say": "bbbb"}]
    place = {"name": "packets", "form": "log", "of": "sender", "first": 0, "marks": marks}
    found = elements(with_place(staged(CHANNEL), place), 0.1)
    first, second = (float(one.get("x")) for one in found if one.text in ("aaaa", "bbbb"))
    assert second - first > 25 + 15  # a word, and several spaces


def test_a_log_without_heads_that_is_out_of_sight_says_so():
    place = {"name": "packets", "form": "log", "of": "sender", "first": 100}
    for head, words in [("", "‹ ends earlier"), ("no. {key}", "‹ ends at no. 0")]:
        scene = with_place(staged(CHANNEL, payload=1000), place | {"head": head})
        assert words in [one.text for one in elements(scene, 0.2)]


def test_a_bare_log_ends_at_the_last_key_of_the_run():
    params = {"initial_messages": 3, "arrival_rate": 0, "poison": 0, "duration": 5}
    run = Staged("messaging.queue", 1, params)
    place = {"name": "effects", "form": "log", "of": "broker", "first": 1, "head": "#{key}"}

    def heads(bare):
        found = elements(with_place(run, place | {"bare": bare}), run.begin)
        return [one.text for one in found if (one.text or "").startswith("#")]

    assert heads(True) == ["#1", "#2", "#3"]
    assert len(heads(False)) > 10


def test_a_pack_shows_that_it_has_more_places_than_are_drawn():
    place = {"name": "packets", "form": "pack", "of": "sender"}
    for capacity, signs in [(8, 0), (400, 1)]:
        scene = with_place(staged(CHANNEL, payload=1000), place | {"capacity": capacity})
        assert [one.text for one in elements(scene, 0.2)].count("···") == signs


def test_a_level_is_interrupted_by_the_value_of_a_bar():
    place = {"name": "packets", "form": "bars", "of": "sender", "value": 0.5, "high": 1}

    def papers(level):
        scene = with_place(staged(CHANNEL, payload=1000), place | {"marks": [{"at": level}]})
        return sum(one.get("class") == "paper" for one in elements(scene, 0.2))

    assert papers(0.58) == papers(0.9) + 1


def test_a_bar_that_changes_keeps_its_level_when_another_begins_at_that_time():
    params = {"service": "1.5s", "timeout": "500ms", "max_attempts": 2, "backoff": None}
    run = Staged("services.graph", 1, params | {"crowd": 1, "jobs": 2, "arrival_rate": 0.01}, (0, 2))
    design = designs.load(run.name) | {
        "places": [{"name": "workers", "form": "lanes", "of": "service"}],
        "items": {kind: {"text": kind} for kind in ("first", "retry", "abandoned")},
    }
    found = elements(dl.Scene(run.source, design, (run.begin, run.end)), 1.9)
    bars = sorted((float(e.get("y")), float(e.get("x")), e.text) for e in found if e.text in design["items"])
    assert [text for _, _, text in bars] == ["first", "abandoned", "retry", "abandoned"]


def test_a_fault_does_not_hide_that_a_server_is_unhealthy():
    run = staged("services.load_balancer", faults="kind=crash, node=0, at=2s, lasts=9s", duration=12)
    scene = dl.Scene(run.source, designs.load(run.name), (run.begin, run.end))
    assert any("unhealthy" in (one.text or "") for one in elements(scene, 10))


def test_the_autoscaler_counts_replicas_that_are_down_while_others_start():
    time = next(s.time for s in staged("services.autoscaler").states if s.name == "starting" and s.value)
    run = staged("services.autoscaler", faults=f"kind=crash, node=0, at={time + 1}s, lasts=60s")
    scene = dl.Scene(run.source, designs.load(run.name), (run.begin, run.end))
    assert "1 replica down" in [one.text for one in elements(scene, time + 2)]


def test_the_only_column_of_a_table_wraps_on_a_phone():
    words = '"level":"ERROR","request_id":"1dc848","msg":"the payment has failed for good"'
    columns = [{"say": "line", "text": words}]
    place = {"name": "packets", "form": "table", "of": "sender", "rows": 1, "columns": columns}
    still = with_place(staged(CHANNEL, payload=1000), place).still(0.01, narrow=True)
    texts = [one.text for one in ET.fromstring(still.svg).iter() if one.text]
    first = next(k for k, text in enumerate(texts) if text.startswith('"level"'))
    assert texts[first] != words
    assert "".join(texts[first : first + 2]).replace(" ", "") == words.replace(" ", "")


def test_a_chain_of_seven_boxes_fits_a_screen() -> None:
    svg = dl.show("queueing.flow_control_pipeline", stages=6).still("done").svg
    height = ET.fromstring(svg).attrib["viewBox"].split()[-1]
    assert "Stage 6" in svg and float(height) < 600
