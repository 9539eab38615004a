"""A second cluster of one node, into which all topics are mirrored until it is promoted."""

import signal
import time

import checks
from commands import CONFLICT, PARTLY, WITH_PARENT
from kit import Broker, text_of, until
from kit.mirror import Mirror
from ledger import NEVER, Span
from rows import Row
from world import SECRET, stored_in, words_to_read


def faults_in(output):
    return " | ".join([line for line in output.splitlines() if line.startswith("rollway:")][-6:])


class Standby:
    def __init__(self, w):
        w.tell("a standby begins")
        self.w, self.life = w, Span()
        self.broker = Broker("rollway.shards=1", "offsets.topic.num.partitions=1", wrap=WITH_PARENT)
        self.login = ["--from-config", w.env["ROLLWAY_COMMAND_CONFIG"]]
        self.mirror = Mirror(w.cluster, self.broker, *self.login, "--replicas", 1, wrap=WITH_PARENT)
        self.is_promoted = False
        self.supervisor = w.threads.submit(self.supervise)

    def supervise(self):
        """As its systemd unit does."""
        run = Span()
        while (status := self.mirror.process.wait()) and not self.is_promoted:
            is_excused = status > 0 and not self.w.was_calm(run)
            # A source that was restored gives its lost schema versions' numbers out again.
            is_excused |= status == CONFLICT and any(map(self.life.meets, self.w.disasters))
            if status != -signal.SIGKILL and not is_excused:
                self.w.find(6, "the mirror fails", [f"status {status}: {self.said()}"])
            time.sleep(0.5)
            run = Span()
            with self.w.lock:
                if not self.is_promoted:
                    self.mirror.start()

    def said(self):
        return faults_in(text_of(self.mirror.output))

    def may_have_stopped(self, topic):
        """The source has lost records of it, other than its oldest."""
        w = self.w
        spans = w.topics[topic].absences + w.disasters
        spans += [e for e in w.ledger.losses if (e.topic, e.row) == (topic, Row.DAMAGED)]
        return any(map(self.life.meets, spans))

    def followed(self):
        return [topic for topic in self.w.topics if not self.may_have_stopped(topic)]

    def catch_up(self):
        """With all that is committed now, which it returns."""
        w, logs = self.w, {}

        def has_read():
            topics = self.followed()
            logs.update(w.read_all(topics, run=w.run) if topics else {})
            return logs or not topics

        def behind():
            there = self.broker.topics()
            return [topic for topic in self.followed() if topic not in there or any(
                self.broker.end(topic, partition) <= offset
                for partition, offset in {r.partition: r.offset for r in logs[topic]}.items())]

        until(has_read, "the source cannot be read", 180, every=1)
        until(lambda: not behind(), lambda: f"{behind()} stay behind: {self.said()}", 180, every=1)
        return logs

    def promote(self):
        """A planned move after the clients have stopped. Before that, or if a partition may have
        stopped, the manual asks for --force."""
        is_planned = self.w.is_over and len(self.followed()) == len(self.w.topics)
        how = "--idle=1s" if is_planned else "--force"
        with Span() as moment:
            awaited = self.catch_up()
            self.w.tell(f"the standby is promoted; it has to follow {self.followed()}")
            done = self.broker.try_rollway("cluster", "promote", *self.login, how, "--yes")
        outcome = f"status {done.returncode}: {faults_in(done.stderr)}"
        self.w.tell(outcome)
        with self.w.lock:
            self.is_promoted = True
            self.mirror.process.kill()
        self.supervisor.result()
        if done.returncode == 0 or done.returncode == PARTLY and not is_planned:
            logs = self.read(awaited, moment)
            self.judge(moment, logs)
            self.compare_with_source(awaited, logs, is_planned)
        elif self.followed():
            self.w.find(6, "promote fails", [outcome])
        self.broker.close()
        self.w.standby = None

    def read(self, awaited, moment):
        """A record may come a round before its schema, so only the awaited ones are decoded."""

        def consume(topics, *more):
            return stored_in(self.broker.rollway(*words_to_read(self.w, topics), *more), topics)

        plain = sorted({*self.broker.topics()} & {*self.w.names(has_schemas=False)})
        logs = consume(plain) if plain else {}
        for topic in self.w.names(has_schemas=True):
            if topic in self.followed() and awaited[topic] and self.w.was_calm(moment):
                logs.update(consume([topic], "-n", len(awaited[topic])))
        return logs

    def judge(self, moment, logs):
        w, followed = self.w, self.followed()
        for topic, stored in logs.items():
            what = f"the standby's {topic}"
            due = moment if topic in followed else Span(began=-NEVER)
            checks.records(w, 4, what, topic, stored, due, checks.rewritten(w, topic, moment))
            w.find(5, what + " has secrets", [r.value for r in stored if SECRET in r.value])
            w.topics[topic].actor.check_copies({topic: stored})
        if {"payments", "receipts"} <= set(followed):
            self.judge_position(logs)
        w.find(4, "a promoted topic takes no writes",
               [name for name in followed if self.broker.configs(name)["max.message.bytes"] == "0"])

    def compare_with_source(self, source, logs, is_planned):
        w = self.w
        for topic in set(self.followed()) & set(logs):
            # The source's newest masks apply to all of the copy.
            ignored = {"value": None} if w.topics[topic].has_lines else {}
            originals = {r[:2]: r._replace(**ignored) for r in source[topic]}
            w.find(4, f"the standby's {topic} differs from the source", [
                f"{r}, not {originals[r[:2]]}" for r in logs[topic]
                if r[:2] in originals and r._replace(**ignored) != originals[r[:2]]])
        for group in (("job", "payments", [0]), ("billing", "orders", [0, 1])) * is_planned:
            if (copied := self.broker.committed(*group)) != (wanted := w.cluster.committed(*group)):
                w.find(2, f"the standby's offsets of {group[0]}", [f"{copied}, not {wanted}"])

    def judge_position(self, logs):
        position = self.broker.committed("job", "payments", [0])[0]
        end = self.broker.end("payments")
        done = {receipt.id for receipt in logs["receipts"]}
        self.w.find(2, "the job's position has passed the standby's records",
                    [f"{position} > {end}"] * (position > end)
                    + [r.id for r in logs["payments"] if r.offset < position and r.id not in done])
