"""Beyond the table in handlers.py: lists, sessions, patterns, envelopes, restarts, commands."""

import hashlib
import json
import signal
import struct

from kit import Broker, batch, batches, errors, main, same, scenario, until
from kit.kwire import APIS, Reader, encode
from kit.logins import AUTHORIZER
from kit.permits import CLUSTER, TOPIC, acl, add_acls, log_in, remove_acl, set_quota
from kit.requests import OF_GROUP, SET
from kit.secured import Secured, basic

ONE = {"num_partitions": 1, "replication_factor": 1}


def bits(*operations):
    return sum(1 << o for o in operations)


def all_acls(c):
    any_ = dict.fromkeys(("resource_name_filter", "principal_filter", "host_filter"))
    ones = ("resource_type_filter", "pattern_type_filter", "operation", "permission_type")
    return c.ask("DescribeAcls", 3, **any_, **dict.fromkeys(ones, 1))["resources"]


def set_password(c, user, password, iterations=4096):
    salted = hashlib.pbkdf2_hmac("sha512", password.encode(), b"salt", iterations)
    row = {"name": user, "mechanism": 2, "iterations": iterations}
    rows = [{**row, "salt": b"salt", "salted_password": salted}]
    return errors(c.ask("AlterUserScramCredentials", 0, upsertions=rows))


def logs_in(b, user, password):
    return b.call("/loki/api/v1/status/buildinfo", headers=basic(user, password))[0] == 200


def commit(c, group, *topics):
    rows = [{"name": t, "partitions": [{"committed_offset": 1}]} for t in topics]
    return errors(c.ask("OffsetCommit", 8, group_id=group, topics=rows))


@scenario("lists leave out what is hidden; the rest of a request is served; answers tell the "
          "rights")
def _():
    b = Secured(users=["ann"])
    admin = b.client()
    ann = b.log_in("ann")
    for topic in ("shop.orders", "shop.wages", "other"):
        admin.create(topic)
    b.allow("allow ann read topic shop.*", "allow ann write topic shop.orders")
    b.allow("deny ann all topic shop.wages", "allow ann read group tills")
    b.allow("allow ann read topic other 10.0.0.0/8", "allow ann describe txn mine")
    told = ann.ask("Metadata", 12, topics=None, include_topic_authorized_operations=True)
    got = [(t["name"], t["topic_authorized_operations"]) for t in told["topics"]]
    same([("shop.orders", bits(3, 4, 8))], got)
    same(["shop.orders"], [t["name"] for t in ann.ask("DescribeTopicPartitions", 0)["topics"]])
    told = ann.ask("DescribeCluster", 1, include_cluster_authorized_operations=True)
    same(0, told["cluster_authorized_operations"])

    until(lambda: commit(admin, "tills", "shop.orders", "other") == [], "a commit")
    same([], commit(admin, "payroll", "shop.wages"))
    same([TOPIC], commit(ann, "tills", "other", "shop.orders"))
    same(["tills"], [g["group_id"] for g in ann.ask("ListGroups", 4)["groups"]])
    told = ann.ask("OffsetFetch", 8, groups=[{"group_id": "tills", "topics": None}])
    same(["shop.orders"], [t["name"] for t in told["groups"][0]["topics"]])
    told = ann.ask("DescribeGroups", 5, groups=["tills"], include_authorized_operations=True)
    same(bits(3, 8), told["groups"][0]["authorized_operations"])
    for name in ("mine", "theirs"):
        fields = {"transactional_id": name, "transaction_timeout_ms": 9000}
        until(lambda f=fields: not errors(admin.ask("InitProducerId", 4, **f)), "an id")
    told = ann.ask("ListTransactions", 0)["transaction_states"]
    same(["mine"], [t["transactional_id"] for t in told])

    data = [{"records": batch()}]
    rows = [{"name": t, "partition_data": data} for t in ("other", "shop.orders")]
    told = ann.ask("Produce", 9, acks=-1, timeout_ms=60000, topic_data=rows)["responses"]
    same({"shop.orders": [], "other": [TOPIC]}, {t["name"]: errors(t) for t in told})
    same([1, 0], [len(batches(admin.fetch_batches(t)[1])) for t in ("shop.orders", "other")])
    ann.send("Produce", 9, acks=0, topic_data=rows)
    same(b"", ann.s.recv(1), "with acks=0 the connection ends")
    b.says('denied.*ann.*127.0.0.1.*write.*topic.*other.*none allows')


@scenario("other ways to a right: any topic for a producer id, the cluster's Create; dead letters")
def _():
    b = Secured(users=["ann"])
    admin = b.client()
    ann = b.log_in("ann")

    def asks_for(topic):
        return errors(ann.ask("Metadata", 12, topics=[{"name": topic}]))

    def names_dead_letters():
        change = ("errors.deadletterqueue.topic.name", SET, " dlq.a ")
        return ann.alter(OF_GROUP, "g", change)[0]

    same([CLUSTER], errors(ann.ask("InitProducerId", 4, transactional_id=None)))
    b.allow("allow ann write topic new*", "allow ann alter-configs group g")
    until(lambda: not errors(ann.ask("InitProducerId", 4, transactional_id=None)), "an id")
    same([TOPIC], asks_for("new"))
    same([], admin.ask("Metadata", 12, topics=None)["topics"])
    b.allow("allow ann create cluster")
    same(([], [TOPIC]), (asks_for("new"), asks_for("unseen")))
    made = ann.try_create("made")
    same((0, 29, []), (made["error_code"], made["topic_config_error_code"], made["configs"]))
    same(TOPIC, names_dead_letters())
    b.allow("allow ann write topic dlq.a")
    same("NONE", names_dead_letters())


@scenario("a fetch session does not outlive a right, and none hides a topic that was refused")
def _():
    b = Secured(users=["ann"])
    admin = b.client()
    ann = b.log_in("ann")
    partitions = [{"partition": p, "partition_max_bytes": 9999} for p in range(8)]
    topics = [{"topic_id": admin.create(t, 8), "partitions": partitions} for t in "ab"]
    b.allow("allow ann read topic a")
    told = ann.ask("Fetch", 15, session_epoch=0, topics=topics)
    same((0, [TOPIC] * 8), (told["session_id"], errors(told)))
    session = ann.ask("Fetch", 15, session_epoch=0, topics=topics[:1])["session_id"]
    assert session
    same([], errors(ann.ask("Fetch", 15, session_id=session, session_epoch=1)))
    remove_acl(admin, "allow ann read topic a")
    admin.produce("a", 0, batch())
    told = ann.ask("Fetch", 15, session_id=session, session_epoch=2)
    same((["FETCH_SESSION_ID_NOT_FOUND"], []), (errors(told), told["responses"]))
    told = ann.ask("Fetch", 12, replica_id=7, topics=[{"topic": "a", "partitions": [{}]}])
    same([TOPIC], errors(told), "as a follower")


@scenario("nor does a share session")
def _():
    b = Secured(users=["ann"])
    admin = b.client()
    ann = b.log_in("ann")
    topics = [{"topic_id": admin.create("t"), "partitions": [{}]}]
    b.allow("allow ann read topic t", "allow ann read group g")
    who = {"group_id": "g", "member_id": "m"}
    joins = {**who, "subscribed_topic_names": ["t"]}
    until(lambda: not errors(ann.ask("ShareGroupHeartbeat", 1, **joins)), "joined")
    wants = {**who, "max_records": 9, "batch_size": 9, "max_wait_ms": 200}
    same([], errors(ann.ask("ShareFetch", 1, **wants, topics=topics)))
    remove_acl(admin, "allow ann read topic t")
    try:
        for epoch in range(1, 300):
            admin.produce("t", 0, batch())
            told = ann.ask("ShareFetch", 1, **wants, share_session_epoch=epoch)
            same([], [p for t in told["responses"] for p in t["partitions"] if p["records"]])
        raise AssertionError("the session goes on")
    except ConnectionError:
        b.says("denied.*ann.*read.*topic")


@scenario("a pattern matches only what its member may describe, now and after a change")
def _():
    b = Secured(users=["ann"])
    admin = b.client()
    ann = b.log_in("ann")
    ids = {admin.create(name): name for name in ("log.a", "log.b")}
    b.allow("allow ann read topic log.a", "allow ann read group g")
    state = {"member_epoch": 0, "topic_partitions": []}

    def has(*names):
        fields = {"rebalance_timeout_ms": 60000, "subscribed_topic_regex": "log.*", **state}
        told = ann.ask("ConsumerGroupHeartbeat", 1, group_id="g", member_id="m", **fields)
        if told["assignment"]:
            state.update(told["assignment"], member_epoch=told["member_epoch"])
        got = sorted(ids[t["topic_id"]] for t in state["topic_partitions"])
        assert may_see_b or "log.b" not in got, got
        return got == list(names)

    may_see_b = False
    until(lambda: has("log.a"), "one topic")
    may_see_b = True
    b.allow("allow ann read topic log.b")
    until(lambda: has("log.a", "log.b"), "both")
    remove_acl(admin, "allow ann read topic log.a")
    same([TOPIC], errors(ann.ask("ConsumerGroupDescribe", 1, group_ids=["g"])))
    until(lambda: has("log.b"), "the other one")


@scenario("a request in an envelope has the rights of its client, at the client's address")
def _():
    with Secured(clustered=True) as b, log_in(b.controller_port, "admin") as broker:
        b.allow("allow ann create topic mine 10.1.2.3")

        def forward(user, address, kind=b"User"):
            api = APIS["CreateTopics"]
            rows = [{"name": n, **ONE} for n in ("x", "mine")]
            inner = struct.pack(">hhih", api.key, 4, 7, -1)
            inner += encode(api.messages["request"].top, {"topics": rows}, 4, False)
            principal = b"\0\0" + b"".join(bytes([len(s) + 1]) + s for s in (kind, user)) + b"\0\0"
            fields = {"request_principal": principal, "client_host_address": bytes(address)}
            told = broker.ask("Envelope", 0, request_data=inner, **fields)
            if told["error_code"]:
                return errors(told)
            body = Reader(told["response_data"][4:])
            answer = body.struct(api.messages["response"].top, 4, False)
            return {t["name"]: errors(t) for t in answer["topics"]}

        same({"x": [TOPIC], "mine": [TOPIC]}, forward(b"ann", [10, 1, 2, 4]))
        same({"x": [TOPIC], "mine": []}, forward(b"ann", [10, 1, 2, 3]))
        same(["PRINCIPAL_DESERIALIZATION_FAILURE"], forward(b"admin", [10, 1, 2, 3], b"Group"))


@scenario("all outlasts a kill and a snapshot; first users come only to a cluster without any")
def _():
    first = 'rollway.initial.users=SCRAM-SHA-512=[name=root,password="a,]b"]'
    snapshots = "metadata.log.max.record.bytes.between.snapshots=1000"
    b = Secured(first, snapshots, "rollway.http.search=on")
    assert logs_in(b, "root", "a,]b") and not logs_in(b, "root", "a")
    with b.client() as c:
        lines = [f"allow u{i} read topic t{i % 7}*" for i in range(50)]
        add_acls(c, *lines, lines[0])
        add_acls(c, lines[1])
        remove_acl(c, lines[2])
        same([[], []], [set_password(c, user, user + "!") for user in ("ann", "bob")])
        same(["UNACCEPTABLE_CREDENTIAL"], set_password(c, "eve", "x", 4095))
        for user, wanted in (("root", []), ("root", ["RESOURCE_NOT_FOUND"])):
            rows = [{"name": user, "mechanism": 2}]
            same(wanted, errors(c.ask("AlterUserScramCredentials", 0, deletions=rows)))
        same([], set_quota(c, {"user": None, "client-id": "x"}, producer_byte_rate=5))
        wrong = [{**acl(lines[0]), **more} for more in ({"principal": "u"}, {"operation": 1})]
        same(["INVALID_REQUEST"] * 2, errors(c.ask("CreateAcls", 3, creations=wrong)))

    def state():
        with b.client() as c:
            users = c.ask("DescribeUserScramCredentials", 0, users=None)["results"]
            return all_acls(c), [u["user"] for u in users], c.ask("DescribeClientQuotas", 1)

    before = state()
    same((49, ["ann", "bob"]), (sum(len(r["acls"]) for r in before[0]), before[1]))
    for how in (signal.SIGKILL, signal.SIGTERM):
        b.restart(how)
        same(before, state())
    assert logs_in(b, "bob", "bob!") and not logs_in(b, "root", "a,]b")


@scenario("without an authorizer there are no ACLs; another class and a wrong first user end the "
          "start")
def _():
    b = Broker()
    told = b.ask("CreateAcls", 3, creations=[acl("allow ann read topic t")])
    same(["SECURITY_DISABLED"], errors(told))
    b.stop()
    for setting, words in (
        ("authorizer.class.name=com.example.Mine", "StandardAuthorizer"),
        ("rollway.initial.users=SCRAM-SHA-512=[name=a,pasword=hush]", "user 1: its keys are"),
    ):
        done = b.try_start("--set", setting)
        assert done.returncode and words in done.stderr and "hush" not in done.stderr, done


@scenario("data with ACLs is not served without an authorizer, until they are removed")
def _():
    b = Broker(AUTHORIZER, "super.users=User:ANONYMOUS")
    add_acls(b, "allow ann read topic t")
    b.stop()
    without = ("--set", "authorizer.class.name=", "--set", "rollway.takeover.anyway=true")
    for more in ((), ("--check-config",)):
        done = b.try_start(*without, *more)
        assert done.returncode == 2 and "1 ACLs, which this node" in done.stderr, done
    b.start()
    remove_acl(b, "allow ann read topic t")
    b.restart(signal.SIGTERM, "authorizer.class.name=")
    b.create("t")


@scenario("rollway user, acl and quota")
def _():
    b = Secured("rollway.http.search=on", anonymous_admin=True)

    def out(line, code=0, stdin=""):
        done = b.try_rollway(*line.split(), stdin=stdin)
        same(code, done.returncode, line + ": " + done.stderr)
        return done.stdout if code == 0 or done.stdout else done.stderr

    out("user set ann", stdin="two words\n")
    password = out("user set bob --generate --mechanism scram-sha-512").strip()
    assert logs_in(b, "ann", "two words") and logs_in(b, "bob", password)
    same(["ann", "ann", "bob"], [row["user"] for row in json.loads(out("user list --json"))])
    same("deleted user bob\n", out("user delete bob"))
    assert "no such user" in out("user delete bob", 5)
    assert "--generate" in out("user set eve", 2)

    out("acl allow ann consumer --topic shop.* --group tills")
    said = out("acl deny ann all -t shop.wages")
    same("added acl deny User:ann all on topic shop.wages\n", said)
    out("acl allow * write --topic in --host 10.0.0.0/8")
    same(3, len(out("acl list --topic shop.wages --plain").splitlines()))
    same("User:ann\tallow\tread\tgroup\ttills\t*\n", out("acl list ann -g tills --plain"))
    for question, code, why in (
        ("ann describe -t shop.a", 0, "ACL says: allow User:ann"),
        ("ann read -t shop.wages", 1, "deny User:ann all on topic shop.wages"),
        ("ann write -t shop.a", 1, "none allows"),
        ("ann read -g other", 1, "no ACL applies"),
        ("bob write -t in --host 10.9.9.9", 0, "from 10.0.0.0/8"),
        ("bob write -t in --host 11.9.9.9", 1, "none allows"),
        ("admin alter --cluster", 0, "super.users"),
    ):
        assert why in out("acl check " + question, code), question
    assert "not a wildcard" in b.try_rollway(*"acl allow ann read -t a*b".split()).stderr
    assert "does not apply to a group" in out("acl allow ann write -g tills", 2)
    assert "unknown operation" in out("acl allow ann reed -t a", 2)
    same(2, len(out("acl remove ann -t shop.*").splitlines()))
    assert "--deny" in out("acl remove ann -t shop.wages", 5)

    out("quota set user=ann client-id=* producer_byte_rate=1MB request_percentage=12.5")
    wanted = "ann\t*\t-\tproducer_byte_rate\t1000000\nann\t*\t-\trequest_percentage\t12.5\n"
    same(wanted, out("quota list --plain"))
    assert "connection_creation_rate" in out("quota set ip=10.0.0.1 producer_byte_rate=1", 1)
    assert "above 0" in out("quota set user=ann consumer_byte_rate=fast", 2)
    out("quota remove user=ann client-id=*")
    same([], json.loads(out("quota list --json")))


main()
