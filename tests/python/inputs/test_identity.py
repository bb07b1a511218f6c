"""The identity of points and of their code: equal for equal values, and different for any other."""

import types
import zlib

import numpy as np
import pytest

import distlab as dl
from distlab._base.descriptors import Field, Fields
from distlab._inputs import identity, params, provenance
from distlab._inputs.call import find_with, resolve
from distlab._inputs.model import find
from distlab._outputs.otlp_signals import Source

pytestmark = pytest.mark.filterwarnings("ignore:empirical")  # of the few samples

GRAPH = "services.graph"
SHOP = "name=web, calls=db; name=db"


def plan(model, points=None, **settings):
    model, settings = find_with(model, settings)
    made = resolve(model, settings, design=points, check=False)
    return made.model, made.rows.reshape(-1), made.pool


def identify(model, points=None, **settings):
    """(point identity, code identity) of each point."""
    digests = identity.identities(*plan(model, points, **settings))
    return list(zip(*(column.tolist() for column in digests), strict=True))


def draw_neighbours(field, rng):
    """Two values of a parameter or cell that differ as little as they can; None if it has only one."""
    number = rng.uniform(1, 2)
    numbers = [number, np.nextafter(number, 2)]
    if field.type == "model" or field.holds_model:
        return [f"queueing.station(arrival_rate={float(rate)!r})" for rate in numbers]
    if field.type == "distribution":
        makers = [dl.exponential, lambda x: dl.constant(1) + float(x), lambda x: dl.empirical([0.5, x, 3])]
        makers.append(lambda x: dl.distribution(f"mixture(0.5: 1, 0.5: exponential({float(x)!r}))"))
        return list(map(makers[rng.integers(len(makers))], numbers))
    if field.type == "table":
        columns = [field.table.columns[k] for k in rng.permutation(len(field.table.columns))]
        name, cells = next(
            (column.name, pair) for column in columns if (pair := draw_neighbours(column, rng))
        )
        return [dl.table({name: [cells[0], cell]}) for cell in cells]
    if field.type == "choice":
        return rng.permutation(field.choices)[:2].tolist() if len(field.choices) > 1 else None
    if field.type == "flags":
        return [set(field.choices), set(field.choices[1:])]
    texts = ["a|b", "a|c"]
    return {"double": numbers, "int": [2**60, 2**60 + 1], "bool": [False, True]}.get(field.type, texts)


def store(model, points, pool):
    """Rows with these settings, whose padding is filled with a byte that depends on the pool."""
    rows = np.full(len(points) * model.params_dtype.itemsize, len(pool.arrays), np.uint8).view(
        model.params_dtype
    )
    default = params.base_row(model, pool)
    for name in model.fields.names:
        rows[name] = default[name]
    for k, point in enumerate(points):
        for name, value in point.items():
            field = model.fields[name]
            params.put(model, rows[k : k + 1], field, params.convert(model, field, value), pool)
    return rows


@pytest.mark.parametrize("name", [model.name for model in dl.models()])
def test_every_bit_of_every_parameter_counts_and_nothing_else(name):
    model = find(name)
    rng = np.random.default_rng(zlib.crc32(name.encode()))
    points = [{field.name: value} for field in model.fields for value in draw_neighbours(field, rng) or ()]
    pool = params.Pool()
    *digests, default = identity.point_identities(
        model, store(model, [*points, {}], pool), pool.arrays
    ).tolist()
    assert [points[k] for k in range(0, len(points), 2) if digests[k] == digests[k + 1]] == []
    changed = [digest for digest in digests if digest != default]
    assert len(set(changed)) == len(changed)

    for count in (1, len(points) // 2):
        chosen = rng.permutation(len(points))[:count]
        pool = params.Pool([np.zeros(3)] * 5)
        rows = store(model, [points[k] for k in chosen], pool)
        assert identity.point_identities(model, rows, pool.arrays).tolist() == [digests[k] for k in chosen]


def as_later_version(fields, rows):
    """Fields and rows in the opposite order, with a new field, and a new choice before all others."""
    names = rows.dtype.names[::-1]
    later = np.zeros(rows.shape, [("added", "f8"), *((name, rows.dtype[name]) for name in names)])
    later_fields = [Field(name="added", type="double", default=0)]
    for field in reversed(fields):
        later[field.name] = rows[field.name]
        if field.type == "choice":
            later[field.name] += rows[field.name] >= 0
        later_fields.append(
            field | {"choices": ["added", *field.choices]} if field.type == "choice" else field
        )
    return later_fields, later


def test_a_later_version_with_another_layout_has_the_same_identities():
    model, rows, pool = plan(GRAPH, topology=f"{SHOP}, state_per=caller", state_per=["caller", "service"])
    topology = model.fields["topology"]
    columns, empty = as_later_version(topology.table.columns, topology.table.empty)
    schema = topology.table | {"columns": columns, "empty": empty, "dtype": empty.dtype}
    fields, later_rows = as_later_version(model.fields, rows)
    later = types.SimpleNamespace()
    later._distribution_fields = []
    later.mark_values = model.mark_values
    later.parameters = model.parameters
    later.fields = Fields(field | {"table": schema} if field is topology else field for field in fields)
    later.defaults = lambda: as_later_version(model.fields, model.defaults())[1]
    later_pool = [
        as_later_version(topology.table.columns, table)[1] if table.dtype == topology.table.dtype else table
        for table in pool
    ]
    expected = identity.point_identities(model, rows, pool)
    assert identity.point_identities(later, later_rows, later_pool).tolist() == expected.tolist()


def test_the_digests_that_checkpoints_store_stay_the_same():
    topology = {"web": {"calls": "db", "service": dl.empirical([1, 2])}, "db": "consensus.raft(nodes=7)"}
    ((point, _),) = identify(GRAPH, topology=topology, arrival_rate=7, state_per="caller")
    assert point.hex() == "dfb37db2fc9c3994b844854cb2208050"


def test_an_axis_a_design_a_dotted_name_and_a_cell_give_the_same_point():
    (cell,) = identify(GRAPH, topology=f"{SHOP}, workers=3")
    assert identify(GRAPH, topology=SHOP, **{"db.workers": 3}) == [cell]
    assert identify(GRAPH, topology=SHOP, **{"db.workers": [2, 3]})[1] == cell
    assert identify(GRAPH, [{"db.workers": 3}, {"db.workers": 9}], topology=SHOP)[0] == cell


def test_a_component_counts_by_value():
    def with_raft(text, **settings):
        return identify(GRAPH, topology={"db": f"consensus.raft({text})"}, **settings)

    (written,) = with_raft("nodes=7, election_timeout=250ms")
    assert with_raft("election_timeout=0.25, nodes=7") == [written]
    assert with_raft("election_timeout=0.25, nodes=7, election_spread=0.15") != [written]  # a chosen default
    other, dotted = with_raft("election_timeout=0.25", **{"db.nodes": [3, 7]})
    assert other != dotted == written


def make_policy(attempts):
    def patient(attempt, wait=0.1):
        return wait if attempt < attempts else None

    return patient


@pytest.mark.parametrize("place", ["parameter", "cell", "subject", "change"])
def test_the_arguments_of_a_policy_belong_to_the_point_and_its_source_to_the_code(place):
    def with_policy(attempts, wait):
        policy = dl.policy(make_policy(attempts), wait=wait)
        if place == "subject":
            return identify("lab.fault_campaign", subject=dl.setup(GRAPH, retry=policy))[0]
        if place == "change":
            return identify("lab.fault_campaign", fault=dl.changes(retry=policy))[0]
        return identify(GRAPH, topology=SHOP, **{"db.retry" if place == "cell" else "retry": policy})[0]

    point, code = with_policy(3, 0.5)
    edited_point, edited_code = with_policy(4, 0.5)
    slower_point, slower_code = with_policy(3, np.nextafter(0.5, 1))
    assert edited_point == point != slower_point
    assert slower_code == code != edited_code


def test_the_code_of_a_point_does_not_depend_on_the_policies_of_others():
    built_in, own = identify(GRAPH, retry=["backoff", make_policy(3)], **{"retry.wait": 0.5})
    assert [built_in] == identify(GRAPH, retry="backoff")
    assert [own] == identify(GRAPH, retry=dl.policy(make_policy(3), wait=0.5))


def test_a_correction_outdates_the_points_that_run_the_model(monkeypatch):
    def identify_all():
        topology = {"db": "consensus.raft"}
        return [
            *identify("consensus.raft"),
            *identify(GRAPH, topology=[dl.table(topology), SHOP]),
            *identify("lab.fault_campaign", subject=dl.setup(GRAPH, topology=topology)),
        ]

    before = identify_all()
    monkeypatch.setattr(find("consensus.raft"), "results_version", 1000)
    pairs = list(zip(before, identify_all(), strict=True))
    assert all(old[0] == new[0] for old, new in pairs)
    assert [old[1] != new[1] for old, new in pairs] == [True, True, False, True]


def test_a_planted_bug_is_another_point(monkeypatch):
    bug = find("consensus.raft").bugs[-1].name
    correct, given = identify("consensus.raft"), identify("consensus.raft", bug=bug)
    monkeypatch.setenv("DISTLAB_MUTANT", f"consensus.raft:{bug}")
    assert identify("consensus.raft") == given != correct


def test_a_new_parameter_counts_in_the_hash_when_it_is_set():
    settings = [{}, {"state_per": "caller"}, {"retry": dl.policies.retry.Retries}]
    settings += [{"topology": f"name=a{cell}"} for cell in ("", ", state_per=service", ", retry=backoff")]
    assert len({provenance.params_hash(*plan(GRAPH, **given)) for given in settings}) == len(settings)


def test_print_options_change_no_hash():
    plans = [plan(GRAPH, topology=f"{SHOP}, service=exponential({mean})") for mean in ("1ms", "4ms")]
    expected = [provenance.params_hash(*made) for made in plans]
    with np.printoptions(
        precision=2, suppress=True, threshold=1, edgeitems=1, formatter={"all": lambda _: ""}
    ):
        assert [provenance.params_hash(*made) for made in plans] == expected
    assert expected[0] != expected[1]


def test_parts_with_other_samples_in_a_cell_are_not_joined():
    def sweep(rate, sample):
        topology = {"db": {"service": dl.empirical([0.001, sample])}}
        return dl.sweep(GRAPH, topology=topology, arrival_rate=[rate], jobs=100, reps=1)

    assert dl.join(sweep(1, 0.002), sweep(2, 0.002)).points == 2
    with pytest.raises(ValueError, match="different values of topology"):
        dl.join(sweep(1, 0.002), sweep(2, 0.003))


def test_the_ids_of_exported_traces_follow_the_values_of_the_parameters():
    def name_run(service):
        run = dl.run(GRAPH, topology={"a": {"service": service}}, jobs=100, keep="load")
        return Source(run, 0).name

    assert name_run("lognormal(mean=1ms, scv=2)") == name_run(dl.lognormal(mean="1ms", scv=2))
    assert name_run(dl.empirical([0.001, 0.002])) != name_run(dl.empirical([0.001, 0.003]))
