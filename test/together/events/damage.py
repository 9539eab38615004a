"""A byte of an old batch goes bad while its node is down. Replicas repair that. Without any, the
operator does what health advises: repairs from the backup, or else gives the records up."""

import struct
import time
from pathlib import Path

import checks
import runbook
from commands import NOT_FOUND, PARTLY
from kit import batches, until
from ledger import Span
from rows import Row

WEIGHT = 2


def happen(w, rng):
    topics = w.names(stands_alone=True, is_compacted=False, expires=False)
    with w.claim(rng, topics) as topic, w.between_disasters(), Span() as damage:
        w.damages.append(damage)
        stored = [record for record in w.read(topic) if record.partition == 0]
        with w.node_out(rng) as node:
            w.demand_no_disaster()
            w.tell(f"{node} is killed")
            node.kill()
            offsets = spoil(rng, node.segments(topic)[:-1], {record.offset for record in stored})
            w.tell(f"{topic}-0 is damaged at {offsets}")
            if w.plan.size == 1:
                ids = {record.id for record in stored if record.offset in offsets}
                w.ledger.may_lose(Row.DAMAGED, topic, ids=ids,
                                  safe_before=w.ledger.saved_before(topic))
            node.start()
        if offsets and w.plan.size == 1:
            repair(w, topic, offsets)
        elif offsets:
            folder = Path(f"{node.data}/{topic}-0")
            until(lambda: not folder.exists()
                  or w.run("log", "verify", folder, is_told=False).status == 0,
                  f"{node} does not repair {topic}", 120, every=1)


def spoil(rng, segments, known):
    """Returns the offsets of the batch, which are among the known ones."""
    for path in map(Path, rng.sample(segments, len(segments))):
        data = bytearray(path.read_bytes())
        end = 12 + struct.unpack_from(">i", data, 8)[0] if data else 0
        for first, last, *_ in batches(bytes(data[:end])):
            if {first, last} <= known:
                data[end - 2] ^= 0x55
                path.write_bytes(data)
                return range(first, last + 1)
    return ()


def repair(w, topic, offsets):
    def is_readable():
        fetch = w.cluster[1].fetch_batches
        return until(lambda: {"NONE": [True], "CORRUPT_MESSAGE": [False]}.get(
            w.demand_no_disaster() or fetch(topic, 0, offsets[0], max_wait_ms=500)[0]),
            f"{topic} is not served", every=0.3)[0]

    until(lambda: is_readable() or any(topic in text for text in checks.problems(w)),
          f"health does not name the damage of {topic}", every=0.5)
    time.sleep(1)
    if not is_readable():  # cold storage may have the batch
        done = runbook.restore(w, topic, "--repair-only", fine=(0, PARTLY, NOT_FOUND))
        if not is_readable():
            if done.status == 0:
                w.find(4, "a restore succeeds and leaves the damage", [done.outcome()])
            w.insist("topic", "give-up", topic, "-p", 0, "--yes",
                     "--offsets", f"{offsets[0]}-{offsets[-1]}", fine=(0, NOT_FOUND))
