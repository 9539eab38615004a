"""The checks that belong to no single actor. README.md lists all six by their numbers."""

import glob
import os

from commands import UNHEALTHY
from kit import bucket, here, security, until
from kit.requests import OF_BROKER, OF_TOPIC
from ledger import CLUSTER, Entry, Span
from world import SECRET

WEEK_MS = "604800000"


def records(w, check, what, topic, stored, moment=None, unjudged_keys=()):
    if w.topics[topic].is_derived:
        return
    w.find(check, what + " has altered records", w.ledger.altered(topic, stored))
    w.find(check, what + " has trimmed records", w.ledger.returned(topic, stored, moment))
    if w.topics[topic].is_compacted:
        latest = {record.key: record.id for record in stored}
        entries = [entry for entry in w.ledger.records[topic] if entry.key not in unjudged_keys]
        w.find(max(check, 2), what, w.ledger.stale(entries, latest, moment))
    else:
        polls = () if moment else w.topics[topic].polls
        w.find(check, what, w.ledger.anomalies(topic, stored, moment, polls))


def rewritten(w, topic, span):
    """Compaction may leave such a key only a value behind the end at which a reader stops."""
    return {entry.key for entry in w.ledger.records[topic] if span.began < entry.sent < span.ended}


def restored(w, *topics):
    """At once, since a later loss could excuse what the restore has left out."""
    with Span() as moment:
        logs = w.read_all(topics)
    for topic, stored in logs.items():
        records(w, 4, f"{topic} after its restore", topic, stored, moment,
                rewritten(w, topic, moment))


def copies(w, backup, logs):
    for topic, stored in logs.items():
        records(w, 4, f"the copy of {topic} from a backup", topic, stored, backup)
    for actor in w.actors:
        actor.check_copies(logs)


def settings(w):
    """A restore may make a retention that a topic has inherited its own."""
    defaults = [e.id for e in w.ledger.settings[CLUSTER] if e.key == "log.retention.ms"]
    inherited = [Entry(CLUSTER, value, "retention.ms", stored=0) for value in (WEEK_MS, *defaults)]
    with w.cluster[1].client() as c:
        for topic, partitions in c.view().topics.items():
            if entries := w.ledger.settings.get(topic):
                rows = c.describe(OF_TOPIC, topic, list({entry.key for entry in entries}))[1]
                own = {key: row["value"] for key, row in rows.items() if row["config_source"] == 1}
                own["replicas"] = str(min(len(p.replicas) for p in partitions))
                w.find(4, f"the settings of {topic}", w.ledger.stale(inherited + entries, own))
        told = {key: row["value"] for key, row in c.describe(OF_BROKER, "")[1].items()}
        for entry in c.ask("DescribeClientQuotas", 1, components=[])["entries"]:
            told.update({row["key"]: "%d" % row["value"] for row in entry["values"]})
    entries = [entry for entry in w.ledger.settings[CLUSTER] if entry.id != "denied"]
    w.find(4, "the settings of the cluster", w.ledger.stale(entries, told))


def secrets(w):
    """On the nodes' disks, in their logs, in the backup and in the bucket."""
    paths = [node.dir + "/log" for node in w.cluster.nodes]
    for folder in here("backup"), *(node.data for node in w.cluster.nodes):
        paths += filter(os.path.isfile, glob.glob(folder + "/**", recursive=True))

    def contents():
        yield from w.bucket.objects.items()
        for path in paths:
            with open(path, "rb") as file:
                yield path, file.read()

    words = [word.encode() for word in (SECRET, security.ADMIN[1], bucket.SECRET)]
    w.find(5, "a secret is stored",
           [f"{word} in {name}" for name, data in contents() for word in words if word in data])


def problems(w):
    return w.json("cluster", "health", fine=(0, UNHEALTHY))["problems"]


def health_is_not_green(w, why):
    if w.run("cluster", "health", "--timeout=1s", is_told=False).status == 0:
        w.find(6, "health is green", [why])


def health_turns_green(w):
    until(lambda: not problems(w), lambda: f"health still says {problems(w)}", every=1)


def disks(w):
    """Health was green, so the stopped nodes have no damage."""
    for node in w.cluster.nodes:
        done = w.run("log", "verify", node.data, is_told=False)
        if done.status:
            w.find(6, f"health is green, but {node} has damage", [done.outcome() + done.out[-300:]])
