"""dl.check_session and `distlab check --session`: what users see, in words that they understand."""

import json

import pytest

import distlab as dl
from distlab.cli import main


def history(*steps, timed=True):
    """Operations "process f key value", one after another, a second each."""
    events = []
    for k, step in enumerate(steps):
        process, f, key, value = step.split()
        value = None if value == "nil" else int(value)
        asked = value if f == "write" else None
        for end, (kind, shown) in enumerate((("invoke", asked), ("ok", value))):
            event = {"process": int(process), "type": kind, "f": f, "key": key, "value": shown}
            events.append(event | ({"time": (2 * k + end) * 10**9 // 2} if timed else {}))
    return events


REPLY_FIRST = history(
    "0 write question 1", "1 read question 1", "1 write answer 2", "2 read answer 2", "2 read question nil"
)


def test_the_reply_before_the_question():
    seen = dl.check_session(REPLY_FIRST)
    assert seen.valid is False and not seen
    assert {"writes_follow_reads", "causal", "causal_memory"} <= set(seen.broken)
    assert seen["writes_follow_reads"].text == (
        'Process 1 read 1 (key "question") and then wrote 2 (key "answer"). '
        'Process 2 read 2 (key "answer") and then nil (key "question"): '
        "it saw the write without what came before it."
    )
    assert [op.process for op in seen["writes_follow_reads"].witness] == [0, 1, 1, 2, 2]
    assert [op.index for op in seen.violations("causal")] == [4]
    assert seen.strongest == ["pram"]


def test_pictures_and_pages(tmp_path):
    seen = dl.check_session(REPLY_FIRST)
    assert "BROKEN by 1 of" in seen.explain() and "strongest level kept: pram" in seen.explain()
    assert "<svg" in seen._repr_html_() and len(seen._repr_html_()) < 8000
    seen.to_html(tmp_path / "seen.html")
    assert (tmp_path / "seen.html").read_text().count("<svg") >= 1
    assert "causal broken" in seen.plot("causal").caption


def test_staleness_in_seconds_and_versions():
    events = history("0 write x 1", "0 write x 2", "0 write x 3", "1 read x 1", "1 read x 3")
    seen = dl.check_session(events, "bounded_staleness", staleness_bound="1s")
    assert seen.staleness[3] == pytest.approx(1.5) and seen.versions_behind.tolist() == [-1, -1, -1, 2, 0]
    assert seen.broken == ["bounded_staleness"]
    assert dl.check_session(events, "bounded_staleness", staleness_bound=2).valid
    assert not dl.check_session(events, "bounded_staleness", staleness_bound=2, versions_bound=1)


def test_without_times_nothing_is_said_about_them():
    seen = dl.check_session(history("0 write x 1", "0 write x 2", "1 read x 1", timed=False))
    assert seen["bounded_staleness"].valid is None and seen["convergence"].valid is None
    assert "The history has no times" in seen.explain()


def test_what_to_trust_is_a_choice():
    events = history("0 write x 2", "1 write x 1", "1 read x 2")
    assert dl.check_session(events)["read_your_writes"].valid is False
    assert 'use version_order="sessions"' in dl.check_session(events).explain()
    assert dl.check_session(events, version_order="sessions")["read_your_writes"].valid is True
    assert dl.check_session(events, version_order="values")["read_your_writes"].valid is True


APPENDS = """
{:process 0, :type :invoke, :f :txn, :value [[:append 7 1]]}
{:process 0, :type :ok, :f :txn, :value [[:append 7 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:append 7 2] [:r 7 nil]]}
{:process 1, :type :ok, :f :txn, :value [[:append 7 2] [:r 7 [1 2]]]}
{:process 1, :type :invoke, :f :txn, :value [[:r 7 nil]]}
{:process 1, :type :ok, :f :txn, :value [[:r 7 LIST]]}
"""


def test_lists_tell_the_order_of_their_elements():
    for order in ("real_time", "sessions"):
        back = dl.check_session(dl.History.from_edn(APPENDS.replace("LIST", "[1]")), version_order=order)
        assert back["read_your_writes"].valid is False and back["monotonic_reads"].valid is False
    assert dl.check_session(dl.History.from_edn(APPENDS.replace("LIST", "[1 2]"))).broken == []
    with pytest.raises(ValueError, match="a longer one of this key does not begin with"):
        dl.check_session(dl.History.from_edn(APPENDS.replace("LIST", "[2]")))
    made = {"ops": 2000, "clients": 6, "keys": 40, "seed": 1}
    assert dl.check_session(dl.generate_history("list_append", **made)).broken == []
    assert dl.check_session(dl.generate_history("list_append", bug_rate=0.02, **made)).broken


def test_a_client_may_go_on_under_another_number():
    events = history("0 write x 1", "1 write x 2", "11 read x 1")
    assert dl.check_session(events, "read_your_writes").valid is None
    assert dl.check_session(events, "read_your_writes", clients=10).valid is False


@pytest.mark.parametrize(
    ("steps", "options", "error", "said"),
    [
        (["0 write x 1", "1 write x 1", "1 read x 1"], {}, ValueError, "write each value to a key only once"),
        (["0 write x 1", "1 read x 1"], {"initial": 1}, ValueError, "is also the initial value"),
        (["0 enqueue x 1"], {}, ValueError, "is no read or write"),
        (["0 read x 1", "1 write x 1"], {}, ValueError, 'use version_order="sessions"'),
        (["0 write x 1"], {"guarantees": "monotonic"}, KeyError, "guarantee 'monotonic' is not known"),
        (["0 write x 1"], {"guarantees": []}, ValueError, "at least one"),
        (["0 write x 1"], {"guarantees": 3}, TypeError, "must be names"),
        (["0 write x 1"], {"version_order": "time"}, ValueError, "version_order"),
        (["0 write x 1"], {"staleness_bound": -1}, ValueError, "negative"),
        (["0 write x 1"], {"token": 3}, TypeError, "token must be"),
    ],
)
def test_what_cannot_be_judged_is_refused(steps, options, error, said):
    with pytest.raises(error) as caught:
        dl.check_session(history(*steps), **options)
    assert said in str(caught.value)


def test_histories_without_sessions_say_so():
    seen = dl.check_session(
        history("0 write x 1", "1 read x 1", "2 read x 1"), list(dl.check_session([]).guarantees)[:4]
    )
    assert seen.valid is None and "Every operation has a process of its own" in seen.explain()
    with pytest.raises(ValueError, match="nothing to check"):
        bool(seen)


def test_runs_are_histories():
    run = dl.run("replication.leaderless_quorum_kv", keep="history", seed=1, duration=5)
    assert dl.check_session(run).broken == run.history.check_session().broken


def test_the_accounts_of_a_store_agree():
    """The store knows what each server had applied; the check has only what the sessions saw."""
    options = {"apply_time": "exponential(1.6ms)", "think_time": "exponential(20ms)", "duration": 5}
    options |= {"read_routing": "any", "write_rate": 500, "warmup": 0, "keep": "history", "seed": 1}
    run = dl.run("replication.leader_follower_store", **options)
    seen = dl.check_session(run)
    own = seen["read_your_writes"]
    assert (
        own.violations / own.judged == pytest.approx(run.read_your_writes, abs=1e-3) and own.violations > 100
    )
    judged = seen.versions_behind >= 0
    assert (seen.versions_behind > 0).sum() / judged.sum() == pytest.approx(run.stale_fraction, abs=1e-3)


def test_command_line(tmp_path, capsys):
    path = tmp_path / "h.jsonl"
    path.write_text("\n".join(map(json.dumps, REPLY_FIRST)))
    assert main(["check", str(path), "--session", "--html", str(tmp_path / "o.html")]) == 1
    assert "it saw the write without what came before it" in capsys.readouterr().out
    assert main(["check", str(path), "--session", "--guarantees", "pram,read-your-writes"]) == 0
    assert main(["check", str(path), "--session", "--guarantees", "monotonic_reads", "--quiet"]) == 3
    assert main(["check", str(path), "--session", "--seconds", "3"]) == 2
    assert "--seconds does not go with --session" in capsys.readouterr().err
