"""rollway.Handler with the formatters of python-json-logger, structlog, Celery and uvicorn."""

from __future__ import annotations

import copy
import functools
import importlib.util
import json
import logging
import sys
import uuid
from typing import Any, Callable

import rollway
from kit import Skip, main, parse, same, scenario
from kit.stock_formatters import ACCESS, PACKAGES, formatters, json_class, of_structlog

SECRET = "opensesame"


class Token:
    def __str__(self) -> str:
        return SECRET

    def __repr__(self) -> str:
        return "Token(***)"


class WithTrials(rollway.Handler):
    """A handler with a format() of its own tries every record."""

    def format(self, record: logging.LogRecord) -> str:
        return super().format(record)


def start(name: str = "app.log", kind: type = rollway.Handler) -> Any:
    if not all(map(importlib.util.find_spec, PACKAGES)):
        raise Skip(f"one of {PACKAGES} is missing")
    return kind(name, {"appender.file.format": "json", "mode": "sync", "rings.dir": "none"})


def record(**extra: Any) -> logging.LogRecord:
    usual = dict(name="shop", levelno=20, levelname="INFO", msg=ACCESS[0], args=ACCESS[1:])
    return logging.makeLogRecord({**usual, **extra})


def line_of(handler: Any, logged: logging.LogRecord, name: str = "app.log") -> dict[str, Any]:
    with open(name, encoding="utf-8") as file:
        file.seek(0, 2)
        handler.handle(copy.copy(logged))
        return {**json.load(file), "time": None}


@scenario("a stock formatter runs once for a record")
def runs_once() -> None:
    handler = start()
    for name, formatter in formatters().items():
        handler.setFormatter(formatter)
        for order in range(3):
            calls: list[object] = []
            sys.setprofile(lambda frame, event, _: calls.append((event, frame.f_code)))
            handler.handle(record(order=order, cart={"tea": [order]}, id=uuid.uuid4()))
            sys.setprofile(None)
        same(1, calls.count(("call", type(formatter).format.__code__)), name)


@scenario("remembered trials give the same lines as trials of each record")
def same_lines() -> None:
    handler, reference = start(), start("reference.log", WithTrials)
    stock = formatters()
    hiding = json_class()(reserved_attrs=[*vars(record()), "pin"])
    cutting = type(stock["uvicorn"])("%(pin).4s %(message)s")
    error = OSError, OSError("disk"), None
    others: list[dict[str, Any]] = [
        {}, {"_private": "hidden"}, {"exc_info": error}, {"level": "high"}, {"nul": "a\0b"},
    ]
    for formatter in *stock.values(), hiding, cutting:
        handler.formatter = reference.formatter = formatter
        for pin in None, "", "ab", SECRET, 7, 1.5, 'Köln "a"\n', [{"a": True}], Token(), [Token()]:
            for more in others:
                logged = record(pin=pin, order=815, **more)
                same(line_of(reference, logged, "reference.log"), line_of(handler, logged))


@scenario("masking code in a stock formatter is found, also if it is added later")
def added_masks() -> None:
    def masking(original: Callable[..., str]) -> Callable[..., str]:
        return functools.wraps(original)(lambda *a, **k: original(*a, **k).replace(SECRET, "***"))

    def patch(owner: Any, name: str) -> None:
        setattr(owner, name, masking(getattr(owner, name)))

    handler = start()
    renderer = importlib.import_module("structlog").processors.JSONRenderer
    cases: list[tuple[Any, Callable[[Any], None]]] = [
        (json_class()(), lambda f: patch(f, "json_serializer")),
        (type("Own", (json_class(),), {})(), lambda f: patch(type(f), "format")),
        (of_structlog(renderer()), lambda f: f.processors.append(masking(lambda *a: str(a[2])))),
        (of_structlog(renderer()), lambda f: patch(f.processors[-1], "_dumps")),
        (formatters()["Celery"], lambda f: patch(f, "formatMessage")),
        (formatters()["uvicorn"], lambda f: patch(f._style, "format")),
    ]
    for formatter, add_mask in cases:
        handler.setFormatter(formatter)
        for i in range(6):
            if i == 3:
                add_mask(formatter)
            same("tea", line_of(handler, record(note="tea", order=7))["note"])
        line = line_of(handler, record(note=SECRET, order=7))
        same((False, ["note"], 7), (SECRET in str(line), line["withheld"], line["order"]))


@scenario("a plain format that shows a part of an extra withholds the rest")
def partial_values() -> None:
    handler = start()
    cases: list[tuple[str, Any, object]] = [
        ("%(pin).4s", "%", SECRET), ("{pin:.4}", "{", SECRET),
        ("{pin[name]}", "{", {"name": "door", "code": SECRET}), ("{pin[0]}", "{", ["door", SECRET]),
    ]
    for form, style, pin in cases:
        handler.setFormatter(logging.Formatter(form, style=style))
        line = line_of(handler, record(pin=pin))
        same((False, ["pin"]), (SECRET in str(line), line["withheld"]), form)
    handler.setFormatter(logging.Formatter("%(message)s %(price).2f"))
    same(1.234, line_of(handler, record(price=1.234))["price"])


parse()
main()
