"""The experiments that the first stage of the project suggests, with its worked solution."""


def edit_experiments():
    """Add `crash_rate=2`."""
    solved = (
        "cluster = dl.Cluster(",
        "from distlab.exercises.broadcast import Broadcast\ncluster = dl.Cluster(",
    )
    crashes = "interval=0.1,", "interval=0.1, crash_rate=2,"
    assert edited(solved, crashes, "reps=3", cell="cluster.sweep").runs.mean("is_valid").min() == 1
    intervals = "loss=[0, 0.02, 0.1, 0.2, 0.4]", "interval=[0.05, 0.1]"
    plot = 'x="loss", y="is_valid"', 'x="interval", y="server_messages_per_op"'
    more = 'runs.plot(x="interval", y="stable_latency_median")'
    line = edited(solved, intervals, plot, "reps=3", cell="cluster.sweep", then=more).runs.sel(
        topology="line"
    )
    often, seldom = line.mean("server_messages_per_op")
    soon, late = line.mean("stable_latency_median")
    assert often > 1.3 * seldom and soon < 0.7 * late
