"""Stock clients (librdkafka) that run beside a scenario and remember what they were told, and the
check of that history against every replica."""

import collections
import contextlib
import itertools
import threading
import time
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import confluent_kafka as ck

from . import security, txn_history
from .checks import PATIENCE, until
from .cluster import Cluster
from .history import Anomaly, Event
from .requests import Record, dotted, numbered
from .run import note, step

# They come back sooner than by default, which only saves time.
EAGER: dict[str, Any] = {
    "reconnect.backoff.max.ms": 200, "topic.metadata.refresh.interval.ms": 1000
}

Seen = collections.namedtuple("Seen", "partition offset value time assignment")
Commit = collections.namedtuple("Commit", "partition offset time")
Logs = dict[int, list[Record]]  # by partition

_numbers = itertools.count(1)


class Client(threading.Thread):
    """Runs work() until finish(). `errors`: what has reached the application."""

    def __init__(self) -> None:
        super().__init__(daemon=True, name="%s%d" % (type(self).__name__.lower(), next(_numbers)))
        self.errors: list[str] = []
        self.ending = False

    def work(self) -> None:
        raise NotImplementedError

    def run(self) -> None:
        try:
            self.work()
        except Exception as e:  # sound() tells the scenario
            self.errors.append(repr(e))

    def sound(self) -> bool:
        assert not self.errors, f"{self.name} gets {len(self.errors)} errors: {self.errors[0]}"
        return True

    def finish(self) -> None:
        self.ending = True
        until(lambda: self.sound() and not self.is_alive(), f"{self.name} does not end")
        self.sound()


class Writer(Client):
    """An idempotent producer of numbered values, to the partitions in turn, about 200 a second."""

    def __init__(
        self, cluster: Any, topic: str, partitions: int = 1, pause: float = 0.005, **keys: Any
    ) -> None:
        super().__init__()
        self.topic, self.partitions, self.pause = topic, partitions, pause
        self.sent: dict[str, int] = {}  # the partition of each value
        self.acked: dict[str, int] = {}  # its offset
        self.times: list[list[float]] = [[] for _ in range(partitions)]
        self.rests = self.shall_rest = False
        settings = {"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True}
        self.producer = ck.Producer({**settings, **EAGER, **security.client_keys(), **dotted(keys)})
        self.start()

    def delivered(self, error: Any, message: Any) -> None:
        if error:
            self.errors.append("%s: %s" % (message.value().decode(), error.str()))
        else:
            self.acked[message.value().decode()] = message.offset()
            self.times[message.partition()].append(time.monotonic())

    def work(self) -> None:
        while not self.ending:
            self.rests = self.shall_rest and len(self.acked) == len(self.sent)
            if self.shall_rest:
                self.producer.poll(0.01)
                continue
            value, partition = f"{self.name}-{len(self.sent)}", len(self.sent) % self.partitions
            self.sent[value] = partition
            self.producer.produce(
                self.topic, value, partition=partition, on_delivery=self.delivered
            )
            time.sleep(self.pause)
            self.producer.poll(0)
        while self.producer.flush(1):
            pass

    def goes_on(self, more: int = 10) -> None:
        """Waits until every partition has acknowledged so many records that are sent from now."""
        first = len(self.sent) + (more - 1) * self.partitions
        wanted = numbered(self.name, self.partitions, first)
        until(
            lambda: self.sound() and all(value in self.acked for value in wanted),
            lambda: f"{self.name} is stuck: {len(self.acked)} of {len(self.sent)} acknowledged",
        )

    @contextlib.contextmanager
    def resting(self) -> Iterator[None]:
        """No record is under way in the block, so faults that come in turn there come at once."""
        self.shall_rest = True
        until(lambda: self.sound() and self.rests, f"{self.name} does not come to rest")
        yield
        self.shall_rest = False
        until(lambda: not self.rests, f"{self.name} rests on")

    def gap(self, since: float) -> float:
        """The longest time that a partition acknowledged nothing, of those that end after this."""
        return max(b - a for t in self.times for a, b in zip(t, t[1:]) if b > since)

    def history(self) -> Iterator[Event]:
        for value, partition in self.sent.items():
            event = {"op": "send", "proc": self.name, "log": partition, "value": value}
            yield {**event, "type": "invoke"}
            if value in self.acked:
                yield {**event, "type": "ok", "offset": self.acked[value]}


class Reader(Client):
    """A consumer of all partitions from their start, or a member of `group`. With `commits`, it
    commits after each handful of records and remembers which commits were acknowledged."""

    def __init__(
        self, cluster: Any, topic: str, partitions: int = 1, group: str | None = None,
        commits: bool = False, **keys: Any,
    ) -> None:
        super().__init__()
        self.commits, self.losses = commits, 0
        self.seen: list[Seen] = []
        self.committed: list[Commit] = []
        self.owns: set[int] = set()
        settings = {
            "bootstrap.servers": cluster.bootstrap,
            "group.id": group or "none",
            "check.crcs": True,
            "enable.auto.commit": bool(group) and not commits,
            "auto.offset.reset": "earliest" if group else "error",
            "heartbeat.interval.ms": 300,
            "fetch.error.backoff.ms": 100,
            "on_commit": self.acknowledged,
        }
        self.consumer = ck.Consumer({**settings, **EAGER, **security.client_keys(), **dotted(keys)})
        if group:
            self.consumer.subscribe([topic], self.assigned, self.revoked, self.revoked)
        else:
            start = ck.OFFSET_BEGINNING
            self.consumer.assign([ck.TopicPartition(topic, i, start) for i in range(partitions)])
        self.start()

    def assigned(self, _: Any, partitions: list[Any]) -> None:
        self.owns.update(p.partition for p in partitions)

    def revoked(self, _: Any, partitions: list[Any]) -> None:
        self.owns.difference_update(p.partition for p in partitions)
        self.losses += bool(partitions)

    def acknowledged(self, error: Any, partitions: list[Any]) -> None:
        """A commit may fail; one that succeeds has to hold."""
        good = [p for p in partitions if not error and not p.error and p.offset >= 0]
        self.committed += [Commit(p.partition, p.offset, time.monotonic()) for p in good]

    def work(self) -> None:
        while not self.ending:
            ends = {}
            polled: Iterator[Any] = iter(lambda: self.consumer.poll(0.05), None)
            # Not consume(): a rebalance in the middle of it would blur which assignment read what.
            for m in itertools.islice(polled, 20):
                if m.error():
                    self.errors.append(m.error().str())
                    continue
                where = m.partition(), m.offset()
                self.seen.append(Seen(*where, m.value().decode(), time.monotonic(), self.losses))
                ends[m.topic(), m.partition(), self.losses] = m.offset() + 1
            # What was read before a rebalance is read again, so it must not be committed after it.
            offsets = [
                ck.TopicPartition(topic, partition, end)
                for (topic, partition, losses), end in ends.items()
                if losses == self.losses
            ]
            if self.commits and offsets:
                # librdkafka 2.0.2 can hang in a synchronous commit whose broker is killed.
                self.consumer.commit(offsets=offsets, asynchronous=True)
        self.consumer.close()

    def history(self) -> Iterator[Event]:
        for s in list(self.seen):
            event = {"op": "poll", "type": "ok", "proc": f"{self.name}/{s.assignment}"}
            yield {**event, "log": s.partition, "records": [[s.offset, s.value]]}


class Watcher(Client):
    """Asks all brokers again and again. No leader epoch may have two leaders, and the end of a
    partition may not go back, unless a leader tells it that does not know of its successor yet."""

    def __init__(self, cluster: Cluster, topic: str) -> None:
        super().__init__()
        self.cluster, self.topic = cluster, topic
        self.leaders: dict[tuple[int, int], int] = {}
        self.ends: dict[int, tuple[int, int]] = {}
        self.start()

    def look_at(self, node: Any) -> None:
        for i, p in enumerate(node.view(2).topics.get(self.topic, [])):
            first = self.leaders.setdefault((i, p.epoch), p.leader) if p.leader >= 0 else p.leader
            assert first == p.leader, f"partition {i} has two leaders: {first} and {p}"
            if p.leader == node.id:
                with node.client(2) as c:
                    error, end, _ = c.offset(self.topic, i)
                epoch, before = self.ends.get(i, (-1, -1))
                if error == "NONE" and p.epoch >= epoch:
                    assert end >= before, f"the end of partition {i}: {before}, {end} at {node}"
                    self.ends[i] = p.epoch, end

    def work(self) -> None:
        while not self.ending:
            for node in self.cluster.running():
                try:
                    self.look_at(node)
                except OSError:
                    pass  # it has just been killed or paused
            time.sleep(0.05)


def fill(cluster: Any, topic: str, megabytes: int, partition: int = 0) -> None:
    """Writes records of 10 kB, each with its number in front."""
    settings = {"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True}
    settings.update(security.client_keys())
    producer, outcomes = ck.Producer({**settings, **EAGER, "batch.size": 200000}), []
    for value in numbered("fill", megabytes * 100):
        value = value.ljust(10000)
        producer.produce(
            topic, value, partition=partition, callback=lambda e, _: outcomes.append(e)
        )
    assert producer.flush(PATIENCE) == 0 and not any(outcomes), list(filter(None, outcomes))[:1]


def anomalies(
    logs: Logs, clients: Iterable[Writer | Reader], by_hand: Sequence[str] = ()
) -> list[Anomaly]:
    """What is wrong with a topic, given what the clients were told. by_hand: values that the
    scenario has written itself."""
    events = [event for client in clients for event in client.history()]
    for i, log in logs.items():
        sent = {"op": "send", "type": "invoke", "log": i}
        events += [{**sent, "value": value} for value in by_hand]
        records = [[r.offset, r.value] for r in log]
        events.append({"op": "final", "type": "ok", "log": i, "records": records})
    return txn_history.check(events)


def check(
    cluster: Cluster, topic: str, writers: Sequence[Writer], readers: Sequence[Reader] = (),
    by_hand: Sequence[str] = (), once: bool = True,
) -> Logs:
    """Ends the clients. All replicas are equal; they have every acknowledged record once, in order
    and where it was acknowledged; the readers together got just that (once: none of it twice)."""
    step("the producers come to their end")
    for writer in writers:
        writer.finish()
    logs = cluster.equal_replicas(topic)
    places = {(i, r.offset) for i, log in logs.items() for r in log}

    def missed() -> list[tuple[int, int]]:
        return sorted(places - {s[:2] for r in readers if r.sound() for s in list(r.seen)})

    step("the history is checked")
    if readers:
        until(lambda: not missed(), lambda: f"the consumers do not get {missed()[:5]}")
    for reader in readers:
        reader.finish()
    found = anomalies(logs, [*writers, *readers], by_hand)
    assert not found, f"{len(found)} anomalies: {found[:3]}"
    twice = sum(len(r.seen) for r in readers) - len(places)
    assert not (once and twice > 0), f"the consumers get {twice} records a second time"
    note(f"{len(places)} records")
    return logs
