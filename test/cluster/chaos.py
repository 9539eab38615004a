#!/usr/bin/python3
"""Random kills, stops, pauses and cuts of a real cluster, under librdkafka's idempotent producer,
a transactional one, a consumer that commits, and an exactly-once copy. Nothing may be lost, doubled
or taken back, and all replicas have to be equal in the end.

A round brings one to three faults, lets them last, heals them, and waits until writes go on. The
seed chooses the faults; what they meet is up to the machine. Other rounds trouble one node's disk
(chaos_disks.py): by default three in ten, and none under Kafka's controller or with power cuts. A
failure keeps the nodes' logs and data."""

import collections
import os
import random
import time

from chaos_disks import KINDS, DiskFaults
from kit import PATIENCE, SPREAD, Cluster, arguments, note, options, play, step, txn_history
from kit import txn_load, txn_requests, until
from kit.namespaces import Namespaces
from kit.power import Power
from kit.zones import Zones

ROLES = ("idempotent", "writer", "reader", "copier")
SESSION, HURRIED_SESSION = 4.5, 0.8  # seconds; faults are shorter and longer than this
# A client is replaced when it is silent for so long in a healthy cluster: librdkafka 2.0.2 can hang
# in a commit whose broker was killed.
HUNG = PATIENCE / 4
HURRIED = {
    "broker.session.timeout.ms": int(HURRIED_SESSION * 1000),
    "broker.heartbeat.interval.ms": 100,
    "controller.quorum.fetch.timeout.ms": 1000,
    "replica.lag.time.max.ms": 1000,
    "replica.fetch.backoff.ms": 50,
    "replica.fetch.wait.max.ms": 200,
}
KEYS = {
    **dict(setting.split("=") for setting in txn_load.SETTINGS),
    "rollway.shards": 2,
    "leader.imbalance.check.interval.seconds": 2,
}


class Chaos:
    def __init__(self, faults, seed):
        self.faults, self.luck, self.counts = faults, random.Random(seed), collections.Counter()
        keys = {**KEYS, **(HURRIED if options.hurried else {})}
        if options.disk_share:  # or the disk that is lost may have the only copy
            keys["min.insync.replicas"] = 2
        if options.controller == "kafka":  # it takes no smaller segments
            keys |= {key: 1 << 20 for key in keys if key.endswith("segment.bytes")}
        network = Zones() if options.zones else Namespaces()
        self.cluster = Cluster(start=False, network=network, voters=options.voters, **keys)
        self.session = HURRIED_SESSION if options.hurried else SESSION
        if options.zones:
            network.distance(0.06)
            network.disks(0.005)
        self.clients = txn_load.Clients(self.cluster.bootstrap)
        self.power = Power(self.cluster.nodes) if options.power_cuts else None
        self.disks = DiskFaults(self, options.disks)
        self.hung = self.replaced = 0

    # ---- faults ----

    def count(self, kind, whose):
        self.counts[kind] += 1
        step(f"fault {self.counts.total()}: {kind}, {whose}")

    def others(self, node):
        return [n for n in self.cluster.nodes if n is not node]

    def kill(self, node):
        node.kill()

    def stop(self, node):
        """By SIGTERM, whether its partitions can be handed over or not."""
        node.state = "down"
        node.process.terminate()

    def pause(self, node):
        node.pause()

    def cut_off(self, node):
        self.cluster.network.cut(node, self.others(node))

    def cut_from_one(self, node):
        self.cluster.network.cut(node, [self.luck.choice(self.others(node))])

    def deafen(self, node):
        for other in self.others(node):
            self.cluster.network.drop(other, node)

    def forget_connections(self, node):
        self.cluster.network.forget_connections(node)

    def slow_resolver(self, node):
        self.cluster.network.resolver(5, node)

    def stall_disk(self, node):
        self.cluster.network.stall(node, self.luck.choice((1.5, 5)))

    def kill_all(self, _):
        for node in self.cluster.nodes:
            node.kill()

    def power_cut(self, _):
        self.power.cut()

    def one_fault(self):
        c = self.cluster
        # A JVM takes seconds to come back, so Kafka's controller is hit less often.
        rarely = 0.3 if c.controller.program == "rollway" else 0.05
        weights = {self.kill: 8, self.pause: 4, self.cut_off: 3, self.cut_from_one: 2}
        weights |= {self.deafen: 1, self.stop: 1, self.kill_all: rarely}
        weights |= {self.power_cut: 10 if self.power else 0}
        if options.zones:
            weights |= {self.forget_connections: 2, self.slow_resolver: 2, self.stall_disk: 2}
        up = [n for n in c.nodes if n.state == "up"]
        if up:
            node = self.luck.choices(up, [1 if n in c.brokers else rarely for n in up])[0]
            fault = self.luck.choices(list(weights), list(weights.values()))[0]
            self.count(fault.__name__, node)
            fault(node)

    def heal(self):
        c = self.cluster
        c.mend()
        for node in c.nodes:
            if node.state == "paused":
                node.resume()
        for node in sorted(c.nodes, key=lambda n: n.process.poll() is None):
            if node.state == "down":
                until(lambda: node.process.poll() is not None, f"{node} does not stop", every=0.01)
                status = node.process.returncode  # -15: before the program had begun
                assert status in (0, 143, -9, -15), f"{node} has ended with {status}"
                node.start()

    # ---- clients ----

    def wait_for(self, roles, reached, what):
        """Keeps these roles running until reached(new events)."""
        since = time.monotonic()

        def look():
            nonlocal since
            if time.monotonic() > since + HUNG:
                since, self.hung = time.monotonic(), self.hung + 1
                step(f"{sorted(roles)} hang, and are replaced")
                self.clients.kill(*roles)
            for role in roles:
                running = self.clients.running.get(role)
                if not running or running[1].poll() is not None:
                    self.clients.start(role)
            return reached(self.clients.new_events())

        until(look, what, 2 * PATIENCE, every=0.02)

    def progress_of(self, *roles):
        def all_have_acted(events):
            done = [e for e in events if e["type"] == "ok" and e["op"] != "poll"]
            idle.difference_update(e["proc"].split(".")[0] for e in done)
            return not idle

        idle = set(roles)
        self.clients.new_events()
        self.wait_for(idle, all_have_acted, lambda: f"{idle} do not go on after healing")

    def fence(self, *roles):
        """Ends the transactions of dead clients, as a successor would."""

        def succeeded(role):
            node = self.cluster.coordinator(role, transactions=True)
            return txn_requests.Producer(node, role).init() == "NONE"

        for role in roles:
            until(lambda: succeeded(role), f"{role} is not fenced")

    # ---- the run ----

    def round(self, number):
        for _ in range(min(self.luck.choice((1, 2, 2, 3)), self.faults - self.counts.total())):
            self.one_fault()
            time.sleep(self.luck.random() / 10)
        if self.luck.random() < 0.1:
            self.clients.kill(self.luck.choice(list(self.clients.running)))
        time.sleep(self.luck.choice((0, 0.2, 0.5, 1.4)) * self.session)
        self.heal()
        # Most rounds begin while some replicas still catch up and some clients still search.
        if number % 5:
            self.progress_of("idempotent")
        else:
            self.cluster.settled("in")
            self.progress_of(*ROLES)

    def restart_calmly(self):
        """What dead clients had sent is in the logs afterwards, or never will be. And leaders stay
        where they are: a reader takes a new leader's high watermark for the end, and it may lag."""
        c = self.cluster
        c.keys = {k: v for k, v in c.keys.items() if k not in HURRIED}
        for node in c.nodes:
            node.stop()
            node.keys["auto.leader.rebalance.enable"] = "false"
            node.start()
            for topic in ("in", "out"):
                c.settled(topic)

    def final_events(self):
        step("the clients end, and the copy catches up")
        c = self.cluster
        self.clients.kill(*self.clients.running)
        self.fence("writer", "copier")
        self.restart_calmly()
        finals = txn_load.final_reads(c)
        self.wait_for(["copier"], lambda _: self.clients.has_copied(finals), "the copy stalls")
        self.clients.kill("copier")
        self.fence("copier")
        return finals + txn_load.final_copies(c)

    def play(self):
        try:
            self.run()
        finally:
            if self.power:
                self.power.close()

    def run(self):
        self.cluster.start()
        for topic in ("in", "out"):
            self.cluster.create(topic, SPREAD + ((1, 3, 2),))
        self.progress_of(*ROLES)
        began = time.monotonic()
        for number in range(1, self.faults + 1):
            if self.counts.total() >= self.faults:
                break
            if self.luck.random() < options.disk_share:
                self.disks.round()
            else:
                self.round(number)
        self.progress_of(*ROLES)
        note("faults for %.0f s: %s" % (time.monotonic() - began, dict(self.counts)))
        finals = self.final_events()
        events = self.clients.events
        found = txn_history.check(events + finals)
        assert not found, f"{len(found)} anomalies: {found[:5]}"
        for topic in ("in", "out"):
            self.cluster.equal_replicas(topic)
        self.cluster.rollway("txn", "find-hanging")
        done = collections.Counter(e["op"] for e in events if e["type"] == "ok")
        note(f"{done['send']} records, {done['txn']} transactions, {done['offset']} offsets")
        ends = sum(e["op"] == "exit" for e in events)
        note(f"clients have ended with an error {ends} times, and hung {self.hung} times")
        note(f"{self.replaced} times a node has refused its disk")


def kinds(text):
    chosen = text.split(",")
    if set(chosen) - set(KINDS):
        raise ValueError(text)
    return chosen


def one_cluster(faults, seed):
    controllers = f"{options.voters} of {options.controller}"
    title = f"{faults} faults, controllers: {controllers}, seed {seed}"
    return title, lambda: Chaos(faults, seed).play()


parser = arguments()
parser.add_argument("--program", required=True, help="the rollway to test")
parser.add_argument("--faults", type=int, default=1000, help="how many (1000)")
parser.add_argument("--voters", type=int, choices=(1, 3), default=3, help="3: the brokers (3)")
parser.add_argument("--power-cuts", action="store_true", help="also of all nodes at once (root)")
parser.add_argument("--zones", action="store_true", help="60 ms apart")
parser.add_argument("--hurried", action="store_true", help="short time-outs, for more failovers")
parser.add_argument("--disks", type=kinds, default=KINDS, help=f"which of {','.join(KINDS)} (all)")
parser.add_argument("--disk-share", type=float, help="of the rounds, from 0 to 1")
parser.add_argument("--each", type=int, default=1000, help="faults until a new cluster (1000)")
parser.add_argument("--seed", type=int,
                    default=os.environ.get("ROLLWAY_SEED") or random.randrange(1 << 30))
parser.parse_args(namespace=options)
if options.controller == "kafka":
    options.voters = 1
if options.disk_share is None:
    is_plain = options.controller != "kafka" and not options.power_cuts and not options.zones
    options.disk_share = 0.3 if is_plain else 0
options.keep_failed = True
left = range(options.faults, 0, -options.each)
play([one_cluster(min(n, options.each), options.seed + i) for i, n in enumerate(left)])
