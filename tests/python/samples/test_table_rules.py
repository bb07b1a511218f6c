"""What people add to a table means the same to every reader, and an ambiguous row is refused."""

import contextlib
import pickle
import re
import warnings

import pytest

import distlab as dl
from distlab._readers import data_rows, tables
from distlab._studies.fit import reading
from distlab._studies.space.space import Space
from distlab.cli import main

SPACE = Space("queueing.station", {"service": ("1ms", "50ms")}, {})
HEADER, UNITS = "clients,key,throughput,p99", ",,req/s,ms"
ROWS = ["1,a,100,10", "2,b,190,12", "4,a,340,15", "8,c,560,20", "16,a,760,33", "32,b,800,60"]


def fit(path):
    found, _ = reading.read(SPACE, path, unit="ms")
    warnings.warn(" ".join(found.notes), stacklevel=1)
    return found.value[found.column == "latency_p99"]


def from_csv(path):
    found = dl.empirical.from_csv(path, "p99", unit="ms")
    warnings.warn(" ".join(found.source.notes), stacklevel=1)
    return found.samples


def fit_scalability(path):
    found = dl.fit_scalability(path)
    warnings.warn(found.source, stacklevel=1)
    return found.throughput


NAMING = ("fit", "from_csv", "fit_scalability")  # their results name the lines that were left out
READERS = {  # each gives one value for each row
    "fit": fit,
    "from_csv": from_csv,
    "fit_scalability": fit_scalability,
    "table": lambda path: dl.table(path).columns["clients"],
    "arrivals": lambda path: dl.arrivals(path, "p99", unit="ms")["arrival_times"].columns["time"],
    "requests": lambda path: dl.read_requests(path, time="p99", unit="ms").columns["time"],
}
ADDITIONS = {  # the rows below the header, and the lines that are left out
    "total": ([*ROWS, "Total,,2750,150"], "line 8"),
    "average": ([*ROWS, "Average,,458.3,25"], "line 8"),
    "average in German": ([*ROWS, "Mittelwert,,458.3,25"], "line 8"),
    "average in French": ([*ROWS, ",Moyenne,458.3,25"], "line 8"),
    "total among texts": ([*ROWS, "63,Grand Total:,2750,150"], "line 8"),
    "average among texts": ([*ROWS, ",Average,458.3,25"], "line 8"),
    "margin of sums": ([*ROWS, "All,,2750,150"], "line 8"),
    "margin of means": ([*ROWS, "All,,458.333333,25.0"], "line 8"),
    "margin among texts": ([*ROWS, "63,All,2750,25"], "line 8"),
    "total of all": ([*ROWS, "Total,All,2750,150"], "line 8"),
    "short total": ([*ROWS, "Summe,2750"], "line 8"),
    "total on top": (["Total,,2750,150", *ROWS], "line 2"),
    "subtotal": ([*ROWS[:2], "Subtotal,,290,22", *ROWS[2:]], "line 4"),
    "statistics": ([*ROWS, ",Mean,458.3,25", ",Max,800,60"], r"lines 8\D+9"),
    "header again": ([*ROWS[:3], HEADER, *ROWS[3:]], "line 5"),
    "two files": ([UNITS, *ROWS[:3], ",Total,630,37", "\ufeff" + HEADER, UNITS, *ROWS[3:]], "line 6"),
    "remark": ([*ROWS, "made with our script"], "line 8"),
    "remark of a spreadsheet": ([*ROWS, "made with our script,,,"], "line 8"),
    "fence": ([*ROWS, "```"], "line 8"),
    "units": ([UNITS, *ROWS], ""),
    "units in brackets": (["[-],,[1/s],[ms]", *ROWS], ""),
    "rule": (["---,---,---,---", *ROWS], ""),
}


@pytest.fixture
def read(tmp_path):
    def result_and_warnings(reader, rows, header=HEADER, separator=","):
        path = tmp_path / "t.csv"
        path.write_text("\n".join([header, *rows, ""]).replace(",", separator), encoding="utf-8")
        with warnings.catch_warnings(record=True) as seen:
            warnings.simplefilter("always")
            found = reader(path)
        return list(found), " ".join(str(one.message) for one in seen)

    return result_and_warnings


@pytest.mark.parametrize("reader", READERS)
@pytest.mark.parametrize("addition", ADDITIONS)
def test_an_addition_changes_nothing_and_is_named(read, reader, addition):
    rows, lines = ADDITIONS[addition]
    clean, _ = read(READERS[reader], ROWS)
    for separator in ",;":
        found, said = read(READERS[reader], rows, separator=separator)
        assert found == clean and len(found) == len(ROWS)
        if reader in NAMING or addition.startswith(("remark", "fence")):
            assert re.search(lines, said)
        else:
            assert not said


@pytest.mark.parametrize("reader", READERS)
@pytest.mark.parametrize(
    "keys",
    [
        "a,b,c,d,e,max",
        "a,total,b,c,d,e",
        "a,total,b,total,c,total",
        "mean,mean,mean,mean,mean,mean",
        "a,b,c,d,e,/cart/total",
        "a,b,c,d,e,above average",
        "a,b,All,d,e,f",
        "a,b,c,d,All,All",
        "a,b,c,d,e,all",
    ],
)
def test_data_that_resemble_a_summary_are_kept(read, reader, keys):
    rows = [re.sub("[abc]", key, row) for key, row in zip(keys.split(","), ROWS, strict=True)]
    found, said = read(READERS[reader], rows)
    assert found == read(READERS[reader], ROWS)[0] and "summary" not in said


def test_a_row_of_units_takes_precedence_in_a_fit(read):
    found, said = read(READERS["fit"], [",,,us", *ROWS])
    assert [1000 * value for value in found] == pytest.approx(read(READERS["fit"], ROWS)[0])
    assert "the argument unit" in said


@pytest.mark.parametrize("reader", ["from_csv", "arrivals", "requests"])
def test_a_row_of_units_must_agree_with_the_argument(read, reader):
    with pytest.raises(ValueError, match="the table says µs, which cannot be read as ms"):
        read(READERS[reader], [",,,us", *ROWS])
    assert read(READERS[reader], [",,,ms", *ROWS])[0] == read(READERS[reader], ROWS)[0]


@pytest.mark.parametrize("reader", READERS)
def test_a_last_row_of_all_is_refused_if_only_some_numbers_agree(read, reader):
    assert len(read(READERS[reader], [*ROWS, "64,All,810,70"])[0]) == len(ROWS) + 1
    with pytest.raises(ValueError, match="line 8: 'All' can be a summary or data"):
        read(READERS[reader], [*ROWS, "64,All,2750,70"])


@pytest.mark.parametrize("reader", ["from_csv", "arrivals", "requests"])
def test_cells_with_and_without_units_need_a_row_of_units(read, reader):
    with pytest.raises(ValueError, match="line 8: the cell has the unit s, but others"):
        read(READERS[reader], [*ROWS, "64,a,800,1s"])
    found, _ = read(READERS[reader], [UNITS, *ROWS, "64,a,800,1s"])
    assert found == pytest.approx(read(READERS[reader], [*ROWS, "64,a,800,1000"])[0])


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    "source",
    [
        "time\n0\n500ms\n1s\n",
        "key,ts\na,0µs\nb,500 ms\nc,1 s\n",
        "0 ms\n500 ms\n1000 ms\n",
        ["0s", "500ms", "1s"],
        {"time": ["0s", "500ms", "1s"]},
    ],
)
def test_times_of_arrivals_may_have_units(source):
    assert dl.arrivals(source)["arrival_times"].columns["time"].tolist() == [0, 0.5, 1]


@pytest.mark.parametrize("reader", ["fit", "from_csv", "fit_scalability", "arrivals", "requests"])
def test_cells_may_have_units(read, reader):
    rows = [re.sub(r"(\d+),(\d+)$", r"\1 req/s,\2ms", row) for row in ROWS]
    rows[-1] = "32,b,48000/min,0.06 s"
    assert read(READERS[reader], rows)[0] == pytest.approx(read(READERS[reader], ROWS)[0])


@pytest.mark.parametrize(
    ("rows", "error"),
    [
        ([*ROWS, "64,a,800,1s"], "line 8: the cell has the unit s, but others"),
        (["1,a,100,5ms", "2,a,190,5KiB"], "line 3: the unit KiB does not fit"),
        ([UNITS, *ROWS, "64,a,800,5%"], "line 9: the unit % does not fit"),
        (["1,a,100,5KiB"], "cannot be read as ms"),
    ],
)
def test_units_of_cells_that_do_not_fit_are_refused(read, rows, error):
    with pytest.raises(ValueError, match=error):
        read(READERS["from_csv"], rows)


@pytest.mark.parametrize("reader", READERS)
def test_units_that_change_are_refused(read, reader):
    with pytest.raises(ValueError, match="line 7: the units differ"):
        read(READERS[reader], [UNITS, *ROWS[:3], HEADER, ",,req/s,s", *ROWS[3:]])


def test_a_title_may_repeat_its_unit_but_not_contradict_it(read):
    assert read(fit, [UNITS, *ROWS], HEADER + " (ms)")[0] == read(fit, ROWS)[0]
    with pytest.raises(ValueError, match="line 2: the unit ms contradicts the title 'p99_us'"):
        read(fit, [UNITS, *ROWS], HEADER + "_us")


def test_units_of_all_kinds(read):
    table = dl.table("name;timeout;rate;size;share\n;ms;req/min;KiB;%\na;1,5;120;2;50\nb;2s;;1;1\n")
    assert [cells[0] for cells in table.columns.values()] == ["a", "1.5ms", "2/s", "2048B", "0.5"]
    assert table.columns["timeout"][1] == "2s"
    assert list(dl.read_requests("key,size\n,KiB\na,1.5\na,2\n").columns["size"]) == [1536, 2048]
    assert dl.arrivals("time\nms\n0\n100\n200\n")["arrival_rate"] == pytest.approx(10)
    assert "throughput in req/s" in read(lambda p: [dl.fit_scalability(p).source], [UNITS, *ROWS])[0][0]
    for reader in ("from_csv", "arrivals", "requests"):
        with pytest.raises(ValueError, match="MB, .* cannot be"):
            read(READERS[reader], [",,,MB", *ROWS])


def test_the_command_line_takes_the_unit_from_the_file(tmp_path, capsys):
    (path := tmp_path / "t.csv").write_text("\n".join([HEADER, UNITS, *ROWS]))
    assert main(["run", "queueing.station", "jobs=50", f"service=@{path}:p99"]) == 0
    assert "numbers read as ms" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("rows", "is_unsure"),
    [
        ("web,db|total,4 db,,4 total,,8", False),
        ("web,db,2 db,,4 max,,4", False),
        ("s,d, d,, h,,4", False),
        ("web,,4 db,,4 total,web,8", True),
        ("web,db,4 db,,4 total,,3", True),
        ("web,db,4 db,,4 mean,,4", True),
        ("web,db,4 db,,4 total,,", True),
        ("1,,4 2,,4 total,,3", True),
    ],
)
def test_a_service_may_have_any_name(read, rows, is_unsure):
    with pytest.raises(ValueError, match="can be a summary") if is_unsure else contextlib.nullcontext():
        names, said = read(lambda path: dl.table(path).columns["name"], rows.split(), "name,calls,workers")
        assert names == [row.partition(",")[0] for row in rows.split()] and not said


def test_a_label_that_is_asked_for_is_data():
    found = tables.numbers("phase,ms\ndns,1\ntls,2\ntotal,3\n", "ms", where={"phase": "total"}, most=9)
    assert found.values.tolist() == [3]


def test_a_table_in_memory_is_fitted_by_the_same_rules(read):
    rows = [dict(zip(HEADER.split(","), r.split(","), strict=True)) for r in (UNITS, *ROWS, "Total,,1,1")]
    found, said = read(lambda _: fit(rows), [])
    assert found == read(fit, ROWS)[0] and "row 7 (a total" in said


@pytest.mark.parametrize("count", range(data_rows.BLOCK_ROWS - 2, data_rows.BLOCK_ROWS + 2))
def test_the_ends_of_blocks_do_not_matter(count):
    for end, more in (("Total,9\nMax,1\n", 0), ("total,9\na,1\ntotal,9\n", 3)):
        assert tables.numbers("key,ms\n" + "a,1\n" * count + end, "ms", most=999).values.size == count + more


def test_a_pickled_log_finds_its_class():
    assert pickle.loads(b"cdistlab._samples.logs\nLogTable\n.") is type(dl.read_requests(["a", "a"]))


@pytest.mark.parametrize("reader", READERS)
def test_a_row_can_be_turned_into_a_comment(read, reader):
    found, said = read(READERS[reader], [*ROWS[:3], "# 5,a,400,17", *ROWS[3:]])
    assert found == read(READERS[reader], ROWS)[0]
    assert ("line 5" in said) == (reader in NAMING)


def with_first_column(title, cells):
    """(rows, header) of the table with one more column."""
    return [f"{cell},{row}" for cell, row in zip(cells.split(","), ROWS, strict=True)], f"{title},{HEADER}"


@pytest.mark.parametrize("reader", READERS)
@pytest.mark.parametrize(
    "cells",
    [
        "a,b,c,d,e,average load",
        "a,b,c,d,e,Order Total",
        "a,b,c,d,sum,avg",
        "1,2,3,4,5,max",
        "min,2,Max,4,5,6",
    ],
)
def test_a_name_or_setting_is_data_if_its_numbers_summarise_nothing(read, reader, cells):
    assert read(READERS[reader], *with_first_column("case", cells))[0] == read(READERS[reader], ROWS)[0]


@pytest.mark.parametrize("reader", READERS)
def test_extremes_are_left_out(read, reader):
    assert read(READERS[reader], [*ROWS, "min,,100,10", "Max,,800,60"])[0] == read(READERS[reader], ROWS)[0]


@pytest.mark.parametrize("reader", READERS)
@pytest.mark.parametrize("row", ["7,Subtotal,630,37", "7,Total,630,37", "7,total,630,37", ",Mean,210,12.3"])
def test_a_summary_in_the_middle_is_left_out(read, reader, row):
    assert read(READERS[reader], [*ROWS[:3], row, *ROWS[3:]])[0] == read(READERS[reader], ROWS)[0]


@pytest.mark.parametrize("reader", READERS)
def test_each_group_may_have_a_total_that_must_add_up(read, reader):
    rows = [*ROWS[:2], "3,Total,290,22", *ROWS[2:4], "12,Total,900,35", *ROWS[4:]]
    assert read(READERS[reader], rows)[0] == read(READERS[reader], ROWS)[0]
    with pytest.raises(ValueError, match="line 4: 'Total' can be a summary or data; remove the row"):
        read(READERS[reader], [*ROWS[:2], "3,Total,5,13", *ROWS[2:]])


def test_a_total_needs_no_label():
    def count(*values):
        return tables.numbers("ms\n" + "".join(f"{value}\n" for value in values), "ms", most=9).values.size

    assert count(12.5, 30, 7, 41, 9, 99.5) == count(120, 30, 7, 41, 9, 207) == 5
    assert count(1, 1, 2, 4, 8, 16) == 6


def test_a_row_that_begins_with_a_hash_needs_quotes():
    with pytest.raises(ValueError, match="line 3 can be a comment or a row"):
        dl.table("name,workers\nweb,1\n#db,2\n")
    assert list(dl.table('name,workers\nweb,1\n"#db",2\n').columns["name"]) == ["web", "#db"]


@pytest.mark.parametrize("reader", ["fit", "from_csv", "fit_scalability", "table"])
def test_points_that_may_separate_thousands_are_refused(read, reader):
    rows = [f"{k},a,{k}.040,{k}.040" for k in range(1, 7)]
    with pytest.raises(ValueError, match="'1.040' can be 1.04 or 1040"):
        read(READERS[reader], rows, separator=";")
    assert "1040" not in read(READERS[reader], rows)[1]


@pytest.mark.parametrize("last", ["46030", "46400.25"])
def test_whole_days_and_long_periods_of_a_spreadsheet_need_a_unit(last):
    with pytest.raises(ValueError, match="dates of a spreadsheet"):
        dl.read_requests(f"time,key\n46023,a\n{last},a\n")


def test_rows_that_all_begin_with_a_hash_are_data():
    assert tables.numbers("run,ms\n# 1,5\n# 2,6\n", "ms", most=9).values.tolist() == [5, 6]


@pytest.mark.filterwarnings("ignore:.*nothing was measured")
@pytest.mark.parametrize("title", ["latency_us", "latency (s)", "size_bytes"])
def test_from_csv_refuses_another_unit_in_the_title(tmp_path, title):
    (tmp_path / "a.csv").write_text(f"key,{title}\na,1\nb,2\n")
    for column in (title, 1):
        with pytest.raises(ValueError, match=re.escape(f"given as ms, but the title '{title}' says")):
            dl.empirical.from_csv(tmp_path / "a.csv", column, unit="ms")


@pytest.mark.filterwarnings("ignore:.*nothing was measured")
@pytest.mark.filterwarnings("error:.*the title")
@pytest.mark.parametrize(
    ("title", "unit"), [("t_millis", "ms"), ("t (µs)", "us"), ("t_min", "ms"), ("t_ms", None)]
)
def test_from_csv_is_silent_unless_two_units_differ(tmp_path, title, unit):
    (tmp_path / "a.csv").write_text(f"key,{title}\na,1\nb,2\n", encoding="utf-8")
    assert dl.empirical.from_csv(tmp_path / "a.csv", title, unit=unit).samples.size == 2


def test_a_column_of_durations_is_no_candidate_for_the_nodes(read):
    rows = ["30s," + re.sub("[abc],", "", row).rpartition(",")[0] for row in ROWS]
    found, _ = read(READERS["fit_scalability"], rows, "time,a,b")
    assert found == read(READERS["fit_scalability"], ROWS)[0]
