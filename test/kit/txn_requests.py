"""A transactional producer and a read_committed reader made of single requests, for tests.

`c` is whatever has ask(api, version, **fields). Errors are returned by name.
"""

import glob
import os
import struct
import time
from collections.abc import Callable, Iterator
from typing import Any

from .kwire import Reader, batch
from .requests import CONTROL, NAMES, TRANSACTIONAL, Fields, fetch_request, produce_request

BUSY = ("CONCURRENT_TRANSACTIONS", "COORDINATOR_LOAD_IN_PROGRESS")


def when_not_busy(attempt: Callable[[], str]) -> str:
    """A coordinator lets a request wait only two seconds for the end of the transaction before."""
    deadline = time.monotonic() + 60
    while (error := attempt()) in BUSY and time.monotonic() < deadline:
        time.sleep(0.01)
    return error


class Producer:
    """v2: transaction version 2, where writes add their partitions and ends raise the epoch."""

    def __init__(self, c: Any, name: str, v2: bool = False, timeout_ms: int = 600000) -> None:
        self.c, self.name, self.v2, self.timeout_ms = c, name, v2, timeout_ms
        self.id = self.epoch = -1
        self.sequences: dict[tuple[str, int], int] = {}

    def ask(self, api: str, version: int, **fields: Any) -> Fields:
        """Asks again while a slow disk keeps the coordinator busy."""
        fields.update(transactional_id=self.name, producer_id=self.id, producer_epoch=self.epoch)
        deadline = time.monotonic() + 60
        while True:
            got = self.c.ask(api, version, **fields)
            if NAMES[got.get("error_code", 0)] not in BUSY or time.monotonic() > deadline:
                return got
            time.sleep(0.01)

    def adopt(self, answer: Fields) -> str:
        if answer["error_code"] == 0 and answer["producer_id"] >= 0:
            self.id, self.epoch = answer["producer_id"], answer["producer_epoch"]
            self.sequences = {}
        return NAMES[answer["error_code"]]

    def init(self, version: int = 5) -> str:
        return self.adopt(
            self.ask("InitProducerId", version, transaction_timeout_ms=self.timeout_ms)
        )

    def add(self, topic: str, *partitions: int, version: int = 3) -> list[str]:
        got = self.c.ask(
            "AddPartitionsToTxn",
            version,
            v3_and_below_transactional_id=self.name,
            v3_and_below_producer_id=self.id,
            v3_and_below_producer_epoch=self.epoch,
            v3_and_below_topics=[{"name": topic, "partitions": list(partitions)}],
        )
        rows = got["results_by_topic_v3_and_below"][0]["results_by_partition"]
        return [NAMES[row["partition_error_code"]] for row in rows]

    def produce_request(
        self, topic: str, partition: int, value: bytes, sequence: int,
        attributes: int = TRANSACTIONAL,
    ) -> Fields:
        records = batch([value], b"key", None, self.id, self.epoch, sequence, attributes)
        return produce_request(topic, {partition: records}, ms=60000, transactional_id=self.name)

    def produce(
        self, topic: str, partition: int, value: bytes, version: int | None = None,
        sequence: int | None = None, **more: Any,
    ) -> str:
        if sequence is None:
            sequence = self.sequences.get((topic, partition), 0)
        request = self.produce_request(topic, partition, value, sequence, **more)
        got = self.c.ask("Produce", version or (12 if self.v2 else 11), **request)
        error = got["responses"][0]["partition_responses"][0]["error_code"]
        if not error:
            self.sequences = {**self.sequences, (topic, partition): sequence + 1}
        return NAMES[error]

    def write(self, topic: str, partition: int, value: bytes) -> None:
        """As a client does it; has to succeed."""
        errors = [] if self.v2 else [when_not_busy(lambda: self.add(topic, partition)[0])]
        errors.append(when_not_busy(lambda: self.produce(topic, partition, value)))
        assert set(errors) == {"NONE"}, errors

    def add_offsets(self, group: str, version: int = 4) -> str:
        return NAMES[self.ask("AddOffsetsToTxn", version, group_id=group)["error_code"]]

    def commit_offset(
        self, group: str, topic: str, offset: int, version: int | None = None, **member: Any
    ) -> str:
        topics = [{"name": topic, "partitions": [{"committed_offset": offset}]}]
        version = version or (5 if self.v2 else 4)
        got = self.ask("TxnOffsetCommit", version, group_id=group, topics=topics, **member)
        return NAMES[got["topics"][0]["partitions"][0]["error_code"]]

    def end(self, commit: bool, version: int | None = None) -> str:
        return self.adopt(self.ask("EndTxn", version or (5 if self.v2 else 4), committed=commit))

    def describe(self) -> Fields:
        got = self.c.ask("DescribeTransactions", 0, transactional_ids=[self.name])
        return got["transaction_states"][0]

    def state(self) -> str:
        got = self.describe()
        return got["transaction_state"] or NAMES[got["error_code"]]

    def marker(self, topic: str, **fields: Any) -> str:
        """Goes past the coordinator, to partition 0."""
        marker = {
            "producer_id": self.id,
            "producer_epoch": self.epoch,
            "topics": [{"name": topic, "partition_indexes": [0]}],
            **fields,
        }
        got = self.c.ask("WriteTxnMarkers", 2, markers=[marker])
        return NAMES[got["markers"][0]["topics"][0]["partitions"][0]["error_code"]]


def stable_offset(c: Any, group: str, topic: str) -> int | str:
    """The group's offset for partition 0, or the error."""
    topics = [{"name": topic, "partition_indexes": [0]}]
    got = c.ask("OffsetFetch", 7, group_id=group, topics=topics, require_stable=True)
    row = got if got["error_code"] else got["topics"][0]["partitions"][0]
    return NAMES[row["error_code"]] if row["error_code"] else row["committed_offset"]


def fetch_committed(c: Any, *what: Any, wait_ms: int = 0, **how: Any) -> Fields:
    fields = fetch_request(*what, isolation_level=1, max_wait_ms=wait_ms, **how)
    return c.ask("Fetch", 11, **fields)["responses"][0]["partitions"][0]


def first_record(data: bytes) -> tuple[bytes, bytes]:
    """(key, value) of an uncompressed batch."""
    r = Reader(data[61:])
    for _ in ("length", "attributes", "timestamp", "offset"):
        r.uvarint()
    return r.take(r.uvarint() >> 1), r.take(r.uvarint() >> 1)


def visible(answer: Fields) -> Iterator[tuple[int, bytes | None]]:
    """Yields (offset, value) for each batch of one record; value None where a client drops it."""
    ahead = sorted((t["first_offset"], t["producer_id"]) for t in answer["aborted_transactions"])
    aborted, left = set(), answer["records"]
    while left:
        offset, size, attributes, producer, count = struct.unpack_from(">qi9xh20xq6xi", left)
        key, value = first_record(left) if count else (None, None)
        end = 12 + size
        left = left[end:]
        while ahead and ahead[0][0] <= offset:
            aborted.add(ahead.pop(0)[1])
        if attributes & CONTROL and key == bytes(4):
            aborted.discard(producer)
        dropped = attributes & CONTROL or (attributes & TRANSACTIONAL and producer in aborted)
        yield offset, None if dropped else value


def read_committed(
    c: Any, topic: str, partition: int = 0, offset: int = 0, max_bytes: int = 1 << 20
) -> list[bytes]:
    """The values from `offset` up to the last stable offset."""
    values: list[bytes] = []
    while True:
        got = fetch_committed(c, topic, partition, offset, max_bytes)
        assert got["error_code"] == 0, NAMES[got["error_code"]]
        if offset >= got["last_stable_offset"]:
            assert not got["records"], "records at or above the last stable offset"
            return values
        batches = list(visible(got))
        values += [value for _, value in batches if value is not None]
        offset = batches[-1][0] + 1


def corrupt_marker_after(b: Any, value: bytes) -> None:
    """Restarts the broker, which then has to replay the topic t without that marker."""
    b.stop()
    with open(b.segments("t")[0], "r+b") as f:
        f.seek(f.read().index(value) + len(value) + 70)  # in the record of the marker
        f.write(b"\xff")
    for snapshot in glob.glob(b.data + "/t-0/*.snapshot"):
        os.remove(snapshot)
    b.start()
