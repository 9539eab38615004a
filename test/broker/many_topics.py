#!/usr/bin/env python3
"""Work that must not grow faster than topics and consumers do: many_topics.py ROLLWAY

Counts requests, reads and open files, never seconds."""

import json
import re

from kit import NAMES, batch, batches, main, same, scenario, until
from kit.broker import NO_SCRUBBER
from kit.logs import Web
from kit.requests import OF_TOPIC, fetch_request, new_topic, numbered

HOUR_MS = 3600000


def start(*settings):
    return Web("rollway.shards=2", NO_SCRUBBER, *settings)


def create_all(b, names):
    for at in range(0, len(names), 5000):
        topics = [new_topic(name, (), 1, 1)["topics"][0] for name in names[at:at + 5000]]
        got = b.ask("CreateTopics", 4, topics=topics, timeout_ms=b.timeout_ms)
        same({0}, {t["error_code"] for t in got["topics"]})


def open_logs(b):
    return [f for f in b.open_files() if re.match(re.escape(b.data) + "/(?!__).+/", f)]


def requests(b, kind):
    return b.metric('rollway_kafka_request_latency_seconds_count{rollway_request="%s"' % kind)


def small_closed_logs(n, *settings):
    """Partition i of "app-logs" has two batches, with the lines i-0, and i-1 and i-2."""
    b = start(*settings)
    b.create("app-logs", n)
    b.produce_all("app-logs", {i: ["%d-0" % i] for i in range(n)})
    b.produce_all("app-logs", {i: ["%d-1" % i, "%d-2" % i] for i in range(n)})
    b.restart()
    until(lambda: {e for e, _ in b.offsets("app-logs", *((i, -1) for i in range(n)))} == {"NONE"},
          "all are in service")
    same([], open_logs(b))
    return b, sorted("%d-%d" % (i, k) for i in range(n) for k in range(3))


@scenario("searches, consumers and lag read small logs without opening them")
def _():
    b, lines = small_closed_logs(100, f"rollway.log.idle.ms={HOUR_MS}")
    same(lines, sorted(r["line"] for r in b.search("*")))
    same(300, b.search("* | count")[0]["count"])
    found = b.rollway("search", "--plain", "-C1", "--partition-context", '"7-1"')
    same(["7-0", "7-1", "7-2"], sorted(found.split()[-3:]))
    assert "7-1" in b.rollway("search", "--plain", "-C1", '"7-1"').split()
    same(lines, sorted(b.rollway("consume", "-e", "app-logs").split()))
    b.rollway("group", "reset", "g", "--topic", "app-logs", "--to", "1")
    same(200, json.loads(b.rollway("group", "list", "--json"))[0]["lag"])
    same([(1, 2)], [one[:2] for one in batches(b.fetch_batches("app-logs", 5, 2)[1])])
    same([(0, 0)], [one[:2] for one in batches(b.fetch_batches("app-logs", 5, 0, limit=1)[1])])
    # The broker reads for the group's lag from time to time. A log that was opened would stay open.
    until(lambda: not open_logs(b), "a log was opened")


@scenario("a small log shows no deleted records while it is closed, and new ones once it is open")
def _():
    b, lines = small_closed_logs(40, "rollway.log.idle.ms=50")
    b.delete_records("app-logs", 3, 2)
    b.produce("app-logs", 4, ["4-3"])
    lines = sorted(set(lines) - {"3-0", "3-1"} | {"4-3"})
    for _ in range(2):
        same(lines, sorted(r["line"] for r in b.search("*")))
        same(lines, sorted(b.rollway("consume", "-e", "app-logs").split()))
        until(lambda: not open_logs(b), "all are closed")


@scenario("a small closed log that is corrupt is opened, and reported under its own name")
def _():
    for command in ("search", "-c", "*"), ("consume", "-e", "app-logs"):
        b, _ = small_closed_logs(40)
        with open(b.first_segment("app-logs", 17), "r+b") as f:
            f.seek(66)
            f.write(b"!")
        done = b.try_rollway(*command)
        assert done.returncode and re.search(r"app-logs(-|, partition )17\b", done.stderr), done
        same({"app-logs-17"}, {f.split("/")[-2] for f in open_logs(b)})


@scenario("consume asks about all its topics at once, and finds records behind many empty ones")
def _():
    b = start()
    names = numbered("t", 2500)
    create_all(b, names)
    written = sorted(names[::500] + [max(names)])
    for name in written:
        b.produce(name, 0, [name])
    for how in ("-e",), ("-n", "6"), ("-n", "6", "-g", "readers"):
        before = {kind: requests(b, kind) for kind in ("metadata", "list_offsets", "consume")}
        same(written, sorted(b.rollway("consume", "-r", "t.*", *how).split()))
        for kind, n in before.items():
            assert 0 < requests(b, kind) - n < 100, (how, kind, requests(b, kind) - n)


@scenario("the settings of all topics fit into one response; asking for one a million times fails "
          "with an error")
def _():
    def describe(names):
        rows = [{"resource_type": OF_TOPIC, "resource_name": name, "configuration_keys": None}
                for name in names]
        with b.client() as c:
            c.send("DescribeConfigs", 1, resources=rows, include_synonyms=True)
            return c.exactly(int.from_bytes(c.exactly(4), "big"))

    b = start()
    b.create("one")
    got = describe(["one"] * 30000)
    answered, rejected = got.count(b"segment.jitter.ms"), got.count(b"describe fewer resources")
    assert answered > 0 and rejected > 0, (answered, rejected)
    names = numbered("t", 20000)
    create_all(b, names)
    got = describe(names)
    assert b"describe fewer resources" not in got and got.count(b"cleanup.policy") >= len(names)


def waiting(b, n, **fields):
    clients = [b.client() for _ in range(n)]
    for c in clients:
        c.send("Fetch", 11, **{"max_wait_ms": HOUR_MS, "max_bytes": 1 << 20, **fields})
    until(lambda: b.metric("rollway_kafka_parked_requests ") >= n, "all wait")
    return clients


def rows_of(client):
    return client.receive("Fetch", 11)["responses"][0]["partitions"]


@scenario("writes do not look at consumers that wait for min_bytes, until the last byte has come")
def _():
    consumers, writes, one = 10, 400, batch((b"x" * 100,))
    b = start()
    for partitions in 1, 3:
        name = "t%d" % partitions
        b.create(name, partitions)
        rows = [{"partition": i, "fetch_offset": 0, "partition_max_bytes": 1 << 20}
                for i in range(partitions)]
        clients = waiting(b, consumers, min_bytes=writes * len(one),
                          topics=[{"topic": name, "partitions": rows}])
        before = b.metric("rollway_kafka_fetch_reads")
        with b.client() as producer:
            for i in range(writes):
                same("NONE", producer.produce(name, i % partitions, one)[0])
        for c in clients:
            same(writes * len(one), sum(len(row["records"]) for row in rows_of(c)))
        reads = b.metric("rollway_kafka_fetch_reads") - before
        assert 0 < reads < consumers * writes / 4, reads


@scenario("a wait for min_bytes ends at the partition's limit, and with its topic")
def _():
    one = batch((b"x" * 100,))
    b = start()
    b.create("t")
    b.produce("t", 0, one)
    (limited,) = waiting(b, 1, **fetch_request("t", limit=3 * len(one), min_bytes=1 << 20))
    for _ in range(3):
        b.produce("t", 0, one)
    same(3 * len(one), len(rows_of(limited)[0]["records"]))
    (orphan,) = waiting(b, 1, **fetch_request("t", min_bytes=1 << 20))
    b.delete("t")
    same("UNKNOWN_TOPIC_OR_PARTITION", NAMES[rows_of(orphan)[0]["error_code"]])


main()
