#!/usr/bin/python3
"""Who leads after all nodes were down and a disk has lost records, and what followers refuse."""

import base64
import glob
import os
import pathlib
import re
import shutil
import time

from kit import Cluster, Skip, errors, main, numbered, options, same, scenario, stays, step, until
from kit import values, write_file
from kit.ailments import FAIL, HANG, NO_SPACE, SYNCS, ailing
from kit.health import is_healthy, is_missed, is_named, is_reported
from kit.kwire import crc32c
from kit.relay import Relay
from kit.requests import produce_request

FETCH, ASSIGN_REPLICAS_TO_DIRS = 1, 73
LOG_END = b"\x93\x4e\x08"  # the tag 10003, and its length
LOST_DIRECTORY = (1).to_bytes(16, "big")


def change_a_byte(node, topic):
    with open(node.segments(topic)[-1], "r+b") as f:
        f.seek(f.read().index(b"late-0") + 2)
        f.write(b"/")


def cut_the_end(node, topic):
    os.truncate(node.segments(topic)[-1], 100)


def cut_the_middle(node, topic):
    os.truncate(node.segments(topic)[1], 0)


def cut_a_compacted_middle(node, topic):
    cut_the_middle(node, topic)


def remove_a_segment(node, topic):
    os.remove(node.segments(topic)[1])


def remove_a_compacted_segment(node, topic):
    for path in glob.glob(node.segments(topic)[1].replace(".log", ".*")):
        os.remove(path)


def remove_a_compacted_segment_and_the_manifest(node, topic):
    remove_a_compacted_segment(node, topic)
    os.remove(f"{node.data}/{topic}-0/.rollway-manifest")


def remove_the_hidden_files(node, topic):
    for path in glob.glob(f"{node.data}/{topic}-0/.rollway-*"):
        os.remove(path)


def remove_a_segment_and_the_hidden_files(node, topic):
    remove_a_segment(node, topic)
    remove_the_hidden_files(node, topic)


def remove_the_start_and_the_hidden_files(node, topic):
    remove_the_start(node, topic)
    remove_the_hidden_files(node, topic)


def change_an_epoch(node, topic):
    with open(node.segments(topic)[-1], "r+b") as f:
        f.seek(15)
        f.write(b"\x01")


def change_an_epoch_and_remove_its_file(node, topic):
    change_an_epoch(node, topic)
    os.remove(f"{node.data}/{topic}-0/leader-epoch-checkpoint")


def remove_the_batch_indexes(node, topic):
    for path in glob.glob(f"{node.data}/{topic}-0/*.batchindex"):
        os.remove(path)


def remove_what_confirms_the_epochs(node, topic):
    change_an_epoch_and_remove_its_file(node, topic)
    remove_the_batch_indexes(node, topic)


def remove_the_start(node, topic):
    os.remove(node.segments(topic)[0])


def remove_the_end(node, topic):
    os.remove(node.segments(topic)[-1])


def remove_the_folder(node, topic):
    shutil.rmtree(os.path.join(node.data, topic + "-0"))


def change_the_topic_id(node, topic):
    path = f"{node.data}/{topic}-0/partition.metadata"
    os.remove(path)
    with open(path, "w") as f:
        f.write("version: 0\ntopic_id: AnotherTopicsIdAAAAAAA\n")


DAMAGES = [change_a_byte, cut_the_end, cut_the_middle, remove_a_segment, remove_the_end]
DAMAGES += [remove_the_start, remove_the_folder, change_an_epoch]


def write_segments(c, topic, **keys):
    policy = "compact" if "compacted" in topic else "delete"
    c.create(topic, [(1, 2, 3)], segment_bytes=16384, cleanup_policy=policy, **keys)
    written = [v.ljust(3000, ".") for v in numbered("early", 13)] + numbered("late", 2)
    for number, value in enumerate(written):
        c.write(topic, [value], key=str(number))
    return written


def stop_in_turn(c):
    """Node 3 is the last in sync, and node 2 is eligible."""
    for node in c.brokers:
        node.stop()


def start(c, *nodes):
    for node in nodes or c.brokers:
        node.start()
    c.formed()


def log_bytes(node, topic):
    def content(path):
        with open(path, "rb") as f:
            return f.read().rstrip(b"\0")

    return b"".join(map(content, sorted(glob.glob(f"{node.data}/{topic}-0/*.log"))))


def is_whole_everywhere(c, topic, written):
    def has_all(node):
        try:
            found = log_bytes(node, topic)
        except FileNotFoundError:
            return False
        return all(v.encode() in found for v in written)

    for node in c.brokers:
        until(lambda: has_all(node), f"{node} has not got the records of {topic} back")
    same(written, values(c.equal_replicas(topic)[0]), topic)


@scenario("the last replica in sync has lost records while all were stopped")
def _():
    c = Cluster()
    damages = DAMAGES + [cut_a_compacted_middle, remove_a_compacted_segment, change_the_topic_id]
    damages += [change_an_epoch_and_remove_its_file, remove_a_compacted_segment_and_the_manifest]
    damages += [remove_a_segment_and_the_hidden_files, remove_the_start_and_the_hidden_files]
    damages += [remove_what_confirms_the_epochs]
    written = {d: write_segments(c, d.__name__) for d in damages}
    stop_in_turn(c)
    for damage in damages:
        damage(c[3], damage.__name__)
    step("node 3 starts first")
    start(c, c[3])
    for topic in ("cut_the_end", "change_the_topic_id", "remove_what_confirms_the_epochs"):
        until(lambda: c.partitions(topic)[0].leader < 0, f"the short log of {topic} leads")
    is_reported(c, c[3], "log_short")
    start(c, c[1], c[2])
    for damage in damages:
        is_whole_everywhere(c, damage.__name__, written[damage])


@scenario("a leader restores a corrupt epoch in its idle log before a follower copies it")
def _():
    c = Cluster(rollway_log_idle_ms=200, rollway_scrub_bytes_per_second=0)
    c.create("t", [(1, 2, 3)], rollway_search="off")
    c[3].stop()
    written = numbered("value", 3)
    for value in written:
        c.write("t", [value])
    until(lambda: not any("/t-0/" in path for path in c[1].open_files()), "the log stays open")
    change_an_epoch_and_remove_its_file(c[1], "t")
    start(c, c[3])
    is_whole_everywhere(c, "t", written)
    c[1].says("restored the corrupt header of a batch")
    same(bytes(4), log_bytes(c[3], "t")[12:16], "the leader epoch of the first batch")


@scenario("a folder that is set aside is missed, also when the checkpoints are older than its log")
def _():
    c = Cluster()
    written = write_segments(c, "t")
    stop_in_turn(c)
    change_the_topic_id(c[3], "t")
    for path in glob.glob(c[3].data + "/*-offset-checkpoint"):
        write_file(path, "0\n0\n")
    start(c, c[3])
    stays(lambda: c[3].offset("t", 0)[0] != "NONE", "the empty log leads", 1)
    start(c, c[1], c[2])
    is_whole_everywhere(c, "t", written)


@scenario("a folder that is gone is missed, also when its summary is damaged")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    c.write("t", ["acknowledged"])
    stop_in_turn(c)
    remove_the_folder(c[3], "t")
    with open(c[3].data + "/rollway-partition-summaries", "r+b") as f:
        f.seek(-2, os.SEEK_END)
        f.write(b"/")
    start(c, c[3])
    stays(lambda: c[3].offset("t", 0)[0] != "NONE", "the empty log leads", 1)
    start(c, c[1], c[2])
    is_whole_everywhere(c, "t", ["acknowledged"])


@scenario("a loss is remembered across restarts: two short logs wait for the third candidate")
def _():
    c = Cluster()
    damages = cut_the_end, remove_the_folder
    written = {d: write_segments(c, d.__name__, min_insync_replicas=3) for d in damages}

    def leaders():
        return {c.partitions(d.__name__)[0].leader for d in written}

    stop_in_turn(c)
    for node in c[2], c[3]:
        for damage in written:
            damage(node, damage.__name__)
        write_file(node.data + "/replication-offset-checkpoint", "0\n0\n")
    start(c, c[2], c[3])
    until(lambda: leaders() == {-1}, "a short log leads")
    for end in (c[3].kill, c[3].stop):
        end()
        start(c, c[3])
        stays(lambda: leaders() == {-1}, "a short log leads after a restart", 5)
    start(c, c[1])
    for damage, records in written.items():
        is_whole_everywhere(c, damage.__name__, records)
        c.settled(damage.__name__)
    step("with their records back, nodes 2 and 3 need no third replica after a crash")
    c[1].stop()
    c.kill([c[2], c[3]])
    start(c, c[2], c[3])
    until(lambda: leaders() <= {2, 3}, "they still count as short")


def lose_the_logs(node, *topics):
    """It becomes a second witness that knows of its loss, but not of any committed record."""
    node.stop()
    for topic in topics:
        remove_the_folder(node, topic)
    write_file(node.data + "/replication-offset-checkpoint", "0\n0\n")


def write_journal(node, topic, one_batch):
    """A journal with one entry, for partition 0. With the id 0, its checksum is a plain CRC32C."""
    for path in glob.glob(node.data + "/rollway-journal-*"):
        os.remove(path)
    topic_id = pathlib.Path(node.data, topic + "-0", "partition.metadata").read_text().split()[-1]
    entry = base64.urlsafe_b64decode(topic_id + "==") + bytes(4) + one_batch
    path = pathlib.Path(node.data, "rollway-journal-" + "0" * 16)
    path.write_bytes(crc32c(entry).to_bytes(4, "big") + entry)


@scenario("a replica waits for the others if only its journal shows that it has lost records")
def _():
    c = Cluster()
    c.create("t", [(3, 2, 1)], min_insync_replicas=3)
    for value in "early", "synced", "journaled":
        c.write("t", [value])
    lose_the_logs(c[1], "t")
    c[2].kill()
    c[3].kill()
    step("node 3 loses two batches, and its journal has only the second")
    data = pathlib.Path(c[3].first_segment("t")).read_bytes()
    ends = [0]
    for _ in range(3):
        ends.append(ends[-1] + 12 + int.from_bytes(data[ends[-1] + 8:ends[-1] + 12], "big"))
    write_journal(c[3], "t", data[ends[2]:ends[3]])
    os.truncate(c[3].first_segment("t"), ends[1])
    os.truncate(c[3].first_segment("t").replace(".log", ".batchindex"), 32)
    for name in "replication-offset-checkpoint", "recovery-point-offset-checkpoint":
        write_file(f"{c[3].data}/{name}", "0\n0\n")
    start(c, c[1], c[3])
    c[3].says("records in the journal do not fit into their log")
    stays(lambda: c.partitions("t")[0].leader == -1, "a short log leads", 5)
    c[3].kill()
    start(c, c[3])
    stays(lambda: c.partitions("t")[0].leader == -1, "a short log leads after a restart", 5)
    start(c, c[2])
    is_whole_everywhere(c, "t", ["early", "synced", "journaled"])


@scenario("a replica restores corrupt headers that no checkpoint knows, and leads with all records")
def _():
    c = Cluster()
    flipped = {"offset": 7, "length": 10, "epoch": 14}
    for topic in flipped:
        c.create(topic, [(3, 2, 1)], min_insync_replicas=3)
        c.write(topic, ["early"])
        c.write(topic, ["corrupt"])
    c.write("offset", ["intact"])
    lose_the_logs(c[1], *flipped)
    c[2].kill()
    c[3].kill()
    step("a bit flips in the second batch of each log on node 3")
    for topic, at in flipped.items():
        path = pathlib.Path(c[3].first_segment(topic))
        data = bytearray(path.read_bytes())
        data[12 + int.from_bytes(data[8:12], "big") + at] ^= 1
        path.write_bytes(data)
    for pattern in "*-offset-checkpoint", "rollway-journal-*":
        for path in glob.glob(f"{c[3].data}/{pattern}"):
            os.remove(path)
    start(c, c[1], c[3])
    for topic in flipped:
        c[3].says(f"restored the corrupt header of a batch.*{topic}-0 offset=1")
        until(lambda: c.partitions(topic)[0].leader == 3, "node 3 does not lead")
    start(c, c[2])
    is_whole_everywhere(c, "offset", ["early", "corrupt", "intact"])
    for topic in "length", "epoch":
        is_whole_everywhere(c, topic, ["early", "corrupt"])


@scenario("a replica that ends before its stored high watermark logs a warning")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    c.write("t", ["acknowledged"])
    c.settled("t")
    c[3].kill()
    os.truncate(c[3].segments("t")[-1], 0)
    for pattern in "recovery-point-*", "rollway-journal-*":
        for path in glob.glob(f"{c[3].data}/{pattern}"):
            os.remove(path)
    write_file(c[3].data + "/replication-offset-checkpoint", "0\n1\nt 0 1\n")
    start(c, c[3])
    c[3].says("the replica lacks committed records.*t-0 end=0 expected=1")
    is_whole_everywhere(c, "t", ["acknowledged"])


@scenario("a replica whose directory is missing logs a warning")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    c.create("empty", [(1, 2, 3)])
    c.write("t", ["acknowledged"])
    c.settled("t")
    for node, end in (c[2], c[2].stop), (c[3], c[3].kill):
        end()
        shutil.rmtree(node.data + "/t-0")
        write_file(node.data + "/replication-offset-checkpoint", "0\n1\nt 0 1\n")
        start(c, node)
        node.says("the directory of a replica is missing.*t-0 end=1")
        assert not re.search("replica is missing.*empty-0", node.log()), "a false warning"
        c.settled("t")
    is_whole_everywhere(c, "t", ["acknowledged"])


@scenario("all are killed, and each has lost records of other topics")
def _():
    c = Cluster(voters=3)
    cases = [(d, n, f"{d.__name__}-at-{n.id}") for d in DAMAGES for n in c.brokers]
    written = {topic: write_segments(c, topic) for _, _, topic in cases}
    c.kill(c.brokers)
    for damage, node, topic in cases:
        damage(node, topic)
    start(c)
    for topic, records in written.items():
        is_whole_everywhere(c, topic, records)


@scenario("the last replica in sync returns with an old disk, or not at all")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    c.write("t", ["old"])
    c[3].pause()
    shutil.copytree(c[3].data, c[3].data + ".old")
    c[3].resume()
    c.settled("t")
    c.write("t", ["new"])
    stop_in_turn(c)
    start(c, c[1], c[2])
    c.write("t", ["without"])
    is_missed(c, c[3])
    c[3].start()
    c.settled("t")
    stop_in_turn(c)
    c[3].wipe()
    shutil.copytree(c[3].data + ".old", c[3].data, dirs_exist_ok=True)
    start(c, c[3])
    stays(lambda: c.partitions("t")[0].leader < 0, "the old disk leads", 1)
    is_named(c, "^t-0: no leader.* broker 2")
    start(c, c[1], c[2])
    same(["old", "new", "without"], values(c.equal_replicas("t")[0]), "the records")


@scenario("an old disk brings back a record in whose place an older one was committed")
def _():
    if options.controller != "rollway":
        raise Skip("Kafka's controller compares no logs")

    def writes_alone(node, value):
        for topic in topics:
            until(lambda: node.produce(topic, 0, [value], acks=1)[0] == "NONE", f"no {value}")
        node.stop()

    c = Cluster(replica_high_watermark_checkpoint_interval_ms=3600000)
    topics = {"the-leader-is-honest": (1, 2), "a-follower-is-honest": (1, 2, 3)}
    for topic, replicas in topics.items():
        c.create(topic, [replicas])
    for node in (c[3], c[2]):
        node.stop()
    writes_alone(c[1], "committed")
    c[2].start()
    writes_alone(c[2], "cut")
    shutil.copytree(c[2].data, c[2].data + ".old")
    start(c, c[1])
    until(lambda: all(c.partitions(t)[0].leader == 1 for t in topics), "node 1 does not lead")
    start(c, c[2], c[3])
    for topic in topics:
        c.settled(topic)
        same(["committed"], values(c.read(topic)), topic)
    c.kill(c.brokers)
    c[2].wipe()
    shutil.copytree(c[2].data + ".old", c[2].data, dirs_exist_ok=True)
    start(c)
    for topic in topics:
        same(["committed"], values(c.equal_replicas(topic)[0]), topic)


@scenario("a closed log whose records were all deleted disqualifies an old disk", long=True)
def _():
    if options.controller != "rollway":
        raise Skip("Kafka's controller compares no logs")

    def is_closed():
        return not any("/t-0/" in path for path in c[1].open_files())

    c = Cluster(rollway_log_idle_ms=200, rollway_scrub_bytes_per_second=0)
    c.create("t", [(1, 2)], rollway_search="off")
    c[1].stop()
    until(lambda: c[2].produce("t", 0, numbered("cut", 3), acks=1)[0] == "NONE", "no write")
    c[2].stop()
    shutil.copytree(c[2].data, c[2].data + ".old")
    start(c, c[1])
    until(lambda: c.partitions("t")[0].leader == 1, "node 1 does not lead")
    start(c, c[2])
    c.settled("t")
    c.write("t", ["deleted"])
    same(("NONE", 1), c[1].delete_records("t", 0, 1), "the deletion")
    until(is_closed, "the log stays open")
    step("node 1 stores the summary of its closed log, which spares it the recovery")
    c[1].stop()
    start(c, c[1])
    c.settled("t")
    until(is_closed, "the log stays open")
    c.kill([c[1], c[2]])
    c[2].wipe()
    shutil.copytree(c[2].data + ".old", c[2].data, dirs_exist_ok=True)
    start(c, c[1], c[2])
    c.settled("t")
    same(1, c.at_leader("t", 0, lambda node: node.offset("t", 0))[1], "the log end offset")


@scenario("a candidate whose old disk lacks a tombstone is copied anew, once it can be spared")
def _():
    def table():
        c.write("t", ["x" * 500], key="filler")
        return {r.key: r.value for r in c.read("t") if r.key != "filler"}

    c = Cluster(log_cleaner_backoff_ms=50)
    eager = {"segment_ms": 100, "min_cleanable_dirty_ratio": 0.01, "max_compaction_lag_ms": 100}
    c.create("t", [(1, 2)], cleanup_policy="compact", delete_retention_ms=100, **eager)
    c.write("t", ["doomed"], key="deleted")
    c[2].stop()
    shutil.copytree(c[2].data, c[2].data + ".old")
    c[2].start()
    c.settled("t")
    c.write("t", [None], key="deleted")
    until(lambda: table() == {}, "the tombstone stays")
    step("both are killed; the leader forgets what was committed, and the other is put back")
    c.kill([c[1], c[2]])
    for path in glob.glob(c[1].data + "/replication-offset-checkpoint"):
        os.remove(path)
    shutil.rmtree(c[2].data)
    os.rename(c[2].data + ".old", c[2].data)
    start(c, c[1], c[2])
    c[2].says("it may lack tombstones")
    c[2].says("began a log anew")
    c.settled("t")
    c.lead("t", {0: 2})
    same({}, table(), "the table")


@scenario("a log with a hole leads if none is better: it stays, and is not compacted", long=True)
def _():
    if options.controller != "rollway":
        raise Skip("Kafka's controller compares no logs")

    def is_compacted(topic):
        return os.path.exists(f"{c[3].data}/{topic}-0/.rollway-compacted")

    c = Cluster(log_cleaner_backoff_ms=50, rollway_recovery_wait_ms=3600000)
    topics = ["compacted-with-a-hole", "compacted"]
    for topic in topics:
        write_segments(c, topic, min_compaction_lag_ms=3600000)
    stop_in_turn(c)
    remove_a_compacted_segment(c[3], topics[0])
    for node in (c[1], c[2]):
        remove_the_folder(node, topics[0])
    start(c)
    until(lambda: c.partitions(topics[0])[0].leader == 3, "it is not elected")
    epoch = c.partitions(topics[0])[0].epoch
    same([False, False], [is_compacted(t) for t in topics], "what is compacted")
    for topic in topics:
        c.configure(topic, min_compaction_lag_ms=0)
    until(lambda: is_compacted(topics[1]), "the intact log is not compacted")
    stays(lambda: not is_compacted(topics[0]), "the hole passes for a gap", 2)
    same(epoch, c.partitions(topics[0])[0].epoch, "the leader epoch")


@scenario("an unfit log that is elected for want of a better one keeps the lead")
def _():
    if options.controller != "rollway":
        raise Skip("Kafka's controller compares no logs")

    def delay(request):
        """Node 3 calls its log lost before it learns that its report has taken it out of the
        in-sync set, and the controller hears that only afterwards."""
        api = int.from_bytes(request[4:6], "big")
        if api == FETCH:
            time.sleep(0.3)
        elif api == ASSIGN_REPLICAS_TO_DIRS and LOST_DIRECTORY in request:
            time.sleep(1)
        return request

    def keeps_the_lead():
        """It may give up once: it can be elected before it has called itself unfit."""
        [before] = c.partitions("t")
        time.sleep(2)
        return before.leader == 3 and [before] == c.partitions("t")

    c = Cluster(rollway_recovery_wait_ms=3600000)
    write_segments(c, "t")
    stop_in_turn(c)
    remove_what_confirms_the_epochs(c[3], "t")  # this makes it unfit
    remove_a_segment(c[3], "t")  # so no follower gets in sync
    for node in (c[1], c[2]):
        remove_the_folder(node, "t")
    with Relay(c.controller.listens["CONTROLLER"], delay) as relay:
        c[3].keys["controller.quorum.voters"] = f"{c.controller.id}@127.0.0.1:{relay.port}"
        start(c, c[1], c[3])
        until(lambda: not c[3].view().topics["t"][0].isr, "node 3 stays in sync")
        stays(lambda: c[3].view().topics["t"][0].leader < 0, "node 2 is not waited for", 3)
        start(c, c[2])
        until(lambda: c.partitions("t")[0].leader == 3, "it is not elected")
        until(keeps_the_lead, lambda: f"it gives up and is elected in turn: {c.partitions('t')}")


@scenario("a voter returns with an old disk, and another was stopped before the topic was made")
def _():
    c = Cluster(voters=3)
    c[2].stop()
    shutil.copytree(c[2].data, c[2].data + ".old")
    start(c, c[2])
    c[1].stop()
    c.create("t", [(2, 3, 1)])
    c.write("t", ["new"])
    c[2].kill()
    c[3].kill()
    shutil.rmtree(c[2].data)
    os.rename(c[2].data + ".old", c[2].data)
    start(c)
    is_whole_everywhere(c, "t", ["new"])


@scenario("a voter whose last batch has too high an epoch has no vote, also without its side files")
def _():
    c = Cluster(voters=3)
    c.create("t")
    stop_in_turn(c)
    folder = c[3].data + "/__cluster_metadata-0"
    os.remove(folder + "/quorum-state")
    c[3].start()
    until(lambda: os.path.exists(folder + "/quorum-state"), "quorum-state is not written anew")
    c[3].kill()
    for path in [folder + "/leader-epoch-checkpoint", *glob.glob(folder + "/*.batchindex")]:
        os.remove(path)
    raise_last_epoch(c[3], "__cluster_metadata")
    c[3].start()
    c[3].says("this node has no vote")
    c[3].kill()


@scenario("a folder whose topic id is damaged or lost is not taken for a later topic of its name")
def _():
    c = Cluster()
    for topic in ("cut", "lost"):
        c.create(topic)
        c.write(topic, ["old", "older"])
    c[3].stop()
    os.truncate(c[3].data + "/cut-0/partition.metadata", 30)
    os.remove(c[3].data + "/lost-0/partition.metadata")
    for topic in ("cut", "lost"):
        c.delete(topic)
        c.create(topic)
        c.write(topic, ["new", "newer", "newest"])
    start(c, c[3])
    for topic in ("cut", "lost"):
        is_whole_everywhere(c, topic, ["new", "newer", "newest"])
        [aside] = glob.glob(f"{c[3].data}/{topic}-0.*-stray")
        assert "older" in c.rollway("log", "dump", "--records", aside)
    c[3].says("a directory that the metadata does not account for")


def write_alone(leader):
    until(lambda: leader.produce("t", 0, ["since"], acks=1)[0] == "NONE", "it takes no record")


@scenario("a follower keeps committed records that its leader lacks, and can be elected")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)], min_insync_replicas=1)
    c.write("t", ["old"])
    c[3].pause()
    shutil.copytree(c[3].data, c[3].data + ".old")
    c[3].resume()
    c.settled("t")
    c.write("t", ["new"])
    c.write("t", ["tells the followers that the last one is committed"])
    stop_in_turn(c)
    c[3].wipe()
    shutil.copytree(c[3].data + ".old", c[3].data, dirs_exist_ok=True)
    step("the old disk leads, since it is the only candidate")
    start(c, c[3])
    until(lambda: c.partitions("t")[0].leader == 3, "nobody leads")
    write_alone(c[3])
    start(c, c[1])
    is_reported(c, c[1], "cut_refused")
    assert b"new" in log_bytes(c[1], "t")
    step("the third replica copies the leader, so it could take over")
    c[2].wipe()
    start(c, c[2])
    until(lambda: 2 in c.partitions("t")[0].isr, "the third replica is not in sync")
    step("the operator does as the log says")
    c[1].says("stop all other replicas")
    c[3].stop()
    c[2].stop()
    until(lambda: "t-0" in c.rollway("cluster", "elect", "--unclean", "--yes", "t"), "no election")
    start(c, c[2], c[3])
    same(["old", "new"], values(c.equal_replicas("t")[0])[:2], "the records")
    for node in (c[2], c[3]):
        for aside in glob.glob(node.data + "/t-0.*-stray"):  # what the old disk took meanwhile
            shutil.rmtree(aside)
    is_healthy(c)


def with_an_old_disk_as_leader():
    """Nodes 1 and 2 are down with a record that no stored high watermark shows."""
    if options.controller != "rollway":
        raise Skip("Kafka's controller compares no logs")
    c = Cluster(replica_high_watermark_checkpoint_interval_ms=3600000)
    c.create("t", [(1, 2, 3)], min_insync_replicas=1)  # so node 3 becomes the only candidate
    c.write("t", ["old"])
    c[3].pause()
    shutil.copytree(c[3].data, c[3].data + ".old")
    c[3].resume()
    c.settled("t")
    c.write("t", ["acknowledged"])
    for node in c.brokers:
        node.kill()
        if node != c[3]:
            until(lambda: node.id not in c.partitions("t")[0].isr, f"{node} stays in sync")
    c[3].wipe()
    shutil.copytree(c[3].data + ".old", c[3].data, dirs_exist_ok=True)
    start(c, c[3])
    until(lambda: c.partitions("t")[0].leader == 3, "nobody leads")
    return c


@scenario("a replica that was not heard keeps a copy of what an old disk makes it cut")
def _():
    c = with_an_old_disk_as_leader()
    write_alone(c[3])
    for node in (c[1], c[2]):
        start(c, node)
        until(lambda: node.id in c.partitions("t")[0].isr, f"{node} does not follow")
        node.says("cut records that may have been committed")
        [aside] = glob.glob(node.data + "/t-0.*-stray")
        assert "acknowledged" in c.rollway("log", "dump", "--records", aside)
        is_named(c, rf"^broker {node.id}: .*\(partition t-0, offsets 1 to 1\).*records_set_aside")
        shutil.rmtree(aside)
    is_healthy(c)


def last_leader_loses_its_end(**settings):
    c = Cluster()
    c.create("t", [(1, 2)], min_insync_replicas=1, **settings)
    c.write("t", ["before"])
    c[2].stop()
    until(lambda: c.partitions("t")[0].isr == [1], "node 2 stays in sync")
    epoch = c.partitions("t")[0].epoch
    with ailing(c[1], SYNCS, FAIL, c[1].segments("t")):
        c[1].produce("t", 0, ["dropped from the cache"])
        c[1].says("partition is offline")
        c[1].pause()
        with open(c[1].first_segment("t"), "r+b") as f:
            f.seek(f.read().index(b"dropped"))
            f.write(bytes(7))
        c[1].resume()
    write_alone(c[1])
    assert c.partitions("t")[0].epoch > epoch, "an offset has two records in one epoch"
    start(c, c[2])
    same(["before", "since"], values(c.equal_replicas("t")[0]), "the records")


@scenario("the last one in sync whose failed log comes back shorter goes on in a new epoch")
def _():
    last_leader_loses_its_end()


@scenario("the same comes back shorter under a lazy flush")
def _():
    last_leader_loses_its_end(flush_messages=2)


@scenario("an unclean election takes the best replica, and what it gives up is put aside")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)], min_insync_replicas=1)
    for node in c.brokers:
        c.write("t", [f"before {node.id} stops"])
        node.stop()
    start(c, c[1], c[2])
    until(lambda: c.elect("t", [0], unclean=True)[0] == "NONE", "no election")
    until(lambda: c.partitions("t")[0].leader == 2, "another one than the best leads")
    c.write("t", ["after"])
    start(c, c[3])
    same(["before 1 stops", "before 2 stops", "after"], values(c.equal_replicas("t")[0]), "records")
    [aside] = glob.glob(c[3].data + "/t-0.*-stray")
    assert "before 3 stops" in c.rollway("log", "dump", "--records", aside)


@scenario("a replica that lost nothing by an unclean election leaves no copy when it begins anew")
def _():
    def first_offset():
        c.write("t", ["x" * 500], key="key")
        return c.read("t")[0].offset

    c = Cluster(log_cleaner_backoff_ms=50)
    eager = {"segment_ms": 100, "min_cleanable_dirty_ratio": 0.01, "max_compaction_lag_ms": 100}
    c.create("t", [(1, 2)], cleanup_policy="compact", min_insync_replicas=1, **eager)
    c.write("t", ["before"], key="key")
    c[1].stop()
    c.settled("t")
    c[2].stop()
    start(c, c[1])
    until(lambda: c.elect("t", [0], unclean=True)[0] == "NONE", "no election")
    until(lambda: c.partitions("t")[0].leader == 1, "it does not lead")
    until(lambda: first_offset() > 5, "nothing is compacted")
    start(c, c[2])
    c[2].says("began a log anew")
    c.settled("t")
    until(lambda: not glob.glob(c[2].data + "/t-0.*-stray"), "the former copy stays")


@scenario("a replica without batches or epochs does not win the election, and is repaired")
def _():
    c = Cluster(replica_high_watermark_checkpoint_interval_ms=3600000)
    c.create("t", [(1, 2, 3)], segment_bytes=16384)
    written = [v.ljust(10000, ".") for v in numbered("r", 2)]
    for value in written:
        c.write("t", [value])
    for node in (c[1], c[2]):
        node.kill()
        until(lambda: node.id not in c.partitions("t")[0].isr, f"{node} stays in sync")
    c[3].kill()
    for segment in c[3].segments("t"):
        os.truncate(segment, 0)
    for pattern in ("/t-0/leader-epoch-checkpoint", "/t-0/.rollway-manifest", "/*journal*"):
        for path in glob.glob(c[3].data + pattern):
            os.remove(path)
    write_file(c[3].data + "/replication-offset-checkpoint", "0\n1\nt 0 1\n")
    start(c, c[2], c[3])
    until(lambda: sorted(c.partitions("t")[0].isr) == [2, 3], "node 3 does not rejoin")
    start(c, c[1])
    same(written, values(c.equal_replicas("t")[0]), "the records")
    is_healthy(c)


def raise_last_epoch(node, topic):
    with open(max(filter(os.path.getsize, node.segments(topic))), "r+b") as f:
        batches, at = f.read(), 0
        while size := int.from_bytes(batches[at + 8:at + 12], "big"):
            last, at = at, at + 12 + size
        f.seek(last + 14)
        f.write(b"\x01")


@scenario("a short replica does not win the election with an epoch that it has adopted")
def _():
    c = Cluster(replica_high_watermark_checkpoint_interval_ms=3600000)
    c.create("t", [(3, 2, 1)], min_insync_replicas=2)
    written = numbered("r", 4)
    for value in written:
        c.write("t", [value])
    c.kill(c.brokers)
    os.truncate(c[3].first_segment("t"), 2 * (12 + log_bytes(c[3], "t")[11]))
    raise_last_epoch(c[3], "t")
    remove_the_batch_indexes(c[3], "t")
    for path in glob.glob(c[3].data + "/*journal*"):
        os.remove(path)
    write_file(c[3].data + "/replication-offset-checkpoint", "0\n1\nt 0 2\n")
    start(c)
    c[3].says("adopted a batch")
    is_whole_everywhere(c, "t", written)
    is_healthy(c)


@scenario("followers that copy an impossible epoch from the only complete log keep their records")
def _():
    c = Cluster(replica_lag_time_max_ms=3000)
    c.create("t", [(1, 2, 3)], min_insync_replicas=1)
    for node in c.brokers:
        c.write("t", [str(node.id)])
        node.stop()
    raise_last_epoch(c[3], "t")
    for name in ("leader-epoch-checkpoint", ".rollway-manifest"):
        os.remove(f"{c[3].data}/t-0/{name}")
    os.remove(c[3].data + "/rollway-partition-summaries")
    start(c)
    c.write("t", ["4"])
    until(lambda: len(c.partitions("t")[0].isr) == 3, "the ISR stays incomplete")
    # A retry can store the last one twice, since node 3 resigns meanwhile.
    same(["1", "2", "3", "4"], values(c.read("t"))[:4], "the records")
    is_healthy(c)


@scenario("a follower does not take a later epoch's batch from a response that was being sent")
def _():
    def as_if_overwritten_once(response):
        if b"batch-2" not in response or changed:
            return response
        changed.append(True)
        at = response.index(b"batch-2") - log_bytes(c[1], "t").index(b"batch-1") + 15
        return response[:at] + bytes([response[at] + 1]) + response[at + 1:]

    c, changed = Cluster(), []
    with Relay(c[1].listens["INNER"], lambda request: request) as relay:
        relay.change_response = as_if_overwritten_once
        c[1].stop()
        c[1].advertises["INNER"] = relay.port
        start(c, c[1])
        c.create("t", [(1, 2)], min_insync_replicas=1)
        for value in ("batch-1", "batch-2"):
            c.write("t", [value])
            until(lambda: log_bytes(c[2], "t") == log_bytes(c[1], "t"), "the copies differ")
        assert changed
        assert not re.search("cut a log|began a log", c[2].log()), "it had taken the other batch"


@scenario("an in-sync follower keeps an idle log open until a slow response is repeated")
def _():
    def delay_records(response):
        if b"delayed" in response:
            sent.append(response)
            time.sleep(0.6 if len(sent) < 4 else 0)
        return response

    c, sent = Cluster(rollway_log_idle_ms=200, rollway_scrub_bytes_per_second=0), []
    with Relay(c[1].listens["INNER"], lambda request: request) as relay:
        relay.change_response = delay_records
        c[1].stop()
        c[1].advertises["INNER"] = relay.port
        start(c, c[1])
        c.create("t", [(1, 2)])
        c.write("t", ["first"])
        c.write("t", ["delayed"])
        assert len(sent) <= 2, f"the batch was sent {len(sent)} times"


@scenario("a replica whose epoch checkpoint is outdated does not blame its leader")
def _():
    names = ["t-0/leader-epoch-checkpoint", "t-0/.rollway-manifest"]
    c = Cluster(replica_high_watermark_checkpoint_interval_ms=100)
    c.create("t", [(1, 2, 3)])
    c.write("t", ["old"])
    data = pathlib.Path(c[3].data)
    old = {name: (data / name).read_bytes() for name in names}
    c[1].stop()
    start(c, c[1])
    c.settled("t")
    for value in ("new", "newer", "newest"):
        c.write("t", [value])
    until(lambda: "t 0 4" in (data / "replication-offset-checkpoint").read_text(), "no checkpoint")
    c.kill([c[3]])
    step("the new epoch was durable only in the journal, which is lost")
    for name, content in old.items():
        (data / name).write_bytes(content)
    for path in data.glob("*journal*"):
        path.unlink()
    start(c, c[3])
    is_whole_everywhere(c, "t", ["old", "new", "newer", "newest"])
    assert "cut_refused" not in c[3].log(), c[3].log()


@scenario("a replica whose syncs hang reports only its durable records")
def _():
    if options.controller != "rollway":
        raise Skip("Kafka's controller compares no logs")

    def note_log_end(request):
        if int.from_bytes(request[4:6], "big") == ASSIGN_REPLICAS_TO_DIRS and LOG_END in request:
            ends.append(int.from_bytes(request.split(LOG_END)[-1][:8], "big"))
        return request

    c, ends = Cluster(), []
    with Relay(c.controller.listens["CONTROLLER"], note_log_end) as relay:
        c[2].stop()
        c[2].keys["controller.quorum.voters"] = f"{c.controller.id}@127.0.0.1:{relay.port}"
        start(c, c[2])
        c.create("t", [(1, 2)], min_insync_replicas=1)
        c.write("t", ["durable"])
        c.settled("t")
        with ailing(c[2], SYNCS, HANG):
            c[1].produce("t", 0, ["not synced"], acks=1)
            until(lambda: c[1].view().topics["t"][0].isr == [1], "node 2 stays in sync")
            c[1].kill()
            same(1, until(lambda: ends, "no report")[0], "the reported log end")


def lead_without_the_first_segment(c, looks_deleted=False):
    c.configure("t", min_insync_replicas=3)  # or node 3 would leave the ISR to be copied again
    c[3].stop()
    for path in glob.glob(c[3].segments("t")[0].replace(".log", ".*")):
        os.remove(path)
    remove_the_hidden_files(c[3], "t")
    epochs = pathlib.Path(c[3].data, "t-0", "leader-epoch-checkpoint")
    epochs.unlink()
    if looks_deleted:
        epochs.write_text(f"0\n1\n0 {int(pathlib.Path(c[3].segments('t')[0]).stem)}\n")
    start(c, c[3])
    c.settled("t")
    c[2].stop()  # or node 3 would hand over to one of the others
    c[1].stop()
    until(lambda: c.partitions("t")[0].leader == 3, "node 3 does not lead")
    c.configure("t", min_insync_replicas=1)


@scenario("followers keep the first segment that their leader has lost without a trace")
def _():
    c = Cluster()
    written = write_segments(c, "t")
    lead_without_the_first_segment(c)
    start(c, c[1], c[2])
    c.write("t", ["after"])
    c.settled("t")
    c.lead("t", {0: 1})
    same(written + ["after"], values(c.read("t")), "the records")


@scenario("a former copy is kept if the leader lacks its first records")
def _():
    c = Cluster(auto_leader_rebalance_enable="false")
    written = write_segments(c, "t")
    lead_without_the_first_segment(c, looks_deleted=True)  # or it would notice, and repair itself
    c[3].says("leader_lacks_records")
    remove_a_compacted_segment_and_the_manifest(c[2], "t")
    remove_the_hidden_files(c[2], "t")
    remove_the_batch_indexes(c[2], "t")  # nothing explains the gap, so it is copied again
    with open(c[2].data + "/t-0/partition.metadata") as f:
        topic_id = f.read().split()[-1]
    start(c, c[2])
    c[2].says("began a log anew")
    c.settled("t")
    former = f"{c[2].data}/t-0.{topic_id}-stray"
    until(lambda: not os.path.exists(former), "the former copy is neither deleted nor renamed")
    kept = b"".join(p.read_bytes() for p in pathlib.Path(c[2].data).glob("t-0.*-stray/*.log"))
    assert written[0].encode() in kept, "the former copy is deleted"
    is_reported(c, c[2], "records_set_aside")


@scenario("a follower behind retention sets nothing aside, although its leader has crashed since")
def _():
    c = Cluster(log_flush_start_offset_checkpoint_interval_ms=3600000)
    c.create("t", [(1, 2)], segment_bytes=16384, retention_bytes=16384, min_insync_replicas=1)
    c.write("t", ["expires"])
    c[2].stop()
    first = c[1].first_segment("t")
    for value in numbered("r", 6):
        c.write("t", [value.ljust(10000, ".")])
    until(lambda: not os.path.exists(first), "nothing is deleted")
    c[1].kill()
    start(c, c[1], c[2])
    c.settled("t")
    same([], glob.glob(c[2].data + "/*-stray"))
    assert "leader_lacks_records" not in c[1].log()


@scenario("deleted records stay deleted when all are killed at once")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    c.write("t", ["deleted"])
    c.write("t", ["kept"])
    topic = {"name": "t", "partitions": [{"partition_index": 0, "offset": 1}]}
    same([], errors(c[1].ask("DeleteRecords", 1, topics=[topic], timeout_ms=30000)), "errors")
    c.kill(c.brokers)
    for node in c.brokers:
        with open(node.data + "/log-start-offset-checkpoint") as f:
            assert "t 0 1\n" in f.read(), f"{node} has not stored the log start"


@scenario("a replica that finds no room while it begins anew needs no restart")
def _():
    c = Cluster()
    c.create("t", [(1, 2, 3)])
    c.write("t", ["deleted"])
    c[3].stop()
    c.write("t", ["deleted too"])
    c.write("t", ["kept"])
    topic = {"name": "t", "partitions": [{"partition_index": 0, "offset": 2}]}
    same([], errors(c[1].ask("DeleteRecords", 1, topics=[topic], timeout_ms=30000)), "errors")
    for node in (c[1], c[2]):
        node.stop()
    start(c, c[3])
    with ailing(c[3], "/^rename", NO_SPACE, [f"{c[3].data}/t-0/{2:020}.log.tmp"]):
        start(c, c[1], c[2])
        until(lambda: "starting a new first segment" in c[3].log(), "its log does not fail")
    same(["kept"], values(c.equal_replicas("t")[0]), "the records")
    is_healthy(c)


@scenario("a follower whose log was closed unsynced for lack of descriptors goes on copying")
def _():
    def is_open():
        return any(path.startswith(folder) for path in c[2].open_files())

    def is_closed_unsynced():
        for _ in range(2):  # a new segment, so the folder has to be synced
            written.append(str(len(written)).ljust(10000, "."))
            c.write("t", written[-1:])
        with ailing(c[2], "openat", "error=EMFILE", [folder]):
            until(lambda: "not closed cleanly" in c[2].log() or not is_open(), "it stays open")
            c[2].pause()  # a call that strace is changing when it ends would fail with ENOSYS
        c[2].resume()
        return "not closed cleanly" in c[2].log()

    c = Cluster(rollway_log_idle_ms=500, rollway_scrub_bytes_per_second=0)
    folder, written = c[2].data + "/t-0", []
    c.create("t", flush_messages=1000000, segment_bytes=16384, rollway_search="off")
    until(is_closed_unsynced, "every close succeeds")
    step("from now on, a follower asks a new leader only when it has synced what it has")
    c.configure("t", flush_messages=1)
    c.lead("t", {0: 3})
    c.write("t", ["after"])
    same(written + ["after"], values(c.equal_replicas("t")[0]), "the records")


@scenario("a new leader trims only when it knows what is committed")
def _():
    def trim(client, offset, timeout_ms):
        topics = [{"name": "t", "partitions": [{"partition_index": 0, "offset": offset}]}]
        client.send("DeleteRecords", 2, timeout_ms=timeout_ms, topics=topics)

    c = Cluster(replica_lag_time_max_ms=3600000, broker_session_timeout_ms=3600000)
    c.create("t")
    c[3].pause()
    same("NONE", c[1].produce("t", 0, ["a", "b"], acks=1)[0])
    until(lambda: c[2].sizes().get(("t", 0)), "node 2 lacks the records")
    c[1].kill()
    until(lambda: c[2].offset("t", 0)[0] == "OFFSET_NOT_AVAILABLE", "node 2 does not lead")
    with c[2].client() as client:
        for offset in 1, -1:
            trim(client, offset, 1)
            same(["LEADER_NOT_AVAILABLE"], errors(client.receive("DeleteRecords", 2)))
        trim(client, -1, 600000)
        c[3].resume()
        same([], errors(client.receive("DeleteRecords", 2)))
    same(2, c.start_of("t"))


@scenario("a replica that returns empty is not cut while an old journal has records of it")
def _():
    def journals():
        return glob.glob(c[3].data + "/rollway-journal-*")

    def has_both_in_journal():
        data = [produce_request(t, {0: [f"record of {t}."]})["topic_data"][0] for t in topics]
        c[3].ask("Produce", 8, acks=1, timeout_ms=30000, topic_data=data)
        found = b"".join(pathlib.Path(path).read_bytes() for path in journals())
        return all(f"record of {t}.".encode() in found for t in topics)

    def is_uncut():
        return c[3].segments("t") == [c[3].first_segment("t")]

    c, topics = Cluster(), ["t", "stuck"]
    for topic in topics:
        c.create(topic, [(3,)], min_insync_replicas=1)
        c.write(topic, ["first"])
    with ailing(c[3], "/^(rename|unlink)", FAIL):  # so no entry is erased
        until(has_both_in_journal, "the journal is not used")
        c[3].kill()
    step("a log that cannot be opened keeps the old journal")
    os.remove(c[3].first_segment("stuck"))
    os.mkdir(c[3].first_segment("stuck"))
    start(c, c[3])
    c[3].says("partition is offline")
    old = set(journals())
    step("the replica moves away, and returns when the log starts later")
    c.reassign("t", {0: [1]})
    until(lambda: not c[3].segments("t"), "the replica stays")
    kept = c.write("t", ["kept"])
    c.at_leader("t", 0, lambda node: node.delete_records("t", 0, kept))
    c.reassign("t", {0: [1, 3]})
    until(lambda: c[3].segments("t"), "the replica does not return")
    stays(is_uncut, "it is cut while the journal has records of it", 2)
    os.rmdir(c[3].first_segment("stuck"))
    c.delete("stuck")
    same(["kept"], values(c.equal_replicas("t")[0]), "the records")
    assert old and not old & set(journals()), "the old journal stays"


@scenario("all are killed, and one log is damaged below its resume point: it is repaired")
def _():
    if options.controller != "rollway":
        raise Skip("Kafka's controller compares no logs")
    c = Cluster()
    c.create("t", [(1, 2, 3)], segment_bytes=1 << 20)
    written = [v.ljust(30000, ".") for v in numbered("late", 6)]
    for value in written:
        c.write("t", [value])
    until(lambda: os.path.exists(c[1].data + "/t-0/.rollway-resume"), "no resume point is stored")
    c.kill()
    change_a_byte(c[1], "t")
    c.start()
    is_whole_everywhere(c, "t", written)


main()
