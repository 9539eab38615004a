"""Broker, library, verify, backup and restore agree on a data directory: inventory.py ROLLWAY"""

import os
import shutil
import subprocess
from pathlib import Path

from kit import LATEST, Broker, main, same, scenario, until
from kit.process import rollway, try_rollway

STARTS, SPARE = "log-start-offset-checkpoint", "rollway-log-start-spare"
POINTS, MARKS = "recovery-point-offset-checkpoint", "replication-offset-checkpoint"
SUMMARIES = "rollway-partition-summaries"
SEGMENT = "t-0/00000000000000000000"
KEPT = list("56789")

# The exit status of verify and of backup when the file is damaged, emptied and removed.
FILES = {
    STARTS: "80 00 00",
    SPARE: "80 80 00",
    POINTS: "80 00 00",
    MARKS: "80 00 00",
    SUMMARIES: "80 80 00",
    ".kafka_cleanshutdown": "00 00 00",
    ".rollway-controller": "00 00 00",
    "meta.properties": "88 88 88",
    "__cluster_metadata-0/00000000000000000000.log": "88 88 88",
    SEGMENT + ".log": "88 88 88",
    SEGMENT + ".index": "00 00 00",
    SEGMENT + ".timeindex": "00 00 00",
    "t-0/00000000000000000010.snapshot": "00 00 00",
    "t-0/leader-epoch-checkpoint": "00 00 00",
    "t-0/partition.metadata": "00 00 88",
    "t-0/.rollway-contiguous": "00 00 00",
}


def damage(path):
    data = Path(path).read_bytes()
    other = b"!" if data[-3:-2] == b"?" else b"?"  # it may be a byte of a random id
    Path(path).write_bytes(data[:-3] + other + data[-2:])


def empty(path):
    os.truncate(path, 0)


def make_original():
    """Topics t and u have the records 0 to 9, of which the first five are deleted."""
    with Broker(data="original") as b:
        for topic in "tu":
            b.create(topic)
            same("NONE", b.produce(topic, 0, list("0123456789"))[0])
            b.rollway("topic", "trim", topic, "-o", "5", "--yes")


def copy_original():
    for name in ("data", "backup", "restored"):
        shutil.rmtree(name, ignore_errors=True)
    shutil.copytree("original", "data")


def served(data, topic="t"):
    with Broker(data=data) as b:
        until(lambda: [row[1] for row in b.offsets(topic, (0, LATEST))] == [10], "the end")
        return b.rollway("-q", "consume", topic, "-o", "start", "-n", "5").split()


def verify_and_back_up():
    return try_rollway("log", "verify", "data"), try_rollway("log", "backup", "data", "backup")


def both_report(words):
    for done in verify_and_back_up():
        assert done.returncode == 8 and words in done.stderr, done


def check_agreement(name, harm, statuses):
    copy_original()
    harm("data/" + name)
    verify, backup = verify_and_back_up()
    same(statuses, f"{verify.returncode}{backup.returncode}", verify.stderr + backup.stderr)
    if verify.returncode and "/" not in name:
        assert name in verify.stderr and name in backup.stderr, (verify, backup)
    if backup.returncode == 0:
        rollway("log", "restore", "backup", "restored")
        same(KEPT, rollway("log", "export", "data/t-0").split(), "the library")
        same(KEPT, served("data"), "the broker")
        same(KEPT, rollway("log", "export", "restored/t-0").split(), "after the restore")


@scenario("each kind of file is damaged, emptied and removed: it costs nothing, or is reported")
def _():
    make_original()
    wrong = []
    for name, row in FILES.items():
        for harm, statuses in zip((damage, empty, os.remove), row.split()):
            try:
                check_agreement(name, harm, statuses)
            except AssertionError as why:
                wrong.append(f"{harm.__name__} {name}: {why}")
    assert not wrong, "\n".join(wrong)


@scenario("a second fault is not hidden by a damaged checkpoint")
def _():
    make_original()
    copy_original()
    damage("data/" + POINTS)
    empty(f"data/{SEGMENT}.log")
    both_report("offsets 0 to 9 were synced and are missing")
    copy_original()
    damage("data/" + POINTS)
    os.remove("data/" + MARKS)
    shutil.rmtree("data/t-0")
    both_report("is missing")
    copy_original()
    damage("data/" + STARTS)
    damage("data/" + SPARE)
    both_report("records that were deleted may return")
    shutil.rmtree("data/t-0")
    assert SPARE in rollway("log", "restore", "backup/t-0", "data/t-0", status=8)


@scenario("a broker without traffic replaces corrupt checkpoints while it runs")
def _():
    make_original()
    for names in (STARTS, POINTS, MARKS, SUMMARIES), (SPARE,):
        copy_original()
        for name in names:
            damage("data/" + name)
        with Broker(
            "log.flush.start.offset.checkpoint.interval.ms=300",
            "log.flush.offset.checkpoint.interval.ms=300",
            "replica.high.watermark.checkpoint.interval.ms=300",
            data="data",
        ) as b:
            until(lambda: try_rollway("log", "verify", "data").returncode == 0, f"{names} stay")
            b.kill()
        same(KEPT, served("data"))


@scenario("verify and backup miss a partition after a kill too")
def _():
    make_original()
    copy_original()
    os.remove("data/.kafka_cleanshutdown")
    shutil.rmtree("data/t-0")
    both_report("is missing")


@scenario("a restore writes checksums and the spare copy, and keeps the starts of other logs")
def _():
    make_original()
    rollway("log", "backup", "original", "saved")
    rollway("log", "restore", "saved", "whole")
    starts = Path("whole", STARTS)
    starts.write_text(starts.read_text().replace("t 0 5", "t 0 4"))
    same(KEPT, served("whole"))
    for harm in (damage, empty, os.remove):
        copy_original()
        harm("data/" + STARTS)
        shutil.rmtree("data/t-0")
        rollway("log", "restore", "saved/t-0", "data/t-0")
        same(Path("data", STARTS).read_text(), Path("data", SPARE).read_text())
        same(KEPT, served("data", "u"))


def bytes_read_for(n):
    """By verify and by backup. The counters of a shell include the commands that it waited for."""
    topic, data = "t" * 200, f"data-{n}"
    with Broker(data=data) as b:
        b.create(topic, n)
        for i in range(n):
            same("NONE", b.produce(topic, i, ["x"])[0])
    counted = ["sh", "-c", '"$@" >&2 && grep rchar /proc/$$/io; exit $?', "sh", b.executable, "-q"]
    return [
        int(subprocess.check_output([*counted, "log", *words]).split()[-1])
        for words in (["verify", data], ["backup", data, f"backup-{n}"])
    ]


@scenario("for ten times the partitions, verify and backup read at most twelve times the bytes")
def _():
    for few, many in zip(bytes_read_for(10), bytes_read_for(100)):
        assert many <= 12 * few, (few, many)


main()
