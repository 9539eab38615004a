"""What all actors share. An actor is a thread that lives one life after the other, as a service
under a supervisor does."""

import contextlib
import threading
import time
from dataclasses import dataclass, field

from kit import PATIENCE, guards, security, until
from kit.clients import EAGER
from kit.secured import basic

LOGIN = basic(*security.ADMIN)


@dataclass
class Topic:
    actor: object
    partitions: int = 1
    settings: dict = field(default_factory=dict)
    is_compacted: bool = False
    has_lines: bool = False
    has_schemas: bool = False
    expires: bool = False
    is_derived: bool = False  # its actor judges it, and the ledger does not
    stands_alone: bool = True  # no other topic has to agree with it, so it may lose records alone
    polls: list = field(default_factory=list)
    absences: list = field(default_factory=list)  # spans from its deletion until it is back
    settings_lock: object = field(default_factory=threading.Lock)  # AlterConfigs replaces all


class Actor:
    reads = None  # the topic in which it has a position
    waits_for_recovery = False  # the manual keeps it from a cluster that is not restored yet

    def __init__(self, w, name):
        self.w, self.name, self.rng = w, name, w.plan.random(name)
        self.progress = self.lives = 0
        self.is_alive = self.is_killed = self.is_stalled = False
        self.is_finishing = self.is_finished = False
        self.keepers = []

    def __repr__(self):
        return self.name

    # ---- for each actor to fill in ----

    def prepare(self):
        """Once, when the topics exist."""

    def live(self):
        """Works while goes_on(), and counts its progress. Some only wait for the brokers' work."""
        while self.goes_on(0.3):
            self.progress += 1

    def recover(self, said):
        """After the restore of the cluster, with all that its commands have said."""

    def undone(self):
        """What it still has to do after the events, as a list."""
        return []

    def check(self, logs):
        """In the end, with the records of all topics."""

    def check_copies(self, logs):
        """With some topics of one generation, while their copies exist."""

    def in_doubt_since(self):
        """It knows the fate of all that the ledger has as stored before this time."""
        return time.time()

    # ---- its life ----

    def start(self):
        task = self.w.threads.submit(self.run)
        guards.append(lambda: task.done() and task.result())

    def run(self):
        self.w.event.name = self.name
        while not self.is_finished:
            with self.w.lock:
                self.is_alive, self.is_killed = not self.keepers, False
            if self.is_alive:
                self.lives += 1
                self.live()
            self.is_alive = False
            time.sleep(0.2)

    def goes_on(self, pause=0):
        time.sleep(pause * self.w.slowness())
        while self.is_stalled:
            time.sleep(0.1)
        return not (self.is_killed or self.keepers or self.is_finished)

    def has_left(self):
        return not self.is_alive

    def kill(self):
        self.is_killed = True

    def stall(self, seconds):
        self.is_stalled = True
        time.sleep(seconds)
        self.is_stalled = False

    @contextlib.contextmanager
    def kept_away(self):
        with self.w.lock:
            self.keepers.append(None)
        try:
            yield
        finally:
            self.keepers.pop()

    def finish(self):
        time.sleep(0.5)
        began = time.monotonic()
        while (undone := self.undone()) and time.monotonic() < began + PATIENCE:
            time.sleep(0.2 + (time.monotonic() - began) / 4)
        self.w.find(6, f"{self} does not finish", undone)
        self.is_finished = True
        until(lambda: not self.is_alive, f"{self} does not end")

    # ---- its ways to the cluster ----

    def any_node(self):
        return self.rng.choice(self.w.cluster.nodes)

    def client_settings(self):
        return {"bootstrap.servers": self.w.cluster.bootstrap, "client.id": self.name, **EAGER,
                "log_level": 2, **security.client_keys()}
