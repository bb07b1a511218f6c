"""Users' text stays text: it is no formula in a CSV file or workbook, and no mathematics in a plot."""

import csv
import io
import random

import pytest

import distlab as dl
from distlab._base import spreadsheets
from distlab._readers.records import records
from distlab._readers.tables import TableReader
from distlab.cli import main
from distlab.cli.terminal import write_rows

PRICE = "$5 plan, 10% off, $4.50"
FORMULAS = ["=1+1", "+A1", "-A1", "@SUM(A1)", "\t=1", "'=1", "-1+1"]


def cells(text):
    return [cell for row in csv.reader(io.StringIO(text)) for cell in row]


def test_printed_csv_escapes_formulas_and_leaves_numbers(capsys):
    write_rows("csv", ["=head"], [[cell] for cell in (*FORMULAS, -1, -0.5, "-1", "+2.5e-3", "-", "'tis")])
    escaped = [f"'{text}" for text in ("=head", *FORMULAS)]
    assert cells(capsys.readouterr().out) == [*escaped, "-1", "-0.5", "-1", "+2.5e-3", "-", "'tis"]


def test_every_text_is_read_back():
    rng = random.Random(1)
    for _ in range(5000):
        text = "".join(rng.choices("'=+-@ \t1.ea", k=rng.randrange(6)))
        assert spreadsheets.unescaped(spreadsheets.escaped(text)) == text


def test_the_readers_of_tables_give_the_texts_back(capsys, tmp_path):
    names = ["=1+1", "-east", "@home", "'=1", "'tis"]
    write_rows("csv", ["name", "ms"], [[name, k + 1] for k, name in enumerate(names)])
    (path := tmp_path / "t.csv").write_text(capsys.readouterr().out)
    assert [row["name"] for row in records(path, 10)] == names
    assert list(read_cells(path, "-east")) == ["2"]


def read_cells(path, name):
    return TableReader(path.read_text(), "t.csv", "ms", None).select({"name": name}, ".").astype(str)


def test_a_frame_differs_from_pandas_only_in_its_formulas(tmp_path):
    import pandas

    columns = {"=a": ["=1", None, "x"], "b": pandas.Series([1, None, "@x"], dtype=object), "c": [-1.5, 0, 2]}
    frame = pandas.DataFrame(columns).set_axis(["=i", "j", "k"])
    spreadsheets.write_csv(frame, tmp_path / "t.csv")
    assert (tmp_path / "t.csv").read_text() == frame.to_csv().replace("=", "'=").replace("@", "'@")
    assert frame.iloc[0, 0] == "=1"


@pytest.fixture(scope="module")
def sweep():
    names = {"a*b + c": PRICE, "a + b + c": "_old", "a*b*c": "=1+1"}
    systems = [dl.quorums(text, label=name) for text, name in names.items()]
    return dl.sweep("quorum.system", nodes=3, quorums=systems, node_availability=[0.9, 0.99])


def test_exported_files_have_no_formulas(sweep, tmp_path):
    openpyxl = pytest.importorskip("openpyxl")
    saved = str(sweep.save(tmp_path / "s.npz"))
    for name in ("s.csv", "s.xlsx"):
        assert main(["export", saved, str(tmp_path / name)]) == 0
    assert {"=1+1", "'=1+1"} & set(cells((tmp_path / "s.csv").read_text())) == {"'=1+1"}
    sheet = openpyxl.load_workbook(tmp_path / "s.xlsx").active
    assert {cell.data_type for row in sheet.iter_rows() for cell in row if cell.value == "=1+1"} == {"s"}


def drawn(picture):
    """The texts of a plot that are not drawn as mathematics."""
    from matplotlib.text import Text

    picture.png()
    texts = [t for t in picture.figure.findobj(Text) if "$" not in t.get_text() or not t.get_parse_math()]
    return {" ".join(text.get_text().split()) for text in texts}


@pytest.mark.parametrize("x", ["quorums", "node_availability"])
def test_names_in_ticks_and_legends(sweep, x):
    assert {PRICE, "_old"} <= drawn(sweep.plot(x=x, y="read_availability"))


def test_names_in_a_page_of_variants(tmp_path):
    text = 'model = "queueing.station"\nreps = 2\n[parameters]\njobs = 300\n'
    text += f'[variants."{PRICE}"]\nservers = 2\n[variants._old]\nservers = 3\n'
    (tmp_path / "base.toml").write_text(text)
    assert main(["whatif", str(tmp_path / "base.toml"), "--html", str(tmp_path / "p.html")]) == 0
    assert {PRICE, "_old"} <= drawn(dl.whatif(tmp_path / "base.toml").plot())


def test_the_callers_own_mathematics_is_left_alone(sweep):
    from matplotlib.figure import Figure

    ax = Figure().add_subplot()
    own = ax.text(0, 0, r"$\lambda$")
    sweep.plot(x="node_availability", y="read_availability", ax=ax)
    ax.figure.savefig(io.BytesIO(), format="png")
    assert own.get_parse_math() and "_old" in [text.get_text() for text in ax.get_legend().get_texts()]
