"""The iterator of Log.aread(), which reads and waits on a thread."""

from __future__ import annotations

import asyncio
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator, Optional

# Records cross to the event loop in groups, because a thread switch costs more than a record.
RECORDS_MAX, BYTES_MAX = 256, 1 << 20


class AsyncReader:
    """Unlike an asynchronous generator, it can continue after a cancellation."""

    def __init__(self, records: Iterator[Any]) -> None:
        """`records` yields None before it waits."""
        self._records = records
        self._ready: deque[Any] = deque()
        self._ending: Optional[Exception] = None
        self._fetching: Optional[asyncio.Future[None]] = None
        # Idle followers would occupy all threads of the loop's default executor.
        self._thread = ThreadPoolExecutor(1, "rollway-reader")

    def __aiter__(self) -> AsyncReader:
        return self

    async def __anext__(self) -> Any:
        while True:
            if self._fetching and not self._fetching.done():
                await asyncio.shield(self._fetching)
            elif self._ready:
                return self._ready.popleft()
            elif self._ending:
                self._thread.shutdown(wait=False)
                raise self._ending
            else:
                self._fetching = asyncio.wrap_future(self._thread.submit(self._fetch))

    def _fetch(self) -> None:
        size = 0
        try:
            for record in self._records:
                if record is None:
                    return
                self._ready.append(record)
                size += len(record.value or b"")
                if len(self._ready) >= RECORDS_MAX or size >= BYTES_MAX:
                    return
            self._ending = StopAsyncIteration()
        except Exception as error:  # it is raised after the records before it
            self._ending = error
