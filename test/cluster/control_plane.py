#!/usr/bin/python3
"""A broker and its controller: waiting for it, doing without it, catching up, stepping down."""

import os

from kit import SPREAD, Cluster, Node, errors, main, new_settings, new_topic, options, same
from kit import scenario, step, until
from kit.clients import Writer, check
from kit.health import is_missed
from kit.relays import Relays

TOPIC, BROKER, GROUP = 2, 4, 32


def setting(node, kind, name, key):
    return node.describe(kind, name, [key])[1][key]["value"]


@scenario("a broker says what it waits for, and stops while it waits")
def _():
    c = Cluster(start=False)
    c[1].start()
    until(lambda: "waiting for a controller" in c[1].get("/readyz")[1], "it does not say so")
    same(503, c[1].get("/readyz")[0], "its status")
    c[1].says("the start waits.*waiting for a controller.*start the controllers")
    c[1].stop()
    step("a new folder without a cluster id")
    c[2].cluster_id, c[2].may_end = "", True
    c[2].start()
    c[2].ends_saying("set cluster.id")
    same([], os.listdir(c[2].data), "its folder")


@scenario("a controller without a leader says why, and the way out")
def _():
    c = Cluster(start=False, voters=3)
    voters = c[1].settings()["controller.quorum.voters"]
    servers = ",".join(voter.split("@")[1] for voter in voters.split(","))
    as_in_kafka_4 = {"controller.quorum.voters": "", "controller.quorum.bootstrap.servers": servers}
    c[2].keys.update(as_in_kafka_4)
    ways = {c[1]: "It waits for " + voters.partition(",")[2] + ": start them",
            c[2]: "NEW cluster, set controller.quorum.voters"}
    for node, way in ways.items():
        node.start()
        node.says("the start waits.*" + way)
        assert way in node.get("/readyz")[1]
        node.stop()


@scenario("the broker that answers has the change, with Rollway's own keys too")
def _():
    def alter(node, wanted, request):
        same(wanted, errors(node.ask("IncrementalAlterConfigs", 1, **request)), f"{request}")

    c = Cluster()
    for node in c.brokers:
        name = f"t{node.id}"
        request = new_topic(name, partitions=1, factor=3, rollway_search="on", retention_ms="2d")
        same([], errors(node.ask("CreateTopics", 7, **request)), "the creation")
        same("on", setting(node, TOPIC, name, "rollway.search"), "our key")
        same("172800000", node.configs(name)["retention.ms"], "Kafka's key")
        alter(node, [], new_settings(name, rollway_search="off", retention_ms=5000))
        alter(node, ["INVALID_CONFIG"], new_settings(name, rollway_search="x", retention_ms=6000))
        alter(node, ["INVALID_CONFIG"], new_settings(name, rollway_search="on", retention_ms="x"))
        same("off", setting(node, TOPIC, name, "rollway.search"), "our key")
        same("5000", node.configs(name)["retention.ms"], "Kafka's key")
    node = c[2]
    refused = node.ask("CreateTopics", 7, **new_topic("x", [(1,)], rollway_search="maybe"))
    same(["INVALID_CONFIG"], errors(refused), "a wrong value of ours")
    assert "auto" in refused["topics"][0]["error_message"], refused

    step("a group's key")
    key = "rollway.retry.backoff.ms"
    group = {"resource_type": GROUP, "resource_name": "g"}
    alter(node, [], {"resources": [{**group, "configs": [{"name": key, "value": "700"}]}]})
    same("700", setting(node, GROUP, "g", key), key)

    step("AlterConfigs replaces the settings of one resource, and of no other")
    kept = [{"name": "min.insync.replicas", "value": "2"}]  # Kafka's controller insists on it
    for kind, name in ((BROKER, ""), (TOPIC, "t1")):
        whole = {"resource_type": kind, "resource_name": name, "configs": kept}
        same([], errors(node.ask("AlterConfigs", 1, resources=[whole])), "its answer")
    same("off", setting(node, TOPIC, "t1", "rollway.search"), "the hidden key of that topic")
    same("604800000", node.configs("t1")["retention.ms"], "the key of that topic")
    same("off", setting(node, TOPIC, "t2", "rollway.search"), "the key of another")

    step("a topic is made again")
    same([], errors(node.ask("DeleteTopics", 3, topic_names=["t2"], timeout_ms=15000)), "deletion")
    assert "t2" not in node.view().topics
    same([], errors(node.ask("CreateTopics", 7, **new_topic("t2", [(1,)]))), "the creation")
    same("auto", setting(node, TOPIC, "t2", "rollway.search"), "our key")


@scenario("brokers tell the cluster's features, and which of them is fenced")
def _():
    c = Cluster()
    c.create("t")
    told = c[1].ask("ApiVersions", 4, client_software_name="t", client_software_version="1")
    levels = {f["name"]: f["max_version_level"] for f in told["finalized_features"]}
    same((25, 2), (levels["metadata.version"], levels["transaction.version"]), "levels")
    c[3].stop()
    c.formed()
    told = c[1].ask("DescribeCluster", 2, include_fenced_brokers=True)["brokers"]
    same([3], [b["broker_id"] for b in told if b["is_fenced"]], "fenced brokers")
    partition = c[1].ask("Metadata", 12, topics=[{"name": "t"}])["topics"][0]["partitions"][0]
    same([3], partition["offline_replicas"], "offline replicas")


@scenario("without their controller brokers serve, refuse changes in time, and stop")
def _():
    c = Cluster()
    c.create("t", SPREAD)
    writer = Writer(c, "t", 3)
    writer.goes_on()
    c.controller.kill()
    writer.goes_on()
    request = {**new_topic("late", [(1,)]), "timeout_ms": 1000}
    same(["REQUEST_TIMED_OUT"], errors(c[1].ask("CreateTopics", 7, **request)), "a creation")
    c[3].stop()
    c.controller.start()
    c[3].start()
    c.formed()
    c.create("late")
    writer.goes_on()
    check(c, "t", [writer])


@scenario("the last broker does not wait for a controller that ends while it stops")
def _():
    c = Cluster()
    c[1].stop()
    c[2].stop()
    c.formed()
    c.controller.pause()
    c[3].state = "down"
    c[3].process.terminate()
    until(lambda: "msg=stopping" in c[3].log(), "it does not stop")
    c.controller.kill()
    same(0, c[3].ends(), "its status")
    assert "without the controller's word" not in c[3].log(), "it has waited in vain"


@scenario("a broker that was cut off for long gets a snapshot, and none of a topic's old settings")
def _():
    c = Cluster(network=Relays(), metadata_log_max_record_bytes_between_snapshots=1024)
    c.create("t", retention_ms=123456789, rollway_search="on")
    c.write("t", ["old"])
    c.cut_off(c[3])
    c.formed()
    is_missed(c, c[3])
    c.delete("t")
    c.create("t")
    c.write("t", ["new"])
    for i in range(40):
        c.configure("t", segment_ms=10**9 + i)
    c.mend()
    c.formed()
    c.settled("t")
    same("604800000", c[3].configs("t")["retention.ms"], "retention.ms")
    same("auto", setting(c[3], TOPIC, "t", "rollway.search"), "rollway.search")
    same(["new"], [record[2] for record in c.equal_replicas("t")[0]], "the records")


@scenario("a paused broker is fenced and comes back; one that was replaced meanwhile steps down")
def _():
    c = Cluster()
    c.create("t", SPREAD)
    writer = Writer(c, "t", 3)
    old = c[2]
    old.pause()
    c.formed()
    old.resume()
    c.formed()
    c.settled("t")
    step("another process takes its node id")
    old.pause()
    new = Node(c, 2, "broker", options.brokers)
    c.brokers[c.brokers.index(old)] = new
    new.start()
    c.formed()
    old.may_end = True
    old.resume()
    old.ends_saying("steps down")
    writer.goes_on()
    check(c, "t", [writer])


main()
