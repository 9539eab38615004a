#!/usr/bin/python3
"""Our own commands and metrics on a cluster: they tell the truth, and ride through elections."""

import json
import os
import shutil
import signal
import subprocess

from kit import PATIENCE, SPREAD, Broker, Cluster, free_port, here, main, numbered, options, same
from kit import scenario, spawn, step, text_of, try_rollway, until, values
from kit.requests import OF_TOPIC


def rollway(*words, status=0):
    """Its output and its messages."""
    done = try_rollway(*words)
    same(status, done.returncode, f"the status of {words} ({done.stdout}{done.stderr})")
    return done.stdout + done.stderr


def health(node):
    done = node.try_rollway("cluster", "health", "--json")
    told = json.loads(done.stdout)
    same(0 if told["healthy"] else 8, done.returncode, f"the status of {told}")
    return told


def has_problems(node, *texts):
    told = []

    def tells():
        told[:] = health(node)["problems"]
        return all(any(text in one for one in told) for text in texts)

    until(tells, lambda: f"{texts} are not among {told}")


def total(c, name):
    return sum(node.metric(name) for node in c.running())


@scenario("health, metrics and elections tell what is wrong")
def _():
    c = Cluster()
    c.create("t", SPREAD)
    c.create("strict", [(1, 2, 3)], min_insync_replicas=3)
    c.create("alone", [(3,)])
    until(lambda: health(c[1])["problems"] == [], lambda: health(c[1]))
    same(5, total(c, "rollway_replica_leaders"), "leaders")
    step("a broker dies")
    c[3].kill()
    assert "alone-0" in c[1].try_rollway("topic", "describe", "alone").stderr
    has_problems(
        c[1], "broker 3 is down", "alone-0: no leader", "strict-0: fewer", "2 more of this topic"
    )
    c.settled("t")
    same(4, total(c, "rollway_kafka_under_replicated_replicas"), "under-replicated")
    same(1, total(c, "rollway_replica_under_min_isr_partitions"), "below the minimum")
    same(1, c[1].metric("rollway_cluster_unavailable_partitions"), "without a leader")
    same(1, c[1].metric("rollway_cluster_fenced_brokers"), "fenced")
    same(7, c[1].try_rollway("log", "compare", "t").returncode, "compare without one replica")
    step("it comes back, and leads again")
    c[3].start()
    c.rollway("cluster", "health", "--exit-when-healthy", "--timeout", f"{PATIENCE:.0f}s")
    assert "t-2" in c.rollway("cluster", "elect", "t")
    c.settled("t", {2: 3})
    step("the controller dies")
    c.controller.kill()
    has_problems(c[1], "no controller")
    until(lambda: c[1].metric("rollway_cluster_metadata_age_seconds") > 2, "metadata stays young")


@scenario("the lag of a group is known at its coordinator, with a broker down or not")
def _():
    c = Cluster()
    c.create("t", ((1,), (2,), (3,)))
    for p in range(3):
        c.write("t", ["old"], p)
    c.rollway("consume", "t", "-g", "billing", "-e")
    for p in range(3):
        c.write("t", ["new"] * (p + 1), p)
    coordinator = c.coordinator("billing")
    lag = 'rollway_kafka_consumer_group_lag_records{rollway_group="billing"}'
    until(lambda: f"{lag} 6\n" in coordinator.get("/metrics")[1], "the lag is not told")
    same([6], [g["lag"] for g in json.loads(c.rollway("group", "list", "--json"))], "the lag")
    dead = next(n for n in c.brokers if n is not coordinator)
    dead.kill()
    assert lag not in coordinator.get("/metrics")[1], "a part passes for the whole"
    done = coordinator.try_rollway("group", "list", "--json")
    same((7, [None]), (done.returncode, [g["lag"] for g in json.loads(done.stdout)]), "the list")
    assert f"t-{dead.id - 1}" in done.stderr, done.stderr


@scenario("produce and consume ride through the death of leaders")
def _():
    c = Cluster()
    c.create("t", SPREAD)
    reader = spawn([options.program, "consume", "t", "-b", c.bootstrap], "read")
    member = spawn([options.program, "consume", "t", "-g", "g", "-b", c.bootstrap], "member")
    command = [options.program, "produce", "t", "-f", "%k:%v\\n", "-b", c.bootstrap]
    writer = spawn(command, "written", stdin=subprocess.PIPE, text=True)
    written = []
    for node in c.brokers:
        step(f"{node} dies")
        for die in (lambda: None, node.kill):
            die()
            lines = numbered("line", 30, len(written))
            writer.stdin.write("".join(f"{one}:{one}\n" for one in lines))
            writer.stdin.flush()
            written += lines
            for output in ("read", "member"):
                until(lambda: set(written) <= set(text_of(output).split()), f"{output} lacks lines")
        node.start()
        c.settled("t")
        c.settled("__consumer_offsets")
    writer.stdin.close()
    same(0, writer.wait(PATIENCE), "the status of produce")
    same(sorted(written), sorted(text_of("read").split()), "what was read")
    same([None, None], [reader.poll(), member.poll()], "the readers' status")


@scenario("produce waits for a partition that has no leader, and serves the others meanwhile")
def _():
    c = Cluster()
    c.create("t", [(1,), (2,)], min_insync_replicas=1)
    c[2].stop()
    until(lambda: c.partitions("t")[1].leader < 0, "it still has a leader")
    late = "produce", "t", "-p", 1, "--delivery-timeout", "1s"  # its id may take that second
    until(lambda: "LEADER_NOT_AVAILABLE" in c[1].rollway(*late, stdin="late\n", status=3),
          "it does not say why")
    command = [options.program, "produce", "t", "-f", "%p:%v\\n", "-b", c[1].address]
    writer = spawn(command, "written", stdin=subprocess.PIPE, text=True)
    writer.stdin.write("1:waits\n0:passes\n")
    writer.stdin.close()
    until(lambda: values(c.read("t", 0)) == ["passes"], "the other partition is held up")
    c[2].start()
    same(0, writer.wait(PATIENCE), "the status of produce")
    same(["waits"], values(c.read("t", 1)), "the records")


@scenario("produce gives up in its time when there is no quorum to give it an id")
def _():
    c = Cluster(voters=3)
    c.create("t", [(1, 2, 3)])
    c.kill([c[2], c[3]])
    done = c[1].try_rollway("produce", "t", "--delivery-timeout", "1s", stdin="late\n")
    assert done.returncode == 3 and "not acknowledged in time" in done.stderr, done.stderr


@scenario("health warns of a broker that is down and has no replicas")
def _():
    c = Cluster()
    c[3].stop()
    c.formed()
    until(lambda: "broker 3 is down" in c.rollway("cluster", "health"), "it is not named")


@scenario("replicas are compared, on brokers and in folders")
def _():
    c = Cluster()
    c.create("t", SPREAD)
    c.create("u", [(1, 2)])
    for p in range(3):
        c.write("t", numbered("value", 10), p)
    c.write("u", numbered("other", 10))
    equal = "t-1: 3 replicas are equal from offset 0 to 10\n"
    until(lambda: equal in c.rollway("log", "compare"), "the replicas are not equal")
    for node in c.brokers:
        node.stop()
    folders = [n.data for n in c.brokers]
    assert equal in rollway("log", "compare", *folders)
    for words in (["truncate", "--to", 5], ["repair"]):
        assert "cluster" in rollway("log", *words, "-y", c[2].data + "/t-0", status=1)
    shutil.copy(c[2].segments("u")[0], c[2].segments("t")[0])
    said = rollway("log", "compare", *folders, status=8)
    assert "t-0: DIFFERENT" in said and "offset 0" in said and equal in said, said


@scenario("corruption above the recovery point does not pass for replication lag")
def _():
    c = Cluster()
    c.create("t", [(1, 2)])
    for _ in range(3):
        c.write("t", numbered("value", 10))
    until(lambda: "from offset 0 to 30\n" in c.rollway("log", "compare", "t"), "a replica lags")
    for node in c.brokers:
        node.kill()
    with open(c[2].data + "/replication-offset-checkpoint", "w") as high_watermarks:
        high_watermarks.write("0\n1\nt 0 30\n")
    os.truncate(c[2].segments("t")[0].replace(".log", ".batchindex"), 0)  # as after a power failure
    with open(c[2].segments("t")[0], "r+b") as segment:
        segment.seek(segment.read().index(b"value"))
        segment.write(b"V")
    said = rollway("log", "compare", c[1].data + "/t-0", c[2].data + "/t-0", status=8)
    assert "cannot read offset 0" in said, said


@scenario("a backup of a cluster is restored as one broker")
def _():
    c = Cluster()
    c.create("t", SPREAD, retention_ms=-1, rollway_search="off")
    c.create("empty", [(2, 3)])
    for p in range(3):
        c.write("t", numbered("first", 5), p)
    c.rollway("consume", "t", "-g", "billing", "-e")
    c.rollway("topic", "trim", "t", "-p", 1, "-o", 2, "-y")
    c.rollway("topic", "trim", "t", "-p", 2, "-o", 5, "-y")
    c.rollway("cluster", "backup", "backup")
    c.write("t", ["second"])
    c[1].kill()
    c.rollway("cluster", "backup", "backup")
    wanted = [v for p in range(3) for v in values(c.read("t", p))]
    rollway("log", "restore", "backup", "restored")
    alone = Broker(command="server", data=here("restored"))
    address = alone.address
    rollway("cluster", "health", "-e", "-b", address)
    same(sorted(wanted), sorted(rollway("consume", "t", "-e", "-b", address).split()), "records")
    same("second\n", rollway("consume", "t", "-g", "billing", "-e", "-b", address), "the group")
    (told,) = json.loads(rollway("topic", "describe", "t", "-a", "--json", "-b", address))
    same([0, 2, 5], [p["log_start_offset"] for p in told["partitions"]], "starts")
    rows = alone.describe(OF_TOPIC, "t", ["retention.ms", "rollway.search"])[1].values()
    same(["-1", "off"], sorted(row["value"] for row in rows), "settings")
    rollway("logger", "--to-topic", "empty", "--brokers", address, "hello")


@scenario("one command starts a cluster, brings a node back, and starts it again")
def _():
    port = free_port(210)  # nodes also listen 100 and 200 higher
    start = ["cluster", "start", "--port", port, "--http-port", port + 10]
    brokers = ["-b", f"127.0.0.1:{port + 2},127.0.0.1:{port + 1}"]
    for run, more, ready in (("first", [], "Ctrl-C"), ("second", ["--json"], "]}\n")):
        cluster = spawn([options.program, *map(str, start), *more], run)
        until(lambda: ready in text_of(run), lambda: text_of(run))
        if more:
            same(port + 2, json.loads(text_of(run))["nodes"][2]["port"], "the third node's port")
        assert "running already" in rollway(*start, status=1)
        rollway("topic", "create", "t", "--if-not-exists", *brokers)
        os.kill(int(text_of("rollway-cluster/node-3.pid")), signal.SIGKILL)
        until(lambda: "node 3 has ended" in text_of(run), "nobody tells of the end")
        rollway("logger", "--to-topic", "t", "--brokers", brokers[1], run)
        cluster.send_signal(signal.SIGUSR1)
        rollway("cluster", "health", "-e", "--timeout", f"{PATIENCE:.0f}s", *brokers)
        (told,) = json.loads(rollway("topic", "describe", "t", "--json", *brokers))
        same([1, 2, 3], sorted(told["partitions"][0]["isr"]), "in sync")
        same(1 + (run == "second"), told["partitions"][0]["high_watermark"], "records")
        cluster.send_signal(signal.SIGINT)
        same(0, cluster.wait(PATIENCE), f"the status after Ctrl-C ({text_of(run)})")
    assert "has 3 nodes" in rollway(*start, "-n", 2, status=2)


main()
