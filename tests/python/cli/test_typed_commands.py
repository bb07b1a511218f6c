"""What commands print and write, and their exit codes. They run in this process."""

import transcripts


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
