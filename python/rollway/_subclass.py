"""Passes the records of append() through a subclass's extend(), at no cost to Log itself."""

from __future__ import annotations

import functools
from contextvars import ContextVar
from typing import Any

# The log whose extend() is running. That method may be a loop over append().
_extending: ContextVar[object] = ContextVar("rollway.extending", default=None)


def route_append_through_extend(cls: Any, base: Any, record: Any) -> None:
    """An overridden append() is not routed, because records might be transformed twice."""
    own_extend = cls.extend
    if own_extend is base.extend:
        return

    @functools.wraps(own_extend)
    def extend(self: Any, *args: Any, **keywords: Any) -> Any:
        token = _extending.set(self)
        try:
            return own_extend(self, *args, **keywords)
        finally:
            _extending.reset(token)

    @functools.wraps(base.append)
    def append(
        self: Any, value: Any, key: Any = None, headers: Any = (), timestamp_ms: Any = None
    ) -> Any:
        if _extending.get() is self:
            return super(cls, self).append(value, key, headers, timestamp_ms)
        if key is None and not headers and timestamp_ms is None:
            return self.extend([value])  # an extend() may take nothing but values
        return self.extend([record(value, key, headers, timestamp_ms)])

    cls.extend = extend
    if cls.append is base.append:
        cls.append = append
