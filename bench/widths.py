#!/usr/bin/env python3
"""How many cores each kind of work can use, on a node that assumes --cores of them.

The width is all processor time divided by that of the busiest thread. It needs no such machine, and
is an upper bound. Each row moves about --mb megabytes; with few, not all threads get work.
"""

import contextlib
import glob
import json
import socket
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from http.client import HTTPConnection
from pathlib import Path
from typing import Any, Self

from common import begin, figures_of, keep, new_parser
from kit import free_port, here, options, same, spawn, text_of, until
from kit.bucket import Bucket
from kit.kwire import batch
from kit.logs import Web
from search import write_lines

PARTITIONS = CLIENTS = 32
BODY_LINES, LINE_BYTES = 3000, 160
UNINDEXED_BYTES = 70000  # a partition's last ones wait for more
COPIERS_MAX = 8  # by default; a command cannot be told of more cores
LONG_S = 600


class ThreadTimes:
    """Of a process, for the length of a `with` block. It looks often, since threads end."""

    def __init__(self, pid: int):
        self.pid, self.has_ended = pid, threading.Event()
        self.first = self.look()
        self.last = dict(self.first)
        self.watcher = threading.Thread(target=self.watch)

    def look(self) -> dict[str, float]:
        found = {}
        for path in glob.glob(f"/proc/{self.pid}/task/*/schedstat"):
            with contextlib.suppress(OSError, IndexError):
                found[path] = int(text_of(path).split()[0]) / 1e9
        return found

    def watch(self) -> None:
        while not self.has_ended.wait(0.02):
            self.last |= self.look()

    def __enter__(self) -> Self:
        self.watcher.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.has_ended.set()
        self.watcher.join()
        self.last |= self.look()

    def report(self, case: str, goal: int, done: float, unit: str = "MB", most: float = 0) -> None:
        spent = [seconds - self.first.get(path, 0) for path, seconds in self.last.items()]
        width, rate = min(sum(spent) / max(spent), most or len(spent)), done / sum(spent)
        print(f"{case:40}{width:6.1f}  goal {goal:2} {'met' if width >= goal else 'MISSED':6}"
              f"{rate:10,.0f} {unit} for a processor second", flush=True)
        keep({"case": case, "width": width, "goal": goal, "per_cpu_s": rate, "unit": unit,
              "note": f"The node assumed {options.cores} cores."})


def new_node(*settings: str) -> Web:
    services = (f"rollway.http.{name}=local" for name in ("ingest", "search", "rpc"))
    return Web(f"rollway.cores={options.cores}", *services, "rollway.http.anonymous=rpc", *settings,
               command="server")


def by_all_clients(client: Callable[[int], Any]) -> list[Any]:
    with ThreadPoolExecutor(CLIENTS) as pool:
        return list(pool.map(client, range(CLIENTS)))


# ---- records ----


def net_load(b: Web, kind: str, megabytes: float) -> float:
    words = ["-c", CLIENTS, "-b", 250000, "-r", 1000, "-n", int(megabytes * 1e6), "-s", LONG_S]
    return float(figures_of("bench_net_load", b.address, kind, "t", *words)["bytes"]) / 1e6


def kafka() -> None:
    with new_node() as b:
        b.create("t", PARTITIONS)
        for kind in "produce", "fetch":
            with ThreadTimes(b.process.pid) as times:
                megabytes = net_load(b, kind, 4 * options.mb)
            times.report(f"Kafka's protocol: {kind}", 6, megabytes)


def grpc() -> None:
    def produce(client: int, records: int) -> int:
        words = ["produce", b.http, f"t{client}", options.seconds, 4, records, 100]
        return int(figures_of("bench_rpc_load", *words)["records"])

    with new_node() as b:
        for client in range(CLIENTS):
            b.create(f"t{client}")
        for case, records in ("one record of 100 B a call", 1), ("500 records a call", 500):
            with ThreadTimes(b.process.pid) as times:
                done = sum(by_all_clients(lambda client: produce(client, records)))
            times.report(f"gRPC: {case}", 6, done, "records")


def compaction() -> None:
    def is_done() -> bool:
        running.append(b.metric("rollway_storage_compaction_running"))
        return b.metric("rollway_storage_compaction_passes_total") >= PARTITIONS

    running = [1.0]
    data = batch([bytes(100)] * 8000, key=b"key")
    sealed = max(1, round(options.mb * 1e6 / PARTITIONS / len(data)))
    with new_node("log.cleaner.backoff.ms=100") as b:
        b.create("t", PARTITIONS, segment_bytes=sealed * len(data) + 1)
        for i in range((sealed + 1) * PARTITIONS):
            same("NONE", b.produce("t", i % PARTITIONS, data)[0])
        with ThreadTimes(b.process.pid) as times:
            b.configure("t", cleanup_policy="compact")
            until(is_done, "compaction does not end", LONG_S, every=0.05)
        times.report("compaction of records with one key", 4,
                     sealed * PARTITIONS * len(data) / 1e6, most=max(running))


def backup() -> None:
    with new_node() as old, new_node() as new:
        old.create("t", PARTITIONS)
        megabytes = net_load(old, "produce", 4 * options.mb)
        for b, words in (old, ["backup"]), (new, ["restore", "--yes"]):
            run = spawn([options.program, "cluster", *words, here("backup"), "-b", b.address,
                         f"--threads={min(options.cores, COPIERS_MAX)}"], here("command.out"))
            with ThreadTimes(run.pid) as times:
                same(0, run.wait(LONG_S), text_of(here("command.out")))
            times.report(words[0], 4, megabytes)


# ---- lines ----


@cache
def lines() -> list[bytes]:
    path = Path(here("lines"))
    write_lines(path, int(options.mb * 1e6 / LINE_BYTES))
    return path.read_bytes().splitlines(True)


def megabytes_of_lines() -> float:
    return sum(map(len, lines())) / 1e6


def bodies(encode: Callable[[list[bytes]], bytes]) -> list[bytes]:
    return [encode(lines()[at:at + BODY_LINES]) for at in range(0, len(lines()), BODY_LINES)]


def as_otlp(some: list[bytes]) -> bytes:
    records = [{"body": {"stringValue": line.decode().rstrip()}} for line in some]
    return json.dumps({"resourceLogs": [{"scopeLogs": [{"logRecords": records}]}]}).encode()


def as_syslog(some: list[bytes]) -> bytes:
    return b"".join(b"<14>1 - web app - - - " + line for line in some)


def post(b: Web, path: str, all_bodies: list[bytes]) -> None:
    def send(client: int) -> None:
        with contextlib.closing(HTTPConnection(b.host, b.http, LONG_S)) as connection:
            for body in all_bodies[client::CLIENTS]:
                connection.request("POST", path, body, {"Content-Type": "application/json"})
                answer = connection.getresponse()
                text = answer.read()
                assert answer.status < 300, text

    by_all_clients(send)


def stream(b: Web, port: int, all_bodies: list[bytes]) -> None:
    def send(client: int) -> None:
        own = f"127.0.0.{client + 1}", 0  # the lines of one address are taken in order
        with socket.create_connection((b.host, port), LONG_S, own) as connection:
            connection.sendall(b"".join(all_bodies[client::CLIENTS]))

    by_all_clients(send)
    until(lambda: sum(b.end("syslog", i) for i in range(PARTITIONS)) == len(lines()),
          "lines are missing", LONG_S, every=0.5)


def ingestion() -> None:
    port = free_port()
    with new_node(f"rollway.syslog.listen=127.0.0.1:{port}") as b:
        for topic in "t", "syslog":
            b.create(topic, PARTITIONS, rollway_search="off")
        for case, path, sent in (("JSON lines", "/api/v1/ingest?topic=t", bodies(b"".join)),
                                 ("OTLP as JSON", "/v1/logs?topic=t", bodies(as_otlp)),
                                 ("syslog over TCP", "", bodies(as_syslog))):
            with ThreadTimes(b.process.pid) as times:
                post(b, path, sent) if path else stream(b, port, sent)
            times.report(f"ingestion of {case}", 12, megabytes_of_lines())


def fill_and_index(b: Web, partitions: int) -> ThreadTimes:
    b.create("t", partitions, rollway_search="off", retention_ms=-1)
    post(b, "/api/v1/ingest?topic=t&_time_field=_time", bodies(b"".join))
    with ThreadTimes(b.process.pid) as times:
        b.configure("t", rollway_search="on")
        until(lambda: glob.glob(b.data + "/t-*/**/*.search", recursive=True)
              and b.metric("rollway_search_index_lag_bytes") < partitions * UNINDEXED_BYTES,
              "the index stays behind", LONG_S, every=0.25)
    return times


def search() -> None:
    with new_node() as b:
        fill_and_index(b, 1).report("indexing one partition", 3, megabytes_of_lines())
    with new_node() as b:
        fill_and_index(b, PARTITIONS).report("indexing", 6, megabytes_of_lines())
        with ThreadTimes(b.process.pid) as times:
            b.search('~"[0-9]{3}7 [a-z]{2} " | count', topic="t", no_cache=1)
        times.report("a search that reads every line", 12, megabytes_of_lines())


def packing() -> None:
    bucket = Bucket()
    with new_node(*bucket.settings(), "rollway.cold.lag.ms=100",
                  "remote.log.manager.task.interval.ms=100") as b:
        fill_and_index(b, PARTITIONS)
        with ThreadTimes(b.process.pid) as times:
            b.configure("t", remote_storage_enable="true")
            until(lambda: bucket.records() and not b.metric("rollway_cold_lag_bytes"),
                  "the bucket stays behind", LONG_S, every=0.25)
        times.report("packing lines for the bucket", 6, megabytes_of_lines())


def main() -> None:
    rows = {f.__name__: f for f in (kafka, grpc, ingestion, search, packing, compaction, backup)}
    parser = new_parser("build-bench", cores=32, mb=250.0, seconds=2.0)
    parser.add_argument("--only", nargs="+", choices=rows, default=rows)
    for name in begin(parser).only:
        rows[name]()


if __name__ == "__main__":
    main()
