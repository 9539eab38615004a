"""Groups, transactions and queues in Kafka's protocol, by hand, so that a member or a transaction
can be left in the middle and taken up later.

    wire.py HOST:PORT open ID TOPIC                        leaves a transaction open
    wire.py HOST:PORT hang ID TOPIC                        the same without telling its coordinator
    wire.py HOST:PORT classic|consumer|share GROUP TOPIC   leaves a member in a group
    wire.py HOST:PORT move BROKER TOPIC                    begins to move partition 0 there
"""

import re
import socket
import struct
import sys
import time

import common  # noqa: F401 (it puts test/support on the path)
from kwire import crc32c

# Name: key, version, flexible, request, answer. Letters are those of `struct`, and s string, y
# bytes, u UUID; [...] is an array of structures,
# <x one of plain values, (...) a structure, {...} one that may be null.
APIS = {
    "Produce": (0, 3, False, "shi[s[iy]]", "[s[ihqq]]i"),
    "Produce12": (0, 12, True, "shi[s[iy]]", "[s[ihqqq[is]s]]i"),
    "Metadata": (3, 12, True, "[us]bb", "i[isis]si[hsub[hiii<i<i<i]i]"),
    "OffsetCommit": (8, 9, True, "siss[s[iqis]]", "i[s[ih]]"),
    "OffsetFetch": (9, 7, True, "s[s<i]b", "i[s[iqish]]h"),
    "FindCoordinator": (10, 1, False, "sb", "ihsisi"),
    "JoinGroup": (11, 5, False, "siisss[sy]", "ihisss[ssy]"),
    "Heartbeat": (12, 3, False, "siss", "ih"),
    "SyncGroup": (14, 3, False, "siss[sy]", "ihy"),
    "CreateTopics": (19, 2, False, "[sih[i<i][ss]]ib", "i[shs]"),
    "InitProducerId": (22, 1, False, "si", "ihqh"),
    "OffsetForLeaderEpoch": (23, 2, False, "[s[iii]]", "i[s[hiiq]]"),
    "AddPartitionsToTxn": (24, 1, False, "sqh[s<i]", "i[s[ih]]"),
    "AddOffsetsToTxn": (25, 1, False, "sqhs", "ih"),
    "EndTxn": (26, 2, False, "sqhb", "ih"),
    "EndTxn5": (26, 5, True, "sqhb", "ihqh"),
    "TxnOffsetCommit": (28, 2, False, "ssqh[s[iqis]]", "i[s[ih]]"),
    "AlterPartitionReassignments": (45, 0, True, "i[s[i<i]]", "ihs[s[ihs]]"),
    "ListPartitionReassignments": (46, 0, True, "i[s<i]", "ihs[s[i<i<i<i]]"),
    "ConsumerGroupHeartbeat": (68, 1, True, "ssissi<sss[u<i]", "ihssii{[u<i]}"),
    "DescribeTopicPartitions": (75, 0, True, "[s]ib", "i[hsub[hiii<i<i<i<i<i]i]{si}"),
    "ShareGroupHeartbeat": (76, 1, True, "ssis<s", "ihssii{[u<i]}"),
    "ShareFetch": (78, 1, True, "ssiiiiii[u[i[qq<b]]][u<i]", "ihsi[u[ihshs(ii)y[qqh]]][isis]"),
    "ShareAcknowledge": (79, 1, True, "ssi[u[i[qq<b]]]", "ihs[u[ihs(ii)]][isis]"),
}
# No leader or coordinator yet; the transaction before is still ending.
TRY_AGAIN = (5, 6, 14, 15, 16, 51)
ACCEPT, RELEASE, REJECT = 1, 2, 3
seconds_ahead = 0  # of the broker's calendar


def shape(letters):
    """Of an iterator over letters: a list of letters and of (bracket, shape)."""
    found = []
    for letter in letters:
        if letter in "])}":
            break
        found.append(
            (letter, [next(letters)])
            if letter == "<"
            else (letter, shape(letters)) if letter in "[({" else letter
        )
    return found


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def encode(kinds, values, flexible, structure=True):
    out = b""
    for kind, value in zip(kinds, values, strict=True):
        if kind == "u":
            out += value
        elif kind in ("b", "h", "i", "q"):
            out += struct.pack(">" + kind, value)
        else:
            value = value.encode() if isinstance(value, str) else value
            size = -1 if value is None else len(value)
            out += (
                varint(size + 1) if flexible else struct.pack(">h" if kind == "s" else ">i", size)
            )
            if kind in ("s", "y"):
                out += value or b""
            else:
                out += b"".join(
                    encode(kind[1], v if kind[0] == "[" else [v], flexible, kind[0] == "[")
                    for v in value or ()
                )
    return out + b"\0" * (flexible and structure)


class Reader:
    def __init__(self, data, flexible):
        self.data, self.flexible = data, flexible

    def take(self, n):
        taken, self.data = self.data[:n], self.data[n:]
        return taken

    def varint(self):
        byte = self.take(1)[0]
        return byte if byte < 128 else byte & 127 | self.varint() << 7

    def value(self, kind):
        if kind == "u":
            return self.take(16)
        if kind in ("b", "h", "i", "q"):
            return struct.unpack(">" + kind, self.take(struct.calcsize(kind)))[0]
        if kind[0] in "({":
            return None if kind[0] == "{" and self.value("b") < 0 else self.structure(kind[1])
        size = self.varint() - 1 if self.flexible else self.value("h" if kind == "s" else "i")
        if size < 0:
            return None
        if kind in ("s", "y"):
            return self.take(size).decode() if kind == "s" else self.take(size)
        return [
            self.structure(kind[1]) if kind[0] == "[" else self.value(kind[1][0])
            for _ in range(size)
        ]

    def structure(self, kinds):
        values = [self.value(kind) for kind in kinds]
        for _ in range(self.varint() if self.flexible else 0):
            self.varint()
            self.take(self.varint())
        return values


def until(function, what, seconds=60):
    """The first result of `function` that is true."""
    end = time.monotonic() + seconds
    while not (result := function()):
        if time.monotonic() > end:
            raise RuntimeError("not within %d s: %s" % (seconds, what))
        time.sleep(0.02)
    return result


def fine(error, what):
    if error:
        raise RuntimeError("%s: error %d" % (what, error))


class Client:
    def __init__(self, address):
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), 60)
        self.answers = self.socket.makefile("rb")

    def send(self, name, *values):
        key, version, flexible, request, _ = APIS[name]
        frame = (
            struct.pack(">hhi", key, version, 0)
            + b"\0\6compat"
            + b"\0" * flexible
            + encode(shape(iter(request)), values, flexible)
        )
        self.socket.sendall(struct.pack(">i", len(frame)) + frame)

    def receive(self, name):
        reader = Reader(self.read(struct.unpack(">i", self.read(4))[0])[4:], APIS[name][2])
        reader.structure([])
        return reader.structure(shape(iter(APIS[name][4])))

    def read(self, n):
        data = self.answers.read(n)
        if len(data) < n:
            raise RuntimeError("the broker closed the connection")
        return data

    def call(self, name, *values, error=lambda answer: answer[1]):
        """(error, answer), after the errors that only ask for patience."""

        def once():
            self.send(name, *values)
            answer = self.receive(name)
            return None if error(answer) in TRY_AGAIN else (error(answer), answer)

        return until(once, "an answer to " + name)

    def must(self, name, *values, **how):
        error, answer = self.call(name, *values, **how)
        fine(error, name)
        return answer

    def topic(self, name):
        """(id, leader epoch of each partition)"""
        row = self.must("Metadata", [(bytes(16), name)], 0, 0, error=lambda a: a[4][0][0])[4][0]
        return row[2], [p[3] for p in sorted(row[4], key=lambda p: p[1])]

    def move(self, topic, replicas):
        self.must("AlterPartitionReassignments", 10000, [(topic, [(0, replicas)])],
                  error=lambda a: a[1] or a[3][0][1][0][1])

    def end_of_epoch(self, topic, partition, epoch):
        return self.must(
            "OffsetForLeaderEpoch",
            [(topic, [(partition, -1, epoch)])],
            error=lambda a: a[1][0][1][0][0],
        )[1][0][1][0][3]

    # ---- consumer groups ----

    def commit(self, group, topic, offsets, member="", epoch=-1, instance=None):
        """The error of a commit of {partition: offset}."""
        self.must("FindCoordinator", group, 0)
        rows = [(
            topic,
            [(p, offset, 0, "note of %s at %d" % (group, offset)) for p, offset in offsets.items()],
        )]
        return self.call("OffsetCommit", group, epoch, member, instance, rows, error=first_error)[0]

    def offsets(self, group, stable=False):
        """{"topic-partition": [offset, leader epoch, metadata]}; the number of an error in place of
        these."""
        topics = self.must("OffsetFetch", group, None, stable, error=lambda a: a[2])[1]
        return {"%s-%d" % (topic, p[0]): p[4] or p[1:4] for topic, rows in topics for p in rows}

    def join_classic(self, group, topic, instance=None):
        """One member that has all partitions: [member id, generation, assignment in
        hexadecimal]."""
        self.must("FindCoordinator", group, 0)
        protocols = [("range", encode(shape(iter("h<sy")), [0, [topic], None], False))]
        error, answer = self.call(
            "JoinGroup", group, 1800000, 10000, "", instance, "consumer", protocols
        )
        if error:
            answer = self.must(
                "JoinGroup", group, 1800000, 10000, answer[5], instance, "consumer", protocols
            )
        assignment = encode(
            shape(iter("h[s<i]y")),
            [0, [(topic, list(range(len(self.topic(topic)[1]))))], None],
            False,
        )
        self.must("SyncGroup", group, answer[2], answer[5], instance, [(answer[5], assignment)])
        return [answer[5], answer[2], assignment.hex()]

    def beat(self, group, member, epoch, owned=None):
        """A heartbeat of KIP-848: (error, epoch, assignment or None)"""
        error, answer = self.call(
            "ConsumerGroupHeartbeat", group, member, epoch, None, None, -1, None, None, None, owned
        )
        return error, answer[4], answer[6] and answer[6][0]

    def join_consumer(self, group, member, topic, pattern=False):
        """A member of KIP-848 that has got its partitions; its epoch."""
        self.must("FindCoordinator", group, 0)
        answer = self.must(
            "ConsumerGroupHeartbeat",
            group,
            member,
            0,
            None,
            None,
            10000,
            [] if pattern else [topic],
            topic if pattern else None,
            None,
            [],
        )
        epoch, owned = answer[4], answer[6] and answer[6][0]
        for _ in range(200):
            error, epoch, more = self.beat(group, member, epoch, owned or None)
            fine(error, "ConsumerGroupHeartbeat")
            if owned:
                return epoch
            owned = more
            time.sleep(0.05)
        raise RuntimeError("%s gets no partitions" % member)


def first_error(answer):
    return next((row[1] for _, rows in answer[1] for row in rows if row[1]), 0)


class Transactional:
    """A producer with a transactional id; `version` 2 is that of KIP-890. `state` is what it has to
    know to go on."""

    def __init__(self, client, name, version=1, timeout=60000, state=None):
        self.client, self.name, self.version = client, name, version
        client.must("FindCoordinator", name, 1)
        self.id, self.epoch, self.sequences = state or (
            *client.must("InitProducerId", name, timeout)[2:4],
            {},
        )

    def state(self):
        return [self.id, self.epoch, self.sequences]

    def try_to_write(self, topic, partition, value, add=True, again=False):
        """(error, offset). `again`: the last batch once more."""
        key = "%s-%d" % (topic, partition)
        sequence = self.sequences.get(key, 0) - again
        if self.version < 2 and add:
            error, _ = self.client.call(
                "AddPartitionsToTxn",
                self.name,
                self.id,
                self.epoch,
                [(topic, [partition])],
                error=first_error,
            )
            if error:
                return error, -1
        record = b"\0\0\0\x01" + varint(2 * len(value)) + value.encode() + b"\0"
        now = int((time.time() + seconds_ahead) * 1000)
        tail = (
            struct.pack(">hiqqqhii", 0x10, 0, now, now, self.id, self.epoch, sequence, 1)
            + varint(2 * len(record))
            + record
        )
        batch = struct.pack(">qiibI", 0, 9 + len(tail), 0, 2, crc32c(tail)) + tail
        error, answer = self.client.call(
            "Produce12" if self.version == 2 else "Produce",
            self.name,
            -1,
            10000,
            [(topic, [(partition, batch)])],
            error=lambda a: a[0][0][1][0][1],
        )
        self.sequences = {**self.sequences, key: sequence + 1}
        return error, answer[0][0][1][0][2]

    def write(self, *arguments, **how):
        error, offset = self.try_to_write(*arguments, **how)
        fine(error, "Produce of " + self.name)
        return offset

    def commit_offset(self, group, topic, partition, offset):
        self.client.must("FindCoordinator", group, 0)
        self.client.must("AddOffsetsToTxn", self.name, self.id, self.epoch, group)
        self.client.must(
            "TxnOffsetCommit",
            self.name,
            group,
            self.id,
            self.epoch,
            [(topic, [(partition, offset, -1, "")])],
            error=first_error,
        )

    def end(self, commit):
        answer = self.client.must(
            "EndTxn5" if self.version == 2 else "EndTxn", self.name, self.id, self.epoch, commit
        )
        if self.version == 2:
            self.id, self.epoch, self.sequences = answer[2], answer[3], {}


class Worker:
    """A member of a share group, at partition 0 of one topic."""

    def __init__(self, client, group, member, topic):
        self.client, self.group, self.member, self.topic, self.session = (
            client,
            group,
            member,
            client.topic(topic)[0],
            0,
        )
        client.must("FindCoordinator", group, 0)
        epoch = 0
        for _ in range(200):
            answer = client.must(
                "ShareGroupHeartbeat", group, member, epoch, None, None if epoch else [topic]
            )
            epoch = answer[4]
            if answer[6] and answer[6][0]:
                return
            time.sleep(0.05)
        raise RuntimeError("%s gets no partitions" % member)

    def fetch(self, wait=50):
        """{offset: delivery count} of the records that it gets."""
        answer = self.client.must(
            "ShareFetch",
            self.group,
            self.member,
            self.session,
            wait,
            1,
            1 << 20,
            100,
            100,
            [(self.topic, [(0, [])])],
            [],
        )
        self.session += 1
        rows = [row for _, partitions in answer[4] for row in partitions]
        for row in rows:
            fine(0 if row[1] in TRY_AGAIN else row[1], "ShareFetch")
        return {
            offset: count
            for row in rows
            for first, last, count in row[7]
            for offset in range(first, last + 1)
        }

    def fetch_at_least(self, count):
        got = {}
        try:
            until(lambda: got.update(self.fetch()) or len(got) >= count, "records")
        except RuntimeError as e:
            raise RuntimeError("%s; offsets and delivery counts so far: %s" % (e, got)) from None
        return got

    def acknowledge(self, outcomes):
        batches = [(offset, offset, [how]) for offset, how in sorted(outcomes.items())]
        answer = self.client.must(
            "ShareAcknowledge",
            self.group,
            self.member,
            self.session,
            [(self.topic, [(0, batches)])],
        )
        self.session += 1
        fine(answer[3][0][1][0][1], "ShareAcknowledge")


def main(address, what, name, topic):
    client, member = Client(address), re.sub(r"\W", "", name).ljust(21, "m") + "A"
    if what in ("open", "hang"):
        Transactional(client, name, timeout=900000).write(
            topic, 0, "of " + name, add=what == "open"
        )
    elif what == "move":
        client.move(topic, [int(name)])
    elif what == "classic":
        client.join_classic(name, topic)
    elif what == "consumer":
        fine(
            client.commit(name, topic, {0: 1}, member, client.join_consumer(name, member, topic)),
            "OffsetCommit",
        )
    else:
        worker = Worker(client, name, member, topic)
        worker.acknowledge({min(worker.fetch_at_least(1)): ACCEPT})


if __name__ == "__main__":
    main(*sys.argv[1:])
