#!/usr/bin/python3
"""The ledger's verdicts, and the rows of durability.md that no other test shows."""

import os
import re
import shutil
import signal
import socket
from pathlib import Path

from kit import TOP, Broker, Cluster, batch, free_port, here, main, same, scenario, until, values
from kit.collector import Collector, append
from ledger import Backup, Entry, Ledger, Span, Stored
from rows import SHOWN, Row


@scenario("each data loss row of durability.md is one that the ledger uses or a named test shows")
def _():
    page = Path(TOP, "docs/operations/durability.md").read_text()
    page = page[page.index("## Data loss by failure"):]
    cells = re.findall(r"(?m)^\| (.*?) \|.*\n(?!\|-)", page)
    rows = {re.sub(r"\]\(.*?\)|[\[`*]", "", cell) for cell in cells}
    same(set(), rows ^ {*SHOWN, *(row.value for row in Row)}, "only in the page or in rows.py")
    for path, words in SHOWN.values():
        assert words in Path(TOP, "test", path).read_text(), f"{path} has no test of: {words}"
    files = Path(TOP, "test/together").glob("**/*.py")
    code = "".join(file.read_text() for file in files if file.name != "rules.py")
    same([], [row for row in Row if f"Row.{row.name}" not in code], "rows that excuse nothing")


def three_records(**more):
    """They are stored at the times 1, 3 and 5."""
    ledger = Ledger()
    for at in 1, 3, 5:
        ledger.send("t", sent=at, stored=at, is_promised=True, **more)
    return ledger


def wrong(ledger, numbers, moment=None):
    stored = [Stored(0, at, None, f"t_{number}", "") for at, number in enumerate(numbers)]
    return [int(re.search(r"t_(\d)", text)[1]) for text in ledger.anomalies("t", stored, moment)]


@scenario("a loss excuses only its topic's records between the backup and its end")
def _():
    ledger = three_records()
    ledger.may_lose(Row.NAMED, "other")
    same([0, 1, 2], wrong(ledger, []))
    ledger.backups += [Backup(2, 3.5, 0), Backup(3.6, 3.7, 1)]
    ledger.may_lose(Row.DELETED, "t", began=4, ended=4, safe_before=ledger.saved_before("t"))
    same([0, 2], wrong(ledger, []))
    same([1, 7], wrong(ledger, [0, 1, 1, 2, 7]), "twice, and never sent")
    same([0, 1], wrong(ledger, [], Span(3.6, 3.7)), "in a backup from before the loss")


@scenario("altered records, trimmed ones that return and lost ones that the bucket has are faults")
def _():
    ledger, record = three_records(content={"timestamp": 1}), Stored(0, 0, None, "t_0", "", 2)
    same(["t_0 has the timestamp 2, not 1"], ledger.altered("t", [record]))
    ledger.trims.append((Entry("t", "trim", sent=6, stored=6, is_promised=True), [record]))
    same([record[:4]], ledger.returned("t", [record]))
    for offset, entry in enumerate(ledger.records["t"]):
        entry.offset = offset
    ledger.may_lose(Row.ALL_DISKS, "t", cold_ends={0: 2})
    same(([], [0, 1]), (ledger.returned("t", [record]), wrong(ledger, [])))


@scenario("leave to repeat a record is no leave to lose it")
def _():
    ledger = three_records()
    ledger.may_repeat(Row.HTTP_REPEAT, "t", ids={"t_1"})
    same([2], wrong(ledger, [0, 1, 1, 2, 2]))
    same([1], wrong(ledger, [0, 2]))


@scenario("a key has a value that it once had, and none from before the backup's start")
def _():
    ledger = three_records(key="k")
    fine = [value for value in (None, "t_0", "t_1", "t_2", "t_7")
            if not ledger.stale(ledger.records["t"], {"k": value}, Span(4, 6))]
    same(["t_1", "t_2"], fine)


@scenario("a new record with a stored one's sequence number is acknowledged, and not stored")
def _():
    b = Broker()
    b.create("t")
    for value in b"first", b"second":
        same(("NONE", 0), b.produce("t", 0, batch([value], pid=7, epoch=0, sequence=0)))
    same(["first"], values(b.read("t")))


@scenario("a kill loses the lines of syslog and of the audit log that wait for their topics")
def _():
    address = ("127.0.0.1", free_port())
    b = Broker("auto.create.topics.enable=false", "rollway.syslog.listen=%s:%d" % address)
    b.create("audit", cleanup_policy="compact")  # which takes no lines
    b.restart(signal.SIGTERM, "rollway.audit.topic=audit")
    with socket.create_connection(address) as s:
        s.sendall(b"<14>early\n")
        b.says("trying again")
    b.create("early")
    b.says("CreateTopics.*early")
    b.restart(signal.SIGKILL, "rollway.audit.topic=audit")
    b.configure("audit", cleanup_policy="delete")
    for topic in "syslog", "late":
        b.create(topic)
    with socket.create_connection(address) as s:
        s.sendall(b"<14>late\n")
    for topic in "syslog", "audit":
        until(lambda t=topic: "late" in b.rollway("consume", t, "-e"), f"{topic} gets no line")
        assert "early" not in b.rollway("consume", topic, "-e")


@scenario("a file that is deleted while no collector runs loses its unread lines, and is named")
def _():
    c = Collector(Broker(), here("logs/*.log"), start=False)
    append("logs/a.log", ["read"])
    append("logs/b.log", [])
    c.once()
    append("logs/a.log", ["unread"])
    os.remove(here("logs/a.log"))
    c.start()
    c.says(r"a\.log")
    same(["read"], c.stored())


@scenario("a partition with one replica is lost with its disk, and gets an unclean leader")
def _():
    c = Cluster()
    c.create("t", [(1,)], min_insync_replicas=1, unclean_leader_election_enable="true")
    c.write("t", ["lost"])
    c[1].stop()
    c[1].wipe()
    c[1].start()
    c.write("t", ["new"])
    same(["new"], values(c.read("t")))


@scenario("a single broker whose disk is rolled back logs only an unclean start")
def _():
    b = Broker()
    b.create("t")
    b.write("t", ["old"])
    b.kill()
    shutil.copytree(b.data, here("snapshot"))
    b.start()
    b.write("t", ["lost"])
    b.stop()
    shutil.rmtree(b.data)
    os.rename(here("snapshot"), b.data)
    b.start()
    same(["old"], values(b.read("t")))
    same("false", re.findall(r"data directory is open.* clean=(\w+)", b.log())[-1])


main()
