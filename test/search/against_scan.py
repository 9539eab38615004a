#!/usr/bin/env python3
"""Answers equal a plain scan: against_scan.py ROLLWAY [SEED [ROUNDS]]. Speaks TAP."""

import collections
import contextlib
import datetime
import os
import random
import signal
import time

from kit import main, parse, same, scenario
from kit.txn_requests import Producer
from model import LEVELS, RARE, Record, random_filter
from searching import batch_of, patiently, restart, search, start, stripes, wait_for_index

args = parse("program", "seed?", "rounds?")
SEED, ROUNDS = int(args.seed or 1), int(args.rounds or 5)
PARTITIONS = [("a-logs", 0), ("a-logs", 1), ("b-logs", 0)]


def places(rows):
    return [(r["topic"], r["partition"], r["offset"]) for r in rows]


def milliseconds(text):
    return round(datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp() * 1000)


class World:
    def __init__(self, b):
        self.b, self.rng, self.records = b, random.Random(SEED), []
        self.now, self.skipped, self.asked = 1700000000000, 0, []
        self.from_columns = 0

    def append(self, total):
        rng = self.rng
        with self.b.client() as c:
            while total > 0:
                where, levels = rng.choice(PARTITIONS), rng.sample(LEVELS, 2)
                host, late = rng.choice(["web1", "web2", "db", "db", None]), rng.random() < 0.2
                new = []
                for _ in range(rng.choice([1, 20, 200, 500])):
                    self.now += rng.choice([0, 0, 30])
                    new.append(Record(rng, self.now - late * rng.randrange(10**5), host, levels))
                error, base = c.produce(*where, batch_of(new, rng.random() < 0.5))
                same("NONE", error)
                for i, r in enumerate(new):
                    r.place = (*where, base + i)
                self.records += new
                total -= len(new)
            aborter = Producer(c, "aborter")
            aborter.init()
            aborter.write(*where, b"[error] timeout refused ok")
            aborter.end(False)
            patiently(lambda: aborter.state() == "CompleteAbort", "aborted")

    def some_offset(self, low, high):
        where = self.rng.choice(self.records).place[:2]
        offsets = [r.place[2] for r in self.records if r.place[:2] == where]
        return where, offsets[int(len(offsets) * self.rng.uniform(low, high))]

    def delete_oldest(self):
        where, offset = self.some_offset(0, 0.9 if len(self.records) > 20000 else 0.5)
        same("NONE", self.b.delete_records(*where, offset)[0])
        self.records = [r for r in self.records if r.place[:2] != where or r.place[2] >= offset]

    def cut_newest(self):
        where, offset = self.some_offset(0.6, 1)
        self.b.stop()
        folder = os.path.join(self.b.data, "%s-%d" % where)
        self.b.rollway("log", "truncate", folder, "--to", str(offset), "--yes")
        self.records = [r for r in self.records if r.place[:2] != where or r.place[2] < offset]
        restart(self.b)
        self.append(3000)

    def damage_indexes(self):
        # The number of stripes depends on timing, and must not change the queries that follow.
        rng = random.Random(self.rng.random())
        for path in stripes(self.b):
            with contextlib.suppress(FileNotFoundError), open(path, "r+b") as f:
                how = rng.randrange(5)
                f.seek(rng.randrange(100 if how == 0 else os.path.getsize(path) + 1))
                if how < 3:
                    f.write(rng.randbytes(8))
                elif how == 3:
                    f.truncate()
                else:
                    os.unlink(path)

    def damage_while_stopped(self):
        self.b.stop()
        self.damage_indexes()
        restart(self.b)

    def kill_while_building(self):
        self.b.stop()
        for path in stripes(self.b):
            os.unlink(path)
        self.b.start("rollway.search.index.bytes.per.second=1000000")
        self.append(500)
        patiently(lambda: stripes(self.b), "a first stripe")
        time.sleep(self.rng.random() / 10)
        restart(self.b, signal.SIGKILL)

    def ask(self, query):
        found, end = search(self.b, query)
        self.from_columns += "columns:  0 granules answered" not in end["explain"]
        self.skipped += end["bytes_skipped"]
        return found

    def check_rows(self, text, matches):
        limit = self.rng.choice([1, 10, 700] + [10**6] * (len(matches) < 3000))
        order = self.rng.choice(["asc", "desc"])
        wanted = sorted(matches, key=lambda r: (r.time, r.place), reverse=order == "desc")[:limit]
        query = f"{text} | sort by _time {order} | limit {limit}"
        rows = self.ask(query)
        same([r.place for r in wanted], places(rows), query)
        same([(r.line, r.get("level")) for r in wanted], [(r["line"], r["level"]) for r in rows])

    def check_counts(self, text, matches):
        step = self.rng.choice([7000, 60000, 10**9])
        by = self.rng.choice(["level", "host", "took", "status"])
        query = f"{text} | count by _time:{step}ms, {by}"
        got = {(milliseconds(g["time"]), g["by"][by]): g["count"] for g in self.ask(query)}
        same(collections.Counter((r.time // step * step, r.get(by)) for r in matches), got, query)

    def check_numbers(self, text, matches):
        took = sorted(int(r.get("took")) for r in matches if r.get("took"))
        query = f"{text} | stats sum(took), min(took), max(took), quantile(0.5, took)"
        *got, median = self.ask(query)[0]["stats"].values()
        same([sum(took), took[0], took[-1]] if took else [None] * 3, got, query)
        if took:
            exact = (took[len(took) // 2] + took[(len(took) - 1) // 2]) / 2
            assert abs(median - exact) <= exact / 100, query
        query = f"{text} | stats count(took), count_uniq(took)"
        same([len(took), len(set(took))], list(self.ask(query)[0]["stats"].values()), query)
        rows = self.ask(f"{text} took:* | sort by took desc | limit 5 | fields took")
        same(took[::-1][:5], [int(r["fields"]["took"]) for r in rows], text)

    def check_columns(self, text, matches):
        query = f"{text} | stats by (host, status) count(), max(took)"
        wanted = collections.defaultdict(list)
        for r in matches:
            wanted[r.get("host"), r.get("status")].append(int(r.get("took") or -1))
        same({by: [len(ms), max(ms) if max(ms) >= 0 else None] for by, ms in wanted.items()},
             {tuple(g["by"].values()): list(g["stats"].values()) for g in self.ask(query)}, query)
        query = f"{text} | fields status, took"
        same([(r.place, r.get("level"), r.get("status"), r.get("took"))
              for r in sorted(matches, key=lambda r: (r.time, r.place), reverse=True)],
             [(place, r["level"], r["fields"]["status"] or "", r["fields"]["took"] or "")
              for rows in [self.ask(query)] for place, r in zip(places(rows), rows)], query)

    def check(self, n):
        rng = self.rng
        odd = [r for r in self.records if "\x1b" in r.line or any(w in r.plain for w in RARE)]
        bound = rng.choice([int(r.get("took")) for r in self.records if r.get("took")])
        self.check_columns(f"-took:>{bound}",
                           [r for r in self.records if int(r.get("took") or -1) <= bound])
        for _ in range(n):
            self.asked.append(random_filter(rng, rng.choice(rng.choice([odd, self.records]))))
            text, holds = rng.choice(self.asked) if rng.random() < 0.2 else self.asked[-1]
            matches = list(filter(holds, self.records))
            same(len(matches), self.ask(text + " | count")[0]["count"], text)
            checks = [self.check_rows, self.check_counts] * 2 + [self.check_numbers]
            rng.choice(checks)(text, matches)


@scenario(f"random queries over random logs, seed {SEED}")
def _():
    with start("rollway.search.memory.bytes=2000000", "rollway.cores=16") as b:
        b.create("a-logs", 2, segment_bytes=300000, retention_ms=-1)
        b.create("b-logs", retention_ms=-1)
        w = World(b)
        w.append(5000)
        troubles = [w.damage_indexes, w.delete_oldest, w.kill_while_building, w.cut_newest,
                    w.damage_while_stopped]
        for turn in range(ROUNDS):
            w.append(800)
            wait_for_index(b, 4500)
            w.check(16)
            troubles[turn % len(troubles)]()
            w.check(10)
        assert w.skipped > 0 and "damaged or outdated" in b.log(), "the index was not used"
        assert w.from_columns > 0, "columns were not used"


main()
