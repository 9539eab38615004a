#!/usr/bin/python3
"""Masks on three brokers."""

import base64

from disks import BINARY, LINES, MASKED, MASKS, TEXT, is_nowhere, lines_in, reject_all
from kit import SPREAD, Cluster, Skip, batch, main, options, same, scenario, until
from kit.requests import OF_BROKER, OF_TOPIC, SET
from kit.secured import basic

APPEND = 2


def cluster():
    return Cluster(rollway_http_ingest="local", share_coordinator_state_topic_num_partitions=1)


def push(node, topic):
    return node.call("/api/v1/ingest", TEXT, basic("admin") if options.secured else {}, topic=topic)


def set_masks(c, topic):
    """It returns when every broker tells them."""
    changes = [(key, SET, value) for key, value in MASKS.items()]
    same("NONE", c[1].alter(OF_TOPIC, topic, *changes)[0])
    for node in c.brokers:
        until(
            lambda n=node: all(
                row["value"] for row in n.describe(OF_TOPIC, topic, list(MASKS))[1].values()
            ),
            f"{node} lacks the masks",
        )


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
    same("NONE", c[1].produce("t", 0, batch([LINES[0].encode(), BINARY]))[0])
    reject_all(c[1], "t")
    until(lambda: lines_in(c, "dead") == [MASKED[0], "***"], "no such dead letters")


@scenario("a topic is created with its masks in one step, and one change undoes no other")
def _():
    if options.controller != "rollway":
        raise Skip("Apache Kafka's controller takes our keys only afterwards")
    c = cluster()
    c.create("t", **MASKS)
    dump = c.controller.rollway(
        "log", "dump", c.controller.segments("__cluster_metadata")[0], "--records", "--json"
    )
    (first,) = [
        one for one in dump.split('"type":"batch"') if "\\u0002t\\u0014min.insync.replicas" in one
    ]
    assert all(key in first for key in MASKS), first
    changes = ("rollway.mask.fields", APPEND, "pin"), ("rollway.mask.patterns", SET, "x")
    same("NONE", c[1].alter(OF_TOPIC, "t", *changes)[0])
    told = c[1].describe(OF_TOPIC, "t", list(MASKS))[1]
    same(["password,api_key,pin", "x"], [told[key]["value"] for key in MASKS])


@scenario("masks that are not valid stop all writes")
def _():
    if options.controller == "rollway":
        raise Skip("only Apache Kafka's controller stores them")
    c = cluster()
    c.create("t")
    topic_id = c[1].ask("Metadata", 12, topics=[{"name": "t"}])["topics"][0]["topic_id"]
    name = "rollway.mask.patterns@topic:" + base64.urlsafe_b64encode(topic_id).decode().rstrip("=")
    same("NONE", c.controller.alter(OF_BROKER, "", (name, SET, "("))[0])
    until(
        lambda: c[1].describe(OF_TOPIC, "t", ["rollway.mask.patterns"])[1]["rollway.mask.patterns"][
            "value"
        ],
        "it is not stored",
    )
    status, text = push(c[1], "t")
    assert status == 503 and b"masks are not valid" in text, text
    assert "masks are not valid" in c[1].produce_rows("t", {0: LINES})[0]["error_message"]
    same(0, c.end("t"))


main()
