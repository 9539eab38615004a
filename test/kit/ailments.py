"""Makes the disk of a running node hang, crawl or fail, by strace's injection into system calls."""

import contextlib
import glob
import itertools
import shutil
import subprocess
from collections.abc import Iterable, Iterator

from .checks import same, until
from .node import Node
from .process import here, spawn, text_of
from .requests import OF_BROKER, SET
from .run import Skip
from .server import Server

SYNCS = "fsync,fdatasync"
WRITES = "write,writev,pwrite64,pwritev"
READS = "read,pread64,preadv,preadv2,sendfile"
HANG, FAIL, NO_SPACE = "delay_enter=900s", "error=EIO", "error=ENOSPC"

_numbers = itertools.count()


def take(ms: int) -> str:
    return f"delay_enter={ms}ms"


@contextlib.contextmanager
def ailing(node: Server, calls: str, how: str, files: Iterable[str] = ()) -> Iterator[None]:
    """Within the block these calls go as `how` says; if files are named, only those on them."""
    if not shutil.which("strace"):
        raise Skip("strace is not installed")
    output = here(f"strace-{next(_numbers)}.out")
    words = ["strace", "-f", "-o", "/dev/null", "-p", node.process.pid, "-e", f"trace={calls}"]
    words += ["-e", f"inject={calls}:{how}", *(f"--trace-path={file}" for file in files)]
    tracer = spawn(words, output)
    try:
        until(
            lambda: "attached" in text_of(output) or tracer.poll() is not None,
            "strace says nothing",
            every=0.005,
        )
        if tracer.poll() is not None:
            raise Skip("strace may not attach: " + text_of(output).strip()[-200:])
        yield
    finally:
        tracer.kill()
        tracer.wait()


@contextlib.contextmanager
def full_disk(node: Node) -> Iterator[None]:
    """The node takes its disk for full, since more must stay free than there is."""

    def must_stay_free(size: int) -> None:
        change = ("rollway.disk.free.bytes.min", SET, str(size))
        same("NONE", node.alter(OF_BROKER, str(node.id), change)[0])

    must_stay_free(1 << 60)
    yield
    must_stay_free(0)


def give_small_disk(server: Server) -> None:
    """From its next start on, its data folder is an empty file system of 32 MiB that only it sees:
    from outside, that is /proc/PID/root and the folder's path."""
    mount = 'mount -t tmpfs -o size=32m none "$0" && exec "$@"'
    private = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-c", mount, server.data]
    if not shutil.which("unshare") or subprocess.call([*private, "true"]):
        raise Skip("no mount namespaces")
    server.wrap = list(private)


def fill_small_disk(server: Server) -> str:
    """Returns the path of the file that takes all the room."""
    data = f"/proc/{server.process.pid}/root{server.data}"
    # The journal is deleted soon after the last write, which would make room again.
    until(lambda: not glob.glob(data + "/rollway-journal-*"), "the journal stays")
    ballast = data + "/ballast"
    server.pause()
    subprocess.run(["dd", "if=/dev/zero", "of=" + ballast, "bs=4K", "count=8192"],
                   capture_output=True)
    server.resume()
    return ballast
