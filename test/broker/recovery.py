#!/usr/bin/env python3
"""Changes while logs are being recovered, cannot be opened, or fail: recovery.py ROLLWAY"""

import glob
import os
import signal

from kit import ONE_SHARD, Broker, batch, errors, main, same, scenario, until
from kit.ailments import ailing
from kit.broker import NO_SCRUBBER
from kit.kwire import frame
from kit.requests import OF_BROKER, SET, produce_request
from kit.usage import bytes_read, sleeps


@scenario("a topic deleted while its logs wait to be recovered leaves nothing, and can be made "
          "again")
def _():
    b = Broker(*ONE_SHARD)
    b.create("t", 200)
    for i in range(0, 200, 20):
        same(("NONE", 0), b.produce("t", i, batch([b"old"])))
    b.restart(signal.SIGKILL)
    b.delete("t")
    same([], glob.glob(b.data + "/t-*"), "directories of the deleted topic")
    b.create("t", 200)
    for i in range(200):
        same(("NONE", 0), b.produce("t", i, batch([b"new"])), "partition %d" % i)


@scenario("a log that can not be opened does not keep its topic from being deleted, nor the broker"
          " from starting")
def _():
    b = Broker(*ONE_SHARD)
    b.create("bad")
    same(("NONE", 0), b.produce("bad", 0, batch([b"old"])))
    b.stop()
    segment = b.first_segment("bad")
    os.remove(segment)
    os.mkdir(segment)
    b.start()
    b.delete("bad")
    b.create("bad")
    same(("NONE", 0), b.produce("bad", 0, batch([b"new"])))
    b.restart()
    same(("NONE", 1), b.produce("bad", 0, batch([b"newer"])))


@scenario("settings that change while the logs are being recovered hold when they are open")
def _():
    b = Broker(*ONE_SHARD)
    b.create("t", 40, flush_messages="1000000")
    large = batch([bytes(1000000)])
    for i in range(120):
        same("NONE", b.produce("t", i % 40, large)[0])
    b.restart(signal.SIGKILL)
    b.configure("t", max_message_bytes=1000)
    for i in range(40):
        same(("MESSAGE_TOO_LARGE", -1), b.produce("t", i, batch([bytes(5000)])), "partition %d" % i)


@scenario("a log that fails between batches that came together: each of them is answered, at once "
          "and with an error")
def _():
    b = Broker(*ONE_SHARD)
    c = b.client()
    c.create("t", 2)
    # The next receive takes as much at once.
    same(("NONE", 0), c.produce("t", 1, batch([bytes(250000)])))
    n, fields = 50, produce_request("t", {0: batch([bytes(400)])}, ms=3600000)
    gathered = b"".join(frame("Produce", 8, c.correlation + 1 + i, **fields) for i in range(n))
    c.correlation += n
    # All frames are there with one receive. The first batch of a segment is written alone
    # (pwrite64); the second write, of all others, fails.
    with ailing(b, "pwritev", "error=EIO:when=1"):
        b.pause()
        c.s.sendall(gathered)
        b.resume()
        same(["KAFKA_STORAGE_ERROR"] * n, errors(c.answers("Produce", 8, n)))
        b.kill()


@scenario("a killed broker reads little of what was synced, and still knows its producers")
def _():
    def resume_offset():
        with open(b.data + "/t-0/.rollway-resume", "rb") as f:
            return int.from_bytes(f.read()[28:36], "big")

    b, plain = Broker(*ONE_SHARD, NO_SCRUBBER), batch([bytes(100000)])
    b.create("t")
    numbered = [batch([b"x"], pid=7, epoch=0, sequence=i) for i in range(5)]
    for one in numbered + [plain] * 400:
        same("NONE", b.produce("t", 0, one)[0])
    until(lambda: os.path.exists(b.data + "/t-0/.rollway-resume") and resume_offset() > 398,
          "no resume point is stored")
    until(lambda: not glob.glob(b.data + "/rollway-journal-*"), "the journal stays")
    b.restart(signal.SIGKILL)
    same(405, b.end("t"))
    assert bytes_read(b.process.pid) < 400 * len(plain) / 20, bytes_read(b.process.pid)
    same(("NONE", 1), b.produce("t", 0, numbered[1]))


@scenario("Kafka's keys bound the threads that sync and recover, also when they change")
def _():
    def threads(name):
        return sum(one == name for one, _ in sleeps(b.process.pid))

    def write_and_recover():
        b.produce_all("t", wide)
        same(1, threads("rw-sync"))
        b.restart(signal.SIGKILL)
        b.produce_all("t", wide)
        return threads("rw-recover")

    b = Broker("num.io.threads=1", "num.recovery.threads.per.data.dir=1", "rollway.shards=2")
    b.create("t", 12)
    wide = dict.fromkeys(range(12), batch([bytes(100000)]))
    same(1, write_and_recover())
    same("NONE", b.alter(OF_BROKER, "1", ("num.recovery.threads.per.data.dir", SET, "4"))[0])
    assert 1 < write_and_recover() <= 4


main()
