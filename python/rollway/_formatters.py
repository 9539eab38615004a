"""Keeps out of a line's fields what a formatter has taken out of its text, and nothing else.

A formatter is code, so it is found out by trials with copies of the record. A field is withheld if

1. it repeats a word that the formatter has removed from the message or the traceback,
2. the formatter would mask it in a message, as key=value or "key": value,
3. the formatter reads it, or writes every key, and yet does not show all of its value.
"""

from __future__ import annotations

import copy
import functools
import logging
import re
from math import isfinite
from typing import Any, Callable, Optional

from ._fields import NOT_FIELDS, add, encode_json, name_of, pack_any, tagged, text_of
from ._masks import extra_of, message_with
from ._removed import Text

Render = Callable[[logging.LogRecord], str]

FORMATTING = ("format", "formatMessage", "formatException", "formatStack")
STYLES = (logging.PercentStyle, logging.StrFormatStyle, logging.StringTemplateStyle)
FRAMES = re.compile(r'^([ |]*)  File ".*\n(?:\1    .*\n)*|Traceback \(most recent.*', re.MULTILINE)
# %(card).4s, {card:.4}, {user[name]} and {user.name}; not a rounded number such as %(price).2f.
PARTIAL = re.compile(r"%\((\w+)\)[-\d]*\.\d+[sra]|\{(\w+)(?:[.\[]|[!:][^{}]*\.\d+s?\})")
UNKNOWN_KEY = "rollwaytrial"


@functools.lru_cache(maxsize=64)
def _shows_part_of_an_extra(form: str) -> bool:
    return not NOT_FIELDS.issuperset("".join(key) for key in PARTIAL.findall(form))


def may_mask(formatter: logging.Formatter) -> bool:
    """Whether code other than that of logging makes more of its text than the time, or its format
    shows only a part of an extra."""
    for name in FORMATTING:
        method = getattr(formatter, name, None)
        if getattr(method, "__func__", None) is not getattr(logging.Formatter, name):
            return True
    if type(getattr(formatter, "_style", None)) not in STYLES:
        return True
    return _shows_part_of_an_extra(formatter._style._fmt)


def copy_of(record: logging.LogRecord) -> logging.LogRecord:
    """The same as copy.copy(), and several times faster for the usual class."""
    if type(record) is not logging.LogRecord:
        return copy.copy(record)
    other = object.__new__(logging.LogRecord)
    other.__dict__ = record.__dict__.copy()
    return other


def render_by_copies(formatter: logging.Formatter) -> Render:
    """For trials, which must not advance a formatter that counts its lines."""
    before = copy.copy(formatter)
    return lambda record: copy.copy(before).format(record)


def _written(value: object) -> str:
    return tagged(value)[1:]


def _as_member(key: str, value: object) -> str:
    is_scalar = type(value) in (int, bool) or type(value) is float and isfinite(value)
    if type(value) is str:
        return f'"{key}": {encode_json(value)}'
    return f'"{key}": {_written(value) if is_scalar else _written([value])[1:-1]}'


class Trials:
    """record: as it was before the formatter made `text` of it."""

    def __init__(self, record: logging.LogRecord, render: Render, text: Text) -> None:
        self._record, self._render, self._text = record, render, text
        self._extra = extra_of(record)
        self._members = {key: _as_member(key, value) for key, value in self._extra.items()}

    def _run(self, changes: dict[str, Any], *without: str) -> Optional[Text]:
        """None: the formatter fails."""
        trial = copy_of(self._record)
        vars(trial).update(changes)
        for key in without:
            del vars(trial)[key]
        try:
            return Text(self._render(trial))
        except Exception:
            return None

    def _masks(self, message: str) -> bool:
        tried = self._run({"msg": message, "args": ()})
        return not tried or bool(tried.lacks(message))

    def masked_in_a_message(self) -> set[str]:
        probes = [(k, f"{k}={text_of(v)}") for k, v in self._extra.items()]
        probes += self._members.items()
        # One by one only if need be, and then without the others: long messages may be cut.
        if not self._masks(" ".join(probe for _, probe in probes)):
            return set()
        return {key for key, probe in probes if self._masks(probe)}

    def _is_unchanged(self, tried: Optional[Text]) -> bool:
        """Except for words that change by themselves, such as the time of formatting."""
        if not tried or tried.plain == self._text.plain:
            return bool(tried)
        first, words, again = (t.words() for t in (self._text, tried, self._run({}) or self._text))
        if first == again or not len(first) == len(words) == len(again):
            return False
        return all(a == b or a != c for a, b, c in zip(first, words, again))

    def read_but_not_shown(self) -> set[str]:
        message = Text(message_with(self._record.msg, self._record.args))
        unseen = [k for k, m in self._members.items() if not self._text.has(m) or message.has(m)]
        if not unseen:
            return set()
        with_unknown = self._run({UNKNOWN_KEY: UNKNOWN_KEY})
        writes_all = not with_unknown or UNKNOWN_KEY in with_unknown.plain
        if not writes_all and self._is_unchanged(self._run({}, *self._extra)):
            return set()
        keys = set()
        for key in unseen:
            value = self._extra[key]
            other = self._run({}, key) or self._run({key: "" if isinstance(value, str) else 0})
            if not writes_all and self._is_unchanged(other):
                continue
            forms = text_of(value), _written(value)
            if not any(self._text.adds(form, other or Text("")) for form in forms):
                keys.add(key)
        return keys

    def withheld(self) -> set[str]:
        return self.masked_in_a_message() | self.read_but_not_shown()


def _traceback(record: logging.LogRecord) -> str:
    if not record.exc_text and isinstance(record.exc_info, tuple) and record.exc_info[0]:
        return logging.Formatter().formatException(record.exc_info)
    return record.exc_text or ""


def _withhold_exception(record: logging.LogRecord, trace: str, text: Text) -> set[str]:
    """For a traceback that was changed or left out. Returns the words that are masked in it."""
    extra = extra_of(record)
    kind, error, _ = record.exc_info if isinstance(record.exc_info, tuple) else (None, None, None)
    record.exc_info = record.exc_text = None
    gone = text.lacks(FRAMES.sub("", trace + "\n"))
    if not kind:
        return gone
    add(vars(record), "exception.type", name_of(kind))
    message = text_of(error)
    if not text.lacks(message) and not Text(message).repeats(gone):
        add(vars(record), "exception.message", message)
    elif text.lacks(kind.__name__):  # it writes no exceptions, so their words are no secrets
        quoting = [value for value in extra.values() if message in text_of(value)]
        return text.lacks(message) if quoting else set()
    return gone


def pack_unless_masked(
    record: logging.LogRecord, render: Render, trial_render: Render,
    known: Optional[list[str]] = None,
) -> bytes:
    """known: the result of the trials, if they need not be run."""
    before, extra = copy_of(record), extra_of(record)  # formatters change records
    message, trace = message_with(record.msg, record.args), _traceback(record)
    formatted = render(record)
    if not isinstance(formatted, str):
        raise TypeError(f"the formatter returned {type(formatted).__name__}, not str")
    text, kept = Text(formatted), copy_of(before)
    gone = text.lacks(message) if extra else set()
    if trace and text.lacks(trace):
        gone |= _withhold_exception(kept, trace, text)
    if before.stack_info and text.lacks(before.stack_info):
        kept.stack_info = None
    withheld = set(known or ())
    if extra and known is None:
        withheld = Trials(before, trial_render, text).withheld()
    for key, value in extra.items():
        now = vars(record).get(key, formatted)  # one that was taken off has to be in the text
        if now is not value and Text(text_of(now)).lacks(text_of(value)):
            withheld.add(key)
        if gone and Text(_written(value)).repeats(gone):
            withheld.add(key)
    keys = [key for key in extra if key in withheld and extra[key] is not None]
    for key in keys:
        del vars(kept)[key]
    if keys:
        add(vars(kept), "withheld", keys)
    return pack_any(kept, lambda _: formatted)
