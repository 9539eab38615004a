#!/usr/bin/python3
"""Who belongs to a cluster: nodes that start late, join later, or must not get in."""

import contextlib
import re
import socket
import struct

from kit import SPREAD, Cluster, Node, errors, main, new_topic, options, same, scenario, stays, step
from kit import NAMES, Connection, Skip, until, values
from kit.checks import PATIENCE
from kit.clients import Reader, Writer, check
from kit.node import CLUSTER_ID


def creates_a_topic(node):
    request = {**new_topic("own", partitions=1, factor=1), "timeout_ms": 1000}
    with contextlib.suppress(OSError):
        return not errors(node.ask("CreateTopics", 4, 2, **request))
    return False


def says(node, why):
    until(lambda: re.search(why, node.log(), re.I), f"{node} does not say why it is not let in")


@scenario("nodes start in any order; one alone waits, and offsets get three replicas")
def _():
    c = Cluster(start=False)
    step("node 3 starts alone")
    c[3].start()
    stays(lambda: not creates_a_topic(c[3]), "it creates a topic without a controller", 2)
    step("node 2 and the controller start")
    c[2].start()
    c.controller.start()
    c.formed()
    c.create("early", [(3, 2)])
    c.write("early", ["with two nodes"])
    for node in c.running():
        assert errors(node.ask("FindCoordinator", 1, key="g")), "a coordinator with two replicas"
    step("node 1 starts")
    c[1].start()
    c.formed()
    c.create("late", min_insync_replicas=3)
    c.write("late", ["with three nodes"])
    c.coordinator("g")
    same({3}, {len(p.replicas) for p in c.settled("__consumer_offsets")}, "replicas of offsets")
    same(["with two nodes"], values(c.equal_replicas("early")[0]), "early")
    same(["with three nodes"], values(c.equal_replicas("late")[0]), "late")


@scenario("a fourth broker joins under load, and partitions move to it")
def _():
    c = Cluster()
    c.create("t", SPREAD[:2])
    writer, reader = Writer(c, "t", 2), Reader(c, "t", 2)
    writer.goes_on(30)
    step("broker 4 starts")
    c.add(4).start()
    c.formed()
    same([100], c.voter_ids(), "the voters")
    until(lambda: 4 in [r["replica_id"] for r in c.quorum()["observers"]], "it is no observer")
    c.admin("CreateTopics", 4, **new_topic("new", partitions=8, factor=3))
    assert any(p.leader == 4 for p in c.settled("new")), "it leads none of eight new partitions"

    step("the partitions of node 1 move to broker 4")
    c.reassign("t", {0: [4, 2, 3], 1: [2, 3, 4]})
    until(
        lambda: [p.replicas for p in c.partitions("t")] == [[4, 2, 3], [2, 3, 4]]
        and not c.moving(),
        lambda: f"the move does not end: {c.partitions('t')}",
    )
    c.lead("t", {0: 4})
    writer.goes_on()
    until(lambda: not any(t == "t" for t, _ in c[1].sizes()), "node 1 still tells of replicas")
    until(lambda: not c[1].segments("t", 0) + c[1].segments("t", 1), "node 1 keeps its files")
    step("node 1 is stopped")
    c[1].stop()
    c.formed()
    writer.goes_on()
    check(c, "t", [writer], [reader])


@scenario("a node of another cluster is refused, and says why")
def _():
    c = Cluster(start=False)
    stranger = c[3]
    stranger.cluster_id, stranger.may_end = "YW5vdGhlci1jbHVzdGVyMg", True
    c.away.add(stranger)
    c.start()
    c.create("t", [(1, 2)])
    writer = Writer(c, "t")
    says(stranger, r"(inconsistent|another|other).{0,20}cluster")
    writer.goes_on(100)
    c.formed()
    with contextlib.suppress(OSError):
        assert "t" not in stranger.view(2).topics, "the stranger knows the cluster's topics"
    assert not creates_a_topic(stranger), "the stranger serves as a cluster of its own"

    step("node 3 starts with the right id and an empty folder")
    stranger.kill()
    stranger.wipe()
    stranger.cluster_id, stranger.may_end = CLUSTER_ID, False
    c.away.clear()
    stranger.start()
    c.formed()
    c.create("all", [(3, 1, 2)], min_insync_replicas=3)
    c.write("all", ["x"])
    check(c, "t", [writer])


@scenario("a process with a doubled node id touches no partition")
def _():
    c = Cluster()
    c.create("t", SPREAD)
    writer, reader = Writer(c, "t", 3), Reader(c, "t", 3)
    writer.goes_on()
    before = c.settled("t")
    step("a second node 2 starts")
    double = Node(c, 2, "broker", options.brokers)
    double.may_end = True
    double.start()
    says(double, r"duplicate.broker|node.id.{0,80}(in use|already|another)|another.{0,80}node.id")
    writer.goes_on(100)
    c.formed()
    same(before, c.settled("t"), "the partitions")
    same([], [path for i in range(3) for path in double.segments("t", i)], "its segments")
    with contextlib.suppress(OSError):
        assert double.produce("t", 1, ["x"], acks=1, ms=500)[0] != "NONE", "it takes a write"
    double.kill()
    check(c, "t", [writer], [reader])


def ask_controller(c, api, version, **fields):
    with Connection((c.controller.host, c.controller.listens["CONTROLLER"])) as connection:
        return connection.ask(api, version, **fields)


def register_broker_9(c, port, **more):
    """Without `more`, as Rollway 0.5.0 does."""
    levels = {"metadata.version": 33, "group.version": 1, "share.version": 1,
              "transaction.version": 2, "rollway.version": 2, "rollway.session.ms": 30000}
    return ask_controller(
        c, "BrokerRegistration", 4, broker_id=9, cluster_id=CLUSTER_ID, incarnation_id=b"i" * 16,
        log_dirs=[b"d" * 16], listeners=[{"name": "INNER", "host": "127.0.0.1", "port": port}],
        features=[{"name": name, "max_supported_version": n} for name, n in levels.items()], **more)


def describe_without_http_port(listener):
    """Answers the first DescribeCluster request as Rollway 0.5.0 does."""
    while True:
        with listener.accept()[0] as peer, peer.makefile("rb") as stream:
            request = stream.read(int.from_bytes(stream.read(4), "big"))
            if request[:2] == struct.pack(">h", 60):
                response = request[4:8] + struct.pack(">BihBBiBiB", 0, 0, 0, 0, 1, 9, 1, 0, 0)
                return peer.sendall(struct.pack(">i", len(response)) + response)


@scenario("a broker older than 0.6.0 cannot register, and a new broker does not start beside one")
def _():
    if options.controller == "kafka":
        raise Skip("Kafka's controllers do not know Rollway's releases")
    if options.secured:
        raise Skip("it imitates plaintext requests")
    upgrade_path = "upgrade all nodes to 0.6.0 first, or stop all nodes"
    c = Cluster(size=1)
    c[1].stop()
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE)
        port = listener.getsockname()[1]
        same("UNSUPPORTED_VERSION", NAMES[register_broker_9(c, port)["error_code"]])
        c.controller.says(upgrade_path)

        step("broker 9 is a member already")
        epoch = register_broker_9(c, port, replaced_epoch=-1)["broker_epoch"]
        told = ask_controller(c, "BrokerHeartbeat", 1, broker_id=9, broker_epoch=epoch,
                              current_metadata_offset=epoch)
        same((0, False), (told["error_code"], told["is_fenced"]))
        c[1].start()
        describe_without_http_port(listener)
        c[1].ends_saying(upgrade_path)

    step("the registration of a stopped old broker is no obstacle")
    c[1].start()
    c[1].says("server.*ready")
    c.create("t", [(1,)], min_insync_replicas=1)


main()
