"""The experiments that the second stage of the project suggests, with its worked solution."""


def solved(*changes):
    node = "from distlab.exercises.key_value import OneRegister as Store\ncluster = dl.Cluster("
    return edited(("cluster = dl.Cluster(", node), "reps=3", *changes, cell="cluster.sweep").runs


def edit_experiments():
    """What does the late copy of an old write do?"""
    late = "key_count=2,", 'key_count=2, duplicate=0.3, delay="lognormal(median=0.5ms, p99=20ms)",'
    assert solved(late).mean("is_valid").min() == 1
    loads = "client_rate=[50, 100, 200, 400]"
    answered = solved((loads, "loss=[0, 0.1, 0.3]"), ("is_valid", "availability")).mean("availability")
    assert answered[0] > answered[1] > answered[2]
    busy = solved((loads, "client_rate=2000, nodes=[3, 5]"), ("is_valid", "throughput"), "reps=1")
    assert busy.mean("throughput").max() < 1950 and busy.mean("availability").max() < 0.98
