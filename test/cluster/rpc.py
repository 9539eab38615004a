#!/usr/bin/python3
"""gRPC at any broker, for leaders and coordinators that are elsewhere, move or die.

ROLLWAY_GRPC_EXAMPLE names another program to run in place of examples/grpc/client.py.
"""

import contextlib
import glob
import os
import subprocess
import sys

from kit import SPREAD, TOP, Cluster, adopt, main, same, scenario, step, until, values
from kit.calls import Calls, fails, grpc, records_of
from kit.health import is_missed

OPEN = {"rollway_http_rpc": "local", "rollway_http_anonymous": "rpc"}


def cluster():
    c = Cluster(**OPEN, share_coordinator_state_topic_num_partitions=3)
    c.create("t", SPREAD)
    return c, {node.id: Calls(node.http) for node in c.brokers}


@scenario("each broker writes, reads and administers everything")
def _():
    c, rpc = cluster()
    for number, calls in rpc.items():
        step(f"through broker {number}")
        for p in range(3):
            same(
                [number - 1],
                list(calls.write("t", b"v", partition=p, producer="p", sequence=number).offsets),
                "offsets",
            )
            again = {"topic": "t", "partition": p, "producer": "p", "records": [{"value": b"v"}]}
            same([0], list(calls.Produce(**again, sequence=1).offsets), "a repeat")
            other = {**again, "records": [{}], "sequence": number}
            fails("FAILED_PRECONDITION", "for others", calls.Produce, **other)
        same(3 * number, len(calls.all("t")), "records")
        same(
            3 * number,
            sum(len(m.matches) for m in calls.Search(query="*", topics=["t"])),
            "matches",
        )
        calls.ResetOffsets(group="g", topic="t", to={"last": 1})
        calls.ResetOffsets(group="q", topic="t", to={"edge": "EDGE_OLDEST"}, queue=True)
        wanted = [("g", 3), ("q", 3 * number)]
        until(
            lambda: [(g.name, g.lag) for g in calls.ListGroups().groups] == wanted, "no lag is told"
        )
        for group in ("g", "q"):
            calls.DeleteGroup(group=group)
            fails("NOT_FOUND", "GROUP_ID_NOT_FOUND", calls.DeleteGroup, group=group)
    same({0: 2, 1: 2, 2: 2}, dict(rpc[1].TrimTopic(topic="t", before={"last": 1}).starts), "starts")
    until(lambda: rpc[2].GetTopic(topic="t").topic.start_offsets == 6, "the starts are not told")
    until(lambda: not rpc[2].GetCluster().problems, "the cluster is not healthy")


@scenario("any broker moves partitions, elects leaders, and tells what all have counted")
def _():
    c, rpc = cluster()
    calls = rpc[1]
    for p in range(3):
        calls.write("t", b"a", b"b", partition=p)
    calls.ResetOffsets(group="g", topic="t", to={"last": 1})

    def told_quorum():
        with contextlib.suppress(grpc.RpcError):  # it waits only a second for the controller
            return calls.GetQuorum()

    quorum = until(told_quorum, "the quorum is not told")
    same(sorted(c.voter_ids()), sorted(v.id for v in quorum.voters), "the voters")
    urls = [f"http://{n.host}:{n.http}/" for n in c.brokers]
    until(lambda: [x.url for x in calls.ListConsoles().consoles] == urls, "consoles are missing")

    step("a move and an election")
    c.create("m", ((1, 2),))
    fails("INVALID_ARGUMENT", "REPLICA_ASSIGNMENT", calls.MovePartition, topic="m", replicas=[9])
    fails("INVALID_ARGUMENT", "NO_REASSIGNMENT", calls.CancelMove, topic="m")
    fails("INVALID_ARGUMENT", "needs a topic", calls.ElectLeaders, unclean=True)
    calls.MovePartition(topic="m", replicas=[3, 1])
    until(lambda: calls.GetTopic(topic="m").partitions[0].replicas == [3, 1], "it has not moved")
    same(["m"], [r.topic for r in calls.GetNode(node=3).replicas if r.topic == "m"], "node 3")
    same(0, calls.ElectLeaders(topic="m").failed, "failed elections")
    same(3, calls.GetTopic(topic="m").partitions[0].leader, "the leader")

    step("the history")
    until(
        lambda: [sum(t.records_in) for t in calls.GetTopicHistory(topic="t").topics] == [6],
        "the writes at three brokers are not added up",
    )
    until(
        lambda: [(g.name, g.lag[-1:]) for g in calls.GetGroupHistory().groups] == [("g", [3])],
        "the lag is not remembered",
    )


@scenario("streams, a member and a worker go on through the kill of a leader and coordinator")
def _():
    c, rpc = cluster()
    victim = c.coordinator("g")
    calls = rpc[victim.id % 3 + 1]
    calls.ResetOffsets(group="q", topic="t", to={"edge": "EDGE_OLDEST"}, queue=True)
    reader, member = calls.Consume(topic="t"), calls.ConsumeGroup(group="g", topic="t")
    worker, writer = calls.Receive(group="q", topic="t", max_held=20), calls.ProduceStream(
        topic="t"
    )
    sent = [b"%d" % i for i in range(60)]
    for stream in (reader, member, worker, writer):
        next(iter(stream))
    for i, value in enumerate(sent):
        writer.send(records=[{"value": value}], partition=i % 3, producer="p", sequence=i + 1)
    writer.finish()
    answers = [next(iter(writer)) for _ in range(10)]
    victim.kill()
    same([i // 3 for i in range(60)], [a.offsets[0] for a in answers + list(writer)], "the offsets")
    is_missed(c, victim)
    for stream in (reader, member):
        got = sorted(records_of(stream, 60), key=lambda r: r.partition)
        same(sent[0::3] + sent[1::3] + sent[2::3], values(got), "what was read")
    member.send(commit={0: 20, 1: 20, 2: 20})
    same({0: 20, 1: 20, 2: 20}, dict(member.take("committed")), "the commit")
    done = set()
    for m in worker:
        places = [
            {"partition": d.record.partition, "offset": d.record.offset} for d in m.deliveries
        ]
        worker.send(acknowledgements=places)
        done |= {d.record.value for d in m.deliveries}
        if done == set(sent):
            break
    told = f"broker {victim.id} is down, or isolated from the controller"
    until(lambda: told in calls.GetCluster().problems, "the dead broker is not named")
    same(
        [False],
        [n.HasField("stored_bytes") for n in calls.GetCluster().nodes if n.id == victim.id],
        "its disk is unknown",
    )


@scenario("the example writes each line once, though its broker and leader is killed")
def _():
    c = Cluster(**OPEN)
    c.create("t", ((1, 2, 3),))
    subprocess.run(
        [
            "protoc",
            "-I",
            TOP + "/proto",
            "--python_out=.",
            "--grpc_out=.",
            "--plugin=protoc-gen-grpc=/usr/bin/grpc_python_plugin",
            *glob.glob(TOP + "/proto/rollway/v1/*.proto"),
        ],
        check=True,
    )
    other = os.environ.get("ROLLWAY_GRPC_EXAMPLE")
    command = [other] if other else [sys.executable, TOP + "/examples/grpc/client.py"]
    example = subprocess.Popen(
        command + [",".join(f"{n.host}:{n.http}" for n in c.brokers), "t"],
        text=True,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        env={"PYTHONPATH": os.getcwd(), "PYTHONDONTWRITEBYTECODE": "1"},
    )
    adopt(example)
    lines = ["line %d" % i for i in range(99)] + ["an error"]
    example.stdin.write("\n".join(lines) + "\n")
    example.stdin.flush()
    said = [example.stdout.readline() for _ in range(10)]
    c[1].kill()
    example.stdin.close()
    said += example.stdout.readlines()
    same(0, example.wait(), "its exit status")
    same(
        ["wrote 0 %d" % i for i in range(100)]
        + ["read " + line for line in lines]
        + ["found an error"],
        [line.strip() for line in said],
        "what it says",
    )


main()
