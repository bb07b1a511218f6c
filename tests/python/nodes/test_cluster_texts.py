"""What handlers can use, and how traces, verdicts and sweeps of a cluster read."""

import pickle

import distlab as dl
import transcripts

QUIET = {"duration": 1, "warmup": 0, "heal_time": 0, "delay": "constant(1ms)"}


class Greeter(dl.Node):
    greeting = "hello"

    def on_start(self):
        self.heard = 0
        if self.id == "n0":
            self.send("n1", "ping")
            self.set_timer("again", 0.5)
            self.set_timer("never", 0.7)

    def on_timer(self, name):
        self.cancel("never")
        self.send("n1", "ping", msg_id=0, text="two words")

    def on_ping(self, message):
        self.heard += 1
        self.persist("heard")
        self.show("awake")
        self.reply(message, "pong")

    def on_pong(self, message):
        self.note(f"fields: {list(message)}")


class Sender(dl.Node):
    def on_start(self):
        self.extra = self.params.extra
        for _ in range(self.params.count):
            self.send(self.id, "ping")

    def on_ping(self, message):
        pass


def greeters(**settings):
    return dl.Cluster([Greeter] * 2, **QUIET | settings)


def senders(**settings):
    return dl.Cluster([Sender], **QUIET | {"count": 1, "extra": 0} | settings)


def swept(*axes, **settings):
    return senders().sweep(*axes, reps=1, executor="threads", **settings)


def outcome(function, *arguments):
    try:
        return repr(function(*arguments))
    except (ValueError, TypeError, KeyError, AttributeError) as error:
        return f"{type(error).__name__}: {error}"


def in_handler(action, **parameters):
    """Print what an action on a node returns or raises."""

    class Actor(dl.Node):
        def on_start(self):
            print(outcome(action, self))

        def on_timer(self, name):
            pass

    dl.Cluster([Actor], **QUIET | parameters).run()


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals() | {"pickle": pickle})
