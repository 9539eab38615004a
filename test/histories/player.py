"""Sends a history's requests and writes the answers down in a form that brokers can share."""

import contextlib
import time
import uuid

from kit import NAMES, PATIENCE, Connection, until
from kit.kwire import ZERO_UUID

SETTINGS = (
    "group.initial.rebalance.delay.ms=0",
    "group.min.session.timeout.ms=100",
    "group.consumer.assignment.interval.ms=0",
    "group.consumer.assignor.offload.enable=false",
    "group.consumer.assignors=range,uniform",
    "offsets.topic.num.partitions=2",
    "transaction.state.log.num.partitions=2",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms=100",
)
HISTORIES: dict = {}
NOT_READY = ("COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE", "NOT_COORDINATOR",
             "CONCURRENT_TRANSACTIONS", "NOT_LEADER_OR_FOLLOWER")
IGNORED = {"error_message", "throttle_time_ms", "client_id", "heartbeat_interval_ms"}
# Rollway's own tagged fields.
IGNORED |= {"replicated_offset", "from_offset", "next_offset", "waited_us", "left_out"}


def history(function):
    HISTORIES[function.__name__] = function
    return function


class Player:
    """crash: called after each step. settle: seconds until the coordinators know a new topic."""

    def __init__(self, port, crash=None, settle=0):
        self.port, self.crash, self.settle = port, crash, settle
        self.steps = []
        self.names = {}
        self.suffix = "-" + uuid.uuid4().hex[:8]

    def unique(self, name):
        """A name that no other history uses; it is written down as `name`."""
        return name + self.suffix

    def call(self, name, value, field=None):
        """Writes `name` for a random value in all steps; for a number, give its field."""
        self.names[field, value] = name
        return value

    def topic(self, name, partitions):
        """Creates it, and returns its real name and its id."""
        row = {"name": self.unique(name), "num_partitions": partitions, "replication_factor": 1}
        made = self.quietly("CreateTopics", 7, timeout_ms=60000, topics=[row])["topics"][0]
        time.sleep(self.settle)
        return made["name"], self.call(name, made["topic_id"])

    def await_coordinators(self):
        for key_type in (0, 1):
            self.quietly("FindCoordinator", 3, key="k", key_type=key_type)
        time.sleep(self.settle)
        self.quietly("ListGroups", 0)

    def until(self, holds):
        return until(holds, lambda: "stuck after %s" % self.lines()[-3:], 3 * PATIENCE, every=0.01)

    def quietly(self, api, version, **fields):
        """A request that is no step. Like a step, it is repeated while the broker is not ready."""
        def attempt():
            try:
                with Connection(self.port) as client:
                    answer = client.ask(api, version, **fields)
            except OSError as e:  # until() would take it for a reason to ask again
                raise AssertionError(f"{api} gets no answer") from e
            return not any(error in self.show(answer) for error in NOT_READY) and answer
        return self.until(attempt)

    def note(self, label, answer):
        """A step with any value as its answer."""
        self.steps.append((label, answer))
        if self.crash:
            self.crash()
        return answer

    def ask(self, label, api, version, **fields):
        return self.note(f"{api} v{version} {label}", self.quietly(api, version, **fields))

    def park(self, label, api, version, **fields):
        """Sends a request now; the function returned waits for its answer."""
        client = Connection(self.port)
        client.send(api, version, **fields)

        def receive():
            with client:
                return self.note(f"{api} v{version} {label}", client.receive(api, version))
        return receive

    @contextlib.contextmanager
    def in_memory(self):
        """Steps whose state no broker stores, such as a classic rebalance: one crash at the end."""
        crash, self.crash = self.crash, None
        yield
        self.crash = crash
        if crash:
            crash()

    def show(self, value, field=""):
        if isinstance(value, dict):
            shown = ((k, self.show(v, k)) for k, v in value.items() if k not in IGNORED)
            return "{%s}" % " ".join(f"{k}={v}" for k, v in shown if v not in ("", "0", "[]"))
        if isinstance(value, (list, tuple)):
            return "[%s]" % " ".join(sorted(self.show(item, field) for item in value))
        name = self.names.get((field, value)) or self.names.get((None, value))
        if name or value is None or value is False or value in (b"", ZERO_UUID, -2**31):
            return name or ""
        if isinstance(value, bytes):
            return value.replace(self.suffix.encode(), b"").hex()
        if field.endswith("error_code") and value:
            return NAMES[value]
        return str(value).replace(self.suffix, "")

    def lines(self):
        return [f"{label}: {self.show(answer)}" for label, answer in self.steps]
