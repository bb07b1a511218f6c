"""Where a page repeats Python, both give the same. The scripts run in node, without a browser.

test_page_columns.py does this for the columns and axes of topology.js.
"""

import html
import json
import re
import shutil
import subprocess

import pytest

import distlab as dl
from distlab import _core
from distlab._base import words
from distlab._histories import cycle, timeline
from distlab._inputs import file_table
from distlab._live import catalogue, listing, parts

pytestmark = pytest.mark.skipif(shutil.which("node") is None, reason="node is not installed")
needs_core = pytest.mark.page_core
CORE = """
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
await start(gunzipSync(readFileSync(PATH)));
const checked = (request) => {
  write(new TextEncoder().encode(request));
  return answers.check().verdict;
};
"""
PLAN = "kind=crash, node=0, at=0.4s, lasts=0.1s; kind=pause, node=1, at=0.6s, lasts=0.1s"


def on_page(scripts, function, cases, before=""):
    """What a function in the scope of these scripts returns for each case."""
    code = "".join((parts.HERE / f"{name}.js").read_text(encoding="utf-8") for name in scripts)
    code = f"let onmessage; {code}{before}\nconsole.log(JSON.stringify({json.dumps(cases)}.map({function})));"
    done = subprocess.run(
        ["node", "--input-type=module"], input=code, capture_output=True, encoding="utf-8", check=False
    )
    assert done.returncode == 0, done.stderr[-2000:]
    return json.loads(done.stdout)


def on_check_page(function, cases, path):
    """The same for a function of the core's answer and the options. A case is (history, options)."""
    requests = []
    for history, options in cases:
        history.to_edn(path)
        head = "".join(f"{name} {value}\n" for name, value in options.items())
        requests.append([f"{head}\n{path.read_text(encoding='utf-8')}", options])
    asking = f"([request, options]) => ({function})(checked(request), options)"
    core = CORE.replace("PATH", json.dumps(str(parts.CORE)))
    return on_page(["numbers", "worker", "check", "isolation"], asking, requests, core)


@pytest.mark.filterwarnings("ignore")
def test_the_trace_of_every_model_becomes_the_same_diagram():
    names = [name for name in dl.models().names if _core.trace_schema(name) and not name.startswith("lab.")]
    traces = [dl.run(name, trace=True).trace for name in names]
    traces.append(
        dl.run("consensus.raft", duration=1, loss=0.1, duplicate=0.1, faults=PLAN, trace=True).trace
    )
    traces = [dl.Trace(one.array[:2000], one.schema, model=one.model) for one in traces if len(one)]
    draw = """([hex, schema]) => {
      const { buffer } = Uint8Array.from(Buffer.from(hex, "hex"));
      return diagramOf(recordsOf(buffer, buffer.byteLength / 64, schema), schema, "");
    }"""
    found = on_page(["trace"], draw, [(one.array.tobytes().hex(), one.schema) for one in traces])
    different = []
    for trace, drawn in zip(traces, found, strict=True):
        wanted = json.loads(json.dumps(trace.diagram().data())) | {"caption": ""}
        different += [(trace.model, name) for name in wanted | drawn if drawn[name] != wanted[name]]
    assert len(traces) > 10 and not different


def test_a_cell_of_a_topology_has_the_same_number():
    units = {
        "s": ["", "e-3", " s", "e3ns", "us", "µs", "ms", "min", "h", "d"],
        "1/s": ["/s", "k/s", "/ms", "/min", "/h", "/d"],
        "byte": ["B", "kB", "MB", "GB", "TB", "KiB", "MiB", "GiB"],
        "": ["%"],
    }
    cells = [f"1.5{suffix}" for suffixes in units.values() for suffix in suffixes]
    wanted = [_core.quantity(f"1.5{suffix}", unit) for unit in units for suffix in units[unit]]
    assert on_page(["topology"], "numberOfCell", cells) == pytest.approx(wanted, rel=1e-12, abs=0)


def searched(function, cases, entries=()):
    begin = f"const search = new ModelSearch({json.dumps(entries)}, {json.dumps(listing.vocabulary())});"
    return on_page(["search"], function, cases, begin)


def test_words_have_the_same_stems():
    texts = [field.doc for model in dl.models() for field in model.fields]
    texts += [*words.WHOLE, "Neighbors analyzed grey centers", "tied ties timers"]
    assert searched("(text) => search.stems(text)", texts) == [list(words.stems(text)) for text in texts]


def test_a_model_is_found_by_any_form_of_a_word_and_while_it_is_typed():
    entries = catalogue.entries(
        [dl.models()["links.gossip_membership"], dl.models()["services.load_balancer"]]
    )
    queries = ["gossiped", "balanced", *("balancer"[:length] for length in range(3, 9))]
    first = searched("(query) => search.find(query)[0]?.name", queries, entries)
    assert first == ["links.gossip_membership"] + ["services.load_balancer"] * 7


@needs_core
def test_a_history_has_the_same_verdict_and_bars(tmp_path):
    cases = [
        (
            dl.generate_history(spec, ops=24, clients=3, seed=2, bug_rate=bugs),
            {"spec": spec, "criterion": asked},
        )
        for spec in ("register", "cas_register", "set", "queue")
        for bugs in (0, 0.3)
        for asked in ("linearizability", "sequential")
    ]
    draw = """(answer, options) => {
      const picture = timeline(answer, 800, options.criterion);
      const texts = answer.shown.map((op) => [op.index, [describe(op), labelOfOperation(op)]]);
      return [verdictWords(answer, options)[0], answer.witness, texts, picture];
    }"""
    found = on_check_page(draw, cases, tmp_path / "history.edn")
    for (history, options), (heading, witness, texts, picture) in zip(cases, found, strict=True):
        check = dl.check_sequential if options["criterion"] == "sequential" else dl.check_linearizable
        verdict = check(history, options["spec"])
        bars, lanes, _ = timeline.bars(verdict)
        assert heading.lower() == verdict.words
        for bar in bars:
            assert dict(texts)[bar.op.index] == [str(bar.op), timeline.label(bar.op)]
        assert picture.count("<path") == sum(bar.point is not None for bar in bars), options
        if verdict.valid:
            assert re.findall(r'<text x="2" [^>]*>([^<]*)', picture) == lanes
        else:
            assert witness == [op.index for op in verdict.witness]


@needs_core
def test_transactions_have_the_same_verdict_anomalies_and_cycle(tmp_path):
    schedules = [
        [[("w", 1, 1)], [("r", 1, 1)]],
        [[("r", "x", None), ("w", "y", 1)], [("r", "y", None), ("w", "x", 1)]],
        [[("r", 1, None), ("w", 1, 1)], [("r", 1, None), ("w", 1, 2)]],
        [[("w", 1, 1), ("w", 1, 2)], [("r", 1, 1)]],
        [[("append", 1, 1), ("r", 2, [1])], [("append", 2, 1), ("r", 1, [1])]],
    ]
    cases = [
        (dl.History.from_transactions(schedule), {"level": level})
        for schedule in schedules
        for level in ("read_committed", "snapshot_isolation", "serializable")
    ]
    pages = on_check_page("isolationHtml", cases, tmp_path / "history.edn")
    for (history, options), page in zip(cases, map(html.unescape, pages), strict=True):
        verdict = dl.check_isolation(history, **options)
        assert f">{verdict.words.capitalize()}</h2>" in page
        assert f"kept: {', '.join(verdict.strongest).replace('_', ' ') or 'none'}." in page
        listed = re.findall(r"<summary>(.*?) \((\d+)\)", page)
        assert sorted(listed) == sorted((one.name, str(one.count)) for one in verdict.anomalies.values())
        drawn, edges = page.partition("<h3>")[0], verdict.witness.cycle if verdict.witness else []
        witness = dl.check_isolation(dl.History.from_edn(history.to_edn()), **options).witness
        rows = cycle.picture_rows(witness) if witness else []
        assert re.findall(r'monospace">(.*?):', drawn) == [row.text.partition(":")[0] for row in rows]
        assert re.findall(r"<li>(.*?)</li>", drawn) == [edge.text for edge in edges]
        assert re.findall(r'width="2"/><text [^>]*>([^<]*)', drawn) == [edge.label for edge in edges]


@needs_core
@pytest.mark.tier(1)
def test_the_same_texts_are_read_or_refused(tmp_path):
    replies = ["0 :ok :read 1", "0 :ok", "x :ok :read 1", "0 :OK :read 1", "0 :done :read 1", "0 ok read 1"]
    replies += ["1 invoke read", "{:type :ok :f :read}", "3 :nodes :up"]
    texts = [f"{start}0 :invoke :read nil\n{reply}\n" for reply in replies for start in ("", "[main] ")]
    call = {"process": 0, "type": "invoke", "f": "read"}
    for key in ("value", "result", "other"):
        texts.append(f"{json.dumps(call)}\n{json.dumps(call | {'type': 'ok', key: 1})}\n")
        texts.append(f"{{:process 0 :type :invoke :f :read}}\n{{:process 0 :type :ok :f :read :{key} 1}}\n")
    write = json.dumps(call | {"f": "write", "value": "a // b\u2028# c"}, ensure_ascii=False)
    edn = "{:process 0 :type :invoke :f :read}"
    histories = [write, f"[\n// first\n{write}]", edn, f"#jepsen.history.Op{edn}", "0 :invoke :read nil"]
    frames = ["%s", "```json\n%s\n```", "# a\n\t// b\n\n%s\n # c\n", "```\r\n%s\r\n```\r\n"]
    texts += [frame % history for history in histories for frame in frames]

    def read(text):
        (path := tmp_path / "h").write_bytes(text.encode())
        try:
            return len(dl.read_history(path))
        except ValueError as error:
            return str(error).removeprefix(f"{path}: ")

    attempt = "(text) => { try { return checked(`\\n${text}`).operations; } catch (e) { return e.message; } }"
    wanted = list(map(read, texts))
    assert on_page(["worker"], attempt, texts, CORE.replace("PATH", json.dumps(str(parts.CORE)))) == wanted
    assert wanted[-20:-12] == [1] * 8 and wanted[2].startswith("line 2: ")


@pytest.mark.tier(1)
def test_a_typed_number_is_read_as_in_a_spreadsheet_or_refused():
    read = {"5": 5, " +.5 ": 0.5, "5.": 5, "1e3": 1000, "1.000": 1, "1,5": 1.5, "0,125": 0.125, "-2,50": -2.5}
    rate = dl.queueing.station.field("arrival_rate")
    assert {text: float(file_table._normalise_cell(rate, text)) for text in read} == read
    read |= {"\u22123": -3, "1 500": 1500, "12\u202f340.5": 12340.5, "1,000,000": 1e6, "1,500.5": 1500.5}
    unclear = {"1,000": "1000 or 1.", "1,500": "1500 or 1.5.", "1234,567": "1234567 or 1234.567."}
    wrong = ["", " ", "1 5", "0x10", "1_000", "1,2,3", "1.000,5", "5 ms", "Infinity", "1e999", "-", "1,"]
    attempt = "(text) => { try { return readNumber(text, 'Box'); } catch ({ message }) { return message; } }"
    texts = [*read, *unclear, *wrong]
    found = dict(zip(texts, on_page(["numbers"], attempt, texts), strict=True))
    assert {text: found[text] for text in read} == read
    assert all(f"could mean {words}" in found[text] for text, words in unclear.items())
    assert all(found[text].startswith("Box: expected a number, got") for text in wrong)
    whole = attempt.replace("readNumber(text, 'Box')", "readWhole(text, 'Runs', 1)")
    first, *refused = on_page(["numbers"], whole, ["1 000", "0", "-1", "2.5", "1e30", "1,000", ""])
    assert first == 1000 and all(message.startswith("Runs: ") for message in refused)
