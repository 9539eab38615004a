#!/usr/bin/python3
"""Clusters are lost, and restored as docs/operations/restore.md says."""

import json
import os
from concurrent.futures import ThreadPoolExecutor

from kit import SPREAD, Broker, Cluster, main, numbered, options, same, scenario, step, until
from kit import spawn, text_of, values, write_file
from kit.bucket import Bucket
from kit.logins import SCRAM_MODULE
from kit.security import authority

KEY = ("--passphrase-file", "backup.key")
LOCAL_START = -4  # for ListOffsets
TOPICS = ("orders", "single", "_schemas", "__of_a_later_feature")


def as_ann():
    login = f'{SCRAM_MODULE} username="ann" password="her own";'
    lines = ["security.protocol=SASL_SSL", "sasl.mechanism=SCRAM-SHA-512",
             "sasl.jaas.config=" + login, "ssl.truststore.type=PEM",
             "ssl.truststore.location=" + authority().crt]
    return "--command-config", write_file("ann.properties", "\n".join(lines) + "\n")


def what_clients_see(c):
    def told(*words):
        return json.loads(c.rollway(*words, "--json"))

    seen = {kind: told(kind, "list") for kind in ("user", "acl", "quota")}
    seen["for all brokers"] = c[1].describe(4, "")[1]
    seen["of the queue"] = c.rollway("group", "config", "workers")
    for group in "billing", "workers":
        seen[group] = [{**p, "lag_ms": 0} for p in told("group", "describe", group)["partitions"]]
    for topic in told("topic", "describe", "--all", *TOPICS):
        name = topic["topic"]
        seen[name] = (
            [(len(p["replicas"]), p["log_start_offset"], p["high_watermark"])
             for p in topic["partitions"]],
            c[1].configs(name),
            sorted(c.rollway("consume", name, "-o", "start", "-e", "-f", "json").splitlines()),
        )
    seen["ann reads"] = c.rollway("consume", "orders", "-p", 0, "-o", "start", "-e", *as_ann())
    c.rollway("consume", "single", "-e", *as_ann(), status=4)
    return seen


@scenario("a secured cluster of three is lost, and clients see all as it was")
def _():
    options.secured = True
    keys = {"listener.name.client.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512"}
    c = Cluster(voters=3, log_retention_hours=8760, **keys)
    c.create("orders", SPREAD, max_message_bytes=77777, rollway_search="off")
    c.create("single", [(2,)], min_insync_replicas=1)
    c.create("_schemas", [(3, 1)], cleanup_policy="compact")
    c.create("__of_a_later_feature")
    for partition in range(3):
        c.rollway("produce", "orders", "-p", partition, stdin="order\n" * 10)
    for topic in TOPICS[1:]:
        c.rollway("produce", topic, "-f", "%k:%v\n", stdin="key:value\n")
    for words in (
        "topic trim orders -p 1 -o 4 -y",
        "consume orders -g billing -o start -e",
        "group config workers share.auto.offset.reset=earliest",
        "group reset workers -t orders --to 5",
        "cluster config set log.segment.bytes=64MiB",
        "acl allow ann consumer -t orders -g billing",
        "quota set user=ann consumer_byte_rate=10MB",
    ):
        c.rollway(*words.split())
    c.rollway("user", "set", "ann", stdin="her own\n")
    c.write("orders", ["unread"])
    write_file("backup.key", "open sesame\n")
    c.rollway("cluster", "backup", *KEY, "--keep-daily", 14, "backup")
    before = what_clients_see(c)

    step("all disks are lost, and the nodes come up empty, without the retention in their files")
    c.kill()
    del c.keys["log.retention.hours"]
    for node in c.nodes:
        node.wipe()
    c.start()
    c.rollway("cluster", "backup", *KEY, "--keep-daily", 14, "backup", status=8)
    c.rollway("cluster", "restore", *KEY, "backup", "--yes")
    for what, seen in what_clients_see(c).items():
        same(before[what], seen, what)
    c.rollway("cluster", "backup", *KEY, "--keep-daily", 14, "backup")
    same(11, c.write("orders", ["new"]))


@scenario("a leader dies during a restore, and each record comes back once")
def _():
    c = Cluster()
    c.create("t")
    for _ in range(3):
        c.write("t", [os.urandom(300000).hex()])  # no two fit into one batch
    wanted = c.read("t")
    c.rollway("cluster", "backup", "backup")
    c.delete("t")
    c.create("t")
    c[3].pause()  # so the first batch is written, and not acknowledged
    words = [options.program, "cluster", "restore", "backup", "--yes", "-b", c[2].address]
    run = spawn(words, "restore.out")
    until(lambda: c[2].sizes().get(("t", 0)), lambda: text_of("restore.out"))
    c[1].kill()
    c[3].resume()
    same(0, run.wait(), text_of("restore.out"))
    same(wanted, c.read("t"))
    same(3, c.write("t", ["new"]))


@scenario("from its first moment on, a topic that is being restored has its producers retry")
def _():
    def knock(node):
        with node.client() as client:
            while not restore.done():  # an open topic refuses these bytes too, and stays empty
                answers.add(client.produce("t", 0, bytes(100))[0])

    c, answers = Cluster(), set()
    c.create("t")
    c.write("t", ["saved"])
    c.rollway("cluster", "backup", "backup")
    for is_made_again in [False, True] * 3:
        c.delete("t")
        if is_made_again:
            c.create("t")
        with ThreadPoolExecutor(4) as pool:
            restore = pool.submit(c.rollway, "cluster", "restore", "backup", "t", "--yes")
            list(pool.map(knock, c.brokers))
        restore.result()
    assert "MESSAGE_TOO_LARGE" not in answers, answers


def tiered_broker(bucket, *more):
    return Broker(*bucket.settings(), "rollway.cold.lag.ms=100", "offsets.topic.num.partitions=1",
                  "remote.log.manager.task.interval.ms=50", *more, http=True)


@scenario("the bucket adds what is newer than the backup, and the backup what the bucket lacks")
def _():
    bucket = Bucket()
    old = tiered_broker(bucket)
    old.create("plain")
    for topic in "t", "behind":
        old.create(topic, remote_storage_enable="true", retention_ms=-1)
    for topic in "plain", "t", "behind":
        old.write(topic, numbered(topic, 10))
    old.rollway("consume", "t", "-g", "readers", "-o", "start", "-e")
    until(lambda: old.metric("rollway_cold_lag_bytes") == 0, "records wait for the bucket")
    old.configure("behind", remote_log_copy_disable="true")
    old.write("behind", ["only in the backup"])
    old.rollway("cluster", "backup", "backup")
    old.write("t", ["only in the bucket"])
    old.create("later", remote_storage_enable="true")
    old.write("later", ["a later topic"])
    stored = lambda text: any(text in data for data in list(bucket.objects.values()))  # noqa: E731
    until(lambda: all(any(f"-{end:020}-" in key for key in list(bucket.objects)) for end in (1, 11))
          and stored(b"\6later"), "the last records or the state stay behind")
    wanted = {topic: old.read(topic) for topic in ("plain", "t", "behind", "later")}
    old.kill()
    new = tiered_broker(bucket)
    step("a producer is waiting for the topic of which the bucket has less")
    with ThreadPoolExecutor() as pool:
        restore = pool.submit(new.rollway, "cluster", "restore", "backup", "--yes")
        until(lambda: new.produce("behind", 0, ["new"])[0] == "NONE", "it is closed", every=0.002)
        restore.result()
    for topic, records in wanted.items():
        if topic != "behind":
            same(len(records), new.write(topic, ["new"]), topic)
        same([*values(records), "new"], values(new.read(topic)), topic)
    same({0: 10}, new.committed("readers", "t", [0]))
    assert "only in the bucket" in new.rollway("search", "bucket", "-t", "t")


@scenario("after a second loss, the restores name the records left out and the group that is ahead")
def _():
    def has_saved(text):
        until(lambda: any("/state/" in key and text in data
                          for key, data in list(bucket.objects.items())), "there is no state")

    def notes(broker, *words):
        done = broker.try_rollway(*words)
        same(0, done.returncode, done.stderr)
        return done.stderr

    bucket = Bucket()
    with tiered_broker(bucket) as first:
        first.create("output")
        first.create("input", remote_storage_enable="true")
        has_saved(b"input")
        first.rollway("cluster", "backup", "backup")
    with tiered_broker(bucket) as second:
        assert "a later cluster" not in notes(second, "cluster", "restore", "backup", "--yes")
        second.write("input", ["late"])
        second.rollway("consume", "input", "-g", "counter", "-o", "start", "-e")
        until(bucket.records, "nothing is uploaded")
        has_saved(b"counter")
    third = tiered_broker(bucket)
    assert "a later cluster" in notes(third, "cluster", "restore", "backup", "--yes")
    third.delete("input")
    said = notes(third, "cold", "restore")
    assert "counter gets committed offsets from the bucket, but topics such as output" in said, said


@scenario("a cluster is lost while a tiered topic is being restored")
def _():
    bucket = Bucket()
    with tiered_broker(bucket) as old:
        old.create("t", remote_storage_enable="true")
        old.write("t", ["saved"])
        until(lambda: any("/state/" in key for key in list(bucket.objects)), "there is no state")
        old.rollway("cluster", "backup", "backup")
        old.configure("t", max_message_bytes=0, rollway_restore_pending="54321")
        until(lambda: any(b"restore.pending" in data for data in list(bucket.objects.values())),
              "the state stays behind")
    for begins_with_bucket in True, False:
        new = tiered_broker(bucket)
        if begins_with_bucket:
            new.rollway("cold", "restore")
            same("NOT_ENOUGH_REPLICAS", new.produce("t", 0, ["early"])[0])
        new.rollway("cluster", "restore", "backup", "--yes")
        same(("54321", 1), (new.configs("t")["max.message.bytes"], new.write("t", ["new"])))


@scenario("a backup without the cold records needs their bucket, and says what another lacks")
def _():
    bucket = Bucket()
    old = tiered_broker(bucket, "log.retention.check.interval.ms=50")
    old.create("t", remote_storage_enable="true", segment_bytes=1024, local_retention_bytes=1)
    for i in range(4):
        old.write("t", [str(i) * 600])
    until(lambda: old.end("t", 0, LOCAL_START) == 3, "the segments stay")
    until(lambda: any("/state/" in key for key in list(bucket.objects)), "there is no state")
    old.rollway("cluster", "backup", "backup", "--no-cold")
    wanted = old.read("t")
    old.rollway("cluster", "restore", "backup", "t", "--suffix", ".copy", "--yes")
    same(wanted, old.read("t.copy"))
    other = tiered_broker(Bucket())
    assert "has no state" in other.rollway("cluster", "restore", "backup", "--yes", status=5)
    said = other.rollway("cluster", "restore", "backup", "t", "--suffix", ".x", "--yes", status=7)
    assert "from 0 to below 3 are neither" in said, said
    other.rollway("cluster", "restore", "backup", "--yes", "--no-cold")
    same((3, wanted[3:]), (other.start_of("t"), other.read("t")))


main()
