"""rollway.Handler with the formatters of python-json-logger, structlog, Celery and uvicorn."""

import copy
import importlib.util
import logging

import rollway
from kit import Skip, main, parse, same, scenario
from kit.process import text_of
from kit.stock_formatters import ACCESS, PACKAGES, formatters


@scenario("the lines are those of FileHandler")
def _():
    if not all(map(importlib.util.find_spec, PACKAGES)):
        raise Skip(f"one of {PACKAGES} is missing")
    handlers = rollway.Handler("ours", {"rings.dir": "none"}), logging.FileHandler("theirs")
    usual = dict(name="shop", levelno=20, levelname="INFO", msg=ACCESS[0], args=ACCESS[1:])
    for formatter in formatters().values():
        for more in {}, {"cart": {"tea": [1]}}, {"exc_info": (OSError, OSError("disk"), None)}:
            record = logging.makeLogRecord({**usual, **more})
            for handler in handlers:
                handler.setFormatter(formatter)
                handler.handle(copy.copy(record))
    for handler in handlers:
        handler.close()
    same(text_of("theirs"), text_of("ours"))


parse()
main()
