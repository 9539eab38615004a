#!/usr/bin/env python3
"""The processor time of a call through rollway.Handler, beside logging.FileHandler.

Run it with a Python that has the package, such as build-pip/url/bin/python after script/try-pip.
The time is that of the whole process until the lines are in the file, so the library's threads
count. The handlers take turns; each figure, the ratio too, is the median of the rounds. The goal
for an error is a ratio of at most 2. An argument sets the number of rounds.
"""
import logging
import os
import statistics
import sys
import tempfile
import time
from typing import Callable

import rollway

ROUNDS, CALLS = int(sys.argv[1]) if sys.argv[1:] else 101, 1000
USUAL = "%(asctime)s %(levelname)s %(name)s %(message)s"
FIELDS = {"user": 7, "total": 12.5, "ip": "192.0.2.1"}
log = logging.Logger("shop")


def with_message() -> None:
    log.info("order %d accepted", 4711)


def with_fields() -> None:
    log.info("order accepted", extra=FIELDS)


def with_error() -> None:
    log.error("order %d failed", 4711)


def with_exception() -> None:
    try:
        raise KeyError("sku")
    except KeyError:
        log.exception("order failed")


# With the format of the FileHandler.
CASES = [
    ("a message", with_message, USUAL),
    ("a message and 3 fields", with_fields, USUAL + " user=%(user)s total=%(total)s ip=%(ip)s"),
    ("an error, which waits for its line", with_error, USUAL),
    ("an exception", with_exception, USUAL),
    ("a message; `FileHandler` writes no time, level or logger", with_message, "%(message)s"),
]


def microseconds(handler: logging.Handler, call: Callable[[], None]) -> float:
    log.handlers = [handler]
    began = time.process_time()
    for _ in range(CALLS):
        call()
    handler.flush()
    return (time.process_time() - began) / CALLS * 1e6


def compare(
    name: str, ours: logging.Handler, theirs: logging.Handler, call: Callable[[], None]
) -> None:
    rounds = [(microseconds(ours, call), microseconds(theirs, call)) for _ in range(ROUNDS)]
    our, their = map(statistics.median, zip(*rounds))
    ratio = statistics.median(a / b for a, b in rounds)
    print(f"| {name} | {our:.1f} µs | {their:.1f} µs | {ratio:.2f} |")


def main() -> None:
    print("| a call with | `rollway.Handler` | `FileHandler` | ratio |\n|---|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as folder:
        ours = rollway.Handler(f"{folder}/ours.log")
        theirs = logging.FileHandler(f"{folder}/theirs.log")
        for name, call, form in CASES:
            theirs.setFormatter(logging.Formatter(form))
            compare(name, ours, theirs, call)
        theirs.setFormatter(logging.Formatter(USUAL))
        second = rollway.Handler(f"{folder}/second.log")
        compare("a message, to a second handler's file", second, theirs, with_message)
        ours.close()
        ours = rollway.Handler(f"{folder}/sync.log", {"mode": "sync"})
        compare("a message, with `mode = sync`", ours, theirs, with_message)
        os.dup2(os.open(f"{folder}/stderr.log", os.O_WRONLY | os.O_CREAT), 2)
        compare("a message, to standard error in a file", rollway.Handler(), theirs, with_message)


if __name__ == "__main__":
    main()
