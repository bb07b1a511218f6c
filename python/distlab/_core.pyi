"""The C core as Python sees it: a few functions that know descriptors and never a model.

Arrays of parameters and metrics are NumPy structured arrays whose memory is the model's own C struct
(dtype with `aligned=True`, explicit offsets and itemsize). `pool` is a sequence of 1-D C-contiguous arrays:
float64 (sorted samples), PART_DTYPE rows (mixture parts) or rows of a table parameter; records refer to them
by position. Errors: ValueError (range, contradiction), TypeError (type), UnknownNameError (a KeyError),
MemoryError, BudgetError, Cancelled, BrokenInvariantError; texts name value, range and nearest valid name.
"""

from collections.abc import Mapping, Awaitable, Hashable, Callable, Coroutine, Generator, Sequence
from typing import Any, Self, TypeAlias, final

import numpy as np
from numpy.typing import NDArray
from typing_extensions import disjoint_base

from distlab._base.notices import Code
from distlab._nodes.message import Message
from distlab._nodes.times import TimeOrRange

_SceneRequest: TypeAlias = tuple[float, float, int, str | None] | tuple[float, float, int, str | None, bool]

VERSION: str
SETTLING_RUNS: int  # the fewest runs whose settling is tested
SETTLING_VALUES: int  # the fewest values in each of them
HOSTED: str  # name of the descriptor of nodes written in Python; not in models()
REPR_TIME_MAX: float  # largest representable time, s
DISTRIBUTION_DTYPE: np.dtype[Any]
PART_DTYPE: np.dtype[Any]
REF_DTYPE: np.dtype[Any]
NAME_DTYPE: np.dtype[Any]
DISTRIBUTION_NAMES: tuple[str, ...]
CHOICE_KINDS: tuple[str, ...]  # by number; 0 is none

class UnknownNameError(KeyError): ...
class BudgetError(RuntimeError): ...
class Cancelled(RuntimeError): ...
class BrokenInvariantError(RuntimeError): ...
class PolicyError(RuntimeError): ...

@final
class ReadOnlyList:
    """An input of a policy with many values."""

    def __len__(self) -> int: ...
    def __getitem__(self, index: int | slice, /) -> Any: ...
    def index(self, value: object, start: int = ..., stop: int = ..., /) -> int: ...
    def count(self, value: object, /) -> int: ...
    def copy(self) -> list[Any]: ...

@final
class Stream:
    """The random numbers of a policy in one run."""

    def random(self) -> float: ...
    def word(self) -> int: ...
    def below(self, limit: int, /) -> int: ...
    def randrange(self, start: int, stop: int | None = None, step: int = 1) -> int: ...
    def uniform(self, a: float, b: float) -> float: ...
    def choice(self, seq: Sequence[Any]) -> Any: ...
    def sample(self, population: Sequence[Any], k: int) -> list[Any]: ...

def decisions() -> dict[str, dict[str, Any]]:
    """The decisions of all models by name, with their methods and inputs."""

def policy_class(address: int, /) -> dict[str, Any]:
    """Check the dlab_policy_class at this address; returns its name, decision, arguments and counters."""

@final
class Token:
    """A cancel token: any thread may cancel; the sweep that holds it stops within 100 ms."""

    def __init__(self) -> None: ...
    def cancel(self) -> None: ...
    @property
    def cancelled(self) -> bool: ...

Pool = Sequence[NDArray[Any]]

def models() -> tuple[str, ...]: ...
def register(address: int, /) -> str:
    """Add a dlab_model at this address (of a loaded library) for this process; returns its name."""

def define(key: str, definition: tuple[object, ...], /) -> None:
    """Make a descriptor, which other functions find by the key; see csrc/binding/defined.c."""

def forget(key: str, /) -> None:
    """Free a descriptor that define has made, once no sweep runs it."""

def describe(model: str, /) -> dict[str, Any]:
    """name title doc source exact params metrics outputs bugs columns theory_columns params_dtype metrics_dtype.

    A field: name unit display doc group type choices table text log_scale optional may_be_nan default min max
    low high off scale; type is one of double int bool choice flags distribution table ratio estimate histogram;
    default is a number, bool, text (choice, distribution), list (flags) or None (off, no table).
    A column: name metric part q unit display doc.  An output: name doc series columns dtype.
    A guarantee: name needs assumes.
    A bug: name doc violation scope. A table parameter's `table` is {name doc series columns dtype}.
    """

def defaults(model: str, /) -> NDArray[Any]:
    """One row (shape ()) of default parameters."""

def parse(model: str, field: str, text: str, /) -> tuple[NDArray[Any], NDArray[Any] | None]:
    """A parameter from text: (0-d array of the field's dtype, mixture parts or None)."""

def format(model: str, field: str, params: NDArray[Any], pool: Pool = (), /) -> str:
    """One parameter of one row as text that parses back."""

def drill_scene(
    calls: tuple[tuple[str, float, int, str, int, str, float], ...],
    scene: _SceneRequest,
    /,
) -> dict[str, bytes]:
    """{"scene": bytes}: the recording of calls (call, time, actor, text, other, name, value)."""

def playbooks() -> list[dict[str, Any]]:
    """The playbooks of lab.incident_drill, with their places, causes, actions, signals and sentences."""

def fitted_design(
    model: str, params: NDArray[Any], pool: Pool = (), /
) -> tuple[tuple[str, NDArray[Any], list[tuple[bytes, int]]], list[str], list[str]]:
    """The design that one row of lab.testbed runs: (its setup, names of defaults, names of imposed values)."""

def component_setup(
    text: str, has_callees: bool, cold: bool, /
) -> tuple[str, NDArray[Any], list[tuple[bytes, int]]]:
    """Like setup, but with the parameters that the model has as a component of a graph."""

def setup(text: str, /) -> tuple[str, NDArray[Any], list[tuple[bytes, int]]]:
    """Read and check a model with parameters: (model, row, [(bytes, size of a row) per table])."""

def settle_call(
    model: str, params: NDArray[Any], pool: Pool, chosen: tuple[str, ...], exact: bool, with_lengths: bool, /
) -> tuple[
    NDArray[Any],
    tuple[NDArray[Any], ...],
    list[str],
    list[tuple[str, str]],
    list[str],
    str | None,
]:
    """Return (rows, tables, switches, [(idle setting, condition)], derived lengths, capped length)."""

def address(
    model: str, name: str, models: dict[str, list[str]], has_argument: Callable[[str, str, str], bool], /
) -> tuple[str, tuple[str, ...], str, str, str, str, str | None]:
    """What a name addresses: (kind, tables, row, field, part, type of its value, unit)."""

def replace_argument(text: str, name: str, value: str, /) -> str:
    """The text of a distribution with another value for an argument such as service.sigma."""

def derive(model: str, params: NDArray[Any], pool: Pool = (), /) -> NDArray[Any]:
    """A copy in which the model's own parameters replace its stored words; bad rows stay."""

def check(model: str, params: NDArray[Any], pool: Pool = (), /) -> None:
    """Every row: ranges and the model's own rules; the first bad one raises ('point 3: ...' if several)."""

def warnings(
    model: str, params: NDArray[Any], pool: Pool = (), skips_invalid: bool = False, /
) -> dict[tuple[Code, str, str, str], list[int]]:
    """The rows that have each (code, subject, sentence, condition of a setting without effect)."""

def inapplicable(
    model: str, params: NDArray[Any], pool: Pool, names: tuple[str, ...], kept: Sequence[str] | None = None,
    metrics: NDArray[Any] | None = None, /,
) -> list[tuple[str, str, bool, str]]:  # fmt: skip
    """(name, the condition that fails, whether it is changed, the names in that condition) for each parameter
    that applies in no row.
    """

def guaranteed(model: str, params: NDArray[Any], pool: Pool = (), /) -> list[str]:
    """The invariants that every row guarantees."""

def rules(model: str, params: NDArray[Any], pool: Pool, is_hosted: bool, /) -> list[str]:
    """The model's rules without a parameter that hold in some row, as sentences."""

def variations(
    model: str,
    params: NDArray[Any],
    pool: Pool,
    metrics: NDArray[Any],
    drew: bytes,
    first: int,
    count: int,
    /,
) -> NDArray[np.int8]:
    """(rows, count) dlab_variation of the columns from first on, for `merge`."""

def pieces(
    model: str, params: NDArray[Any], pool: Pool, first: int, count: int, /
) -> NDArray[np.float64] | None:
    """(rows, count) independent pieces of a run for the columns from first on; None if none is piecewise."""

def tails(
    model: str, params: NDArray[Any], pool: Pool, metrics: NDArray[Any], confidence: float, /
) -> NDArray[np.float64]:
    """(rows, 5) dlab_tail of each row of parameters with its runs, for `merge`."""

def unsettled(trends: NDArray[np.uint64], names: dict[int, str], /) -> list[tuple[int, str, int, str, float]]:
    """(point, histogram, direction of its drift or 0, sentence, size) for each unsettled one."""

def steps(model: str, params: NDArray[Any], pool: Pool = (), /) -> NDArray[np.float64]:
    """About how many steps each row takes; NaN where the model does not say."""

def row_keys(
    seed: int, points: int, reps: int, crn: bool, first_point: int = 0, first_rep: int = 0, /
) -> NDArray[np.uint64]:
    """Keys of shape (points, reps)."""

@disjoint_base
class MessageBase:
    """The members of a message, and the lookup of its fields."""

    _src: str
    _dest: str
    _body: dict[str, Any]
    @classmethod
    def _read(cls, src: str, dest: str, text: str, strings: list[str | None], /) -> Self: ...
    def __getitem__(self, name: str, /) -> Any: ...

HANDLER_NAMES: dict[str, str]  # the name of the handler for each type of message that has been seen
TIMES: dict[str, object]  # the seconds or the sampler for the text of a time

@final
class NodePool:
    """What `self.pool` returns. `async with` holds one of its places."""

    @property
    def busy(self) -> int: ...
    @property
    def waiting(self) -> int: ...
    def __aenter__(self) -> Awaitable[NodePool]: ...
    def __aexit__(self, *exception: object) -> Awaitable[None]: ...
    def __deepcopy__(self, memo: object, /) -> NodePool: ...

@final
class Places:
    """The places that a pool has for one key."""

    name: str
    key: Hashable

@disjoint_base
class NodeBase:
    """The methods of a node that run for every message."""

    _dl_stage: Any
    _dl_has_sizes: bool
    @property
    def now(self) -> float:
        """The monotonic clock of this node in s. It drifts but never jumps."""
    @property
    def wall(self) -> float:
        """The wall clock of this node in s. It can be off and can jump."""
    def pool(
        self, name: str, size: int = 1, key: Hashable = None, timeout: TimeOrRange | None = None
    ) -> NodePool:
        """Hold one of ``size`` places, as in ``async with self.pool("connections", 10):``."""
    def sleep(self, time: TimeOrRange) -> Coroutine[Any, Any, None]:
        """Wait for a time, as in ``await self.sleep("50ms")``."""
    def until(
        self, condition: Callable[[], object], timeout: TimeOrRange | None = None
    ) -> Coroutine[Any, Any, None]:
        """Wait until a function returns true, as in ``await self.until(lambda: self.is_ready)``."""
    def call(
        self,
        dest: str,
        type: str | Mapping[str, Any],
        /,
        *,
        timeout: TimeOrRange | None = None,
        **fields: Any,
    ) -> Coroutine[Any, Any, Message]:
        """Send a request and wait for its reply, as in ``reply = await self.call("n0", "get", key=1)``."""
    def record(self, name: str, value: float = 1) -> None:
        """Add a value to a result that the class declares in ``RESULTS``."""
    def on_message(self, message: Any) -> Any:
        """Called for each message. By default, it calls ``on_TYPE(message)``; - in a type becomes _."""
    def send(self, dest: str, type: str, /, **fields: Any) -> None:
        """Send a message of this type to a node, a client or a service. The fields must be JSON data."""
    def send_body(self, dest: str, body: dict[str, Any]) -> None:
        """Send a message that is given as a dict with the key "type", for example to forward one."""
    def reply(self, message: MessageBase | Sequence[Any], type: str, /, **fields: Any) -> None:
        """Answer a message, now or later. Instead of the message, its ``address`` can be given."""
    def set_timer(self, name: str, after: TimeOrRange) -> None:
        """Call ``on_timer(name)`` after a time, given in s or as text such as "50ms"."""

@disjoint_base
class StageBase:
    """The steps of the nodes of a run."""

    nodes: list[Any]
    senders: Sequence[str]
    numbers: dict[str, int]
    host: Any
    calls: int
    stepping: Any
    delivered: set[str]
    fired: set[str]
    _message_type: type[MessageBase]
    _tallies: dict[str, Tally] | None
    _forgets_origins: bool
    _strings: list[str | None]
    def step(self, event: int, k: int, data: Any, src: int, /) -> None: ...

@disjoint_base
class Wait:
    """What a task waits for."""

    __name__: str
    runner: Runner | None
    condition: Callable[[], object] | None
    places: Places | None
    timer: str | None
    dests: tuple[str, ...]
    ids: tuple[int, ...]
    type: str
    gathers: bool
    is_unstarted: bool
    def __await__(self) -> Generator[Self, None, Any]: ...
    def __next__(self) -> Self: ...
    def send(self, value: None, /) -> Self: ...
    def throw(self, error: Any, /) -> Any: ...
    def close(self) -> None: ...

@disjoint_base
class Tally:
    """The values of one result."""

    times: list[float]
    values: list[float]
    total: float
    count: int
    def __new__(cls, kind: str, warmup: float, duration: float, /) -> Self: ...
    def add(self, value: float, true_time: float, /) -> None: ...

@final
class Runner:
    """A coroutine and its progress."""

    coroutine: Coroutine[Any, Any, Any]
    waits_for: Any
    pending_error: BaseException | None
    granted: Places | None
    name: str
    creator: Runner | None
    awaiters: list[Runner] | None
    failed_children: dict[Runner, BaseException] | None
    value: Any
    error: BaseException | None
    failed_at: float
    must_cancel: bool
    is_cancel_requested: bool
    is_done: bool
    is_held: bool

@disjoint_base
class TasksBase:
    """The steps and the waits of the tasks of a node. csrc/binding/node_tasks.h describes the members."""

    node: Any
    host: Any
    calls: dict[int, Any]
    timers: dict[str, Any]
    timer_pools: dict[str, tuple[bytearray, list[str]]]
    runners: dict[Runner, None]
    conditions: list[Wait]
    pools: dict[str, dict[Hashable, Places]]
    has_ended: bool
    is_enclosed: bool
    ready: list[Any]
    current: Any
    mistake: BaseException | None
    first_id: int
    next_id: int
    id_step: int
    def step(self, handle: Callable[..., object], /, *arguments: object) -> None: ...
    def advance(self, runner: Runner, /) -> None: ...
    def wake(self, runner: Runner, error: BaseException | None, /) -> None: ...
    def add(self, coroutine: Coroutine[Any, Any, Any], creator: Runner | None, /) -> Runner: ...
    def fire(self, name: str, /) -> object: ...
    def send_requests(
        self, wait: Wait, dests: tuple[str, ...], body: dict[str, Any], timeout: object, /
    ) -> None: ...
    def is_reply(self, message: Any, /) -> bool: ...
    def deliver(self, message: Any, /) -> object: ...
    def end_wait(self, wait: Wait, value: object, error: BaseException | None, /) -> None: ...

@final
class Host:
    """Servers whose steps are the methods begin, step, crash and check of the stage."""

    def __new__(
        cls,
        stage: Any,
        invariants: Sequence[str] = (),
        workload: str | None = None,
        options: str | None = None,
        as_maelstrom: bool = False,
        promises: tuple[int, bytes, int, bool, bool] | None = None,
    ) -> Host: ...
    def clocks(self, node: int, /) -> tuple[float, float, float]: ...
    def send(self, to: int, body: dict[str, Any], size: int | None = None, /) -> None: ...
    def work(self, seconds: float, /) -> None: ...
    def set_timer(self, name: str, least: float, most: float, /) -> None: ...
    def cancel(self, name: str, /) -> None: ...
    def persist(self, data: bytes, /) -> None: ...
    def persisted(self) -> bytes | None: ...
    def pending_writes(self) -> int: ...
    def note(self, text: str, /) -> None: ...
    def agree(self, statement: str, /) -> None: ...
    def stop(self) -> None: ...
    def show(self, lane: str, /) -> None: ...
    def now(self) -> float: ...
    def true_time(self) -> float: ...
    def wall(self) -> float: ...
    def random(self) -> float: ...
    def below(self, n: int, /) -> int: ...
    def outcome(self) -> dict[str, Any]: ...
    def schema(self) -> dict[str, Any]: ...
    def bytes(self, key: int, /) -> Any: ...
    def history(self) -> dict[str, Any] | None: ...
    def close(self) -> None: ...

def swarm(
    play: Callable[[dict[str, Any], object], str | bool | None],
    *,
    seed: int = 1,
    sizes: tuple[int, ...] = (),
    excluded: tuple[str, ...] = (),
    duration: float = 0.0,
    heal_time: float = 0.0,
    runs_max: int = 0,
    steps_max: int = 0,
    run_steps_max: int = 0,
    shrink: bool = True,
    replay: NDArray[np.uint64] | None = None,
    least_scale: float = 0.0,
    fetch: Callable[[bytes, int], bytes | bool | None] | None = None,
    ahead: tuple[bytes, int] | tuple[()] = (),
) -> dict[str, Any]:
    """Search as in <distlab/swarm.h>, or play the schedule `replay` once.

    play(plan, run) makes one run with sweep(..., swarm=run). It returns None, or the cause of a violation
    that the run's trial does not know of, or False to stop the search. fetch(course, number) returns the
    tally of a run that was played elsewhere, or None, or False. With ahead=(course, number), only that run is
    played, and the result has only its tally.
    """

def script_step(event: str, node: str, peer: str, what: str, amount_ns: int, /) -> str | None:
    """The words of a step of a script, or None if no event has this name."""

def script_margin(first: int, last: int, time_ns: int = -1, /) -> str:
    """The beginning of a script's line: the numbers of its steps, and its time."""

def swarm_excluded_by(setting: str, is_zero: bool, /) -> str | None:
    """The kind of fault that a user excludes by giving this setting, or None."""

def swarm_of_model(
    model: str,
    params: NDArray[Any],
    given: str,
    *,
    pool: Pool = (),
    size: str | None = None,
    seed: int = 1,
    sizes: tuple[int, ...] = (),
    excluded: tuple[str, ...] = (),
    runs_max: int = 0,
    steps_max: int = 0,
    run_steps_max: int = 0,
    shrink: bool = True,
    replay: NDArray[np.uint64] | None = None,
    scene: tuple[Any, ...] | None = None,
    memory_max: int = 0,
    token: Token | None = None,
    threads: int = 0,
    inherited: str | None = None,
) -> dict[str, Any]:
    """Search as in <distlab/model_swarm.h>, or play the schedule `replay` once."""

def sweep(
    model: str,
    params: NDArray[Any],
    keys: NDArray[np.uint64],
    *,
    pool: Pool = (),
    wanted: Sequence[str] = (),
    threads: int = 0,
    steps_max: int = 0,
    memory_max: int = 0,
    keep_max: int = 0,
    mask_errors: bool = False,
    token: Token | None = None,
    progress: Callable[[int, int], Any] | None = None,
    fail_at: int = 0,
    choices: NDArray[np.uint64] | None = None,
    record: bool = False,
    ask: Callable[[list[str]], int | None] | None = None,
    host: Host | None = None,
    scene: _SceneRequest | None = None,
    trace_window: tuple[float, float] | None = None,
    policies: Sequence[tuple[object, ...]] = (),
    swarm: object = None,
    code: object = None,
) -> dict[str, Any]:
    """Run keys.size rows; row i takes params[i // reps] with reps = keys.size // params.size.

    One row may be decided by choices (replayed) or by ask (a function of a list of texts; None ends the run),
    and recorded: then choices (uint64), skipped and incomplete are returned too. An exception about one row
    has its number as `row`.

    Returns metrics (1-D, metrics_dtype), fingerprints (uint64, one a row; 0: none), buckets (uint64),
    outputs {name: (rows, offsets uint64)}, failures [(row, code name, text)], account [(subject, asked, item,
    count, point, rep, text)]. GIL released; signals and progress(done, total) about every 50 ms.
    """

def levels(model: str, /) -> list[tuple[str, str]]:
    """(name, description) of each quantity that can serve as a level."""

def rare(
    model: str,
    params: NDArray[Any],
    key: int,
    level: str | None,
    reaches: int,
    *,
    pool: Pool = (),
    precision: float = 0.0,
    confidence: float = 0.0,
    runs_max: int = 0,
    threads: int = 0,
    token: Token | None = None,
    progress: Callable[[int, int], Any] | None = None,
    only_check: bool = False,
) -> dict[str, Any]:
    """Study a rare event for one row of params. Returns the out members of dlab_rare."""

def enumerate(
    model: str,
    params: NDArray[Any],
    key: int,
    *,
    pool: Pool = (),
    runs_max: int = 0,
    steps_max: int = 0,
    memory_max: int = 0,
    keep_max: int = 0,
    token: Token | None = None,
    progress: Callable[[int, int], Any] | None = None,
    fail_at: int = 0,
    policies: Sequence[tuple[object, ...]] = (),
) -> dict[str, Any]:
    """Run one row of params once for every way its coins can fall; runs_max 0: a million.

    Returns metrics, weights (float64, sum 1), fingerprints, buckets, and choices (uint64 of all runs, run i
    has offsets[i]:offsets[i + 1]). total is 0 in progress(done, total).
    """

def search(
    model: str,
    params: NDArray[Any],
    settings: dict[str, str],
    *,
    pool: Pool = (),
    key: int = 0,
    threads: int = 0,
    memory_max: int = 0,
    replay: NDArray[np.uint64] | None = None,
    radius: int = -1,
    token: Token | None = None,
) -> dict[str, Any]:
    """Search the schedules of a model's system for one that violates an invariant.

    settings are those of the scope and of the search, as text. With replay that schedule runs instead.
    Returns verdict, limit, broken, counts, steps [(choice, who, words)], trace (rows, or None) and, for a
    radius from 0 on, near (states, edges). After a replay, next is what is possible then [(choice, words)].
    KeyboardInterrupt ends the search, not the call.
    """

def explorable(model: str, /) -> tuple[str, dict[str, str]] | None:
    """(settings that make the model small enough to explore, {bug: settings that find it}); None: it cannot."""

def columns(
    model: str, metrics: NDArray[Any], buckets: NDArray[np.uint64], output: str | None = None, /
) -> NDArray[Any]:
    """Expanded columns, one float64 field each, same shape as metrics.

    With output, here and below, metrics are rows of that output table and buckets the cells of its histograms.
    """

def merge_failed(
    model: str,
    metrics: NDArray[Any],
    buckets: NDArray[np.uint64],
    index: NDArray[np.int64],
    offsets: NDArray[np.int64],
    confidence: float,
    output: str | None,
    column: int,
    variations: NDArray[np.int8] | None,
    failed: NDArray[np.float64],
    influence: NDArray[np.float64] | None,
    /,
) -> NDArray[np.float64]:
    """(groups, 5): like `merge` for one time, but each row's share in `failed` is infinitely slow."""

def compare_infinite(
    is_ratio: bool,
    a: tuple[float, float, float],
    failed_a: NDArray[np.float64],
    b: tuple[float, float, float],
    failed_b: NDArray[np.float64],
    of_answers: tuple[float, float, float, float, int],
    paired: bool,
    confidence: float,
    /,
) -> tuple[float, float, float, float, int]:
    """(mean, low, high, se, n) of b - a or b / a, where failures make a side infinite."""

def merge(
    model: str,
    metrics: NDArray[Any],
    buckets: NDArray[np.uint64],
    index: NDArray[np.int64],
    offsets: NDArray[np.int64],
    confidence: float,
    output: str | None = None,
    first: int = 0,
    count: int = -1,
    variations: NDArray[np.int8] | None = None,
    per_run: bool = False,
    influence: NDArray[np.float64] | None = None,
    pieces: NDArray[np.float64] | None = None,
    tails: NDArray[np.float64] | None = None,
    /,
) -> NDArray[np.float64]:
    """(groups, columns, 5): mean low high se n over the rows index[offsets[g]:offsets[g + 1]].

    Only count columns from first on; -1: all the others.
    """

def quantiles(
    model: str,
    metrics: NDArray[Any],
    buckets: NDArray[np.uint64],
    metric: str,
    q: NDArray[np.float64],
    index: NDArray[np.int64],
    offsets: NDArray[np.int64],
    output: str | None = None,
    /,
) -> NDArray[np.float64]:
    """(groups, len(q)) quantiles of merged histograms, SI units."""

def buckets(
    model: str,
    metrics: NDArray[Any],
    buckets: NDArray[np.uint64],
    metric: str,
    index: NDArray[np.int64],
    output: str | None = None,
    /,
) -> tuple[NDArray[np.float64], NDArray[np.uint64]]:
    """(edges, counts) of the merged histogram, SI units, len(edges) == len(counts) + 1."""

def resample(
    model: str,
    output: str,
    rows: NDArray[Any],
    offsets: NDArray[np.uint64],
    column: str,
    times: NDArray[np.float64],
    cells: NDArray[np.uint64] | tuple[()] = (),
    /,
) -> NDArray[np.float64]:
    """(rows of the sweep, len(times)): a series held on a common grid."""

def trace_schema(model: str, /) -> dict[str, Any] | None:
    """Names behind the numbers of the output table "trace"; None: the model has no trace.

    types drops keeps faults statuses roles invariants: lists of names; messages timers requests applies notes
    states: lists of (name, name of a or None, name of b or None).
    """

def trace_scene(rows: NDArray[Any], schema: dict[str, Any], scene: _SceneRequest, /) -> dict[str, bytes]:
    """{"scene": bytes}: the recording of a trace for scene=(begin, end, rows_max, names)."""

def trace_lines(model: str, rows: NDArray[Any], /) -> list[str]:
    """A line of text for each row of the output table "trace": who did what, with whom."""

def trace_clocks(rows: NDArray[Any], nodes: int, /) -> NDArray[np.uint32]:
    """Vector clocks (rows, nodes): how many events of each node are known at each row.

    Event j happened before event k when clocks[j, node of j] <= clocks[k, node of j] and j is not k. What the
    network or a fault does (drop, duplicate, fault, heal, broken) counts nothing and shows what its node knows.
    """

def fault_table() -> dict[str, Any]:
    """The table of fault plans: name doc series columns dtype, as in a description of a model."""

def fault_check(row: NDArray[Any], names: dict[str, str], pool: Pool = (), /) -> None:
    """Refuse a fault that no model can take; names: {column: what the caller calls it}."""

def theory(model: str, params: NDArray[Any], pool: Pool = (), /) -> NDArray[np.float64]:
    """(rows, len(theory_columns)); NaN where no closed form holds."""

def theory_reasons(model: str, params: NDArray[Any], pool: Pool = (), /) -> list[dict[str, str]]:
    """For each row, {column: the assumption that fails, or ""} of the closed forms that are NaN."""

def parse_distribution(text: str, unit: str | None = "s", /) -> tuple[NDArray[Any], NDArray[Any] | None]: ...
def format_distribution(record: NDArray[Any], pool: Pool = (), /) -> str: ...
def distribution_moments(record: NDArray[Any], pool: Pool = (), /) -> tuple[float, float]:
    """(mean, variance)."""

def distribution_cdf(
    record: NDArray[Any], x: NDArray[np.float64], pool: Pool = (), /
) -> NDArray[np.float64]: ...
def distribution_quantile(
    record: NDArray[Any], p: NDArray[np.float64], pool: Pool = (), /
) -> NDArray[np.float64]: ...
def distribution_sample(
    record: NDArray[Any], n: int, key: int, pool: Pool = (), /
) -> NDArray[np.float64]: ...
def time_sampler(record: NDArray[Any], pool: Pool, name: str, mean_max: float, /) -> object: ...
def sampler_draw(sampler: object, uniform: float, /) -> float: ...
def quantity(text: str, unit: str | None = None, /) -> float: ...
def nearest(wanted: str, names: Sequence[str], /) -> str | None: ...

Interval = tuple[float, float, float, float, int]  # mean low high se n

def estimate_mean(
    x: NDArray[np.float64], within: tuple[float, float, bool, int], confidence: float, /
) -> tuple[Interval, NDArray[np.float64]]: ...
def estimate_contrast(
    ratio: bool,
    a: tuple[float, float, float],
    influence_a: NDArray[np.float64],
    b: tuple[float, float, float],
    influence_b: NDArray[np.float64],
    paired: bool,
    within: tuple[float, float, int, bool],
    confidence: float,
    /,
) -> Interval: ...
def proportion_interval(successes: float, trials: float, confidence: float = 0.95, /) -> Interval: ...
def quorum_read(
    texts: tuple[str, ...], names: tuple[str, ...], /
) -> tuple[tuple[str, ...], list[NDArray[np.uint32]]]:
    """(names, minimal sets of each expression as masks): node i of names is bit i.

    Above 20 nodes, the list of sets is empty.
    """

def quorum_ask(
    question: str,
    reads: str,
    writes: str | None,
    purpose: int,
    members: str,
    read_fraction: float,
    names: tuple[str, ...],
    numbers: NDArray[np.float64],
    outages: NDArray[np.float64],
    /,
) -> tuple[float, float, bool]:
    """(answer, its complement, is_bound) from <distlab/quorum.h>; GIL released.

    numbers: for each name, the probabilities of a crash and of a lie, and the zone.
    """

def quorum_search(
    times: NDArray[np.float64], read_fraction: float, latency_max: float, resilience: int, keep: int, /
) -> tuple[list[tuple[str, float]], int, int]:
    """([(expression, capacity)], tried, solved): the best systems of the nodes a, b, c ...; GIL released.

    times: of a read at each node, of a write, and until its reply, one after the other.
    """

def quorum_derive(what: str, nodes: int, masks: NDArray[np.uint32], /) -> NDArray[np.uint32]:
    """Minimal sets that meet all of these (dual), or that contain one after any one node failed (spare)."""

def fit_scalability(
    nodes: NDArray[np.float64],
    throughput: NDArray[np.float64],
    proportional: bool,
    confidence: float,
    at: NDArray[np.float64],
    /,
) -> tuple[NDArray[np.float64], NDArray[np.float64], float]:
    """(answers, forecasts, deviation): rows of mean low high se; answers are contention, coherency,
    node_throughput, peak and peak_throughput. GIL released."""

def t_quantile(p: float, df: float, /) -> float: ...
def cores() -> int: ...
def history_notation(data: bytes, /) -> str:
    """The notation of a text by its beginning: edn, jsonl or log."""

def history_read(data: bytes, notation: str, independent: int, order: str, /) -> Any:
    """A history from text; notation edn, jsonl or log; independent 0 no, 1 yes, 2 if it looks so; order
    strict, lines, times or auto. GIL released.

    Errors name the line and what was expected.
    """

def history_write(history: Any, notation: str, independent: bool, /) -> bytes: ...
def history_parts(history: Any, /) -> dict[str, Any]:
    """Copies of its tables: operations, elements, nemesis (events), texts; timed; events (how many)."""

def history_lines(history: Any, /) -> Any:
    """For each operation that history_read found, the lines of its call and reply, or 0."""

def history_open(
    operations: NDArray[Any],
    elements: NDArray[Any],
    texts: Sequence[str],
    placed: bool,
    timed: bool,
    /,
) -> Any:
    """A history from tables as history_parts gives them; unless placed, order comes from times."""

def history_generate(
    kind: str,
    seed: int,
    ops: int,
    clients: int,
    keys: int,
    values: int,
    read_fraction: float,
    crash_rate: float,
    bug_rate: float,
    think: float,
    /,
) -> tuple[Any, int]:
    """A made-up history and the number of defects planted in it."""

def history_check(
    history: Any,
    spec: str,
    *,
    criterion: str = "linearizability",
    fail: str = "never",
    initial: tuple[int, int, int] | None = None,
    states: int = 0,
    memory: int = 0,
    seconds: float = 0,
    explain: bool = True,
    shrink: bool = True,
    token: Token | None = None,
    step: Callable[..., int] | None = None,
    reads: Sequence[int] = (),
    describe: Callable[[int], str] | None = None,
    by_key: bool = False,
    bug: str = "none",
    switched_off: int = 0,
    any_initial: bool = False,
    nil_unknown: bool = False,
) -> dict[str, Any]:
    """Is the history consistent? valid (True, False, None), reason, order, window, shrunk, stuck, pending, ...

    GIL released; step(state, f, outcome, key, argument, result) gives the next state or -1.
    """

def history_sessions(
    history: Any,
    *,
    guarantees: int = 0,
    version_order: str = "real_time",
    fail: str = "never",
    initial: tuple[int, int, int] | None = None,
    clients: int = 0,
    staleness_bound: int = 0,
    versions_bound: int = 0,
    token: Token | None = None,
    skip_ambiguous: bool = False,
) -> dict[str, Any]:
    """What did users see? guarantees, sessions, keys, reads, unwritten, and by operation staleness, ..."""

def history_isolation(
    history: Any,
    *,
    levels: int = 0,
    fail: str = "never",
    initial: tuple[int, int, int] | None = None,
    max_cycle: int = 0,
    steps: int = 0,
    seconds: float = 0,
    memory: int = 0,
    exhaustive: bool = False,
    token: Token | None = None,
) -> dict[str, Any]:
    """Sets of levels passed and failed, witnesses of levels and anomalies, and counts; or a reason."""

def history_transactions(
    kind: int,
    level: int,
    seed: int,
    transactions: int,
    clients: int,
    keys: int,
    min_ops: int,
    max_ops: int,
    writes_per_key: int,
    read_fraction: float,
    predicate_fraction: float,
    abort_rate: float,
    crash_rate: float,
    planted: int,
    /,
) -> Any:
    """A generated history of transactions."""

def isolation_levels() -> list[tuple[str, str, int, int]]:
    """Each level: name, axiom, and the implied levels and forbidden anomalies as bits."""

def anomalies() -> list[tuple[str, str, str]]:
    """Each anomaly: name as a field, name in the literature, meaning."""

def k_of_n(rows: NDArray[np.float64], /) -> NDArray[np.float64]:
    """A row of availability and unavailability for each k, n and node availability in a vector."""

def formula(name: str, size: Any, x: Any, /) -> Any:
    """A closed form at each pair of two vectors."""

def guarantees() -> dict[str, str]:
    """Names of the guarantees that a history can be held against, with what they say."""

def specifications() -> dict[str, str]:
    """Names of specifications and the functions each knows."""

def plain_encode(value: Any, other: Any = None, ordered: bool = False, name: str = "self", /) -> bytes:
    """Plain data as bytes that depend on the content alone. `other` turns anything else into plain data."""

def plain_copy(value: Any, before: Any, other: Callable[[Any], Any], /) -> Any:
    """A deep copy of plain data that shares its unchanged parts with an earlier copy."""

def change_tracker() -> Any:
    """An empty tracker of changes, for `unchanged_prefix`."""

def unchanged_prefix(tracker: Any, items: list[Any], /) -> int:
    """How many leading items have certainly not changed since the last look."""

def node_workloads() -> dict[str, list[str]]:
    """The workloads of written nodes, each with the names of its options."""

def search_nodes(
    stage: Any,
    setup: tuple[Any, ...],
    settings: dict[str, str],
    *,
    key: int = 0,
    memory_max: int = 0,
    replay: Any = None,
    token: Token | None = None,
) -> dict[str, Any]:
    """As `search`, for servers whose steps are the methods `outcomes` and `judge` of the stage."""

def plain_decode(data: bytes, other: Any = None, set: Any = ..., frozen: Any = ..., /) -> Any:
    """The value that `plain_encode` was given. `other` gets what the encoder's has returned."""
