"""Logs that were not closed, and readers beside a live writer: followers, export and verify."""

import os
import shutil
import subprocess
import threading
from pathlib import Path

from kit import PATIENCE, adopt, main, options, rollway, same, scenario, try_rollway
from kit.process import in_memory
from log_model import read_all
from rollway import Log, Record

FIRST = "0" * 20 + ".log"


def filled(count: int, **settings: object) -> tuple[Log, Path]:
    directory = Path(in_memory(), "log")
    log = Log(directory, **settings)
    for i in range(count):
        log.append(b"%04d" % i + b"x" * 996)
    return log, directory


def as_if_killed(directory: Path) -> Path:
    return Path(shutil.copytree(directory, Path(in_memory(), "copy")))


def overwrite(directory: Path, at: int, data: bytes) -> None:
    with (directory / FIRST).open("r+b") as file:
        os.pwrite(file.fileno(), data, at)


def bytes_read() -> int:
    return int(Path("/proc/self/io").read_text(encoding="ascii").split()[1])


@scenario("a wrong byte in a synced header costs that batch alone", "each", 1)
@scenario("a wrong byte in the last synced batch is no torn write", "each", 7)
@scenario("a wrong byte costs one batch without a sync point, too", "os", 1)
def wrong_byte(durability: str, offset: int) -> None:
    writer, original = filled(8, durability=durability)
    begin, data = writer.size // 8 * offset, (original / FIRST).read_bytes()
    expected = [range(i, i + 1) if i == offset else i for i in range(8)]
    for byte in [*range(12), *range(16, 70)]:  # the leader epoch means nothing here
        directory = as_if_killed(original)
        overwrite(directory, begin + byte, bytes([data[begin + byte] ^ 1]))
        for read_only in True, False, True, False:
            with Log(directory, read_only=read_only) as log:
                found = [getattr(each, "offset", each) for each in read_all(log)]
                same((byte, expected, 0), (byte, found, log.cut_bytes))
                same((byte, offset), (byte, log.verify()["first_bad_offset"]))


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


@scenario("a sync point is ignored after another program has truncated the log")
def stale_sync_point() -> None:
    writer, directory = filled(8)
    point = (directory / ".sync-point").read_bytes()
    writer.truncate(2)
    writer.append(b"y" * 20_000)
    writer.close()
    (directory / ".sync-point").write_bytes(point)
    same(3, Log(directory).end_offset)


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
