"""A network that can be cut without privileges: relays in front of the listeners that nodes use
among themselves. A cut holds bytes back and tells nobody, as when packets are dropped. Clients
reach every node all the time."""

import contextlib
import glob
import os
import re
import select
import socket
import threading
import time

from ports import free_port

from .run import text_of

BETWEEN_NODES = ("INNER", "CONTROLLER")


class Relays:
    def __init__(self):
        self.nodes, self.cuts, self.late = [], set(), False

    def attach(self, node):
        self.nodes.append(node)
        for name in node.listens.keys() & BETWEEN_NODES:
            node.advertises[name] = free_port()
            server = socket.create_server(("127.0.0.1", node.advertises[name]))
            threading.Thread(target=self._accept, args=(server, node, name), daemon=True).start()

    def cut(self, node, others, listeners=BETWEEN_NODES):
        pairs = [pair for other in others for pair in ((node, other), (other, node), (None, node))]
        self.cuts = self.cuts | {(a, b, name) for a, b in pairs for name in listeners}

    def mend(self, late=False):
        """late: what was held back arrives now. Otherwise it is lost with its connections."""
        self.late, self.cuts = late, set()

    def _accept(self, server, node, name):
        while True:
            near = server.accept()[0]
            threading.Thread(target=self._carry, args=(near, node, name), daemon=True).start()

    def _passes(self, link):
        if link not in self.cuts:
            return True
        while link in self.cuts:
            time.sleep(0.02)
        return self.late

    def _carry(self, near, node, name):
        with near, contextlib.suppress(OSError):
            with socket.create_connection(("127.0.0.1", node.listens[name])) as far:
                link = self._caller(near), node, name
                for s in (near, far):
                    s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                while True:
                    for s in select.select([near, far], [], [])[0]:
                        data = s.recv(1 << 16)
                        if not self._passes(link) or not data:
                            return
                        (far if s is near else near).sendall(data)

    def _caller(self, near):
        """The node that has made this connection, found by the inode of its end."""
        ports = near.getpeername()[1], near.getsockname()[1]
        table = "".join(map(text_of, glob.glob("/proc/self/net/tcp*")))
        inodes = re.findall(r":%04X \w+:%04X (?:\S+ +){6}(\d+)" % ports, table)
        ends = {"socket:[%s]" % inode for inode in inodes}
        for node in self.nodes:
            for fd in glob.glob("/proc/%d/fd/*" % node.process.pid) if node.process else []:
                with contextlib.suppress(OSError):
                    if os.readlink(fd) in ends:
                        return node
        return None
