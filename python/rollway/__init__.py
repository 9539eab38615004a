"""A durable, append-only log in a directory, in Apache Kafka's format. It needs no server.

    with rollway.Log("events-0") as log:
        log.append(b"hello", key=b"greeting")
        for record in log.read():
            print(record.offset, record.value)

Threads may share a Log. One process writes a directory, or any number with shared=True; others may
open it with read_only=True.

Handler is the logging library, for Python's logging:

    logging.basicConfig(handlers=[rollway.Handler("app.log")])
"""

from __future__ import annotations

import math
import operator
import os
import time
from collections import abc
from contextlib import suppress
from typing import TYPE_CHECKING, AsyncIterator
from typing import Any, Iterable, Iterator, Mapping, NamedTuple, Optional, Sequence, Tuple, Union

from ._errors import CorruptError, DiskFullError, Error, LockedError, NotFoundError, RangeError
from ._errors import InDoubtError, StorageError, TimedOutError, TooBigError, TruncatedError
from ._errors import at_offset, make_error
from ._handler import Handler
from ._library import extension, lib
from ._subclass import route_append_through_extend

if TYPE_CHECKING:
    from . import _native

__all__ = ["Error", "Handler", "Log", "Record"]
__all__ += ["CorruptError", "DiskFullError", "LockedError", "NotFoundError", "RangeError"]
__all__ += ["InDoubtError", "StorageError", "TimedOutError", "TooBigError", "TruncatedError"]
__version__ = lib.rollway_version().decode()

Data = Union[bytes, bytearray, memoryview, str, None]
Headers = Union[Mapping[str, Data], Sequence[Tuple[str, Data]]]

_WAIT_MS = 250  # Ctrl-C and close() get their turn between two waits in the library
_CHOICES = {
    "durability": ("each", "count", "interval", "os"),
    "compression": ("none", "gzip", "snappy", "lz4", "zstd"),
}


class Record(NamedTuple):
    """Text is stored as UTF-8 and read as bytes. Appending ignores `offset`; no time means now."""

    value: Data
    key: Data = None
    headers: Headers = ()
    timestamp_ms: Optional[int] = None
    offset: Optional[int] = None


def _number_of(option: str, value: Any) -> Any:
    if option not in _CHOICES:
        return value
    if value not in _CHOICES[option]:
        raise ValueError(f"{option} is one of {', '.join(_CHOICES[option])}, not {value!r}")
    return _CHOICES[option].index(value)


def _patience(follow: bool, timeout: Optional[float]) -> float:
    """How many seconds a read waits at the end of the log."""
    if timeout is None:
        return math.inf if follow else 0
    if not follow:
        raise ValueError("timeout requires follow=True")
    if not timeout >= 0:
        raise ValueError(f"timeout must be 0 or more seconds, not {timeout!r}")
    return timeout


def _next_wait_ms(deadline: float) -> int:
    return math.ceil(max(0, min(_WAIT_MS, (deadline - time.monotonic()) * 1000)))


class Log:
    """Opens or creates a log. Options are the fields of rollway_log_options, such as read_only,
    shared, lock_timeout_ms, retention_ms, retention_bytes, retention_committed, durability ("each",
    "count", "interval", "os") and compression ("zstd", ...).
    """

    def __init_subclass__(cls, **arguments: Any) -> None:
        super().__init_subclass__(**arguments)
        route_append_through_extend(cls, Log, Record)

    def __init__(self, directory: Union[str, os.PathLike[str]], **options: Any) -> None:
        path = os.fsencode(directory)
        if b"\0" in path:
            raise ValueError("the directory's name has a null byte")
        if options.get("shared"):  # a child opens it again, perhaps in another working directory
            path = path and os.path.join(os.getcwdb(), path)
        numbers = {option: _number_of(option, value) for option, value in options.items()}
        # It is loaded only here, so that Handler also works on a Python that cannot load it.
        if TYPE_CHECKING:
            self._native = _native
        else:
            self._native = extension()
        self._handle = self.__open(path, numbers)

    def __open(self, path: bytes, options: dict[str, int]) -> _native.Handle:
        timeout_ms = operator.index(options.get("lock_timeout_ms", 0))
        deadline = math.inf if timeout_ms == -1 else time.monotonic() + timeout_ms / 1000
        while True:
            if timeout_ms == -1 or timeout_ms > 0:  # the library rejects the others, or chooses
                options["lock_timeout_ms"] = max(1, _next_wait_ms(deadline))
            try:
                return self._native.open(path, options, make_error, Record, abc.Mapping)
            except LockedError:
                if time.monotonic() >= deadline:
                    raise

    def __enter__(self) -> Log:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __del__(self) -> None:
        self.close()

    def close(self) -> None:
        """Makes all durable. Readers that go on get a ValueError."""
        if hasattr(self, "_handle"):  # __del__() also runs after a failed __init__()
            self._native.close(self._handle)

    def append(
        self, value: Data, key: Data = None, headers: Headers = (), timestamp_ms: int | None = None
    ) -> int:
        """Returns the record's offset; by default, when it is on disk. In a subclass that
        overrides extend() but not append(), the record passes through that extend()."""
        return self._native.append(self._handle, value, key, headers, timestamp_ms)

    def extend(self, records: Iterable[Union[Record, Data]]) -> int:
        """Appends all or none, as one batch. Returns the offset of the first."""
        if isinstance(records, (str, bytes, Record)):
            raise TypeError("extend() takes many records; append() takes one")
        return self._native.extend(self._handle, records)

    def read(
        self,
        offset: Optional[int] = None,
        follow: bool = False,
        *,
        start_offset: Optional[int] = None,
        timeout: Optional[float] = None,
    ) -> Iterator[Record]:
        """From `offset`, or the start, to the end. With `follow` it waits for more, and ends when
        none has arrived for `timeout` seconds. `start_offset` is another name for `offset`."""
        if offset is not None and start_offset is not None:
            raise TypeError("read() takes offset or start_offset, not both")
        return self._read(start_offset if offset is None else offset, _patience(follow, timeout))

    def aread(
        self, offset: Optional[int] = None, follow: bool = False, *, timeout: Optional[float] = None
    ) -> AsyncIterator[Record]:
        """read() for `async for`. It does not block the event loop, and loses no record when a
        wait is cancelled."""
        from ._async import AsyncReader  # importing asyncio is slow

        return AsyncReader(self._read(offset, _patience(follow, timeout), announces_waits=True))

    def get(self, offset: int) -> Optional[Record]:
        """The record at `offset`; None if it was deleted, or is not appended yet."""
        self._native.refresh(self._handle)
        try:
            record = next(self.read(operator.index(offset)), None)
        except RangeError:
            return None
        return record if record is not None and record.offset == offset else None

    def _read(
        self, offset: Optional[int], patience: float, announces_waits: bool = False
    ) -> Iterator[Any]:
        """Yields records, and with `announces_waits` None before each wait."""
        native, cursor = self._native, None
        next_record = native.cursor_next
        try:
            if offset is None:
                native.refresh(self._handle)
            first = self.start_offset if offset is None else offset
            while True:
                try:
                    cursor = native.cursor_new(self._handle, first)
                    record = next_record(cursor)
                    break
                except RangeError:
                    if offset is not None or self.start_offset <= first:
                        raise
                    first = self.start_offset  # retention has just moved it
            while True:
                while record is not None:
                    yield record
                    record = next_record(cursor)
                if patience:
                    record = yield from self.__wait(cursor, patience, announces_waits)
                if record is None:
                    return
        except Error as error:
            self.__locate(error, offset if cursor is None else native.cursor_offset(cursor))
            raise

    def __wait(
        self, cursor: _native.Cursor, patience: float, announces: bool
    ) -> abc.Generator[None, None, Optional[Record]]:
        deadline = None
        while True:
            if announces:
                yield None
            deadline = deadline or time.monotonic() + patience
            self._native.cursor_wait(cursor, _next_wait_ms(deadline))
            record = self._native.cursor_next(cursor)
            if record is not None or time.monotonic() >= deadline:
                return record

    def __locate(self, error: Error, offset: Optional[int]) -> None:
        error.offset = offset
        if isinstance(error, CorruptError) and offset is not None:
            with suppress(Error):  # the first error is the one to report
                error.next_offset = self._native.find_intact(self._handle, offset)

    def commit(self, reader: str, offset: int) -> None:
        """Durably stores the offset of the next record that the named reader will process. A
        read-only log can commit too. After a truncation, it raises TruncatedError until
        committed(reader) is called on this Log."""
        with at_offset(offset):
            self._native.commit(self._handle, reader, offset)

    def committed(self, reader: str) -> Optional[int]:
        """The reader's committed offset, or None, which read() takes for the start."""
        return self._native.committed(self._handle, reader)

    def forget(self, reader: str) -> None:
        """Deletes the reader's committed offset."""
        self._native.forget(self._handle, reader)

    def refresh(self) -> None:
        """Updates the offsets and the size of a read-only log."""
        self._native.refresh(self._handle)

    @property
    def start_offset(self) -> int:
        """Of the first record that is still there."""
        return self._native.start_offset(self._handle)

    @property
    def end_offset(self) -> int:
        """Of the next record to be appended."""
        return self._native.end_offset(self._handle)

    @property
    def durable_offset(self) -> int:
        """All below it survives a power cut."""
        return self._native.durable_offset(self._handle)

    @property
    def size(self) -> int:
        """In bytes."""
        return self._native.size(self._handle)

    @property
    def cut_bytes(self) -> int:
        """What opening cut off, because a crash had left it unfinished."""
        return self._native.cut_bytes(self._handle)

    def find_time(self, timestamp_ms: int) -> Optional[int]:
        """The first offset with that time or a later one; None if there is none."""
        return self._native.find_time(self._handle, timestamp_ms)

    def flush(self) -> None:
        """Makes durable all that was appended."""
        self._native.flush(self._handle)

    def truncate(self, offset: int) -> None:
        """Removes the records from `offset` on."""
        with at_offset(offset):
            self._native.truncate(self._handle, offset)

    def trim(self, offset: int) -> None:
        """Removes the records below `offset`."""
        with at_offset(offset):
            self._native.trim(self._handle, offset)

    def retain(self) -> int:
        """Applies retention now. Returns how many segments it has deleted since the last call."""
        return self._native.retain(self._handle)

    def compact(self, **options: int) -> int:
        """Keeps only the latest record of each key, and all without one. Returns the bytes freed.
        Options: delete_retention_ms, min_lag_ms, memory_bytes."""
        return self._native.compact(self._handle, options)

    def verify(self) -> dict[str, int]:
        """Checks everything. Damage shows in "bad_batches" and "bad_index_entries"."""
        return self._native.verify(self._handle)
