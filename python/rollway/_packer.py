"""Packs the records of one formatter, and remembers the results of trials where they stay valid."""

from __future__ import annotations

import logging
from contextlib import suppress
from typing import Optional

from ._fields import WITHHELD, pack_usual, tagged
from ._formatters import Render, Trials, copy_of, pack_unless_masked, render_by_copies
from ._masks import extra_of
from ._removed import Text
from ._stock import SCALARS, Inspection, are_plain

SHAPES_MAX = 1000
MESSAGE = "rollwaymessage"


class Verdict:
    """What a stock formatter does with the extra keys of records like this one. Raises what the
    formatter raises for the sample values."""

    def __init__(self, record: logging.LogRecord, render: Render) -> None:
        samples = {key: f"rollway{i}sample" for i, key in enumerate(extra_of(record))}
        trial = copy_of(record)
        vars(trial).update(samples)
        if type(record.msg) is str:
            trial.msg = f"{MESSAGE} {record.msg}"
        text = Text(render(copy_of(trial)) if samples else "")
        withheld = Trials(trial, render, text).withheld() if samples else set()
        self.shown = [key for key in samples if text.has(samples[key])]
        self.kept = [key for key in samples if key not in withheld]
        self.withheld = [key for key in samples if key in withheld]
        self.withheld_field = f"withheld\0{tagged(self.withheld)}\0" if withheld else ""
        # Whether pack_unless_masked() could find nothing more in the message.
        self.is_complete = not self.kept or text.has(MESSAGE)
        if WITHHELD in vars(record) or "withheld" in samples:
            self.is_complete = False


class Packer:
    def __init__(self, formatter: logging.Formatter) -> None:
        self.formatter = formatter
        self.inspection = Inspection(formatter)
        self._verdicts: dict[tuple[object, ...], Optional[Verdict]] = {}

    def _learn(self, shape: tuple[object, ...], record: logging.LogRecord) -> Optional[Verdict]:
        """None: each record of this shape needs its own trials."""
        verdict = None
        if self.inspection.is_stock and type(record) is logging.LogRecord:
            with suppress(Exception):  # it needs values of other types, as for %(order)d
                verdict = Verdict(record, self.formatter.format)
        if len(self._verdicts) >= SHAPES_MAX:
            self._verdicts.clear()
        self._verdicts[shape] = verdict
        return verdict

    def _pack_by_trials(self, record: logging.LogRecord) -> bytes:
        return pack_unless_masked(record, self.formatter.format, render_by_copies(self.formatter))

    def pack(self, record: logging.LogRecord) -> bytes:
        values = record.__dict__
        has_no_trace = not (values["exc_info"] or values["exc_text"] or values["stack_info"])
        shape = (type(record), type(values["msg"]), has_no_trace, *values)
        try:
            verdict = self._verdicts[shape]
        except KeyError:
            verdict = self._learn(shape, record)
        if verdict is None:
            return self._pack_by_trials(record)
        for key in verdict.shown:
            if type(values[key]) not in SCALARS and not are_plain([values[key]]):
                return self._pack_by_trials(record)
        is_usual = has_no_trace and verdict.is_complete
        for key in verdict.withheld:
            if values[key] is None:  # which is never withheld
                is_usual = False
            elif type(values[key]) is str and not values[key]:  # nothing of it can be hidden
                return self._pack_by_trials(record)
        if is_usual:
            before = values.copy()
            text = self.formatter.format(record)
            for key in verdict.kept:
                if before[key] is not values.get(key):  # as Celery replaces task_id
                    break
            else:
                try:
                    return pack_usual(before, text, verdict.kept, verdict.withheld_field)
                except ValueError:
                    pass
            record = copy_of(record)
            record.__dict__ = before
        render = self.formatter.format
        return pack_unless_masked(record, render, render, verdict.withheld)
