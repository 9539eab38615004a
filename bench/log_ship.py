"""The time of `rollway log ship` beside `rollway produce`, with the same records and broker.

    PYTHONPATH=python LD_LIBRARY_PATH=build/src/lib bench/log_ship.py build/rollway
"""
import itertools
import os
import subprocess
import time
from statistics import median

from kit import Broker, here, options
from kit.usage import children_cpu_seconds
from rollway import Log, Record

ROUNDS = 3
# Records, bytes of a value, records in a batch of the log, partitions.
CASES = [(1, 100, 1, 1), (1000, 100, 1, 1), (500000, 100, 1, 1), (500000, 100, 1000, 1),
         (500000, 100, 1000, 12), (200000, 100, 1000, 200), (1000, 50000, 1, 3)]
topics = (f"t{i}" for i in itertools.count())


def write_inputs(name: str, count: int, size: int, per_batch: int) -> None:
    with Log(here(name), durability="os") as log, open(here(name + ".txt"), "w") as text:
        for first in range(0, count, per_batch):
            pairs = [(str(i), os.urandom(size // 2).hex()) for i in range(first, first + per_batch)]
            log.extend(Record(value, key) for key, value in pairs)
            text.writelines(f"{key}:{value}\n" for key, value in pairs)


def time_one(broker: Broker, partitions: int, count: int, name: str, ships: bool) -> list[float]:
    """Elapsed and CPU seconds."""
    topic = next(topics)
    broker.create(topic, partitions)
    words = ["log", "ship", here(name), topic] if ships else ["produce", topic, "-K", ":"]
    with open(here(name + ".txt")) as text:
        began, cpu = time.monotonic(), children_cpu_seconds()
        subprocess.run([options.program, *words, "-qb", broker.address], stdin=text, check=True)
        taken = [time.monotonic() - began, children_cpu_seconds() - cpu]
    assert sum(broker.offset(topic, i)[1] for i in range(partitions)) == count
    broker.delete(topic)
    return taken


def main() -> None:
    broker = Broker()
    print("records  bytes  batch  partitions  ship ms  produce ms  elapsed    CPU")
    for number, (count, size, per_batch, partitions) in enumerate(CASES):
        name = f"log{number}"
        write_inputs(name, count, size, per_batch)
        rounds = [[time_one(broker, partitions, count, name, ships) for ships in (True, False)]
                  for _ in range(ROUNDS)]
        ship_ms, produce_ms = (median(r[side][0] for r in rounds) * 1000 for side in (0, 1))
        elapsed, cpu = (median(ship[i] / produce[i] for ship, produce in rounds) for i in (0, 1))
        print(f"{count:7} {size:6} {per_batch:6} {partitions:11} {ship_ms:8.0f} {produce_ms:11.0f}"
              f" {elapsed:7.2f}x {cpu:5.2f}x", flush=True)


if __name__ == "__main__":
    main()
