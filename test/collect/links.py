"""Whose links a collector follows: links.py ROLLWAY"""

import contextlib
import gzip
import itertools
import os
import select

from kit import Broker, here, main, same, scenario, step, until
from kit.collector import Collector, append
from kit.needs import need_root

APP, OTHER = 61001, 61002
REFUSED = "cannot be read: a link leads to it that neither root"
broker, topics = Broker(), itertools.count()


def collector(*patterns, **how):
    return Collector(broker, *map(here, patterns), topic=f"t{next(topics)}", **how)


def give(owner, *paths):
    for path in paths:
        os.lchown(here(path), owner, -1)


def write(path, owner=0):
    """Its one line is its path. It gets that name last, or a collector could see it as root's."""
    line = (path + "\n").encode()
    append("unfinished", gzip.compress(line) if path.endswith(".gz") else line)
    os.chmod(here("unfinished"), 0o600)
    give(owner, "unfinished")
    os.makedirs(os.path.dirname(here(path)), exist_ok=True)
    os.rename(here("unfinished"), here(path))


def link(path, target, maker):
    os.makedirs(os.path.dirname(here(path)), exist_ok=True)
    os.symlink(target, here(path))
    give(maker, path)


def refused(said):
    """The paths, from the scenario's folder on."""
    lines = [line for line in said.splitlines() if REFUSED in line]
    return sorted(line.partition(here(""))[2].split()[0].lstrip("/") for line in lines)


def blamed(said):
    """For each path that is refused, the link that is to be given to root."""
    return {refused(line)[0]: os.path.relpath(line.partition("root` on ")[2],
                                              os.path.realpath(here("")))
            for line in said.splitlines() if REFUSED in line}


@scenario("links of root and of the target's owner are followed, and all others are named")
def _():
    need_root()
    for path, owner in (("private/key.log", 0), ("pods/0.log", OTHER), ("home/own.log", APP),
                        ("release/by-root.log", 0), ("private/deep/key.log", 0)):
        write(path, owner)
    give(APP, "release")
    link("logs/kubelet.log", "../pods/0.log", 0)
    link("logs/own.log", here("home/own.log"), APP)
    link("logs/current", "../release", APP)
    link("logs/file.log", "../private/key.log", APP)
    link("logs/folder", "../private", APP)
    link("logs/back", "../release/../private/deep", APP)
    link("logs/via-root.log", "../elsewhere/of-root", APP)
    link("elsewhere/of-root", "../private/key.log", 0)
    link("logs/via-app.log", "../elsewhere/of-app", 0)
    link("elsewhere/of-app", "../private/key.log", APP)
    link("logs/loop.log", "loop.log", APP)
    write("private/hard")
    os.link(here("private/hard"), here("logs/hard.log"))
    give(APP, "logs")
    c = collector("logs/*.log", "logs/*/*.log", "logs/folder/deep/key.log", start=False)
    said = c.once(7)
    names = ("back", "file.log", "folder", "folder/deep", "via-app.log", "via-root.log")
    same(["logs/" + name for name in names], refused(said))
    same({**{path: path for path in refused(said)}, "logs/folder/deep": "logs/folder",
          "logs/via-app.log": "elsewhere/of-app"}, blamed(said))
    [hard] = [line for line in said.splitlines() if "hard.log" in line]
    assert "remove its other names" in hard and "chown" not in hard, hard
    same(["home/own.log", "pods/0.log", "release/by-root.log"], sorted(c.stored()))

    step("the advice helps")
    give(0, *blamed(said).values())
    os.remove(here("private/hard"))
    c.once()
    same(["private/deep/key.log", "private/hard", "private/key.log"], sorted(c.stored()[3:]))


@scenario("a user's link brings only that user's rotated files, also after a restart")
def _():
    need_root()
    write("common/a.log", APP)
    link("logs/a.log", "../common/a.log", APP)
    c = collector("logs/*.log")
    c.reaches(1)
    write("common/a.log.1")
    write("common/a.log.2.gz")
    write("common/a.log.3", APP)
    others = ["common/a.log.1", "common/a.log.2.gz"]
    until(lambda: refused(c.log()) == others, c.log)
    same(dict.fromkeys(others, "logs/a.log"), blamed(c.log()))
    c.reaches(2)
    c.stop()
    same(others, refused(c.once(7)))
    same(["common/a.log", "common/a.log.3"], c.stored())

    step("and after the link is gone")
    os.remove(here("logs/a.log"))
    append("common/a.log", ["more"])
    same(others, refused(c.once(7)))
    same(["common/a.log", "common/a.log.3", "more"], c.stored())

    step("until root makes one")
    link("logs/a.log", "../common/a.log", 0)
    same([], refused(c.once()))
    same(others, sorted(c.stored()[3:]))


def journal_collector(**how):
    """Its journalctl shows the first entry, and then what is written into the pipe `entries`."""
    append("bin/journalctl", ["#!/bin/sh", "echo '{\"__CURSOR\":\"1\"}'",
                              f'case "$*" in *--follow*) exec cat {here("entries")};; esac'])
    os.chmod(here("bin/journalctl"), 0o755)
    os.mkfifo(here("entries"))
    os.makedirs(here("journal"))
    give(APP, "journal")
    return Collector(broker, "--journal=" + here("journal"), topic=f"t{next(topics)}",
                     env={"PATH": here("bin") + ":" + os.environ["PATH"]}, **how)


@scenario("journalctl is not given a folder with a link that is refused")
def _():
    need_root()
    c = journal_collector(start=False)
    write("private/system.journal")
    write("home/own.journal", APP)
    link("journal/own.journal", "../home/own.journal", APP)
    planted = ["journal/" + "0" * 32, "journal/" + "1" * 32 + "/b.journal~", "journal/a.journal"]
    for path, target in zip(planted, ("private", *["private/system.journal"] * 2)):
        link(path, here(target), APP)
    same(planted, refused(c.once(7)))
    give(0, *planted)
    c.once()
    same(1, c.count())


@scenario("what journalctl shows after a link has come and gone is not believed")
def _():
    need_root()
    c = journal_collector()
    c.reaches(1)
    with open(here("entries"), "w") as entries:
        link("journal/a.journal", "../private/system.journal", APP)
        os.remove(here("journal/a.journal"))
        print('{"__CURSOR":"2","MESSAGE":"secret"}', file=entries, flush=True)
        ended = select.poll()
        ended.register(entries, select.POLLERR)
        until(lambda: ended.poll(0), "journalctl goes on")

    def is_stored():
        """A journalctl that is restarted, as on whole-second timestamps, repeats its entry."""
        with contextlib.suppress(BrokenPipeError):
            append("entries", ['{"__CURSOR":"2","MESSAGE":"own"}'])
        return c.count() >= 2

    until(is_stored, c.log)
    assert "own" in c.stored()[1], c.stored()


@scenario("a folder that is exchanged for a link is not followed by a collector that knows it")
def _():
    need_root()
    write("logs/app/a.log", APP)
    write("private/a.log")
    c = collector("logs/app/*.log")
    c.reaches(1)
    link("logs/new", "../private", APP)
    os.rename(here("logs/app"), here("logs/old"))
    os.rename(here("logs/new"), here("logs/app"))
    c.says("logs/app " + REFUSED)
    c.has_stored(["logs/app/a.log"], status=7)


@scenario("the root of a process is reached through /proc")
def _():
    write("logs/a.log", os.geteuid())
    pattern = f"/proc/{os.getpid()}/root" + here("logs/*.log")
    Collector(broker, pattern, topic="proc", start=False).has_stored(["logs/a.log"])


main(shared=True)
