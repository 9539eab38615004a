#!/usr/bin/python3
"""Three voters: their leader dies or is cut off, and voters come and go."""

import json
import socket
import time

from kit import SPREAD, Cluster, errors, main, new_topic, note, same, scenario, step, until, values
from kit import metadata_log, options, spawn, text_of
from kit.clients import Reader, Writer, check
from kit.health import is_missed
from kit.relays import Relays


class SlowSocket(socket.socket):
    def sendall(self, data):
        time.sleep(len(data) / 100000)
        super().sendall(data)


class SlowRelays(Relays):
    is_slow = False  # each new connection brings 100 kB of answers in a second

    def _carry(self, near, node, name):
        super()._carry(SlowSocket(fileno=near.detach()) if self.is_slow else near, node, name)


def topics_everywhere(c, *wanted):
    def told():
        return [sorted(n.view().topics) for n in c.running()]

    until(lambda: all(t == sorted(wanted) for t in told()), lambda: f"the topics are {told()}")


def follows(c, node):
    """Until the leader has seen it fetch with the directory that it has now."""
    with open(node.data + "/meta.properties", encoding="utf-8") as f:
        own = dict(line.strip().split("=") for line in f if "=" in line)["directory.id"]

    def directories():
        told = json.loads(c.rollway("cluster", "quorum", "show", "--json"))
        return [m["directory_id"] for m in told["members"] if m["lag"] == 0]

    until(lambda: own in directories(), f"{node} does not follow the quorum")


@scenario("the quorum's leader is killed, and no time-out is needed")
def _():
    # Both are longer than any wait of this test.
    c = Cluster(
        voters=3, controller_quorum_fetch_timeout_ms=600000, broker_session_timeout_ms=600000
    )
    c.create("t", SPREAD)
    writer, reader = Writer(c, "t", 3), Reader(c, "t", 3)
    for _ in range(2):
        writer.goes_on()
        old = c.active_controller()
        step(f"{old} is killed")
        since = time.monotonic()
        old.kill()
        c.active_controller()
        note("a new leader after %.0f ms" % (1000 * (time.monotonic() - since)))
        is_missed(c, old)
        c.settled("t")
        writer.goes_on()
        old.start()
        c.settled("t")
    check(c, "t", [writer], [reader])


@scenario("a leader that is cut off is replaced, and forgets what was never committed")
def _():
    c = Cluster(voters=3, network=Relays())
    c.create("before")
    old = c.active_controller()
    step(f"{old} is cut off, and asked for a topic")
    c.cut_off(old)
    asked = {**new_topic("lost", [(1, 2, 3)]), "timeout_ms": 1000}
    assert errors(old.ask("CreateTopics", 4, **asked)), "a change is confirmed by one voter alone"
    c.active_controller()
    c.create("meanwhile", [[n.id for n in c.running()]])
    step("the network is mended")
    c.mend()
    c.formed()
    topics_everywhere(c, "before", "meanwhile")
    step("it leads again, alone")
    c.rollway("cluster", "quorum", "remove", *(n.id for n in c.brokers if n is not old))
    same(old, c.active_controller(), "the leader")
    c.create("lost")


@scenario("without most voters nothing changes; after a crash of all, everything is there")
def _():
    c = Cluster(voters=3)
    c.create("t")
    c.write("t", ["kept"])
    c[2].kill()
    c[3].kill()
    asked = {**new_topic("u", [(1,)]), "timeout_ms": 1000}
    same(["REQUEST_TIMED_OUT"], errors(c[1].ask("CreateTopics", 4, **asked)), "without a quorum")
    step("commands say what they wait for, and which port is a controller's")
    spawn([options.program, "cluster", "elect", "--unclean", "--yes"], "elect", c[1].aim())
    until(lambda: "still waiting for the controller" in text_of("elect"), lambda: text_of("elect"))
    controller = f"{c[1].host}:{c[1].listens['CONTROLLER']}"
    told = c[1].try_rollway("topic", "list", "-b", controller).stderr
    assert "is the port of a controller" in told, told
    c[1].kill()
    c.start()
    c.settled("t")
    same(["kept"], values(c.read("t")), "the records")


@scenario("a voter that has been away for long gets a snapshot")
def _():
    c = Cluster(voters=3, metadata_log_max_record_bytes_between_snapshots=1000)
    c[3].stop()
    c[3].wipe()
    names = ["t%d" % i for i in range(12)]
    for name in names:
        c.create(name, [(1, 2)])
    until(lambda: all("made a snapshot" in n.log() for n in c.running()), "there is no snapshot")
    c[3].start()
    c.formed()
    assert "snapshot has replaced" in c[3].log(), "node 3 has come back without a snapshot"
    step("it is the only voter, and starts again")
    follows(c, c[3])
    until(lambda: not c.quorum()["observers"], "the new disk does not replace the old one")
    c.rollway("cluster", "quorum", "remove", 1, 2)
    c[3].kill()
    c[3].start()
    c.formed()
    same(c[3], c.active_controller(), "the leader")
    c.create("last")
    topics_everywhere(c, "last", *names)


@scenario("a voter catches up over a link that is too slow for one large answer", long=True)
def _():
    c = Cluster(voters=3, network=SlowRelays())
    c[3].stop()
    names = ["topic-%d" % i for i in range(32)]
    for name in names:  # 20 kB each
        c.create(name, [(1,)], leader_replication_throttled_replicas=",".join(["0:1"] * 5000))
    step("node 3 comes back")
    c.network.is_slow = True
    c[3].start()
    until(lambda: sorted(c[3].view().topics) == sorted(names), "it does not catch up")
    until(lambda: metadata_log.is_intact(c[3], names[-1]), "its metadata log does not catch up")


@scenario("one node grows to three voters, and a voter gets a new disk")
def _():
    c = Cluster(start=False, combined=True)
    del c.brokers[1:], c.nodes[1:]
    c.start()
    c.create("t", [(1,)], min_insync_replicas=1)
    c.write("t", ["first"])
    assert "does not follow" in c[1].try_rollway("cluster", "quorum", "add", 2).stderr
    assert "only voter" in c[1].try_rollway("cluster", "quorum", "remove", 1).stderr
    for number in (2, 3):
        c.add(number, "broker,controller").start()
    c.formed()
    same([1], c.voter_ids(), "the voters before anybody is added")
    c.rollway("cluster", "quorum", "add", 2, 3)
    c.rollway("cluster", "quorum", "add", 2)
    same([1, 2, 3], c.voter_ids(), "the voters")
    step("the first node is killed")
    c[1].kill()
    c.active_controller()
    c.create("u", [(2, 3)])
    c[1].start()
    c.formed()
    same(["first"], values(c.read("t")), "the records")
    step("node 3 gets a new disk")
    c[3].stop()
    c[3].wipe()
    c[3].start()
    c.formed()
    follows(c, c[3])
    until(lambda: not c.quorum()["observers"], "the new disk does not replace the old one")
    c[2].kill()
    c.active_controller()
    c.create("v", [(1, 3)])


@scenario("a request that was sent to a leader that stands still is carried out by the next one")
def _():
    c = Cluster(voters=3)
    c.create("t", SPREAD)
    old = c.active_controller()
    asked = next(n for n in c.running() if n is not old)
    # The node has applied all that is committed when it answers.
    asked.create("before")
    old.pause()
    asked.create("meanwhile")
    old.resume()
    topics_everywhere(c, "t", "before", "meanwhile")


@scenario("voters cannot be changed by the settings")
def _():
    c = Cluster(combined=True)
    c[1].stop()
    own = c[1].settings()["controller.quorum.voters"]
    c[1].keys["controller.quorum.voters"] = own + ",8@127.0.0.1:%d" % c[2].port
    c[1].start()
    c[1].ends_saying("belongs to a quorum of other voters")
    sets = [word for pair in c[1].settings().items() for word in ("--set", "%s=%s" % pair)]
    checked = c[1].try_rollway("server", "--check-config", *sets)
    assert checked.returncode == 2 and "of other voters" in checked.stderr, checked.stderr


main()
