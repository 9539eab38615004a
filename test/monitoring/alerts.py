#!/usr/bin/env python3
"""Does each alert fire in its fault, and only there? alerts.py ROLLWAY CHATTER

One broker for each fault, one that is well, and programs that log; a Prometheus scrapes them all,
with our rules and minutes made seconds. Disks are small file systems in memory, in a mount
namespace of their broker. Speaks TAP."""

import contextlib
import os
import pathlib
import re
import shutil
import socket
import struct
import threading
import time

from kit import (batch, end_processes, free_port, guards, here, main, parse, same, scenario,
                 skip_all, until)
from kit.broker import NO_SCRUBBER
from kit.kwire import crc32c
from stack import Load, Prometheus, add_stuck_consumer, chatter, new_broker, serve

parse("program", "chatter")
over = threading.Event()
faults = {}  # port that is scraped: (name, what must fire, what may as well)


def quick(rules):
    rules = re.sub(r"for: \S+", "for: 0s", rules).replace("4 * 3600", "300")
    rules = rules.replace("1e9", "1e7")
    rules = re.sub(r"(up == 0 .*\s+for:) 0s", r"\1 5s", rules)  # a scrape has only a second
    # As shipped, these last for longer than a single stall stays in their window.
    rules = re.sub(r"(?s)(alert: Rollway(Produce|Flush)Slow.*?for:) 0s", r"\1 15s", rules)
    for slow, fast in (("[5m]", "[10s]"), ("[10m]", "[20s]"), ("[1h]", "[1m]")):
        rules = rules.replace(slow, fast)
    return rules


def fault(port, name, *alerts, also=()):
    faults[port] = name, set(alerts), set(alerts) | set(also)


def small_disk(name, mib):
    """A broker whose data is on a file system of so many MiB."""
    os.mkdir(here(name))
    mount = 'mount -t tmpfs -o size=%dm none "$0" && exec "$@"' % mib
    wrap = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-c", mount, here(name)]
    return new_broker("log.segment.bytes=1048576", data=here(name), wrap=wrap)


def fill(broker, mib, size=256 << 10):
    data = batch((b"x" * size,))
    with broker.client() as c:
        for _ in range((mib << 20) // size):
            if c.produce("load", 0, data)[0] != "NONE":
                return


def slowed(how):
    """fdatasync of the topic's log meets `how` from the second start on."""
    broker = new_broker()
    broker.stop()
    # With -D the broker stays our child, so it is ended with the others.
    broker.wrap = ["strace", "-D", "-f", "-qq", "-o", "/dev/null", "-e", "trace=fdatasync"]
    broker.wrap += ["-P", "%s/load-0/%020d.log" % (broker.data, 0), "-e", "inject=fdatasync:" + how]
    broker.start()
    return broker


def consume_queue(broker):
    """Opens a share session on the topic "load". It lasts as long as the returned connection."""
    c, ids = broker.client(), {"group_id": "queue", "member_id": "m"}
    c.ask("ShareGroupHeartbeat", 1, subscribed_topic_names=["load"], **ids)
    topic = c.ask("Metadata", 12, topics=[{"name": "load"}])["topics"][0]["topic_id"]
    c.ask("ShareFetch", 2, topics=[{"topic_id": topic, "partitions": [{}]}], **ids)
    return c


def damage_a_batch():
    broker = new_broker("log.cleaner.backoff.ms=100", NO_SCRUBBER)
    stuck = "RollwayCompactionFails", "RollwayQueueStuck", "RollwayNodeTrouble"
    fault(broker.http, "a damaged batch", *stuck, also=["RollwayDamageFound"])
    same("NONE", broker.produce("load", 0, batch(key=b"k"))[0])
    with open(broker.segments("load")[0], "r+b") as f:
        f.seek(66)
        f.write(b"!")
    broker.configure("load", cleanup_policy="compact", max_compaction_lag_ms=1)
    broker.rollway("group", "config", "queue", "share.auto.offset.reset=earliest")
    failing = "rollway_storage_compaction_failing_partitions"
    until(lambda: broker.metric(failing), "the cleaner does not meet the damage")
    return broker


def expire_a_backlog():
    broker = new_broker("log.retention.check.interval.ms=100", "log.retention.ms=1")
    fault(broker.http, "a backlog older than its retention", "RollwayQueueRecordsExpire",
          "RollwayGroupMissesRecords")
    with broker.client() as c:
        c.ask("OffsetCommit", 8, group_id="g", topics=[{"name": "load", "partitions": [{}]}])
        c.ask("AlterShareGroupOffsets", 0, group_id="queue",
              topics=[{"topic_name": "load", "partitions": [{}]}])
    same("NONE", broker.produce("load", 0, batch())[0])
    until(lambda: broker.start_of("load") == 1, "the record stays")
    return broker


def hang_a_transaction():
    """The producer snapshot is made to say that one has been open since 1970."""
    broker = new_broker()
    fault(broker.http, "a hanging transaction", "RollwayTransactionHangs")
    same("NONE", broker.produce("load", 0, batch(pid=1, epoch=0, sequence=0))[0])
    broker.stop()
    (snapshot,) = pathlib.Path(broker.data, "load-0").glob("*.snapshot")
    entries = snapshot.read_bytes()[6:-20] + struct.pack(">qiq", 1, 0, 0)
    snapshot.write_bytes(struct.pack(">hI", 1, crc32c(entries)) + entries)
    broker.start()
    Load(broker, pause=1)


def throttle_the_index():
    broker = new_broker("rollway.search.default=on",
                        "rollway.search.index.bytes.per.second=64KiB",
                        "rollway.search.stripe.bytes=256KiB")
    fault(broker.http, "an index that is too slow", "RollwayIndexFallsBehind")
    fill(broker, 20)
    Load(broker, data=batch((b"x" * 100000,)), pause=0.2)  # or it would be catching up


def make_faults():
    """Returns what has to be done while Prometheus looks."""
    well = new_broker()
    fault(well.http, "a broker that is well")
    Load(well)

    behind = new_broker()
    fault(behind.http, "a consumer that is stuck", "RollwayGroupFallsBehind")
    Load(behind)

    down = new_broker()
    fault(down.http, "a broker that was killed", "RollwayBrokerDown")

    restarts = new_broker()
    fault(
        restarts.http,
        "a broker that starts again and again",
        "RollwayBrokerRestarts",
        also=["RollwayBrokerDown"],
    )

    full = small_disk("full", 32)
    fault(
        full.http,
        "a full disk",
        "RollwayWritesRefused",
        "RollwayRequestErrors",
        also=[
            "RollwayDiskFills",
            "RollwayDiskFullSoon",
            "RollwayProduceSlow",
            "RollwayNodeTrouble",
        ],
    )
    Load(full, data=batch((b"x" * 200000,)))

    filling = small_disk("filling", 64)
    fill(filling, 54)
    fault(filling.http, "a disk that is nearly full", "RollwayDiskFills")

    early = small_disk("early", 32)
    early.configure("load", rollway_pressure_retention_ms=0)
    fill(early, 27)
    fault(early.http, "a topic that gives way", "RollwayRecordsDeletedEarly",
          also=["RollwayDiskFills", "RollwayDiskFullSoon"])
    Load(early, data=batch((b"x" * 20000,)), pause=0.1)

    soon = small_disk("soon", 256)
    fill(soon, 140)
    fault(
        soon.http,
        "a disk that will be full soon",
        "RollwayDiskFullSoon",
        also=["RollwayDiskFills", "RollwayWritesRefused", "RollwayNodeTrouble"],
    )
    Load(soon, data=batch((b"x" * 100000,)), pause=0.1)

    offline = slowed("error=EIO")
    failed = "RollwayPartitionsOffline", "RollwayNodeTrouble", "RollwayRequestErrors"
    fault(offline.http, "a disk with errors", *failed)
    Load(offline)

    slow = slowed("delay_enter=1500000")
    fault(slow.http, "a slow disk", "RollwayProduceSlow", "RollwayFlushSlow")
    Load(slow)

    files = new_broker(files=300)
    fault(files.http, "no more descriptors", "RollwayDescriptorsShort", "RollwayConnectionsShort")
    kept = [socket.create_connection(("127.0.0.1", files.port), 5) for _ in range(230)]

    crowd = new_broker("max.connections.per.ip=3")
    fault(crowd.http, "connections refused", "RollwayConnectionsRefused")

    memory = new_broker("queued.max.request.bytes=2097152")
    fault(memory.http, "little request memory", "RollwayRequestMemoryShort")
    for _ in range(8):
        Load(memory, data=batch((b"x" * 700000,)), pause=0)

    damaged = damage_a_batch()
    expired = expire_a_backlog()
    hang_a_transaction()
    throttle_the_index()

    def program(name, settings, *alerts, rate=100, also=()):
        fault(serve(chatter(name, rate, settings)), name, *alerts, also=also)

    nobody = (
        "appender.b.type=broker; appender.b.topic=t; appender.b.brokers=127.0.0.1:%d; "
        % free_port()
    )
    program("a program that is well", "appender.f.type=file; appender.f.path=" + here("well.txt"))
    program("a program without its broker", nobody, "RollwayLoggerUnreachable")
    program(
        "a program whose spool is full",
        nobody + "appender.b.spool.bytes=4MiB",
        "RollwayLoggerUnreachable",
        "RollwayLoggerLoses",
        also=["RollwayLoggerDrops"],
        rate=20000,
    )
    program(
        "a program with a full disk",
        "appender.f.type=file; appender.f.path=/dev/full; appender.f.overflow=block;"
        " journal.bytes=1MiB; overflow=block 100ms",
        "RollwayLoggerUnreachable",
        "RollwayLoggerDrops",
        "RollwayLoggerHoldsUp",
        rate=20000,
    )

    def meanwhile():
        add_stuck_consumer(behind)  # only now: their sessions must last until a scrape
        kept.append(consume_queue(damaged))
        down.kill()
        for _ in range(4):
            restarts.kill()
            restarts.start()
            time.sleep(3)
        kept.append(consume_queue(expired))
        while not over.is_set():
            others = [socket.create_connection(("127.0.0.1", crowd.port), 5) for _ in range(4)]
            over.wait(0.5)
            for o in others:
                o.close()

    return meanwhile, kept


def check(prometheus):
    seen = {port: set() for port in faults}
    names = {name: port for port, (name, _, _) in faults.items()}

    def all_fired():
        for port, alerts in prometheus.firing().items():
            seen[port] |= alerts
        return all(alerts <= seen[port] for port, (_, alerts, _) in faults.items())

    with contextlib.suppress(AssertionError):  # each test tells what it has missed
        until(all_fired, "all alerts", 120, every=0.1)
    for name, port in names.items():

        @scenario(name)
        def _(port=port):
            _, must, may = faults[port]
            same(set(), must - seen[port], "did not fire")
            same(set(), seen[port] - may, "fired for nothing")


missing = [p for p in ("prometheus", "strace", "unshare", "prlimit") if not shutil.which(p)]
if missing:
    skip_all("missing: " + " ".join(missing))
work, connections = make_faults()
programs = [port for port in faults if "a program" in faults[port][0]]
server = Prometheus([port for port in faults if port not in programs], programs, quick)
worker = threading.Thread(target=work, daemon=True)
worker.start()
check(server)
over.set()
worker.join()
guards.clear()  # what the brokers do from now on is not the question
end_processes()
main(shared=True)
