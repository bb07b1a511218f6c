"""Every form of a map gives the same links, and no blank cell becomes a link of a local network."""

import io
import json
import random
import re

import numpy as np
import pandas as pd
import pytest

import distlab as dl

SITES = ["virginia", "ohio", "tokyo"]
HALF = {"virginia": {"virginia": 1, "ohio": 12.5, "tokyo": 150}, "ohio": {"ohio": 1, "tokyo": 140}}
HALF["tokyo"] = {"tokyo": 1}
WHOLE = ",virginia,ohio,tokyo\nvirginia,1,12.5,150\nohio,12.5,1,140\ntokyo,150,140,1\n"
UPPER = ",virginia,ohio,tokyo\nvirginia,1,12.5,150\nohio,,1,140\ntokyo,,,1\n"
FILES = {
    "whole": WHOLE,
    "upper half": UPPER,
    "lower half": ",virginia,ohio,tokyo\nvirginia,1\nohio,12.5,1\ntokyo,150,140,1\n",
    "marks for blanks": UPPER.replace("ohio,,", "ohio,-,").replace(",,,", ",N/A,null,"),
    "a title in the corner": "from\\to" + WHOLE,
    "no corner": WHOLE[1:],
    "a caption": "# measured in May\nRound trips\n\n" + WHOLE,
    "spaces after commas": WHOLE.replace(",", ", "),
    "decimal commas": WHOLE.replace(",", ";").replace(".", ","),
    "tabs": UPPER.replace(",", "\t"),
    "spaces": WHOLE.replace(",", "   "),
    "markdown": "| | virginia | ohio | tokyo |\n|-|-|-|-|\n" + re.sub("(?m)^(?=.)|,", "|", WHOLE[21:]),
    "units in cells": re.sub(r"([\d.]+)", r"\1 ms", WHOLE).replace("150 ms", "0.15s").replace(",", ";"),
    "a unit in the corner": "rtt (us)" + re.sub(r"[\d.]+", lambda n: f"{float(n[0]) * 1000:.0f}", WHOLE),
    "another order of columns": ",tokyo,Ohio,virginia\nvirginia,150,12.5,1\nohio,140,1,\ntokyo,1,,\n",
    "an index": ",from,virginia,ohio,tokyo\n0,virginia,1,12.5,150\n1,ohio,,1,140\n2,tokyo,,,1\n",
    "names at the end": "virginia,ohio,tokyo,from\n1,12.5,150,virginia\n,1,140,ohio\n,,1,tokyo\n",
    "json": json.dumps(HALF),
}
AWS = (
    "to,af-south-1,us-east-2,eu-west-1,me-south-1\n"
    "Africa (Cape Town) af-south-1,3,240,160,\n"
    "US East (Ohio) us-east-2,240,3,,-1\n"
    "EU (Ireland) eu-west-1,160,,3,90\n"
)
GAP = [[1, 12, np.nan], [12, 1, 140], [np.nan, 140, 1]]
BRIEF = {"arrival_rate": 20, "read_fraction": 0, "duration": "3s", "fsync": None, "seed": 1}


def write_latency(links, **more):
    return dl.run("lab.testbed", model="consensus.raft", links=links, **BRIEF, **more).write_latency_mean


@pytest.mark.parametrize("form", FILES)
def test_the_forms_of_a_file_give_the_links_of_a_dict(form, tmp_path):
    path = tmp_path / "rtt.csv"
    path.write_text(FILES[form], encoding="utf-8")
    read, expected = (dl.topology(matrix, clients=["tokyo"]).columns for matrix in (path, HALF))
    assert read["delay"][:6] == pytest.approx(expected["delay"][:6])
    assert read | {"delay": None} == expected | {"delay": None}


def test_a_file_may_hold_nothing_but_numbers():
    expected = dl.topology([[0, 12], [14, 0]]).columns
    for text in ("0,12\n14,0\n", "0 12\n14 0\n", "-;12\n14;-\n", ",0,1\n0,0,12\n1,14,0\n", "[[0,12],[14,0]]"):
        assert dl.topology(io.StringIO(text)).columns == expected


def test_masked_entries_and_empty_texts_are_blank():
    expected = dl.topology([[0, 12], [12, 0]]).columns
    assert dl.topology(np.ma.array([[0, 12], [0, 0]], mask=[[0, 0], [1, 0]])).columns == expected
    assert dl.topology(io.StringIO('[[0, 12], ["", 0]]')).columns == expected


def test_a_missing_value_in_a_frame_of_integers_is_blank():
    import pandas as pd

    frame = pd.DataFrame([[0, 12], [None, 0]], dtype="Int64")
    assert dl.topology(frame).columns == dl.topology([[0, 12], [12, 0]]).columns


def test_a_column_of_remarks_is_skipped():
    links = dl.topology(io.StringIO(",note,a,b\na,new,0,8\nb,,8,0\n"))
    assert links.columns["delay"] == [0.004, 0.004]


def test_a_region_of_azure_is_not_in_microseconds():
    links = dl.topology(io.StringIO("Source,East US,West US\nEast US,,70\nWest US,70,\n"))
    assert links.columns["delay"] == [0.035, 0.035]


def test_a_blank_delay_is_that_of_the_way_back():
    """A write from Tokyo takes 150 ms to the leader and back, and 12.5 ms for the copy in Ohio."""
    import pandas as pd

    frame = pd.read_csv(io.StringIO(UPPER), index_col=0)
    rows = "from=virginia, to=ohio, delay=6.25ms; from=ohio, to=tokyo, delay=70ms; from=tokyo, to=virginia; "
    rows += "from=virginia, to=tokyo, delay=75ms; nodes=virginia|ohio|tokyo, clients=tokyo"
    for links in (
        dl.topology(frame, nodes=SITES, clients=["tokyo"]),
        dl.topology(frame.to_numpy(), clients=[2]),
        rows,
    ):
        assert write_latency(links) == pytest.approx(0.1625, abs=0.002)


@pytest.mark.parametrize(
    "links",
    [
        dl.topology(GAP),
        dl.topology(GAP, clients=[0]),
        dl.topology({"a": {"b": 12}, "b": {"c": 140}}),
        "from=a, to=b, delay=6ms; from=b, to=c, delay=70ms; from=a, to=c",
    ],
)
def test_a_link_without_any_delay_needs_the_parameter(links):
    calls = [
        lambda: write_latency(links),
        lambda: dl.run("consensus.raft", nodes=3, links=links),
        lambda: dl.sweep("consensus.raft", nodes=3, links=[dl.topology(HALF), links]),
        lambda: dl.setup("consensus.raft", nodes=3, links=links),
        lambda: dl.Cluster([dl.Node] * 3, network={"links": links}).run(),
    ]
    for call in calls:
        with pytest.raises(ValueError, match=r"no delay between the sites '(a|0|site0)' and '(c|2|site2)'"):
            call()
    assert write_latency(links, delay="80ms") > 0.012


def test_only_the_sites_in_use_count():
    names = [f"city {k}" for k in range(217)]
    lines = [
        ",".join([name, *(str(i + j) if j < 200 else "" for j in range(217))]) for i, name in enumerate(names)
    ]
    text = "\n".join([",".join(["", *names]), *lines])
    links = dl.topology(io.StringIO(text), nodes=["city 210", "city 20"], clients=["city 100"])
    assert links.columns["delay"][:5] == pytest.approx([0.02, 0.06, 0.115, 0.1, 0.155])
    with pytest.raises(ValueError, match="at most 64 sites in use, not 217; choose them with nodes"):
        dl.topology(io.StringIO(text), clients=["city 100"])


def test_a_region_is_named_by_its_code_or_as_the_cloud_writes_it():
    ohio = "US East (Ohio) us-east-2"
    links = dl.topology(io.StringIO(AWS), nodes=["af-south-1", ohio], clients=["us-east-2"])
    assert links.columns["node_sites"][3] == "af-south-1|us-east-2"
    assert links.columns["delay"][1] == 0.12
    assert dl.fault("crash", node=ohio, at=1) == dl.fault("crash", node="us-east-2", at=1)
    assert dl.topology({"US East (Ohio)": {"b": 1}}, clients=["b"]).columns["to_site"][0] == "US East Ohio"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (AWS, "only a column is called 'me-south-1'"),
        (
            WHOLE.replace("\nohio", "\nidaho"),
            "only a row is called 'idaho', and only a column is called 'ohio'",
        ),
        (WHOLE + "ohio,1,2,3\n", "more than one row is called 'ohio'"),
        (WHOLE.replace("140,1", "slow,1"), "line 4: expected a time or a blank cell, not 'slow'"),
        (WHOLE.replace("140,1", "-1,1"), "['tokyo', 'ohio'] = -1 must not be negative"),
        (WHOLE.replace("140,1", "9 MB,1"), "expected a time"),
        (",a,b,c\na,1,2,3\nb,1,2\nc,1\n", "line 3: the row has 3 cells"),
        (",12,150\n12,,140\n150,140,\n", "line 1 may hold delays or the names of sites"),
        ("from,to,rtt\na,b,12\nb,c,140\n", "dl.table reads a list of links"),
        ("\n\n", "expected a matrix"),
    ],
)
def test_an_error_names_the_odd_site_or_cell(text, message):
    with pytest.raises(ValueError, match=re.escape(message)):
        dl.topology(io.StringIO(text))


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_a_damaged_file_is_read_or_refused():
    rng = random.Random(1)
    pieces = [*',;|\t "\n#-.0(', "1e999", "ms", "total", "{", "[[", "ohio", ""]
    read_count = 0
    for _ in range(1000):
        text = rng.choice([*FILES.values(), AWS])
        for _ in range(rng.randint(1, 4)):
            at = rng.randrange(len(text) + 1)
            text = text[:at] + rng.choice(pieces) + text[at + rng.choice([0, 1, 1, 30]) :]
        try:
            delays = dl.topology(io.StringIO(text)).columns["delay"]
        except (ValueError, TypeError) as error:
            assert str(error).startswith(("matrix", "the matrix")), text
        else:
            assert all(0 <= delay < np.inf for delay in delays), text
            read_count += 1
    assert read_count > 0


@pytest.mark.parametrize("half", [np.triu, np.tril])
def test_the_zeros_of_half_a_matrix_are_blank(half):
    whole = np.array([[1, 12, 150], [12, 1, 140], [150, 140, 1]])
    assert dl.topology(half(whole)).columns == dl.topology(whole).columns
    assert dl.topology(half(whole), measure="one_way").columns == dl.topology(2 * whole).columns
    whole[0, 1] = 0
    with pytest.raises(ValueError, match="is 0; leave it blank for the delay of the way back"):
        dl.topology(whole, measure="one_way")


def test_a_zero_in_both_directions_is_a_link_without_delay_only_between_nodes():
    assert dl.topology([[0, 0, 80], [0, 0, 80], [80, 80, 0]]).columns["delay"][0] == 0
    with pytest.raises(ValueError, match=r"\['a', 'b'\] is 0 in both directions"):
        dl.topology({"a": {"b": 0, "c": 80}, "b": {"c": 80}})


@pytest.mark.parametrize("metadata", [{"unit": "ms", "days": 7}, {"regions": SITES, "unit": "ms"}, "May"])
@pytest.mark.parametrize("data", [HALF, [[1, 12], [12, 1]]])
def test_json_that_wraps_its_matrix_is_refused_with_the_key(metadata, data):
    with pytest.raises(TypeError, match=re.escape("json.load(file)['data']")):
        dl.topology(io.StringIO(json.dumps({"metadata": metadata, "data": data})))


@pytest.mark.parametrize("form", ["file", "frame", "dict"])
def test_a_word_matters_only_between_sites_in_use(form):
    text = ",lima,virginia,ohio\nvirginia,timeout,1,12\nohio,90,12,1\nlima,down,down,down\n"

    def links(nodes):
        frame = pd.read_csv(io.StringIO(text), index_col=0)
        matrix = {"file": io.StringIO(text), "frame": frame, "dict": frame.to_dict("index")}[form]
        return dl.topology(matrix, nodes=nodes)

    assert links(["virginia", "ohio"]).columns["delay"] == pytest.approx([0.006, 0.006])
    with pytest.raises((TypeError, ValueError), match=r"(line 2|'virginia', 'lima').* not 'timeout'"):
        links(["virginia", "lima"])


@pytest.mark.parametrize("last_row", ["25,30,0", "timeout,30,0"])
def test_a_word_in_the_first_row_of_a_matrix_without_names_makes_no_header(last_row):
    text = f"0,11,timeout\n11,0,30\n{last_row}\n"
    assert dl.topology(io.StringIO(text), nodes=[0, 1]).columns["delay"] == pytest.approx([0.0055, 0.0055])


def test_several_values_in_a_cell_are_not_taken_for_a_wrapped_matrix():
    cell = {"p50": 3, "p99": 5}
    with pytest.raises(TypeError, match=re.escape("matrix['a', 'b'] must be one number")):
        dl.topology({"a": {"b": cell}, "b": {"a": cell}})


def test_an_empty_frame_is_refused():
    with pytest.raises(ValueError, match="must be square"):
        dl.topology(pd.DataFrame())
