#!/usr/bin/python3
"""The clients of clients.py and Kafka Streams, while each broker in turn is stopped and
started. script/interop rolling-restart fetches them and runs this."""

import collections
import functools
import os
import random
import time

from clients import JAVA, all_clients
from kit import PATIENCE, SPREAD, Cluster, arguments, note, options, play, same, step, until
from kit.programs import Programs

KEYS = {"default.replication.factor": 3, "min.insync.replicas": 2}
HANGS_AFTER = 45  # seconds: a successor waits 20 for the session of the one before


def rolling_restart(c, begins, goes_on):
    """begins(broker that stays) comes right before each stop; goes_on() waits for progress."""
    goes_on()
    for node in c.brokers:
        step(f"{node} is stopped")
        begins(c[node.id % 3 + 1])
        node.stop()
        goes_on()
        step(f"{node} is started")
        node.start()
        for topic in c[node.id % 3 + 1].view().topics:
            c.settled(topic)
    goes_on()


def write(c, topic, lines):
    text = "".join(f"{i % 3} {line}\n" for i, line in enumerate(lines))
    c.rollway("produce", topic, "-f", r"%p %v\n", stdin=text)


def committed(c, topic, *words):
    return c.rollway("consume", topic, "-e", "--read-committed", *words).splitlines()


def client_rides_through(client):
    """As a producer, as a member of a group, and as an exactly-once relay if it can be one."""

    def adapter(verb, broker, name, argument="-"):
        # After a failure KafkaJS knows only the brokers that it was given, so it gets them all.
        given = broker.address if client.has("rediscovery") else c.bootstrap
        return programs.start(*client.command, verb, given, name, argument)

    def begins(broker):
        name = f"written{len(producers)}"
        c.create(name + "-none", SPREAD)
        producers[name + "-none"] = adapter("produce", broker, name, "none")
        more()

    def more():
        lines = [str(n) for n in range(len(written), len(written) + 12)]
        written.extend(lines)
        for topic in ("read", "relayed"):
            write(c, topic, lines)

    def all_is_relayed():
        if not client.has("reconnection") and time.monotonic() > progress["at"] + HANGS_AFTER:
            relays[-1].kill()
        if relays[-1].process.poll() is not None:  # it may give up; its successor goes on
            progress["at"] = time.monotonic()
            relays[-1].ended = True
            relays.append(adapter("relay", c.running()[0], "relayed"))
        return set(committed(c, "relayed-out")) == set(written)

    def read():
        return [line for member in members for line in member.lines()]

    def all_is_read():
        if members[-1].process.poll() is not None:
            assert not client.has("new-epoch"), "the member has ended"
            members.append(adapter("member", c.running()[0], "read", "eager"))
        return set(read()) == set(written)

    def goes_on():
        more()
        progress["at"] = time.monotonic()
        until(all_is_read, "the member does not read on", 2 * PATIENCE)
        if relays:
            until(all_is_relayed, "the relay does not go on", 2 * PATIENCE, every=0.3)
        for producer in producers.values():
            producer.finish()

    c, written, producers, progress = Cluster(**KEYS), [], {}, {}
    for topic in ("read", "relayed", "relayed-out"):
        c.create(topic, SPREAD)
    with Programs(c.bootstrap) as programs:
        members = [adapter("member", c[3], "read", "eager")]
        relays = [adapter("relay", c[3], "relayed")] if client.has("transactions") else []
        rolling_restart(c, begins, goes_on)
    for topic in producers:
        stored = sorted(map(int, committed(c, topic)))
        same(list(range(100)), stored if client.has("idempotence") else sorted(set(stored)), topic)
    if relays:
        same(written, sorted(committed(c, "relayed-out"), key=int), "the relay's output")
        note(f"the relay gave up {len(relays) - 1} times")
    note(f"the member gave up {len(members) - 1} times")
    note(f"{len(read()) - len(written)} records were read twice")


def streams_counts_each_word_once():
    def more(_=None):
        lines = [[f"w{luck.randrange(50)}" for _ in range(5)] for _ in range(40)]
        written.update(word for line in lines for word in line)
        write(c, "lines", map(" ".join, lines))

    def counts():
        assert application.process.poll() is None, application.lines(errors=True)[-5:]
        return committed(c, "counts", "-f", r"%k %v\n")

    def goes_on():
        more()
        until(lambda: len(counts()) >= written.total(), "it does not count", 3 * PATIENCE, 0.3)

    c, written, luck = Cluster(**KEYS), collections.Counter(), random.Random(1)
    for topic in ("lines", "counts"):
        c.create(topic, SPREAD)
    with Programs(c.bootstrap) as programs:
        classes = f"{options.cache}/java/libs/*:{options.cache}/java/classes"
        java = [*JAVA, "-Djava.io.tmpdir=" + os.getcwd(), "-cp", classes]
        application = programs.start(*java, "WordCount", c.bootstrap, os.path.abspath("state"))
        rolling_restart(c, more, goes_on)
        seen = collections.Counter()
        for word, count in map(str.split, counts()):
            seen[word] += 1
            same(seen[word], int(count), word)
        same(written, seen, "the counts")


parser = arguments()
parser.add_argument("program")
parser.add_argument("cache", type=os.path.abspath, help="where script/interop has put the clients")
parser.add_argument("clients", nargs="+", help="names of the matrix, or streams")
parser.parse_args(namespace=options)
known = {
    n: functools.partial(client_rides_through, c) for n, c in all_clients(options.cache).items()
}
known["streams"] = streams_counts_each_word_once
play([(name, known[name]) for name in options.clients])
