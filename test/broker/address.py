#!/usr/bin/env python3
"""What clients are told about where the broker is: address.py ROLLWAY

Brokers and clients run in network namespaces of their own, with host names and hosts files of their
own, where this machine lets us (root, ip, unshare, kcat).
"""

import atexit
import functools
import os
import shutil
import subprocess
import sys
import tempfile
import time

from kit import PATIENCE, TOP, Broker, Connection, Skip, here, main, options, same, scenario
from kit import write_file
from kit.needs import need, need_root
from kit.process import output_of

ASK = """
import sys, kit
c = kit.Connection((sys.argv[1], int(sys.argv[2])))
answers = c.ask("Metadata", 9, topics=[]), c.ask("DescribeCluster", 0)
(told,) = {(b["host"], b["port"]) for answer in answers for b in answer["brokers"]}
print(*told)
"""
A, B = "rw-%d-a" % os.getpid(), "rw-%d-b" % os.getpid()  # the broker's and the client's
HOST, OTHER = "10.213.7.1", "10.213.7.2"
LOCAL = "127.0.0.1 localhost\n"


def sh(*command, **how):
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, **how)


def in_namespace(namespace, hosts, name):
    """The words before a command that runs there, with a hosts file and a host name of its own."""
    script = 'mount --bind "$0" /etc/hosts && hostname "$1" && shift && exec "$@"'
    words = ["unshare", "--mount", "--uts", "sh", "-c", script]
    return ["ip", "netns", "exec", namespace, *words, write_file(here(name), hosts), name]


@functools.cache
def there():
    """Makes the two namespaces, which all scenarios share."""
    need_root()
    need("ip", "unshare", "kcat")
    steps = [f"netns add {A}", f"netns add {B}"]
    steps.append(f"-n {A} link add veth0 type veth peer name veth0 netns {B}")
    for side, address in ((A, HOST), (B, OTHER)):
        atexit.register(sh, "ip", "netns", "del", side)
        own = (f"addr add {address}/24 dev veth0", "link set veth0 up", "link set lo up")
        steps += [f"-n {side} {words}" for words in own]
    for words in steps:
        if (done := sh("ip", *words.split())).returncode:
            raise Skip("no network namespaces: " + done.stderr.strip())


def start(hosts, name, *settings, command="server"):
    """A broker in namespace A, on a machine called `name`. Without `hosts` it runs right here."""
    words = (command, "--data", tempfile.mkdtemp(dir=here()), "--log-format", "logfmt")
    wrap = in_namespace(A, hosts, name) if hosts else ()
    return Broker("rollway.http.listen=off", *settings, command=words, wrap=wrap, bare=True)


def told(namespace, host, port):
    words = (sys.executable, "-c", ASK, host, str(port))
    host, port = output_of(sh("ip", "netns", "exec", namespace, *words, cwd=TOP + "/test")).split()
    return host, int(port)


def produce_from_the_other_host(b):
    words = (options.program, "produce", "t", "-b", f"{HOST}:{b.port}")
    return sh("ip", "netns", "exec", B, *words, input="x\n")


def through_kcat(prefix, bootstrap):
    """Produces and consumes: kcat goes to the address that it is told."""
    topic = "t%d" % time.time_ns()
    output_of(sh(*prefix, "kcat", "-P", "-b", bootstrap, "-t", topic, input="hello\n"))
    done = sh(*prefix, "kcat", "-C", "-b", bootstrap, "-t", topic, "-e", "-q", "-o", "beginning")
    same("hello\n", output_of(done))


ANY = "listeners=PLAINTEXT://:0"
NAMED = LOCAL + HOST + " broker.example.test broker\n"


@scenario("a name that leads to the broker is what clients from other hosts are told, with the "
          "real port")
def _():
    there()
    for listeners in (ANY, "listeners=PLAINTEXT://0.0.0.0:0", "listeners=PLAINTEXT://[::]:0"):
        with start(NAMED, "broker", listeners) as b:
            b.says("told this machine's name.*broker.example.test")
            same(("broker.example.test", b.port), told(B, HOST, b.port))
            same(("127.0.0.1", b.port), told(A, "127.0.0.1", b.port))
            through_kcat(in_namespace(B, NAMED, "client"), "broker:%d" % b.port)
            through_kcat(in_namespace(A, NAMED, "broker"), "localhost:%d" % b.port)
            through_kcat(in_namespace(A, NAMED, "broker"), "broker:%d" % b.port)


@scenario("a name that stands for the loopback only (Debian's hosts file) is not told to other "
          "hosts")
def _():
    there()
    hosts = LOCAL + "127.0.1.1 broker.example.test broker\n"
    b = start(hosts, "broker", ANY)
    b.says("told this machine's name")
    same((HOST, b.port), told(B, HOST, b.port))
    same(("127.0.0.1", b.port), told(A, "127.0.0.1", b.port))
    same(("broker.example.test", b.port), told(A, "127.0.1.1", b.port))
    through_kcat(in_namespace(B, LOCAL, "client"), "%s:%d" % (HOST, b.port))
    through_kcat(in_namespace(A, hosts, "broker"), "broker:%d" % b.port)


@scenario("a name that stands beside localhost in the hosts file")
def _():
    there()
    b = start("127.0.0.1 localhost broker\n", "broker", ANY)
    b.says("told this machine's name.*name=broker")
    same((HOST, b.port), told(B, HOST, b.port))
    same(("broker", b.port), told(A, "127.0.0.1", b.port))


@scenario("a name that does not resolve: the address by which the client came, and a word to the "
          "operator")
def _():
    there()
    b = start(LOCAL, "lonely.invalid", ANY)
    b.says("does not resolve.*lonely.invalid")
    same((HOST, b.port), told(B, HOST, b.port))
    same(("127.0.0.1", b.port), told(A, "127.0.0.1", b.port))
    through_kcat(in_namespace(B, LOCAL, "client"), "%s:%d" % (HOST, b.port))


@scenario("advertised.listeners is told as it is; a wrong one is named by the broker and by the "
          "command line")
def _():
    there()
    b = start(NAMED, "broker", ANY, "advertised.listeners=PLAINTEXT://nowhere.invalid:0")
    b.says("does not resolve here.*nowhere.invalid")
    same(("nowhere.invalid", b.port), told(B, HOST, b.port))
    done = produce_from_the_other_host(b)
    same(3, done.returncode, done.stderr)
    words = f"connected to {HOST}:{b.port}, but broker 1 advertises nowhere.invalid:{b.port}"
    assert words + ", which does not resolve here" in done.stderr, done.stderr
    assert "advertised.listeners" in done.stderr


def reached(address, port):
    """Whether something listens there in A."""
    script = "import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 5)"
    return sh("ip", "netns", "exec", A, sys.executable, "-c", script, address,
              str(port)).returncode == 0


@scenario("localhost is reached at each of its addresses, on one port, and told by the address "
          "that the client came by")
def _():
    there()
    if "::1" not in sh("ip", "-n", A, "addr", "show", "lo").stdout:
        raise Skip("no IPv6")
    hosts = LOCAL + "::1 localhost ip6-localhost\n127.0.0.1 localhost\n"
    b = start(hosts, "broker", "listeners=PLAINTEXT://localhost:0",
              "rollway.http.listen=localhost:0", command="dev")
    for address in ("127.0.0.1", "::1"):
        same((True, True), (reached(address, b.port), reached(address, b.http)), address)
        same((address, b.port), told(A, address, b.port))
    same(False, reached(HOST, b.port))
    for _ in range(4):
        through_kcat(in_namespace(A, hosts, "broker"), "localhost:%d" % b.port)


@scenario("localhost where its addresses are not those that the hosts file has")
def _():
    there()
    for hosts in ("10.9.9.9 localhost\n", "10.9.9.9 other\n"):
        with start(hosts, "broker", "listeners=PLAINTEXT://localhost:0") as b:
            same(True, reached("127.0.0.1", b.port))


@scenario("a name with several addresses: every one that is this machine's")
def _():
    there()
    hosts = LOCAL + "".join(a + " broker.example.test\n" for a in (HOST, "127.0.0.7", "10.9.9.9"))
    b = start(hosts, "broker", "listeners=PLAINTEXT://broker.example.test:0")
    for address in (HOST, "127.0.0.7"):
        same(("broker.example.test", b.port), told(A, address, b.port))
    same(False, reached("127.0.0.1", b.port))


@scenario("the command line reaches a broker without advertised.listeners from another host")
def _():
    there()
    b = start(LOCAL, "lonely.invalid", ANY)
    output_of(produce_from_the_other_host(b))


@scenario("another machine gets in only after a setting has named an address for it")
def _():
    there()
    for settings, is_open in (
        ((), False),
        (("advertised.listeners=PLAINTEXT://localhost:9092",), False),
        ((f"advertised.listeners=PLAINTEXT://{HOST}:9092",), True),
    ):
        with start(LOCAL, "broker", *settings) as b:
            same(9092, b.port)
            same([True, is_open], [reached(host, 9092) for host in ("127.0.0.1", HOST)], settings)


@scenario("from the same machine, with the defaults: rollway server and rollway dev")
def _():
    for command, listeners in (("server", ANY), ("dev", "listeners=PLAINTEXT://127.0.0.1:0")):
        with start(None, None, listeners, command=command) as b:
            got = b.ask("Metadata", 9, topics=[])["brokers"][0]
            same(b.port, got["port"])
            if command == "dev":
                same("127.0.0.1", got["host"])
            Connection((got["host"], got["port"])).s.close()
            if shutil.which("kcat"):
                through_kcat([], "localhost:%d" % b.port)


main(shared=True)
