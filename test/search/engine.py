#!/usr/bin/env python3
"""The index's life, limits and caches: engine.py ROLLWAY. Speaks TAP."""

import base64
import concurrent.futures
import glob
import json
import os
import signal
import subprocess
import sys
import time

from kit import Skip, free_port, main, same, scenario
from kit.daemon import Daemon
from kit.txn_requests import Producer
from searching import (Refused, connect, count, patiently, restart, search, start, stripes,
                       wait_for_index, write)


def lines(n):
    return [f"level={'error' if i % 10 == 0 else 'info'} id=r{i}x took={i % 100} "
            f'msg="the request was answered by one of the servers"' for i in range(n)]


def refusal(b, query, **params):
    try:
        search(b, query, **params)
    except Refused as e:
        return str(e)
    raise AssertionError("not refused: " + query)


@scenario("the index spares reading, goes with its records and its setting, and is not backed up")
def _():
    with start("log.retention.check.interval.ms=100") as b:
        b.create("app", segment_bytes=100000)
        write(b, "app", lines(15000), "-H", "host:web1")
        wait_for_index(b)
        for query, wanted in [("r777x", 1), ("*r7777*", 1), ("~`r777x? took`", 1),
                              ("level:error", 1500), ("request", 15000), ("host:web1", 15000)]:
            groups, end = search(b, query + " | count")
            same(wanted, groups[0]["count"], query)
            assert end["records_scanned"] < 5000, end["explain"]
        patiently(lambda: b.sample("rollway_search_index_lag_bytes") < 70000, "no lag")
        assert b.sample("rollway_search_index_bytes") > 0
        b.rollway("log", "verify", os.path.join(b.data, "app-0"))
        b.rollway("log", "backup", b.data, b.dir + "/backup")
        same([], glob.glob(b.dir + "/backup/**/*search*", recursive=True))
        first = stripes(b)[0]
        b.delete_records("app", 0, 9001)
        same(5999, count(b, "request"))
        patiently(lambda: first not in stripes(b), "the first stripe is deleted")
        b.configure("app", rollway_search="off")
        same(0, count(b, "topic:app"))
        patiently(lambda: not stripes(b), "all are deleted")
        b.configure("app", rollway_search="on")
        wait_for_index(b)
        b.configure("app", retention_ms=1)
        patiently(lambda: not stripes(b) and count(b, "*") == 0, "retention took everything")


@scenario("auto goes by name or content; other topics are searched when named; logs at rest too")
def _():
    with start("rollway.log.idle.ms=20") as b:
        for topic in "app-logs", "changelog", "orders":
            write(b, topic, ['{"item":"needle"}'])
        write(b, "billing", ["12:00:01 WARN needle"])
        restart(b)
        for query, topics in [("needle", "app-logs billing"), ("topic:ord*", "orders"),
                              ("-topic:billing", "app-logs")]:
            same(topics.split(), sorted(r["topic"] for r in search(b, query)[0]), query)


@scenario("a log at rest still gets its index, and a search of later times leaves it alone")
def _():
    def found_and_visited(since):
        rows, end = search(b, f"r7x _time:>={since}")
        return len(rows), end["partitions"]

    with start("rollway.log.idle.ms=20") as b:
        write(b, "small-logs", lines(10))
        write(b, "big-logs", lines(3000))
        patiently(lambda: stripes(b), "indexed without a search")
        since = int(time.time() * 1000) + 1
        patiently(lambda: found_and_visited(since) == (0, 1), "only the small one is read")
        same("", b.try_rollway("search", "-t", "big-logs", f"_time:>={since}").stderr)
        patiently(lambda: time.time() * 1000 > since + 20, "the clock has moved on")
        same((2, 2), found_and_visited(since - 3600000))
        write(b, "small-logs", lines(10))
        same((1, 1), found_and_visited(since))


@scenario("the elements of an array in a header are indexed as they are matched")
def _():
    with start() as b:
        write(b, "logs", lines(1), "-H", r'meta.tags:["a\nzebra"]')
        write(b, "logs", lines(3000))
        wait_for_index(b)
        same(1, count(b, "tags:zebra"))


@scenario("an open transaction is not seen before it commits; compacted records are not counted")
def _():
    with start("log.cleaner.backoff.ms=20") as b, b.client() as c:
        b.create("logs", rollway_search="on")
        write(b, "logs", [f"{i % 50}|{line}" for i, line in enumerate(lines(8000))], "-K|")
        wait_for_index(b)
        same(8000, count(b, "request"))
        assert "columns:  0 granules" not in search(b, "| stats count(took)")[1]["explain"]
        b.configure("logs", cleanup_policy="compact", max_compaction_lag_ms=50)
        patiently(lambda: count(b, "request") == 50, "compacted")
        same((5, 0, 1), (count(b, "level:error"), count(b, "r5x"), count(b, "r7999x")))
        same([50], list(search(b, "| stats count(took)")[0][0]["stats"].values()))
        same(50, len(search(b, "took:>=0 | fields took")[0]))
        b.create("txn-logs")
        p = Producer(c, "p")
        p.init()
        p.write("txn-logs", 0, b"pending")
        same(0, count(b, "pending"))
        same(1, search(b, "pending")[1]["records_held_back"])
        p.end(True)
        patiently(lambda: count(b, "pending") == 1, "committed")


@scenario("a key that is a binary number is found by its digits, with an index too")
def _():
    numbers = [(4711, 4), (4711, 8), (-9, 8), (ord("7"), 4), (1094861636, 4)]
    keys = [n.to_bytes(size, "big", signed=True) for n, size in numbers] + [b"4711", b"caf\xe9"]
    records = [{"key": base64.b64encode(key).decode(), "value": "eA=="} for key in keys]
    with start() as b:
        b.create("logs")
        b.json("/rollway.v1.BrokerService/Produce", {"topic": "logs", "records": records})
        write(b, "logs", lines(8000))
        wait_for_index(b)
        wanted = {"4711": 3, "=4711": 3, "47*": 3, '~"^471"': 3, "=-9": 1, "<0": 1, "7": 0,
                  "1094861636": 1, "ABCD": 1, "caf*": 1}
        same(wanted, {text: count(b, "_key:" + text) for text in wanted})
        same([{"_key": "4711"}], [g["by"] for g in search(b, "_key:4711 | count by _key")[0]])
        same(records[2]["key"], search(b, "_key:=-9")[0][0]["key_base64"])


@scenario("digits in _key are looked up in the index wherever the keys are text")
def _():
    with start() as b:
        b.create("logs")
        for key in [b"98765", b"ABCD", b"ABCDEFGH", (98765).to_bytes(8, "big")]:
            records = [{"key": base64.b64encode(key).decode(), "value": "eA=="}]
            b.json("/rollway.v1.BrokerService/Produce", {"topic": "logs", "records": records})
            write(b, "logs", lines(5000), "-k", "1234")
        wait_for_index(b)
        for text, wanted in [("98765", 2), ("=98765", 2), ("9876*", 2), ('~"^9876"', 2),
                             ("in(98765, 1094861636)", 3), (str(0x4142434445464748), 1),
                             ("9999", 0)]:
            found, end = search(b, "_key:" + text)
            same(wanted, len(found), text)
            assert end["records_scanned"] < 10000, end["explain"]


@scenario("what takes too much is stopped with advice, and damage in a log is not kept silent")
def _():
    with start("rollway.search.memory.bytes=65536", "rollway.search.timeout.ms=1000000") as b:
        write(b, "logs", lines(5000))
        write(b, "slow", ["a" * 17 + "!"] * 100000 + ["b" * 60 + "!"])
        assert "fewer values" in refusal(b, "| count by id")
        assert "limit 100" in refusal(b, "| sort by took")
        assert "too many steps" in refusal(b, "topic:slow ~`(b+)+(?!x)$`")
        assert "1024 filters" in refusal(b, "a " * 2000)
        assert "position" in refusal(b, "*", follow=1, position="1~x")
        same(lines(5000)[::-1], [r["line"] for r in search(b, "*")[0]], "in many pages")
        with open(os.path.join(b.data, "logs-0", "0" * 20 + ".log"), "r+b") as f:
            f.seek(100)
            f.write(b"rot")
        assert "logs-0 is corrupt at offset 0" in refusal(b, "-absent id:* | count")
        with connect(b, "topic:slow ~`(a+)+$` | count", progress=1) as answer:
            same("progress", json.loads(answer.readline())["type"])
        patiently(lambda: b.sample("rollway_search_running") == 0, "cancelled")
        restart(b, signal.SIGTERM, "rollway.search.timeout.ms=100")
        assert "timeout.ms (100ms)" in refusal(b, "topic:slow ~`(a+)+$` | count")


@scenario("readers that stall hold up neither other searches, nor a deletion, nor the stop")
def _():
    with start() as b, concurrent.futures.ThreadPoolExecutor(24) as pool:
        write(b, "logs", ["INFO " + "-" * 10000] * 1500)
        write(b, "more-logs", lines(100))
        stalled = [connect(b, "*") for _ in range(9)]
        same([1] * 48, list(pool.map(lambda i: count(b, f"topic:more* r{i}x"), range(48))))
        b.delete("logs")
        same("end", json.loads(stalled[0].readlines()[-1])["type"])
        for answer in stalled[:5]:
            answer.close()


@scenario("counts come from memory, from disk and from Redis, which may freeze or go")
def _():
    def is_cached():
        groups, end = search(b, "took:>=50 id:* | count")
        same(7000, groups[0]["count"])
        return " 0 from a cache" not in end["explain"]

    def stored_in_redis():
        is_cached()
        ask = ["redis-cli", "-p", str(port), "-a", "pw", "--no-auth-warning", "keys", "*"]
        return b"rollway:search:" in subprocess.run(ask, capture_output=True).stdout

    port, key = free_port(), "rollway.search.cache."
    only_redis = [key + s for s in ("bytes=0", "disk.bytes=0", "redis.host=127.0.0.1",
                                    f"redis.port={port}", "redis.password=pw")]
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--requirepass", "pw"]
    with start("rollway.search.stripe.bytes=8MiB") as b:
        b.create("logs", rollway_search="off")
        write(b, "logs", lines(14000))
        b.configure("logs", rollway_search="on")
        wait_for_index(b, 0)
        same([False, True], [is_cached(), is_cached()])
        restart(b)
        assert is_cached(), "on disk"
        redis = Daemon("redis", *command, port=port)
        restart(b, signal.SIGTERM, *only_redis)
        patiently(stored_in_redis, "stored in Redis")
        patiently(is_cached, "read from Redis")
        redis.pause()
        os.waitpid(redis.process.pid, os.WUNTRACED)
        assert not is_cached()
        redis.kill()
        assert not is_cached()
        b.says("searches go on without it")


@scenario("a broker that may not have executable memory says so, and still finds patterns")
def _():
    deny = "import ctypes, os, sys; ctypes.CDLL(None).prctl(65, 1, 0, 0, 0) and sys.exit(77); "
    wrap = [sys.executable, "-c", deny + "os.execvp(sys.argv[1], sys.argv[1:])"]  # PR_SET_MDWE
    if subprocess.run([*wrap, "true"]).returncode == 77:
        raise Skip("this kernel cannot deny executable memory")
    with start(wrap=wrap) as b:
        b.says("JIT compiler is not available")
        write(b, "logs", ["took 15 ms"])
        same(1, len(search(b, '~"took [0-9]+"')[0]))
    with start() as b:
        assert "JIT" not in b.log()


main()
