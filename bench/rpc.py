#!/usr/bin/env python3
"""gRPC beside Kafka's protocol at the same broker, and beside a server that does nothing.

Each row is in records per processor second: of the server, and for reading also of server and
client together, since Kafka's protocol leaves taking batches apart to the client. Writes are left
to the operating system to sync.
"""

import argparse
import contextlib
import glob
import json
import os
import resource
import socket
import statistics
import subprocess
import sys
import time
from typing import Any, Callable, Iterator

from broker import clean_up_at_signals

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "test", "support"))
from ports import free_port  # noqa: E402

BATCH_BYTES = 65536
Cost = tuple[float, float]  # records for each second of the server's, and of both sides'


def processor_seconds(pid: int) -> float:
    total = 0
    for path in glob.glob(f"/proc/{pid}/task/*/schedstat"):
        with contextlib.suppress(OSError), open(path, encoding="ascii") as f:
            total += int(f.read().split()[0])
    return total / 1e9


@contextlib.contextmanager
def server(port: int, *command: str) -> Iterator[int]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            while process.poll() is None:
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", port)) == 0:
                        break
                time.sleep(0.01)
            yield process.pid
        finally:
            process.terminate()


class Bench:
    def __init__(self, args: argparse.Namespace) -> None:
        self.args, self.seconds = args, args.seconds
        self.kafka_port, self.port = free_port(), free_port()
        self.kafka = f"127.0.0.1:{self.kafka_port}"

    def program(self, name: str) -> str:
        return os.path.join(self.args.bin, name if name == "rollway" else "bench/bench_" + name)

    def topic(self, *words: str) -> None:
        subprocess.run(
            [self.program("rollway"), "topic", *words, "-b", self.kafka],
            check=True,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

    def load(self, pid: int, name: str, *words: Any) -> Cost:
        def clients() -> float:
            return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])

        theirs, ours = clients(), processor_seconds(pid)
        done = json.loads(subprocess.check_output([self.program(name), *map(str, words)]))
        theirs, ours = clients() - theirs, processor_seconds(pid) - ours
        return done["records"] / ours, done["records"] / (ours + theirs)

    def write(self, pid: int, name: str, *words: Any) -> Cost:
        """Into a topic of its own."""
        self.topic("create", "w")
        cost = self.load(pid, name, *words)
        self.topic("delete", "w", "--yes")
        return cost

    def compare(
        self,
        name: str,
        grpc: Callable[[], Cost],
        other: str,
        limit: Callable[[], Cost],
        sides: int = 1,
    ) -> None:
        rounds = []
        for i in range(self.args.rounds):
            rounds.append((grpc(), limit()) if i % 2 else (limit(), grpc())[::-1])
        for side, whose in enumerate(("server", "server and client")[:sides]):
            ours, theirs = (statistics.median(r[k][side] for r in rounds) for k in (0, 1))
            ratio = statistics.median(r[0][side] / r[1][side] for r in rounds)
            title = f"{name}, {whose}"
            print(
                f"{title:<44} {ours:>12,.0f} {other:>8} {theirs:>12,.0f} {ratio:6.2f}",
                flush=True,
            )
            with open(self.args.json, "a", encoding="utf-8") as f:
                print(
                    json.dumps(
                        {
                            "name": name,
                            "counted": whose,
                            "grpc": ours,
                            "limit": other,
                            "limit_value": theirs,
                            "ratio": ratio,
                        }
                    ),
                    file=f,
                )

    def batches(self, pid: int, size: int) -> None:
        grpc = ("rpc_load", "produce", self.port, "w", self.seconds, 4, BATCH_BYTES // size, size)
        kafka = ("net_load", self.kafka, "produce", "w", "-d", 4, "-b", BATCH_BYTES, "-r", size)
        self.compare(
            f"produce, batches of {size} B",
            lambda: self.write(pid, *grpc),
            "Kafka",
            lambda: self.write(pid, *kafka, "-s", self.seconds),
        )
        self.topic("create", "w")
        self.load(pid, *kafka, "-s", 0.2)
        self.compare(
            f"consume, records of {size} B",
            lambda: self.load(pid, "rpc_load", "consume", self.port, "w", self.seconds),
            "Kafka",
            lambda: self.load(pid, "consume_load", self.kafka, "w", self.seconds),
            2,
        )
        self.topic("delete", "w", "--yes")

    def single_records(self, pid: int, size: int) -> None:
        port, how = free_port(), ("w", self.seconds, 100, 1, size)
        with server(port, self.program("rpc_load"), "nothing", str(port)) as nothing:
            self.compare(
                f"produce, one record of {size} B a call",
                lambda: self.write(pid, "rpc_load", "produce", self.port, *how),
                "nothing",
                lambda: self.load(nothing, "rpc_load", "produce", port, *how),
            )

    def run(self) -> None:
        settings = (
            f"listeners=PLAINTEXT://{self.kafka}",
            f"rollway.http.listen=127.0.0.1:{self.port}",
            "rollway.shards=1",
            f"log.flush.interval.messages={2**63 - 1}",
        )
        command = [self.program("rollway"), "dev", "--data", os.path.join(self.args.dir, "data")]
        print(f"{'records per processor second':<44} {'gRPC':>12} {'beside':>21} {'ratio':>6}")
        with server(self.kafka_port, *command, *(w for s in settings for w in ("--set", s))) as pid:
            for size in (100, 1000):
                self.batches(pid, size)
                self.single_records(pid, size)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True)
    parser.add_argument("--dir", required=True)
    parser.add_argument("--json", default=os.devnull)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=1)
    clean_up_at_signals()
    Bench(parser.parse_args()).run()


main()
