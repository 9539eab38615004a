#!/usr/bin/python3
"""From the version before, under load. script/upgrade builds that and names it in ROLLWAY_OLD."""

import os

from kit.clients import Reader, Writer, check
from kit.cluster import SPREAD, Cluster
from kit.run import main, options, scenario, step
from kit.transactions import Transactor

OLD = os.path.abspath(os.environ["ROLLWAY_OLD"])


def start_old(node):
    new, options.program = options.program, OLD
    node.start()
    options.program = new


def rolls(order, **layout):
    c = Cluster(start=False, min_insync_replicas=2, rollway_http_search="local", **layout)
    for node in c.nodes:
        start_old(node)
    c.formed()
    for topic in ("t", "x"):
        c.create(topic, SPREAD)
    writer, transactor = Writer(c, "t", 3), Transactor(c, "x", 3)
    reader = Reader(c, "t", 3, group="g", commits=True)
    for node in order(c.nodes):
        writer.goes_on()
        transactor.goes_on()
        step(f"{node} is upgraded")
        node.stop()
        node.start()
        c.formed()
        for topic in c[1].view().topics:
            c.settled(topic)
        c.create(f"after-{node.id}", SPREAD)
        assert writer.name in c.rollway("search", writer.name, "-t", "t", "-n", 1)
    c.rollway("cluster", "rebalance", "--limit", "10MiB")
    transactor.goes_on()
    transactor.check()
    check(c, "t", [writer], [reader], once=False)


@scenario("the controller first, then each broker")
def _():
    rolls(list)


@scenario("each broker, then the controller")
def _():
    rolls(reversed)


@scenario("three nodes, of which the first is also the controller")
def _():
    rolls(reversed, combined=True)


main()
