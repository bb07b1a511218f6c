"""What the text of the extra says, and the answers to its tasks. Runs after the notebook, with its names."""


def leaders(run):
    return [state["leader"] for state in run.nodes.values()]


assert echo.valid and echo.operations > 0
assert calm.valid and leaders(calm) == ["n0", "n0", "n0"]
assert alone.valid and leaders(alone) == [None, "n1", "n1"]
assert broken.broken == "one_leader" and leaders(broken) == ["n0", "n1", "n1"]
assert [sorted(s["heard"]) for s in broken.nodes.values()] == [["n0", "n1", "n2"], ["n1", "n2"], ["n1", "n2"]]
assert repaired.valid and leaders(repaired) == ["n1", "n1", "n1"]
assert [len(state["votes"]) for state in repaired.nodes.values()] == [1, 2, 0]
assert first.broken == crash.broken == "one_leader" and "n2 crashes" in crash.script
assert "n0 gets vote from n2" in crash.script.partition("n1 gets vote from n2")[0]
assert second.holds and final.holds
assert trial.broken == "unique_ids"


class SendsFirst(DurableVoting):
    """The vote leaves before it is on disk."""

    def on_timer(self, name):
        self.choice = self.choice or min(self.heard)
        self.send(self.choice, "vote")
        self.persist("choice")


class CountsVotes(DurableVoting):
    """One vote that arrives twice counts as two."""

    def on_vote(self, message):
        self.votes.add(len(self.votes))
        if self.is_majority(self.votes) and self.leader is None:
            self.win()


assert dl.search_schedules(three(SendsFirst), timeouts=4, crashes=1).broken == "one_leader"
assert dl.search_schedules(three(CountsVotes), timeouts=3, duplicates=1).broken == "one_leader"


class DurableIds(MyIds):
    """The count is on disk before its id is given out."""

    def on_generate(self, message):
        self.count += 1
        self.persist("count")
        self.reply(message, "generate_ok", id=f"{self.id}-{self.count}")


assert trial.cluster.replace(nodes=[DurableIds] * 3).run(seed=1).valid


def edit_echo():
    """Reply with `echo="hello"`: the checker objects."""
    import pytest

    assert not edited(('echo=message["echo"]', 'echo="hello"'), cell="class Echo").echo.valid
    with pytest.raises(
        dl.NodeError, match=r"(?s)n0 .* at 0\.\d+ s while handling the message echo.* line \d"
    ):
        edited(('message["echo"]', 'message["ecko"]'), cell="class Echo")


def edit_votes():
    """Swap the lines with `persist` and `send`."""
    persist, send = 'self.persist("choice")', 'self.send(self.choice, "vote")'
    swap = f"{persist}\n        {send}", f"{send}\n        {persist}"
    assert edited(swap, cell="class DurableVoting").final.broken == "one_leader"
    counting = ("self.votes = set()", "self.votes = 0"), ("self.votes.add(message.src)", "self.votes += 1")
    majority = "self.is_majority(self.votes)", "self.votes > len(self.node_ids) / 2"
    search = "found = dl.search_schedules(three(Voting), timeouts=3, duplicates=1)"
    assert edited(*counting, majority, cell="class Voting", then=search).found.broken == "one_leader"
