"""The logging library as a handler of Python's logging."""

from __future__ import annotations

import logging
import os
import zlib
from typing import Any, Mapping, Optional, Union

from ._fields import pack, pack_any, pack_line
from ._masks import as_called, withhold_masked
from ._route import Route
from ._setup import Setup, script_name

FATAL = 5  # trace, debug, info, warn, error and fatal are Python's levels divided by ten
USUAL_FORMAT = logging.Handler.format
LOGGERS = logging.root.manager.loggerDict


def _file_settings(path: str) -> dict[str, str]:
    quote = '"' if "'" in path else "'"
    if quote == '"' and ("$" in path or '"' in path):  # settings have no way to write it
        raise ValueError(f"a log's path with ' can have neither $ nor \": {path}")
    return {
        "appender.file.type": "file",
        "appender.file.path": quote + path.replace("%", "%%") + quote,
        "appender.file.share": "true",  # each worker of a server may open it
    }


def _setting(value: object) -> str:
    """The library's lists, such as loggers and brokers, have commas between their items."""
    if isinstance(value, (list, tuple, set, frozenset)):
        return ",".join(map(str, value))
    return str(value)


def _default_application(path: Optional[str]) -> str:
    """It must be the same at the next start, and should be that of no other program."""
    if path:
        # The library keeps 63 bytes of it.
        return f"{os.path.basename(path)[:12]}-{zlib.crc32(os.fsencode(path)):08x}"
    return script_name()


class Handler(logging.Handler):
    """Writes records through Rollway's logging library, with `extra` and exceptions as fields.
    With a formatter, its text is the line, as with logging.FileHandler.

    filename: the log file, which is the appender "file".
    settings: those of `man librollway-logger`, such as {"appender.file.format": "json"}.
        Without any appender, lines go to standard error.
    application: the service in a topic, and the name by which the next start finds the lines that
        a kill has left.
    keep_fields: write a formatter's text as the message, and add all fields, also those that
        the formatter masks or leaves out."""

    def __init__(
        self,
        filename: Union[str, os.PathLike[str], None] = None,
        settings: Optional[Mapping[str, object]] = None,
        *,
        application: Optional[str] = None,
        level: Union[int, str] = logging.NOTSET,
        keep_fields: bool = False,
    ) -> None:
        if not isinstance(settings, (Mapping, type(None))):
            raise TypeError('settings is a dict, such as {"appender.file.format": "json"}')
        path = None if filename is None else os.path.abspath(os.fsdecode(filename))
        chosen = _file_settings(path) if path else {}
        for key in settings or ():  # not items(), which leaves dictConfig's ext:// unresolved
            chosen[key] = _setting(settings[key])  # type: ignore[index]
        name = application or _default_application(path)
        self._route = Route(Setup(name, application or script_name(), chosen))
        self._keep_fields = keep_fields
        super().__init__(level)

    def setFormatter(self, fmt: Optional[logging.Formatter]) -> None:
        """basicConfig() gives a formatter to each handler that has none. That one is ignored."""
        is_default = type(fmt) is logging.Formatter and fmt._fmt == logging.BASIC_FORMAT
        self.formatter = None if is_default else fmt

    def handle(self, record: logging.LogRecord) -> Any:
        """Without the handler's lock: a __str__() that takes another lock could deadlock in it."""
        # The logger's filters have had it, or another handler's.
        logger = LOGGERS.get(record.name, logging.root)
        may_be_changed = getattr(logger, "filters", None) or "message" in record.__dict__
        if not self.filters and not may_be_changed:
            self.emit(record)
            return True
        msg, args = as_called(record) if may_be_changed else (record.msg, record.args)
        passed = self.filter(record)
        if passed:
            record = passed if isinstance(passed, logging.LogRecord) else record
            if record.msg is not msg or record.args is not args:
                withhold_masked(record, msg, args)
            self.emit(record)
        return passed

    def emit(self, record: logging.LogRecord) -> None:
        try:
            level = record.levelno // 10 if record.levelno < logging.CRITICAL else FATAL
            if not self.formatter and getattr(self.format, "__func__", None) is USUAL_FORMAT:
                packed = pack(record)
            elif self._keep_fields:
                packed = pack_any(record, self.format)
            else:
                packed = pack_line(record, self.format(record))
            self._route.put(record.name, level, packed)
        except Exception:
            self.handleError(record)

    def flush(self) -> None:
        """Waits up to two seconds until all lines are in their file, or in a broker's spool.
        Raises OSError if lines were lost since the last flush, or a destination is down."""
        self._route.flush()

    def close(self) -> None:
        """Flushes, and raises as flush() does. The handler can still be used."""
        super().close()
        self._route.close()
