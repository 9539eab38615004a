#!/usr/bin/env python3
"""Share groups, delays and dead letters, request by request: queues.py ROLLWAY. Speaks TAP."""

import json
import os
import re
import shutil
import signal
import struct
import time
import uuid

from kit import NAMES, batch, batches, main, same, scenario, until
from kit.ailments import FAIL, SYNCS, ailing
from kit.broker import NO_SCRUBBER
from kit.bucket import Bucket
from kit.group_requests import enter, join
from kit.logs import Web
from kit.permits import AUTHORIZER, add_acls, remove_acl
from kit.relay import Relay
from kit.txn_requests import Producer, corrupt_marker_after

ACCEPT, RELEASE, REJECT, RENEW = 1, 2, 3, 4


class Queue(Web):
    """A broker with the topic t, and the settings of the group g."""

    def __init__(self, *settings, records=0, broker=()):
        super().__init__("group.share.min.record.lock.duration.ms=1000",
                         "log.cleaner.backoff.ms=20", "rollway.log.idle.ms=200", *broker)
        self.topic = self.create("t")
        self.run("group", "config", "g", "share.auto.offset.reset=earliest")
        for setting in settings:
            self.run("group", "config", "g", setting)
        if records:
            self.produce("t", 0, batch([b"v%d" % i for i in range(records)], b"k"))

    def run(self, *words, text="", fails=False, warns=""):
        done = self.try_rollway(*words, stdin=text, env={"XDG_STATE_HOME": self.dir})
        same(fails, done.returncode != 0, done.stderr)
        assert warns in done.stderr, done.stderr
        return done.stdout + (done.stderr if fails else "")

    def counter(self, name):
        return self.sample(f"rollway_share_{name}_total ")

    def position(self, partition=0):
        """-> (start offset, lag)"""
        asked = {"group_id": "g", "topics": [{"topic_name": "t", "partitions": [partition]}]}
        got = self.ask("DescribeShareGroupOffsets", 1, groups=[asked])
        row = got["groups"][0]["topics"][0]["partitions"][0]
        return row["start_offset"], row["lag"]


class Member:
    def __init__(self, b, partition=0):
        self.b, self.c, self.partition = b, b.client(), partition
        self.ids = {"group_id": "g", "member_id": str(uuid.uuid4())}
        self.epoch = 0
        self.joined = self.heartbeat(0, subscribed_topic_names=["t"])

    def heartbeat(self, epoch, **more):
        return self.c.ask("ShareGroupHeartbeat", 1, member_epoch=epoch, **self.ids, **more)

    def send(self, api, acks=(), epoch=None, **more):
        ranges = [{"first_offset": first, "last_offset": last, "acknowledge_types": types}
                  for first, last, *types in acks]
        part = {"partition_index": self.partition, "acknowledgement_batches": ranges}
        self.c.send(api, 2, share_session_epoch=self.epoch if epoch is None else epoch,
                    topics=[{"topic_id": self.b.topic, "partitions": [part]}], **self.ids, **more)
        self.epoch += epoch is None

    def ack(self, *acks, api="ShareAcknowledge", **more):
        self.send(api, acks, **more)
        got = self.c.receive(api, 2)
        if got["error_code"]:
            return NAMES[got["error_code"]]
        row = got["responses"][0]["partitions"][0]
        return NAMES[row.get("acknowledge_error_code") or row["error_code"]]

    def start_fetch(self, most=500, wait=50000):
        self.send("ShareFetch", max_records=most, max_wait_ms=wait)

    def fetched(self):
        """-> [(first, last, delivery count)]"""
        self.row = self.c.receive("ShareFetch", 2)["responses"][0]["partitions"][0]
        return [(r["first_offset"], r["last_offset"], r["delivery_count"])
                for r in self.row["acquired_records"]]

    def fetch(self, most=500, wait=50000):
        self.start_fetch(most, wait)
        return self.fetched()


@scenario("members share one partition, and each gets only its part of a large batch")
def _():
    b = Queue(records=100)
    one, two = Member(b), Member(b)
    same([(0, 9, 1)], one.fetch(10))
    same([10], [count for *_, count in batches(one.row["records"])])
    same([(10, 99, 1)], two.fetch())
    one.start_fetch()
    same("NONE", two.ack((10, 12, ACCEPT, RELEASE, REJECT), (13, 99, ACCEPT)))
    same([(11, 11, 2)], one.fetched())
    same((0, 11), b.position())
    metrics = b.get("/metrics")[1]
    assert re.search(r'lag_records\{\w+="g"\} 11$', metrics, re.M), metrics
    two.start_fetch()
    b.produce("t", 0, batch())
    same([(100, 100, 1)], two.fetched())
    two.start_fetch()  # does not hold up the stop


@scenario("a burst is divided among the members that wait")
def _():
    b = Queue()
    members = [Member(b) for _ in range(3)]
    for member in members:
        member.start_fetch()
        other = Member(b)  # a wrong epoch tells whether the session is there
        other.ids = member.ids
        until(lambda: other.ack(epoch=9) == "INVALID_SHARE_SESSION_EPOCH", "waiting")
    b.produce("t", 0, batch([b"v"] * 7))
    same([[(0, 2, 1)], [(3, 4, 1)], [(5, 6, 1)]], [m.fetched() for m in members])


@scenario("a refused request changes nothing, and acknowledging comes before forgetting")
def _():
    b = Queue(records=3)
    one, two = Member(b), Member(b)
    same("SHARE_SESSION_NOT_FOUND", one.ack(epoch=1))
    same(([(0, 2, 1)], []), (one.fetch(), two.fetch(wait=0)))
    same("INVALID_RECORD_STATE", two.ack((0, 0, ACCEPT)))
    same("INVALID_RECORD_STATE", one.ack((0, 2**63 - 1, ACCEPT)))
    for bad in ((1, 0, ACCEPT), (0, 2, ACCEPT, ACCEPT), (0, 0, 9), (0, 0)):
        same("INVALID_REQUEST", one.ack(bad))
    same("INVALID_SHARE_SESSION_EPOCH", one.ack(epoch=99))
    same("INVALID_REQUEST", one.ack((0, 0, ACCEPT), api="ShareFetch", epoch=0))
    forget = [{"topic_id": b.topic, "partitions": [0]}]
    same("NONE", one.ack((0, 2, ACCEPT), api="ShareFetch", forgotten_topics_data=forget))
    same((3, 0), b.position())
    refusal = b.run("group", "config", "g", "share.auto.offset.reset=x", fails=True)
    assert "by_duration" in refusal, refusal


@scenario("records return after a lost connection, a closed session and an expired lock")
def _():
    b = Queue("share.record.lock.duration.ms=60000", records=2)
    one, two, three = Member(b), Member(b), Member(b)
    one.fetch()
    one.start_fetch()
    one.c.s.close()
    same([(0, 1, 2)], two.fetch())
    same("NONE", two.ack((0, 0, ACCEPT), (1, 1, RENEW), epoch=-1))
    b.run("group", "config", "g", "share.record.lock.duration.ms=1000")
    same([(1, 1, 3)], three.fetch())
    same([(1, 1, 4)], three.fetch())


@scenario("acknowledgements and delivery counts survive kill -9 and compaction")
def _():
    b = Queue(records=4)
    one = Member(b)
    one.fetch()
    same("NONE", one.ack((1, 3, ACCEPT, RELEASE, REJECT)))
    b.configure("__share_group_state", max_compaction_lag_ms=1)
    b.says("compacted a log.*__share")
    b.restart(signal.SIGKILL)
    same([(0, 0, 1), (2, 2, 2)], Member(b).fetch())


@scenario("one stuck record does not stop the queue, but the limit on locks does")
def _():
    b = Queue("share.partition.max.record.locks=100", records=5000)
    stuck, one = Member(b), Member(b)
    stuck.fetch(1)
    last = 0
    while last < 4999:
        ((first, last, _),) = one.fetch()
        assert last - first < 99
        one.ack((first, last, ACCEPT))
    same((0, 1), b.position())


@scenario("delayed records wait, also over a kill, and others pass them; retries back off")
def _():
    b = Queue("rollway.retry.backoff.ms=300")
    began = time.time()
    for header in ("rollway.deliver.at=2999-01-01T00:00Z", "rollway.delay=soon"):
        b.run("produce", "t", "-H", header, text="x\n")
    b.run("produce", "t", "-H", "rollway.delay=1s", text="x\n")
    one = Member(b)
    same([(1, 1, 1)], one.fetch(1))
    one.ack((1, 1, ACCEPT))
    b.restart(signal.SIGKILL)
    one = Member(b)
    for count, pause in ((1, 1), (2, 0.3), (3, 0.6)):
        same([(2, 2, count)], one.fetch())
        assert time.time() - began > pause - 0.01
        began = time.time()
        one.ack((2, 2, RELEASE))


@scenario("dead letters wait for their topic over a kill, and rollway dlq replays them")
def _():
    settings = ("errors.deadletterqueue.topic.name=t.dlq", "share.delivery.count.limit=2")
    b = Queue(*settings, records=3)
    one = Member(b)
    one.fetch()
    one.ack((0, 2, REJECT, RELEASE, RELEASE))
    same(([(1, 1, 2)], [(2, 2, 2)]), (one.fetch(), one.fetch()), "last deliveries go alone")
    one.ack((1, 2, RELEASE, ACCEPT))
    b.says("cannot store dead letters.*t.dlq")
    b.restart(signal.SIGKILL)
    b.create("t.dlq", max_message_bytes=100)
    until(lambda: b.position() == (3, 0), "stored")
    shown = b.run("dlq", "show", "t.dlq")
    assert re.search("rejected.*v0.*delivery limit.*v1", shown, re.S), shown
    b.run("dlq", "replay", "t.dlq", "--where", "code=rejected", "--progress", b.dir + "/p")
    same([(3, 3, 1)], Member(b).fetch())


@scenario("dead letters wait while somebody could get records by them that ACLs withhold")
def _():
    checked = ("authorizer.class.name=" + AUTHORIZER, "super.users=User:ANONYMOUS")
    settings = ("errors.deadletterqueue.topic.name=dead", "share.record.lock.duration.ms=60000")
    b = Queue(*settings, records=4, broker=checked)
    b.create("dead")
    add_acls(b, "allow team all group g", "allow team read topic t 10.0.0.1",
             "allow team write topic dead", "allow support read topic dead",
             "allow tuner alter-configs group *")
    one = Member(b)
    one.fetch()
    for offset, (user, group, target, remedy) in enumerate((
        ("eve", "g", "all topic de*", "read topic t"),
        ("bob", "g* 10.1.0.0/16", "read topic dead", "alter cluster"),
        ("joe", "*", "write topic dead 10.0.0.2", "read topic *"),
    )):
        add_acls(b, f"allow {user} alter-configs group {group}", f"allow {user} {target}")
        one.ack((offset, offset, REJECT))
        b.says(f"may not read the source.*User:{user}")
        same(offset, len(b.run("consume", "dead", "-o", "start", "-e").split()))
        add_acls(b, f"allow {user} {remedy}")
        until(lambda: b.position()[0] == offset + 1, "stored")
    remove_acl(b, "allow eve read topic t")
    b.run("group", "config", "g", "errors.deadletterqueue.copy.record.enable=false")
    one.ack((3, 3, REJECT))
    until(lambda: b.position() == (4, 0), "a letter without its record")
    same(["v0", "v1", "v2"], b.run("consume", "dead", "-o", "start", "-e").split())


@scenario("the letter of an old record is new; its replay is old again, unless it would expire")
def _():
    def times(topic):
        lines = b.run("consume", topic, "-o", "start", "-e", "--json").splitlines()
        return [json.loads(line)["timestamp"] for line in lines]

    b = Queue("errors.deadletterqueue.topic.name=t.dlq")
    now = int(time.time() * 1000)
    old = now - 86400000
    b.create("t.dlq")
    b.produce("t", 0, batch([b"no JSON"], timestamps=[old]))
    one = Member(b)
    one.fetch()
    one.ack((0, 0, REJECT))
    until(lambda: b.position() == (1, 0), "stored")
    b.run("pipe", "t", "--parse", "json", "--to-file", b.dir + "/out", "-e", "--dlq", "t.dlq")
    same([True, True], [stamp >= now for stamp in times("t.dlq")])
    b.run("dlq", "replay", "t.dlq", "--progress", b.dir + "/p")
    same([old] * 3, times("t"))
    b.configure("t", retention_ms=100000000)
    b.run("dlq", "replay", "t.dlq", "--again", "--progress", b.dir + "/p", warns="current time")
    same([False] * 3 + [True] * 2, [stamp >= now for stamp in times("t")])


@scenario("a replay says when the topic's retention cannot be read, and takes no risk")
def _():
    def deny_settings(request):
        return request.replace(b"retention.ms", b"unknown.name")

    b = Queue()
    with Relay(b.port, deny_settings) as relay:
        b.restart(signal.SIGTERM, f"advertised.listeners=PLAINTEXT://127.0.0.1:{relay.port}")
        b.create("t.dlq")
        old = int(time.time() - 100) * 1000
        b.produce("t.dlq", 0, batch(timestamps=[old]))
        replay = ("dlq", "replay", "t.dlq", "--again", "--brokers", f"127.0.0.1:{relay.port}")
        replay += ("--progress", b.dir + "/p")
        b.run(*replay, warns="retention.ms cannot be read")
        records = b.run("consume", "t", "-o", "start", "-e", "-f", "json").splitlines()
        same([True], [json.loads(record)["timestamp"] > old for record in records])


@scenario("a delay that cannot be read is reported by the producer, the log and the metrics")
def _():
    b = Queue()
    b.run("produce", "t", "-H", "rollway.delay=1.5h", text="x\n")
    b.run("produce", "t", "-H", "rollway.delay=soon", text="x\n", warns="queues will ignore")
    same([(1, 1, 1)], Member(b).fetch())
    b.says("cannot be read and is ignored.*offset=1")
    same(1, b.counter("unreadable_delays"))


@scenario("delays are read as people write them; a letter without its record is not replayed")
def _():
    b = Queue("errors.deadletterqueue.topic.name=t.dlq",
              "errors.deadletterqueue.copy.record.enable=false")
    b.create("t.dlq")
    for header in ("Rollway.Delay= 1H\r\n", "rollway.delay=PT1H",
                   "rollway.deliver.at=%d" % (time.time() + 3600), "rollway.delay=-5"):
        b.run("produce", "t", "-H", header, text="x\n")
    one = Member(b)
    same([(3, 3, 1)], one.fetch())
    one.ack((3, 3, REJECT))
    until(lambda: b.counter("dead_letters") == 1, "stored")
    assert "no copy" in b.run("dlq", "replay", "t.dlq", "--progress", b.dir + "/p", fails=True)


@scenario("a dead letter is not delayed again, and waits rather than be compacted away")
def _():
    b = Queue("errors.deadletterqueue.topic.name=t.dlq")
    letters = b.create("t.dlq", cleanup_policy="compact")
    record = {"value": "x", "timestamp": int(time.time() - 7200) * 1000}
    b.run("produce", "t", "-f", "json", "-H", "rollway.delay=1h", text=json.dumps(record))
    one = Member(b)
    one.fetch()
    one.ack((0, 0, REJECT))
    b.says("dead letters in a compacted topic")
    b.configure("t.dlq", cleanup_policy="delete")
    until(lambda: b.counter("dead_letters") == 1, "stored")
    b.topic = letters
    same([(0, 0, 1)], Member(b).fetch())


@scenario("a damaged batch is reported; after a repair the queue continues with all other records")
def _():
    b = Queue(records=1, broker=[NO_SCRUBBER])
    for value in (b"harm", b"behind"):
        b.produce("t", 0, batch([value]))
    with open(b.first_segment("t"), "r+b") as f:
        os.pwrite(f.fileno(), b"!", f.read().index(b"harm"))
    one = Member(b)
    same([(0, 0, 1)], one.fetch())
    b.says("damaged batch stops a queue.*cluster health")
    assert b.counter("errors") > 0
    assert "in use" in b.run("log", "repair", "-y", b.data + "/t-0", fails=True)
    b.stop()
    assert "offsets 1 to 1" in b.run("log", "repair", b.data + "/t-0", fails=True)
    b.run("log", "repair", "-y", b.data + "/t-0")
    b.start()
    one = Member(b)
    same([(0, 0, 1), (2, 2, 1)], one.fetch(1) + one.fetch(1))


@scenario("a start offset that Kafka stored is taken over, once")
def _():
    def record(kind, value):
        key = struct.pack(">hh1s16si", kind, 1, b"g", b.topic, 0)
        return batch([value], key)

    b = Queue("share.auto.offset.reset=latest", records=9)
    Member(b)
    b.create("kafka")
    b.produce("kafka", 0, record(0, struct.pack(">14xq16xbx", 2, 1)))
    for start, first, last, state in ((3, 3, 4, 2), (-1, 5, 6, 0)):  # accepted, then released
        update = struct.pack(">10xqbqqb4x", start, 2, first, last, state)
        b.produce("kafka", 0, record(1, update))
    b.stop()
    cell = b.data + "/__share_group_state-7"
    os.mkdir(cell)
    shutil.copy(b.first_segment("kafka"), cell)
    b.start()
    b.says("took over a queue's position")
    one = Member(b)
    same([(5, 8, 1)], one.fetch())
    one.ack((5, 8, ACCEPT))
    b.restart(signal.SIGKILL)
    same([], Member(b).fetch(wait=500))


@scenario("read_committed skips aborted records and markers, and waits for open transactions")
def _():
    b = Queue("share.isolation.level=read_committed")
    p, one = Producer(b, "p", v2=True), Member(b)
    p.init()
    p.write("t", 0, b"aborted")
    p.end(False)
    until(lambda: p.produce("t", 0, b"committed") == "NONE", "written")
    same([], one.fetch(wait=100))
    b.run("consume", "t", "--read-committed", "--idle-timeout", "300ms", warns="open transaction")
    p.end(True)
    same([(2, 2, 1)], one.fetch())


@scenario("a queue and a search do not guess the outcome of a transaction with a corrupt marker")
def _():
    b = Queue("share.isolation.level=read_committed", records=1)
    p = Producer(b, "p")
    same("NONE", p.init())
    for value in b"undecided", b"later":
        p.write("t", 0, value)
        same("NONE", p.end(True))
    until(lambda: b.end("t") == 5, "no marker")
    corrupt_marker_after(b, b"undecided")
    one = Member(b)
    same([(0, 0, 1)], one.fetch())
    b.says("damaged batch stops a queue.*offset=1")
    done = b.try_rollway("search", "-t", "t", "*")
    assert "later" in done.stdout and "undecided" not in done.stdout, done
    assert "corrupt" in done.stderr, done


@scenario("read_committed also holds for records that were scanned before it was set")
def _():
    b = Queue(records=1)
    p, one = Producer(b, "p", v2=True), Member(b)
    p.init()
    p.write("t", 0, b"aborted")
    p.end(False)
    until(lambda: p.produce("t", 0, b"open") == "NONE", "written")
    same([(0, 0, 1)], one.fetch(1))
    b.run("group", "config", "g", "share.isolation.level=read_committed")
    same([], one.fetch(wait=100) + one.fetch(wait=100))
    p.end(True)
    until(lambda: one.fetch(wait=100) == [(3, 3, 1)], "the committed record")


@scenario("read_uncommitted ends the wait for an open transaction")
def _():
    b = Queue("share.isolation.level=read_committed", records=1)
    p, one = Producer(b, "p", v2=True), Member(b)
    p.init()
    p.write("t", 0, b"open")
    same(([(0, 0, 1)], []), (one.fetch(), one.fetch(wait=100)))
    b.run("group", "config", "g", "share.isolation.level=read_uncommitted")
    same([(1, 1, 1)], one.fetch(wait=9000))  # the scan that was waiting would take ten seconds


@scenario("only the first record may pass a fetch's limit of bytes; a leave raises the group's "
          "epoch")
def _():
    def epoch():
        return b.ask("ShareGroupDescribe", 1, group_ids=["g"])["groups"][0]["group_epoch"]

    b = Queue()
    for _ in range(3):
        b.produce("t", 0, batch([b"v" * 1000]))
    one = Member(b)
    for offset, limit in enumerate((10, 1500)):
        one.send("ShareFetch", max_records=9, max_wait_ms=50000, max_bytes=limit)
        same([(offset, offset, 1)], one.fetched())
    before = epoch()
    one.heartbeat(-1)
    same(before + 1, epoch())


@scenario("a queue is reset before its first member, and its offsets are deleted by topic")
def _():
    b = Queue(records=10)
    b.run("group", "reset", "g", "-t", "t", "--to", "7")
    one = Member(b)
    same([(7, 9, 1)], one.fetch())
    b.run("group", "delete", "g", "-t", "t", "--dry", fails=True)
    one.heartbeat(-1)
    b.run("group", "delete", "g", "-t", "t", "-y")
    same(-1, b.position()[0])


@scenario("the log tells of letters for their own topic, and of a queue that is full of delays")
def _():
    b = Queue("errors.deadletterqueue.topic.name=t", records=1)
    one = Member(b)
    one.fetch()
    one.ack((0, 0, REJECT))
    until(lambda: b.position() == (1, 0), "given up")
    assert "would go to their own topic" in b.log()
    b.run("produce", "t", "-H", "rollway.delay=1h", text="v\n" * 253000)
    b.says("a queue is full")


@scenario("records that were deleted or compacted away are passed over; a deleted topic is "
          "forgotten")
def _():
    b = Queue(records=10)
    one = Member(b)
    one.fetch(1)
    one.ack((0, 0, ACCEPT))
    b.delete_records("t", 0, 3)
    same([(3, 3, 1)], one.fetch(3))
    same(2, b.counter("expired_records"))
    b.configure("t", cleanup_policy="compact", max_compaction_lag_ms=1)
    b.says("compacted a log.*t-0")
    same([(9, 9, 1)], one.fetch())
    same((3, 2), b.position())
    b.delete("t")
    same("UNKNOWN_TOPIC_ID", one.ack((9, 9, ACCEPT)))
    same([], one.heartbeat(1)["assignment"]["topic_partitions"])


@scenario("a queue goes on where it was when its topic is undeleted")
def _():
    b = Queue(records=3, broker=["share.coordinator.state.topic.num.partitions=1"])
    one = Member(b)
    same([(0, 2, 1)], one.fetch())
    same("NONE", one.ack((0, 0, ACCEPT)))
    b.delete("t")
    b.restart()
    b.run("topic", "undelete", "t")
    two = Member(b)
    same((1, 2), until(lambda: two.fetch(wait=100), "nothing is delivered")[0][:2])


@scenario("a queue goes on where it was when its disk has failed syncs for a while")
def _():
    b = Queue(records=3, broker=["share.coordinator.state.topic.num.partitions=1"])
    one = Member(b)
    same([(0, 2, 1)], one.fetch())
    same("NONE", one.ack((0, 0, ACCEPT)))
    with ailing(b, SYNCS, FAIL, b.segments("t") + b.segments("__share_group_state")):
        same("KAFKA_STORAGE_ERROR", b.produce("t", 0, batch())[0])
        assert one.ack((1, 1, ACCEPT)) != "NONE"
    until(lambda: b.sample("rollway_kafka_partitions_offline ") == 0, "a log stays offline")
    two = Member(b)
    got = until(lambda: two.fetch(wait=100), "nothing is delivered")
    assert got[0][0] > 0, got


@scenario("a record that cannot be read is neither delivered nor given up; a very large one "
          "arrives")
def _():
    b = Queue(records=2, broker=[NO_SCRUBBER])
    one = Member(b)
    one.fetch(1)
    with open(b.first_segment("t"), "r+b", buffering=0) as f:
        good = os.pread(f.fileno(), 1, 68)
        os.pwrite(f.fileno(), b"!", 68)
        same(([], "KAFKA_STORAGE_ERROR"), (one.fetch(), NAMES[one.row["error_code"]]))
        os.pwrite(f.fileno(), good, 68)
    same([(1, 1, 1)], one.fetch())
    b.configure("t", max_message_bytes=1 << 22)
    b.produce("t", 0, batch([b"x" * 1500000]))
    same([(2, 2, 1)], one.fetch())


@scenario("a group starts at the end or at a time, and at the beginning of added partitions")
def _():
    with Queue("share.auto.offset.reset=by_duration:PT1H") as b:
        now = int(time.time() * 1000)
        b.produce("t", 0, batch([b"old", b"new"], timestamps=[now - 7200000, now]))
        same([(1, 1, 1)], Member(b).fetch())
    b = Queue("share.auto.offset.reset=latest", records=5)
    one = Member(b)
    same([], one.fetch(wait=50))
    until(lambda: b.position() == (5, 0), "started")
    b.grow("t", 2)
    b.produce("t", 1, batch())
    for _ in ("the answer is lost", "and repeated"):
        same([0, 1], one.heartbeat(1)["assignment"]["topic_partitions"][0]["partitions"])
    same([(0, 0, 1)], Member(b, partition=1).fetch())


@scenario("a partition added behind the coordinator's back starts at 0, and no other does")
def _():
    def grow(count):
        b.grow("t", count)
        b.produce("t", count - 1, batch())

    b = Queue("share.auto.offset.reset=latest")
    grow(2)
    one = Member(b)
    one.fetch(wait=0)
    until(lambda: b.position() == (0, 0), "started")
    with b.losing_writes_to("__share_group_state"):
        grow(3)
    same([-1, 0], [b.position(partition)[0] for partition in (1, 2)])


@scenario("only a group without members is reset or deleted; a consumer group's id is refused")
def _():
    def reset():
        topics = [{"topic_name": "t", "partitions": [{"start_offset": 2}]}]
        return NAMES[b.ask("AlterShareGroupOffsets", 0, group_id="g", topics=topics)["error_code"]]

    b = Queue(records=5)
    one = Member(b)
    one.fetch()
    same("NON_EMPTY_GROUP", reset())
    b.run("group", "delete", "-y", "g", fails=True)
    assert "share" in b.run("group", "list")
    one.ack((1, 4, ACCEPT))
    assert re.search(r"g\s+share\s+Stable\s+simple\s+1\s+1\s", b.run("group", "describe", "g"))
    one.heartbeat(-1)
    b.run("group", "reset", "g", "--to", "4")
    same((4, 1), b.position())
    same(("NONE", (2, 3)), (reset(), b.position()))
    b.run("group", "delete", "-y", "g")
    b.restart(signal.SIGKILL)
    same([], b.ask("ListGroups", 5)["groups"])
    b.ask("OffsetCommit", 8, group_id="g", topics=[{"name": "t", "partitions": [{}]}])
    same("GROUP_ID_NOT_FOUND", NAMES[Member(b).joined["error_code"]])
    same("GROUP_ID_NOT_FOUND", reset())


@scenario("at the limit of share groups, one without members and unfinished records gives way")
def _():
    def make(group):
        return NAMES[b.ask("AlterShareGroupOffsets", 0, group_id=group)["error_code"]]

    b = Queue(records=1)
    b.restart(signal.SIGTERM, "rollway.coordinator.ids.max=1",
              "share.coordinator.state.topic.num.partitions=1")
    same(["NONE", "NONE"], [make("a"), make("b")])
    one = Member(b)
    same(([(0, 0, 1)], "POLICY_VIOLATION"), (one.fetch(), make("c")))
    same(["g"], [g["group_id"] for g in b.ask("ListGroups", 5)["groups"]])
    b.restart(signal.SIGTERM, "rollway.coordinator.ids.max=1")
    same("POLICY_VIOLATION", make("c"))  # its record is not finished


@scenario("a queue's lag is not known before it has started in a partition with records")
def _():
    b = Queue(records=3)
    Member(b)
    got = json.loads(b.run("group", "describe", "g", "--json"))
    same((None, [None]), (got["lag"], [p["lag"] for p in got["partitions"]]))
    metrics = b.get("/metrics")[1]
    same([], re.findall(r'group_lag_(\w+)\{\w+="g"\} (\d+)', metrics))


@scenario("the copy of a queue is a queue")
def _():
    b = Queue(records=3)
    b.run("group", "reset", "g", "-t", "t", "--to", "2")
    b.run("group", "reset", "h", "--to-group", "g", warns="settings are not copied")
    got = json.loads(b.run("group", "describe", "h", "--json"))
    same(("share", 1), (got["type"], got["lag"]))


@scenario("a consumer group cannot take a share group's id")
def _():
    def refusals(group):
        answers = (b.ask("JoinGroup", 5, **join(group)),
                   b.ask("ConsumerGroupHeartbeat", 1, **enter(group, "m", "t")))
        return [NAMES[answer["error_code"]] for answer in answers]

    b = Queue()
    Member(b)
    same(["INCONSISTENT_GROUP_PROTOCOL", "GROUP_ID_NOT_FOUND"], refusals("g"))
    same(["MEMBER_ID_REQUIRED", "NONE"], refusals("other"))


@scenario("cold records are delivered and become dead letters, also when the cache has lost them")
def _():
    bucket = Bucket()
    b = Queue("share.isolation.level=read_committed", "errors.deadletterqueue.topic.name=dead",
              "errors.deadletterqueue.copy.record.enable=true",
              broker=[*bucket.settings(), "log.retention.check.interval.ms=50"])
    b.create("dead")
    b.configure("t", segment_bytes=4096)
    aborter = Producer(b, "aborter")
    same("NONE", aborter.init())
    aborter.write("t", 0, b"aborted")
    for i in range(1, 9):
        b.produce("t", 0, batch([b"%d" % i * 1500]))
    same("NONE", aborter.end(False))
    b.configure("t", remote_storage_enable="true", local_retention_bytes=1)
    until(lambda: len(b.segments("t")) == 1, "segments stay on the disk")
    m, got = Member(b), []

    def without_store():
        os.rename(b.data + "/.rollway-cold-cache", b.dir + "/away")  # the scan is still loading
        return bucket.spoiled("hold")

    def takes_the_rest():
        for first, last, count in m.fetch(wait=100):
            got.extend((offset, count) for offset in range(first, last + 1))
        return len(got) >= 7

    same([(1, 1, 1)], m.fetch(1))
    with without_store():
        same("NONE", m.ack((1, 1, REJECT)))
        until(lambda: bucket.held, "the record is not loaded again")
        same([], m.fetch(1, wait=0))
    until(takes_the_rest, lambda: got)
    same([(offset, 1) for offset in range(2, 9)], sorted(got))
    same(["1" * 1500], [r.value for r in until(lambda: b.read("dead"), "no letter")])
    same(0, b.counter("expired_records"))


@scenario("a restored queue goes on at its first unfinished record")
def _():
    b = Queue(records=20)
    member = Member(b)
    same([(0, 9, 1)], member.fetch(10))
    same("NONE", member.ack((0, 3, ACCEPT), (5, 9, ACCEPT)))
    b.run("cluster", "backup", "backup")
    new = Queue()
    new.run("cluster", "restore", "backup", "--yes")
    same((4, 16), new.position())


main()
