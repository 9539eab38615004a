"""Which way a handler's lines take: through the process's one logger, or an output of its own."""

from __future__ import annotations

import atexit
import functools
import os
import signal
import weakref
from typing import Any, NoReturn

from ._logger import WAIT_MS, Logger, Output, library
from ._setup import Need, Setup

LAST_SIGNALS = (signal.SIGTERM, signal.SIGHUP)

logger = Logger()
routes: weakref.WeakSet[Route] = weakref.WeakSet()


class Route:
    """It works after close(), too: Python closes handlers that are still used, in dictConfig() and
    before the last atexit functions and destructors."""

    def __init__(self, setup: Setup) -> None:
        self.setup, self.need = setup, setup.need()
        self.output = Output(setup)
        self.is_open = True
        with logger.lock:
            others = [route for route in routes if route.is_open]
            self._refuse_shared_spool(others)
            holders = [route for route in others if route.setup == logger.setup]
            if self.need > max((route.need for route in holders), default=Need.NONE):
                for route in holders:
                    route.output.open()  # now: the process may give up its rights later
                logger.run(setup)
            elif setup != logger.setup:
                self.output.open()
            self.output.setup = setup.for_output()  # for when it has lost the logger
            routes.add(self)
            if self.need:
                for number in LAST_SIGNALS:
                    library().rollway_logger_finish_on(number)
                _finish_at_exit()
                _keep_last_signals()

    def _refuse_shared_spool(self, others: list[Route]) -> None:
        for spool, brokers in self.setup.spools().items():
            if any(route.setup.spools().get(spool, brokers) != brokers for route in others):
                raise ValueError(
                    f"another handler has {spool[2]}brokers with another value, and would send "
                    "this one's lines there: give their appenders different names"
                )

    def put(self, name: str, level: int, packed: bytes) -> None:
        if not logger.put(self.setup, name, level, packed):
            self.output.put(level, packed)

    def flush(self) -> None:
        if self.setup == logger.setup:
            logger.flush()
        self.output.flush()

    def close(self) -> None:
        self.is_open = False
        try:
            self.output.close()
        finally:
            if self.setup == logger.setup:
                logger.flush()


def _close_outputs() -> None:
    for route in list(routes):
        if route.need:
            route.output.close(WAIT_MS / 1000)


@functools.lru_cache(maxsize=None)
def _finish_at_exit() -> None:
    """Python has no hook for os._exit(), by which the workers of multiprocessing end."""
    leave = os._exit

    def _exit(status: int) -> NoReturn:
        try:
            library().rollway_logger_finish()
            _close_outputs()
        finally:
            leave(status)

    _exit.__module__, _exit.__qualname__ = "os", "_exit"  # so that it can be pickled
    os._exit = _exit
    atexit.register(_close_outputs)


@functools.lru_cache(maxsize=None)
def _keep_last_signals() -> None:
    """Servers handle a signal, log their last lines, restore its default action and raise it."""
    set_action = signal.signal

    @functools.wraps(set_action, assigned=("__doc__",))
    def set_and_keep(signalnum: int, handler: Any) -> Any:
        before = set_action(signalnum, handler)
        if signalnum in LAST_SIGNALS:
            library().rollway_logger_finish_on(signalnum)
        return before

    set_and_keep.__module__ = set_and_keep.__qualname__ = "signal"  # so that it can be pickled
    signal.signal = set_and_keep


def _after_fork() -> None:
    logger.after_fork()
    for route in routes:
        route.output.after_fork()


os.register_at_fork(after_in_child=_after_fork)
