#!/usr/bin/env python3
"""What a second backup costs after 1 % of new records, and how fast a backup and a restore are.

One partition gets uncompressed records. The backup goes to the tests' stand-in for a store,
which counts every byte that is put, also those of the manifest.
"""

import os
import time

from common import begin, keep, new_parser
from kit import Broker, options
from kit.bucket import NAME, Bucket

RECORD_BYTES = 1000


def report(case: str, ours: float, goal: float = 0) -> None:
    print(f"{case:58}{ours:10.2f}" + (f"   goal {goal}" if goal else ""), flush=True)
    keep({"case": case, "rollway": ours, **({"goal": goal} if goal else {})})


def write(broker: Broker, records: int) -> None:
    lines = (os.urandom(RECORD_BYTES // 2).hex() + "\n" for _ in range(records))
    broker.rollway("produce", "t", "-z", "none", stdin="".join(lines))


def measure() -> None:
    bucket, broker = Bucket(), Broker()
    place = [f"s3://{NAME}/backup", *(f"--set={one}" for one in bucket.settings()[2:])]
    records = int(options.mb * 1e6 / RECORD_BYTES)

    def back_up() -> int:
        before = set(bucket.objects)
        broker.rollway("cluster", "backup", *place, env={"TMPDIR": broker.dir})
        return sum(len(data) for key, data in bucket.objects.items() if key not in before)

    def megabytes_a_second(server: Broker, *words: str) -> float:
        began = time.monotonic()
        server.rollway("cluster", *words, broker.dir + "/backup")
        return options.mb / (time.monotonic() - began)

    broker.create("t")
    write(broker, records)
    first = back_up()
    report("a first backup into a folder, MB/s", megabytes_a_second(broker, "backup"))
    report("a restore into one broker, MB/s", megabytes_a_second(Broker(), "restore", "--yes"))
    write(broker, records // 100)
    report("a second backup after 1 % of new records, % of the first", 100 * back_up() / first, 3)


if __name__ == "__main__":
    begin(new_parser("build-bench", mb=100))
    measure()
