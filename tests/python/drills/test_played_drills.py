"""What a player sees of a drill, and what its report says about their moves."""

import random

import distlab as dl
import transcripts
from distlab._drills.incident import checked
from distlab._drills.remedies import Case


def play(playbook, seed, *moves):
    """Finish a drill after these moves. "remedy" stands for the oracle's, and "any" for a random one."""
    rng = random.Random(seed)
    drill = dl.Drill(playbook, seed=seed)
    for move in moves:
        if move == "remedy":
            for step in incident(playbook, seed).play("oracle").moves:
                drill.act(step.action, step.target or None)
        elif move == "any":
            action = rng.choice(list(drill.actions.values()))
            drill.act(action.name, rng.choice(action.targets) if action.targets else None)
        else:
            drill.wait(move)
    drill.diagnose(rng.choice(list(drill.causes)))
    return drill.finish()


def incident(playbook, seed):
    return checked(playbook, seed, 0, difficulty=1, noise=0.05, actions=5)


def verdicts(*game):
    return "\n".join(map(str, play(*game).verdicts))


def stage(scene):
    """The design of a scene, which holds its captions, and what was recorded for it."""
    tables = scene._take.recording.tables
    return f"{scene!r}: design {transcripts.digest(scene._design)}, tables {transcripts.digest(dict(tables))}"


def signs(playbook, seed):
    """What the runbook reads in the telemetry of an incident, for each cause."""
    case = Case(incident(playbook, seed))
    lines = [f"the cause is {case.truth.cause}"]
    for cause, entry in case.runbook.entries.items():
        reading = case.runbook.mechanism.causes[cause].reading(case.seen)
        lines.append(f"{cause}: {bool(entry.holds(case.seen))}; {reading}")
    return "\n".join(lines)


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
