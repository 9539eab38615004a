"""Crashes of the broker and of its clients (txn_clients.py) in the middle of transactions.

A round waits until every client has made progress, then crashes the broker and kills or freezes one
client. A frozen writer is thawed beside its successor, which must have fenced it.
"""

import contextlib
import glob
import itertools
import json
import os
import random
import signal
import subprocess
import sys
import time

import txn_history
import txn_requests
from broker_kill import Broker
from confluent_kafka import Consumer, KafkaError, TopicPartition
from kwire import Client

CLIENTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "txn_clients.py")
ROLES = ("writer", "writer_v2", "idempotent", "reader", "copier")
PARTITIONS = range(4)
# Small segments and frequent checkpoints bring rolls, snapshots and compaction into every round.
# Each shard has several partitions of internal topics, so that it uses its journal.
SETTINGS = (
    "rollway.shards=3",
    "log.segment.bytes=32768",
    "log.flush.offset.checkpoint.interval.ms=200",
    "log.cleaner.backoff.ms=100",
    "offsets.topic.num.partitions=7",
    "offsets.topic.segment.bytes=16384",
    "transaction.state.log.num.partitions=7",
    "transaction.state.log.segment.bytes=16384",
)


class Clients:
    """One process for each role, and the history that they write."""

    def __init__(self, directory, brokers):
        self.path, self.brokers = os.path.join(directory, "history.jsonl"), brokers
        self.history, self.partial_line = open(self.path, "w+b"), b""
        self.events, self.running, self.frozen = [], {}, []
        self.numbers = itertools.count()

    def start(self, role):
        name = "%s.%d" % (role, next(self.numbers))
        command = ["setpriv", "--pdeathsig", "KILL", sys.executable, CLIENTS]
        command += [role, name, self.brokers, self.path]
        self.running[role] = name, subprocess.Popen(command)

    def kill(self, *roles):
        for process in self.frozen + [self.running.pop(role)[1] for role in roles]:
            process.kill()
            process.wait()
        self.frozen = []

    def freeze(self, role):
        self.kill()
        self.frozen = [self.running.pop(role)[1]]
        self.frozen[0].send_signal(signal.SIGSTOP)

    def new_events(self):
        *lines, self.partial_line = (self.partial_line + self.history.read()).split(b"\n")
        events = [json.loads(line) for line in lines if line.endswith(b"}")]
        self.events += events
        return events

    def wait_for(self, roles, reached, what):
        """Keeps these roles running until reached(new events)."""
        deadline = time.time() + 300
        while not reached(self.new_events()):
            assert time.time() < deadline, "never: %s" % what()
            for role in roles:
                if role not in self.running or self.running[role][1].poll() is not None:
                    self.start(role)
            time.sleep(0.02)

    def wait_for_progress(self):
        def progressed(events):
            busy = {e["proc"] for e in events if e["type"] == "ok" and e["op"] != "poll"}
            idle.difference_update(r for r, (name, _) in self.running.items() if name in busy)
            return not idle

        idle = set(ROLES)
        self.new_events()
        self.wait_for(ROLES, progressed, lambda: "progress of %s" % idle)
        for process in self.frozen:
            process.send_signal(signal.SIGCONT)


def read_all(broker, topic):
    """[[offset, value]...] of each partition, as librdkafka reads it with read_committed."""
    settings = {"group.id": "final", "enable.partition.eof": True, "enable.auto.commit": False}
    records, reading = {p: [] for p in PARTITIONS}, set(PARTITIONS)
    with contextlib.closing(Consumer({**settings, "bootstrap.servers": broker.bootstrap})) as c:
        c.assign([TopicPartition(topic, p, 0) for p in PARTITIONS])
        while reading:
            m = c.poll(60)
            assert m is not None, "%s can not be read to its end" % topic
            if not m.error():
                records[m.partition()].append([m.offset(), m.value().decode()])
            elif m.error().code() == KafkaError._PARTITION_EOF:
                reading.discard(m.partition())
    return records


def final_reads(broker):
    read = read_all(broker, "in").items()
    return [{"op": "final", "type": "ok", "log": "in-%d" % p, "records": r} for p, r in read]


def fence(broker, clients, *roles):
    """Kills the clients and ends their transactions, as a successor would."""
    clients.kill(*roles)
    with Client(("127.0.0.1", broker.port), 60) as c:
        for role in roles:
            successor = txn_requests.Producer(c, role)
            clients.wait_for((), lambda _: successor.init() == "NONE", lambda: role + " is fenced")


def settle(broker, clients):
    """Ends the writers, lets the copier catch up, and returns the final events."""

    def copied_all(_):
        at = {e["log"]: e["offset"] for e in clients.events if e.get("group") == "copier"}
        return all(at.get(f["log"], 0) > offset for f in finals for offset, _ in f["records"][-1:])

    fence(broker, clients, "idempotent", "reader", "writer", "writer_v2", "copier")
    broker.stop_cleanly()  # what the dead had sent is in the logs now, or never will be
    broker.start()
    finals = final_reads(broker)
    clients.start("copier")
    clients.wait_for(["copier"], copied_all, lambda: "the copy is complete")
    fence(broker, clients, "copier")
    copies = read_all(broker, "out").items()
    return finals + [
        {"op": "copied", "log": "in-%d" % p, "values": [v for _, v in r]} for p, r in copies
    ]


def check_the_checker(broker, data, events):
    """Plants a bug: the broker forgets which transactions were aborted."""
    broker.stop_cleanly()
    for path in glob.glob(os.path.join(data, "in-*", "*.txnindex")):
        os.truncate(path, 0)
    for path in glob.glob(os.path.join(data, "in-*", "*.txncrc")):
        os.unlink(path)  # or the broker would notice, and rebuild the index
    broker.start()
    kinds = {anomaly.kind for anomaly in txn_history.check(events + final_reads(broker))}
    assert "failed send is readable" in kinds, "the planted bug was not caught"


def crash_rounds(broker, clients, rounds, crash):
    luck = random.Random(1)
    for _ in range(rounds):
        clients.wait_for_progress()
        time.sleep(luck.random() / 4)
        victim = luck.choice(ROLES)
        freezes = victim.startswith("writer") and luck.random() < 0.5
        (clients.freeze if freezes else clients.kill)(victim)
        crash(broker)
        broker.start()
    clients.wait_for_progress()


def txn_kill(binary, directory, rounds, crash=Broker.kill):
    """crash(broker) has to end it. Returns a summary; an anomaly is an AssertionError."""

    def rollway(*args):
        subprocess.run([binary, *args, "-q", "--brokers", broker.bootstrap], check=True, stdout=2)

    data = os.path.join(directory, "data")
    broker = Broker(binary, directory, data, *SETTINGS)
    clients = Clients(directory, broker.bootstrap)
    try:
        broker.start()
        rollway("topic", "create", "in", "out", "-p", str(len(PARTITIONS)))
        crash_rounds(broker, clients, rounds, crash)
        finals = settle(broker, clients)
        anomalies = txn_history.check(clients.events + finals)
        assert not anomalies, "%d anomalies: %s" % (len(anomalies), anomalies[:5])
        rollway("txn", "find-hanging")
        check_the_checker(broker, data, clients.events)
    finally:
        clients.kill(*clients.running)
        broker.stop()
    txns = [e["type"] for e in clients.events if e["op"] == "txn"]
    with open(os.path.join(directory, "broker.log"), "rb") as log:
        restored = log.read().count(b"restored from the journal")
    return "%d crashes, %d of %d transactions committed, %d logs restored from the journal" % (
        rounds,
        txns.count("ok"),
        txns.count("invoke"),
        restored,
    )
