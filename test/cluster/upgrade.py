#!/usr/bin/python3
"""From the version before and back, under load. script/upgrade builds that version and names it in
ROLLWAY_OLD."""

import json
import os

from kit import SPREAD, Cluster, Skip, errors, main, options, same, scenario, step, until
from kit import Broker, here
from kit.ailments import full_disk
from kit.bucket import Bucket
from kit.clients import Reader, Writer, check
from kit.requests import OF_TOPIC, produce_request
from kit.mirror import abort_a_record
from kit.schemas import framed, record, register
from kit.transactions import Transactor

OLD = os.path.abspath(os.environ["ROLLWAY_OLD"])
FEATURE, LATEST = "rollway.version", 2


def start_old(node):
    new, options.program = options.program, OLD
    node.start()
    options.program = new


class Loaded:
    """A cluster of the version before, with a producer, a group and transactions."""

    def __init__(self, **layout):
        c = Cluster(start=False, min_insync_replicas=2, rollway_http_search="local", **layout)
        self.c, self.restarts = c, 0
        self.nodes = [node for node in c.nodes if node.program == "rollway"]
        for node in c.nodes:
            start_old(node)
        c.formed()
        level = LATEST if options.controller == "rollway" else 0
        until(lambda: self.level() == level, "the old nodes do not reach their level")
        for topic in ("t", "x"):
            c.create(topic, SPREAD)
        self.writer, self.transactor = Writer(c, "t", 3), Transactor(c, "x", 3)
        self.reader = Reader(c, "t", 3, group="g", commits=True)

    def upgrade(self, nodes):
        for node in nodes:
            step(f"{node} is upgraded")
            self.restart(node, type(node).start)

    def go_back(self, nodes):
        for node in nodes:
            step(f"{node} goes back")
            self.restart(node, start_old)

    def restart(self, node, start):
        c = self.c
        self.writer.goes_on()
        self.transactor.goes_on()
        node.stop()
        start(node)
        c.formed()
        for topic in c[1].view().topics:
            c.settled(topic)
        self.restarts += 1
        c.create(f"after-{self.restarts}", SPREAD)
        assert self.writer.name in c.rollway("search", self.writer.name, "-t", "t", "-n", 1)

    def level(self):
        """The highest that a broker tells."""
        hello = {"client_software_name": "test", "client_software_version": "1"}
        told = [node.ask("ApiVersions", 3, **hello) for node in self.c.running()]
        features = [f for answer in told for f in answer.get("finalized_features", ())]
        return max((f["max_version_level"] for f in features if f["name"] == FEATURE), default=0)

    def check(self):
        self.c.rollway("cluster", "rebalance", "--limit", "10MiB")
        self.transactor.goes_on()
        self.transactor.check()
        check(self.c, "t", [self.writer], [self.reader], once=False)


def rolls(order, **layout):
    """All nodes but the last go there and back first."""
    u = Loaded(**layout)
    *most, last = order(u.nodes)
    u.upgrade(most)
    u.go_back(most)
    u.upgrade([*most, last])
    if options.controller == "rollway":
        same(LATEST, u.level(), "the level")
    u.check()


def needs_own_controllers():
    if options.controller != "rollway":
        raise Skip("it needs Rollway's controllers")


@scenario("the controller first, then each broker", long=True)
def _():
    rolls(list)


@scenario("each broker, then the controller", long=True)
def _():
    rolls(reversed)


@scenario("three nodes, of which the first is also the controller", long=True)
def _():
    rolls(reversed, combined=True)


@scenario("three voters")
def _():
    needs_own_controllers()
    rolls(list, voters=3)


@scenario("all nodes are upgraded, killed, and downgraded together", long=True)
def _():
    needs_own_controllers()
    u = Loaded(voters=3)
    u.upgrade(u.nodes)
    step("all nodes are killed, and come back old")
    for node in u.nodes:
        node.kill()
    for node in u.nodes:
        start_old(node)
    u.c.formed()
    for topic in ("t", "x"):
        u.c.settled(topic)
    u.check()


@scenario("a new leader that wakes beside old nodes acknowledges nothing, and then serves again",
          long=True)
def _():
    needs_own_controllers()
    c = Cluster(start=False)
    for node in c.nodes:
        (type(node).start if node is c[1] else start_old)(node)
    c.formed()
    c.create("t", min_insync_replicas=3)
    c.write("t", ["before"])
    with c[1].client() as client:
        c[1].pause()
        c.settled("t")
        client.send("Produce", 8, **produce_request("t", {0: ["too late"]}, acks=1))
        c[1].resume()
        assert errors(client.receive("Produce", 8)), "it acknowledges the write"
    c.lead("t", {0: 1})
    c[2].stop()
    same("NONE", c[1].produce("t", 0, ["not committed"], acks=1)[0], "acks=1")


@scenario("that a topic holds logs is stored when the controller is new, and harms no old node",
          long=True)
def _():
    c = Cluster(start=False, size=2, rollway_http_search="local")
    start_old(c.controller)
    c[1].start()
    start_old(c[2])
    c.formed()
    c.create("billing", [(1, 2), (2, 1)], min_insync_replicas=1)
    for partition in 0, 1:
        c.write("billing", ["INFO paid"], partition)

    def all_find_both():
        counts = [node.get("/api/v1/search?query=paid|count")[1] for node in c.brokers]
        return all('"count":2' in text for text in counts)

    def mark():
        asked = {"resource_type": 2, "resource_name": "billing",
                 "configuration_keys": ["rollway.search.detected"]}
        return c[1].ask("DescribeConfigs", 1, resources=[asked])["results"][0]["configs"][0]

    until(all_find_both, "lines are missing")
    c.controller.stop()
    c.controller.start()
    until(lambda: mark()["value"] == "true", "there is no mark")
    c[1].rollway("cluster", "backup", here("backup"))
    c.controller.stop()
    start_old(c.controller)
    c.configure("billing", retention_ms=-1)
    until(all_find_both, "lines are missing")
    c[1].stop()
    start_old(c[1])
    c.formed()
    c[2].rollway("cluster", "restore", "--yes", here("backup"), "billing", "--suffix", ".old")


@scenario("a restore that the release before has begun goes on, and its brokers take a new one",
          long=True)
def _():
    b = Broker("offsets.topic.num.partitions=1", program=OLD)
    b.create("t", max_message_bytes=5000)
    b.write("t", ["first"])
    b.rollway("cluster", "backup", here("half"))
    b.write("t", ["second"])
    b.rollway("cluster", "backup", here("whole"))
    wanted = b.read("t"), b.configs("t")
    b.delete("t")
    b.rollway("cluster", "restore", "--yes", here("half"))
    b.configure("t", max_message_bytes=0)  # as an interruption leaves it
    b.executable = options.program
    b.rollway("cluster", "restore", "--yes", here("whole"), "t", "--suffix", ".copy")
    same(wanted, (b.read("t.copy"), b.configs("t.copy")))
    b.stop()
    with Broker(data=b.data) as upgraded:
        upgraded.rollway("cluster", "restore", "--yes", here("whole"))
    with Broker(data=b.data, program=OLD) as back:
        same(wanted, (back.read("t"), back.configs("t")))
        back.configure("t", retention_ms=-1)
        same(2, back.write("t", ["third"]))


@scenario("new brokers restore a topic with its settings under a controller of the release before",
          long=True)
def _():
    c = Cluster(start=False)
    start_old(c.controller)
    for node in c.brokers:
        node.start()
    c.formed()
    c.create("t", rollway_search="on")
    c.write("t", ["first"])
    c.rollway("cluster", "backup", here("backup"))
    c.delete("t")
    c.rollway("cluster", "restore", "--yes", here("backup"), "t")
    same(1, c.write("t", ["second"]))
    until(lambda: c[1].describe(OF_TOPIC, "t", ["rollway.search"])[1]["rollway.search"]["value"]
          == "on", "the topic lacks its own setting")


@scenario("old leaders and old followers take a restored topic that ends with a transaction",
          long=True)
def _():
    with Broker("transaction.state.log.num.partitions=1") as source:
        for topic in "ab":
            source.create(topic)
            source.write(topic, ["first"])
            abort_a_record(source, topic)
        source.rollway("cluster", "backup", here("backup"))
    c = Cluster(start=False)
    start_old(c.controller)
    start_old(c[3])
    c[1].start()
    c[2].start()
    c.formed()
    for topic, replicas in ("a", (1, 2, 3)), ("b", (3, 1, 2)):
        c.create(topic, [replicas])
        c.rollway("cluster", "restore", "--yes", here("backup"), topic)
        same(3, c.write(topic, ["second"]))
        c.equal_replicas(topic)
        same("first\nsecond\n", c.rollway("consume", topic, "-e", "--read-committed"))


@scenario("the release before and this one restore each other's bucket, also with schemas in it",
          long=True)
def _():
    bucket = Bucket()
    quickly = [*bucket.settings(), "rollway.cold.lag.ms=100", "offsets.topic.num.partitions=1",
               "remote.log.manager.task.interval.ms=50"]
    old = Broker(*quickly, program=OLD)
    old.create("t", remote_storage_enable="true")
    old.write("t", ["text"])
    until(lambda: any("/state/" in key for key in list(bucket.objects)), "no state")
    old.rollway("cluster", "backup", here("of-before"))
    old.stop()
    with Broker(*bucket.settings(), "rollway.cold.lag.ms=3600000") as drill:
        drill.rollway("cluster", "restore", "--yes", here("of-before"))
        same(1, drill.end("t"))
    upgraded = Broker(*quickly, "rollway.http.schemas=local", http=True, data=old.data)
    upgraded.write("t", [framed(register(upgraded, "t-value", record("a"))).decode()])
    upgraded.stop()
    for commands in OLD, upgraded.executable:
        with Broker(*bucket.settings(), program=OLD) as back:
            back.executable = commands
            lives = json.loads(back.rollway("cold", "restore", "--list", "--json"))
            first = min(lives, key=lambda life: life["first_ms"])["id"]
            back.rollway("cold", "restore", "--from=" + first)
            same(2, back.end("t"))


@scenario("a topic gives way beside an old controller and an old follower", long=True)
def _():
    c = Cluster()
    c.create("t", min_insync_replicas=3)
    c.write("t", ["old"])
    c[1].configure("t", rollway_pressure_retention_ms="1s")
    for node in c.controller, c[3]:
        node.stop()
        start_old(node)
    c.formed()
    c.settled("t")
    c.configure("t", retention_ms=3600000)
    with full_disk(c[1]):
        until(lambda: c.start_of("t") == 1, "the record stays")
    until(lambda: c[1].produce("t", 0, ["new"])[0] == "NONE", "writes stay refused")
    same(1, len(c.equal_replicas("t")[0]))


main()
