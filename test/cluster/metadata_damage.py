#!/usr/bin/python3
"""Voters whose metadata logs are damaged, and brokers whose controllers have gone back in time."""

import contextlib
import glob
import os
import re
import shutil

from kit import Cluster, main, numbered, same, scenario, step, text_of, until, values, write_file
from kit import Skip, new_topic
from kit import metadata_log as log
from kit.health import is_healthy, is_reported
from kit.relays import Relays

RECORDS = numbered("r", 20)
TOPICS = ["first", "billing", "orders"]


def with_topics(**keys):
    c = Cluster(voters=3, **keys)
    for topic in TOPICS:
        c.create(topic)
        c.write(topic, [topic])
    end = c.quorum()["high_watermark"]

    def all_have_it():
        return all(v["log_end_offset"] >= end for v in c.quorum()["current_voters"])

    until(all_have_it, "a voter stays behind")
    return c


def synced_mark(node):
    return int(re.findall(r"\d{19}", text_of(log.folder(node) + "/quorum-state"))[0])


def is_repaired(c):
    for topic in TOPICS:
        same([topic], values(c.read(topic)), topic)
        for node in c.voters:
            until(lambda: log.is_intact(node, topic), f"{node} has no intact {topic}")
    is_healthy(c)


@scenario("an epoch checkpoint that a full disk has left behind changes no batch")
def _():
    c = with_topics()
    epochs = log.folder(c[1]) + "/leader-epoch-checkpoint"
    stale = text_of(epochs)
    for number in range(3):
        c.kill()
        if number == 1:
            write_file(epochs, stale)
            os.remove(log.folder(c[1]) + "/.rollway-manifest")
        c.start()
        c.create(f"later-{number}")
        end = c.quorum()["high_watermark"]
        until(lambda: synced_mark(c[1]) >= end, "the mark stays behind")
    assert "corrected the damaged" not in c[1].log()
    is_healthy(c)


@scenario("voters elect a leader although full disks have left all their epoch checkpoints behind")
def _():
    c = with_topics()
    paths = [log.folder(node) + "/leader-epoch-checkpoint" for node in c.voters]
    stale = list(map(text_of, paths))
    c.kill()
    c.start()
    c.create("later")
    c.kill()
    for node, path, text in zip(c.voters, paths, stale):
        write_file(path, text)
        os.remove(log.folder(node) + "/.rollway-manifest")
    c.start()
    is_repaired(c)


@scenario("all voters are killed, and each is damaged in another place: they repair each other")
def _():
    c = with_topics()
    c.kill()
    log.scramble(c[1], "first")
    log.scramble(c[2], "billing")
    log.cut_at(c[3], "orders")
    step("one alone changes nothing, and tells what it waits for")
    before = log.contents(c[1])
    c[1].start()
    c[1].says("cause=metadata_damaged")
    until(lambda: "metadata log is damaged" in c[1].get("/readyz")[1], "/readyz does not tell")
    c[1].stop()
    same(before, log.contents(c[1]), "its files")
    c.start()
    is_repaired(c)


@scenario("only one voter has the newest records intact, and two have lost their logs' ends")
def _():
    c = with_topics()
    c.kill()
    log.cut_at(c[1], "billing")
    os.remove(c[2].segments("__cluster_metadata")[0])
    c.start()
    is_repaired(c)


@scenario("a voter whose snapshot or quorum-state is damaged is filled from the others")
def _():
    c = with_topics(metadata_log_max_record_bytes_between_snapshots=1)
    c[1].stop()
    log.scramble(c[1], "billing")
    c.create("later", [(2, 3)])
    c[1].start()
    c.formed()
    is_repaired(c)
    c[2].stop()
    os.truncate(log.folder(c[2]) + "/quorum-state", 0)
    c[2].start()
    c[2].says("this node has no vote")
    c.formed()
    is_repaired(c)


@scenario("all voters are damaged while they run, and a broker that starts gets good records")
def _():
    c = with_topics(rollway_scrub_bytes_per_second=0)
    for node in c.voters:
        log.scramble(node, "billing")
    c.add(4).start()
    c.formed()
    same(sorted(TOPICS), sorted(c[4].topics()), "its topics")
    assert "corrupt data" not in c[4].log(), "it was sent the damaged batch"
    until(lambda: any(log.is_intact(n, "billing") for n in c.voters), "the damage stays")


@scenario("an active controller that cannot repair its log gives way, and health names it")
def _():
    c = with_topics()
    active, told = c.active_controller(), c.quorum()
    step("no snapshot can be written, since directories have their names")
    name = log.folder(active) + "/%020d-%010d.checkpoint.tmp"
    for offset in range(told["high_watermark"], told["high_watermark"] + 50):
        for epoch in range(told["leader_epoch"], told["leader_epoch"] + 5):
            os.mkdir(name % (offset, epoch))
    log.scramble(active, "billing")
    # A write during the handover could stay uncommitted, which is the next scenario.
    step("the scrubber finds the corruption")
    active.says("could not make a snapshot")
    until(lambda: c.active_controller() is not active, "it still leads")
    c.add(4).start()
    c.formed()
    is_reported(c, active, "metadata_damaged")
    for blocked in glob.glob(log.folder(active) + "/*.checkpoint.tmp"):
        with contextlib.suppress(NotADirectoryError, FileNotFoundError):  # the node's own
            os.rmdir(blocked)
    is_repaired(c)


@scenario("a voter that must truncate its corrupt log exits, and repairs it at the restart")
def _():
    c = with_topics(rollway_scrub_bytes_per_second=0, network=Relays())
    old = c.active_controller()
    c.cut_off(old)
    old.ask("CreateTopics", 4, **{**new_topic("uncommitted", [(1, 2, 3)]), "timeout_ms": 1000})
    if not log.is_intact(old, "uncommitted"):
        raise Skip("the leader resigned before the request arrived")
    c.active_controller()
    c.create("meanwhile", [[node.id for node in c.running()]])
    log.scramble(old, "billing")
    old.may_end = True
    c.mend()
    old.ends_saying("restart this node")
    old.start()
    c.formed()
    is_repaired(c)
    assert "uncommitted" not in old.topics()


@scenario("the only controller refuses its damaged log, and the cluster goes on after the repair")
def _():
    c = Cluster()
    c.create("billing")
    c.write("billing", RECORDS)
    c.kill()
    log.flip_bit(c.controller, "billing")
    c.controller.start()
    c.controller.ends_saying("cluster quorum recover")
    c.controller.rollway("cluster", "quorum", "recover", "--yes", c.controller.data)
    c.start()
    same(20, c.write("billing", ["next"]), "the next offset")
    same(RECORDS + ["next"], values(c.equal_replicas("billing")[0]), "the records")


def strays_of(node):
    return glob.glob(node.data + "/t-0.*-stray")


def move(c, replicas):
    c.reassign("t", {0: replicas})
    until(lambda: not c.moving() and c.partitions("t")[0].replicas == replicas, "no move")


def gets_records_back(c, node):
    """As docs/operations/quorum.md says."""
    is_reported(c, node, "records_set_aside")
    [stray] = strays_of(node)
    exported = c.rollway("log", "export", "--read-committed", "-f", "json", stray)
    c.create("back", [(node.id,)])
    c.rollway("produce", "-f", "json", "-p", 0, "back", stdin=exported)
    same(RECORDS, values(c.read("back")), "the records")


@scenario("a partition has moved since the survivor left: its only copy is kept, and epochs grow")
def _():
    c = Cluster(voters=3)
    c.add(4).start()
    c.formed()
    c.create("t", [(2,)])
    c.create("led", [(2, 3, 1)])
    c.write("t", RECORDS)
    c[1].stop()
    move(c, [4])
    for leader in (3, 2) * 3:
        c.lead("led", {0: leader})
        c.write("led", ["before"])
    epoch = c.partitions("led")[0].epoch
    c.kill()
    for node in c[2], c[3]:
        shutil.rmtree(log.folder(node))
    c[1].rollway("cluster", "quorum", "recover", "--yes", c[1].data)
    c.start()
    gets_records_back(c, c[4])
    c.write("led", ["after"])
    assert c.partitions("led")[0].epoch > epoch, "the leader epoch has gone back"
    same(["before"] * 6 + ["after"], values(c.read("led")), "the records")


@scenario("the controller's disk is put back, and nobody says so: a moved partition is kept")
def _():
    c = Cluster()
    c.create("t", [(1,)])
    c.write("t", RECORDS)
    c.controller.stop()
    shutil.copytree(c.controller.data, "old")
    c.controller.start()
    for replicas in [2], [3], [2], [3]:
        move(c, replicas)
    epoch = c.partitions("t")[0].epoch
    c.kill()
    shutil.rmtree(c.controller.data)
    os.rename("old", c.controller.data)
    c.controller.start()
    for node in c.brokers:
        node.start()
        c.formed()
    c.controller.says("the metadata has gone back")
    gets_records_back(c, c[3])
    assert c.partitions("t")[0].epoch > epoch, "the leader epoch has gone back"


@scenario("a corrupt digit in a broker's applied offset is not taken for a rollback")
def _():
    c = Cluster()
    c.create("t", [(2, 3)])
    c.write("t", RECORDS)
    epoch = c.partitions("t")[0].epoch
    c[1].stop()
    path = c[1].data + "/rollway-founding"
    lines = text_of(path).split("\n")
    lines[1] = lines[1][:15] + "7" + lines[1][16:]
    write_file(path, "\n".join(lines))
    c[1].start()
    c.formed()
    same(epoch, c.partitions("t")[0].epoch, "the leader epoch")
    c[1].says("its checksum is wrong")


@scenario("a voter with a corrupt meta.properties starts again when the error's advice is followed")
def _():
    c = with_topics()
    node = c[2]
    path = node.data + "/meta.properties"
    node.stop()
    good = text_of(path)
    for pattern, corrupt, advice in (
        (r"(?s).+", "", "has no valid version: correct the file"),
        ("version=1", "version=3", "its version line is corrupt"),
        ("version=1", "version=0", "its version line is corrupt"),
        ("directory.id", "dhrectory.id", "meta.properties lacks the directory.id"),
        ("cluster.id", "clusuer.id", "has no valid cluster.id: correct the file"),
        ("cluster.id=.", "cluster.id=-", "correct the corrupt meta.properties"),
        ("node.id=2", "node.id=r", "has no valid node.id: correct the file"),
        ("node.id=2", "node.id=3", "correct the corrupt meta.properties"),
        ("directory.id=.", "directory.id=!", "has no valid directory.id: correct the file"),
    ):
        write_file(path, re.sub(pattern, corrupt, good))
        done = node.try_rollway("server", "--config", node.format())
        assert done.returncode and advice in done.stderr, (corrupt, done)
    logged = re.search(r'is open" node=(\d+) .* cluster=(\S+) directory_id=(\S+)', node.log())
    write_file(path, logged.expand(r"version=1\ncluster.id=\2\nnode.id=\1\ndirectory.id=\3\n"))
    node.start()
    c.formed()
    is_repaired(c)


@scenario("a broker that runs while the controller is restored stops, and keeps its records")
def _():
    c = Cluster()
    c.controller.stop()
    c.controller.rollway("log", "backup", c.controller.data, "saved")
    c.controller.start()
    c.create("t", [(1,)])
    c.write("t", RECORDS)
    for node in c[2], c[3], c.controller:
        node.kill()
    shutil.rmtree(log.folder(c.controller))
    c.controller.rollway("log", "restore", "saved/__cluster_metadata-0", log.folder(c.controller))
    c.controller.start()
    c[1].ends()
    assert "r-19" in text_of(c[1].segments("t")[0]), "the records are gone"
    for node in c.brokers:
        node.start()
    c.formed()
    gets_records_back(c, c[1])


@scenario("a running broker keeps a replica that was taken from it after an election without it")
def _():
    c = Cluster()
    c.create("t", [(2, 1)], min_insync_replicas=1)
    c.write("t", RECORDS)
    c[1].pause()
    until(lambda: c.partitions("t")[0].isr == [2], "it stays in sync")
    c[2].kill()
    c[2].start()
    until(lambda: c[2].offset("t")[0] == "NONE", "node 2 does not lead")
    move(c, [2, 3])
    c[1].resume()
    gets_records_back(c, c[1])


@scenario("a replica that has moved while its broker was down is deleted at the start")
def _():
    c = Cluster()
    c.create("t", [(1, 2)])
    c.write("t", RECORDS)
    c[1].stop()
    move(c, [2, 3])
    c[1].start()
    c.formed()
    until(lambda: not glob.glob(c[1].data + "/t-0*"), lambda: f"left: {os.listdir(c[1].data)}")


main()
