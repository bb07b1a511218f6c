"""The scene of the autoscaler against the run's tables of the fleet and of its changes."""

from staging import variations

NAME, FIRST_REPLICA = "services.autoscaler", 3


def test_the_drawn_replicas_and_the_backlog_are_those_of_the_tables():
    compared = 0
    for staged in variations(NAME, 4, fixed={"interval": 15}):
        tables = staged.run(keep=["fleet", "events"]).tables
        for row in tables["fleet"][tables["fleet"]["time"] + 15 <= staged.end][3::8]:
            time = row["time"] + 15
            actors = [a for a in staged.drawn(time - 1e-6)["actors"] if a["number"] >= FIRST_REPLICA]
            phases = [a["label"] for a in actors if a["status"] != "absent"]
            assert (phases.count("ready"), phases.count("starting")) == (row["replicas"], row["starting"]), (
                staged
            )
            assert abs(staged.state(-1, "waiting", time) - row["backlog"]) <= 0.5, staged
            compared += 1
        changes = tables["events"][tables["events"]["time"] <= staged.end]
        told = [event.count for event in staged.events if event.kind != "holds"]
        assert told == changes["count"].tolist(), staged
    assert compared > 20
