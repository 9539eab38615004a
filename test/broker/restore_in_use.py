"""Restores beside clients, tools and backups that keep running: restore_in_use.py ROLLWAY"""

import json

from kit import Broker, errors, main, numbered, same, scenario, spawn, text_of, until, values
from kit.group_requests import commit, enter, pulse
from kit.letters import reject_all
from kit.requests import DELETE, OF_TOPIC
from kit.schemas import framed, record, register
from kit.secured import Secured, basic
from kit.txn_requests import Producer

FEW = ("offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")
LONG_SESSIONS = [f"group.consumer.{key}session.timeout.ms=3600000" for key in ("", "max.")]
OLD = numbered("old", 10)


def restore(b, *more, status=0):
    done = b.try_rollway("cluster", "restore", "backup", "-y", *more)
    same(status, done.returncode, done.stderr)
    return done.stdout + done.stderr


def delete_after_backup(b):
    b.create("t", 2, max_message_bytes=77777)
    b.write("t", OLD)
    until(lambda: not errors(b.coordinator("g").ask(
        "OffsetCommit", 8, **commit("g", "t", {0: 7}))), "the offset is not committed")
    b.rollway("cluster", "backup", "backup")
    b.delete("t")
    return b


def check_restored(b):
    same((OLD, {0: 7}), (values(b.read("t")), b.committed("g", "t", [0])))
    same("77777", b.configs("t")["max.message.bytes"])


def heartbeat(b, request):
    assert not errors(b.ask("ConsumerGroupHeartbeat", 1, **request))


def copies(b):
    return sorted(topic for topic in b.topics() if topic.startswith("t."))


def begin_replacing(b, *more):
    """Returns a restore that waits for a transaction, and that transaction's producer."""
    b.create("t")
    late = Producer(b, "late")
    late.init()
    late.write("t", 0, b"late")
    words = ["cluster", "restore", "backup", "t", *more, "-y", "--replace", "-b", b.address]
    run = spawn([b.executable, *words], "out")
    until(lambda: "waiting for an open transaction" in text_of("out"), lambda: text_of("out"))
    return run, late


def interrupt_replacing(b):
    run, late = begin_replacing(b)
    run.kill()
    run.wait()
    return late


@scenario("--replace aborts a transaction that stays open in the closed topic, and no other")
def _():
    b = delete_after_backup(Broker(*FEW))
    b.create("other")
    elsewhere = Producer(b, "elsewhere")
    elsewhere.init()
    elsewhere.write("other", 0, b"open")
    run, late = begin_replacing(b)
    same(0, run.wait(), text_of("out"))
    assert "aborted the transaction of late" in text_of("out"), text_of("out")
    same(("PRODUCER_FENCED", "NONE"), (late.end(True), elsewhere.end(True)))
    check_restored(b)


@scenario("--replace finds the deleted topic behind a later backup, and preserves its namesake")
def _():
    b = delete_after_backup(Secured(*FEW, anonymous_admin=True))
    b.allow("deny bob read topic t")
    b.create("t.recreated")
    b.create("t", rollway_mask_fields="password")
    b.write("t", ["trimmed", "new"], key="k")
    b.delete_records("t", 0, 1)
    new = b.read("t")
    same(1, restore(b, "t", status=7).count("hint: --replace"))
    b.rollway("cluster", "backup", "backup")
    assert "hint: --replace" in restore(b, "t", status=7)
    for _ in "before the next backup", "after it":
        for _ in range(2):
            restore(b, "t", "--replace")
        b.rollway("cluster", "backup", "backup")
    check_restored(b)
    same((["t.recreated", "t.recreated.2"], new), (copies(b), b.read("t.recreated.2")))
    assert "t.recreated.2" in b.rollway("acl", "list")
    b.write("t", ["password=secret"])
    assert "secret" not in values(b.read("t"))[-1]


@scenario("--replace changes nothing while a group whose offsets it must restore has members")
def _():
    b = delete_after_backup(Broker(*FEW, *LONG_SESSIONS))
    b.create("t")
    assert not errors(b.ask("OffsetCommit", 8, **commit("g", "t", {0: 9})))
    heartbeat(b, enter("g", "m", "t"))
    heartbeat(b, enter("unrelated", "m", "u"))
    for more in ["t", "--dry"], ["t"], []:
        assert "have members: g\nhint: stop" in restore(b, "--replace", *more, status=6)
    same(("NONE", []), (b.produce("t", 0, ["new"])[0], copies(b)))
    for more in ["--replace", "--no-groups"], ["--suffix", ".old"]:
        assert "members" not in restore(b, "t", "--dry", *more)
    heartbeat(b, pulse("g", "m", -1))
    restore(b, "t", "--replace")
    check_restored(b)
    heartbeat(b, enter("g", "m", "t"))
    assert "members" not in restore(b, "--replace")


@scenario("a plain or resumed restore only warns of a group's members")
def _():
    b = delete_after_backup(Broker(*FEW, *LONG_SESSIONS))
    heartbeat(b, enter("g", "m", "t"))
    for more, status in (["--dry"], 0), ([], 7), (["--replace"], 7):
        assert "warning: these groups have members: g;" in restore(b, *more, status=status)
    heartbeat(b, pulse("g", "m", -1))
    restore(b, "--replace")
    check_restored(b)


@scenario("a replacement cluster's backup advises a restore, whose plan creates no topic")
def _():
    delete_after_backup(Broker(*FEW))
    new = Broker(*FEW)
    hint = new.try_rollway("cluster", "backup", "backup").stderr
    assert hint.index("cluster restore") < hint.index("--accept-loss"), hint
    restore(new, "--replace", "--dry")
    same([], new.ask("Metadata", 9, topics=None)["topics"])


@scenario("an interrupted --replace resumes, and loses no transaction that commits late")
def _():
    b = delete_after_backup(Broker(*FEW))
    late = interrupt_replacing(b)
    same("NOT_ENOUGH_REPLICAS", b.produce("t", 0, ["waits"])[0])
    b.rollway("cluster", "backup", "backup", status=7)  # it lacks the closed topics
    same("NONE", late.end(True))
    restore(b, "t", "--replace")
    check_restored(b)
    same((["t.recreated"], ["late"]), (copies(b), values(b.read("t.recreated"))))


@scenario("no client recreates a topic while it is replaced, and an empty copy is removed")
def _():
    b = delete_after_backup(Broker(*FEW, "auto.create.topics.enable=true"))
    interrupt_replacing(b)
    b.delete("t")
    b.ask("Metadata", 9, topics=[{"name": "t"}, {"name": "u"}], allow_auto_topic_creation=True)
    until(lambda: "u" in b.topics(), "topics are not created automatically")
    assert "t" not in b.topics()
    assert "only its saved settings" in restore(b, "t", "--replace")
    check_restored(b)
    same([], copies(b))


@scenario("--replace keeps every acknowledged change of settings, and rejects one it would lose")
def _():
    b = Broker(*FEW)
    b.create("u", retention_bytes=1000000)
    b.write("u", OLD)
    delete_after_backup(b).delete("u")
    b.create("u", segment_ms=7000000)
    run, late = begin_replacing(b, "u")
    b.configure("u", retention_bytes=2000000, max_message_bytes=55555)
    b.rollway("topic", "alter", "u", "--delete", "segment.ms")
    for key in "retention.bytes", "max.message.bytes":
        assert "being replaced" in b.rollway("topic", "alter", "t", f"--set={key}=9999", status=5)
    assert "u.recreated" not in b.topics() and b.end("u") == 0
    same("NONE", late.end(True))
    same(0, run.wait(), text_of("out"))
    check_restored(b)
    same("-1", b.configs("t")["retention.bytes"])
    same(["2000000", "55555", b.configs("t")["segment.ms"]],
         [b.configs("u")[key] for key in ("retention.bytes", "max.message.bytes", "segment.ms")])


@scenario("--replace preserves records that arrive after the seal")
def _():
    b = delete_after_backup(Broker(*FEW))
    run, late = begin_replacing(b)
    b.configure("t", max_message_bytes=1000, rollway_restore_pending="inherited")
    b.write("t", ["later"])
    b.configure("t", max_message_bytes=0, rollway_restore_pending="inherited")
    until(lambda: b.produce("t", 0, ["x" * 2000])[0] == "NOT_ENOUGH_REPLICAS", "t stays open")
    same("NONE", late.end(True))
    same(0, run.wait(), text_of("out"))
    same(["late", "later"], values(b.read("t.recreated")))


@scenario("dead letters wait for a closed topic, and deleting max.message.bytes opens it")
def _():
    b = Broker(*FEW, "share.coordinator.state.topic.num.partitions=1")
    b.create("dead", max_message_bytes=0, rollway_restore_pending=1000)
    b.create("t")
    b.write("t", ["rejected"])
    reject_all(b, "t")
    until(lambda: b.end("dead") or "dead letters" in b.log(), "no attempt to write them")
    same(0, b.end("dead"))
    b.rollway("topic", "alter", "dead", "t", "--delete", "max.message.bytes")
    until(lambda: b.end("dead") == 1, "no dead letter")
    b.write("dead", ["x" * 2000])


@scenario("--replace checks permissions and warns of ACLs first; the copy keeps DENY rules")
def _():
    b = Secured(*FEW)
    b.allow("deny bob read topic t", "allow eve read topic t.*", *(
        f"allow ANONYMOUS {right}"
        for right in ("all topic *", "all group *", "alter cluster", "describe-configs cluster")))
    delete_after_backup(b).create("t")
    assert "ClusterAction" in restore(b, "t", "--replace", status=4)
    same(("NONE", []), (b.produce("t", 0, ["new"])[0], copies(b)))
    b.allow("allow ANONYMOUS all cluster")
    plan = restore(b, "t", "--replace", "--no-acls", "--dry")
    assert "eve has permissions on t.recreated" in plan and "--suffix" not in plan, plan
    same([], copies(b))
    restore(b, "t", "--replace", "--no-acls")
    assert "t.recreated" in b.rollway("acl", "list")


@scenario("a restore of all topics names the command that replaces an empty namesake")
def _():
    b = Broker(*FEW)
    b.create("t")
    b.rollway("cluster", "backup", "backup")
    b.delete("t")
    delete_after_backup(b).create("t")
    for _ in range(10):
        b.rollway("cluster", "backup", "backup")
    for more in [], ["--replace"]:
        advice = restore(b, *more).split("deleted topic, run: rollway ")[1].splitlines()[0]
    b.rollway(*advice.split(), "-y")
    check_restored(b)
    same([], copies(b))
    b.rollway("cluster", "backup", "backup")
    assert "recreated" not in restore(b)


@scenario("--replace restores the settings of a topic that had no records, once")
def _():
    b = Broker(*FEW)
    b.create("t", rollway_mask_fields="password")
    b.rollway("cluster", "backup", "backup")
    b.delete("t")
    b.create("t")
    b.write("t", ["new"])
    for more in ["t"], ["t"], []:
        restore(b, "--replace", *more)
        b.write("t", ["password=secret"])
    same(["password=***"] * 3, values(b.read("t")))
    same((["t.recreated"], ["new"]), (copies(b), values(b.read("t.recreated"))))


@scenario("binary keys hide no missing schema from a backup, which reports what it cannot check")
def _():
    b = Secured("rollway.http.schemas=on")
    register(b, "hidden", record("a"), basic("admin"))
    b.allow(*(f"allow ANONYMOUS {right}" for right in (
        "all topic t", "describe cluster", "describe-configs cluster")))
    b.create("t")
    for number in range(2, 103):
        b.write("t", ["plain"], key=framed(number, b"abc").decode())
    for _ in range(2):
        done = b.try_rollway("cluster", "backup", "backup", "--visible-only")
        same((0, True), (done.returncode, "hidden schemas of t," in done.stderr), done.stderr)
    b.write("t", [framed(1).decode()])
    done = b.try_rollway("cluster", "backup", "another", "--visible-only")
    same((7, True), (done.returncode, "needed to decode t-0" in done.stderr), done.stderr)


@scenario("a backup during a restore does not cost the committed offsets")
def _():
    b, new = delete_after_backup(Broker(*FEW)), Broker(*FEW)
    b.create("t", 2, max_message_bytes=0, rollway_restore_pending=77777)
    b.rollway("cluster", "backup", "backup")
    assert "lacks records that t had" in restore(new, "--point-in-time", status=1)
    for cluster in b, new:
        restore(cluster)
        check_restored(cluster)


@scenario("backups continue after a restore has masked the records")
def _():
    b = Broker(*FEW)
    b.create("t")
    b.write("t", ["password=secret"])
    b.configure("t", rollway_mask_fields="password")
    b.rollway("cluster", "backup", "backup")
    b.delete("t")
    restore(b)
    b.rollway("cluster", "backup", "backup")


@scenario("declared settings do not open a topic that is being restored, and apply afterwards")
def _():
    b = delete_after_backup(Broker(*FEW))
    for topic in "t", "abandoned":
        b.create(topic, 2, max_message_bytes=0, rollway_restore_pending=1000)
        declared = {"resource_type": OF_TOPIC, "resource_name": topic, "configs": []}
        assert not errors(b.ask("AlterConfigs", 2, resources=[declared]))
        b.configure(topic, max_message_bytes=54321)
        same("NOT_ENOUGH_REPLICAS", b.produce(topic, 0, ["too early"])[0])
    restore(b)
    b.alter(OF_TOPIC, "abandoned", ("rollway.restore.pending", DELETE, None))
    same(["54321"] * 2, [b.configs(topic)["max.message.bytes"] for topic in ("t", "abandoned")])


def corrupt(b, *texts):
    b.stop()
    with open(f"{b.data}/u-0/{0:020}.log", "r+b") as f:
        stored = f.read()
        for text in texts:
            f.seek(stored.index(text))
            f.write(b"X")
    b.start()
    b.try_rollway("consume", "u", "-e")
    until(lambda: "--repair-only" in b.try_rollway("cluster", "health").stdout, "no advice")


@scenario("the repair that health advises restores no deleted topic and no removed quota")
def _():
    b = Broker(*FEW)
    b.rollway("quota", "set", "user=ann", "producer_byte_rate=1000")
    b.create("u")
    for value in "first", "second", "third":
        b.write("u", [value])
    delete_after_backup(b)
    b.rollway("quota", "remove", "user=ann")
    corrupt(b, b"second")
    restore(b, "--repair-only")
    same(["first", "second", "third"], values(b.read("u")))
    same((False, []), ("t" in b.topics(), json.loads(b.rollway("quota", "list", "--json"))))


@scenario("health advises the repair first, which reports what it repaired and what remains")
def _():
    b = Broker(*FEW)
    b.create("u")
    for value in "first", "second", "third", "fourth", "fifth":
        b.write("u", [value])
        if value == "third":
            b.rollway("cluster", "backup", "backup")
    corrupt(b, b"second", b"fourth")
    b.fetch("u", 0, 3)
    until(lambda: "1-1, 3-3" in b.try_rollway("cluster", "health").stdout, "not both are found")
    advice = b.try_rollway("cluster", "health").stdout
    assert advice.index("--repair-only") < advice.index("give-up"), advice
    for repaired in "offsets 1-1 were repaired; ", "":
        report = restore(b, "--repair-only", status=7)
        assert f"broker 1: {repaired}offsets 3-3 remain" in report, report


main()
