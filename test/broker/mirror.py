#!/usr/bin/env python3
"""One broker is mirrored into another, as docs/start/migration.md says. Speaks TAP."""

import fcntl
import json
import os
import pathlib
import random
import re
import shutil
import socket
import subprocess
import types

from kit import Broker, errors, free_port, main, numbered, same, scenario, text_of, until, values
from kit.bucket import Bucket
from kit.checks import PATIENCE
from kit.cluster import Cluster
from kit.group_requests import commit, enter
from kit.logins import PLAIN_MODULE
from kit.mirror import Mirror, abort_a_record
from kit.process import adopt, options
from kit.relay import Relay
from kit.requests import OF_TOPIC
from kit.schemas import answered, record, register
from kit.secured import Secured
from kit.txn_requests import Producer

FEW = ("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")


def two_brokers(*settings, **of_topic):
    old, new = (Broker(*FEW, *settings, http=True) for _ in range(2))
    old.create("t", **of_topic)
    old.write("t", numbered("a", 5), key="first")
    return old, new


def caught_up(old, new, *words):
    mirror = Mirror(old, new, *words)
    mirror.reaches("t", old.end("t"))
    return mirror


def promote(b, *words, status=0):
    return b.rollway("cluster", "promote", "--yes", "--idle", "0", *words, status=status)


def warnings_of_promotion(b, *words, status=0):
    done = b.try_rollway("cluster", "promote", "--yes", "--idle", "0", *words)
    same(status, done.returncode, done.stderr)
    return done.stderr


def shown(b, topic="t"):
    text = b.rollway("consume", topic, "-o", "start", "-e", "--read-committed", "-f", "json")
    return sorted(text.splitlines())


def set_position(b, offset, group="g", topic="t"):
    b.coordinator(group)
    until(lambda: not errors(b.ask("OffsetCommit", 8, **commit(group, topic, {0: offset}))),
          "the position is refused")


def position(b, group="g"):
    return b.committed(group, "t", [0])[0]


def has_made_a_round(mirror):
    for _ in range(2):  # the first may have been under way
        name = f"round-{len(mirror.source.topics())}"
        mirror.source.create(name)
        mirror.source.write(name, ["x"])
        mirror.reaches(name, 1)


def other_offsets_follow(mirror):
    mirror.source.create("healthy")
    mirror.source.write("healthy", ["x"])
    set_position(mirror.source, 1, topic="healthy")
    mirror.until(lambda: mirror.target.committed("g", "healthy", [0])[0] == 1, "the group waits")


@scenario("records, topics, partitions, starts, settings and positions follow, until promote")
def _():
    old, new = two_brokers(flush_messages=1000000, max_message_bytes=77777, retention_ms=1 << 40)
    old.rollway("produce", "t", "-H", "colour=red", stdin="with a header\n")
    set_position(old, 3)
    assert "create" in new.rollway("cluster", "mirror", "--from", old.address, "--dry")
    assert "t" not in new.topics()
    mirror = caught_up(old, new)
    same("NOT_ENOUGH_REPLICAS", new.produce("t", 0, ["too early"])[0])
    assert "with a header" in new.rollway("search", "-t", "t", "header")
    mirror.until(lambda: position(new) == 3, "the position does not arrive")

    old.grow("t", 2)
    old.write("t", ["in a new partition"], 1)
    old.create("later")
    old.write("later", ["in a new topic"])
    old.delete_records("t", 0, 2)
    old.configure("t", segment_ms=1 << 41, max_message_bytes=88888)
    old.rollway("topic", "alter", "t", "--delete", "retention.ms")
    set_position(old, 2)
    mirror.reaches("t", 1, 1)
    mirror.reaches("later", 1)
    mirror.until(lambda: (new.start_of("t"), position(new)) == (2, 2), "they do not follow")
    new.rollway("cluster", "health")
    needed = set(re.findall(r"rollway_mirror_\w+", new.rollway("metrics", "alerts")))
    assert needed and needed <= {re.split("[{ ]", line)[0] for line in mirror.metrics()}

    old.write("t", ["last"])
    set_position(old, 7)
    promote(new)
    mirror.ends()
    same((shown(old), 7), (shown(new), position(new)))
    for key in "segment.ms", "max.message.bytes", "retention.ms":
        same(old.configs("t")[key], new.configs("t")[key], key)
    same("1", new.configs("t")["flush.messages"])
    same(7, new.write("t", ["new"]))

    old.write("t", ["a straggler", "another"])
    promote(new, "t")
    Mirror(old, new).ends()
    same(["last", "new"], values(new.read("t"))[-2:])


@scenario("only committed records are copied, and no position passes the output that goes with it")
def _():
    old, new = two_brokers()
    old.create("out")
    old.coordinator("job", transactions=True)
    old.coordinator("g")
    with old.client() as client:
        job, slow = Producer(client, "job"), Producer(client, "slow")
        same(["NONE"] * 2, [job.init(), slow.init()])
        job.write("out", 0, b"aborted")
        same("NONE", job.end(False))
        slow.write("out", 0, b"open")
        job.write("out", 0, b"result")
        same(["NONE"] * 3, [job.add_offsets("g"), job.commit_offset("g", "t", 5), job.end(True)])
        mirror = caught_up(old, new)
        has_made_a_round(mirror)
        same(([], -1), (new.read("out"), position(new)))
        promote(new, "--wait", "1s", status=1)
        same("NONE", slow.end(False))
    promote(new)
    same((["result"], 5), (values(new.read("out")), position(new)))
    same(shown(old, "out"), shown(new, "out"))
    new.coordinator("job", transactions=True)
    with new.client() as client:  # it may get the id of a producer of the source
        job = Producer(client, "job")
        same("NONE", job.init())
        job.write("out", 0, b"next")
        same("NONE", job.end(True))
    same((old.end("out"), "next"), new.read("out")[-1][::2])


@scenario("two mirrors are killed in turn, and each record arrives once")
def _():
    old, new = two_brokers()
    mirrors = [Mirror(old, new), Mirror(old, new)]
    for turn in range(8):
        first = old.write("t", numbered(f"turn {turn}: ", 20))
        old.write("t", ["under way"])
        mirrors[turn % 2].reaches("t", first + 1)
        mirrors[turn % 2].kill()
        mirrors[turn % 2].start()
    promote(new)
    for mirror in mirrors:
        mirror.ends()
    same(shown(old), shown(new))


@scenario("a topic is promoted alone, and its group is no longer moved")
def _():
    old, new = two_brokers()
    old.create("other")
    set_position(old, 1)
    mirror = caught_up(old, new)
    mirror.reaches("other", 0)
    promote(new, "t")
    set_position(old, 4)
    old.write("t", ["a straggler"])
    old.delete_records("t", 0, 3)
    has_made_a_round(mirror)
    same((1, numbered("a", 5)), (position(new), values(new.read("t"))))
    mirror.stop()


@scenario("a source that is gone makes the lag grow, and promote says what may be missing")
def _():
    old, new = two_brokers()
    mirror = caught_up(old, new)
    set_position(old, 3)
    mirror.until(lambda: position(new) == 3, "the committed offset does not follow")
    old.kill()
    mirror.until(lambda: mirror.metric("lag_seconds") > 2, "it shows no lag")
    output = promote(new, "--wait", "1s", status=7)
    assert re.search("group g is at risk.*reprocess.*output .* may be missing", output), output
    mirror.ends()
    same(5, new.write("t", ["new"]))


@scenario("a topic that is deleted at the source stays, also when another takes its name")
def _():
    old, new = two_brokers()
    mirror = caught_up(old, new)
    old.delete("t")
    mirror.says("t was deleted at the source")
    assert "none of the topics" in promote(new, "--wait", "0", status=1)
    assert "not its source" in promote(new, "--wait", "0", "--from", Broker().address, status=1)
    old.create("t")
    old.write("t", numbered("b", 9))
    old.delete_records("t", 0, 4)
    set_position(old, 4)
    mirror.says("was recreated")
    other_offsets_follow(mirror)
    same((numbered("a", 5), -1), (values(new.read("t")), position(new)))
    new.delete("t")
    mirror.reaches("t", 9)
    mirror.until(lambda: new.start_of("t") == 4, "the log start does not follow")
    same(shown(old), shown(new))
    mirror.stop()


def is_stopped(mirror, why):
    before = mirror.target.read("t")
    mirror.start()
    mirror.says(why)
    other_offsets_follow(mirror)
    mirror.until(lambda: mirror.metric("stopped_partitions") == 1, "it is not counted")
    promote(mirror.target, "--wait", "1s", status=1)
    same(before, mirror.target.read("t"))
    mirror.stop()


@scenario("a source that has lost its end stops the partition, also when it has grown again")
def _():
    old, new = two_brokers()
    old.stop()
    shutil.copytree(old.data, "snapshot")
    old.start()
    old.write("t", ["lost"])
    mirror = caught_up(old, new)
    mirror.stop()
    old.stop()
    shutil.rmtree(old.data)
    shutil.move("snapshot", old.data)
    old.start()
    old.write("t", numbered("other", 3))
    set_position(old, 7)
    is_stopped(mirror, "truncated")
    old.delete_records("t", 0, 7)  # nothing is left to compare
    mirror = Mirror(old, new)
    mirror.says("t-0 is stopped")
    has_made_a_round(mirror)
    mirror.stop()
    same((numbered("a", 5) + ["lost"], -1), (values(new.read("t")), position(new)))


@scenario("a gap after a leader change stops a partition whose source can lose records")
def _():
    old, new = two_brokers()
    mirror = caught_up(old, new)
    key = "rollway.restore.epochs"
    mirror.until(lambda: new.describe(OF_TOPIC, "t", [key])[1][key]["value"], "no epoch is stored")
    mirror.stop()
    old.kill()
    os.truncate(f"{old.data}/t-0/{0:020}.log", 0)
    old.start()
    old.write("t", numbered("other", 9))
    old.delete_records("t", 0, 7)
    is_stopped(mirror, "may have been truncated")
    same(numbered("a", 5), values(new.read("t")))


@scenario("a gap after one clean election is skipped, but not one after a forced election")
def _():
    def pauses_at_current_epoch():
        key, epoch = "rollway.restore.epochs", str(old.settled("t")[0].epoch)
        mirror.until(lambda: new.describe(OF_TOPIC, "t", [key])[1][key]["value"] == epoch,
                     "the epoch is not stored")
        mirror.stop()

    def overtakes_the_mirror(node):
        old.write("t", numbered("b", 5))
        node.delete_records("t", 0, old.end("t") - 1)
        mirror.start()

    old, new = Cluster(size=2), Broker(*FEW, http=True)
    old.create("t", [(1, 2)], min_insync_replicas=1)
    old.reassign("t", {0: [2, 1]})
    old.write("t", ["a"])
    mirror = caught_up(old, new, "--replicas", "1")
    pauses_at_current_epoch()
    same({0: "NONE"}, old.elect("t", [0]))
    overtakes_the_mirror(old[2])
    mirror.reaches("t", 6)
    old[1].stop()
    old.write("t", ["lost"])
    mirror.reaches("t", 7)
    pauses_at_current_epoch()
    old[2].kill()
    old[1].start()
    until(lambda: old.elect("t", [0], unclean=True)[0] == "NONE", "no election is forced")
    overtakes_the_mirror(old[1])
    mirror.says("may have been truncated")
    mirror.stop()
    same("lost", values(new.read("t"))[-1])


@scenario("retention that overtakes the mirror leaves a gap, which mirror and promote report")
def _():
    old, new = two_brokers()
    mirror = caught_up(old, new)
    for start, end, gap in (7, 10, "5 to 6"), (15, 15, "10 to 14"):
        mirror.stop()
        old.write("t", numbered("b", 5))
        old.delete_records("t", 0, start)
        mirror.start()
        mirror.reaches("t", end)
        mirror.says(gap)
    mirror.until(lambda: mirror.metric("skipped_offsets_total") == 5, "the gap is not counted")
    mirror.stop()
    assert "t has a gap" in warnings_of_promotion(new)
    same((15, 15), (new.start_of("t"), new.write("t", ["new"])))


@scenario("a start offset waits for held-back offsets, and --force takes the source's last ones")
def _():
    old, new = two_brokers()
    old.create("out")
    set_position(old, 2)
    set_position(old, 0, "abandoned")
    mirror = caught_up(old, new)
    mirror.until(lambda: position(new) == 2, "the committed offset does not follow")
    old.coordinator("slow", transactions=True)
    with old.client() as client:
        slow = Producer(client, "slow")
        same("NONE", slow.init())
        slow.write("out", 0, b"open")
        set_position(old, 4)
        same(["NONE"] * 2, [slow.add_offsets("g"), slow.commit_offset("g", "t", 5)])
    old.delete_records("t", 0, 4)
    mirror.until(lambda: new.start_of("t") > 0, "the start offset does not follow")
    same((2, 2), (new.start_of("t"), position(new)))
    mirror.stop()
    output = warnings_of_promotion(new, "--force", "--wait", "0", status=7)
    assert "group g is at risk: if it writes to an incomplete topic, such as out" in output, output
    same((4, 4), (new.start_of("t"), position(new)))


@scenario("excluded topics, drills, settings and local commits are reported")
def _():
    old, new = Broker(*FEW, "unclean.leader.election.enable=true"), Broker(*FEW)
    old.create("t", flush_messages=9, min_insync_replicas=2)
    old.create("drill", unclean_leader_election_enable="true")
    for topic in "test-1", "__amazon_msk_canary":
        old.create(topic)
    set_position(old, 0)
    assert "'d*i' matches no topic" in new.rollway(
        "cluster", "mirror", "--from", old.address, "--exclude", "*t-*,d*i", status=2)
    same([], list(new.topics()))
    mirror = caught_up(old, new, "--exclude", "*t-*")
    mirror.until(lambda: position(new) == 0, "the committed offset does not follow")
    # A round may replace the commit just after it has looked for one.
    mirror.until(lambda: set_position(new, 3) or "group g has another" in text_of(mirror.output),
                 "the local commit is not reported")
    for words in ("test-1, which is excluded", "flush.messages=9 of t", "replicas=2 of t",
                  "default unclean", "drill has unclean"):
        mirror.says(words)
    mirror.stop()
    old.delete("test-1")
    mirror.start()
    promote(new, "drill")
    old.configure("t", max_message_bytes=78)  # closes the source
    assert "drill was promoted earlier" in warnings_of_promotion(new)
    mirror.ends()
    same({"drill", "t"}, set(new.topics()) - {"__consumer_offsets"})
    same("false", new.configs("t")["unclean.leader.election.enable"])
    new.write("t", ["x" * 100])


@scenario("a setting that only another vendor's broker has is reported")
def _():
    class OtherVendor(Relay):
        def change_response(self, frame):
            if b"rollway." in frame:  # the request has named its keys
                return frame.replace(b"rollway.", b"nothing.")
            return frame.replace(b"segment.ms", b"unknown.ms")

    old, new = two_brokers(segment_ms=123456)
    with OtherVendor(old.port, lambda frame: frame) as relay:
        done = new.try_rollway("cluster", "mirror", "--from", f"127.0.0.1:{relay.port}", "--dry")
    assert "unknown.ms=123456 of t is left out" in done.stderr, done.stderr


@scenario("a source is not lost while another of its addresses responds, or the copy grows")
def _():
    old, new = two_brokers()
    with Relay(old.port, lambda frame: frame, free_port()) as relay:
        down = f"127.0.0.1:{relay.port}"
        mirror = Mirror(types.SimpleNamespace(bootstrap=down), new)
        mirror.reaches("t", 5)
        mirror.stop()
    mirror.start()
    mirror.reaches("t", old.write("t", ["after a restart"]) + 1)
    same([0], [row["missing"] for row in json.loads(promote(new, "--dry", "--json"))])

    # promote reads the copy's end, tries the source, reports the failure, and reads the end again.
    # A full pipe blocks that report until the copy has grown, however long that takes.
    reading, writing = os.pipe()
    with socket.create_server(("127.0.0.1", 0)) as silent, open(reading) as messages:
        words = "cluster", "promote", "--wait=1h", "--from", f"127.0.0.1:{silent.getsockname()[1]}"
        announcement = new.try_rollway(*words).stderr.splitlines(keepends=True)[0]
        os.write(writing, b"\n" * (fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ) - len(announcement)))
        process = adopt(subprocess.Popen(
            [options.program, "-b", new.address, *words, "--yes"],
            stdout=subprocess.DEVNULL, stderr=writing))
        os.close(writing)
        silent.settimeout(PATIENCE)
        with silent.accept()[0]:
            mirror.reaches("t", old.write("t", ["more"]) + 1)
            reason = next((line for line in messages if "waiting, because" in line), "it has ended")
        process.kill()
    assert "still grow" in reason, reason
    same("NOT_ENOUGH_REPLICAS", new.produce("t", 0, ["too early"])[0])
    mirror.stop()


@scenario("a tombstone that went while the mirror was away stops the partition")
def _():
    old, new = two_brokers("log.cleaner.backoff.ms=20", cleanup_policy="compact",
                           max_compaction_lag_ms=50, delete_retention_ms=1)
    mirror = caught_up(old, new)
    mirror.stop()
    until(lambda: len(new.read("t")) == 1, "the copy is not compacted")
    old.write("t", [None], key="first")
    until(lambda: old.write("t", ["x"], key="second") and old.read("t")[0].key == "second",
          "the tombstone stays")
    is_stopped(mirror, "tombstones")


@scenario("cold records are copied once their store answers, and the copy is tiered too")
def _():
    def is_cold(b):
        return b.first_segment("t") not in b.segments("t")

    buckets = Bucket(), Bucket()
    quick = "log.retention.check.interval.ms=50", "remote.log.manager.task.interval.ms=50"
    old, new = (Broker(*FEW, *quick, *bucket.settings()) for bucket in buckets)
    old.create("t", remote_storage_enable="true", local_retention_bytes=1, segment_bytes=1 << 14)
    for letter in "abcde":
        old.write("t", [letter * 10000])
    until(lambda: is_cold(old), "the source keeps its segments")
    with buckets[0].spoiled("away"):
        mirror = Mirror(old, new)
        has_made_a_round(mirror)
        same(0, new.end("t"))
    mirror.reaches("t", 5)
    mirror.reaches("t", abort_a_record(old, "t"))  # a gap marker goes to the bucket too
    written = set(new.segments("t"))
    for letter in "fg":
        mirror.reaches("t", old.write("t", [letter * 10000]) + 1)
    mirror.until(lambda: not written & set(new.segments("t")), "the copy keeps its segments")
    promote(new)
    mirror.ends()
    same(shown(old), shown(new))
    done = Broker(*FEW).try_rollway("cluster", "mirror", "--from", old.address, "--dry")
    assert "tiered storage only at the source" in done.stderr, done.stderr


@scenario("a target with other records is left alone")
def _():
    old, new = two_brokers()
    new.create("t")
    new.write("t", ["its own"])
    set_position(old, 1)
    mirror = Mirror(old, new)
    mirror.says("other records")
    has_made_a_round(mirror)
    same((1, -1), (new.write("t", ["more"]), position(new)))
    assert "t is not mirrored" in promote(new, "--wait", "0", status=1)
    mirror.stop()


@scenario("promote takes what happened while no mirror ran, but leaves a group that read on here")
def _():
    old, new = two_brokers("group.initial.rebalance.delay.ms=0", max_message_bytes=77777)
    set_position(old, 4)
    set_position(old, 1, "early")
    old.rollway("group", "config", "g", "consumer.session.timeout.ms=50000")
    mirror = caught_up(old, new)
    mirror.until(lambda: (position(new), position(new, "early")) == (4, 1), "no positions")
    mirror.stop()
    new.rollway("consume", "t", "-g", "early", "-e")
    set_position(old, 2)
    old.rollway("group", "config", "g", "consumer.session.timeout.ms=51234")
    old.rollway("topic", "alter", "t", "--delete", "max.message.bytes")
    old.create("late")
    old.write("late", ["x"])
    promote(new)
    same((2, 5, 1), (position(new), position(new, "early"), new.write("late", ["y"])))
    assert "51234" in new.rollway("group", "config", "g", "--json")
    same(old.configs("t")["max.message.bytes"], new.configs("t")["max.message.bytes"])


@scenario("a member at the source, or a copy that was opened by hand, needs --force")
def _():
    old, new = two_brokers("group.consumer.session.timeout.ms=600000",
                           "group.consumer.max.session.timeout.ms=600000")
    old.create("other")
    mirror = caught_up(old, new)
    mirror.reaches("other", 0)
    old.coordinator("g")
    joined = old.ask("ConsumerGroupHeartbeat", 1, **enter("g", "m", "t"))
    assert joined["assignment"]["topic_partitions"], joined
    promote(new, "t", "--wait", "2s", status=1)
    new.configure("other", max_message_bytes=5000, rollway_restore_pending=5000)
    mirror.says("opened without a promotion")
    promote(new, "other", "--wait", "0", status=1)
    promote(new, "--force", status=7)
    mirror.ends()
    new.delete("t")  # as after a drill
    caught_up(old, new).stop()


@scenario("a copy that was opened by hand is mirrored again after the command in the hint")
def _():
    old, new = two_brokers(max_message_bytes=77777)
    mirror = caught_up(old, new)
    new.rollway("topic", "alter", "t", "--delete", "rollway.restore.pending")
    hint = re.compile("close it again: rollway (.*)\n")
    mirror.until(lambda: hint.search(text_of(mirror.output)), "there is no hint")
    new.rollway(*hint.search(text_of(mirror.output))[1].split())
    mirror.reaches("t", old.write("t", ["more"]) + 1)
    promote(new)
    mirror.ends()
    same((shown(old), "77777"), (shown(new), new.configs("t")["max.message.bytes"]))


@scenario("on the way back, and forth again, no record is doubled")
def _():
    old, new = two_brokers()
    for turn in range(3):
        mirror = caught_up(old, new)
        promote(new)
        mirror.ends()
        same((shown(old), position(old)), (shown(new), position(new)))
        set_position(new, new.write("t", [f"turn {turn}"]))
        old, new = new, old
    same(numbered("a", 5) + ["turn 0", "turn 1", "turn 2"], values(old.read("t")))


@scenario("schemas follow with their ids, and a backup of the standby restores open topics")
def _():
    old, new = two_brokers("rollway.http.schemas=on")
    register(old, "t-value", record("a"))
    mirror = caught_up(old, new)
    path = f"GET /schemas/ids/{register(old, 't-value', record('a', 'b'))}"
    mirror.until(lambda: answered(new, path) == answered(old, path), "the schema does not follow")
    new.rollway("cluster", "backup", "backup")
    mirror.stop()
    third = Broker(*FEW)
    third.rollway("cluster", "restore", "backup", "--yes")
    same(5, third.write("t", ["new"]))
    same([0], [row["missing"] for row in json.loads(promote(new, "--json"))])


@scenario("large batches of every codec, and many small ones with their append times, are the same")
def _():
    old, new = two_brokers(message_timestamp_type="LogAppendTime")
    lines = random.Random(1).randbytes(100000).hex("\n", 500) + "\n"
    for codec in "none", "gzip", "snappy", "lz4", "zstd":
        old.rollway("produce", "t", "-z", codec, "--linger", "1m", stdin=lines)
        for value in numbered(codec, 20):
            old.write("t", [value])
    caught_up(old, new).stop()
    old.write("t", ["while no mirror runs"])
    same([1], [row["missing"] for row in json.loads(promote(new, "--dry", "--json"))])
    promote(new)
    same(shown(old), shown(new))


@scenario("a copy's own retention rests, and the brokers take a mirror's positions, until promote")
def _():
    old, new = Broker(*FEW), Broker(*FEW, "log.retention.check.interval.ms=20")
    old.create("t")
    old.write("t", numbered("a", 5))
    caught_up(old, new).stop()
    old.kill()
    new.configure("t", retention_ms=1)
    new.create("witness", retention_ms=1)
    new.write("witness", ["x"])
    until(lambda: new.start_of("witness") == 1, "retention does not run")
    same(0, new.start_of("t"))
    set_position(new, 1)
    marked = commit("g", "t", {0: 2})
    marked["topics"][0]["partitions"][0]["committed_leader_epoch"] = -0x7fffffff
    same([], errors(new.ask("OffsetCommit", 8, **marked)))
    promote(new, "--wait", "0", status=7)
    until(lambda: new.start_of("t") == 5, "retention still rests")
    same(["FENCED_INSTANCE_ID"], errors(new.ask("OffsetCommit", 8, **marked)))


@scenario("a mirror of many topics does not write its cached settings over newer ones")
def _():
    old, new = two_brokers()
    for number in range(30):  # the cache lasts 0.1 s per topic
        old.create(f"more-{number}")
    mirror = caught_up(old, new)
    for offset in 1, 2, 3:  # one change may coincide with a refresh of the cache
        for b in old, new:  # the second is what a promotion or another mirror does
            b.configure("t", retention_bytes=f"{offset}000000")
        set_position(old, offset)
        mirror.until(lambda: position(new) == offset, "the committed offset does not follow")
        same(f"{offset}000000", new.configs("t")["retention.bytes"])


@scenario("a cluster is not mirrored into itself, nor into the source of its copies")
def _():
    old, new = two_brokers()
    promote(new, status=5)
    new.rollway("cluster", "mirror", status=2)
    new.rollway("cluster", "mirror", "--from", old.address, "absent", status=5)
    assert "same cluster" in old.rollway("cluster", "mirror", "--from", old.address, status=2)
    caught_up(old, new).stop()
    assert "has not promoted it" in old.rollway("cluster", "mirror", "--from", new.address, "--dry",
                                                status=7)


@scenario("a user who may only read the source is enough, and ACLs come on request")
def _():
    old, new = Secured(users=["ann"]), Secured(anonymous_admin=True)
    old.create("t")
    old.write("t", numbered("a", 5))
    set_position(old, 3)
    old.allow("allow ann read topic t", "allow ann describe-configs topic t",
              "allow ann describe group *", "allow ann describe cluster", "deny bob read topic t")
    for user in "ann", "admin":
        pathlib.Path(user).write_text(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
            f'sasl.jaas.config={PLAIN_MODULE} username="{user}" password="{user}-secret";\n')
    for words in [], ["--acls"]:
        assert "bob" not in new.rollway("acl", "list")
        old.write("t", ["more"])
        mirror = caught_up(old, new, "--from-config", "ann", "--command-config", "admin", *words)
        mirror.until(lambda: ("bob" in new.rollway("acl", "list")) == bool(words), "other ACLs")
        mirror.stop()
    assert "--from-config" in promote(new, "--wait", "0", status=1)  # that source is not gone
    promote(new, "--from-config", "ann", "--visible-only")
    same((old.read("t"), 3), (new.read("t"), position(new)))


main()
