"""A temporary cluster on this machine."""
from __future__ import annotations

import base64
import contextlib
import json
import os
import shlex
import socket
import subprocess
import sys
import time
from pathlib import Path

from ._node import LOG_TAIL_LINES, Node
from ._processes import Processes
from ._program import PROGRAM, Error, environment
from ._settings import Addresses, Settings, arguments

NODES_MAX = 9
open_clusters: list[Cluster] = []


class Cluster:
    """Starts brokers on free ports of 127.0.0.1, and returns when they serve clients. close(), or
    the end of a `with` block, kills them and deletes their data.

    settings: broker settings for all nodes. timeout: in seconds, for each wait.
    program: another `rollway` than the one in this package.
    """

    def __init__(self, nodes: int = 1, settings: Settings | None = None, *, timeout: float = 60,
                 program: str | os.PathLike[str] = PROGRAM) -> None:
        if nodes not in range(1, NODES_MAX + 1):
            raise ValueError(f"nodes must be a number from 1 to {NODES_MAX}, not {nodes!r}")
        self._program, self._timeout = os.fspath(program), timeout
        cluster_id = base64.urlsafe_b64encode(b"R" + os.urandom(15)).decode().rstrip("=")
        with contextlib.ExitStack() as stack:
            addresses = [Addresses(*(_reserve_address(stack) for _ in Addresses._fields))
                         for _ in range(nodes)]
            processes = stack.enter_context(contextlib.closing(Processes()))
            self.directory: Path = processes.directory
            self.nodes: list[Node] = [
                Node(i, own, [self._program, *arguments(i, addresses, cluster_id, settings or {})],
                     processes, timeout)
                for i, own in enumerate(addresses, 1)
            ]
            self.start()
            open_clusters.append(self)
            stack.callback(open_clusters.remove, self)
            self._resources = stack.pop_all()

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        with self._resources:
            if isinstance(error, Exception):
                print(self.logs(), file=sys.stderr)

    def __repr__(self) -> str:
        return f"<rollway cluster at {self.bootstrap_servers}>"

    @property
    def bootstrap_servers(self) -> str:
        """The addresses of all nodes, separated by commas."""
        return ",".join(node.address for node in self.nodes)

    @property
    def schema_registry_url(self) -> str:
        """The HTTP address of the first running node."""
        return next((node for node in self.nodes if node.pid), self.nodes[0]).http_url

    def node(self, node_id: int) -> Node:
        """The node with this broker id. Ids start at 1."""
        if not 1 <= node_id <= len(self.nodes):
            raise ValueError(f"there is no node {node_id}: the ids are 1 to {len(self.nodes)}")
        return self.nodes[node_id - 1]

    def start(self) -> None:
        """Starts the nodes that are not running, and waits until each knows all the others."""
        for node in self.nodes:
            node.start(wait=False)
        for node in self.nodes:
            node.start()
        deadline = time.monotonic() + self._timeout
        for node in self.nodes if len(self.nodes) > 1 else []:
            while self._brokers_known_to(node) < len(self.nodes):
                if time.monotonic() > deadline:
                    raise Error(f"node {node.id} does not see all other nodes\n{self.logs()}")
                time.sleep(0.01)

    def wait_until_healthy(self) -> None:
        """Waits until all nodes serve, and all replicas are in sync."""
        self.run("cluster", "health", "-e", "--timeout", f"{round(self._timeout * 1000)}ms")

    def run(self, *words: str | int | os.PathLike[str], input: str = "") -> str:
        """Runs a `rollway` command against this cluster, and returns its standard output."""
        addresses = {"ROLLWAY_BROKERS": self.bootstrap_servers,
                     "ROLLWAY_URL": self.schema_registry_url}
        texts = [str(word) if isinstance(word, int) else os.fspath(word) for word in words]
        command = shlex.join(["rollway", *texts])
        limit = self._timeout + 5  # the command's own timeout has the better message
        try:
            done = subprocess.run([self._program, *texts], env={**environment(), **addresses},
                                  input=input, capture_output=True, encoding="utf-8",
                                  errors="surrogateescape", timeout=limit)
        except subprocess.TimeoutExpired:
            raise Error(f"`{command}` did not finish within {limit:g} s") from None
        if done.returncode:
            raise Error(f"`{command}` exited with status {done.returncode}:\n"
                        f"{done.stdout}{done.stderr}")
        return done.stdout

    def logs(self) -> str:
        """The end of each node's log. Empty after close()."""
        nodes = self.nodes if self.directory.exists() else []
        return "\n".join(f"Log of Rollway node {n.id}:\n{n.log(LOG_TAIL_LINES)}" for n in nodes)

    def close(self) -> None:
        """Kills the nodes, and deletes the directory."""
        self._resources.close()

    def _brokers_known_to(self, node: Node) -> int:
        return len(json.loads(self.run("cluster", "info", "--json", "-b", node.address))["brokers"])


def _reserve_address(stack: contextlib.ExitStack) -> str:
    """The socket stays bound without listening. The node can listen on its port, but the kernel
    assigns the port to no other test, even while the node is down."""
    holder = stack.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return "%s:%d" % holder.getsockname()
