"""Write the files of this folder. Run it here, with commit 0cc683525, which stores verdicts as 0.5.0 does."""

import pickle
from pathlib import Path

import distlab as dl

SMALL = {"keys": 1, "delay": "exponential(10ms)", "client_rate": 300, "duration": 1}
SMALL |= {"warmup": 0, "heal_time": 0, "reps": 2}
POINTS = [
    {"r": 3, "w": 3, "write_back": True, "check_history": True},
    {"r": 1, "w": 1, "write_back": False, "check_history": True},
    {"r": 1, "w": 1, "write_back": False, "check_history": False},
]
sweep = dl.sweep("replication.leaderless_quorum_kv", design=POINTS, **SMALL, checkpoint="store.sqlite")
assert sweep.array["linearizable"].tolist() == [[0, 0], [1, 1], [2, 2]]
sweep.save("store.npz")
Path("store.pickle").write_bytes(pickle.dumps(sweep))
Path("comparison.pickle").write_bytes(pickle.dumps(sweep.compare("point")))

system = dl.table([{"name": "db", "model": "consensus.raft"}])
dl.run("services.graph", topology=system, jobs=50, arrival_rate=20, keep="components").save("system.npz")
dl.run("lab.fault_campaign", fault="loss=0.5", tolerance=0, keep="matrix").save("campaign.npz")
