"""The part `state`: data folders with groups, transactions, a queue, a compacted topic, search
indexes, a journal, a snapshot and dynamic settings.

make.py lets a broker live twice (a kill in between), notes what clients see, and packs the folder.
check.py starts the newer broker over a copy, wants clients to see the same, and takes up the work
where it was left. Its calendar is set (clock.c) to five minutes after the folder was written, and
at a second start to an hour after it, so the outcome does not depend on the day of the check.
"""

import functools
import glob
import hashlib
import json
import os
import shutil
import signal
import struct
import tempfile
import time

import common as c
import parts
import wire

# Folder: command of the broker, its node id, and the file of facts. The backup is one of the clean
# folder; power-cut is the killed one without
# the batches that only its journal had on disk.
FOLDERS = {
    "clean": ("dev", 1, "clean"),
    "backup": ("dev", 1, "clean"),
    "killed": ("server", 7, "killed"),
    "power-cut": ("server", 7, "killed"),
}
SETTINGS = {
    "group.initial.rebalance.delay.ms": 0,
    "rollway.http.search": "local",
    "rollway.http.ingest": "local",
}
LAST_GROUPS = ["last-%d" % i for i in range(6)]
GROUPS = [
    "billing",
    "reports",
    "by-hand",
    "shipping",
    "audit",
    "exactly-once",
    "deleted",
    *LAST_GROUPS,
]
MEMBER = "shipping-member-00000A"
SEARCHES = (
    "-c '*'",
    "-c timeout",
    "-c '\"connection refused\"'",
    "-c 'level:>=warn'",
    "-c 'status:>=500'",
    "'id:r0001234'",
    "-r -n 3 'host:web2 took:>990'",
    "--csv 'level:error | top 5 host' | sort",
    "--csv '| count by _time:1h, level' | sort",
    "-c '_time:[2024-01-02T01:00, 2024-01-02T02:00)'",
    "-c '{env=\"prod\"} über'",
)
DELAY = 240  # seconds, of the record of the queue whose time comes
TIMEOUT = 900000  # of open transactions
UNSTABLE = 88  # UNSTABLE_OFFSET_COMMIT

FIRST_LIFE = """
    rollway cluster config set -q log.retention.ms=-1 producer.id.expiration.ms=2d \\
        message.max.bytes=2MiB log.roll.ms=5d
    rollway cluster config set -q --broker $NODE log.cleaner.backoff.ms=50 \\
        max.connections.per.ip=500
    rollway topic create -q orders -p 3 -c segment.bytes=4096 -c max.message.bytes=3000
    for p in 0 1 2; do seq -f "order %g of partition $p" 10 | rollway produce -q orders -p $p; done
    rollway topic create -q reborn -p 2; seq 5 | rollway produce -q reborn -p 0
    rollway topic create -q payments -p 2
    rollway topic create -q unpaid jobs.dlq
    rollway topic create -q jobs -c rollway.search=on
    rollway topic create -q table --compact -c delete.retention.ms=36500d -c segment.bytes=1024
    for i in 1 2 3 4 5 6; do
        seq -f "key%g:value $i" $((14 - 2 * i)) | rollway produce -q table -K :
    done
    echo | rollway produce -q table -Z -k key3
    rollway topic alter -q table -s max.compaction.lag.ms=1
    rollway topic create -q app-logs -c rollway.search=on
    rollway group config -q workers share.auto.offset.reset=earliest \\
        errors.deadletterqueue.topic.name=jobs.dlq share.delivery.count.limit=3
    rollway group config -q shipping consumer.session.timeout.ms=60000 \\
        consumer.heartbeat.interval.ms=7000
    rollway consume orders -g reports -o start -e
"""
# What is in the metadata log behind the snapshot.
SECOND_LIFE = """
    rollway cluster config set -q -d log.roll.ms
    rollway cluster config set -q message.max.bytes=3MiB
    rollway cluster config set -q --broker $NODE log.cleaner.threads=2
    rollway topic add-partitions -q orders -n 1
    rollway topic alter -q orders -s flush.ms=1h -d max.message.bytes
    for p in 0 1 3; do seq -f "order %g after the restart" 2 | rollway produce -q orders -p $p; done
    rollway topic trim -q orders -p 1 -o 4 -y
    rollway topic delete -q reborn -y
    rollway topic create -q reborn
    echo second | rollway produce -q reborn
    rollway topic create -q young -p 2 -c message.timestamp.type=LogAppendTime
    echo young | rollway produce -q young -p 1
    printf 'key1:newest\\nkey12:newest\\n' | rollway produce -q table -K :
    rollway group config -q shipping -d consumer.heartbeat.interval.ms
    rollway group config -q workers share.record.lock.duration.ms=60000
    rollway group delete -q deleted -y; rollway group delete -q by-hand -t orders:2 -y
    printf 'accepted\\naccepted\\nreleased once\\nrejected\\nfails always\\n' | rollway produce \\
        -q jobs
    echo 'delayed for long' | rollway produce -q jobs -H rollway.deliver.at=2099-01-01T00:00Z
    echo 'delayed for a while' | rollway produce -q jobs -H rollway.delay=${DELAY}s
    printf 'accepted out of order\\ntaken and not answered\\n' | rollway produce -q jobs
"""


class Running:
    """A broker over folder/data, with what is needed to talk to it."""

    def __init__(self, build, folder, name, more):
        command, node, _ = FOLDERS[name]
        settings = [
            word
            for pair in {**SETTINGS, "node.id": node, **more}.items()
            for word in ("--set", "%s=%s" % pair)
        ]
        self.folder, self.data = folder, os.path.join(folder, "data")
        self.broker = c.Broker(build, folder, self.data, *settings, command=command)
        self.env = build.environment(
            folder,
            ROLLWAY_BROKERS=self.broker.address,
            ROLLWAY_URL=self.broker.http,
            NODE=str(node),
            DELAY=str(DELAY),
        )
        self.client = None

    def __enter__(self):
        try:
            self.client = wire.Client(self.broker.address)
        except OSError:
            self.broker.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.broker.__exit__()

    def connect(self):
        return wire.Client(self.broker.address)

    def run(self, command):
        return c.must(command, self.env, self.folder)

    def json(self, *words):
        return c.documents(self.run(["rollway", *words, "--json"]))

    def values(self, topic, *words):
        return self.run(["rollway", "consume", topic, "-e", *words]).splitlines()

    def table(self):
        return self.values("table", "-f", "%o %k=%v\n")


# ---- what clients see; all of it outlives a restart ----


def records(b, *words, topics="[a-z].*"):
    found = {}
    for r in b.json("consume", "-r", topics, "-e", *words):
        found.setdefault("%s-%d" % (r["topic"], r["partition"]), []).append(c.record(r))
    return {
        k: (
            v
            if len(v) < 100
            else "%d records, SHA-256 %s"
            % (len(v), hashlib.sha256(json.dumps(v, sort_keys=True).encode()).hexdigest())
        )
        for k, v in found.items()
    }


def own_settings(configs):
    return {
        k: "%s (%s)" % (v["value"], v["source"])
        for k, v in configs.items()
        if v["source"].startswith(("dynamic", "group"))
    }


def group(b, name):
    g = b.json("group", "describe", name)[0]
    return {
        "type": g["type"],
        "state": g["state"],
        "assignor": g["assignor"],
        "members": [[m["member_id"], m["instance_id"]] for m in g["members"]],
        "partitions": {
            "%s-%d" % (p["topic"], p["partition"]): p["member_id"] for p in g["partitions"]
        },
    }


def queue(b):
    return {
        "%s-%d" % (p["topic"], p["partition"]): {
            "oldest unfinished": p["committed"],
            "unfinished": p["lag"],
        }
        for p in b.json("group", "describe", "workers")[0]["partitions"]
    }


def bounds(b):
    return {
        "%s-%d" % (t["topic"], p["partition"]): [
            p["log_start_offset"],
            p["last_stable_offset"],
            p["high_watermark"],
        ]
        for t in b.json("topic", "describe", "-r", "[a-z].*")[0]
        for p in t["partitions"]
    }


def searches(b):
    """The last one finds something only while the topic `jobs` has rollway.search=on, which
    listings of settings leave out."""
    commands = [
        *("rollway search -t app-logs " + s for s in SEARCHES),
        "rollway search -c accepted",
    ]
    return dict(zip(commands, b.run("set -e; " + "; echo =====; ".join(commands)).split("=====\n")))


SEEN = {
    "the cluster's id": lambda b: b.json("cluster", "info")[0]["cluster_id"],
    "dynamic settings of the cluster and the broker": lambda b: own_settings(
        b.json("cluster", "config", "get")[0]["configs"]
    ),
    "topics, with ids and settings": lambda b: parts.topics(b.env, b.folder),
    "internal topics": lambda b: {
        t["topic"]: t["partitions"]
        for t in b.json("topic", "list", "-i")[0]
        if t["topic"] in ("__consumer_offsets", "__transaction_state", "__share_group_state")
    },
    "start, last stable offset and end of partitions": bounds,
    "records, also compacted ones and dead letters": records,
    "records for read_committed": lambda b: {
        k: v
        for k, v in records(b, "--read-committed").items()
        if k.split("-")[0] in ("payments", "unpaid")
    },
    "groups and their types": lambda b: {g["group"]: g["type"] for g in b.json("group", "list")[0]},
    "committed offsets": lambda b: {g: b.client.offsets(g) for g in GROUPS},
    "members and assignments": lambda b: {g: group(b, g) for g in ("billing", "shipping")},
    "settings of groups": lambda b: {
        g: own_settings(b.json("group", "config", g)[0]["configs"]) for g in ("workers", "shipping")
    },
    "transactional ids": lambda b: {
        t["transactional_id"]: [
            t[k] for k in ("state", "producer_id", "producer_epoch", "timeout_ms", "partitions")
        ]
        for t in b.json("txn", "list")[0]
    },
    "the queue's unfinished records": queue,
    "answers of searches": searches,
}


# ---- make ----


def log_lines(first, last):
    for i in range(first, last):
        level, message = (
            ("error", "connection refused")
            if i % 97 == 0
            else (
                ("warn", "timeout talking to db")
                if i % 13 == 0
                else (
                    ("info", "Größe über der Grenze") if i % 41 == 0 else ("info", "request served")
                )
            )
        )
        yield json.dumps(
            {
                "time": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(1704153600 + 3 * i)),
                "level": level,
                "msg": message,
                "id": "r%07d" % i,
                "host": "web%d" % (i * i % 7),
                "status": 503 if level == "error" else 200,
                "took": i * 37 % 1000,
            },
            ensure_ascii=False,
        )


def ingest(b, first, last):
    for at in range(first, last, 250):
        body = "\n".join(log_lines(at, min(last, at + 250))).encode()
        status = b.broker.send(
            "POST", "/api/v1/ingest?topic=app-logs&extra_fields=env=prod", body, {}
        )[0]
        wire.fine(status != 204 and status, "ingestion")


def first_life(b):
    b.run("set -e" + FIRST_LIFE)
    for offset in range(40):  # so many that __consumer_offsets is compacted
        wire.fine(b.client.commit("by-hand", "orders", {0: offset % 7, 2: 9}), "OffsetCommit")
    wire.fine(
        b.client.commit("by-hand", "reborn", {0: 5})
        or b.client.commit("deleted", "orders", {0: 1}),
        "OffsetCommit",
    )
    t = wire.Transactional(b.client, "before-the-kill")
    for value, commit in (
        ("committed in the first life", True),
        ("aborted in the first life", False),
    ):
        t.write("payments", 0, value)
        t.end(commit)
    ingest(b, 0, 6000)
    wire.until(lambda: len(b.table()) == 12, "compaction")
    b.run("rollway topic alter -q table -d max.compaction.lag.ms")
    wire.until(lambda: glob.glob(b.data + "/app-logs-0/*.search"), "an index", 60)
    wire.until(lambda: glob.glob(b.data + "/__cluster_metadata-0/*.checkpoint"), "a snapshot")
    wire.until(
        lambda: any(
            "app-logs 0 6000" in c.read(path)
            for path in glob.glob(b.data + "/recovery-point-offset-checkpoint")
        ),
        "a checkpoint",
    )


def make_transactions(b):
    for version in (1, 2):
        t = wire.Transactional(b.client, "version-%d" % version, version)
        for word, offset in (("committed", 2 + version), ("aborted", 9)):
            t.write("payments", 0, "%s, version %d" % (word, version))
            t.write("payments", 1, "%s, version %d" % (word, version))
            t.commit_offset("exactly-once", "orders", version, offset)
            t.end(word == "committed")
    fenced = wire.Transactional(b.client, "replaced").state()
    wire.Transactional(b.client, "replaced")
    left = {
        "to-commit": wire.Transactional(b.client, "to-commit", 2, TIMEOUT),
        "to-abort": wire.Transactional(b.client, "to-abort", 1, TIMEOUT),
    }
    offset = left["to-commit"].write("payments", 0, "open, then committed")
    wire.fine(b.client.commit("exactly-once", "orders", {0: 1}), "OffsetCommit")
    left["to-commit"].commit_offset("exactly-once", "orders", 0, 7)
    left["to-abort"].write("payments", 0, "open, then aborted")
    wire.Transactional(b.client, "times-out", 1, TIMEOUT).write(
        "unpaid", 0, "open until its time-out"
    )
    b.run(
        "echo 'behind the open ones' | rollway produce -q payments -p 0; echo 'behind the open one'"
        " | rollway produce -q unpaid"
    )
    return {
        "replaced": fenced,
        "offset of to-commit": offset,
        **{name: t.state() for name, t in left.items()},
    }


def make_queue(b):
    worker = wire.Worker(b.client, "workers", "first-worker-00000000A", "jobs")
    if sorted(worker.fetch_at_least(7)) != [0, 1, 2, 3, 4, 7, 8]:
        raise RuntimeError("the queue delivers other records")
    worker.acknowledge({0: wire.ACCEPT, 1: wire.ACCEPT, 3: wire.REJECT, 7: wire.ACCEPT})
    for _ in range(2):
        worker.acknowledge({4: wire.RELEASE})
        worker.fetch_at_least(1)
    worker.acknowledge({2: wire.RELEASE, 4: wire.RELEASE})
    wire.until(lambda: len(b.values("jobs.dlq")) == 2, "dead letters")
    b.run("echo 'never taken' | rollway produce -q jobs")
    return worker  # with its connection closed, the record that it holds would count as released


def batches(log):
    at = 0
    while at + 12 <= len(log) and (size := struct.unpack_from(">i", log, at + 8)[0]):
        yield at, log[at:][: 12 + size]
        at += 12 + size


def commit_together(b):
    """Commits that arrive in one turn share the journal."""
    clients = [wire.Client(b.broker.address) for _ in LAST_GROUPS]
    for client, name in zip(clients, LAST_GROUPS):
        wire.fine(client.commit(name, "orders", {0: 1}), "OffsetCommit")
    b.broker.process.send_signal(signal.SIGSTOP)
    for i, (client, name) in enumerate(zip(clients, LAST_GROUPS)):
        client.send(
            "OffsetCommit", name, -1, "", None, [("orders", [(0, 2 + i, 0, "through the journal")])]
        )
    b.broker.process.send_signal(signal.SIGCONT)
    for client in clients:
        wire.fine(wire.first_error(client.receive("OffsetCommit")), "OffsetCommit")


def second_life(b):
    b.run("set -e" + SECOND_LIFE)
    left = {"written at": int(time.time()) + 1, "transactions": make_transactions(b)}
    worker = make_queue(b)
    ingest(b, 6000, 6100)
    wire.fine(
        b.client.commit(
            "audit",
            "orders",
            {1: 6},
            MEMBER,
            b.client.join_consumer("audit", MEMBER, "ord.*", pattern=True),
        ),
        "OffsetCommit",
    )
    wire.fine(b.client.beat("audit", MEMBER, -1)[0], "leaving")
    left["billing"] = member, generation, _ = b.client.join_classic(
        "billing", "orders", "billing-1"
    )
    wire.fine(
        b.client.commit("billing", "orders", {0: 11, 1: 5, 3: 2}, member, generation, "billing-1"),
        "OffsetCommit",
    )
    left["shipping"] = b.client.join_consumer("shipping", MEMBER, "orders")
    wire.fine(
        b.client.commit("shipping", "orders", {0: 3, 2: 10}, MEMBER, left["shipping"]),
        "OffsetCommit",
    )
    left["leader epochs"] = b.client.topic("orders")[1]
    commit_together(b)
    return {"left": left, "seen": {name: look(b) for name, look in SEEN.items()}}, worker


def keep(build, name, data, work):
    folder = os.path.join(work, "packed-" + name)
    shutil.copytree(data, os.path.join(folder, os.path.basename(data)))
    c.pack(build, name, folder, "state")


def make(build, work, save):
    """Checkpoints are those of the first life, so after the kill all of the second one has to be
    recovered."""
    both = {
        "rollway.shards": 1,
        "rollway.log.idle.ms": 3600000,
        "rollway.search.stripe.bytes": 262144,
    }
    first = {
        "log.flush.offset.checkpoint.interval.ms": 200,
        "metadata.log.max.record.bytes.between.snapshots": 1024,
        "offsets.topic.segment.bytes": 2048,
    }
    for name, how in (("clean", signal.SIGTERM), ("killed", signal.SIGKILL)):
        folder = os.path.join(work, name)
        os.makedirs(folder)
        with Running(build, folder, name, {**both, **first}) as b:
            first_life(b)
        with Running(
            build, folder, name, {**both, "log.flush.offset.checkpoint.interval.ms": 3600000}
        ) as b:
            facts, _ = second_life(b)
            if b.broker.stop(how) and how == signal.SIGTERM:
                raise RuntimeError("the broker ends with an error")
        save(build, "state/%s.json" % name, facts)
        keep(build, name, b.data, work)
        if how == signal.SIGTERM:
            b.run("rollway log backup data backup")
            keep(build, "backup", os.path.join(folder, "backup"), work)


# ---- check: the work goes on ----


def classic_goes_on(b, left):
    member, generation, assignment = left["billing"]
    wire.fine(
        b.client.call("Heartbeat", "billing", generation, member, "billing-1")[0], "Heartbeat"
    )
    wire.fine(
        b.client.commit("billing", "orders", {0: 12}, member, generation, "billing-1"),
        "OffsetCommit",
    )
    return c.unlike(
        {"assignment": assignment, "offset": 12},
        {
            "assignment": (
                b.client.must("SyncGroup", "billing", generation, member, "billing-1", [])[2].hex()
            ),
            "offset": b.client.offsets("billing")["orders-0"][0],
        },
    )


def heartbeat(b, left):
    """Of the stored KIP-848 member. On a busy machine, the comparisons outlast its session."""
    owned = [(b.client.topic("orders")[0], [0, 1, 2, 3])]
    return b.client.beat("shipping", MEMBER, left["shipping"], owned)


def consumer_goes_on(b, left):
    error, epoch, _ = heartbeat(b, left)
    wire.fine(error, "ConsumerGroupHeartbeat")
    wire.fine(b.client.commit("shipping", "orders", {0: 4}, MEMBER, epoch), "OffsetCommit")
    return c.unlike({"offset": 4}, {"offset": b.client.offsets("shipping")["orders-0"][0]})


def reader_goes_on(b, _):
    return c.unlike(
        {"read": ["0 10", "0 11", "1 10", "1 11", "3 0", "3 1"]},
        {"read": sorted(b.values("orders", "-g", "reports", "-o", "start", "-f", "%p %o\n"))},
    )


def transactions_go_on(b, left):
    was = left["transactions"]
    first, second = (
        wire.Transactional(b.client, name, version, state=was[name])
        for name, version in (("to-commit", 2), ("to-abort", 1))
    )
    now = {
        "pending offset": b.client.offsets("exactly-once", stable=True).get("orders-0"),
        "repeated batch": first.write("payments", 0, "open, then committed", again=True),
    }
    first.write("payments", 1, "added by the newer broker")
    first.end(True)
    second.end(False)
    wire.until(
        lambda: "behind the open ones" in b.values("payments", "-p", "0", "--read-committed"),
        "the end of the transactions",
    )
    now["offset"] = wire.until(
        lambda: (o := b.client.offsets("exactly-once", stable=True).get("orders-0")) != UNSTABLE
        and [o],
        "a stable offset",
    )[0]
    now["read"] = b.values("payments", "-p", "0", "--read-committed")
    return c.unlike(
        {
            "pending offset": UNSTABLE,
            "repeated batch": was["offset of to-commit"],
            "offset": [7, -1, ""],
            "read": [
                "committed in the first life",
                "committed, version 1",
                "committed, version 2",
                "open, then committed",
                "behind the open ones",
            ],
        },
        now,
    )


def fenced_stays(b, left):
    error, _ = wire.Transactional(
        b.client, "replaced", state=left["transactions"]["replaced"]
    ).try_to_write("young", 0, "from a replaced producer")
    return "" if error in (47, 90) else "error %d, not that of a fenced producer" % error


def new_producer(b, left):
    number = b.client.must("InitProducerId", None, 60000)[2]
    return (
        ""
        if number > max(v[0] for v in left["transactions"].values() if isinstance(v, list))
        else "%d may have been given before" % number
    )


def queue_goes_on(b, _, failover=False):
    """A delivery that a restart has interrupted does not count; after a failover it may."""
    worker = wire.Worker(b.connect(), "workers", "second-worker-0000000A", "jobs")
    wanted = {2: 2, 6: 1, 8: 1, 9: 1}
    got = {**worker.fetch_at_least(len(wanted)), **worker.fetch()}
    worker.acknowledge({offset: wire.ACCEPT for offset in got})
    wanted[8] += failover and got.get(8) == 2
    return c.unlike(
        {"offsets and delivery counts": wanted, "dead letters": ["rejected", "fails always"]},
        {"offsets and delivery counts": got, "dead letters": b.values("jobs.dlq")},
    )


def epochs_go_on(b, left):
    """Consumers find a truncation by leader epochs, and refuse a leader whose epoch is older than
    one they have seen."""
    epochs = b.client.topic("orders")[1]
    if any(new < old for old, new in zip(left["leader epochs"], epochs)):
        return "%s, were %s" % (epochs, left["leader epochs"])
    return c.unlike(
        {"end of epoch 0": 10}, {"end of epoch 0": b.client.end_of_epoch("orders", 0, 0)}
    )


def compaction_goes_on(b, _):
    latest = {line.split()[1].split("=")[0]: line for line in b.table()}
    wanted = sorted(latest.values(), key=lambda line: int(line.split()[0]))
    b.run("rollway topic alter -q table -s max.compaction.lag.ms=1")
    wire.until(lambda: len(b.table()) <= len(wanted), "compaction", 60)
    return c.unlike({"table": wanted}, {"table": b.table()})


def search_goes_on(b, _):
    ingest(b, 6100, 6200)
    return c.unlike(
        {"lines": "6200\n", "errors": "64\n"},
        {
            "lines": b.run("rollway search -t app-logs -c"),
            "errors": b.run("rollway search -t app-logs -c --no-cache level:error"),
        },
    )


def topics_go_on(b, _):
    out = b.run(
        "set -e; rollway topic create -q newer -p 2; rollway topic delete -q young -y; rollway"
        " topic add-partitions -q reborn -n 1; rollway cluster config set -q log.roll.ms=6d; for t"
        " in 'newer -p 1' 'reborn -p 0' 'orders -p 1'; do echo x | rollway produce $t -o '%o ';"
        " done"
    )
    return c.unlike({"offsets": "0 1 12 "}, {"offsets": out})


GOES_ON = {
    "a member of a KIP-848 group goes on": consumer_goes_on,
    "a member of a classic group goes on without a rebalance": classic_goes_on,
    "a new member reads on from the committed offsets": reader_goes_on,
    "open transactions are committed and aborted": transactions_go_on,
    "a replaced producer stays fenced": fenced_stays,
    "producer ids are not given twice": new_producer,
    "the queue delivers what is unfinished and due, and no more": queue_goes_on,
    "leader epochs": epochs_go_on,
    "compaction goes on": compaction_goes_on,
    "searches find old and new lines": search_goes_on,
    "topics and settings can be changed": topics_go_on,
}


def timed_out(b):
    wire.until(lambda: b.values("unpaid", "--read-committed"), "the abort")
    return c.unlike(
        {"read": ["behind the open one"]}, {"read": b.values("unpaid", "--read-committed")}
    )


@functools.cache
def clock_library():
    with tempfile.TemporaryDirectory(prefix="rollway-compat.") as folder:
        source = os.path.join(c.HERE, "clock.c")
        c.must(["cc", "-shared", "-fPIC", "-o", "clock.so", source, "-ldl"], None, folder)
        return c.read_bytes(folder + "/clock.so")


def set_calendar(build, work, when):
    """For the programs that are started from now on, and for the records of wire.py."""
    library = os.path.join(work, "clock.so")
    if not os.path.exists(library):
        with open(library, "wb") as f:
            f.write(clock_library())
    wire.seconds_ahead = when - int(time.time())
    build.more = {"LD_PRELOAD": library, "COMPAT_SECONDS": str(wire.seconds_ahead)}


def reset_calendar(build):
    build.more, wire.seconds_ahead = {}, 0


def check(build, work, name, attempt):
    facts, folder = build.load("state/%s.json" % FOLDERS[name][2]), c.unpack(
        build, name, work, "state"
    )
    set_calendar(build, work, facts["left"]["written at"] + 300)
    if name == "backup":
        c.must("rollway log restore backup data", build.environment(folder), folder)
    with Running(build, folder, name, {"rollway.shards": 2}) as b:
        for what, old in facts["seen"].items():
            attempt(
                "%s: %s" % (name, what), lambda what=what, old=old: c.unlike(old, SEEN[what](b))
            )
            heartbeat(b, facts["left"])
        for what, step in GOES_ON.items():
            attempt("%s: %s" % (name, what), step, b, facts["left"])
        # What a newer broker has converted at its first start must be whole after its kill, too.
        again = [
            what
            for what in SEEN
            if what not in (
                "answers of searches",
                "records for read_committed",
                "transactional ids",
            )
            and not what.startswith("start")
        ]
        before = {what: SEEN[what](b) for what in again}
    set_calendar(build, work, facts["left"]["written at"] + 3600)
    with Running(
        build, folder, name, {"transaction.abort.timed.out.transaction.cleanup.interval.ms": 50}
    ) as b:
        attempt(
            name + ": the same after a kill of the newer broker",
            lambda: c.unlike(before, {what: SEEN[what](b) for what in again}),
        )
        attempt(name + ": a transaction past its time-out is aborted", timed_out, b)
        attempt(
            name + ": a clean end",
            lambda: "exit status %d" % status if (status := b.broker.stop()) else "",
        )
    attempt(name + ": verified afterwards", lambda: b.run("rollway log verify data") and "")
