"""rollway/logger.h, as ctypes sees it: the one logger that a process has, and outputs."""

from __future__ import annotations

import functools
import os
import threading
from ctypes import POINTER, Structure, c_char, c_char_p, c_int, c_int64, c_size_t, c_uint, c_uint64
from ctypes import c_void_p, sizeof
from typing import Any

from ._library import load
from ._setup import Setup


class Options(Structure):
    _fields_ = [("size", c_size_t), ("name", c_char_p), ("file", c_char_p), ("settings", c_char_p)]


class AppenderStats(Structure):
    """Up to the one member that is needed."""

    _fields_ = [("size", c_size_t), ("name_and_type", c_char * 80), ("counts", c_uint64 * 14),
                ("breaker", c_int)]


FUNCTIONS = {
    "logger_start": [c_int, POINTER(Options)],
    "logger_error": [c_char_p],
    "logger_get": [c_void_p, c_char_p],
    "logger_flush": [c_int, c_int],
    "logger_close": [c_int64, c_int],
    "logger_get_appender_stats": [c_int, c_uint, POINTER(AppenderStats)],
    "logger_finish": [None],
    "logger_finish_on": [c_int, c_int],
    "output_open": [c_int, POINTER(Options), POINTER(c_void_p)],
    "output_write": [c_int, c_void_p, c_int, c_char_p, c_size_t],
    "output_flush": [c_int, c_void_p],
    "output_close": [c_int, c_void_p],
}
WAIT_MS = 2000  # as long as exit() waits for a stalled destination
KEPT_NAMES_MAX = 1000  # a logger is never freed; without one, the library reads the record's name
E_INVAL, E_TIMEOUT = -2, -16
_size_t = functools.lru_cache(maxsize=1024)(c_size_t)


@functools.lru_cache(maxsize=None)
def library() -> Any:
    return load("librollway-logger.so.0", FUNCTIONS)


def _options(setup: Setup) -> Options:
    escapes = str.maketrans({"\\": r"\\", "\n": r"\n", "\r": r"\r"})
    text = "\n".join(f"{k} = {v}".translate(escapes) for k, v in setup.with_defaults().items())
    if "\0" in text:
        raise ValueError("a setting or the file's name has a null byte")
    return Options(sizeof(Options), os.fsencode(setup.application), None, os.fsencode(text))


def _error(code: int) -> Exception:
    why = os.fsdecode(library().rollway_logger_error())
    return ValueError(why) if code == E_INVAL else OSError(why)


class Output:
    """Each call writes its line itself. It opens when it is needed."""

    _handle: c_void_p | None = None

    def __init__(self, setup: Setup) -> None:
        self.setup, self._lib = setup, library()
        self.after_fork()

    def after_fork(self) -> None:
        self._lock = threading.RLock()

    def open(self) -> c_void_p:
        with self._lock:
            if not self._handle:
                handle = c_void_p()
                code = self._lib.rollway_output_open(_options(self.setup), handle)
                if code:
                    raise _error(code)
                self._handle = handle
            return self._handle

    def put(self, level: int, packed: bytes) -> None:
        size = len(packed)
        with self._lock:
            code = self._lib.rollway_output_write(self._handle or self.open(), level, packed, size)
            if code:
                self._wait(code)

    def flush(self) -> None:
        with self._lock:
            self._wait(E_TIMEOUT)

    def _wait(self, code: int) -> None:
        """For a slow reader without limit, as StreamHandler does. Signal handlers run meanwhile."""
        while code == E_TIMEOUT:
            code = self._lib.rollway_output_flush(self._handle) if self._handle else 0
        if code:
            raise _error(code)

    def close(self, seconds: float = -1) -> None:
        """seconds: how long it waits for a thread that is writing."""
        if not self._handle or not self._lock.acquire(timeout=seconds):
            return
        try:
            handle, self._handle = self._handle, None
            code = self._lib.rollway_output_close(handle)
        finally:
            self._lock.release()
        if code:
            raise _error(code)

    def __del__(self) -> None:
        self.close(0)


class Logger:
    """Once started it runs until the process ends."""

    def __init__(self) -> None:
        self.setup: Setup | None = None
        self._lib: Any = None
        self._log: Any = None
        self._by_name: dict[str, c_void_p] = {}
        self.after_fork()

    def after_fork(self) -> None:
        # Keeps other threads' records out of a restart. It is reentrant for signal handlers and
        # destructors, whose records go to their outputs meanwhile.
        self.lock = threading.RLock()

    def run(self, setup: Setup) -> None:
        """Starts it, unless it runs with this setup. After an error it runs as it did before."""
        with self.lock:
            if setup == self.setup:
                return
            self._lib, options = library(), _options(setup)
            # Without argtypes, whose conversions would take longer than the call.
            self._log = self._lib.rollway_write_packed
            self._log.restype = None
            before, self.setup = self.setup, None
            if before:
                self._lib.rollway_logger_finish()
                self._lib.rollway_logger_close(WAIT_MS)
            code = self._lib.rollway_logger_start(options)
            if code:
                error = _error(code)
                if before and not self._lib.rollway_logger_start(_options(before)):
                    self.setup = before
                raise error
            self.setup = setup

    def put(self, setup: Setup, name: str, level: int, packed: bytes) -> bool:
        """False: it does not run with this setup."""
        with self.lock:
            if setup is not self.setup and setup != self.setup:
                return False
            logger = self._by_name.get(name)
            if logger is None and len(self._by_name) < KEPT_NAMES_MAX:
                encoded = str(name).encode(errors="backslashreplace")
                logger = self._by_name[name] = c_void_p(self._lib.rollway_logger_get(encoded))
            self._log(logger, level, packed, _size_t(len(packed)))
        return True

    def flush(self) -> None:
        """A destination that is only slow is no error: its lines stay queued."""
        code = self._lib.rollway_logger_flush(WAIT_MS)
        if code and (code != E_TIMEOUT or self._has_open_breaker()):
            raise _error(code)

    def _has_open_breaker(self) -> bool:
        stats, i = AppenderStats(sizeof(AppenderStats)), 0
        while not stats.breaker and self._lib.rollway_logger_get_appender_stats(i, stats) == 0:
            i += 1
        return bool(stats.breaker)
