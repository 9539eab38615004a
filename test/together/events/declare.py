"""A tool such as Terraform applies the declared settings of all topics with AlterConfigs, which
removes every other setting. It does not know about restores."""

import contextlib
import time

from kit import errors
from kit.requests import OF_TOPIC

WEIGHT = 3


def happen(w, rng):
    for _ in range(3):
        w.tell("the declared settings are applied")
        for topic in w.topics:
            with w.topics[topic].settings_lock, contextlib.suppress(OSError):
                apply(w, rng.choice(w.cluster.nodes), topic)
        time.sleep(rng.uniform(0.3, 1))


def apply(w, node, topic):
    declared = {e.key: e.id for e in w.ledger.settings[topic] if e.key != "replicas"}
    entries = [w.ledger.set(topic, *pair) for pair in declared.items()]
    configs = [{"name": key, "value": value} for key, value in declared.items()]
    resource = {"resource_type": OF_TOPIC, "resource_name": topic, "configs": configs}
    if not errors(node.ask("AlterConfigs", 1, resources=[resource])):
        for entry in entries:
            entry.acknowledge()
