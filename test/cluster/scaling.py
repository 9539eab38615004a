#!/usr/bin/python3
"""Growing and shrinking by our commands, the replication throttle, and reading within a rack."""

import collections
import json
import os
import signal
import time

from kit import SPREAD, Cluster, main, new_topic, numbered, options, same, scenario, spawn, step
from kit import stays, text_of, until, write_file
from kit.clients import Reader, Writer, check, fill
from kit.health import is_missed
from kit.requests import OF_BROKER
from kit.transactions import Transactor

RACK_AWARE = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
THROTTLED = "%s.replication.throttled.%s"


def replicas(c, topic):
    return [p.replicas for p in c.settled(topic)]


def comes_to(c, topic, held, led=None):
    """held, led: {broker: partitions}"""
    seen = {}

    def has_come():
        now = c.settled(topic)
        seen["held"] = collections.Counter(r for p in now for r in p.replicas)
        seen["led"] = collections.Counter(p.leader for p in now)
        return seen["held"] == held and led in (None, seen["led"])

    until(has_come, lambda: f"{topic} is not spread as {held}, {led}, but {seen}")


def plan(c, *words):
    return json.loads(c.rollway(*words, "--dry", "--json"))


def refused(c, status, text, *words):
    done = c.running()[0].try_rollway(*words)
    assert (done.returncode, text in done.stderr) == (status, True), (words, done)


def for_all_brokers(node):
    return {key: row["value"] for key, row in node.describe(OF_BROKER, "")[1].items()}


def all_tell(c, key, value):
    until(
        lambda: all(for_all_brokers(n).get(key) == value for n in c.running()),
        f"{key} is not {value} at every broker",
    )


@scenario("a fourth broker takes its share; another is drained and removed")
def _():
    c = Cluster()
    c.create("t", SPREAD * 4)
    c.coordinator("none")  # which makes __consumer_offsets
    c.settled("__consumer_offsets")
    writer, reader = Writer(c, "t", 12), Reader(c, "t", 12)
    same([], plan(c, "cluster", "rebalance")["moves"], "the moves in an even cluster")
    refused(c, 1, "needs 3 brokers", "cluster", "drain", 2)
    refused(c, 5, "broker 9 does not run", "cluster", "drain", 9)
    refused(c, 5, "there is no broker 9", "cluster", "remove", 9)
    refused(c, 2, "node.id", "cluster", "drain", "two")
    c.add(4).start()
    c.formed()
    same(9 + 2, plan(c, "cluster", "rebalance")["copies"], "replicas to copy")
    same([list(r) for r in SPREAD * 4], replicas(c, "t"), "replicas after --dry")

    step("rebalance")
    c.rollway("cluster", "rebalance")
    comes_to(c, "t", dict.fromkeys((1, 2, 3, 4), 9), dict.fromkeys((1, 2, 3, 4), 3))
    same([], plan(c, "cluster", "rebalance")["moves"], "the moves of a second rebalance")
    writer.goes_on(2)

    step("drain")
    refused(c, 7, "broker 2 is empty, but it runs", "cluster", "remove", 2)
    comes_to(c, "t", dict.fromkeys((1, 3, 4), 12))
    all_tell(c, "rollway.drained.brokers", "2")
    assert all(2 not in m["to"] for m in plan(c, "cluster", "rebalance")["moves"])
    if options.controller == "rollway":
        c.admin("CreateTopics", 4, **new_topic("new", partitions=6, factor=2))
        comes_to(c, "new", dict.fromkeys((1, 3, 4), 4), dict.fromkeys((1, 3, 4), 2))
    until(lambda: not c[2].sizes(), "the drained broker keeps logs")

    step("remove")
    c[2].stop()
    c.formed()
    c.rollway("cluster", "remove", 2)
    all_tell(c, "rollway.drained.brokers", None)
    listed = c[1].ask("DescribeCluster", 2, include_fenced_brokers=True)["brokers"]
    same([1, 3, 4], sorted(b["broker_id"] for b in listed), "registered brokers")
    check(c, "t", [writer], [reader])


@scenario("a single broker grows into a cluster, with its groups and transactions")
def _():
    c = Cluster(start=False, combined=True, default_replication_factor=3)
    first = c[1]
    del c.brokers[1:], c.nodes[1:]
    first.keys = {"process.roles": "", "listeners": f"CLIENT://{first.address}"}
    first.keys["advertised.listeners"] = first.keys["listeners"]
    first.start()
    c.formed()
    c.bootstrap = first.address
    for topic in ("t", "x"):
        c.create(topic, [[1]] * 3, min_insync_replicas=1)
    writer, transactor = Writer(c, "t", 3), Transactor(c, "x", 3)
    reader = Reader(c, "t", 3, group="g", commits=True)
    transactor.goes_on()
    refused(c, 1, "the cluster has 1", "cluster", "grow", "--dry")

    step("it is started as a member, and two empty nodes beside it")
    first.stop()
    first.keys = {}
    for number in (2, 3):
        c.add(number, "broker,controller")
    quorum = ",".join("%s:%d" % (n.host, n.advertises["CONTROLLER"]) for n in c.nodes)
    c.start()
    refused(c, 1, "controller.quorum.bootstrap.servers", "cluster", "grow")
    first.stop()
    first.keys = {"controller.quorum.voters": "", "controller.quorum.bootstrap.servers": quorum}
    first.start()
    c.formed()
    c.rollway("cluster", "grow", "--limit", "100MiB")
    for topic in ("t", "x", "__consumer_offsets", "__transaction_state"):
        comes_to(c, topic, dict.fromkeys((1, 2, 3), 3), dict.fromkeys((1, 2, 3), 1))
    all_tell(c, "min.insync.replicas", "2")
    same([1, 2, 3], c.voter_ids(), "the voters")
    transactor.goes_on()

    step("the first node is lost for good")
    c.add(4).keys = {"controller.quorum.voters": "", "controller.quorum.bootstrap.servers": quorum}
    c[4].start()
    c.formed()
    first.kill()
    c.formed()
    c.rollway("cluster", "remove", 1)
    same([2, 3], c.voter_ids(), "the voters")
    comes_to(c, "t", dict.fromkeys((2, 3, 4), 3))
    transactor.goes_on()
    transactor.check()
    check(c, "t", [writer], [reader], once=False)


@scenario("a dead broker is replaced", long=True)
def _():
    c = Cluster()
    c.create("t", SPREAD)
    c.create("lonely", [[3]])
    writer = Writer(c, "t", 3)
    c[3].kill()
    is_missed(c, c[3])
    c.add(4).start()
    c.formed()
    c.settled("t")
    refused(c, 8, "broker 3 is down", "cluster", "rebalance")
    told = c[1].try_rollway("cluster", "adopt", "--check")
    assert told.returncode == 8 and "broker 3 is down" in told.stdout, told
    refused(c, 2, "give --check", "cluster", "adopt")
    refused(c, 8, "lonely-0 has no leader", "cluster", "remove", 3)
    c.delete("lonely")
    c.rollway("cluster", "remove", 3)
    comes_to(c, "t", dict.fromkeys((1, 2, 4), 3))
    check(c, "t", [writer])


@scenario("a limited change of replicas is interrupted, canceled, and taken up again")
def _():
    def interrupted():
        words = ["-b", c.bootstrap, "topic", "alter", "t", "-r", 3, "--limit", "1KiB"]
        command = spawn([options.program, *words], "alter.out")
        until(c.moving, lambda: "nothing moves: " + text_of("alter.out"))
        until(lambda: c[1].view().topics["t"][0].replicas != [1], "broker 1 shows no move")
        command.send_signal(signal.SIGINT)
        same(130, command.wait(), "the exit code")
        all_tell(c, THROTTLED % ("leader", "rate"), "1024")
        same({"t"}, c.moving(), "what moves")

    c = Cluster()
    c.create("t", [[1]])
    fill(c, "t", 3)
    refused(c, 1, "t needs 4 brokers", "topic", "alter", "t", "-r", 4)
    refused(c, 5, "no topic u", "topic", "alter", "u", "-r", 2)
    refused(c, 2, "--replicas must be from 1 to 32", "topic", "alter", "t", "-r", 0)
    assert 6e6 < plan(c, "topic", "alter", "t", "-r", 3)["bytes"] < 7e6
    interrupted()
    c.rollway("cluster", "rebalance", "--cancel")
    comes_to(c, "t", {1: 1})
    all_tell(c, "rollway.move.limit", None)
    interrupted()
    c.rollway("topic", "alter", "t", "-r", 3, "--limit", "1GiB")
    comes_to(c, "t", {1: 1, 2: 1, 3: 1}, {1: 1})
    all_tell(c, THROTTLED % ("leader", "rate"), None)
    same("", c[1].configs("t")[THROTTLED % ("follower", "replicas")], "the throttled replicas")
    same(300, len(c.equal_replicas("t")[0]), "records")
    leader = c.settled("t")[0].leader
    c.rollway("topic", "alter", "t", "-r", 1)
    comes_to(c, "t", {leader: 1})


@scenario("every cancellation that is refused is named, and the other moves are canceled")
def _():
    def cancel(*words):
        return c[1].try_rollway("cluster", "rebalance", "--cancel", *words)

    c = Cluster(start=False)
    c.add(4)
    c.start()
    c.create("t", [[2], [2], [1]], min_insync_replicas=1)
    c[4].stop()
    c.reassign("t", {0: [3, 4], 1: [3, 4], 2: [4]})
    until(lambda: all(3 in p.isr for p in c.partitions("t")[:2]), "broker 3 is not in sync")
    c[2].stop()
    until(lambda: all(p.isr == [3] for p in c.partitions("t")[:2]), "broker 2 is still in sync")
    same("would ask to cancel: moves 3\n", cancel("--dry").stdout)
    done = cancel()
    same((7, "canceled: moves 1, refused 2\n"), (done.returncode, done.stdout), done.stderr)
    assert all(f"reassignment of t-{i}" in done.stderr for i in (0, 1)), done.stderr
    done = cancel("--json")
    rows = [{"topic": "t", "partition": i} for i in (0, 1)]
    same({"dry": False, "canceled": 0, "refused": rows}, json.loads(done.stdout))
    same(7, done.returncode, "the exit code")


@scenario("the removal of a broker that runs says how to keep it")
def _():
    refused(Cluster(), 7, "drain --undo", "cluster", "remove", 3)


@scenario("a first or later backup takes no replica that has moved away for a loss")
def _():
    c = Cluster(combined=True)
    c.create("t", [[1, 2]])
    fill(c, "t", 1)
    c[1].stop()
    c[1].start()
    c.formed()
    c[1].rollway("log", "backup", c[1].data, "earlier")
    c.reassign("t", {0: [2, 3]})
    until(lambda: not os.path.exists(c[1].data + "/t-0"), "broker 1 still has the partition")
    c[1].rollway("log", "backup", c[1].data, "earlier")
    assert "\nt 0 " in text_of(c[1].data + "/recovery-point-offset-checkpoint")
    for node in (c[1], c[2]):
        node.rollway("log", "backup", node.data, node.dir + "/backup")


@scenario("a limit for moves does not hold back a replica that returns; one set by hand does")
def _():
    def is_in_sync():
        return 2 in c[1].view().topics["t"][0].isr

    def returns():
        c[2].stop()
        fill(c, "t", 1)  # a quarter of an hour at the rate
        c[2].start()

    def catches_up_beside_the_move():
        returns()
        until(is_in_sync, "it is held back")
        same({"t"}, c.moving(), "what moves")

    def set_for_all(*words):
        c.rollway("cluster", "config", "set", *words)

    c = Cluster()
    c.create("t", [[1, 2]], min_insync_replicas=1)
    fill(c, "t", 1)
    rates = [THROTTLED % (side, "rate") for side in ("leader", "follower")]
    lists = [THROTTLED % (side, "replicas") for side in ("leader", "follower")]
    step("--limit")
    words = ["-b", c.bootstrap, "topic", "alter", "t", "-r", 3, "--limit", "1KiB"]
    command = spawn([options.program, *words], "alter.out")
    until(c.moving, lambda: "nothing moves: " + text_of("alter.out"))
    command.send_signal(signal.SIGINT)
    command.wait()
    c.configure("t", **dict.fromkeys(lists, "*"))  # as for a topic with many partitions
    catches_up_beside_the_move()
    step("as kafka-reassign-partitions sets it")
    c.configure("t", **dict(zip(lists, ("0:1,0:2", "0:3"))))
    set_for_all("--delete", "rollway.move.limit")
    catches_up_beside_the_move()
    step("the balancer's")
    set_for_all("rollway.balance.dead.broker.ms=1h", "rollway.balance.bytes.per.second=1024")
    set_for_all("--delete", rates[0], "--delete", rates[1])
    catches_up_beside_the_move()
    step("by hand")
    c.configure("t", **dict.fromkeys(lists, "*"))
    set_for_all(rates[0] + "=1024")
    all_tell(c, rates[0], "1024")
    returns()
    c.formed()
    stays(lambda: not is_in_sync(), "it is not held back", 1)


def throttle_holds(side):
    c = Cluster()
    c.create("t", [[1, 2]] * 2)
    c.create("other", [[1]])
    for topic, partition in (("t", 0), ("t", 1), ("other", 0)):
        fill(c, topic, 2, partition)
    began = time.monotonic()
    c.rollway("cluster", "config", "set", THROTTLED % (side, "rate") + "=10000")
    listed = "0:1,1:1" if side == "leader" else "0:3,1:3"
    c.configure("t", **{THROTTLED % (side, "replicas"): listed})
    c.reassign("t", {0: [1, 2, 3], 1: [1, 2, 3]})
    step("what is in sync or not listed goes at full speed")
    fill(c, "t", 1)
    c.reassign("other", {0: [1, 3]})
    until(lambda: c.moving() == {"t"}, "the other topic is held back, or this one is not")
    step("the rate is raised")
    left = sum(size - c[3].sizes().get(key, 0) for key, size in c[1].sizes().items() if "t" in key)
    left -= 10000 * (time.monotonic() - began)
    began = time.monotonic()
    c.rollway("cluster", "config", "set", THROTTLED % (side, "rate") + "=2000000")
    until(lambda: not c.moving(), "the move does not end")
    # Each partition may overdraw by one portion; a slow machine can only take longer.
    took, least = time.monotonic() - began, (left - 1e6) / 2e6
    assert took >= least > 0, f"{left} bytes took {took} s"
    c.equal_replicas("t")


@scenario("the leader's throttle holds back only what is listed and behind", long=True)
def _():
    throttle_holds("leader")


@scenario("so does the follower's", long=True)
def _():
    throttle_holds("follower")


@scenario("kafka-reassign-partitions --throttle", long=True)
def _():
    c = Cluster()
    c.create("t", [[1]])
    fill(c, "t", 3)
    moves = {"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [2]}]}
    tool = ["kafka-reassign-partitions", "--reassignment-json-file"]
    tool.append(write_file("moves.json", json.dumps(moves)))
    c.tool(*tool, "--execute", "--throttle", "1000")
    assert "still in progress" in c.tool(*tool, "--verify")
    c.tool(*tool, "--execute", "--additional", "--throttle", "100000000")
    comes_to(c, "t", {2: 1})
    same(300, len(c.read("t")), "records")


@scenario("a consumer reads from the replica in its rack, and from the leader when that goes")
def _():
    def ask(node, rack, offset=0):
        rows = [{"partition": 0, "fetch_offset": offset, "partition_max_bytes": 1000}]
        got = node.ask("Fetch", 11, rack_id=rack, topics=[{"topic": "t", "partitions": rows}])
        row = got["responses"][0]["partitions"][0]
        return row["error_code"], row["preferred_read_replica"], bool(row["records"])

    def served_by(node):
        labels = 'rollway_namespace="kafka",rollway_topic="t",rollway_request="consume"'
        return node.metric("rollway_kafka_request_bytes_total{" + labels)

    def has_read(count):
        until(lambda: reader.sound() and len(reader.seen) >= count, "the consumer does not read on")

    # A follower must hear of a commit without waiting for its fetch to end.
    patient = {"replica_fetch_wait_max_ms": 300000, "replica_lag_time_max_ms": 900000}
    c = Cluster(start=False, replica_selector_class=RACK_AWARE, **patient)
    for node in c.brokers:
        node.keys["broker.rack"] = f"r{node.id}"
    c.start()
    c.create("t")
    c.write("t", numbered("a", 5))
    until(lambda: ask(c[1], "r3") == (0, 3, False), "the leader does not name broker 3")
    until(lambda: ask(c[3], "r3") == (0, -1, True), "broker 3 does not serve")
    same([(0, -1, True)] * 3, [ask(c[1], rack) for rack in ("r1", "far", "")], "the leader")
    same([(6, -1, False)] * 2, [ask(c[3], ""), ask(c[3], "r3", 99)], "the follower")
    before = served_by(c[1]), served_by(c[3])
    reader = Reader(c, "t", client_rack="r3")
    c.write("t", numbered("b", 5))
    has_read(10)
    assert served_by(c[1]) == before[0] and served_by(c[3]) > before[1]
    c.reassign("t", {0: [1, 2]})
    until(lambda: ("t", 0) not in c[3].sizes(), "broker 3 keeps its replica")
    reader.finish()
    same(list(range(10)), [s.offset for s in reader.seen], "offsets")
    same((6, -1, False), ask(c[3], "r3"), "the former follower")
    until(lambda: ask(c[1], "r3") == (0, -1, True), "the leader does not serve")


main()
