"""How scenes and panels ask their kernel, with a stand-in for anywidget's model."""

import json

import pytest

from distlab._stage import script

ASK = """
const [listeners, timers, seen] = [new Set(), new Set(), []];
const setTimeout = (act) => timers.add(act) && act, clearTimeout = (act) => timers.delete(act);
const expire = () => timers.forEach((act) => act());
const reply = (message) => listeners.forEach((listener) => listener(message, []));
const model = { on: (_, one) => listeners.add(one), off: (_, one) => listeners.delete(one) };
model.send = ({ id, asked }) => { KERNEL };
askKernel(model, { asked: "echo" }, { patience: 1, source: "cell", onReply: () => seen.push("reply") })
  .then(([{ asked }]) => seen.push(asked), ({ message }) => seen.push(message.split(".")[0]));
"""


@pytest.mark.parametrize(
    ("kernel", "seen"),
    [
        ("reply({ id: 'other' }); reply({ id, asked })", ["reply", "echo"]),
        ("reply({ id, error: 'Refused' })", ["reply", "Refused"]),
        ("expire(); reply({ id })", ["reply", "The kernel has not answered"]),
        ("throw new Error('closed')", ["The kernel no longer has this output"]),
    ],
    ids=["answer", "error", "late", "closed"],
)
def test_a_request_ends_and_leaves_nothing_waiting(kernel, seen):
    engine = pytest.importorskip("quickjs").Context()
    engine.eval(script.bundle("kernel") + ASK.replace("KERNEL", kernel))
    while engine.execute_pending_job():
        pass
    assert json.loads(engine.eval("JSON.stringify([seen, listeners.size, timers.size])")) == [seen, 0, 0]
