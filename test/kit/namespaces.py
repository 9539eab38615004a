"""A network in which packets are really dropped: each node has a namespace of its own, joined by a
bridge in one more, where the scenario and its clients live. Nothing of it touches the machine's
own network, and it ends with the processes."""

import ctypes
import os
import subprocess
from collections.abc import Iterable
from typing import Any

from . import apache
from .checks import until
from .node import Node
from .process import options, spawn, write_file
from .run import Skip

CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
NOBODY = "02:00:00:00:00:00"


def ip(*commands: str, inside: Iterable[Any] = ()) -> None:
    text = "\n".join(commands)
    subprocess.run([*inside, "ip", "-batch", "-"], input=text, text=True, check=True)


def hardware_address(node: Node) -> str:
    return "02:00:00:00:00:%02x" % node.id


def enter_own_network() -> None:
    """For this process and all that it starts from now on."""
    if options.controller == "kafka":
        apache.jars()  # while there is a way out
    user, group = os.getuid(), os.getgid()
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.unshare(CLONE_NEWNET | (CLONE_NEWUSER if user else 0)):
        raise Skip("no network namespaces: " + os.strerror(ctypes.get_errno()))
    if user:
        write_file("/proc/self/setgroups", "deny")
        write_file("/proc/self/uid_map", f"0 {user} 1")
        write_file("/proc/self/gid_map", f"0 {group} 1")


class Namespaces:
    """To be made before the scenario has threads."""

    def __init__(self) -> None:
        enter_own_network()
        self.cuts: set[tuple[Node, Node]] = set()
        ip("link set lo up", "link add hub address 02:00:00:00:00:fe up type bridge")
        ip("address add 10.0.0.254/24 dev hub")

    def attach(self, node: Node) -> None:
        holder = spawn(["unshare", "--net", "sleep", "infinity"], os.devnull).pid
        ours = os.readlink("/proc/self/ns/net")
        until(lambda: os.readlink(f"/proc/{holder}/ns/net") != ours, "no namespace", every=0.01)
        node.host, node.wrap = f"10.0.0.{node.id}", ["nsenter", f"--net=/proc/{holder}/ns/net"]
        inner = f"name eth0 address {hardware_address(node)} netns {holder}"
        ip(f"link add to{node.id} master hub up type veth peer {inner}")
        address = f"address add {node.host}/24 dev eth0"
        ip("link set lo up", "link set eth0 up", address, inside=node.wrap)

    def _send_to(self, address: str, sender: Node, receiver: Node) -> None:
        ip(f"neighbour replace {receiver.host} dev eth0 lladdr {address}", inside=sender.wrap)

    def drop(self, sender: Node, receiver: Node) -> None:
        """One way only. Its packets go to an address that nobody has, so no error tells it."""
        self._send_to(NOBODY, sender, receiver)
        self.cuts.add((sender, receiver))

    def cut(self, node: Node, others: Iterable[Node]) -> None:
        for other in others:
            self.drop(node, other)
            self.drop(other, node)

    def mend(self, late: bool = True) -> None:
        """What was dropped always comes late: TCP sends it again."""
        while self.cuts:
            sender, receiver = self.cuts.pop()
            self._send_to(hardware_address(receiver), sender, receiver)
