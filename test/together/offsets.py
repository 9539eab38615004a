"""Consumers run with auto.offset.reset=error, so a lost committed offset cannot go unnoticed."""

import confluent_kafka as ck
from actor import Actor
from ledger import Entry
from rows import Row


class Committer(Actor):
    def __init__(self, w, name):
        super().__init__(w, name)
        self.commits = {}  # by partition: the first one since it last had none

    def consumer(self, group, more=()):
        self.from_start = set()
        return ck.Consumer({**self.client_settings(), "group.id": group, "check.crcs": True,
                            "auto.offset.reset": "error", "enable.auto.commit": False,
                            **dict(more)})

    def has_committed(self, partition):
        self.from_start.discard(partition)
        if partition not in self.commits:
            self.commits[partition] = Entry(self.reads, f"the offset of {self}")
            self.commits[partition].acknowledge()

    def assigned(self, *_):
        self.assignment = f"assignment {next(self.w.ledger.numbers)}"

    def records_among(self, consumer, messages):
        """Errors go into the story, since one of them may explain a stall."""
        for message in messages:
            if not (error := message.error()):
                yield message
                continue
            self.w.tell(error.str())
            if error.code() == ck.KafkaError._AUTO_OFFSET_RESET:
                self.check_reset(message.partition(), error.str())
                self.from_start.add(message.partition())
                partitions = consumer.assignment()
                for p in partitions:
                    if p.partition in self.from_start:
                        p.offset = ck.OFFSET_BEGINNING
                consumer.assign(partitions)
                self.assigned()

    def check_reset(self, partition, reason):
        ledger = self.w.ledger
        if "out of range" in reason.lower():
            is_fine = any(loss.topic == self.reads and loss.row in (Row.NAMED, Row.RETENTION)
                          for loss in ledger.losses)
        else:
            commit = self.commits.pop(partition, None)
            is_fine = not commit or not ledger.is_due(commit, None)
        if not is_fine:
            self.w.find(1, f"{self} has lost its committed offset", [reason])
