#!/usr/bin/python3
"""Masks on three brokers."""

import base64

from disks import BINARY, LINES, MASKED, MASKS, TEXT, is_nowhere, lines_in
from kit import SPREAD, Cluster, batch, main, options, same, scenario, until
from kit.letters import reject_all
from kit.requests import OF_BROKER, OF_TOPIC, SET, Connection, new_settings
from kit.secured import basic
from kit.web import refused

APPEND = 2


def cluster():
    return Cluster(rollway_http_ingest="local", share_coordinator_state_topic_num_partitions=1)


def push(node, topic):
    return node.call("/api/v1/ingest", TEXT, basic("admin") if options.secured else {}, topic=topic)


def masks_at(node, topic):
    told = node.describe(OF_TOPIC, topic, list(MASKS))[1]
    return [told[key]["value"] for key in MASKS]


def set_masks(c, topic):
    c.admin("IncrementalAlterConfigs", 0, **new_settings(topic, **MASKS))
    until(lambda: all(all(masks_at(n, topic)) for n in c.brokers), "a broker lacks the masks")


@scenario("no node gets the secret, through whichever node it comes, also after a change of leader")
def _():
    c = cluster()
    c.create("t", [(2, 3, 1)])
    set_masks(c, "t")
    for node in c.brokers:
        same(204, push(node, "t")[0])
    c.rollway("produce", "t", "-z", "lz4", stdin=TEXT)
    c[2].kill()
    c.settled("t")
    c.write("t", LINES)
    same(204, push(c[1], "t")[0])
    c[2].start()
    c.formed()
    c.settled("t")
    same(MASKED * 6, lines_in(c, "t"))
    is_nowhere(*c.nodes)


@scenario("dead letters are masked on their way to another broker")
def _():
    c = cluster()
    c.create("t")
    c.create("dead", SPREAD[1:])
    set_masks(c, "dead")
    c.at_leader("t", 0, lambda node: node.produce("t", 0, batch([LINES[0].encode(), BINARY])))
    reject_all(c[1], "t")
    until(lambda: lines_in(c, "dead") == [MASKED[0], "***"], "no such dead letters")


def is_created_in_one_step(c):
    c.create("t", **MASKS)
    segment = c.controller.first_segment("__cluster_metadata")
    batches = c.controller.rollway("log", "dump", segment, "-r", "--json").split('"type":"batch"')
    (first,) = [one for one in batches if "\\u0002t\\u0014min.insync.replicas" in one]
    assert all(key in first for key in MASKS), first
    changes = ("rollway.mask.fields", APPEND, "pin"), ("rollway.mask.patterns", SET, "x")
    same("NONE", c[1].alter(OF_TOPIC, "t", *changes)[0])
    until(lambda: masks_at(c[1], "t") == ["password,api_key,pin", "x"], "one change is missing")


def stops_at_invalid_masks(c):
    c.create("t", **MASKS)
    same(list(MASKS.values()), until(lambda: all(m := masks_at(c[1], "t")) and m, "no masks"))
    topic_id = c[1].ask("Metadata", 12, topics=[{"name": "t"}])["topics"][0]["topic_id"]
    name = "rollway.mask.patterns@topic:" + base64.urlsafe_b64encode(topic_id).decode().rstrip("=")
    with Connection(c.controller.listens["CONTROLLER"]) as controller:
        same("NONE", controller.alter(OF_BROKER, "", (name, SET, "("))[0])
    until(lambda: "(" in masks_at(c[1], "t"), "it is not stored")
    refused(503, "masks are not valid", push(c[1], "t"))
    assert "masks are not valid" in c[1].produce_rows("t", {0: LINES})[0]["error_message"]
    same(0, c.end("t"))


@scenario("our controller creates a topic with its masks; Kafka's may store some that stop writes")
def _():
    check = is_created_in_one_step if options.controller == "rollway" else stops_at_invalid_masks
    check(cluster())


main()
