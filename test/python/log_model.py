"""rollway.Log against a model: a writer in another process, readers of any age, trim, truncation,
retention, compaction, kills and bit flips; also several writers of a shared log.
SEEDS=FIRST:COUNT selects other seeds.

A reader must return every synced record unchanged, or report the batch with the flipped bit and
continue after it. No offset is assigned twice. A seed fixes every step. Only with SEEDS does a kill
interrupt an operation, at an instant that cannot be reproduced.
"""

from __future__ import annotations

import multiprocessing
import os
import random
import re
import signal
import struct
import time
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, Iterator

from kit import PATIENCE, main, same, scenario
from kit.process import in_memory
from rollway import Error, Log, Record

CORRUPT, RANGE = -3, -7
STEPS, HEADER_BYTES, OFFSET_BYTES = 80, 61, 8


def serve(pipe: Connection, directory: Path, options: dict[str, Any]) -> None:
    log = Log(directory, **options)
    result = None
    while True:
        log.flush()
        pipe.send((result, log.start_offset, log.end_offset))
        method, *arguments = pipe.recv()
        try:
            result = read_all(log) if method == "read_all" else getattr(log, method)(*arguments)
        except Error as error:
            result = error
        if method == "close":
            return


def read_all(log: Log, offset: int | None = None) -> list[Record | range]:
    """The records, and a range for each stretch that is reported as corrupt."""
    found: list[Record | range] = []
    while True:
        try:
            found.extend(log.read(offset))
            return found
        except Error as error:
            if error.code != CORRUPT:
                raise
            found.append(corrupt := corrupt_range(error))
            offset = corrupt.stop


def corrupt_range(error: Error) -> range:
    corrupt = range(*map(int, re.findall(r"at offset (\d+)", str(error))))
    assert error.code == CORRUPT and corrupt, error
    return corrupt


class Model:
    def __init__(self, directory: Path, seed: int, flips: bool, writers: int) -> None:
        self.directory, self.random, self.flips = directory, random.Random(seed), flips
        self.compacts = seed % 3 == 0
        self.options = {
            "durability": self.random.choice(["each", "os"]),
            "segment_bytes": self.random.choice([4000, 16_000, 1 << 20]),
            "retention_bytes": 20_000,
            "retention_check_ms": -1,
            "shared": writers > 1,
        }
        self.writers = writers
        self.others: list[tuple[Connection, Any]] = []  # the writers that wait for their turn
        self.records: list[Record] = []  # by offset
        self.superseded: set[int] = set()  # compaction may have removed them
        self.corrupt: set[int] = set()
        self.start = self.compacted = 0
        self.readers: list[Log] = []
        self.follower: tuple[Iterator[Record], int] | None = None
        self.history: list[str] = []

    # ---- the writer ----

    def start_writer(self) -> int:
        self.pipe, theirs = multiprocessing.Pipe()
        self.writer = multiprocessing.get_context("fork").Process(
            target=serve, args=(theirs, self.directory, self.options), daemon=True
        )
        self.writer.start()
        theirs.close()
        return self.receive()[1]

    def switch_writer(self) -> None:
        self.others.append((self.pipe, self.writer))
        self.pipe, self.writer = self.others.pop(self.random.randrange(len(self.others)))

    def kill_writer(self) -> None:
        self.writer.kill()
        self.writer.join()

    def receive(self) -> tuple[Any, int]:
        assert self.pipe.poll(PATIENCE), "the writer does not respond"
        result, self.writer_start, end = self.pipe.recv()
        return result, end

    def call(self, *request: object) -> Any:
        self.pipe.send(request)
        result, end = self.receive()
        same(len(self.records), end)
        if isinstance(result, Error):
            assert request[0] == "compact" and result.code == CORRUPT and self.corrupt, result
        return result

    def new_batch(self) -> list[Record]:
        pick, fillers = self.random.choice, [self.random.randbytes, bytes]
        return [
            Record(pick(fillers)(pick([1, 90, 1100])), b"%d" % pick(range(9)))
            for _ in range(pick([1, 1, 4]))
        ]

    def append(self) -> None:
        for _ in range(self.random.randint(1, 4)):
            offset, batch = len(self.records), self.new_batch()
            self.records += batch
            same(offset, self.call("extend", batch))

    def trim(self) -> None:
        self.start = self.random.randint(self.start, len(self.records))
        self.call("trim", self.start)

    def truncate(self) -> None:
        lowest = max(self.start, self.compacted, max(self.corrupt, default=-9) + 9)
        if lowest < len(self.records):
            del self.records[self.random.randrange(lowest, len(self.records)):]
            self.call("truncate", len(self.records))
            for reader in self.readers:
                reader.find_time(0)  # until it refreshes, a reader may return the old records
            if self.follower and self.follower[1] > len(self.records):
                self.append()
                try:
                    raise AssertionError(f"a follower skipped to {next(self.follower[0])}")
                except Error as error:
                    assert "was truncated to offset" in str(error), error
                self.follower = None

    def retain(self) -> None:
        if self.call("retain"):
            assert self.writer_start >= self.start
            self.start = self.writer_start

    def expect_compaction(self) -> None:
        latest = {record.key: offset for offset, record in enumerate(self.records)}
        self.compacted = len(self.records)
        self.superseded |= set(range(self.compacted)) - set(latest.values())

    def compact(self) -> None:
        if self.compacts:
            self.expect_compaction()
            self.call("compact")

    def close(self) -> None:
        self.pipe.send(["close"])
        self.writer.join(PATIENCE)
        same(len(self.records), self.start_writer())

    def kill(self) -> None:
        self.kill_writer()
        self.flip()
        self.read()
        same(len(self.records), self.start_writer())

    def kill_at_work(self) -> None:
        batch = [] if self.compacts and self.random.random() < 0.5 else self.new_batch()
        if not batch:
            self.expect_compaction()
        self.pipe.send(["extend", batch] if batch else ["compact"])
        delay = self.random.random() / 500
        if "SEEDS" in os.environ:
            time.sleep(delay)
        else:
            self.receive()
        self.kill_writer()
        end = self.start_writer()
        self.records += batch
        if end != len(self.records):
            same(end, self.call("extend", batch))

    # ---- the disk ----

    def batches(self) -> Iterator[tuple[Path, int, int, range]]:
        for path in sorted(self.directory.glob("*.log")):
            data, at = path.read_bytes(), 0
            while any(data[at:at + HEADER_BYTES]):
                base, length, delta = struct.unpack_from(">qi11xi", data, at)
                yield path, at, length + 12, range(base, base + delta + 1)
                at += length + 12

    def flip(self) -> None:
        """One bit in each run, and often in a header or in the last batch."""
        if not self.flips or self.corrupt or not (batches := list(self.batches())):
            return
        pick = self.random.choice
        path, at, size, offsets = pick(pick([batches, batches, batches[-1:]]))
        # No CRC covers the base offset, and in a log with gaps a wrong one can be plausible.
        byte = self.random.randrange(OFFSET_BYTES * self.compacts, pick([HEADER_BYTES, size]))
        with path.open("r+b") as file:
            old = os.pread(file.fileno(), 1, at + byte)[0]
            os.pwrite(file.fileno(), bytes([old ^ 1 << pick(range(8))]), at + byte)
        self.corrupt = set(offsets)
        self.history.append(f"(byte {byte} of {offsets}, end {len(self.records)})")

    # ---- the readers ----

    def check(self, found: Record | range, offset: int) -> int:
        """Of what a reader at `offset` got next. Returns its new offset."""
        if isinstance(found, range):
            assert self.corrupt and set(found) <= self.corrupt | self.superseded, f"lost {found}"
        else:
            assert found.offset is not None
            same(self.records[found.offset][:2], found[:2])
            found = range(found.offset, found.offset + 1)
        assert found.start >= offset and self.superseded.issuperset(range(offset, found.start)), (
            f"at {offset}, a reader got {found}"
        )
        return found.stop

    def check_all(self, found: list[Record | range], offset: int) -> None:
        for each in found:
            offset = self.check(each, offset)
        same(len(self.records), offset)

    def reader(self) -> Log:
        if not self.readers or self.random.random() < 0.3:
            self.readers.append(Log(self.directory, read_only=True))
            return self.readers[-1]
        return self.random.choice(self.readers)

    def read(self) -> None:
        reader, end = self.reader(), len(self.records)
        offset = self.random.choice([self.start, self.random.randint(self.start, end)])
        found = read_all(reader, offset)
        self.check_all(found, offset)
        if any(isinstance(each, range) for each in found):
            assert reader.verify()["bad_batches"], "verify() misses the corruption"
        elif not self.corrupt:
            result = reader.verify()
            same((0, 0), (result["bad_batches"], result["bad_index_entries"]))

    def read_by_writer(self) -> None:
        self.check_all(self.call("read_all"), self.start)

    def follow(self) -> None:
        records, offset = self.follower or (self.reader().read(self.start, follow=True), self.start)
        try:
            while offset < len(self.records):
                offset = self.check(next(records), offset)
            self.follower = records, offset
        except Error as error:
            if error.code != RANGE or offset >= self.start:
                self.check(corrupt_range(error), offset)
            self.follower = None

    def run(self) -> None:
        steps = [self.append, self.read] * 5 + [self.follow, self.read_by_writer] * 2
        steps += [self.trim, self.truncate, self.retain, self.compact]
        steps += [self.close, self.kill, self.kill_at_work, self.flip]
        if self.writers > 1:
            steps.remove(self.truncate)
        self.start_writer()
        try:
            while len(self.others) + 1 < self.writers:
                self.others.append((self.pipe, self.writer))
                self.start_writer()
            for step in self.random.choices(steps, k=STEPS):
                if self.others:
                    self.switch_writer()
                self.history.append(step.__name__)
                signal.alarm(int(2 * PATIENCE))
                step()
                same(self.start, self.writer_start)
        finally:
            signal.alarm(0)
            self.kill_writer()
            for _, self.writer in self.others:
                self.kill_writer()
            for reader in self.readers:
                reader.close()


def time_out(*_: object) -> None:
    raise AssertionError("a reader is stuck")


def agrees_with_model(flips: bool, writers: int = 1) -> None:
    signal.signal(signal.SIGALRM, time_out)
    first, count = map(int, os.environ.get("SEEDS", "0:12").split(":"))
    for seed in range(first, first + count):
        model = Model(Path(in_memory(), "log"), seed, flips, writers)
        try:
            model.run()
        except (AssertionError, EOFError, Error) as error:
            raise AssertionError(f"seed {seed}: {error} after {' '.join(model.history)}") from error


if __name__ == "__main__":
    scenario("readers of any age agree with the model", False)(agrees_with_model)
    scenario("a flipped bit costs one batch, and is reported", True)(agrees_with_model)
    scenario("three writers of a shared log agree with the model", False, 3)(agrees_with_model)
    main()
