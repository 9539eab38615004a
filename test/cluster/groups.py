#!/usr/bin/python3
"""Groups outlive their coordinator, and no acknowledged commit is lost or taken back."""

import confluent_kafka as ck
from kit import SPREAD, Cluster, errors, main, same, scenario, security, stays, step, until
from kit.clients import Reader, Writer, check
from kit.group_requests import commit, enter, pulse
from kit.health import is_missed
from kit.relays import Relays

OFFSETS = "__consumer_offsets"


def commit_at(node, group, offset):
    return errors(node.ask("OffsetCommit", 8, **commit(group, "t", {0: offset})))


def commit_surely(c, group, offset):
    until(lambda: not commit_at(c.coordinator(group), group, offset), "no commit is taken")


def listed(node):
    got = node.ask("ListGroups", 4)
    return None if got["error_code"] else [g["group_id"] for g in got["groups"]]


@scenario("each group has one coordinator, with three replicas")
def _():
    c = Cluster(start=False)
    for node in (c.controller, c[1], c[2]):
        node.start()
    c.formed()
    step("two of three brokers are asked for a coordinator")
    stays(
        lambda: errors(c[1].ask("FindCoordinator", 1, key="g")) == ["COORDINATOR_NOT_AVAILABLE"],
        "the topic of offsets is made with too few replicas",
        1,
    )
    c[3].start()
    c.formed()
    c.create("t")
    groups = ["g%d" % i for i in range(9)]
    for group in groups:
        commit_surely(c, group, 1)
    same([3, 3, 3], [len(p.replicas) for p in c.settled(OFFSETS)], "replicas of the offsets")
    for node in c.brokers:
        own = [g for g in groups if c.coordinator(g) is node]
        same(own, sorted(listed(node)), f"the groups that {node} lists")
        for group in set(groups) - set(own):
            same(["NOT_COORDINATOR"], commit_at(node, group, 2), f"a commit of {group} at {node}")


@scenario("a new coordinator knows the last commit at once")
def _():
    c = Cluster(min_insync_replicas=2)
    c.create("t")
    for offset, end in enumerate(("kill", "stop", "kill"), 1):
        commit_surely(c, "g", offset)
        c.settled(OFFSETS)
        node = c.coordinator("g")
        step(f"{end} {node}")
        getattr(node, end)()
        same({0: offset}, c.committed("g", "t", [0]), "the first answer of the new coordinator")
        node.start()
        c.formed()


@scenario("librdkafka reads its partitions if the coordinator moves just after assigning them")
def _():
    def move_coordinator(*_):
        c.lead(OFFSETS, {0: c.coordinator("g").id % 3 + 1})

    c = Cluster(offsets_topic_num_partitions=1)
    c.create("t")
    c.write("t", ["read", "unread"])
    commit_surely(c, "g", 1)
    consumer = ck.Consumer({"bootstrap.servers": c.bootstrap, "group.id": "g",
                            **security.client_keys()})
    consumer.subscribe(["t"], move_coordinator)
    (message,) = until(lambda: consumer.consume(1, 0.1), "it reads nothing")
    same(b"unread", message.value())
    consumer.close()


@scenario("a coordinator that is cut off takes no commit")
def _():
    c = Cluster(network=Relays(), min_insync_replicas=2)
    c.create("t")
    commit_surely(c, "g", 1)
    c.settled(OFFSETS)
    old = c.coordinator("g")
    c.cut_off(old)
    same(["COORDINATOR_NOT_AVAILABLE"], commit_at(old, "g", 100), "a commit behind the cut")
    same({0: 1}, c.committed("g", "t", [0]), "the offset at the new coordinator")
    commit_surely(c, "g", 2)
    is_missed(c, old)
    asked = [{"name": "t", "partition_indexes": [0]}]
    assert errors(old.ask("OffsetFetch", 7, group_id="g", topics=asked)), "it tells an offset"
    c.mend(late=True)
    c.lead(OFFSETS, dict.fromkeys(range(3), old.id))
    same({0: 2}, c.committed("g", "t", [0]), "the offset when the old coordinator leads again")


@scenario("an idle coordinator that is cut off does not tell an old offset")
def _():
    # With such long fetches, the silence of its followers does not warn it in time.
    c = Cluster(network=Relays(), replica_fetch_wait_max_ms=25000)
    c.create("t")
    commit_surely(c, "g", 1)
    c.settled(OFFSETS)
    old = c.coordinator("g")
    same({0: 1}, c.committed("g", "t", [0]), "the offset before the cut")
    same(["g"], listed(old), "the groups after a read")
    c.cut_off(old)
    commit_surely(c, "g", 2)
    got = old.ask("OffsetFetch", 7, group_id="g", topics=[{"name": "t", "partition_indexes": [0]}])
    assert errors(got), f"the answer behind the cut is {got}"
    is_missed(c, old)


@scenario("a coordinator is silent while no follower fetches")
def _():
    c = Cluster(network=Relays(), replica_lag_time_max_ms=600000)
    c.create("t")
    commit_surely(c, "g", 1)
    c.settled(OFFSETS)
    node = c.coordinator("g")
    c.network.cut(node, [n for n in c.brokers if n is not node], ["INNER"])
    until(
        lambda: errors(node.ask("OffsetFetch", 7, group_id="g")),
        "it goes on answering",
    )
    c.mend(late=True)
    same({0: 1}, c.committed("g", "t", [0]), "the offset when the followers are back")


@scenario("too few replicas refuse commits, and tell no offset that a successor may have changed")
def _():
    c = Cluster(min_insync_replicas=2)
    c.create("t")
    commit_surely(c, "g", 1)
    node = c.coordinator("g")
    others = [n for n in c.brokers if n is not node]
    for other in others:
        other.stop()
    c.settled(OFFSETS)
    same(["COORDINATOR_NOT_AVAILABLE"], commit_at(node, "g", 2), "a commit without followers")
    same(["NOT_COORDINATOR"], errors(node.ask("OffsetFetch", 7, group_id="g")), "a read meanwhile")
    is_missed(c, *(n for n in c.brokers if n is not node))
    others[0].start()
    same({0: 1}, c.committed("g", "t", [0]), "the offset when a follower is back")
    commit_surely(c, "g", 3)


@scenario("a member of a KIP-848 group keeps its epoch at the next coordinator")
def _():
    c = Cluster()
    c.create("t", SPREAD)

    def heartbeat(fields):
        def once():
            got = c.coordinator("g").ask("ConsumerGroupHeartbeat", 1, **fields)
            passing = {"NOT_COORDINATOR", "COORDINATOR_LOAD_IN_PROGRESS"}
            assert set(errors(got)) <= passing | {"COORDINATOR_NOT_AVAILABLE"}, got
            return not errors(got) and got

        return until(once, "the heartbeat is not taken")

    joined = heartbeat(enter("g", "m", "t"))
    same([0, 1, 2], joined["assignment"]["topic_partitions"][0]["partitions"], "the assignment")
    c.settled(OFFSETS)
    c.coordinator("g").kill()
    epoch = joined["member_epoch"]
    same(epoch, heartbeat(pulse("g", "m", epoch))["member_epoch"], "the member's epoch")


@scenario("a queue's id is refused to consumers at any broker")
def _():
    c = Cluster(share_coordinator_state_topic_num_partitions=3)
    c.create("t")
    for name in ("q0", "q1", "q2"):
        fields = {"group_id": name, "member_id": "m", "subscribed_topic_names": ["t"]}
        until(
            lambda: not errors(c.coordinator(name).ask("ShareGroupHeartbeat", 1, **fields)),
            "no member joins the queue",
        )
    c.lead("__share_group_state", dict.fromkeys(range(3), 1))
    c.lead(OFFSETS, dict.fromkeys(range(3), 2))
    for name, wanted in (("q0", ["GROUP_ID_NOT_FOUND"]), ("free", [])):
        until(
            lambda: errors(c[2].ask("ConsumerGroupHeartbeat", 1, **enter(name, "m", "t")))
            == wanted,
            f"a consumer that joins {name} is not told {wanted}",
        )


@scenario("consumers go on while one coordinator after the other is killed", long=True)
def _():
    c = Cluster(min_insync_replicas=2)
    c.create("t", SPREAD)
    writer, readers = Writer(c, "t", 3), [Reader(c, "t", 3, group="g") for _ in range(2)]
    for _ in range(3):
        writer.goes_on(30)
        node = c.coordinator("g")
        c.settled(OFFSETS)
        step(f"{node} is killed")
        node.kill()
        writer.goes_on(30)
        node.start()
        c.formed()
        c.settled("t")
    check(c, "t", [writer], readers)


main()
