"""Journals that a real journald can not be made to write here: journal.py ROLLWAY"""

import itertools
import json
import os
import subprocess
import sys
import time

from kit import Broker, here, main, same, scenario
from kit.collector import Collector, append
from kit.needs import need

broker, topics, serials = Broker(), itertools.count(), itertools.count(1)
# It shows the file `entries`, and like the real one goes by the time of a cursor that it lacks.
JOURNALCTL = """
import json, os, sys, time
words, version = sys.argv[1:], os.environ["VERSION"]
follows = "--follow" in words
if version == "239" and "--boot=all" in words:
    sys.exit("Failed to parse boot descriptor 'all'")
if version == "252" and follows and "--boot=all" not in words[words.index("--follow"):]:
    sys.exit("Using --boot or --list-boots with --merge is not supported.")
lines = list(open(os.environ["ENTRIES"]))
cursors = [json.loads(line)["__CURSOR"] for line in lines]
if "--cursor" in words:
    at = words[words.index("--cursor") + 1]
    later = [line for line, cursor in zip(lines, cursors) if cursor[-8:] >= at[-8:]]
    lines = lines[cursors.index(at):] if at in cursors else later
print(end="".join(lines), flush=True)
time.sleep(600 * follows)
"""


def collector(version="257", **how):
    append("bin/journalctl", [f"#!{sys.executable} -IS", JOURNALCTL])
    os.chmod(here("bin/journalctl"), 0o755)
    env = {"PATH": here("bin") + ":" + os.environ["PATH"], "VERSION": version,
           "ENTRIES": here("entries")}
    return Collector(broker, "--journal", topic=f"t{next(topics)}", env=env, **how)


def write(boot, clock, **fields):
    cursors = (f"i={i:x};b={boot};m={i // 2:x};t={clock + i:08x}"
               for i in itertools.islice(serials, 3))
    lines = [json.dumps({**fields, "__CURSOR": cursor, "MESSAGE": "m"}) for cursor in cursors]
    append("entries", lines)
    return lines


def follow(version):
    wanted, c = write("a", 0), collector(version)
    c.has_stored(wanted)
    assert "cannot be read" not in c.log(), c.log()


for version in ("239", "252"):
    scenario(f"the journal is followed with the options of journalctl {version}", version)(follow)


@scenario("boots with earlier clocks are read, and what the journal has kept is not read again")
def _():
    kept = write("a", 5000)
    wanted, c = kept + write("b", 9000), collector(start=False)
    c.once()
    for boot, clock in (("c", 7000), ("d", 0)):
        os.remove(here("entries"))
        append("entries", kept)
        wanted += write(boot, clock)
        if boot == "c":
            c.start()
        c.has_stored(wanted)
    c.says("no longer has the last entry")
    same("", c.once())


@scenario("the memory and the environment of a program that has crashed are left out")
def _():
    lines = write("a", 0, COREDUMP=[127] * 200000, COREDUMP_ENVIRON='KEY="x"\n', COREDUMP_PID="7")
    empty = {"COREDUMP": None, "COREDUMP_ENVIRON": None}
    collector(start=False).has_stored([json.dumps(json.loads(line) | empty) for line in lines])


def upload(machine, age_s, fields=""):
    """Three entries, as systemd-journal-remote receives them."""
    program, text = "/lib/systemd/systemd-journal-remote", ""
    need("journalctl", program)
    numbers = list(itertools.islice(serials, 3))
    for i in numbers:
        text += (f"__REALTIME_TIMESTAMP={int((time.time() - age_s) * 1e6)}\n"
                 f"__MONOTONIC_TIMESTAMP={i}\n_BOOT_ID={machine * 32}\n"
                 f"_MACHINE_ID={machine * 32}\n{fields}MESSAGE={i}\n\n")
    os.makedirs(here("remote"), exist_ok=True)
    subprocess.run([program, "-o", here(f"remote/{machine}.journal"), "-"], input=text.encode(),
                   check=True, capture_output=True)
    return numbers


def late_machines(runs):
    wanted = upload("a", 100)
    c = Collector(broker, "--journal=" + here("remote"), topic=f"t{next(topics)}", start=runs)
    for uploads in ([], [("b", 900), ("b", 50)], [("a", 90), ("c", 2000)], [("c", 1000)]):
        wanted += [i for machine, age_s in uploads for i in upload(machine, age_s)]
        if runs:
            c.reaches(len(wanted))
        else:
            c.once()
    if runs:
        c.kill()
    os.rename(here("remote/b.journal"), here("away"))
    assert "no longer has entries of the machine bbb" in c.once()
    same("", c.once())
    os.rename(here("away"), here("remote/b.journal"))
    same("", c.once())
    same(wanted, sorted(int(json.loads(line)["MESSAGE"]) for line in c.stored()))


for runs, state in ((True, "runs"), (False, "is down")):
    scenario(f"machines upload late while the collector {state}", runs)(late_machines)


@scenario("pieces without their rest do not hold up one of several machines")
def _():
    upload("a", 0)
    upload("b", 0, "CONTAINER_ID=1\nCONTAINER_PARTIAL_MESSAGE=true\n")
    Collector(broker, "--journal=" + here("remote"), topic=f"t{next(topics)}").reaches(4)


main(shared=True)
