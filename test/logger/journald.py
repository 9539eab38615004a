#!/usr/bin/env python3
"""journald.py LOG_FAULTS: the journald and syslog appenders against a systemd-journald of the
test's own, in private mount, network and PID namespaces. Speaks TAP."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import time

from kit import main, parse, same, scenario, skip_all, until

LOG_FAULTS = parse("log_faults").log_faults
JOURNALD = "/lib/systemd/systemd-journald"
UNSHARE = ["unshare", "--mount", "--net", "--pid", "--mount-proc", "--kill-child"]
ISOLATE = r"""
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /var/log
[ ! -e /dev/kmsg ] || mount --bind /dev/null /dev/kmsg
echo 0123456789abcdef0123456789abcdef >/run/machine-id
mount --bind /run/machine-id /etc/machine-id
mkdir -p /run/systemd/journald.conf.d
printf '%s\n' [Journal] Storage=volatile ReadKMsg=no Audit= ForwardToWall=no ForwardToSyslog=no \
    RateLimitBurst=0 >/run/systemd/journald.conf.d/zz-test.conf
exec "$@"
"""
NATIVE = "appender.j.type = journald\n"
SYSLOG = "appender.j.type = syslog\nappender.j.address = /run/systemd/journal/dev-log\n"

if "JOURNALD_TEST_IS_ISOLATED" not in os.environ:
    isolated = [*UNSHARE, "sh", "-ec", ISOLATE, "sh"]
    if not os.path.exists(JOURNALD) or subprocess.call([*isolated, "true"]) != 0:
        skip_all("needs systemd-journald and namespaces")
    os.environ["JOURNALD_TEST_IS_ISOLATED"] = "1"
    os.execvp("unshare", [*isolated, sys.executable, *sys.argv])


@contextlib.contextmanager
def journald():
    """With an empty journal."""
    shutil.rmtree("/run/log", ignore_errors=True)
    with subprocess.Popen([JOURNALD], env={}, stderr=subprocess.DEVNULL) as daemon:
        try:
            yield
        finally:
            daemon.kill()


def program(what, settings, argument=0):
    return subprocess.Popen([LOG_FAULTS, what, "rings.dir = none\n" + settings, str(argument)],
                            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, bufsize=0)


def entries(n):
    def enough():
        out = subprocess.run(["journalctl", "-qa", "-o", "json", "-t", "log_faults"],
                             capture_output=True, check=False).stdout
        found = [e for e in map(json.loads, out.splitlines()) if e.get("LOGGER") != "rollway"]
        return len(found) >= n and found

    return until(enough, f"{n} entries", 30, every=0.1)


@scenario("a burst arrives whole and in order, with its fields and its origin")
def _():
    with journald(), program("burst", NATIVE, 2000) as p:
        found = entries(2000)
    same(list(range(2000)), [int(e["N"]) for e in found])
    same(["number", "6", "line", str(p.pid)],
         [found[0][key] for key in ("MESSAGE", "PRIORITY", "CODE_FUNC", "_PID")])


@scenario("several lines, long values and names that the journal reserves")
def _():
    with journald(), program("awkward", NATIVE):
        entry, = entries(1)
    wanted = {"MESSAGE": "two\nlines", "PRIORITY": "3", "F_PRIORITY": "high", "F__PID": "1",
              "HTTP_PATH": "/a\nPRIORITY=0", "EMPTY": "", "LONG": "x" * 30000}
    same(wanted, {key: entry.get(key) for key in wanted})


@scenario("the syslog appender's tag, pid and priority are understood")
def _():
    with journald(), program("burst", SYSLOG + "level.rollway = off\n", 1) as p:
        entry, = entries(1)
    same(["number t=1 n=0", "6", "1", str(p.pid)],
         [entry[key] for key in ("MESSAGE", "PRIORITY", "SYSLOG_FACILITY", "SYSLOG_PID")])


@scenario("lines wait while journald is restarted")
def _():
    with program("driven", NATIVE) as p:
        for wanted in (["0", "1"], ["2", "3"]):
            p.stdin.write(b"\n\n")
            time.sleep(0.1)
            with journald():
                same(wanted, [e["N"] for e in entries(2)])


main(shared=True)  # they have one journal
