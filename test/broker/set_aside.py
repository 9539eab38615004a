#!/usr/bin/env python3
"""Health shows records that were set aside: set_aside.py ROLLWAY. Speaks TAP."""

import os
import shutil

from kit import Broker, main, scenario, until


def health(b):
    return b.try_rollway("cluster", "health").stdout


def shows(b, words):
    until(lambda: words in health(b), lambda: f"health lacks '{words}': {health(b)}")


@scenario("a folder with records is reported until it is gone, also after a restart")
def _():
    b = Broker()
    b.create("a.b")
    b.write("a.b", ["one", "two", "three"])
    os.mkdir(b.data + "/empty-0.id-stray")
    shutil.copytree(b.data + "/a.b-0", b.dir + "/copy")
    os.rename(b.dir + "/copy", b.data + "/a.b-0.id-stray")
    shows(b, "a.b-0.id-stray (partition a.b-0, offsets 0 to 2);")
    b.restart()
    shows(b, "a.b-0.id-stray (partition a.b-0, offsets 0 to 2);")
    shows(b, "log dump --records")
    b.rollway("cluster", "health", status=8)
    shutil.rmtree(b.data + "/a.b-0.id-stray")
    until(lambda: b.try_rollway("cluster", "health").returncode == 0, lambda: health(b))


@scenario("a folder is reported when it gets records, also if they cannot be read")
def _():
    b = Broker()
    os.mkdir(b.data + "/t-3.id-stray")
    b.restart()
    with open(b.data + "/t-3.id-stray/%020d.log" % 7, "wb") as f:
        f.write(b"\xa5" * 100)
    shows(b, "partition t-3, offsets unknown")


main()
