#!/usr/bin/python3
"""Three nodes that are never restarted, while all that has a name comes and goes: see README.md."""

import contextlib
import os
import time
import traceback
from concurrent.futures import wait

import checks
import growth
import runbook
import samples
from actors import group, guest, producer, queue, searches, shipper
from commands import WITH_PARENT
from kit import Cluster, arguments, options, parse, play
from ledger import Span
from plan import Plan, modules
from rows import Row
from visitor import Visitor
from world import World

# The seconds of each minute. The quiet ones are a multiple of the nodes' usual periods.
BUSY, SETTLING, QUIET = 42, 5, 10
# A segment is begun and deleted early in a minute, so that each sample meets as many.
ROLL, RETENTION = 50, 150
LIFETIMES = {
    "log.retention.ms": 1000 * RETENTION,
    "log.roll.ms": 1000 * ROLL,
    "log.segment.delete.delay.ms": 1000,
    "log.cleaner.delete.retention.ms": 30000,
    "offsets.retention.minutes": 1,
    "producer.id.expiration.ms": 120000,
    "transactional.id.expiration.ms": 60000,
}
PERIODS = dict.fromkeys((
    "log.cleaner.backoff.ms", "log.retention.check.interval.ms", "rollway.cold.lag.ms",
    "remote.log.manager.task.interval.ms", "offsets.retention.check.interval.ms",
    "transaction.remove.expired.transaction.cleanup.interval.ms"), 10000)
SIZES = {
    "log.segment.bytes": 1 << 20,
    "offsets.topic.segment.bytes": 1 << 20,
    "transaction.state.log.segment.bytes": 1 << 20,
    "share.coordinator.state.topic.segment.bytes": 1 << 20,
    "metadata.log.max.record.bytes.between.snapshots": 64 << 10,
    "rollway.memory.bytes": 128 << 20,
    "rollway.search.cache.bytes": 1 << 20,
    "rollway.search.cache.disk.bytes": 1 << 20,
    "rollway.cold.cache.bytes": 1 << 20,
}


class LongWorld(World):
    def settings(self):
        return {**super().settings(), **LIFETIMES, **PERIODS, **SIZES}

    def slowness(self):
        """As much has to be alive in each sample, however busy the machine is."""
        return 10

    @contextlib.contextmanager
    def step(self, what):
        """A failure decides the verdict, but the hours that follow still have something to tell."""
        try:
            yield
        except Exception as error:
            places = [f"{os.path.basename(frame.filename)}:{frame.lineno}"
                      for frame in traceback.extract_tb(error.__traceback__)[1:]]
            self.tell(f"{what} fails at {' '.join(places)}: {error!r:.500}")
            self.find(6, f"{what} fails", [f"{error!r:.500}"])


def supervise(w, actor):
    while True:
        with w.step(actor):
            return actor.run()
        time.sleep(5)


def begin(w):
    """Returns the visitors. The other actors check themselves by all that was ever written."""
    w.cluster.start()
    w.await_nodes()
    w.actors = [actor for module in (producer, group, queue, shipper, searches, guest)
                for actor in module.cast(w)]
    w.actors.remove(w.topics.pop("archive").actor)  # it waits for the end of a seed's events
    w.ledger.may_lose(Row.RETENTION, "orders", ids=set())  # it may overtake the stalled group
    for name in w.topics:
        runbook.create(w, name)
    visitors = [Visitor(w, name, module) for name, module in modules("visitors").items()
                if name in (options.only or [name])]
    for one in w.actors + visitors:
        one.prepare()
    for actor in w.actors:
        actor.is_stalled = True
        w.threads.submit(supervise, w, actor)
    return visitors


def start_control():
    """A cluster that nobody uses. Its processor time shows what the machine adds to all."""
    control = Cluster(start=False, voters=3, rollway_shards=2)
    for node in control.nodes:
        node.wrap = WITH_PARENT
    control.start()
    return control


def check_records(w):
    """While nobody writes. The ledger forgets what retention may take before the next check."""
    with Span() as moment:
        logs = w.read_all(w.topics)
    for topic, stored in logs.items():
        entries = w.ledger.records[topic]
        if not w.topics[topic].is_compacted:
            del entries[:sum(entry.sent < moment.ended - RETENTION / 2 for entry in entries)]
            ids = {entry.id for entry in entries}
            stored = [record for record in stored if record.id in ids]
        checks.records(w, 1, topic, topic, stored, moment)


def be_busy(w, visitors, end):
    before = {actor: actor.progress for actor in w.actors}
    for actor in w.actors:
        actor.is_stalled = False
    tasks = [w.threads.submit(visitor.work, options.visits, end) for visitor in visitors]
    time.sleep(max(end - time.monotonic(), 0))
    wait(tasks)
    for actor in w.actors:
        actor.is_stalled = True
    w.find(6, "actors stand still", [a for a in w.actors if a.progress == before[a]])
    for notes in w.bucket.requests, w.bucket.headers, w.hook.posts:
        notes.clear()


def judge(w, taken):
    for node in w.cluster.nodes:
        rows = growth.compare([sample[node] for sample in taken])
        for row in rows:
            w.tell(f"{node}: {row}")
        w.find(7, f"{node} grows", [row for row in rows if row.has_grown()])


def live():
    plan = Plan(0, [[]])
    plan.size = 3
    w, second_half = LongWorld(plan), []
    visitors, control = begin(w), start_control()
    began = time.monotonic()
    for minute in range(options.minutes):
        start = began + 60 * minute
        if time.monotonic() > start + BUSY / 2:
            w.tell(f"minute {minute + 1} is left out, since the one before has not ended in time")
            continue
        time.sleep(max(start - time.monotonic(), 0))
        with w.step("the check of the records"):
            check_records(w)
        be_busy(w, visitors, start + BUSY)
        time.sleep(SETTLING)
        with w.step("a sample"):
            sample = samples.take(w, control, QUIET)
            w.tell(f"minute {minute + 1}: {samples.line(sample)}")
            second_half += [sample] * (minute >= options.minutes // 2)
    w.tell("came and went: " + ", ".join(f"{v.gone} {v}" for v in visitors))
    due = 0.9 * options.visits * (options.minutes - 1)
    w.find(7, "too few came and went", [v for v in visitors if v.gone < due])
    with w.step("the verdict"):
        judge(w, second_half)
        checks.health_turns_green(w)
    print("".join(f"# {line}\n" for line in w.findings), end="", flush=True)
    assert not w.findings, w.findings[0]


parser = arguments()
parser.add_argument("--minutes", type=int, default=120, help="under 40, the nodes still warm up")
parser.add_argument("--visits", type=int, default=20, help="of each kind in a minute")
parser.add_argument("--only", action="append", help="this kind of visitors")
parse("program", parser=parser)
options.verbose = options.keep_failed = True
play([(f"nothing grows in the second half of {options.minutes} minutes", live)])
