"""The checkers say what they read, refuse what is damaged, and explain with whole steps."""

import pytest

import distlab as dl
from distlab.cli import main

LOG = """INFO [2026-01-31 10:00:00,000] jepsen worker 0 - jepsen.util 0\t:invoke\t:write\t1
INFO [2026-01-31 10:00:00,001] jepsen worker 0 - jepsen.util 0\t:ok\t:write\t1
INFO [2026-01-31 10:00:00,002] jepsen nemesis - jepsen.util :nemesis\t:info\t:start\tnil
INFO [2026-01-31 10:00:00,003] jepsen worker 0 - jepsen.util 0\t:invoke\t:read\tnil
INFO [2026-01-31 10:00:00,004] jepsen worker 0 - jepsen.util 0\t:ok\t:read\t1
 :last-op {:process 0 :type :ok :f :read :value 1} {:type :ok :f :read} :ok-count 2
"""
CHECKS = [[], ["--session"], ["--isolation", "serializable"]]


def edn(*events):
    return "".join(f"{{:process {p} :type :{kind} :f :{f} :value {value}}}\n" for p, kind, f, value in events)


def check(tmp_path, capsys, text, words=()):
    (tmp_path / "h.txt").write_text(text)
    return main(["check", str(tmp_path / "h.txt"), *words]), *capsys.readouterr()


@pytest.mark.parametrize("words", CHECKS)
def test_it_says_what_it_read(tmp_path, capsys, words):
    code, out, err = check(tmp_path, capsys, LOG + "1 :invoke :read nil\n", words)
    assert (code, err) == (0, "") and out.endswith(
        "h.txt as a log of Jepsen: 3 operations (2 read, 1 write) of 2 processes, without times; 1 event of "
        "the nemesis; the file ends before the reply to 1 call, first in line 7.\n"
    )


@pytest.mark.parametrize("words", CHECKS)
@pytest.mark.parametrize(
    "line", ["w1 :ok :read 7", "INFO jepsen.util 1\t:ok", "1 :ok read 7", "1 :OK :read 7", "1 invoke read"]
)
def test_a_damaged_line_of_a_log_is_named_and_prevents_a_verdict(tmp_path, capsys, line, words):
    for log in (LOG, LOG.replace(":read\t1", ":read\t2")):
        code, out, err = check(tmp_path, capsys, log + line, words)
        assert (code, out) == (2, "") and "h.txt: line 7: " in err


@pytest.mark.parametrize("words", CHECKS)
def test_another_function_is_refused_with_its_line(tmp_path, capsys, words):
    text = edn(*((0, kind, f, 1) for f in ("write", "scan") for kind in ("invoke", "ok")))
    code, _, err = check(tmp_path, capsys, text, words)
    assert code == 2 and "h.txt: line 3: " in err and "scan" in err


@pytest.mark.parametrize("words", CHECKS)
def test_a_file_without_a_successful_operation_is_undecided(tmp_path, capsys, words):
    text = edn((0, "invoke", "read", "nil"), (0, "info", "read", "nil"))
    assert check(tmp_path, capsys, text, words)[0] == 3


@pytest.mark.parametrize(("read", "expected"), [("[1]", 3), ("[]", 0)])
def test_a_pass_that_needs_the_steps_of_an_unended_transaction_is_undecided(tmp_path, capsys, read, expected):
    text = edn((0, "invoke", "txn", "[]"), (1, "invoke", "txn", "[]"), (1, "ok", "txn", f"[[:r 1 {read}]]"))
    assert check(tmp_path, capsys, text, ["--isolation", "serializable"])[0] == expected


def test_a_session_is_explained_by_the_steps_at_fault():
    reads = [("r", key, None) for key in range(250, 258)]
    history = dl.History.from_transactions(
        {"process": 0, "value": steps} for steps in ([("r", 253, None), ("append", 255, 8)], reads)
    )
    broken = dl.check_session(history)["read_your_writes"]
    assert broken.text == "Process 0 wrote 8 (key 255) and then read nil (key 255), which is older."
    assert str(broken.witness[1]) == "process 0 txn [[r 250 nil] [r 251 nil] [r 252 nil] …]: ok"


def test_a_cas_is_explained_by_the_value_that_it_read():
    ops = [("write", 1), ("write", 2), ("cas", [1, 3])]
    events = [(0, kind, f, value) for f, value in ops for kind in ("invoke", "ok")]
    assert "wrote 2 and then read 1," in dl.check_session(events)["read_your_writes"].text


def test_long_values_and_cycles_are_cut_between_their_parts():
    values = [10**18 + k for k in range(8)]
    verdict = dl.check_isolation([[("r", "é" * 80, values)]])
    assert f"[... {' '.join(map(str, values[-4:]))}] from key" in verdict.witness.text
    assert 'é..."' in verdict.witness.text
    ring = [[("r", k, None), ("w", (k + 1) % 300, 1)] for k in range(300)]
    assert dl.check_isolation(ring).witness.text.endswith(". ...")


def test_json_may_have_comments_and_a_fence():
    history = dl.generate_history("register", ops=10, seed=1)
    assert dl.History.from_jsonl(f"# a test\n```json\n{history.to_jsonl()}// the end\n```\n") == history
    with pytest.raises(ValueError, match="line 3"):
        dl.History.from_jsonl('// a test\n\n{"process": 0}')


@pytest.mark.parametrize("text", [
    '{"process": 1, "type": "invoke", "f": "read"}\n{"process": 1, "type": "ok", "f": "read", "output": 7}\n',
    "{:process 1 :type :invoke :f :read}\n{:process 1 :type :ok :f :read :result 7}\n",
    "1 :invoke :read nil\n1 :done :read 7\n0 :invoke :write 1\n0 :ok :write 1\n",
    "1 :invoke :read nil\n1 ok read 7\n0 :invoke :write 1\n0 :ok :write 1\n",
])  # fmt: skip
def test_a_reply_that_was_not_understood_lets_no_check_pass(text, tmp_path):
    (path := tmp_path / "history").write_text(text)
    with pytest.raises(ValueError, match="line 2: (the reply to read has no value|type is)"):
        dl.check_linearizable(path, "register")


@pytest.mark.parametrize("tag", ["", "#jepsen.history.Op"])
def test_events_in_edn_among_the_lines_of_a_log_are_not_skipped(tmp_path, tag: str) -> None:
    log = tmp_path / "jepsen.log"
    lines = "INFO jepsen.util 0 :invoke :write 1\nINFO jepsen.util 0 :ok :write 1\n"
    quoted = "{:valid? false, :op {:process 1, :type :ok}}\n {:process 1, :type :ok, :f :read}\n"
    log.write_text(lines + quoted)
    assert len(dl.read_history(log)) == 1
    log.write_text(lines + tag + "{:f :read, :value nil, :process 1, :type :invoke}\n")
    with pytest.raises(ValueError, match="line 3: this is an event in EDN"):
        dl.read_history(log)
