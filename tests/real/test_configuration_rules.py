"""Small configurations on both sides of each rule by which a product reads its files."""

import json

import transcripts
from distlab._real.configuration.read import configuration
from distlab._real.products import PRODUCTS
from distlab._real.products.kafka import files as kafka_files


def taken(product, *sources, instance=None):
    """What a preset takes of some sources, and its notes on the rest."""
    found = configuration(PRODUCTS[product], sources, instance)
    notes = [line for line in found.summary if not line.startswith("Read: ")]
    return "\n".join([str(found.settings | found.parameters), *notes])


def text(*lines):
    return "".join(f"{line}\n" for line in lines)


def backend(*lines):
    return taken("haproxy", text("backend web", "mode http", *lines))


def policy(definition, applies_to="all", **more):
    return {"name": "p", "pattern": "^q", "apply-to": applies_to, "definition": definition} | more


def rabbitmq(*sources, instance=None, **definitions):
    return taken("rabbitmq", text(json.dumps(definitions)), *sources, instance=instance)


def resilience4j(*lines, instance=None):
    return taken("resilience4j", text(*(f"resilience4j.{line}" for line in lines)), instance=instance)


def alert(expression):
    return configuration(PRODUCTS["prometheus"], {"alert": "A", "expr": expression}, None).parameters


def kafka(*sources, role=None, client=None):
    """The settings in Kafka's files, without defaults, and the notes on these files."""
    files = kafka_files.Files(client)
    for source in sources:
        files.read(source, role)
    settings = {name: given.text for name, given in files.given.items() if "default" not in given.origin}
    doubts = {doubt.text: f"doubt about {doubt.setting or 'all'}" for doubt in files.doubts}
    notes = [f"{doubts.get(note, 'note')}: {note}" for note in files.notes]
    return "\n".join([f"{settings} roles={sorted(files.roles)} not modelled={files.not_modelled}", *notes])


def kafka_changes(changes):
    return {name: given.text for name, given in kafka_files.changed(changes, "change").items()}


def compose(name, **service):
    service = {"image": "x", "environment": {"KAFKA_MIN_INSYNC_REPLICAS": 2}} | service
    return text(json.dumps({"services": {name: service}}))


def manifest(kind, **content):
    return text(json.dumps({"apiVersion": "v1", "kind": kind} | content))


def pod(volumes=(), **container):
    container["env"] = [{"name": "KAFKA_MIN_INSYNC_REPLICAS", "value": "2"}]
    return manifest("Pod", spec={"containers": [container], "volumes": volumes})


@transcripts.each_case(__file__)
def test_session(case):
    transcripts.check(case, globals())
