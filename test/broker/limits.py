"""Limits for the topics with a prefix: limits.py ROLLWAY"""

import json
import signal

from kit import NAMES, main, same, scenario, until
from kit.logs import Web
from kit.requests import OF_BROKER, OF_TOPIC, SET, new_topic

KEY = "rollway.limits@topics:"
DELETE = 1


def rejects(row, words):
    same("POLICY_VIOLATION", NAMES[row["error_code"]], row)
    assert words in row["error_message"], row


def listed(b):
    return {row["prefix"]: row for row in json.loads(b.rollway("limit", "list", "--json"))}


@scenario("partitions count over nested prefixes, within one request, and for automatic creation")
def _():
    b = Web()
    b.rollway("limit", "set", "a.*", "partitions=4")
    b.rollway("limit", "set", "a.b.*", "partitions=1")
    b.rollway("limit", "set", "a.a*", "partitions=0")
    rejects(b.try_create("a.b.x", 2), "a.b.* may have at most 1 partitions")
    b.create("a.b.x")
    topics = [new_topic(name, (), 2, 1)["topics"][0] for name in ("a.c", "a.d", "b")]
    rows = b.ask("CreateTopics", 7, topics=topics, timeout_ms=15000)["topics"]
    same(["NONE", "POLICY_VIOLATION", "NONE"], [NAMES[row["error_code"]] for row in rows])
    same(("POLICY_VIOLATION", "NONE"), (b.grow("a.c", 4), b.grow("a.c", 3)))
    asked = [{"name": name} for name in ("b", "a.new", "auto")]
    rows = b.ask("Metadata", 9, topics=asked, allow_auto_topic_creation=True)["topics"]
    same(["NONE", "POLICY_VIOLATION", "NONE"], [NAMES[row["error_code"]] for row in rows])
    b.says("was not created.*at most 4 partitions")
    assert b"at most 4 partitions" in b.call("/api/v1/ingest", b"line\n", topic="a.logs")[1]
    same({"a.*": 4, "a.a*": 0, "a.b.*": 1}, {k: v["partitions"] for k, v in listed(b).items()})
    b.delete("a.c")
    b.create("a.d", 3)


@scenario("retention counts as inherited, and an older topic may change without getting worse")
def _():
    def alter(*change):
        return b.alter(OF_TOPIC, "a.old", change)[0]

    b = Web()
    b.create("a.old", retention_ms=30 * 86400000)
    b.rollway("limit", "set", "*", "retention=1d")
    rejects(b.try_create("a.x"), "at most 1d, not 7d")
    rejects(b.try_create("a.x", retention_ms=1000, cleanup_policy=""), "not forever")
    b.create("a.table", cleanup_policy="compact", retention_ms=-1)
    same("POLICY_VIOLATION", b.alter(OF_TOPIC, "a.table", ("cleanup.policy", SET, "delete"))[0])
    same("NONE", alter("segment.ms", SET, "3600000"))
    same("POLICY_VIOLATION", alter("retention.ms", SET, "31d"))
    same("NONE", alter("retention.ms", SET, "2d"))
    same("POLICY_VIOLATION", alter("retention.ms", DELETE, None), "back to the default of 7d")
    b.coordinator("the internal topics have no limits")


@scenario("at its bytes a prefix is rejected on Kafka's protocol and HTTP, also after a crash")
def _():
    def is_rejected():
        return b.produce("a.x", 1, ["more"])[0] == "NOT_ENOUGH_REPLICAS"

    def ingest():
        return b.call("/api/v1/ingest", b"line\n", topic="a.x")

    b = Web()
    b.create("a.x", 2)
    b.create("b")
    b.rollway("limit", "set", "a.*", "bytes=100kB", "partitions=5")
    b.write("a.x", ["x" * 100_000])
    until(is_rejected, "it is still accepted")
    assert "limit on stored bytes" in b.produce_rows("a.x", {1: ["more"]})[0]["error_message"]
    until(lambda: ingest()[0] == 503, "HTTP is still accepted")  # perhaps by another shard
    assert b"limit on stored bytes" in ingest()[1]
    b.send("b", b"line\n")
    same("NONE", b.produce("b", 0, ["other"])[0])
    same(100_000, b.sample('rollway_prefix_stored_bytes_limit{rollway_prefix="a.*"}'))
    same(listed(b)["a.*"]["full"], b.sample("rollway_prefix_stored_bytes{") >= 100_000)
    b.restart(signal.SIGKILL)
    until(is_rejected, "it is accepted after the restart")
    b.rollway("limit", "remove", "a.*", "bytes")
    until(lambda: not is_rejected(), "it is still rejected")
    same((None, 5), (listed(b)["a.*"]["max_bytes"], listed(b)["a.*"]["max_partitions"]))


@scenario("invalid limits are rejected, and AlterConfigs for all brokers keeps the stored ones")
def _():
    b = Web()
    for words, complaint in (
        (("shop", "bytes=1"), "must end with *"), (("a b*", "bytes=1"), "only ASCII"),
        (("a*", "size=1"), "unknown limit 'size'"), (("a*", "replicas=0"), "from 1 to 32"),
        (("a*", "retention=-1"), "such as 12h"), (("a*", "bytes=1", "bytes=2"), "twice"),
    ):
        assert complaint in b.rollway("limit", "set", *words, status=2), words
    for broker, key, value in (("", "a*", "bytes=x"), ("", "a", "bytes=1"), ("1", "a*", "bytes=1")):
        same("INVALID_REQUEST", b.alter(OF_BROKER, broker, (KEY + key, SET, value))[0])
    b.rollway("limit", "remove", "a*", status=5)
    same({}, listed(b))
    b.rollway("limit", "set", "a*", "retention=2h")
    everything = {"resource_type": OF_BROKER, "resource_name": "", "configs": []}
    same(0, b.ask("AlterConfigs", 2, resources=[everything])["responses"][0]["error_code"])
    same(7_200_000, listed(b)["a*"]["max_retention_ms"])


main()
