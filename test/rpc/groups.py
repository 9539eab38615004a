#!/usr/bin/python3
"""ConsumeGroup and Receive."""

from grpc_broker import GrpcBroker
from kit import main, same, scenario, until, values
from kit.calls import fails, records_of


def offsets(b, group):
    return {o.partition: o.committed for o in b.rpc.GetGroup(group=group).offsets}


def await_empty(b, group):
    until(lambda: b.rpc.GetGroup(group=group).group.members == 0, "the group is empty")


@scenario("a member goes on where the group has committed, and Kafka's clients go on from there")
def _():
    with GrpcBroker() as b:
        b.rpc.write("t", b"a", b"b", b"c")
        member = b.rpc.ConsumeGroup(group="g", topic="t")
        same([0], list(member.take("assignment").partitions))
        same([b"a", b"b", b"c"], values(records_of(member, 3)))
        member.send(commit={0: 1})
        same({0: 1}, dict(member.take("committed")))
        got = b.rpc.GetGroup(group="g")
        same(("consumer", 2), (got.group.type, got.group.lag))
        same(
            [("127.0.0.1", "t", [0])],
            [(m.host, t.topic, list(t.partitions)) for m in got.members for t in m.assignment],
        )
        fails(
            "FAILED_PRECONDITION",
            "members",
            b.rpc.ResetOffsets,
            group="g",
            topic="t",
            to={"last": 0},
        )
        fails("FAILED_PRECONDITION", "NON_EMPTY_GROUP", b.rpc.DeleteGroup, group="g")
        fails("FAILED_PRECONDITION", "another kind", b.rpc.Receive, group="g", topic="t")
        member.cancel()
        await_empty(b, "g")
        member = b.rpc.ConsumeGroup(group="g", topic="t", start={"edge": "EDGE_NEWEST"})
        same([b"b", b"c"], values(records_of(member, 2)))
        member.send(commit={0: 2})
        member.take("committed")
        member.send(commit={5: 2})
        fails("INVALID_ARGUMENT", "no partition 5", lambda: member)
        await_empty(b, "g")
        same("c\n", b.rollway("consume", "t", "-g", "g", "-n", "1"))
        await_empty(b, "g")
        b.rpc.write("t", b"d", b"e")
        b.rpc.TrimTopic(topic="t", before={"last": 1})
        (offset,) = b.rpc.GetGroup(group="g").offsets
        same((2, 1, True), (offset.lag, offset.deleted, offset.HasField("lag_ms")))
        same([b"e"], values(records_of(b.rpc.ConsumeGroup(group="g", topic="t"), 1)))


@scenario("a partition moves to a new member when the old one has committed, "
          "and nothing is repeated")
def _():
    with GrpcBroker("num.partitions=2") as b:
        for p in (0, 1):
            b.rpc.write("t", b"before", partition=p)
        old = b.rpc.ConsumeGroup(group="g", topic="t")
        records_of(old, 2)
        new = b.rpc.ConsumeGroup(group="g", topic="t")
        (kept,) = old.take("assignment").partitions
        old.send(commit={0: 1, 1: 1})
        for p in (0, 1):
            b.rpc.write("t", b"after", partition=p)
        for member, p in ((old, kept), (new, 1 - kept)):
            same([(p, b"after")], [(r.partition, r.value) for r in records_of(member, 1)])
        old.send(commit={0: 2, 1: 2})  # one of them is not its own any more
        while dict(old.take("committed")) != {kept: 2}:
            pass
        same({kept: 2, 1 - kept: 1}, offsets(b, "g"))
        old.cancel()
        same([0, 1], list(new.take("assignment").partitions))


@scenario("a member gets no more than the bound ahead of its commits, "
          "and hands over without a repeat")
def _():
    with GrpcBroker("num.partitions=2") as b:
        for p in (0, 1):
            b.rpc.write("t", *[b"v"] * 5000, partition=p)
        old = b.rpc.ConsumeGroup(group="g", topic="t", progress_timeout_ms=90000)
        got = records_of(old, 1000)
        new = b.rpc.ConsumeGroup(group="g", topic="t", max_uncommitted=5000)
        (kept,) = next(iter(old)).assignment.partitions  # no more records came before the news
        same(1000, len(got))
        done = {r.partition: r.offset + 1 for r in got}
        old.send(commit=done)
        left = range(done.get(1 - kept, 0), 5000)
        same(list(left), [r.offset for r in records_of(new, len(left))])
        assert {r.partition for r in records_of(old, 1000)} == {kept}


@scenario("a member that commits nothing loses its partitions, "
          "and one that has nothing to do does not")
def _():
    with GrpcBroker() as b:
        b.rpc.CreateTopic(topic="empty")
        b.rpc.write("t", b"a", b"b", b"c")
        how = {"progress_timeout_ms": 200, "max_uncommitted": 2}
        idle = b.rpc.ConsumeGroup(group="idle", topic="empty", **how)
        hung = b.rpc.ConsumeGroup(group="g", topic="t", **how)
        same([b"a", b"b"], values(records_of(hung, 2)))
        same([b"a", b"b", b"c"], values(records_of(b.rpc.ConsumeGroup(group="g", topic="t"), 3)))
        fails("ABORTED", "none of its 2 records for 200 ms", lambda: hung)
        b.rpc.write("empty", b"new")
        same([b"new"], values(records_of(idle, 1)))
        for field in ("max_uncommitted", "progress_timeout_ms"):
            wrong = {"group": "g", "topic": "t", field: -1}
            fails("INVALID_ARGUMENT", field, b.rpc.ConsumeGroup, **wrong)


@scenario("so does a worker that acknowledges nothing")
def _():
    with GrpcBroker() as b:
        b.rpc.write("t", b"job")
        b.rpc.ResetOffsets(group="q", topic="t", to={"edge": "EDGE_OLDEST"}, queue=True)
        hung = {"group": "q", "topic": "t", "progress_timeout_ms": 100}
        fails("ABORTED", "none of its 1 records", b.rpc.Receive, **hung)
        same([(0, 2)], deliveries(b.rpc.Receive(group="q", topic="t"), 1))


def deliveries(worker, n):
    found = []
    while len(found) < n:
        found += worker.take("deliveries")
    return [(d.record.offset, d.attempt) for d in found]


def acknowledge(worker, offset, outcome="OUTCOME_ACCEPT"):
    worker.send(acknowledgements=[{"offset": offset, "outcome": outcome}])


@scenario("a queue delivers as much as the worker holds; what is released or left comes again")
def _():
    with GrpcBroker() as b:
        b.rpc.write("t", *[b"job"] * 5)
        b.rpc.CreateTopic(topic="dead")
        b.rpc.ResetOffsets(group="q", topic="t", to={"edge": "EDGE_OLDEST"}, queue=True)
        b.rollway("group", "config", "q", "errors.deadletterqueue.topic.name=dead")
        worker = b.rpc.Receive(group="q", topic="t", max_held=2)
        same([(0, 1), (1, 1)], deliveries(worker, 2))
        acknowledge(worker, 4)
        same([4], [a.offset for a in worker.take("lost")])
        acknowledge(worker, 0)
        same([0], [a.offset for a in worker.take("confirmed")])
        worker.cancel()
        await_empty(b, "q")
        worker, seen = b.rpc.Receive(group="q", topic="t", max_held=1), []
        for m in worker:
            for d in m.deliveries:
                seen.append((d.record.offset, d.attempt))
                acknowledge(
                    worker,
                    d.record.offset,
                    (
                        "OUTCOME_REJECT"
                        if d.record.offset == 3
                        else "OUTCOME_RELEASE" if seen[-1] == (4, 1) else "OUTCOME_ACCEPT"
                    ),
                )
            if {1, 2, 3} <= {offset for offset, _ in seen} and (4, 2) in seen:
                break
        assert (1, 2) in seen and len(seen) == 5, seen
        until(lambda: offsets(b, "q") == {0: 5}, "all is done")
        same([b"job"], values(records_of(b.rpc.Consume(topic="dead"), 1)))
        same(
            [("q", "share", 1, 0)],
            [(g.name, g.type, g.members, g.lag) for g in b.rpc.ListGroups().groups],
        )
        fails("FAILED_PRECONDITION", "another kind", b.rpc.ConsumeGroup, group="q", topic="t")
        worker.cancel()
        await_empty(b, "q")
        moved = b.rpc.ResetOffsets(group="q", topic="t", to={"offset": 2})
        same(({0: 5}, {0: 2}, {0: 2}), (dict(moved.before), dict(moved.after), offsets(b, "q")))
        b.rpc.DeleteGroup(group="q")
        fails("NOT_FOUND", "does not exist", b.rpc.GetGroup, group="q")


main()
