"""`rollway cluster restore` into a running broker: restoring.py ROLLWAY"""

import datetime
import glob
import itertools
import json
import os
import pty
import subprocess
import tarfile
from concurrent.futures import ThreadPoolExecutor

from kit import Broker, errors, here, main, numbered, rollway, same, scenario, until, values
from kit import spawn, text_of, write_file
from kit.bucket import NAME, Bucket, refusal
from kit.group_requests import commit
from kit.kwire import batch
from kit.logins import AUTHORIZER
from kit.requests import DELETE, OF_TOPIC
from kit.secured import Secured
from kit.txn_requests import Producer

OLD_BACKUP = os.path.dirname(os.path.realpath(__file__)) + "/../compat/0.3.0/cluster/backup.tar.xz"
FEW = ("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")


def restore(b, *more, status=0, place="backup"):
    done = b.try_rollway("cluster", "restore", place, "-y", *more)
    same(status, done.returncode, done.stderr)
    return done.stdout + done.stderr


def seen(b, topic="t"):
    return b.rollway("consume", topic, "-o", "start", "-e", "--read-committed", "-f", "json")


def backed_up(*settings):
    b = Broker(*FEW, *settings)
    b.create("t")
    b.write("t", numbered("r", 20))
    b.rollway("cluster", "backup", "backup")
    return b


@scenario("committed records keep their offsets, times and codecs, across gaps")
def _():
    old = Broker(*FEW)
    old.create("t")
    old.create("stamped", message_timestamp_type="LogAppendTime")
    for codec in "none", "zstd", "lz4":
        for topic in "t", "stamped":
            old.rollway("produce", topic, "-z", codec, "-H", "a=b", stdin=codec * 99 + "\nnext\n")
    old.delete_records("t", 0, 1)
    for name, commits in ("committed", True), ("aborted", False), ("open", None):
        p = Producer(old, name)
        p.init()
        p.write("t", 0, name.encode())
        p.add_offsets("job")
        same("NONE", p.commit_offset("job", "t", len(name) - 4))
        if commits is not None:
            same("NONE", p.end(commits))
            until(lambda: p.state().startswith("Complete"), "the markers")
    old.rollway("cluster", "backup", "backup")
    new = Broker(*FEW, "log.retention.hours=1")
    plan = json.loads(new.rollway("cluster", "restore", "backup", "--dry", "--json"))
    same([("stamped", "create", 6), ("t", "create", 10)],
         [(row["topic"], row["action"], row["offsets"]) for row in plan])
    same([], new.topics())
    assert "t gets retention.ms=604800000" in restore(new)
    for topic in "t", "stamped":
        same(seen(old, topic), seen(new, topic))
        same(old.configs(topic), new.configs(topic))
    same((1, 11), (new.start_of("t"), new.write("t", ["new"])))
    same({0: 5}, new.committed("job", "t", [0]))
    same(2, restore(new).count("keep"))
    new.rollway("log", "verify", new.data)


@scenario("a deleted topic comes back into a cluster in use, and no offset is given twice")
def _():
    b = backed_up()
    first = json.loads(rollway("backup", "list", "backup", "--json"))[0]["generation"]
    b.write("t", ["later"])
    between = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")
    until(lambda: not errors(b.coordinator("readers").ask(
        "OffsetCommit", 8, **commit("readers", "t", {0: 7}))), "the offset is not taken")
    b.create("other")
    b.rollway("cluster", "backup", "backup")
    wanted = b.read("t")
    restore(b, "t", "--suffix", ".old", "-g", first)
    same((wanted[:20], 21), (b.read("t.old"), b.write("t.old", ["new"])))
    restore(b, "t", "--suffix", ".then", "--at", between)
    same(wanted[:20], b.read("t.then"))
    b.delete("t")
    assert "t-0 was deleted" in b.try_rollway("cluster", "backup", "backup").stderr
    hint = restore(b, "t", status=5)
    generation = hint.split("--generation ")[1].split()[0]
    b.create("t")
    b.write("t", ["a stranger"])
    assert "other records" in restore(b, "t", "-g", generation, status=7)
    same(["a stranger"], values(b.read("t")))
    b.delete("t")
    b.create("t")  # as a client does that asks for it
    assert "continue" in restore(b, "t", "-g", generation)
    same({0: 7}, b.committed("readers", "t", [0]))
    same(wanted, b.read("t"))


@scenario("no restore gives an offset again that any later generation has")
def _():
    b = Broker(*FEW)
    for topic in "t", "unwritten", "keyed":
        b.create(topic, cleanup_policy="compact" if topic == "keyed" else "delete")
    b.write("t", numbered("r", 20))
    b.write("keyed", ["first"], key="k")
    b.rollway("cluster", "backup", "backup")
    first = json.loads(rollway("backup", "list", "backup", "--json"))[0]["generation"]
    for topic in "t", "unwritten", "keyed":
        b.write(topic, numbered("later", 5), key="k")
    b.rollway("cluster", "backup", "backup")
    b.delete("t")
    b.rollway("cluster", "backup", "backup")
    restore(b, "t", "-g", first)
    same(25, b.write("t", ["new"]))
    b.rollway("cluster", "backup", "backup")
    rollway("log", "restore", "backup", here("whole"), "-g", first)
    whole = Broker(*FEW, data=here("whole"))
    same([26, 5, 6], [whole.write(t, ["new"], key="k") for t in ("t", "unwritten", "keyed")])
    same(numbered("r", 20) + ["new"], values(whole.read("t")))
    same(("NONE", 0, -1), whole.offset("unwritten", 0, -2), "a start that no epoch has written")
    said = whole.rollway("cluster", "backup", "backup", status=8)
    assert "keyed-0 was restored" in said and "unwritten-0 went up to" in said, said


@scenario("a topic that is damaged in a bucket costs no other")
def _():
    old, bucket, url = backed_up(), Bucket(), f"s3://{NAME}/backup"
    sets = [word for one in bucket.settings()[2:] for word in ("--set", one)]
    old.create("a")
    old.write("a", ["fresh"])
    old.rollway("cluster", "backup", url, *sets, env={"TMPDIR": old.dir})
    (key,) = [key for key in bucket.objects if "/a-0/" in key]
    bucket.objects[key] = bucket.objects[key].replace(b"fresh", b"flesh")
    new = Broker(*FEW)
    assert "a is not restored" in restore(new, *sets, place=url, status=8)
    same((old.read("t"), 20), (new.read("t"), new.write("t", ["new"])))
    same("NOT_ENOUGH_REPLICAS", new.produce("a", 0, ["too early"])[0])


@scenario("an interrupted restore keeps producers out, and goes on where it was")
def _():
    old, bucket, url = backed_up(), Bucket(), f"s3://{NAME}/backup"
    sets = [word for one in bucket.settings()[2:] for word in ("--set", one)]
    for _ in range(3):
        old.write("t", [os.urandom(300000).hex()])
        old.rollway("cluster", "backup", url, *sets, env={"TMPDIR": old.dir})
    new, pieces = Broker(*FEW), itertools.count()

    def fail_midway(kind):
        has_begun = kind == "GET" and "t" in new.topics() and next(pieces) >= 2
        return refusal(403, "AccessDenied") if has_begun else None

    old.write("t", ["last"])
    old.rollway("cluster", "backup", url, *sets, env={"TMPDIR": old.dir})
    with bucket.spoiled(fail_midway):
        assert "again to resume" in restore(new, *sets, place=url, status=4)
    assert 0 < new.end("t") < old.end("t")
    same("NOT_ENOUGH_REPLICAS", new.produce("t", 0, ["too early"])[0])
    new.restart()
    assert "t is being restored" in new.try_rollway("cluster", "health").stdout
    assert "continue" in restore(new, *sets, place=url)
    same(old.read("t"), new.read("t"))
    same(old.configs("t"), new.configs("t"))


@scenario("a compacted topic loses no deletion between two generations, and keeps its gaps")
def _():
    old = Broker("log.cleaner.backoff.ms=20")
    old.create("t", cleanup_policy="compact", segment_ms=1, delete_retention_ms=0,
               min_cleanable_dirty_ratio=0, min_insync_replicas=2)
    for key in "stays", "goes":
        old.write("t", [key], key=key)
    old.rollway("cluster", "backup", "backup")
    old.write("t", [None], key="goes")

    def is_clean():
        old.write("t", ["filler"], key="filler")
        return all(r.key != "goes" for r in old.read("t"))

    until(is_clean, "the tombstone stays")
    old.rollway("cluster", "backup", "backup")
    new = Broker("log.cleaner.enable=false")
    restore(new)
    same(["stays"], [v for v in values(new.read("t")) if v != "filler"])
    same(old.end("t"), new.end("t"))


@scenario("a backup of 0.3.0 is restored, goes on as generations, and is pruned like one")
def _():
    with tarfile.open(OLD_BACKUP) as archive:
        archive.extractall()
    rollway("log", "restore", "backup", here("whole"))
    whole = Broker("log.retention.check.interval.ms=1d", AUTHORIZER, "super.users=User:ANONYMOUS",
                   data=here("whole"))
    new = Broker("log.retention.check.interval.ms=1d", *FEW)
    assert "gets retention.ms=-1" in restore(new, "--no-acls")
    same(seen(whole, "orders"), seen(new, "orders"))
    whole.rollway("cluster", "backup", "backup")
    same("single", json.loads(rollway("backup", "list", "backup", "--json"))[0]["generation"])
    whole.rollway("cluster", "backup", "backup", "--keep-last", 1)
    same([], glob.glob("backup/*-0/*") + glob.glob("backup/*.manifest"))
    rollway("backup", "verify", "backup")


@scenario("damage in the backup is found before anything is changed")
def _():
    backed_up()
    (piece,) = glob.glob("backup/data/t-0/*")
    with open(piece, "r+b") as f:
        f.write(b"\1")
    new = Broker()
    assert piece in restore(new, status=8)
    same([], new.topics())


@scenario("a batch keeps its offsets only in a closed topic, and only at its end")
def _():
    b = Broker()
    topic_id = b.create("t")

    def write_at(offset):
        data = batch([b"restored"])
        data = offset.to_bytes(8, "big") + data[8:12] + b"\xff\xff\xff\xfe" + data[16:]
        rows = [{"topic_id": topic_id, "partition_data": [{"index": 0, "records": data}]}]
        got = b.ask("Produce", 13, acks=-1, timeout_ms=60000, topic_data=rows, unlimited=True)
        return got["responses"][0]["partition_responses"][0]["error_message"]

    assert "max.message.bytes is 0" in write_at(0)
    b.configure("t", max_message_bytes=0)
    same("MESSAGE_TOO_LARGE", b.produce("t", 0, ["closed by an operator"])[0])
    same(None, write_at(0))
    for offset in 0, 2:
        assert "where the log ends" in write_at(offset)
    same(["restored"], values(b.read("t")))


@scenario("restored records stay for a retention period, however old they are")
def _():
    def write_expired(b, topic):
        b.create(topic, retention_ms=3600000)
        b.rollway("produce", topic, "-f", "json", stdin='{"timestamp":1000,"value":"old"}\n')

    def has_checked_retention(b):
        write_expired(b, "control")
        until(lambda: b.start_of("control") == 1, "retention does not run")

    old, often = Broker("log.initial.task.delay.ms=3600000"), "log.retention.check.interval.ms=20"
    write_expired(old, "t")
    old.rollway("cluster", "backup", "backup")
    rollway("log", "backup", old.data, "node")
    new, rebuilt, copied = Broker(often), Broker(often), Broker(often)
    restore(new)
    for b, backup in (rebuilt, "backup"), (copied, "node"):
        b.stop()
        b.wipe()
        rollway("log", "restore", backup, b.data)
        b.start()
    for b in new, rebuilt, copied:
        has_checked_retention(b)
        same((["old"], "3600000"), (values(b.read("t")), b.configs("t")["retention.ms"]))
    new.configure("t", rollway_restore_time_ms=1000)
    until(lambda: new.start_of("t") == 1, "the records outlive the period")


@scenario("offsets that no batch can span are skipped in several")
def _():
    old, far = Broker(), 5 << 30
    old.create("t")
    old.write("t", ["first"])
    old.stop()
    for path in glob.glob(old.data + "/t-0/0*") + glob.glob(old.data + "/t-0/.rollway-*"):
        os.remove(path)
    with open(f"{old.data}/t-0/{far:020}.log", "wb") as f:
        f.write(far.to_bytes(8, "big") + batch([b"far"])[8:])
    old.start()
    old.rollway("cluster", "backup", "backup")
    new = Broker()
    restore(new, "--keep-expired")
    same((far, [(far, None, "far")]), (new.start_of("t"), new.read("t")))


@scenario("a topic is continued only if all below its end holds, and a gap follows no record")
def _():
    old, new = backed_up(), Broker(*FEW)
    new.create("t", rollway_mask_patterns="19")
    restore(new)
    late = Producer(old, "late")
    late.init()
    old.write("t", ["x" * 600000])
    late.write("t", 0, b"open during the backup")
    old.write("t", ["y" * 600000])
    old.rollway("cluster", "backup", "backup")
    assert "continue" in restore(new)
    with open(f"{new.data}/t-0/{0:020}.log", "rb") as f:
        data, bases = f.read(), []
    while length := int.from_bytes(data[8:12], "big"):
        bases.append(int.from_bytes(data[:8], "big"))
        data = data[12 + length:]
    same([0, 20, 21], bases, "the empty offset 21 begins a batch")
    same("NONE", late.end(True))
    until(lambda: late.state().startswith("Complete"), "the markers")
    old.rollway("cluster", "backup", "backup")
    assert "lacks records below its end" in restore(new, status=7)


@scenario("a topic that a producer writes to after the plan is left as it was")
def _():
    b = backed_up()
    b.delete("t")
    b.create("t")
    before = b.configs("t")
    keyboard, terminal = pty.openpty()
    words = [b.executable, "cluster", "restore", "backup", "--keep-expired", "-b", b.address]
    with subprocess.Popen(words, stdin=terminal, stdout=subprocess.PIPE) as run:
        run.stdout.readline()
        b.write("t", ["in between"])
        os.write(keyboard, b"y\n")
        same(7, run.wait())
    same((before, 1), (b.configs("t"), b.write("t", ["next"])))


@scenario("a setting that is changed while the plan waits for a yes stays")
def _():
    b = backed_up()
    b.delete("t")
    b.create("t")
    keyboard, terminal = pty.openpty()
    words = [b.executable, "cluster", "restore", "backup", "-b", b.address]
    with subprocess.Popen(words, stdin=terminal, stdout=subprocess.PIPE) as run:
        run.stdout.readline()
        b.configure("t", max_message_bytes=54321)
        os.write(keyboard, b"y\n")
        same(0, run.wait())
    same(("54321", 20), (b.configs("t")["max.message.bytes"], b.end("t")))


@scenario("a topic with other records is opened again, if the restore that closed it was killed")
def _():
    b = backed_up()
    b.delete("t")
    restore(b)
    key = "rollway.restore.origin"
    origin = b.describe(OF_TOPIC, "t", [key])[1][key]["value"]
    b.delete("t")
    b.create("t")
    b.write("t", ["a stranger"])
    b.rollway("topic", "alter", "t", "--set=max.message.bytes=0", f"--set={key}={origin}",
              "--set=rollway.restore.pending=inherited")
    assert "other records" in restore(b, status=7)
    same(1, b.write("t", ["next"]))


@scenario("a topic that was saved empty deletes no records of its namesake")
def _():
    b, standby = backed_up(), Broker(*FEW)
    restore(standby)
    b.write("t", ["last"])
    b.delete_records("t", 0, 21)
    b.rollway("cluster", "backup", "backup")
    restore(standby)
    same(21, standby.start_of("t"))
    b.delete("t")
    b.create("t")
    b.write("t", ["a stranger"])
    assert "other records" in restore(b, status=7)
    same(["a stranger"], values(b.read("t")))


@scenario("a topic that an operator has closed stays closed")
def _():
    b = backed_up()
    for _ in "the original", "the restored one":
        restore(b)
        b.configure("t", max_message_bytes=0)
        assert "rejects writes" in restore(b)
        same("0", b.configs("t")["max.message.bytes"])
        b.delete("t")


@scenario("a user with few permissions makes a copy, or learns at once what is lacking")
def _():
    backed_up()
    b = Secured(*FEW)

    def copy(suffix, status=0):
        return restore(b, "t", "--suffix", suffix, status=status)

    b.allow("allow ANONYMOUS all topic *")
    b.allow("allow ANONYMOUS describe-configs cluster")
    assert "needs ClusterAction" in copy(".a", status=1)
    b.allow("allow ANONYMOUS cluster-action cluster")
    assert "may be open to more users" in copy(".a")
    b.allow("allow ANONYMOUS describe cluster")
    b.allow("allow ann read topic t")
    assert "gets no ACLs" in copy(".b", status=7)
    b.allow("deny bob read topic t")
    assert "original topic's DENY rules" in copy(".c", status=4)


@scenario("a collector that starts during a restore delivers its line whole afterwards")
def _():
    b, line = backed_up(), "long" * 1000
    b.configure("t", max_message_bytes=0, rollway_restore_pending="inherited")
    words = ["collect", write_file("app.log", line + "\n"), "--topic", "t", "--state", "state"]
    run = spawn([b.executable, *words, "--exit", "-b", b.address], "collect.out")
    until(lambda: "NOT_ENOUGH_REPLICAS" in text_of("collect.out"), lambda: text_of("collect.out"))
    restore(b)
    same(0, run.wait(), text_of("collect.out"))
    same(line + "\n", b.rollway("consume", "t", "-o", 20, "-e"))


@scenario("newer quotas stay, and the old audit log comes back as protected as it was")
def _():
    old, new = (Secured(*FEW, "rollway.audit.topic=audit", anonymous_admin=True) for _ in range(2))
    for b, rate in (old, 1000), (new, 2000):
        b.rollway("quota", "set", "user=ann", f"producer_byte_rate={rate}")
    old.rollway("acl", "deny", "ann", "read", "--topic", "audit")
    first = until(lambda: "audit" in old.topics() and seen(old, "audit"), "nothing is audited")
    old.rollway("cluster", "backup", "backup")
    for _ in range(2):
        assert "audit is restored as audit.restored" in restore(new)
    assert seen(new, "audit.restored").replace("audit.restored", "audit").startswith(first)
    same([2000], [q["value"] for q in json.loads(new.rollway("quota", "list", "--json"))])
    same(["audit", "audit.restored"],
         [acl["name"] for acl in json.loads(new.rollway("acl", "list", "--json"))])


@scenario("no schema id comes again, and an inherited retention yields only to a longer one")
def _():
    backed_up("log.retention.ms=86400000")
    rollway("log", "restore", "backup", here("node"))
    with Broker(*FEW, "log.retention.ms=3600000", data=here("node")) as b:
        same("86400000", b.configs("t")["retention.ms"])
    running = Broker(*FEW, "log.retention.ms=-1")
    restore(running)
    for b in running, Broker(*FEW, "log.retention.ms=-1", data=here("node")):
        same("-1", b.configs("t")["retention.ms"])
        b.rollway("schema", "register", "s", write_file("s.avsc", '"int"'))
        assert json.loads(b.rollway("schema", "export"))["highestId"] > 100000


@scenario("a batch that is on its way while a restore begins or ends is not called too large")
def _():
    def write(topic):
        while not has_ended:
            answers.add(b.produce(topic, 0, ["{}"] * 200)[0])

    b, answers, has_ended = Broker(), set(), False
    b.create("plain")
    b.create("masked", rollway_mask_fields="password")
    with ThreadPoolExecutor(4) as pool:
        writers = pool.map(write, ["plain", "masked"] * 2)
        try:
            for topic in ["plain", "masked"] * 25:
                b.configure(topic, max_message_bytes=0, rollway_restore_pending="inherited")
                b.alter(OF_TOPIC, topic, ("rollway.restore.pending", DELETE, None))
        finally:
            has_ended = True
        list(writers)
    same(set(), answers - {"NONE", "NOT_ENOUGH_REPLICAS"})


main()
