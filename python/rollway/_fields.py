"""Turns a LogRecord into the strings of rollway_log_packed(). No value can make that fail."""

from __future__ import annotations

import json
import logging
import sys
import threading
import traceback
from itertools import filterfalse
from math import isfinite
from typing import Any, Callable, Iterable, Optional

Format = Optional[Callable[[logging.LogRecord], str]]

# What a record has without `extra`; then what formatters and structlog's wrap_for_formatter add.
NOT_FIELDS = frozenset(
    [*vars(logging.LogRecord("", 0, "", 0, "", (), None)), "message", "asctime", "_logger", "_name"]
)
WITHHELD = "_withheld"  # of a record: the keys of its extra that have what a filter has masked
FIELDS_MAX, BYTES_MAX = 64, 60 * 1024  # those of rollway_log_packed()
HEAD = 5  # strings before the first key
NESTING_MAX = 2  # conversions within each other, of objects that log when they are converted


class Nesting(threading.local):
    depth = 0


nesting = Nesting()


def text_of(value: object) -> str:
    if type(value) is str:
        return value
    if isinstance(value, (bytes, bytearray)):
        return value.decode(errors="backslashreplace")
    if nesting.depth >= NESTING_MAX:
        return object.__repr__(value)
    nesting.depth += 1
    try:
        return str(value)
    except Exception as e:
        return f"<{type(value).__name__}: str() raised {type(e).__name__}>"
    finally:
        nesting.depth -= 1


encode_json = json.JSONEncoder(
    ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=text_of
).encode


def tagged(value: object) -> str:
    """With the letter that says whether it is text or JSON."""
    if type(value) is str:
        return "s" + value
    if isinstance(value, float) and isfinite(value):
        return "j" + float.__repr__(value)
    if value is None:
        return "jnull"
    if isinstance(value, bool):
        return "jtrue" if value else "jfalse"
    if isinstance(value, (dict, list, tuple, int)):
        try:
            if type(value) is int:
                return f"j{value}"
            text = encode_json(value)
            text.encode()  # an escaped lone surrogate would be JSON that many readers refuse
            return "j" + text
        except Exception:
            pass  # it contains itself, a NaN, or a key that JSON does not have
    return "s" + text_of(value)


def add(fields: dict[Any, Any], key: object, value: object) -> None:
    """A field that has this key already gets an underscore, as with the library's own keys."""
    if key in fields:
        add(fields, f"{key}_", fields.pop(key))
    fields[key] = value


def name_of(kind: type) -> str:
    module = "" if kind.__module__ in ("builtins", "__main__") else f"{kind.__module__}."
    return module + kind.__qualname__


def add_exception(fields: dict[Any, Any], exc_info: Any, exc_text: Optional[str] = None) -> None:
    """exc_info: in any form that a logging call or structlog takes. exc_text: the traceback as a
    filter or formatter has left it, perhaps masked."""
    if not isinstance(exc_info, (tuple, BaseException)):
        exc_info = sys.exc_info()
    if isinstance(exc_info, BaseException):
        exc_info = type(exc_info), exc_info, exc_info.__traceback__
    kind, error, _ = exc_info
    if error is None:
        return
    add(fields, "exception.type", name_of(kind))
    message = text_of(error)
    if not exc_text or not message or f": {message}\n" in f"{exc_text}\n":
        add(fields, "exception.message", message)
    try:
        trace = exc_text or "".join(traceback.format_exception(*exc_info)).rstrip()
    except Exception as e:  # while the interpreter ends, it may be unable to import
        trace = f"<format_exception() raised {type(e).__name__}>"
    add(fields, "exception.stacktrace", trace)


def take_event(record: logging.LogRecord, event: dict[Any, Any], fields: dict[Any, Any]) -> str:
    """A dict in the place of the message, as structlog passes it. Returns the message."""
    for key, value in event.items():
        add(fields, key, value)
    if fields.get("exc_info"):
        add_exception(fields, fields.pop("exc_info"))
    for key, shown in ("level", record.levelname.lower()), ("logger", record.name):
        if isinstance(fields.get(key), str) and fields[key] == shown:
            del fields[key]
    for key in "event", "message", "msg":
        if key in fields:
            return text_of(fields.pop(key))
    return ""


def message_of(record: logging.LogRecord, formatter: Format, fields: dict[Any, Any]) -> str:
    try:
        if formatter:
            return formatter(record)
        is_usual = type(record).getMessage is logging.LogRecord.getMessage  # another may mask
        if isinstance(record.msg, dict) and not record.args and is_usual:
            return take_event(record, record.msg, fields)
        return record.getMessage()
    except Exception as e:
        add(fields, "args", record.args)
        add(fields, "format_error", f"{type(e).__name__}: {text_of(e)}")
        return text_of(record.msg)


def pack(record: logging.LogRecord) -> bytes:
    """For the usual record, this makes in half the time what pack_any() would."""
    has_traceback = record.exc_info or record.exc_text or record.stack_info
    if has_traceback or type(record.msg) is not str or WITHHELD in record.__dict__:
        return pack_any(record, None)
    try:
        values = record.__dict__
        keys = () if NOT_FIELDS.issuperset(values) else filterfalse(NOT_FIELDS.__contains__, values)
        return pack_usual(values, record.getMessage(), keys)
    except Exception:
        return pack_any(record, None)


def pack_line(record: logging.LogRecord, line: str) -> bytes:
    """A formatter's text, and nothing else that the record has."""
    if not isinstance(line, str):
        raise TypeError(f"the formatter returned {type(line).__name__}, not str")
    text = f"{record.name}\0{record.pathname}\0{record.lineno}\0{record.funcName}\0{line}\0\0l\0"
    packed = text.encode("utf-8", "backslashreplace")
    if len(packed) <= BYTES_MAX and packed.count(0) == HEAD + 2:
        return packed
    return join([record.name, record.pathname, str(record.lineno), record.funcName, line, "", "l"])


def pack_usual(values: dict[str, Any], message: str, keys: Iterable[str]) -> bytes:
    """values: a record's attributes. Raises ValueError for a record that needs pack_any()."""
    text = (f"{values['name']}\0{values['pathname']}\0{values['lineno']}\0"
            f"{values['funcName']}\0{message}\0")
    count = HEAD
    for key in keys:
        value = values[key]
        kind = type(value)
        if kind is str:
            text += f"{key}\0s{value}\0"
        elif kind is int or kind is float and isfinite(value):
            text += f"{key}\0j{value!r}\0"
        elif kind is bool:
            text += f"{key}\0jtrue\0" if value else f"{key}\0jfalse\0"
        else:
            text += f"{key}\0{tagged(value)}\0"
        count += 2
    packed = text.encode()
    if len(packed) <= BYTES_MAX and packed.count(0) == count < HEAD + 2 * FIELDS_MAX:
        return packed
    raise ValueError("the record is too large, or has a NUL")


def pack_any(record: logging.LogRecord, formatter: Format) -> bytes:
    fields = {key: value for key, value in vars(record).items() if key not in NOT_FIELDS}
    for key in fields.pop(WITHHELD, ()):
        fields[key] = "[masked]"
    message = message_of(record, formatter, fields)
    if record.exc_info:
        add_exception(fields, record.exc_info, record.exc_text)
    elif record.exc_text:
        add(fields, "exception.stacktrace", record.exc_text)
    if record.stack_info:
        add(fields, "stack", record.stack_info)
    if len(fields) >= FIELDS_MAX:  # one is left for "truncated"
        items = list(fields.items())
        fields = dict(items[: FIELDS_MAX - 2], more_fields=dict(items[FIELDS_MAX - 2:]))
    strings = [record.name, record.pathname, str(record.lineno), record.funcName, message]
    for key, value in fields.items():
        strings += key, tagged(value)
    return join(strings)


def join(strings: list[Any]) -> bytes:
    try:
        packed = ("\0".join(strings) + "\0").encode()
        if len(packed) <= BYTES_MAX and packed.count(0) == len(strings):
            return packed
    except (TypeError, UnicodeError):
        pass
    # Some are no text, have a NUL or a lone surrogate, or are too long.
    parts = [text_of(s).replace("\0", r"\x00").encode(errors="backslashreplace") for s in strings]
    if sum(map(len, parts)) + len(parts) > BYTES_MAX:
        parts += b"truncated", b"jtrue"
        shorten(parts, BYTES_MAX - len(parts))
    return b"\0".join(parts) + b"\0"


def shorten(parts: list[bytes], room: int) -> None:
    """The longest ones share what the others leave. They lose their middle, since a traceback has
    its cause at the end."""
    gap = b" [...] "
    for done, i in enumerate(sorted(range(len(parts)), key=lambda i: len(parts[i]))):
        share, part = room // (len(parts) - done), parts[i]
        if len(part) > share:
            half = (share - len(gap)) // 2
            is_value = i > HEAD and (i - HEAD) % 2 == 1
            cut = (b"s" + part[1:half] if is_value else part[:half]) + gap + part[-half:]
            parts[i] = cut.decode(errors="ignore").encode()  # without half a character
        room -= len(parts[i])
