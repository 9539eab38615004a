"""Numbered lines through rotations, kills and a broker's outage: endurance.py ROLLWAY [--lines N]

With --lines 1000000 there are 100 rotations of each log and 50 kills.
"""

import collections
import glob
import gzip
import os
import random
import subprocess
import threading
import time

from kit import Broker, Cluster, here, main, note, parse, same, scenario, until
from kit.collector import Collector, append
from kit.needs import need
from kit.process import options, write_file
from kit.run import arguments

parser = arguments()
parser.add_argument("--lines", type=int, default=80000)
parse("program", parser=parser)
ROTATIONS = options.lines // 10000
# With `create`, logrotate may overwrite a file that a writer has made just before it.
STYLES = {"moved": "missingok\ndelaycompress", "copied": "copytruncate"}


def line(name, number):
    return f"{name} {number} GET /orders/{number * 7919 % 100003} 200 took {number % 97}ms\n"


class Writer(threading.Thread):
    """Opens its file for each hundred lines, and writes half of all lines."""

    def __init__(self, name):
        super().__init__(daemon=True)
        self.name, self.written, self.allowed = name, 0, 0

    def run(self):
        while self.written < options.lines // 2:
            if self.written < self.allowed:
                numbers = range(self.written, self.written + 100)
                append(
                    f"logs/{self.name}.log", "".join(line(self.name, n) for n in numbers).encode()
                )
                self.written += 100
            time.sleep(0.004)


def on_disk():
    """What the rotations have left. A copy may end inside a line, so the files are separated."""
    paths = glob.glob(here("logs/*"))
    return b"\n".join(
        (gzip.open if p.endswith(".gz") else open)(p, "rb").read() for p in paths
    ).decode()


def endure(target, go_away, come_back):
    need("logrotate")
    chance = random.Random(os.environ.get("ROLLWAY_SEED"))
    writers = [Writer(name) for name in STYLES]
    rules = "".join(
        f"{here('logs')}/{name}.log {{\nrotate 999\ncompress\n{style}\n}}\n"
        for name, style in STYLES.items()
    )
    os.chmod(write_file(here("logrotate.conf"), rules), 0o644)
    for writer in writers:
        append(f"logs/{writer.name}.log", b"")
        writer.start()
    c = Collector(target, here("logs/*.log"), start=False)
    c.once()
    c.start()
    kills = 0
    for turn in range(ROTATIONS):
        for writer in writers:
            writer.allowed = (turn + 1) * 5000
        while min(writer.written for writer in writers) < turn * 5000 + 2500:
            time.sleep(0.005)
        rotation = subprocess.Popen(
            ["logrotate", "-f", "-s", here("status"), here("logrotate.conf")]
        )
        time.sleep(chance.uniform(0, 0.15))
        if c.state == "up" and (turn % 2 or kills < turn // 2):
            c.kill()
            kills += 1
        same(0, rotation.wait())
        if c.state != "up" and (turn == ROTATIONS - 1 or turn % 2 == 0 or chance.random() < 0.6):
            c.start()
        {ROTATIONS // 3: go_away, ROTATIONS * 2 // 3: come_back}.get(turn, lambda: None)()
    for writer in writers:
        writer.join()
    written = {line(name, n)[:-1] for name in STYLES for n in range(options.lines // 2)}
    left = set(on_disk().split("\n")) & written
    c.reaches(len(left))
    # The one before may have sent them all, and SIGTERM ends this one in order only once it runs.
    append("logs/last.log", ["the end"])
    until(lambda: "the end" in c.stored(), c.log)
    c.stop()
    c.once()
    counts = collections.Counter(c.stored())
    same([], [text for text, count in counts.items() if count > 1 and text in written][:5], "twice")
    same([], sorted(left - set(counts))[:5], "missing")
    same(
        [], [text for text in written - left if text.startswith("moved")][:5], "destroyed by a move"
    )
    # A copy may end inside a line.
    parts = set(counts) - written - {"the end"}
    assert len(parts) <= 2 * ROTATIONS, sorted(parts)[:5]
    destroyed = written - left
    note(f"{len(counts)} lines, {ROTATIONS} rotations, {kills} kills, {len(parts)} parts")
    note(f"copytruncate destroyed {len(destroyed)}; {len(destroyed & set(counts))} had been read")


@scenario("each line is stored once by one broker, which is killed")
def _():
    broker = Broker()
    endure(broker, broker.kill, broker.start)


@scenario("each line is stored once by three secured brokers, whose leader is killed")
def _():
    options.secured = True
    cluster = Cluster(combined=True)
    cluster.create("logs", [(2, 3, 1), (2, 1, 3)])
    endure(cluster, cluster[2].kill, cluster[2].start)


main()
