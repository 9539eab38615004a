"""A member of a consumer group, which has to get every order that is there in the end."""

from kit import errors
from ledger import Stored
from offsets import Committer
from world import id_in

# A member that a backup or a kill has left behind would hold up each such seed for 45 seconds.
SESSION = {"session.timeout.ms": 6000, "heartbeat.interval.ms": 1000}


class Member(Committer):
    reads = "orders"

    def live(self):
        consumer = self.consumer("billing", {**SESSION, "on_commit": self.commit_ended})
        consumer.subscribe([self.reads], self.assigned)
        while self.goes_on(0.3):
            before = self.progress
            for m in self.records_among(consumer, iter(lambda: consumer.poll(0), None)):
                record = Stored(m.partition(), m.offset(), None, id_in(m.value().decode()), None)
                self.w.topics[self.reads].polls.append((self.assignment, record))
                self.progress += 1
            if self.progress > before:
                consumer.commit(asynchronous=True)
        consumer.close()

    def has_left(self):
        """A member that could not say so stays in the group until its session ends."""
        if self.is_alive:
            return False
        told = self.w.cluster.coordinator("billing").ask("DescribeGroups", 4, groups=["billing"])
        return not errors(told) and not told["groups"][0]["members"]

    def commit_ended(self, error, partitions):
        for p in partitions:
            if not error and not p.error and p.offset >= 0:
                self.has_committed(p.partition)

    def undone(self):
        seen = {record.id for _, record in self.w.topics[self.reads].polls}
        return [record[:4] for record in self.w.read(self.reads) if record.id not in seen]


def cast(w):
    return [Member(w, "group")]
