#!/usr/bin/env python3
"""Groups in the real broker, where test/histories can not look: groups.py ROLLWAY. Speaks TAP."""

import json
import os
import signal
import struct
import time

from kit import Broker, batch, main, rollway, same, scenario, until
from kit.ailments import fill_small_disk, give_small_disk
from kit.group_requests import assignment, beat, commit, enter, join, pulse, subscription, sync
from kit.kwire import ERRORS
from kit.relay import Relay
from kit.requests import OF_GROUP, SET
from kit.txn_requests import Producer

OFFSETS = "__consumer_offsets"
ONE_CELL = "offsets.topic.num.partitions=1"


def store(b, offset, group="g", partition=0):
    got = b.ask("OffsetCommit", 8, **commit(group, "t", {partition: offset}))
    return got["topics"][0]["partitions"][0]["error_code"]


def stored(b, group="g"):
    got = b.ask("OffsetFetch", 7, group_id=group, topics=None)
    return [p["committed_offset"] for t in got["topics"] for p in t["partitions"]]


def heartbeat(b, fields):
    return b.ask("ConsumerGroupHeartbeat", 1, **fields)


def members(b):
    return len(b.ask("DescribeGroups", 5, groups=["g"])["groups"][0]["members"])


def is_open(b, folder):
    return any(folder in path for path in b.open_files())


def lag(b, unit):
    """Of the only group; None if it is not reported."""
    name, lines = "rollway_kafka_consumer_group_lag_%s{" % unit, b.get("/metrics")[1].splitlines()
    return next((int(line.split()[1]) for line in lines if line.startswith(name)), None)


def command(port, *words):
    return json.loads(rollway(*words, "--json", "-b", "127.0.0.1:%d" % port))


@scenario("a group's records are in Kafka's partition and format; reading makes no files")
def _():
    b = Broker("rollway.partitions.max=5", "rollway.shards=3")
    b.create("t")
    same([], stored(b))
    same([], b.ask("ListGroups", 5)["groups"])
    same([], [name for name in os.listdir(b.data) if OFFSETS in name])
    # Java's hash codes: 103, the smallest int, and that of a surrogate pair.
    places = {"g": 3, "polygenelubricants": 0, "\U0001f600": (0xD83D * 31 + 0xDE00) % 50}
    for group, partition in places.items():
        same(0, store(b, 7, group))
        records = b.fetch_batches(OFFSETS, partition)[1]
        assert group.encode() + b"\0\1t\0\0\0\0" in records, group
        assert struct.pack(">hqih", 3, 7, -1, 0) in records
    same(set(places), {g["group_id"] for g in b.ask("ListGroups", 5)["groups"]})
    same("INVALID_TOPIC_EXCEPTION", b.grow(OFFSETS, 51))


@scenario("a topic that was created again behind the coordinator's back inherits no offsets")
def _():
    b = Broker()
    b.create("t")
    same(0, store(b, 7))
    with b.losing_writes_to(OFFSETS):
        same([7], stored(b))
        b.delete("t")
        b.create("t")
    same([], stored(b))


@scenario("an idle log is closed, reads do not need it, and a commit opens it again")
def _():
    b = Broker("rollway.log.idle.ms=100")
    b.create("t")
    for offset in (1, 2):
        same(0, store(b, offset))
        until(lambda: stored(b) == [offset] and not is_open(b, OFFSETS), "the log rests")
    b.restart(signal.SIGKILL)
    same([2], stored(b))


@scenario("parked joins end with their connection, with the internal topic, and with the broker")
def _():
    b = Broker("group.initial.rebalance.delay.ms=300000", "rollway.shards=2")
    for end in (lambda: b.delete(OFFSETS), b.stop):
        with b.client() as waiting:
            with b.client() as dying:
                for c in (waiting, dying):
                    c.send("JoinGroup", 3, **join("g"))
                until(lambda: members(b) == 2, "both have joined")
            end()
            assert waiting.receive("JoinGroup", 3)["error_code"] in (
                ERRORS["NOT_COORDINATOR"], ERRORS["COORDINATOR_NOT_AVAILABLE"])


@scenario("a group larger than message.max.bytes is stored; a commit that would explode is refused")
def _():
    b = Broker()
    b.create("t")
    me = b.ask("JoinGroup", 3, **join("g", metadata=bytes(2 << 20)))["member_id"]
    b.ask("SyncGroup", 3, **sync("g", me, 1, {me: b"mine"}))
    b.restart(signal.SIGKILL)
    same(b"mine", b.ask("SyncGroup", 3, **sync("g", me, 1))["assignment"])
    got = b.ask("OffsetCommit", 8, group_id="g" * 32000,
                topics=[{"name": "t", "partitions": [{}] * 600}])
    same(ERRORS["INVALID_COMMIT_OFFSET_SIZE"], got["topics"][0]["partitions"][0]["error_code"])


@scenario("offsets and members survive the compaction of their log")
def _():
    b = Broker(ONE_CELL, "offsets.topic.segment.bytes=1024", "log.cleaner.backoff.ms=50")
    b.create("t")
    epoch = heartbeat(b, enter("new", "m", "t"))["member_epoch"]
    same(0, store(b, 5, "quiet"))
    for offset in range(60):
        same(0, store(b, offset))
    first = struct.pack(">hqih", 3, 0, -1, 0)
    until(lambda: first not in b.fetch_batches(OFFSETS)[1], "compacted")
    b.restart(signal.SIGKILL)
    same(([5], [59]), (stored(b, "quiet"), stored(b)))
    same(epoch, heartbeat(b, pulse("new", "m", epoch))["member_epoch"])


@scenario("a log that can not be loaded is named, and clients get answers that they survive")
def _():
    b = Broker(ONE_CELL)
    b.create("t")
    for offset in range(60):
        same(0, store(b, offset))
    b.stop()
    with open(b.first_segment(OFFSETS), "r+b") as f:
        f.seek(70)
        f.write(b"damage")
    b.start()
    b.says("cannot read or write a coordinator's log.*partition=0.*corrupt")
    with b.client() as c:
        listed = c.ask("ListGroups", 4)
    same(0, listed["error_code"], "ListGroups")
    same([OFFSETS + "-0"], [one.split()[0] for one in listed["left_out"]], "what is left out")
    cases = (("Heartbeat", beat("g", "m", 1), "NONE"),
             ("SyncGroup", sync("g", "m", 1), "REBALANCE_IN_PROGRESS"),
             ("OffsetFetch", {"group_id": "g"}, "COORDINATOR_LOAD_IN_PROGRESS"))
    clients = [b.client() for _ in cases]
    for c, (api, fields, _) in zip(clients, cases):
        c.send(api, 3, **fields)
    for c, (api, _, error) in zip(clients, cases):
        with c:
            same(ERRORS[error], c.receive(api, 3)["error_code"], api)


@scenario("on a full disk commits are refused; reading, leaving and expiry go on", False)
@scenario("the same when the log was closed before the disk filled up", True)
def _(rests):
    b = Broker(ONE_CELL)
    give_small_disk(b)
    b.restart(signal.SIGTERM, "rollway.log.idle.ms=%d" % (100 if rests else 3600000),
              "offsets.retention.check.interval.ms=50", "rollway.shards=1")
    b.create("t")
    long_id, leaver = "g" * 5000, "l" * 2000
    same(0, heartbeat(b, enter(leaver, "m", "t"))["error_code"])
    for offset in range(8):
        same(0, store(b, offset, long_id))
    b.produce("t", 0, batch())
    for folder in (OFFSETS, "/t-0") if rests else ():
        until(lambda: not is_open(b, folder), "the log rests")
    ballast = fill_small_disk(b)
    same("KAFKA_STORAGE_ERROR", b.produce("t", 0, batch([bytes(20000)]))[0])
    b.says("producers are refused")  # from now on, logs are not closed
    while store(b, offset + 1, long_id) == 0:
        offset += 1
    for _ in range(3):
        same(ERRORS["COORDINATOR_NOT_AVAILABLE"], store(b, 10**6, long_id))
        same([offset], stored(b, long_id))
    same(0, heartbeat(b, pulse(leaver, "m", -1))["error_code"])
    until(lambda: len(b.ask("ListGroups", 5)["groups"]) == 1, "the empty group expires")
    os.unlink(ballast)
    same(0, store(b, offset + 1, long_id))


@scenario("a pattern follows topics as they appear, grow and go; it matches whole names")
def _():
    b = Broker()

    def assigned(pattern):
        got = heartbeat(b, enter("g", "m", subscribed_topic_regex=pattern))
        return sorted(len(t["partitions"]) for t in got["assignment"]["topic_partitions"])
    same([], assigned(".*"))
    b.create("log.a")
    b.create("a" * 60, 2)
    same([1], assigned(r"(^log\..*)|(^other)"))
    same("NONE", b.grow("log.a", 3))
    same([3], assigned(r"(^log\..*)|(^other)"))
    same([], assigned("log"))
    same([3], assigned(r"(?i)log|LOG[[:punct:]]\w+"))
    same([2], assigned("(a+)+[bc]|a*"))
    same([2, 3], assigned(".*"))
    b.delete("log.a")
    same([2], assigned(".*"))
    b.create("a" * 249)
    same([2], assigned("(a+)+[bc]|a*"))
    b.says("topic left out.*too complex")


@scenario("the broker's keys limit sizes, assignors, migration and protocols")
def _():
    b = Broker("group.max.size=1", "group.consumer.max.size=1",
               "group.consumer.migration.policy=DISABLED",
               "group.consumer.assignors=org.apache.kafka.coordinator.group.assignor.RangeAssignor")
    for member, error in (("a", 0), ("b", ERRORS["GROUP_MAX_SIZE_REACHED"])):
        same(error, b.ask("JoinGroup", 3, **join("old", "", subscription("t")))["error_code"])
        same(error, heartbeat(b, enter("new", member, server_assignor="range"))["error_code"])
    assert "migration.policy" in heartbeat(b, enter("old", "c"))["error_message"]
    same(ERRORS["UNSUPPORTED_ASSIGNOR"],
         heartbeat(b, enter("g", "c", server_assignor="uniform"))["error_code"])
    b.restart(signal.SIGTERM, "group.coordinator.rebalance.protocols=classic")
    same(ERRORS["UNSUPPORTED_VERSION"], heartbeat(b, enter("g", "c"))["error_code"])


@scenario("a group's own settings are bounded, kept in snapshots, described and used")
def _():
    b = Broker("group.consumer.min.session.timeout.ms=1",
               "group.consumer.min.heartbeat.interval.ms=10",
               "metadata.log.max.record.bytes.between.snapshots=1")

    def configure(name, value):
        return b.alter(OF_GROUP, "g", ("consumer." + name, SET, value))[1]

    assert "at least 10," in configure("heartbeat.interval.ms", "9")
    assert "at most 60000," in configure("session.timeout.ms", "60001")
    assert "less than" in configure("session.timeout.ms", "100")
    assert "did you mean" in configure("sesion.timeout.ms", "100")
    same(None, configure("heartbeat.interval.ms", "20"))
    same(None, configure("session.timeout.ms", "100"))
    b.restart()
    configs = b.describe(OF_GROUP, "g")[1].values()
    same({"20", "100"}, {c["value"] for c in configs if c["config_source"] == 8})
    same(20, heartbeat(b, enter("g", "m"))["heartbeat_interval_ms"])
    b.says("member removed.*group=g .*member=m .*no heartbeat")


@scenario("lag is in the metrics, also under kafka_exporter's names")
def _():
    b = Broker("rollway.shards=2", http=True)
    b.create("t", 3)
    for partition, offset in enumerate((1, 4, 99)):
        b.produce("t", partition, batch([b"v"] * 10))
        same(0, store(b, offset, 'a"b', partition))
    same(0, store(b, 0, b"\xff"))
    for path, line in (
        ("", r'rollway_kafka_consumer_group_lag_records{rollway_group="a\"b"} 15'),
        ("", r'rollway_kafka_consumer_group_lag_max{rollway_group="a\"b"} 9'),
        ("?detail=partition", r'rollway_topic="t",rollway_partition="2"} 99'),
        ("/kafka", r'kafka_consumergroup_lag{consumergroup="a\"b",topic="t",partition="1"} 6'),
        ("/kafka", r'kafka_consumergroup_lag_sum{consumergroup="a\"b",topic="t"} 15'),
    ):
        assert line + "\n" in b.get("/metrics" + path)[1], line


@scenario("lag in seconds is the age of the first unread record, in an open log", False)
@scenario("the same in a closed log", True)
def _(rests):
    idle = "rollway.log.idle.ms=%d" % (20 if rests else 3600000)
    b = Broker("rollway.shards=2", idle, http=True)

    def is_behind(records, hours):
        until(lambda: not (rests and is_open(b, "/t-0")), "the log rests")
        until(lambda: lag(b, "records") == records, "%d records behind" % records)
        until(lambda: lag(b, "max_seconds") is not None, "the time is known")
        same(hours, lag(b, "max_seconds") // 3600)

    def write(hours_ago):
        b.produce("t", 0, batch(timestamps=[int(time.time() - hours_ago * 3600) * 1000]))
    b.create("t")
    for hours in (5, 4, 3):
        write(hours)
    store(b, 0)
    is_behind(3, 5)
    store(b, 1)
    is_behind(2, 4)
    b.delete_records("t", 0, 2)  # what is gone unread is still lag, but has no age
    is_behind(2, 3)
    same(1, b.metric('rollway_kafka_consumer_group_deleted_records{rollway_group="g"}'))
    p = Producer(b, "id")
    p.init()
    p.write("t", 0, b"v")
    p.end(True)
    store(b, 4)
    is_behind(1, 0)
    write(2)  # behind the marker, whose own time does not count
    is_behind(2, 2)


@scenario("a partition without a commit has no lag of its own, and counts whole in its group's")
def _():
    def shows(wanted, of_partitions):
        got = command(b.port, "group", "describe", "g")
        same((wanted, of_partitions), (got["lag"], [p["lag"] for p in got["partitions"]]))
        same([wanted], [g["lag"] for g in command(b.port, "group", "list")])
        same(wanted, lag(b, "records"))
        same(wanted is None, got["lag_ms"] is None)

    b = Broker(http=True)
    b.create("t", 3)
    b.produce("t", 0, batch([b"v"] * 5))
    b.produce("t", 1, batch([b"v"] * 7))
    me = b.ask("JoinGroup", 3, **join("g", metadata=subscription("t")))["member_id"]
    b.ask("SyncGroup", 3, **sync("g", me, 1, {me: assignment("t", [0, 1, 2])}))
    shows(None, [None, None, None])
    b.ask("OffsetCommit", 8, **commit("g", "t", {0: 5}, me, 1))
    shows(7, [0, None, None])
    b.ask("LeaveGroup", 1, group_id="g", member_id=me)
    shows(7, [0, None, None])
    same(0, store(b, 3, partition=1))
    shows(4, [0, 4, None])
    b.ask("DeleteGroups", 2, groups_names=["g"])
    same(0, store(b, 4))  # of a client that has chosen its partition
    shows(1, [1])


@scenario("commands ask for the offsets and producers of many topics at once")
def _():
    requests = []
    with Broker() as b, Relay(b.port, lambda r: requests.append(r) or r) as relay:
        b.restart(signal.SIGTERM, "advertised.listeners=PLAINTEXT://127.0.0.1:%d" % relay.port)
        for i in range(30):
            b.create("t%d" % i)
            b.ask("OffsetCommit", 8, **commit("g", "t%d" % i, {0: 0}))
        for words in ("group describe g", "group list", "group reset g --to end --dry",
                      "topic describe --regex t.*", "txn producers"):
            requests.clear()
            command(relay.port, *words.split())
            assert 2 < len(requests) < 20, (words, len(requests))


@scenario("at the limit of groups, those out of use longest expire, the ones without offsets first")
def _():
    def names():
        return "".join(sorted(g["group_id"] for g in b.ask("ListGroups", 5)["groups"]))

    b = Broker(ONE_CELL, "rollway.coordinator.ids.max=4")
    b.create("t")
    heartbeat(b, enter("a", "m", "t"))
    same([0, 0, 0], [store(b, 1, group) for group in "bcb"])
    heartbeat(b, enter("d", "m", "t"))
    heartbeat(b, pulse("d", "m", -1))
    same((0, "abce"), (store(b, 1, "e"), names()))
    b.restart(signal.SIGKILL)
    p = Producer(b, "id", v2=True)
    same(("NONE", "NONE", "abef"), (p.init(), p.commit_offset("f", "t", 1), names()))
    b.says("offsets expired early.*group=c")
    b.says("expire early: rollway.coordinator.ids.max is reached")
    b.restart(signal.SIGKILL)
    for group in "gh":
        same(0, heartbeat(b, enter(group, "m", "t"))["error_code"])
    same("afgh", names())
    refused = ERRORS["POLICY_VIOLATION"]
    same((refused, 0), (store(b, 1, "i"), store(b, 1, "f")))
    same(refused, b.ask("JoinGroup", 3, **join("i"))["error_code"])
    assert "rollway.coordinator.ids.max" in heartbeat(b, enter("i", "m"))["error_message"]


@scenario("at the limit of transactional ids, the one that ended longest ago expires, no open one")
def _():
    b = Broker("transaction.state.log.num.partitions=1", "rollway.coordinator.ids.max=3")
    b.create("t")
    slow, *others = [Producer(b, name) for name in "abcde"]
    slow.init()
    slow.write("t", 0, b"open all the time")
    for p in others:
        same("NONE", p.init())
        p.write("t", 0, b"v")
        same("NONE", p.end(True))
        until(lambda: p.state() == "CompleteCommit", "committed")
    b.restart(signal.SIGKILL)
    same([True, True, False, False], ["NOT_FOUND" in p.state() for p in others])
    for p in others[2:]:
        p.write("t", 0, b"v")
    same(("POLICY_VIOLATION", "NONE"), (Producer(b, "f").init(), slow.end(True)))
    b.says("are refused: rollway.coordinator.ids.max is reached.*__transaction_state")


@scenario("ListOffsets answers lag monitors in version 0")
def _():
    b = Broker()
    b.create("t", retention_ms=-1)
    b.produce("t", 0, batch([b"v"] * 3, timestamps=[10, 20, 30]))
    for when, most, offsets in ((-1, 1, [3]), (-2, 9, [0]), (-1, 9, [3, 0]), (-1, 0, []),
                                (15, 1, [1]), (99, 1, [3])):
        asked = [{"name": "t", "partitions": [{"timestamp": when, "max_num_offsets": most}]}]
        got = b.ask("ListOffsets", 0, replica_id=-1, topics=asked)["topics"][0]["partitions"]
        same(offsets, got[0]["old_style_offsets"])


main()
