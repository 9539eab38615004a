"""The exceptions of rollway.Log, and the library's error codes that they stand for."""

from __future__ import annotations

from contextlib import contextmanager
from typing import Iterator, Optional


class Error(Exception):
    """`code` is one of ROLLWAY_E_* in rollway/log.h. `offset` is where a read failed, or the offset
    that was passed to trim(), truncate() or commit(); otherwise it is None."""

    offset: Optional[int] = None

    def __init__(self, message: str, code: int) -> None:
        super().__init__(message, code)
        self.code = code

    def __str__(self) -> str:
        return str(self.args[0])


class CorruptError(Error):
    """Stored data is corrupt. After a read, intact records resume at `next_offset`, if known."""

    next_offset: Optional[int] = None


class TooBigError(Error):
    """The records exceed batch_bytes_max."""


class RangeError(Error):
    """`offset` is below the start of the log or above its end."""


class TruncatedError(Error):
    """The log was truncated before a commit(), or below an iterator. Read again from committed().
    If that raises it too, the log was recreated or restored: open it again."""


class NotFoundError(Error):
    """The log or its parent directory does not exist."""


class LockedError(Error):
    """Another writer has the log open."""


class DiskFullError(Error):
    """There is no space. The log remains usable."""


class StorageError(Error):
    """An I/O operation failed, now or earlier. Close the log and open it again."""


class TimedOutError(Error):
    """The process that writes a shared log did not answer in time. An append stored nothing."""


class InDoubtError(Error):
    """An append to a shared log failed, but its records may be stored."""


_CLASSES: dict[int, type[Error]] = {
    -3: CorruptError,
    -5: TooBigError,
    -7: RangeError,
    -8: NotFoundError,
    -10: LockedError,
    -11: DiskFullError,
    -12: StorageError,
    -13: StorageError,
    -16: TimedOutError,
    -23: TruncatedError,
    -100: InDoubtError,
}

for _class in Error, *_CLASSES.values():
    _class.__module__ = "rollway"  # for tracebacks and pickles


def make_error(message: str, code: int) -> Error:
    return _CLASSES.get(code, Error)(message, code)


@contextmanager
def at_offset(offset: int) -> Iterator[None]:
    try:
        yield
    except Error as error:
        error.offset = offset
        raise
