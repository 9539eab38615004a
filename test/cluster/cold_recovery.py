#!/usr/bin/python3
"""A recovery destroys nothing: copies, take-overs, wrong prefixes, missing objects, clean stops."""

import concurrent.futures
import json
import os
import re
import socket
import subprocess

from kit import (
    Broker, Cluster, adopt, here, main, options, rollway, same, scenario, stays, step, until,
    values,
)
from kit.bucket import Bucket
from kit.clients import Reader
from kit.kwire import crc32c
from kit.requests import OF_BROKER, SET

QUICKLY = ["remote.log.manager.task.interval.ms=20", "log.retention.check.interval.ms=20",
           "log.segment.delete.delay.ms=0", "offsets.topic.num.partitions=1"]
TAILS = "rollway.cold.lag.ms=50"
TIERED = {"remote_storage_enable": "true", "local_retention_bytes": 1, "segment_bytes": 1024}
LOCAL_START = -4
NOT_FOUND = 5
NOT_LEADER = 6


def broker_of(bucket, *more, **how):
    return Broker(*bucket.settings(), *QUICKLY, *more, http=True, **how)


def cluster_of(bucket, *more, **how):
    keys = dict(one.split("=", 1) for one in [*bucket.settings(), *QUICKLY, *more])
    return Cluster(**keys, **how)


def fill(servers, n, topic="t"):
    """Each record gets an object of its own, but for the last. Returns them."""
    made = [os.urandom(400).hex() for _ in range(n)]
    for value in made:
        at = servers.write(topic, [value])
        until(lambda: servers.end(topic, 0, LOCAL_START) == at, "a segment stays on the disk")
    return made


def begun(bucket, *more, n=4):
    b = broker_of(bucket, *more)
    b.create("t", **TIERED)
    made = fill(b, n)
    until(lambda: states(bucket), "a new topic waits for the cluster's state")
    return b, made


def states(bucket):
    return sorted(key for key in list(bucket.objects) if "/state/" in key)


def has_up_to(bucket, end):
    until(lambda: any(f"-{end:020}-" in key for key in bucket.records()), "records stay behind")


def backup_of(b, *words):
    b.rollway("cluster", "backup", *words, here("backup"))
    rollway("log", "restore", here("backup"), here("copy"))
    return here("copy")


def health_says(servers, pattern):
    def told():
        return servers.running()[0].try_rollway("cluster", "health").stdout
    until(lambda: re.search(pattern, told()), lambda: f"health says: {told()}")


def without_states(bucket):
    return {key for key in list(bucket.objects) if "/state/" not in key}


@scenario("a copy from a backup changes no object, and cannot take over from the living")
def _():
    bucket = Bucket()
    live, made = begun(bucket)
    copy = broker_of(bucket, data=backup_of(live, "--no-cold"))
    before = set(bucket.objects)
    same(made, values(copy.read("t")))
    for value in "xyz":
        copy.write("t", [value * 800])
    health_says(copy, "only reads the bucket.*cold_stalled")
    assert "running: its broker" in copy.rollway("cold", "restore", "--take-over", status=6)
    copy.delete_records("t", 0, 5)
    copy.delete("t")
    copy.says("does not own them")
    copy.stop()
    same(before, set(bucket.objects))
    same(made, values(live.read("t")))


@scenario("a cluster whose nodes were restored from their own backups is a copy, and goes on alike")
def _():
    bucket = Bucket()
    c = cluster_of(bucket, TAILS, voters=3)
    c.create("t", [(1, 2, 3)], **TIERED)
    made = fill(c, 3)
    until(lambda: states(bucket), "there is no state")
    for node in c.nodes:
        node.rollway("log", "backup", node.data, here(f"own{node.id}"))
    made += fill(c, 3)
    has_up_to(bucket, len(made))
    c.kill()
    for node in c.nodes:
        node.wipe()
        node.rollway("log", "restore", here(f"own{node.id}"), node.data)
    c.start()
    for value in "xy":
        same(len(made), c.write("t", [value * 800]), "the offset behind the bucket's records")
        made.append(value * 800)
    health_says(c, "only reads the bucket")
    c.rollway("cold", "restore", "--take-over")
    step("a later election does not make it one again")
    active = c.active_controller()
    active.stop()
    active.start()
    made += fill(c, 2)
    same(made, values(c.read("t")))


@scenario("a tiered topic that was made anew after the backup takes the place of the saved one")
def _():
    bucket = Bucket()
    old, earlier = begun(bucket, TAILS, n=2)
    old.rollway("cluster", "backup", here("backup"))
    old.delete("t")
    old.create("t", **TIERED)
    later = fill(old, 3)
    has_up_to(bucket, 3)
    old.stop()
    new, restore = broker_of(bucket), ["cluster", "restore", "-y", here("backup")]
    for _ in range(2):
        done = new.try_rollway(*restore)
        same(0, done.returncode, done.stderr)
        assert "so the newer topic" in done.stderr and "t is not" not in done.stderr, done.stderr
    new.rollway(*restore, "t", status=7)
    new.rollway(*restore, "t", "--suffix", ".old")
    same((earlier, later), (values(new.read("t.old")), values(new.read("t"))))
    step("a namesake in the cluster is filled only if the bucket is given up")
    new.delete("t")
    new.create("t")
    assert "--no-cold" in new.rollway(*restore, "t", status=6)
    new.rollway(*restore, "t", "--no-cold")
    same(earlier, values(new.read("t")))


@scenario("a copy takes up what came after its backup before it gives out an offset")
def _():
    bucket = Bucket()
    old, made = begun(bucket, TAILS)
    data = backup_of(old, "--no-cold")
    old.restart()  # so its later batches have a leader epoch that the copy has not reached
    made += fill(old, 3)
    old.configure("t", retention_ms=1 << 40)
    old.grow("t", 2)
    old.write("t", ["in a new partition"], 1)
    old.stop()
    with bucket.spoiled((403, {}, b"")):
        new = broker_of(bucket, TAILS, data=data)
        health_says(new, "cold_stalled")
        same("REQUEST_TIMED_OUT", new.produce("t", 0, ["too early"])[0])
    until(lambda: new.end("t") == len(made), "the newer records are not taken up")
    row, = json.loads(new.rollway("cold", "restore", "--take-over", "--json"))
    same(("kept", len(made) + 1, 0), (row["status"], row["records"], row["missing"]))
    same(str(1 << 40), new.configs("t")["retention.ms"])
    made += fill(new, 2)
    same(made, values(new.read("t")))
    step("that cluster is lost too")
    new.stop()
    third = broker_of(bucket)
    third.rollway("cold", "restore")
    same([made, ["in a new partition"]], [values(third.read("t", p)) for p in (0, 1)])


@scenario("a topic that was tiered after the backup is named, and no group skips its new records")
def _():
    bucket = Bucket()
    old = broker_of(bucket, TAILS)
    old.create("t")
    old.write("t", ["saved" * 160])
    data = backup_of(old)
    old.configure("t", **TIERED)
    made = ["saved" * 160] + fill(old, 2)
    old.rollway("consume", "t", "-g", "g", "-o", "start", "-e")
    old.stop()
    new = broker_of(bucket, TAILS, data=data)
    new.write("t", list("abc"))
    said = new.rollway("cold", "restore", "--take-over", status=7)
    read = new.rollway("consume", "t", "-g", "g", "-o", "start", "-e")
    same(made[:1] + list("abc"), read.split())
    new.rollway(*re.search("run: rollway (.*)", said)[1].split())
    until(lambda: new.end("t.bucket") == len(made), "the bucket's records are not taken up")
    same(made, values(new.read("t.bucket")))


def outrun_backup(bucket):
    """Of a cluster that wrote on after it. Under two/ lies the state of a stranger."""
    old, made = begun(bucket, TAILS)
    old.create("idle", **TIERED)
    data = backup_of(old)
    made += fill(old, 2)
    old.stop()
    bucket.objects[f"two/state/{'Q' * 22}/1"] = bucket.objects[states(bucket)[-1]]
    return data, made


@scenario("under a wrong prefix a copy gives out no offset, and does not take over")
def _():
    bucket = Bucket()
    data, made = outrun_backup(bucket)
    for prefix in "typo/", "two/":
        new = broker_of(bucket, "rollway.cold.prefix=" + prefix, data=data)
        health_says(new, f'writes wait: .*"{prefix}".*--take-over --force.*cold_missing')
        assert f'"{prefix}"' in new.rollway("cold", "restore", "--take-over", status=NOT_FOUND)
        for topic in "t", "idle":
            same("REQUEST_TIMED_OUT", new.produce(topic, 0, ["too early"])[0])
        same(made[:4], values(new.read("t")))
        new.stop()
    step("the prefix is corrected")
    new = broker_of(bucket, data=data)
    same([len(made), 0], [new.write(topic, ["new"]) for topic in ("t", "idle")])
    new.rollway("cold", "restore", "--take-over")
    same([*made, "new"], values(new.read("t")))


@scenario("a copy whose bucket is gone goes on from its backup when the operator says so")
def _():
    bucket = Bucket()
    data, made = outrun_backup(bucket)
    new = broker_of(bucket, "rollway.cold.prefix=two/", data=data)
    health_says(new, "writes wait")
    new.create("later", **TIERED)
    same(0, new.write("later", ["it was in no backup"]))
    new.rollway("cold", "restore", "--take-over", "--force")
    same(made[:4] + fill(new, 2), values(new.read("t")))
    health_says(new, "^healthy")


@scenario("a signal ends rollway produce while its partition waits")
def _():
    bucket = Bucket()
    data, _ = outrun_backup(bucket)
    new = broker_of(bucket, "rollway.cold.prefix=typo/", data=data)
    producer = adopt(subprocess.Popen(
        [options.program, "-b", f"127.0.0.1:{new.port}", "produce", "t"], text=True,
        stdin=subprocess.PIPE, stderr=subprocess.PIPE))
    producer.stdin.write(("x" * 999 + "\n") * 300)  # it has taken records when this returns
    producer.stdin.flush()
    producer.terminate()
    assert "records were not acknowledged" in producer.communicate(timeout=30)[1]


@scenario("cluster restore does not take a wrong prefix for a bucket with nothing newer")
def _():
    bucket = Bucket()
    _, made = outrun_backup(bucket)
    restore = "cluster", "restore", "--yes", here("backup")
    for prefix in "typo/", "two/":
        new = broker_of(bucket, "rollway.cold.prefix=" + prefix)
        said = new.rollway(*restore, "--take-over", status=NOT_FOUND)
        assert f'"{prefix}"' in said and "--no-cold" in said, said
        assert "t" not in new.topics()
    new.rollway(*restore, "--no-cold")
    same(made[:4], values(new.read("t")))


@scenario("a backup's records that the bucket no longer has do not make way for newer ones")
def _():
    bucket = Bucket()
    old, made = begun(bucket)
    data = backup_of(old)
    made += fill(old, 2)
    old.delete_records("t", 0, 2)
    until(lambda: f"/{2:020}-" in bucket.records()[0], "deleted objects stay")
    old.stop()
    new = broker_of(bucket, data=data)
    health_says(new, "only the restored log has those from 0 to below 2")
    same(made[:4], values(new.read("t")))
    new.delete_records("t", 0, 2)
    until(lambda: new.end("t") == len(made), "the newer records are not taken up")
    same(made[2:], values(new.read("t")))


@scenario("a former owner that comes back removes nothing, and the new one does")
def _():
    bucket = Bucket()
    old, made = begun(bucket)
    old.stop()
    new = broker_of(bucket)
    new.rollway("cold", "restore", "--take-over")
    until(lambda: sum(key.endswith(".owner") for key in list(bucket.objects)) == 2, "no claim")
    before = without_states(bucket)
    old.start()
    old.delete_records("t", 0, 3)
    health_says(old, "another cluster has taken these objects over")
    old.delete("t")
    old.says("does not own them")
    same(before, without_states(bucket))
    same(made, values(new.read("t")))
    step("nor may a third take over from the second")
    until(lambda: len({key.split("/")[2] for key in states(bucket)}) == 2, "it has no state")
    third = broker_of(bucket)
    first = min(json.loads(third.rollway("cold", "restore", "--list", "--json")),
                key=lambda life: life["first_ms"])["id"]
    old.kill()
    for key in states(bucket)[:]:
        if first in key and b"remote.storage" not in bucket.objects[key]:
            del bucket.objects[key]
    third.rollway("cold", "restore", "--take-over", "--from=" + first, status=6)
    new.delete("t")
    until(lambda: not without_states(bucket), "the objects of a deleted topic stay")


@scenario("a cluster whose address does not answer may live, unless the operator is sure")
def _():
    bucket = Bucket()
    with socket.create_server(("127.0.0.1", 0), backlog=0) as silent, \
            socket.create_connection(silent.getsockname()):  # that fills its queue
        old, _ = begun(bucket, n=0)
        old.kill()
        for key in states(bucket):
            bucket.objects[key] = moved(bucket.objects[key], old.port, silent.getsockname()[1])
        new = broker_of(bucket)
        assert "may still be running" in new.rollway("cold", "restore", "--take-over", status=6)
        assert "t" not in new.topics()
        new.rollway("cold", "restore", "--take-over", "--force")


def moved(state, port, other):
    body = state[:-4].replace(port.to_bytes(4, "big"), other.to_bytes(4, "big"))
    return body + crc32c(body).to_bytes(4, "big")


@scenario("a restore keeps the retention that was the old cluster's default")
def _():
    bucket = Bucket()
    old, _ = begun(bucket, "log.retention.bytes=1000000000")
    old.alter(OF_BROKER, "", ("log.retention.ms", SET, str(1 << 40)))
    until(lambda: old.configs("t")["retention.ms"] == str(1 << 40), "the default is not taken")
    old.stop()
    new = broker_of(bucket, "log.retention.bytes=1")
    assert "the old cluster's default" in new.try_rollway("cold", "restore").stderr
    has = new.configs("t")
    same((str(1 << 40), "1000000000"), (has["retention.ms"], has["retention.bytes"]))


@scenario("under a wrong prefix nothing is put, and nothing is given up")
def _():
    bucket = Bucket()
    b, made = begun(bucket)
    until(lambda: len(b.segments("t")) == 1, "segments stay on the disk")
    b.kill()
    os.remove(b.data + "/t-0/rollway-cold-rows")
    b.start("rollway.cold.prefix=two/")
    health_says(b, "from 0 to below 3 .*cold_missing")
    for value in "xyz":
        made.append(value * 800)
        b.write("t", made[-1:])
    stays(lambda: b.end("t", 0, LOCAL_START) == 3, "records leave the disk", 0.3)
    b.stop()
    same([], [key for key in bucket.records() if key.startswith("two/")])
    b.start()
    same(made, values(b.read("t")))


@scenario("objects go after tiering was switched off, although no file of rows tells of them")
def _():
    bucket = Bucket()
    b, _ = begun(bucket)
    with bucket.spoiled((403, {}, b"")):
        b.configure("t", remote_storage_enable="false", remote_log_delete_on_disable="true")
        b.kill()
    assert bucket.records()
    os.remove(b.data + "/t-0/rollway-cold-rows")  # as if the disk had had no room for it
    b.start()
    until(lambda: not bucket.records(), "the objects stay")


@scenario("missing objects are named and move no start, which only a noted deletion does")
def _():
    bucket = Bucket()
    b, made = begun(bucket, n=7)
    b.delete_records("t", 0, 1)
    until(lambda: len(bucket.records()) == 5, "a deleted object stays")
    b.stop()
    lost = {key: bucket.objects.pop(key) for key in bucket.records()[0:3:2]}
    for name in "t-0/rollway-cold-rows", "log-start-offset-checkpoint":
        os.remove(f"{b.data}/{name}")
    b.start()
    new = broker_of(bucket)
    gaps = "offsets from 1 to below 2 and from 3 to below 4 are missing"
    assert gaps in new.rollway("cold", "restore", status=7)
    health_says(b, gaps)
    same([1, 1], [one.start_of("t") for one in (b, new)])
    made += fill(b, 2)
    bucket.objects |= lost
    same([made[1:], made[1:7]], [values(one.read("t")) for one in (b, new)])


@scenario("followers go on dropping their segments behind a missing object")
def _():
    bucket = Bucket()
    c = cluster_of(bucket)
    c.create("t", [(1, 2)], **TIERED)
    fill(c, 4)
    until(lambda: len(c[2].segments("t")) == 1, "the follower keeps its segments")
    del bucket.objects[bucket.records()[1]]
    c[1].client().fetch_row("t", 0, 1)
    health_says(c, "from 1 to below 2 .*cold_missing")
    fill(c, 3)
    until(lambda: len(c[2].segments("t")) == 1, "the follower keeps its segments")


@scenario("a consumer in the rack of a follower that lacks rows is served by the leader")
def _():
    def preferred():
        return c[1].fetch_row("t", rack_id="r2")["preferred_read_replica"]

    bucket = Bucket()
    selector = "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector"
    c = cluster_of(bucket, selector, start=False)
    c[2].keys |= {"broker.rack": "r2", "log.local.retention.bytes": 1}
    c.start()
    c.create("t", [(1, 2)], remote_storage_enable="true", segment_bytes=1024)
    made = [os.urandom(400).hex() for _ in range(3)]
    for value in made:
        c.write("t", [value])
    until(lambda: len(c[2].segments("t")) == 1, "the follower keeps its segments")
    with bucket.spoiled((403, {}, b"")):
        for node in c[1], c[2]:
            node.stop()
            os.remove(node.data + "/t-0/rollway-cold-rows")
        c[1].start()
        c[2].start()
        c.settled("t")
        c.lead("t", {0: 1})
        same(NOT_LEADER, c[2].fetch_row("t", rack_id="r2")["error_code"], "the follower's response")
        until(lambda: preferred() == -1, "the leader redirects to the follower")
        reader = Reader(c, "t", client_rack="r2")
        until(lambda: len(reader.seen) == len(made), "the consumer waits")
        reader.finish()
    until(lambda: preferred() == 2, "the follower has its rows, and still gets no consumers")


@scenario("a search waits for rows that are being found again, also right after a restore")
def _():
    bucket = Bucket()
    b, made = begun(bucket)
    data = backup_of(b, "--no-cold")
    made += fill(b, 1)
    b.stop()
    os.remove(b.data + "/t-0/rollway-cold-rows")
    with bucket.spoiled(lambda kind: 1.0 if kind == "LIST" else None):
        for start in lambda: b.start() or b, lambda: broker_of(bucket, data=data):
            same(str(len(made)), start().rollway("search", "-t", "t", "-c", "*").strip())


@scenario("a partition whose replicas are all lost goes on behind its objects and tails")
def _():
    bucket = Bucket()
    c = cluster_of(bucket, TAILS)
    c.create("t", [(3,)], min_insync_replicas=1, **TIERED)
    made = fill(c, 4)
    has_up_to(bucket, len(made))
    c[3].kill()
    c[3].wipe()
    c[3].start()
    until(lambda: c.elect("t", [0], unclean=True) and c.partitions("t")[0].leader > 0, "no leader")
    made += fill(c, 3)
    c[3].stop()
    c[3].start()
    same(made, values(c.read("t")))


@scenario("a clean stop uploads what is pending, but does not wait for a store that hangs")
def _():
    bucket = Bucket()
    c = cluster_of(bucket, "rollway.cold.stop.timeout.ms=30000")
    c.create("t", [(1, 2, 3), (2, 3, 1)], remote_storage_enable="true")
    for partition in 0, 1:
        c.write("t", "abc", partition)
    until(lambda: states(bucket), "there is no state")
    with concurrent.futures.ThreadPoolExecutor() as together:
        list(together.map(lambda node: node.stop(), c.running()))
    new = broker_of(bucket, "rollway.cold.stop.timeout.ms=100")
    new.rollway("cold", "restore", "--take-over")
    same([list("abc")] * 2, [values(new.read("t", partition)) for partition in (0, 1)])
    new.write("t", "d")
    with bucket.spoiled("hang"):
        new.stop()
    assert "stops although the bucket lacks" in new.log()


@scenario("other people's files stop neither the state nor a restore")
def _():
    bucket = Bucket()
    bucket.objects["one/state/README.txt"] = b"ours"
    old, made = begun(bucket)
    bucket.objects[bucket.records()[0] + ".bak"] = b"a copy"
    old.stop()
    new = broker_of(bucket, "remote.log.manager.task.interval.ms=1h")
    new.rollway("cold", "restore")
    same(made, values(new.read("t")))


@scenario("copying the cluster's state writes nothing to the offsets topic")
def _():
    bucket = Bucket()
    c = cluster_of(bucket, TAILS)
    c.create("t", **TIERED)
    c.write("t", ["read"])
    c[1].rollway("consume", "t", "--group", "g", "-e")
    for node in c.brokers:
        c.settled("__consumer_offsets")
        c.lead("__consumer_offsets", {0: node.id})
        end = c.end("__consumer_offsets")
        stays(lambda: c.end("__consumer_offsets") == end, f"it grows while {node} leads", 1)


@scenario("a long history is appended to, and is found again with a few GETs")
def _():
    bucket = Bucket()
    b, made = begun(bucket, n=60)
    b.kill()
    rows = b.data + "/t-0/rollway-cold-rows"
    assert os.path.getsize(rows) < 156 * 59 and os.path.exists(rows + ".more")
    with bucket.spoiled((403, {}, b"")):
        b.start()
        until(lambda: b.metric("rollway_cold_objects") == 59, "the appended rows are not read")
    b.restart()
    new, mark = broker_of(bucket), len(bucket.requests)
    new.rollway("cold", "restore")
    assert len(bucket.since(mark, "GET")) <= 4, bucket.since(mark, "GET")
    same(made, values(new.read("t")))


@scenario("an upload that hangs gives its memory up for another partition's")
def _():
    bucket = Bucket()
    b = broker_of(bucket, "rollway.memory.bytes=64MiB")
    for topic in "hangs", "t":
        last = b.create(topic, **TIERED | {"segment_bytes": 8 << 20})
    # Or the next state is the PUT that hangs.
    until(lambda: any(last in bucket.objects.get(key, b"") for key in states(bucket)), "no state")
    first = iter(["hang"])
    with bucket.spoiled(lambda kind: next(first, None) if kind == "PUT" else None):
        for topic in "hangs", "t":
            for _ in range(20):
                b.write(topic, [os.urandom(250000).hex()])
            until(lambda: bucket.held, "nothing is put")
        b.says("given up so that others can go on")
        until(lambda: b.end("t", 0, LOCAL_START) > 0, "the other partition waits")


main()
