"""One broker process, which keeps its addresses and data across restarts."""
from __future__ import annotations

import selectors
import subprocess
from pathlib import Path

from ._processes import Processes
from ._program import Error
from ._settings import Addresses

LOG_TAIL_LINES = 200


class Node:
    """A node of a Cluster."""

    def __init__(self, node_id: int, addresses: Addresses, command: list[str],
                 processes: Processes, timeout: float) -> None:
        self.id: int = node_id
        self.address: str = addresses.clients
        self.http_url: str = "http://" + addresses.http
        self.data_directory: Path = processes.directory / f"node-{node_id}"
        self._log_path = processes.directory / f"node-{node_id}.log"
        self._command = [*command, "--data", str(self.data_directory)]
        self._processes, self._timeout = processes, timeout
        self._process: subprocess.Popen[bytes] | None = None
        self._is_ready = False

    def __repr__(self) -> str:
        return f"<rollway node {self.id} at {self.address}>"

    @property
    def pid(self) -> int | None:
        """None if the node is not running."""
        if self._process and self._process.poll() is not None:
            self.kill()
        return self._process.pid if self._process else None

    def log(self, lines: int | None = None) -> str:
        """The log of all its runs, or only so many lines from the end."""
        text = self._log_path.read_text(encoding="utf-8", errors="replace")
        all_lines = text.splitlines(keepends=True)
        return text if lines is None else "".join(all_lines[max(len(all_lines) - lines, 0):])

    def start(self, wait: bool = True) -> None:
        """Starts the node unless it is running, and waits until it serves clients. That needs a
        majority of the nodes: Cluster.start() starts several together."""
        if self.pid is None:
            self._process = self._processes.start(self._command, self._log_path)
            self._is_ready = False
        if wait:
            self._wait_until_ready()

    def stop(self) -> None:
        """Shuts the node down cleanly, with SIGTERM."""
        if not self._process:
            return
        self._process.terminate()
        try:
            status = self._process.wait(self._timeout)
        except subprocess.TimeoutExpired:
            raise self._error(f"did not stop within {self._timeout:g} s") from None
        finally:
            self.kill()
        if status and self._is_ready:
            raise self._error(f"exited with status {status}")

    def kill(self) -> None:
        """Crashes the node, with SIGKILL."""
        if self._process:
            self._processes.kill(self._process)
        self._process = None

    def restart(self) -> None:
        """stop(), then start()."""
        self.stop()
        self.start()

    def _wait_until_ready(self) -> None:
        if self._is_ready:
            return
        assert self._process and self._process.stdout
        with selectors.DefaultSelector() as selector:
            selector.register(self._process.stdout, selectors.EVENT_READ)
            if not selector.select(self._timeout):
                raise self._error(f"is not ready after {self._timeout:g} s")
        self._is_ready = bool(self._process.stdout.readline())
        if not self._is_ready:
            status = self._process.wait()
            self.kill()
            raise self._error(f"did not start, and exited with status {status}")

    def _error(self, what: str) -> Error:
        return Error(f"node {self.id} {what}. Its log:\n{self.log(LOG_TAIL_LINES)}")
