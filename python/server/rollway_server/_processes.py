"""Processes and a temporary directory that do not outlive Python, even after SIGKILL.

A shell reads lists of process ids from a pipe. The kernel closes the pipe when Python ends, and the
shell then kills the last list. PR_SET_PDEATHSIG would instead fire when the starting thread ends.
"""
from __future__ import annotations

import os
import subprocess
import tempfile
import threading
from pathlib import Path

from ._program import environment

# A killed process may finish creating a file while the directory is being removed.
WATCH = """while read -r line; do pids=$line; done
[ -z "$pids" ] || kill -KILL $pids
rm -rf -- "$1" || { sleep 1; rm -rf -- "$1"; }"""
# Python may be killed before it can report the new process, so that waits for a line.
START = 'read -r _ && exec "$@"'


class Processes:
    def __init__(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="rollway-"))
        self._running: set[subprocess.Popen[bytes]] = set()
        self._lock = threading.Lock()
        self._watcher = subprocess.Popen(
            ["/bin/sh", "-c", WATCH, "rollway-watcher", str(self.directory)],
            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, bufsize=0,
            env={"PATH": os.environ.get("PATH", "") + ":" + os.defpath}, start_new_session=True,
        )
        assert self._watcher.stdin
        self._pipe = self._watcher.stdin
        _open.add(self)

    def _report(self) -> None:
        self._pipe.write(" ".join(str(p.pid) for p in self._running).encode() + b"\n")

    def start(self, command: list[str], log: Path) -> subprocess.Popen[bytes]:
        """Its standard output is a pipe, and its standard error is appended to the log."""
        with self._lock:
            if self._pipe.closed:
                raise ValueError("the cluster is closed")
            with log.open("ab") as errors:
                process = subprocess.Popen(
                    ["/bin/sh", "-c", START, "rollway", *command], env=environment(), bufsize=0,
                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                    start_new_session=True,
                )
            self._running.add(process)
            self._report()
        assert process.stdin
        with process.stdin:
            process.stdin.write(b"\n")
        return process

    def kill(self, process: subprocess.Popen[bytes]) -> None:
        """Also for a process that has exited, whose id may be reused."""
        with self._lock:
            if process in self._running:
                with process:
                    process.kill()
                self._running.remove(process)
                self._report()

    def close(self) -> None:
        for process in list(self._running):
            self.kill(process)
        self._pipe.close()
        self._watcher.wait()
        _open.discard(self)

    def disown(self) -> None:
        """A forked child must neither keep the pipe open nor kill its parent's processes."""
        self._running.clear()
        self._pipe.close()


def _after_fork() -> None:
    while _open:
        _open.pop().disown()


_open: set[Processes] = set()
os.register_at_fork(after_in_child=_after_fork)
