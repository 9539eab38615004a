"""The oldest records of a partition are deleted, twice."""

import time

from ledger import Entry
from rows import Row


def happen(w, rng):
    topics = w.names(stands_alone=True, is_compacted=False, expires=False)
    with w.claim(rng, topics) as topic, w.between_disasters():
        for pause in 0, rng.uniform(0.5, 1.5):
            time.sleep(pause)
            stored = [record for record in w.read(topic) if record.partition == 0]
            if gone := stored[:int(len(stored) * rng.uniform(0.1, 0.7))]:
                trim = Entry(topic, "a trim")
                with w.ledger.may_lose(Row.NAMED, topic, ids={record.id for record in gone}):
                    w.insist("topic", "trim", topic, "-p", 0, "-o", gone[-1].offset + 1, "--yes")
                trim.acknowledge()
                w.ledger.trims.append((trim, gone))
                w.find(4, "trimmed records are still there", list({*gone} & {*w.read(topic)}))
