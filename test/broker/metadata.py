#!/usr/bin/env python3
"""ApiVersions, Metadata and DescribeCluster, in every version: metadata.py ROLLWAY"""

import re

from kit import ONE_SHARD, TOP, Broker, main, same, scenario, text_of
from kit.kwire import APIS, ERRORS, ZERO_UUID
from shared import broker, error, topic

SOFTWARE = {"client_software_name": "kwire", "client_software_version": "1.0"}


@scenario("ApiVersions lists what is served, in every version")
def _():
    c = broker.client()
    for version in range(5):
        got = c.ask("ApiVersions", version, **SOFTWARE)
        same(0, got["error_code"])
        ranges = {k["api_key"]: (k["min_version"], k["max_version"]) for k in got["api_keys"]}
        same((0, 13), ranges[0], "Produce")
        same((4, 18), ranges[1], "Fetch")
        same((0, 9), ranges[11], "JoinGroup")
        levels = {f["name"]: f["max_version_level"] for f in got["finalized_features"]}
        wanted = {"group.version": 1, "share.version": 1, "transaction.version": 2}
        same(wanted if version > 2 else {}, levels)
        same(version > 2, got["finalized_features_epoch"] >= 0)


@scenario("the manual lists the advertised API versions")
def _():
    page = text_of(TOP + "/docs/reference/api-versions.md")
    rows = re.findall(r"\| (\d+) \| \w+ \| (\d+) \| (\d+) \|", page)
    same([(k["api_key"], k["min_version"], k["max_version"])
          for k in broker.ask("ApiVersions", 0)["api_keys"]], [tuple(map(int, r)) for r in rows])


@scenario("ApiVersions: a client software name that is none is INVALID_REQUEST")
def _():
    c = broker.client()
    for name, version, wanted in (("a", "1", "NONE"), ("", "1", "INVALID_REQUEST"),
                                  ("-a", "1", "INVALID_REQUEST"), ("a b", "1", "INVALID_REQUEST"),
                                  ("a-b.c", "1.0-x", "NONE"), ("a", "1.", "INVALID_REQUEST")):
        error(wanted, c.ask("ApiVersions", 3, client_software_name=name,
                            client_software_version=version)["error_code"], name)


@scenario("every version of every API that is advertised is answered")
def _():
    c = broker.client()
    served = {k["api_key"]: k for k in c.ask("ApiVersions", 0)["api_keys"]}
    needed = {"Produce": {"acks": 1}, "DescribeCluster": {"endpoint_type": 1},
              "ApiVersions": SOFTWARE}
    for name, api in sorted(APIS.items()):
        if api.key not in served:
            continue
        # Produce is advertised from version 0 on, and served from 3.
        low = 3 if name == "Produce" else served[api.key]["min_version"]
        for version in range(low, served[api.key]["max_version"] + 1):
            c.ask(name, version, **needed.get(name, {}))


@scenario("Metadata: null asks for all, empty for none; in version 0 empty asks for all")
def _():
    name, _ = topic()
    c = broker.client()
    for version in range(14):
        empty = c.ask("Metadata", version, topics=[])
        names = [t["name"] for t in empty["topics"]]
        same(version == 0, name in names, "empty, version %d" % version)
        same(1, len(empty["brokers"]), "brokers")
        same(broker.port, empty["brokers"][0]["port"])
        if version:
            every = c.ask("Metadata", version, topics=None)["topics"]
            assert name in [t["name"] for t in every]


@scenario("Metadata: by id; unknown ids; ids are real")
def _():
    name, tid = topic()
    c = broker.client()
    got = c.ask("Metadata", 12,
                topics=[{"topic_id": tid, "name": None}, {"topic_id": b"x" * 16, "name": None}])
    same(name, got["topics"][0]["name"])
    same(0, got["topics"][0]["error_code"])
    error("UNKNOWN_TOPIC_ID", got["topics"][1]["error_code"])
    same(tid, c.ask("Metadata", 10, topics=[{"name": name}])["topics"][0]["topic_id"])
    assert tid != ZERO_UUID


@scenario("Metadata: a topic is created only when client and broker want it; a bad name never")
def _():
    c = broker.client()

    def ask(name, allow):
        got = c.ask("Metadata", 9, topics=[{"name": name}], allow_auto_topic_creation=allow)
        return got["topics"][0]

    error("UNKNOWN_TOPIC_OR_PARTITION", ask("auto-1", False)["error_code"])
    error("INVALID_TOPIC_EXCEPTION", ask("auto/1", True)["error_code"])
    made = ask("auto-1", True)
    same(0, made["error_code"])
    same(2, len(made["partitions"]), "num.partitions")
    same([(0, 1, 0), (1, 1, 0)], [(p["partition_index"], p["leader_id"], p["leader_epoch"])
                                  for p in made["partitions"]])
    got = c.ask("Metadata", 12, allow_auto_topic_creation=True, topics=[
        {"name": "auto-2"}, {"name": "auto-3", "topic_id": b"\5" * 16}])["topics"]
    same([0, ERRORS["UNKNOWN_TOPIC_ID"]], [t["error_code"] for t in got])
    error("UNKNOWN_TOPIC_OR_PARTITION", ask("auto-3", False)["error_code"],
          "it was asked for by its id")


@scenario("DescribeCluster")
def _():
    c = broker.client()
    for version in range(3):
        got = c.ask("DescribeCluster", version)
        same((0, 1, broker.port),
             (got["error_code"], got["controller_id"], got["brokers"][0]["port"]))
        assert len(got["cluster_id"]) == 22
    error("MISMATCHED_ENDPOINT_TYPE", c.ask("DescribeCluster", 1, endpoint_type=2)["error_code"])


@scenario("a topic that is not created on the fly is told in the log, with client and reason, not "
          "each time")
def _():
    def ask(b, *names, allow=True):
        b.ask("Metadata", 9, topics=[{"name": n} for n in names], allow_auto_topic_creation=allow)

    def told(b):
        return [line for line in b.log().splitlines() if "was not created" in line]

    for settings, names, reason in (
        ((), ("no/name",), "name"),
        (("auto.create.topics.enable=false",), ("t",), "auto.create.topics.enable"),
        (("rollway.partitions.max=1",), ("one", "two"), "partitions"),
    ):
        with Broker(*ONE_SHARD, *settings) as b:
            ask(b, "quiet", allow=False)
            same([], told(b))
            for _ in range(5):
                ask(b, *names)
            (line,) = told(b)
            assert names[-1] in line and reason in line.split("reason=")[1], line
            assert "client_id=" in line, line
            same(["one"] if len(names) > 1 else [], b.topics())


main(shared=True)
