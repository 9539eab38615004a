"""What an operator does by the manual, and several events need."""

import contextlib
import re
import threading
import time

import checks
from commands import CONFLICT, NOT_FOUND, PARTLY, UNHEALTHY, Trap
from kit import new_topic, options, until
from ledger import CLUSTER, NEVER, Backup, Span
from rows import Row

RULE = ("--keep-daily", 7)


def create(w, name, **more):
    topic = w.topics[name]
    settings = {**topic.settings, **more}
    entries = [w.ledger.set(name, *pair) for pair in {**settings, "replicas": w.plan.size}.items()]
    if more:
        w.insist("topic", "create", name, "--if-not-exists", "-p", topic.partitions,
                 *(f"--config={key}={value}" for key, value in settings.items()))
        if w.plan.creates_topics:  # a client may have been faster
            configure(w, name, settings)
    else:  # a command for each topic would cost a tenth of the seed
        w.cluster.admin("CreateTopics", 4, again=["TOPIC_ALREADY_EXISTS"],
                        **new_topic(name, (), topic.partitions, **settings))
    for entry in entries:
        entry.acknowledge()


def configure(w, name, settings):
    """Gives a topic that a client has created its partitions and settings."""
    wanted = w.topics[name].partitions
    w.insist("topic", "alter", name, *(f"--set={key}={value}" for key, value in settings.items()))
    until(lambda: w.demand_no_disaster() or len(w.cluster.partitions(name)) >= wanted
          or w.run("topic", "add-partitions", name, "--total", wanted).status == 0,
          f"{name} does not get its partitions", every=1)


def change(w, topic, settings, *words):
    """Runs a command that is to give these settings, once. Its topic may be gone."""
    entries = [w.ledger.set(topic, *pair) for pair in settings.items()]
    done = w.run(*words)
    if done.status == 0:
        for entry in entries:
            entry.acknowledge()
    elif done.status != NOT_FOUND and not done.was_disturbed():
        w.find(6, f"`{done.name}` fails without an outage", [done.outcome()])
    return entries


def alter(w, topic, settings):
    words = (f"--set={key}={value}" for key, value in settings.items())
    with w.topics[topic].settings_lock:
        return change(w, topic, settings, "topic", "alter", topic, *words)


@contextlib.contextmanager
def destroying(w, row, topic, safe_before):
    """The block destroys the topic, and with it what tells a repeated batch from a new one."""
    with w.ledger.may_lose(row, topic, safe_before=safe_before) as loss:
        in_doubt = w.topics[topic].actor.in_doubt_since()
        with w.ledger.may_repeat(Row.IN_DOUBT, topic, safe_before=in_doubt):
            yield loss


def delete(w, row, topic, safe_before=-NEVER):
    def ids():
        w.demand_no_disaster()
        return {node.view().ids.get(topic) for node in w.cluster.nodes}

    deleted = until(ids, "a node does not respond", every=0.3) - {None}
    with destroying(w, row, topic, safe_before) as loss:
        w.insist("topic", "delete", topic, "--yes", fine=(0, NOT_FOUND))
        until(lambda: not ids() & deleted, f"{topic} stays", every=0.3)
    return loss


@contextlib.contextmanager
def without(actors):
    """For the clients that the manual wants stopped during a restore."""
    with contextlib.ExitStack() as stack:
        for actor in actors:
            stack.enter_context(actor.kept_away())
        for actor in actors:
            until(actor.has_left, f"{actor} does not stop", 120)
        yield


def readers(w, topic):
    return [actor for actor in w.actors if actor.reads == topic]


def back_up(w, *more, is_slow=True):
    with Backup() as backup:
        w.ledger.backups.append(backup)
        is_old = w.program != options.program  # it leaves users out without being told
        users = [] if w.plan.has_passphrase or is_old else ["--no-users"]
        done = w.run("cluster", "backup", *w.backup, *users, *more, is_slow=is_slow)
    backup.status = done.status
    names_damage = done.status in (PARTLY, UNHEALTHY) and any(map(backup.meets, w.damages))
    if misses_deleted_topic(w, done):
        # Not during the events, where it could accept the loss of all disks too.
        return back_up(w, "--accept-loss", is_slow=False) if w.is_over and not more else done
    meets_restore = done.only_lacks("which is being restored")
    if done.status and not (done.was_disturbed() or is_locked_out(done) or names_damage
                            or meets_restore):
        w.find(6, "a backup fails without an outage", [done.outcome()])
    return done


def misses_deleted_topic(w, done):
    """The first backup of a restored cluster is refused if a topic has been deleted since."""
    named = re.search(r"cluster was recreated, .* such as ([a-z]+)", done.err)
    since = Span(w.ledger.saved_before(CLUSTER))
    return (named and named[1] in w.topics and any(map(since.meets, w.disasters))
            and any(map(since.meets, w.topics[named[1]].absences)))


def is_locked_out(done):
    return done.status == CONFLICT and "another" in done.err


def generations(w):
    """(id, the run that made it), the newest first."""
    found = []
    for row in w.json("backup", "list", *w.backup):
        made = Span(row["made_ms"] / 1000, row["made_ms"] / 1000 + 0.001)
        runs = [run for run in w.ledger.backups if run.meets(made) and run.status != CONFLICT]
        statuses = {run.status for run in runs}
        found.append((row["generation"], Backup(
            min(run.began for run in runs), max(run.ended for run in runs),
            statuses.pop() if len(statuses) == 1 else None)))
    return sorted(found, reverse=True)


def restore(w, *words, fine=(0,), is_slow=True):
    done = w.insist("cluster", "restore", "--yes", *w.backup, *words, fine=fine, is_slow=is_slow)
    if "--replace" in words:
        collect_namesakes(w, [topic for topic in w.topics if topic in words] or w.topics)
    for advice in re.findall(r"to add them later, run: rollway (.*)", done.err):
        w.await_nodes()
        w.insist(*advice.split())
    return done


def collect_namesakes(w, topics):
    """What clients wrote into a recreated topic may be missing only if --replace has kept it."""
    for name in w.insist("topic", "list", "--plain", is_told=False).out.split():
        topic, marker, number = name.partition(".recreated")
        if marker and topic in topics:
            kept = w.read_all([topic], marker + number)[topic]
            w.find(4, f"{name} has altered records", w.ledger.altered(topic, kept))
            ids = {r.id for r in kept}
            if w.topics[topic].is_compacted and w.topics[topic].absences:
                # Compaction may have left the recreated topic only the last value of a key.
                last = {e.key: e.sent for e in w.ledger.records[topic][:] if e.id in ids}
                ids |= {e.id for e in w.ledger.records[topic][:] if e.sent < last.get(e.key, 0)
                        and e.stored > w.topics[topic].absences[-1].began}
            w.ledger.may_lose(Row.DELETED, topic, ended=time.time(), ids=ids)


def bring_back(w, topic):
    """A deleted topic, from the last generation that has it."""
    restore(w, topic, "--replace")


def try_generation(w, name, backup, topics, is_slow=True):
    """Restores copies of these topics, judges them, and deletes them."""
    suffix = f".copy{next(w.ledger.numbers)}"
    done = restore(w, "-g", name, "--suffix", suffix, *topics, fine=(0, NOT_FOUND), is_slow=is_slow)
    if done.status == 0:
        checks.copies(w, backup, w.read_all(topics, suffix))
    elif name in dict(generations(w)):
        w.find(4, "a generation lacks a topic", [done.outcome()])
    w.insist("topic", "delete", "--yes", *(topic + suffix for topic in topics),
             fine=(0, NOT_FOUND, PARTLY), is_told=False)


def whole_in(w, backup):
    """The topics that existed all the while that this backup ran."""
    return [name for name, topic in w.topics.items()
            if not any(span.meets(backup) for span in topic.absences + w.disasters)]


def ambush(w, rng, spring):
    """Sets a trap for a slow command of another event, or else for a backup of its own."""
    sprung, span = threading.Event(), w.event.span

    def spring_once(command):
        span.began = min(span.began, time.time())
        spring(command)
        sprung.set()

    for steps in rng.randint(12, 40), rng.randint(5, 20):
        trap = Trap(steps, spring_once)
        w.traps.append(trap)
        if not sprung.wait(1.5) and not any(command.is_slow for command in w.commands):
            back_up(w)
        until(lambda: sprung.is_set() or not any(c.is_slow for c in w.commands), "no end", 600)
        with w.lock:
            if trap in w.traps:
                w.traps.remove(trap)
                continue
        sprung.wait()
        return
