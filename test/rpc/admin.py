#!/usr/bin/python3
"""AdminService, on one broker."""

import os
import time

from grpc_broker import GrpcBroker
from kit import main, same, scenario, until
from kit.calls import fails
from kit.group_requests import assignment, commit, join, subscription, sync


@scenario("a topic is created, changed, trimmed and deleted")
def _():
    with GrpcBroker() as b:
        c = b.rpc

        def setting(name):
            return next(
                (s.value, s.source) for s in c.GetTopic(topic="t").settings if s.name == name
            )

        made = c.CreateTopic(topic="t", partitions=2, settings={"retention.ms": "86400000"})
        same((2, 1), (made.partitions, made.replication_factor))
        fails("ALREADY_EXISTS", "exists", c.CreateTopic, topic="t")
        fails(
            "INVALID_ARGUMENT",
            "retention.ms",
            c.CreateTopic,
            topic="u",
            settings={"retention.ms": "x"},
        )
        fails(
            "INVALID_ARGUMENT", "REPLICATION_FACTOR", c.CreateTopic, topic="u", replication_factor=3
        )
        fails("INVALID_ARGUMENT", "", c.CreateTopic, topic="u", settings={"x": "y" * 40000})
        same(("86400000", 1), setting("retention.ms"))
        fails(
            "INVALID_ARGUMENT",
            "fewer",
            c.AlterTopic,
            topic="t",
            partitions=1,
            unset=["retention.ms"],
        )
        c.AlterTopic(topic="t", partitions=3, set={"segment.ms": "7200000"}, unset=["retention.ms"])
        same((("7200000", 1), 5), (setting("segment.ms"), setting("retention.ms")[1]))
        c.write("t", b"a", b"b", b"c", partition=1)
        fails("INVALID_ARGUMENT", "before is missing", c.TrimTopic, topic="t")
        fails("OUT_OF_RANGE", "partition 0", c.TrimTopic, topic="t", before={"offset": 2})
        same({1: 2}, dict(c.TrimTopic(topic="t", partitions=[1], before={"offset": 2}).starts))
        same({1: 2}, dict(c.TrimTopic(topic="t", partitions=[1], before={"offset": 1}).starts))
        got = c.GetTopic(topic="t")
        same(
            [(0, 0, False), (2, 3, True), (0, 0, False)],
            [(p.start, p.end, p.bytes > 0) for p in got.partitions],
        )
        same((2, 3), (got.topic.start_offsets, got.topic.end_offsets))
        same([got.topic], list(c.ListTopics().topics))
        cluster = c.GetCluster()
        same(
            ([], 1, 3, [(True, b.port, 3, got.topic.bytes)]),
            (
                list(cluster.problems),
                cluster.controller_id,
                cluster.partitions,
                [(n.up, n.port, n.leaders, n.stored_bytes) for n in cluster.nodes],
            ),
        )
        c.DeleteTopic(topic="t")
        for call in (c.DeleteTopic, c.GetTopic, c.AlterTopic):
            fails("NOT_FOUND", "does not exist", call, topic="t")


@scenario("a list of topics has their retention; a node has its disk and settings")
def _():
    with GrpcBroker("log.retention.hours=2", "rollway.http.search.token=secret") as b:
        c = b.rpc
        c.CreateTopic(topic="a")
        c.CreateTopic(topic="b", settings={"cleanup.policy": "compact", "retention.bytes": "5"})
        same(
            [("delete", 7200000, -1), ("compact", 7200000, 5)],
            [(t.cleanup_policy, t.retention_ms, t.retention_bytes) for t in c.ListTopics().topics],
        )
        c.write("a", b"x")
        node = c.GetNode(node=1)
        sizes = [(r.topic, r.partition.bytes) for r in node.replicas]
        same([("a", node.disks[0].stored_bytes), ("b", 0)], sizes)
        settings = {s.name: (s.value, s.source) for s in c.GetNodeSettings(node=1).settings}
        same(("2", 4), settings["log.retention.hours"])
        same(("", 4), settings["rollway.http.search.token"])
        for call in (c.GetNode, c.GetNodeSettings):
            fails("NOT_FOUND", "no broker 7", call, node=7)


@scenario("a node tells where its console is, and who calls")
def _():
    with GrpcBroker("rollway.http.advertised.url=https://example.org/one/") as b:
        same(["https://example.org/one/"], [c.url for c in b.rpc.ListConsoles().consoles])
        same("", b.rpc.GetAccess().user)
        fails("UNAUTHENTICATED", "log in", b.rpc.GetAccess, needs_login=True)


@scenario("quotas are set, changed and taken away")
def _():
    with GrpcBroker() as b:
        c, ann = b.rpc, [{"type": "user", "name": "ann"}, {"type": "client-id"}]
        c.SetQuota(entity=ann, set={"producer_byte_rate": "1000000", "request_percentage": "0.5"})
        c.SetQuota(entity=ann, unset=["producer_byte_rate"])
        (q,) = c.ListQuotas().quotas
        named = [(e.type, e.HasField("name")) for e in q.entity]
        same([("user", True), ("client-id", False)], named)
        same({"request_percentage": "0.5"}, dict(q.rates))
        for bad in ("", "0", "-1", "nan", "1 MB"):
            rates = {"consumer_byte_rate": bad}
            fails("INVALID_ARGUMENT", "above 0", c.SetQuota, entity=ann, set=rates)
        fails("INVALID_ARGUMENT", "configuration key", c.SetQuota, entity=ann, set={"speed": "1"})
        fails("INVALID_ARGUMENT", "entity is missing", c.SetQuota)
        c.SetQuota(entity=ann, unset=["request_percentage"])
        same([], list(c.ListQuotas().quotas))
        typed = {"set": {"consumer_byte_rate": "1 MB"}, "typed_entity": True, "typed_rates": True}
        fails("INVALID_ARGUMENT", "space", c.SetQuota, entity=[{**ann[0], "name": "a "}], **typed)
        c.SetQuota(entity=[{**ann[0], "name": "*"}], **typed)
        (q,) = c.ListQuotas().quotas
        same([False], [e.HasField("name") for e in q.entity])
        same({"consumer_byte_rate": "1000000"}, dict(q.rates))


@scenario("dead letters are read with their reasons, and as their replays")
def _():
    def letter(**fields):
        named = [{"name": f"rollway.dlq.{k}", "value": v.encode()} for k, v in fields.items()]
        return {"value": b"v", "headers": [{"name": "own", "value": b"1"}, *named]}

    with GrpcBroker() as b:
        c = b.rpc
        c.CreateTopic(topic="t", partitions=2, settings={"retention.ms": "1d"})
        c.Produce(topic="t.dlq", records=[
            letter(reason="why", topic="t", partition="1", timestamp="1000"), letter(),
            letter(topic="t", omitted="record"), letter(topic="gone")])
        same({"t": False, "t.dlq": True},
             {t.name: t.dead_letters for t in c.ListTopics().topics if not t.internal})
        read = c.Read(topic="t.dlq", decode=True).records
        same(["why", None, "", ""],
             [r.dead_letter.reason if r.HasField("dead_letter") else None for r in read])
        replays = c.Read(topic="t.dlq", replay=True).replays
        same([("t", 1, 0), ("t", 0, 1), ("", None, 2), ("gone", None, 3)],
             [(r.topic, r.partition if r.HasField("partition") else None, r.record.offset)
              for r in replays])
        same([("own", b"1"), ("rollway.dlq.replayed", b"1"), ("rollway.dlq.timestamp", b"1000")],
             [(h.name, h.value) for h in replays[0].record.headers])
        same(read[1].time_ms, replays[1].record.time_ms)
        fails("NOT_FOUND", "does not exist", c.Produce, topic="gone", records=[{}], must_exist=True)
        fails("INVALID_ARGUMENT", "exclude", c.Read, topic="t", replay=True, decode=True)


@scenario("limits of a prefix are set, reject writes, and are removed")
def _():
    with GrpcBroker() as b:
        c = b.rpc
        c.SetLimits(prefix="a.*", limits={"partitions": "2", "bytes": "1kB"})
        fails("FAILED_PRECONDITION", "at most 2", c.CreateTopic, topic="a.t", partitions=3)
        c.CreateTopic(topic="a.t", partitions=2)
        c.write("a.t", os.urandom(1000))
        until(lambda: c.ListLimits().prefixes[0].full, "the prefix is not full")
        (row,) = c.ListLimits().prefixes
        same(("a.*", {"partitions": "2", "bytes": "1000"}, 2),
             (row.prefix, dict(row.limits), row.partitions))
        fails("UNAVAILABLE", "limit on stored bytes", lambda: c.write("a.t", b"more"))
        fails("INVALID_ARGUMENT", "must end with *", c.SetLimits, prefix="a")
        fails("INVALID_ARGUMENT", "unknown limit", c.SetLimits, prefix="a*", limits={"x": "1"})
        c.SetLimits(prefix="a.*")
        same([], list(c.ListLimits().prefixes))


@scenario("groups are listed with their lag, reset and deleted")
def _():
    with GrpcBroker("group.initial.rebalance.delay.ms=0") as b, b.client() as kafka:
        c, hour_ago = b.rpc, int(time.time() * 1000) - 3600000
        same([], list(c.ListGroups().groups))
        fails("NOT_FOUND", "does not exist", c.GetGroup, group="g")
        c.Produce(topic="t", records=[{"time_ms": hour_ago + 600000 * i} for i in range(5)])
        c.ResetOffsets(group="g", topic="t", to={"offset": 1})
        preview = c.ResetOffsets(
            group="g", topic="t", to={"time_ms": hour_ago + 1500000}, dry_run=True
        )
        same(({0: 1}, {0: 3}), (dict(preview.before), dict(preview.after)))
        fails("OUT_OF_RANGE", "not to 6", c.ResetOffsets, group="g", topic="t", to={"offset": 6})
        c.TrimTopic(topic="t", before={"offset": 2})
        (o,) = c.GetGroup(group="g").offsets
        same((1, 5, 4, 4), (o.committed, o.end, o.lag, o.lag_ms // 600000))

        joined = kafka.ask("JoinGroup", 3, **join("classic", metadata=subscription("t")))
        me = joined["member_id"]
        kafka.ask(
            "SyncGroup",
            2,
            **sync("classic", me, joined["generation_id"], {me: assignment("t", [0])})
        )
        same(
            [(me, "t", [0])],
            [
                (m.id, t.topic, list(t.partitions))
                for m in c.GetGroup(group="classic").members
                for t in m.assignment
            ],
        )
        same(
            [("classic", "Stable", 1, ["t"], None), ("g", "Empty", 0, ["t"], 4)],
            [
                (g.name, g.state, g.members, list(g.topics), g.lag if g.HasField("lag") else None)
                for g in c.ListGroups().groups
            ],
        )
        (o,) = c.GetGroup(group="classic").offsets
        same((-1, 5, False), (o.committed, o.end, o.HasField("lag")))
        c.AlterTopic(topic="t", partitions=2)
        kafka.ask("OffsetCommit", 8, **commit("classic", "t", {1: 0}, me, joined["generation_id"]))
        got = c.GetGroup(group="classic")
        same((3, [-1, 0]), (got.group.lag, [o.committed for o in got.offsets]))
        c.DeleteGroup(group="g")
        fails("NOT_FOUND", "GROUP_ID_NOT_FOUND", c.DeleteGroup, group="g")


main()
