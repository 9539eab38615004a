#!/usr/bin/env python3
"""What machines do to a program that logs: disks_and_clocks.py LOG_FAULTS. Each test says what becomes of the lines; docs/logger/README.md promises
it. What comes rarely or needs root; the rest is faults.py. Speaks TAP."""

import contextlib
import glob
import os
import re
import subprocess

from kit import Skip, main, parse, same, scenario, text_of, until, write_file
from kit.needs import need_root, sanitizers
from world import World

LOG_FAULTS = parse("log_faults").log_faults
FAKETIME = (glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1") or [""])[0]
NUMBER = re.compile(r"^time=\S+ level=\S+ .*\bmsg=number t=(\d+) n=(\d+)$|^{.*\"t\":(\d+),\"n\":(\d+)}$", re.M)


def skip_unless(condition, why):
    if not condition:
        raise Skip(why)


def numbers_in(text):
    return [(int(a or c), int(b or d)) for a, b, c, d in NUMBER.findall(text)]


def numbers(*paths):
    """(t, n) of all whole lines, in the order of the files; one that is not there has none."""
    return [pair for path in paths if os.path.exists(path) for pair in numbers_in(text_of(path))]


class Machine(World):
    def begin(self, what, settings, *arguments, env=None, before=()):
        """Settings of the caller win: they come later."""
        settings = "rings.dir = %s/rings\n" % self.dir + settings
        return self.launch(*before, LOG_FAULTS, what, settings, *arguments, **(env or {}))

    @staticmethod
    def result(p, code=0):
        """The words that the program says at its end, in pairs."""
        out, err = p.communicate(timeout=60)
        assert p.returncode == code, "exit %s: %s%s" % (p.returncode, out[-300:], err[-300:])
        words = out.split()
        return dict(zip(words[::2], words[1::2]))

    def run(self, what, settings, *arguments, code=0, **more):
        return self.result(self.begin(what, settings, *arguments, **more), code)

    def next_start(self, settings):
        """Logs nothing, writes what was left, and leaves nothing."""
        r = self.run("burst", settings)
        same([], self.rings(), "files of rings that stay")
        return r


UNTIL_FINISHED = -1
FILE = "appender.f.type = file\nappender.f.path = %s\nappender.f.flush.interval = 20ms\n"


@contextlib.contextmanager
def small_disk(w, kib):
    need_root()
    path = w.dir + "/disk"
    os.mkdir(path)
    r = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=%dk" % kib, "tmpfs", path], stderr=subprocess.PIPE, check=False)
    skip_unless(r.returncode == 0, "no file system can be mounted: %s" % r.stderr.decode().strip())
    try:
        yield path
    finally:
        subprocess.run(["umount", "-l", path], check=True)


def fill(path):
    """To the last byte."""
    size = 1 << 20
    with open(path, "wb", buffering=0) as f:
        while size:
            try:
                f.write(b"x" * size)
            except OSError:
                size //= 2


def finish(w, p):
    """Ends the program: nothing was dropped, and its calls did not wait. How many lines it logged."""
    r = w.result(p)
    same(["0"] * 4, [r["dropped"], r["failed"], r["lost"], r["blocked"]], str(r))
    return int(r["n"])


def wait_for_lines(path, more):
    wanted = len(numbers(path)) + more
    until(lambda: len(numbers(path)) >= wanted, "no more lines come to " + path, 40)


def wait_for_failure(p):
    assert any("can not write" in line for line in p.stderr), "no write failed"


@scenario("the disk fills up while it is written to: no line is torn, none is there twice")
def _():
    with Machine() as w, small_disk(w, 8192) as disk:
        p = w.begin("steady", FILE % (disk + "/log"), UNTIL_FINISHED)
        wait_for_lines(disk + "/log", 50)
        fill(disk + "/filler")
        wait_for_failure(p)
        os.unlink(disk + "/filler")
        n = finish(w, p)
        same([(1, i) for i in range(n)], numbers(disk + "/log"))
        with open(disk + "/log", "rb") as f:
            same(n, sum(line.startswith(b"time=") and b" msg=number t=1 n=" in line for line in f))


@scenario("the disk stays full: the oldest lines are dropped, counted to the last, and the newest are kept for the next start")
def _():
    with Machine() as w, small_disk(w, 4096) as disk:
        fill(disk + "/filler")
        settings = FILE % (disk + "/log") + "journal.bytes = 1MiB\n"
        n, r = 50000, w.run("burst", settings, 50000, env={"LOG_FAULTS_TIMEOUT": "3000"})  # all are collected by then
        failed = int(r["failed"])
        assert failed > 0 and int(r["lost"]) > 0, r
        # The logger's own lines are among them, or not.
        assert n <= int(r["lost"]) <= n + 10, r
        os.unlink(disk + "/filler")
        w.next_start(FILE % (disk + "/log"))
        found = numbers(disk + "/log")
        same([(1, i) for i in range(n - len(found), n)], found)
        assert len(found) > 10000, len(found)


@scenario("the disk of both the log and the rings is full: the program and the other appender continue")
def _():
    with Machine() as w, small_disk(w, 1024) as disk:
        settings = FILE % (disk + "/log") + "rings.dir = %s\nappender.g.type = file\nappender.g.path = good\n" % disk
        r = w.run("burst", settings, 100000, env={"LOG_FAULTS_TIMEOUT": "3000"})
        assert int(r["lost"]) > 0, r
        same([(1, i) for i in range(100000)], numbers(w.dir + "/good"))


@scenario("no room for the rings: the start says so, and what is logged before it goes to standard error")
def _():
    with Machine() as w, small_disk(w, 64) as disk:
        fill(disk + "/filler")
        p = w.begin("outside", "rings.dir = %s\n" % disk + FILE % (w.dir + "/log"))
        _, err = p.communicate(timeout=30)
        assert p.returncode == 1 and "no room for the rings" in err and "t=8 n=0" in err, (p.returncode, err)


@scenario("a read-only file system: a start says so; later, lines wait in the journal, and are written when it is not any more")
def _():
    with Machine() as w, small_disk(w, 1024) as disk:
        subprocess.run(["mount", "-o", "remount,ro", disk], check=True)
        out, err = w.begin("burst", FILE % (disk + "/log"), 10).communicate(timeout=30)
        same(("", "appender.f.path: open %s/log: Read-only file system\n" % disk), (out, err))
        os.mkdir(w.dir + "/before")
        os.symlink("before", w.dir + "/logs")
        p = w.begin("steady", FILE % (w.dir + "/logs/log"), UNTIL_FINISHED)
        wait_for_lines(w.dir + "/logs/log", 50)
        # By a link: an open file would keep the file system from becoming read-only.
        os.symlink(disk, w.dir + "/next")
        os.rename(w.dir + "/next", w.dir + "/logs")
        wait_for_failure(p)
        same([], os.listdir(disk))
        subprocess.run(["mount", "-o", "remount,rw", disk], check=True)
        n = finish(w, p)
        same([(1, i) for i in range(n)], numbers(w.dir + "/before/log", disk + "/log"))
        assert numbers(disk + "/log")


@scenario("something else is where the folder was: nothing is lost")
def _():
    with Machine() as w:
        os.mkdir(w.dir + "/before")
        os.symlink("before", w.dir + "/logs")
        p = w.begin("steady", FILE % (w.dir + "/logs/log"), UNTIL_FINISHED)
        wait_for_lines(w.dir + "/logs/log", 50)
        with open(w.dir + "/file", "w", encoding="ascii"):
            os.rename(w.dir + "/file", w.dir + "/logs")
        wait_for_failure(p)
        os.unlink(w.dir + "/logs")
        n = finish(w, p)
        same([(1, i) for i in range(n)], numbers(w.dir + "/before/log", w.dir + "/logs/log"))


# ---- the clock ----

def stepped(w, by):
    """The program's clock is so many seconds off after its first lines."""
    skip_unless(FAKETIME, "faketime is not installed")
    skip_unless(not sanitizers(LOG_FAULTS), "a sanitizer and faketime are not loaded together")
    clock = write_file(w.dir + "/clock", "+0\n")
    env = {"LD_PRELOAD": FAKETIME, "FAKETIME_TIMESTAMP_FILE": clock, "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
           "DONT_FAKE_MONOTONIC": "1"}
    p = w.begin("steady", FILE % (w.dir + "/log"), UNTIL_FINISHED, env=env)
    wait_for_lines(w.dir + "/log", 200)
    os.rename(write_file(clock + ".new", "%+d\n" % by), clock)
    wait_for_lines(w.dir + "/log", 1000)
    n = finish(w, p)
    same([(1, i) for i in range(n)], numbers(w.dir + "/log"))
    text = w.text()
    return [line.split()[0][5:] for line in text.splitlines() if " msg=number " in line], text


@scenario("the clock is set back by two seconds: times go on, slower, and never back")
def _():
    with Machine() as w:
        found, _ = stepped(w, -2)
        same(sorted(found), found)
        assert found[-1] > found[0]


@scenario("the clock is set back by an hour: times follow it once, that is told in a line, and nothing is lost")
def _():
    with Machine() as w:
        found, text = stepped(w, -3600)
        same(1, sum(b < a for a, b in zip(found, found[1:])), "steps back")
        assert "the clock was set back" in text


@scenario("the clock is set an hour on: times follow it, and nothing is lost")
def _():
    with Machine() as w:
        found, _ = stepped(w, 3600)
        same(sorted(found), found)


main()
