"""Runs functions in forked processes, as many at a time as script/test has places for."""

import contextlib
import os
import signal
import time
from collections.abc import Callable, Generator, Iterable, Sequence
from typing import BinaryIO

from . import places

POLL_SECONDS = 0.02


def _fork(function: Callable[[], bool], has_own_session: bool) -> int:
    """Where the kernel shares the cores among sessions, scenarios in one session would together get
    no more than another job's single scenario."""
    child = os.fork()
    if not child:
        passed = False
        try:
            if has_own_session:
                os.setsid()
            passed = function()
        finally:
            os._exit(0 if passed else 1)  # a client's threads may wait for a cluster that is gone
    return child


def _await_end(children: Iterable[int]) -> int | None:
    """None if none ends before it is time to look for a place again."""
    for _ in range(int(places.RETRY_SECONDS / POLL_SECONDS)):
        for child in children:
            if os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT | os.WNOHANG):
                return child
        time.sleep(POLL_SECONDS)
    return None


def _collect(child: int) -> int:
    """Ends it, and what it has left behind in a session of its own. Returns its status."""
    os.kill(child, signal.SIGKILL)
    with contextlib.suppress(ProcessLookupError):
        os.killpg(child, signal.SIGKILL)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def run_each(functions: Sequence[Callable[[], bool]],
             directory: str) -> Generator[tuple[int, int], None, None]:
    """Yields each function's index and status as it ends: 0 if it returned true, 1 if not, or a
    negated signal. The first runs in the place of this program, and the others wait for a place in
    `directory`. Without one they run in turn.

    A program's scenarios are alike, and would all load the machine at the same moment. So they get
    at most half of the places."""
    at_once_max = max(1, len(os.listdir(directory)) // 2) if directory else 1
    running: dict[int, int] = {}  # the index, by process
    taken: list[BinaryIO] = []
    started = 0
    try:
        while running or started < len(functions):
            is_due = started < len(functions) and len(running) < at_once_max
            if is_due and len(running) > len(taken) and (place := places.take(directory)):
                taken.append(place)
            if is_due and len(running) <= len(taken):
                running[_fork(functions[started], has_own_session=bool(directory))] = started
                started += 1
                continue
            while len(taken) >= len(running):
                places.free(taken.pop())
            if child := _await_end(running):
                yield running.pop(child), _collect(child)
    finally:
        for child in running:
            _collect(child)
        for place in taken:
            places.free(place)
