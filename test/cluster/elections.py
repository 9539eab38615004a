#!/usr/bin/python3
"""An election after crashes needs two witnesses, or the operator."""

import shutil

from kit import Cluster, main, same, scenario, stays, step, until, values
from kit.health import is_healthy, is_named
from kit.relays import Relays


def start(c, *nodes):
    for node in nodes:
        node.start()
    c.formed()


def leader(c):
    return c.partitions("t")[0].leader


def with_two_candidates_killed(rolls_back, **keys):
    """Only nodes 1 and 2 have the record "new", and no stored high watermark covers it."""
    c = Cluster(
        rollway_recovery_wait_ms=1000, replica_high_watermark_checkpoint_interval_ms=3600000, **keys
    )
    c.create("t", [(1, 2, 3)])
    c.write("t", ["old"])
    c[3].stop()
    c[2].pause()
    shutil.copytree(c[2].data, c[2].data + ".old")
    c[2].resume()
    c.settled("t")
    c.write("t", ["new"])
    c.kill([c[1], c[2]])
    if rolls_back:
        c[2].wipe()
        shutil.copytree(c[2].data + ".old", c[2].data, dirs_exist_ok=True)
    return c


def with_one_witness(rolls_back):
    c = with_two_candidates_killed(rolls_back)
    start(c, c[2], c[3])
    until(lambda: leader(c) < 0, "node 1 still leads")
    stays(lambda: leader(c) < 0, "one witness is enough", 5)
    is_named(c, "^t-0: no leader; it waits for broker 1 .*compared with a second one.*--unclean")
    return c


@scenario("a rolled-back disk waits for the replica that is away, and health says why")
def _():
    c = with_one_witness(rolls_back=True)
    start(c, c[1])
    same(["old", "new"], values(c.equal_replicas("t")[0]), "the records")
    is_healthy(c)


@scenario("the operator ends the wait for a second witness")
def _():
    c = with_one_witness(rolls_back=False)
    assert "t-0" in c.rollway("cluster", "elect", "--unclean", "--yes", "t")
    c.write("t", ["without node 1"])
    same(["old", "new", "without node 1"], values(c.read("t")), "the records")


@scenario("a leader that cannot be reached does not give way to a rolled-back disk")
def _():
    c = with_two_candidates_killed(rolls_back=True, network=Relays())
    c.network.cuts = {(n, c[1], "INNER") for n in (c[2], c[3], None)}
    start(c, c[1], c[2], c[3])
    until(lambda: leader(c) == 1 and c.partitions("t")[0].epoch > 0, "node 1 is not elected")
    epoch = c.partitions("t")[0].epoch
    until(lambda: c.partitions("t")[0].epoch >= epoch + 2, "node 1 does not resign", 40)
    assert leader(c) != 2, "the rolled-back disk leads"
    c.mend()
    same(["old", "new"], values(c.equal_replicas("t")[0]), "the records")


@scenario("all nodes are killed and one never returns: the other two elect a leader")
def _():
    c = Cluster(voters=3)
    topics = {f"led-by-{r[0]}-min-{n}": (r, n) for r in ((1, 2, 3), (3, 2, 1)) for n in (1, 2)}
    for topic, (replicas, least) in topics.items():
        c.create(topic, [replicas], min_insync_replicas=least)
        c.write(topic, ["before"])
    c.kill(c.brokers)
    step("node 1 stays down")
    start(c, c[2], c[3])
    for topic in topics:
        until(lambda: sorted(c.partitions(topic)[0].isr) == [2, 3], f"{topic} is not served", 40)
        c.write(topic, ["after"])
        same(["before", "after"], values(c.read(topic)), topic)


main()
