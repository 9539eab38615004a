"""Quotas. The rates are so low that a pause lasts far longer than any step of a test."""

import socket
import time

from secured import Secured, basic

from broker import create, produce
from kwire import Client, batch, batches
from permits import errors, set_quota
from tap import main, same, test

OPEN = "allow.everyone.if.no.acl.found=true"


def pause_of_produce(b, user, size):
    """In seconds; on a new connection, which is on another shard than the one before."""
    rows = [{"name": "t", "partition_data": [{"records": batch([bytes(size)])}]}]
    with b.client(user) as c:
        told = c.ask("Produce", 9, acks=1, timeout_ms=60000, topic_data=rows)
    same([], errors(told))
    return told["throttle_time_ms"] / 1000


@test("bytes written count for the whole broker, by the most specific quota")
def _():
    with Secured(OPEN, "quota.window.size.seconds=100", users=["ann", "bob"]) as b:
        with b.client() as admin:
            create(admin, "t")
            same([], set_quota(admin, {"user": None}, producer_byte_rate=10))
            same(0, pause_of_produce(b, "ann", 7000), "within 1000 s' worth")
            assert 300 < pause_of_produce(b, "ann", 7000) < 450
            same(0, pause_of_produce(b, "bob", 7000), "a default is each one's own")
            set_quota(admin, {"user": "ann", "client-id": "kwire"}, producer_byte_rate=1000000)
            same(0, pause_of_produce(b, "ann", 7000))
            set_quota(admin, {"user": "ann", "client-id": "kwire"}, producer_byte_rate=None)
            assert pause_of_produce(b, "ann", 1) > 300
            for entity, values in (
                ({"user": "a"}, {"producer_byte_rate": 0.5}),
                ({"user": "a"}, {"producer_byte_rate": -1}),
                ({"user": "a"}, {"bytes": 1}),
                ({"ip": "example.org"}, {"connection_creation_rate": 1}),
                ({"ip": None, "user": "a"}, {}),
            ):
                same(["INVALID_REQUEST"], set_quota(admin, entity, **values), str(entity))
        headers = basic("bob")
        with b.open("/api/v1/ingest", "x" * 7000, headers, topic="t") as refused:
            assert refused.status == 429 and int(refused.headers["Retry-After"]) > 300
        b.send("t", "fits", headers)


@test("requests that were sent together are not all served before the pause")
def _():
    with Secured(OPEN, users=["ann"]) as b, b.client() as admin, b.client("ann") as ann:
        create(admin, "t")
        set_quota(admin, {"user": "ann"}, producer_byte_rate=1)
        rows = [{"name": "t", "partition_data": [{"records": batch([bytes(999)])}]}]
        for _ in range(5):
            ann.send("Produce", 9, acks=1, timeout_ms=60000, topic_data=rows)
        ann.correlation -= 4
        assert ann.receive("Produce", 9)["throttle_time_ms"] > 900000
        same((0, 1), produce(admin, "t", 0, batch()))


@test("a fetch that does not fit comes after a pause, also in a session")
def _():
    with Secured(OPEN, "quota.window.num=2", users=["ann"]) as b, b.client() as admin:
        topic_id = create(admin, "t", 8)
        for _ in range(3):
            produce(admin, "t", 0, batch([bytes(6000)]))
        set_quota(admin, {"user": "ann"}, consumer_byte_rate=10000)
        began, session, offset = time.monotonic(), 0, 0
        partitions = [{"partition": p, "partition_max_bytes": 99999} for p in range(8)]
        with b.client("ann") as ann:
            for epoch in range(100):
                topics = [{"topic_id": topic_id, "partitions": partitions}] if partitions else []
                told = ann.ask("Fetch", 15, session_id=session, session_epoch=epoch, topics=topics)
                same([], errors(told))
                rows = [p for t in told["responses"] for p in t["partitions"]]
                got = [one for row in rows for one in batches(row["records"])]
                assert len(got) <= 1 and (got or told["throttle_time_ms"] > 0), told
                session, offset = told["session_id"], offset + len(got)
                partitions = [{"fetch_offset": offset, "partition_max_bytes": 99999}] * len(got)
                if offset == 3:
                    break
        assert offset == 3 and session and epoch < 6 and time.monotonic() - began > 0.8


@test("time, and partitions")
def _():
    with Secured(OPEN, "quota.window.size.seconds=100", users=["ann", "bob"]) as b:
        with b.client() as admin, b.client("ann") as ann, b.client("bob") as bob:
            set_quota(admin, {"user": "ann"}, request_percentage=0.0001)
            pauses = (ann.ask("Metadata", 12)["throttle_time_ms"] for _ in range(100))
            assert 0 < next(p for p in pauses if p) <= 1000
            for _ in range(5):  # each is 20 s more
                with b.client("ann") as again:
                    again.ask("Metadata", 12)
            same(429, b.call("/api/v1/search", headers=basic("ann"), query="*")[0])
            same(200, b.call("/api/v1/search", headers=basic("bob"), query="*")[0])

            set_quota(admin, {"user": "bob"}, controller_mutation_rate=0.002)
            rows = [{"name": n, "num_partitions": 3, "replication_factor": 1} for n in "ab"]
            told = bob.ask("CreateTopics", 7, topics=rows)
            got = {t["name"]: errors(t) for t in told["topics"]}
            same({"a": [], "b": ["THROTTLING_QUOTA_EXCEEDED"]}, got)
            assert told["throttle_time_ms"] > 400000


@test("connections from one address")
def _():
    with Secured(OPEN, "quota.window.num=2") as b, b.client() as admin:
        set_quota(admin, {"ip": "127.0.0.2"}, connection_creation_rate=1)

        def is_served(source):
            with Client(("127.0.0.1", b.open_port)) as c:
                c.s.close()
                c.s = socket.create_connection(("127.0.0.1", b.open_port), 60, (source, 0))
                try:
                    return c.ask("ApiVersions", 0)["error_code"] == 0
                except ConnectionError:
                    return False

        def flood_is_cut():
            address, source = ("127.0.0.1", b.open_port), ("127.0.0.2", 0)
            for s in [socket.create_connection(address, 60, source) for _ in range(10)]:
                s.close()
            return not is_served("127.0.0.2")

        assert is_served("127.0.0.2")
        b.until(flood_is_cut, "a connection beyond the rate is closed")
        assert is_served("127.0.0.3")
        b.until(lambda: is_served("127.0.0.2"), "served again")


main()
