#!/usr/bin/env python3
"""The choice between the journal and a log's own sync: sync_policy.py ROLLWAY. Speaks TAP."""

import contextlib
import glob
import os

from kit import Broker, here, main, same, scenario, until
from kit.ailments import HANG, SYNCS, ailing, take
from kit.kwire import batch
from kit.power import Power
from kit.requests import Connection, produce_request

DEFAULT_BATCH = batch([b"x" * 16000])
LARGE_BATCH = batch([b"x" * 300000])  # never goes through the journal


def journal_files(b):
    return glob.glob(b.data + "/rollway-journal-*")


@scenario("a lone partition moves to the journal when its own syncs are slow")
def _():
    b = Broker()
    b.create("t")
    same(("NONE", 0), b.produce("t", 0, DEFAULT_BATCH))

    def uses_journal():
        same("NONE", b.produce("t", 0, DEFAULT_BATCH)[0])
        return journal_files(b)

    same([], uses_journal())
    with ailing(b, SYNCS, take(20), b.segments("t", 0)):
        until(uses_journal, "the journal is used", every=0)


@scenario("a hanging sync holds up no other log, and is acknowledged only when it ends")
def _():
    b = Broker("rollway.shards=2")
    b.create("t", 5)
    others = dict.fromkeys(range(1, 5), LARGE_BATCH)
    same([("NONE", 0)] * 5, b.produce_all("t", dict.fromkeys(range(5), LARGE_BATCH)))
    with ailing(b, SYNCS, take(20)):  # only slow syncs wait for each other
        for offset in range(1, 4):
            same([("NONE", offset)] * 4, b.produce_all("t", others))
    waiting = Connection(b.port)
    with ailing(b, SYNCS, HANG, b.segments("t", 0)):
        waiting.send("Produce", 8, **produce_request("t", {0: LARGE_BATCH}, ms=600000))
        until(lambda: b.sizes()["t", 0] >= 2 * len(LARGE_BATCH), "the batch is appended")
        for offset in range(4, 7):
            same([("NONE", offset)] * 4, b.produce_all("t", others))
        same(1, b.offset("t")[1])
    row = waiting.answers("Produce", 8, 1)[0]["responses"][0]["partition_responses"][0]
    same((0, 1), (row["error_code"], row["base_offset"]))


@scenario("power cuts lose nothing while partitions alternate between the journal and their logs")
def _():
    b = Broker(data=here("data"), start=False)
    os.mkdir(b.data)
    batches = [LARGE_BATCH] + [DEFAULT_BATCH] * 20 + [batch([b"x"])] * 10
    end, journals = 0, set()
    with contextlib.closing(Power([b])) as power:
        b.start()
        b.create("t", 3)
        for writes in (31, 32, 45):  # ending in each of the three sizes
            with ailing(b, SYNCS, take(20), [f"{os.path.realpath(b.data)}/t-0/{0:020}.log"]):
                for one in (batches * 2)[:writes]:
                    same([("NONE", end)] * 3, b.produce_all("t", dict.fromkeys(range(3), one)))
                    end += 1
                    journals.update(journal_files(b))
            power.cut()
            b.start()
            for partition in range(3):
                same(list(range(end)), [r.offset for r in b.read("t", partition)])
    assert journals, "no write went through the journal"


main()
