"""The fixtures come from the package rollway-server."""
from confluent_kafka import Consumer, Producer
from rollway_server import Cluster


def write(cluster: Cluster, value: bytes) -> None:
    producer = Producer({"bootstrap.servers": cluster.bootstrap_servers})
    producer.produce("orders", value)
    assert producer.flush(60) == 0


def read(cluster: Cluster, count: int) -> list[bytes]:
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap_servers, "group.id": "shop",
                         "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    values = [message.value() for message in consumer.consume(count, 60)]
    consumer.close()
    return values


def test_round_trip(rollway_broker: Cluster) -> None:
    write(rollway_broker, b"one")
    assert read(rollway_broker, 1) == [b"one"]


def test_a_node_crashes(rollway_cluster: Cluster) -> None:
    write(rollway_cluster, b"before")
    rollway_cluster.node(1).kill()
    write(rollway_cluster, b"after")
    assert read(rollway_cluster, 2) == [b"before", b"after"]
