#!/usr/bin/python3
"""What a broker puts into its bucket and takes out of it, and what it does without its rows."""

import base64
import fcntl
import glob
import os
import random
import signal

from kit import Broker, batch, main, same, scenario, stays, step, until, values
from kit.ailments import NO_SPACE, ailing
from kit.bucket import Bucket, refusal
from kit.requests import OF_TOPIC, SET

LOCAL_START, LAST_COPIED = -4, -5
TIERED = {"remote_storage_enable": "true", "local_retention_bytes": 1, "segment_bytes": 1 << 14}


class Tiered(Broker):
    def __init__(self, *settings, bucket=None):
        self.bucket = bucket or Bucket()
        quick = "log.retention.check.interval.ms=50", "log.segment.delete.delay.ms=0"
        super().__init__(*self.bucket.settings(), *quick, *settings, http=True)
        self.rows = self.data + "/t-0/rollway-cold-rows"

    def fill(self, batches=20):
        made = [random.randbytes(200).hex() for _ in range(10 * batches)]
        for at in range(0, len(made), 10):
            self.write("t", made[at:at + 10])
        return made

    def freeze(self):
        until(lambda: len(self.segments("t")) == 1, "segments stay on the disk")

    def begin(self):
        """Returns the records of the topic t, most of which are cold."""
        self.topic_id = self.create("t", **TIERED)
        made = self.fill()
        self.freeze()
        return made

    def has_trouble(self, cause):
        return self.metric(f'rollway_node_troubles{{rollway_cause="{cause}"}}') > 0

    def first_offsets(self):
        return sorted(int(key.rsplit("/", 1)[1][:20]) for key in self.bucket.records())


@scenario("settings that contradict each other are refused, and so is tiering without a bucket")
def _():
    with Broker() as b:
        assert "rollway.cold.bucket" in b.try_create("t", **TIERED)["error_message"]
    b = Tiered()
    for keys, words in (
        ({"cleanup_policy": "compact"}, "compacted"),
        ({"retention_ms": 1000, "local_retention_ms": 2000}, "local.retention.ms"),
        ({"remote_log_copy_disable": "true"}, "local.retention.bytes"),
        ({"remote_copy_lag_bytes": 2}, "remote.copy.lag.bytes"),
    ):
        assert words in b.try_create("t", **TIERED, **keys)["error_message"], keys
    b.create("t", **TIERED)
    error, text = b.alter(OF_TOPIC, "t", ("remote.storage.enable", SET, "false"))
    assert error == "INVALID_CONFIG" and "remote.log.delete.on.disable" in text, text
    stays(lambda: all("state/" in r.key for r in b.bucket.requests),
          "a topic without records makes requests", 0.3)


@scenario("a deletion lists only a part of a large folder, and obeys a claim all the same")
def _():
    def trim(offset):
        b.rollway("topic", "trim", "t", "-o", offset, "--yes")

    b = Tiered("remote.log.manager.task.interval.ms=5")
    b.create("t", **{**TIERED, "segment_bytes": 1024}, rollway_search="off", flush_messages=1000)
    for n in range(112):
        b.write("t", [random.randbytes(400).hex()])
        until(lambda: len(b.bucket.records()) >= n, "a segment is not copied")
    folder = b.bucket.records()[0].rsplit("/", 1)[0] + "/"
    mark = len(b.bucket.requests)
    for offset in (2, 4):
        trim(offset)
        until(lambda: b.first_offsets() == list(range(offset, 111)), b.first_offsets)
    listed = [r.key for r in b.bucket.since(mark, "LIST") if r.key.startswith(folder)]
    same([folder + "0" * 19, folder + ".", folder], listed)
    b.bucket.objects[f"{folder}.{0:020}-{1:020}-0-{0:016}.owner"] = b""
    trim(6)
    until(lambda: [r.key for r in b.bucket.since(mark, "LIST")].count(folder) > 1, "no listing")
    stays(lambda: b.first_offsets()[0] == 4, "objects of another cluster are removed", 0.3)


@scenario("no segment leaves the disk before its object has come back intact")
def _():
    b = Tiered()
    b.create("t", **TIERED)
    made = []
    for fault in (
        "away",
        lambda kind: "flip" if kind == "GET" else None,
        lambda kind: "lost" if kind == "PUT" else refusal(500, "Oops") if kind == "GET" else None,
    ):
        with b.bucket.spoiled(fault):
            before = b.end("t", 0, LOCAL_START)
            made += b.fill(10)
            until(lambda: b.has_trouble("cold_stalled"), "nothing is reported")
            until(lambda: b.metric("rollway_cold_lag_bytes") > 0, "nothing is said to wait")
            same(before, b.end("t", 0, LOCAL_START))
        b.freeze()
        until(lambda: not b.has_trouble("cold_stalled"), "the trouble stays")
    same((0, b.end("t", 0, LOCAL_START) - 1), (b.start_of("t"), b.end("t", 0, LAST_COPIED)))
    same(made, values(b.read("t")))


@scenario("damage in a segment that the bucket has is filled from there", False)
@scenario("it is also filled from an object that has no row", True)
def _(loses_rows):
    b = Tiered("log.retention.check.interval.ms=3600000")
    b.create("t", **{**TIERED, "local_retention_bytes": 1 << 30}, remote_copy_lag_ms=0)
    made = b.fill()
    until(lambda: b.end("t", 0, LAST_COPIED) > 100, "nothing is uploaded")
    b.stop()
    with open(b.segments("t")[1], "r+b") as f:
        os.pwrite(f.fileno(), b"damage", 200)
    if loses_rows:
        os.remove(b.rows)
    b.start()
    until(lambda: b.end("t", 0, LOCAL_START) > 0, "the damaged segment stays")
    same(made, values(b.read("t")))
    until(lambda: not b.has_trouble("log_damaged"), "the trouble stays")


@scenario("rows that are lost or damaged are found again, and no object goes meanwhile")
def _():
    b = Tiered()
    made = b.begin()
    b.delete_records("t", 0, 15)
    objects = b.bucket.records()
    for damage in os.remove, lambda path: os.truncate(path, 70):
        b.kill()
        damage(b.rows)
        b.start()
        same(made[15:], values(b.read("t")))
        until(lambda: os.path.exists(b.rows) and os.path.getsize(b.rows) > 70, "none are stored")
    same(objects, b.bucket.records())


def stop_while_it_opens(b, path):
    """A lease holds up whoever opens the file. The stop first waits 5 s for the bucket."""
    with open(path) as f:
        fcntl.fcntl(f, fcntl.F_SETSIG, signal.SIGURG)
        fcntl.fcntl(f, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        b.start(wait=False)
        until(lambda: fcntl.fcntl(f, fcntl.F_GETLEASE) != fcntl.F_WRLCK, "the log is not opened")
        b.process.terminate()
        stays(lambda: b.process.poll() is None, "it ends with the log half open", 6)
    same(0, b.ends())


@scenario("a retry of a cold batch is known although the producer snapshots are damaged")
def _():
    b = Tiered()
    b.create("t", **TIERED)
    sent = [batch([b"once"], pid=7, epoch=0, sequence=sequence) for sequence in range(3)]
    for one in sent:
        b.produce("t", 0, one)
    b.fill()
    b.freeze()
    end = b.end("t")
    b.kill()
    for name in "*.snapshot", ".rollway-resume":  # a resume point has the producers too
        for path in glob.glob(f"{b.data}/t-0/{name}"):
            os.truncate(path, 7)
    with b.bucket.spoiled("away"):
        stop_while_it_opens(b, max(glob.glob(f"{b.data}/t-0/*.snapshot")))
        for _ in range(2):  # a stop must not store what is known so far
            b.start()
            same("REQUEST_TIMED_OUT", b.produce("t", 0, sent[2])[0])
            b.write("t", ["without a producer id"])
            b.stop()
    b.start()
    until(lambda: b.produce("t", 0, sent[2])[0] == "NONE", "the producer is held back")
    with b.bucket.spoiled("away"):
        b.restart(signal.SIGKILL)
        same([("NONE", 0), ("NONE", 1), ("NONE", 2)], [b.produce("t", 0, one) for one in sent])
    same(end + 2, b.end("t"))


@scenario("DeleteRecords, retention and deleting the topic remove its objects, and nothing else")
def _():
    b = Tiered()
    made = b.begin()
    made += b.fill()
    b.freeze()
    folder, second = b.bucket.records()[0].rsplit("/", 1)[0], b.first_offsets()[1]
    b.delete_records("t", 0, second + 1)
    until(lambda: b.first_offsets()[0] == second, "the first object stays")
    b.restart(signal.SIGKILL)
    same(made[second + 1:], values(b.read("t")))
    b.configure("t", retention_bytes=1)
    until(lambda: not b.bucket.records(), "retention leaves objects")
    assert b.start_of("t") > second + 1
    b.configure("t", retention_bytes=-1)
    b.fill()
    b.freeze()
    step("the topic is deleted while the store is away, and the broker restarts")
    b.bucket.objects[folder + "/notes.txt"] = b"somebody else's"
    with b.bucket.spoiled("away"):
        b.delete("t")
        b.restart()
    until(lambda: [key for key in list(b.bucket.objects) if "/state/" not in key]
          == [folder + "/notes.txt"], "objects stay")


@scenario("a deleted topic's objects go after a restart, though there was no room for a new file")
def _():
    b = Tiered()
    b.begin()
    name = base64.urlsafe_b64encode(b.topic_id).decode().rstrip("=")
    with b.bucket.spoiled("away"):
        with ailing(b, "/^open", NO_SPACE, [f"{b.data}/rollway-cold-{name}.purge"]):
            b.delete("t")
            until(lambda: not os.path.exists(b.data + "/t-0"), "the folder stays")
        b.restart()
    until(lambda: not b.bucket.records(), "objects stay")


@scenario("switching off deletes the cold records for good, also when it is switched on at once")
def _():
    b = Tiered()
    made = b.begin()
    old, local_start = set(b.bucket.records()), b.end("t", 0, LOCAL_START)
    with b.bucket.spoiled("away"):
        b.configure("t", remote_storage_enable="false", remote_log_delete_on_disable="true")
        b.configure("t", remote_storage_enable="true")
        until(lambda: b.start_of("t") == local_start, "the start stays")
    made += b.fill()
    b.freeze()
    until(lambda: not old & set(b.bucket.objects), "old objects stay")
    same(made[local_start:], values(b.read("t")))


@scenario("records that switching off has deleted do not look missing when the rows file is lost")
def _():
    b = Tiered("log.flush.start.offset.checkpoint.interval.ms=600000")
    made = b.begin()
    old, local_start = set(b.bucket.records()), b.end("t", 0, LOCAL_START)
    b.configure("t", remote_storage_enable="false", remote_log_delete_on_disable="true")
    b.configure("t", remote_storage_enable="true")
    until(lambda: not old & set(b.bucket.objects), "old objects stay")
    b.stop(signal.SIGKILL)
    with open(b.data + "/t-0/rollway-cold-rows", "w") as f:
        f.write("corrupt")
    b.start()
    same(local_start, b.start_of("t"))
    same(made[local_start:], values(b.read("t")))


@scenario("a tool that writes the partition, and a backup, leave the cold records alone")
def _():
    b = Tiered()
    made = b.begin()
    b.stop()
    b.rollway("log", "import", b.data + "/t-0", stdin="imported\n")
    said = b.try_rollway("log", "backup", b.data, b.data + ".backup")
    assert said.returncode == 0 and "only in tiered storage" in said.stderr, said
    b.wipe()
    b.rollway("log", "restore", b.data + ".backup", b.data)
    b.start()
    same([*made, "imported"], values(b.read("t")))


@scenario("a cluster's backup without the cold records is restored beside their bucket")
def _():
    b = Tiered()
    made = b.begin()
    said = b.try_rollway("cluster", "backup", "--no-cold", b.data + ".backup")
    assert said.returncode == 0 and "only in tiered storage" in said.stderr, said
    same(0, b.metric("rollway_cold_cache_bytes"))
    b.stop()
    b.wipe()
    b.rollway("log", "restore", b.data + ".backup", b.data)
    b.start()
    b.rollway("cold", "restore", "--take-over")
    made += b.fill()
    b.freeze()
    same(made, values(b.read("t")))


@scenario("a topic goes on from the objects and tails of another, and removes none unless it may")
def _():
    old = Tiered("rollway.cold.lag.ms=200")
    made = old.begin() + old.fill(1)
    bucket, end = old.bucket, f"-{len(made):020}-"
    until(lambda: any(end in key for key in list(bucket.objects)), "the last records stay behind")
    old.kill()
    objects = {key for key in list(bucket.objects) if "/state/" not in key}
    b = Tiered(bucket=bucket)
    source = base64.urlsafe_b64encode(old.topic_id).rstrip(b"=").decode()
    b.create("t", rollway_cold_source=source, **TIERED)
    same(len(made), b.write("t", ["new"]))
    b.restart(signal.SIGKILL)
    same([*made, "new"], values(b.read("t")))
    b.delete_records("t", 0, len(made))
    stays(lambda: objects <= set(bucket.objects), "a drill removes objects", 0.5)
    b.configure("t", rollway_cold_take_over="true")
    until(lambda: not objects & set(bucket.objects), "they stay after the take-over")


main()
