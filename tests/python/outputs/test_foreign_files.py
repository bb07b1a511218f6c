"""Files of an imagined other version, made by editing a file of this one."""

import json

import numpy as np

import distlab as dl
import transcripts


def saved(**settings):
    """The header and the arrays of a small sweep, as version 9.9 might save them."""
    dl.sweep("queueing.station", jobs=3, reps=1, **settings).save("sweep.npz")
    with np.load("sweep.npz") as archive:
        arrays = dict(archive)
    header = json.loads(bytes(arrays.pop("header")))
    header["provenance"]["distlab"] = "9.9"
    return header, arrays


def loaded(header, arrays):
    np.savez("sweep.npz", header=np.frombuffer(json.dumps(header).encode(), np.uint8), **arrays)
    return dl.load("sweep.npz")


def renamed(array, **new_names):
    return array.view([(new_names.get(name, name), array.dtype[name]) for name in array.dtype.names])


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
