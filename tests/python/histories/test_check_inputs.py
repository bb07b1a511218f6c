"""What people bring to a check: logs, folders, frames, pairs of keys and values, clocks that step back; and
the options that a verdict depends on."""

import gzip
import random

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._histories import why
from distlab.cli import main

LOG = """\
INFO [2026-02-03 10:00:00,000] main - jepsen.core Running test:
INFO [2026-02-03 10:00:01,000] jepsen worker 0 - jepsen.util 0\t:invoke\t:write\t1
INFO [2026-02-03 10:00:01,001] jepsen worker 0 - jepsen.util 0\t:ok\t:write\t1
INFO [2026-02-03 10:00:01,002] nemesis - jepsen.util :nemesis\t:info\t:start\t[:isolated {"n1" #{"n2"}}]
INFO [2026-02-03 10:00:01,003] jepsen worker 1 - jepsen.util 1\t:invoke\t:cas\t[1 2]
INFO [2026-02-03 10:00:02,000] jepsen worker 1 - jepsen.util 1\t:info\t:cas\t#<Exception x>\t:timed-out
INFO [2026-02-03 10:00:02,001] jepsen worker 2 - jepsen.util 2 :invoke :read nil
INFO [2026-02-03 10:00:02,002] jepsen worker 2 - jepsen.util 2 :ok :read 2
"""


def events(*rows):
    return dl.History.from_events(rows)


def lines(*rows, time=None):
    """Lines of EDN from (process, type, f, value as text)."""
    times = time or [10 * k for k in range(len(rows))]
    return "\n".join(
        f"{{:process {p}, :type :{kind}, :f :{f}, :value {value}, :time {t}}}"
        for (p, kind, f, value), t in zip(rows, times, strict=True)
    )


def test_logs_of_jepsen_are_histories(tmp_path):
    (tmp_path / "jepsen.log").write_text(LOG)
    history = dl.read_history(tmp_path / "jepsen.log")
    assert [(op.process, op.f, op.argument, op.result, op.outcome) for op in history] == [
        (0, "write", 1, 1, "ok"), (1, "cas", [1, 2], None, "info"), (2, "read", None, 2, "ok"),
    ]  # fmt: skip
    assert [event["f"] for event in history.nemesis] == ["start"]
    assert dl.check_linearizable(history, "cas_register").valid is True
    with pytest.raises(ValueError, match=r"notes.txt: line 1: no line tells of an operation; expected"):
        (tmp_path / "notes.txt").write_text("a,b\n1,2\n")
        dl.read_history(tmp_path / "notes.txt")
    with pytest.raises(ValueError, match="line 3: process 0 has ok of read; expected write"):
        dl.read_history(tmp_path / "jepsen.log", format="log") and (tmp_path / "x.log").write_text(
            LOG.replace(":ok\t:write", ":ok\t:read")
        )
        dl.read_history(tmp_path / "x.log")


def test_folders_of_stored_tests(tmp_path, capsys):
    stored = tmp_path / "store" / "register" / "latest"
    stored.mkdir(parents=True)
    with gzip.open(stored / "history.txt.gz", "wt") as file:
        file.write("0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t2\n")
    assert len(dl.read_history(tmp_path / "store" / "register")) == 2
    assert main(["check", str(stored)]) == 1
    assert "process 1 read = 2 fits into no valid order" in capsys.readouterr().out
    with pytest.raises(FileNotFoundError, match=r"has no history: expected history.edn, .* in it"):
        dl.read_history(tmp_path)


def test_pairs_of_keys_and_values_are_recognised():
    rows = [(0, "invoke", "write", "[0 7]"), (0, "ok", "write", "[0 7]"), (0, "invoke", "write", "[1 8]"),
            (0, "ok", "write", "[1 8]"), (1, "invoke", "read", "[0 nil]"),
            (1, "ok", "read", "[0 7]")]  # fmt: skip
    verdict = dl.check_linearizable(dl.History.from_edn(lines(*rows)))
    assert verdict.valid is True and "values are pairs [key value]" in verdict.explain()
    assert verdict.history.keys == [0, 1]
    plain = dl.History.from_edn(lines(*rows), independent=False)
    assert dl.check_linearizable(plain).valid is False and plain[0].argument == [0, 7]
    told = dl.check_linearizable(plain).explain()
    assert "If values are pairs [key value], use independent=True." in told
    # Without a read that names its key, [old new] is a value.
    assert dl.History.from_edn(lines((0, "invoke", "cas", "[0 7]"), (0, "ok", "cas", "[0 7]"))).keys == [None]


def test_operations_without_a_pair_belong_to_their_call():
    rows = [(0, "invoke", "write", "[3 7]"), (0, "info", "write", ":timeout"),
            (1, "invoke", "read", "[3 nil]"),
            (1, "ok", "read", "[3 7]"), (2, "invoke", "read", "[3 nil]"),
            (2, "fail", "read", "nil")]  # fmt: skip
    for independent in (None, True):
        history = dl.History.from_edn(lines(*rows), independent=independent)
        assert history.keys == [3] and history[0].argument == 7
        assert dl.check_linearizable(history).valid is True


def test_times_that_step_back(tmp_path, capsys):
    rows = [
        (0, "invoke", "write", 1),
        (1, "invoke", "read", "nil"),
        (0, "ok", "write", 1),
        (1, "ok", "read", 1),
    ]
    (tmp_path / "h.edn").write_text(lines(*rows, time=[100, 90, 200, 300]))
    assert main(["check", str(tmp_path / "h.edn")]) == 0
    out = capsys.readouterr()
    assert "times step back" in out.out and "first in line 2" in out.err and "--order times" in out.err
    # Logs of clients put together, one after another: the lines say nothing.
    rows = [
        (0, "invoke", "write", 1),
        (0, "ok", "write", 1),
        (1, "invoke", "read", "nil"),
        (1, "ok", "read", "nil"),
    ]
    (tmp_path / "h.edn").write_text(lines(*rows, time=[100, 200, 50, 90]))
    assert main(["check", str(tmp_path / "h.edn")]) == 2
    assert "line 3: " in (told := capsys.readouterr().err) and "--order lines" in told
    assert main(["check", str(tmp_path / "h.edn"), "--order", "times"]) == 0


def test_frames_as_pandas_makes_them():
    import pandas

    frame = pandas.DataFrame(
        {"process": [0, 0, 1, 1], "type": ["invoke", "ok", "invoke", "ok"], "f": ["write"] * 2 + ["read"] * 2,
         "value": [1, 1, None, 1], "time": pandas.to_datetime([1, 2, 3, 4], unit="s"), "node": ["n1"] * 4}
    )  # fmt: skip
    assert frame["value"].dtype == "float64"
    history = dl.History.from_frame(frame.reset_index(names="Unnamed: 0"))
    assert [op.result for op in history] == [1, 1] and type(history[1].result) is int
    assert history[0].ret - history[0].call == 10**9


def test_frames_from_csv_files(tmp_path):
    """One list in a column makes text of all its cells."""
    import pandas

    history = dl.generate_history("cas_register", ops=60, clients=4, values=4, crash_rate=0.1, seed=3)
    history.frame().to_csv(tmp_path / "h.csv")
    again = dl.History.from_frame(pandas.read_csv(tmp_path / "h.csv"))
    assert [op.argument for op in again] == [op.argument for op in history]
    assert dl.check_linearizable(history.frame(), "cas_register").valid is True


def test_what_a_run_kept(tmp_path):
    run = dl.run("consensus.raft", nodes=3, duration=1, keep="history")
    history = dl.History.from_array(run.tables["history"])
    assert dl.check_linearizable(history, initial=0).valid is True
    assert len(history) == len(run.history) and len(history.keys) == len(run.history.keys)
    assert dl.check_linearizable(run).valid is True
    assert dl.check_linearizable(run.tables["history"], initial=0).valid is True
    run.save(tmp_path / "run.npz")
    assert main(["check", str(tmp_path / "run.npz")]) == 0
    dl.sweep("queueing.station", jobs=100, reps=1, progress=False).save(tmp_path / "sweep.npz")
    with pytest.raises(ValueError, match="sweep.npz has no history: expected a run"):
        dl.read_history(tmp_path / "sweep.npz")


def test_a_value_from_before_the_test(capsys):
    history = events(
        (0, "invoke", "read", None), (0, "ok", "read", 4), (0, "invoke", "read", None), (0, "ok", "read", 4)
    )
    told = dl.check_linearizable(history).explain()
    assert "No operation wrote 4 before that" in told and "use any_initial=True, or initial=..." in told
    assert dl.check_linearizable(history, initial=4).valid is True
    verdict = dl.check_linearizable(history, any_initial=True)
    assert verdict.valid is True and "any initial value is allowed" in verdict.explain()
    changed = events(*[(0, kind, "read", value) for value in (4, 5) for kind in ("invoke", "ok")])
    assert dl.check_linearizable(changed, any_initial=True).valid is False
    with pytest.raises(ValueError, match="any initial value is only possible for registers"):
        dl.check_linearizable(events((0, "invoke", "push", 1)), "stack", any_initial=True)


def test_a_read_of_nil_that_is_unknown():
    history = events(
        (0, "invoke", "write", 1), (0, "ok", "write", 1), (1, "invoke", "read", None), (1, "ok", "read", None)
    )
    verdict = dl.check_linearizable(history)
    assert verdict.valid is False and "use nil_unknown=True" in verdict.explain()
    verdict = dl.check_linearizable(history, nil_unknown=True)
    assert verdict.valid is True and "reads of nil are unknown" in verdict.explain()


def test_the_witness_answers_for_the_whole_history(monkeypatch):
    """Options that would allow a history are first tried on its witness, which must not hide one."""
    told = []
    for seed in range(1, 121):
        shape = {"ops": 40, "clients": 3, "values": seed % 4, "crash_rate": 0.1, "bug_rate": 0.05}
        whole = dl.generate_history("cas_register", seed=seed, **shape)
        rows, more = whole.array[seed % 9 :], (whole.elements, whole.texts, True, True)  # begins too late
        verdict = dl.check_linearizable(dl.History(_core.history_open(rows, *more)), "cas_register")
        if verdict.valid is False:
            with monkeypatch.context() as patch:
                patch.setattr(why, "_witness_fails", lambda *_: False)
                patch.setattr(why, "_reads_nil", lambda _: True)
                slowly = why._option_hints(verdict)
            assert why._option_hints(verdict) == slowly
            told.append(bool(slowly))
    assert 10 < sum(told) < len(told) - 10


def test_any_initial_value_is_some_initial_value():
    """The second witness: every value there is, one after the other."""
    rng, seen = random.Random(4), set()
    for _ in range(300):
        made = dl.generate_history(
            "cas_register", ops=rng.randrange(2, 9), clients=3, values=3, crash_rate=0.2, bug_rate=0.5,
            seed=rng.randrange(10**6),
        )  # fmt: skip
        kept = made.select(process=made.processes[1:])
        if len(kept) == 0:  # undecided with any initial value
            continue
        one = [dl.check_linearizable(kept, "cas_register", initial=v).valid for v in (None, 1, 2, 3, 99)]
        verdict = dl.check_linearizable(kept, "cas_register", any_initial=True)
        assert verdict.valid is any(one), kept.to_edn()
        seen.add((one[0], any(one)))
    assert len(seen) == 3


def test_transactions_are_no_values():
    history = dl.History.from_edn(
        lines((0, "invoke", "write", "[[:w 1 5]]"), (0, "ok", "write", "[[:w 1 5]]"))
    )
    for spec in ("register", "multi_register"):
        with pytest.raises(TypeError, match="operation 1, write by process 0: .* not a transaction"):
            dl.check_linearizable(history, spec)


def test_text_is_not_a_number():
    told = dl.check_linearizable(
        events(
            (0, "invoke", "write", 1),
            (0, "ok", "write", 1),
            (1, "invoke", "read", None),
            (1, "ok", "read", "1"),
        )
    ).explain()
    assert 'read = "1"' in told and "process 0 write 1: ok has an integer, not text" in told


@pytest.mark.parametrize(
    ("spec", "f", "wrote", "read", "got", "words"),
    [
        ("register", "write", True, "read", "true", "a boolean, not text"),
        ("register", "write", 1, "read", 1.0, "an integer, not a fraction"),
        ("set", "add", 1, "read", ["1"], "an integer, not text"),
        ("queue", "enqueue", "7", "dequeue", 7, "text, not an integer"),
    ],
)
def test_the_write_that_was_missed(spec, f, wrote, read, got, words):
    history = events(
        (0, "invoke", f, wrote), (0, "ok", f, wrote), (1, "invoke", read, None), (1, "ok", read, got)
    )
    told = dl.check_linearizable(history, spec).explain()
    assert "No operation wrote" in told and f"process 0 {f}" in told and words in told
    assert "Possible states" not in told


def test_no_answers_no_verdict():
    told = dl.check_linearizable(events((0, "invoke", "write", 1), (0, "info", "write", 1))).explain()
    assert "No operation succeeded, so nothing was checked" in told


def test_tables_with_an_unknown_column_are_refused():
    rows = np.zeros(1, [("process", "i8"), ("expected", "i8")])
    with pytest.raises(ValueError, match="the table of a run has the columns time, process"):
        dl.History.from_array(rows)


def written(op):
    """What an operation changes a register to; a compare-and-set of a value to itself changes nothing."""
    if op.f == "cas":
        return op.argument[1] if op.argument[0] != op.argument[1] else None
    return op.argument


def seen(op):
    return op.result if op.f == "read" else op.argument[0] if op.f == "cas" else None


def sources(user, ops):
    """The writes that an operation may have seen: no later one of the same value came in between."""
    made = [op for op in ops if written(op) == seen(user) is not None and op is not user]
    since = max((m.call for m in made if m.outcome == "ok" and m.ret < user.call), default=-1)
    return [op for op in made if op.outcome == "info" or op.ret >= since]


def test_a_witness_is_small_and_proves_the_whole():
    """Every write that a read may have seen is in it: its removal is not the reason why nothing fits."""
    sizes = []
    for seed in range(60):
        values = 5 if seed % 2 else 0
        history = dl.generate_history(
            "cas_register", ops=200, clients=6, crash_rate=0.1, bug_rate=0.02, values=values, seed=seed
        )
        verdict = dl.check_linearizable(history, "cas_register")
        if verdict.valid is not False:
            continue
        sizes.append(len(verdict.witness))
        assert verdict.stuck in verdict.witness
        ops = [op for op in verdict.window if op.outcome != "fail"]
        for user in verdict.witness:
            if user.f != "read" or user.outcome == "ok":
                assert all(op in verdict.witness for op in sources(user, ops)), history.to_edn()
    assert len(sizes) > 20 and sorted(sizes)[len(sizes) // 2] <= 6


def test_parts_with_all_sources_of_a_good_history_are_good():
    """What makes a witness a proof, tried on random parts."""
    rng = random.Random(7)
    for seed in range(150):
        history = dl.generate_history(
            "cas_register", ops=25, clients=5, crash_rate=0.2, values=3, read_fraction=0.4, seed=seed
        )
        ops = [op for op in history if op.outcome != "fail"]
        for _ in range(4):
            part, left = set(), rng.sample(ops, 3)
            while left:
                op = left.pop()
                if op.index not in part:
                    part.add(op.index)
                    left += sources(op, ops) if op.f != "read" or op.outcome == "ok" else []
            kept = dl.History.from_operations([op for op in ops if op.index in part])
            assert dl.check_linearizable(kept, "cas_register").valid is True, kept.to_edn()


def test_the_operation_to_blame_is_the_first_that_fits_nowhere():
    """Many steps of a counter are open: trials of the beginning need more states than the whole check."""
    steps = [(k, "add", 2 * 3**k) for k in range(11)]
    rows = [(p, "invoke", f, value) for p, f, value in steps]
    rows += [(20, "invoke", "read", None), (20, "ok", "read", 7)]
    rows += [(p, "ok", f, value) for p, f, value in steps]
    rows += [(20, "invoke", "add", 1), (20, "ok", "add", 1)]
    verdict = dl.check_linearizable(events(*rows), "counter")
    assert verdict.valid is False and verdict.stuck.f == "read"


@pytest.mark.parametrize("text", ["x{} ", "<{}>", "{:03d}"])
def test_texts_that_can_be_told_apart_need_no_long_search(text):
    """30 clients append and put; whoever reads sees who wrote what, whatever stands between the parts."""
    rows, said = [], [text.format(k) for k in range(30)]
    rows += [(k, "invoke", "put" if k % 3 == 0 else "append", value) for k, value in enumerate(said)]
    seen = said[3] + said[4] + said[5]
    rows += [(40, "invoke", "get", None), (40, "ok", "get", seen)]
    rows += [(k, "ok", "put" if k % 3 == 0 else "append", value) for k, value in enumerate(said)]
    rows += [(40, "invoke", "get", None), (40, "ok", "get", said[9] + said[7])]
    verdict = dl.check_linearizable(events(*rows), "key_value", states=5000)
    assert verdict.valid is True
