"""Recognizes formatters that consist only of library code which never masks by value.

Such a formatter may omit a field because of its key. So one set of trials with sample values holds
for all records with the same keys. Any other code in it, such as an overridden method, a processor
or a serializer, may look at values, and needs trials for each record.
"""

from __future__ import annotations

import datetime
import functools
import logging
import re
import types
from typing import Any, Iterable

from ._fields import NOT_FIELDS

# The classes and functions of each package. Those of a class include its methods.
STOCK = {package: set(names.split()) for package, names in {
    "builtins": "repr",
    "logging": "Formatter PercentStyle StrFormatStyle StringTemplateStyle",
    "json": "dumps JSONEncoder",
    "orjson": "dumps",
    "celery": "ColorFormatter TaskFormatter",
    "uvicorn": "ColourizedFormatter DefaultFormatter AccessFormatter",
    "pythonjsonlogger": "BaseJsonFormatter JsonFormatter JsonEncoder "
                        "OrjsonFormatter orjson_default",
    "structlog": "ProcessorFormatter ExtraAdder add_log_level add_log_level_number add_logger_name "
                 "merge_contextvars PositionalArgumentsFormatter TimeStamper MaybeTimeStamper "
                 "_make_stamper StackInfoRenderer ExceptionRenderer set_exc_info UnicodeDecoder "
                 "EventRenamer CallsiteParameterAdder JSONRenderer _json_fallback_handler "
                 "KeyValueRenderer LogfmtRenderer _items_sorter ConsoleRenderer "
                 "KeyValueColumnFormatter LogLevelColumnFormatter",
}.items()}
# Attributes that see neither the message nor a value. Tracebacks are checked for each record.
IRRELEVANT = frozenset(
    "formatTime converter formatException format_exception _exception_formatter logger "
    "_ordered_items _active_handlers _record_mappings _RecordMapping _styles reserved_attrs".split()
)
HOOKS = ("__call__", "__getattr__", "__getattribute__")
PRECISION = re.compile(r"[({](\w+)[^%{}]*?\.\d")  # as in %(card).4s, which cuts only long values
SCALARS = frozenset([str, int, float, bool, type(None), datetime.datetime, datetime.date])
DEPTH_MAX = 8


def are_plain(values: Iterable[Any], depth: int = 0) -> bool:
    """Whether every way to write them shows the same. An object's repr() may hide a secret."""
    for value in values:
        kind = type(value)
        if kind in SCALARS:
            continue
        if kind in (dict, list, tuple) and depth < DEPTH_MAX:
            if not are_plain((*value, *value.values()) if kind is dict else value, depth + 1):
                return False
        elif (kind.__module__, kind.__name__) not in (("uuid", "UUID"), ("decimal", "Decimal")):
            return False
    return True


def _is_listed(module: object, name: str) -> bool:
    return name.partition(".")[0] in STOCK.get(str(module).partition(".")[0], ())


class Inspection:
    """Of a formatter and of everything that it refers to."""

    def __init__(self, formatter: logging.Formatter) -> None:
        self._seen: dict[int, object] = {}
        self._watched: list[Any] = []
        form = str(getattr(getattr(formatter, "_style", None), "_fmt", ""))
        cuts = set(PRECISION.findall(form)) - (NOT_FIELDS - {"msg", "message"})
        try:
            self.is_stock = not cuts and self._visit(formatter)
        except RuntimeError:  # it nests too deeply, or another thread is changing it
            self.is_stock = False
        if not self.is_stock:
            self._watched.clear()
        self._copies = [part.copy() for part in self._watched]

    def is_current(self) -> bool:
        """False after the program has added a processor or replaced a method, for example."""
        return self._watched == self._copies

    def _visit(self, part: Any) -> bool:
        kind = type(part)
        if kind in SCALARS or id(part) in self._seen:
            return True
        self._seen[id(part)] = part
        if kind in (dict, list, set):
            self._watched.append(part)
        if kind in (dict, list, set, tuple, frozenset):
            return all(map(self._visit, part.values() if kind is dict else part))
        if isinstance(part, types.FunctionType):  # functools.wraps() falsifies __module__
            return _is_listed(part.__globals__.get("__name__"), part.__qualname__)
        if isinstance(part, types.BuiltinFunctionType):
            return _is_listed(part.__module__, part.__qualname__)
        if kind in (types.MethodType, staticmethod, classmethod):
            return self._visit((part.__func__, getattr(part, "__self__", None)))
        if kind is property:
            return self._visit(part.fget)
        if kind is functools.partial:
            return self._visit((part.func, part.args, part.keywords))
        if isinstance(part, type):
            return self._visit_class(part)
        return self._visit(kind) and self._visit_instance(part)

    def _visit_class(self, kind: type) -> bool:
        if kind in (object, str):
            return True
        if issubclass(kind, logging.Formatter) or "__call__" in vars(kind):
            self._watched.append(vars(kind))
        return self._visit(kind.__bases__) and all(
            self._visit(member)
            for name, member in vars(kind).items()
            if (name in HOOKS or not name.startswith("__")) and name not in IRRELEVANT
            and (callable(member) or hasattr(member, "__get__"))
            and not isinstance(member, types.MemberDescriptorType)
        )

    def _visit_instance(self, part: object) -> bool:
        attributes = getattr(part, "__dict__", {})
        self._watched.append(attributes)
        names = {*attributes, *getattr(part, "__slots__", ())} - IRRELEVANT
        return all(self._visit(getattr(part, name, None)) for name in names)
