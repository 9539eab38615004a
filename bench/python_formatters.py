#!/usr/bin/env python3
"""The processor time of a call with five extras through rollway.Handler, beside
logging.FileHandler with the same formatter. The goal is a ratio of at most 1.2.

It measures as python_handler.py does, and needs python-json-logger, structlog, Celery and uvicorn.
An argument sets the number of rounds.
"""
import functools
import itertools
import logging
import sys
import tempfile
from typing import Any

import python_handler
import rollway
from kit import stock_formatters as stock

orders = itertools.count()


def call(*message: Any) -> None:
    n = next(orders)
    extra = {"order": n, "request": f"r-{n}", "total": 12.5, "paid": True, "ip": "192.0.2.7"}
    python_handler.log.info(*message, extra=extra)


def main() -> None:
    python_handler.ROUNDS = int(sys.argv[1]) if sys.argv[1:] else 15
    own = type("Own", (stock.json_class(),), {"process_log_record": lambda _, fields: fields})
    cases = {**stock.formatters(), "python-json-logger with an overridden method": own()}
    cases["`logging.Formatter`"] = logging.Formatter(python_handler.USUAL)
    print("| formatter | `rollway.Handler` | `FileHandler` | ratio |\n|---|--:|--:|--:|")
    with tempfile.TemporaryDirectory() as directory:
        ours = rollway.Handler(f"{directory}/ours.log")
        theirs = logging.FileHandler(f"{directory}/theirs.log")
        for name, formatter in cases.items():
            ours.setFormatter(formatter)
            theirs.setFormatter(formatter)
            message = stock.ACCESS if "access" in name else ("order of %s accepted", "tea")
            python_handler.compare(name, ours, theirs, functools.partial(call, *message))


if __name__ == "__main__":
    main()
