"""An exactly-once job. It counts the payments of each key in the compacted topic balances, and
writes a receipt with that count for each."""

import collections
import re

import confluent_kafka as ck
from actor import Topic
from actors.producer import Producer
from ledger import Excuse
from offsets import Committer
from rows import Row
from world import id_in


class Ended(Exception):
    """Its life is over, perhaps in the middle of a transaction."""


def counted_in(balances):
    return sum({record.key: int(record.value) for record in balances}.values())


class Job(Committer):
    reads, waits_for_recovery = "payments", True

    def __init__(self, w):
        super().__init__(w, "job")
        self.replays = []
        own = {"is_derived": True, "stands_alone": False}
        compacted = {"cleanup.policy": "compact", "segment.bytes": 1024}
        w.topics["balances"] = Topic(self, settings=compacted, is_compacted=True, **own)
        w.topics["receipts"] = Topic(self, **own)

    def retried(self, call, *arguments):
        while self.goes_on():
            try:
                return call(*arguments, 2)
            except ck.KafkaException as error:
                if not error.args[0].retriable() and error.args[0] != ck.KafkaError._TIMED_OUT:
                    raise
        raise Ended

    def live(self):
        # The idle time is the remedy of docs/use/clients.md for a hang of librdkafka.
        producer = ck.Producer({**self.client_settings(), "transactional.id": "job",
                                "connections.max.idle.ms": 10000})
        consumer = self.consumer("job")
        try:
            self.retried(producer.init_transactions)
            if (state := self.w.read("balances", self.w.run)) is None:
                return
            counts = collections.Counter({record.key: int(record.value) for record in state})
            consumer.assign([ck.TopicPartition("payments", 0)])
            while self.goes_on(0.2):
                if payments := list(self.records_among(consumer, consumer.consume(100, 0.05))):
                    self.transact(producer, consumer, counts, payments)
        except (ck.KafkaException, SystemError, Ended) as error:
            self.w.tell(f"begins anew: {error.__cause__ or error!r}")
        finally:
            consumer.close()

    def transact(self, producer, consumer, counts, payments):
        producer.begin_transaction()
        for payment in payments:
            key = payment.key().decode()
            counts[key] += 1
            producer.produce("balances", str(counts[key]), key, 0)
            producer.produce("receipts", f"{id_in(payment.value().decode())} {counts[key]}", key, 0)
        position = [ck.TopicPartition("payments", 0, payments[-1].offset() + 1)]
        self.retried(producer.send_offsets_to_transaction, position,
                     consumer.consumer_group_metadata())
        self.goes_on(0.1)  # so that events often meet an open transaction
        self.retried(producer.commit_transaction)
        self.has_committed(0)
        self.progress += 1

    def recover(self, said):
        if "the group job gets committed offsets from the bucket" in said:
            self.move_back()
        ledger = self.w.ledger
        is_tiered = any(e.key == "remote.storage.enable" for e in ledger.settings["receipts"])
        if is_tiered and re.search(r"group job\b|duplicates its output", said):
            self.replays.append(Excuse(ended=self.w.disasters[-1].began, row=Row.TIERED_OUTPUT,
                                       topic="payments"))

    def move_back(self):
        """As the restore advises: to the first payment that its state does not count."""
        uncounted = self.w.read("payments")[counted_in(self.w.read("balances")):]
        if uncounted:
            self.w.insist("group", "reset", "job", "-t", "payments", "--to", uncounted[0].offset)

    def without_replays(self, got, wanted):
        """Of a payment that the job may have seen in a lost cluster, the last receipt counts."""
        ledger, last = self.w.ledger, {id_in(receipt): at for at, receipt in enumerate(got)}
        entries, paid = {e.id: e for e in ledger.records["payments"]}, set(map(id_in, wanted))
        return [receipt for at, receipt in enumerate(got)
                if (name := id_in(receipt)) in paid and last[name] == at
                or not ledger.is_excused(entries[name], self.replays)]

    def undone(self):
        position = self.w.cluster.committed("job", "payments", [0])[0]
        end = self.w.cluster.end("payments")
        return [f"it is at {position} of {end}"] * (position != end)

    def compare(self, where, payments, logs):
        counts, wanted = collections.Counter(), []
        for payment in payments:
            counts[payment.key] += 1
            wanted.append(f"{payment.id} {counts[payment.key]}")
        got = self.without_replays([record.value for record in logs["receipts"]], wanted)
        self.w.find(2, f"the job's output {where}",
                    [f"{b}, not {a}" for a, b in zip(wanted + [None], got + [None]) if a != b])
        state = {record.key: int(record.value) for record in logs["balances"]}
        self.w.find(2, f"the job's state {where}",
                    [f"{key} is {state.get(key)}, not {counts[key]}"
                     for key in {*counts, *state} if state.get(key) != counts[key]])

    def check(self, logs):
        self.compare("in the end", logs["payments"], logs)

    def check_copies(self, logs):
        if {"payments", "balances", "receipts"} <= set(logs):
            counted = counted_in(logs["balances"])
            self.compare("in a backup", logs["payments"][:counted], logs)


def cast(w):
    return [Producer(w, "payments", keys=8, stands_alone=False), Job(w)]
