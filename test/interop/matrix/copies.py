#!/usr/bin/env python3
"""Each client reads a mirrored and a restored transactional topic to its end, and sees nothing that
it does not see at the source: copies.py ROLLWAY CACHE CLIENT... Prints TAP."""

import functools
import sys

from clients import Client, all_clients
from kit import Broker, here, options, play, same, until
from kit.mirror import Mirror
from kit.programs import Programs
from kit.txn_requests import Producer

SETTINGS = ("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1",
            "group.initial.rebalance.delay.ms=0")
# Aborted transactions come first, twice in a row, and last.
COMMITS = (False, True, False, False, True, False)
KCAT = 'exec kcat -quC -b "$1" -t "$2" -o beginning -X check.crcs=true'


def copy_transactions(topics):
    """The mirror catches up after each transaction, and so fills each gap by itself."""
    for topic in topics:
        source.create(topic)
    mirror, producer = Mirror(source, mirrored), Producer(source, "writer")
    producer.init()
    for n, commits in enumerate(COMMITS):
        for topic in topics:
            producer.write(topic, 0, f"{'committed' if commits else 'aborted'}-{n}".encode())
        same("NONE", producer.end(commits))
        for topic in topics:
            mirror.reaches(topic, 2 * (n + 1))
    until(lambda: producer.state().startswith("Complete"), "the last transaction does not end")
    mirror.stop()
    mirrored.rollway("cluster", "promote", "--yes", "--idle", "0")
    source.rollway("cluster", "backup", here("backup"))
    restored.rollway("cluster", "restore", here("backup"), "--yes")


def read(name, broker):
    """A new record shows that the client has got past the gap at the end."""
    with Programs(broker.address) as programs:
        client = programs.start(*known[name].command, "member", broker.address, name, "eager")

        def has_read(value):
            return any(line.endswith(value) for line in client.lines())

        programs.until(lambda: has_read("committed-4"), "the last committed record is read")
        broker.write(name, ["new"])
        programs.until(lambda: has_read("new"), "the record behind the last gap is read")
        return client.lines()[:-1]


def compare(name):
    original = read(name, source)
    for copy in mirrored, restored:
        lines, rest = read(name, copy), iter(original)
        same(["committed-1", "committed-4"],
             [line.split()[-1] for line in lines if "committed" in line or "aborted" in line])
        assert all(line in rest for line in lines), f"{lines} is not a part of {original}"


options.program, cache, *names = sys.argv[1:]
known = all_clients(cache) | {
    "kafka-go": Client("kafka-go", [f"{cache}/go/adapter", "kafka-go"]),
    "kcat": Client("kcat", ["sh", "-c", KCAT]),
}
source, mirrored, restored = (Broker(*SETTINGS) for _ in range(3))
copy_transactions(names)
play([(f"{name}: reads a mirrored and a restored topic", functools.partial(compare, name))
      for name in names], shared=True)
