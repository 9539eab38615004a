"""The logs of embedded.txt.

embedded.py write KIND-closed|KIND-killed  writes one
embedded.py shorten DIR                    removes its last batch
embedded.py show DIR...                    prints all that a reader finds
embedded.py go-on DIR                      appends to it, and prints the result
"""

import glob
import hashlib
import os
import signal
import struct
import subprocess
import sys

import rollway

READERS = ("mailer", "index.1", "gone")
TIME = 1700000000000


def fill(log, first, last):
    """Every fifth batch has three records."""
    for i in range(first, last):
        log.extend(
            [
                rollway.Record(
                    "value %02d.%d" % (i, n),
                    "key %d" % ((i + n) % 7 if i % 9 else 100 + i + n),
                    [("from", "python"), ("none", None)],
                    TIME + i,
                )
                for n in range(1 if i % 5 else 3)
            ]
        )


def outbox(log, name):
    fill(log, 0, 24)
    log.commit("mailer", 21)
    log.commit("gone", 3)
    log.forget("gone")
    log.trim(15)
    with rollway.Log(name, read_only=True) as reader:
        reader.commit("index.1", 30)
        reader.commit("index.1", 16)
    fill(log, 24, 26)
    subprocess.run(
        ["rollway", "log", "backup", "-q", name, name + ".backup"],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    fill(log, 26, 27)


def compacted(log, _):
    fill(log, 0, 32)
    log.append(None, "key 2", timestamp_ms=TIME + 32)
    fill(log, 33, 34)
    log.commit("mailer", 9)
    log.compact(delete_retention_ms=10**14)
    fill(log, 34, 37)


def truncated(log, _):
    fill(log, 0, 16)
    log.commit("mailer", 20)
    log.truncate(15)
    fill(log, 41, 43)


def emptied(log, _):
    fill(log, 0, 12)
    log.commit("mailer", log.end_offset)
    log.trim(log.end_offset)


def plain(log, _):
    fill(log, 1, 14)
    log.commit("mailer", 12)


def shorten(name):
    """Removes the last batch."""
    with open(max(glob.glob(name + "/*.log")), "r+b") as f:
        data, starts = f.read(), [0]
        while starts[-1] < len(data) and (
            size := struct.unpack_from(">i", data, starts[-1] + 8)[0]
        ):
            starts.append(starts[-1] + 12 + size)
        f.truncate(starts[-2])


def found(log):
    """Records, and the offsets that are reported as corrupt"""
    offset = None
    while True:
        try:
            for r in log.read(offset):
                yield "%d %r %r %r %d" % (
                    r.offset,
                    r.key,
                    r.value,
                    [tuple(header) for header in r.headers],
                    r.timestamp_ms,
                )
            return
        except rollway.CorruptError as error:
            yield "corrupt:%d-%d" % (error.offset, error.next_offset)
            offset = error.next_offset


def show(log):
    rows = list(found(log))
    print(
        "from",
        log.start_offset,
        "to",
        log.end_offset,
        "readers",
        *(log.committed(reader) for reader in READERS),
    )
    print(
        *(row.split()[0] for row in rows), hashlib.sha256("\n".join(rows).encode()).hexdigest()[:16]
    )


def go_on(name):
    """A newer writer appends, commits and is killed; the next one closes."""
    if not (child := os.fork()):
        log = rollway.Log(name, segment_bytes=1024)
        print(
            "cut",
            log.cut_bytes > 0,
            "appended at",
            log.append("new", "key 0", timestamp_ms=TIME + 99),
            flush=True,
        )
        log.commit("gone", log.end_offset)
        os.kill(os.getpid(), signal.SIGKILL)
    os.waitpid(child, 0)
    with rollway.Log(name) as log:
        show(log)
        print("corrupt", log.verify()["bad_batches"] > 0, "by time", log.find_time(TIME + 99))


def main(verb, name, *more):
    if verb == "write":
        with rollway.Log(
            name, segment_bytes=1024, compression="zstd" if name == "outbox-closed" else "none"
        ) as log:
            globals().get(name.split("-")[0], plain)(log, name)
            if name.endswith("killed"):
                os.kill(os.getpid(), signal.SIGKILL)
    elif verb == "shorten":
        shorten(name)
    elif verb == "show":
        for folder in (name, *more):
            with rollway.Log(folder, read_only=True) as log:
                show(log)
    else:
        go_on(name)


main(*sys.argv[1:])
