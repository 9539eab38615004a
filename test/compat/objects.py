#!/usr/bin/env python3
"""Objects of cold storage stay in their buckets for years, so every later build must read those
of objects/. Also what `rollway log dump` and `export` make of a folder of objects.

    test/compat/objects.py ROLLWAY
"""
import json
import lzma
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

KEPT = Path(__file__).parent / "objects"


def run(*words: object, status: int = 0, says: str = "") -> list[Any]:
    done = subprocess.run(
        [sys.argv[1], "log", *map(str, words), "--json"], capture_output=True, check=False
    )
    assert done.returncode == status and says.encode() in done.stderr, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


def check(path: Path) -> list[Any]:
    """A batch's size and CRC depend on the version of its codec's library."""
    old = [json.loads(line) for line in lzma.open(f"{path}.jsonl.xz")]
    new = run("dump", "--records", path)
    assert len(old) == len(new)
    for was, now in zip(old, new):
        loose = ("size", "crc") if was.get("codec", "none") != "none" else ("file",)
        assert all(now[key] == value for key, value in was.items() if key not in loose), (was, now)
    return old


def check_commands(path: Path, dumped: list[Any], folder: Path) -> None:
    records = run("export", path)
    kept = {r["offset"]: r for r in dumped if r["type"] == "record"}
    assert len(records) == len(kept) - 2, "all but two markers"
    assert all({"type": "record", **r} == kept[r["offset"]] for r in records)
    assert run("export", "--read-committed", path) == [
        r for r in records if r["value"] != "aborted"
    ]
    assert run("export", "-o", 150, "-n", 3, path) == records[150:153]
    assert run("export", "--time", records[222]["timestamp"] - 1, path) == records[222:]

    data = path.read_bytes()
    first, second = (folder / f"{0:020}-{9:020}-0-{n:016}" for n in (1, 2))
    first.write_bytes(data)
    second.write_bytes(data)
    assert run("export", folder) == records, "what two objects have is printed once"
    block = [r for r in dumped if r["type"] == "block"][1]
    at = block["position"] + 30
    second.write_bytes(data[:at] + bytes([data[at] ^ 1]) + data[at + 1:])
    assert run("export", second, status=8, says="is damaged") == [
        r for r in records if not block["base_offset"] <= r["offset"] <= block["last_offset"]
    ]
    first.write_bytes(data[:200])
    run("dump", folder, status=8, says="its head is cut off")


def main() -> None:
    dumped = {path: check(path) for path in sorted(KEPT.glob("version-?"))}
    with tempfile.TemporaryDirectory() as folder:
        check_commands(KEPT / "version-1", dumped[KEPT / "version-1"], Path(folder))


main()
