"""Idempotent producers of librdkafka: a busy one, one with keys and tombstones, and a quiet one."""

import functools

import confluent_kafka as ck
from actor import Actor, Topic
from ledger import Span
from world import NULL

E = ck.KafkaError
AFTER_A_FATAL_ERROR = (E._PURGE_QUEUE, E._PURGE_INFLIGHT, E._DESTROY)
OF_A_LOST_TOPIC = (E._UNKNOWN_TOPIC, E._UNKNOWN_PARTITION, E.UNKNOWN_TOPIC_OR_PART, E._FATAL,
                   E.OUT_OF_ORDER_SEQUENCE_NUMBER, E.UNKNOWN_PRODUCER_ID)


class Producer(Actor):
    def __init__(self, w, topic, keys=0, pause=0.2, **traits):
        super().__init__(w, "producer of " + topic)
        self.topic, self.keys, self.pause, self.waiting = topic, keys, pause, set()
        w.topics[topic] = Topic(self, **traits)

    def value(self, entry):
        return entry.id.ljust(100, ".")

    def count(self):
        """How many records it sends now."""
        return 3

    def live(self):
        self.life = Span()
        producer = ck.Producer({**self.client_settings(), "enable.idempotence": True})
        try:
            while self.goes_on(self.pause):
                for _ in range(0 if self.is_finishing else self.count()):
                    self.send(producer)
                producer.poll(0.05)
        except (ck.KafkaException, SystemError) as error:  # the latter wraps a fatal error
            self.refused((error.__cause__ or error).args[0])
        finally:
            producer.purge(blocking=False)
            self.waiting.clear()

    def send(self, producer):
        topic = self.w.topics[self.topic]
        # Offsets begin again in a topic that is made again.
        entry = self.w.ledger.send(self.topic, sender=f"{self.lives}/{len(topic.absences)}",
                                   key=f"k{self.rng.randrange(self.keys)}" if self.keys else None,
                                   partition=self.rng.randrange(topic.partitions))
        self.waiting.add(entry.id)
        value = None if topic.is_compacted and self.rng.random() < 0.15 else self.value(entry)
        timestamp = int(entry.sent * 1000)
        headers = [("id", entry.id), ("tag", "é"), ("tag", ""), ("none", None)]
        entry.content = {"key": entry.key or NULL, "timestamp": timestamp,
                         "headers": f'id="{entry.id}",tag="é",tag="",none=null,'}
        if not topic.has_schemas:  # those values are read decoded, and their actor checks them
            entry.content["value"] = value or NULL
        producer.produce(self.topic, value, entry.key, entry.partition,
                         timestamp=timestamp, headers=headers,
                         on_delivery=functools.partial(self.delivered, entry))

    def delivered(self, entry, error, message):
        if error:
            self.refused(error)
        else:
            entry.acknowledge(message.offset())
            self.progress += 1
        self.waiting.discard(entry.id)

    def refused(self, error):
        absences = self.w.topics[self.topic].absences + self.w.disasters
        was_lost = any(span.meets(self.life) for span in absences)
        is_of_loss = error.fatal() or error.code() in OF_A_LOST_TOPIC + AFTER_A_FATAL_ERROR
        if not (was_lost and is_of_loss):
            self.w.find(6, f"{self} gets an error that it does not retry", [str(error)])

    def undone(self):
        return sorted(self.waiting)


class Importer(Producer):
    """It fills its topic in the beginning, and adds to it only after the events."""

    def count(self):
        return 100 if len(self.w.ledger.records[self.topic]) < 600 else int(self.w.is_over)


def cast(w):
    compacted = {"cleanup.policy": "compact", "segment.bytes": 1024}
    return [Producer(w, "orders", partitions=2), Importer(w, "archive", partitions=2),
            Producer(w, "profiles", keys=12, pause=0.1, is_compacted=True, settings=compacted)]
