#!/usr/bin/env python3
"""Deleted topics are kept, undeleted and erased: undelete.py ROLLWAY"""

import contextlib
import glob
import json
import os
import pathlib
import random
import shutil
import signal

from kit import Broker, errors, main, same, scenario, stays, until, values
from kit.bucket import Bucket
from kit.group_requests import commit
from kit.requests import OF_BROKER, SET
from kit.secured import Secured, basic
from kit.txn_requests import Producer, read_committed


def start(*settings):
    return Broker("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1",
                  "share.coordinator.state.topic.num.partitions=1", *settings, http=True)


def deleted(b):
    return json.loads(b.rollway("topic", "list", "--deleted", "--json"))


def in_trash(b):
    return glob.glob(b.data + "/*.trash-delete")


def files_with(b, text):
    while True:
        with contextlib.suppress(FileNotFoundError):  # the broker has renamed or removed it
            paths = pathlib.Path(b.data).rglob("*")
            return [p.name for p in paths if p.is_file() and text in p.read_bytes()]


def demand_erased(b, text):
    """The log goes before the answer. The journal keeps its copy for some seconds."""
    same([], [name for name in files_with(b, text) if not name.startswith("rollway-journal-")])
    until(lambda: not files_with(b, text), "the journal keeps a record")


def commit_offset(b, topic, offset):
    b.coordinator("g")
    until(lambda: not errors(b.ask("OffsetCommit", 8, **commit("g", topic, {0: offset}))), "commit")


@scenario("a topic returns with its offsets, settings, masks and commits, also after restarts")
def _():
    b = start()
    topic_id = b.create("t", 3, rollway_mask_fields="password", retention_ms=10**10)
    b.write("t", ["a", "b", "c"])
    b.write("t", ["d"], 2)
    b.delete_records("t", 0, 1)
    commit_offset(b, "t", 2)
    for how in (None, signal.SIGTERM, signal.SIGKILL):
        b.delete("t")
        if how:
            b.restart(how)
        assert "t" not in b.topics() and not b.segments("t")
        same([], [key for key in b.sizes() if not key[0].startswith("__")])
        same({0: -1}, b.committed("g", "t", [0]))
        same([("t", 3)], [(t["topic"], t["partitions"]) for t in deleted(b)])
        same(1, b.metric("rollway_cluster_deleted_topics"))
        same("undeleted topic t\n", b.rollway("topic", "undelete", "t"))
        same((1, ["b", "c"], ["d"]), (b.start_of("t"), values(b.read("t")), values(b.read("t", 2))))
        same({0: 2}, b.committed("g", "t", [0]))
        same(([], []), (deleted(b), in_trash(b)))
    b.restart(signal.SIGKILL)
    same(1, b.start_of("t"))
    same(topic_id, b.ask("Metadata", 12, topics=[{"name": "t"}])["topics"][0]["topic_id"])
    same(str(10**10), b.configs("t")["retention.ms"])
    same(0, b.write("t", ['{"password":"hunter2"}'], 1))
    assert "hunter2" not in b.read("t", 1)[0].value


@scenario("a new topic of the same name is empty, and the old one returns under another name")
def _():
    b = start()
    b.create("t")
    b.write("t", ["old", "older"])
    commit_offset(b, "t", 2)
    b.delete("t")
    b.create("t")
    same((0, {0: -1}), (b.write("t", ["new"]), b.committed("g", "t", [0])))
    commit_offset(b, "t", 1)
    assert "--as" in b.rollway("topic", "undelete", "t", status=6)
    b.delete("t")
    assert "--id" in b.rollway("topic", "undelete", "t", status=1)
    first, second = (t["id"] for t in deleted(b))
    for name in ("__consumer_offsets", "a b"):
        b.rollway("topic", "undelete", "t", "--id=" + first, "--as", name, status=1)
    b.rollway("topic", "undelete", "t", "--id=" + second, "--as", "later")
    b.rollway("topic", "undelete", "t")
    b.restart(signal.SIGKILL)
    same((["old", "older"], ["new"]), (values(b.read("t")), values(b.read("later"))))
    same(({0: 2}, {0: 1}), (b.committed("g", "t", [0]), b.committed("g", "later", [0])))
    b.rollway("topic", "undelete", "t", status=5)


@scenario("--now erases the existing topic, or else the deleted ones of that name")
def _():
    b = start()
    for secret in ("secret-one", "secret-two"):
        b.create("t")
        b.write("t", [secret])
        if secret == "secret-one":
            b.delete("t")
    done = b.try_rollway("topic", "delete", "--now", "-y", "t")
    same((7, "erased topic t\n"), (done.returncode, done.stdout))
    assert "--now --id=" in done.stderr, done.stderr
    demand_erased(b, b"secret-two")
    assert files_with(b, b"secret-one")
    same("erased topic t\n", b.rollway("topic", "delete", "--now", "-y", "t"))
    demand_erased(b, b"secret-one")
    same([], deleted(b))
    b.rollway("topic", "delete", "--now", "-y", "t", status=5)


@scenario("a topic is erased with its commits when its delay has passed, and at once with 0")
def _():
    b = start()
    delays = {"soon": {"rollway_deletion_delay_ms": 300}, "kept": {},
              "zero": {"rollway_deletion_delay_ms": 0}, "as-kafka": {"file_delete_delay_ms": 0}}
    for name, keys in delays.items():
        b.create(name, **keys)
        b.write(name, ["record of " + name])
        commit_offset(b, name, 1)
        b.delete(name)
    demand_erased(b, b"record of zero")
    demand_erased(b, b"record of as-kafka")
    until(lambda: [t["topic"] for t in deleted(b)] == ["kept"], "the topic stays")
    until(lambda: not files_with(b, b"record of soon"), "its files stay")
    assert files_with(b, b"record of kept")
    b.create("soon")
    same({0: -1}, b.committed("g", "soon", [0]))


@scenario("a disk that fills up erases the oldest deleted topic first")
def _():
    b = start()
    for name in ("first", "second"):
        b.create(name)
        b.write(name, ["x"])
        b.delete(name)
    same("NONE", b.alter(OF_BROKER, "", ("rollway.disk.free.bytes.min", SET, str(1 << 60)))[0])
    b.says("erased a deleted topic early to make room.*second")
    assert b.log().index("topic=first") < b.log().index("topic=second")
    until(lambda: not in_trash(b), "their files stay")


@scenario("no client deletes a protected topic")
def _():
    b = start()
    topic_id = b.create("t", rollway_deletion_protected="true")
    same(["POLICY_VIOLATION"], errors(b.ask("DeleteTopics", 1, topic_names=["t"])))
    same(["POLICY_VIOLATION"], errors(b.ask("DeleteTopics", 6, topics=[{"topic_id": topic_id}])))
    assert "protected" in b.rollway("topic", "delete", "--now", "-y", "t", status=1)
    b.configure("t", rollway_deletion_protected="false")
    b.delete("t")


@scenario("a transaction that was open at the deletion is aborted, and cannot commit afterwards")
def _():
    b = start()
    b.create("t")
    ended, open_one = Producer(b, "ended"), Producer(b, "open", v2=True)
    for p in (ended, open_one):
        b.coordinator(p.name, transactions=True)
        same("NONE", p.init())
        p.write("t", 0, b"interrupted")
    b.write("t", ["plain"])
    b.delete("t")
    same("NONE", ended.end(False))
    b.rollway("topic", "undelete", "t")
    until(lambda: read_committed(b, "t") == [b"plain"], "the last stable offset stays")
    open_one.write("t", 0, b"second half")
    same("TRANSACTION_ABORTABLE", open_one.end(True))
    same("NONE", open_one.end(False))
    ended.write("t", 0, b"next")
    same("NONE", ended.end(True))
    until(lambda: read_committed(b, "t") == [b"plain", b"next"], "the next one is not committed")


@scenario("a log that is missing from the trash is reported, and does not return empty")
def _():
    b = start()
    b.create("t")
    b.write("t", ["a"])
    b.delete("t")
    b.restart()
    shutil.rmtree(*in_trash(b))
    assert "cannot be read" in b.rollway("topic", "undelete", "t", "--timeout=500ms", status=7)
    b.says("the directory of a partition is missing")
    same("KAFKA_STORAGE_ERROR", b.fetch("t")[0])


@scenario("a tiered topic keeps its objects until it is erased")
def _():
    bucket = Bucket()
    b = start(*bucket.settings(), "log.retention.check.interval.ms=50",
              "log.segment.delete.delay.ms=1", "remote.log.manager.task.interval.ms=50")
    b.create("t", remote_storage_enable="true", local_retention_bytes=1, segment_bytes=1 << 14)
    made = [random.randbytes(2000).hex() for _ in range(20)]
    for value in made:
        b.write("t", [value])
    until(lambda: len(b.segments("t")) == 1, "segments stay on the disk")
    objects = set(bucket.records())
    b.delete("t")
    b.restart()
    stays(lambda: objects <= set(bucket.records()), "objects were removed", 0.5)
    b.rollway("topic", "undelete", "t", "--as", "u")
    same(made, values(b.read("u")))
    b.delete("u")
    b.rollway("topic", "delete", "--now", "-y", "u")
    until(lambda: not bucket.records(), "the objects stay")


@scenario("a restored data directory offers no deleted topic, because a backup lacks its logs")
def _():
    b = start()
    for name in ("t", "other"):
        b.create(name)
        b.write(name, ["a"])
    b.delete("t")
    b.stop()
    b.rollway("log", "backup", b.data, b.dir + "/saved")
    os.rename(b.data, b.dir + "/old")
    b.rollway("log", "restore", b.dir + "/saved", b.data)
    b.start()
    same([], deleted(b))


@scenario("undeletion needs the rights to delete and create, and to read for another name")
def _():
    b = Secured("rollway.http.rpc=on", users=["ann"])
    admin = b.client()
    topic_id = admin.create("t")
    admin.delete("t")
    ann = b.log_in("ann")

    def undelete(**more):
        status = b.call("/rollway.v1.AdminService/UndeleteTopic",
                        {"topic": "t", "id": "?", "newName": more.get("new_name", "")},
                        basic("ann"))[0]
        found = errors(ann.ask("UndeleteTopic", 0, topic="t", timeout_ms=5000, **more))
        same(403 if found else 400, status)
        return found

    denied = ["TOPIC_AUTHORIZATION_FAILED"]
    same([], ann.ask("ListDeletedTopics", 0)["topics"])
    same(denied, errors(ann.ask("DeleteTopics", 6, topics=[{"topic_id": topic_id}], erasure=2)))
    b.allow("allow ann create topic mine")
    same(denied, undelete(new_name="mine"))
    b.allow("allow ann delete topic t")
    same(["t"], [t["name"] for t in ann.ask("ListDeletedTopics", 0)["topics"]])
    same((denied, denied), (undelete(), undelete(new_name="mine")))
    b.allow("allow ann read topic t")
    same([], undelete(new_name="mine"))
    b.says("changed .*user=ann .*operation=UndeleteTopic resource=topic name=t .*new_name=mine")
    admin.ask("DeleteTopics", 5, topic_names=["mine"], erasure=1, timeout_ms=5000)
    b.says("operation=DeleteTopics resource=topic name=mine .*erased=true")


main()
