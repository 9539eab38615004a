#!/usr/bin/env python3
"""A cluster's state in the bucket, and `rollway cold restore`."""

import json
import struct
import time

from kit import SPREAD, Broker, Cluster, errors, main, same, scenario, stays, step, until
from kit.bucket import Bucket, refusal
from kit.group_requests import commit
from kit.kwire import crc32c, uvarint
from kit.permits import set_quota
from kit.secured import Secured

QUICKLY = ["rollway.cold.lag.ms=100", "remote.log.manager.task.interval.ms=50",
           "offsets.topic.num.partitions=3"]
TIERED = {"remote_storage_enable": "true"}


def broker_of(bucket, *more):
    return Broker(*bucket.settings(), *QUICKLY, *more, http=True)


def states(bucket):
    return sorted(key for key in list(bucket.objects) if "/state/" in key)


def store_offset(servers, group, topic, offset):
    until(lambda: not errors(servers.coordinator(group).ask(
        "OffsetCommit", 8, **commit(group, topic, {0: offset}))), "the offset is not taken")


def all_is_in(bucket, servers):
    """The gauge tells of the records. Of the state, a round that began after now has ended when
    another change has reached the bucket: one to a setting that no test looks at."""
    until(lambda: all(n.metric("rollway_cold_lag_bytes") == 0 for n in servers.running()),
          "records wait for the bucket")
    mark = str(time.time_ns() // 1000)
    topic = next(t for t in servers.running()[0].topics() if not t.startswith("_"))
    servers.configure(topic, delete_retention_ms=mark)
    until(lambda: any(mark.encode() in bucket.objects.get(key, b"") for key in states(bucket)),
          "the state is not written")


def restore(servers, *words, **how):
    rows = json.loads(servers.rollway("cold", "restore", "--json", *words, **how))
    return {row["topic"]: row for row in rows}


def values(servers, topic, partition=0):
    return [(r.offset, r.value) for r in servers.read(topic, partition)]


@scenario("three empty nodes get topics, settings, records and offsets from the bucket alone")
def _():
    bucket = Bucket()
    keys = dict(one.split("=", 1) for one in bucket.settings() + QUICKLY)
    old = Cluster(**keys)
    old.create("t", SPREAD, max_message_bytes=777777, **TIERED)
    for partition in 0, 1:
        old.write("t", [f"{partition}-{n}" for n in range(20)], partition)
    for group in "abcde":
        store_offset(old, group, "t", 7)
    records = [values(old, "t", partition) for partition in range(3)]
    all_is_in(bucket, old)
    for node in old.nodes:
        node.kill()
    new = Cluster(**keys)
    row = restore(new)["t"]
    same(("restored", 3, 40, 0, 5), tuple(
        row[k] for k in ("status", "replicas", "records", "missing", "groups")))
    same("777777", new[1].configs("t")["max.message.bytes"])
    same(records, [values(new, "t", partition) for partition in range(3)])
    same({0: 7}, new.committed("e", "t", [0]))
    same([3] * 3, [len(p.isr) for p in new.settled("t")], "replicas in sync")
    same(20, new.write("t", ["more"]), "the next offset")


@scenario("an acknowledged trim survives the loss of all disks, and --replace keeps a namesake")
def _():
    bucket = Bucket()
    old = broker_of(bucket, "rollway.cold.lag.ms=600000",
                    "remote.log.manager.task.interval.ms=600000")
    old.create("t", **TIERED)
    old.write("t", "abcd")
    store_offset(old, "g", "t", 3)
    old.restart()
    for start in 1, 2:
        old.delete_records("t", 0, start)
    old.kill()
    new = broker_of(bucket)
    new.create("t")
    new.write("t", ["early"])
    assert "--replace" in new.rollway("cold", "restore", status=6)
    for _ in range(2):
        restore(new, "--replace")
    same([(2, "c"), (3, "d")], values(new, "t"))
    same([(0, "early")], values(new, "t.recreated"))


@scenario("--point-in-time takes a job's output and its committed offset from the same backup")
def _():
    bucket = Bucket()
    old = broker_of(bucket)
    old.create("in")
    old.create("out", **TIERED)
    old.write("in", "ab")
    old.write("out", "A")
    store_offset(old, "job", "in", 1)
    old.rollway("cluster", "backup", "backup")
    old.write("out", "B")
    old.stop()
    new = broker_of(bucket)
    assert "--point-in-time" in new.try_rollway("cluster", "restore", "backup", "--dry").stderr
    new.rollway("cluster", "restore", "backup", "-y", "--point-in-time")
    same(([(0, "A")], {0: 1}), (values(new, "out"), new.committed("job", "in", [0])))


@scenario("a drill removes nothing, and afterwards a person has to say which cluster is meant")
def _():
    bucket = Bucket()
    live = broker_of(bucket)
    live.create("t", **TIERED)
    live.write("t", "abc")
    all_is_in(bucket, live)
    drill = broker_of(bucket)
    same("planned", restore(drill, "--dry")["t"]["status"])
    same([], [t for t in drill.topics() if t == "t"], "after --dry")
    restore(drill)
    drill.write("t", ["of the drill"])
    all_is_in(bucket, drill)
    mark = len(bucket.requests)
    drill.delete("t", now=True)
    until(lambda: bucket.since(mark, "DELETE"), "the drill's own objects stay")
    drill.stop()
    live.write("t", "d")
    records = values(live, "t")
    all_is_in(bucket, live)
    live.kill()

    new = broker_of(bucket)
    assert "at the same time" in new.try_rollway("cold", "restore").stderr
    clusters = json.loads(new.rollway("cold", "restore", "--list", "--json"))
    restore(new, "--from=" + min(clusters, key=lambda c: c["first_ms"])["id"])
    same(records, values(new, "t"))


@scenario("a restored cluster is restored again, and what was deleted stays deleted")
def _():
    bucket = Bucket()
    first = broker_of(bucket)
    first.create("t", **TIERED)
    for value in "abcd":
        first.write("t", value)
    first.delete_records("t", 0, 2)
    all_is_in(bucket, first)
    first.kill()
    second = broker_of(bucket)
    restore(second, "--take-over")
    second.write("t", "e")
    records = values(second, "t")
    same([2, 3, 4], [offset for offset, _ in records])
    all_is_in(bucket, second)
    second.kill()
    third = broker_of(bucket)
    restore(third)
    same(records, values(third, "t"))
    step("that was a drill")
    all_is_in(bucket, third)
    third.delete("t")
    until(lambda: b"remote.storage" not in bucket.objects.get(
        max(states(bucket), key=lambda key: key.rsplit("/", 1)[1]), b"remote.storage"),
        "the state keeps the topic")
    third.kill()
    fourth = broker_of(bucket)
    restore(fourth)
    same(records, values(fourth, "t"))


@scenario("records that never reached the bucket are named, and no group is put beyond the end")
def _():
    bucket = Bucket()
    old = broker_of(bucket)
    old.create("t", **TIERED)
    old.write("t", "ab")
    all_is_in(bucket, old)
    before = dict(bucket.objects)
    old.write("t", "cde")
    store_offset(old, "g", "t", 5)
    all_is_in(bucket, old)
    old.kill()
    bucket.objects = before | {key: bucket.objects[key] for key in states(bucket)}
    new = broker_of(bucket)
    done = new.try_rollway("cold", "restore")
    same(0, done.returncode, done.stderr)
    assert "t-0: the bucket lacks the offsets 2 to 4" in done.stderr, done.stderr
    same({0: 2}, new.committed("g", "t", [0]))

    step("a second restore keeps what has happened since")
    new.write("t", "x")
    store_offset(new, "g", "t", 3)
    same("kept", restore(new)["t"]["status"])
    same({0: 3}, new.committed("g", "t", [0]))


@scenario("a partition whose records were all deleted goes on at its old offset")
def _():
    bucket = Bucket()
    old = broker_of(bucket)
    old.create("t", 2, **TIERED)
    old.write("t", "abc", 1)
    old.delete_records("t", 1, 3)
    all_is_in(bucket, old)
    old.kill()
    bucket.objects = {key: bucket.objects[key] for key in states(bucket)}
    new = Cluster(**dict(one.split("=", 1) for one in bucket.settings() + QUICKLY))
    same(0, restore(new, "--replicas=3")["t"]["records"])
    same([0, 3], [new.write("t", "x", partition) for partition in (0, 1)], "the next offsets")
    until(lambda: all(len(p.isr) == 3 for p in new.settled("t")), "replicas stay out of sync")


@scenario("a topic with more such partitions than a setting can name is refused")
def _():
    def partitions(marks):
        return uvarint(len(marks) + 1) + b"".join(struct.pack(">qqx", *one) for one in marks)

    bucket = Bucket()
    old = broker_of(bucket)
    old.create("t", **TIERED)
    old.write("t", "abc")
    all_is_in(bucket, old)
    old.kill()
    key, far = states(bucket)[-1], 10 ** 18
    state, new = bucket.objects[key][:-4], broker_of(bucket)
    for marks, status, words in (
        ([(far, far + 1)] * 4000 + [(far, far)] * 1000, 0, "planned"),
        ([(far, far)] * 1700, 1, "too many empty partitions"),
    ):
        changed = state.replace(partitions([(0, 3)]), partitions(marks))
        bucket.objects[key] = changed + struct.pack(">I", crc32c(changed))
        assert words in new.rollway("cold", "restore", "--dry", status=status)


@scenario("partitions that the restore found empty, and added ones, take writes without the store")
def _():
    bucket = Bucket()
    old = broker_of(bucket)
    old.create("t", 3, **TIERED)
    old.write("t", "a", 1)
    all_is_in(bucket, old)
    old.kill()
    new = broker_of(bucket)
    restore(new)
    with bucket.spoiled(refusal(503, "SlowDown")):
        new.restart()
        new.rollway("topic", "add-partitions", "t", "-n", "1")
        same([0, 1, 0, 0], [new.write("t", "x", partition) for partition in range(4)], "offsets")


@scenario("a hole between the objects is named, and a topic that has grown since is refused")
def _():
    bucket = Bucket()
    old = broker_of(bucket)
    old.create("t", segment_bytes=1024, **TIERED)

    def objects():
        return sorted(k for k in list(bucket.objects) if "/0/" in k and not k.endswith(".tail"))

    for n in range(4):
        old.write("t", ["x" * 800])
        until(lambda: len(objects()) == n, "a sealed segment is not copied")
    all_is_in(bucket, old)
    del bucket.objects[objects()[1]]
    new = broker_of(bucket)
    done = new.try_rollway("cold", "restore")
    same(7, done.returncode, done.stderr)
    assert "t-0 (objects with offsets from 1 to below 2" in done.stderr, done.stderr

    old.rollway("topic", "add-partitions", "t", "-n", "1")
    all_is_in(bucket, old)
    done = new.try_rollway("cold", "restore", "--take-over")
    assert done.returncode == 6 and "t has gained partitions" in done.stderr, done


@scenario("a restore says why it cannot be done, and changes nothing then")
def _():
    bucket = Bucket()
    new = broker_of(bucket)

    def refuses(words, *more, broker=new):
        done = broker.try_rollway("cold", "restore", *more)
        assert done.returncode and words in done.stderr, done

    refuses("has no bucket", broker=Broker())
    refuses("no state of another cluster")
    old = broker_of(bucket)
    for topic in "t", "u":
        old.create(topic, **TIERED)
    all_is_in(bucket, old)
    old.kill()
    refuses("had no tiered topic v", "v")
    with bucket.spoiled(refusal(403, "AccessDenied")):
        refuses("cannot be read")
    new.create("u")
    refuses("has another topic u")
    assert "t" not in new.topics()
    newest = states(bucket)[-1]
    whole = bucket.objects[newest]
    bucket.objects[newest] = whole[:20] + bytes([whole[20] ^ 1]) + whole[21:]
    refuses("is corrupt")
    bucket.objects[newest] = whole
    with bucket.spoiled("pages"):
        same(["t"], list(restore(new, "t")))


@scenario("ACLs and quotas come back, and only to a cluster that enforces them")
def _():
    bucket = Bucket()
    old = Secured(*bucket.settings(), *QUICKLY, anonymous_admin=True)
    old.allow("allow ann read topic t")
    same([], set_quota(old.client(), {"user": None, "client-id": "c"}, producer_byte_rate=1234.0))
    old.create("t", **TIERED)
    all_is_in(bucket, old)
    told = [old.rollway(what, "list", "--plain") for what in ("acl", "quota")]
    old.kill()
    assert "--no-acls" in broker_of(bucket).try_rollway("cold", "restore").stderr
    closed = Secured(*bucket.settings(), *QUICKLY)
    assert "Alter on the cluster" in closed.try_rollway("cold", "restore", "--list").stderr
    new = Secured(*bucket.settings(), *QUICKLY, anonymous_admin=True)
    restore(new)
    same(told, [new.rollway(what, "list", "--plain") for what in ("acl", "quota")])


@scenario("the state is written only when it changes, few are kept, and a failure is told")
def _():
    bucket = Bucket()
    b = broker_of(bucket)
    b.create("plain")
    stays(lambda: not bucket.requests, "a cluster without a tiered topic asks the store", 0.5)
    b.delete("plain")
    b.create("t", **TIERED)
    for _ in range(5):
        all_is_in(bucket, b)
    until(lambda: len(states(bucket)) == 3, lambda: f"the states are {states(bucket)}")
    kept = states(bucket)
    stays(lambda: states(bucket) == kept, "an idle cluster writes its state", 0.5)
    with bucket.spoiled(refusal(403, "AccessDenied")):
        b.configure("t", retention_ms=5000000)
        until(lambda: "the cluster's state" in b.try_rollway("cluster", "health").stdout,
              "health does not tell")
    with bucket.spoiled("hang"):
        b.configure("t", retention_ms=6000000)
        time.sleep(0.3)  # the stop must not wait for a request that hangs
        b.stop()


main()
