"""Writes each line of its input to a topic, reads the topic and searches it, through the death of
any broker. README.md says how to generate the modules that it imports.

    echo "disk error" | python3 client.py HOST:PORT[,HOST:PORT...] TOPIC
"""

import itertools
import sys
import time
import uuid
from typing import Any, Callable

import grpc
from rollway.v1 import broker_pb2, broker_pb2_grpc, common_pb2, search_pb2, search_pb2_grpc

channels = itertools.cycle([grpc.insecure_channel(a) for a in sys.argv[1].split(",")])
channel, topic = next(channels), sys.argv[2]


def retry(attempt: Callable[[], Any]) -> Any:
    """Any broker will do, so each new attempt goes to the next."""
    global channel
    for tries_left in reversed(range(100)):
        try:
            return attempt()
        except grpc.RpcError as e:
            if e.code() != grpc.StatusCode.UNAVAILABLE or not tries_left:
                raise
            channel = next(channels)
            time.sleep(0.1)


# With a producer and a sequence, a request that is sent again is not stored again.
producer = str(uuid.uuid4())
for sequence, line in enumerate(sys.stdin.buffer, 1):
    write = broker_pb2.ProduceRequest(topic=topic, producer=producer, sequence=sequence,
                                      records=[common_pb2.Record(value=line.rstrip(b"\n"))])
    stored = retry(lambda: broker_pb2_grpc.BrokerServiceStub(channel).Produce(write))
    print("wrote", stored.partitions[0], stored.offsets[0], flush=True)

# With the offsets that it has been told, a stream goes on where the last one broke.
read = broker_pb2.ConsumeRequest(topic=topic, until_end=True)


def consume() -> None:
    for message in broker_pb2_grpc.BrokerServiceStub(channel).Consume(read):
        for record in message.records:
            print("read", record.value.decode())
        read.offsets.update(message.next)


retry(consume)

search = search_pb2.SearchRequest(query="error", topics=[topic])
for message in retry(lambda: list(search_pb2_grpc.SearchServiceStub(channel).Search(search))):
    for match in message.matches:
        print("found", match.record.value.decode())
