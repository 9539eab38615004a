#!/usr/bin/python3
"""docs/start/migration.md under load: from Apache Kafka and back."""

import json

from kit import SPREAD, Cluster, apache, main, note, numbered, options, same, scenario, step, until
from kit.clients import Reader, Writer, check
from kit.node import KAFKA_TIMES
from kit.transactions import Anywhere, Transactor, surely
from kit.txn_requests import Producer, read_committed

OFFSETS, STATE = "__consumer_offsets", "__transaction_state"
KAFKA_TIMES["broker.session.timeout.ms"] = 18000  # Kafka's controller, for brokers in four JVMs
KEYS = {
    "replica.fetch.backoff.ms": 100,
    "log.cleaner.backoff.ms": 1000,
    "min.insync.replicas": 2,
    "rollway.http.search": "local",
}


class Load:
    """A producer, a group, transactions, and one transaction that stays open through each move."""

    def __init__(self, c):
        self.c, self.ended = c, []
        for topic in ("t", "x"):
            c.create(topic, SPREAD)
        for topic in ("open", "trimmed"):
            c.create(topic)
        for offset in range(0, 30, 10):
            c.write("trimmed", numbered("old", 10, offset))
        c.rollway("topic", "trim", "trimmed", "-o", 20, "-y")
        self.writer = Writer(c, "t", 3, pause=0.02)
        self.reader = Reader(c, "t", 3, group="g", commits=True, session_timeout_ms=120000)
        self.transactor = Transactor(c, "x", 3)
        self.slow = Producer(Anywhere(c), "slow", v2=True)
        surely(self.slow.init)
        self.begin()

    def begin(self):
        value = b"%d" % len(self.ended)
        surely(lambda: self.slow.produce("open", 0, value))
        self.ended.append(value)

    def goes_on(self):
        self.writer.goes_on(3)
        self.transactor.goes_on()
        read = len(self.reader.seen)
        until(lambda: self.reader.sound() and len(self.reader.seen) > read, "the group stands")

    def has_moved(self):
        self.goes_on()
        self.c.end("open")
        surely(lambda: self.slow.end(True))
        until(lambda: read_committed(Anywhere(self.c), "open") == self.ended, "no commit shows")
        self.begin()
        same(numbered("old", 10, 20), [r.value for r in self.c.read("trimmed")], "the rest")

    def check(self):
        same(0, self.reader.losses, "times that the member lost its partitions")
        self.transactor.check()
        check(self.c, "t", [self.writer], [self.reader])
        note(f"longest gap between acknowledgements {self.writer.gap(0):.1f} s")


def obstacles(c):
    done = c.running()[0].try_rollway("cluster", "adopt", "--check", "--json")
    assert done.returncode in (0, 8), done.stderr
    return json.loads(done.stdout)["obstacles"]


def start_brokers(c, program, numbers, roles="broker"):
    step(f"brokers {numbers} of {program} join")
    for number in numbers:
        c.add(number, roles).program = program
    name_controllers(c)
    for number in numbers:
        c[number].start()
    c.formed()


def name_controllers(c):
    """For the nodes that start from now on."""
    ports = [n.advertises["CONTROLLER"] for n in c.nodes if "controller" in n.roles]
    c.keys["controller.quorum.bootstrap.servers"] = ",".join(f"127.0.0.1:{p}" for p in ports)


def exchange_voters(c, load, new, old):
    for verb, numbers in (("add", new), ("remove", old)):
        for number in numbers:
            step(f"quorum {verb} {number}")
            c.rollway("cluster", "quorum", verb, number)
            load.goes_on()
    same(sorted(new), c.voter_ids(), "the voters")
    c.create("under-%d" % new[0], [[n.id for n in c.running()]])


def kafka_takes_the_quorum(c, load):
    kafka = c.add_controller(101, "kafka")
    name_controllers(c)
    kafka.start()
    until(lambda: 101 in [o["replica_id"] for o in c.quorum()["observers"]], "it does not follow")
    exchange_voters(c, load, (101,), (4, 5, 6))


def retire(c, numbers):
    step(f"brokers {numbers} are drained, stopped and removed")
    c.rollway("cluster", "drain", *numbers, "--limit", "10MiB")
    for number in numbers:
        c[number].stop()
    c.formed()
    c.rollway("cluster", "remove", *numbers)


def each_kind_leads_each(c, load, ours, theirs):
    """Data, groups and transactions on either side, in all eight ways."""
    topics = ("x", OFFSETS, STATE)
    for topic in ("t", *topics):
        c.reassign(topic, dict.fromkeys(range(3), [ours, *theirs]))
    until(lambda: not c.moving(), "the partitions do not move")
    for way in (0, 1, 3, 2, 6, 7, 5, 4):
        leaders = {t: ours if way >> i & 1 else theirs[0] for i, t in enumerate(topics)}
        step(f"the leaders are {leaders}")
        for topic, leader in {**leaders, "t": leaders["x"]}.items():
            c.lead(topic, dict.fromkeys(range(3), leader))
        load.goes_on()


def own_requests_are_refused(c, node):
    member = {"group_id": "q", "member_id": "m" * 22, "subscribed_topic_names": ["t"]}
    told = node.ask("ShareGroupHeartbeat", 1, **member)
    assert told["error_code"] and "Apache Kafka" in told["error_message"], told
    c.lead("t", {0: 2})
    done = node.try_rollway("search", "writer", "-t", "t")
    assert done.returncode and "Apache Kafka" in done.stderr, done


@scenario("a cluster of Kafka 4.4 as it is formatted by default")
def _():
    options.controller = options.brokers = "kafka"
    apache.FEATURES.clear()
    c = Cluster(**KEYS)
    load = Load(c)
    load.goes_on()
    found = " ".join(obstacles(c))
    assert "disable --feature streams.version" in found and "share.version is 2" in found, found
    lower = ["--feature", "streams.version=0", "--feature", "share.version=1"]
    c.tool("kafka-features", "downgrade", *lower)
    until(lambda: not obstacles(c), lambda: f"in the way: {obstacles(c)}")

    start_brokers(c, "rollway", (4, 5, 6), "broker,controller")
    retire(c, (1,))
    each_kind_leads_each(c, load, 4, (2, 3))
    own_requests_are_refused(c, c[4])
    retire(c, (2, 3))
    load.has_moved()
    assert load.writer.name in c.rollway("search", "*", "-t", "t", "-n", 1)

    exchange_voters(c, load, (4, 5, 6), (100,))
    c.controller.stop()
    step("no JVM runs")
    load.has_moved()

    kafka_takes_the_quorum(c, load)
    start_brokers(c, "kafka", (7, 8, 9))
    retire(c, (4, 5, 6))
    load.has_moved()
    load.check()


main()
