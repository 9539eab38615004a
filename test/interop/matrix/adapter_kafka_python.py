"""The adapter of kafka-python 2 and 3: see README.md."""
import os
import signal
import sys
import threading

import kafka
from kafka.admin import ConfigResource, NewPartitions, NewTopic
from kafka.structs import OffsetAndMetadata, TopicPartition

verb, broker, name, argument = sys.argv[1:]
OLD = kafka.__version__.startswith("2.0.")
BASE = {"bootstrap_servers": broker} | ({"api_version_auto_timeout_ms": 30000} if OLD else {})
if "LOGIN_CA" in os.environ:
    BASE |= {"security_protocol": "SASL_SSL", "ssl_cafile": os.environ["LOGIN_CA"],
             "sasl_mechanism": os.environ["LOGIN_MECHANISM"],
             "sasl_plain_username": "app", "sasl_plain_password": "app-secret"}


def version():
    print(kafka.__version__)


def produce():
    for codec in argument.split(","):
        producer = kafka.KafkaProducer(**BASE, compression_type=None if codec == "none" else codec,
                                       acks="all", **({} if OLD else {"enable_idempotence": True}))
        for sent in [producer.send(f"{name}-{codec}", b"%0500d" % n) for n in range(100)]:
            sent.get(60)
        producer.close()


def new_consumer(session_timeout_ms=20000, **settings):
    return kafka.KafkaConsumer(name, **BASE, group_id=name, auto_offset_reset="earliest",
                               session_timeout_ms=session_timeout_ms, heartbeat_interval_ms=300,
                               **settings)


def records(consumer):
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    while not stop.is_set():
        for batch in consumer.poll(1000).values():
            yield from batch
    consumer.close()


def member():
    settings = {} if OLD else {"isolation_level": "read_committed"}
    if argument == "static":
        settings |= {"group_instance_id": "one", "session_timeout_ms": 120000}
    if argument == "cooperative":
        from kafka.coordinator.assignors.cooperative_sticky import CooperativeStickyAssignor
        settings |= {"partition_assignment_strategy": [CooperativeStickyAssignor]}
    for record in records(new_consumer(auto_commit_interval_ms=200, **settings)):
        print(record.value.decode(), flush=True)


def relay():
    producer = kafka.KafkaProducer(**BASE, transactional_id=name)
    producer.init_transactions()
    consumer = new_consumer(enable_auto_commit=False, isolation_level="read_committed")
    for record in records(consumer):
        producer.begin_transaction()
        producer.send(f"{name}-out", record.value)
        producer.send_offsets_to_transaction(
            {TopicPartition(name, record.partition): OffsetAndMetadata(record.offset + 1, "", -1)},
            consumer.group_metadata())
        if record.value.decode() == argument:
            print("stalled", flush=True)
            signal.pause()
        producer.commit_transaction()


def admin():
    def call(method, *arguments):
        return getattr(a, method.replace("group", "consumer_group") if OLD else method)(*arguments)

    a = kafka.KafkaAdminClient(**BASE)
    a.create_topics([NewTopic(f"{name}-new", 2, 1, topic_configs={"retention.ms": "123456"})])
    a.create_partitions({f"{name}-new": NewPartitions(3)})
    a.delete_topics([f"{name}-old"])
    print("config", a.describe_configs([ConfigResource("topic", name)]))
    print("groups", call("list_groups"))
    print("state", call("describe_groups", [name]))
    print("offset", call("list_group_offsets", name if OLD else {name: None}))
    call("delete_groups", [name])


globals()[verb]()
