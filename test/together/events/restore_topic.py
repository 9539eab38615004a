"""A topic is deleted by mistake, and restored a little later. Its senders go on."""

import time

import checks
import runbook
from ledger import Span
from rows import Row

WEIGHT = 4


def happen(w, rng):
    with w.claim(rng, w.names(stands_alone=True)) as topic, w.between_disasters():
        with runbook.without(runbook.readers(w, topic)), Span() as absence:
            w.topics[topic].absences.append(absence)
            saved_before = w.ledger.saved_before(topic)
            if w.plan.creates_topics:
                w.ledger.blanks.append((topic, absence))
            runbook.delete(w, Row.DELETED, topic, saved_before)
            time.sleep(rng.choice((0, 0, 1, 3)))
            runbook.bring_back(w, topic)
        checks.restored(w, topic)
