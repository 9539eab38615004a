#!/usr/bin/python3
"""Voters with empty, short and forked logs; and the pages that bring a lost quorum back."""

import json
import os
import re
import shutil
import struct

from kit import SPREAD, Cluster, free_port, main, numbered, same, scenario, step, text_of
from kit import options, spawn, until, values
from kit.health import is_missed
from kit.kwire import crc32c
from kit.relay import Relay
from kit.requests import OF_TOPIC

RECORDS = numbered("r", 20)


def with_records(**keys):
    c = Cluster(voters=3, **keys)
    c.create("t", SPREAD)
    c.write("t", RECORDS)
    return c


def state_of(node):
    return json.loads(text_of(node.data + "/__cluster_metadata-0/quorum-state") or "{}")


def has_stored_commit(c, node):
    offset = c.quorum()["high_watermark"]
    until(lambda: state_of(node).get("rollwayCommitted", 0) >= offset, f"{node} stores no commit")


def all_vote(c):
    """Until each node is a voter with the disk that it has now."""
    identities = [text_of(n.data + "/meta.properties") for n in c.nodes]
    own = sorted(re.search("directory.id=(.*)", text)[1] for text in identities)

    def seated():
        told = json.loads(c.rollway("cluster", "quorum", "show", "--json"))["members"]
        return sorted(m["directory_id"] for m in told if m["role"] != "observer")

    until(lambda: seated() == own, lambda: f"the voters have the disks {seated()}, not {own}")


def roles_told_by(node):
    """By `quorum show` at its controller's listener; None while there is a leader."""
    address = "%s:%d" % (node.host, node.listens["CONTROLLER"])
    done = node.try_rollway("-b", address, "cluster", "quorum", "show", "--json")
    return [v["role"] for v in json.loads(done.stdout)["views"]] if done.returncode == 8 else None


def survives_the_loss_of(c, node):
    all_vote(c)
    c.settled("t")
    node.kill()
    c.settled("t")
    c.write("t", ["later"])
    is_missed(c, node)
    same(RECORDS + ["later"], values(c.read("t")), "the records")


@scenario("a voter whose log is gone or short has no vote until it has caught up")
def _():
    c = with_records()
    for lose in (c[2].wipe, lambda: os.truncate(c[2].segments("__cluster_metadata")[0], 0)):
        step("a topic is made without node 3; then all stop, and node 2 loses its log")
        c[3].stop()
        name = "u%d" % len(c[1].view().topics)
        c.create(name, [(1, 2)])
        has_stored_commit(c, c[2])
        c.kill()
        lose()
        c[2].start()
        c[3].start()
        until(lambda: roles_told_by(c[3]) == ["unreachable", "empty", "voter"], "they do not wait")
        c[1].start()
        c.formed()
        c.settled(name)
        all_vote(c)
    survives_the_loss_of(c, c[1])


@scenario("voters without their volumes wait for the third, and name it")
def _():
    c = with_records()
    c.kill()
    for node in c[1], c[2]:
        os.rename(node.data, node.data + ".volume")
        node.start()
    third = c[1].settings()["controller.quorum.voters"].split(",")[2]
    for node in c[1], c[2]:
        node.says(rf"the start waits.* seconds=(1[6-9]|[2-9]\d).*It waits for {third}: start them")
        assert "rollway.quorum.founding.wait.ms=0" in node.get("/readyz")[1], "no way out is named"
    same(["empty", "empty", "unreachable"], roles_told_by(c[1]), "the voters")
    step("the volumes are mounted")
    c.kill()
    for node in c[1], c[2]:
        shutil.rmtree(node.data)
        os.rename(node.data + ".volume", node.data)
        node.start()
    c[3].start()
    c.formed()
    c.settled("t")
    same(RECORDS, values(c.read("t")), "the records")


@scenario("a majority bootstraps a cluster if it is told to, and the third voter joins later")
def _():
    c = Cluster(voters=3, start=False)
    for node in c[1], c[2]:
        node.keys["rollway.quorum.founding.wait.ms"] = 0
        node.start()
    c.formed()
    c.create("early", [(1, 2)])
    c[3].start()
    c.formed()
    c.create("t", SPREAD)
    c.write("t", RECORDS)
    survives_the_loss_of(c, c[1])


@scenario("with a wait set, two empty voters found a cluster without the third, which recovers it")
def _():
    c = with_records(rollway_quorum_founding_wait_ms=1000)
    c.create("elsewhere", [(1, 2)])
    c.settled("elsewhere")
    has_stored_commit(c, c[3])
    c.kill()
    step("nodes 1 and 2 start empty beside node 3")
    for node in c[1], c[2]:
        node.wipe()
    c[3].start()
    until(lambda: roles_told_by(c[3]), "node 3 does not answer")  # they wait only a second for it
    for node in c[1], c[2]:
        node.start()
    c[1].says("has no vote until")
    until(lambda: roles_told_by(c[1]) == ["empty", "empty", "voter"], "the voters are others")
    step("they start without it")
    c.kill()
    for node in c[1], c[2]:
        node.start()
    c.formed()
    assert "NEW cluster" in c[1].log() + c[2].log(), "they have not warned"
    c[3].start()
    c[3].ends_saying("have founded the cluster anew")
    step("the page is followed")
    for node in c[1], c[2]:
        node.stop()
        node.wipe()
    preview = c[3].rollway("cluster", "quorum", "recover", "--dry", c[3].data)
    assert re.search(r"elsewhere-0\s+none", preview), "the preview lacks a loss"
    c[3].rollway("cluster", "quorum", "recover", "--yes", c[3].data)
    c[3].start()
    c.formed()
    c[1].start()
    c[2].start()
    c.formed()
    c.delete("elsewhere")
    c[3].rollway("cluster", "grow")
    survives_the_loss_of(c, c[3])


@scenario("grow waits for a broker that is listed before it takes connections")
def _():
    c = Cluster(voters=3, start=False)
    c[3].advertises["CLIENT"] = late_port = free_port()
    for node in c.nodes:
        node.start()
    until(lambda: len(c[1].view().brokers) == 3, "the brokers do not join")
    c[1].rollway("topic", "create", "t", "--replicas", 1)
    until(lambda: c[3].view(), "node 3 does not listen")
    grow = ["cluster", "grow", "--dry", "--connect-timeout"]
    assert "does not respond" in c[1].try_rollway(*grow, "1s").stderr, "it waits without an end"
    command = spawn([options.program, *grow, "5m", "-b", c[1].address], "grow.out")
    until(lambda: "waiting for broker 3" in text_of("grow.out"), lambda: text_of("grow.out"))
    with Relay(c[3].port, lambda frame: frame, late_port):
        same(0, command.wait(), text_of("grow.out"))


@scenario("a backup is restored into three nodes, and not into one of them")
def _():
    c = with_records()
    c.rollway("cluster", "backup", "backup")
    c[2].stop()
    same(0, c[2].try_rollway("log", "backup", c[2].data, "own").returncode, "log backup")
    shutil.rmtree(c[2].data + "/t-0")
    refused = c[2].try_rollway("log", "restore", "own/t-0", c[2].data + "/t-0")
    assert "identical" in refused.stderr and not os.path.exists(c[2].data + "/t-0"), refused.stderr
    step("all disks are lost, and the page is followed")
    c.kill()
    for node in c.nodes:
        node.wipe()
    c[1].rollway("log", "restore", "backup", c[1].data)
    c[1].start()
    c.formed()
    c[2].start()
    c[3].start()
    c[1].rollway("cluster", "grow")
    survives_the_loss_of(c, c[1])
    step("one node's own backup is all that is left")
    c.kill()
    c[2].wipe()
    same(0, c[2].try_rollway("log", "restore", "--alone", "own", c[2].data).returncode, "--alone")
    c[2].start()
    c.formed()
    same(c[2], c.active_controller(), "the leader")


@scenario("each node is restored from its own backup, and no producer id comes twice")
def _():
    def producer_id():
        def given():
            got = c[1].ask("InitProducerId", 1, transactional_id=None, transaction_timeout_ms=1)
            return got["error_code"] == 0 and [got["producer_id"]]

        return until(given, "no producer id")[0]

    c = with_records()
    for node in c.nodes:  # each at another time
        c.write("t", ["before the backup of %d" % node.id])
        c.settled("t")
        node.rollway("log", "backup", node.data, "own%d" % node.id)
    wanted, used = c.read("t"), producer_id()
    c.kill()
    for node in c.nodes:
        node.wipe()
        assert "--alone" in node.try_rollway("log", "restore", "own%d" % node.id, node.data).stderr
    c.start()
    c.settled("t")
    same(wanted, c.read("t"))
    assert producer_id() > used + 1000
    key = "rollway.restore.time.ms"
    assert int(c[1].describe(OF_TOPIC, "t", [key])[1][key]["value"]) > 0, "retention goes on"


@scenario("a log that has another batch at the same offset and epoch is found")
def _():
    c = with_records()
    other = c[1]  # the first that a starting voter asks for the leader
    step("a snapshot replaces a log whose epochs nothing confirms")
    other.stop()
    first = other.segments("__cluster_metadata")[0]
    os.remove(first.replace(".log", ".batchindex"))
    os.remove(f"{other.data}/__cluster_metadata-0/leader-epoch-checkpoint")
    other.start()
    other.says("ended=metadata_damaged")
    until(lambda: not os.path.exists(first), "the old batches stay")
    node = next(n for n in (c[2], c[3]) if n is not c.active_controller())
    node.stop()
    with open(node.segments("__cluster_metadata")[0], "r+b") as f:
        batch = bytearray(f.read(12))
        batch += f.read(struct.unpack_from(">i", batch, 8)[0])
        batch[34] ^= 1  # its first timestamp
        struct.pack_into(">I", batch, 17, crc32c(batch[21:]))
        f.seek(0)
        f.write(batch)
    with open(node.segments("__cluster_metadata")[0].replace(".log", ".batchindex"), "r+b") as f:
        entry = bytearray(f.read(28))
        entry[16:20] = batch[17:21]
        os.pwrite(f.fileno(), entry + crc32c(entry).to_bytes(4, "big"), 0)
    c.create("made-meanwhile", [(other.id,)])
    # Without its vote, it finds the leader by fetching from the other voters.
    os.truncate(node.data + "/__cluster_metadata-0/quorum-state", 9)
    node.start()
    node.ends_saying("the metadata log has forked: below")
    assert "cause=metadata_forked" in node.log(), "the cause is not named"
    with open(node.segments("__cluster_metadata")[-1], "rb") as f:
        assert b"made-meanwhile" not in f.read(), "the other's snapshot has hidden the fork"
    step("it does as it is told")
    os.rename(node.data + "/__cluster_metadata-0", "forked")
    node.start()
    c.formed()
    survives_the_loss_of(c, next(n for n in c.nodes if n is not node))


@scenario("brokers do not give their data up to a controller that has lost its own")
def _():
    c = Cluster()
    c.create("t", SPREAD)
    c.write("t", RECORDS)
    c.kill()
    os.rename(c.controller.data, "old")
    c.controller.start()
    c[1].start()
    c[1].ends_saying("have founded the cluster anew")
    step("the controller's folder comes back")
    c.controller.stop()
    shutil.rmtree(c.controller.data)
    os.rename("old", c.controller.data)
    c.start()
    same(RECORDS, values(c.read("t")), "the records")


@scenario("all voters move to other addresses at once")
def _():
    c = with_records()
    c.kill()
    for node in c.nodes:
        node.listens["CONTROLLER"] = node.advertises["CONTROLLER"] = free_port()
    c.start()
    c.create("u", SPREAD)


main()
