"""Apache Kafka with its Java clients against messaging.partitioned_log."""

from __future__ import annotations

import re
import zipfile

from real import programs
from real.experiment import System
from real.lab import Lab
from real.systems.kafka import assignors, failover, groups, stress, writes


def version(lab: Lab) -> str:
    with zipfile.ZipFile(min(programs.HOME.glob("kafka*/kafka-clients-*.jar"))) as jar:
        return re.search(
            r"^version=(\S+)", jar.read("kafka/kafka-version.properties").decode(), re.MULTILINE
        )[1]


EXPERIMENTS = {"assignors": assignors.EXPERIMENT, **writes.EXPERIMENTS, "group": groups.EXPERIMENT}
EXPERIMENTS |= {**stress.EXPERIMENTS, "failover": failover.EXPERIMENT}
SYSTEM = System("Kafka", ("java", "kafka"), version, EXPERIMENTS)
