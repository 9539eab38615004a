"""What was acknowledged, and what may have cost it. The ledger judges what others have read, and
does no I/O. All times are those of the wall clock, which also names the generations of a backup."""

import collections
import itertools
import math
import time
from dataclasses import dataclass, field

from kit import history
from rows import Row

NEVER = math.inf
CLUSTER = "the cluster"  # stands for the topic in settings that belong to none

Stored = collections.namedtuple("Stored", "partition offset key id value timestamp headers",
                                defaults=(None, None))


@dataclass
class Entry:
    """One record, or one value of a setting. With a key, it replaces the earlier ones of that."""

    topic: str
    id: str
    key: str = None
    sender: str = None
    partition: int = 0
    offset: int = None
    sent: float = field(default_factory=time.time)
    stored: float = NEVER  # from when on the cluster is known to have had it
    is_promised: bool = False  # a sender with a spool promises a line before it is stored
    content: dict = field(default_factory=dict)  # the fields of Stored that its sender knows

    def acknowledge(self, offset=None):
        self.offset, self.stored, self.is_promised = offset, time.time(), True


@dataclass
class Span:
    began: float = field(default_factory=time.time)
    ended: float = NEVER

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.ended = min(self.ended, time.time())

    def meets(self, other):
        return self.began <= other.ended and other.began <= self.ended


@dataclass
class Backup(Span):
    status: int = None


@dataclass
class Excuse(Span):
    """Covers what was sent before its end, unless that was stored before `safe_before`."""

    row: Row = None
    topic: str = None
    safe_before: float = -NEVER
    ids: set = None  # if it covers only these
    cold_ends: dict = field(default_factory=dict)  # by partition: the bucket has what lies below
    cold_trims: list = field(default_factory=list)  # the entries of trims that the bucket has

    def covers(self, entry):
        if entry.offset is not None and entry.offset < self.cold_ends.get(entry.partition, 0):
            return False
        return (entry.topic == self.topic and entry.sent < self.ended
                and entry not in self.cold_trims
                and entry.stored >= self.safe_before and (self.ids is None or entry.id in self.ids))


@dataclass
class Expiry(Excuse):
    seconds: float = NEVER

    def covers(self, entry):
        return (entry.topic == self.topic and "timestamp" in entry.content
                and entry.sent < time.time() - self.seconds)


class Ledger:
    def __init__(self):
        self.records = collections.defaultdict(list)  # by topic
        self.settings = collections.defaultdict(list)
        self.losses, self.repeats, self.backups = [], [], []
        self.trims = []  # (the Entry of the command, the records that it has deleted)
        self.blanks = []  # (topic, the span in which a new, empty topic stood in its place)
        self.used = collections.defaultdict(set)  # the ids that each row has excused
        self.numbers = itertools.count()

    # ---- what happens ----

    def send(self, topic, **more):
        entry = Entry(topic, f"{topic}_{next(self.numbers)}", **more)
        self.records[topic].append(entry)
        return entry

    def set(self, topic, key, value):
        entry = Entry(topic, str(value), key, sender=f"command {next(self.numbers)}")
        self.settings[topic].append(entry)
        return entry

    def witness(self, topic, stored):
        """A reader tells when the lines of a spool have arrived."""
        ids, now = {record.id for record in stored}, time.time()
        for entry in self.records[topic]:
            if entry.is_promised and entry.id in ids:
                entry.stored = min(entry.stored, now)

    def may_lose(self, row, topic, **more):
        excuse = Excuse(row=row, topic=topic, **more)
        self.losses.append(excuse)
        return excuse

    def may_repeat(self, row, topic, **more):
        excuse = Excuse(row=row, topic=topic, **more)
        self.repeats.append(excuse)
        return excuse

    # ---- what follows from it ----

    def was_blank(self, topic, span):
        return any(name == topic and blank.meets(span) for name, blank in self.blanks)

    def saved_before(self, topic):
        """The backup has what was stored before this time."""
        began = max(backup.began for backup in self.backups if backup.status == 0)
        is_replaced = any(self.was_blank(topic, b) for b in self.backups if b.began >= began)
        return -NEVER if is_replaced else began

    def was_hit(self, topic, span):
        return any(loss.topic == topic and loss.meets(span) for loss in self.losses)

    def is_excused(self, entry, excuses, before=NEVER):
        row = next((e.row for e in excuses if e.began < before and e.covers(entry)), None)
        if row:
            self.used[row].add(entry.id)
        return bool(row)

    def is_due(self, entry, moment):
        """Whether a read or a backup during `moment` has to have it. None is the end of all."""
        if not entry.is_promised or moment and entry.stored >= moment.began:
            return False
        return not self.is_excused(entry, self.losses, moment.ended if moment else NEVER)

    def anomalies(self, topic, stored, moment=None, polls=()):
        """Of a topic that is not compacted. polls: (reader, Stored) in the order of reading."""
        places = collections.defaultdict(list)
        for record in stored:
            places[record.id].append(record.offset)
        events, excused, repeated = [], set(), set()
        for entry in self.records[topic][:]:
            if len(places[entry.id]) > 1 and self.is_excused(entry, self.repeats):
                repeated.add(entry.id)
            is_in_place = places[entry.id] and entry.offset in (None, *places[entry.id])
            if not is_in_place and not self.is_due(entry, moment):
                excused.add(entry.id)
            events.append({
                "op": "send", "type": "unknown" if entry.id in excused else "ok", "value": entry.id,
                "proc": entry.sender, "log": entry.partition, "offset": entry.offset})
            if len(places[entry.id]) == 1 and any(e.covers(entry) for e in self.losses):
                repeated.add(entry.id)  # a reader may have seen a copy that was lost since
        for reader, r in polls:
            if r.offset in places[r.id] or r.id not in excused and r.id not in repeated:
                events.append({"op": "poll", "type": "ok", "proc": reader, "log": r.partition,
                               "records": [[r.offset, r.id]]})
        for log in {event["log"] for event in events} | {r.partition for r in stored}:
            records = [[r.offset, r.id] for r in stored if r.partition == log]
            events.append({"op": "final", "type": "ok", "log": log, "records": records})
        return [f"{a.kind}: {a.detail}" for a in history.check(events)
                if a.kind != "duplicate" or a.detail.split()[0] not in repeated]

    def altered(self, topic, stored):
        sent = {entry.id: entry.content for entry in self.records[topic][:]}
        return [f"{r.id} has the {name} {getattr(r, name)!r}, not {value!r}" for r in stored
                for name, value in sent.get(r.id, {}).items() if getattr(r, name) != value]

    def returned(self, topic, stored, moment=None):
        """Trimmed records. A trim can be lost with its topic, just as a write can."""
        gone = {record[:4] for trim, records in self.trims
                if trim.topic == topic and self.is_due(trim, moment) for record in records}
        return [record[:4] for record in stored if record[:4] in gone]

    def has_raced(self, entry, entries, values):
        """Whether the key's value is from another sender, who was still waiting for an answer."""
        return any(e.key == entry.key and e.id == values.get(e.key) and e.sender != entry.sender
                   and e.stored > entry.sent for e in entries)

    def stale(self, entries, values, moment=None):
        """The keys whose value in `values` is older than the last that is due, or was never set."""
        wrong, judged = [], set()
        for entry in entries[::-1]:
            if entry.key in judged:
                continue
            if values.get(entry.key) == entry.id:
                judged.add(entry.key)
            elif self.is_due(entry, moment) and not self.has_raced(entry, entries, values):
                judged.add(entry.key)
                wrong.append(f"{entry.key} is {values.get(entry.key)}, not {entry.id}")
        others = {entry.key for entry in entries} - judged
        return wrong + [f"{key} never was {values[key]}" for key in others if key in values]
