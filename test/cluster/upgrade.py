#!/usr/bin/python3
"""From the version before and back, under load. script/upgrade builds that version and names it in
ROLLWAY_OLD."""

import json
import os
import subprocess

from kit import SPREAD, Cluster, Skip, errors, main, options, same, scenario, stays, step, until
from kit import Broker, here
from kit.ailments import full_disk
from kit.alerts import RULES, Hook, becomes, group
from kit.bucket import Bucket
from kit.clients import Reader, Writer, check
from kit.health import is_reported
from kit.requests import OF_TOPIC, produce_request
from kit.mirror import abort_a_record
from kit.schemas import MARK, TOPIC, ask, framed, record, register
from kit.transactions import Transactor
from kit.web import refused

OLD = os.path.abspath(os.environ["ROLLWAY_OLD"])
FEATURE, LATEST = "rollway.version", 2
# Its commands tell which release it is, since both 0.2.0 and 0.3.0 call themselves 0.2.0.
OLD_COMMANDS = subprocess.check_output([OLD, "--help"], text=True)
OLD_LEVEL = 2 if "cold restore" in OLD_COMMANDS else 0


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
        self.first_level = OLD_LEVEL if options.controller == "rollway" else 0
        until(lambda: self.level() == self.first_level, "the old nodes do not reach their level")
        for topic in ("t", "x"):
            c.create(topic, SPREAD)
        self.writer, self.transactor = Writer(c, "t", 3), Transactor(c, "x", 3)
        self.reader = Reader(c, "t", 3, group="g", commits=True)

    def upgrade(self, nodes, **keys):
        for node in nodes:
            step(f"{node} is upgraded")
            self.restart(node, type(node).start, keys)

    def go_back(self, nodes):
        for node in nodes:
            step(f"{node} goes back")
            self.restart(node, start_old, {})

    def restart(self, node, start, keys):
        c = self.c
        self.writer.goes_on()
        self.transactor.goes_on()
        node.stop()
        node.keys = {key.replace("_", "."): value for key, value in keys.items()}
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

    def raise_level(self, **how):
        update = {"feature": FEATURE, "max_version_level": LATEST}
        return errors(self.c.admin("UpdateFeatures", 2, feature_updates=[update], **how))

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
    same(u.first_level, u.level(), f"the level while {last} is old")
    u.go_back(most)
    u.upgrade([*most, last])
    if options.controller == "rollway":
        until(lambda: u.level() == LATEST, "the level is not raised")
    u.check()


def needs_own_controllers():
    if options.controller != "rollway":
        raise Skip("Apache Kafka's controllers have no such level")


def scenario_before_0_4(name):
    """Masks, schemas and alert rules came with 0.4.0, so only an older node can lack them."""
    return (lambda _: None) if "schema take-over" in OLD_COMMANDS else scenario(name)


@scenario("the controller first, then each broker")
def _():
    rolls(list)


@scenario("each broker, then the controller")
def _():
    rolls(reversed)


@scenario("three nodes, of which the first is also the controller")
def _():
    rolls(reversed, combined=True)


@scenario("three voters")
def _():
    needs_own_controllers()
    rolls(list, voters=3)


@scenario("all nodes go back while the level is held; one that lacks a raised level is refused")
def _():
    needs_own_controllers()
    u = Loaded(voters=3)
    u.upgrade(u.nodes, rollway_version_auto_upgrade="false")
    stays(lambda: u.level() == u.first_level, "the level is raised", 1)
    step("all nodes are killed, and come back old")
    for node in u.nodes:
        node.kill()
        node.keys = {}
    for node in u.nodes:
        start_old(node)
    u.c.formed()
    for topic in ("t", "x"):
        u.c.settled(topic)
    if OLD_LEVEL < LATEST:
        refuses_old_node(u)
    u.check()


@scenario("a new leader that wakes beside old nodes acknowledges nothing, and then serves again")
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


@scenario_before_0_4("masks wait for the last old broker, and keep old ones out")
def _():
    def set_fields(value):
        return u.c[1].alter(2, "t", ("rollway.mask.fields", 0, value))

    needs_own_controllers()
    u = Loaded()
    *most, last = u.nodes
    u.upgrade(most, rollway_version_auto_upgrade="false")
    assert f"broker {last.id} would ignore them" in set_fields("password")[1]
    refusal = u.c[1].try_create("new", rollway_mask_fields="password")
    assert "would ignore them" in refusal["error_message"], refusal
    u.upgrade([last])
    same("NONE", set_fields("password")[0])
    last.stop()
    start_old(last)
    u.c.controller.says("would ignore the topics' masks")
    assert last.ends() > 0, f"{last} ends with {last.process.returncode}"
    same("NONE", set_fields("")[0])
    start_old(last)
    u.c.formed()
    u.check()


@scenario_before_0_4("schema validation waits for the last old broker, and keeps old ones out")
def _():
    def validate(value):
        return u.c[1].alter(2, "t", ("redpanda.key.schema.id.validation", 0, value))

    needs_own_controllers()
    u = Loaded()
    *most, last = u.nodes
    u.upgrade(most, rollway_version_auto_upgrade="false")
    assert f"broker {last.id} would ignore them" in validate("true")[1]
    u.upgrade([last])
    u.c.create("checked", confluent_value_schema_validation="true")
    last.stop()
    start_old(last)
    u.c.controller.says("would not check records' schemas")
    assert last.ends() > 0, f"{last} ends with {last.process.returncode}"
    u.c.configure("checked", confluent_value_schema_validation="false")
    start_old(last)
    u.c.formed()
    u.check()


@scenario_before_0_4("beside an old broker, alert rules are refused, or missed aloud")
def _():
    needs_own_controllers()
    steady = {"alert": "Steady", "expr": 'sum(count_over_time({topic="logs"}[1h])) > 0'}
    hook = Hook()
    # The old broker comes back below, and a level above its own would keep it out.
    c = Cluster(start=False, voters=3, rollway_http_search="local", rollway_http_ingest="local",
                rollway_version_auto_upgrade="true" if OLD_LEVEL == LATEST else "false")
    start_old(c[3])
    for node in c[1], c[2]:
        node.keys["rollway.alerts.webhook.urls"] = hook.url
        node.start()
    c.formed()
    refused(503, "broker 3 has a release without", c[1].call(RULES + "/n", group("g", steady)))
    c[3].stop()
    c[3].start()
    c.formed()
    until(lambda: c[1].call(RULES + "/n", group("g", steady))[0] == 202, "rules are refused")
    c.create("logs", SPREAD)
    c[3].stop()
    start_old(c[3])
    c.lead("__rollway_alerts", {0: 1})
    c.lead("logs", {0: 3, 1: 3, 2: 3})
    same(204, c[1].call("/api/v1/ingest", "steady", topic="logs")[0])
    same("steady", hook.hears("firing")["annotations"]["lines"])
    c.lead("__rollway_alerts", {0: 3})
    is_reported(c, c[2], "alert_rules_fail")
    refused(503, "no rule is evaluated", c[2].call("/prometheus/api/v1/alerts"))
    c.lead("__rollway_alerts", {0: 2})
    becomes(c[1], "Steady", health="ok", state="firing")
    same([], hook.alerts("resolved"))


@scenario_before_0_4("an old broker keeps schemas out, and stays out while the topic has the mark")
def _():
    needs_own_controllers()
    c = Cluster(start=False, rollway_http_schemas="local", rollway_version_auto_upgrade="false")
    for node in c.nodes:
        (start_old if node is c[3] else type(node).start)(node)
    c.formed()
    refused(500, "broker 3 has no schema", c[1].call("/subjects/a/versions", record()))
    c[3].stop()
    c[3].start()
    c.formed()
    same(1, register(c[1], "a", record()))
    c[3].stop()
    start_old(c[3])
    c.active_controller().says("refused because it has no schema registry")
    c[3].kill()
    c[1].rollway("topic", "alter", TOPIC, "--delete", MARK)
    start_old(c[3])
    c.lead(TOPIC, {0: 3})
    same(["a"], until(lambda: (got := ask(c[1], "GET /subjects")) != 50003 and got, "no list"))


def refuses_old_node(u):
    *most, last = u.nodes
    u.upgrade(most, rollway_version_auto_upgrade="false")
    assert u.raise_level(fine=["INVALID_UPDATE_VERSION"]), f"the level is raised without {last}"
    u.upgrade([last], rollway_version_auto_upgrade="false")
    same(u.first_level, u.level(), "the level before it is asked for")
    u.raise_level()
    until(lambda: u.level() == LATEST, "the level is not raised")
    step(f"{last} tries to go back")
    last.stop()
    start_old(last)
    assert last.ends() > 0, f"{last} ends with {last.process.returncode}"
    u.writer.goes_on()
    last.start()
    u.c.formed()


@scenario("that a topic holds logs is stored when the controller is new, and harms no old node")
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
    if "cluster restore" in OLD_COMMANDS:
        c[1].stop()
        start_old(c[1])
        c.formed()
        c[2].rollway("cluster", "restore", "--yes", here("backup"), "billing", "--suffix", ".old")


@scenario("a restore that the release before has begun goes on, and its brokers take a new one")
def _():
    b = Broker("offsets.topic.num.partitions=1", program=OLD)
    if b.try_rollway("cluster", "restore", "--help").returncode:
        raise Skip("that release has no cluster restore")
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


@scenario("new brokers restore a topic with its settings under a controller of the release before")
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


@scenario("old leaders and old followers take a restored topic that ends with a transaction")
def _():
    if "cluster restore" not in OLD_COMMANDS:
        raise Skip("that release has no cluster restore")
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


@scenario("the release before and this one restore each other's bucket, also with schemas in it")
def _():
    if OLD_LEVEL == 0:
        raise Skip("that release has no bucket")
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


@scenario("a topic gives way beside an old controller and an old follower")
def _():
    c = Cluster(rollway_version_auto_upgrade="true" if OLD_LEVEL == LATEST else "false")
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
