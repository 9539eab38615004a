#!/usr/bin/python3
"""Nodes that live and send heartbeats, but do not do their work. In each scenario
replica.lag.time.max.ms is either never reached or not what ends the wait."""

import contextlib
import glob
import itertools
import os

from kit import SPREAD, Cluster, Skip, errors, main, new_topic, options, same, scenario, stays, step
from kit import until, values
from kit.ailments import FAIL, HANG, NO_SPACE, READS, SYNCS, WRITES, ailing, take
from kit.clients import Writer, check
from kit.health import is_healthy, is_missed, is_named, is_reported
from kit.relays import BETWEEN_NODES, Relays
from kit.requests import produce_request

NEVER_MS = 3600000


def three_nodes(**keys):
    return Cluster(voters=3 if options.controller == "rollway" else 1, **keys)


def led_by(c, node):
    return [(node.id, *(n.id for n in c.brokers if n is not node))]


def with_patient_nodes(*numbers):
    """These do not call a link broken within the scenario, which would move leaders too."""
    c = Cluster(network=Relays(), start=False)
    for number in numbers:
        c[number].keys["broker.session.timeout.ms"] = NEVER_MS
    c.start()
    return c


@contextlib.contextmanager
def slow_alike(c, writer, ms):
    """A node that was slow before or after the others would rightly step back."""
    with contextlib.ExitStack() as slow:
        with writer.resting():
            for node in c.brokers:
                slow.enter_context(ailing(node, SYNCS, take(ms)))
        yield
        with writer.resting():
            slow.close()


def ordinary(c):
    active = c.active_controller()
    return next(n for n in c.brokers if n is not active)


def has_left(c, node, topic):
    """As the node itself tells clients."""
    until(
        lambda: all(node.id not in (p.leader, *p.isr) for p in node.view().topics[topic]),
        lambda: f"{node} stays: {node.view().topics[topic]}",
    )


def has_logged(node, *words):
    def is_there():
        return any(all(word in line for word in words) for line in node.log().splitlines())

    until(is_there, f"{node} has no line with {words}")


def send(node, topic, ms=100):
    """A record whose answer nobody waits for."""
    with contextlib.suppress(OSError):
        fields = produce_request(topic, {0: ["try"]}, ms=ms)
        node.ask("Produce", 8, seconds=ms / 1000 + 0.4, **fields)


def commit(c, text=""):
    row = {"partition_index": 0, "committed_offset": 1, "committed_metadata": text}
    topics = [{"name": "t", "partitions": [row]}]
    fields = {"group_id": "g", "generation_id_or_member_epoch": -1, "topics": topics}
    answer = c.coordinator("g").ask("OffsetCommit", 7, **fields)
    return not answer["topics"][0]["partitions"][0]["error_code"]


@scenario("the syncs of a leader hang, which is the active controller")
def _():
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS)
    active = c.active_controller()
    sick = active if active in c.brokers else c[1]
    c.create("t", led_by(c, sick))
    c.create("idle", SPREAD)
    c.create("own", [(sick.id,)])
    c.write("own", ["only here"])
    writer = Writer(c, "t")
    writer.goes_on()
    with ailing(sick, SYNCS, HANG):
        writer.goes_on()
        step("it gives up what is idle too, and the quorum")
        has_left(c, sick, "idle")
        until(lambda: c.active_controller() is not sick, "it does not resign")
        is_reported(c, sick, "sync_overdue")
        step("it goes on learning, and serves what nobody else has")
        request = new_topic("new", led_by(c, sick))
        c.admin("CreateTopics", 4, again=["TOPIC_ALREADY_EXISTS"], **request)
        until(lambda: "new" in sick.view().topics, "its metadata stands still")
        c.write("new", ["first"])
        same(["only here"], values(c.read("own")), "its own topic")
    step("the disk is back")
    is_healthy(c)
    check(c, "t", [writer])


@scenario("a node that is only a controller ends when its metadata log fails")
def _():
    if options.controller != "rollway":
        raise Skip("the voters are Apache Kafka's")
    c = Cluster()
    sick = c.add_controller(101, "rollway")
    sick.start()
    until(lambda: sick.get("/readyz")[0] == 200, "it does not follow the quorum")
    sick.may_end = True
    with ailing(sick, SYNCS, FAIL, sick.segments("__cluster_metadata")):  # not its vote
        c.create("t")
        until(lambda: sick.process.poll(), "it does not end with an error")
    has_logged(sick, "level=error", "the metadata log", "input/output error")


@scenario("a voter whose metadata log cannot be synced ends and says why, and the others go on")
def _():
    if options.controller != "rollway":
        raise Skip("the voters are Apache Kafka's")
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS)
    sick = ordinary(c)
    c.create("t", led_by(c, sick))
    writer = Writer(c, "t")
    writer.goes_on()
    sick.may_end = True
    with ailing(sick, SYNCS, FAIL):
        c.away.add(sick)
        until(lambda: sick.process.poll(), "it does not end with an error")
    has_logged(sick, "level=error", "the metadata log", "input/output error")
    is_missed(c, sick)
    writer.goes_on()
    sick.start()
    c.away.clear()
    is_healthy(c)
    check(c, "t", [writer])


@scenario("a follower whose syncs crawl leaves, and stays out until they are quick")
def _():
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS)
    c.create("t")
    c.create("all", min_insync_replicas=3)
    writers = [Writer(c, "t"), Writer(c, "all")]
    with ailing(c[3], SYNCS, take(500)):
        until(lambda: c.partitions("t")[0].isr == [1, 2], "it stays in sync")
        has_logged(c[1], "left in-sync sets", "broker=3", "first=t-0")
        is_reported(c, c[1], "follower_slow")
        stays(lambda: 3 not in c[1].view().topics["t"][0].isr, "it is taken back", 3)
        same([1, 2, 3], c.partitions("all")[0].isr, "where it is needed, in sync is")
        writers[1].goes_on()
    check(c, "t", writers[:1])


@scenario("a leader that cannot send its log hands over")
def _():
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS)
    c.create("t")
    large = ["x" * 200000]  # a small one would be copied into the answer
    c.write("t", large)

    def has_moved():
        with contextlib.suppress(OSError, AssertionError):
            c[1].fetch("t", 0, 0)
        return c.partitions("t")[0].leader != 1

    with ailing(c[1], "sendfile", FAIL, c[1].segments("t")):
        until(has_moved, "it leads on")
        has_logged(c[1], "cause=log_failed")  # it ends soon, since other ways to read work
        same(large, values(c.read("t")), "the records")


@scenario("a follower that is elected while its direct write hangs serves when that is undone")
def _():
    c = Cluster(
        replica_lag_time_max_ms=NEVER_MS,
        rollway_search_default="off",
        queued_max_requests=32,  # too few for a stream, which has no direct writes
    )
    c.create("t", [(1, 2)])
    c.write("t", ["before"])
    copied = c[2].metric("rollway_replica_fetched_bytes_total")
    with ailing(c[2], "pwrite64", HANG, c[2].segments("t")):
        same("NONE", c[1].produce("t", 0, ["x" * 400000], acks=1)[0])
        until(lambda: c[2].metric("rollway_replica_fetched_bytes_total") > copied, "no fetch")
        c[1].kill()
        until(lambda: c[2].view().topics["t"][0].leader == 2, "it is not elected")
        same("NOT_LEADER_OR_FOLLOWER", c[2].produce("t", 0, ["early"], acks=1)[0])
    c[1].start()
    large = ["y" * 400000]
    c.write("t", large)
    same(["before", *large], values(c.equal_replicas("t")[0]), "the records")


@scenario("a follower that is elected while its direct write hangs for good hands over", long=True)
def _():
    c = Cluster(
        replica_lag_time_max_ms=NEVER_MS,
        rollway_search_default="off",
        queued_max_requests=32,  # too few for a stream, which has no direct writes
    )
    c.create("t", [(1, 2, 3)])
    c.write("t", ["before"])
    copied = c[2].metric("rollway_replica_fetched_bytes_total")
    with ailing(c[2], "pwrite64", HANG, c[2].segments("t")):
        same("NONE", c[1].produce("t", 0, ["x" * 400000], acks=1)[0])
        until(lambda: c[2].metric("rollway_replica_fetched_bytes_total") > copied, "no fetch")
        c[1].kill()
        until(lambda: c[3].view().topics["t"][0].leader == 3, "it stays")


@scenario("a leader that no follower reaches hands over")
def _():
    c = with_patient_nodes(2, 3)
    c.create("t")
    c.write("t", ["before"])
    c.network.cuts = {(n, c[1], "INNER") for n in (c[2], c[3], None)}
    send(c[1], "t")
    until(lambda: c.partitions("t")[0].leader != 1, "it leads on")
    is_reported(c, c[1], "followers_cut_off")
    c.write("t", ["meanwhile"])


@scenario("a broker that another cannot reach gives up idle leaders, and does not get them back")
def _():
    if options.controller != "rollway":
        raise Skip("Apache Kafka's controllers are not told of links")
    c = Cluster(network=Relays())
    c.create("idle")
    c.create("own", [(1,)])
    c.network.cuts = {(c[3], c[1], "INNER")}
    until(lambda: c.partitions("idle")[0].leader != 1, "it leads on")
    same({0: "PREFERRED_LEADER_NOT_AVAILABLE"}, c.elect("idle", [0]), "an election")
    is_reported(c, c[1], "link_broken")
    is_named(c, r"^broker 3: .*broker 1.*\[link_broken\]$")
    c.write("own", ["only here"])
    c.write("idle", ["to all"])
    c.mend()
    is_healthy(c)
    c.lead("idle", {0: 1})


@scenario("a broker that was cut off takes no leader from the one that it reaches last")
def _():
    if options.controller != "rollway":
        raise Skip("Apache Kafka's controllers are not told of links")
    c = Cluster(network=Relays())
    c.create("idle", [(3, 2, 1)])
    c.cut_off(c[1])
    until(lambda: c[1].log().count("cause=link_broken ") >= 2, "it does not miss the others")
    step("node 1 reaches all but node 3 again")
    c.network.cuts = {(c[1], c[3], "INNER")}
    until(lambda: 1 in c[2].view().brokers, "it stays fenced")
    stays(lambda: c[2].view().topics["idle"][0].leader == 3, "node 3 is blamed at once", 3.5)
    step("that link stays broken")
    until(lambda: c.partitions("idle")[0].leader != 3, "node 3 leads on")


@scenario("a leader that reaches no controller sends clients away once others call it fenced")
def _():
    c = Cluster(network=Relays())
    c.create("t")
    c.network.cut(c[1], [c.controller], ["CONTROLLER"])
    until(lambda: c[1].fetch("t", 0, 0)[0] == "NOT_LEADER_OR_FOLLOWER", "it serves on")
    same("NOT_LEADER_OR_FOLLOWER", c[1].produce("t", 0, ["x"], acks=1)[0], "a write")
    is_missed(c, c[1])
    c.mend()
    c.lead("t", {0: 1})
    c.write("t", ["again"])


@scenario("a shard of the active controller hangs")
def _():
    c = three_nodes(rollway_shards=8)
    active = c.active_controller()
    sick = active if active in c.brokers else c[1]
    for topic in (f"t{i}" for i in range(20)):  # until it is not the controller's own shard
        c.create(topic, led_by(c, sick))
        c.write(topic, ["before"])
        with ailing(sick, WRITES, HANG, sick.segments(topic)):
            c.away.add(sick)
            send(sick, topic)
            until(lambda t=topic: c.partitions(t)[0].leader != sick.id, "it leads on")
            c.write(topic, ["meanwhile"])
            is_missed(c, sick)
        c.away.clear()
        c.formed()
        c.settled(topic)
        if "cause=shard_hangs" in sick.log():
            return
    raise AssertionError("no shard is reported")


@scenario("a shard hangs on the last broker in sync, before the others return", long=True)
def _():
    c = Cluster(rollway_shards=8)
    for topic in (f"t{i}" for i in range(20)):  # until it is not the shard of the heartbeats
        c.create(topic)
        c.write(topic, ["before"])
        c[2].stop()
        c[3].stop()
        with ailing(c[1], WRITES, HANG, c[1].segments(topic)):
            with contextlib.suppress(OSError):
                request = produce_request(topic, {0: ["try"]}, acks=1)
                c[1].ask("Produce", 8, seconds=0.5, **request)
            c.away.add(c[1])
            c[2].start()
            c[3].start()
            c.write(topic, ["meanwhile"])
            if "cause=shard_hangs" in c[1].log():
                is_missed(c, c[1])
                return
        c.away.clear()
        c.formed()
    raise AssertionError("no shard is reported")


@scenario("disks that are slow alike move nothing", long=True)
def _():
    c = three_nodes(controller_quorum_fetch_timeout_ms=2400)  # still less than one slow sync
    c.create("t", SPREAD)
    writer = Writer(c, "t", 3)
    writer.goes_on()
    before = c.settled("t"), c.quorum()["leader_epoch"]
    for ms in 500, 2500:
        with slow_alike(c, writer, ms):
            stays(lambda: c.partitions("t") == before[0], f"at {ms} ms something moves", 12)
        writer.goes_on()
    same(before, (c.partitions("t"), c.quorum()["leader_epoch"]), "partitions and quorum")


@scenario("a follower whose syncs hang gives up what it leads", long=True)
def _():
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS)
    sick = ordinary(c)
    c.create("idle", led_by(c, sick))
    c.create("t", [led_by(c, sick)[0][::-1]])
    writer = Writer(c, "t")
    writer.goes_on()
    with ailing(sick, SYNCS, HANG):
        writer.goes_on()
        has_left(c, sick, "idle")
        is_reported(c, sick, "sync_overdue")
    is_healthy(c)
    check(c, "t", [writer])


@scenario("of two replicas the one whose syncs hang leaves, whichever leads", long=True)
def _():
    c = three_nodes()
    for topic, replicas in ("leads", (1, 2)), ("follows", (2, 1)):
        c.create(topic, [replicas], min_insync_replicas=1)
        c.write(topic, ["before"])
        with ailing(c[1], SYNCS, HANG):
            c.write(topic, ["meanwhile"])
            until(lambda: c.partitions(topic)[0][::3] == (2, [2]), "node 2 is not alone in sync")
            is_reported(c, c[1], "sync_overdue")
        c.settled(topic)


@scenario("a leader whose first log cannot be made hands over", long=True)
def _():
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS)
    sick = ordinary(c)
    c.create("t", led_by(c, sick))
    with ailing(sick, SYNCS, HANG):
        c.write("t", ["first"])
        is_reported(c, sick, "sync_overdue")
    c.settled("t")


@scenario("a leader whose log waits behind a deletion that hangs hands over", long=True)
def _():
    c = Cluster(replica_lag_time_max_ms=NEVER_MS)
    sick = c[3]  # the broker that is asked to delete answers only when its own folder is gone
    c.create("t", led_by(c, sick))
    c.write("t", ["of the old topic"])
    with ailing(sick, "/^rename", HANG, [sick.data + "/t-0"]):
        c.delete("t")
        c.create("t", led_by(c, sick))
        until(lambda: send(sick, "t", 1000) or c.partitions("t")[0].leader != sick.id, "it stays")
    c.settled("t")


@scenario("a leader hands over when a hung sync blocks rolls under a lazy flush policy", long=True)
def _():
    c = Cluster(replica_lag_time_max_ms=NEVER_MS)
    sick = c[3]
    c.create("t", led_by(c, sick), flush_messages=1000000, segment_bytes=1024)
    c.write("t", ["first" * 120])
    c.write("t", ["second" * 120])
    with ailing(sick, SYNCS, HANG, sick.segments("t")):
        until(lambda: send(sick, "t") or c.partitions("t")[0].leader != sick.id, "it stays")
    c.settled("t")


def time_index(node):
    """Only closing the log writes and syncs it."""
    return f"{node.data}/t-0/{0:020}.timeindex"


@scenario("a leader hangs in closing its log, and producers wait only briefly", long=True)
def _():
    def has_handed_over():
        send(sick, "t", 1000)
        return c.partitions("t")[0].leader != sick.id

    unscrubbed = {"rollway_scrub_bytes_per_second": 0}  # or the scrubber waits all the time
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS, rollway_log_idle_ms=200, **unscrubbed)
    sick = ordinary(c)
    c.create("t", led_by(c, sick))
    with ailing(sick, SYNCS, HANG, [time_index(sick)]):
        c.write("t", ["first"])
        until(lambda: os.path.getsize(time_index(sick)) > 0, "the log is not closed")
        until(has_handed_over, "it stays", every=0.5)
    c.settled("t")


@scenario("the last one in sync, whose log hangs in closing, gives way to another", long=True)
def _():
    if options.controller != "rollway":
        raise Skip("Kafka's controller takes no reports")
    c = Cluster(rollway_log_idle_ms=200, rollway_recovery_wait_ms=1000)
    c.create("t", [(1, 2)])
    c[2].stop()
    with ailing(c[1], SYNCS, HANG, [time_index(c[1])]):
        same("NONE", c[1].produce("t", 0, ["never committed"], acks=1)[0])
        until(lambda: os.path.getsize(time_index(c[1])) > 0, "the log is not closed")
        c[2].start()
        until(lambda: c.partitions("t")[0].leader == 2, "it stays")
    c.settled("t")


@scenario("a replica that cannot read stays out until it can", long=True)
def _():
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS)
    c.create("t")
    c.write("t", ["before"])
    with ailing(c[1], READS, FAIL, c[1].segments("t")):
        c[1].fetch("t", 0, 0)
        has_left(c, c[1], "t")
        is_reported(c, c[1], "log_failed")
        stays(lambda: c.partitions("t")[0].isr == [2, 3], "it is back", 8)
    same(["before"], values(c.equal_replicas("t")[0]), "the records")


@scenario("writes that find no space move leader and follower out, of offsets too", long=True)
def _():
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS)
    c.create("t", SPREAD)
    writer = Writer(c, "t", 3)
    writer.goes_on()

    until(lambda: commit(c), "no offset is committed")
    sick = c.coordinator("g")
    logs = glob.glob(f"{sick.data}/t-*/*.log") + glob.glob(f"{sick.data}/__consumer*/*.log")
    with ailing(sick, WRITES, NO_SPACE, logs):
        is_reported(c, sick, "disk_full")
        writer.goes_on()
        until(lambda: commit(c), "no offset is committed")
    check(c, "t", [writer])


@scenario("a shard that is held up for two seconds costs no session of 1.5 s", long=True)
def _():
    c = three_nodes(rollway_shards=8, broker_session_timeout_ms=1500)
    c.create("t", [(1,)] * 8)
    for partition in range(8):
        c.write("t", ["before"], partition)

    def stays_unfenced(partition):
        epoch = c.partitions("t")[partition].epoch
        with ailing(c[1], WRITES, take(2000) + ":when=1", c[1].segments("t", partition)):
            c.write("t", ["held up"], partition)
        c.formed()
        return c.settled("t")[partition].epoch == epoch

    assert any(map(stays_unfenced, range(8))), "it is fenced whichever shard waits"


@scenario("a slow follower stays where rollway.slow.replicas.leave is off", long=True)
def _():
    c = three_nodes(rollway_slow_replicas_leave="false")
    c.create("t")
    writer = Writer(c, "t")
    with ailing(c[3], SYNCS, take(500)):
        stays(lambda: c.partitions("t")[0].isr == [1, 2, 3], "it leaves", 8)
    check(c, "t", [writer])


def metadata_log(node):
    return node.segments("__cluster_metadata")


@scenario("a broker that cannot read its own copy of the metadata learns over the network")
def _():
    if options.controller != "rollway":
        raise Skip("the voters are Apache Kafka's")
    c = Cluster(start=False, rollway_scrub_bytes_per_second=0)  # it would replace the log
    sick = c.add(4, "broker,controller")  # no voter, so it cannot be elected meanwhile
    c.start()
    with ailing(sick, READS, FAIL, metadata_log(sick)):
        c.admin("CreateTopics", 4, again=["TOPIC_ALREADY_EXISTS"], **new_topic("t", [(1,)]))
        until(lambda: "t" in sick.view().topics, "its metadata stands still")


@scenario("a voter cannot write or read its metadata log, also the active one", long=True)
def _():
    for number, (calls, how) in enumerate([(WRITES, NO_SPACE), (READS, FAIL)] * 2):
        c = three_nodes()
        sick = c.active_controller() if number >= 2 else ordinary(c)
        step(f"{calls} of {sick}: {how}")
        sick.may_end = number == 3
        with ailing(sick, calls, how, metadata_log(sick)):
            c.away.add(sick)
            request = new_topic("t", led_by(c, sick))
            again = ("KAFKA_STORAGE_ERROR", "UNKNOWN_SERVER_ERROR")
            c.admin("CreateTopics", 4, ("TOPIC_ALREADY_EXISTS",), again, **request)
            if not sick.may_end:
                c.away.clear()
            c.write("t", ["first"])
        if not sick.may_end:
            is_healthy(c)
        for node in c.nodes:
            node.kill()


@scenario("no node reaches the active controller, which leads partitions too", long=True)
def _():
    c = three_nodes(network=Relays())
    active = c.active_controller()
    sick = active if active in c.brokers else c[1]
    c.create("t", led_by(c, sick))
    c.create("idle", led_by(c, sick))
    writer = Writer(c, "t")
    writer.goes_on()
    c.network.cuts = {(n, sick, name) for n in (*c.nodes, None) for name in BETWEEN_NODES}
    writer.goes_on()
    until(lambda: c.partitions("idle")[0].leader != sick.id, "it leads on")
    is_reported(c, sick, "link_broken")
    c.mend()
    check(c, "t", [writer])


@scenario("an active controller that the voters reach, but two brokers do not, resigns", long=True)
def _():
    c = Cluster(network=Relays(), start=False)
    c.voters += [c.add_controller(number, "rollway") for number in (101, 102)]
    c.start()
    c.create("t")
    sick = c.active_controller()
    c[3].stop()
    c.network.cuts = {(n, sick, "CONTROLLER") for n in (c[2], c[3], None)}
    c[3].start()
    has_logged(sick, "resigning", "brokers=2")
    c.formed()
    c.write("t", ["meanwhile"])


@scenario("an active controller that calls the voters, but gets no calls, gives way", long=True)
def _():
    c = Cluster(network=Relays(), start=False)
    c.voters += [c.add_controller(number, "rollway") for number in (101, 102)]
    c.start()
    c.create("before")
    sick = c.active_controller()
    c.network.cuts = {(n, sick, "CONTROLLER") for n in (*c.voters, None)}
    until(lambda: c.active_controller() is not sick, "it leads on")
    c.create("after")


@scenario("a voter that knows who leads the quorum, but cannot reach it, steps aside", long=True)
def _():
    c = three_nodes(network=Relays())
    sick = ordinary(c)
    c.create("t", led_by(c, sick))
    c.network.cuts = {(sick, c.active_controller(), "CONTROLLER")}
    until(lambda: sick.fetch("t", 0, 0)[0] == "NOT_LEADER_OR_FOLLOWER", "it serves on")
    is_reported(c, sick, "cut_off")


@scenario("consumers that wait at a leader which reaches no other node are sent away", long=True)
def _():
    def fetch(session, epoch, topics):
        fields = {"session_id": session, "session_epoch": epoch, "topics": topics}
        return client.ask("Fetch", 11, max_wait_ms=100, min_bytes=1, **fields)

    c = Cluster(network=Relays(), replica_lag_time_max_ms=4000)  # it looks at them more often
    c.create("t", [(1, 2, 3)] * 8)  # fewer get no session
    c.write("t", ["before"])
    client, epochs = c[1].client(), itertools.count(1)
    rows = [{"partition": i, "fetch_offset": int(i == 0)} for i in range(8)]
    session = fetch(0, 0, [{"topic": "t", "partitions": rows}])["session_id"]
    c.cut_off(c[1])
    told = until(lambda: errors(fetch(session, next(epochs), [])), "the consumer waits on")
    same({"NOT_LEADER_OR_FOLLOWER"}, set(told), "the errors")
    same(["before"], values(c[1].fetch("t", 0, 0)[1]), "what it still serves")
    is_reported(c, c[1], "cut_off")


@scenario("a follower that cannot reach its leader leaves before the default lag", long=True)
def _():
    c = with_patient_nodes(3)
    c.create("t")
    writer = Writer(c, "t")
    writer.goes_on()
    c.network.cut(c[1], [c[3]], ["INNER"])
    has_logged(c[1], "left in-sync sets", "broker=3", "does not fetch")
    assert "cause=follower_slow" in c[1].log(), "it has left for replica.lag.time.max.ms"
    is_named(c, "^broker 3 is behind", r"^broker 1: .*\[link_broken\]$")
    c.mend()
    check(c, "t", [writer])


@scenario("the syncs of a group's coordinator hang", long=True)
def _():
    c = three_nodes(replica_lag_time_max_ms=NEVER_MS)
    c.create("t")
    until(lambda: commit(c), "no offset is committed")
    sick = c.coordinator("g")
    with ailing(sick, SYNCS, HANG):
        until(lambda: commit(c), "no offset is committed")
        is_reported(c, sick, "sync_overdue")


@scenario("a coordinator that gets no reserve on its disk hands over", long=True)
def _():
    c = three_nodes()
    c.create("t")
    until(lambda: commit(c), "no offset is committed")
    sick = c.coordinator("g")
    with ailing(sick, "fallocate", NO_SPACE):
        large = "x" * 4000  # until the reserve is to be renewed
        until(lambda: not commit(c, large) or c.coordinator("g") is not sick, "no end", every=0)
        is_reported(c, sick, "disk_full")
        until(lambda: commit(c), "no offset is committed")


@scenario("segments that roll on disks that are slow alike fence nobody", long=True)
def _():
    c = three_nodes(rollway_shards=1)
    c.create("t", SPREAD, segment_ms=1000)
    writer = Writer(c, "t", 3)
    writer.goes_on()
    before = [p.epoch for p in c.settled("t")]
    with slow_alike(c, writer, 500):
        stays(lambda: [p.epoch for p in c.partitions("t")] == before, "a leader moves", 25)
    check(c, "t", [writer])


main()
