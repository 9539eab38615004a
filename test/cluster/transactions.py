#!/usr/bin/python3
"""Transactions span brokers, and end once whatever happens to coordinators and leaders."""

import glob
import itertools
import os

import confluent_kafka as ck

from kit import SPREAD, Cluster, errors, main, numbered, same, scenario, step, until
from kit.clients import EAGER, Client
from kit.health import is_missed, is_named
from kit.relays import Relays
from kit.transactions import Anywhere, retried, surely
from kit.txn_load import read_all
from kit.txn_requests import Producer, read_committed, stable_offset

STATE, OFFSETS = "__transaction_state", "__consumer_offsets"


def begin(c, v2):
    """A producer whose coordinator is node 1; that of groups is node 2."""
    c.create("t", SPREAD)
    c.coordinator("id", transactions=True)
    c.coordinator("g")
    c.lead(STATE, dict.fromkeys(range(3), 1))
    c.lead(OFFSETS, dict.fromkeys(range(3), 2))
    p = Producer(Anywhere(c), "id", v2)
    surely(p.init)
    return p


def write_everywhere(p, value, offset):
    for partition in range(3):
        p.write("t", partition, value)
    if not p.v2:
        surely(lambda: p.add_offsets("g"))
    surely(lambda: p.commit_offset("g", "t", offset))


def shows(c, values, offset):
    for i in range(3):
        c.end("t", i)
        until(
            lambda: read_committed(Anywhere(c), "t", i) == values,
            lambda: f"t-{i} shows {read_committed(Anywhere(c), 't', i)}, not {values}",
        )
    until(lambda: stable_offset(Anywhere(c), "g", "t") == offset, f"the offset is not {offset}")


for version in (1, 2):

    @scenario(f"version {version}: a transaction spans three brokers")
    def _(v2=version == 2):
        c = Cluster()
        p = begin(c, v2)
        for value, offset, commit in ((b"a", 1, True), (b"b", 2, False), (b"c", 3, True)):
            write_everywhere(p, value, offset)
            surely(lambda: p.end(commit))
        shows(c, [b"a", b"c"], 3)
        if not v2:
            same("TRANSACTION_ABORTABLE", p.produce("t", 1, b"d"), "a write that was not added")
        same("NOT_COORDINATOR", Producer(c[3], "id").init(), "InitProducerId at another broker")
        same("NOT_LEADER_OR_FOLLOWER", at(p, c[2]).marker("t"), "a marker at a follower")

    @scenario(f"version {version}: the coordinator dies between its decision and the markers")
    def _(v2=version == 2):
        c = Cluster(network=Relays())
        p = begin(c, v2)
        write_everywhere(p, b"a", 1)
        step("node 3 does not hear of the commit before the coordinator is killed")
        c.network.cut(c[1], [c[3]], ["INNER"])
        surely(lambda: p.end(True))
        c[1].kill()
        c.mend(late=True)
        for topic in ("t", STATE, OFFSETS):
            c.settled(topic)
        shows(c, [b"a"], 1)
        write_everywhere(p, b"b", 2)
        surely(lambda: p.end(False))
        shows(c, [b"a"], 1)


def at(producer, node):
    twin = Producer(node, producer.name)
    twin.id, twin.epoch = producer.id, producer.epoch
    return twin


@scenario("a marker that was long on its way does not end the next transaction", False)
@scenario("a late marker is also rejected after the log was closed as idle", True, long=True)
def _(is_closed):
    c = Cluster(rollway_log_idle_ms=200) if is_closed else Cluster()
    p = begin(c, False)
    p.write("t", 0, b"a")
    surely(lambda: p.end(True))
    if is_closed:
        until(lambda: glob.glob(c[1].data + "/t-0/*[2-9].snapshot"), "the log stays open")
    p.write("t", 0, b"b")
    rows = [{"name": "t", "partition_indexes": [0]}]
    told = c[1].ask("DescribeProducers", 0, topics=rows)["topics"][0]["partitions"][0]
    epoch = told["active_producers"][0]["coordinator_epoch"]
    late = {"transaction_result": True, "coordinator_epoch": epoch, "sent_at": 1}
    same("INVALID_PRODUCER_EPOCH", at(p, c[1]).marker("t", **late), "the late marker")
    late = {**late, "sent_at": 1 << 40, "leader_epoch": c.partitions("t")[0].epoch + 1}
    same("NOT_LEADER_OR_FOLLOWER", at(p, c[1]).marker("t", **late), "one for another leader")
    surely(lambda: p.end(False))
    until(lambda: p.state() == "CompleteAbort", "the transaction does not end")
    same([b"a"], read_committed(Anywhere(c), "t"), "the committed records")


@scenario("a replaced coordinator does not take a commit for a retry of the last one", long=True)
def _():
    c = Cluster(network=Relays())
    p = begin(c, False)
    p.write("t", 1, b"a")
    surely(lambda: p.end(True))
    until(lambda: p.state() == "CompleteCommit", "the transaction does not end")
    step("node 1 loses the controller, while its followers still fetch")
    c.network.cut(c[1], [node for node in c.nodes if node not in c.brokers])
    c.away.add(c[1])
    c.settled(STATE)
    p.write("t", 1, b"b")
    who = {"transactional_id": p.name, "producer_id": p.id, "producer_epoch": p.epoch}
    assert errors(c[1].ask("EndTxn", 4, committed=True, **who)), "the old coordinator commits"
    surely(lambda: p.end(True))
    until(lambda: read_committed(Anywhere(c), "t", 1) == [b"a", b"b"], "a record is missing")


@scenario("a lone leader with a corrupt commit marker neither extends nor hides that transaction")
def _():
    c = Cluster()
    p = begin(c, False)
    c.create("lone", [(3, 2)], min_insync_replicas=1)
    p.write("lone", 0, b"committed")
    surely(lambda: p.end(True))
    until(lambda: read_committed(Anywhere(c), "lone") == [b"committed"], "it does not commit")
    c[2].stop()
    c.write("lone", ["later"])
    c[3].stop()
    with open(c[3].segments("lone")[0], "r+b") as f:
        first_bytes = 12 + int.from_bytes(f.read(12)[8:], "big")
        f.seek(first_bytes + 70)  # in the marker's record
        f.write(b"\xa5")
    for name in "*.snapshot", ".rollway-resume":
        for path in glob.glob(f"{c[3].data}/lone-0/{name}"):
            os.remove(path)
    c[3].start()
    is_named(c, "marker of a transaction at offset 0.*idempotent producers")
    surely(lambda: p.add("lone", 0)[0])
    same("NOT_ENOUGH_REPLICAS", p.produce("lone", 0, b"aborted"), "the next transaction")
    surely(lambda: p.end(False))
    c[2].start()
    c[3].says("ended=log_damaged")
    c.settled("lone")
    until(lambda: read_committed(Anywhere(c), "lone") == [b"committed", b"later"], "it is hidden")


@scenario("a list of transactions names the coordinators that it lacks")
def _():
    c = Cluster(transaction_state_log_replication_factor=1, transaction_state_log_min_isr=1)
    names = numbered("id", 6)
    homes = {name: c.coordinator(name, transactions=True) for name in names}
    for name, node in homes.items():
        surely(Producer(node, name).init)
    gone = homes[names[0]]
    gone.stop()
    c.formed()
    is_missed(c, gone)
    done = c.running()[0].try_rollway("txn", "list")
    same(7, done.returncode, "the exit status")
    same([n for n in names if homes[n] is not gone], [n for n in names if n in done.stdout], "ids")
    same(1, done.stderr.count("has no leader"), "what is told: " + done.stderr)


class Copier(Client):
    """Copies `source` to `copy` exactly once, as librdkafka's manual describes it."""

    def __init__(self, cluster):
        super().__init__()
        self.keys, self.commits = {"bootstrap.servers": cluster.bootstrap, **EAGER}, 0
        self.start()

    def work(self):
        producer = ck.Producer({**self.keys, "transactional.id": "id"})
        reading = {"group.id": "g", "enable.auto.commit": False, "auto.offset.reset": "earliest"}
        consumer = ck.Consumer({**self.keys, **reading})
        retried(producer.init_transactions)
        while not self.ending:
            consumer.assign([ck.TopicPartition("source", i) for i in range(3)])
            try:
                while not self.ending:
                    self.copy_some(consumer, producer)
            except ck.KafkaException as e:
                if not e.args[0].txn_requires_abort():
                    raise
                retried(producer.abort_transaction)

    def copy_some(self, consumer, producer):
        got = [m for m in consumer.consume(10, 0.1) if not m.error()]
        if not got:
            return
        producer.begin_transaction()
        for m in got:
            producer.produce("copy", m.value(), partition=(m.partition() + 1) % 3)
        ends = {m.partition(): m.offset() + 1 for m in got}
        ends = [ck.TopicPartition("source", *pair) for pair in ends.items()]
        retried(producer.send_offsets_to_transaction, ends, consumer.consumer_group_metadata())
        retried(producer.commit_transaction)
        self.commits += 1


def all_committed(c, topic):
    """{partition: values}, up to the last stable offsets."""
    return {p: [v for _, v in read] for p, read in read_all(c, topic, range(3)).items()}


@scenario("a copy is made exactly once while each broker is killed in turn", long=True)
def _():
    c = Cluster(min_insync_replicas=2)
    c.create("source", SPREAD)
    c.create("copy", SPREAD)
    copier, sent, turns = Copier(c), {i: [] for i in range(3)}, itertools.count()

    def feed_and_see_progress():
        before, turn = copier.commits, next(turns)
        for i in range(3):
            more = numbered(f"{turn}-{i}", 100)
            c.write("source", more, i)
            sent[(i + 1) % 3] += more
        until(lambda: copier.sound() and copier.commits > before + 2, "nothing is committed")

    for node in c.brokers:
        feed_and_see_progress()
        step(f"{node} is killed")
        node.kill()
        is_missed(c, node)
        c.settled("source")
        feed_and_see_progress()
        node.start()
        c.formed()
        for topic in ("source", "copy", STATE, OFFSETS):
            c.settled(topic)
    ends = {i: c.end("source", i) for i in range(3)}
    until(lambda: copier.sound() and c.committed("g", "source", ends) == ends, "the copy stalls")
    copier.finish()
    until(lambda: all_committed(c, "copy") == sent, "the copy differs from its source")


main()
