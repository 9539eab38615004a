"""Generated schemes of rotation, many at once: schemes.py ROLLWAY [--seed N] [--schemes N]

Each scheme has a folder and a log of its own. They take their steps side by side, so the collector
meets them at any point of a rotation. No scheme may repeat a line. A scheme's own properties decide
whether it may miss lines, and then the collector has to say so.
"""

import collections
import gzip
import os
import random
import re
import shutil
import time
from collections.abc import Iterator

from kit import Broker, here, main, note, parse, same, scenario
from kit.collector import Collector, append
from kit.process import options
from kit.run import arguments

parser = arguments()
parser.add_argument("--seed", type=int, default=1)
parser.add_argument("--schemes", type=int, default=40)
parse("program", parser=parser)
broker = Broker()
HEADING, ROTATIONS = "time,user,action", 4
WAYS = ["rename", "rename aside", "copy and truncate", "copy and delete", "link"]
# The names that belong to app.log according to the manual.
USUAL_NAME = re.compile(r"log/app(\.log[-._]\d[-_\d]*|\.\d\.log|[-._]2026[-_\d]+\.log)")


class Scheme:
    def __init__(self, seed: int) -> None:
        self.chance = chance = random.Random(seed)
        self.home, self.name = here(f"s{seed}"), f"s{seed}"
        self.log = self.home + "/log/app.log"
        self.written: list[str] = []
        self.heading = [HEADING] * chance.randrange(2)
        self.is_named = chance.random() < 0.5  # else only the log itself is an operand
        self.keeps_stem = chance.random() < 0.7
        word = "".join(chance.choices("abcxyz", k=3))
        self.pattern = "".join((
            chance.choice(["log/", "log/", "log/old/", "archive/"]),
            chance.choice(["app", "app.log"]) if self.keeps_stem else word,
            chance.choice([".", "-", "_", "__", f"-{word}-"]),
            chance.choice(["{}", "2026-11-0{}", "2026110{}_00-00"]),
            chance.choice(["", ".log", "." + word]),
        ))
        if chance.random() < 0.25:
            self.pattern = chance.choice(["log/app.log.{}", "log/app.log-2026110{}"])
        self.way = chance.choice(WAYS)
        self.compresses, self.keeps_time = chance.random() < 0.5, chance.random() < 0.5
        self.shifts = "2026" not in self.pattern and chance.random() < 0.5
        self.must_be_exact = (self.is_named or self.way == "link"
                              or bool(USUAL_NAME.fullmatch(self.pattern.format(1))))
        os.makedirs(os.path.dirname(self.path(0)))
        for other in ("staff/app.log", "staff/app.log.1", "log/audit.log"):
            append(f"{self.home}/{other}", [*self.heading, "private"])
        if self.way == "link":
            self.point_link(0)
        self.write(self.heading)

    def __repr__(self) -> str:
        flags = [name for name, value in vars(self).items() if value is True]
        return " ".join([self.name, self.way, self.pattern, *flags, *self.heading])

    def path(self, number: object) -> str:
        return f"{self.home}/{self.pattern.format(number)}"

    def operands(self) -> list[str]:
        return [self.log] + [self.path("[0-9]") + "*"] * self.is_named

    def write(self, first: list[str]) -> None:
        numbers = range(len(self.written), len(self.written) + self.chance.choice([2, 5, 40]))
        lines = [f"{self.name} line {n} of a program with much to say" for n in numbers]
        append(self.log, first + lines)
        self.written += lines

    def copy(self, old: str, new: str) -> Iterator[None]:
        with open(old, "rb") as f:
            data = gzip.compress(f.read()) if new.endswith(".gz") else f.read()
        append(new, data[:self.chance.choice([0, 1024, len(data)])])
        yield
        append(new, data[os.path.getsize(new):])
        if self.keeps_time:
            shutil.copystat(old, new)
        yield

    def point_link(self, number: int) -> None:
        if self.chance.random() < 0.5:  # some file systems list in the order of creation
            append(self.path(number), [])
        os.symlink(self.path(number), self.home + "/link")
        os.rename(self.home + "/link", self.log)

    def move_link(self, turn: int) -> Iterator[None]:
        self.point_link(turn + 1)
        append(self.log, self.heading)
        yield
        self.write([])
        if self.compresses:
            yield from self.copy(self.path(turn), self.path(turn) + ".gz")
            os.remove(self.path(turn))

    def rotate(self, turn: int) -> Iterator[None]:
        ending = ".gz" * self.compresses
        for number in range(turn if self.shifts else 0, 0, -1):
            os.rename(self.path(number) + ending, self.path(number + 1) + ending)
        final = self.path(1 if self.shifts else turn + 1)
        first = f"{self.log}{turn}.tmp" if self.way == "rename aside" else final
        if self.way.startswith("copy"):
            yield from self.copy(self.log, first)
            os.truncate(self.log, 0) if "truncate" in self.way else os.remove(self.log)
        else:
            os.rename(self.log, first)
        append(self.log, self.heading)
        yield
        self.write([])
        if self.compresses:
            yield from self.copy(first, final + ending)
            os.remove(first)
        else:
            os.rename(first, final)

    def steps(self) -> Iterator[None]:
        for turn in range(ROTATIONS):
            for _ in range(self.chance.randrange(2, 5)):
                yield
                self.write([])
            yield from self.move_link(turn) if self.way == "link" else self.rotate(turn)


def play(mode):
    chance = random.Random(options.seed)
    schemes = [Scheme(options.seed * 1000 + i) for i in range(options.schemes)]
    c = Collector(broker, *(word for s in schemes for word in s.operands()), topic=mode)
    c.reaches(sum(len(s.written + s.heading) for s in schemes))
    absences = {"slow": (c.pause, c.resume), "down": (c.kill, c.start)}
    leave, come_back = absences.get(mode, (int, int))
    players = [s.steps() for s in schemes]
    while players:
        leave()
        for _ in range(1 if mode == "running" else chance.randrange(1, 20)):
            players = [p for p in players if next(p, "end") is None]
            time.sleep(0.01)  # files get their times from a coarse clock
        come_back()
        time.sleep(0.05 if mode == "running" else 0.3)
    c.kill()
    last = broker.try_rollway(*c.command(*c.words, "--exit"))
    assert last.returncode in (0, 7), last.stderr
    told = [line for line in (c.log() + last.stderr).splitlines() if "no file matches" not in line]
    counts = collections.Counter(c.stored())
    same(0, counts["private"], "lines that nobody has named")
    faults = []
    for s in schemes:
        said = [line for line in told if s.home + "/" in line]
        missing = sum(counts[line] == 0 for line in s.written)
        twice = sum(counts[line] > 1 for line in s.written)
        if twice or (missing and (s.must_be_exact or not said)):
            faults.append(f"{s}: {missing} missing, {twice} twice; {said}")
    note(f"{sum(s.must_be_exact for s in schemes)} of {len(schemes)} schemes have to be exact")
    assert not faults, "\n".join(faults)


for mode in ("running", "slow", "down"):
    scenario(f"each line is stored once or accounted for by a collector that is {mode}", mode)(play)

main(shared=True)
