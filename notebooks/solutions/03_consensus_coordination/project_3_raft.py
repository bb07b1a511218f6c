"""The experiments that the last stage of the project suggests, with its worked solution."""


def solved(node, *changes, then=""):
    imported = "def leader_down", f"from distlab.exercises.raft import {node} as Raft\ndef leader_down"
    shorter = "[0.1, 1, 2, 3]", "[2]"
    return edited(imported, shorter, *changes, "reps=3", cell="cluster.sweep", then=then)


def edit_experiments():
    """Let the leader answer reads without the log."""
    cut = '"crash"', '"isolate"'
    assert solved("Raft", cut).runs.mean("is_valid") == 1
    assert solved("ReadsLocally", cut).runs.mean("is_valid") < solved("ReadsLocally").runs.mean("is_valid")
    sizes = ("seed=1", "seed=1, nodes=[3, 5, 7]"), ('y="availability"', 'y="server_messages_per_op"')
    three, five, seven = solved("Raft", *sizes).runs.mean("server_messages_per_op").ravel()
    assert three < five < seven
