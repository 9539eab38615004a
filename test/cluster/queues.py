#!/usr/bin/python3
"""Queues (share groups), whose state, coordinator and records lie on different brokers."""

import collections
import os
import re

from kit import SPREAD, Cluster, apache, errors, guards, main, numbered, same, scenario, spawn, step
from kit import text_of, until, values
from kit.ailments import HANG, SYNCS, ailing
from kit.health import is_missed
from kit.relays import Relays

ACCEPT, RELEASE, REJECT = 1, 2, 3
STATE = "__share_group_state"
WORKERS = os.path.dirname(os.path.abspath(__file__)) + "/../interop/java/QueueWorkers.java"


def queues(groups=("g",), **keys):
    c = Cluster(share_coordinator_state_topic_num_partitions=3, **keys)
    c.create("t", SPREAD)
    c.create("dead", SPREAD[1:] + SPREAD[:1])  # no letter stays on the broker that writes it
    for group in groups:
        settings = "share.auto.offset.reset=earliest", "errors.deadletterqueue.topic.name=dead"
        c.rollway("group", "config", group, *settings)
    return c


def join(node, group="g", epoch=0):
    fields = {"group_id": group, "member_id": "m", "subscribed_topic_names": ["t"]}
    until(
        lambda: not errors(node.ask("ShareGroupHeartbeat", 1, member_epoch=epoch, **fields)),
        f"{node} takes no heartbeat",
    )


def keeper(c, group="g"):
    """The broker that has the group's state."""
    got = c.running()[0].ask("FindCoordinator", 6, key_type=2, coordinator_keys=[group])
    return c[got["coordinators"][0]["node_id"]]


def lags(node, group="g"):
    got = node.ask("DescribeShareGroupOffsets", 1, groups=[{"group_id": group, "topics": None}])
    return [p["lag"] for t in got["groups"][0]["topics"] for p in t["partitions"]]


class Session:
    """Of the member m with one broker, for one partition."""

    def __init__(self, node, partition, member="m"):
        self.client, self.partition, self.epoch = node.client(), partition, 0
        self.ids = {"group_id": "g", "member_id": member}
        self.topic = node.ask("Metadata", 12, topics=[{"name": "t"}])["topics"][0]["topic_id"]

    def ask(self, api, acks=(), **more):
        ranges = [
            {"first_offset": at, "last_offset": at, "acknowledge_types": [how]} for at, how in acks
        ]
        part = {"partition_index": self.partition, "acknowledgement_batches": ranges}
        topics = [{"topic_id": self.topic, "partitions": [part]}]
        got = self.client.ask(
            api, 2, share_session_epoch=self.epoch, topics=topics, **self.ids, **more
        )
        self.epoch = 0 if got["error_code"] else self.epoch + 1
        return got

    def fetch(self):
        """[(offset, delivery count)], or the errors."""

        def some():
            got = self.ask("ShareFetch", max_records=100, max_wait_ms=500)
            rows = [p for t in got["responses"] for p in t["partitions"]]
            return errors(rows) or [
                (at, r["delivery_count"])
                for p in rows
                for r in p["acquired_records"]
                for at in range(r["first_offset"], r["last_offset"] + 1)
            ]

        return until(some, f"partition {self.partition} delivers nothing")

    def acknowledge(self, *acks):
        same([], errors(self.ask("ShareAcknowledge", acks)), "the acknowledgement")


@scenario("a member consumes from three brokers, and any broker tells of its group")
def _():
    c = queues()
    join(c[1])
    sessions = [Session(c[i + 1], i) for i in range(3)]
    for i, s in enumerate(sessions):
        c.write("t", numbered("p%d" % i, 3), i)
        same([(0, 1), (1, 1), (2, 1)], s.fetch(), f"what broker {i + 1} delivers")
    for i, s in enumerate(sessions):
        s.acknowledge((0, ACCEPT), (1, REJECT), (2, RELEASE))
        same([(2, 2)], s.fetch(), "what was released")
        letters = until(lambda: values(c.read("dead", i)), "no dead letter")  # noqa: B023
        same(["p%d-1" % i], letters, "the dead letters")
    for node in c.brokers:
        until(lambda: lags(node) == [1, 1, 1], lambda: f"{node}: {lags(node)}")  # noqa: B023
        members = node.ask("ShareGroupDescribe", 1, group_ids=["g"])["groups"][0]["members"]
        same(1, len(members), f"the members that {node} knows")
        assert not members[0]["client_id"].startswith("rollway-peer"), members


@scenario("a queue goes on at the next leader when the log at its own broker hangs", long=True)
def _():
    def has_handed_over():
        session.ask("ShareFetch", max_records=100, max_wait_ms=100)
        return c.partitions("t")[index].leader != sick.id

    c = queues(rollway_log_idle_ms=200, rollway_scrub_bytes_per_second=0)
    join(c[1])
    sick = keeper(c)
    index = sick.id - 1
    time_index = f"{sick.data}/t-{index}/{0:020}.timeindex"  # only closing the log syncs it
    with ailing(sick, SYNCS, HANG, [time_index]):
        c.write("t", ["first"], index)
        until(lambda: os.path.getsize(time_index) > 0, "the log is not closed")
        session = Session(sick, index)
        until(has_handed_over, "it stays the leader")
        same([(0, 1)], Session(c[c.partitions("t")[index].leader], index).fetch())


@scenario("a dead letter may be larger than its topic allows, also at another broker")
def _():
    c = queues()
    c.configure("dead", max_message_bytes=200)
    join(c[1])
    session = Session(c[1], 0)
    c.write("t", ["x" * 1000])
    same([(0, 1)], session.fetch(), "what is delivered")
    session.acknowledge((0, REJECT))
    same(["x" * 1000], until(lambda: values(c.read("dead")), "no dead letter"), "the letters")


@scenario("share groups are deleted at their coordinator, wherever their state is")
def _():
    groups = numbered("g", 4)
    c = queues((), offsets_topic_num_partitions=1)
    for group in groups:
        join(c.coordinator(group), group)
    c.settled(STATE)
    assert len({keeper(c, g) for g in groups}) > 1
    node = c.coordinator(groups[0])

    def deletion():
        return errors(node.ask("DeleteGroups", 2, groups_names=groups))

    same(["NON_EMPTY_GROUP"] * 4, deletion(), "with members")
    for group in groups:
        join(node, group, -1)
    same([], deletion(), "without")
    same(["GROUP_ID_NOT_FOUND"] * 4, deletion(), "once more")


@scenario("the records of a dead broker's consumers are free before their locks expire")
def _():
    c = queues(group_share_record_lock_duration_ms=60000)
    join(c[1])
    c.settled(STATE)
    victim = next(n for n in c.brokers if n is not keeper(c))
    partition = victim.id - 1
    c.write("t", ["a", "b"], partition)
    held = Session(victim, partition)
    same([(0, 1), (1, 1)], held.fetch(), "the first delivery")
    held.acknowledge((0, ACCEPT))
    victim.kill()
    heir = c[c.settled("t")[partition].leader]
    same([(1, 2)], Session(heir, partition, "other").fetch(), "the second")
    is_missed(c, victim)


@scenario("a broker that has lost the lead sends its consumers away, and loses no record")
def _():
    c = queues()
    join(c[1])
    old = Session(c[1], 0)
    c.write("t", ["a"])
    same([(0, 1)], old.fetch(), "before")
    c.lead("t", {0: 2})
    old.acknowledge((0, ACCEPT))
    c.write("t", ["b"])
    same(["NOT_LEADER_OR_FOLLOWER"], old.fetch(), "at the old leader")
    same([(1, 1)], Session(c[2], 0).fetch(), "at the new one")


@scenario("a scan that ends while the keeper of the state doubts that it leads is not lost")
def _():
    c = queues(network=Relays(), min_insync_replicas=1)
    join(c[1])
    c.settled(STATE)
    node = keeper(c)
    c.reassign("t", {0: [node.id]})
    until(lambda: not c.moving(), "the partition does not move")
    c.settled("t", {0: node.id})
    c.write("t", ["a"])
    session = Session(node, 0)
    same([(0, 1)], session.fetch(), "before")
    session.acknowledge((0, ACCEPT))
    session.ask("ShareFetch", max_records=100, max_wait_ms=100)  # leaves a scan that waits
    c.network.cuts = {(follower, node, "INNER") for follower in c.brokers}
    until(lambda: not lags(node) or keeper(c) is not node, "it has no doubt")
    c.write("t", ["b"])
    c.mend(late=True)
    until(lambda: session.fetch() == [(1, 1)], "the queue stands still")


@scenario("a leader that has not heard of its successor delivers nothing of the successor's log")
def _():
    c = queues(network=Relays())
    join(c[1])
    c.settled(STATE)
    deposed = next(n for n in c.brokers if n is not keeper(c))
    partition = deposed.id - 1
    c.write("t", ["a"], partition)
    old = Session(deposed, partition)
    same([(0, 1)], old.fetch(), "before")
    old.acknowledge((0, ACCEPT))
    c.network.cut(deposed, [c.controller])
    c.network.cuts = c.network.cuts | {(follower, deposed, "INNER") for follower in c.brokers}
    # At once: when it is fenced, it soon hears of that from the other brokers and takes no more.
    # The record is stored in any case, but acknowledged only while the lease lasts.
    stray = deposed.produce("t", partition, ["never committed"], acks=1, ms=500)[0]
    assert stray in ("NONE", "REQUEST_TIMED_OUT"), stray
    c.away.add(deposed)
    heir = c[c.settled("t")[partition].leader]
    c.write("t", ["b", "c"], partition)
    same(["NOT_LEADER_OR_FOLLOWER"], old.fetch(), "at the old leader")
    same([(1, 1), (2, 1)], Session(heir, partition).fetch(), "at the new one")


@scenario("Java's share consumers go on while each broker is killed in turn", long=True)
def _():
    c = queues()
    workers = spawn(apache.java(WORKERS, "error") + [c.bootstrap, "g", "t"], "history")
    written = []

    def workers_live():
        assert workers.poll() is None, "the consumers have ended: " + text_of("history")[-900:]

    def history():
        return re.findall(r"^(got|done|refused) ([\w-]+)$", text_of("history"), re.M)

    def write(name):
        for i in range(3):
            some = [v for kind in ("good", "flaky") for v in numbered(f"{kind}-{name}-{i}", 100)]
            some += numbered(f"bad-{name}-{i}", 5)
            c.write("t", some, i)
            written.extend(some)

    def unseen():
        return set(written) - {value for _, value in history()}

    def came_again():
        """Without what a consumer had fetched ahead and could not acknowledge any more."""
        done, late = set(), collections.Counter()
        for event, value in history():
            if event == "done":
                done.add(value)
            elif value in done:
                late[value] += 1 if event == "got" else -1
        return list(+late)

    guards.append(workers_live)
    for node in c.brokers:
        write(f"before{node.id}")
        until(lambda: len(unseen()) < 600, "nothing is delivered")
        step(f"kill {node}")
        node.kill()
        c.settled("t")
        write(f"without{node.id}")
        is_missed(c, node)
        until(lambda: not unseen(), lambda: f"{len(unseen())} records are not delivered")
        node.start()
        c.formed()
        for topic in ("t", "dead", STATE):
            c.settled(topic)
    until(lambda: lags(c[1]) == [0, 0, 0], lambda: f"the lag stays at {lags(c[1])}")
    letters = {v for i in range(3) for v in values(c.read("dead", i))}
    same(set(), {v for v in written if v.startswith("bad")} - letters, "without a dead letter")
    done = collections.Counter(value for event, value in history() if event == "done")
    assert len(done) > len(written) / 2, f"only {len(done)} accepts are confirmed"
    same([], [value for value, n in done.items() if n > 1][:3], "accepted and confirmed twice")
    until(lambda: not came_again(), lambda: f"{came_again()[:3]} came again after their accept")


main()
