#!/usr/bin/python3
# Debian's Python, whatever python3 is on the path: the client library is a Debian package.
"""Real faults on the real library and the real broker, judged by test/kit/history.py. Speaks TAP.

  script/faults --sample               short rounds of everything that this machine can do
  script/faults [NAME...]              the full rounds of all, or of: kill-sync errors full-disk power-cut
                                       broker-kill txn-kill txn-power broker-full broker-brim
  --rounds N                           how many cuts or kills (default: 50 cuts, 200 kills)
  --keep                               leaves the directories and histories of failures

kill-sync    SIGKILL at the n-th fdatasync of a writer, for every n (strace)
errors       EIO and ENOSPC at the n-th write, fdatasync, fallocate (strace)
full-disk    a small ext4 filled to the brim, and emptied again (root, loop device)
power-cut    ext4 on a write-back cache that is killed: synced data stays, the rest is gone
             (root, nbdkit, nbdfuse, loop device)
broker-kill  SIGKILL of the broker under load from idempotent and plain producers
             (python3-confluent-kafka)
txn-kill     SIGKILL of the broker and its clients in the middle of transactions
             (python3-confluent-kafka)
txn-power    the same with a power cut for the broker (needs what both need)
broker-full  a small ext4 filled by producers to the brim, and emptied again (root, loop device,
             python3-confluent-kafka)
broker-brim  the same disk without one free byte: what the broker refuses then, what it still does, and
             retention that is forced before it comes to that (root, loop device)
"""

import argparse
import importlib.util
import json
import os
import random
import re
import shutil
import subprocess
import sys
import time

import last_byte
import producers
from kit import TOP, Skip, here, history, note, options, play, write_file
from kit.disks import CachedDisk, new_image, run, small_disk
from kit.needs import need

BUILD = os.path.join(TOP, os.environ.get("ROLLWAY_BUILD", "build"))
FAULT_LOG = os.path.join(BUILD, "test", "faults", "fault_log")


def events_in(text):
    """Events of a writer's output; a last line that a kill cut in two is no event."""
    events = []
    for line in text.splitlines():
        try:
            events.append(json.loads(line))
        except ValueError:
            pass
    return events


def judge(events, what, idempotent=True):
    """The recovered log against everything that was sent to it."""
    found = history.check(events, idempotent)
    if found:
        raise AssertionError("%s: %s" % (what, "; ".join("%s (%s)" % (a.kind, a.detail) for a in found[:3])))


def read_back(directory, events, what):
    done = run(FAULT_LOG, "read", directory, check=False)
    if done.returncode:
        raise AssertionError("%s: reading back: exit %d: %s" % (what, done.returncode, done.stderr[-400:]))
    judge(events + events_in(done.stdout), what)


def writer(directory, name, count, size, *prefix):
    """Runs a writer to its end, whatever that is. Its exit status and its events."""
    done = run(*prefix, FAULT_LOG, "write", directory, name, str(count), str(size), check=False)
    return done.returncode, events_in(done.stdout), done.stderr


def strace(inject, trace="/dev/null"):
    return ("strace", "-f", "-y", "-o", trace, "-e", "trace=" + inject.split(":")[0], "-e", "inject=" + inject)


# ---- the faults ----

def kill_sync():
    """Every n until the writer gets through; its log lives through all of the deaths."""
    need("strace")
    kills, log, events = 0, here("one"), []
    count = 12 if options.sample else 60
    for n in range(1, 100000):
        fresh = here("n%d" % n)
        status, seen, _ = writer(fresh, "r%d" % n, count, 9000,
                                 *strace("fdatasync:signal=SIGKILL:when=%d" % n))
        read_back(fresh, seen, "killed at fdatasync %d" % n)
        _, more, _ = writer(log, "s%d" % n, count, 9000,
                            *strace("fdatasync:signal=SIGKILL:when=%d" % n))
        events += more
        read_back(log, events, "killed at fdatasync %d, the same log" % n)
        shutil.rmtree(fresh)
        if status == 0:
            break
        kills += 1
    if kills < count:
        raise AssertionError("only %d kills for %d durable appends: the fault does not reach the writer" % (kills, count))
    return "%d kills" % (2 * kills)


def failed_file(trace):
    """The file on which the injected call failed; "" if the writer made fewer calls."""
    with open(trace, encoding="utf-8") as lines:
        found = re.search(r"\(\d+<([^>]*)>.*\(INJECTED\)", lines.read())
    return found[1] if found else ""


def errors():
    """The call fails; what was acked stays, and what was refused is not there."""
    need("strace")
    cases = 0
    step = 5 if options.sample else 1
    # pwritev: what is written with zeros behind it, and is tried again without them by pwrite64.
    for call, error, expect in (("fdatasync", "EIO", 4), ("pwrite64", "EIO", 4), ("pwritev", "EIO", None),
                                ("pwrite64", "ENOSPC", 3), ("pwritev", "ENOSPC", None),
                                ("fdatasync", "ENOSPC", 4),
                                ("fallocate", "ENOSPC", None), ("fallocate", "EIO", None)):
        segment_faults = 0
        for n in range(1, 30, step):
            what = "%s at %s %d" % (error, call, n)
            directory = here("e%d" % cases)
            status, events, said = writer(directory, "r", 20, 9000,
                                          *strace("%s:error=%s:when=%s" % (call, error, n), here("trace")))
            if status not in (0, 3, 4):
                raise AssertionError("%s: exit %d: %s" % (what, status, said[-300:]))
            told = any(e["type"] in ("fail", "unknown") for e in events)
            path = failed_file(here("trace"))
            # A failure on a segment must fail the append, and one on the sync point must not.
            must_fail = bool(expect) and path.endswith(".log")
            must_succeed = not path or path.endswith(".sync-point")
            segment_faults += must_fail
            if (must_fail and (status != expect or not told)) or (must_succeed and status):
                raise AssertionError("%s on %s: exit %d, an append failed: %s" % (what, path, status, told))
            status, more, said = writer(directory, "again", 5, 9000)
            if status:
                raise AssertionError("%s: writing after a reopen: exit %d: %s" % (what, status, said[-300:]))
            read_back(directory, events + more, what)
            shutil.rmtree(directory)
            cases += 1
        if expect and not segment_faults:
            raise AssertionError("%s at %s: the fault never reached a segment" % (error, call))
    return "%d cases" % cases


def full_disk():
    with small_disk(16 if options.sample else 64) as disk:
        log, events, acked = disk + "/log", [], 0
        for turn in range(2 if options.sample else 5):
            status, seen, said = writer(log, "t%d" % turn, 100000, 40000)
            events += seen
            acked += sum(e["type"] == "ok" for e in seen)
            if status != 3:
                raise AssertionError("turn %d: the disk is full, but the writer said %d: %s" % (turn, status, said[-300:]))
            read_back(log, events, "full, turn %d" % turn)
            run(FAULT_LOG, "burn", disk + "/rest")  # not one block is left
            read_back(log, events, "full to the brim, turn %d" % turn)
            run(FAULT_LOG, "trim", log, "90")
            os.unlink(disk + "/rest")
            status, seen, said = writer(log, "u%d" % turn, 5, 40000)
            events += seen
            if status:
                raise AssertionError("turn %d: there is room again, but: exit %d: %s" % (turn, status, said[-300:]))
            read_back(log, events, "emptied, turn %d" % turn)
    return "%d acked records" % acked


def read_until_acked(process):
    said = ""
    for line in process.stdout:
        said += line
        if any(e["type"] == "ok" for e in events_in(line)):
            break
    return said


def power_cut():
    image, events, acked, luck = new_image(128), [], 0, random.Random(1)
    cuts = options.rounds or (2 if options.sample else 50)
    for cut in range(cuts + 1):
        disk = CachedDisk(image, make=cut == 0)
        try:
            log = os.path.join(disk.mount.at, "log")
            if cut:
                read_back(log, events, "after power cut %d" % cut)
                run(FAULT_LOG, "trim", log, "70")
            if cut == cuts:
                break
            p = subprocess.Popen([FAULT_LOG, "write", log, "c%d" % cut, "1000000", "3000"],
                                 stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
            try:
                said = read_until_acked(p)
                time.sleep(0.2 + luck.random())
                disk.cut()
                time.sleep(0.05)
            finally:
                p.kill()
            seen = events_in(said + p.stdout.read())
            p.wait()
            events += seen
            acked += sum(e["type"] == "ok" for e in seen)
        finally:
            disk.close()
    if acked < cuts:
        raise AssertionError("only %d acked records over %d cuts: nothing was tested" % (acked, cuts))
    return "%d cuts, %d acked records" % (cuts, acked)


def need_clients():
    if not os.path.exists(options.program):
        raise Skip("%s is not built" % options.program)
    if not importlib.util.find_spec("confluent_kafka"):
        raise Skip("python3-confluent-kafka is not installed")


def judge_topics(events, what):
    """What idempotent producers sent, and what plain ones sent; the history stays with the rest."""
    write_file(here("history.jsonl"), "".join(json.dumps(event) + "\n" for event in events))
    plain = [e["log"].startswith(producers.PLAIN) for e in events]
    judge([e for e, p in zip(events, plain) if not p], what)
    judge([e for e, p in zip(events, plain) if p], what + ", plain producers", False)


def burn(path):
    run(FAULT_LOG, "burn", path)


def broker_kill():
    need_clients()
    events, told = producers.beside_kills(options.rounds or (3 if options.sample else 200))
    judge_topics(events, "broker killed")
    return told


def broker_full():
    need_clients()
    with small_disk(64) as disk:
        events, told = producers.beside_a_full_disk(disk, burn)
    judge_topics(events, "the disk was full")
    return told


def broker_brim():
    with small_disk(64) as disk:
        return last_byte.play(disk, burn)


def txn_kill():
    need_clients()
    import txn_crashes
    return txn_crashes.by_kills(options.rounds or (4 if options.sample else 200))


def txn_power():
    need_clients()
    import txn_crashes
    return txn_crashes.by_power_cuts(options.rounds or (1 if options.sample else 50))


FAULTS = {"kill-sync": kill_sync, "errors": errors, "full-disk": full_disk,
          "power-cut": power_cut, "broker-kill": broker_kill,
          "txn-kill": txn_kill,
          "txn-power": txn_power,
          "broker-full": broker_full, "broker-brim": broker_brim}


parser = argparse.ArgumentParser(usage=__doc__)
parser.add_argument("names", nargs="*")
parser.add_argument("--sample", action="store_true")
parser.add_argument("--rounds", type=int, default=0)
parser.add_argument("--keep", action="store_true", dest="keep_failed")
parser.parse_args(namespace=options)
for unknown in set(options.names) - set(FAULTS):
    parser.error("unknown fault " + unknown)
if not os.path.exists(FAULT_LOG):
    sys.exit("%s is missing: run script/build" % FAULT_LOG)
options.program = BUILD + "/rollway"
# In this process, so that a signal lets it unmount its disks.
play([(name, lambda f=FAULTS[name]: note(f())) for name in options.names or FAULTS], shared=True)
