"""The audit log names who changed what and who was refused, at every door; and its topic."""

import json

from kit import errors, main, same, scenario, until
from kit.permits import acl, remove_acl, set_quota
from kit.requests import DELETE, OF_BROKER, OF_TOPIC, SET
from kit.secured import Secured, basic
from kit.txn_requests import Producer

SETTINGS = ["rollway.diag.format=json", "super.users=User:admin;User:ann"]
SETTINGS += [f"rollway.http.{routes}=on" for routes in ("search", "ingest", "rpc")]

SECRET = "zq7secret4711"  # too long to occur in a random id or path


class Audited(Secured):
    def __init__(self, *settings):
        super().__init__(*SETTINGS, *settings, users=["ann", "bob"])
        self.seen = 0

    def all_lines(self):
        lines = [json.loads(x) for x in self.log().splitlines() if x.startswith("{")]
        return [x for x in lines if x["logger"] == "audit"]

    def news(self, *fields):
        """The lines since the last call. They are written before the answer is sent."""
        lines = self.all_lines()[self.seen:]
        self.seen += len(lines)
        return [" | ".join(str(x[f]) for f in fields if f in x) for x in lines]

    def has_told(self, *wanted):
        same(list(wanted), self.news("user", "msg", "operation", "resource", "name", "detail"))


def commit(c, group, offset=0):
    topics = [{"name": "t", "partitions": [{"partition_index": 0, "committed_offset": offset}]}]
    return errors(c.ask("OffsetCommit", 8, group_id=group, topics=topics))


@scenario("changes by Kafka's protocol, without their secrets")
def _():
    b = Audited()
    c = b.log_in("ann")
    topic_id = c.create("t", retention_ms=5)
    b.has_told(
        "ann | changed | CreateTopics | topic | t | "
        "num_partitions=1 replication_factor=1 retention.ms=5"
    )
    same("127.0.0.1", b.all_lines()[0]["address"])
    flush = ("flush.ms", SET, "1")
    c.alter(OF_TOPIC, "t", flush, validate_only=True)
    c.alter(OF_TOPIC, "t", flush, ("retention.ms", DELETE, None))
    c.alter(OF_BROKER, "1", ("ssl.key.password", SET, SECRET))
    b.has_told(
        "ann | changed | IncrementalAlterConfigs | topic | t | "
        "flush.ms=1 retention.ms is deleted",
        "ann | not changed | IncrementalAlterConfigs | broker | 1 | ssl.key.password=(hidden)",
    )
    rule = "allow User:bob read on topic t"
    c.ask("CreateAcls", 3, creations=[acl("allow bob read topic t")])
    remove_acl(c, "allow bob read topic t")
    told = "ann | changed | %s | acl | User:bob | " + rule
    b.has_told(told % "CreateAcls", told % "DeleteAcls")
    user = {"name": "eve", "mechanism": 1, "iterations": 4096, "salt": SECRET.encode()}
    c.ask("AlterUserScramCredentials", 0, upsertions=[{**user, "salted_password": bytes(32)}])
    set_quota(c, {"user": None}, producer_byte_rate=1e9)
    b.has_told(
        "ann | changed | AlterUserScramCredentials | user | eve | "
        "the password of SCRAM-SHA-256 is set",
        "ann | changed | AlterClientQuotas | quota | user=* | "
        "ops=[{key=producer_byte_rate value=1000000000 remove=false}]",
    )
    trims = [{"partition_index": i, "offset": 0} for i in (0, 9)]
    c.ask("DeleteRecords", 2, topics=[{"name": "t", "partitions": trims}], timeout_ms=60000)
    same(["partly changed | UNKNOWN_TOPIC_OR_PARTITION"], b.news("msg", "why"))
    doomed = [{"topic_id": topic_id}, {"name": "x\0y"}]
    c.ask("DeleteTopics", 6, topics=doomed, timeout_ms=60000)
    c.ask("Metadata", 12, topics=[{"name": "auto"}], allow_auto_topic_creation=True)
    b.has_told("ann | changed | DeleteTopics | topic | t",
               "ann | not changed | DeleteTopics | topic | x?y",
               "ann | changed | CreateTopics | topic | auto | at its first use")
    assert SECRET not in b.log()


@scenario("no change is left out, but a consumer's commits and one user's refusals are bounded")
def _():
    b = Audited()
    c = b.log_in("ann")
    bob = b.log_in("bob")
    c.create("t")
    c.ask("FindCoordinator", 3, key="g")
    until(lambda: not commit(c, "first"), "the coordinator")
    b.news()
    for i in range(30):
        commit(c, f"g{i}", 7)
    told = b.news("name", "detail")
    same(30, len(told))
    same("g0 | topic=t partitions=[{partition_index=0 committed_offset=7}]", told[0])
    for i in range(30):
        commit(c, "busy", i)
    same(10, len(b.news()))
    for _ in range(200):
        commit(bob, "g")
    denied = b.news("user", "msg", "operation", "resource", "name")
    assert set(denied) == {"bob | denied | read | group | g"} and len(denied) < 50, denied
    same(401, b.call("/api/v1/search", None, basic("ann", "guess"), query="*")[0])
    same(401, b.call("/api/v1/search", query="*")[0])
    b.has_told("ann | login refused", "ANONYMOUS | login refused")
    same(2, b.metric("rollway_logins_failed_total"))
    b.stop()
    lines = b.all_lines()
    left_out = sum(x.get("not_logged_before", 0) for x in lines)
    same(200, len(denied) + left_out)


@scenario("aborts by others are logged, and a producer's own ends are not")
def _():
    b = Audited("super.users=User:ann;User:admin;User:ANONYMOUS")
    c = b.log_in("ann")
    c.create("t")
    b.news()
    p = Producer(c, "pay")
    same("NONE", p.init())
    for commits in (True, False):
        p.write("t", 0, b"x")
        same("NONE", p.end(commits))
    same("NONE", Producer(c, "pay").init())
    b.has_told()
    p = Producer(c, "pay")
    same("NONE", p.init())
    p.write("t", 0, b"x")
    b.rollway("txn", "abort", "pay", "--yes")
    b.has_told("ANONYMOUS | changed | InitProducerId | transaction | pay | it is aborted")
    p = Producer(c, "hangs")
    same("NONE", p.init())
    p.write("t", 0, b"x")
    same("NONE", p.marker("t"))
    [told] = b.news("user", "msg", "operation", "detail")
    assert told.startswith("ann | changed | WriteTxnMarkers") and "name=t " in told, told


@scenario("calls that a read-only port refuses")
def _():
    b = Audited("rollway.http.rpc.read.only=true")
    for method, *names in (("DeleteTopic", "topic"), ("ResetOffsets", "topic", "group")):
        path = "/rollway.v1.AdminService/" + method
        headers = {"Content-Type": "application/json", **basic("ann")}
        same(403, b.call(path, json.dumps({name: "t" for name in names}), headers)[0])
        [told] = b.news("user", "msg", "client", "why")
        assert told.startswith("ann | denied | " + path) and "read.only" in told, told


@scenario("changes by gRPC and by ingestion, also without an authorizer")
def _():
    b = Audited("authorizer.class.name=")

    def call(method, body):
        b.json("/rollway.v1." + method, body, basic("bob"))
        return [x for x in b.news("user", "msg", "operation", "name") if "not changed" not in x]

    produced = call("BrokerService/Produce", {"topic": "t", "records": [{}]})
    same(["bob | changed | CreateTopics | t"], produced)
    reset = call("AdminService/ResetOffsets", {"group": "g", "topic": "t", "to": {"offset": 0}})
    same(["bob | changed | OffsetCommit | g"], reset)
    same(["bob | changed | DeleteGroups | g"], call("AdminService/DeleteGroup", {"group": "g"}))
    user = call("AdminService/SetUser", {"user": "eve", "password": SECRET})
    same(["bob | changed | AlterUserScramCredentials | eve"] * 2, user)
    same("/rollway.v1.AdminService/SetUser", b.all_lines()[-1]["client"])
    b.send("logs", "a line", basic("bob"))
    b.has_told("bob | changed | CreateTopics | topic | logs | at its first use")
    assert SECRET not in b.log()


@scenario("the topic is made, searched, written up to a stop, and made again after its deletion")
def _():
    quiet = ("rollway.diag.level=warn", "auto.create.topics.enable=false")
    b = Audited("rollway.audit.topic=audit", *quiet)

    def found(query):
        _, body = b.call("/api/v1/search", headers=basic("admin"), query=query)
        rows = [json.loads(x) for x in body.splitlines()]
        return [json.loads(row["line"])["name"] for row in rows if "line" in row]

    with b.log_in("ann") as c:
        c.create("wages")
    b.restart()
    same(["wages"], found("topic:audit user:ann operation:CreateTopics"))
    with b.log_in("ann") as c:
        c.ask("DeleteTopics", 6, topics=[{"name": "audit"}], timeout_ms=60000)
    until(lambda: found("user:ann operation:DeleteTopics") == ["audit"], "the deletion")


@scenario("a topic that takes no lines is a trouble, and gets them when it does again")
def _():
    b = Audited("rollway.audit.topic=audit")
    c = b.log_in("ann")

    def causes():
        told = c.ask("DescribeCluster", 0, include_troubles=True)
        return [t["cause"] for t in told["troubles"]]

    def stored():
        return b.call("/api/v1/search", headers=basic("admin"), query="topic:audit")[1]

    c.create("t")
    until(lambda: b"CreateTopics" in stored(), "the first line")
    c.configure("audit", cleanup_policy="compact")
    until(lambda: causes() == ["audit_stalled"], "the trouble")
    c.configure("audit", cleanup_policy="delete")
    until(lambda: not causes() and b"=compact" in stored(), "its end")
    c.configure("audit", max_message_bytes=99)
    b.says("lines are missing in the topic")


main()
