#!/usr/bin/python3
"""Everything that crosses brokers, asked at a Rollway broker while a broker of Apache Kafka leads.

Kafka answers in another order than it was asked, takes one batch for a partition, and does not tell
a duplicate. Java starts slowly, so the features are the steps of one scenario.
"""

import itertools
import json
import os
import socket
import time

from kit import (
    Broker, Cluster, errors, free_port, here, main, numbered, options, rollway, same, scenario,
    step, until, values,
)
from kit.calls import Calls, fails, records_of
from kit.group_requests import commit
from kit.transactions import Anywhere, surely
from kit.txn_requests import Producer, read_committed

OURS, KAFKA = 1, 2
# Partition i of t has 10 * (i + 1) records. We lead the last one, and have no copy of the others.
LEADERS = [KAFKA] * 7 + [OURS]
ENDS = [10 * (i + 1) for i in range(len(LEADERS))]
PLAIN = {"min_insync_replicas": 1, "compression_type": "uncompressed"}


def start():
    options.controller = "kafka"
    c = Cluster(start=False, transaction_state_log_min_isr=1)
    c.controller.keys["broker.session.timeout.ms"] = 30000  # Kafka's, for Kafka's slow broker
    c.nodes.remove(c.brokers.pop())
    c[KAFKA].program, c.syslog = "kafka", free_port()
    c[OURS].keys.update({"rollway.http." + kind: "local" for kind in ("rpc", "ingest", "search")})
    c[OURS].keys["rollway.http.anonymous"] = "rpc"
    c[OURS].keys["rollway.syslog.listen"] = f"127.0.0.1:{c.syslog}"
    c[OURS].keys["rollway.syslog.topic"] = "logs"
    c[OURS].keys["rollway.audit.topic"] = "audit"
    c.start()
    for topic in ("audit", "logs", "written", "x"):  # the first change would create the audit topic
        c.create(topic, [(KAFKA,)], **PLAIN)
    for topic in ("__consumer_offsets", "__transaction_state"):
        c.create(topic, [(OURS,), (KAFKA,), (KAFKA,)], cleanup_policy="compact", **PLAIN)
    c.create("t", [(n,) for n in LEADERS], **PLAIN)
    for i, end in enumerate(ENDS):
        c.write("t", numbered(f"p{i}", end), i)
    return c


def names_at(c, node, count, transactions=False):
    """Of groups or transactions that this node coordinates."""
    names = (f"n{i}" for i in itertools.count())
    found = (name for name in names if c.coordinator(name, transactions).id == node)
    return list(itertools.islice(found, count))


def offsets_and_sizes(c, rpc):
    told = until(lambda: (t := rpc.GetTopic(topic="t")).topic.HasField("bytes") and t, "no size")
    until(lambda: [p.end for p in rpc.GetTopic(topic="t").partitions] == ENDS, "other ends")
    same(c[KAFKA].sizes()["t", 3], told.partitions[3].bytes, "the size of a partition")
    wanted = {"t": sum(ENDS), "written": 0}.items()
    sums = lambda: {t.name: t.end_offsets for t in rpc.ListTopics().topics}  # noqa: E731
    until(lambda: wanted <= sums().items(), "other sums are listed")
    until(lambda: [n.up for n in rpc.GetCluster().nodes] == [True, True], "a broker seems down")
    same([KAFKA], list(rpc.GetTraffic().missing), "the brokers that tell no traffic")
    same([KAFKA], [b.node for b in rpc.ListClients().missing], "the brokers that count no clients")
    assert "Apache Kafka" in c[OURS].rollway("client", "list", status=7)
    rows = c[OURS].json("/rollway.v1.AdminService/ResetOffsets", {
        "group": "console", "topic": "t", "to": {"last": "1"}, "dryRun": True,
    })["after"]
    same({str(i): str(end - 1) for i, end in enumerate(ENDS)}, rows, "the console's new offsets")


def groups_and_their_lag(c, rpc):
    groups = names_at(c, OURS, 2) + names_at(c, KAFKA, 6)
    for behind, group in enumerate(groups, 1):
        rpc.ResetOffsets(group=group, topic="t", to={"last": behind})
        wanted = {i: end - behind for i, end in enumerate(ENDS)}
        same(wanted, c.committed(group, "t", wanted), "the commits")
    lags = {group: behind * len(ENDS) for behind, group in enumerate(groups, 1)}
    until(lambda: {g.name: g.lag for g in rpc.ListGroups().groups} == lags, "other lags are listed")
    until(lambda: rpc.GetGroup(group=groups[-1]).offsets[0].HasField("lag_ms"), "no age is told")
    for group in groups[:2]:  # both in one scrape, and so each partition twice
        name = 'rollway_kafka_consumer_group_lag_records{rollway_group="%s"}' % group
        until(lambda: c[OURS].metric(name) == lags[group], lambda: f"{name} is not {lags[group]}")
    rpc.DeleteGroup(group=groups[-1])
    fails("NOT_FOUND", "does not exist", rpc.GetGroup, group=groups[-1])


def reading(c, rpc):
    got = sorted(rpc.all("t"), key=lambda r: r.partition)
    wanted = [v for i, end in enumerate(ENDS) for v in numbered(f"p{i}", end)]
    same(wanted, [r.value.decode() for r in got], "the records")
    late = {"time_ms": int(time.time() * 1000) + 60000}
    same([], rpc.all("t", start=late), "the records from a later time on")
    fails("OUT_OF_RANGE", "partition 0", rpc.Consume, topic="t", start={"offset": 11})
    group = names_at(c, KAFKA, 7)[-1]
    member = rpc.ConsumeGroup(group=group, topic="t", start={"last": 1})
    last = {r.partition: r.offset + 1 for r in records_of(member, len(ENDS))}
    member.send(commit=last)
    same(dict(enumerate(ENDS)), dict(member.take("committed")), "the member's commit")
    member.cancel()


def writing(c, rpc):
    c.configure("written", max_message_bytes=2000)
    large = [os.urandom(300).hex().encode() for _ in range(8)]
    same(list(range(8)), list(rpc.write("written", *large).offsets), "a batch in pieces")
    for sequence, offset in ((1, 8), (2, 9), (2, 9), (1, 8)):
        same([offset], list(rpc.write("written", b"v", producer="p", sequence=sequence).offsets))
    other = {"topic": "written", "producer": "p", "sequence": 2, "records": [{"value": b"other"}]}
    fails("FAILED_PRECONDITION", "for others", rpc.Produce, **other)
    same(10, c.end("written"), "the end")
    records = [{"key": b"%d" % i, "value": b"k%d" % i} for i in range(40)]
    keyed = rpc.Produce(topic="t", records=records)
    logs = [values(c.read("t", i)) for i in range(len(ENDS))]
    stored = [logs[p][offset] for p, offset in zip(keyed.partitions, keyed.offsets)]
    same([f"k{i}" for i in range(40)], stored, "what lies at the offsets that were told")


def trimming(c, rpc):
    ends = {i: c.end("t", i) for i in range(len(ENDS))}
    starts = {i: end - 2 for i, end in ends.items()}
    same(starts, dict(rpc.TrimTopic(topic="t", before={"last": 2}).starts), "the new starts")
    same(starts, {i: c.start_of("t", i) for i in ends}, "the leaders' starts")
    group = names_at(c, OURS, 1)[0]
    same([], errors(c[OURS].ask("OffsetCommit", 8, **commit(group, "t", dict.fromkeys(ends, 0)))))
    until(lambda: rpc.GetGroup(group=group).group.lag == sum(ends.values()), "another lag")
    same(starts, {o.partition: o.deleted for o in rpc.GetGroup(group=group).offsets}, "the deleted")


def shipping(c, rpc):
    lines = [f"{i} {os.urandom(100).hex()}" for i in range(10000)]  # several batches
    same(204, c[OURS].call("/api/v1/ingest", "\n".join(lines), topic="logs")[0], "the status")
    same(lines, values(c.read("logs")), "the lines")
    with socket.create_connection(("127.0.0.1", c.syslog)) as sender:
        sender.sendall(b"<14>1 - host app - - - by syslog\n")
        until(lambda: c.end("logs") == len(lines) + 1, "the line of syslog is not stored")


def transactions(c, rpc):
    """Our markers go to Kafka's partitions; our partition is verified at Kafka's coordinator."""
    open_ones = lambda: [t.id for t in rpc.ListTransactions().transactions]  # noqa: E731
    for node, topic, partition in ((OURS, "x", 0), (KAFKA, "t", 7)):
        producer = Producer(Anywhere(c), names_at(c, node, 1, transactions=True)[0])
        surely(producer.init)
        for value, commits in ((b"aborted", False), (b"committed", True)):
            surely(lambda: producer.add(topic, partition)[0])
            until(lambda: producer.produce(topic, partition, value) == "NONE", "it is refused")
            until(lambda: producer.name in open_ones(), "the transaction is not listed")
            surely(lambda: producer.end(commits))
        shown = lambda: [r.value for r in rpc.all(topic, partitions=[partition])]  # noqa: E731
        until(lambda: b"committed" in shown(), "the commit does not show")
        assert b"aborted" not in shown()
    same([b"committed"], read_committed(Anywhere(c), "x"), "what Kafka's consumers see")


def own_requests_are_refused(c, rpc):
    assert "Apache Kafka" in c[OURS].rollway("search", "p0", "-t", "t", status=1)
    fails("INVALID_ARGUMENT", "Apache Kafka", rpc.Receive, group="q", topic="t")


def backup(c, rpc):
    c[OURS].rollway("cluster", "backup", here("backup"))
    rollway("log", "restore", here("backup"), here("restored"))
    with Broker(data=here("restored")) as restored:
        for i in range(len(ENDS)):
            same(c.read("t", i), restored.read("t", i), f"partition {i} of the backup")


def audit_topic(c, rpc):
    rpc.DeleteTopic(topic="written")
    stored = lambda: [json.loads(v).get("operation") for v in values(c.read("audit"))]  # noqa: E731
    until(lambda: "DeleteTopics" in stored(), lambda: f"the audit topic has {stored()}")


@scenario("every feature that crosses brokers works while Apache Kafka leads", long=True)
def _():
    c = start()
    rpc = Calls(c[OURS].http)
    for feature in (
        offsets_and_sizes, groups_and_their_lag, reading, writing, trimming, shipping, transactions,
        own_requests_are_refused, backup, audit_topic,
    ):
        step(feature.__name__.replace("_", " "))
        feature(c, rpc)


main()
