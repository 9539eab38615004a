"""Logs that were not closed, and readers beside a live writer: followers, export and verify."""

import contextlib
import itertools
import os
import shutil
import subprocess
import threading
import time
from pathlib import Path

from kit import PATIENCE, adopt, main, options, rollway, same, scenario, try_rollway
from kit.process import in_memory
from log_model import read_all
from rollway import CorruptError, Log, Record

FIRST = "0" * 20 + ".log"
CRC_FROM = 21  # the CRC of a batch covers the bytes from here on


def filled(count: int, **settings: object) -> tuple[Log, Path]:
    directory = Path(in_memory(), "log")
    log = Log(directory, **settings)
    first_ms = time.time_ns() // 1000000 - count  # distinct times, on a fast machine too
    for i in range(count):
        log.append(b"%04d" % i + b"x" * 996, timestamp_ms=first_ms + i)
    return log, directory


def as_if_killed(directory: Path) -> Path:
    return Path(shutil.copytree(directory, Path(in_memory(), "copy")))


def overwrite(directory: Path, at: int, data: bytes) -> None:
    with (directory / FIRST).open("r+b") as file:
        os.pwrite(file.fileno(), data, at)


def bytes_read() -> int:
    return int(Path("/proc/self/io").read_text(encoding="ascii").split()[1])


@scenario("a wrong byte in a synced batch costs at most that batch", 1)
@scenario("a wrong byte in the last synced batch is no torn write", 7)
def wrong_byte(offset: int) -> None:
    writer, original = filled(8)
    begin, data = writer.size // 8 * offset, (original / FIRST).read_bytes()
    for byte in [*range(12), *range(16, 70)]:  # the leader epoch means nothing here
        directory = as_if_killed(original)
        overwrite(directory, begin + byte, bytes([data[begin + byte] ^ 1]))
        bad = offset
        for read_only in True, False, True, False:
            if byte < CRC_FROM and not read_only:
                bad = -1  # a writer restores the header
            expected = [range(i, i + 1) if i == bad else i for i in range(8)]
            with Log(directory, read_only=read_only) as log:
                same((byte, expected, 0), (byte, offsets(log), log.cut_bytes))
                same((byte, bad), (byte, log.verify()["first_bad_offset"]))


@scenario("a wrong byte in a batch that was never synced ends the log, and the rest is kept")
def wrong_unsynced_byte() -> None:
    writer, original = filled(8, durability="os")
    directory, size = as_if_killed(original), writer.size // 8
    overwrite(directory, size + 100, b"y")
    rest = (directory / FIRST).read_bytes()[size:8 * size]
    with Log(directory) as log:
        same(([0], len(rest)), (offsets(log), log.cut_bytes))
    assert next(directory.glob("*.log.cut")).read_bytes().startswith(rest)


@scenario("a wrong last offset does not move the end of a closed log")
def wrong_last_offset() -> None:
    writer, directory = filled(8)
    overwrite(directory, writer.size // 8 * 7 + 26, b"\x20")
    writer.close()
    same(8, Log(directory).end_offset)


@scenario("a zeroed sector is corruption if it was synced", "each", 8)
@scenario("a zeroed sector is a torn write if it was not", "os", 1)
def zeroed_sector(durability: str, end: int) -> None:
    _writer, original = filled(8, durability=durability)
    directory = as_if_killed(original)
    overwrite(directory, 1536, bytes(512))
    same([end, end], [Log(directory, read_only=mode).end_offset for mode in (True, False)])


@scenario("export reports corruption beside a live writer, and repair removes it", 3)
@scenario("export reports a corrupt last record", 39)
def export_of_corruption(offset: int) -> None:
    writer, directory = filled(40)
    overwrite(directory, writer.size // 40 * offset + 100, b"y")
    done = try_rollway("log", "export", directory)
    same((8, 39), (done.returncode, len(done.stdout.splitlines())))
    copy = as_if_killed(directory)
    rollway("log", "repair", "--yes", copy)
    same(39, len(rollway("log", "export", copy).splitlines()))
    same(40, Log(copy).end_offset)


@scenario("export completes although its segments are deleted meanwhile")
def export_overtaken() -> None:
    writer, directory = filled(3000, durability="os", segment_bytes=50_000)
    command = [options.program, "log", "export", directory]
    export = adopt(subprocess.Popen(command, stdout=subprocess.PIPE))
    assert export.stdout and export.stdout.readline()
    for _ in range(200):
        writer.append(b"y" * 1000)
    writer.trim(3199)
    same((2999, 0), (len(export.stdout.readlines()), export.wait()))


@scenario("verify tells a missing first segment from a trimmed one")
def missing_first_segment() -> None:
    writer, directory = filled(20, segment_bytes=4000)
    writer.trim(4)
    writer.close()
    rollway("log", "verify", directory)
    min(directory.glob("*.log")).unlink()
    done = try_rollway("log", "verify", directory)
    assert done.returncode == 8 and "offsets 4 to 5 are missing" in done.stderr, done
    done = try_rollway("log", "export", directory)
    assert done.returncode == 7 and "offsets 4 to 5 are missing" in done.stderr, done
    Log(directory).close()
    expect(directory, [*range(6, 20)])


def offsets(log: Log) -> list[object]:
    return [getattr(each, "offset", each) for each in read_all(log)]


def expect(directory: Path, expected: list[object]) -> None:
    """Tools, readers and writers agree, also after a writer has closed the log or was killed."""
    is_corrupt = any(isinstance(each, range) for each in expected)
    for _ in range(2):
        for command in "verify", "export":
            done = try_rollway("log", command, directory)
            assert done.returncode == 8 * is_corrupt, done
        with Log(directory, read_only=True) as reader:
            same((expected, is_corrupt), (offsets(reader), reader.verify()["bad_batches"] > 0))
            with Log(directory, no_cut=True) as writer, Log(as_if_killed(directory)) as copy:
                for log in writer, reader, copy:
                    same((expected, is_corrupt), (offsets(log), log.verify()["bad_batches"] > 0))


@scenario("a lost end is reported until a trim or repair", 5, {3: 1}, [0, 1, 2, 3, range(4, 5)])
@scenario("an emptied segment is reported", 3, {0: 0}, [range(3)])
@scenario("a lost last segment is reported", 5, {3: None}, [0, 1, 2, range(3, 5)])
@scenario("a lost middle segment is reported", 7, {3: None}, [0, 1, 2, range(3, 6), 6])
@scenario("one loss does not hide another", 5, {0: 1, 3: 1}, [0, range(1, 3), 3, range(4, 5)])
def lost_records(count: int, batches_left: dict[int, int | None], expected: list[object]) -> None:
    writer, directory = filled(count, segment_bytes=4000)
    batch_bytes = writer.size // count
    writer.close()
    for base, left in batches_left.items():
        path = directory / f"{base:020}.log"
        if left is None:
            path.unlink()
        else:
            os.truncate(path, left * batch_bytes)
    repaired = [as_if_killed(directory)]
    expect(directory, expected)
    repaired.append(as_if_killed(directory))
    for copy in repaired:
        rollway("log", "repair", "--yes", copy)
        expect(copy, [each for each in expected if isinstance(each, int)])
    with Log(directory) as log:
        same(count, log.append("new", key="k"))
        with contextlib.suppress(CorruptError):
            log.compact()
        same([*expected, count], offsets(log))
        log.trim(count)
        log.compact()
    expect(directory, [count])


@scenario("a compacted log's lost end is reported, but no gap from compaction or truncation")
def lost_after_compaction() -> None:
    writer, directory = filled(0)
    for _ in range(3):
        writer.append("old", key="k")
    writer.compact()
    writer.extend(["a", "b", "c"])
    writer.close()
    os.truncate(max(directory.glob("*.log")), 0)
    expect(directory, [2, range(3, 6)])
    rollway("log", "repair", "--yes", directory)
    with Log(directory) as log:
        log.truncate(5)
        killed = as_if_killed(directory)
    for path in directory, killed:
        same([[2]] * 3, [offsets(Log(path, read_only=mode)) for mode in (True, False, True)])


@scenario("trimming past a corrupt first batch removes it", 0)
@scenario("trimming past a corrupt batch removes it", 4)
@scenario("trimming past a corrupt last batch removes it", 6)
@scenario("trimming past a corrupt last batch that is in the index removes it", 4, 5)
def trimmed_corruption(offset: int, count: int = 7) -> None:
    for byte, newest in itertools.product((26, 100), (0, 4, 5, 6)):
        writer, directory = filled(0)
        for i in range(count):
            writer.append(b"x" * 1000, key="k", timestamp_ms=1000 + min(i, newest))
        at = writer.size // count * offset + byte
        overwrite(directory, at, bytes([(directory / FIRST).read_bytes()[at] ^ 2]))
        writer.trim(offset)
        assert writer.verify()["bad_batches"], byte
        writer.trim(offset + 1)
        same((byte, 0), (byte, writer.verify()["bad_batches"]))
        writer.close()
        expect(directory, [*range(offset + 1, count)])
        with Log(directory) as log:
            log.append("new", key="k")
            log.compact()
            same([count], offsets(log))


@scenario("a follower does not reread the segment", 0)
@scenario("a follower that opens a large segment does not reread it", 4000)
def follower_reads_little(opened_at: int) -> None:
    writer, directory = filled(opened_at, durability="os")
    reader = Log(directory, read_only=True)
    while writer.end_offset < 4000:
        writer.append(b"x" * 1000)
    follower = reader.read(3999, follow=True)
    next(follower)
    before = bytes_read()
    for _ in range(10):
        same(writer.append("news"), next(follower).offset)
    assert bytes_read() - before < 500_000


@scenario("an idle follower sees new segments, and releases its watch")
def idle_follower() -> None:
    def watches() -> int:
        return sum("inotify" in os.path.realpath(fd) for fd in Path("/proc/self/fd").iterdir())

    writer, directory = filled(1, segment_bytes=2000)
    reader = Log(directory, read_only=True)
    found: list[Record] = []
    thread = threading.Thread(target=lambda: found.append(next(reader.read(1, True))), daemon=True)
    thread.start()
    thread.join(0.6)
    writer.append(b"y" * 1000)
    thread.join(PATIENCE)
    same(([1], 0), ([record.offset for record in found], watches()))


main()
