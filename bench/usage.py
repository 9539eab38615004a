"""What counting by client costs Produce and Fetch: usage.py ROLLWAY BASELINE

BASELINE is a build of a commit that does not count. Callgrind counts the broker's instructions in
user space, so the machine's load has little effect. The workloads are the least favourable ones:
one small record for each request. The kernel's work, which counting does not change, is excluded.
"""

import re
import sys
from collections.abc import Callable

from kit import Broker, here, text_of
from kit.kwire import batch, frame
from kit.requests import Connection, fetch_request, produce_request

REQUESTS = 6000
RECORDS = batch([b"x" * 100])
Frames = Callable[[list[bytes]], list[bytes]]  # from the ids of the topics


def produces(*topics: str) -> Frames:
    return lambda _: [frame("Produce", 9, **produce_request(t, {0: RECORDS})) for t in topics]


def fetches(count: int) -> Frames:
    return lambda ids: [frame("Fetch", 13, **fetch_request(one)) for one in ids[:count]]


# The requests, and how many of them are in flight.
WORKLOADS: dict[str, tuple[Frames, int]] = {
    "Produce, one at a time": (produces("shop.orders"), 1),
    "Produce, 5 in flight": (produces("shop.orders"), 5),
    "Produce, 100 in flight": (produces("shop.orders"), 100),
    "Produce, 5 in flight, two topics in turn": (produces("shop.orders", "shop.carts"), 5),
    "Fetch": (fetches(1), 1),
    "Fetch, two topics in turn": (fetches(2), 1),
}


def exchange(c: Connection, frames: list[bytes], count: int, in_flight: int) -> None:
    with c.s.makefile("rb") as responses:
        for first in range(0, count, in_flight):
            c.s.sendall(b"".join(frames[(first + i) % len(frames)] for i in range(in_flight)))
            for _ in range(in_flight):
                responses.read(int.from_bytes(responses.read(4), "big"))


def instructions(program: str, frames: Frames, in_flight: int, count: int) -> int:
    profile = here("callgrind.out")
    wrap = ("valgrind", "-q", "--tool=callgrind", "--callgrind-out-file=" + profile)
    with Broker("rollway.shards=1", "rollway.scrub.bytes.per.second=0", program=program,
                wrap=wrap) as b:
        ids = [b.create(t, flush_messages=10**9) for t in ("shop.orders", "shop.carts")]
        with b.client() as c:
            for topic in ("shop.orders", "shop.carts"):
                assert c.produce(topic, 0, RECORDS)[0] == "NONE"
            exchange(c, frames(ids), count, in_flight)
    return int(re.findall(r"(?m)^summary: (\d+)", text_of(profile))[0])


def main() -> None:
    programs = sys.argv[1:3]
    idle = [instructions(program, fetches(1), 1, 0) for program in programs]
    for name, (frames, in_flight) in WORKLOADS.items():
        new, old = ((instructions(program, frames, in_flight, REQUESTS) - base) / REQUESTS
                    for program, base in zip(programs, idle))
        print(f"{name}: {old:.0f} instructions for each request, now {new:.0f}: "
              f"{100 * (new / old - 1):+.1f} %", flush=True)


main()
