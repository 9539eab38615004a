"""What groups, queues and transactions find after a restore: backups.py ROLLWAY"""

import shutil
import threading

from kit import LATEST, Broker, main, same, scenario, until
from kit.permits import AUTHORIZER
from kit.process import output_of
from kit.txn_requests import Producer, fetch_committed, read_committed, stable_offset

SETTINGS = ("transaction.state.log.num.partitions=3", "offsets.topic.num.partitions=2")
RIGHTS = (
    "acl allow ann producer -t shop.*",
    "acl allow ann consumer -t orders -g billing",
    "quota set user=ann producer_byte_rate=10MB",
    "user set ann --generate",
)


def rollway(b, *words, status=0):
    """Its output and its remarks."""
    done = b.try_rollway(*words)
    return output_of(done, status) + done.stderr


def write(b, values):
    same("NONE", b.produce("t", 0, [str(v) for v in values])[0])


class Job(threading.Thread):
    """Transaction n writes n to two topics and commits offset n + 1. Some are aborted first."""

    def __init__(self, b, name, v2):
        super().__init__(daemon=True)
        self.p, self.done, self.goes_on = Producer(b.client(), name, v2), 0, True
        same("NONE", self.p.init())
        self.start()

    def transact(self, commit):
        p = self.p
        for topic in ("a", "z"):
            p.write(topic, 0, b"%s %d" % (p.name.encode(), self.done))
        same("NONE", "NONE" if p.v2 else p.add_offsets(p.name))
        same("NONE", p.commit_offset(p.name, "t", self.done + 1))
        same("NONE", p.end(commit))

    def run(self):
        with self.p.c:
            while self.goes_on:
                if self.done % 5 == 4:
                    self.transact(False)
                self.transact(True)
                self.done += 1


def check_job(b, name, at_least):
    until(lambda: isinstance(stable_offset(b, name, "t"), int), "a stable offset")
    done = stable_offset(b, name, "t")
    assert done >= at_least, (done, at_least)
    for topic in ("a", "z"):
        got = [v for v in read_committed(b, topic) if v.startswith(name.encode())]
        same([b"%s %d" % (name.encode(), n) for n in range(done)], got, topic)


def is_stable(b, topic):
    got = fetch_committed(b, topic)
    return got["error_code"] == 0 and got["last_stable_offset"] == got["high_watermark"]


@scenario("backups beside exactly-once jobs have whole transactions")
def _():
    b = Broker(*SETTINGS)
    for topic in ("a", "z"):
        b.create(topic, segment_bytes=2048)
    b.create("t")
    write(b, range(5000))
    jobs = [Job(b, "old", False), Job(b, "new", True)]
    until(lambda: all(j.done for j in jobs), "transactions")
    backups = []
    for n, how in enumerate([("log", "backup", b.data), ("cluster", "backup")] * 2):
        backups.append(("backup%d" % n, [j.done for j in jobs]))
        rollway(b, *how, backups[-1][0])
    for j in jobs:
        assert j.is_alive()
        j.goes_on = False
        j.join()
    for backup, done in backups:
        b.stop()
        shutil.rmtree(b.data)
        rollway(b, "log", "restore", backup, b.data)
        b.start()
        for j in jobs:
            same("NONE", Producer(b, j.p.name, j.p.v2).init())
        until(lambda: is_stable(b, "a") and is_stable(b, "z"), "no open transaction")
        for j, at_least in zip(jobs, done):
            check_job(b, j.p.name, at_least)


@scenario("groups and queues beyond a restored end are named, and skip nothing")
def _():
    b = Broker(*SETTINGS)
    b.create("t")
    write(b, range(5))
    rollway(b, "log", "backup", b.data, "backup")
    write(b, range(5, 8))
    rollway(b, "consume", "t", "-g", "billing", "-e")
    write(b, range(8, 10))
    rollway(b, "group", "config", "workers", "share.auto.offset.reset=earliest")
    rollway(b, "group", "reset", "workers", "-t", "t", "--to", "end")
    b.stop()
    shutil.rmtree(b.data + "/t-0")
    said = rollway(b, "log", "restore", "backup/t-0", b.data + "/t-0")
    for words in ("group billing is at offset 8", "queue workers is at offset 10"):
        assert words in said, said
    b.start()
    same([10], [row[1] for row in b.offsets("t", (0, LATEST))])
    same("0 1 2 3 4", " ".join(rollway(b, "-q", "consume", "t", "-o", "start", "-e").split()))
    write(b, [100, 101])
    same("100\n101\n", rollway(b, "-q", "consume", "t", "-g", "billing", "-e"))
    rollway(b, "log", "verify", b.data + "/t-0")


@scenario("a cluster's backup has its ACLs and quotas, and tells that it lacks the users")
def _():
    guarded = ("authorizer.class.name=" + AUTHORIZER, "super.users=User:ANONYMOUS")
    b = Broker(*guarded)
    for words in RIGHTS:
        rollway(b, *words.split())
    before = [rollway(b, kind, "list") for kind in ("acl", "quota")]
    assert all("ann" in listed for listed in before), before
    assert "SCRAM users (1)" in rollway(b, "cluster", "backup", "backup", status=7)
    b.stop()
    shutil.rmtree(b.data)
    rollway(b, "log", "restore", "backup", b.data)
    refused = b.try_start("--set", "authorizer.class.name=")
    assert refused.returncode == 2 and "ACLs, which this node" in refused.stderr, refused
    b.start()
    same(before, [rollway(b, kind, "list") for kind in ("acl", "quota")])


main()
