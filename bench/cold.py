#!/usr/bin/env python3
"""What log lines cost in cold storage: bytes, requests, and the processor time to read them back;
and what the bucket means for a new replica, and for producers while it hangs or is behind.

The lines are those of search.py, and the store is the tests' stand-in. When VICTORIA_LOGS names its
binary, VictoriaLogs gets the same lines. Each FILE of other log lines adds a row of bytes.
"""

import json
import os
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import islice
from pathlib import Path
from typing import Any, NamedTuple

from common import begin, figures_of, keep, new_parser
from kit import LATEST, Cluster, batch, here, options, until
from kit.bucket import Bucket
from kit.clients import fill
from kit.logs import Web
from kit.usage import cpu_seconds, memory_kib
from search import Store, write_lines

LOCAL_START = -4  # for ListOffsets
PLAIN: dict[str, Any] = {"retention_ms": -1, "file_delete_delay_ms": 0, "rollway_search": "on"}
TIERED: dict[str, Any] = {**PLAIN, "remote_storage_enable": "true", "local_retention_bytes": 1}
GET_S, IDS, IDLE_S = 0.03, 5, 3
SEGMENT_MB, PARTITIONS = 16, 4
CACHE_MB = 128  # less than the lines take, so that each reader downloads them
AGAIN_MB = 400  # of lines, which fill two segments and two large objects


class Sent(NamedTuple):
    lines: int
    bytes: int  # in the bucket
    puts: int
    cpu_s: float  # of packing, indexing and uploading


def report(case: str, ours: float, beside: str = "", theirs: float = 0) -> None:
    ratio = f"{theirs:10.2f}{ours / theirs:9.3f}x  {beside}" if theirs else ""
    print(f"{case:58}{ours:10.2f}{ratio}", flush=True)
    keep({"case": case, "rollway": ours, **({beside: theirs} if theirs else {})})


def bodies(path: Path) -> Iterator[bytes]:
    with path.open("rb") as f:
        while body := f.read(1 << 20) + f.readline():
            yield body


def as_json(body: bytes) -> bytes:
    """VictoriaLogs takes a plain line as the message of an object."""
    if body.startswith(b"{"):
        return body
    lines = body.decode(errors="replace").splitlines()
    return "\n".join(json.dumps({"_msg": line}) for line in lines).encode()


def peer_bytes(path: Path) -> float:
    if not os.environ.get("VICTORIA_LOGS"):
        return 0
    with Store() as peer:
        for body in bodies(path):
            peer.call(peer.ingest, as_json(body))
        peer.settle()
    return peer.megabytes("*") * 1e6  # complete only once it has stopped


def ingest(broker: Web, topic: str, path: Path, partitions: int = 1) -> None:
    for body in bodies(path):
        broker.send(topic, body, _time_field="_time")
    until(lambda: broker.sample("rollway_search_index_lag_bytes ") < partitions * 70000,
          "no index", 600)


def send(broker: Web, bucket: Bucket, topic: str, path: Path) -> Sent:
    """The lines fill one segment, which a last line then seals."""
    broker.create(topic, **TIERED)
    ingest(broker, topic, path)
    lines = broker.offset(topic, which=LATEST)[1]
    size, mark, cpu_s = bucket.size(), len(bucket.requests), cpu_seconds(broker.process.pid)
    broker.configure(topic, segment_ms=1)
    broker.send(topic, json.dumps({"_time": int(time.time() + 1) * 1000}), _time_field="_time")
    broker.configure(topic, segment_ms=1 << 40)
    until(lambda: broker.offset(topic, which=LOCAL_START)[1] >= lines, "it stays local", 600)
    return Sent(lines, bucket.size() - size, len(bucket.since(mark, "PUT")),
                cpu_seconds(broker.process.pid) - cpu_s)


def look_up(broker: Web, bucket: Bucket, line: str) -> tuple[int, float]:
    """GETs and milliseconds"""
    mark, began = len(bucket.requests), time.perf_counter()
    with bucket.spoiled(GET_S):
        found = broker.search(json.loads(line)["_msg"].split()[2][3:], topic="lines", no_cache=1)
    assert [row["line"] for row in found if row["type"] == "record"] == [line], found
    return len(bucket.since(mark, "GET")), (time.perf_counter() - began) * 1000


def measure_ids(broker: Web, bucket: Bucket, path: Path, gb: float) -> None:
    with path.open() as f:
        wanted = [line[:-1] for i, line in enumerate(f) if i % (options.lines // (IDS + 1)) == 0]
    first, *later = (look_up(broker, bucket, line) for line in wanted)
    report("one id: GETs for a GB, GETs", max(gets for gets, _ in later) / gb, "goal", 12)
    report("one id, 30 ms for each GET, ms", sorted(ms for _, ms in later)[len(later) // 2])
    report("the first id after a start: GETs for a GB, GETs", first[0] / gb, "goal", 24)
    report("the first id after a start, ms", first[1])
    mark = len(bucket.requests)
    groups = broker.search("* | count by level", topic="lines", no_cache=1)
    assert sum(row.get("count", 0) for row in groups) == options.lines + 1
    report("count by level: GETs for a GB, GETs", len(bucket.since(mark, "GET")) / gb)


def read_all(client: Any) -> None:
    offset = 0
    while offset < options.lines:
        error, data = client.fetch_batches("lines", 0, offset, 4 << 20, max_wait_ms=5000)
        assert error == "NONE", error
        at, data = 0, data or b""
        while at + 61 <= len(data):
            size = 12 + int.from_bytes(data[at + 8:at + 12], "big")
            if at + size <= len(data):
                assert int.from_bytes(data[at:at + 8], "big") == offset
                offset += int.from_bytes(data[at + 57:at + 61], "big")
            at += size


def measure_reading(broker: Web, bucket: Bucket, gb: float) -> None:
    """The median of three, each after a start, which empties the cache."""
    times = []
    for _ in range(3):
        broker.restart()
        mark, cpu_s = len(bucket.requests), cpu_seconds(broker.process.pid)
        read_all(broker.client())
        times.append(cpu_seconds(broker.process.pid) - cpu_s)
    report("reading all, MB/processor s", gb * 1000 / sorted(times)[1], "goal", 200)
    report("reading all: GETs for a GB, GETs", len(bucket.since(mark, "GET")) / gb, "goal", 80)


def peak_megabytes(broker: Web, path: Path, is_tiered: bool) -> float:
    """Of a broker that has the lines, while it takes them once more, and others read and search."""
    def search() -> None:
        while not writer.done():
            broker.search('~"took 2[0-9]{2}7 ms" | count', topic="lines", no_cache=1)
            broker.search("0123456789abcdef", topic="lines", no_cache=1)

    def read() -> None:
        while not writer.done():
            read_all(broker.client())

    def write() -> None:
        for body in islice(bodies(path), AGAIN_MB):
            broker.send("again", body, _time_field="_time")
        until(lambda: not is_tiered or len(broker.segments("again")) == 1, "it stays local", 600)

    broker.restart()
    broker.create("again", segment_bytes=AGAIN_MB << 17, **(TIERED if is_tiered else PLAIN))
    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        for job in writer, pool.submit(search), pool.submit(read):
            job.result()
    return memory_kib(broker.process.pid, "VmHWM") / 1000


def measure_memory(tiered: Web, path: Path) -> None:
    with Web() as plain:
        plain.create("lines", **PLAIN)
        ingest(plain, "lines", path)
        usual = peak_megabytes(plain, path, False)
    report("more memory while it packs, reads and searches, MB",
           peak_megabytes(tiered, path, True) - usual, "goal", 96)


def seconds_to_join(cluster: Cluster, topic: str) -> float:
    began = time.perf_counter()
    cluster.reassign(topic, {0: [1, 2]})
    until(lambda: len(cluster.partitions(topic)[0].isr) == 2, "it does not get in sync", 600)
    return time.perf_counter() - began


def measure_new_replica() -> None:
    """Beside a topic that is one segment."""
    settings: dict[str, Any] = dict(line.split("=", 1) for line in Bucket().settings())
    cluster = Cluster(log_retention_check_interval_ms=200, **settings)
    cluster.create("segment", [(1,)], min_insync_replicas=1)
    cluster.create("tiered", [(1,)], min_insync_replicas=1, segment_bytes=SEGMENT_MB << 20,
                   **TIERED)
    fill(cluster, "segment", SEGMENT_MB)
    fill(cluster, "tiered", 10 * SEGMENT_MB)
    until(lambda: len(cluster[1].segments("tiered")) == 1, "it stays local", 600)
    goal = 5 + seconds_to_join(cluster, "segment")
    report(f"a new replica of {10 * SEGMENT_MB} MB is in sync, s",
           seconds_to_join(cluster, "tiered"), "goal", goal)
    cluster.kill()


def measure_hanging_store(path: Path) -> None:
    """Two brokers get the same writes in turns. The PUTs of one are never answered."""
    bucket = Bucket()
    tiered, plain = Web(*bucket.settings()), Web()
    tiered.create("t", PARTITIONS, segment_bytes=SEGMENT_MB << 19, **TIERED)
    plain.create("t", PARTITIONS, segment_bytes=SEGMENT_MB << 19, rollway_search="on")
    clients = [tiered.client(), plain.client()]
    times: list[list[float]] = [[], []]
    with bucket.spoiled(lambda kind: "hang" if kind == "PUT" else None), path.open("rb") as f:
        for i in range(options.writes):
            data = batch(f.readlines(32 << 10))
            for k in (0, 1) if i % 2 else (1, 0):
                began = time.perf_counter()
                assert clients[k].produce("t", i // 2 % PARTITIONS, data)[0] == "NONE"
                times[k].append((time.perf_counter() - began) * 1000)
        assert bucket.held, "too few writes for an upload"
        p99 = [sorted(one)[len(one) * 99 // 100] for one in times]
        peak = [memory_kib(broker.process.pid, "VmHWM") / 1000 for broker in (tiered, plain)]
    report("producers' p99 while the store hangs, ms", p99[0], "not tiered", p99[1])
    report("more memory while the store hangs, MB", peak[0] - peak[1], "goal", 96)


def measure_backlog(path: Path, cores: int) -> None:
    """One producer of another topic, before a backlog of 32 partitions is packed and meanwhile."""
    def p99_ms() -> float:
        words = ["produce", "other", *"-c 1 -d 1 -b 1024 -s 3".split()]
        return float(figures_of("bench_net_load", broker.address, *words)["p99_us"]) / 1000

    with Web(*Bucket().settings(), f"rollway.cores={cores}", "rollway.cold.lag.ms=100",
             "remote.log.manager.task.interval.ms=100") as broker:
        broker.create("other")
        broker.create("t", 32, **PLAIN)
        ingest(broker, "t", path, partitions=32)
        idle = p99_ms()
        broker.configure("t", remote_storage_enable="true")
        until(lambda: broker.metric("rollway_cold_lag_bytes"), "nothing is due")
        busy = p99_ms()
        assert broker.metric("rollway_cold_lag_bytes"), "the backlog did not last"
    report(f"a producer's p99 beside the packers of {cores} cores, ms", busy, "idle", idle)


def measure() -> None:
    path = Path(here("lines.jsonl"))
    write_lines(path, options.lines)
    gb, bucket = path.stat().st_size / 1e9, Bucket()
    broker = Web(*bucket.settings(), "log.retention.check.interval.ms=200",
                 f"rollway.cold.cache.bytes={CACHE_MB << 20}")
    title = f"{options.lines} lines, {gb * 1000:.0f} MB"
    print(f"{title:58}{'rollway':>10}{'beside':>10}{'ratio':>10}")
    sent = send(broker, bucket, "lines", path)
    report("a line with its index, bytes", sent.bytes / sent.lines, "VictoriaLogs",
           peer_bytes(path) / sent.lines)
    report("writing: PUTs for a GB, PUTs", sent.puts / gb, "goal", 12)
    report("packing, indexing and uploading, MB/processor s", gb * 1000 / sent.cpu_s)
    report("peak resident memory so far, MB", memory_kib(broker.process.pid, "VmHWM") / 1000)
    broker.restart()
    measure_ids(broker, bucket, path, gb)
    measure_reading(broker, bucket, gb)
    time.sleep(1)
    mark = len(bucket.requests)
    time.sleep(IDLE_S)
    report(f"idle for {IDLE_S} s, requests", len(bucket.since(mark)))
    for i, file in enumerate(options.files):
        sent = send(broker, bucket, f"file-{i}", file)
        report(f"a line of {file.name}, bytes", sent.bytes / sent.lines, "VictoriaLogs",
               peer_bytes(file) / sent.lines)
    measure_memory(broker, path)
    broker.stop()
    measure_hanging_store(path)
    for cores in 2, 32:
        measure_backlog(path, cores)
    measure_new_replica()


if __name__ == "__main__":
    parser = new_parser("build-bench", lines=5_000_000, writes=5000)
    parser.add_argument("files", metavar="FILE", nargs="*", type=Path)
    begin(parser)
    measure()
