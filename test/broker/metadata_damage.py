#!/usr/bin/python3
"""A single broker whose metadata log is damaged, or has gone back: metadata_damage.py ROLLWAY"""

import glob
import json
import os
import shutil
import signal

from kit import Broker, main, same, scenario, step, text_of, until, values
from kit import metadata_log as log

TOPICS = ["first", "billing", "orders"]
SNAPSHOTS = "metadata.log.max.record.bytes.between.snapshots=1"


def with_topics(*settings):
    b = Broker(*settings)
    for topic in TOPICS:
        b.create(topic, 2, retention_ms="777777777")
        b.write(topic, [topic], 1)
    return b


def has_all_records(b):
    for topic in TOPICS:
        same([topic], values(b.read(topic, 1)), topic)


def is_refused(b):
    before = log.contents(b)
    done = b.try_start()
    assert done.returncode and "cluster quorum recover " + b.data in done.stderr, done.stderr
    same(before, log.contents(b), "the files after the refusal")


def recover(b, *more, **how):
    return b.rollway("cluster", "quorum", "recover", "--yes", *more, b.data, **how)


def problems(b):
    return json.loads(b.try_rollway("cluster", "health", "--json").stdout)["problems"]


@scenario("a wrong bit in old or in the newest metadata is not cut off, and can be corrected")
def _():
    kill, stop = signal.SIGKILL, signal.SIGTERM
    for how, text in (kill, "billing"), (kill, "newest"), (stop, "first"):
        step(f"{text} after {how.name}")
        with with_topics() as b:
            b.restart()
            b.create("newest")
            b.stop(how)
            log.flip_bit(b, text)
            is_refused(b)
            assert "one flipped bit" in recover(b)
            b.start()
            same(sorted(TOPICS + ["newest"]), sorted(b.topics()), "the topics")
            same("777777777", b.configs("billing")["retention.ms"], "the retention")
            has_all_records(b)
            assert glob.glob(log.folder(b) + ".*-stray/*.log"), "the damaged log is not kept"


@scenario("topics whose metadata is lost come back from their directories")
def _():
    def remove_the_segment(b):
        os.remove(b.segments("__cluster_metadata")[0])

    def scramble(b):
        log.scramble(b, "billing")

    def cut(b):
        log.cut_at(b, "billing")

    def remove_the_snapshot(b):
        os.remove(log.snapshots(b)[-1])

    def remove_the_folder(b):
        shutil.rmtree(log.folder(b))

    for damage in scramble, cut, remove_the_segment, remove_the_snapshot, remove_the_folder:
        step(damage.__name__)
        with with_topics(*[SNAPSHOTS] * (damage is remove_the_snapshot)) as b:
            b.stop(signal.SIGTERM if damage is remove_the_snapshot else signal.SIGKILL)
            damage(b)
            b.rollway("log", "verify", b.data, status=8)
            assert "cluster quorum recover" in b.try_start().stderr, "it is not refused"
            if damage is not cut:
                done = b.try_rollway("cluster", "quorum", "recover", "--yes", b.data)
                assert done.returncode and "--salvage" in done.stderr, done.stderr
            assert "Topic billing gets partitions back" in recover(b, "--salvage")
            b.start()
            has_all_records(b)
            same("-1", b.configs("billing")["retention.ms"], "the retention")
            same(1, b.write("billing", ["next"], 1), "the next offset")


@scenario("log verify misses the newest changes of the metadata, also after a kill")
def _():
    b = with_topics()
    (segment,) = b.segments("__cluster_metadata")
    with open(segment, "rb") as f:
        first_batch = 12 + int.from_bytes(f.read(12)[8:], "big")
    b.stop(signal.SIGKILL)
    os.truncate(segment, first_batch)
    assert "INCOMPLETE" in b.try_rollway("log", "verify", b.data).stdout


@scenario("a wrong bit in the snapshot is corrected too")
def _():
    b = with_topics(SNAPSHOTS)
    b.stop()
    log.flip_bit(b, "billing")
    is_refused(b)
    recover(b)
    b.start()
    same("777777777", b.configs("billing")["retention.ms"], "the retention")
    has_all_records(b)


@scenario("damage under a running broker is repaired from memory, at the latest when it stops")
def _():
    b = with_topics()
    log.scramble(b, "billing")
    b.restart()
    has_all_records(b)
    log.scramble(b, "orders")
    until(lambda: log.is_intact(b, "orders"), "the snapshot is not written anew")
    b.says("ended=metadata_damaged")
    b.restart(signal.SIGKILL)
    has_all_records(b)


@scenario("a damaged quorum-state costs no topic, and hides no damage of the log")
def _():
    def damage_state():
        with open(log.folder(b) + "/quorum-state", "r+b") as f:
            f.seek(f.read().index(b'"leaderEpoch":') + 14)
            f.write(b"7")

    b = with_topics()
    b.stop(signal.SIGKILL)
    damage_state()
    b.start()
    b.says("quorum-state is damaged")
    has_all_records(b)
    until(lambda: '"leaderEpoch":7' not in text_of(log.folder(b) + "/quorum-state"), "it stays")
    b.stop(signal.SIGKILL)
    damage_state()
    log.flip_bit(b, "billing")
    is_refused(b)


@scenario("an old metadata log is put back: epochs do not go back, and health names what it lacks")
def _():
    b = with_topics()
    b.stop()
    shutil.copytree(log.folder(b), "old")
    for _ in range(3):
        b.start()
        b.write("first", ["later"])
        epoch = b.partitions("first")[0].epoch
        b.stop(signal.SIGKILL)
    b.start()
    b.create("newest")
    b.write("newest", ["kept"])
    b.stop()
    shutil.rmtree(log.folder(b))
    shutil.copytree("old", log.folder(b))
    b.start()
    assert b.partitions("first")[0].epoch > epoch, "the leader epoch has gone back"
    until(lambda: any("newest-0" in p and "topic_unknown" in p for p in problems(b)), "no problem")
    b.stop()
    recover(b)
    b.start()
    same(["kept"], values(b.read("newest")), "the records")
    until(lambda: not problems(b), lambda: f"health says {problems(b)}")


main()
