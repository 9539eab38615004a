#!/usr/bin/python3
"""What survives what: each fault strikes three nodes, which are brokers and voters, under a stock
producer. Rollway must lose nothing, and take writes during the fault unless the row says that they
wait. With --table, Apache Kafka meets the same faults, and the manual's table follows."""

import contextlib
import os
import re
import shutil
import tempfile
import time

from kit import SPREAD, Cluster, arguments, note, options, play, until, values
from kit.ailments import FAIL, HANG, NO_SPACE, READS, SYNCS, WRITES, ailing, take
from kit.clients import Writer
from kit.health import is_named
from kit.relays import Relays

GIVE_UP_S = 75  # librdkafka waits a minute for the answer of a node that hangs
AT_ONCE_S = 10
FAULTS = []


def fault(name, writes="continue", network=False):
    """Registers a generator that makes the fault, yields, and ends it. If the fault lasts, it
    yields what health has to say of it."""

    def register(function):
        FAULTS.append((name, contextlib.contextmanager(function), writes, network))

    return register


def segments(node):
    return [file for partition in range(3) for file in node.segments("t", partition)]


def stop_in_turn(c):
    """Node 3 is the last in sync. Without a quorum Apache Kafka would take long to stop it."""
    c[1].stop()
    c.settled("t")
    c[2].stop()
    c[3].kill()


def start(*nodes):
    """The time that a process needs to start does not count as a pause."""
    for node in nodes:
        node.start()
    nodes[0].cluster.formed()


@fault("a node is stopped (SIGTERM)")
def _(c):
    c[1].stop()
    yield "^broker 1 is down"
    c[1].start()


@fault("the active controller's node is killed")
def _(c):
    node = c.active_controller()
    node.kill()
    yield f"^broker {node.id} is down"
    node.start()


@fault("the active controller's node hangs")
def _(c):
    node = c.active_controller()
    node.pause()
    yield f"^broker {node.id} is down"
    node.resume()


@fault("no node can connect to one of them", network=True)
def _(c):
    c.network.cuts = {(n, c[1], to) for n in (c[2], c[3], None) for to in ("INNER", "CONTROLLER")}
    yield r"^broker 1: .*\[link_broken\]$"
    c.mend()


@fault("two nodes are killed", writes="wait")
def _(c):
    c[1].kill()
    c[2].kill()
    yield "^broker 1 (is down|cannot be reached)"
    start(c[1], c[2])


@fault("all are killed, and start again")
def _(c):
    c.kill(c.brokers)
    start(*c.brokers)
    yield


@fault("all are killed, and one never returns")
def _(c):
    c.kill(c.brokers)
    start(c[2], c[3])
    yield "^broker 1 is down"


@fault("all are stopped in turn, and the last never returns")
def _(c):
    stop_in_turn(c)
    start(c[1], c[2])
    yield "^broker 3 is down"


@fault("all are stopped in turn, and the last returns with an old disk")
def _(c):
    c[3].pause()
    shutil.copytree(c[3].data, c[3].dir + "/old")
    c[3].resume()
    c.writer.goes_on()
    stop_in_turn(c)
    shutil.rmtree(c[3].data)
    os.rename(c[3].dir + "/old", c[3].data)
    c[3].may_end = options.brokers == "kafka"
    start(*c.brokers)
    yield


@fault("all are killed, and one returns with a wrong byte in each log")
def _(c):
    c.kill(c.brokers)
    for file in segments(c[3]):
        with open(file, "r+b") as f:
            f.seek(f.read().index(c.writer.name.encode()))
            f.write(b"/")
    start(*c.brokers)
    yield


@fault("a node returns with an empty disk")
def _(c):
    c[1].kill()
    c[1].wipe()
    c[1].start()
    yield


@fault("a node's syncs hang")
def _(c):
    with ailing(c[1], SYNCS, HANG):
        yield r"^broker 1: .*\[sync_overdue\]$"


@fault("a node's syncs take 500 ms")
def _(c):
    with ailing(c[1], SYNCS, take(500)):
        yield "^broker 1 is behind"


@fault("a node's writes to its logs hang")
def _(c):
    with ailing(c[1], WRITES, HANG, segments(c[1])):
        yield "^broker 1 (is down|runs, but)"


@fault("a node's writes find no space")
def _(c):
    c[1].may_end = True
    with ailing(c[1], WRITES, NO_SPACE, segments(c[1])):
        yield r"^broker 1: .*\[disk_full\]$"


@fault("a node cannot read its logs")
def _(c):
    c[1].may_end = True
    with ailing(c[1], READS, FAIL, segments(c[1])):
        yield r"^broker 1: .*\[log_failed\]$"


def holds_within(seconds, holds):
    end = time.monotonic() + seconds
    while not holds() and time.monotonic() < end:
        time.sleep(0.1)
    return holds()


def watch(strikes, writes, network):
    """(acknowledged records that are lost, what writes do during the fault)"""
    c = Cluster(voters=3, network=Relays() if network else None)
    c.create("t", SPREAD)
    writer = c.writer = Writer(c, "t", 3, pause=0.02)
    writer.goes_on()
    with strikes(c) as problem:
        first = len(writer.sent) + 3
        later = [f"{writer.name}-{first + i}" for i in range(3)]
        began, patience = time.monotonic(), GIVE_UP_S if writes == "continue" else AT_ONCE_S
        go_on = holds_within(patience, lambda: all(v in writer.acked for v in later))
        pause = time.monotonic() - began
        if problem and options.brokers == "rollway":
            is_named(c, problem)
    c.away.update(node for node in c.brokers if node.process.poll() is not None)
    acknowledged, lost = set(writer.acked), set()

    def has_all():
        until(lambda: c.partitions("t"), "nobody knows the topic")
        lost.clear()
        lost.update(acknowledged.difference(*(values(c.read("t", i)) for i in range(3))))
        return not lost

    holds_within(20, has_all)
    note(f"{len(acknowledged)} acknowledged")
    after = f" after {5 * round(pause / 5)} s" if pause > AT_ONCE_S else ""
    return len(lost), "continue" + after if go_on else "wait"


def scenario_of(cells, name, strikes, writes, network):
    def run():
        lost, seen = watch(strikes, writes, network)
        with open(cells, "a") as f:
            print(name, "lost" if lost else "kept", seen, sep="\t", file=f)
        note(f"{lost} lost; writes {seen}")
        is_right = not lost and seen.startswith(writes)
        assert is_right or options.brokers == "kafka", f"{lost} lost; writes {seen}"

    return name, run


def meet_faults(chosen):
    """({fault: its two cells}, exit status)"""
    with tempfile.NamedTemporaryFile("r") as cells:
        try:
            play([scenario_of(cells.name, *one) for one in chosen])
        except SystemExit as end:
            status = end.code
        rows = [line.split("\t") for line in cells.read().splitlines()]
    return {row[0]: row[1:] for row in rows}, status


def main():
    parser = arguments()
    parser.add_argument("program", help="the rollway to test")
    parser.add_argument("pattern", nargs="?", default="", help="only faults whose names match")
    parser.add_argument("--table", action="store_true", help="with Apache Kafka beside it")
    parser.parse_intermixed_args(namespace=options)
    chosen = [one for one in FAULTS if re.search(options.pattern, one[0])]
    ours, status = meet_faults(chosen)
    if options.table:
        options.brokers = "kafka"
        kafkas, _ = meet_faults(chosen)
        print("\n| what happens | Rollway: records | writes | Apache Kafka: records | writes |")
        print("|---|---|---|---|---|")
        for name, *_ in chosen:
            cells = [cell for side in (ours, kafkas) for cell in side.get(name, ["no result", ""])]
            print("| " + " | ".join([name, *cells]) + " |")
    raise SystemExit(status)


main()
