"""rollway log ship: a log arrives in a topic exactly once, or the command says why it cannot."""

import json
import os
import random
import re
import shutil
import signal
import struct
import subprocess
import threading
import time
from pathlib import Path

from kit import PATIENCE, SPREAD, Broker, Cluster, free_port, here, main, numbered, options
from kit import rollway, same, scenario, spawn, text_of, until, values, write_file
from kit.certificates import Certificate
from kit.needs import need
from kit.permits import PLAIN_MODULE
from kit.relay import Relay
from kit.secured import Secured
from rollway import Log, Record

PRODUCE, READER, FIRST = 0, "ship-t", "0" * 20 + ".log"
EXPIRY = ("producer.id.expiration.ms=1", "log.retention.check.interval.ms=10")


def filled(count, **settings):
    log = Log(here("log"), **settings)
    for value in numbered("v", count):
        log.append(value)
    return log


def ship(broker, *words, status=0, topic="t", directory="log"):
    """Returns what it says."""
    done = broker.try_rollway("log", "ship", here(directory), topic, *words)
    same(status, done.returncode, done.stderr)
    return done.stderr


def follow(broker, *words, wrap=()):
    command = [*wrap, options.program, "log", "ship", here("log"), "t", "--follow", *words]
    return spawn(command, here("said"), broker.aim())


def reaches(log, offset):
    until(lambda: log.committed(READER) == offset,
          lambda: f"committed: {log.committed(READER)}, not {offset}: {text_of(here('said'))}")


def ends(shipper, status, words=""):
    same(status, shipper.wait(PATIENCE), text_of(here("said")))
    assert words in text_of(here("said")), text_of(here("said"))


def consumed(broker):
    return list(map(json.loads, broker.rollway("consume", "t", "-e", "--json").splitlines()))


class Trap(Relay):
    """Stands before a broker, and can break the connection at a Produce request."""

    def __init__(self, broker, advertised="PLAINTEXT://127.0.0.1:%d"):
        super().__init__(broker.port, self.see_request, free_port())
        self.broker, self.advertised = broker, "advertised.listeners=" + advertised % self.port
        self.local, self.action, self.is_stored = threading.local(), None, False
        self.restart_broker()

    def restart_broker(self, *settings):
        self.broker.restart(signal.SIGTERM, self.advertised, *settings)

    def spring(self):
        action, self.action = self.action, None
        if action:
            action()
            raise ConnectionError

    def see_request(self, frame):
        self.local.is_produce = struct.unpack_from(">h", frame, 4)[0] == PRODUCE
        if self.local.is_produce and not self.is_stored:
            self.spring()
        return frame

    def change_response(self, frame):
        if not frame:
            raise ConnectionError
        if self.local.is_produce and self.is_stored:
            self.spring()
        return frame

    def handle_error(self, *_):
        """The broker is restarting."""

    def leave_in_doubt(self, is_stored, *words):
        """Kills a shipper at its first batch, before or after the broker has stored that."""
        started = []

        def kill():
            until(lambda: started, "the shipper has not started")[0].kill()

        self.is_stored, self.action = is_stored, kill
        started.append(follow(self.broker, *words))
        ends(started[0], -signal.SIGKILL)

    def expire_producers(self):
        def is_forgotten():
            got = self.broker.ask("DescribeProducers", 0,
                                  topics=[{"name": "t", "partition_indexes": [0]}])
            return not got["topics"][0]["partitions"][0]["active_producers"]

        self.restart_broker(*EXPIRY)
        until(is_forgotten, "the producer id does not expire")


def delete_records(broker):
    rows = [{"name": "t", "partitions": [{"partition_index": 0, "offset": -1}]}]
    broker.ask("DeleteRecords", 1, topics=rows, timeout_ms=15000)
    same(broker.end("t"), broker.start_of("t"))


# ---- what arrives ----


@scenario("keys, headers and timestamps are kept", "none")
@scenario("keys, headers and timestamps are kept in compressed batches", "zstd")
def fields(codec):
    broker, now = Broker(), time.time_ns() // 1000000
    with Log(here("log"), compression="lz4") as log:
        headers = [("h", "1"), ("h", None)]
        log.extend([Record("a", "k", headers, now - 5), Record(None, "", (), now)])
        log.append("", timestamp_ms=now - 9)
        result = json.loads(broker.rollway("log", "ship", here("log"), "t", "-z", codec, "--json"))
        same((3, 3, READER), (result["shipped"], result["committed_offset"], result["reader"]))
        assert "shipped to t: 0" in ship(broker)
    fields = ("key", "value", "timestamp", "headers")
    exported = rollway("log", "export", "--json", here("log")).splitlines()
    same([[json.loads(line)[f] for f in fields] for line in exported],
         [[r[f] for f in fields] for r in consumed(broker)])


@scenario("keys go where rollway produce puts them, also after partitions were added")
def partitions():
    broker, log = Broker(), Log(here("log"))
    broker.create("t", 3)
    for count in 3, 70:
        broker.create(f"model{count}", count)
        if count > 3:
            same("NONE", broker.grow("t", count))
        keys = numbered(f"k{count}", 300)
        log.extend([r for key in keys for r in (Record(key, key), Record(key))])
        ship(broker)
        lines = "".join(json.dumps({"key": key, "value": key}) + "\n" for key in keys)
        broker.rollway("produce", "-f", "json", f"model{count}", stdin=lines)
        stored = [[r for r in broker.read("t", i) if r.value in keys] for i in range(count)]
        same([values(broker.read(f"model{count}", i)) for i in range(count)],
             [[r.value for r in one if r.key] for one in stored])
        same([keys], [found for one in stored if (found := [r.value for r in one if not r.key])])


@scenario("it connects with TLS")
def tls():
    root, port = Certificate(here(), "root"), free_port()
    own = root.issue("node", extensions="subjectAltName=IP:127.0.0.1")
    secure = f"127.0.0.1:{free_port()}"
    broker = Broker(f"listeners=PLAINTEXT://127.0.0.1:{port},SSL://{secure}",
                    "ssl.keystore.location=" + own.pem, port=port)
    filled(2).close()
    settings = f"security.protocol=SSL\nssl.truststore.location={root.crt}\n"
    ship(broker, "-b", secure, "--command-config", write_file(here("client"), settings))
    same(numbered("v", 2), values(broker.read("t")))


@scenario("a record that the topic would soon delete is refused, or renewed on request")
def old_records():
    broker, log = Broker(), Log(here("log"))
    log.append("new")
    log.append("old", timestamp_ms=2000)
    assert "retention of t could delete it" in ship(broker, "--quiet", status=1)
    same((["new"], 1), (values(broker.read("t")), log.committed(READER)))
    ship(broker, "--renew-timestamps")
    broker.rollway("topic", "alter", "t", "--set", "retention.ms=-1")
    log.append("old", timestamp_ms=1000)
    ship(broker)
    _, renewed, kept = consumed(broker)
    same(1000, kept["timestamp"])
    assert renewed["timestamp"] > 10**12 and "2000" in str(renewed["headers"]), renewed


@scenario("records that the writer has not synced are synced before they are sent", "os")
@scenario("records that the writer will sync late are synced before they are sent", "interval")
def unsynced(durability):
    need("strace")
    broker, log = Broker(), filled(3, durability=durability, flush_interval_ms=3600000)
    trace = ["strace", "-o", here("trace"), "-y", "-s", "300", "-e", "fdatasync,sendto,sendmsg"]
    subprocess.run([*trace, options.program, "log", "ship", here("log"), "t", "-b", broker.address],
                   check=True, capture_output=True)
    assert re.search(rf"fdatasync\(\d+<\S*{FIRST}>.*v-0", text_of(here("trace")), re.S)
    same((numbered("v", 3), 3), (values(broker.read("t")), log.committed(READER)))


# ---- kills and outages ----


@scenario("kills of both sides lose and duplicate nothing", 1, 1, 12)
@scenario("kills of both sides keep the order of each key in five partitions", 2, 5, 12)
@scenario("many kills of both sides lose and duplicate nothing", 3, 5, 60, long=True)
def kills(seed, partitions, rounds):
    def count():
        return sum(broker.end("t", i) for i in range(partitions))

    chance, broker, log = random.Random(seed), Broker(), Log(here("log"), segment_bytes=1 << 16)
    broker.create("t", partitions, max_message_bytes=2000)
    log.commit(READER, 0)
    shipper = follow(broker)
    for _ in range(rounds):
        for _ in range(20):
            first = log.end_offset
            log.extend(Record(str(i), str(i % 7)) for i in range(first, first + 60))
        # Counted in progress, so that the kill meets a round on a machine of any speed.
        goal = log.end_offset - chance.randrange(1200)
        until(lambda: count() >= goal, "it has stalled", every=0)
        victims = chance.choice([("shipper",), ("shipper",), ("broker",), ("broker", "shipper")])
        if "broker" in victims:
            broker.kill()
        if "shipper" in victims:
            shipper.kill()
            ends(shipper, -signal.SIGKILL)
        committed = log.committed(READER)
        log.trim(committed)
        if "broker" in victims:
            broker.start()
        assert count() >= committed, "a commit is ahead of the broker"
        if "shipper" in victims:
            shipper = follow(broker)
    reaches(log, log.end_offset)
    stored = [r for i in range(partitions) for r in broker.read("t", i)]
    for key in range(7):
        same([str(i) for i in range(key, log.end_offset, 7)],
             [r.value for r in stored if r.key == str(key)])


@scenario("kills of a cluster's leaders lose and duplicate nothing", long=True)
def leaders_are_killed():
    chance, cluster, log = random.Random(5), Cluster(), Log(here("log"))
    cluster.create("t", SPREAD)
    command = [options.program, "log", "ship", here("log"), "t", "-f", "-b", cluster.bootstrap]
    spawn(command, here("said"))
    for _ in range(4):
        victim = chance.choice(cluster.running())
        for i in range(200):
            log.append(str(log.end_offset), str(i))
            if i == 150:
                victim.kill()
        reaches(log, log.end_offset)
        victim.start()
        cluster.settled("t")
    stored = [int(r.value) for i in range(len(SPREAD)) for r in cluster.read("t", i)]
    same(list(range(log.end_offset)), sorted(stored))


@scenario("a stored batch in doubt is found after its producer id has expired", True)
@scenario("a lost batch in doubt is sent again after its producer id has expired", False)
def expired(is_stored):
    broker, log = Broker(), filled(3)
    with Trap(broker) as trap:
        trap.leave_in_doubt(is_stored)
        same(0, log.committed(READER))
        broker.write("t", ["other"])
        trap.expire_producers()
        log.append("v-3")
        ship(broker)
    same(numbered("v", 4), [v for v in values(broker.read("t")) if v != "other"])


@scenario("a running shipper finds its batch after an outage that outlasts its producer id")
def long_outage():
    broker, log = Broker(), filled(3)
    with Trap(broker) as trap:
        trap.is_stored, trap.action = True, trap.expire_producers
        follow(broker)
        reaches(log, 3)
        log.append("v-3")
        reaches(log, 4)
    same(numbered("v", 4), values(broker.read("t")))


@scenario("a batch that has grown too old during an outage is not sent again")
def aged_in_doubt():
    broker = Broker()
    broker.rollway("topic", "create", "t", "-c", "retention.ms=20000")
    with Trap(broker) as trap, Log(here("log")) as log:
        trap.action = lambda: time.sleep(6)
        log.append("v", timestamp_ms=time.time_ns() // 1000000 - 5000)
        ends(follow(broker), 1, "retention of t could delete it")
        same((0, 0), (broker.end("t"), log.committed(READER)))


@scenario("a deleted batch in doubt is settled by the broker's memory of the producer", False)
@scenario("a deleted batch in doubt of an expired producer is an error", True)
def deleted_in_doubt(expires):
    broker, log = Broker(), filled(3)
    with Trap(broker) as trap:
        trap.leave_in_doubt(True)
        delete_records(broker)
        if expires:
            trap.expire_producers()
            for _ in range(2):
                said = ship(broker, status=8)
                assert "offsets 0 to 2" in said and "--reset-to 3" in said, said
            same(0, log.committed(READER))
            ship(broker, "--reset-to", "3")
        ship(broker)
    same((3, 3), (broker.end("t"), log.committed(READER)))


@scenario("a client that may only write relies on a recent producer id", 0)
@scenario("a client that may only write stops if its producer id may have expired", 2 * 86400000)
def write_only(age_ms):
    broker, log = Secured(users=["ann"], anonymous_admin=True), Log(here("log"))
    broker.rollway("topic", "create", "t", "-p", "1")
    log.append("v", timestamp_ms=time.time_ns() // 1000000 - age_ms)
    settings = ("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
                f'sasl.jaas.config={PLAIN_MODULE} username="ann" password="ann-secret";\n')
    as_ann = ("--command-config", write_file(here("ann"), settings))
    with Trap(broker, f"USERS://127.0.0.1:%d,OPEN://127.0.0.1:{broker.open_port}") as trap:
        as_ann = (*as_ann, "-b", f"127.0.0.1:{trap.port}")
        ship(broker, *as_ann, "--follow", status=4)
        broker.allow("allow ann write topic t")
        trap.leave_in_doubt(True, *as_ann)
        if age_ms:
            assert "permission to read" in ship(broker, *as_ann, status=8)
            broker.allow("allow ann read topic t")
        ship(broker, *as_ann)
    same((["v"], 1), ([r["value"] for r in consumed(broker)], log.committed(READER)))


@scenario("the reader is registered while the broker is down, and SIGTERM is a normal end")
def broker_is_down():
    broker, log = Broker(start=False), filled(3)
    log.trim(1)
    ship(broker, status=3)
    same(1, log.committed(READER))
    shipper = follow(broker)
    until(lambda: "retrying" in text_of(here("said")), "the outage is not reported")
    shipper.terminate()
    ends(shipper, 0)
    shipper = follow(broker)
    broker.start()
    reaches(log, 3)
    assert "another process is shipping" in ship(broker, status=6)
    shipper.terminate()
    ends(shipper, 0, "shipped to t: 2")


# ---- what happens to the log ----


@scenario("a follower ships the records that replace truncated ones")
def truncated():
    broker, log = Broker(), filled(5)
    shipper = follow(broker)
    reaches(log, 5)
    log.truncate(2)
    log.extend(numbered("new", 6))
    reaches(log, 8)
    same(numbered("v", 5) + numbered("new", 6), values(broker.read("t")))
    shipper.terminate()
    ends(shipper, 0, "was truncated")


@scenario("a follower misses nothing beside a writer that truncates, trims and rolls")
def busy_writer():
    chance, broker, log = random.Random(4), Broker(), Log(here("log"), segment_bytes=1024)
    broker.create("t", 3)
    log.commit(READER, 0)
    shipper, kept = follow(broker), []
    for i in range(600):
        kept.append(str(i))
        log.append(kept[-1], str(i % 5))
        if chance.random() < 0.05:
            del kept[chance.randint(log.start_offset, len(kept)):]
            log.truncate(len(kept))
        if chance.random() < 0.05:
            log.trim(log.committed(READER))
    reaches(log, len(kept))
    shipper.terminate()
    ends(shipper, 0)
    stored = [r.value for i in range(3) for r in broker.read("t", i)]
    same((len(stored), set()), (len(set(stored)), set(kept) - set(stored)))


@scenario("a truncation inside of a stored batch in doubt", True)
@scenario("a truncation inside of a lost batch in doubt", False)
def truncated_in_doubt(is_stored):
    broker, log = Broker(), filled(5)
    with Trap(broker) as trap:
        trap.leave_in_doubt(is_stored)
        log.truncate(2)
        log.extend(numbered("new", 6))
        ship(broker)
    same(numbered("v", 5 if is_stored else 2) + numbered("new", 6), values(broker.read("t")))


@scenario("a compaction of a stored batch in doubt", True, ["a0", "b0", "a1", "a2"])
@scenario("a compaction of a lost batch in doubt", False, ["b0", "a2"])
def compacted_in_doubt(is_stored, expected):
    broker, log = Broker(), Log(here("log"))
    for value in "a0", "b0", "a1":
        log.append(value, value[0])
    with Trap(broker) as trap:
        trap.leave_in_doubt(is_stored)
        log.append("a2", "a")
        log.compact()
        ship(broker)
    same((expected, 4), (values(broker.read("t")), log.committed(READER)))


@scenario("records that were trimmed before they were shipped are an omission")
def trimmed():
    broker, log = Broker(), filled(2)
    ship(broker)
    log.extend(numbered("v", 4, 2))
    log.trim(4)
    assert "offsets 2 to 3 were deleted" in ship(broker, status=7)
    ship(broker)
    same(["v-0", "v-1", "v-4", "v-5"], values(broker.read("t")))


@scenario("a corrupt batch stops the shipper, unless it is to be skipped")
def corrupt():
    broker, segment = Broker(), Path(here("log"), FIRST)
    filled(5).close()
    segment.write_bytes(segment.read_bytes().replace(b"v-2", b"w-2"))
    assert "offsets 2 to 2 are corrupt" in ship(broker, status=8)
    same(2, Log(here("log"), read_only=True).committed(READER))
    assert "skipped" in ship(broker, "--on-error", "skip")
    same(["v-0", "v-1", "v-3", "v-4"], values(broker.read("t")))


@scenario("a restored log is not shipped again without a decision")
def restored():
    broker, log = Broker(), filled(2)
    ship(broker)
    log.append("v-2")
    for _ in range(2):
        rollway("log", "backup", here("log"), here("backup"))
    shipper = follow(broker)
    reaches(log, 3)
    log.close()
    os.rename(here("log"), here("former"))
    ends(shipper, 1, "deleted or replaced")
    rollway("log", "restore", here("backup"), here("log"))
    Log(here("log")).append("new")
    assert "restored from a backup" in ship(broker, status=8)
    ship(broker, "--reset-to", "3")
    ship(broker)
    same(["v-0", "v-1", "v-2", "new"], values(broker.read("t")))


@scenario("a copy of a log is shipped only after a reset, and shares no sequence numbers")
def copied():
    broker = Broker()
    filled(2).close()
    ship(broker)
    shutil.copytree(here("log"), here("copy"))
    for name in "log", "copy":
        Log(here(name)).append(name)
    ship(broker)
    assert "is a copy" in ship(broker, directory="copy", status=8)
    ship(broker, "--reset-to", "committed", directory="copy")
    ship(broker, directory="copy")
    same(["v-0", "v-1", "log", "copy"], values(broker.read("t")))


@scenario("the committed offset is an ordinary reader's, which can be moved and forgotten")
def moved():
    broker, log = Broker(), filled(3)
    log.commit(READER, 1)
    ship(broker)
    log.commit(READER, 2)
    ship(broker)
    log.forget(READER)
    ship(broker)
    same(["v-1", "v-2", "v-2", *numbered("v", 3)], values(broker.read("t")))
    ship(broker, "--reset-to", "4", status=1)
    ship(broker, "--reset-to", "soon", status=2)
    ship(broker, "--forget")
    ship(broker, "--forget", status=5)
    same([], list(Path(here("log")).glob("reader-*")))


@scenario("corrupt files of the reader are repaired or reported")
def corrupt_reader():
    broker = Broker()
    filled(3).close()
    ship(broker)
    Path(here("log"), "reader-ship-t.offset").write_bytes(b"?" * 5000)
    ship(broker)
    Path(here("log"), "reader-ship-t.ship").write_bytes(b"?" * 5000)
    assert "--reset-to committed" in ship(broker, status=8)
    ship(broker, "--reset-to", "committed")
    ship(broker)
    same(numbered("v", 3), values(broker.read("t")))


# ---- what happens to the topic ----


@scenario("each topic and each cluster needs a reader of its own")
def destinations():
    broker, other, long_name = Broker(), Broker(), "u" * 200
    filled(2).close()
    ship(broker)
    ship(broker, topic=long_name)
    assert "--reader" in ship(broker, "--reader", READER, topic="u", status=6)
    assert "--reader" in ship(other, status=6)
    ship(other, "--reader", "other")
    for at, topic in (broker, "t"), (broker, long_name), (other, "t"):
        same(numbered("v", 2), values(at.read(topic)))


@scenario("a missing, deleted or recreated topic")
def topics():
    broker, log = Broker("auto.create.topics.enable=false"), filled(2)
    ship(broker, status=5)
    shipper = follow(broker)
    broker.create("t")
    reaches(log, 2)
    broker.delete("t")
    log.append("v-2")
    until(lambda: text_of(here("said")).endswith("retrying\n"), "the deletion is not reported")
    broker.create("t")
    ends(shipper, 6, "deleted and recreated")
    ship(broker, "--reset-to", "start")
    ship(broker)
    same(numbered("v", 3), values(broker.read("t")))


@scenario("a record that is too large stops the shipper, unless it is skipped", "x" * 5000, "k")
@scenario("a record without a key for a compacted topic stops the shipper", "x", None)
def rejected(value, key):
    broker, log = Broker(), Log(here("log"))
    broker.create("t", 3, max_message_bytes=1000, cleanup_policy="compact")
    good = [Record(v, v) for v in numbered("v", 200)]
    log.extend([*good[:77], Record(value, key), *good[77:]])
    for _ in range(2):
        assert "rejects the record at offset 77" in ship(broker, status=1)
        assert log.committed(READER) <= 77
    assert "skipped" in ship(broker, "--on-error", "skip")
    same(sorted(values(good)), sorted(r.value for i in range(3) for r in broker.read("t", i)))


main()
