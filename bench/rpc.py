#!/usr/bin/env python3
"""gRPC beside Kafka's protocol at the same broker, and beside a server that does nothing.

Each row is in records per processor second: of the server, and for reading also of server and
client together, since Kafka's protocol leaves taking batches apart to the client. Writes are left
to the operating system to sync.
"""

import statistics
from typing import Callable

from common import LEAVE_TO_OS, begin, figures_of, keep, new_parser, tool
from kit import Broker, options
from kit.daemon import Daemon
from kit.server import Server
from kit.usage import children_cpu_seconds, exact_cpu_seconds

BATCH_BYTES = 65536
Cost = tuple[float, float]  # records for each second of the server's, and of both sides'


def load(server: Server, name: str, *words: object) -> Cost:
    theirs, ours = children_cpu_seconds(), exact_cpu_seconds(server.process.pid)
    done = figures_of("bench_" + name, *words)
    theirs, ours = children_cpu_seconds() - theirs, exact_cpu_seconds(server.process.pid) - ours
    return done["records"] / ours, done["records"] / (ours + theirs)


def new_broker() -> Broker:
    return Broker("rollway.shards=1", f"log.flush.interval.messages={LEAVE_TO_OS}", http=True)


def fill(server: Broker, size: int) -> None:
    server.create("w")
    load(server, "net_load", server.address, "produce", "w", "-d", 4, "-b", BATCH_BYTES, "-r", size,
         "-s", 0.2)


def consume(server: Broker, protocol: str) -> Cost:
    if protocol == "gRPC":
        return load(server, "rpc_load", "consume", server.http, "w", options.seconds)
    return load(server, "consume_load", server.address, "w", options.seconds)


def write(name: str, *words: object) -> Cost:
    """Into a topic of its own."""
    broker.create("w")
    cost = load(broker, name, *words)
    broker.delete("w")
    return cost


def compare(
    name: str, grpc: Callable[[], Cost], other: str, limit: Callable[[], Cost], sides: int = 1
) -> None:
    rounds = [(grpc(), limit()) if i % 2 else (limit(), grpc())[::-1] for i in range(args.rounds)]
    for side, whose in enumerate(("server", "server and client")[:sides]):
        ours, theirs = (statistics.median(r[k][side] for r in rounds) for k in (0, 1))
        ratio = statistics.median(r[0][side] / r[1][side] for r in rounds)
        title = f"{name}, {whose}"
        print(f"{title:<44} {ours:>12,.0f} {other:>8} {theirs:>12,.0f} {ratio:6.2f}", flush=True)
        keep({"name": name, "counted": whose, "grpc": ours, "limit": other, "limit_value": theirs,
              "ratio": ratio})


def batches(size: int) -> None:
    grpc = ("rpc_load", "produce", broker.http, "w", args.seconds, 4, BATCH_BYTES // size, size)
    kafka = ("net_load", broker.address, "produce", "w", "-d", 4, "-b", BATCH_BYTES, "-r", size)
    compare(
        f"produce, batches of {size} B",
        lambda: write(*grpc),
        "Kafka",
        lambda: write(*kafka, "-s", args.seconds),
    )
    fill(broker, size)
    compare(
        f"consume, records of {size} B",
        lambda: consume(broker, "gRPC"),
        "Kafka",
        lambda: consume(broker, "Kafka"),
        2,
    )
    broker.delete("w")


def single_records(size: int) -> None:
    how = ("w", args.seconds, 100, 1, size)
    with Daemon("nothing", tool("bench_rpc_load"), "nothing", "{port}") as nothing:
        compare(
            f"produce, one record of {size} B a call",
            lambda: write("rpc_load", "produce", broker.http, *how),
            "nothing",
            lambda: load(nothing, "rpc_load", "produce", nothing.port, *how),
        )


if __name__ == "__main__":
    args = begin(new_parser(rounds=5, seconds=1.0))
    broker = new_broker()
    print(f"{'records per processor second':<44} {'gRPC':>12} {'beside':>21} {'ratio':>6}")
    for record_bytes in (100, 1000):
        batches(record_bytes)
        single_records(record_bytes)
