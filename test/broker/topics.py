#!/usr/bin/env python3
"""Topics are made, grown and deleted, and the metadata log records it: topics.py ROLLWAY"""

import glob
import os
import shutil
import signal

from kit import NAMES, ONE_SHARD, Broker, batch, main, same, scenario, until, write_file
from kit.kwire import ERRORS
from shared import broker, error, fetched, list_offset, topic


@scenario("a topic that was deleted and made again has another id and no old records")
def _():
    name, tid = topic()
    broker.produce(name, 0, batch((b"old",)))
    broker.delete(tid)
    assert broker.create(name) != tid
    same(0, list_offset(name, -1)["offset"])
    error("UNKNOWN_TOPIC_ID", fetched(tid, version=13)["error_code"])
    broker.restart(signal.SIGKILL)
    same(0, list_offset(name, -1)["offset"])
    same(0, broker.produce(name, 0, batch((b"new",)))[1])


@scenario("a topic that was made again does not inherit the checkpoints of its namesake")
def _():
    name, tid = topic()
    for _ in range(6):
        broker.produce(name, 0, batch())
    same(("NONE", 5), broker.delete_records(name, 0, 5))
    broker.restart()  # writes the checkpoints: log start 5, recovery point 6
    broker.delete(tid)
    broker.create(name)
    for _ in range(2):
        same("NONE", broker.produce(name, 0, batch())[0])
    broker.restart(signal.SIGKILL)
    same(0, list_offset(name, -2)["offset"], "log start")
    same(2, list_offset(name, -1)["offset"], "log end")


@scenario("a topic's directory that outlived its deletion is removed at start; an unknown one is "
          "left alone")
def _():
    name, _ = topic()
    broker.produce(name, 0, batch())
    data = broker.data
    broker.stop()
    shutil.copytree(os.path.join(data, name + "-0"), os.path.join(broker.dir, "kept"))
    broker.start()
    broker.delete(name, now=True)
    broker.stop(signal.SIGKILL)
    shutil.move(os.path.join(broker.dir, "kept"), os.path.join(data, name + "-0"))
    os.mkdir(os.path.join(data, "stranger-0"))
    text = "version: 0\ntopic_id: AAAAAAAAQACAAAAAAAAAAQ\n"
    write_file(data + "/stranger-0/partition.metadata", text)
    broker.start()
    assert name + "-0" not in os.listdir(data)
    assert "stranger-0" in os.listdir(data)


@scenario("a topic made, deleted and made again many times in a row is always empty")
def _():
    c = broker.client()
    for _ in range(15):
        c.create("again", 4)
        for p in range(4):
            same(0, broker.produce("again", p, batch())[1])
        c.delete("again")


@scenario("deleted topics leave the disk")
def _():
    name, _ = topic(4)
    broker.produce(name, 3, batch())
    data = broker.data
    assert name + "-3" in os.listdir(data)
    with broker.client() as c:
        same(0, c.ask("DeleteTopics", 1, topic_names=[name])["responses"][0]["error_code"])
    until(lambda: not any(d.startswith(name + "-") for d in os.listdir(data)), "removed")


@scenario("CreateTopics answers with numbers and settings; validate_only changes nothing")
def _():
    c = broker.client()

    def ask(name, **more):
        row = {"name": name, "num_partitions": -1, "replication_factor": -1, **more}
        return c.ask("CreateTopics", 7, topics=[row], validate_only=name == "only")["topics"][0]

    got = ask("only")
    same((0, 2, 1), (got["error_code"], got["num_partitions"], got["replication_factor"]))
    assert "only" not in c.topics()
    got = ask("made", configs=[{"name": "retention.ms", "value": "7d"}])
    values = {v["name"]: (v["value"], v["config_source"]) for v in got["configs"]}
    same(("604800000", 1), values["retention.ms"])
    same(("delete", 5), values["cleanup.policy"])
    got = ask("wrong", configs=[{"name": "retention.msec", "value": "7d"}])
    error("INVALID_CONFIG", got["error_code"])
    assert "did you mean retention.ms" in got["error_message"]
    error("INVALID_TOPIC_EXCEPTION", ask("a/b")["error_code"])
    error("TOPIC_ALREADY_EXISTS", ask("made")["error_code"])
    error("INVALID_REPLICATION_FACTOR", ask("x", replication_factor=3)["error_code"])
    error("INVALID_PARTITIONS", ask("x", num_partitions=0)["error_code"])


@scenario("CreatePartitions: echoes the topics, adds partitions that work at once")
def _():
    name, _ = topic()
    same(["NONE", "INVALID_PARTITIONS"], [broker.grow(name, 3), broker.grow(name, 3)])
    same("NONE", broker.produce(name, 2, batch())[0])


@scenario("a topic named twice in DeleteTopics: both rows are refused, and say what was named")
def _():
    b = Broker(*ONE_SHARD)
    name = "a-name-long-enough-to-lie-on-the-heap-by-itself"
    b.create(name)
    for row in b.ask("DeleteTopics", 4, topic_names=[name, name], timeout_ms=9000)["responses"]:
        same(name, row["name"])
        same(ERRORS["INVALID_REQUEST"], row["error_code"])
    b.delete(name)


@scenario("requests that name thousands of topics are answered at once, also for those that are "
          "there")
def _():
    name, _ = topic()
    names = [name] + ["no-topic-%d" % i for i in range(4998)] + ["no-topic-0"]
    before = broker.processor_seconds()
    how = {"timeout_ms": 60000, "validate_only": True}
    twice, unknown = "INVALID_REQUEST", "UNKNOWN_TOPIC_OR_PARTITION"
    rows = [{"name": n, "count": 2, "assignments": None} for n in names]
    got = broker.ask("CreatePartitions", 3, topics=rows, **how)["results"]
    same(["NONE", twice, unknown, twice], [NAMES[got[i]["error_code"]] for i in (0, 1, 2, 4999)])
    got = broker.ask("DeleteTopics", 5, timeout_ms=60000, topic_names=names + [name])["responses"]
    same([twice, unknown, twice], [NAMES[got[i]["error_code"]] for i in (0, 1, 5000)])
    same([name, name], [got[i]["name"] for i in (0, 5000)])
    broker.delete(name)
    rows = [{"name": n, "num_partitions": 1, "replication_factor": 1} for n in names]
    got = broker.ask("CreateTopics", 4, topics=rows, **how)["topics"]  # 4: without all settings
    same(["NONE", twice, "NONE"], [NAMES[got[i]["error_code"]] for i in (0, 1, 2)])
    assert broker.processor_seconds() - before < 20


def metadata_files():
    """Stops the broker. Names of snapshots, and bytes of segments: a running broker's are longer
    than what is in them."""
    broker.stop()
    snapshots = glob.glob(broker.data + "/__cluster_metadata-0/*.checkpoint")
    return snapshots, sum(map(os.path.getsize, broker.segments("__cluster_metadata")))


@scenario("snapshots of the metadata: the log stays short, and nothing is lost by a crash or a "
          "restart")
def _():
    broker.stop()
    broker.start("metadata.log.max.record.bytes.between.snapshots=4000")
    kept, removed = topic(3, retention_ms="7777")[0], []
    for _ in range(60):
        removed.append(topic(2)[0])
        broker.delete(removed[-1])
    before = broker.view().ids
    same("NONE", broker.produce(kept, 0, batch())[0])
    snapshots, size = metadata_files()
    same(1, len(snapshots))
    assert size < 8000, size
    broker.start()
    for how in (signal.SIGKILL, signal.SIGTERM):
        broker.restart(how)
        same(before, broker.view().ids)
        same("7777", broker.configs(kept)["retention.ms"])
        same(1, list_offset(kept, -1)["offset"])
        same([], [d for d in os.listdir(broker.data) if d.rsplit("-", 1)[0] in removed])


@scenario("an unclean start adds a short record for each partition to the metadata log, and no "
          "more")
def _():
    topic(200)
    before = metadata_files()[1]
    broker.start()
    for _ in range(3):
        broker.restart(signal.SIGKILL)
    count = sum(map(len, broker.view().topics.values()))
    grown = metadata_files()[1] - before
    assert 0 < grown < 3 * (1000 + 50 * count), (grown, count)
    broker.start()


@scenario("the broker stops cleanly, and leaves the mark")
def _():
    broker.restart()
    broker.stop()
    assert ".kafka_cleanshutdown" in os.listdir(broker.data)
    broker.start()


main(shared=True)
