"""The processor time of a read-only follower of rollway.Log: script/bench python-log.

It needs 1 GiB of disk space. Only the follower's thread is timed, and not the writer's appends.
"""
import tempfile
import threading
import time
from statistics import median
from typing import Iterator

import rollway

ROUNDS, RECORDS, SEGMENTS, IDLE_SECONDS = 15, 200, 365, 10
VALUE = b"x" * 100


def costs_per_record(segment_bytes: int) -> Iterator[float]:
    """In microseconds, for each round. The follower has been open since the log was empty."""
    with tempfile.TemporaryDirectory() as folder:
        with rollway.Log(folder, durability="os", segment_bytes=2**31 - 1) as writer:
            follower = rollway.Log(folder, read_only=True).read(follow=True)
            while writer.size < segment_bytes:
                writer.append(VALUE * 160)
                next(follower)
            for _ in range(ROUNDS):
                seconds = 0.0
                for _ in range(RECORDS):
                    writer.append(VALUE)
                    start = time.thread_time()
                    next(follower)
                    seconds += time.thread_time() - start
                yield seconds * 1e6 / RECORDS


def idle_share() -> float:
    with tempfile.TemporaryDirectory() as folder, rollway.Log(folder, segment_bytes=1024) as writer:
        for _ in range(SEGMENTS):
            writer.append(VALUE * 8)
        follower = rollway.Log(folder, read_only=True).read(SEGMENTS, follow=True)
        thread = threading.Thread(target=next, args=[follower])
        thread.start()
        time.sleep(1)
        start = time.process_time()
        time.sleep(IDLE_SECONDS)
        seconds = time.process_time() - start
        writer.append(VALUE)
        thread.join()
    return seconds / IDLE_SECONDS


def main() -> None:
    rounds = list(zip(costs_per_record(10**6), costs_per_record(2**30)))
    small, large = median(r[0] for r in rounds), median(r[1] for r in rounds)
    print("\n| a follower | processor time | goal |\n|---|--:|--:|")
    print(f"| per record, 1 MB segment | {small:.1f} µs | |")
    print(f"| per record, 1 GiB segment | {large:.1f} µs, {large / small:.2f}x | 1.5x |")
    print(f"| idle, {SEGMENTS} segments | {100 * idle_share():.2f} % of a core | 0.2 % |")


if __name__ == "__main__":
    main()
