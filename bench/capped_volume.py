"""A real file system on capped_device.c, which models an AWS gp3 volume.

The mounts are in a private namespace, and the loop devices detach on their last close. The kernel
therefore removes both even if the benchmark is killed."""

import ctypes
import mmap
import os
import subprocess
from functools import cache

from common import tool
from kit import Node, Skip, spawn, write_file
from kit.process import scopes

GP3_BYTES_PER_S, GP3_WRITES_PER_S, GP3_LATENCY_US = 125 << 20, 3000, 1000
MKFS_OPTIONS = {"ext4": ["-J", "size=64", "-E", "nodiscard,lazy_journal_init=1"], "xfs": ["-K"]}
# ext4 would initialise its inode tables in the background, during the measurement.
MOUNT_OPTIONS = {"ext4": "noatime,noinit_itable", "xfs": "noatime"}
CLONE_NEWNS = 0x20000

libc = ctypes.CDLL(None, use_errno=True)


class Counters(ctypes.Structure):
    """As in capped_device.c."""

    _fields_ = [(name, ctypes.c_int64) for name in ("is_capped", "bytes", "writes")]


def run(*command: str) -> str:
    return subprocess.check_output(command, text=True).strip()


@cache
def enter_mount_namespace() -> str:
    """Returns a path to the namespace that this process has left."""
    outer = os.open("/proc/self/ns/mnt", os.O_RDONLY)
    if libc.unshare(CLONE_NEWNS):
        raise Skip("a capped volume needs root: " + os.strerror(ctypes.get_errno()))
    run("mount", "--make-rprivate", "/")
    return f"/proc/{os.getpid()}/fd/{outer}"


class Volume:
    """Holds the data of a node that has not started yet, until the current scope ends. It is
    `slowdown` times slower than gp3 while counters.is_capped is set."""

    def __init__(self, node: Node, file_system: str, slowdown: float) -> None:
        self.bytes_per_s = GP3_BYTES_PER_S / slowdown
        self.writes_per_s = GP3_WRITES_PER_S / slowdown
        self.latency_us = GP3_LATENCY_US * slowdown
        device = run("losetup", "--find", "--show", "--direct-io=on", self._serve_image(node.dir))
        with open(device, "rb"):
            run("losetup", "--detach", device)  # takes effect on the last close
            run("mkfs." + file_system, "-q", *MKFS_OPTIONS[file_system], device)
            run("mount", "-o", MOUNT_OPTIONS[file_system], device, node.data)
        scopes[-1].callback(run, "umount", node.data)
        scopes[-1].callback(node.kill)
        node.data += "/data"  # Kafka rejects lost+found
        os.mkdir(node.data)

    def _serve_image(self, directory: str) -> str:
        # The server runs outside the namespace. As its last process, the server would wait forever
        # for itself to serve the writes of the final unmount.
        outside = ["nsenter", "--mount=" + enter_mount_namespace()]
        image = write_file(directory + "/image", "")
        counters = write_file(directory + "/counters", "\0" * ctypes.sizeof(Counters))
        with open(counters, "r+b") as file:
            self.counters = Counters.from_buffer(mmap.mmap(file.fileno(), 0))
        with open("/dev/fuse", "r+b", buffering=0) as fuse:
            settings = b"fd=%d,rootmode=100000,user_id=0,group_id=0,allow_other" % fuse.fileno()
            if libc.mount(b"volume", image.encode(), b"fuse", ctypes.c_ulong(0), settings):
                raise Skip("cannot mount a FUSE file: " + os.strerror(ctypes.get_errno()))
            scopes[-1].callback(run, "umount", "--lazy", "--no-canonicalize", image)
            # In its own session, the server survives Ctrl-C until the file system is unmounted.
            spawn([*outside, "nice", "-n", -10, tool("bench_capped_device"), counters,
                   self.bytes_per_s, self.writes_per_s, self.latency_us],
                  os.devnull, stdin=fuse, stderr=None, start_new_session=True)
        return image
