"""Single Kafka requests, as methods of a connection and of a server. Errors are told by name."""

import collections
import struct
from collections.abc import Iterable, Mapping
from typing import Any

from .checks import PATIENCE, same
from .kwire import ERRORS, Client, Reader, batch

NAMES = {number: name for name, number in ERRORS.items()}
LATEST, EARLIEST, NEWEST = -1, -2, -3
TRANSACTIONAL, CONTROL = 0x10, 0x20
OF_TOPIC, OF_BROKER, OF_LOGGER, OF_GROUP = 2, 4, 8, 32  # whose settings
SET, DELETE, APPEND, SUBTRACT = range(4)

Fields = dict[str, Any]
Partition = collections.namedtuple("Partition", "leader epoch replicas isr")
View = collections.namedtuple("View", "brokers cluster_id controller topics ids")
Record = collections.namedtuple("Record", "offset key value")


def dotted(keys: Mapping[str, Any]) -> dict[str, Any]:
    """Settings are written as keyword arguments with _ for each dot."""
    return {k.replace("_", "."): v for k, v in keys.items()}


def numbered(prefix: str, count: int, first: int = 0) -> list[str]:
    return ["%s-%d" % (prefix, i) for i in range(first, first + count)]


def values(records: Iterable[Any]) -> list[Any]:
    return [r.value for r in records]


def errors(answer: Any) -> list[str]:
    """The names of all errors in an answer, at whatever depth."""
    if isinstance(answer, list):
        return [name for row in answer for name in errors(row)]
    if not isinstance(answer, dict):
        return []
    codes = [answer.get("error_code"), answer.get("partition_error_code")]
    return [NAMES[code] for code in codes if code] + errors(list(answer.values()))


def records(data: bytes) -> tuple[list[Record], int | None]:
    """Of whole batches that are not compressed, and the offset behind them."""

    def number(r: Reader) -> int:
        n = r.uvarint()
        return n >> 1 ^ -(n & 1)

    def text(r: Reader) -> str | None:
        size = number(r)
        return None if size < 0 else r.take(size).decode(errors="replace")

    found, at, behind = [], 0, None
    while at + 61 <= len(data):
        base, size, attributes, last, count = struct.unpack_from(">qi9xhi30xi", data, at)
        if at + 12 + size > len(data):
            break
        r = Reader(data)
        r.at = at + 61
        for _ in range(0 if attributes & CONTROL else count):
            one = Reader(r.take(number(r))[1:])
            number(one)  # the time
            found.append(Record(base + number(one), text(one), text(one)))
        at, behind = at + 12 + size, base + last + 1
    return found, behind


# ---- the fields of requests ----


def new_topic(
    name: str, replicas: Iterable[Any] = (), partitions: int = -1, factor: int = -1, **keys: Any
) -> Fields:
    """CreateTopics"""
    topic = {
        "name": name,
        "num_partitions": partitions,
        "replication_factor": factor,
        "assignments": [{"partition_index": i, "broker_ids": r} for i, r in enumerate(replicas)],
        "configs": [{"name": k, "value": str(v)} for k, v in dotted(keys).items()],
    }
    return {"topics": [topic], "timeout_ms": 15000}


def new_settings(topic: str, **keys: Any) -> Fields:
    """IncrementalAlterConfigs"""
    configs = [{"name": k, "value": str(v)} for k, v in dotted(keys).items()]
    return {"resources": [{"resource_type": 2, "resource_name": topic, "configs": configs}]}


def produce_request(
    topic: str | bytes, data: Mapping[int, Any], key: Any = None, acks: int = -1, ms: int = 15000,
    **more: Any,
) -> Fields:
    """data: for each partition a batch, or a list of values for one, where None is a tombstone."""

    def encoded(one: Any) -> Any:
        if not isinstance(one, list):
            return one
        return batch([None if v is None else v.encode() for v in one], key and key.encode())

    rows = [{"index": i, "records": encoded(one)} for i, one in data.items()]
    topics = [{"name" if isinstance(topic, str) else "topic_id": topic, "partition_data": rows}]
    return {"acks": acks, "timeout_ms": ms, "topic_data": topics, **more}


def fetch_request(
    topic: str | bytes, partition: int = 0, offset: int = 0, limit: int = 1 << 20, row: Any = (),
    **more: Any,
) -> Fields:
    """topic: its name, or its id. limit: in bytes. row: more fields of the partition. The broker
    does not wait unless max_wait_ms is given."""
    asked = {"partition": partition, "fetch_offset": offset, "partition_max_bytes": limit}
    named = {"topic" if isinstance(topic, str) else "topic_id": topic}
    return {"min_bytes": 1, "topics": [{**named, "partitions": [{**asked, **dict(row)}]}], **more}


class Requests:
    """Each method sends one request, once."""

    timeout_ms = 1000 * PATIENCE
    ask: Any  # (api, version, **fields) -> the answer

    # ---- topics and settings ----

    def try_create(
        self, topic: str, partitions: int = 1, validate_only: bool = False, **keys: Any
    ) -> Fields:
        """With one replica. Returns the answer for the topic."""
        fields = {**new_topic(topic, (), partitions, 1, **keys), "timeout_ms": self.timeout_ms}
        return self.ask("CreateTopics", 7, validate_only=validate_only, **fields)["topics"][0]

    def create(self, topic: str, partitions: int = 1, **keys: Any) -> bytes:
        """It has to succeed. Returns the topic's id."""
        got = self.try_create(topic, partitions, **keys)
        same((0, None), (got["error_code"], got["error_message"]), "CreateTopics")
        return got["topic_id"]

    def grow(self, topic: str, partitions: int) -> str:
        """Returns the error."""
        rows = [{"name": topic, "count": partitions, "assignments": None}]
        (got,) = self.ask("CreatePartitions", 3, topics=rows, timeout_ms=self.timeout_ms)["results"]
        same(topic, got["name"])
        return NAMES[got["error_code"]]

    def delete(self, topic: str | bytes, now: bool = False) -> None:
        """By its name or by its id. It has to succeed."""
        row = {"name": None, "name" if isinstance(topic, str) else "topic_id": topic}
        got = self.ask("DeleteTopics", 6, topics=[row], timeout_ms=self.timeout_ms, erasure=now)
        same(["NONE"], [NAMES[r["error_code"]] for r in got["responses"]], "DeleteTopics")

    def alter(self, kind: int, name: str, *changes: Any, **more: Any) -> tuple[str, str | None]:
        """changes: (key, operation, value). Returns the error and its text."""
        rows = [{"name": k, "config_operation": how, "value": v} for k, how, v in changes]
        resource = {"resource_type": kind, "resource_name": name, "configs": rows}
        (got,) = self.ask("IncrementalAlterConfigs", 1, resources=[resource], **more)["responses"]
        return NAMES[got["error_code"]], got["error_message"]

    def configure(self, topic: str, **keys: Any) -> None:
        """It has to succeed."""
        changes = [(k, SET, str(v)) for k, v in dotted(keys).items()]
        error, text = self.alter(OF_TOPIC, topic, *changes)
        same("NONE", error, text)

    def describe(self, kind: int, name: str, keys: Any = None, **more: Any) -> tuple[str, Fields]:
        """The error, and the whole answer for each setting by its key."""
        asked = {"resource_type": kind, "resource_name": name, "configuration_keys": keys}
        (got,) = self.ask("DescribeConfigs", 4, resources=[asked], **more)["results"]
        return NAMES[got["error_code"]], {c["name"]: c for c in got["configs"]}

    def configs(self, topic: str) -> dict[str, str]:
        return {k: c["value"] for k, c in self.describe(OF_TOPIC, topic)[1].items()}

    def view(self) -> View:
        """What clients are told about the cluster."""

        def partitions(topic: Fields) -> list[Partition]:
            rows = sorted(topic["partitions"], key=lambda p: p["partition_index"])
            return [
                Partition(p["leader_id"], p["leader_epoch"], p["replica_nodes"],
                          sorted(p["isr_nodes"]))
                for p in rows
            ]

        got = self.ask("Metadata", 12, topics=None)
        return View(
            {b["node_id"]: "%s:%d" % (b["host"], b["port"]) for b in got["brokers"]},
            got["cluster_id"],
            got["controller_id"],
            {t["name"]: partitions(t) for t in got["topics"]},
            {t["name"]: t["topic_id"] for t in got["topics"]},
        )

    def topics(self) -> list[str]:
        return sorted(self.view().topics)

    def sizes(self) -> dict[tuple[str, int], int]:
        """The bytes of each replica, by topic and partition."""
        return {
            (topic["name"], p["partition_index"]): p["partition_size"]
            for folder in self.ask("DescribeLogDirs", 1, topics=None)["results"]
            for topic in folder["topics"]
            for p in topic["partitions"]
        }

    # ---- records ----

    def produce_rows(
        self, topic: str | bytes, data: Mapping[int, Any], version: int = 8, **how: Any
    ) -> list[Fields]:
        """The answer for each partition: see produce_request()."""
        fields = produce_request(topic, data, **{"ms": self.timeout_ms, **how})
        return self.ask("Produce", version, **fields)["responses"][0]["partition_responses"]

    def produce_all(self, *what: Any, **how: Any) -> list[tuple[str, int]]:
        """As produce_rows(): (error, base offset) of each."""
        return [(NAMES[p["error_code"]], p["base_offset"]) for p in self.produce_rows(*what, **how)]

    def produce(self, topic: Any, partition: int, data: Any, **how: Any) -> tuple[str, int]:
        return self.produce_all(topic, {partition: data}, **how)[0]

    def fetch_row(self, *what: Any, version: int = 11, **how: Any) -> Fields:
        """The answer for the partition: see fetch_request()."""
        got = self.ask("Fetch", version, **fetch_request(*what, **how))
        return got["responses"][0]["partitions"][0]

    def fetch_batches(self, *what: Any, **how: Any) -> tuple[str, bytes]:
        row = self.fetch_row(*what, **how)
        return NAMES[row["error_code"]], row["records"]

    def fetch(
        self, topic: str, partition: int = 0, offset: int = 0
    ) -> tuple[str, list[Record], int]:
        """As a consumer: (error, records, offset to go on at)"""
        error, data = self.fetch_batches(topic, partition, offset, 4 << 20, max_wait_ms=100)
        found, behind = records(data or b"")
        return error, [r for r in found if r.offset >= offset], behind or offset

    def offset_rows(
        self, topic: str, *asked: tuple[int, int], version: int = 9, **more: Any
    ) -> list[Fields]:
        """The answer for each (partition, timestamp). more: other fields of each."""
        rows = [{"partition_index": p, "timestamp": t, **more} for p, t in asked]
        topics = [{"name": topic, "partitions": rows}]
        got = self.ask("ListOffsets", version, replica_id=-1, topics=topics)
        return got["topics"][0]["partitions"]

    def offsets(self, *what: Any, **how: Any) -> list[tuple[str, int]]:
        """As offset_rows(): (error, offset) of each."""
        return [(NAMES[p["error_code"]], p["offset"]) for p in self.offset_rows(*what, **how)]

    def offset(self, topic: str, partition: int = 0, which: int = LATEST) -> tuple[str, int, int]:
        """(error, offset, leader epoch)"""
        (row,) = self.offset_rows(topic, (partition, which), version=5 if which > NEWEST else 9)
        return NAMES[row["error_code"]], row["offset"], row["leader_epoch"]

    def delete_records(self, topic: str, partition: int, offset: int) -> tuple[str, int]:
        """(error, low watermark)"""
        topics = [{"name": topic, "partitions": [{"partition_index": partition, "offset": offset}]}]
        got = self.ask("DeleteRecords", 2, timeout_ms=self.timeout_ms, topics=topics)
        row = got["topics"][0]["partitions"][0]
        return NAMES[row["error_code"]], row["low_watermark"]


class Connection(Client, Requests):
    """To a port of this machine, or to (host, port)."""

    def __init__(self, address: int | tuple[str, int], seconds: float = PATIENCE):
        super().__init__(("127.0.0.1", address) if isinstance(address, int) else address, seconds)

    def answers(self, api: str, version: int, count: int) -> list[Fields]:
        """To the last so many requests, which were sent without waiting."""
        return [self.receive(api, version, later) for later in reversed(range(count))]
