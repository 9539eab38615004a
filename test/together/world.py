"""The cluster of one seed, with its ledger, its story and what was found."""

import concurrent.futures
import contextlib
import json
import os
import re
import threading
import time
from datetime import datetime, timezone

from commands import UNREACHABLE, WITH_PARENT, Command
from kit import Cluster, here, options, security, until, write_file
from kit.alerts import Hook
from kit.bucket import Bucket
from kit.relays import Relays
from ledger import Ledger, Span, Stored

ID = re.compile(r"[a-z]+_\d+")
NULL = "(null)"
SECRET = "hush-hush"  # in all that a mask must replace, and in passwords
# No time-out is among these.
SIZES_AND_PERIODS = {
    "log.segment.bytes": 4096,
    "log.cleaner.backoff.ms": 200,
    "log.retention.check.interval.ms": 500,
    "remote.log.manager.task.interval.ms": 500,
    "rollway.cold.lag.ms": 1000,
    "offsets.topic.num.partitions": 1,
    "offsets.topic.segment.bytes": 8192,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.segment.bytes": 8192,
    "share.coordinator.state.topic.num.partitions": 1,
    "rollway.shards": 2,
}
MANY_CORES = {"rollway.cores": 32, "rollway.shards": 8}
FEATURES = {
    "rollway.audit.topic": "audit",
    "rollway.http.ingest": "local",
    "rollway.http.search": "local",
    "rollway.http.schemas": "local",
    "listener.name.client.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
}
REPLICA_COUNTS = ("default", "offsets.topic", "transaction.state.log",
                  "share.coordinator.state.topic")


class Overtaken(Exception):
    """All disks were lost during an event, which leaves the rest to that recovery."""


class World:
    def __init__(self, plan):
        options.secured = True
        self.plan, self.ledger, self.is_over = plan, Ledger(), False
        self.program = options.old if plan.has("upgrade") else options.program
        self.bucket, self.hook = Bucket(), Hook()
        self.cluster = Cluster(start=False, combined=True, voters=plan.size, size=plan.size,
                               network=Relays() if plan.has("partition") else None,
                               **self.settings())
        for node in self.cluster.nodes:
            node.executable, node.wrap = self.program, WITH_PARENT
        self.env = {**security.environment(), "ROLLWAY_BROKERS": self.cluster.bootstrap,
                    "TMPDIR": here()}
        if plan.has_passphrase:
            self.env["ROLLWAY_BACKUP_PASSPHRASE"] = SECRET + "-passphrase"
        self.backup = [here("backup")]
        if plan.backs_up_to_bucket:
            file = write_file(here("bucket.properties"), "\n".join(self.bucket.settings()))
            self.backup = ["-c", file, f"s3://{self.bucket.name}/backup"]
        # Its threads outlive their tasks, and so do the processes that they start.
        self.threads = concurrent.futures.ThreadPoolExecutor(64)
        self.actors, self.topics, self.story, self.findings = [], {}, [], []
        self.outages, self.disasters, self.damages = [], [], []  # spans
        self.commands, self.traps, self.said = [], [], []  # see commands.py
        self.standby = None
        self.claimed, self.lock = set(), threading.RLock()
        self.event = threading.local()  # the name and span of the event that a thread plays

    def settings(self):
        size = self.plan.size
        return {
            **dict(setting.split("=", 1) for setting in self.bucket.settings()),
            **{name + ".replication.factor": size for name in REPLICA_COUNTS},
            "min.insync.replicas": min(2, size), "rollway.alerts.webhook.urls": self.hook.url,
            "auto.create.topics.enable": str(self.plan.creates_topics).lower(),
            **SIZES_AND_PERIODS, **FEATURES, **(MANY_CORES if self.plan.has_many_cores else {}),
        }

    def secret_in_lines(self):
        """A topic that a client creates again has no masks, as the production checklist warns."""
        loses_topics = any(map(self.plan.has, ("recreate", "restore_topic", "lose_disks")))
        return "harmless" if self.plan.creates_topics and loses_topics else SECRET

    def slowness(self):
        """On a busy machine all takes longer. If the actors kept their pace there, each backup
        would have more to do than the one before."""
        return min(max(os.getloadavg()[0] / os.cpu_count() / 4, 1), 5)

    # ---- the story ----

    def tell(self, text):
        """An event counts as under way from its first line on."""
        if span := getattr(self.event, "span", None):
            span.began = min(span.began, time.time())
        now = datetime.now(timezone.utc).time().isoformat("milliseconds")
        line = f"{now} {getattr(self.event, 'name', '-')}: {text}"
        self.story.append(line)
        if options.verbose:
            print("# " + line, flush=True)

    def find(self, check, what, details):
        """Any details are a fault against the check of that number. The seed goes on."""
        if details and not any(f.startswith(f"check {check}: {what}:") for f in self.findings):
            more = f" ... {details[-1]} ({len(details)} in all)" if len(details) > 1 else ""
            self.findings.append(f"check {check}: {what}: {details[0]}{more}")
            self.tell("FOUND " + self.findings[-1])

    # ---- events among each other ----

    @contextlib.contextmanager
    def claim(self, rng, things):
        """One of these topics, nodes or actors, which no other event claims meanwhile."""
        order = rng.sample(list(things), len(things))

        def take():
            with self.lock:
                free = [thing for thing in order if thing not in self.claimed][:1]
                self.claimed.update(free)
                return free

        (thing,) = until(take, f"none of {order} becomes free", 600)
        try:
            yield thing
        finally:
            self.claimed.remove(thing)

    def names(self, **traits):
        return [name for name, topic in self.topics.items()
                if all(getattr(topic, trait) == value for trait, value in traits.items())]

    @contextlib.contextmanager
    def node_out(self, rng, *among):
        """Claims a node for an outage, in which commands may fail until all nodes are ready."""
        with Span() as outage:
            with self.claim(rng, among or self.cluster.nodes) as node:
                self.outages.append(outage)
                yield node
            self.await_nodes()

    def was_calm(self, span):
        return not any(other.meets(span) for other in self.outages + self.disasters)

    @contextlib.contextmanager
    def between_disasters(self):
        """Nobody deletes or restores single topics while the whole cluster is being restored. So
        the block waits for that, and the loss of all disks ends it and its commands."""
        until(lambda: not any(d.meets(Span()) for d in self.disasters), "no recovery", 600)
        self.event.fragile = Span()
        try:
            yield
        except Overtaken:
            self.tell("ends, since all disks are lost")
        finally:
            self.event.fragile = None

    def demand_no_disaster(self):
        span = getattr(self.event, "fragile", None)
        if span and any(disaster.meets(span) for disaster in self.disasters):
            raise Overtaken

    def await_nodes(self):
        until(lambda: all(node.state == "up" and node.call("/readyz")[0] == 200
                          for node in self.cluster.nodes), "a node is not ready", 120, every=0.2)

    # ---- commands ----

    def run(self, *words, **how):
        return Command(self, words, **how)

    def insist(self, *words, fine=(0,), **how):
        """Repeats a command until its status is fine. It may fail only for an outage or a kill."""

        def attempt():
            done = self.run(*words, **how)
            if "restore" in words and done.only_lacks("not in this generation"):
                done.status = 0  # the ledger knows what that backup could not save
            if done.status in fine:
                return done
            if not done.was_disturbed():
                self.find(6, f"`{done.name}` fails without an outage", [done.outcome()])
            if done.status != UNREACHABLE and all(n.state == "up" for n in self.cluster.nodes):
                failures.append(done)
                assert len(failures) < 10, f"{done.name}: {done.outcome()}"
            time.sleep(1)

        failures = []
        return until(attempt, f"{words} does not succeed", 120)

    def read_all(self, topics, suffix="", run=None):
        """What is committed, by topic. With run=self.run it is tried once, and may find none."""
        done = (run or self.insist)(*words_to_read(self, topics, suffix), is_told=False)
        return {} if done.status else stored_in(done.out, topics, suffix)

    def read(self, topic, run=None):
        return self.read_all([topic], run=run).get(topic)

    def json(self, *words, **how):
        return json.loads(self.insist(*words, "--json", is_told=False, **how).out)


def words_to_read(w, topics, suffix=""):
    decode = ["--decode=value"] * any(w.topics[topic].has_schemas for topic in topics)
    return ["consume", "--read-committed", "-e", "--timeout=30s", "--null", NULL,
            "-f", r"%t\t%p\t%o\t%k\t%d\t%h{%k=%v{json},}\t%v;\n",
            *decode, *(topic + suffix for topic in topics)]


def stored_in(output, topics, suffix=""):
    logs = {topic: [] for topic in topics}
    for line in output.split(";\n")[:-1]:
        topic, partition, offset, key, timestamp, headers, value = line.split("\t", 6)
        name = id_in(headers if value == NULL else value)
        logs[topic.removesuffix(suffix)].append(
            Stored(int(partition), int(offset), key, name, value, int(timestamp), headers))
    return logs


def id_in(value):
    found = ID.search(value)
    return found[0] if found else value
