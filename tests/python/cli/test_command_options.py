"""The less common options of commands, and their refusals."""

import json

import transcripts


def write_guesses(name, *changes):
    """Write a file with one guess for each dict of changes."""
    guess = {
        "lesson": "mine",
        "question": "Why?",
        "options": ["A", "B"],
        "choice": "A",
        "low": None,
        "high": None,
    }
    transcripts.write(name, json.dumps({"predictions": [guess | change for change in changes]}))


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
