"""A backup is whole, whatever else happens: backup_meanwhile.py ROLLWAY"""

import contextlib
import glob
import json
import os
import signal
import socket
import threading
import time

from kit import Broker, main, numbered, options, rollway, same, scenario, spawn, text_of
from kit import until, values
from kit.bucket import NAME, Bucket
from kit.txn_requests import Producer, read_committed

FOLDER = ["backup"]


def in_bucket(bucket):
    return [f"s3://{NAME}/backup", *(w for one in bucket.settings()[2:] for w in ("--set", one))]


def back_up(b, place, *more, status=0):
    done = b.try_rollway("cluster", "backup", *place, *more, env={"TMPDIR": b.dir})
    same(status, done.returncode, done.stderr)
    return done.stderr


def generations(place):
    return [g["generation"] for g in json.loads(rollway("backup", "list", "--json", *place))]


def restored(place, *more, status=0):
    b = Broker()
    b.rollway("cluster", "restore", *place, "-y", *more, status=status)
    return b


def with_topics(*names):
    b = Broker()
    for name in names:
        b.create(name)
        b.write(name, numbered(name, 3))
    return b


def pieces(bucket, part):
    return [key for key in list(bucket.objects) if part in key]


def start(b, *words):
    return spawn([options.program, *words, "-b", b.address], "run.out", env={"TMPDIR": b.dir})


def ends_well(run):
    until(lambda: run.poll() is not None, "the command does not end")
    same(0, run.poll(), text_of("run.out"))


@contextlib.contextmanager
def halted(b, bucket, verb, stands_here, *more):
    """In the block, the command waits for the bucket."""
    stands, goes_on = threading.Event(), threading.Event()

    def wait_once(kind):
        if not stands.is_set() and stands_here(kind):
            stands.set()
            goes_on.wait(100)

    with bucket.spoiled(wait_once):
        run = start(b, "cluster", verb, *in_bucket(bucket), *more)
        until(stands.is_set, lambda: text_of("run.out"))
        yield
        goes_on.set()
        ends_well(run)


def storing(bucket, log):
    return lambda kind: kind == "PUT" and any(log in r.key for r in bucket.since(0, "LIST"))


def rot(path, text):
    """As a disk does it, without a new time."""
    before = os.stat(path)
    with open(path, "r+b") as f:
        f.seek(f.read().index(text))
        f.write(b"?")
    os.utime(path, (before.st_atime, before.st_mtime - 1))


@scenario("when compaction passes the moment, a job's state still agrees with its output")
def _():
    b = Broker("transaction.state.log.num.partitions=1", "log.cleaner.backoff.ms=20")
    bucket = Bucket()
    b.create("output")
    b.create("state", cleanup_policy="compact", segment_bytes=1024, min_cleanable_dirty_ratio=0)
    p = Producer(b, "job", True)
    same("NONE", p.init())

    def transact(n):
        for topic in "output", "state":
            p.write(topic, 0, b"%600d" % n)
        same("NONE", p.end(True))

    transact(0)
    with halted(b, bucket, "backup", storing(bucket, "/__transaction_state-0/")):
        for n in range(1, 4):
            transact(n)
        until(lambda: int(read_committed(b, "state")[0]) > 0, "nothing is compacted")
    new = restored(in_bucket(bucket))
    same(values(new.read("output"))[-1], values(new.read("state"))[-1])


@scenario("topics that are deleted or made anew meanwhile are passed over")
def _():
    b, bucket = with_topics("gone", "remade", "stays"), Bucket()
    b.create("first", cleanup_policy="compact")
    b.write("first", ["v"], key="k")
    back_up(b, FOLDER)
    with halted(b, bucket, "backup", storing(bucket, "/first-0/")):
        for topic in "first", "gone", "remade":
            b.delete(topic)
        b.create("remade")
        b.write("remade", ["another life"])
    listed = json.loads(restored(in_bucket(bucket)).rollway("topic", "list", "--json"))
    same(["stays"], [t["topic"] for t in listed])
    for _ in range(3):
        assert "last copy" in back_up(b, FOLDER, "--keep-daily", 1)
    same(numbered("gone", 3), values(restored(FOLDER, "-g", generations(FOLDER)[0]).read("gone")))


@scenario("other commands that go through all topics pass over the deleted ones too")
def _():
    b, names = with_topics("stays"), numbered("scratch", 60)
    for words in "topic describe --regex s.* --all --json", "log compare", "cluster health":
        b.rollway("topic", "create", *names)
        until(lambda: b.try_rollway("cluster", "health").returncode == 0, "a topic is not ready")
        deleter = threading.Thread(target=lambda: [b.delete(name) for name in reversed(names)])
        deleter.start()
        while deleter.is_alive():
            said = b.rollway(*words.split())
            assert "--json" not in words or json.loads(said)[-1]["topic"] == "stays", said


@scenario("a damaged partition costs only itself, and keeps its older copy")
def _():
    b = with_topics("bad", "good")
    assert "--keep" in back_up(b, FOLDER)
    for topic in "bad", "good":
        for value in "rotten", "last":
            b.write(topic, [value])
    b.stop()
    rot(b.segments("bad")[0], b"rotten")
    b.start()
    assert "bad-0, which cannot be copied" in back_up(b, FOLDER, "--keep-last", 1, status=7)
    same(2, len(generations(FOLDER)))
    new = restored(FOLDER, status=7)
    same([3, 5], [len(new.read(topic)) for topic in ("bad", "good")])


@scenario("a topic that is being restored keeps its earlier copy, and a frozen one is saved")
def _():
    b = with_topics("frozen", "half")
    b.rollway("topic", "alter", "half", "--set", "retention.ms=123456789")
    back_up(b, FOLDER)
    b.delete("half")
    b.create("half", max_message_bytes=0)
    b.write("frozen", ["last"])
    b.rollway("topic", "alter", "frozen", "--set", "max.message.bytes=0")
    for _ in range(2):
        said = back_up(b, FOLDER, "--keep-last", 1)
        assert "half, which is being restored" in said and "deleted" not in said, said
    same(3, len(generations(FOLDER)))
    new = restored(FOLDER)
    same((4, 3), (new.end("frozen"), new.write("half", ["next"])))
    same("123456789", new.configs("half")["retention.ms"])


@scenario("a backup beside a restore saves no half topic, and no rule removes what is being read")
def _():
    b, bucket = with_topics("other", "t"), Bucket()
    place = in_bucket(bucket)
    back_up(b, place)
    b.delete("t")
    with halted(b, bucket, "restore", lambda _: b.partitions("t"), "t", "-y"):
        assert "its earlier copy is kept" in back_up(b, place, "--accept-loss")
        assert "being read" in rollway("backup", "prune", *place, "--keep-last", 1)
    rollway("backup", "prune", *place, "--keep-last", 1)
    same((1, []), (len(generations(place)), pieces(bucket, ".pin.")))
    new = restored(place, status=7)  # the committed offsets of t went with the earlier generation
    same([numbered("t", 3)] * 2, [values(one.read("t")) for one in (b, new)])


@scenario("in a folder, a generation is pinned for as long as its reader lives")
def _():
    b = with_topics("t")
    back_up(b, FOLDER)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address = "%s:%d" % silent.getsockname()
        run = spawn([options.program, "cluster", "restore", "backup", "-b", address], "run.out")
        silent.settimeout(60)
        with silent.accept()[0]:
            run.send_signal(signal.SIGSTOP)
    back_up(b, FOLDER, "--keep-last", 1)
    same(2, len(generations(FOLDER)))
    run.kill()
    run.wait()
    back_up(b, FOLDER, "--keep-last", 1)
    same(1, len(generations(FOLDER)))


@scenario("old records are read only on request")
def _():
    b = with_topics("t")
    b.create("keyed", cleanup_policy="compact")
    b.write("keyed", ["value"], key="k")
    back_up(b, FOLDER)
    for log, text in ("t-0", b"t"), ("keyed-0", b"value"):
        rot(*glob.glob(f"backup/data/{log}/*"), text)
    assert "corrupt" not in back_up(b, FOLDER, "--keep-last", 1)
    same(2, back_up(b, FOLDER, "--verify").count("fetched again"))
    rollway("backup", "verify", "backup")


@scenario("damage in a restored cluster costs its first backup only that partition")
def _():
    back_up(with_topics("damaged", "intact"), FOLDER)
    new = restored(FOLDER)
    new.write("damaged", ["later"])
    new.stop()
    rot(*glob.glob(f"{new.dir}/**/damaged-0/*.log", recursive=True), b"damaged")
    new.start()
    assert "damaged-0" in back_up(new, FOLDER, "--accept-loss", "--keep-last", 1, status=7)
    same(2, len(generations(FOLDER)))


@scenario("a restored topic is repaired from the generation that it came from")
def _():
    old, made = Broker(), [f"record {n}".ljust(300000) for n in range(8)]
    old.create("t")
    for value in made:
        old.write("t", [value])
    back_up(old, FOLDER)
    new = restored(FOLDER)
    new.write("t", ["later"])
    new.stop()
    (segment,) = glob.glob(f"{new.data}/t-0/*.log")
    for text in b"record 1", b"record 7":
        rot(segment, text)
    new.start()
    for offset in 1, 7:
        until(lambda at=offset: new.fetch_batches("t", 0, at)[0] == "CORRUPT_MESSAGE", "no damage")
    until(lambda: "6-7" in new.try_rollway("cluster", "health").stdout, "health names no damage")
    new.rollway("cluster", "restore", *FOLDER, "t", "-y")
    same(made + ["later"], values(new.read("t")))


@scenario("an archived piece is fetched again, unless it was brought back")
def _():
    b, bucket = with_topics("t"), Bucket()
    place = in_bucket(bucket)
    back_up(b, place)
    (key,) = pieces(bucket, "/t-0/")
    bucket.classes[key] = "GLACIER"
    rollway("backup", "verify", *place)
    bucket.archived.add(key)
    for verb in "verify", "prune":
        assert "archived" in rollway("backup", verb, *place, status=8)
    assert "fetched again" in back_up(b, place)
    same(2, rollway("backup", "verify", *place).count("intact"))


@scenario("a scheduled run waits out the lock of a killed one")
def _():
    b, bucket, killed = with_topics("t"), Bucket(), "backup/.rollway-backup.lock.0"
    bucket.objects[killed], bucket.written[killed] = b"", time.time()
    run = start(b, "cluster", "backup", "--wait-for-lock", *in_bucket(bucket))
    until(lambda: "waiting" in text_of("run.out"), lambda: text_of("run.out"))
    bucket.written[killed] -= 302
    ends_well(run)


main()
