#!/usr/bin/env python3
"""What checked reads cost beside a program without them, what a repair writes, and how the reads
of a backup and a verification grow with the partitions."""

import os
import re
import time
from collections import defaultdict

from common import LEAVE_TO_OS, begin, figures_of, keep, new_parser
from kit import Broker, Cluster, here, options, same, text_of
from kit.usage import bytes_read
from three_nodes import Results, report, rows

BEFORE = "d33eba9c"
SEGMENT_BYTES = 128 << 20
BATCHES = ("-c", 1, "-d", 4, "-b", 256 << 10, "-r", 1000, "-a", -1)
FETCHES = ("-c", 1, "-m", 1 << 20)


def load(address: str, kind: str, topic: str, seconds: float) -> dict[str, float]:
    words = BATCHES if kind == "produce" else FETCHES
    done = figures_of("bench_net_load", address, kind, topic, *words, "-s", seconds)
    return {"bytes": done["bytes"], "mb_per_s": done["bytes"] / done["seconds"] / 1e6}


def fill(address: str, topic: str) -> None:
    written = 0.0
    while written < options.mb * 1e6:
        written += load(address, "produce", topic, 0.25)["bytes"]


def drop_from_cache(paths: list[str]) -> None:
    for path in paths:
        with open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def rates_of(program: str) -> dict[str, dict[str, float]]:
    with Broker(program=program) as b:
        b.create("recent")
        b.create("old", segment_bytes=SEGMENT_BYTES, flush_messages=LEAVE_TO_OS)
        rates = {"producing, durable": load(b.address, "produce", "recent", 1)}
        rates["fetching recent records"] = load(b.address, "fetch", "recent", 1)
        fill(b.address, "old")
        b.restart()
        drop_from_cache(b.segments("old"))
        old = rates["fetching old records from the disk"] = load(b.address, "fetch", "old", 0.4)
        assert old["bytes"] < options.mb * 1e6, "the log was read twice: raise --mb"
        b.stop()
        b.wipe()
    return rates


def reads() -> None:
    programs = {"Rollway": options.program, BEFORE: options.before}
    results: dict[str, Results] = defaultdict(lambda: defaultdict(list))
    for number in range(options.rounds):
        for side in list(programs)[:: -1 if number % 2 else 1]:
            os.sync()
            for case, figures in rates_of(programs[side]).items():
                results[case][side].append(figures)
    for case, both in results.items():
        report(case, "mb_per_s", both, BEFORE, ">=0.8" if "old" in case else ">=0.95")


def bytes_written(pid: int) -> int:
    return int(re.findall(r"^wchar: (\d+)", text_of(f"/proc/{pid}/io"), re.M)[0])


def repair() -> None:
    c = Cluster(rollway_scrub_bytes_per_second=1 << 30)
    c.create("t", [(1, 2)], segment_bytes=SEGMENT_BYTES, flush_messages=LEAVE_TO_OS)
    fill(c[1].address, "t")
    c.settled("t")
    c[2].stop()
    with open(c[2].segments("t")[1], "r+b") as file:
        file.seek(SEGMENT_BYTES // 2)
        file.write(b"damage")
    c[2].start()
    c[2].says("repaired damage with the batches of another replica")
    time.sleep(2)  # for whatever else it copies
    written = {"Rollway": [{"written_mb": bytes_written(c[2].process.pid) / 1e6}]}
    both = {**written, "one segment": [{"written_mb": SEGMENT_BYTES / 1e6}]}
    report(f"repairing one batch of {options.mb} MB", "written_mb", both, "one segment", "<=1")
    c.kill()


def reads_of_tools(partitions: int) -> dict[str, dict[str, float]]:
    with Broker() as b:
        b.create("t", partitions)
        for partition in range(partitions):
            same("NONE", b.produce("t", partition, ["a record"])[0])
        b.stop()
        found = {}
        for tool, *more in ("verify",), ("backup", here(f"backup-{partitions}")):
            before = bytes_read(os.getpid())  # has those of children that have ended
            b.rollway("log", tool, b.data, *more)
            found[tool] = {"read_mb": (bytes_read(os.getpid()) - before) / 1e6}
    return found


def tools() -> None:
    few, many = reads_of_tools(100), reads_of_tools(1000)
    for tool in few:
        both = {"Rollway": [many[tool]], "100 partitions": [few[tool]]}
        report(f"log {tool} of 1,000 partitions", "read_mb", both, "100 partitions", "<=12")


def main() -> None:
    parser = new_parser("", rounds=3, mb=1000)
    parser.add_argument("--before", type=lambda path: os.path.abspath(path), required=True,
                        help="the earlier program")
    begin(parser)
    tools()
    repair()
    reads()
    for row in rows:
        keep(row)


if __name__ == "__main__":
    main()
