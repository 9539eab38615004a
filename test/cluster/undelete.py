#!/usr/bin/python3
"""Deleted topics return in a cluster: undelete.py ROLLWAY"""

import glob

from kit import SPREAD, Cluster, main, same, scenario, until, values
from kit.clients import Reader, Writer, check


def in_trash(node):
    return glob.glob(node.data + "/*.trash-delete")


@scenario("a group goes on when its topic is undeleted")
def _():
    c = Cluster(auto_create_topics_enable="false")
    c.create("t", SPREAD)
    writer, reader = Writer(c, "t", 3), Reader(c, "t", group="g", commits=True)
    writer.goes_on()
    # librdkafka may fail the writes to a deleted topic, and may hang when its consumer closes.
    writer.finish()
    until(lambda: sum(c.committed("g", "t", range(3)).values()) == len(writer.acked), "no commit")
    reader.finish()
    c.delete("t")
    until(lambda: all(len(in_trash(n)) == 3 for n in c.brokers), "logs are not in the trash")
    c.rollway("topic", "undelete", "t")
    c.settled("t")
    later, successor = Writer(c, "t", 3), Reader(c, "t", group="g", commits=True)
    later.goes_on()
    check(c, "t", [writer, later], [reader, successor])


@scenario("a topic returns under another name after a failover, also to a broker that was away")
def _():
    c = Cluster(combined=True, voters=3)
    c.create("t", SPREAD)
    for partition in range(3):
        c.write("t", ["old-%d" % partition], partition)
    away = c.active_controller()
    away.kill()
    c.active_controller()
    for partition in range(3):
        c.write("t", ["later"], partition)
    c.delete("t")
    c.create("t", [[n.id for n in c.running()]])
    c.write("t", ["namesake"])
    c.rollway("topic", "undelete", "t", "--as", "u")
    away.start()
    c.settled("u")
    same({p: ["old-%d" % p, "later"] for p in range(3)},
         {p: values(found) for p, found in c.equal_replicas("u").items()})
    same(["namesake"], values(c.read("t")))
    same([], in_trash(away) + glob.glob(away.data + "/*-stray"))


@scenario("a replica that has lost its log in the trash does not lead, and a late broker erases")
def _():
    c = Cluster()
    c.create("t")
    c.write("t", ["a", "b"])
    c.delete("t")
    until(lambda: all(in_trash(n) for n in c.brokers), "logs are not in the trash")
    c[1].stop()
    c[1].wipe()
    c[1].start()
    c.formed()
    c.rollway("topic", "undelete", "t")
    c.settled("t")
    same(["a", "b"], values(c.equal_replicas("t")[0]))
    c.delete("t")
    until(lambda: in_trash(c[3]), "the log is not in the trash")
    c[3].stop()
    c.rollway("topic", "delete", "--now", "-y", "t")
    c[3].start()
    until(lambda: not any(in_trash(n) for n in c.brokers), "a log stays in the trash")


main()
