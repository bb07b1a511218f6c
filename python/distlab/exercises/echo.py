"""Echo: answer a request.

Workload `"echo"`. A client sends `{"type": "echo", "echo": X}`. Reply with `{"type": "echo_ok", "echo": X}`.

Then make the node wait 20 ms before each reply. Other requests arrive in that time, so the node must remember
which text belongs to which client. Try it with `clients=6`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from distlab import Node

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case


class Echo(Node):
    """Replies at once."""

    def on_echo(self, message: Message) -> None:
        self.reply(message, "echo_ok", echo=message["echo"])


class SlowEcho(Node):
    """Keeps each request until its own timer fires."""

    def on_start(self) -> None:
        self.waiting: dict[str, Any] = {}

    def on_echo(self, message: Message) -> None:
        self.waiting[message.src] = message
        self.set_timer(message.src, "20ms")

    def on_timer(self, name: str) -> None:
        message = self.waiting.pop(name)
        self.reply(message, "echo_ok", echo=message["echo"])


class ReturnsTheRequest(Node):
    """Wrong: the reply has the type of the request."""

    def on_echo(self, message: Message) -> None:
        self.reply(message, "echo", echo=message["echo"])


class SharesOneVariable(SlowEcho):
    """Wrong: keeps the text in one attribute, which the next request overwrites."""

    def on_echo(self, message: Message) -> None:
        self.text = message["echo"]
        super().on_echo(message)

    def on_timer(self, name: str) -> None:
        self.reply(self.waiting.pop(name), "echo_ok", echo=self.text)


_CALM = {"workload": "echo", "clients": 6, "duration": 1, "op_timeout": 0.05}
_FAULTS = {**_CALM, "loss": 0.1, "crash_rate": 1}

CASES: list[Case] = [
    (Echo, _FAULTS, None),
    (SlowEcho, _FAULTS, None),
    (ReturnsTheRequest, _CALM, "well_formed"),
    (SharesOneVariable, _CALM, "same_echo"),
]
SCOPE: dict[str, int] = {}
