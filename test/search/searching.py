"""A broker with a small index, and queries that explain how they were answered."""

import glob
import gzip
import json
import os
import struct
import urllib.parse

from kit import PATIENCE, until
from kit.kwire import crc32c, varint
from kit.logs import Web


class Refused(Exception):
    pass


def patiently(holds, what):
    """Indexing has a low priority: on a busy machine it takes long, and polling slows it more."""
    until(holds, what, 5 * PATIENCE, every=1)


def start(*settings, **more):
    small = ("rollway.search.stripe.bytes=262144", "rollway.shards=2")
    return Web(*small, *settings, **more)


def create(b: Web, topic: str, partitions: int = 1) -> None:
    b.rollway("topic", "create", topic, "--partitions", str(partitions), "-c", "retention.ms=-1")


def write(b, topic, lines, *options):
    b.rollway("produce", topic, "--batch-size=32KiB", *options, stdin="\n".join(lines) + "\n")


def connect(b, query, **params):
    form = urllib.parse.urlencode(dict(params, query=query))
    answer = b.open("/api/v1/search", form, {"Content-Type": "application/x-www-form-urlencoded"})
    if answer.status != 200:
        raise Refused(answer.read().decode())
    return answer


def search(b, query, **params):
    """-> (records or groups, the last line)"""
    with connect(b, query, explain=1, **params) as answer:
        *found, end = map(json.loads, answer)
    if end["type"] != "end":
        raise Refused(end["error"])
    return [one for one in found if one["type"] != "heartbeat"], end


def count(b, query, **params):
    return search(b, query + " | count", **params)[0][0]["count"]


def stripes(b, partition="*"):
    return sorted(glob.glob(os.path.join(b.data, partition, "*.search")))


def wait_for_index(b, unindexed=1500):
    """A short tail is left to scanning."""
    patiently(lambda: search(b, "| limit 1")[1]["records_unindexed"] <= unindexed, "indexed")


def restart(b, *how):
    b.restart(*how) if b.state == "up" else b.start()
    b.ask("ApiVersions", 0)


def counted(text):
    return varint(-1) if text is None else varint(len(text.encode())) + text.encode()


def batch_of(records, compress):
    """Of model.Record."""
    times, body = [r.time for r in records], b""
    for i, r in enumerate(records):
        one = b"\0" + varint(r.time - times[0]) + varint(i) + counted(r.key) + counted(r.line)
        one += varint(len(r.headers))
        one += b"".join(counted(k) + counted(v) for k, v in r.headers.items())
        body += varint(len(one)) + one
    n = len(records)
    tail = struct.pack(">hiqqqhii", compress, n - 1, times[0], max(times), -1, -1, -1, n)
    tail += gzip.compress(body, 1) if compress else body
    return struct.pack(">qiibI", 0, len(tail) + 9, -1, 2, crc32c(tail)) + tail
