#!/usr/bin/python3
"""Teams that share a cluster: teams.py ROLLWAY"""

import json

import confluent_kafka as ck
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

from kit import NAMES, PATIENCE, SPREAD, Cluster, main, options, same, scenario, security, step
from kit import until
from kit.clients import Reader, Writer, anomalies
from kit.process import text_of, write_file
from kit.requests import OF_TOPIC, SET, new_topic

TEAM = """
limits:
  - {prefix: shop.*, partitions: 6, retention: 7d, bytes: 1MiB, replicas: 3, min-isr: 2}
topics:
  - name: shop.orders
    partitions: 3
    replicas: 3
    settings: {retention.ms: 3d}
  - name: shop.images
    partitions: 1
    replicas: 3
acls:
  - {allow: shop, operations: [all], topic: shop.*, group: shop.*}
quotas:
  - {user: shop, producer_byte_rate: 50MB}
"""
SHOP = {"sasl.username": "shop", "sasl.password": "shop-secret"}


def fails(future, error, words):
    failure = future.exception(PATIENCE)
    assert failure, f"it was allowed, in place of '{words}'"
    same(error, failure.args[0].name(), failure.args[0].str())
    assert words in failure.args[0].str(), failure.args[0].str()


def hit_limits_on_topics(shop):
    def create(*numbers, **config):
        return shop.create_topics([NewTopic("shop.new", *numbers, config=config)])["shop.new"]

    def alter(config):
        (future,) = shop.alter_configs([ConfigResource("topic", "shop.orders", config)]).values()
        return future

    for future, words in (
        (lambda: create(3, 3), "at most 6 partitions together: they have 4"),
        (lambda: create(1, 1), "at least 3 replicas, not 1"),
        (lambda: create(1, 3, **{"retention.ms": "-1"}), "at most 7d, not forever"),
        (lambda: create(1, 3, **{"min.insync.replicas": "1"}), "minimum ISR of at least 2"),
        (lambda: shop.create_partitions([NewPartitions("shop.orders", 6)])["shop.orders"],
         "this would add 3"),
        (lambda: alter({"retention.ms": "691200000"}), "7d, not 8d"),
        (lambda: alter({"min.insync.replicas": "1"}), "minimum ISR"),
    ):
        fails(future(), "POLICY_VIOLATION", words)


def hit_limit_on_bytes(c, keys, shop_writer, other_writer):
    def is_full():
        return [n.metric("rollway_prefix_stored_bytes{") >= 1 << 20 for n in c.brokers]

    with shop_writer.resting():
        c.write("shop.images", ["x" * 600_000])
        c.write("shop.images", ["x" * 600_000])
        until(lambda: all(is_full()), "a broker has not measured it")
        other_writer.goes_on()  # by then every shard has heard of it
    outcomes = []
    once = ck.Producer({**keys, "retries": 0})
    once.produce("shop.orders", "rejected", on_delivery=lambda error, _: outcomes.append(error))
    once.flush(PATIENCE)
    same("NOT_ENOUGH_REPLICAS", outcomes[0].name())
    acknowledged = len(shop_writer.acked)
    other_writer.goes_on(30)
    same(acknowledged, len(shop_writer.acked), "the team's writes that were stored meanwhile")
    (row,) = json.loads(c.rollway("limit", "list", "--json"))
    same((4, True), (row["partitions"], row["full"]))


def recover_deleted_topic(c, shop, login):
    step("the team deletes a topic by mistake, and undeletes it")
    offset = c.write("shop.images", ["logo"])
    shop.delete_topics(["shop.images"])["shop.images"].result(PATIENCE)
    until(lambda: not any("shop.images" in n.topics() for n in c.brokers), "it is still listed")
    c.rollway("limit", "set", "shop.*", "partitions=3")
    refusal = c.rollway("topic", "undelete", "shop.images", "--command-config", login, status=1)
    assert "at most 3 partitions" in refusal, refusal
    c.rollway("limit", "set", "shop.*", "partitions=6")
    c.rollway("topic", "undelete", "shop.images", "--as", "loot", "--command-config", login,
              status=4)
    c.rollway("topic", "undelete", "shop.images", "--command-config", login)
    same([(offset, "logo")], [(r.offset, r.value) for r in c.read("shop.images")])


def check_history(c, writer, reader):
    """Ends both. Each record is stored and read once, in order."""
    writer.finish()
    until(lambda: reader.sound() and len(reader.seen) >= len(writer.sent), "the reader is stuck")
    reader.finish()
    same([], anomalies({i: c.read(writer.topic, i) for i in range(3)}, [writer, reader], ()))
    same([len(writer.sent)] * 2, [len(writer.acked), len(reader.seen)], "acknowledged and read")


@scenario("a team is onboarded from one file on three secured nodes, hits each limit, undeletes")
def _():
    options.secured = True
    c = Cluster(start=False, voters=3)
    users = "listener.name.client.plain.sasl.jaas.config"
    c.keys[users] = security.node_keys()[users].replace(";", ' user_shop="shop-secret";')
    c.start()
    c.create("billing", SPREAD)
    other_writer, other_reader = Writer(c, "billing", 3), Reader(c, "billing", 3)

    step("the file is applied")
    file = write_file("shop.yaml", TEAM)
    c.rollway("apply", "--check", file, status=8)
    assert "create topic shop.orders" in c.rollway("apply", file)
    for node in c.brokers:
        until(lambda: not node.try_rollway("apply", "--check", file).returncode, "it has drifted")
    same("", c.rollway("apply", file), "the second plan")
    c.settled("shop.orders")
    c.settled("shop.images")
    writer = Writer(c, "shop.orders", 3, **SHOP)
    reader = Reader(c, "shop.orders", 3, **SHOP, group_id="shop.readers")
    writer.goes_on()

    step("the team hits each limit")
    keys = {"bootstrap.servers": c.bootstrap, **security.client_keys(), **SHOP}
    shop = AdminClient(keys)
    hit_limits_on_topics(shop)
    login = write_file("shop.properties", text_of("admin.properties").replace("admin", "shop"))
    c.rollway("limit", "remove", "shop.*", "--command-config", login, status=4)
    own = "topics: [{name: shop.images, settings: {retention.ms: 1d}}]"
    assert "1d" in c.rollway("apply", "-", "--command-config", login, stdin=own)
    hit_limit_on_bytes(c, keys, writer, other_writer)

    step("the team deletes records, and its producer's retries succeed")
    c.rollway("topic", "trim", "shop.images", "--yes", "--command-config", login)
    writer.goes_on()
    recover_deleted_topic(c, shop, login)
    writer.goes_on()
    check_history(c, writer, reader)
    check_history(c, other_writer, other_reader)


@scenario("limits hold for creations, new partitions, settings and reassignments at any broker")
def _():
    def rejects(row, words):
        same("POLICY_VIOLATION", NAMES[row["error_code"]], row)
        assert words in row["error_message"], row

    def move(topic, replicas):
        rows = [{"name": topic, "partitions": [{"partition_index": 0, "replicas": replicas}]}]
        got = c[2].ask("AlterPartitionReassignments", 0, topics=rows, timeout_ms=15000)
        return got if got["error_code"] else got["responses"][0]["partitions"][0]

    c = Cluster()
    c.create("a.old", [(1,)])
    c.create("a.new", [(1, 2, 3)])
    c[2].rollway("limit", "set", "a.*", "replicas=3", "partitions=3", "retention=7d")
    rejects(c[2].ask("CreateTopics", 7, **new_topic("a.x", [(1, 2)]))["topics"][0], "3 replicas")
    same("POLICY_VIOLATION", c[2].grow("a.new", 3))
    same("POLICY_VIOLATION", c[2].grow("a.old", 2), "more partitions with too few replicas")
    same("POLICY_VIOLATION", c[2].alter(OF_TOPIC, "a.new", ("retention.ms", SET, "-1"))[0])
    rejects(move("a.new", [1, 2]), "at least 3 replicas, not 2")
    same(0, move("a.old", [1, 2])["error_code"], "a step towards the limit")
    same("NONE", c[2].grow("a.new", 2))


main()
