"""Tables as spreadsheets and load generators save them: the numbers of a column, or an error with a line."""

import gzip
import io
import tracemalloc
from pathlib import Path

import pytest

import distlab as dl
from distlab._readers import frames
from distlab._readers.tables import numbers


def column(text: str, name: str | int = "ms", **options: object) -> list[float]:
    found, *_ = numbers(text, name, most=100_000, **options)  # type: ignore[arg-type]
    return found.tolist()


@pytest.mark.parametrize(
    "text",
    [
        "id,ms\n1,5.25\n2,1250.5\n",
        "id;ms\n1;5,25\n2;1250,5\n",
        "id;ms\n1;5,25\n2;1.250,5\n",
        "id;ms\n1;5,25\n2;1 250,5\n",
        "id;ms\n1;5,25\n2;1\u202f250,5\n",
        "id;ms\n1;5.25\n2;1'250.5\n",
        'id,ms\n1,5.25\n2,"1,250.5"\n',
        'id,ms\n1,"5,25"\n2,"1250,5"\n',
        "id\tms\n1\t5,25\n2\t1250,5\n",
        "id|ms\n1|5.25\n2|1250.5\n",
        "sep=;\nid;ms\n1;5,25\n2;1250,5\n",
        "Latencies, measured in May\n\nid,ms\n1,5.25\n2,1250.5\n",
        "Latencies;\nof the shop;\nid;ms\n1;5,25\n2;1250,5\n",
        "id,ms\n\n1,5.25\n,\n2,1250.5\n\n",
        "ID,MS\n1,5.25\n2,1250.5\n",
        "id,ms,\n1,5.25,\n2,1250.5\n",
        'ms,note\n5.25,"two\nlines"\n1250.5,\n',
    ],
)
def test_one_column_spelled_in_many_ways(text: str) -> None:
    assert column(text) == [5.25, 1250.5]


def test_a_column_by_its_number_needs_no_header() -> None:
    assert column("1;5,25\n2;7,5\n", 1) == [5.25, 7.5]
    assert column("Latencies\nid,ms\n1,5.25\n2,7.5\n", 1) == [5.25, 7.5]
    assert column("5.25\n7.5\n", 0) == [5.25, 7.5]


def test_a_row_of_totals_is_no_measurement() -> None:
    assert column("id,ms\n1,5.25\n2,7.5\nTotal,12.75\n,\n") == [5.25, 7.5]
    assert column("id;ms\n1;5,3\n2;7,5\nSumme;12,7\n") == [5.3, 7.5]
    assert column("path,ms\n/a,5\n/b,7\n/cart/total,6\n") == [5, 7, 6]
    assert column("ms\n1\n2\n3\n4\n5.5\n15.5\n") == [1, 2, 3, 4, 5.5]


def test_thousands_are_known_from_other_cells() -> None:
    assert column("id;ms\n1;5,25\n2;1.250\n") == [5.25, 1250]
    assert column('id,ms\n1,"1,250"\n2,5.25\n') == [1250, 5.25]
    assert column("id;ms\n1;1,250\n", decimal=",") == [1.25]
    assert column("id;ms\n1;1,250\n", decimal=".") == [1250]
    assert column("ms\n1.250\n1.125\n") == [1.25, 1.125]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("ms\n5,25\n1250,5\n", "line 2: the row has 2 cells, but the header in line 1 has 1.*decimal comma"),
        ("ms\n5.25\n1,250.5\n", "line 3: the row has 2 cells"),
        ("id,ms,x\n1,5,2\n2,5\n", "line 3: the row has 2 cells, but the header in line 1 has 3"),
        ("id;ms\n1;1,250\n", "line 2: '1,250' can be 1.25 or 1250: pass decimal="),
        ("id;ms\n1;850\n2;1.250\n", "line 3: '1.250' can be 1.25 or 1250: pass decimal="),
        (
            "id;ms\n1;5,25\n2;7.5\n",
            "line 3: '7.5' has the decimal sign '.', which contradicts the ',' of line 2",
        ),
        ("ms,x\n" + "12,ok\n" * 500 + '12,"5 inch\n' + "30,ok\n" * 500, "line 502: a quotation mark opens"),
        ('ms,x\n1,"a\n2,b\n3,"c\n4,d\n', "line 2: a quotation mark opens a cell and does not close it"),
        ("id,ms\n1,5 apples\n", "line 2: '5 apples' is not a finite number"),
        ("id,ms\n1,\n", "column ms is empty"),
        ("id,ms\n1,id\n", "line 2: 'id' is not a finite number"),
        ("a,b\n1,ms\n", "line 1: there is no column 'ms'.*columns: a, b"),
    ],
)
def test_tables_that_can_be_misread_are_errors(text: str, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        column(text)


K6 = """metric_name,timestamp,metric_value,check,status
http_reqs,1,1.000000,,200
http_req_duration,1,12.500000,,200
http_req_duration,1,80.000000,,500
vus,1,10.000000,,
"""


def test_rows_are_chosen_by_other_columns() -> None:
    chosen = {"metric_name": "http_req_duration"}
    assert column(K6, "metric_value", where=chosen) == [12.5, 80]
    assert column(K6, "metric_value", where=chosen | {"status": 200}) == [12.5]
    assert column(K6, "metric_value", where={"status": [200, 500]}) == [1, 12.5, 80]
    assert column("ms,success\n5,true\n7,false\n", where={"success": True}) == [5]
    with pytest.raises(ValueError, match="no row has .*'http_req'}: metric_name is .*'vus'"):
        column(K6, "metric_value", where={"metric_name": "http_req"})
    with pytest.raises(ValueError, match="where: there is no column 'metric'; did you mean 'metric_name'"):
        column(K6, "metric_value", where={"metric": "vus"})


@pytest.mark.may_warn("input: nothing was measured above")
def test_a_distribution_from_a_spreadsheet(tmp_path: Path) -> None:
    path = tmp_path / "a.csv"
    path.write_bytes(gzip.compress("Größe;Dienst_ms\r\n1;5,25\r\n2;\r\n3;7,5\r\n".encode("cp1252")))
    dist = dl.empirical.from_csv(path, "Dienst_ms", unit="ms", where={"Größe": [1, 2, 3]})
    assert dist.mean == pytest.approx(0.006375) and dist.source is not None
    assert "1 blank cell skipped" in dist.source.notes


def test_long_cells_and_long_files_take_little_memory() -> None:
    assert column(f'ms,reply\n5,"{"x" * 300_000}"\n7,\n') == [5, 7]
    data = b"id,ms\n" + b"123456,5.25\n" * 50_000
    tracemalloc.start()
    found, *_ = numbers(io.BytesIO(data), "ms", most=100_000)
    assert found.size == 50_000 and tracemalloc.get_traced_memory()[1] < 4e6
    tracemalloc.stop()


@pytest.mark.parametrize("keys", ["NA 007 7", "7 007 8", "7 +7 8", "7 7.0 8", "7 0 70", "true TRUE null"])
def test_pandas_changes_no_text(keys: str, monkeypatch: pytest.MonkeyPatch) -> None:
    cells = keys.split()
    monkeypatch.setattr(frames, "CHUNK_CELLS", 2)  # so that pandas meets numbers without the texts above them
    text = "key,size\n" + "".join(f"{cell},1\n" for cell in cells * 2)
    assert dl.table(text).columns["key"] == cells * 2
    assert dl.read_requests(text).columns["key"].tolist() == [0, 1, 2] * 2
    assert dl.read_requests("\n".join(cells * 2)).columns["key"].tolist() == [0, 1, 2] * 2


@pytest.mark.parametrize(
    ("row", "message"),
    [
        ("9", "the row has 1 cell"),
        ("a,1,2", "the row has 3 cells"),
        ("a,5\0", "'5.*x00' is not a finite number"),
        ("a,true", "'true' is not a finite number"),
        ("a,1e999", "'1e999' is not a finite number"),
    ],
)
def test_damage_is_named_by_its_line_in_any_block(
    row: str, message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(frames, "MEASURED_BYTES", 16)
    with pytest.raises(ValueError, match=f"line 62: {message}"):
        column("key,ms\n" + '"a,\n""b""",1\n\n' * 20 + f"{row}\na,1\n")


def test_a_log_may_end_within_a_quoted_cell() -> None:
    assert column('ms,agent\n5,"curl"\n7,"Mozi') == [5, 7]


def test_a_key_may_have_any_character_of_json() -> None:
    urls = [r"\ud800", r"\ud801", r"\u0000a", r"\u0000b", r"\ud800"]
    text = "".join(f'{{"request": "GET /{url} HTTP/1.1"}}\n' for url in urls)
    assert dl.read_requests(text).columns["key"].tolist() == [0, 1, 2, 3, 0]
