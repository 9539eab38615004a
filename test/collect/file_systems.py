"""Collecting on file systems that report no birth times: file_systems.py ROLLWAY"""

import contextlib
import itertools
import os
from collections.abc import Iterator

from kit import Broker, here, main, numbered, scenario
from kit.collector import Collector, append
from kit.disks import Mount, new_image, run
from kit.needs import need, need_root
from kit.process import options
from kit.run import Skip

broker, topics = Broker(), itertools.count()
LINES = ["backup started", "backup done"]


@contextlib.contextmanager
def small_inodes() -> Iterator[None]:
    image = new_image(16)
    run("mkfs.ext4", "-q", "-I", "128", image)
    with contextlib.closing(Mount(image, here("logs"), make=False)):
        yield


@contextlib.contextmanager
def fuse_overlay() -> Iterator[None]:
    need_root()
    need("fuse-overlayfs")
    for name in ("lower", "upper", "work", "logs"):
        os.makedirs(here(name), exist_ok=True)
    layers = ",".join(f"{name}dir={here(name)}" for name in ("lower", "upper", "work"))
    if run("fuse-overlayfs", "-o", layers, here("logs"), check=False).returncode:
        raise Skip("FUSE cannot be mounted here")
    try:
        yield
    finally:
        run("umount", "--lazy", here("logs"))


def collector() -> Collector:
    return Collector(broker, here("logs/*.log"), topic=f"t{next(topics)}", start=False)


def reuse_inodes(mount: contextlib.AbstractContextManager[None]) -> None:
    with mount:
        c = collector()
        for day in ("monday", "tuesday", "wednesday"):
            append(f"logs/{day}.log", LINES)
            os.utime(here(f"logs/{day}.log"), (0, 1000))  # only the generation differs
            c.once()
            os.remove(here(f"logs/{day}.log"))
        append("logs/first.log", ["before the rename"])
        c.once()
        os.rename(here("logs/first.log"), here("logs/second.log"))
        append("logs/second.log", ["after it"])
        c.has_stored(LINES * 3 + ["before the rename", "after it"])


for kind, mounted in (("ext4 with small inodes", small_inodes), ("fuse-overlayfs", fuse_overlay)):
    scenario(f"{kind}: a new file on a reused inode is read, a renamed one continues", mounted())(
        reuse_inodes)


@scenario("without generations too, a modified file with another log's name is read whole")
def _() -> None:
    need("strace")
    with small_inodes():
        c = collector()
        for seconds, day in enumerate(("monday", "tuesday"), 1000):
            append(f"logs/{day}.log", LINES)
            os.utime(here(f"logs/{day}.log"), (0, seconds))
            run("strace", "-o", os.devnull, "-e", "inject=ioctl:error=ENOTTY", options.program,
                *map(str, c.command(*c.words, "--exit", "-b", broker.bootstrap)))
            os.remove(here(f"logs/{day}.log"))
        append("logs/wednesday.log", LINES)
        c.has_stored(LINES * 3)


@scenario("fuse-overlayfs: a file of an image continues after the first write has copied it up")
def _() -> None:
    lines = numbered("line", 4)
    append("lower/app.log", lines[:3])
    with fuse_overlay():
        c = collector()
        c.once()
        append("logs/app.log", lines[3:])
        c.has_stored(lines)


main(shared=True)
