"""One process of a cluster: its settings, signals and files, and single requests to it."""

import base64
import collections
import glob
import itertools
import os
import shutil
import signal
import struct
import subprocess
import urllib.error
import urllib.request

from kwire import Reader, batch
from ports import free_port
from txn_requests import CONTROL, NAMES

from . import apache, security
from .run import PATIENCE, guards, options, spawn, text_of, until, write_file

CLUSTER_ID = "cm9sbHdheS1jbHVzdGVyMQ"
LATEST, EARLIEST = -1, -2

Partition = collections.namedtuple("Partition", "leader epoch replicas isr")
View = collections.namedtuple("View", "brokers cluster_id controller topics ids")
Record = collections.namedtuple("Record", "offset key value")

_folders = itertools.count()


def records(data):
    """Of whole batches that are not compressed: [Record], and the offset behind them."""

    def number(r):
        n = r.uvarint()
        return n >> 1 ^ -(n & 1)

    def text(r):
        size = number(r)
        return None if size < 0 else r.take(size).decode(errors="replace")

    found, at, behind = [], 0, None
    while at + 61 <= len(data):
        base, size, attributes, last, count = struct.unpack_from(">qi9xhi30xi", data, at)
        if at + 12 + size > len(data):
            break
        r = Reader(data)
        r.at = at + 61
        for _ in range(0 if attributes & CONTROL else count):
            one = Reader(r.take(number(r))[1:])
            number(one)  # the time
            found.append(Record(base + number(one), text(one), text(one)))
        at, behind = at + 12 + size, base + last + 1
    return found, behind


class Node:
    """Its listeners are CLIENT, INNER (between brokers) and CONTROLLER. Errors are told by name."""

    def __init__(self, cluster, number, roles, program):
        self.cluster, self.id, self.roles, self.program = cluster, number, roles, program
        self.dir = os.path.abspath("node-%d.%d" % (number, next(_folders)))
        self.data = self.dir + "/data"
        os.makedirs(self.data)
        names = ["CLIENT", "INNER"] * ("broker" in roles) + ["CONTROLLER"] * ("controller" in roles)
        self.listens = {name: free_port() for name in names}
        self.advertises = dict(self.listens)
        self.host, self.port, self.http = "127.0.0.1", self.listens.get("CLIENT"), free_port()
        self.wrap = []  # words before its command
        self.java_options = None
        self.cluster_id, self.keys = CLUSTER_ID, {}
        self.state, self.process, self.may_end = "down", None, False
        if cluster.network:
            cluster.network.attach(self)
        self.address, self.url = f"{self.host}:{self.port}", f"http://{self.host}:{self.http}"
        guards.append(self.has_not_ended)

    def __repr__(self):
        return "node %d" % self.id

    # ---- the process ----

    def settings(self):
        def addresses(ports):
            return ",".join(f"{name}://{self.host}:{port}" for name, port in ports.items())

        controller = self.cluster.controller
        quorum = "%s:%d" % (controller.host, controller.advertises["CONTROLLER"])
        keys = {
            "node.id": self.id,
            "process.roles": self.roles,
            "log.dirs": self.data,
            "listeners": addresses(self.listens),
            "advertised.listeners": addresses(self.advertises),
            "listener.security.protocol.map": (
                "CLIENT:PLAINTEXT,INNER:PLAINTEXT,CONTROLLER:PLAINTEXT"
            ),
            "controller.listener.names": "CONTROLLER",
        }
        if self.port:
            keys["inter.broker.listener.name"] = "INNER"
        voters = getattr(self.cluster, "voters", [controller])
        if len(voters) > 1 and (self in voters or "controller" not in self.roles):
            keys["controller.quorum.voters"] = ",".join(
                "%d@%s:%d" % (n.id, n.host, n.advertises["CONTROLLER"]) for n in voters
            )
        elif controller.program == "kafka" or ("controller" in self.roles and self not in voters):
            keys["controller.quorum.bootstrap.servers"] = quorum
        else:
            keys["controller.quorum.voters"] = "%d@%s" % (controller.id, quorum)
        if self.program == "kafka":
            keys["log.cleaner.dedupe.buffer.size"] = 8 << 20  # all taken at once, from a small heap
        else:
            keys["cluster.id"] = self.cluster_id
            keys["rollway.http.listen"] = f"{self.host}:{self.http}"
        return {**keys, **security.node_keys(), **self.cluster.keys, **self.keys}

    def format(self):
        """Writes its settings, and for Kafka prepares an empty folder. Returns the file."""
        lines = "".join("%s=%s\n" % pair for pair in self.settings().items())
        file = write_file(self.dir + "/server.properties", lines)
        if self.program == "kafka" and not os.listdir(self.data):
            self._format_for_kafka(file)
        return file

    def start(self):
        """Does not wait: Cluster.formed() and Cluster.settled() do."""
        file = self.format()
        if self.program == "kafka":
            command = apache.java("kafka.Kafka", "info", self.java_options) + [file]
        else:
            command = [options.program, "server", "--config", file]
        self.process, self.state = spawn(self.wrap + command, self.dir + "/log"), "up"

    def _format_for_kafka(self, file):
        if "controller" in self.roles:
            command = apache.java("kafka.tools.StorageTool", "error")
            command += ["format", "-t", self.cluster_id, "-c", file]
            if "controller.quorum.voters" not in self.settings():
                is_first = self is self.cluster.controller
                command += ["--standalone" if is_first else "--no-initial-controllers"]
            assert spawn(command + apache.FEATURES, self.dir + "/log").wait() == 0, self.log()
        else:  # all that the slow tool would write for a broker
            directory = base64.urlsafe_b64encode(b"d" + os.urandom(15)).decode().rstrip("=")
            text = f"cluster.id={self.cluster_id}\nnode.id={self.id}\ndirectory.id={directory}\n"
            write_file(self.data + "/meta.properties", "version=1\n" + text)

    def has_not_ended(self):
        if self.state == "up" and not self.may_end and self.process.poll() is not None:
            status = self.process.returncode
            raise AssertionError(f"{self} has ended with status {status}: {self.log()[-600:]}")

    def kill(self):
        self.state = "down"
        self.process.kill()
        self.process.wait()

    def stop(self):
        """By SIGTERM; it has to end in order."""
        self.state = "down"
        self.process.terminate()
        until(lambda: self.process.poll() is not None, f"{self} does not end", every=0.02)
        fine = 143 if self.program == "kafka" else 0
        assert self.process.returncode == fine, f"{self} ends with {self.process.returncode}"

    def pause(self):
        self.state = "paused"
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)
        self.state = "up"

    def wipe(self):
        """It gets a new disk."""
        shutil.rmtree(self.data)
        os.mkdir(self.data)

    def log(self):
        return text_of(self.dir + "/log")

    def segments(self, topic, partition=0):
        return sorted(glob.glob(f"{self.data}/{topic}-{partition}/*.log"))

    # ---- requests ----

    def client(self, seconds=PATIENCE):
        return security.client(self.host, self.port, seconds)

    def ask(self, api, version, seconds=PATIENCE, **fields):
        """On a connection of its own. Raises OSError when there is no answer."""
        with self.client(seconds) as c:
            return c.ask(api, version, **fields)

    def get(self, path, body=None, **headers):
        """(status, text) of its HTTP server; with a body the request is a POST."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        request = urllib.request.Request(self.url + path, body, headers)
        try:
            with opener.open(request, timeout=PATIENCE) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as e:
            return e.code, e.read().decode()

    def metric(self, name):
        """The sum of the samples whose name and labels begin so."""
        lines = self.get("/metrics")[1].splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name))

    def rollway(self, *words, stdin=""):
        """One of our commands, aimed at this node: its CompletedProcess."""
        aim = {"ROLLWAY_BROKERS": self.address, "ROLLWAY_URL": self.url}
        return subprocess.run(
            [options.program, *map(str, words)],
            env={**os.environ, **aim, **security.environment()},
            input=stdin,
            capture_output=True,
            text=True,
            timeout=2 * PATIENCE,
            check=False,
        )

    def view(self, seconds=10):
        """What it tells clients about the cluster."""

        def partition(p):
            isr = sorted(p["isr_nodes"])
            return Partition(p["leader_id"], p["leader_epoch"], p["replica_nodes"], isr)

        def partitions(topic):
            rows = sorted(topic["partitions"], key=lambda p: p["partition_index"])
            return [partition(p) for p in rows]

        got = self.ask("Metadata", 12, seconds, topics=None)
        return View(
            {b["node_id"]: "%s:%d" % (b["host"], b["port"]) for b in got["brokers"]},
            got["cluster_id"],
            got["controller_id"],
            {t["name"]: partitions(t) for t in got["topics"]},
            {t["name"]: t["topic_id"] for t in got["topics"]},
        )

    @staticmethod
    def produce_request(topic, partition, values, key=None, acks=-1, ms=15000):
        """A value of None is a tombstone."""
        data = batch([v and v.encode() for v in values], key and key.encode())
        topics = [{"name": topic, "partition_data": [{"index": partition, "records": data}]}]
        return {"acks": acks, "timeout_ms": ms, "topic_data": topics}

    def produce(self, *what, **how):
        """One batch, once: (error, offset)"""
        got = self.ask("Produce", 8, **self.produce_request(*what, **how))
        row = got["responses"][0]["partition_responses"][0]
        return NAMES[row["error_code"]], row["base_offset"]

    def offset(self, topic, partition, which=LATEST, seconds=PATIENCE):
        """(error, offset, leader epoch)"""
        rows = [{"partition_index": partition, "timestamp": which}]
        topics = [{"name": topic, "partitions": rows}]
        got = self.ask("ListOffsets", 5, seconds, replica_id=-1, topics=topics)
        row = got["topics"][0]["partitions"][0]
        return NAMES[row["error_code"]], row["offset"], row["leader_epoch"]

    def fetch(self, topic, partition, offset):
        """Once, as a consumer: (error, [Record], offset to go on at)"""
        rows = [{"partition": partition, "fetch_offset": offset, "partition_max_bytes": 4 << 20}]
        topics = [{"topic": topic, "partitions": rows}]
        got = self.ask("Fetch", 11, max_wait_ms=100, min_bytes=1, topics=topics)
        row = got["responses"][0]["partitions"][0]
        found, behind = records(row["records"] or b"")
        return NAMES[row["error_code"]], [r for r in found if r.offset >= offset], behind or offset

    def sizes(self):
        """{(topic, partition): bytes} of its replicas"""
        return {
            (topic["name"], p["partition_index"]): p["partition_size"]
            for folder in self.ask("DescribeLogDirs", 1, topics=None)["results"]
            for topic in folder["topics"]
            for p in topic["partitions"]
        }

    def configs(self, topic):
        asked = {"resource_type": 2, "resource_name": topic, "configuration_keys": None}
        got = self.ask("DescribeConfigs", 1, resources=[asked])["results"][0]
        return {c["name"]: c["value"] for c in got["configs"]}
