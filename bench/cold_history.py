#!/usr/bin/env python3
"""What a long history in the bucket costs one partition: the bytes that a broker writes for one
more object, the time of a new replica, and the GETs of a restore.

The history is made up: its rows are written while the broker is down, and the stand-in for a store
lists its objects without having them. All that is measured is the brokers' own work.
"""

import glob
import os
import re
import subprocess
import time
from pathlib import Path
from typing import Any

from common import begin, keep, new_parser, tool
from kit import Broker, Cluster, options, until
from kit.bucket import PREFIX, Answer, Bucket

LAST_COPIED = -5  # for ListOffsets
TIERED: dict[str, Any] = {"remote_storage_enable": "true", "segment_bytes": 1024,
                          "retention_ms": -1, "local_retention_bytes": 1}
QUICKLY = ["remote.log.manager.task.interval.ms=5", "offsets.topic.num.partitions=1"]
PAGE, ROW_BYTES, FEW, SAMPLES, PATIENCE_S = 1000, 156, 400, 100, 600


class History(Bucket):
    """A folder's listing has the made-up objects first, and then the real ones."""

    folder, n = "", 0

    def page(self, query: dict[str, str], most: int) -> Answer:
        token = query.get("continuation-token", "0")
        if query["prefix"] != self.folder or not token.isdigit():
            return super().page(query, most)
        first, end = int(token), min(int(token) + PAGE, self.n)
        if first == end:
            return super().page({"prefix": self.folder}, most)
        text = "".join(f"<Contents><Key>{self.folder}{i:020}-{i + 1:020}-0-{0:016}</Key>"
                       "<Size>1000</Size></Contents>" for i in range(first, end))
        return 200, {}, (f"<ListBucketResult><IsTruncated>true</IsTruncated>{text}"
                         f"<NextContinuationToken>{end}</NextContinuationToken>"
                         "</ListBucketResult>").encode()


def report(case: str, ours: float, goal: float = 0) -> None:
    print(f"{case:66}{ours:12.2f}" + (f"{goal:12.2f}  goal" if goal else ""), flush=True)
    keep({"case": case, "rollway": ours, **({"goal": goal} if goal else {})})


def give_history(node: Any, bucket: History, n: int) -> None:
    """To the partition t-0 of this node, which has one record."""
    folder = Path(node.data, "t-0")
    node.stop()
    topic_id = (folder / "partition.metadata").read_text().split()[-1]
    for name in glob.glob(f"{folder}/[0-9]*") + glob.glob(f"{folder}/leader-epoch*"):
        os.remove(name)
    (folder / f"{n:020}.log").touch()
    subprocess.run([tool("bench_cold_rows"), topic_id, str(n), folder / "rollway-cold-rows"],
                   check=True)
    bucket.folder, bucket.n = f"{PREFIX}{topic_id}/0/", n
    node.start()


def written(pid: int) -> int:
    return int(re.findall(r"wchar: (\d+)", Path(f"/proc/{pid}/io").read_text())[0])


def add_objects(servers: Any, n: int) -> None:
    def is_copied() -> bool:
        return bool(servers.end("t", 0, LAST_COPIED) >= at - 1)

    for _ in range(n):
        at = servers.write("t", ["x" * 600])
        until(is_copied, "nothing is copied", PATIENCE_S, every=0.002)


def broker_with(bucket: History, n: int) -> Broker:
    broker = Broker(*bucket.settings(), *QUICKLY, "rollway.cold.stop.timeout.ms=1m")
    broker.create("t", **TIERED)
    broker.write("t", ["first"])
    give_history(broker, bucket, n)
    return broker


def bytes_for_an_object(broker: Broker) -> float:
    """The first object after a start has the whole file of rows written, and is left out."""
    add_objects(broker, 3)
    before = written(broker.process.pid)
    add_objects(broker, SAMPLES)
    return (written(broker.process.pid) - before) / SAMPLES


def measure_uploads_and_restore(n: int) -> None:
    with broker_with(History(), FEW) as broker:
        few = bytes_for_an_object(broker)
    report(f"one more object at {FEW}: written, bytes", few)
    bucket = History()
    with broker_with(bucket, n) as broker:
        report(f"one more object at {n}: written, bytes", bytes_for_an_object(broker), 2 * few)
    with Broker(*bucket.settings(), *QUICKLY) as new:
        mark, began = len(bucket.requests), time.monotonic()
        new.rollway("cold", "restore")
        report(f"a restore of {n} objects, s", time.monotonic() - began)
        assert new.start_of("t") == 0 and new.end("t") > n
        report("its GETs for 100 objects, GETs", len(bucket.since(mark, "GET")) * 100 / n, 1)


def measure_new_replica(n: int) -> None:
    bucket = History()
    keys: dict[str, Any] = dict(one.split("=", 1) for one in bucket.settings())
    c = Cluster(**keys)
    c.create("t", [(1,)], min_insync_replicas=1, **TIERED)
    c.write("t", ["first"])
    give_history(c[1], bucket, n)
    c.settled("t")
    add_objects(c, 3)
    fenced, began = c.controller.log().count("is fenced"), time.monotonic()
    c.reassign("t", {0: [1, 2]})
    until(lambda: len(c.partitions("t")[0].isr) == 2, "it is not in sync", PATIENCE_S)
    report(f"a new replica at {n} objects is in sync, s", time.monotonic() - began)
    files = [Path(c[2].data, "t-0", "rollway-cold-rows" + more) for more in ("", ".more")]
    until(lambda: sum(f.stat().st_size for f in files if f.exists()) > n * ROW_BYTES,
          "it lacks rows", PATIENCE_S)
    report("it has stored all rows, s", time.monotonic() - began)
    report("brokers that were fenced meanwhile, brokers",
           c.controller.log().count("is fenced") - fenced)


if __name__ == "__main__":
    begin(new_parser("build-bench", objects=400_000, replica_objects=2_000_000))
    measure_uploads_and_restore(options.objects)
    measure_new_replica(options.replica_objects)
