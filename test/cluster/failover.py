#!/usr/bin/python3
"""Nodes die, pause and are cut off under stock clients; nothing that was acknowledged is lost."""

import contextlib
import json
import time

from kit import SPREAD, Cluster, Skip, apache, errors, main, new_topic, note, numbered, options
from kit import same, scenario, spawn, stays, step, text_of, until, values, write_file
from kit.ailments import HANG, SYNCS, ailing
from kit.clients import Reader, Watcher, Writer, anomalies, check
from kit.health import is_healthy, is_missed, is_named
from kit.process import in_memory
from kit.relays import Relays
from kit.requests import produce_request


def under_load(c):
    c.create("t", SPREAD)
    writer, reader = Writer(c, "t", 3), Reader(c, "t", 3)
    writer.goes_on(30)
    return writer, reader


@scenario("a leader is killed and comes back")
def _():
    c = Cluster(combined=True)
    writer, reader = under_load(c)
    watcher = Watcher(c, "t")
    step("node 2 is killed")
    since = time.monotonic()
    c[2].kill()
    writer.goes_on()
    note("no acknowledgement for %.2f s" % writer.gap(since))
    is_missed(c, c[2])
    c.settled("t")
    is_named(c, "broker 2 is down")
    step("node 2 comes back")
    c[2].start()
    c.settled("t")
    is_healthy(c)
    writer.goes_on()
    check(c, "t", [writer], [reader])
    watcher.finish()


@scenario("answers that have waited behind a write do not name a node that is gone meanwhile")
def _():
    c = Cluster(replica_lag_time_max_ms=600000)
    c.create("t", SPREAD)
    group = next(g for g in numbered("g", 50) if c.coordinator(g) is c[2])
    with c[1].client() as client:
        step("node 2 is paused; a write waits for it until it is fenced")
        c[2].pause()
        client.send("Produce", 8, **produce_request("t", {0: ["waits"]}))
        client.send("Metadata", 12, topics=[{"name": "t"}])
        client.send("FindCoordinator", 1, key=group, key_type=0)
        same([], errors(client.receive("Produce", 8, later=2)), "the write")
        rows = client.receive("Metadata", 12, later=1)["topics"][0]["partitions"]
        assert all(p["leader_id"] != 2 for p in rows), f"node 2 is named as a leader: {rows}"
        assert client.receive("FindCoordinator", 1)["node_id"] != 2, "it is named as coordinator"


@scenario("a process that has ended is fenced without a time-out, and one that is paused is not")
def _():
    if options.controller == "kafka":
        raise Skip("Kafka's controllers only have the time-out")
    c = Cluster(broker_session_timeout_ms=3600000)
    c.create("t", SPREAD)
    c[3].pause()
    c[2].kill()
    until(lambda: c[1].view().topics["t"][1].isr == [1, 3], "node 2 stays in sync")
    c[3].resume()
    is_missed(c, c[2])
    c[2].start()
    c.settled("t")


@scenario("without settings, a silent broker has a short session")
def _():
    if options.controller == "kafka":
        raise Skip("Kafka's controllers have one session for all")
    c = Cluster(start=False)
    c[3].keys["broker.session.timeout.ms"] = 30000  # its own wish: it outlasts node 2
    c.start()
    c.create("t", SPREAD)
    c[3].pause()
    stays(lambda: 3 in c[1].view().brokers, "node 3 is fenced before its time", 0.5)
    c[2].pause()
    until(lambda: 2 not in c[1].view().brokers, "node 2 is not fenced")
    assert 3 in c[1].view().brokers, "node 3 is fenced before node 2"


@contextlib.contextmanager
def paused(node):
    node.pause()
    yield
    node.resume()


@scenario("a process or a disk that stalls costs only that pause")
def _():
    def state():
        return c.quorum()["leader_epoch"], c.partitions("t"), c.quorum()["high_watermark"]

    def bears(stall):
        before, began = state(), time.monotonic()
        with stall:
            time.sleep(2.5)
        if time.monotonic() - began > 3:  # this machine has made it longer than is borne
            c.settled("t")
            return False
        writer.goes_on()
        same(before, state(), "the controller, the partitions and the end of the metadata log")
        return True

    if options.controller == "kafka":
        raise Skip("Kafka's controllers have their own time-outs")
    folders = [in_memory() for _ in range(3)]  # they must outlive the nodes
    c = Cluster(start=False, voters=3)
    for node, folder in zip(c.nodes, folders):
        node.data = folder
    c.start()
    writer, reader = under_load(c)
    until(lambda: bears(paused(c.active_controller())), "no pause is short enough")
    until(lambda: bears(ailing(c.active_controller(), SYNCS, HANG)), "no stall is short enough")
    check(c, "t", [writer], [reader])


@scenario("all nodes are killed at once")
def _():
    c = Cluster()
    writer, reader = under_load(c)
    for turn in range(2):
        step("all nodes are killed, and start again")
        for node in c.nodes:
            node.pause()
        for node in c.nodes:
            node.kill()
        for node in c.nodes[:: 1 - 2 * turn]:
            node.start()
        c.settled("t")
        writer.goes_on()
    check(c, "t", [writer], [reader])


def replaced_leader_acknowledges_nothing(c, leave, come_back):
    c.create("by-hand")
    c.write("by-hand", ["before"])
    writer, reader = under_load(c)
    step("node 1 leaves without a word")
    leave()
    c.settled("by-hand")
    c.write("by-hand", ["at the successor"])
    c.settled("t")
    is_missed(c, c[1])
    come_back()
    writer.goes_on()
    same(["before", "at the successor"], values(c.equal_replicas("by-hand")[0]), "by-hand")
    check(c, "t", [writer], [reader])


@scenario("a leader that was paused and replaced acknowledges nothing")
def _():
    c = Cluster()
    clients = {acks: c[1].client() for acks in (-1, 1)}  # a login needs it awake

    def come_back():
        step("node 1 wakes up, and finds writes in its sockets")
        for acks, client in clients.items():
            client.send("Produce", 8, **produce_request("by-hand", {0: ["too late"]}, acks=acks))
        c[1].resume()
        for acks, client in clients.items():
            with client:
                assert errors(client.receive("Produce", 8)), f"it acknowledges with acks={acks}"

    replaced_leader_acknowledges_nothing(c, c[1].pause, come_back)


@scenario("a leader that wakes up does not say that it leads")
def _():
    c = Cluster()
    c.create("t")
    c.write("t", ["before"])
    with c[1].client() as client:
        c[1].pause()
        c.settled("t")
        began = time.monotonic()
        client.send("Metadata", 12, topics=[{"name": "t"}])
        c[1].resume()
        (partition,) = client.receive("Metadata", 12)["topics"][0]["partitions"]
    # On a busy machine the news may take longer than the answer waits for it.
    assert partition["leader_epoch"] > 0 or time.monotonic() - began >= 1, partition


@scenario("a leader that is cut off acknowledges nothing; what it had sent arrives late")
def _():
    c = Cluster(network=Relays(), replica_lag_time_max_ms=2000)

    def come_back():
        step("node 1 has missed its followers for long, and gets writes")
        for acks in 1, -1, 1:
            error = c[1].produce("by-hand", 0, ["cut off"], acks=acks, ms=700)[0]
            assert error != "NONE", f"it acknowledges with acks={acks}"
        shown = values(c[1].fetch("by-hand", 0, 0)[1])
        assert "cut off" not in shown, "it shows consumers what only it has"
        same("NOT_LEADER_OR_FOLLOWER", c[1].fetch("by-hand", 0, 100)[0], "beyond its end")
        c.mend(late=True)

    replaced_leader_acknowledges_nothing(c, lambda: c.cut_off(c[1]), come_back)


@scenario("a follower that only its leader misses leaves the in-sync set, and returns")
def _():
    # After a session the link counts as broken, and the leader may be moved for that.
    c = Cluster(network=Relays(), replica_lag_time_max_ms=2000, broker_session_timeout_ms=60000)
    c.create("t")
    writer = Writer(c, "t")
    writer.goes_on()
    step("node 3 gets nothing from node 1")
    c.network.cut(c[1], [c[3]], ["INNER"])
    until(lambda: c.partitions("t")[0].isr == [1, 2], lambda: str(c.partitions("t")))
    is_named(c, "broker 3 is behind")
    writer.goes_on()
    c.mend()
    c.settled("t", {0: 1})
    check(c, "t", [writer])


@scenario("without the controller, records flow and changes are refused")
def _():
    # Kafka's controller writes a record every 500 ms. If only some brokers get the last one before
    # the kill, the others cannot know that they still lead, and acks=1 has to wait.
    c = Cluster(metadata_max_idle_interval_ms=0)
    writer, reader = under_load(c)
    c.create("one")
    before = c.settled("t")
    step("the controller is killed")
    c.controller.kill()
    request = {**new_topic("new", [(1, 2, 3)]), "timeout_ms": 500}
    with contextlib.suppress(TimeoutError):  # Kafka's brokers wait for a controller
        assert errors(c[1].ask("CreateTopics", 4, 3, **request)), "a topic is created"
    stays(lambda: writer.goes_on() or True, "", 5)  # longer than a session
    same(before, c.settled("t"), "the partitions")
    same("NONE", c[1].produce("one", 0, ["confirmed by the followers"], acks=1)[0], "acks=1")
    step("node 2 is killed as well; the controller comes back and finds out")
    c[2].kill()
    same("NONE", c[1].produce("one", 0, ["nobody else leads"], acks=1)[0], "acks=1")
    c.controller.start()
    c.settled("t")
    writer.goes_on()
    c[2].start()
    c.create("afterwards")
    check(c, "t", [writer], [reader])


@scenario("a group outlives its coordinator, with every commit that was acknowledged")
def _():
    c = Cluster()
    c.create("t", SPREAD + ((1, 3, 2),))
    members = [Reader(c, "t", group="g", commits=True) for _ in range(2)]
    until(lambda: all(m.sound() and len(m.owns) == 2 for m in members), "no even assignment")
    same({3}, {len(p.replicas) for p in c.settled("__consumer_offsets")}, "replicas of offsets")
    writer = Writer(c, "t", 4)
    until(lambda: all(m.sound() and len(m.committed) > 10 for m in members), "no commits")

    # A group without members commits just before the kill: nobody will do that again.
    old = c.coordinator("g")
    quiet = next(g for g in numbered("quiet", 50) if c.coordinator(g) is old)
    topics = [{"name": "t", "partitions": [{"committed_offset": 7}]}]
    until(lambda: not errors(old.ask("OffsetCommit", 7, group_id=quiet, topics=topics)), "refused")
    step(f"{old}, the coordinator, is killed")
    old.kill()
    before = [commit for m in members for commit in list(m.committed)]
    same({0: 7}, c.committed(quiet, "t", [0]), "the first answer of the new coordinator")
    now = c.committed("g", "t", range(4))
    is_missed(c, old)
    assert all(now[b.partition] >= b.offset for b in before), f"{now} after {before[-8:]}"
    writer.goes_on()
    ends = [c.end("t", i) for i in range(4)]
    until(
        lambda: all(o >= ends[i] for i, o in c.committed("g", "t", range(4)).items()),
        "the members do not read and commit on",
    )

    step("one member leaves")
    members[0].finish()
    until(lambda: members[1].sound() and len(members[1].owns) == 4, "the other does not get all")
    writer.goes_on()
    check(c, "t", [writer], members, once=False)
    commits = [commit for m in members for commit in m.committed]
    for s in (s for m in members for s in m.seen):
        done = [k for k in commits if k.partition == s.partition and k.time < s.time]
        assert all(k.offset <= s.offset for k in done), f"{s} comes after its commit"


def rolling_restart(c, topics):
    c.create("t", SPREAD)
    writer, member = Writer(c, "t", 3), Reader(c, "t", group="g")
    until(lambda: member.sound() and member.seen, "the member of the group gets no records")
    since = time.monotonic()
    for node in c.brokers:
        step(f"{node} is stopped and started")
        node.stop()
        writer.goes_on()
        node.start()
        for topic in ("t", "__consumer_offsets", *topics):
            c.settled(topic)
    step("the preferred replicas lead again, by themselves")
    c.settled("t", {0: 1, 1: 2, 2: 3})
    writer.goes_on()
    note("no acknowledgement for %.2f s" % writer.gap(since))
    same(0, member.losses, "times that the member gave up its partitions")
    return writer, member


REBALANCING = {"leader_imbalance_check_interval_seconds": 2}


@scenario("a rolling restart: clients see no error, and leaders go back to their places")
def _():
    c = Cluster(**REBALANCING)
    writer, member = rolling_restart(c, [])
    writer.finish()
    logs = {i: c.read("t", i) for i in range(3)}
    until(lambda: member.sound() and len(member.seen) >= len(writer.sent), "records are missing")
    same([], anomalies(logs, [writer, member]), "anomalies")


@scenario("a rolling restart under Java's producer", long=True)
def _():
    c = Cluster(**REBALANCING)
    c.create("java", SPREAD)
    defaults = write_file("producer.properties", "enable.idempotence=true\nretries=2147483647\n")
    words = ["--bootstrap-server", c.bootstrap, "--topic", "java", "--throughput", 20]
    tool = apache.tool("kafka-verifiable-producer")
    producer = spawn([*tool, *words, "--command-config", defaults], "java.out")
    until(lambda: "producer_send_success" in text_of("java.out"), lambda: text_of("java.out"))
    rolling_restart(c, ["java"])
    producer.terminate()
    until(lambda: producer.poll() is not None, "the producer does not get all acknowledgements")
    events = [json.loads(line) for line in text_of("java.out").splitlines() if line[:1] == "{"]
    acked = [e for e in events if e["name"] == "producer_send_success"]
    # On SIGTERM the tool closes its producer from another thread, which can fail its last send.
    # The client words that in several ways, depending on how far the send had got.
    failed = [(int(e["value"]), e["message"]) for e in events if e["name"] == "producer_send_error"]
    same([], [(n, text) for n, text in failed if n != len(acked) or "closed" not in text], "errors")
    same(
        sorted((e["partition"], e["offset"], e["value"]) for e in acked),
        [(i, r.offset, r.value) for i in range(3) for r in c.read("java", i)],
        "the topic",
    )


@scenario("the check can fail: unsafe settings lose, double and take back records", long=True)
def _():
    c = Cluster(network=Relays())
    c.create("acks-1", [(1, 3)], min_insync_replicas=1)
    c.create("retries")
    c.create("safe")
    c.create("unclean", [(2, 1)], min_insync_replicas=1)
    writers = {
        "acks-1": Writer(c, "acks-1", enable_idempotence=False, acks=1),
        "retries": Writer(c, "retries", enable_idempotence=False),
        "safe": Writer(c, "safe"),
    }
    for writer in writers.values():
        writer.goes_on()
    step("node 3 gets nothing from node 1, which is then killed")
    c.network.cut(c[1], [c[3]], ["INNER"])
    writers["acks-1"].goes_on(100)
    c[1].kill()
    c.mend()
    found = {}
    for topic, writer in writers.items():
        writer.goes_on()
        writer.finish()
        found[topic] = {a.kind for a in anomalies({0: c.read(topic)}, [writer])}

    step("node 2 alone takes records and is killed; node 1, which lacks them, is elected")
    c.settled("unclean")
    writer, reader = Writer(c, "unclean"), Reader(c, "unclean")
    until(lambda: reader.seen, "the consumer gets nothing")
    writer.finish()
    reader.finish()
    c[2].kill()
    c[1].start()
    c.formed()
    elected = ("NONE", "ELECTION_NOT_NEEDED")
    until(lambda: c.elect("unclean", [0], unclean=True)[0] in elected, "no unclean election")
    found["unclean"] = {a.kind for a in anomalies({0: c.read("unclean")}, [writer, reader])}

    same(set(), found["safe"], "anomalies of the safe producer")
    assert found["acks-1"] & {"lost acked write", "acked but never readable"}, found
    assert "duplicate" in found["retries"] and "read but not committed" in found["unclean"], found


main()
