"""Records that only the bucket has: fetches, searches by time, pages, and a store that fails."""

import glob
import json
import os
import random
import shutil
import signal
import time

from kit import (
    NAMES, NEWEST, batch, batches, errors, here, main, rollway, same, scenario, stays, until,
    write_file,
)
from kit.bucket import KEY, SECRET, Bucket, refusal
from kit.group_requests import commit
from kit.logs import Web
from kit.requests import OF_BROKER, fetch_request, records
from kit.txn_requests import Producer, fetch_committed, visible

LOCAL_START, KB = -4, 1 << 10
THEN = int(time.time() - 7200) * 1000
TROUBLES = 'rollway_node_troubles{rollway_cause="cold_unreadable"}'


class Cold(Web):
    """With the topic t, whose segments are not copied before freeze()."""

    def __init__(self, *settings, partitions=1, segment_bytes=32 * KB, keys=True, **how):
        self.bucket, self.partitions_n = Bucket(), partitions
        own = *self.bucket.settings(keys), "log.retention.check.interval.ms=50"
        super().__init__(*own, *settings, **how)
        self.create("t", partitions, segment_bytes=segment_bytes, retention_ms=-1)
        self.cache = self.data + "/.rollway-cold-cache"

    def fill(self, count, size=1000, partition=0):
        """In batches of 10, a second apart. Returns the values."""
        made = [random.randbytes(size // 2).hex() for _ in range(count)]
        for at in range(0, count, 10):
            times = [THEN + 1000 * i for i in range(at, at + 10)]
            data = batch([one.encode() for one in made[at:at + 10]], timestamps=times)
            same("NONE", self.produce("t", partition, data)[0])
        return made

    def freeze(self):
        """Waits until the disk has only the last segments. Returns the local start."""
        self.configure("t", remote_storage_enable="true", local_retention_bytes=1)
        for p in range(self.partitions_n):
            until(lambda: len(self.segments("t", p)) == 1, "segments stay on the disk")
        return self.offset("t", 0, LOCAL_START)[1]

    def values(self, partition=0):
        return [r.value for r in self.read("t", partition)]

    def cached(self):
        names = os.listdir(self.cache) if os.path.isdir(self.cache) else []
        return [os.path.join(self.cache, name) for name in names]


@scenario("a fetch gets cold records without asking to wait, from any offset, within its limit")
def _():
    b = Cold("remote.fetch.max.wait.ms=60000")
    made = b.fill(300)
    assert b.freeze() > 200
    same([(120, 129)], [one[:2] for one in batches(b.fetch_batches("t", 0, 125, 1)[1])])
    same(2, len(batches(b.fetch_batches("t", 0, 0, 25000)[1])))
    same(made, b.values())
    mark = len(b.bucket.requests)
    same(made, b.values())
    same([], b.bucket.reads_since(mark), "the second time")
    for damage in lambda: shutil.rmtree(b.cache), lambda: [os.truncate(f, 99) for f in b.cached()]:
        damage()
        same(made, b.values())
    b.delete("t")
    until(lambda: not b.cached(), "the cache keeps a deleted topic")


@scenario("a session reads more cold partitions than the cache holds, within all its limits")
def _():
    b = Cold("rollway.cold.cache.bytes=100000", partitions=8)
    same("500", b.describe(OF_BROKER, "1")[1]["remote.fetch.max.wait.ms"]["value"])
    made = [b.fill(100, partition=p) for p in range(8)]
    b.freeze()
    c, got, session = b.client(), [[] for _ in made], {"session_id": 0, "session_epoch": 0}
    mark, moved = len(b.bucket.requests), set(range(8))

    def fetch():
        rows = [{"partition": p, "fetch_offset": len(got[p]), "partition_max_bytes": 25000}
                for p in moved]
        answer = c.ask("Fetch", 12, max_wait_ms=100, min_bytes=1, max_bytes=50000, **session,
                       topics=[{"topic": "t", "partitions": rows}] if rows else [])
        session.update(session_id=answer["session_id"], session_epoch=session["session_epoch"] + 1)
        rows = [row for topic in answer["responses"] for row in topic["partitions"]]
        assert sum(len(row["records"]) for row in rows) <= 50000
        assert b.metric("rollway_cold_cache_bytes") <= 100000
        moved.clear()
        for row in rows:
            same(0, row["error_code"])
            got[row["partition_index"]] += [r.value for r in records(row["records"])[0]]
            moved.add(row["partition_index"])
        return got == made

    until(fetch, lambda: f"it has {list(map(len, got))}", every=0)
    assert sum(r.bytes for r in b.bucket.reads_since(mark)) < 3 * b.bucket.size()


@scenario("a reader that goes on gets many blocks for a request, and a first look only one")
def _():
    b = Cold(segment_bytes=8 << 20)
    made = b.fill(90, 100000)
    b.freeze()
    mark = len(b.bucket.requests)
    until(lambda: b.fetch_batches("t", 0, 0, 1)[1], "no records")
    assert sum(r.bytes for r in b.bucket.reads_since(mark)) < b.bucket.size() / 3
    same(made, b.values())
    assert len(b.bucket.reads_since(mark)) <= 4, b.bucket.since(mark)


@scenario("read_committed is told of aborted transactions, whose markers lie in later objects")
def _():
    b = Cold()
    one, two = Producer(b, "one"), Producer(b, "two")
    same(["NONE"] * 2, [one.init(), two.init()])
    for _ in range(6):
        one.write("t", 0, b"aborted" * 1500)
        two.write("t", 0, b"committed" * 1000)
    same(["NONE"] * 2, [one.end(False), two.end(True)])
    b.fill(70)
    assert b.freeze() > 14
    for offset in range(12):
        row = until(lambda: (r := fetch_committed(b, "t", 0, offset, 1))["records"] and r, "none")
        same([(offset, b"committed" * 1000 if offset % 2 else None)], list(visible(row)))


@scenario("a transaction whose abort marker is corrupt at startup is uploaded after the repair")
def _():
    b = Cold()
    p = Producer(b, "one")
    same("NONE", p.init())
    b.write("t", ["plain"])
    for value, commits in (b"aborted", False), (b"committed", True):
        p.write("t", 0, value)
        same("NONE", p.end(commits))
    b.fill(70)
    b.rollway("cluster", "backup", "backup")
    b.stop()
    with open(b.segments("t")[0], "r+b") as f:
        f.seek(f.read().index(b"aborted") + 75)  # in the record of the next batch
        f.write(b"\xa5")
    for name in "*.snapshot", ".rollway-resume":  # the broker may have stopped before it wrote one
        for path in glob.glob(f"{b.data}/t-0/{name}"):
            os.remove(path)
    b.start()
    b.configure("t", remote_storage_enable="true")
    b.says("cannot pack the log")
    assert b.bucket.records(), "the record before the transaction is not uploaded"
    b.rollway("cluster", "restore", "backup", "t", "-y")
    b.freeze()
    row = until(lambda: (r := fetch_committed(b, "t", 0, 1, 1))["records"] and r, "none")
    same([(1, None)], list(visible(row)))


@scenario("times lead to cold offsets, also the largest, and not to deleted ones")
def _():
    b = Cold()
    b.produce("t", 0, batch([b"a"] * 3, timestamps=[THEN, THEN + 3000000, THEN + 2000000]))
    b.fill(200)
    b.freeze()

    def offset(when):
        (got,) = b.offsets("t", (0, when))
        same("NONE", got[0])
        return got[1]

    same([0, 1, 1, -1], [offset(t) for t in (0, THEN + 1, NEWEST, THEN + 3000001)])
    b.delete_records("t", 0, 2)
    same([2, 2], [offset(0), offset(NEWEST)])
    b.delete_records("t", 0, 3)
    wanted = [0, 1, 29, 30, 77, 199]
    same([3 + i for i in wanted], [offset(THEN + 1000 * i - 1) for i in wanted])
    same(202, offset(NEWEST))


@scenario("the lag of a group at a cold offset has an age, for which the store is not asked")
def _():
    b = Cold()
    b.fill(200)
    b.freeze()
    b.coordinator("g")
    until(lambda: not errors(b.ask("OffsetCommit", 8, **commit("g", "t", {0: 50}))), "no commit")
    mark, least = len(b.bucket.requests), time.time() - THEN / 1000 - 52
    age = until(lambda: b.metric("rollway_kafka_consumer_group_lag_max_seconds"), "none")
    assert least < age < time.time() - THEN / 1000 - 48, (least, age)
    same([], b.bucket.reads_since(mark))


@scenario("a store that fails is a wait and a trouble, never an end, and holds nobody else up")
def _():
    b = Cold("remote.list.offsets.request.timeout.ms=100", "remote.fetch.max.wait.ms=50")
    made = b.fill(200)
    b.freeze()
    b.create("hot")
    b.write("hot", ["new"])
    both = fetch_request("t", max_wait_ms=600000)
    both["topics"] += fetch_request("hot")["topics"]

    def is_empty():
        return b.fetch_batches("t", 0, 0) == ("NONE", b"")

    with b.bucket.spoiled("hang"):
        rows = [topic["partitions"][0] for topic in b.ask("Fetch", 11, **both)["responses"]]
        same([0, 1], [len(batches(row["records"])) for row in rows])
        same([("REQUEST_TIMED_OUT", -1)], b.offsets("t", (0, THEN)))
        until(lambda: b.bucket.held, "the store is not asked")
        b.restart()  # does not wait for the store
    for fault, words in ("flip", "checksum"), (refusal(403, "AccessDenied"), "s3:GetObject"):
        with b.bucket.spoiled(fault):
            until(lambda: is_empty() and b.metric(TROUBLES), "no trouble")
            b.says("cause=cold_unreadable .*" + words)
            stays(is_empty, "the fetch gets something", 0.2)
        waiting = b.client()
        waiting.send("Fetch", 11, **fetch_request("t", max_wait_ms=600000))
        row = waiting.receive("Fetch", 11)["responses"][0]["partitions"][0]
        same(("NONE", made[0]), (NAMES[row["error_code"]], records(row["records"])[0][0].value))
        until(lambda: not b.metric(TROUBLES), "the trouble stays")
        b.restart()


@scenario("pages and commands get cold records from a slow store, and do not take it for the end")
def _():
    b = Cold("remote.fetch.max.wait.ms=1")
    made = b.fill(100)
    b.freeze()
    with b.bucket.spoiled(0.1):
        asked = json.dumps({"topic": "t", "offsets": {"0": 15}, "limit": 20})
        page = b.json("/rollway.v1.BrokerService/Read", asked, {"Content-Type": "application/json"})
        same(list(range(15, 35)), [int(r["offset"]) for r in page["records"]])
        b.restart()
        same(made, b.rollway("consume", "t", "-e").split())
        b.restart()
        b.rollway("cluster", "backup", here("backup"))
    rollway("log", "restore", here("backup"), here("restored"))
    same(made, [r.value for r in Web(data=here("restored")).read("t")])


@scenario("a command waits for a store that is away, and its group skips nothing")
def _():
    b = Cold("remote.fetch.max.wait.ms=1")
    made = b.fill(100)
    b.freeze()
    with b.bucket.spoiled("away"):
        for more in [], ["-g", "g"]:
            done = b.try_rollway("consume", "t", "-e", "--timeout", "2s", *more)
            same((3, ""), (done.returncode, done.stdout), done.stderr)
        for sender, end in (b"other", 100), (b"rollway", -1):  # see wire/own_reader.h
            got = b.ask("Fetch", 12, sender=sender, **fetch_request("t"))
            (row,) = got["responses"][0]["partitions"]
            same((end, end), (row["high_watermark"], row["last_stable_offset"]))
    b.restart()
    assert b.committed("g", "t", [0]).get(0, -1) <= 0
    same(made, b.rollway("consume", "t", "-e").split())


@scenario("SIGHUP brings new keys")
def _():
    def give(key):
        text = f"rollway.cold.access.key.id={key}\nrollway.cold.secret.access.key={SECRET}\n"
        return write_file(here("keys.properties"), text)

    b = Cold(command=["dev", "--config", give(KEY)], keys=False)
    made = b.fill(100)
    b.freeze()
    b.bucket.keys = {"next": (SECRET, None)}
    until(lambda: not b.fetch_batches("t", 0, 0)[1] and b.metric(TROUBLES), "the old key is taken")
    give("next")
    b.process.send_signal(signal.SIGHUP)
    same(made, b.values())


main()
