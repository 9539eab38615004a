"""What the senders of log lines share."""

import contextlib
import json
import signal
import threading
import time

from actor import Actor, Topic
from commands import WITH_PARENT
from kit import PATIENCE, here, spawn
from ledger import NEVER, Span

MASK = "rollway.mask.fields"


def topic_of_lines(actor):
    return Topic(actor, settings={"rollway.search": "on", MASK: "password"}, has_lines=True)


def line(actor, entry, **more):
    level = "error" if actor.rng.random() < 0.03 else "info"
    password = actor.w.secret_in_lines()
    return json.dumps({"id": entry.id, "level": level, "password": password, **more}) + "\n"


class Host:
    """A machine on which one of our programs sends lines through a spool in self.state."""

    has_only_its_spool = False

    def __init__(self, actor, name):
        self.w, self.actor, self.dir = actor.w, actor, here(name)
        self.state, self.entries = self.dir + "/state", []

    def launch(self, *words, **how):
        self.process = spawn([*WITH_PARENT, self.w.program, *words], self.dir + "/log",
                             self.w.env, **how)

    def next_line(self):
        self.entries.append(self.w.ledger.send(self.actor.topic, is_promised=True))
        return line(self.actor, self.entries[-1])

    def has_delivered(self):
        return any(entry.stored < NEVER for entry in self.entries)

    def ends(self):
        return self.process.wait(PATIENCE)


class Spooler(Actor):
    """The actor on such a host, whose class has start(), write(), stop() and kill()."""

    def __init__(self, w, name, topic, host_class):
        super().__init__(w, name)
        self.topic, w.topics[topic] = topic, topic_of_lines(self)
        self.host, self.twins, self.lock = host_class(self, name), [], threading.Lock()
        self.pauses = []  # spans in which it may have missed an answer

    def prepare(self):
        self.host.start()

    def live(self):
        while self.goes_on(0.1):
            with self.lock:
                for host in self.host, *self.twins:
                    assert host.process.poll() is None, f"{self} has ended"
                    if not self.is_finishing:
                        host.write()
                self.progress += 1

    @contextlib.contextmanager
    def down(self, is_killed=False):
        with self.lock, Span() as pause:
            self.pauses.append(pause)
            self.host.kill() if is_killed else self.host.stop()
            yield
            self.host.start()

    def kill(self):
        with self.down(is_killed=True):
            pass

    def stall(self, seconds):
        with Span() as pause:
            self.pauses.append(pause)
            self.host.process.send_signal(signal.SIGSTOP)
            time.sleep(seconds)
            self.host.process.send_signal(signal.SIGCONT)

    def in_doubt_since(self):
        """Its answers cannot be seen from outside. They may be missing since a recent fault."""
        recent = Span(time.time() - 5)
        return min([time.time(), *(span.began for span in self.pauses + self.w.outages
                                   if span.meets(recent))]) - 1

    def undone(self):
        """Lines arrive in order, so check 1 judges all before the last."""
        with self.lock:
            last = {host.entries[-1].id for host in (self.host, *self.twins)}
        return list(last - {record.id for record in self.w.read(self.topic)})

    def finish(self):
        super().finish()
        for host in self.host, *self.twins:
            host.stop()
