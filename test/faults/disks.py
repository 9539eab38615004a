"""Real file systems that can be filled, or lose their power. They need root."""

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
import time


class Skip(Exception):
    """This machine can not do it."""


class Failed(Exception):
    """The system under test broke a promise."""


def need(*programs):
    for program in programs:
        if not shutil.which(program):
            raise Skip("%s is not installed" % program)


def need_root():
    if os.geteuid() != 0:
        raise Skip("needs root")


def run(*command, check=True, timeout=120):
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                          process_group=0) as p:
        try:
            output = p.communicate(timeout=timeout)
        except BaseException:
            # The whole group: an strace that is killed as it starts leaves a stopped child.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(p.pid, signal.SIGKILL)
            raise
    done = subprocess.CompletedProcess(command, p.returncode, *output)
    if check and done.returncode:
        raise Failed("%s: exit %d: %s" % (" ".join(command), done.returncode, done.stderr[-400:]))
    return done


class Mount:
    """An ext4 on a loop device over a file; unmounted in any case."""

    def __init__(self, image, at, make=True):
        self.at = at
        os.makedirs(at, exist_ok=True)
        if make:
            run("mkfs.ext4", "-q", "-F", image)
        done = run("losetup", "-f", "--show", image, check=False)
        if done.returncode:
            raise Skip("no loop device: " + done.stderr.strip())
        self.loop = done.stdout.strip()
        done = run("mount", self.loop, at, check=False)
        if done.returncode:
            run("losetup", "-d", self.loop)
            raise Failed("mount: " + done.stderr.strip()) if not make else \
                Skip("mount: " + done.stderr.strip())

    def close(self):
        run("umount", self.at, check=False)
        run("losetup", "-d", self.loop, check=False)


class CachedDisk:
    """nbdkit with a write-back cache over `image`, as a file through FUSE, as ext4 through loop."""

    def __init__(self, tmp, image, make):
        self.dir = tempfile.mkdtemp(dir=tmp)
        os.mkdir(os.path.join(self.dir, "nbd"))
        sock = os.path.join(self.dir, "sock")
        self.processes = []
        self.file = os.path.join(self.dir, "nbd", "disk")
        try:
            self.start(sock, "nbdkit", "-f", "-U", sock, "--filter=cache", "file", image,
                       "cache=writeback", "cache-on-read=false")
            self.start(self.file, "nbdfuse", self.file, "nbd+unix:///?socket=" + sock)
            self.mount = Mount(self.file, os.path.join(self.dir, "mnt"), make)
        except BaseException:
            self.stop()
            raise

    def start(self, makes, *command):
        self.processes.append(subprocess.Popen(command, stderr=subprocess.DEVNULL))
        for _ in range(100):
            if os.path.exists(makes):
                return
            time.sleep(0.05)
        raise Skip("%s does not come up (no FUSE?)" % command[0])

    def cut(self):
        self.processes[0].kill()
        self.processes[0].wait()

    def stop(self):
        for p in reversed(self.processes):
            p.terminate()
        for p in reversed(self.processes):
            try:
                p.wait(10)
            except subprocess.TimeoutExpired:
                p.kill()
                p.wait()
        run("umount", "-l", os.path.join(self.dir, "nbd"), check=False)  # a dead one stays mounted

    def close(self):
        self.mount.close()
        self.stop()
        shutil.rmtree(self.dir, ignore_errors=True)
