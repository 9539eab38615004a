"""A network with distance between the nodes, whose disks are as slow as a cloud's: see
../zones/README.md. It begins without any delay. All times are seconds."""

import ctypes
import mmap
import os
import time
from collections.abc import Iterable
from typing import Any

from .namespaces import enter_own_network, ip
from .node import Node
from .process import here, options, spawn, write_file
from .run import Skip

MACHINES = 8
FOR_EVER = 1e6


class Link(ctypes.Structure):
    """This and the next two are those of world.h."""

    _fields_ = [(name, ctypes.c_int64) for name in
                ("delay_us", "bytes_per_s", "dark_until_us", "forgot_us")]


class Machine(ctypes.Structure):
    _fields_ = [(name, ctypes.c_int64) for name in
                ("sync_us", "bytes_per_s", "stalled_until_us", "lookup_us", "has_silent_address")]


class World(ctypes.Structure):
    _fields_ = [("links", Link * MACHINES * MACHINES), ("machines", Machine * MACHINES)]


def us(seconds: float) -> int:
    return int(seconds * 1e6)


def built(name: str) -> str:
    path = f"{os.path.dirname(os.path.abspath(options.program))}/test/zones/{name}"
    assert os.path.exists(path), f"{path} is not built"
    return path


class Zones:
    """To be made before the scenario has threads."""

    def __init__(self) -> None:
        if not os.access("/dev/net/tun", os.R_OK | os.W_OK):
            raise Skip("no tun device")
        enter_own_network()
        ip("link set lo up", "address del 127.0.0.1/8 dev lo", "address add 127.0.0.1/16 dev lo",
           "tuntap add links mode tun vnet_hdr")
        write_file("/proc/sys/net/ipv4/conf/links/route_localnet", "1")
        ip("address add 127.0.0.2/32 dev links", "link set links mtu 1500 txqueuelen 10000 up",
           "route add 127.0.0.0/13 dev links src 127.0.0.1 congctl cubic")
        path = write_file(here(f"world-{time.monotonic_ns()}"), "\0" * ctypes.sizeof(World))
        with open(path, "r+b") as file:
            self.world = World.from_buffer(mmap.mmap(file.fileno(), 0))
        self.env = {"ZONES_WORLD": path}
        self.numbers: dict[Node, int] = {}
        spawn([built("zones_links")], here("links.out"), self.env)

    def attach(self, node: Node) -> None:
        number = self.numbers[node] = len(self.numbers) + 1
        node.host_name = f"machine-{number}"
        preload = built("libzones_machine.so")
        node.env = {**self.env, "ZONES_MACHINE": str(number), "LD_PRELOAD": preload}

    def address(self, sender: Node, receiver: Node) -> str:
        """What is sent there takes the link between the two."""
        return f"127.{self.numbers[sender]}.1.{self.numbers[receiver]}"

    def _links(self, node: Node | None = None) -> list[Any]:
        """Both directions of all links, or of one node's."""
        return [self.world.links[i][k] for a, i in self.numbers.items()
                for b, k in self.numbers.items() if a is not b and node in (None, a, b)]

    def _machines(self, node: Node | None = None) -> list[Any]:
        return [self.world.machines[i] for one, i in self.numbers.items() if node in (None, one)]

    # ---- what lasts ----

    def distance(self, round_trip: float, bytes_per_s: float = 0) -> None:
        for link in self._links():
            link.delay_us, link.bytes_per_s = us(round_trip / 2), int(bytes_per_s)

    def disks(self, sync: float, bytes_per_s: float = 0) -> None:
        for machine in self._machines():
            machine.sync_us, machine.bytes_per_s = us(sync), int(bytes_per_s)

    def put_silent_address_first(self) -> None:
        for machine in self._machines():
            machine.has_silent_address = True

    # ---- faults ----

    def stall(self, node: Node, seconds: float) -> None:
        """Its disk answers nothing for so long."""
        self._machines(node)[0].stalled_until_us = us(time.monotonic() + seconds)

    def resolver(self, seconds: float, node: Node | None = None) -> None:
        """Every lookup of a name takes so long, until mend()."""
        for machine in self._machines(node):
            machine.lookup_us = us(seconds)

    def black_out(self, seconds: float) -> None:
        for link in self._links():
            link.dark_until_us = us(time.monotonic() + seconds)

    def forget_connections(self, node: Node | None = None) -> None:
        """As a firewall that has lost its table: the connections of now carry nothing more, and
        nobody is told. New ones work."""
        for link in self._links(node):
            link.forgot_us = us(time.monotonic())

    def drop(self, sender: Node, receiver: Node) -> None:
        link = self.world.links[self.numbers[sender]][self.numbers[receiver]]
        link.dark_until_us = us(time.monotonic() + FOR_EVER)

    def cut(self, node: Node, others: Iterable[Node]) -> None:
        for other in others:
            self.drop(node, other)
            self.drop(other, node)

    def mend(self, late: bool = True) -> None:
        """What was dropped always comes late: TCP sends it again."""
        self.black_out(0)
        self.resolver(0)
