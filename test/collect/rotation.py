"""Files that appear, move, shrink and vanish under a collector: rotation.py ROLLWAY"""

import gzip
import itertools
import os
import re
import shutil
import subprocess
import time

from kit import Broker, here, main, numbered, same, scenario, until
from kit.collector import Collector, append
from kit.needs import need, need_mount_over, need_root
from kit.process import write_file
from kit.run import Skip

broker, topics, numbers = Broker(), itertools.count(), itertools.count()
LOG = "logs/app.log"


def collector(*words, **how):
    return Collector(broker, *(words or [here("logs/*.log")]), topic=f"t{next(topics)}", **how)


def write(count=40, path=LOG, first=()):
    lines = [
        *first,
        *(f"line {next(numbers)} of a program that has much to say" for _ in range(count)),
    ]
    append(path, lines)
    return lines


def logrotate(*directives):
    need("logrotate")
    text = "\n".join([here(LOG) + " {", "rotate 20", "missingok", *directives, "}\n"])
    os.chmod(write_file(here("logrotate.conf"), text), 0o644)
    subprocess.run(["logrotate", "-f", "-s", here("status"), here("logrotate.conf")], check=True)


def move(old, new):
    os.rename(here(old), here(new))


def finds_holes():
    with open(here("probe"), "wb", buffering=0) as f:
        os.pwrite(f.fileno(), b"x", 16 << 20)
        return os.lseek(f.fileno(), 0, os.SEEK_DATA) > 0


def shows_deletion():
    with open(here("probe"), "wb", buffering=0) as f:
        os.remove(f.name)
        f.write(b"x")  # FUSE then asks its server for the attributes
        return os.fstat(f.fileno()).st_nlink == 0


STYLES = {
    "create": ["create"],
    "compress": ["create", "compress"],
    "delaycompress and nocreate": ["compress", "delaycompress"],
    "copytruncate": ["copytruncate"],
    "copytruncate and compress": ["copytruncate", "compress"],
    "extension": ["create", "extension .log", "compress"],
    "olddir": ["create", "olddir old", "createolddir", "compress"],
    "olddir beside": ["copytruncate", "olddir ../old", "createolddir"],
    "zstd": ["create", "compress", "compresscmd /usr/bin/zstd", "compressext .zst"],
    "xz": ["create", "compress", "compresscmd /usr/bin/xz", "compressext .xz"],
}


def rotate_up_and_down(directives, pattern):
    banner = ["the same banner " * 80]
    wanted = write(first=banner)
    c = collector(here(pattern))
    c.reaches(len(wanted))
    c.kill()
    for count in (40, 10, 40):
        wanted += write()
        logrotate(*directives)
        wanted += write(count, first=banner)
    c.start()
    for _ in range(2):
        c.reaches(len(wanted))
        wanted += write()
        logrotate(*directives)
        wanted += write(first=banner)
    c.has_stored(wanted, in_order=False)
    assert "lost" not in c.log(), c.log()


for name, style in STYLES.items():
    scenario(f"logrotate's {name}, while it is down and while it runs", style, "logs/*.log")(
        rotate_up_and_down
    )
for name in ("compress", "copytruncate and compress", "olddir"):
    scenario(f"logrotate's {name} in a folder that is read whole", STYLES[name], "logs")(
        rotate_up_and_down
    )


@scenario("a file that the program made before logrotate's create, which set it aside, is read")
def _():
    wanted, c = write(), collector(start=False)
    c.once()
    move(LOG, LOG + ".1")
    c.has_stored(wanted + write(path=LOG + "-2026112306.backup") + write(), in_order=False)


@scenario("a log's files are read in the order in which they were written")
def _():
    wanted, c = write(), collector(start=False)
    c.once()
    for _ in range(11):
        logrotate("create", "compress", "delaycompress")
        wanted += write()
    c.has_stored(wanted)


@scenario("a log waits for an older file whose compression has not ended")
def _():
    wanted, c = write(), collector(start=False)
    c.once()
    move(LOG, LOG + ".2")
    append(LOG + ".1.gz", gzip.compress(b"between\n")[:-4])
    wanted += ["between", *write()]
    c.once(status=7)
    same(wanted, c.stored())


@scenario("files that were rotated before the first start are read only if a pattern names them")
def _():
    old = write()
    logrotate("create", "compress", "delaycompress")
    old += write()
    logrotate("create", "compress", "delaycompress")
    new, c = write(), collector(start=False)
    c.once()
    logrotate("create", "compress", "delaycompress")
    new += write()
    c.has_stored(new)
    collector(here("logs"), start=False).has_stored(old + new)


@scenario("files that begin alike, or are equal, are each read")
def _():
    common = numbered("the same in all ", 100)
    wanted = write(0, "logs/a.log", common) + write(0, "logs/b.log", common)
    c = collector()
    c.reaches(len(wanted))
    wanted += write(5, "logs/a-1.log", common)
    c.has_stored(wanted, in_order=False)


@scenario("a job that logs the same line after each rotation is heard each time")
def _():
    c = collector(start=False)
    for _ in range(3):
        append(LOG, ["backup done"])
        c.once()
        logrotate("create", "compress")
    c.has_stored(["backup done"] * 3)


def rotate_equal_files(directives, lines):
    wanted, c = write(1), collector(start=False)
    c.once()
    for rotations in (3, 1):
        for _ in range(rotations):
            logrotate(*directives)
            wanted += write(0, first=lines)
            later = os.path.getmtime(here(LOG)) + 0.05  # than the copy, also by a coarse clock
            os.utime(here(LOG), (later, later))
        for age, name in enumerate(sorted(os.listdir(here("logs")))):
            if rotations == 3 and age > 0:  # else it waits whether a truncation follows
                os.utime(here("logs/" + name), (1000 - age, 1000 - age))
        c.once()
        same(len(wanted), c.count())
    c.has_stored(wanted, in_order=False)
    collector(here("logs"), start=False).has_stored(wanted, in_order=False)


for name in ("create", "compress", "copytruncate"):
    for size, lines in (("small", ["backup FAILED"]), ("large", numbered("backup FAILED ", 200))):
        scenario(f"{size} equal files of logrotate's {name} are each read", STYLES[name], lines)(
            rotate_equal_files
        )


@scenario("a new file with an old one's name and beginning is read from its start")
def _():
    header = numbered("header ", 200)
    wanted = write(first=header)
    c = collector(start=False)
    c.once()
    os.remove(here(LOG))  # most file systems give the next file its inode
    wanted += write(80, first=header)
    assert "while no collector ran: all" in c.once()
    c.has_stored(wanted)


@scenario("a file that is truncated and has grown beyond the position is read from its start")
def _():
    wanted, c = write(), collector()
    c.reaches(len(wanted))
    c.pause()
    os.truncate(here(LOG), 0)
    wanted += write(100)
    c.resume()
    c.has_stored(wanted)


@scenario("what was read between copytruncate's copy and its truncation is not read again")
def _():
    wanted, c = write(), collector()
    c.reaches(len(wanted))
    shutil.copy(here(LOG), here(LOG + ".1"))
    wanted += write()
    c.reaches(len(wanted))
    os.truncate(here(LOG), 0)
    c.has_stored(wanted + write())


@scenario("a writer that does not append leaves a hole, which is not stored")
def _():
    append(LOG, b"")
    with open(here(LOG), "wb", buffering=0) as f:
        f.write(b"before\n")
        c = collector()
        c.reaches(1)
        f.truncate(0)
        f.seek(50 << 30 if finds_holes() else 50 << 20)  # else all its zeros have to be read
        f.write(b"behind\n")
    c.has_stored(["before", "behind"])


@scenario("room that a writer makes ahead, and a hole punched into what is read, change nothing")
def _():
    wanted, c = write(500), collector(start=False)
    with open(here(LOG), "r+b", buffering=0) as f:
        end = f.seek(0, os.SEEK_END)
        f.write(bytes(3 << 20))
        f.seek(end)
        for text in (b"filled\n", b"in\n"):
            c.once()
            f.write(text)
    subprocess.run(["fallocate", "--punch-hole", "-l", "8192", here(LOG)], check=True)
    c.has_stored(wanted + ["filled", "in"])


@scenario("a link that is turned to the next day's file leaves no line of the last behind")
def _():
    wanted = write(path="logs/2026-11-23.txt")
    os.symlink("2026-11-23.txt", here(LOG))
    c = collector(start=False)
    c.once()
    wanted += write(path="logs/2026-11-23.txt") + write(path="logs/2026-11-24.txt")
    os.remove(here(LOG))
    os.symlink("2026-11-24.txt", here(LOG))
    c.has_stored(wanted, in_order=False)


@scenario("a file that an editor or rsync replaces goes on, and one that is made anew begins again")
def _():
    wanted, c = write(3), collector()
    c.reaches(3)
    wanted += write(2, "logs/.new", first=wanted)[3:]
    move("logs/.new", LOG)
    c.reaches(5)
    os.remove(here(LOG))
    append(LOG, wanted)
    c.has_stored(wanted * 2)


@scenario("a renamed or deleted file is read while it is written, and then closed")
def _():
    wanted, c = write(), collector()
    c.reaches(len(wanted))
    with open(here(LOG), "ab", buffering=0) as f:
        move(LOG, "logs/anything")
        wanted += write()
        c.reaches(len(wanted))
        f.write(b"renamed\n")
        c.reaches(len(wanted) + 1)
        c.pause()
        f.write(b"unfinished")
        os.remove(here("logs/anything"))
        c.resume()
        f.write(b" and deleted\nwithout an end")
    until(lambda: not any("deleted" in name for name in c.open_files()), "it stays open")
    c.has_stored(wanted + ["renamed", "unfinished and deleted", "without an end"])


@scenario("a link and its target are one log, which is rotated where it lies")
def _():
    wanted = write()
    os.mkdir(here("links"))
    for name in ("links/a.log", "links/b.log"):
        os.symlink(here(LOG), here(name))
    os.symlink("nowhere", here("links/c.log"))
    c = collector(here("links/*.log"), start=False)
    c.once()
    wanted += write()
    logrotate("create", "compress")
    c.has_stored(wanted + write())


@scenario("folders that appear are found, and what is excluded or is no file is left alone")
def _():
    c = collector(here("logs/**/*.log"), "--exclude", "debug*", "--exclude", here("logs/private"))
    c.says("no file matches .* yet")
    wanted = write(path="logs/a/b/c/app.log") + write()
    write(path="logs/a/debug.log")
    write(path="logs/private/app.log")
    os.mkfifo(here("logs/pipe.log"))
    os.symlink("..", here("logs/a/loop"))
    c.has_stored(wanted, in_order=False)


@scenario("a pattern that is left out for a while goes on where it was")
def _():
    wanted = write(path="logs/a.log") + write(path="logs/b.log")
    c = collector(start=False)
    c.once()
    later = write(path="logs/b.log")
    c.words = [here("logs/a.log")]
    c.has_stored(wanted)
    c.words = [here("logs/*.log")]
    c.has_stored(wanted + later)


@scenario("files that were moved to another disk, or were away for a run, are not read again")
def _():
    wanted, c = write(), collector(start=False)
    c.once()
    move("logs", "away")
    c.once(status=7)
    shutil.copytree(here("away"), here("logs"))
    c.has_stored(wanted + write())


@scenario("another program's files are not read, though they begin alike or have the same lines")
def _():
    heading = ["time,user,action"]
    for path in ("staff/app.log.1", "staff/app.log", "former/app.log.1", "logs/app-all.log"):
        append(path, heading)
    wanted, c = write(first=heading), collector(here(LOG), start=False)
    c.once()
    for path in ("staff/app.log.1", "staff/app.log", "logs/app-all.log"):
        append(path, wanted[1:] + ["private"])
    append("former/app.log.1", ["private"])
    os.utime(here("former/app.log.1"), ns=(0, os.stat(here(LOG)).st_mtime_ns))
    os.truncate(here(LOG), 0)
    c.once()
    append("former/app.log.1", ["private"])
    append("former/app.log.2", ["private"])
    os.utime(here("former/app.log.2"), (0, time.time() + 1))
    c.has_stored(wanted + write(), status=7)


@scenario("a rotated file does not bring its log, and an excluded one is only finished")
def _():
    wanted = write(path="logs/b.log.1") + write()
    c = collector(here(LOG), here("logs/b.log.1"), "--exclude", "*.gz", start=False)
    write(path="logs/b.log")
    c.once()
    wanted += write()
    logrotate("create", "compress")
    write()
    os.utime(here(LOG), (0, os.path.getmtime(here(LOG)) + 0.02))  # the clock is coarse
    logrotate("create", "compress")
    assert "app.log.1.gz is excluded, but may have lines" in c.once()
    c.has_stored(wanted + write(), in_order=False)


@scenario("the rotated copies of an excluded file are excluded too")
def _():
    wanted = write(path="logs/auth.1/app.log") + write(path="logs/oauth.log.1")
    for name in ("auth.log", "auth.log.1", "auth.log-20261123", "auth.2.log", "auth.3", "auth.4"):
        write(path="logs/" + name)
    subprocess.run(["gzip", here("logs/auth.4"), here("logs/auth.log")], check=True)
    c = collector(here("logs"), "--exclude", "auth.log", "--exclude", here("logs/auth"))
    c.has_stored(wanted, in_order=False)


@scenario("a file that was begun is finished in an excluded directory")
def _():
    wanted, c = write(), collector(here("logs"), "--exclude", "old", start=False)
    write(path="logs/old/app.log.1")
    c.once()
    for directives in (["create"], ["create", "compress"], ["copytruncate"]):
        wanted += write()
        logrotate("olddir old", *directives)
        wanted += write()
        c.has_stored(wanted)


@scenario("a file is read from its start whichever path or pattern reaches it first")
def _():
    wanted = write(path="logs/a.log.1") + write(path="logs/b.log.20261123")
    os.symlink("logs/b.log.20261123", here("current"))
    c = collector(here("logs/*.log"), here("logs/a.log.1"), here("current"), start=False)
    c.has_stored(wanted, in_order=False)


@scenario("the targets that a link had between two runs are read, and doubtful ones are reported")
def _():
    wanted, c = [], collector(here("current"), start=False)
    for day in ("11/29", "11/30", "12/01", "12/02"):
        wanted += write(path=f"logs/{day}/access.log")
        subprocess.run(["ln", "-sfn", f"logs/{day}/access.log", here("current")], check=True)
        if day == "11/29":
            c.once()
    write(path="logs/12/24/access.log")
    assert "12/24/access.log is not read, though the link" in c.once()
    c.has_stored(wanted)
    write(path="logs/Friday")
    subprocess.run(["ln", "-sfn", "logs/Friday", here("current")], check=True)
    assert "if it had other targets in between" in c.once()


@scenario("rotated files that no operand leads to are named until a pattern matches them")
def _():
    wanted, c = write(), collector(here(LOG), start=False)
    c.once()
    for number in (1, 2, 3):
        wanted += write()
        os.utime(here(LOG), (0, os.path.getmtime(here(LOG)) + number / 50))  # the clock is coarse
        move(LOG, f"logs/app-{number}.log")
        subprocess.run(["gzip", here(f"logs/app-{number}.log")], check=True)
    wanted += write()
    write(path="logs/app-errors.log")
    for _ in range(2):
        same(["2", "3"], sorted(re.findall(r"app-(\w+)\S* is not read", c.once(status=7))))
    c.words.append(here("logs/app-*.gz"))
    c.has_stored(wanted, in_order=False)


@scenario("a copy that a pattern matches is not read, also if it is found while it is empty")
def _():
    wanted, c = write(), collector()
    copy = here("logs/app__today.log")
    append(copy, b"")
    until(lambda: copy in c.open_files() and c.count() == len(wanted), c.log)
    c.pause()
    shutil.copy(here(LOG), copy)
    os.truncate(here(LOG), 0)
    c.resume()
    c.has_stored(wanted + write())


@scenario("a rotated file that is copied to its next name, and then deleted, is not read again")
def _():
    wanted, c = write(path=LOG + ".1") + write(), collector(here("logs"))
    c.reaches(len(wanted))
    shutil.copy(here(LOG + ".1"), here(LOG + ".2"))
    time.sleep(0.3)  # for the collector to see both
    os.remove(here(LOG + ".1"))
    c.has_stored(wanted)


@scenario("a job that logs the same under each day's name, and removes the last, is heard each day")
def _():
    lines, c = write(path="logs/monday.log"), collector(start=False)
    c.once()
    os.remove(here("logs/monday.log"))
    append("logs/tuesday.log", lines)
    assert "may not be a copy" in c.once()
    c.has_stored(lines * 2)


@scenario("a file of an image goes on after the first write has copied it up")
def _():
    need_root()
    wanted = write(3, "image/1/app.log") + write(3, "image/1/other.log")
    for folder in ("upper", "work", "logs"):
        os.mkdir(here(folder))
    layers = f"lowerdir={here('image/1')},upperdir={here('upper')},workdir={here('work')}"
    if subprocess.run(["mount", "-t", "overlay", "-o", layers, "overlay", here("logs")]).returncode:
        raise Skip("overlayfs can not be mounted here")
    try:
        c = collector()
        c.reaches(len(wanted))
        wanted += write(1) + write(1, "logs/new.log")
        c.reaches(len(wanted))
        c.stop()
        c.has_stored(wanted + write(1, "logs/other.log"), in_order=False)
    finally:
        subprocess.run(["umount", "--lazy", here("logs")], check=True)


@scenario("half of the user's watches are left to others, and the other files are polled")
def _():
    limit = "/proc/sys/fs/inotify/max_user_watches"
    need_mount_over(limit)
    wanted = [line for i in range(20) for line in write(1, f"logs/{i}.log")]
    c = collector(start=False)
    script = f'mount --bind "$0" {limit} && exec "$@"'
    c.wrap = ["unshare", "-m", "sh", "-c", script, write_file(here("limit"), "20")]
    c.start()
    c.reaches(len(wanted))
    c.says("raise fs.inotify.max_user_watches")
    words = ["grep", "-rhs", "^inotify", f"/proc/{c.process.pid}/fdinfo"]
    same(10, len(subprocess.run(words, capture_output=True).stdout.splitlines()))
    wanted += [line for i in range(20) for line in write(1, f"logs/{i}.log")]
    c.has_stored(wanted, in_order=False)


@scenario("a compressed file that grows is read on")
def _():
    wanted, c = [], collector(here("logs"), start=False)
    for turn in range(4):
        lines = numbered(f"turn {turn} ", 5)
        wanted += lines
        append("logs/job.gz", gzip.compress("".join(s + "\n" for s in lines).encode()))
        if turn < 2:
            c.once()
        elif turn == 2:
            c.start()
        c.reaches(len(wanted))
    c.has_stored(wanted)


@scenario("a file that goes with its folder is closed at once, unless it is still written")
def _():
    wanted = write(3, "logs/pod/ended.log") + write(3, "logs/pod/busy.log") + write(3)
    c = collector(here("logs"))
    c.reaches(len(wanted))
    with open(here("logs/pod/busy.log"), "a") as busy:
        move("logs/pod", "pod")
        shutil.rmtree(here("pod"))
        append("logs/new.log", ["a scan has passed"])
        wanted.append("a scan has passed")
        c.reaches(len(wanted))
        time.sleep(1.1)  # A file that is gone is looked at every second.
        for _ in range(2):
            wanted += write(1)
            c.reaches(len(wanted))
        held = subprocess.run(["ls", "-l", f"/proc/{c.process.pid}/fd"], capture_output=True).stdout
        assert b"busy.log" in held, held
        assert b"ended.log" not in held or not shows_deletion(), held
        print("last words", file=busy)
    until(lambda: not any("ended.log" in name for name in c.open_files()), "it stays open")
    c.has_stored([*wanted, "last words"], in_order=False)


@scenario("more files than descriptors")
def _():
    wanted = [line for i in range(300) for line in write(2, f"logs/{i}.log")]
    c = collector(start=False)
    c.wrap = ["prlimit", "--nofile=200", "--"]
    c.start()
    c.reaches(len(wanted))
    wanted += [line for i in range(300) for line in write(1, f"logs/{i}.log")]
    c.has_stored(wanted, in_order=False)
    same(1, len(c.log().splitlines()), c.log())
    c.says("created the topic")


main(shared=True)
