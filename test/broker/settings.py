#!/usr/bin/env python3
"""Settings of topics and brokers are described and changed at run time: settings.py ROLLWAY"""

import json
import signal

from kit import ONE_SHARD, Broker, batch, main, same, scenario, until
from kit.bucket import Bucket
from kit.requests import APPEND, DELETE, OF_BROKER, OF_GROUP, OF_LOGGER, OF_TOPIC, SET
from shared import broker, set_for, topic


def describe(kind, name, keys=None):
    return broker.describe(kind, name, keys, include_synonyms=True, include_documentation=True)


@scenario("DescribeConfigs: every key, a default is a default, what was set is set")
def _():
    name, _ = topic(retention_ms="1000")
    code, got = describe(OF_TOPIC, name)
    same("NONE", code)
    assert len(got) > 30
    same(("1000", 1), (got["retention.ms"]["value"], got["retention.ms"]["config_source"]))
    same([("retention.ms", "1000", 1), ("log.retention.hours", "168", 5)],
         [(s["name"], s["value"], s["source"]) for s in got["retention.ms"]["synonyms"]])
    same(("1", 5), (got["flush.messages"]["value"], got["flush.messages"]["config_source"]))
    same([k for k in got if k != "retention.ms"],
         [k for k, v in got.items() if v["config_source"] == 5])
    same(5, got["retention.ms"]["config_type"])
    assert got["retention.ms"]["documentation"]
    same(["segment.bytes"], list(describe(OF_TOPIC, name, ["segment.bytes", "no.such.key"])[1]))
    same(list(got), list(describe(OF_TOPIC, name, [])[1]), "no keys ask for all")
    same("UNKNOWN_TOPIC_OR_PARTITION", describe(OF_TOPIC, "nothing")[0])


@scenario("DescribeConfigs: the keys of thousands of topics in one answer, as `kafka-topics "
          "--describe` asks for them")
def _():
    name, _ = topic(retention_ms="1000")
    asked = {"resource_type": OF_TOPIC, "resource_name": name, "configuration_keys": None}
    got = broker.ask("DescribeConfigs", 4, include_synonyms=True, resources=[asked] * 3000)
    got = got["results"]
    same(3000, len(got))
    same(got[0], got[-1])
    assert len(got[0]["configs"]) > 30


@scenario("DescribeConfigs: brokers and loggers; another broker's is an error")
def _():
    code, got = describe(OF_BROKER, "1")
    same("NONE", code)
    same(("2", 4), (got["num.partitions"]["value"], got["num.partitions"]["config_source"]))
    same(("1048588", 5),
         (got["message.max.bytes"]["value"], got["message.max.bytes"]["config_source"]))
    same(True, got["ssl.key.password"]["is_sensitive"])
    same(("NONE", {}), describe(OF_BROKER, ""))
    same("NONE", describe(OF_LOGGER, "1")[0])
    same("INVALID_REQUEST", describe(OF_BROKER, "9")[0])
    same("INVALID_REQUEST", describe(77, "x")[0])


@scenario("AlterConfigs replaces, IncrementalAlterConfigs changes; both survive a crash")
def _():
    name, _ = topic()
    for wanted, *changes in (
        ("NONE", ("retention.ms", SET, "5000")),
        ("NONE", ("cleanup.policy", APPEND, "compact")),
        ("INVALID_CONFIG", ("retention.ms", APPEND, "1")),
        ("INVALID_CONFIG", ("retention.ms", SET, "soon")),
        ("INVALID_CONFIG", ("nonsense", SET, "1")),
        ("INVALID_REQUEST", ("retention.ms", SET, "1"), ("retention.ms", DELETE, None)),
    ):
        same(wanted, broker.alter(OF_TOPIC, name, *changes)[0], changes)
    broker.restart(signal.SIGKILL)
    got = describe(OF_TOPIC, name)[1]
    same(("5000", "delete,compact"), (got["retention.ms"]["value"], got["cleanup.policy"]["value"]))
    configs = [{"name": "segment.ms", "value": "60000"}]
    asked = {"resource_type": OF_TOPIC, "resource_name": name, "configs": configs}
    same(0, broker.ask("AlterConfigs", 2, resources=[asked])["responses"][0]["error_code"])
    got = describe(OF_TOPIC, name)[1]
    same((5, 5, 1),
         tuple(got[k]["config_source"] for k in ("retention.ms", "cleanup.policy", "segment.ms")))


@scenario("hidden keys survive AlterConfigs, and `topic describe --configs` shows them")
def _():
    hidden = {"rollway.pressure.retention.ms": "3600000", "rollway.search": "off",
              "message.format.version": "2.8"}
    name, _ = topic(retention_ms="1000", **hidden)
    told = describe(OF_TOPIC, name)[1]
    same({"rollway.pressure.retention.ms": ("3600000", True), "rollway.search": ("off", True)},
         {key: (c["value"], c["read_only"]) for key, c in told.items()
          if key in hidden or key.startswith("rollway.")}, "values, and marks for MirrorMaker")
    configs = [{"name": "rollway.search", "value": "on"}]
    asked = {"resource_type": OF_TOPIC, "resource_name": name, "configs": configs}
    same(0, broker.ask("AlterConfigs", 2, resources=[asked])["responses"][0]["error_code"])
    shown = broker.rollway("topic", "describe", name, "--configs", "--plain")
    same({**hidden, "rollway.search": "on"},
         dict(row.split("\t")[:2] for row in shown.splitlines() if row.endswith("\ttopic")))
    assert "rollway.cold.source" not in shown
    document = json.loads(broker.rollway("topic", "describe", name, "--configs", "--json"))[0]
    same(["rollway.pressure.retention.ms", "rollway.search"], list(document["hidden_configs"]))


def sources(kind, name, key):
    entry = describe(kind, name)[1][key]
    synonyms = [(s["name"], s["value"], s["source"]) for s in entry["synonyms"]]
    return (entry["value"], entry["config_source"]), synonyms


@scenario("brokers are configured while they run: for all, for one, described with their sources, "
          "and it survives a crash")
def _():
    name, _ = topic()
    big = batch((b"x" * 3000,))
    same("NONE", broker.produce(name, 0, big)[0])
    set_for("", ("message.max.bytes", SET, "2000"), ("log.retention.ms", SET, "7000000"))
    same("MESSAGE_TOO_LARGE", broker.produce(name, 0, big)[0])
    same(["log.retention.ms", "message.max.bytes"], sorted(describe(OF_BROKER, "")[1]))
    same((("2000", 3), [("message.max.bytes", "2000", 3), ("message.max.bytes", "1048588", 5)]),
         sources(OF_BROKER, "1", "message.max.bytes"))
    same((("7000000", 3), [("log.retention.ms", "7000000", 3), ("log.retention.hours", "168", 5)]),
         sources(OF_TOPIC, name, "retention.ms"))
    set_for("1", ("message.max.bytes", SET, "4000"))
    same("NONE", broker.produce(name, 0, big)[0])
    same((("4000", 2), [("message.max.bytes", "4000", 2), ("message.max.bytes", "2000", 3),
                        ("message.max.bytes", "1048588", 5)]),
         sources(OF_BROKER, "1", "message.max.bytes"))
    same((("2000", 3), [("message.max.bytes", "2000", 3)]),
         sources(OF_BROKER, "", "message.max.bytes"))
    got = describe(OF_BROKER, "1")[1]
    same((False, True), (got["message.max.bytes"]["read_only"], got["num.partitions"]["read_only"]))
    for how in (signal.SIGKILL, signal.SIGTERM):
        broker.restart(how)
        same((("4000", 2), ("2000", 3)), (sources(OF_BROKER, "1", "message.max.bytes")[0],
                                          sources(OF_BROKER, "", "message.max.bytes")[0]))
        same("MESSAGE_TOO_LARGE", broker.produce(name, 0, batch((b"x" * 5000,)))[0])
    for wrong in (("num.partitions", SET, "7"), ("no.such.key", SET, "1"),
                  ("message.max.bytes", SET, "many"),
                  ("message.max.bytes", APPEND, "1"), ("rollway.disk.warn.percent", SET, "100")):
        code, words = broker.alter(OF_BROKER, "", wrong)
        same("INVALID_CONFIG" if wrong[1] else "INVALID_REQUEST", code)
        assert wrong[0].split(".")[0] in words or "list" in words, words
    for nobody in ("9", "all", "-1"):
        same("INVALID_REQUEST", broker.alter(OF_BROKER, nobody, ("message.max.bytes", SET, "1"))[0])
    set_for("1", ("message.max.bytes", SET, "1"), validate_only=True)
    set_for("1", ("message.max.bytes", DELETE, None))
    set_for("", ("message.max.bytes", DELETE, None), ("log.retention.ms", DELETE, None))
    same(("NONE", {}), describe(OF_BROKER, ""))
    same(("1048588", 5), sources(OF_BROKER, "1", "message.max.bytes")[0])
    same("NONE", broker.produce(name, 0, big)[0])


@scenario("a list setting grows as far as an answer can say it")
def _():
    b = Broker(*ONE_SHARD)
    b.create("t")
    key = "leader.replication.throttled.replicas"
    lists = [",".join("%d:%d" % (i, n) for i in range(2500)) for n in range(3)]
    got = [b.alter(OF_TOPIC, "t", (key, APPEND, more))[0] for more in lists]
    same(["NONE", "INVALID_CONFIG", "INVALID_CONFIG"], got)


@scenario("stored values that would be refused today stop no other change, and excuse none")
def _():
    b = Broker()
    old = ("max.connections.per.ip.overrides", SET, "192.0.2.1:200")
    warn = "rollway.disk.warn.percent"
    b.restart(signal.SIGTERM, "rollway.takeover.anyway=true")
    same("NONE", b.alter(OF_BROKER, "", old, (warn, SET, "94"))[0])
    same("NONE", b.alter(OF_GROUP, "g", ("consumer.session.timeout.ms", SET, "60000"))[0])
    b.restart(
        signal.SIGTERM, "rollway.disk.throttle.percent=90",
        "group.consumer.max.session.timeout.ms=50000",
    )
    same("NONE", b.alter(OF_BROKER, "", ("rollway.drained.brokers", SET, "7"), old)[0])
    same("NONE", b.alter(OF_GROUP, "g", ("share.auto.offset.reset", SET, "earliest"))[0])
    for key, value, words in (
        (old[0], "192.0.2.1:100", "no effect"),
        ("listener.name.plaintext.max.connections", "0", "no effect"),
        ("rollway.disk.refuse.percent", "5", "must not decrease"),
    ):
        assert words in b.alter(OF_BROKER, "", (key, SET, value))[1], key
    for key in old[0], warn:
        same("NONE", b.alter(OF_BROKER, "", (key, DELETE, None))[0])


@scenario("a value that would lock everybody out, or that nobody would read, is refused")
def _():
    for whose, key, value, words in (
        ("", "max.connections.per.ip", " 00", "lock every client out"),
        ("1", "max.connections.per.ip", "0", "lock every client out"),
        ("", "rollway.maintenance", "TRUE", "for one broker"),
        ("1", "rollway.drained.brokers", "1", "for all brokers"),
    ):
        error, text = broker.alter(OF_BROKER, whose, (key, SET, value))
        assert error == "INVALID_REQUEST" and words in text, (key, text)


@scenario("a tiered topic that a new default contradicts takes changes of other keys")
def _():
    def change(*what):
        return b.alter(OF_TOPIC, "t", what)[0]

    b = Broker(*Bucket().settings())
    b.create("t", remote_storage_enable="true", local_retention_ms=86400000,
             max_compaction_lag_ms=5)
    b.restart(signal.SIGTERM, "log.retention.ms=3600000")
    same("NONE", change("leader.replication.throttled.replicas", SET, "*"))
    same("INVALID_CONFIG", change("min.compaction.lag.ms", SET, "6"))
    same("INVALID_CONFIG", change("cleanup.policy", SET, "compact"))
    same("INVALID_CONFIG", change("retention.ms", SET, "1000"))
    same("NONE", change("local.retention.ms", DELETE, None))


@scenario("a node can be told to pass over a stored value")
def _():
    b = Broker()
    same("NONE", b.alter(OF_BROKER, "", ("max.connections", SET, "1"))[0])
    b.restart(signal.SIGTERM, "rollway.ignore.dynamic.keys=log.roll.ms, max.connections")
    with b.client() as holder:
        holder.ask("ApiVersions", 0)
        b.rollway("cluster", "config", "set", "--delete", "max.connections")


@scenario("the command takes a limit back over one connection, also a limit of 0")
def _():
    b = Broker("max.connections.per.ip=0", "advertised.listeners=PLAINTEXT://127.0.0.1:1")
    words = "cluster", "config", "set", "max.connections.per.ip=9"
    until(lambda: b.try_rollway(*words).returncode == 0, "the change")


main(shared=True)
