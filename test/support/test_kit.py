#!/usr/bin/python3
"""The kit fails what has to fail, and the manual's examples run: test_kit.py ROLLWAY"""

import os
import re
import sys

from kit import TOP, main, options, places, same, scenario, spawn, text_of, write_file
from kit.kwire import crc32c
from segment import crc32c as crc32c_by_bytes


def run(text, *words):
    """A file with this text: its status and its output."""
    if not os.path.islink("kit"):
        os.symlink(TOP + "/test/kit", "kit")
    write_file("output", "")
    command = [sys.executable, write_file("file.py", text), options.program, *words]
    return spawn(command, "output").wait(), text_of("output")


def file_of(*bodies, before="", shared=False):
    parts = [f"@scenario('s{i}')\ndef _():\n    {body}\n" for i, body in enumerate(bodies)]
    return "\n".join(["from kit import *", before, *parts, f"main({shared})"])


def verdicts(output):
    return re.findall(r"^(ok|not ok) \d", output, re.M)


@scenario("a failure shows the broker's log, leaves no process, and does not reach the next")
def _():
    first = "b = Broker(); print('# pid', b.process.pid); options.x = 1; b.ready(); same(1, 2)"
    status, output = run(file_of(first, "assert 'x' not in options"))
    same((1, ["not ok", "ok"]), (status, verdicts(output)), output)
    assert "wanted 1, got 2" in output and "# broker.0: " in output, output
    assert not os.path.exists("/proc/" + re.search(r"# pid (\d+)", output)[1])


@scenario("scenarios that run at the same time keep their own verdicts, also if one is killed")
def _():
    os.mkdir("places")
    places.create("places", 8)
    os.environ[places.VARIABLE] = os.path.abspath("places")
    meet = "open(f'{home}/met{os.getpid()}', 'w'); until(lambda: glob(home + '/met*')[2:], 'alone')"
    status, output = run(file_of(meet + "; os.kill(os.getpid(), 9)", meet + "; assert False", meet,
                                 before="import os; from glob import glob; home = os.getcwd()"))
    same((1, ["not ok 1", "not ok 2", "ok 3"]),
         (status, sorted(re.findall(r"^(?:not )?ok \d", output, re.M))), output)
    assert "ended by signal 9" in output, output


@scenario("a pattern chooses scenarios, and one that matches none is a mistake")
def _():
    text = file_of("assert False", "pass")
    status, output = run(text, "s1")
    same((0, ["ok"]), (status, verdicts(output)), output)
    same(1, run(text, "other")[0])


@scenario("a status at the stop or a sanitizer's report fails the scenario, as a leak does")
def _():
    wrap = ["sh", "-c", "trap 'kill $!; wait; exit 23' TERM; $@ & wait", "-"]
    leaks = f"Broker(wrap={wrap})"
    reports = "b = Broker(); b.kill(); write_file(b.dir + '/log', '==1==ERROR: LeakSanitizer: x')"
    status, output = run(file_of(leaks, reports))
    same((1, ["not ok"] * 2), (status, verdicts(output)), output)
    assert "wanted 0, got 23" in output and "LeakSanitizer: x" in output, output
    status, output = run(file_of("pass", before=leaks, shared=True))
    assert status == 1 and "Bail out!" in output, output


@scenario("a shared broker that dies ends the wait at once, and is back for the next scenario")
def _():
    dies = "b.process.kill(); until(lambda: False, 'never', 3600)"
    status, output = run(file_of(dies, "b.create('t')", before="b = Broker()", shared=True))
    same((1, ["not ok", "ok"]), (status, verdicts(output)), output)


@scenario("the quick checksum is that of the plain method")
def _():
    for size in (0, 3, 4095, 4096, 4097, 5119, 5120, 30001):
        data = os.urandom(size)
        same(crc32c_by_bytes(data), crc32c(data), size)


@scenario("the examples in Python of docs/internals/testing.md run as they are printed")
def _():
    page = text_of(TOP + "/docs/internals/testing.md")
    examples = re.findall(r"^```python\n(.*?)^```", page, re.M | re.S)
    assert len(examples) >= 3, examples
    for text in examples:
        same(0, run(text)[0], text_of("output"))


main()
