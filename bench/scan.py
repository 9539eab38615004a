#!/usr/bin/env python3
"""Searching without an index beside ripgrep on the same text, in processor time.

ripgrep gets the options that make it answer the same question, and the counts are compared. With
-z it reads the text compressed as one stream by the same codec; its child's time is included. The
rows "alone" are bounds: what a scan has to do before it can look at a byte. The row "LogQL"
compares a metric query with the native search that does the same grouping.
"""

import ctypes
import json
import statistics
import subprocess
import time
import urllib.parse
from functools import partial
from pathlib import Path
from typing import Callable

from common import begin, new_parser
from kit import here, options
from kit.usage import children_cpu_seconds, exact_cpu_seconds
from search import BATCH_HEADER, Rollway, report, ripgrep, write_lines

SUFFIXES = {"lz4": ".lz4", "zstd": ".zst"}
Timed = tuple[Callable[[], float], Callable[[], object]]  # a clock, and what it measures


def medians_ms(rounds: int, cases: dict[str, Timed]) -> dict[str, float]:
    """The cases take turns, so that a slow spell of the machine affects all alike."""
    times: dict[str, list[float]] = {name: [] for name in cases}
    for _ in range(rounds):
        for name, (clock, action) in cases.items():
            start = clock()
            action()
            times[name].append(clock() - start)
    return {name: statistics.median(seconds) * 1000 for name, seconds in times.items()}


class Scanner(Rollway):
    def seconds(self) -> float:
        return exact_cpu_seconds(self.pid)

    def fill(self, codec: str, text: Path) -> None:
        # A topic that does not begin like a log is not indexed, so no indexer uses time.
        lines = b"-\n" * 100 + text.read_bytes()
        self.server.rollway("produce", codec, "-z", codec, "--batch-size=64KiB", stdin=lines)

    def count(self, topic: str, query: str) -> int:
        form = {"topic": topic, "no_index": 1, "query": query + " | count"}
        answer = self.call(self.select + urllib.parse.urlencode(form))
        return int(json.loads(answer.splitlines()[0])["count"])

    def count_by(self, topic: str, field: str) -> dict[str, int]:
        form = {"topic": topic, "no_index": 1, "query": f"* | stats by ({field}) count() as count"}
        rows = map(json.loads, self.call(self.select + urllib.parse.urlencode(form)).splitlines())
        return {row["by"].get(field) or "": row["count"] for row in rows if "count" in row}

    def count_by_logql(self, topic: str, field: str) -> dict[str, int]:
        query = f'sum by ({field}) (count_over_time({{topic="{topic}"}} | json [1d]))'
        answer = self.call("/loki/api/v1/query?" + urllib.parse.urlencode({"query": query}))
        return {series["metric"].get(field, ""): int(series["value"][1])
                for series in json.loads(answer)["data"]["result"]}


def read_segments(partition: Path) -> None:
    room = bytearray(256 << 10)
    for segment in partition.glob("*.log"):
        with segment.open("rb", buffering=0) as f:
            while f.readinto(room):
                pass


def frames_of(partition: Path) -> list[bytes]:
    log = b"".join(segment.read_bytes() for segment in sorted(partition.glob("*.log")))
    frames, at = [], 0
    while length := int.from_bytes(log[at + 8:at + 12], "big"):
        if log[at + 22] & 7:
            frames.append(log[at + BATCH_HEADER:at + 12 + length])
        at += 12 + length
    return frames


def decompress_zstd(frames: list[bytes]) -> None:
    zstd, room = ctypes.CDLL("libzstd.so.1"), ctypes.create_string_buffer(1 << 20)
    zstd.ZSTD_createDCtx.restype = ctypes.c_void_p
    context, size = ctypes.c_void_p(zstd.ZSTD_createDCtx()), ctypes.c_size_t
    for frame in frames:
        assert zstd.ZSTD_decompressDCtx(context, room, size(len(room)), frame, size(len(frame))) > 0
    zstd.ZSTD_freeDCtx(context)


def decompress_lz4(frames: list[bytes]) -> None:
    lz4, room = ctypes.CDLL("liblz4.so.1"), ctypes.create_string_buffer(1 << 20)
    context, size, at = ctypes.c_void_p(), ctypes.c_size_t, ctypes.byref
    lz4.LZ4F_createDecompressionContext(at(context), lz4.LZ4F_getVersion())
    for frame in frames:
        assert not lz4.LZ4F_decompress(context, room, at(size(len(room))), frame,
                                       at(size(len(frame))), None)
    lz4.LZ4F_freeDecompressionContext(context)


def make_queries(text: Path) -> list[tuple[str, str, list[str]]]:
    with text.open() as f:
        ids = [json.loads(f.readline())["_msg"].split()[2][3:] for _ in range(10)]
    regex, classes = "took 2[0-9]{2}7 ms", "[0-9]{5} [a-z]+ [0-9]{2} "
    return [
        ("an id, exact case", f'~"{ids[0]}"', [ids[0]]),
        ("an id, any case", f"*{ids[0]}*", ["-i", ids[0]]),
        ("one of ten ids", " OR ".join(f"*{one}*" for one in ids), ["-i", "|".join(ids)]),
        ("a common word", "timeout", ["-iw", "timeout"]),
        ("a phrase", '"job failed"', ["-iw", "job failed"]),
        ("a regular expression", f'~"{regex}"', [regex]),
        ("one without a word", f'~"{classes}"', [classes]),
    ]


def compare_queries(broker: Scanner, files: dict[str, Path]) -> None:
    for name, query, words in make_queries(files["none"]):
        cases: dict[str, Timed] = {}
        for codec, file in files.items():
            ours = partial(broker.count, codec, query)
            theirs = partial(ripgrep, file, *(words if codec == "none" else ["-z", *words]))
            assert ours() == theirs(), query
            cases |= {codec: (broker.seconds, ours), "rg " + codec: (children_cpu_seconds, theirs)}
        ms = medians_ms(options.rounds, cases)
        for codec in files:
            report(f"{name}; {codec}", ms[codec], "ripgrep", ms["rg none"])
        for codec in SUFFIXES:
            report(f"{name}; both {codec}", ms[codec], "ripgrep -z", ms["rg " + codec])


def compare_bounds(broker: Scanner) -> None:
    for codec, step, action in (
        ("none", "read", partial(read_segments, broker.data / "none-0")),
        ("lz4", "liblz4", partial(decompress_lz4, frames_of(broker.data / "lz4-0"))),
        ("zstd", "libzstd", partial(decompress_zstd, frames_of(broker.data / "zstd-0"))),
    ):
        scan = partial(broker.count, codec, "missing")
        ms = medians_ms(options.rounds,
                        {"scan": (broker.seconds, scan), step: (time.process_time, action)})
        report(f"a missing word; {codec}", ms["scan"], step + " alone", ms[step])


def compare_logql(broker: Scanner) -> None:
    """Without compression, which would add the same time to both and so lower the ratio."""
    logql = partial(broker.count_by_logql, "none", "host")
    native = partial(broker.count_by, "none", "host")
    assert logql() == native()
    ms = medians_ms(options.rounds,
                    {"logql": (broker.seconds, logql), "native": (broker.seconds, native)})
    report("LogQL count by a JSON field; none", ms["logql"], "native search", ms["native"])


def compare() -> None:
    text = Path(here("lines.jsonl"))
    write_lines(text, options.lines)
    files = {"none": text}
    for codec, suffix in SUFFIXES.items():
        files[codec] = text.with_suffix(suffix)
        files[codec].write_bytes(subprocess.check_output([codec, "-qc", str(text)]))
    title = f"processor ms for {text.stat().st_size / 1e6:.0f} MB"
    print(f"{title:46}{'rollway':>10}{'beside':>10}{'ratio':>10}")
    with Scanner() as broker:
        for codec in files:
            broker.fill(codec, text)
        compare_queries(broker, files)
        compare_bounds(broker)
        compare_logql(broker)


begin(new_parser("build-bench", lines=1_500_000, rounds=5))
compare()
