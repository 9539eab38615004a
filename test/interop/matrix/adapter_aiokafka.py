"""The adapter of aiokafka: see README.md."""
import asyncio
import os
import signal
import ssl
import sys

import aiokafka
from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic
from aiokafka.admin.config_resource import ConfigResource

verb, broker, name, argument = sys.argv[1:]
BASE = {"bootstrap_servers": broker}
if "LOGIN_CA" in os.environ:
    BASE |= {"security_protocol": "SASL_SSL", "sasl_mechanism": os.environ["LOGIN_MECHANISM"],
             "ssl_context": ssl.create_default_context(cafile=os.environ["LOGIN_CA"]),
             "sasl_plain_username": "app", "sasl_plain_password": "app-secret"}


async def version():
    print(aiokafka.__version__)


async def produce():
    for codec in argument.split(","):
        async with aiokafka.AIOKafkaProducer(
                **BASE, enable_idempotence=True,
                compression_type=None if codec == "none" else codec) as producer:
            for n in range(100):
                await producer.send(f"{name}-{codec}", b"%0500d" % n)


async def records(session_timeout_ms=6000, **settings):
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    async with aiokafka.AIOKafkaConsumer(
            name, **BASE, group_id=name, auto_offset_reset="earliest",
            isolation_level="read_committed", session_timeout_ms=session_timeout_ms,
            heartbeat_interval_ms=300, **settings) as consumer:
        while not stop.is_set():
            for batch in (await consumer.getmany(timeout_ms=200)).values():
                for record in batch:
                    yield record


async def member():
    static = {"group_instance_id": "one", "session_timeout_ms": 120000}
    settings = static if argument == "static" else {}
    async for record in records(auto_commit_interval_ms=200, **settings):
        print(record.value.decode(), flush=True)


async def relay():
    async with aiokafka.AIOKafkaProducer(**BASE, transactional_id=name) as p:
        async for record in records(enable_auto_commit=False):
            async with p.transaction():
                await p.send(f"{name}-out", record.value)
                await p.send_offsets_to_transaction(
                    {aiokafka.TopicPartition(name, record.partition): record.offset + 1}, name)
                if record.value.decode() == argument:
                    print("stalled", flush=True)
                    await asyncio.Event().wait()


async def admin():
    a = AIOKafkaAdminClient(**BASE)
    await a.start()
    await a.create_topics([NewTopic(f"{name}-new", 2, 1, topic_configs={"retention.ms": "123456"})])
    await a.create_partitions({f"{name}-new": NewPartitions(3)})
    await a.delete_topics([f"{name}-old"])
    print("config", await a.describe_configs([ConfigResource("topic", name)]))
    print("groups", await a.list_consumer_groups())
    print("state", await a.describe_consumer_groups([name]))
    print("offset", await a.list_consumer_group_offsets(name))
    await a.close()


asyncio.run(globals()[verb]())
