"""The adapter of confluent-kafka-python, and so of librdkafka: see README.md."""
import os
import signal
import sys
import threading

import confluent_kafka
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

verb, broker, name, argument = sys.argv[1:]
BASE = {"bootstrap.servers": broker}
if "LOGIN_CA" in os.environ:
    BASE |= {"security.protocol": "SASL_SSL", "ssl.ca.location": os.environ["LOGIN_CA"],
             "sasl.mechanisms": os.environ["LOGIN_MECHANISM"],
             "sasl.username": "app", "sasl.password": "app-secret"}
CLASSIC = {"session.timeout.ms": 20000, "heartbeat.interval.ms": 300}
MODES = {
    "eager": CLASSIC,
    "cooperative": CLASSIC | {"partition.assignment.strategy": "cooperative-sticky"},
    "static": CLASSIC | {"group.instance.id": "one", "session.timeout.ms": 120000},
    "consumer": {"group.protocol": "consumer"},
}


def version():
    print(f"{confluent_kafka.__version__}, librdkafka {confluent_kafka.libversion()[0]}")


def produce():
    for codec in argument.split(","):
        producer = Producer(BASE | {"enable.idempotence": True, "compression.type": codec})
        for n in range(100):
            producer.produce(f"{name}-{codec}", f"{n:0500}")
        producer.flush()


def new_consumer(settings):
    return Consumer(BASE | {"group.id": name, "auto.offset.reset": "earliest"} | settings)


def records(consumer):
    stop = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    consumer.subscribe([name])
    while not stop.is_set():
        for record in consumer.consume(1, 0.1):
            if record.error():
                raise KafkaException(record.error())
            yield record
    consumer.close()


def member():
    for record in records(new_consumer(MODES[argument] | {"auto.commit.interval.ms": 200})):
        print(record.value().decode(), flush=True)


def relay():
    producer = Producer(BASE | {"transactional.id": name})
    producer.init_transactions()
    consumer = new_consumer(CLASSIC | {"enable.auto.commit": False})
    for record in records(consumer):
        producer.begin_transaction()
        producer.produce(f"{name}-out", record.value())
        position = TopicPartition(name, record.partition(), record.offset() + 1)
        producer.send_offsets_to_transaction([position], consumer.consumer_group_metadata())
        if record.value().decode() == argument:
            print("stalled", flush=True)
            signal.pause()
        producer.commit_transaction()


def admin():
    def result(futures):
        return next(iter(futures.values())).result()

    a = AdminClient(BASE)
    result(a.create_topics([NewTopic(f"{name}-new", 2, 1, config={"retention.ms": "123456"})]))
    result(a.create_partitions([NewPartitions(f"{name}-new", 3)]))
    result(a.delete_topics([f"{name}-old"]))
    print("config", result(a.describe_configs([ConfigResource("topic", name)]))["retention.ms"])
    print("offset", new_consumer({}).committed([TopicPartition(name, 0)])[0].offset)
    if hasattr(a, "delete_consumer_groups"):
        print("groups", [g.group_id for g in a.list_consumer_groups().result().valid])
        print("state", result(a.describe_consumer_groups([name])).state)
        result(a.delete_consumer_groups([name]))
    else:
        group, = a.list_groups(name, timeout=60)
        print(f"groups {group.id}\nstate {group.state}")


globals()[verb]()
