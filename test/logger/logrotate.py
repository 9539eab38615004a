#!/usr/bin/env python3
"""logrotate.py LOG_FAULTS ROLLWAY: Debian's logrotate, in every ordinary set-up, beside writers
that keep writing. Nothing is configured for it on our side, and every line must be in the files
once. The moments that chance seldom hits are then played step by step. Speaks TAP."""

import collections
import contextlib
import glob
import gzip
import os
import re
import shutil
import signal
import subprocess
import threading
import time

from kit import Skip, adopt, main, options, parse, same, scenario, until

LOG_FAULTS = parse("log_faults", "program").log_faults
LOGROTATE = shutil.which("logrotate", path=os.environ["PATH"] + ":/usr/sbin")
ROTATIONS = int(os.environ.get("LOGROTATE_ROTATIONS", "8"))
# Only complete lines count: a copy made during a write may end with the beginning of a line.
LINE = re.compile(r"\bt=(\d+) n=(\d+)\n")

DATED = "dateext\ndateformat -%Y%m%d-%s\nolddir old"
SIGNAL = "postrotate\nkill -HUP $(cat pid)\nendscript"
SETUPS = {
    "create": "create 0600 %d %d" % (os.geteuid(), os.getegid()),
    "compress, nocreate": "compress\nnocreate",
    "delaycompress, extension": "compress\ndelaycompress\nextension .log",
    "dateext, olddir": "compress\n" + DATED,
    "a signal": "compress\n" + SIGNAL,
    "renamecopy": "compress\nrenamecopy",
    "copytruncate": "copytruncate",
    "copytruncate, compress": "copytruncate\ncompress",
    "copytruncate, a signal": "copytruncate\ncompress\n" + SIGNAL,
    "copytruncate, dateext, olddir": "copytruncate\ncompress\n" + DATED,
}
SETTINGS = """reload = SIGHUP
rings.dir = rings
overflow = block
appender.f.type = file
appender.f.path = app.log
appender.f.overflow = block
"""
LIBRARY = [LOG_FAULTS, "driven", SETTINGS + "appender.f.flush.interval = 1ms\n"]
PIPE = [options.program, "pipe", "-", "--to-file", "app.log", "--commit-interval", "1ms"]
# The command, and how many lines it is fed each millisecond.
WRITERS = {
    "single lines": (LIBRARY, 1),
    "eight busy threads": ([LOG_FAULTS, "busy", SETTINGS], 0),
    "a pipe without a pause": (PIPE, 100),
}


class Writer:
    """A process that writes app.log until its standard input ends."""

    def __init__(self, command):
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        self.process = adopt(subprocess.Popen(command, **pipes))
        self.fed = 0

    def send(self, text):
        self.process.stdin.write(text)
        self.process.stdin.flush()

    def feed(self, lines):
        self.send("".join("t=1 n=%d\n" % (self.fed + i) for i in range(lines)))
        self.fed += lines

    def write(self, lines):
        self.feed(lines)
        until(lambda: (1, self.fed - 1) in numbers("app.log"), "the last line", 40, every=0.01)

    @contextlib.contextmanager
    def feeding(self, lines):
        stop = threading.Event()

        def keep_feeding():
            while not stop.wait(0.001):
                self.feed(lines)
        thread = threading.Thread(target=keep_feeding)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()

    def check_each_line_once(self):
        self.process.stdin.close()
        counts = re.search(r"counts(.*)", self.process.stdout.read())
        same(0, self.process.wait())
        logged = sum(map(int, counts.group(1).split())) if counts else self.fed
        found = collections.Counter()
        for path in glob.glob("app*") + glob.glob("old/*"):
            found.update(numbers(path))
        same((logged, 0), (len(found), sum(found.values()) - len(found)), "lines, duplicates")


@contextlib.contextmanager
def started(command):
    """Two levels deep, since copies are also looked for in the folders beside the log's."""
    for name in ("rings", "old"):
        os.makedirs("logs/" + name)
    os.chdir("logs")
    signal.signal(signal.SIGHUP, signal.SIG_IGN)  # inherited by the writer
    yield Writer(command)


def numbers(path):
    with (gzip.open if path.endswith(".gz") else open)(path, "rt", encoding="utf-8") as f:
        text = f.read()
    assert "\0" not in text, "%s has a hole" % path
    return [(int(t), int(n)) for t, n in LINE.findall(text)]


def rotate():
    if not os.path.exists("app.log") or not os.path.getsize("app.log"):
        return False
    r = subprocess.run([LOGROTATE, "-f", "-s", "state", "conf"], stderr=subprocess.PIPE,
                       text=True, check=False)
    return r.returncode == 0


def beside_logrotate(setup, command, lines):
    if not LOGROTATE:
        raise Skip("there is no logrotate")
    with started(command) as writer:
        with open("conf", "w", encoding="ascii") as f:
            f.write("%s/app.log {\n rotate %d\n su %d %d\n %s\n}\n" % (
                os.getcwd(), 10 * ROTATIONS, os.geteuid(), os.getegid(), setup))
        os.chmod("conf", 0o644)
        with open("pid", "w", encoding="ascii") as f:
            f.write("%d\n" % writer.process.pid)
        with writer.feeding(lines):
            # Fewer on a slow machine, where each rotation has more to compress than the last.
            enough = time.monotonic() + ROTATIONS / 4
            for i in range(2 if DATED in setup else ROTATIONS):  # one dated name a second
                if i >= 2 and time.monotonic() > enough:
                    break
                time.sleep(0.02)
                until(rotate, "a rotation", 40, every=0.01)
        writer.check_each_line_once()


for name, directives in SETUPS.items():
    for who, how in WRITERS.items():
        scenario("logrotate, %s: %s" % (name, who), directives, *how)(beside_logrotate)


def copy_between_lines(writer):
    writer.write(3)
    shutil.copyfile("app.log", "app.log.1")
    writer.write(3)


@scenario("a pipe ends between copy and truncation", PIPE, "")
@scenario("close() between copy and truncation", LIBRARY, "")
@scenario("exit() between copy and truncation", LIBRARY, "X")
@scenario("the same in sync mode", [LOG_FAULTS, "driven", SETTINGS + "mode = sync\n"], "X")
def _(command, last_input):
    with started(command) as writer:
        copy_between_lines(writer)
        began = time.monotonic()
        os.utime("app.log.1")  # however long that took, the copy has just been finished
        writer.send(last_input)
        writer.process.stdin.close()
        time.sleep(0.2)  # enough to end, for a writer that does not wait
        if time.monotonic() - began < 1.5:
            os.truncate("app.log", 0)
        else:  # this test was held up, and exit() waits for two seconds only
            os.remove("app.log.1")
        writer.check_each_line_once()


@scenario("a copy that no truncation follows does not keep the program from ending")
def _():
    with started(LIBRARY) as writer:
        copy_between_lines(writer)
        writer.send("X")
        same(0, writer.process.wait(40))
        os.remove("app.log.1")
        writer.check_each_line_once()


@scenario("a reload between copy and truncation")
def _():
    with started(LIBRARY) as writer:
        copy_between_lines(writer)
        writer.send("R")
        writer.write(3)
        os.truncate("app.log", 0)
        writer.check_each_line_once()


@scenario("a copy that takes twelve seconds")
def _():
    with started(LIBRARY) as writer:
        writer.write(500)
        size = os.path.getsize("app.log")  # no copy has less, however the machine stalls
        with writer.feeding(1), open("app.log", "rb", 0) as log, open("app.log.1", "wb", 0) as copy:
            end = time.monotonic() + 12
            while time.monotonic() < end or copy.tell() < size:
                copy.write(log.read(400))
                time.sleep(0.1)
            os.truncate("app.log", 0)
        writer.check_each_line_once()


main()
