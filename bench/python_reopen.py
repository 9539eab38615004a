"""How long opening a log takes with a large active segment: script/bench python-log.

A child writes the segment and stays open. The parent opens the log beside it, kills it, and opens
the log for writing. Each time is the median of the rounds.
"""
import multiprocessing
import signal
import tempfile
import time
from multiprocessing.synchronize import Event
from statistics import median

import rollway

ROUNDS, SMALL_MIB, LARGE_MIB = 3, 10, 1000
BATCH = [b"x" * 1014] * 256  # a quarter of a MiB


def write(folder: str, durability: str, mib: int, written: Event) -> None:
    log = rollway.Log(folder, durability=durability)
    while log.size < mib << 20:
        log.extend(BATCH)
    written.set()
    signal.pause()


def open_ms(folder: str, read_only: bool) -> float:
    start = time.monotonic()
    with rollway.Log(folder, read_only=read_only):
        return (time.monotonic() - start) * 1000


def measure(durability: str, mib: int) -> tuple[float, float]:
    with tempfile.TemporaryDirectory() as folder:
        written = multiprocessing.Event()
        writer = multiprocessing.Process(target=write, args=(folder, durability, mib, written))
        writer.start()
        try:
            if not written.wait(120):
                raise TimeoutError("the writer did not fill the log")
            beside = open_ms(folder, read_only=True)
        finally:
            writer.kill()
            writer.join()
        return beside, open_ms(folder, read_only=False)


def main() -> None:
    print("| `durability` | segment | beside the writer | after a kill |\n|---|--:|--:|--:|")
    for durability in "each", "os":
        for mib in SMALL_MIB, LARGE_MIB:
            beside, killed = map(median, zip(*(measure(durability, mib) for _ in range(ROUNDS))))
            print(f'| `"{durability}"` | {mib} MiB | {beside:.1f} ms | {killed:.0f} ms |')


if __name__ == "__main__":
    main()
