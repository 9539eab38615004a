"""Settings of topics and of all brokers change."""

import time

import runbook
from ledger import CLUSTER


def happen(w, rng):
    for topic in rng.sample(list(w.topics), 3):
        key, value = rng.choice(("retention.ms", "max.message.bytes")), rng.randrange(10**7, 10**8)
        runbook.alter(w, topic, {key: value})
        time.sleep(rng.uniform(0, 1))
        runbook.change(w, CLUSTER, {"log.retention.ms": value},
                       "cluster", "config", "set", f"log.retention.ms={value}")
