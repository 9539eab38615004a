#!/usr/bin/python3
"""Tiered partitions with several replicas: who copies what, and what each of them can show."""

import glob
import os
import random
import re
import shutil
from itertools import count

from kit import Cluster, batch, main, same, scenario, step, until, values
from kit.ailments import FAIL, NO_SPACE, ailing, take
from kit.bucket import Bucket
from kit.health import health, is_healthy, is_reported
from kit.process import text_of
from kit.relays import Relays

TIERED = {"remote_storage_enable": "true", "local_retention_bytes": 1, "segment_bytes": 1 << 20}


def cluster_with(bucket, **keys):
    settings = dict(line.split("=", 1) for line in bucket.settings())
    return Cluster(log_retention_check_interval_ms=50, **settings, **keys)


def fill(c, nodes):
    """Three segments, of which these nodes keep only the last."""
    made = [random.randbytes(2000).hex() for _ in range(600)]
    for at in range(0, len(made), 50):
        c.write("t", made[at:at + 50])
    until(lambda: all(len(c[n].segments("t")) == 1 for n in nodes), "segments stay on a disk")
    return made


@scenario("a new replica, one that was away, an emptied one and one without rows show all records")
def _():
    bucket = Bucket()
    c = cluster_with(bucket)
    c.create("t", [(1, 2)], min_insync_replicas=1, **TIERED)
    made = fill(c, [1, 2])
    step("a new replica needs nothing of the store")
    with bucket.spoiled("away"):
        c.reassign("t", {0: [1, 2, 3]})
        until(lambda: len(c.partitions("t")[0].isr) == 3, "it does not get in sync")
    assert int(os.path.basename(c[3].segments("t")[0])[:20]) > 0
    step("one misses segments that leave the disks, and one loses its rows")
    c[2].stop()
    made += fill(c, [1, 3])
    c[3].kill()
    os.remove(c[3].data + "/t-0/rollway-cold-rows")
    c[2].start()
    c[3].start()
    same(made, values(c.equal_replicas("t")[0]))
    step("a disk is emptied")
    c[1].kill()
    c[1].wipe()
    c[1].start()
    c.lead("t", {0: 1})
    same(made, values(c.read("t")))
    is_healthy(c)
    c.rollway("log", "compare", "t")
    c.delete("t", now=True)
    until(lambda: not bucket.records(), "the objects of a deleted topic stay")


def hands_over_when_its_cache_fails(how):
    c = cluster_with(Bucket())
    c.create("t", [(1, 2, 3)], **TIERED)
    made = fill(c, [1, 2, 3])
    with ailing(c[1], "/^mkdir", how):
        until(lambda: c[1].fetch("t", 0, 0) and c.partitions("t")[0].leader != 1, "it stays")
        same(made, values(c.read("t")))


@scenario("a leader that has no space for its cache hands over")
def _():
    hands_over_when_its_cache_fails(NO_SPACE)


@scenario("a leader whose cache has I/O errors hands over", long=True)
def _():
    hands_over_when_its_cache_fails(FAIL)


@scenario("a new replica that is stopped while it begins behind the bucket shows all", long=True)
def _():
    def has_begun():
        return glob.glob(c[3].data + "/t-0/*.snapshot")

    c = cluster_with(Bucket())
    c.create("t", [(1, 2)], **TIERED)
    made = fill(c, [1, 2])
    with ailing(c[3], "/^rename|^unlink", take(3000), [f"{c[3].data}/t-0/{0:020}.log"]):
        c.reassign("t", {0: [1, 2, 3]})
        until(has_begun, "it does not begin")
        c[3].stop()
    assert int(os.path.basename(c[3].segments("t")[0])[:20]) > 0
    starts = text_of(c[3].data + "/log-start-offset-checkpoint")
    assert not re.search(r"^t 0 [1-9]", starts, re.M), "it takes the cold records for deleted"
    c[3].start()
    c.lead("t", {0: 3})
    same(made, values(c.read("t")))


@scenario("a replica with empty segments does not take back the end that its leader has heard")
def _():
    def begins_at(node):
        return int(os.path.basename(node.segments("t")[0])[:20])

    bucket = Bucket()
    c = cluster_with(bucket, start=False, network=Relays(), replica_lag_time_max_ms=1000,
                     broker_session_timeout_ms=3600000)
    c[1].keys["log.local.retention.ms"] = 1
    c.start()
    c.create("t", [(1, 3)], min_insync_replicas=1, remote_storage_enable="true")
    c.write("t", "ab")
    until(lambda: c[1].segments("t") == [f"{c[1].data}/t-0/{2:020}.log"], "records stay on disk")
    c.reassign("t", {0: [1, 2, 3]})
    until(lambda: len(c.partitions("t")[0].isr) == 3, "node 2 does not get in sync")
    step("a leader that has not seen the bucket would have it begin at its own segments")
    with bucket.spoiled("away"):
        c.lead("t", {0: 3})
        c.at_leader("t", 0, lambda node: node.delete_records("t", 0, 1))  # all have fetched then
        epoch, begin = c.settled("t")[0].epoch, begins_at(c[2])
        c.network.cut(c[2], [c[3]], ["INNER"])
        c.write("t", "c")
        until(lambda: 2 not in c[2].view().topics["t"][0].isr, "node 2 stays in sync")
        c.mend()
        if c.settled("t")[0].epoch == epoch:  # a new leader counts on nothing
            same(begin, begins_at(c[2]), "the first segment of node 2")
    same(["b", "c"], values(c.equal_replicas("t")[0]))


def misses_that_tiering_goes_off_and_on(loses_rows):
    bucket = Bucket()
    c = cluster_with(bucket, metadata_log_max_record_bytes_between_snapshots=1000)
    c.create("t", [(1, 2)], min_insync_replicas=1, **TIERED)
    c.write("t", ["first"])
    c[2].stop()  # it depends on no object, so it can delete them without a leader
    made = ["first", *fill(c, [1])]
    local_start = int(os.path.basename(c[1].segments("t")[0])[:20])
    c[1].stop()
    if loses_rows:  # as on a disk that had no space for them
        for path in glob.glob(c[1].data + "/t-0/rollway-cold-rows*"):
            os.remove(path)
    c[2].start()
    c.configure("t", remote_storage_enable="false", remote_log_delete_on_disable="true")
    until(lambda: not bucket.records(), "the objects stay")
    c.configure("t", remote_storage_enable="true")
    step("it learns of both changes only by a snapshot of the metadata")
    files, numbers = c.controller.data + "/__cluster_metadata-0/*.checkpoint", count(1 << 40)
    for _ in range(2):  # the first may have been under way
        last = max(glob.glob(files), default="")
        until(lambda last=last: c.configure("t", segment_ms=next(numbers))
              or max(glob.glob(files), default="") > last, "no snapshot is made")
    shutil.rmtree(c[1].data + "/__cluster_metadata-0", ignore_errors=True)
    c[1].start()
    c.settled("t")
    until(lambda: c.start_of("t") == local_start, "the log does not start at its first segment")
    same(made[local_start:], values(c.read("t")))


@scenario("a leader that was away while tiering was switched off and on misses no objects")
def _():
    misses_that_tiering_goes_off_and_on(loses_rows=False)


@scenario("the same leader misses no objects if it could not store its rows", long=True)
def _():
    misses_that_tiering_goes_off_and_on(loses_rows=True)


def with_a_replica_that_began_behind_the_bucket(bucket):
    """Node 1 leads and has all records on its disk. Node 2 has only the last segment."""
    c = cluster_with(bucket)
    c.create("t", [(1,)], min_insync_replicas=1, **{**TIERED, "local_retention_bytes": -2})
    made = fill(c, [])
    until(lambda: c[1].metric("rollway_cold_objects") > 0, "nothing is uploaded")
    c.reassign("t", {0: [1, 2]})
    until(lambda: len(c.partitions("t")[0].isr) == 2, "it does not get in sync")
    local_start = int(os.path.basename(c[2].segments("t")[0])[:20])
    assert local_start > 0
    return c, made, local_start


@scenario("a follower does not delete what its leader has uploaded again after tiering was off")
def _():
    bucket = Bucket()
    c, made, local_start = with_a_replica_that_began_behind_the_bucket(bucket)
    c.configure("t", remote_storage_enable="false", remote_log_delete_on_disable="true")
    until(lambda: not bucket.records(), "the objects stay")
    c.configure("t", remote_storage_enable="true")
    ends = r"/\d{20}-(\d{20})-[^.]+$"
    until(
        lambda: any(int(end) >= local_start for key in bucket.records()
                    for end in re.findall(ends, key)),
        "the records are not uploaded again",
    )
    c.lead("t", {0: 2})
    same(made, values(c.read("t")))
    is_healthy(c)


@scenario("when tiering is switched off, a follower copies what it had only in the bucket")
def _():
    c, made, _ = with_a_replica_that_began_behind_the_bucket(Bucket())
    c.configure("t", remote_storage_enable="false", remote_log_delete_on_disable="true")
    c[2].says("copying a log again")
    until(lambda: glob.glob(f"{c[2].data}/t-0/{0:020}.log"), "it gets no first segment")
    c.settled("t")
    c.lead("t", {0: 2})
    same(made, values(c.read("t")))
    is_healthy(c)


@scenario("while tiering is off, a new leader deletes nothing that another replica has")
def _():
    bucket = Bucket()
    c, made, _ = with_a_replica_that_began_behind_the_bucket(bucket)
    c.configure("t", min_insync_replicas=2)  # so that node 2 cannot leave to be copied again
    c.configure("t", remote_storage_enable="false", remote_log_delete_on_disable="true")
    until(lambda: not bucket.records(), "the objects stay")
    c[1].stop()
    until(lambda: "wait for a replica" in str(health(c)), "health does not say why readers wait")
    same(0, c.start_of("t"))
    c[1].start()
    until(lambda: c.partitions("t")[0].leader == 1, "node 2 does not hand over")
    same(made, values(c.read("t")))


@scenario("a leader that joined after tiering was switched off and on learns what was deleted")
def _():
    bucket = Bucket()
    c = cluster_with(bucket, remote_log_manager_task_interval_ms=100)
    c.create("t", [(1, 2)], min_insync_replicas=1, **TIERED)
    made = fill(c, [1, 2])
    local_start = int(os.path.basename(c[1].segments("t")[0])[:20])
    c[2].stop()
    c[1].stop()
    c.configure("t", remote_storage_enable="false", remote_log_delete_on_disable="true")
    c.configure("t", remote_storage_enable="true")
    for key in bucket.records():  # as a replica does that has heard of it before it stopped
        del bucket.objects[key]
    step("node 1 waits for node 2, which may have the records, and node 3 takes over")
    c[1].start()
    c[1].says("wait for a replica")
    c.reassign("t", {0: [3, 1, 2]})
    until(lambda: 3 in c.partitions("t")[0].isr, "node 3 does not get in sync")
    until(lambda: c.elect("t", [0]) == {0: "NONE"}, "node 3 is not elected")
    c[2].start()
    until(lambda: c.start_of("t") == local_start, "readers wait for deleted records")
    same(made[local_start:], values(c.read("t")))


@scenario("all replicas of a restored topic begin behind the objects of its source")
def _():
    bucket = Bucket()
    c = cluster_with(bucket, rollway_cold_lag_ms=200)
    c.create("t", **TIERED)
    made = fill(c, [1, 2, 3])
    end = f"-{len(made):020}-"
    until(lambda: any(end in key for key in list(bucket.objects)), "the last records stay behind")
    source = next(key for key in list(bucket.objects) if end in key).split("/")[1]
    c.create("again", rollway_cold_source=source, **TIERED)
    same(len(made), c.write("again", ["new"]))
    same([*made, "new"], values(c.equal_replicas("again")[0]))


@scenario("a partition that has lost its replica comes back without what was trimmed off an object")
def _():
    bucket = Bucket()
    c = cluster_with(bucket)
    c.create("t", [(3,)], min_insync_replicas=1, **TIERED)
    fill(c, [3])
    c[3].delete_records("t", 0, 7)
    until(lambda: any(key.endswith(".start") for key in list(bucket.objects)), "no start is noted")
    c[3].kill()
    c[3].wipe()
    c[3].start()
    until(lambda: c.elect("t", [0], unclean=True) and c.partitions("t")[0].leader == 3, "no leader")
    same(7, c.start_of("t"))


@scenario("a replica that stops before it has its producers back from the bucket still seeks them")
def _():
    bucket, once = Bucket(), batch([b"once"], pid=7, epoch=0, sequence=0)
    c = cluster_with(bucket)
    c.create("t", [(1, 2)], min_insync_replicas=1, **TIERED)

    def send_until(wanted):
        c.lead("t", {0: 1})
        return until(lambda: (got := c[1].produce("t", 0, once))[0] == wanted and got, wanted)[1]

    same(0, send_until("NONE"))
    fill(c, [1, 2])
    c[1].stop()
    for name in "*.snapshot", ".rollway-resume":
        for path in glob.glob(f"{c[1].data}/t-0/{name}"):
            os.truncate(path, 7)
    with bucket.spoiled("away"):
        c[1].start()
        send_until("REQUEST_TIMED_OUT")
        is_reported(c, c[1], "producers_wait")
        c[1].stop()
    c[1].start()
    same(0, send_until("NONE"), "the offset of the repetition")


main()
