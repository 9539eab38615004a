#!/usr/bin/env python3
"""Kafka's Java clients and tools on queues and compacted topics, which need a broker of their own
to kill or to read files from: own_broker.py ROLLWAY CLASSPATH. Speaks TAP."""

import glob
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "..", "support"), os.path.join(HERE, "..")]
from broker import Broker, alter, create, produce  # noqa: E402
from kwire import batch  # noqa: E402
from tap import main, same, test  # noqa: E402
from txn_requests import Producer  # noqa: E402

ROLLWAY = sys.argv[1]
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", sys.argv[2]]
TOOLS = "org.apache.kafka.tools."


def run(*command, text=""):
    done = subprocess.run(command, input=text, text=True, capture_output=True, timeout=120)
    same(0, done.returncode, done.stdout + done.stderr)
    return done.stdout


def rollway(b, *words, text=""):
    return run(ROLLWAY, *words, "-b", f"127.0.0.1:{b.port}", text=text)


def tool(b, name, words):
    return run(*JAVA, TOOLS + name, "--bootstrap-server", f"127.0.0.1:{b.port}", *words.split())


def expect(pattern, text):
    assert re.search(pattern, text), f"no {pattern} in:\n{text}"


def lag(b):
    got = b.ask("DescribeShareGroupOffsets", 1, groups=[{"group_id": "g", "topics": None}])
    return sum(p["lag"] for t in got["groups"][0]["topics"] for p in t["partitions"])


@test("compacted segments are read by kafka-dump-log and a read_committed consumer")
def _():
    codecs = ("none", "gzip", "snappy", "lz4", "zstd")
    with Broker(ROLLWAY, "log.cleaner.backoff.ms=20") as b:
        create(b, "t", index_interval_bytes=100)
        for name, commit in (("committed", True), ("aborted", False)):
            p = Producer(b, name)
            p.init()
            p.write("t", 0, name.encode())
            p.end(commit)
        for codec in codecs:
            lines = f"gone:1\n{codec}:{'old' * 99}\n{codec}:{codec}\n"
            rollway(b, "produce", "t", "-z", codec, "-f", "%k:%v\n", text=lines)
        produce(b, "t", 0, batch([None], b"gone"))
        alter(b, "t", cleanup_policy="compact", max_compaction_lag_ms=1)
        b.says("compacted a log")
        read = tool(b, "consumer.ConsoleConsumer", "--topic t --partition 0 --offset earliest "
                    "--isolation-level read_committed --max-messages 7")
        same(["committed", *codecs, "null"], read.split()[-7:])
        files = ",".join(glob.glob(os.path.join(b.data, "t-0", "0" * 20 + ".*")))
        dump = subprocess.check_output(
            [*JAVA, TOOLS + "DumpLogSegments", "--print-data-log", "--files", files],
            text=True, stderr=subprocess.STDOUT)
        for part in ("count: 0", r"deleteHorizonMs: OptionalLong\[", "ABORT", "lastStableOffset"):
            expect(part, dump)
        # The tool finds "log timestamp: -1" in a batch without records, whatever its header says.
        assert not re.search(r"isvalid: false|Mismatches|log timestamp: \d|Exception|oldold", dump)


@test("console share consumer and kafka-share-groups")
def _():
    def groups(words):
        return tool(b, "consumer.group.ShareGroupCommand", words)

    with Broker(ROLLWAY) as b:
        create(b, "t")
        rollway(b, "produce", "t", text="a\nb\nc\n")
        groups("--group g --topic t --reset-offsets --to-earliest --execute")
        expect(r"g +t +0 +0 +3", groups("--group g --describe"))
        read = tool(b, "consumer.ConsoleShareConsumer", "--group g --topic t --max-messages 3")
        same(["a", "b", "c"], read.split()[-3:])
        b.restart(signal.SIGKILL)
        expect(r"g +t +0 +3 +0", groups("--group g --describe"))
        expect("g +Empty", groups("--list --state"))
        expect("Successful", groups("--group g --topic t --delete-offsets"))
        expect("successful", groups("--group g --delete"))


@test("KafkaShareConsumer across kill -9: nothing is lost, nothing confirmed comes again")
def _():
    values = [{0: "bad", 1: "flaky"}.get(i % 50, "job") + str(i) for i in range(30000)]
    with Broker(ROLLWAY) as b:
        create(b, "t", 3)
        create(b, "t.dlq")
        rollway(b, "group", "config", "g", "share.auto.offset.reset=earliest",
                "errors.deadletterqueue.topic.name=t.dlq")
        history = Path(b.dir, "history")
        with history.open("w") as out:
            command = [*JAVA, "QueueWorkers", f"127.0.0.1:{b.port}", "g", "t"]
            workers = subprocess.Popen(command, stdout=out)
        try:
            for turn, codec in enumerate(("none", "lz4", "zstd")):
                rollway(b, "produce", "t", "-z", codec, text="\n".join(values[turn::3]))
                b.until(lambda: history.read_text().count("done") > turn * 9000 + 2000, "progress")
                b.restart(signal.SIGKILL)
            b.until(lambda: lag(b) == 0, "drained")
            members = "--group g --describe --members"
            b.until(lambda: tool(b, "consumer.group.ShareGroupCommand", members).count("t:0,1,2")
                    == 3, "three members")
            same(None, workers.poll())
        finally:
            workers.kill()
            workers.wait()
        seen = {"got": set(), "done": set()}
        for event, value in re.findall(r"^(got|done) (\w+)$", history.read_text(), re.M):
            assert value not in seen["done"], value + " came again"
            seen[event].add(value)
        same(set(), set(values) - seen["got"])
        same(set(values[::50]), set(rollway(b, "consume", "t.dlq", "-o", "start", "-e").split()))


main()
