"""All disks are lost, and the cluster is restored in one of the manual's three ways. Producers,
shippers and the other events go on meanwhile."""

import contextlib
import re

import checks
import runbook
from commands import CONFLICT, NOT_FOUND, PARTLY
from ledger import CLUSTER, NEVER, Span
from rows import Row

WEIGHT = 3
LOG_RESTORE, WITH_BUCKET, POINT_IN_TIME = range(3)


def happen(w, rng):
    way = rng.choices((LOG_RESTORE, WITH_BUCKET, POINT_IN_TIME), (3, 5, 2))[0]
    keeps_ids = way == LOG_RESTORE
    away = [actor for actor in w.actors if actor.waits_for_recovery or actor.reads in w.topics]
    with contextlib.ExitStack() as recovery:
        with contextlib.ExitStack() as machines:
            for node in w.cluster.nodes:
                machines.enter_context(w.claim(rng, [node]))
            recovery.enter_context(runbook.without(away))
            destroy(w, recovery.enter_context(Span()), way)
            if keeps_ids:
                w.insist("log", "restore", *w.backup, w.cluster[1].data)
            start(w, keeps_ids)
        restore(w, way)


def destroy(w, disaster, way):
    w.tell("all disks are lost")
    with w.lock, contextlib.ExitStack() as losses:
        w.disasters.append(disaster)
        for command in w.commands[:]:
            if command.is_fragile:
                command.process.kill()
        saved = w.ledger.saved_before
        losses.enter_context(w.ledger.may_lose(Row.ALL_DISKS, CLUSTER, safe_before=saved(CLUSTER)))
        for topic in w.topics:
            loss = losses.enter_context(runbook.destroying(w, Row.ALL_DISKS, topic, saved(topic)))
            loss.cold_ends = {} if way == POINT_IN_TIME else cold_ends(w, topic)
            if loss.cold_ends and way == WITH_BUCKET and not w.plan.has("upgrade"):
                loss.cold_trims = [trim for trim, _ in w.ledger.trims]
        w.cluster.kill()
    for node in w.cluster.nodes:
        node.wipe()
        node.executable = w.program


def cold_ends(w, topic):
    """The manual promises the bucket's records if the backup knows the topic as a tiered one."""
    is_tiered = any(e.key == "remote.storage.enable" and e.stored < w.ledger.saved_before(topic)
                    for e in w.ledger.settings[topic])
    ends = {}
    if is_tiered and len(w.disasters) == 1 and not w.topics[topic].absences:
        for key in w.bucket.records():
            topic_id, partition, name = key.split("/")[-3:]
            if topic_id == w.first_topic_ids[topic]:
                ends[int(partition)] = int(name.split("-")[1])
        w.tell(f"the bucket has {topic} up to {ends}")
    return ends


def start(w, keeps_ids):
    for node in w.cluster.nodes:
        node.start()
        if keeps_ids:
            w.cluster.formed()
    w.await_nodes()
    if keeps_ids and w.plan.size > 1:
        for topic in w.topics:
            w.ledger.set(topic, "replicas", w.plan.size)
        w.insist("cluster", "grow")


def restore(w, way):
    words = ["--replace"] + ["--point-in-time"] * (way == POINT_IN_TIME)
    since_backup = Span(w.ledger.saved_before(CLUSTER))
    if way != LOG_RESTORE:
        done = runbook.restore(w, *words, fine=(0, PARTLY))
        while done.status and any(map(done.span.meets, w.outages)):
            w.await_nodes()
            done = runbook.restore(w, *words, fine=(0, PARTLY), is_slow=False)
        if done.status:
            refusals = [line for line in done.err.splitlines() if line.startswith("rollway:")]
            w.find(1, "the cluster is restored only in part", refusals or [done.outcome()])
    if way == LOG_RESTORE or way == WITH_BUCKET and w.bucket.records():
        take_over(w)
    listed = w.insist("topic", "list", "--plain", is_told=False).out.split()
    for topic in w.topics:
        if topic not in listed:
            assert w.topics[topic].absences, f"the restore has left out {topic}"
            runbook.bring_back(w, topic)
        if w.plan.creates_topics and any(map(since_backup.meets, w.topics[topic].absences)):
            runbook.create(w, topic, **{"retention.ms": 10**9})  # a client may have created it
    checks.restored(w, *w.topics)
    said = "".join(text for span, text in w.said if span.meets(w.disasters[-1]))
    for actor in w.actors:
        actor.recover(said)


def take_over(w):
    """A topic that has got another id since the backup has to give way to the bucket's."""
    done = w.insist("cold", "restore", "--take-over", "--force",
                    fine=(0, NOT_FOUND, CONFLICT, PARTLY))
    if done.status == PARTLY and "is not tiered here" not in done.err:
        done = w.insist("cold", "restore", "--take-over", "--force")
    for topic in re.findall(r"(\w+) was being restored, and", done.err):
        runbook.bring_back(w, topic)
    if done.status == CONFLICT:
        named = re.search(r"has another topic (\w+)\s", done.err)
        assert named and w.topics[named[1]].absences + w.disasters[:-1], done.outcome()
        w.topics[named[1]].absences.append(w.disasters[-1])
        if "hint: --replace" in done.err:
            with runbook.destroying(w, Row.NAMED, named[1], -NEVER):
                w.insist("cold", "restore", named[1], "--replace")
        else:
            runbook.delete(w, Row.NAMED, named[1])
        take_over(w)
