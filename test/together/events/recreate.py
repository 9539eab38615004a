"""A topic is deleted and made again with other settings. Then somebody may want its records back,
and follows the hint if the restore is rejected."""

import time

import checks
import runbook
from commands import CONFLICT, NOT_FOUND, PARTLY
from ledger import Span
from lines import MASK
from rows import Row

WEIGHT = 3


def happen(w, rng):
    with w.claim(rng, w.names(stands_alone=True)) as topic, w.between_disasters():
        newer = {"retention.ms": rng.randrange(10**9, 2 * 10**9)}
        if w.topics[topic].has_lines:
            newer[MASK] = "password,card"
        with runbook.without(runbook.readers(w, topic)), Span() as absence:
            w.topics[topic].absences.append(absence)
            saved = [(name, run) for name, run in runbook.generations(w)
                     if run.status == 0 and topic in runbook.whole_in(w, run)]
            w.ledger.blanks.append((topic, absence))
            loss = runbook.delete(w, Row.NAMED, topic)
            time.sleep(rng.uniform(0, 1))
            runbook.create(w, topic, **newer)
            if not saved or rng.random() < 0.3:
                return
            name, backup = saved[0]
            done = runbook.restore(w, topic, "-g", name, fine=(0, PARTLY, NOT_FOUND, CONFLICT))
            if done.status in (PARTLY, CONFLICT):
                assert "--replace" in done.err, done.outcome()
                done = runbook.restore(w, topic, "-g", name, "--replace", fine=(0, NOT_FOUND))
            if done.status:
                return
            loss.safe_before = backup.began
        checks.restored(w, topic)
