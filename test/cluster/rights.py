#!/usr/bin/python3
"""ACLs, users and quotas hold on every node, whichever was told and whoever is the controller."""

import base64
import json
import re

from kit import SPREAD, Cluster, errors, free_port, main, options, same, scenario, step, until
from kit.permits import AUTHORIZER, TOPIC, acl, log_in, plain_users
from kit.schemas import answered, record, register

KEYS = {
    "authorizer_class_name": AUTHORIZER,
    "super_users": "User:ANONYMOUS",
    "listener_security_protocol_map": (
        "CLIENT:PLAINTEXT,INNER:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT"
    ),
    "listener_name_users_sasl_enabled_mechanisms": "PLAIN",
    "listener_name_users_plain_sasl_jaas_config": plain_users(["ann"]),
    "rollway_http_search": "local",
    "rollway_search_default": "on",
}
LOGIN = {"Authorization": "Basic " + base64.b64encode(b"ann:ann-secret").decode()}


def secured(**keys):
    c = Cluster(start=False, **{**KEYS, **keys})
    for node in c.brokers:
        node.listens["USERS"] = node.advertises["USERS"] = free_port()
    c.start()
    return c


def as_ann(node):
    return log_in(node.listens["USERS"], "ann")


def seen_by_ann(node):
    with as_ann(node) as c:
        return [t["name"] for t in c.ask("Metadata", 12, topics=None)["topics"]]


@scenario("rights hold on every broker, in a search of all, and after a restart")
def _():
    c = secured()
    for topic in ("mine", "wages"):
        c.create(topic, SPREAD)
        for partition in range(3):
            c.write(topic, ["paid"], partition)
    rights = ["allow ann read topic mine", "allow ann create topic new"]
    c.admin("CreateAcls", 2, creations=[acl(line) for line in rights])
    entry = {"entity": [{"entity_type": "user", "entity_name": "ann"}]}
    entry["ops"] = [{"key": "consumer_byte_rate", "value": 1e9}]
    c.admin("AlterClientQuotas", 1, entries=[entry])
    user = {"name": "bob", "mechanism": 1, "iterations": 4096, "salt": b"s"}
    c.admin("AlterUserScramCredentials", 0, upsertions=[{**user, "salted_password": bytes(32)}])

    def knows_all(node):
        users = node.ask("DescribeUserScramCredentials", 0, users=None)["results"]
        return users and node.ask("DescribeClientQuotas", 1)["entries"]

    for node in c.brokers:
        until(lambda n=node: knows_all(n), f"{node} lacks the user or the quota")
        same(["mine"], seen_by_ann(node), "topics")
        with as_ann(node) as ann:
            told = ann.ask("Fetch", 11, topics=[{"topic": "wages", "partitions": [{}]}])
        same([TOPIC], errors(told), "a fetch")

        def count(n=node):
            status, text = n.get("/api/v1/search?query=paid+|+count", **LOGIN)
            return status == 200 and json.loads(text.splitlines()[0])

        same(3, until(count, f"{node} does not search")["count"], "lines")

    step("a request for the controller is judged by its client's rights")
    rows = [{"name": n, "num_partitions": 1, "replication_factor": 1} for n in ("new", "other")]

    def created():
        with as_ann(c[2]) as ann:
            told = {t["name"]: errors(t) for t in ann.ask("CreateTopics", 7, topics=rows)["topics"]}
        same([TOPIC], told["other"], "without the right")
        return told["new"] in ([], ["TOPIC_ALREADY_EXISTS"])

    until(created, "the topic is not made")

    step("a broker with a new disk")
    c[3].stop()
    c[3].wipe()
    c[3].start()
    c.formed()
    assert knows_all(c[3])
    same(["mine"], seen_by_ann(c[3]), "topics")


@scenario("nodes that are no super users write for their clients, and have no quota")
def _():
    c = secured(super_users="", allow_everyone_if_no_acl_found="true", rollway_http_ingest="local",
                rollway_http_schemas="local")
    c.create("mine")
    entry = {"entity": [{"entity_type": "user", "entity_name": "ANONYMOUS"}]}
    entry["ops"] = [{"key": "producer_byte_rate", "value": 1}]
    c.admin("AlterClientQuotas", 1, entries=[entry])
    c.admin("CreateAcls", 2, creations=[acl("allow ann write topic mine")])
    for node in c.brokers:
        until(lambda n=node: not n.ask("Metadata", 12, topics=None)["topics"], "it is not hidden")
    for node in c.brokers * 2:
        same((204, ""), node.get("/api/v1/ingest?topic=mine", b"a line", **LOGIN), f"at {node}")
    step("they also make and read _schemas, on which no ACL gives them anything")
    same(1, register(c[1], "mine-value", record("a"), LOGIN))
    for node in c.brokers:
        same([1], answered(node, "GET /subjects/mine-value/versions", None, LOGIN))


@scenario("a node's troubles are told only to those who may describe the cluster")
def _():
    c = secured(rollway_disk_free_bytes_min=1 << 60)
    until(lambda: c[1].ask("DescribeCluster", 0, include_troubles=True)["troubles"], "no troubles")
    with as_ann(c[1]) as ann:
        told = ann.ask("DescribeCluster", 0, include_troubles=True)
    same((31, []), (told["troubles_error_code"], told["troubles"]), "what she is told")


@scenario("a node without an authorizer stops at the first ACL, and does not start again")
def _():
    refusal = "1 ACLs, which this node would not enforce"
    c = Cluster(start=False, size=2, authorizer_class_name=AUTHORIZER, super_users="User:ANONYMOUS")
    c[2].keys["authorizer.class.name"] = ""
    c.start()
    c[1].ask("CreateAcls", 2, creations=[acl("allow ann read topic t")])
    c[2].ends_saying(refusal)
    if options.controller == "rollway":
        c[1].stop()
        c.controller.stop()
        c.controller.keys["authorizer.class.name"] = ""
        c.controller.start()
        c.controller.ends_saying(refusal)


@scenario("the audit topic names the user once, whichever broker was asked and whoever decided")
def _():
    c = secured(rollway_audit_topic="audit", rollway_http_rpc="local")
    c.create("t", SPREAD)
    rights = [acl("allow ann all " + on) for on in ("group g", "topic t", "cluster")]
    c.admin("CreateAcls", 2, creations=rights)
    method = "/rollway.v1.AdminService/ResetOffsets"
    call = {"Content-Type": "application/json", **LOGIN}
    reset = json.dumps({"group": "g", "topic": "t", "to": {"offset": 0}}).encode()
    for node in c.brokers:
        until(lambda n=node: n.get(method, reset, **call)[0] == 200, "no reset")
        with as_ann(node) as ann:
            rule = acl(f"allow n{node.id} read topic t")
            same([], errors(ann.ask("CreateAcls", 2, creations=[rule])), "errors")

    def stored():
        asked = "/api/v1/search?topic=audit&query=msg:changed+-forwarded_by:*"
        rows = map(json.loads, c[1].get(asked)[1].splitlines())
        lines = [json.loads(row["line"]) for row in rows if "line" in row]
        return sorted(
            (x["user"], x["operation"], x["node"])
            for x in lines
            if x["msg"] == "changed" and (x["user"] == "ann" or x["resource"] == "group")
        )

    wanted = [("ann", what, n.id) for what in ("CreateAcls", "OffsetCommit") for n in c.brokers]
    until(lambda: stored() == wanted, lambda: f"the topic has {stored()}")
    passed_on = re.findall("user=ann .*CreateAcls.*forwarded_by", "".join(n.log() for n in c.nodes))
    same(0 if options.controller == "kafka" else 3, len(passed_on), "lines of our controller")


main()
